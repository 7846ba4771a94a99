//! Watches the members of one Configurator's sets. Each kind and namespace with members gets one watch. A kind with members in many
//! namespaces gets a single cluster-wide watch. Watches start and end with the sets. The host periodically lists the kinds that it cannot
//! watch. Members that it may not list either are not ready.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use configurator_core::backoff::doubled;
use configurator_core::desired::marks::{self, CONFIGURATOR};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use configurator_core::request::{ObjectRef, api_version};
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use futures::stream::{self, Fuse};
use futures::{FutureExt as _, Stream, StreamExt};
use kube::Client;
use parking_lot::Mutex;

use super::member_cache::KindStore;
use super::registry::{MemberObservation, Sets};
use super::watched_kinds::WatchedKind;
use crate::cache::ReadCache;
use crate::watching::informers::updates::{self, Update, Updates};
use crate::watching::informers::{self, Events, Revocations, Sharing, Subject, Watch, WatchError};
use crate::watching::watched::LazyObject;

/// The number of namespaces at which the host watches a kind cluster-wide. The cluster-wide watch stays until the number drops to half of
/// this.
const CLUSTER_WIDE_THRESHOLD: usize = 8;
/// The number of listings after a refused watch before the host tries to watch the kind again.
const LISTINGS_BEFORE_RETRY: u32 = 10;
/// The first pause after a refused listing. A refusal that ends within it affects no set.
const REFUSAL_PAUSE: Duration = Duration::from_secs(3);
const MAX_REFUSAL_PAUSE: Duration = Duration::from_secs(10);
/// The maximum number of events that a worker applies before it polls its other sources.
const MAX_BATCH: usize = 32;

type MemberUpdate = Update<LazyObject, HashSet<MemberKey>>;

/// The options for watching members.
pub(crate) struct WatchOptions {
    /// The uid of the Configurator.
    pub(crate) configurator: String,
    /// True if members can be in several namespaces.
    pub(crate) spans_namespaces: bool,
    /// The maximum number of watches. The host lists further kinds and namespaces periodically.
    pub(crate) max_watches: usize,
    /// The time between two listings.
    pub(crate) interval: Duration,
    pub(crate) clock: SharedClock,
    pub(crate) seed: u64,
    pub(crate) revocations: Revocations,
}

/// The watches of one Configurator.
pub(crate) struct MemberWatches {
    /// Learns the versions of the members, so that a run reads no older one.
    cache: ReadCache,
    client: Client,
    options: WatchOptions,
    /// The earlier uids of the Configurator, which the members of restored sets have in their labels.
    earlier: BTreeSet<String>,
    /// The kinds and namespaces in which the sets have members.
    desired: HashSet<WatchedKind>,
    /// The groups and kinds that the host may not watch cluster-wide.
    cluster_wide_denied: HashSet<(String, String)>,
    watches: BTreeMap<WatchedKind, KindWatch>,
}

struct KindWatch {
    /// The delivered objects, if the sets have a cache.
    store: Option<Arc<Mutex<KindStore>>>,
    source: EventSource,
    /// The number of refused listings since the last complete one.
    refusals: u32,
    events: Fuse<Updates<LazyObject, HashSet<MemberKey>>>,
}

/// The source of the events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum EventSource {
    /// The server streams the events.
    Watch,
    /// The host lists the objects periodically, because it has reached the watch limit.
    Listings,
    /// The host lists the objects for a while, because the server refused the watch.
    Refused,
}

/// An event of a watch.
pub(crate) struct MemberEvent {
    watched: WatchedKind,
    event: MemberUpdate,
}

impl MemberWatches {
    pub(crate) fn new(client: Client, options: WatchOptions) -> Self {
        Self {
            client,
            options,
            cache: ReadCache::default(),
            earlier: BTreeSet::new(),
            desired: HashSet::new(),
            cluster_wide_denied: HashSet::new(),
            watches: BTreeMap::new(),
        }
    }

    pub(crate) fn with_cache(self, cache: ReadCache) -> Self {
        Self { cache, ..self }
    }

    /// Also watches the members that have this uid of the Configurator.
    pub(crate) fn include(&mut self, configurator: String) {
        if configurator != self.options.configurator && self.earlier.insert(configurator) {
            self.watches.clear();
            self.sync_watches();
        }
    }

    /// Replaces the set of watched kinds.
    pub(crate) fn watch(&mut self, kinds: HashSet<WatchedKind>) {
        self.desired = kinds;
        self.sync_watches();
    }

    /// Starts and stops watches to match the desired kinds.
    fn sync_watches(&mut self) {
        let needed = self.needed();
        self.watches.retain(|watched, _| needed.contains(watched));
        // The host retries a refused watch later, so the watch keeps its slot.
        let has_slot = |watch: &&KindWatch| watch.source != EventSource::Listings;
        let watches = self.watches.values().filter(has_slot).count();
        let mut free_slots = self.options.max_watches.saturating_sub(watches);
        for watched in needed {
            let source = match self.watches.get(&watched).map(|watch| watch.source) {
                Some(EventSource::Watch | EventSource::Refused) => continue,
                Some(EventSource::Listings) if free_slots == 0 => continue,
                Some(EventSource::Listings) | None if free_slots > 0 => EventSource::Watch,
                Some(EventSource::Listings) | None => EventSource::Listings,
            };
            if source == EventSource::Watch {
                free_slots -= 1;
            }
            self.start(watched, source);
        }
    }

    /// Returns the watches that the desired kinds need.
    fn needed(&self) -> BTreeSet<WatchedKind> {
        let mut needed: BTreeSet<WatchedKind> = self.desired.iter().cloned().collect();
        if !self.options.spans_namespaces {
            return needed;
        }
        let mut namespaces: HashMap<WatchedKind, usize> = HashMap::new();
        for watched in needed.iter().filter(|kind| !kind.namespace.is_empty()) {
            *namespaces.entry(watched.in_all_namespaces()).or_default() += 1;
        }
        for (everywhere, number) in namespaces {
            let is_many = number >= CLUSTER_WIDE_THRESHOLD
                || number > CLUSTER_WIDE_THRESHOLD / 2 && self.watches.contains_key(&everywhere);
            if is_many && !self.cluster_wide_denied.contains(&everywhere.group_kind()) {
                needed.retain(|watched| watched.in_all_namespaces() != everywhere);
                needed.insert(everywhere);
            }
        }
        needed
    }

    fn start(&mut self, watched: WatchedKind, source: EventSource) {
        let events = self.open(&watched, source).fuse();
        self.watches.insert(
            watched,
            KindWatch {
                store: None,
                source,
                refusals: 0,
                events,
            },
        );
    }

    fn open(
        &self,
        watched: &WatchedKind,
        source: EventSource,
    ) -> Updates<LazyObject, HashSet<MemberKey>> {
        let resource = watched.resource();
        let own = &self.options.configurator;
        let selector = match Vec::from_iter(self.earlier.iter().cloned())
            .join(",")
            .as_str()
        {
            "" => format!("{CONFIGURATOR}={own}"),
            earlier => format!("{CONFIGURATOR} in ({own},{earlier})"),
        };
        let watch =
            Watch::<LazyObject>::new(informers::api(&self.client, &resource, &watched.namespace))
                .labels(&selector)
                .revocable(&self.options.revocations, &resource, &watched.namespace);
        let events = match source {
            EventSource::Watch => {
                let subject = Subject {
                    label_selector: selector,
                    ..Subject::new(None, resource, &watched.namespace)
                };
                self.cache.share(subject, Sharing::AfterListing, || {
                    watch.events(self.options.seed)
                })
            }
            EventSource::Listings => listings(watch, &self.options, u32::MAX),
            EventSource::Refused => listings(watch, &self.options, LISTINGS_BEFORE_RETRY),
        };
        let kind = watched.clone();
        updates::incremental(events, move |object| key_of(&kind, object))
    }

    /// Returns the next event.
    pub(crate) fn poll(&mut self, context: &mut Context<'_>) -> Poll<MemberEvent> {
        loop {
            let mut ended = None;
            for (watched, watch) in &mut self.watches {
                match Pin::new(&mut watch.events).poll_next(context) {
                    Poll::Ready(Some(event)) => {
                        let watched = watched.clone();
                        return Poll::Ready(MemberEvent { watched, event });
                    }
                    Poll::Ready(None) => {
                        ended = Some(watched.clone());
                        break;
                    }
                    Poll::Pending => {}
                }
            }
            match ended {
                Some(watched) => self.start(watched, EventSource::Watch),
                None => return Poll::Pending,
            }
        }
    }

    /// Applies an event, and further events that are already available from the same watch. Returns the owners that need a run because of
    /// them.
    pub(crate) fn apply_batch(
        &mut self,
        first: MemberEvent,
        sets: &Sets,
        now: Timestamp,
    ) -> Vec<ObjectRef> {
        let MemberEvent { watched, event } = first;
        let mut owners = self.apply(&watched, event, sets, now);
        for _ in 1..MAX_BATCH {
            let watch = self.watches.get_mut(&watched);
            let Some(event) = watch.and_then(|watch| watch.events.next().now_or_never()?) else {
                break;
            };
            owners.extend(self.apply(&watched, event, sets, now));
        }
        owners
    }

    fn apply(
        &mut self,
        watched: &WatchedKind,
        event: MemberUpdate,
        sets: &Sets,
        now: Timestamp,
    ) -> Vec<ObjectRef> {
        if let Update::Applied(object) | Update::Deleted(object) = &event {
            if let Some(loops) = self.cache.loops() {
                loops.on_event(object, true);
            }
            self.cache.observe(
                [&watched.group, &watched.version, &watched.plural],
                kube::Resource::meta(object),
            );
        }
        if let Some(cache) = &sets.cache
            && let Some(watch) = self.watches.get_mut(watched)
        {
            let store = watch.store.get_or_insert_with(|| cache.open(watched));
            cache.record(
                &mut store.lock(),
                watched,
                &event,
                watch.source != EventSource::Watch,
            );
        }
        match event {
            Update::Listed(listed) => {
                if let Some(watch) = self.watches.get_mut(watched)
                    && std::mem::take(&mut watch.refusals) > 0
                    && watch.source == EventSource::Refused
                {
                    self.start(watched.clone(), EventSource::Watch);
                }
                sets.on_listed(watched, listed, now)
            }
            Update::Applied(mut object) => {
                object.add_type_meta(
                    &api_version(&watched.group, &watched.version),
                    &watched.kind,
                );
                deliver(watched, object, MemberObservation::Watched, sets, now)
            }
            Update::Deleted(object) => {
                let observation = match super::jobs::is_job(&key_of(watched, &object)) {
                    true => MemberObservation::DeletedJob,
                    false => |_| MemberObservation::Unselected,
                };
                deliver(watched, object, observation, sets, now)
            }
            Update::Failed(error) => {
                self.on_error(watched.clone(), &error);
                match error.status {
                    // The API no longer serves the kind, so its members may have been deleted without an event.
                    Some(404) => sets.on_listed(watched, HashSet::new(), now),
                    Some(403)
                        if self
                            .watches
                            .get(watched)
                            .is_some_and(|watch| watch.refusals > 1) =>
                    {
                        let message =
                            format!("the host may neither watch nor list members: {error}");
                        sets.on_refused(
                            watched,
                            Fault::new(FaultKind::ResourcePermission, message),
                            now,
                        )
                    }
                    _ => Vec::new(),
                }
            }
        }
    }

    /// Handles a watch error. A refused cluster-wide watch falls back to one watch per namespace. Any other refused watch falls back to
    /// periodic listings. The host soon repeats a refused listing.
    fn on_error(&mut self, watched: WatchedKind, error: &WatchError) {
        let is_refusal = matches!(error.status, Some(403 | 405));
        let source = self.watches.get(&watched).map(|watch| watch.source);
        let message = error.message.as_str();
        let is_wide = !self.desired.contains(&watched);
        if is_refusal && (is_wide || source == Some(EventSource::Watch)) {
            tracing::info!(
                plural = watched.plural,
                group = watched.group,
                namespace = watched.namespace,
                is_wide,
                message,
                "the host may not watch the members of sets; it falls back to watching each namespace, or to polling"
            );
            if is_wide {
                self.cluster_wide_denied.insert(watched.group_kind());
                self.sync_watches();
            } else {
                self.start(watched, EventSource::Refused);
            }
            return;
        }
        if error.status == Some(403)
            && let Some(mut watch) = self.watches.remove(&watched)
        {
            let pause = doubled(REFUSAL_PAUSE, watch.refusals, MAX_REFUSAL_PAUSE);
            let (clock, events) = (
                self.options.clock.clone(),
                self.open(&watched, watch.source),
            );
            let delayed = async move {
                clock.sleep(pause).await;
                events
            };
            let has_warned = watch.refusals > 0;
            watch.events = stream::once(delayed).flatten().boxed().fuse();
            watch.refusals = watch.refusals.saturating_add(1);
            self.watches.insert(watched.clone(), watch);
            if has_warned {
                return;
            }
        }
        tracing::warn!(
            plural = watched.plural,
            group = watched.group,
            namespace = watched.namespace,
            message,
            "members of sets cannot be watched or listed; the host retries"
        );
    }
}

/// Lists the objects `rounds` times. Each listing yields the same events as a restarted watch.
fn listings(watch: Watch<LazyObject>, options: &WatchOptions, rounds: u32) -> Events<LazyObject> {
    let (interval, clock) = (options.interval, options.clock.clone());
    let listings = stream::iter(0..rounds).then(move |round| {
        let (watch, clock) = (watch.clone(), clock.clone());
        async move {
            if round > 0 {
                clock.sleep(interval).await;
            }
            watch.listing(drop)
        }
    });
    listings.flatten().boxed()
}

/// Passes an event to the sets of its object, and returns the owners that need a run.
fn deliver(
    watched: &WatchedKind,
    object: LazyObject,
    observation: fn(Box<LazyObject>) -> MemberObservation,
    sets: &Sets,
    now: Timestamp,
) -> Vec<ObjectRef> {
    let (id, key) = (object.label(marks::PART_OF), key_of(watched, &object));
    sets.observe(id.as_deref(), key, observation(Box::new(object)), now)
}

fn key_of(watched: &WatchedKind, object: &LazyObject) -> MemberKey {
    watched.member(object.key())
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use configurator_tasks::clock::VirtualClock;
    use http::{Request, Response};
    use kube::client::Body;
    use serde_json::json;

    use super::*;

    /// Simulates a server that denies all watches and all cluster-wide listings.
    async fn serve(request: Request<Body>) -> Result<Response<Body>, Infallible> {
        let uri = request.uri().to_string();
        let is_watch = uri.contains("watch=true");
        let status = if is_watch || !uri.contains("/namespaces/") {
            403
        } else {
            200
        };
        let body = match status {
            200 => json!({
                "apiVersion": "v1", "kind": "ConfigMapList", "metadata": {"resourceVersion": "1"},
                "items": [{"metadata": {"name": "a", "namespace": "shop-0", "resourceVersion": "1"}}],
            }),
            _ => {
                json!({"kind": "Status", "status": "Failure", "reason": "Forbidden", "message": uri, "code": 403})
            }
        };
        let response = Response::builder().status(status);
        Ok(response
            .body(Body::from(body.to_string().into_bytes()))
            .unwrap())
    }

    #[tokio::test]
    async fn a_kind_that_may_not_be_watched_is_listed() {
        let client = Client::new(tower::service_fn(serve), "default");
        let clock = Arc::new(VirtualClock::starting_at(Timestamp::default()));
        let mut watches = MemberWatches::new(
            client,
            WatchOptions {
                configurator: "uid".to_owned(),
                spans_namespaces: true,
                max_watches: 100,
                interval: Duration::from_secs(60),
                clock,
                seed: 0,
                revocations: Revocations::default(),
            },
        );
        let kind = |number: usize| WatchedKind {
            group: String::new(),
            version: "v1".to_owned(),
            kind: "ConfigMap".to_owned(),
            plural: "configmaps".to_owned(),
            namespace: format!("shop-{number}"),
        };
        watches.watch((0..CLUSTER_WIDE_THRESHOLD).map(kind).collect());
        assert_eq!(watches.watches.len(), 1);
        let mut listed = 0;
        while listed < CLUSTER_WIDE_THRESHOLD {
            let MemberEvent { watched, event } =
                std::future::poll_fn(|context| watches.poll(context)).await;
            let source = watches.watches[&watched].source;
            match event {
                Update::Failed(error) => watches.on_error(watched, &error),
                Update::Listed(_) if source == EventSource::Refused => listed += 1,
                _ => {}
            }
        }
        assert_eq!(watches.watches.len(), CLUSTER_WIDE_THRESHOLD);
        let source = watches.watches.values().map(|watch| watch.source);
        assert!(
            source
                .into_iter()
                .all(|source| source == EventSource::Refused)
        );
        // With fewer namespaces, each remaining namespace keeps its own watch.
        watches.watch(HashSet::from([kind(0)]));
        assert_eq!(watches.watches.len(), 1);
    }

    #[test]
    fn the_number_of_watches_stays_within_the_limit() {
        let silent = tower::service_fn(async |_: Request<Body>| {
            std::future::pending::<Result<Response<Body>, Infallible>>().await
        });
        let runtime = tokio::runtime::Builder::new_current_thread()
            .build()
            .unwrap();
        let _entered = runtime.enter();
        let mut watches = MemberWatches::new(
            Client::new(silent, "default"),
            WatchOptions {
                configurator: "uid".to_owned(),
                spans_namespaces: false,
                max_watches: 2,
                interval: Duration::from_secs(60),
                clock: Arc::new(VirtualClock::starting_at(Timestamp::default())),
                seed: 0,
                revocations: Revocations::default(),
            },
        );
        let kind = |name: &&str| WatchedKind {
            group: String::new(),
            version: "v1".to_owned(),
            kind: (*name).to_owned(),
            plural: name.to_lowercase(),
            namespace: "shop".to_owned(),
        };
        let count = |watches: &MemberWatches, source: EventSource| {
            let all = watches.watches.values();
            all.filter(|watch| watch.source == source).count()
        };
        watches.watch(["A", "B", "C"].iter().map(kind).collect());
        assert_eq!(count(&watches, EventSource::Watch), 2);
        assert_eq!(count(&watches, EventSource::Listings), 1);
        // Another watch reuses the slot of an ended watch.
        let ended = watches.watches.iter();
        let ended = ended.filter(|(_, watch)| watch.source == EventSource::Watch);
        let ended = ended.map(|(watched, _)| watched.clone()).next().unwrap();
        let mut remaining = watches.desired.clone();
        remaining.remove(&ended);
        watches.watch(remaining.clone());
        assert_eq!(count(&watches, EventSource::Watch), 2);
        assert_eq!(count(&watches, EventSource::Listings), 0);
        // The host retries a refused watch later, so the watch keeps its slot.
        watches.start(
            remaining.iter().next().unwrap().clone(),
            EventSource::Refused,
        );
        remaining.insert(ended);
        watches.watch(remaining);
        assert_eq!(count(&watches, EventSource::Watch), 1);
        assert_eq!(count(&watches, EventSource::Listings), 1);
    }
}
