//! Watches the objects of one Configurator and starts their runs.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. A *set* consists of the
//! objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

mod commands;
mod events;
mod failures;
mod handle;
mod listing;
mod objects;
mod related;
mod report;
mod round_robin;
mod runs;
mod watch_states;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::{Configurator, DeletionDetection};
use configurator_core::parking::{Server, UnavailableReason};
use configurator_core::queue::{Queue, Ticket};
use configurator_core::request::{ObjectRef, SinkName};
use configurator_core::run::RunMember;
use configurator_core::time::Timestamp;
use futures::future::BoxFuture;
use futures::stream::{BoxStream, FuturesUnordered, SelectAll};
use futures::{StreamExt, stream};
use tokio::sync::{Notify, oneshot, watch};
use tokio_util::sync::CancellationToken;

use self::commands::command_stream;
use self::handle::ModuleChange;
pub use self::handle::WorkerHandle;
pub use self::report::WorkerReport;
use self::watch_states::WatchStates;
use crate::declarative::DeclarativeRequests;
use crate::deletion::cleanup::Cleanups;
use crate::deletion::leftovers::Leftover;
use crate::machine::awaited::AwaitedWatches;
use crate::machine::commands::{CommandEvent, CommandTasks};
use crate::machine::inbox::{Inbox, InboxEvent};
use crate::machine::pending::{CommandLimits, PendingCommands};
use crate::machine::turn::MachineMemory;
use crate::mailbox::Mailbox;
use crate::object_watches::{ObjectEvent, ObjectWatches};
use crate::parking::Availability;
use crate::report::Reporter;
use crate::resource::FailureStatus;
use crate::run::driver::{PausedWork, RunContext, RunReport};
use crate::run::progress::MAX_MESSAGE;
use crate::run::slots::SlotMailbox;
use crate::sets::{self, MemberWatches, WatchOptions};
use crate::shards::{ConfiguratorClaim, Permit};
use crate::tasks::{TaskKind, Tasks};
use crate::tenancy::namespaces::SelectedNamespaces;
use crate::tenancy::policies::Policies;
use crate::tenancy::requesters::Requesters;
use crate::tenancy::run_rates::{NamespaceRateLimiter, RunRates};
use crate::worker::related::{RelatedChanges, RelatedWatch};
use crate::worker::round_robin::RoundRobin;

/// The maximum number of failed objects that the status lists. The same limit applies to delayed objects.
pub const MAX_LISTED: usize = 50;

/// The minimum interval between the worker's reports, because counting objects takes time.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);
/// The maximum number of machines that keep in-memory state between turns. Further machines start their next turn from the stored state.
const MAX_MACHINE_MEMORIES: usize = 1024;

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
    /// Other kinds whose changes start runs.
    pub(crate) related: Vec<RelatedWatch>,
    /// Limits how often runs start in the namespace.
    pub(crate) run_rates: RunRates,
    /// The namespaces whose objects are selected. `None` means all namespaces.
    pub namespaces: Option<Box<SelectedNamespaces>>,
    /// The watches of this host.
    pub(crate) object_watches: ObjectWatches,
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
    let module_changes = Arc::<Mailbox<ModuleChange>>::default();
    let rollout = parts.context.rollout.clone();
    let is_machine = parts.context.machine.is_some();
    let stop = parts.tasks.drain_token().child_token();
    let configurator = parts.configurator.clone();
    let resource = parts.context.resource.clone();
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
        retry: Arc::clone(&retry),
        module_changes: Arc::clone(&module_changes),
        reports,
        runs: FuturesUnordered::new(),
        round_robin: RoundRobin::default(),
        members: HashMap::new(),
        slot_events: Arc::default(),
        reclaiming: HashMap::new(),
        failures: VecDeque::new(),
        looping: BTreeSet::new(),
        unavailable: parts.availability.unavailable(),
        refused: BTreeMap::new(),
        ledger_error: None,
        watch_states: WatchStates::default(),
        is_listed: false,
        held_shards: BTreeSet::new(),
        is_bootstrapped: false,
        report_due: Timestamp::default(),
        is_unreported: true,
        has_reported_settled: false,
        cleanups: None,
        leftovers: Arc::default(),
        inboxes: HashMap::new(),
        machine_memories: HashMap::new(),
        pending: PendingCommands::new(parts.command_limits),
        command_tasks: CommandTasks::new(
            parts.context.host_client.clone(),
            parts.context.machine.clone(),
            parts.context.clock.clone(),
        ),
        has_swept: false,
        streams: SelectAll::new(),
        related: None,
        command_events: command_stream(&parts),
        changes: parts.claim.as_ref().map(ConfiguratorClaim::changes),
        recorded: Vec::new(),
        awaited: is_machine.then(|| {
            Box::new(AwaitedWatches::new(
                parts.context.client.clone(),
                parts.seed,
            ))
        }),
        member_watches: parts.context.sets.is_some().then(|| {
            let watches = MemberWatches::new(parts.context.client.clone(), watch_options(&parts));
            Box::new(watches)
        }),
        members_changed: BTreeSet::new(),
        drifts: drifts(&parts),
        parts,
    });
    let task = tasks.spawn(TaskKind::Worker, worker.run());
    WorkerHandle {
        configurator,
        resource,
        report,
        stop,
        retry,
        stable: rollout.stable(),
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

struct Worker {
    parts: WorkerParts,
    queue: Queue<PausedWork>,
    stop: CancellationToken,
    retry: Arc<Notify>,
    module_changes: Arc<Mailbox<ModuleChange>>,
    reports: watch::Sender<WorkerReport>,
    runs: FuturesUnordered<BoxFuture<'static, EndedRun>>,
    /// Alternates fairly between ended runs and watch events.
    round_robin: RoundRobin,
    members: HashMap<Ticket, Vec<RunMember>>,
    slot_events: Arc<SlotMailbox>,
    /// Runs that wait for a slot after they have lent theirs.
    reclaiming: HashMap<Ticket, oneshot::Sender<()>>,
    failures: VecDeque<FailureStatus>,
    looping: BTreeSet<ObjectRef>,
    /// The servers that are unavailable.
    unavailable: watch::Receiver<BTreeMap<Server, UnavailableReason>>,
    /// The last refusal message of each sink. Cleared when the sink's server becomes available again.
    refused: BTreeMap<SinkName, String>,
    /// The reason why the worker cannot read the record of previously handled objects.
    ledger_error: Option<(SinkName, String)>,
    watch_states: WatchStates,
    /// True once every watch has completed a listing.
    is_listed: bool,
    /// The shards that this worker handles, if hosts share the objects.
    held_shards: BTreeSet<u16>,
    is_bootstrapped: bool,
    report_due: Timestamp,
    is_unreported: bool,
    has_reported_settled: bool,
    cleanups: Option<Cleanups>,
    /// The objects that kept their finalizer and need the worker again.
    leftovers: Arc<Mailbox<Leftover>>,
    /// The mailboxes of the machines that are in a run or about to start one.
    inboxes: HashMap<ObjectRef, Arc<Inbox>>,
    /// The in-memory state of each object's machine.
    machine_memories: HashMap<ObjectRef, Box<MachineMemory>>,
    /// The Commands that wait for their object or have finished.
    pending: PendingCommands,
    /// The API requests for those Commands.
    command_tasks: CommandTasks,
    /// True once the worker has removed the state records of objects that were deleted while no host was running.
    has_swept: bool,
    /// The watches of the objects.
    streams: SelectAll<ObjectStream>,
    /// The watches of related kinds, if there are any.
    related: Option<RelatedStream>,
    /// The watch of Commands, if the Configurator has a machine.
    command_events: CommandStream,
    /// Notifications of shard changes, if hosts share the objects.
    changes: Option<watch::Receiver<()>>,
    /// The previously handled objects, kept until the first listings are complete.
    recorded: Vec<(ObjectRef, String)>,
    /// The objects that the machines wait for, if the Configurator has a machine.
    awaited: Option<Box<AwaitedWatches>>,
    /// The watches of members, if the Configurator has sets.
    member_watches: Option<Box<MemberWatches>>,
    /// The objects whose members changed during their current run.
    members_changed: BTreeSet<ObjectRef>,
    /// Yields the owners of store members that another client changed, if the Configurator has sets.
    drifts: Option<BoxStream<'static, ObjectRef>>,
}

type CommandStream = BoxStream<'static, CommandEvent>;
type RelatedStream = BoxStream<'static, RelatedChanges>;
type ObjectStream = BoxStream<'static, ScopedEvent>;
/// An event, with the watched namespace (empty for all namespaces).
type ScopedEvent = (String, ObjectEvent);

impl Worker {
    /// Runs the worker's loop. The future that handles each event is boxed, so that an idle worker stays small.
    async fn run(mut self: Box<Self>) {
        let name = format!("the worker of {}", self.parts.configurator.key);
        let heartbeat = self.parts.tasks.liveness().heartbeat(name);
        heartbeat.step(self.initialize()).await;
        loop {
            let now = self.now();
            if self.queue.next_deadline().is_some_and(|at| at <= now) {
                let actions = self.queue.tick(now);
                heartbeat.step(self.execute(actions)).await;
            }
            if self.pending.next_deadline().is_some_and(|at| at <= now) {
                self.expire(now);
            }
            if self
                .watch_states
                .next_deadline()
                .is_some_and(|at| at <= now)
            {
                self.watch_states.expire(now);
                if self.watch_states.is_relist_due(now) {
                    heartbeat.step(self.list()).await;
                }
                self.is_unreported = true;
            }
            if self.pending.take_relist_request() {
                self.command_events = command_stream(&self.parts);
            }
            // Report a run before it has any effect.
            let has_new_work = self.has_reported_settled && !self.queue.is_idle();
            if has_new_work || now >= self.report_due {
                self.report();
                self.report_due = now.after(REPORT_INTERVAL);
                self.is_unreported = false;
            }
            let is_draining = self.stop.is_cancelled();
            if is_draining {
                self.queue.drain();
                // Let the runs in progress finish without waiting for a slot.
                self.reclaiming.clear();
                if self.queue.is_idle() {
                    break;
                }
            }
            if let Some(event) = self.next(is_draining).await {
                heartbeat.step(self.handle(event)).await;
                self.is_unreported = true;
            }
        }
        self.stop_watching();
        // Finish the cleanups in progress, so that the host does not repeat them after a restart.
        if let Some(cleanups) = self.cleanups.take() {
            cleanups.finish().await;
        }
        self.report();
    }

    async fn initialize(&mut self) {
        self.on_availability().await;
        match self.parts.claim.clone() {
            None => self.list().await,
            Some(claim) => self.sync_shards(&claim).await,
        }
    }

    /// Returns the maximum capabilities of a run that starts now.
    fn ceiling(&self) -> Arc<Ceiling> {
        let namespace = &self.parts.configurator.key.namespace;
        self.parts.policies.of(namespace).ceiling.clone()
    }

    fn now(&self) -> Timestamp {
        self.parts.context.clock.now()
    }

    /// Delivers an event to an object's machine, and schedules a turn unless one is running.
    async fn wake_machine(&mut self, key: &ObjectRef, event: InboxEvent) {
        self.inboxes.entry(key.clone()).or_default().put(event);
        let now = self.now();
        let actions = self.queue.schedule_now(key, now);
        self.execute(actions).await;
    }

    /// Handles a change in the availability of servers.
    async fn on_availability(&mut self) {
        let before = self.parked();
        let unavailable = self.unavailable.borrow_and_update().clone();
        let now = self.now();
        let actions = self.queue.set_unavailable(unavailable, now);
        let parked = self.parked();
        self.refused
            .retain(|sink, _| parked.contains_key(sink) || !before.contains_key(sink));
        self.execute(actions).await;
    }

    async fn on_module_change(&mut self, change: ModuleChange) {
        let now = self.now();
        let (changed, canary) = change.apply(&self.parts.context.rollout);
        self.queue.set_canary(canary, now);
        // A canary defers deletions until it is promoted. Its objects then need another run, although their module is unchanged.
        let has_deferred_deletions = self.parts.context.sets.is_some() && canary.is_none();
        let is_changed = |uid: &str| has_deferred_deletions || changed.contains(uid);
        let mode = self.parts.configurator.machine.as_ref();
        let actions = match mode.map(|mode| mode.machine.has_upkeep()) {
            None | Some(true) => self.queue.rerun_matching(is_changed, now),
            Some(false) => {
                let mut actions = self.queue.retry_failed(now);
                actions.extend(self.queue.rerun_waiting(is_changed, now));
                actions
            }
        };
        self.execute(actions).await;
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
    }
}

/// Returns a stream of the owners whose store members another client changed, or `None` if the Configurator has no sets. The stream also
/// evicts idle sets from memory. It keeps the sets of machines, because a phase without an `upkeep` handler could not restore them.
fn drifts(parts: &WorkerParts) -> Option<BoxStream<'static, ObjectRef>> {
    let (sets, clock) = (parts.context.sets.clone()?, &parts.context.clock);
    let options = parts.configurator.sets.as_ref()?;
    let drifts = sets::poll(sets.clone(), clock.clone(), options.poll_interval);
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
    configurator.deletion.detection == DeletionDetection::Ledger
        && configurator.deletion.is_handled()
}
