//! Keeps the objects that the watches of members deliver, so that a set needs no request to read them. Requires `spec.cache.reads`.
//!
//! A store receives each event before the sets do. A subscribed set that reads an outdated member therefore gets the newer event later.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Presence;
use configurator_core::request::ObjectRef;
use configurator_core::run::Run;
use configurator_tasks::clock::SharedClock;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::actions::object_in;
use super::context::SetContext;
use super::kinds::ServedKind;
use super::live::{CompiledSet, LiveSet};
use super::registry::Sets;
use super::requests::MemberRequests;
use super::snapshot::ReadSource;
use super::subscription::watch_members;
use super::watched_kinds::WatchedKind;
use crate::watching::informers::updates::Update;
use crate::watching::informers::{Budget, CachedObject, Store};
use crate::watching::watched::LazyObject;

/// The time for which a set waits for the first listing of its members.
const LISTING_TIMEOUT: Duration = Duration::from_secs(10);

/// The stores of the running watches.
pub(super) struct MemberCache {
    pub(super) budget: Budget,
    stores: Mutex<HashMap<WatchedKind, Weak<Mutex<KindStore>>>>,
    /// Signals that a watch has listed or failed.
    started: Notify,
    /// True after a timeout, until a watch starts. No set waits meanwhile.
    is_slow: AtomicBool,
}

/// The members of one watch that fit into the budget.
pub(super) struct KindStore {
    objects: Store,
    has_started: bool,
}

impl MemberCache {
    pub(super) fn new(budget: Budget) -> Self {
        Self {
            budget,
            stores: Mutex::default(),
            started: Notify::new(),
            is_slow: AtomicBool::new(false),
        }
    }

    /// Adds a store, which answers reads until its watch drops it.
    pub(super) fn open(&self, watched: &WatchedKind) -> Arc<Mutex<KindStore>> {
        let store = Arc::new(Mutex::new(KindStore {
            objects: Store::new(self.budget.clone()),
            has_started: false,
        }));
        let mut stores = self.stores.lock();
        stores.retain(|_, store| store.strong_count() > 0);
        stores.insert(watched.clone(), Arc::downgrade(&store));
        store
    }

    /// Applies an event of a watch to its store. Keeps nothing from a polled listing, which may be long outdated when a set reads it.
    pub(super) fn record(
        &self,
        store: &mut KindStore,
        watched: &WatchedKind,
        event: &Update<LazyObject, HashSet<MemberKey>>,
        is_polled: bool,
    ) {
        match event {
            Update::Applied(object) if !is_polled => {
                store.objects.remove(&object.key());
                if self.budget.has_room_for(object.size()) {
                    store.objects.insert(Arc::new(CachedObject::new(
                        object.clone(),
                        &watched.resource(),
                    )));
                }
                return;
            }
            Update::Applied(object) | Update::Deleted(object) => {
                store.objects.remove(&object.key());
                return;
            }
            Update::Listed(listed) => {
                for object in store.objects.list("", None) {
                    if !listed.contains(&watched.member((*object.key).clone())) {
                        store.objects.remove(&object.key);
                    }
                }
            }
            // The objects may be outdated, or no longer permitted. Each returns with its next event or listing.
            Update::Failed(_) => store.objects = Store::new(self.budget.clone()),
        }
        store.has_started = true;
        self.is_slow.store(false, Ordering::Relaxed);
        self.started.notify_waiters();
    }

    /// Returns a member with its managed fields, unless it is older than the version `seen`. `None` does not mean that it is absent.
    pub(super) fn get(
        &self,
        (key, kind): (&MemberKey, &ServedKind),
        seen: Option<u64>,
    ) -> Option<Document> {
        let MemberKey::Kubernetes {
            namespace, name, ..
        } = key
        else {
            return None;
        };
        let store = self.store_of(&WatchedKind::of(kind, key)?)?;
        let store = store.lock();
        let object = store.objects.get(&ObjectRef {
            namespace: namespace.clone(),
            name: name.clone(),
        })?;
        object
            .json
            .clone()
            .filter(|_| object.version.is_some() && object.version >= seen)
    }

    fn store_of(&self, watched: &WatchedKind) -> Option<Arc<Mutex<KindStore>>> {
        let stores = self.stores.lock();
        let find = |watched: &WatchedKind| stores.get(watched)?.upgrade();
        find(watched).or_else(|| find(&watched.in_all_namespaces()))
    }

    /// Waits until the watches of these kinds have listed or failed.
    async fn wait_for(&self, kinds: &BTreeSet<WatchedKind>, clock: &SharedClock) {
        let mut timeout = std::pin::pin!(clock.sleep(LISTING_TIMEOUT));
        while !self.is_slow.load(Ordering::Relaxed) {
            let started = self.started.notified();
            if kinds.iter().all(|kind| {
                self.store_of(kind)
                    .is_some_and(|store| store.lock().has_started)
            }) {
                return;
            }
            tokio::select! {
                biased;
                () = started => {}
                () = &mut timeout => return self.is_slow.store(true, Ordering::Relaxed),
            }
        }
    }
}

/// The view that one run has of the cached members.
pub(super) struct CachedMembers<'a> {
    run: &'a Run,
    sets: &'a Sets,
    clock: &'a SharedClock,
}

impl<'a> CachedMembers<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            clock: context.clock,
        }
    }

    /// Observes the cached members that have an entry and an unknown state. The plan reads all others from the server, so neither an
    /// absence nor a deletion rests on the cache.
    pub(super) async fn observe(
        &self,
        set: &mut LiveSet,
        cache: &MemberCache,
    ) -> Result<(), Fault> {
        let entries = set.desired.iter().flat_map(CompiledSet::members);
        let unknown = Vec::from_iter(entries.filter_map(|(_, key, kind)| {
            let known = set
                .members
                .get(key)
                .filter(|known| known.observation.found == Presence::Unknown)?;
            Some((
                key.clone(),
                kind?.clone(),
                known.member.as_ref()?.uid.clone()?,
            ))
        }));
        if unknown.is_empty() {
            return Ok(());
        }
        watch_members(self.sets, set).await?;
        let kinds = BTreeSet::from_iter(
            unknown
                .iter()
                .filter_map(|(key, kind, _)| WatchedKind::of(kind, key)),
        );
        cache.wait_for(&kinds, self.clock).await;
        for (key, kind, uid) in unknown {
            let object = self.get(set, (&key, &kind)).as_ref().and_then(object_in);
            if let Some(object) = object.filter(|object| text(object, "/metadata/uid") == uid) {
                set.observe(&key, Some(&object), ReadSource::Read, self.clock.now());
            }
            tokio::task::coop::consume_budget().await;
        }
        Ok(())
    }

    /// Returns a cached member if the Configurator may read it, and the set has seen no newer version.
    pub(super) fn get(
        &self,
        set: &LiveSet,
        (key, kind): (&MemberKey, &ServedKind),
    ) -> Option<Document> {
        let cache = self.sets.cache.as_ref()?;
        let requests = MemberRequests { run: self.run };
        requests.get(key, kind).ok()?;
        cache.get((key, kind), set.seen.get(key).and_then(|seen| seen.version))
    }
}
