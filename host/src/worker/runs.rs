//! Starts the runs that the queue schedules, and reports their outcomes to the queue.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. An *entry* is one
//! invocation of a handler by a machine, including all attempts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::handler::WatchEvent;
use configurator_core::lifecycle::Occasion;
use configurator_core::queue::{Action, RunCause, Ticket};
use configurator_core::request::ObjectRef;
use configurator_core::retry::Attempts;
use configurator_core::run::{
    Chain, Finish, Pause, Run, RunEnd, RunMember, RunOutcome, RunStart, Step, host_failure,
};
use configurator_tasks::TaskKind;
use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use tokio::sync::oneshot;
use tokio::task::AbortHandle;

use super::{EndedRun, Worker};
use crate::cache::own_writes::OwnFields;
use crate::machine::inbox::InboxEvent;
use crate::run::driver::{PausedWork, RunReport, drive};
use crate::run::slots::{Slot, SlotEvent, SlotMailbox};
use crate::run::turn::{TurnParts, take_turn};
use crate::shards::Permit;

/// The runs in progress.
#[derive(Default)]
pub(super) struct Runs {
    active: ActiveRuns,
    pub(super) running: BTreeMap<Ticket, Running>,
    slot_events: Arc<SlotMailbox>,
    /// Runs that wait for a slot after they have lent theirs.
    reclaiming: BTreeMap<Ticket, oneshot::Sender<()>>,
}

#[derive(Default)]
pub(super) struct Running {
    pub(super) members: Vec<RunMember>,
    pub(super) slot: Option<Arc<Slot>>,
    /// `None` unless the run may be canceled: it has just started, for one object, and is no cleanup, batch or turn.
    pub(super) abort: Option<AbortHandle>,
    /// True if the members of the object's set have changed during the run.
    has_set_changed: bool,
}

type ActiveRuns = FuturesUnordered<BoxFuture<'static, EndedRun>>;

impl Runs {
    /// Returns the sources of ended runs and of slot events.
    pub(super) fn sources(&mut self) -> (&mut ActiveRuns, &SlotMailbox) {
        (&mut self.active, &self.slot_events)
    }

    /// Lets the runs finish without waiting for a slot.
    pub(super) fn drain(&mut self) {
        self.reclaiming.clear();
    }
}

impl Worker {
    pub(super) fn on_ended(&mut self, ended: EndedRun) {
        let EndedRun {
            ticket,
            report,
            permit,
        } = ended;
        let now = self.now();
        let Running {
            members,
            has_set_changed,
            slot,
            ..
        } = self.runs.running.remove(&ticket).unwrap_or_default();
        let canceled = members
            .first()
            .filter(|_| slot.is_some_and(|slot| slot.calls.is_canceled()));
        // The host can abort a run while the run waits for a slot.
        self.runs.reclaiming.remove(&ticket);
        let mut outcome = match report {
            None => aborted_outcome(members.clone()),
            Some(report) => {
                // After a machine's turn, keep its awaited objects and its in-memory state.
                if let Some((awaited, member)) = self.watches.awaited().zip(members.first()) {
                    awaited.set_awaited(&member.key, report.awaited);
                    if let Some(memory) = report.memory {
                        self.keep_memory(&member.uid, memory);
                    }
                }
                if let RunEnd::Finished(Finish::Restart { failure, .. })
                | RunEnd::Paused(Pause::Park { failure, .. }) = &report.outcome.end
                {
                    self.on_refusal(failure);
                }
                report.outcome
            }
        };
        if let (RunEnd::Paused(Pause::Members { .. }), [owner]) =
            (&outcome.end, &outcome.members[..])
            && self.parts.context.is_retrying(&owner.uid)
        {
            self.queue.retry_members_later(&owner.key, now);
        }
        if let ([owner], None) = (&outcome.members[..], canceled) {
            self.note_unattended(owner, &outcome.end, has_set_changed);
        }
        if canceled.is_none() {
            self.note_health(&outcome);
        }
        let is_retried =
            canceled.is_none() && !matches!(outcome.end, RunEnd::Finished(Finish::Failed { .. }));
        if is_retried
            && (outcome.end.failure().is_some()
                || matches!(outcome.end, RunEnd::Paused(Pause::Members { .. })))
            && self.parts.configurator.handles_deletion()
        {
            members
                .iter()
                .for_each(|member| self.report_waiting_successor(member));
        }
        for RunMember { key, uid, .. } in &members {
            let attempt = self
                .records()
                .update(uid, |record| std::mem::take(&mut record.attempt));
            outcome.has_written |= attempt.is_some_and(|attempt| attempt.has_forced);
            if let Some(repeats) = self.parts.context.writes.loops.end(key) {
                self.queue.on_repeats(key, repeats);
            }
            self.give_back(key, uid, permit.as_ref());
        }
        let actions = match canceled {
            Some(member) => self.queue.cancel(ticket, member, now),
            None => self.queue.end(ticket, outcome, now),
        };
        self.execute_with_permit(actions, permit.as_ref());
        drop(permit);
        for member in &members {
            self.requeue_if_events_pending(member);
        }
        for RunMember { key, .. } in &members {
            self.restore_own_fields(key);
            if has_set_changed {
                self.on_members(key.clone());
            }
            self.request_inspection(key);
        }
    }

    /// Returns the uid of the object for which a run with this name is in progress.
    pub(super) fn running_uid(&self, key: &ObjectRef) -> Option<&str> {
        let running = self.runs.running.get(&self.queue.running(key)?)?;
        let member = running.members.iter().find(|member| member.key == *key)?;
        Some(&member.uid)
    }

    /// Starts a run if another client has removed a field that the Configurator wrote to the object.
    pub(super) fn restore_own_fields(&mut self, key: &ObjectRef) {
        if !self.queue.is_running(key)
            && let Some(uid) = self.uid_of(key)
            && self.records().update(uid, |record| {
                OwnFields::take_removal(&mut record.own_fields)
            }) == Some(true)
            && self
                .parts
                .configurator
                .watch
                .starts_run(WatchEvent::Modified)
        {
            self.queue.note_cause(key, RunCause::Drift);
            self.on_related(Ok([configurator_core::related::AffectedObjects::Object(
                key.clone(),
            )]
            .into()));
        }
    }

    /// Runs the objects again whose dependencies have changed.
    pub(super) fn on_dependencies(&mut self) {
        for (key, read, changed) in self.parts.context.cache.take_outdated() {
            if let Some(changed) = changed {
                self.queue.note_dependency(&key, changed);
            }
            if self.queue.known(&key).is_none() {
                // A declarative request may have outlasted its object. A cleanup in progress still needs its reads.
                if !self.queue.is_running(&key) {
                    self.parts.context.cache.forget(&key);
                }
            } else if self.parts.context.machine.is_some() {
                self.queue.note_cause(&key, RunCause::Dependency(read));
                self.wake_machine(&key, InboxEvent::Dependency);
            } else {
                let actions = self.queue.on_dependency(&key, read, self.now());
                self.execute(actions);
            }
        }
    }

    /// Returns why a run starts. A batch takes the cause of its first object.
    fn cause(&self, members: &[RunMember]) -> RunCause {
        members
            .first()
            .map(|member| self.queue.cause(&member.key))
            .unwrap_or_default()
    }

    /// Handles a change to the members of the object's set.
    pub(super) fn on_members(&mut self, key: ObjectRef) {
        let ticket = self.queue.running(&key);
        if let Some(running) = ticket.and_then(|ticket| self.runs.running.get_mut(&ticket)) {
            running.has_set_changed = true;
            return;
        }
        let now = self.now();
        let actions = match &self.parts.context.sets {
            Some(sets) if sets.reports_every_change() => self.queue.on_read_members(&key, now),
            _ => self.queue.on_members(&key, now),
        };
        self.execute(actions);
        self.request_inspection(&key);
    }

    pub(super) fn on_slot_events(&mut self, events: Vec<SlotEvent>) {
        for event in events {
            let now = self.now();
            let actions = match event {
                SlotEvent::Lent(ticket) => {
                    self.long_calls.watch(now);
                    self.queue.lend(ticket, now)
                }
                SlotEvent::Waiting(ticket) => self.queue.lend_while_waiting(ticket, now),
                SlotEvent::ForceReclaimed(ticket) => {
                    // Entries of the same machine that wait for the slot continue.
                    self.runs.reclaiming.remove(&ticket);
                    self.queue.force_reclaim(ticket, now)
                }
                SlotEvent::Reclaimed(ticket, grant) => {
                    self.runs.reclaiming.insert(ticket, grant);
                    self.queue.reclaim(ticket, now)
                }
            };
            self.execute(actions);
        }
    }

    pub(super) fn execute(&mut self, actions: Vec<Action<PausedWork>>) {
        self.execute_with_permit(actions, None);
    }

    /// Executes the queue's actions. `permit` belongs to the run whose end caused them.
    fn execute_with_permit(
        &mut self,
        actions: Vec<Action<PausedWork>>,
        permit: Option<&Arc<Permit>>,
    ) {
        for action in actions {
            match action {
                Action::Start {
                    ticket,
                    members,
                    chain,
                    attempts,
                    is_suspect,
                } => {
                    let now = self.now();
                    for member in &members {
                        if let Some(queued_at) = self.queue.queued_at(&member.key) {
                            self.parts.context.series.dequeued(now.since(queued_at));
                        }
                        self.records().update(&member.uid, |record| {
                            record
                                .own_fields
                                .as_deref_mut()
                                .map(OwnFields::clear_removals)
                        });
                        self.parts.context.cache.begin_run(member);
                        self.parts
                            .context
                            .writes
                            .loops
                            .begin(member, Some(&self.queue.cause(&member.key)));
                    }
                    let start = self.run_start(members, chain, attempts);
                    self.start(ticket, start, is_suspect);
                }
                Action::Resume {
                    ticket,
                    members,
                    run,
                    is_suspect,
                } => self.resume(ticket, members, run, is_suspect),
                // Dropping the grant lets the run continue.
                Action::Continue { ticket } => drop(self.runs.reclaiming.remove(&ticket)),
                Action::Forget { key, uid } => self.leave(&key, &uid, Occasion::Deletion, permit),
                Action::Release { key, uid } => {
                    let message = "the deletion phases did not end within deletion.timeout; the host releases the object";
                    self.warn_about(&key, &uid, "DeletionTimedOut", message.into());
                    self.leave(&key, &uid, Occasion::Deletion, permit);
                }
                Action::FailPermanently {
                    key,
                    uid,
                    failure,
                    failures,
                } => self.fail_permanently(&key, uid, &failure, failures),
                Action::Recover { key } => self.failures.clear(&key),
                Action::Loop { key, is_looping } => self.on_loop(key, is_looping),
                Action::Relist => self.listing.request(self.parts.context.clock.now()),
                Action::Bootstrapped { failed } => self.on_bootstrapped(failed),
            }
        }
    }

    pub(super) fn start(&mut self, ticket: Ticket, start: RunStart, is_suspect: bool) {
        if start.chain == Chain::Phases && self.parts.context.machine.is_some() {
            return self.take_turn(ticket, start, is_suspect);
        }
        let (mut run, step) = Run::start(start, self.now());
        run.set_cause(self.cause(run.members()));
        let origins = Vec::from_iter(
            run.members()
                .iter()
                .map(|member| self.queue.origin(&member.key)),
        );
        run.set_origins(origins);
        let is_cancelable = run.chain() == Chain::Phases && self.parts.configurator.batch.is_none();
        self.drive(ticket, run, step, is_suspect, is_cancelable);
    }

    pub(super) fn run_start(
        &self,
        members: Vec<RunMember>,
        chain: Chain,
        attempts: Attempts,
    ) -> RunStart {
        RunStart {
            configurator: self.parts.configurator.clone(),
            ceiling: self.ceiling(),
            module: self.parts.context.rollout.choose(&members),
            members,
            chain,
            attempts,
        }
    }

    fn has_other_module(&self, run: &Run) -> bool {
        let (old, new) = (
            run.module(),
            self.parts.context.rollout.choose(run.members()),
        );
        (old.digest(), old.parameters()) != (new.digest(), new.parameters())
    }

    pub(super) fn resume(
        &mut self,
        ticket: Ticket,
        members: Vec<RunMember>,
        paused: PausedWork,
        is_suspect: bool,
    ) {
        for member in &members {
            self.parts.context.writes.loops.begin(member, None);
        }
        match paused {
            PausedWork::Run(run) if run.has_waited() && self.has_other_module(&run) => {
                let start = self.run_start(members, run.chain(), run.attempts());
                self.start(ticket, start, is_suspect);
            }
            PausedWork::Run(mut run) => {
                let step = run.resume();
                self.drive(ticket, *run, step, is_suspect, false);
            }
            PausedWork::Turn(attempts) => {
                // The previous turn already delivered this change.
                let as_resync = |member: RunMember| RunMember {
                    event: match member.event {
                        WatchEvent::Modified => WatchEvent::Resync,
                        event => event,
                    },
                    ..member
                };
                let members = members.into_iter().map(as_resync).collect();
                let start = self.run_start(members, Chain::Phases, attempts);
                self.take_turn(ticket, start, is_suspect);
            }
        }
    }

    pub(super) fn drive(
        &mut self,
        ticket: Ticket,
        run: Run,
        step: Step,
        is_suspect: bool,
        is_cancelable: bool,
    ) {
        self.doubt_unwatched(&run);
        let context = self.parts.context.clone();
        let slot = Slot::new(ticket, is_suspect, self.runs.slot_events.clone());
        let (members, attempt) = (run.members().to_vec(), (run.chain(), run.attempts()));
        self.spawn(
            ticket,
            members,
            attempt,
            (slot.clone(), is_cancelable),
            |permit| {
                let driving = drive(context, run, step, permit, None, slot.enter());
                let report = driving.map(|outcome| RunReport {
                    outcome: outcome.map(|run| PausedWork::Run(Box::new(run))),
                    memory: None,
                    awaited: Vec::new(),
                });
                report.boxed()
            },
        );
    }

    /// Starts a turn of one object's machine.
    pub(super) fn take_turn(&mut self, ticket: Ticket, start: RunStart, is_suspect: bool) {
        let context = self.parts.context.clone();
        let (Some(machine_context), Some(member)) =
            (context.machine.clone(), start.members.first())
        else {
            return;
        };
        let inbox = self.open_inbox(&member.uid);
        let memory = self.take_memory(&member.uid);
        let origin = self.queue.origin(&member.key);
        let members = start.members.clone();
        let cause = self.cause(&members);
        let stop = self.stop.clone();
        let slot = Slot::new(ticket, is_suspect, self.runs.slot_events.clone());
        self.spawn(
            ticket,
            members,
            (start.chain, start.attempts),
            (slot.clone(), false),
            |permit| {
                let parts = TurnParts {
                    cause,
                    origin,
                    stop,
                    context,
                    machine_context,
                    start,
                    inbox,
                    memory,
                    permit,
                    slot,
                };
                take_turn(parts).boxed()
            },
        );
    }

    pub(super) fn spawn(
        &mut self,
        ticket: Ticket,
        members: Vec<RunMember>,
        attempt: (Chain, Attempts),
        (slot, is_cancelable): (Arc<Slot>, bool),
        driving: impl FnOnce(Option<Arc<Permit>>) -> BoxFuture<'static, RunReport>,
    ) {
        let claim = self.parts.claim.as_ref();
        let uids = || members.iter().map(|member| member.uid.as_str());
        let permit = claim.map(|claim| claim.required_for(uids()).acquire().map(Arc::new));
        members.iter().for_each(|member| self.take_handle(member));
        let running = Running {
            members,
            slot: Some(slot),
            abort: None,
            has_set_changed: false,
        };
        self.runs.running.insert(ticket, running);
        let permit = match permit {
            None => None,
            Some(Some(permit)) => Some(permit),
            // The host has just lost the shard. The worker handles that event next.
            Some(None) => {
                let ended = EndedRun {
                    ticket,
                    report: None,
                    permit: None,
                };
                return self.runs.active.push(std::future::ready(ended).boxed());
            }
        };
        let members = (self.runs.running.get(&ticket)).map_or(&[][..], |running| &running.members);
        let driving = self.recording_ticks(members, permit.as_ref(), driving(permit.clone()));
        let driving = self.after_preconditions(members, attempt, permit.as_ref(), driving);
        let driving = self.after_inspection(members, driving);
        let driving = std::panic::AssertUnwindSafe(driving).catch_unwind();
        let task_permit = permit.clone();
        let task = self.parts.tasks.spawn(TaskKind::Run, async move {
            let Some(permit) = task_permit else {
                return driving.await.ok();
            };
            tokio::select! {
                biased;
                () = permit.lost() => None,
                report = driving => report.ok(),
            }
        });
        if let Some(running) = self.runs.running.get_mut(&ticket) {
            running.abort = is_cancelable.then(|| task.abort_handle());
        }
        let ended = async move {
            EndedRun {
                ticket,
                report: task.await.ok().flatten().flatten(),
                permit,
            }
        };
        self.runs.active.push(ended.boxed());
    }
}

/// Returns a substitute outcome for an aborted run, so that its objects are not lost. A run aborts because of a bug in the host, or when
/// another host takes over a shard of its objects. The remaining objects run again.
fn aborted_outcome(members: Vec<RunMember>) -> RunOutcome<PausedWork> {
    let fault = Fault::new(
        FaultKind::ResourceGeneric,
        "the run was aborted: another host took over one of its objects, or the host has a bug",
    );
    let attempts = Attempts {
        failures: 1,
        refusals: 0,
    };
    let finish = Finish::Restart {
        after: Duration::from_secs(5),
        failure: host_failure(fault, Reaction::Restart),
        attempts,
    };
    RunOutcome {
        holds_readiness: true,
        ..RunOutcome::new(
            RunEnd::Finished(finish),
            PausedWork::Turn(attempts),
            members,
        )
    }
}
