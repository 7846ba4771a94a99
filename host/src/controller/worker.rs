//! Watches the objects of one Configurator and starts their runs.

mod commands;
mod handle;
mod objects;
mod report;
mod runs;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::{Configurator, DeletionBy};
use configurator_core::machine::state::Seen;
use configurator_core::parking::{Server, Unavailable};
use configurator_core::queue::{Queue, Ticket};
use configurator_core::request::{ObjectRef, SinkName};
use configurator_core::run::Member;
use configurator_core::time::Timestamp;
use futures::future::BoxFuture;
use futures::stream::{BoxStream, FuturesUnordered, SelectAll};
use futures::{Stream, StreamExt, stream};
use kube::Client;
use kube::api::ApiResource;
use tokio::sync::{Notify, oneshot, watch};
use tokio_util::sync::CancellationToken;

use self::commands::orders;
use self::handle::Renewal;
pub use self::handle::WorkerHandle;
pub use self::report::WorkerReport;
use super::awaited::Awaited;
use super::cleanup::Cleanups;
use super::commands::{CommandEvent, CommandTasks};
use super::driver::{PausedWork, RunContext, RunReport};
use super::inbox::{Inbox, Wake};
use super::machine_run::MachineMemory;
use super::mailbox::Mailbox;
use super::namespaces::SelectedNamespaces;
use super::object_watches::{ObjectEvent, ObjectWatches};
use super::parking::Availability;
use super::pending::{CommandLimits, PendingCommands};
use super::places::{Lending, PlaceNews};
use super::policies::Policies;
use super::related::{RelatedChanges, RelatedWatch};
use super::report::Reporter;
use super::requesters::Requesters;
use super::round_robin::RoundRobin;
use super::run_rates::{NamespacePace, RunRates};
use crate::clock::until;
use crate::declarative::DeclarativeRequests;
use crate::events::Publisher;
use crate::resource::FailureStatus;
use crate::sets::{self, MemberEvent, MemberWatches, Sets, WatchOptions};
use crate::shards::{ConfiguratorClaim, Permit, changed};
use crate::tasks::{TaskKind, Tasks, if_some};

/// The maximum length of the lists of failed and of delayed objects in the status.
pub const MAX_LISTED: usize = 50;
/// The maximum length of a message in the status, in characters.
const MAX_MESSAGE: usize = 1024;
/// The minimum interval between the worker's reports, because counting objects takes time.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);
/// The maximum number of machines that keep in-memory state between turns. Further machines start their next turn from the stored state.
const STANDINGS: usize = 1024;

/// The inputs of a worker.
pub struct WorkerParts {
    /// The declaration.
    pub configurator: Arc<Configurator>,
    /// The policies that limit the Configurator.
    pub(crate) policies: Policies,
    /// The state that the worker's runs share.
    pub context: Arc<RunContext>,
    /// The watched kind.
    pub resource: ApiResource,
    /// True if the watched kind is namespaced.
    pub is_namespaced: bool,
    /// Other kinds whose changes start runs.
    pub(crate) related: Vec<RelatedWatch>,
    /// Limits how often runs start in the namespace.
    pub(crate) run_rates: RunRates,
    /// The namespaces whose objects are selected; `None`: all.
    pub namespaces: Option<Box<SelectedNamespaces>>,
    /// Watches, as the Configurator's ServiceAccount.
    pub client: Client,
    /// The watches of this host.
    pub(crate) object_watches: ObjectWatches,
    /// Reads and answers Commands, as the host.
    pub host_client: Client,
    /// Sends declarative requests.
    pub declarative: DeclarativeRequests,
    /// Publishes Events.
    pub publisher: Publisher,
    /// The availability of the servers.
    pub availability: Arc<Availability>,
    /// With a machine: limits of its Commands.
    pub command_limits: CommandLimits,
    /// With a machine: detects whether the API server verifies the requesters of Commands.
    pub(crate) requesters: Arc<Requesters>,
    /// Spawns runs.
    pub tasks: Tasks,
    /// The seed for jitter.
    pub seed: u64,
    /// If hosts share the objects: the claim that determines whether this host runs the Configurator, and for which objects.
    pub(crate) claim: Option<ConfiguratorClaim>,
    /// Updates the host report immediately.
    pub reporter: Reporter,
}

/// Starts a worker.
#[must_use]
pub fn start(parts: WorkerParts) -> WorkerHandle {
    let (reports, report) = watch::channel(WorkerReport::default());
    let retry = Arc::<Notify>::default();
    let renewals = Arc::<Mailbox<Renewal>>::default();
    let rollout = parts.context.rollout.clone();
    let is_machine = parts.context.machine.is_some();
    let stop = parts.tasks.drain_token().child_token();
    let configurator = parts.configurator.clone();
    let resource = parts.resource.clone();
    let tasks = parts.tasks.clone();
    let pace = NamespacePace {
        rates: parts.run_rates.clone(),
        policies: parts.policies.clone(),
        namespace: parts.configurator.key.namespace.clone(),
    };
    let queue = Queue::new(parts.configurator.clone(), parts.seed)
        .sharded(parts.claim.as_ref().map_or(1, ConfiguratorClaim::number))
        .paced(Arc::new(pace));
    // A future stores its arguments twice, so pass a box.
    let worker = Box::new(Worker {
        queue,
        stop: stop.clone(),
        retry: Arc::clone(&retry),
        renewals: Arc::clone(&renewals),
        reports,
        runs: FuturesUnordered::new(),
        turns: RoundRobin::default(),
        members: HashMap::new(),
        lending: Arc::default(),
        reclaiming: HashMap::new(),
        failures: VecDeque::new(),
        looping: BTreeSet::new(),
        unavailable: parts.availability.unavailable(),
        refused: BTreeMap::new(),
        unread: None,
        unlisted: 0,
        is_listed: false,
        held: BTreeSet::new(),
        watch_error: None,
        is_bootstrapped: false,
        report_due: Timestamp::default(),
        is_unreported: true,
        has_said_settled: false,
        cleanups: None,
        inboxes: HashMap::new(),
        standings: HashMap::new(),
        pending: PendingCommands::new(parts.command_limits),
        errands: CommandTasks::new(
            parts.host_client.clone(),
            parts.context.machine.clone(),
            parts.context.clock.clone(),
        ),
        has_swept: false,
        streams: SelectAll::new(),
        related: None,
        orders: orders(&parts),
        changes: parts.claim.as_ref().map(ConfiguratorClaim::changes),
        recorded: Vec::new(),
        awaited: is_machine.then(|| Box::new(Awaited::new(parts.client.clone(), parts.seed))),
        member_watches: parts.context.sets.is_some().then(|| {
            let watches = MemberWatches::new(parts.client.clone(), watch_options(&parts));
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
        renewals,
        task,
    }
}

/// A run that has ended.
struct EndedRun {
    ticket: Ticket,
    /// The result, or `None` if the run was aborted.
    report: Option<RunReport>,
    /// While this permit is held, no other host starts a run of these objects.
    permit: Option<Arc<Permit>>,
}

struct Worker {
    parts: WorkerParts,
    queue: Queue<PausedWork>,
    stop: CancellationToken,
    retry: Arc<Notify>,
    renewals: Arc<Mailbox<Renewal>>,
    reports: watch::Sender<WorkerReport>,
    runs: FuturesUnordered<BoxFuture<'static, EndedRun>>,
    /// Alternates fairly between ended runs and watch events.
    turns: RoundRobin,
    members: HashMap<Ticket, Vec<Member>>,
    lending: Arc<Lending>,
    /// Runs that wait for a place after they have lent theirs.
    reclaiming: HashMap<Ticket, oneshot::Sender<()>>,
    failures: VecDeque<FailureStatus>,
    looping: BTreeSet<ObjectRef>,
    /// The servers that are unavailable.
    unavailable: watch::Receiver<BTreeMap<Server, Unavailable>>,
    /// The last refusal message of each sink. Cleared when the sink's server becomes available again.
    refused: BTreeMap<SinkName, String>,
    /// The reason why the record of previously handled objects cannot be read.
    unread: Option<(SinkName, String)>,
    /// The number of watches whose first listing is incomplete.
    unlisted: usize,
    /// True once all listings have been complete at least once.
    is_listed: bool,
    /// The shards that this worker handles, if hosts share the objects.
    held: BTreeSet<u16>,
    watch_error: Option<String>,
    is_bootstrapped: bool,
    report_due: Timestamp,
    is_unreported: bool,
    has_said_settled: bool,
    cleanups: Option<Cleanups>,
    /// With a machine: the mailboxes of objects that are in a run or about to start one.
    inboxes: HashMap<ObjectRef, Arc<Inbox>>,
    /// With a machine: the in-memory state of each object's machine.
    standings: HashMap<ObjectRef, Box<MachineMemory>>,
    /// With a machine: Commands that wait for their object or have finished.
    pending: PendingCommands,
    /// The API requests for those Commands.
    errands: CommandTasks,
    /// True once the state records of objects that were deleted while no host was running have been swept.
    has_swept: bool,
    /// The watches of the objects.
    streams: SelectAll<ObjectStream>,
    /// The watches of related kinds, if there are any.
    related: Option<RelatedStream>,
    /// With a machine: the watch of Commands.
    orders: OrderStream,
    /// If hosts share the objects: notifies of shard changes.
    changes: Option<watch::Receiver<()>>,
    /// The previously handled objects, kept until the first listings are complete.
    recorded: Vec<(ObjectRef, String)>,
    /// With a machine: the objects that the machines wait for.
    awaited: Option<Box<Awaited>>,
    /// With sets: the watches of their members.
    member_watches: Option<Box<MemberWatches>>,
    /// With sets: the objects whose members changed during their current run.
    members_changed: BTreeSet<ObjectRef>,
    /// With sets: yields the owners of store members that were changed externally.
    drifts: Option<BoxStream<'static, ObjectRef>>,
}

/// The next event for the worker.
enum WorkerEvent<E> {
    /// The worker must stop.
    Stop,
    /// The shards of this host have changed.
    Shards,
    /// The selected namespaces have changed.
    Namespaces,
    /// Servers have become available or unavailable.
    Availability,
    /// A retry of every permanently failed object was requested.
    Retry,
    /// The reconciler has changed the module or the canary for future runs.
    Renewals(Vec<Renewal>),
    /// Runs have lent or taken back their places.
    Places(Vec<PlaceNews>),
    /// The result of an existence check: the Command's uid, and whether its target exists.
    Asked(String, bool),
    /// A run has ended.
    Ended(E),
    /// A watch of the watched objects has an event.
    Object(Box<ScopedEvent>),
    /// Related objects have changed.
    Related(RelatedChanges),
    /// The watch of Commands has an event.
    Order(Box<CommandEvent>),
    /// An object that this machine waits for has changed.
    Awaited(ObjectRef, Seen),
    /// A watch of members of sets has an event.
    Member(Box<MemberEvent>),
    /// The member kinds to watch have changed.
    MemberKinds,
    /// A member in a store has changed.
    Drift(ObjectRef),
}

/// The event sources that are not polled while the worker drains.
struct Watches<'a> {
    streams: &'a mut SelectAll<ObjectStream>,
    related: Option<&'a mut RelatedStream>,
    /// `None` while the worker accepts no more Commands.
    orders: Option<&'a mut OrderStream>,
    awaited: Option<&'a mut Awaited>,
    member_watches: Option<&'a mut MemberWatches>,
}

type OrderStream = BoxStream<'static, CommandEvent>;
type RelatedStream = BoxStream<'static, RelatedChanges>;
type ObjectStream = BoxStream<'static, ScopedEvent>;
/// An event, with the watched namespace (empty for all namespaces).
type ScopedEvent = (String, ObjectEvent);

impl Worker {
    /// Runs the worker's loop. The future that handles each event is boxed, so that an idle worker stays small.
    async fn run(mut self: Box<Self>) {
        Box::pin(self.begin()).await;
        loop {
            let now = self.now();
            if self.queue.next_deadline().is_some_and(|at| at <= now) {
                let actions = self.queue.tick(now);
                Box::pin(self.act(actions)).await;
            }
            if self.pending.next_deadline().is_some_and(|at| at <= now) {
                self.expire(now);
            }
            if self.pending.wants_listing() {
                self.orders = orders(&self.parts);
            }
            // Report a run before it has any effect.
            let is_news = self.has_said_settled && !self.queue.is_quiet();
            if is_news || now >= self.report_due {
                self.report();
                self.report_due = now.after(REPORT_INTERVAL);
                self.is_unreported = false;
            }
            let is_draining = self.stop.is_cancelled();
            if is_draining {
                self.queue.drain();
                // Let the runs in progress finish without waiting for a place.
                self.reclaiming.clear();
                if self.queue.is_quiet() {
                    break;
                }
            }
            if let Some(news) = self.next(is_draining).await {
                Box::pin(self.on(news)).await;
                self.is_unreported = true;
            }
        }
        self.stop_watching();
        // Finish the cleanups in progress, so that they are not repeated after a restart.
        if let Some(cleanups) = self.cleanups.take() {
            cleanups.end().await;
        }
        self.report();
    }

    async fn begin(&mut self) {
        self.on_availability().await;
        match self.parts.claim.clone() {
            None => self.list().await,
            Some(claim) => self.share(&claim).await,
        }
    }

    /// Returns the maximum capabilities of a run that starts now.
    fn ceiling(&self) -> Arc<Ceiling> {
        let namespace = &self.parts.configurator.key.namespace;
        self.parts.policies.of(namespace).ceiling.clone()
    }

    /// Waits for the next event. Returns `None` when a deadline is reached.
    async fn next(&mut self, is_draining: bool) -> Option<WorkerEvent<EndedRun>> {
        let report_due = self.is_unreported.then_some(self.report_due);
        let next = [
            self.queue.next_deadline(),
            self.pending.next_deadline(),
            report_due,
        ];
        let next = next.into_iter().flatten().min();
        let deadline = until(self.parts.context.clock.clone(), next);
        let takes_commands = !self.errands.is_full();
        let watches = Watches {
            streams: &mut self.streams,
            related: self.related.as_mut(),
            orders: takes_commands.then_some(&mut self.orders),
            awaited: self.awaited.as_deref_mut(),
            member_watches: self.member_watches.as_deref_mut(),
        };
        let sets = self.parts.context.sets.as_deref();
        let watches = (!is_draining).then_some(watches);
        // `select!` stores its futures twice, and a worker waits here nearly all the time. Passing references saves memory.
        let deadline = pin!(deadline);
        let stop = pin!(self.stop.cancelled());
        let shards = pin!(changed(self.changes.as_mut()));
        let namespaces = self.parts.namespaces.as_mut();
        let namespaces = pin!(if_some(namespaces.map(|selected| selected.changed())));
        let unavailable = pin!(self.unavailable.changed());
        let retry = pin!(self.retry.notified());
        let renewals = pin!(self.renewals.next());
        let places = pin!(self.lending.next());
        let kinds = pin!(if_some(sets.map(Sets::wanted)));
        let asked = pin!(self.errands.next());
        let news = pin!(next_news(&mut self.turns, &mut self.runs, watches));
        tokio::select! {
            biased;
            () = stop, if !is_draining => Some(WorkerEvent::Stop),
            () = shards, if !is_draining => Some(WorkerEvent::Shards),
            () = namespaces, if !is_draining => Some(WorkerEvent::Namespaces),
            changed = unavailable => Some(match changed {
                Ok(()) => WorkerEvent::Availability,
                Err(_) => WorkerEvent::Stop,
            }),
            () = retry => Some(WorkerEvent::Retry),
            renewals = renewals => Some(WorkerEvent::Renewals(renewals)),
            news = places => Some(WorkerEvent::Places(news)),
            () = kinds, if !is_draining => Some(WorkerEvent::MemberKinds),
            Some(owner) = if_some(self.drifts.as_mut().map(StreamExt::next)), if !is_draining => {
                Some(WorkerEvent::Drift(owner))
            }
            (command, exists) = asked, if !is_draining => Some(WorkerEvent::Asked(command, exists)),
            news = news => Some(news),
            () = deadline => None,
        }
    }

    async fn on(&mut self, news: WorkerEvent<EndedRun>) {
        match news {
            WorkerEvent::Stop => self.stop.cancel(),
            WorkerEvent::Shards => {
                if let Some(claim) = self.parts.claim.clone() {
                    self.share(&claim).await;
                    // List the Commands again, because those for another host's objects were skipped.
                    self.orders = orders(&self.parts);
                }
            }
            // Objects that are no longer selected are missing from the new listing, so they count as deleted.
            WorkerEvent::Namespaces => self.list().await,
            WorkerEvent::Availability => self.on_availability().await,
            WorkerEvent::Retry => {
                let now = self.now();
                let actions = self.queue.retry_given_up(now);
                self.act(actions).await;
            }
            WorkerEvent::Renewals(renewals) => {
                for renewal in renewals {
                    self.on_renewal(renewal).await;
                }
            }
            WorkerEvent::Places(news) => self.on_places(news).await,
            WorkerEvent::Asked(command, exists) => self.on_asked(&command, exists),
            WorkerEvent::Ended(ended) => self.on_ended(ended).await,
            WorkerEvent::Object(event) => {
                let (scope, event) = *event;
                self.on_event(&scope, event).await;
            }
            WorkerEvent::Related(changes) => self.on_related(changes).await,
            WorkerEvent::Order(event) => self.on_command_event(*event).await,
            WorkerEvent::Awaited(machine, seen) => {
                self.wake_machine(&machine, Wake::Changed(seen)).await
            }
            WorkerEvent::MemberKinds => {
                if let (Some(sets), Some(watches)) =
                    (&self.parts.context.sets, &mut self.member_watches)
                {
                    watches.watch(sets.watched());
                }
            }
            WorkerEvent::Drift(owner) => self.on_members(owner).await,
            WorkerEvent::Member(event) => {
                let now = self.now();
                let (Some(sets), Some(watches)) =
                    (&self.parts.context.sets, &mut self.member_watches)
                else {
                    return;
                };
                for owner in watches.take_in(*event, sets, now) {
                    self.on_members(owner).await;
                }
            }
        }
    }

    fn now(&self) -> Timestamp {
        self.parts.context.clock.now()
    }

    /// Delivers an event to an object's machine, and schedules a turn unless one is running.
    async fn wake_machine(&mut self, key: &ObjectRef, wake: Wake) {
        self.inboxes.entry(key.clone()).or_default().put(wake);
        let now = self.now();
        let actions = self.queue.nudge(key, now);
        self.act(actions).await;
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
        self.act(actions).await;
    }

    async fn on_renewal(&mut self, renewal: Renewal) {
        let now = self.now();
        let (changed, canary) = renewal.apply(&self.parts.context.rollout);
        self.queue.set_canary(canary, now);
        // Deletions that a canary deferred execute when it is promoted, so its objects need a run although their module is unchanged.
        let is_left = self.parts.context.sets.is_some() && canary.is_none();
        let is_changed = |uid: &str| is_left || changed.contains(uid);
        let mode = self.parts.configurator.machine.as_ref();
        let actions = match mode.map(|mode| mode.machine.has_upkeep()) {
            None | Some(true) => self.queue.renew(is_changed, now),
            Some(false) => {
                let mut actions = self.queue.retry_given_up(now);
                actions.extend(self.queue.renew_waiting(is_changed, now));
                actions
            }
        };
        self.act(actions).await;
    }
}

/// Returns the next event. Runs and watches are polled in turn. With many short runs, some run has always just ended, which would otherwise
/// hide all changes and deletions until the queue is empty.
async fn next_news<E>(
    turns: &mut RoundRobin,
    runs: &mut (impl Stream<Item = E> + Unpin + Send),
    mut watches: Option<Watches<'_>>,
) -> WorkerEvent<E> {
    /// Treats a stream that has ended, or is empty, as pending.
    fn item<T>(polled: Poll<Option<T>>) -> Poll<T> {
        match polled {
            Poll::Ready(Some(item)) => Poll::Ready(item),
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
    poll_fn(|context| {
        let Some(watches) = &mut watches else {
            return item(runs.poll_next_unpin(context)).map(WorkerEvent::Ended);
        };
        let Watches {
            streams,
            related,
            orders,
            awaited,
            member_watches,
        } = watches;
        turns.poll(
            context,
            [
                &mut |context| item(runs.poll_next_unpin(context)).map(WorkerEvent::Ended),
                &mut |context| {
                    item(streams.poll_next_unpin(context))
                        .map(|event| WorkerEvent::Object(Box::new(event)))
                },
                &mut |context| match related {
                    Some(related) => {
                        item(related.poll_next_unpin(context)).map(WorkerEvent::Related)
                    }
                    None => Poll::Pending,
                },
                &mut |context| match orders {
                    Some(orders) => item(orders.poll_next_unpin(context))
                        .map(|event| WorkerEvent::Order(Box::new(event))),
                    None => Poll::Pending,
                },
                &mut |context| match awaited {
                    Some(awaited) => awaited
                        .poll(context)
                        .map(|(machine, seen)| WorkerEvent::Awaited(machine, seen)),
                    None => Poll::Pending,
                },
                &mut |context| match member_watches {
                    Some(watches) => watches
                        .poll(context)
                        .map(|event| WorkerEvent::Member(Box::new(event))),
                    None => Poll::Pending,
                },
            ],
        )
    })
    .await
}

fn watch_options(parts: &WorkerParts) -> WatchOptions {
    let configurator = &parts.configurator;
    let sets = configurator.sets.as_ref();
    WatchOptions {
        configurator: configurator.uid.clone(),
        is_wide: configurator.key.namespace.is_empty(),
        max_watches: sets.map_or(0, |sets| sets.max_watches),
        interval: sets.map_or(Duration::MAX, |sets| sets.poll_interval),
        clock: parts.context.clock.clone(),
        seed: parts.seed,
    }
}

/// Returns a stream of the owners whose store members were changed externally, or `None` if the Configurator has no sets. The stream also
/// evicts idle sets from memory. Sets of machines are not evicted, because a phase without an upkeep could not restore them.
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
    configurator.deletion.by == DeletionBy::Ledger && configurator.deletion.is_handled()
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use http::{Request, Response};
    use kube::client::Body;
    use kube::runtime::watcher::Event;

    use super::*;

    #[tokio::test]
    async fn events_are_seen_while_runs_end_all_the_time() {
        let silent = tower::service_fn(async |_: Request<Body>| {
            std::future::pending::<Result<Response<Body>, Infallible>>().await
        });
        let silent = Client::new(silent, "default");
        let mut awaited = Awaited::new(silent.clone(), 0);
        let options = WatchOptions {
            configurator: "uid".to_owned(),
            is_wide: true,
            max_watches: 1,
            interval: Duration::from_secs(1),
            clock: Arc::new(crate::clock::SystemClock),
            seed: 0,
        };
        let mut member_watches = MemberWatches::new(silent, options);
        let mut turns = RoundRobin::default();
        let mut runs = stream::repeat(());
        let events = stream::iter([Event::Init, Event::InitDone]);
        let mut streams = SelectAll::new();
        streams.push(events.map(|event| (String::new(), Ok(event))).boxed());
        let mut orders = stream::iter([(String::new(), Ok(Event::Init))]).boxed();
        let mut seen = Vec::new();
        for _ in 0..7 {
            let watches = Watches {
                streams: &mut streams,
                related: None,
                orders: Some(&mut orders),
                awaited: Some(&mut awaited),
                member_watches: Some(&mut member_watches),
            };
            let news = next_news(&mut turns, &mut runs, Some(watches)).await;
            seen.push(match news {
                WorkerEvent::Ended(()) => "run",
                WorkerEvent::Object(_) => "object",
                WorkerEvent::Order(_) => "Command",
                WorkerEvent::Awaited(..) => "awaited",
                _ => "other",
            });
        }
        assert_eq!(
            seen,
            ["run", "object", "Command", "run", "object", "run", "run"]
        );
    }
}
