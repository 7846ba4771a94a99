//! The task of a cache. It compares marked dependencies, polls those that no watch reports, and ends unused watches.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_resource::DegradedStatus;
use configurator_sinks::kubernetes::DEFAULT_TIMEOUT;
use configurator_tasks::clock::sleep_until;
use configurator_tasks::if_some;
use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::fingerprint::Fingerprint;
use super::query::{Part, Query, in_order};
use super::watches::IDLE_TIMEOUT;
use super::{Cache, State, is_refusal};
use crate::watching::informers::{Change, SyncState};

/// The time between two sweeps while a watch is unavailable or behind. Each sweep starts a round of polls.
pub(super) const SWEEP_INTERVAL: Duration = Duration::from_secs(10);
/// The age up to which a discovery answers a poll. The host then discovers about once per sweep, however many caches it has.
const DISCOVERY_AGE: Duration = SWEEP_INTERVAL.saturating_sub(Duration::from_secs(1));
/// The pause before each poll, which limits the load on the server.
const POLL_PAUSE: Duration = Duration::from_millis(50);
/// The number of comparisons after which the task yields.
const BATCH: usize = 64;

/// The queries to compare with the server.
#[derive(Default)]
struct Polls {
    queue: VecDeque<Arc<Query>>,
    queued: HashSet<Arc<Query>>,
    /// The queries whose poll had no result. They wait for the next sweep.
    failed: Vec<Arc<Query>>,
}

impl Polls {
    fn push(&mut self, query: Arc<Query>) {
        if self.queued.insert(query.clone()) {
            self.queue.push_back(query);
        }
    }

    fn pop(&mut self) -> Option<Arc<Query>> {
        let query = self.queue.pop_front()?;
        self.queued.remove(&query);
        Some(query)
    }
}

/// A query, with its result if the server has returned one.
type Polled = (Arc<Query>, Option<Fingerprint>);

impl Cache {
    /// Handles a notification from the watch of `scope`.
    pub(super) fn on_change(self: &Arc<Self>, scope: &Arc<Query>, change: &Change<'_>) {
        if let Change::Object {
            new: Some(object), ..
        }
        | Change::Unstored(object) = *change
            && !scope.metadata_only
        {
            self.parts.writes.loops.on_cached(object);
        }
        let mut state = self.state();
        match *change {
            Change::Object { old, new } => {
                if let Some(object) = new.or(old)
                    && let Some(view) = state
                        .watches
                        .views()
                        .find(|view| Arc::ptr_eq(&view.scope, scope))
                {
                    view.on_event(&object.key, new.is_none().then_some(&*object.uid));
                }
                state.dependencies.mark_change(scope, old, new);
                if !state.dependencies.has_work() {
                    return;
                }
            }
            Change::Unstored(object) => state.dependencies.mark_change(scope, Some(object), None),
            Change::Missed | Change::State(SyncState::OverBudget | SyncState::NotServed) => {
                state.dependencies.mark_scope(scope)
            }
            Change::State(SyncState::Synced) => {
                state.watches.on_synced(scope, self.parts.clock.now());
                state.dependencies.mark_scope(scope);
            }
            Change::State(_) => {}
        }
        self.has_work.notify_one();
    }

    pub(super) fn monitor(self: Arc<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let mut polls = Polls::default();
            let mut polling: Option<BoxFuture<'static, Polled>> = None;
            let mut resolving: Option<BoxFuture<'static, ()>> = None;
            loop {
                let joined = self.state().watches.take_joined();
                for scope in joined {
                    self.on_change(&scope, &Change::State(&SyncState::Synced));
                }
                let marked = self.state().dependencies.take_marked();
                for (number, query) in in_order(&marked).into_iter().enumerate() {
                    if !self.compare_with_store(&query) {
                        polls.push(query);
                    }
                    if number % BATCH == BATCH - 1 {
                        tokio::task::yield_now().await;
                    }
                }
                let is_sweep_due = self.state().sweep_at <= self.parts.clock.now();
                if is_sweep_due && resolving.is_none() {
                    resolving = Some(self.clone().resolve_doubts().boxed());
                }
                let deadline = self.maintain(&mut polls);
                while polling.is_none()
                    && let Some(query) = polls.pop()
                {
                    if !self.compare_with_store(&query) {
                        polling = Some(self.clone().poll(query).boxed());
                    }
                }
                let deadline = self.announce().map_or(deadline, |due| due.min(deadline));
                let (query, current) = tokio::select! {
                    biased;
                    () = self.stop.cancelled() => return,
                    polled = if_some(polling.as_mut()) => polled,
                    () = if_some(resolving.as_mut()) => {
                        resolving = None;
                        continue;
                    }
                    () = self.has_work.notified() => continue,
                    () = sleep_until(self.parts.clock.clone(), Some(deadline)) => continue,
                };
                polling = None;
                match current {
                    Some(current) => self.state().dependencies.compare(
                        &query,
                        current,
                        u64::MAX,
                        self.parts.clock.now(),
                    ),
                    None => polls.failed.push(query),
                }
            }
        })
    }

    /// Returns false if the server must tell whether the query's result has changed.
    fn compare_with_store(self: &Arc<Self>, query: &Query) -> bool {
        let mut state = self.state();
        if state.dependencies.is_polled(query) {
            return false;
        }
        if state.dependencies.has_readers(query) {
            let Some(answer) = state.watches.answer(query) else {
                return !state.dependencies.needs_poll(query);
            };
            if let [object] = answer.objects.as_slice()
                && state.dependencies.is_last_write(query, object)
            {
                return true;
            }
            let current = Fingerprint::of_cached(&query.part, &answer.objects);
            state
                .dependencies
                .compare(query, current, answer.version, self.parts.clock.now());
        }
        true
    }

    async fn poll(self: Arc<Self>, query: Arc<Query>) -> Polled {
        self.parts.clock.sleep(POLL_PAUSE).await;
        // The watch has often caught up by now.
        if self.compare_with_store(&query) {
            return (query, None);
        }
        if let Part::Catalog(inquiry) = query.part {
            let sink = &self.parts.kubernetes;
            let found = sink.recent_discovery(inquiry, DISCOVERY_AGE).await.ok();
            let current = found.map(|found| Fingerprint::of_response(&query.part, &found));
            return (query, current);
        }
        let current = match tokio::time::timeout(
            DEFAULT_TIMEOUT,
            Fingerprint::fetch(&query, &self.parts.client),
        )
        .await
        {
            Ok(Ok(current)) => {
                if !current.is_unserved() {
                    self.state().watches.on_served(&query);
                }
                Some(current)
            }
            Ok(Err(kube::Error::Api(status))) if is_refusal(status.code) => {
                Some(Fingerprint::of_refusal(status.code))
            }
            Ok(Err(_)) | Err(_) => {
                self.parts.clock.sleep(Duration::from_secs(1)).await;
                None
            }
        };
        (query, current)
    }

    /// Sweeps if that is due, and returns the time of the next sweep.
    fn maintain(self: &Arc<Self>, polls: &mut Polls) -> Timestamp {
        let (mut state, now) = (self.state(), self.parts.clock.now());
        let State {
            watches,
            dependencies,
            sweep_at,
            ..
        } = &mut *state;
        if *sweep_at <= now {
            *sweep_at = now.after(IDLE_TIMEOUT);
            polls.queue.retain(|query| dependencies.has_readers(query));
            polls.queued.retain(|query| dependencies.has_readers(query));
            for query in std::mem::take(&mut polls.failed) {
                polls.push(query);
            }
            for query in in_order(dependencies.polled()) {
                polls.push(query);
            }
            if watches.has_gaps() {
                let queries = dependencies.queries();
                for query in in_order(queries.filter(|query| !query.part.is_discovered())) {
                    watches.cover(&query, now, self, false);
                    if !watches.reports(&query) {
                        polls.push(query);
                    }
                }
            }
            watches.expire(now, |scope| {
                dependencies.queries().any(|query| scope.covers(query))
            });
        }
        if watches.has_gaps()
            || dependencies.has_polled()
            || !polls.failed.is_empty()
            || watches.views().any(|view| view.is_ahead())
        {
            *sweep_at = now.after(SWEEP_INTERVAL).min(*sweep_at);
        }
        *sweep_at
    }

    /// Tells the worker about due runs and a new status. Returns the time of the next run that is not due yet.
    fn announce(self: &Arc<Self>) -> Option<Timestamp> {
        let (mut state, now) = (self.state(), self.parts.clock.now());
        state.metrics.watches(state.watches.count());
        let overflow = || {
            DegradedStatus {
            reason: "TooManyDependencies".to_owned(),
            message: "some objects run every minute, because their dependencies do not fit into memory; raise the host's setting read_cache_memory".to_owned(),
        }
        };
        let fallback = state
            .watches
            .fallback()
            .or_else(|| state.dependencies.is_overflowing(now).then(overflow));
        let due = state.dependencies.next_due();
        if fallback != state.fallback || due.is_some_and(|at| at <= now) {
            state.fallback = fallback;
            self.has_news.notify_one();
        }
        due.filter(|at| *at > now)
    }
}
