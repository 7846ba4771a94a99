//! Watches the objects of one Configurator and starts their runs.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. A *set* consists of the
//! objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

mod census;
mod cleaning;
mod cleanup;
mod commands;
mod events;
mod failures;
mod handle;
mod health;
mod holds;
mod inspections;
mod leaving;
mod leftovers;
mod listing;
mod long_calls;
mod machines;
mod objects;
mod predecessors;
pub(crate) mod related;
mod releases;
mod remains;
mod report;
mod resends;
mod round_robin;
mod runs;
mod schedule;
mod watch_states;
mod writes;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::canary::Cohort;
use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::{Configurator, DeletionDetection};
use configurator_core::queue::{Queue, Ticket};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_tasks::{TaskKind, Tasks};
use futures::future::BoxFuture;
use futures::stream::{BoxStream, FuturesUnordered};
use futures::{StreamExt, stream};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

use self::cleaning::Cleaning;
use self::commands::Commands;
use self::events::{Signals, Watches, WorkerEvent};
use self::failures::Failures;
pub use self::handle::WorkerHandle;
use self::handle::{ModuleChange, RolloutMessage};
use self::listing::Listing;
use self::machines::Machines;
use self::report::Reporting;
pub use self::resends::Resend;
use self::runs::Runs;
use crate::effects::declarative::DeclarativeRequests;
use crate::effects::parking::Availability;
use crate::machine::commands::CommandEvent;
use crate::machine::pending::CommandLimits;
use crate::rollout::version::Version;
use crate::run::driver::{PausedWork, RunContext, RunReport};
use crate::run::object_records::ObjectRecords;
use crate::sets::{self, WatchOptions};
use crate::shards::{ConfiguratorClaim, Permit};
use crate::telemetry::report::Reporter;
pub use crate::telemetry::report::{MAX_LISTED, WorkerReport};
use crate::tenancy::namespaces::SelectedNamespaces;
use crate::tenancy::policies::Policies;
use crate::tenancy::requesters::Requesters;
use crate::tenancy::run_rates::{NamespaceRateLimiter, RunRates};
use crate::watching::informers::{Informers, ObjectEvent};
use crate::watching::mailbox::Mailbox;
use crate::worker::related::{RelatedChanges, RelatedWatch};

/// The inputs of a worker.
pub struct WorkerParts {
    /// The declaration.
    pub configurator: Arc<Configurator>,
    /// The policies that limit the Configurator.
    pub(crate) policies: Policies,
    /// The state that the worker's runs share.
    pub context: Arc<RunContext>,
    /// True if the watched kind is namespaced.
    pub is_namespaced: bool,
    /// True until the first listing, if the Configurator has never run.
    pub(crate) is_new: bool,
    /// Other kinds whose changes start runs.
    pub(crate) related: Vec<RelatedWatch>,
    /// Limits how often runs start in the namespace.
    pub(crate) run_rates: RunRates,
    /// The namespaces whose objects are selected. `None` means all namespaces.
    pub namespaces: Option<Box<SelectedNamespaces>>,
    /// The watches of this host.
    pub(crate) informers: Informers,
    /// Sends declarative requests.
    pub declarative: DeclarativeRequests,
    /// The availability of the servers.
    pub availability: Arc<Availability>,
    /// The limits on Commands, if the Configurator has a machine.
    pub command_limits: CommandLimits,
    /// Detects whether the API server verifies the requesters of Commands. Only machines use this.
    pub(crate) requesters: Arc<Requesters>,
    /// Spawns runs.
    pub tasks: Tasks,
    /// The seed for jitter.
    pub seed: u64,
    /// The claim that determines whether this host runs the Configurator, and for which objects. `None` without sharding.
    pub(crate) claim: Option<ConfiguratorClaim>,
    /// Updates the host report immediately.
    pub reporter: Reporter,
}

/// Starts a worker.
#[must_use]
pub fn start(parts: WorkerParts) -> WorkerHandle {
    let (reports, report) = watch::channel(WorkerReport::default());
    let retry = Arc::<Notify>::default();
    let resends = Arc::<Mailbox<Resend>>::default();
    let module_changes = Arc::<Mailbox<RolloutMessage>>::default();
    let rollout = parts.context.rollout.clone();
    let is_machine = parts.context.machine.is_some();
    let stop = parts.tasks.drain_token().child_token();
    let configurator = parts.configurator.clone();
    let resource = parts.context.resource.clone();
    let context = parts.context.clone();
    let cache = parts.context.cache.clone();
    let sets = parts.context.sets.clone();
    let latest_retry = parts.context.effects.retry.clone();
    let tasks = parts.tasks.clone();
    let rate_limiter = NamespaceRateLimiter {
        rates: parts.run_rates.clone(),
        policies: parts.policies.clone(),
        namespace: parts.configurator.key.namespace.clone(),
    };
    let queue = Queue::new(parts.configurator.clone(), parts.seed)
        .sharded(
            parts
                .claim
                .as_ref()
                .map_or(1, ConfiguratorClaim::shard_count),
        )
        .with_rate_limiter(Arc::new(rate_limiter));
    // A future stores its arguments twice, so pass a box.
    let worker = Box::new(Worker {
        queue,
        stop: stop.clone(),
        signals: Signals::new(
            &parts,
            retry.clone(),
            resends.clone(),
            module_changes.clone(),
        ),
        held_shards: BTreeSet::new(),
        watches: Watches::new(&parts),
        listing: Listing::default(),
        lookups: FuturesUnordered::new(),
        head_start_end: None,
        runs: Runs::default(),
        inspections: inspections::Inspections::default(),
        machines: Machines::default(),
        commands: Commands::new(&parts),
        cleaning: Cleaning::default(),
        failures: Failures::default(),
        holds: holds::Holds::default(),
        predecessors: predecessors::Predecessors::default(),
        remains: remains::Remains::default(),
        long_calls: long_calls::LongCalls::default(),
        reporting: Reporting::new(reports),
        drifts: drifts(&parts),
        parts,
    });
    let task = tasks.spawn(TaskKind::Worker, worker.run());
    WorkerHandle {
        configurator,
        resource,
        context,
        cache,
        sets,
        latest_retry,
        report,
        stop,
        retry,
        resends,
        stable: rollout.stable_version(),
        has_canary: false,
        is_machine,
        rollout,
        module_changes,
        task,
    }
}

/// A run that has ended.
struct EndedRun {
    ticket: Ticket,
    /// The result, or `None` if the run was aborted.
    report: Option<RunReport>,
    /// The permit that keeps other hosts from starting a run of these objects.
    permit: Option<Arc<Permit>>,
}

/// The state of the event loop. Its event handlers are synchronous: a read from a server is a future, whose result is another event.
struct Worker {
    parts: WorkerParts,
    queue: Queue<PausedWork>,
    stop: CancellationToken,
    signals: Signals,
    /// The shards that this worker handles, if hosts share the objects.
    held_shards: BTreeSet<u16>,
    watches: Watches,
    listing: Listing,
    /// The reads in progress that hold up no other event.
    lookups: FuturesUnordered<BoxFuture<'static, Option<WorkerEvent<EndedRun>>>>,
    /// The time at which the reads in progress lose their head start.
    head_start_end: Option<Timestamp>,
    runs: Runs,
    inspections: inspections::Inspections,
    machines: Machines,
    commands: Commands,
    cleaning: Cleaning,
    failures: Failures,
    holds: holds::Holds,
    predecessors: predecessors::Predecessors,
    remains: remains::Remains,
    reporting: Reporting,
    long_calls: long_calls::LongCalls,
    /// Yields the owners of store members that another client changed, if the Configurator has sets.
    drifts: Option<BoxStream<'static, ObjectRef>>,
}

type CommandStream = BoxStream<'static, CommandEvent>;
type RelatedStream = BoxStream<'static, RelatedChanges>;
type ObjectStream = BoxStream<'static, ScopedEvent>;
/// An event, with the watched namespace (empty for all namespaces).
type ScopedEvent = (String, ObjectEvent);

impl Worker {
    /// Runs the worker's loop.  
    async fn run(mut self: Box<Self>) {
        let name = format!("the worker of {}", self.parts.configurator.key);
        let heartbeat = self.parts.tasks.liveness().heartbeat(name);
        heartbeat.step(async { self.initialize() }).await;
        loop {
            let is_draining = self.stop.is_cancelled();
            if is_draining {
                self.queue.drain();
                self.runs.drain();
                self.parts.context.executor.stop();
                self.listing.cancel_read();
                self.commands.cancel_verification();
                self.lookups.clear();
                if self.queue.is_idle() {
                    break;
                }
            }
            let event = self.next(is_draining).await;
            let worker = &mut self;
            let step = async move {
                worker.await_own_writes();
                if let Some(event) = event {
                    worker.handle(event);
                    worker.reporting.mark_changed();
                }
                worker.tick();
            };
            heartbeat.step(step).await;
        }
        self.watches.stop_objects();
        self.parts.context.cache.stop();
        // Finish the cleanups in progress, so that the host does not repeat them after a restart.
        std::mem::take(&mut self.cleaning).finish().await;
        self.report();
        self.parts.context.series.worker_stopped();
    }

    /// Handles the deadlines that have passed.
    fn tick(&mut self) {
        let now = self.now();
        if self.queue.next_deadline().is_some_and(|at| at <= now) {
            let actions = self.queue.tick(now);
            self.execute(actions);
        }
        let loops = &self.parts.context.writes.loops;
        if loops.sweep(now, |key| self.queue.is_looping(key)) {
            self.reporting.mark_changed();
        }
        self.tick_commands(now);
        self.tick_listing(now);
        self.tick_remains(now);
        self.tick_long_calls(now);
        self.tick_report(now);
    }

    fn initialize(&mut self) {
        let context = &self.parts.context;
        if context.machine.is_some() {
            let positions = context.objects.part(|record| &mut record.position);
            context.series.follow_machines(positions);
        }
        self.follow_schedule();
        self.on_availability();
        match self.parts.claim.clone() {
            None => self.list(),
            Some(claim) => self.sync_shards(&claim),
        }
        self.tick();
    }

    /// Returns the maximum capabilities of a run that starts now.
    fn ceiling(&self) -> Arc<Ceiling> {
        let namespace = &self.parts.configurator.key.namespace;
        self.parts.policies.of(namespace).ceiling.clone()
    }

    fn records(&self) -> &ObjectRecords {
        &self.parts.context.objects
    }

    /// Returns the uid of the object that has this name now, if the queue has one.
    fn uid_of(&self, key: &ObjectRef) -> Option<&str> {
        self.queue.known(key).map(|(uid, _)| uid)
    }

    fn now(&self) -> Timestamp {
        self.parts.context.clock.now()
    }

    /// Handles a change in the availability of servers.
    fn on_availability(&mut self) {
        let before = self.parked();
        let unavailable = self.signals.unavailable();
        let now = self.now();
        let actions = self.queue.set_unavailable(unavailable, now);
        let parked = self.parked();
        self.failures
            .retain_refusals(|sink| parked.contains_key(sink) || !before.contains_key(sink));
        self.execute(actions);
    }

    fn on_module_change(&mut self, change: ModuleChange) {
        let now = self.now();
        let switch = change.apply(&self.parts.context.rollout);
        let cohort_of = |(cohort, _): &(Cohort, Version)| cohort.clone();
        let canary = switch.after.canary.as_ref().map(cohort_of);
        (self.queue).set_earlier(switch.after.earlier.iter().map(cohort_of).collect());
        let has_deferred_deletions = self.parts.context.sets.is_some() && canary.is_none();
        self.queue.set_cohort(canary, now);
        self.record_stable_failures();
        // A canary defers deletions until it is promoted. Its objects then need another run, although their module is unchanged.
        let is_changed = |uid: &str| has_deferred_deletions || switch.concerns(uid);
        let mode = self.parts.configurator.machine.as_ref();
        let actions = match mode.map(|mode| mode.machine.has_upkeep()) {
            None | Some(true) => self.queue.rerun_matching(is_changed, now),
            Some(false) => {
                let mut actions = self.queue.retry_failed(now);
                actions.extend(self.queue.rerun_waiting(is_changed, now));
                actions
            }
        };
        self.execute(actions);
    }
}

fn watch_options(parts: &WorkerParts) -> WatchOptions {
    let configurator = &parts.configurator;
    let sets = configurator.sets.as_ref();
    WatchOptions {
        configurator: configurator.uid.clone(),
        spans_namespaces: configurator.key.namespace.is_empty(),
        max_watches: sets.map_or(0, |sets| sets.max_watches),
        interval: sets.map_or(Duration::MAX, |sets| sets.poll_interval),
        clock: parts.context.clock.clone(),
        seed: parts.seed,
        revocations: parts.informers.revocations.clone(),
    }
}

/// Returns a stream of the owners whose store members another client changed, or whose workloads wait for a new reason. Returns `None` if
/// the Configurator has no sets. The stream also evicts idle sets from memory. It keeps the sets of machines, because a phase without an
/// `upkeep` handler could not restore them.
fn drifts(parts: &WorkerParts) -> Option<BoxStream<'static, ObjectRef>> {
    let (sets, clock) = (parts.context.sets.clone()?, &parts.context.clock);
    let options = parts.configurator.sets.as_ref()?;
    let drifts = sets::poll(sets.clone(), clock.clone(), options.poll_interval);
    let causes =
        sets::pod_causes::changes(sets.clone(), parts.context.client.clone(), clock.clone());
    let drifts = stream::select(drifts, causes);
    if parts.configurator.machine.is_some() {
        return Some(drifts.boxed());
    }
    let summaries = sets::summarize(sets, clock.clone(), options.idle_after);
    let summaries = stream::once(summaries).map(|never| match never {});
    Some(stream::select(drifts, summaries).boxed())
}

/// Returns whether the Configurator needs a ledger to detect objects that were deleted while no host was watching.
#[must_use]
pub fn needs_ledger(configurator: &Configurator) -> bool {
    (configurator.deletion.detection == DeletionDetection::Ledger
        || configurator.has_namespace_sets())
        && configurator.deletion.is_handled()
}
