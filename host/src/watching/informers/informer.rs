//! A watch that keeps its objects in a store, and reports how they change.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use configurator_core::backoff::doubled;
use configurator_core::request::ObjectRef;
use configurator_sinks::kubernetes::with_small_pages;
use configurator_tasks::{TaskKind, Tasks};
use futures::StreamExt as _;
use kube::Client;
use kube::runtime::watcher::Event;
use parking_lot::{Mutex, RwLock, RwLockWriteGuard};
use tokio::sync::Notify;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::connection::{Progress, observed};
use super::followers::{Feed, Followers, Selection};
use super::history::{Lack, Mark, Moment};
use super::{Budget, CachedObject, ObjectEvent, RBAC_DELAY, Registration, Store, WatchError};
use crate::watching::watched::LazyObject;

/// The number of denials after which an informer retries less often. An account may lack the permission for good, because reads work
/// without it.
const QUICK_RETRIES: u32 = 6;
/// The longest pause after a denial. A change of roles ends it.
const MAX_DENIAL_PAUSE: Duration = Duration::from_secs(300);
/// The time for which an informer waits for the event of a known change, before it lists again.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// A watch with a store. It ends with the last reference to it.
pub(crate) struct Informer {
    /// Only the informer's task changes the store.
    state: RwLock<State>,
    listeners: Mutex<Arc<Vec<Weak<Callback>>>>,
    budget: Budget,
    state_changed: Notify,
    /// Tells the task to open a new watch.
    restart: Arc<Notify>,
    /// Ends the pause after a denial.
    wake: Arc<Notify>,
    registration: Registration,
    _end: DropGuard,
}

/// The condition of an informer's store. The informer recovers from each failure by itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum SyncState {
    /// The first listing, or one that [`Informer::relist`] requested, is in progress. Or the store is [catching up](Informer::catch_up).
    #[default]
    Starting,
    /// The store is complete, the watch is open, and the server has authorized it within the last five minutes.
    Synced,
    /// The watch has failed, or is listing again.
    Broken(String),
    /// The server denies the watch. The informer has dropped its store.
    Forbidden(String),
    /// The server does not serve the resource in this version. The informer has dropped its store.
    NotServed,
    /// The resource does not support lists or watches. The informer has dropped its store.
    Unsupported,
    /// The informer has dropped its store, and still reports changes. It checks for room each time the watch resumes.
    OverBudget,
}

/// A notification from an informer.
#[derive(Debug)]
pub(crate) enum Change<'a> {
    /// An object was created, modified or deleted. This includes the differences that a relist finds, but not the first listing.
    Object {
        old: Option<&'a CachedObject>,
        new: Option<&'a CachedObject>,
    },
    /// An object was created, modified or deleted while the informer had no store.
    Unstored(&'a CachedObject),
    /// The informer has listed again without a store to compare with. Any object may have changed.
    Missed,
    /// The informer has entered this state.
    State(&'a SyncState),
}

type Callback = dyn Fn(&Change<'_>) + Send + Sync;

/// Keeps a callback registered. It does not keep the informer running.
pub(crate) struct Listener {
    _callback: Arc<Callback>,
}

#[derive(Default)]
struct State {
    sync: SyncState,
    store: Option<Store>,
    /// The estimated size of a store that exceeded the budget.
    needed_bytes: usize,
    /// The stored objects that the listing in progress has not yet shown. `None` between listings.
    unlisted: Option<BTreeSet<Arc<ObjectRef>>>,
    /// True if the store has held a complete listing, so that the next listing can be compared with it.
    is_comparable: bool,
    has_listed: bool,
    /// True if the store may not count as synced before another listing starts.
    needs_listing: bool,
    is_watch_open: bool,
    /// The moment just before the request for the latest listing.
    listed_at: Moment,
    /// The version that the store must reach before it counts as synced.
    awaited: Option<u64>,
    /// Covers the changes that the store has shown.
    shown: Mark,
    followers: Followers,
}

impl State {
    fn drop_store(&mut self) {
        self.needed_bytes = self.store.take().map_or(0, |store| store.bytes());
        self.is_comparable = false;
        self.followers.clear();
    }
}

impl Informer {
    pub(super) fn start(
        registration: Registration,
        client: &Client,
        budget: &Budget,
        tasks: &Tasks,
        seed: u64,
    ) -> Arc<Self> {
        let (subject, end) = (registration.subject.clone(), CancellationToken::new());
        let informer = Arc::new(Self {
            state: RwLock::default(),
            listeners: Mutex::default(),
            budget: budget.clone(),
            state_changed: Notify::new(),
            restart: Arc::default(),
            wake: Arc::default(),
            registration,
            _end: end.clone().drop_guard(),
        });
        let weak = Arc::downgrade(&informer);
        let running = BreakOnDrop(weak.clone());
        let observer = Arc::new(move |progress: Progress| {
            if let Some(informer) = weak.upgrade() {
                informer.on_progress(progress);
            }
        });
        let revocations = informer.registration.informers.revocations.clone();
        let mut roles = revocations.rbac_changes.subscribe(&subject.namespace);
        let open = move |client: Client| subject.watch(&client, &revocations).events(seed);
        let (client, restart) = (client.clone(), informer.restart.clone());
        let watches = futures::stream::repeat_with(move || {
            observed(
                with_small_pages(client.clone()),
                open.clone(),
                observer.clone(),
            )
            .take_until(restart.clone().notified_owned())
        });
        let mut events = watches
            .flatten()
            .take_until(end.clone().cancelled_owned())
            .boxed();
        let wake = informer.wake.clone();
        tasks.spawn_until_drained(TaskKind::Watch, async move {
            let mut denials = 0_u32;
            while let Some(event) = events.next().await {
                let is_denied = event.as_ref().is_err_and(WatchError::is_denial);
                if let Some(informer) = running.informer() {
                    if is_denied {
                        let was_denied = matches!(
                            informer.state(),
                            SyncState::Forbidden(_) | SyncState::NotServed | SyncState::Unsupported
                        );
                        denials = if was_denied {
                            denials.saturating_add(1)
                        } else {
                            0
                        };
                    }
                    informer.on_event(event);
                }
                if is_denied && let Some(steps) = denials.checked_sub(QUICK_RETRIES) {
                    let pause = doubled(Duration::from_secs(1), steps, MAX_DENIAL_PAUSE);
                    tokio::select! {
                        biased;
                        () = end.cancelled() => {}
                        () = wake.notified() => {}
                        () = roles.changed() => {
                            roles.skip_pending();
                            tokio::time::sleep(RBAC_DELAY).await;
                        }
                        () = tokio::time::sleep(pause) => {}
                    }
                }
                tokio::task::coop::consume_budget().await;
            }
        });
        informer
    }

    pub(crate) fn state(&self) -> SyncState {
        self.state.read().sync.clone()
    }

    /// Waits until the informer has left [`SyncState::Starting`].
    pub(crate) async fn started(&self) {
        loop {
            let changed = self.state_changed.notified();
            if self.state() != SyncState::Starting {
                return;
            }
            changed.await;
        }
    }

    /// Keeps the store from answering until it holds a listing that started after this call. The call itself notifies no listener.
    pub(crate) fn relist(&self) {
        let mut state = self.state.write();
        state.needs_listing = true;
        let is_catching_up = state.awaited.take().is_some()
            && state.is_watch_open
            && state.sync == SyncState::Starting;
        if state.sync == SyncState::Synced || is_catching_up {
            state.sync = SyncState::Starting;
            self.restart.notify_one();
        }
    }

    /// Keeps the store from answering until it shows the changes of a mark. Lists again only if no event can prove that.
    pub(crate) fn catch_up(self: &Arc<Self>, mark: Mark, tasks: &Tasks) {
        let mut state = self.state.write();
        let version = match self.lack(&state, mark) {
            Lack::Nothing => return,
            Lack::Events(version) => Some(version),
            Lack::Listing => {
                drop(state);
                return self.relist();
            }
        };
        state.awaited = state.awaited.max(version);
        if state.sync == SyncState::Synced {
            state.sync = SyncState::Starting;
        }
        let informer = Arc::downgrade(self);
        tasks.spawn_until_drained(TaskKind::Watch, async move {
            loop {
                tokio::time::sleep(CATCH_UP_TIMEOUT).await;
                let Some(informer) = informer.upgrade() else {
                    return;
                };
                let state = informer.state.read();
                if informer.lack(&state, mark) == Lack::Nothing {
                    return;
                }
                // The event cannot arrive before a listing has ended.
                if state.unlisted.is_none() {
                    drop(state);
                    return informer.relist();
                }
            }
        });
    }

    /// Returns whether the store is complete, and can [catch up](Self::catch_up) without a listing.
    pub(crate) fn can_show(&self, mark: Mark) -> bool {
        let state = self.state.read();
        state.sync == SyncState::Synced && self.lack(&state, mark) != Lack::Listing
    }

    /// Returns a mark of the changes that the store has shown.
    pub(crate) fn shown(&self) -> Mark {
        self.state.read().shown
    }

    fn lack(&self, state: &State, mark: Mark) -> Lack {
        let subject = &self.registration.subject;
        let gets_all_events =
            subject.label_selector.is_empty() && subject.field_selector.is_empty();
        match state
            .store
            .as_ref()
            .map(|store| mark.lack(state.listed_at, store.version()))
        {
            Some(Lack::Events(_)) if !gets_all_events => Lack::Listing,
            Some(lack) => lack,
            // The next store comes from a later listing.
            None => Lack::Nothing,
        }
    }

    /// Returns the selected objects and their later changes, if the store is synced, shows the mark, and `accepts` takes the objects.
    pub(super) fn follow(
        &self,
        selection: &Selection,
        mark: Mark,
        accepts: impl FnOnce(&[Arc<CachedObject>]) -> bool,
    ) -> Option<(Vec<Arc<CachedObject>>, Feed)> {
        let mut state = self.state.write();
        if state.sync != SyncState::Synced || self.lack(&state, mark) != Lack::Nothing {
            return None;
        }
        let objects = selection.objects_in(state.store.as_ref()?);
        accepts(&objects).then(|| (objects, state.followers.add(selection.clone())))
    }

    /// Tells the informer that the server has answered another request for its resource.
    pub(crate) fn on_served(&self) {
        if self.state.read().sync == SyncState::NotServed {
            self.wake.notify_one();
        }
    }

    /// Lists again if the store has exceeded the budget, and would fit now.
    pub(crate) fn check_for_room(&self) {
        let state = self.state.read();
        if state.sync == SyncState::OverBudget && self.budget.has_room_for(state.needed_bytes) {
            self.restart.notify_one();
        }
    }

    /// Reads the store. `read` must not call the informer.
    ///
    /// # Errors
    /// Returns the state, unless it is [`SyncState::Synced`].
    pub(crate) fn read<R>(&self, read: impl FnOnce(&Store) -> R) -> Result<R, SyncState> {
        let state = self.state.read();
        match (&state.sync, &state.store) {
            (SyncState::Synced, Some(store)) => Ok(read(store)),
            (SyncState::Synced, None) => Err(SyncState::OverBudget),
            (sync, _) => Err(sync.clone()),
        }
    }

    /// Calls `callback` after each change, on the informer's task and with no lock held. It must return quickly.
    pub(crate) fn listen(
        &self,
        callback: impl Fn(&Change<'_>) + Send + Sync + 'static,
    ) -> Listener {
        let callback: Arc<Callback> = Arc::new(callback);
        let mut listeners = self.listeners.lock();
        let listeners = Arc::make_mut(&mut *listeners);
        listeners.retain(|listener| listener.strong_count() > 0);
        listeners.push(Arc::downgrade(&callback));
        Listener {
            _callback: callback,
        }
    }

    fn on_progress(&self, progress: Progress) {
        match progress {
            Progress::Listing => {
                if matches!(self.state(), SyncState::Synced | SyncState::OverBudget) {
                    self.enter(SyncState::Broken("the watch is listing again".to_owned()));
                }
                let mut state = self.state.write();
                let store = state
                    .store
                    .get_or_insert_with(|| Store::new(self.budget.clone()));
                let unlisted = store.start_listing();
                state.unlisted = Some(unlisted);
                state.needs_listing = false;
                (state.listed_at, state.awaited, state.shown) =
                    (Moment::now(), None, Mark::default());
                state.followers.clear();
                state.is_watch_open = false;
            }
            Progress::Stalled => {
                self.enter(SyncState::Broken("the server does not respond".to_owned()))
            }
            Progress::Accepted(version) => {
                let mut state = self.state.write();
                if let Some(store) = &mut state.store {
                    store.record_version(version);
                } else if self.budget.has_room_for(state.needed_bytes) {
                    return self.restart.notify_one();
                }
                state.is_watch_open = true;
                state.followers.advance(version);
                drop(state);
                self.update_sync();
            }
        }
    }

    fn on_event(&self, event: ObjectEvent) {
        let subject = &self.registration.subject;
        let cached = |object: &mut LazyObject| {
            object.add_type_meta(&subject.resource.api_version, &subject.resource.kind);
            let object = CachedObject::of(object);
            match subject.metadata_only {
                true => object.to_metadata(&subject.resource),
                false => object,
            }
        };
        match event {
            // `Progress::Listing` marks the start, because it precedes the request.
            Ok(Event::Init) => {}
            Ok(Event::InitApply(mut object) | Event::Apply(mut object)) => {
                self.on_applied(Arc::new(cached(&mut object)), &object)
            }
            Ok(Event::Delete(mut object)) => self.on_deleted(&cached(&mut object), &object),
            Ok(Event::InitDone) => self.on_listed(),
            Err(error) => self.on_error(error),
        }
        if self.state.read().awaited.is_some() {
            self.update_sync();
        }
    }

    fn on_applied(&self, new: Arc<CachedObject>, event: &LazyObject) {
        let mut state = self.state.write();
        let (is_listing, is_comparable) = (state.unlisted.is_some(), state.is_comparable);
        if let Some(unlisted) = &mut state.unlisted {
            unlisted.remove(&new.key);
        }
        let Some(store) = &mut state.store else {
            if is_listing {
                state.needed_bytes += new.size();
                return;
            }
            drop(state);
            return self.notify(&Change::Unstored(&new));
        };
        store.record_version(new.version);
        let old = store.get(&new.key).cloned();
        let growth = new
            .size()
            .saturating_sub(old.as_ref().map_or(0, |old| old.size()));
        let is_over_budget = growth > 0 && !self.budget.has_room_for(growth);
        if is_over_budget {
            state.drop_store();
            state.needed_bytes += growth;
        } else {
            store.insert(new.clone());
            state.shown = state.shown.and(Mark::of(new.version));
            if !is_listing {
                state.followers.publish(event, old.as_deref(), Some(&new));
            }
        }
        drop(state);
        let old = old.as_deref();
        let is_same = old.is_some_and(|old| {
            old.uid == new.uid && old.version.is_some() && old.version == new.version
        });
        if is_comparable && !is_same {
            self.notify(&Change::Object {
                old,
                new: Some(&*new),
            });
        }
        if is_over_budget {
            self.update_sync();
        }
    }

    fn on_deleted(&self, last: &CachedObject, event: &LazyObject) {
        let mut state = self.state.write();
        let Some(store) = &mut state.store else {
            state.needed_bytes = state.needed_bytes.saturating_sub(last.size());
            drop(state);
            return self.notify(&Change::Unstored(last));
        };
        store.record_version(last.version);
        let old = store.remove(&last.key);
        state.shown = state.shown.and(Mark::of(last.version));
        state.followers.publish(event, old.as_deref(), None);
        drop(state);
        self.notify(&Change::Object {
            old: old.as_deref().or(Some(last)),
            new: None,
        });
    }

    fn on_listed(&self) {
        let mut state = self.state.write();
        let unlisted = state.unlisted.take().unwrap_or_default();
        let gone = Vec::from_iter(
            unlisted
                .iter()
                .filter_map(|key| state.store.as_mut()?.remove(key)),
        );
        let (was_comparable, had_listed) = (state.is_comparable, state.has_listed);
        state.is_comparable = state.store.is_some();
        state.has_listed = true;
        drop(state);
        if was_comparable {
            for old in gone {
                self.notify(&Change::Object {
                    old: Some(&*old),
                    new: None,
                });
            }
        } else if had_listed {
            self.notify(&Change::Missed);
        }
        self.update_sync();
    }

    fn on_error(&self, error: WatchError) {
        self.state.write().is_watch_open = false;
        if error.is_denial() {
            self.enter(match error.status {
                Some(404) => SyncState::NotServed,
                Some(405) => SyncState::Unsupported,
                _ => SyncState::Forbidden(error.message),
            });
            self.state.write().drop_store();
        } else {
            self.enter(SyncState::Broken(error.message));
        }
    }

    /// Enters `Synced` or `OverBudget` if the listing is complete and the watch is open.
    fn update_sync(&self) {
        let mut state = self.state.write();
        let sync = match &state.store {
            _ if state.unlisted.is_some() || !state.is_watch_open => return,
            Some(_) if state.needs_listing => return self.restart.notify_one(),
            Some(store) if store.version() < state.awaited => return,
            Some(_) => SyncState::Synced,
            None => SyncState::OverBudget,
        };
        state.awaited = None;
        self.enter_and_unlock(state, sync);
    }

    fn enter(&self, sync: SyncState) {
        self.enter_and_unlock(self.state.write(), sync);
    }

    fn enter_and_unlock(&self, mut state: RwLockWriteGuard<'_, State>, sync: SyncState) {
        let before = std::mem::replace(&mut state.sync, sync.clone());
        if sync != SyncState::Synced {
            state.followers.clear();
        }
        drop(state);
        if before != sync {
            self.notify(&Change::State(&sync));
            self.state_changed.notify_waiters();
            let Registration {
                informers, subject, ..
            } = &self.registration;
            if sync == SyncState::Synced && !subject.field_selector.starts_with("metadata.name=") {
                informers.synced.send_replace(());
            }
        }
    }

    fn notify(&self, change: &Change<'_>) {
        let listeners = self.listeners.lock().clone();
        for listener in listeners.iter().filter_map(Weak::upgrade) {
            listener(change);
        }
    }
}

/// Marks an informer as broken when its task ends, so that nobody reads a store that no longer changes.
struct BreakOnDrop(Weak<Informer>);

impl BreakOnDrop {
    fn informer(&self) -> Option<Arc<Informer>> {
        self.0.upgrade()
    }
}

impl Drop for BreakOnDrop {
    fn drop(&mut self) {
        if let Some(informer) = self.informer() {
            informer.enter(SyncState::Broken("the host is stopping".to_owned()));
        }
    }
}
