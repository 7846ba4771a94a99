//! Executes the actions of one object's machine until it has nothing left to do for now.
//!
//! One such period is a *turn*. A *leaf* is a handler in a phase's tree. An *entry* is one invocation of a handler by a machine, including
//! all attempts. The *upkeep* is the handler that returns an object's desired set in a stable or terminal phase.

mod actions;
mod checkpoint;
mod entries;
mod events;
mod failures;
mod memory;
mod reporting;
mod set_claims;
mod storing;
mod upkeep;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::WatchEvent;
use configurator_core::machine::action::Action;
use configurator_core::machine::apply::{apply, awaited, deadline};
use configurator_core::machine::command::Verb;
use configurator_core::machine::event::Event;
use configurator_core::machine::phase::{Machine, PhaseKind, When};
use configurator_core::machine::state::{ObservedVersion, State};
use configurator_core::plan::Failure;
use configurator_core::queue::RunCause;
use configurator_core::request::ObjectRef;
use configurator_core::result::ResultEntry;
use configurator_core::run::{
    Finish, Pause, Run, RunEnd, RunMember, RunOrigin, RunOutcome, RunStart,
};
use configurator_core::time::Timestamp;
use configurator_schema::cel::{Condition, ConditionError};
use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

pub(crate) use self::checkpoint::Checkpoint;
pub(crate) use self::entries::missing_handler;
use self::failures::{end_by_fault, untrusted_failure};
pub(crate) use self::memory::MachineMemory;
use self::memory::{ParkReason, ParkedEntry};
pub(crate) use self::set_claims::SetClaim;
use self::upkeep::UPKEEP;
use crate::machine::awaited::AwaitedObject;
use crate::machine::inbox::{Inbox, InboxEvent};
use crate::machine::state_store::{LoadedState, StateHandle, StateStore};
use crate::rollout::pinned_modules::PinnedModules;
use crate::run::driver::{PausedWork, RunContext, RunReport, SendingGate};
use crate::run::slots::Slot;
use crate::shards::Permit;
use crate::watching::watched::is_marked_cancelled;

/// The maximum time that the config store may lag behind the newest state revision while steps run back to back.
const RECORD_AFTER: Duration = Duration::from_secs(1);

/// The key suffix that separates a remedy's results from the results of its leaf. A *remedy* is a handler that runs after an error, before
/// the machine retries the failed handler.
const REMEDY: &str = "\0";

type Results = Vec<(String, ResultEntry)>;

/// The state that all machines of one Configurator share.
pub(crate) struct MachineContext {
    pub(crate) store: Arc<StateStore>,
    pinned_modules: PinnedModules,
    /// The compiled conditions, by source text.
    conditions: BTreeMap<String, Result<Condition, ConditionError>>,
}

impl MachineContext {
    pub(crate) fn new(store: StateStore, pinned_modules: PinnedModules) -> Self {
        let mut conditions = BTreeMap::new();
        for phase in &store.machine().phases {
            let PhaseKind::Stable(checks) = &phase.kind else {
                continue;
            };
            for check in checks {
                if let When::Expression(text) = &check.when {
                    conditions.insert(text.clone(), Condition::compile(text));
                }
            }
        }
        Self {
            store: Arc::new(store),
            pinned_modules,
            conditions,
        }
    }
}

/// The outcome of one concurrent operation of a turn.
enum LeafEnd {
    /// An entry.
    Entry(Box<RunOutcome<Run>>),
    /// A check that a handler evaluates.
    Check(u64, Box<RunOutcome<Run>>),
    /// The upkeep of the phase.
    Upkeep(Box<RunOutcome<Run>>),
    /// An inspection of the set, with its failure if it failed.
    Inspected(Option<Box<Failure>>),
}

/// The reason why a turn ended.
enum TurnEnd {
    /// The turn ended with this result.
    Ended(RunEnd),
    /// Another writer has changed the stored state, so the copy in memory is invalid.
    Conflict,
}

impl From<Finish> for TurnEnd {
    fn from(finish: Finish) -> Self {
        Self::Ended(RunEnd::Finished(finish))
    }
}

/// The inputs of a turn.
pub(crate) struct TurnParts {
    pub(crate) context: Arc<RunContext>,
    pub(crate) machine_context: Arc<MachineContext>,
    pub(crate) start: RunStart,
    pub(crate) cause: RunCause,
    pub(crate) origin: RunOrigin,
    pub(crate) inbox: Arc<Inbox>,
    /// The in-memory state from the previous turn.
    pub(crate) memory: Option<Box<MachineMemory>>,
    pub(crate) permit: Option<Arc<Permit>>,
    /// The concurrency slot that the runs of the turn's entries share.
    pub(crate) slot: Arc<Slot>,
    /// The signal to start no new work. The turn still finishes and stores the work in progress.
    pub(crate) stop: CancellationToken,
}

/// A turn of one object's machine.
struct MachineRun {
    context: Arc<RunContext>,
    machine_context: Arc<MachineContext>,
    machine: Arc<Machine>,
    start: RunStart,
    cause: RunCause,
    origin: RunOrigin,
    member: RunMember,
    inbox: Arc<Inbox>,
    permit: Option<Arc<Permit>>,
    slot: Arc<Slot>,
    stop: CancellationToken,
    memory: Box<MachineMemory>,
    events: VecDeque<Event>,
    leaves: FuturesUnordered<BoxFuture<'static, Option<LeafEnd>>>,
    aborts: HashMap<u64, Arc<super::interruption::Interruption>>,
    gate: SendingGate,
    sending: mpsc::Receiver<super::sending::Sending>,
    /// True if the host has seen no change to the object since it read the object.
    is_fresh: bool,
    /// The object as handlers see it, cached until the object changes.
    handler_view: Option<Document>,
    /// True if the object is being deleted.
    is_being_deleted: bool,
    /// True if the phase's upkeep has started since the last event on the object.
    has_started_upkeep: bool,
    /// True once the status of an upkeep has fired an event.
    has_upkeep_fired: bool,
    record_due: Timestamp,
    checkpoint: Checkpoint,
    /// Objects that changed while entries were in progress. An entry may still start to wait for one of these objects.
    changed: Vec<ObservedVersion>,
    writes: TurnWrites,
}

/// The writes that the runs of a turn have made.
#[derive(Default)]
struct TurnWrites {
    /// True if anything changed on any server.
    has_written: bool,
    /// The resource versions that the host's own writes gave to the objects of the runs.
    own_writes: Vec<(ObjectRef, u64)>,
}

/// Runs one turn of an object's machine.
///
/// The caller may drop the future at any await. The turn stores state that must not be lost before any action that depends on it.
pub(crate) async fn take_turn(parts: TurnParts) -> RunReport {
    let start = parts.start.clone();
    let (context, permit) = (parts.context.clone(), parts.permit.clone());
    let machine_context = parts.machine_context.clone();
    let (end, memory, writes) = match MachineRun::start(parts).await {
        Ok(run) => run.run().await,
        Err((end, memory)) => (end, memory, TurnWrites::default()),
    };
    let awaited = memory.as_ref().map(|memory| {
        let objects = awaited(&machine_context.store.machine(), &memory.state);
        let awaited_objects = objects.into_iter().map(|(object, seen)| AwaitedObject {
            object: object.clone(),
            seen: seen.map(str::to_owned),
        });
        awaited_objects.collect()
    });
    let is_at_rest = memory.as_ref().is_some_and(|memory| {
        let machine = machine_context.store.machine();
        let phase = machine.phase(&memory.state.phase);
        phase.is_none_or(|phase| !matches!(phase.kind, PhaseKind::Active { .. }))
    });
    let end = match end {
        TurnEnd::Ended(end) => {
            reporting::report(&context, &start, memory.as_deref(), permit.as_deref(), end).await
        }
        TurnEnd::Conflict => {
            let message = "another writer changed the state of the object; the host reads it again";
            end_by_fault(&start, Fault::new(FaultKind::ResourceConflict, message))
        }
    };
    let attempts = match &end {
        RunEnd::Paused(Pause::Park { attempts, .. } | Pause::Resend { attempts, .. }) => *attempts,
        RunEnd::Paused(Pause::Members { .. } | Pause::Unready { .. }) | RunEnd::Finished(_) => {
            start.attempts
        }
    };
    RunReport {
        outcome: RunOutcome {
            own_writes: writes.own_writes,
            has_written: writes.has_written,
            goes_on_after: (!is_at_rest).then_some(Duration::ZERO),
            ..RunOutcome::new(end, PausedWork::Turn(attempts), start.members)
        },
        memory: memory.filter(|memory| memory.has_unstored_state()),
        awaited: awaited.unwrap_or_default(),
    }
}

/// Awaits `future` while the entries in progress keep running.
async fn await_while_polling_leaves<T>(
    leaves: &mut FuturesUnordered<BoxFuture<'static, Option<LeafEnd>>>,
    ended: &mut VecDeque<LeafEnd>,
    future: impl Future<Output = T>,
) -> T {
    tokio::pin!(future);
    loop {
        tokio::select! {
            biased;
            output = &mut future => return output,
            Some(end) = leaves.next() => ended.extend(end),
        }
    }
}

impl MachineRun {
    #[expect(
        clippy::result_large_err,
        reason = "the value of a success is larger still"
    )]
    async fn start(parts: TurnParts) -> Result<Self, (TurnEnd, Option<Box<MachineMemory>>)> {
        let TurnParts {
            cause,
            origin,
            context,
            machine_context,
            start,
            inbox,
            memory,
            permit,
            slot,
            stop,
        } = parts;
        let Some(member) = start.members.first().cloned() else {
            return Err((Finish::Succeeded.into(), None));
        };
        let fences = Permit::fences_of(permit.as_deref());
        let marking = async {
            // The mark replaces the only sign that the object is declared new.
            if context.has_other_mark(&member).await? {
                (machine_context
                    .store
                    .discard_copy(&member.key, &member.uid, fences))
                .await?;
            }
            (context.mark(&start.configurator, &member, permit.as_deref())).await
        };
        if let Err(fault) = Box::pin(marking).await {
            return Err((TurnEnd::Ended(end_by_fault(&start, fault)), memory));
        }
        let found = match machine_context
            .store
            .load(&member.key, &member.uid, fences)
            .await
        {
            Ok(found) => found,
            Err(fault) => return Err((TurnEnd::Ended(end_by_fault(&start, fault)), memory)),
        };
        let mut events = VecDeque::new();
        let mut recover = |handle: Box<StateHandle>, state: Box<State>| {
            events.push_back(Event::Recovered);
            MachineMemory::new(*handle, *state)
        };
        let mut memory = match found {
            LoadedState::Gone => return Err((Finish::Succeeded.into(), None)),
            LoadedState::State(handle, state) => match memory {
                Some(mut memory) if memory.handle.is_valid_for(&handle) => {
                    memory.handle = *handle;
                    memory
                }
                _ => recover(handle, state),
            },
            LoadedState::Untrusted(handle, reason) => {
                let is_restart = |event: &InboxEvent| matches!(event, InboxEvent::Command(_, command) if command.verb == Verb::Restart);
                let restart = inbox.take_from(is_restart);
                let Some(InboxEvent::Command(resource, command)) = restart else {
                    return Err((untrusted_failure(&start, &reason).into(), None));
                };
                let mut memory = MachineMemory::new(*handle, State::default());
                memory.commands.insert(command.uid.clone(), resource);
                events.push_back(Event::Command(command));
                memory
            }
        };
        let is_being_deleted =
            !objects::text(&memory.handle.object, "/metadata/deletionTimestamp").is_empty();
        if is_being_deleted {
            events.push_back(Event::Deleted);
        } else {
            let is_canceled = is_marked_cancelled(memory.handle.object.get("metadata"));
            events.push_back(Event::Observed {
                // An object that the host sees for the first time does not count as changed.
                is_changed: member.event == WatchEvent::Modified,
                is_canceled,
            });
        }
        if !is_being_deleted && member.event == WatchEvent::Modified {
            memory.stale_below = memory.state.token;
            memory
                .parked
                .retain(|parked| parked.run.token() != Some(UPKEEP));
        }
        let (gate, sending) = mpsc::channel(1);
        let mode = start.configurator.machine.as_ref();
        let interval = mode.map_or(Duration::ZERO, |mode| mode.checkpoint_interval);
        let mut run = Self {
            cause,
            origin,
            checkpoint: Checkpoint::new(interval, context.clock.now()),
            record_due: context.clock.now().after(RECORD_AFTER),
            context,
            machine: machine_context.store.machine(),
            machine_context,
            start,
            member,
            inbox,
            permit,
            slot,
            stop,
            memory,
            events,
            leaves: FuturesUnordered::new(),
            aborts: HashMap::new(),
            gate,
            sending,
            is_fresh: true,
            handler_view: None,
            is_being_deleted,
            has_started_upkeep: false,
            has_upkeep_fired: false,
            changed: Vec::new(),
            writes: TurnWrites::default(),
        };
        // The turn evaluates its checks anyway.
        if run.inbox.remove(&InboxEvent::Dependency)
            || is_being_deleted
            || run.has_outdated_upkeep()
        {
            run.abort_upkeep();
        }
        run.restart_outdated();
        run.resume_parked();
        Ok(run)
    }

    /// Resumes the entries that are due, and the entries that wait for members, because a member may have changed.
    fn resume_parked(&mut self) {
        let now = self.context.clock.now();
        let should_resume = |parked: &mut ParkedEntry| {
            matches!(parked.reason, ParkReason::Members) || parked.due.is_some_and(|due| due <= now)
        };
        let parked = self.memory.parked.extract_if(.., should_resume);
        for ParkedEntry { run: mut entry, .. } in parked.collect::<Vec<_>>() {
            let step = entry.resume();
            match entry.token() {
                Some(UPKEEP) => {
                    self.has_started_upkeep = true;
                    self.drive(entry, step, LeafEnd::Upkeep);
                }
                _ => self.drive(entry, step, LeafEnd::Entry),
            }
        }
    }

    async fn run(mut self) -> (TurnEnd, Option<Box<MachineMemory>>, TurnWrites) {
        let end = loop {
            match self.step().await {
                Ok(()) => {}
                Err(end) => break end,
            }
        };
        if self.checkpoint.deadline().is_some() && !self.memory.pending.contains(&Action::Persist) {
            self.memory.pending.push_front(Action::Persist);
        }
        // Cancel the at-most-once requests that still wait for permission.
        self.sending.close();
        while self.sending.try_recv().is_ok() {}
        // Keep the outcomes of the work in progress. The next turn processes them first.
        while let Some(end) = self.leaves.next().await {
            self.memory.ended.extend(end);
        }
        // The next turn reads the object itself.
        self.memory.status.take_applied();
        let keeps_memory = !matches!(end, TurnEnd::Conflict);
        (end, keeps_memory.then_some(self.memory), self.writes)
    }

    /// Executes the next step of the turn.
    async fn step(&mut self) -> Result<(), TurnEnd> {
        if let Some(action) = self.memory.pending.pop_front() {
            return self.execute(action).await;
        }
        let now = self.context.clock.now();
        if let Some(event) = self.next_event(now)? {
            let may_defer = self.checkpoint.allows_deferral(&event, now);
            let state = std::mem::take(&mut self.memory.state);
            let (state, mut actions) = apply(&self.machine, state, event, now);
            if may_defer {
                self.checkpoint.defer(&mut actions);
            }
            self.memory.state = state;
            self.memory.pending.extend(actions);
            return Ok(());
        }
        let is_deferred = self.checkpoint.deadline().is_some();
        if is_deferred && (self.leaves.is_empty() || self.checkpoint.is_due(now)) {
            return self.execute(Action::Persist).await;
        }
        if self.leaves.is_empty() {
            return self.on_idle(now).await;
        }
        self.wait(now).await
    }

    /// Handles an idle machine. Runs any remaining housekeeping, or else ends the turn.
    async fn on_idle(&mut self, now: Timestamp) -> Result<(), TurnEnd> {
        if !self.memory.pending.is_empty() {
            return Ok(());
        }
        while let Some(seen) = self.changed.pop() {
            let mut awaited = awaited(&self.machine, &self.memory.state).into_iter();
            if awaited.any(|(key, _)| *key == seen.object) {
                self.events.push_back(Event::Changed(seen));
                return Ok(());
            }
        }
        self.try_record_revision().await;
        if self.start_upkeep()? {
            return Ok(());
        }
        let due = deadline(&self.machine, &self.memory.state);
        let parked = &self.memory.parked;
        let next = parked.iter().filter_map(|parked| parked.due).chain(due);
        let next = next.min().map(|next| next.since(now));
        let awaits_members = parked
            .iter()
            .any(|parked| matches!(parked.reason, ParkReason::Members));
        if let Some(first) = parked.iter().min_by_key(|parked| parked.due) {
            let pause = match &first.reason {
                ParkReason::Refused(failure) if !awaits_members => {
                    let after = first.due.unwrap_or(now).since(now);
                    return Err(self.end_by_refusal(&first.run, failure, after));
                }
                ParkReason::Unready(reason) if !awaits_members => Pause::Unready {
                    after: next.unwrap_or_default(),
                    reason: reason.clone(),
                },
                _ => Pause::Members { after: next },
            };
            return Err(TurnEnd::Ended(RunEnd::Paused(pause)));
        }
        if self.is_being_deleted {
            return Err(Finish::Succeeded.into());
        }
        let after = due.map(|due| due.since(now));
        Err(Finish::Idle { after }.into())
    }
}
