//! The read cache of a Configurator. It answers reads from informers, and runs an object again when something changes that it read.
//!
//! | file | job |
//! |---|---|
//! | `sink` | decides whether the cache or the server answers a request |
//! | `watches` | starts, widens and ends watches |
//! | `sharing` | joins the informers of other Configurators, and lets them replace the worker's watches |
//! | `view`, `writes` | add the Configurator's own writes to what a watch shows |
//! | `fields`, `doubts` | find out that a write does not concern a watch |
//! | `dependencies`, `monitor` | find the objects that a change affects |
//! | `absences` | asks the server before an absence causes a deletion |
//!
//! A cache has no state and no task until a request uses it.

mod absences;
mod budgets;
mod dependencies;
mod doubts;
mod fields;
mod fingerprint;
mod followed;
mod monitor;
pub(crate) mod own_writes;
mod query;
mod selector;
mod sharing;
mod sink;
pub mod unchanged;
mod view;
mod watches;
mod writes;
mod written_part;

use std::sync::{Arc, OnceLock};

use configurator_core::configurator::Configurator;
use configurator_core::handler::WatchEvent;
use configurator_core::request::{KubernetesVerb, ObjectRef};
use configurator_core::run::RunMember;
use configurator_core::time::Timestamp;
use configurator_resource::DegradedStatus;
use configurator_sinks::kubernetes::KubernetesSink;
use configurator_tasks::clock::SharedClock;
use configurator_tasks::{TaskKind, Tasks, if_some};
use kube::Client;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, OnceCell};
use tokio_util::sync::CancellationToken;

use self::absences::Absences;
pub(crate) use self::budgets::{CacheBudgets, READ_CACHE_MEMORY};
use self::dependencies::{Dependencies, Outdated, Progress};
use self::fingerprint::Fingerprint;
use self::query::{Query, Resources};
pub(crate) use self::sink::{CachingSink, has_answered};
use self::watches::{Coverage, Watches};
use crate::declaration::permissions::cache::{GrantedWatches, WatchUse};
use crate::telemetry::metrics::{CacheMetrics, Series};
use crate::watching::informers::{Budget, Informers};

/// The read cache of one Configurator. Clones share it. The default passes every request to the server.
#[derive(Clone, Default)]
pub(crate) struct ReadCache(Option<Arc<Cache>>);

/// The inputs of a cache.
pub(crate) struct CacheParts {
    pub configurator: Arc<Configurator>,
    /// Acts as the Configurator's account.
    pub client: Client,
    pub informers: Informers,
    /// Shares the polls of discovery with the other Configurators.
    pub kubernetes: Arc<KubernetesSink>,
    pub budgets: Arc<CacheBudgets>,
    pub series: Series,
    pub clock: SharedClock,
    pub tasks: Tasks,
    pub seed: u64,
    pub writes: Arc<crate::cache::own_writes::OwnWrites>,
}

struct Cache {
    parts: CacheParts,
    state: OnceLock<Box<Mutex<State>>>,
    budget: OnceLock<Arc<Budget>>,
    /// The result of [`weigh_cluster_watch`](Self::weigh_cluster_watch).
    is_cluster_watch_cheap: OnceCell<bool>,
    /// Wakes the monitor.
    has_work: Notify,
    /// Wakes the worker.
    has_news: Notify,
    stop: CancellationToken,
}

struct State {
    resources: Resources,
    watches: Watches,
    dependencies: Dependencies,
    absences: Absences,
    sweep_at: Timestamp,
    fallback: Option<DegradedStatus>,
    metrics: CacheMetrics,
}

impl ReadCache {
    pub(crate) fn new(parts: CacheParts) -> Self {
        Self(Some(Arc::new(Cache {
            parts,
            state: OnceLock::new(),
            budget: OnceLock::new(),
            is_cluster_watch_cheap: OnceCell::new(),
            has_work: Notify::new(),
            has_news: Notify::new(),
            stop: CancellationToken::new(),
        })))
    }

    fn active(&self) -> Option<&Arc<Cache>> {
        self.0.as_ref().filter(|cache| cache.is_active())
    }

    /// Waits until [`take_outdated`](Self::take_outdated) or [`fallback`](Self::fallback) may return something new.
    pub(crate) fn changed(&self) -> impl Future<Output = ()> {
        if_some(self.0.as_ref().map(|cache| cache.has_news.notified()))
    }

    /// Takes the objects that must run again, each with a description of the dependency that has changed.
    pub(crate) fn take_outdated(&self) -> Vec<Outdated> {
        let Some(cache) = self.active() else {
            return Vec::new();
        };
        let (mut state, now) = (cache.state(), cache.parts.clock.now());
        let outdated = std::iter::from_fn(|| state.dependencies.pop_due(now)).collect();
        if state.dependencies.has_work() {
            cache.has_work.notify_one();
        }
        outdated
    }

    /// Returns the memory of the Configurator's tenant, if it sets `spec.cache.reads`.
    pub(crate) fn budget(&self) -> Option<Budget> {
        let cache = self
            .0
            .as_ref()
            .filter(|cache| cache.parts.configurator.cache.reads)?;
        Some(cache.budget().clone())
    }

    /// Returns why reads go to the server, if any do.
    pub(crate) fn fallback(&self) -> Option<DegradedStatus> {
        self.active()?.state().fallback.clone()
    }

    /// Forgets what an object has read, because a new run reads again. A machine may resume an earlier run, unless its object has changed.
    pub(crate) fn begin_run(&self, member: &RunMember) {
        if let Some(cache) = self.active()
            && (cache.parts.configurator.machine.is_none() || member.event != WatchEvent::Resync)
        {
            let mut state = cache.state();
            state.dependencies.clear(&member.key);
            state.absences.clear(&member.key);
        }
    }

    /// Forgets an object that this host no longer handles.
    pub(crate) fn forget(&self, key: &ObjectRef) {
        if let Some(cache) = self.active() {
            let mut state = cache.state();
            state.dependencies.forget(key);
            state.absences.clear(key);
        }
    }

    /// Returns the objects whose reads the cache remembers.
    pub(crate) fn readers(&self) -> Vec<ObjectRef> {
        let Some(cache) = self.active() else {
            return Vec::new();
        };
        let state = cache.state();
        let readers = state.dependencies.readers().chain(state.absences.readers());
        readers.cloned().collect()
    }

    /// Ends the watches. Declarative requests that are still queued go to the server.
    pub(crate) fn stop(&self) {
        if let Some(cache) = &self.0 {
            cache.stop.cancel();
            cache
                .parts
                .informers
                .history
                .record_stop(&cache.parts.configurator.key);
        }
        if let Some(cache) = self.active() {
            let mut state = cache.state();
            (state.watches, state.dependencies) = (Watches::default(), Dependencies::new(0));
            state.metrics.remove();
        }
    }
}

impl Cache {
    fn is_active(&self) -> bool {
        self.state.get().is_some()
    }

    fn skips_statuses(&self) -> bool {
        WatchUse::of(
            &self.parts.configurator,
            KubernetesVerb::Apply,
            Some("status"),
        )
        .answers
    }

    fn budget(&self) -> &Budget {
        self.budget
            .get_or_init(|| self.parts.budgets.of(&self.parts.configurator.key))
            .as_ref()
    }

    /// Locks the state. The first call activates the cache.
    fn state(self: &Arc<Self>) -> MutexGuard<'_, State> {
        let activate = || {
            self.parts
                .tasks
                .spawn_until_drained(TaskKind::Watch, self.clone().monitor());
            Box::new(Mutex::new(State {
                resources: Resources::default(),
                watches: Watches::new(GrantedWatches::of(&self.parts.configurator)),
                dependencies: Dependencies::new(self.parts.budgets.for_dependencies()),
                absences: Absences::default(),
                sweep_at: Timestamp::default(),
                fallback: None,
                metrics: CacheMetrics::new(self.parts.series.clone()),
            }))
        };
        self.state.get_or_init(activate).lock()
    }

    /// Works like [`watch`](Self::watch) without waiting. The server answers until the watch has listed.
    fn start_watch(self: &Arc<Self>, query: &Query) {
        let (mut state, now) = (self.state(), self.parts.clock.now());
        if !self.stop.is_cancelled()
            && let Coverage::Unavailable = state.watches.cover(query, now, self, false)
        {
            self.has_work.notify_one();
        }
    }

    /// Starts a watch for a query if necessary, and waits for its listing.
    async fn watch(self: &Arc<Self>, query: &Query) {
        // The watches of the cluster, of the namespace and of the query itself may fail in turn.
        for _ in 0..5 {
            if self.stop.is_cancelled() || query.part.is_discovered() {
                break;
            }
            let coverage = self
                .state()
                .watches
                .cover(query, self.parts.clock.now(), self, true);
            match coverage {
                Coverage::Synced => return,
                Coverage::Starting(informer, timeout) => tokio::select! {
                    biased;
                    () = informer.started() => {}
                    () = self.parts.clock.sleep(timeout) => {}
                },
                Coverage::Undecided => Box::pin(self.weigh_cluster_watch(query)).await,
                Coverage::Unavailable => break,
            }
        }
        self.has_work.notify_one();
    }

    fn track(
        &self,
        state: &mut State,
        query: &Arc<Query>,
        readers: &[ObjectRef],
        progress: Progress,
    ) {
        for reader in readers {
            state
                .dependencies
                .record(reader, query, progress, self.parts.clock.now());
        }
        if state.dependencies.has_work() || state.dependencies.is_polled(query) {
            self.has_work.notify_one();
        }
    }
}

/// The dependency on a request that the server answers. It exists from before the request, so no change is lost. Dropping it records the
/// result.
struct InFlight<'a> {
    cache: &'a Arc<Cache>,
    query: Arc<Query>,
    readers: &'a [ObjectRef],
    result: Option<Fingerprint>,
}

impl<'a> InFlight<'a> {
    fn new(cache: &'a Arc<Cache>, query: Arc<Query>, readers: &'a [ObjectRef]) -> Self {
        cache.track(&mut cache.state(), &query, readers, Progress::Sent);
        Self {
            cache,
            query,
            readers,
            result: None,
        }
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.cache.track(
            &mut self.cache.state(),
            &self.query,
            self.readers,
            Progress::Ended(self.result),
        );
    }
}

/// Returns whether an HTTP status is the server's lasting answer to a request.
const fn is_refusal(status: u16) -> bool {
    matches!(status, 400 | 403..=406 | 409 | 413..=422)
}
