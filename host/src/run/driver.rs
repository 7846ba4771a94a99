//! Takes one run through its phases.
//!
//! A *turn* of a machine lasts until the machine has to wait or is done. A *leaf* is a handler node in a machine's phase. An *entry* is one
//! invocation of that handler, including all attempts.

mod calls;
mod context;
mod drawn;
mod held_log;
mod publishing;
mod released;
mod requests;
mod secrets;
mod untended;

use std::pin::pin;
use std::sync::Arc;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::WatchEvent;
use configurator_core::lifecycle::CleanupState;
use configurator_core::plan::{Failure, Plan, PlannedAction, PlannedStep};
use configurator_core::request::ObjectRef;
use configurator_core::result::RequestResult;
use configurator_core::retry::Attempts;
use configurator_core::run::{
    Call, Chain, DepartedMember, Finish, Pause, Run, RunEnd, RunMember, RunOutcome, SetOutcome,
    SetRequest, Step, UnreadyPlan, host_failure,
};
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use configurator_sinks::response_budget::{PausedResponses, RunResponses};
use tokio::sync::mpsc;
use tracing::Instrument as _;

pub use self::context::RunContext;
use super::interruption::Interruption;
use super::sending::Sending;
use super::slots::SlotUser;
use super::steps::{Next, Performer, no_sets_failure, read_members, run_steps};
use crate::deletion::finalizer::Placement;
use crate::effects::endpoints::pacing::Admission;
use crate::effects::idempotency::RunEffects;
use crate::effects::open_call::OpenCall;
use crate::machine::awaited::AwaitedObject;
use crate::machine::handler_status::HandlerStatus;
use crate::recording::RecordingInProgress;
use crate::run::turn::{Checkpoint, MachineMemory, SetClaim};
use crate::sets::SetRun;
use crate::sets::readiness::Readiness;
use crate::shards::Permit;
use crate::telemetry::redaction::{Redact as _, Redacted, Redactor, Source};

/// The state needed to resume a paused run or machine.
#[derive(Debug)]
pub(crate) enum PausedWork {
    /// A run of the chain.
    Run(Box<Run>),
    /// A turn of a machine, with the object's failed attempts. The remaining state is in its [`MachineMemory`].
    Turn(Attempts),
}

/// The result of a run, or of a turn of a machine.
pub(crate) struct RunReport {
    /// The outcome.
    pub(crate) outcome: RunOutcome<PausedWork>,
    /// The in-memory state for the machine's next turn. The host may evict the state before that turn. Set only for a turn.
    pub(crate) memory: Option<Box<MachineMemory>>,
    /// The objects that the machine waits for. Set only for a turn.
    pub(crate) awaited: Vec<AwaitedObject>,
}

/// The channel on which an entry asks for permission to send at-most-once requests.
pub(crate) type SendingGate = mpsc::Sender<Sending>;

/// The parts of a machine that a leaf uses.
pub(crate) struct LeafContext {
    pub(crate) gate: SendingGate,
    pub(crate) status: Arc<HandlerStatus>,
    /// The next write of the machine's state. Until it is due, an entry that continues immediately defers its status write.
    pub(crate) checkpoint: Checkpoint,
    /// The entry's claim to the object's set. `None` if the entry does not belong to a node, or if the Configurator has no sets.
    pub(crate) set: Option<SetClaim>,
    /// True if the object is being deleted.
    pub(crate) is_being_deleted: bool,
    pub(crate) interruption: Arc<Interruption>,
}

/// Takes a run through its phases until it ends or pauses.
///
/// The caller may drop the future at any await, because it holds no state that matters after a crash. If hosts share the objects, `permit`
/// covers the objects of this run. `machine` is set for the entry of a leaf.
pub(crate) async fn drive(
    context: Arc<RunContext>,
    mut run: Run,
    step: Step,
    permit: Option<Arc<Permit>>,
    machine: Option<LeafContext>,
    slot: SlotUser,
) -> RunOutcome<Run> {
    let span = tracing::info_span!(
        "run",
        configurator = %run.configurator().key,
        run = run.id(),
        object = run
            .members()
            .first()
            .map(|member| tracing::field::display(&member.key)),
        objects = run.members().len(),
        failures = run.failures(),
        outcome = tracing::field::Empty,
    );
    let recorder = context.recorder.as_ref();
    let recording =
        recorder.map(|recorder| recorder.start(&run, run.secrets(), context.clock.now()));
    let open_call = Arc::new(OpenCall::new(context.series.clone()));
    let driver = Driver {
        open_call: open_call.clone(),
        meter: Arc::default(),
        salts: Arc::default(),
        admission: Admission::default(),
        started_at: context.clock.now(),
        responses: context.responses.resume(take_reservation(&mut run)),
        context,
        recording,
        run,
        redactor: Arc::default(),
        effects: RunEffects::default(),
        own_writes: Vec::new(),
        has_written: false,
        has_reported: false,
        conditions_due_at: None,
        has_reconciled: false,
        needs_mark: false,
        has_faulty_entry: false,
        log_lines: Arc::default(),
        suspended_log: None,
        holds_readiness: false,
        permit,
        machine,
        slot,
    };
    let steps = pin!(driver.drive(step).instrument(span));
    open_call.during(steps).await
}

/// Takes back the memory reservation for the responses that the run kept while paused.
fn take_reservation(run: &mut Run) -> PausedResponses {
    let reservation = run
        .detach()
        .and_then(|reservation| reservation.downcast().ok());
    reservation.and_then(Arc::into_inner).unwrap_or_default()
}

struct Driver {
    started_at: Timestamp,
    context: Arc<RunContext>,
    responses: RunResponses,
    recording: Option<RecordingInProgress<Arc<Module>>>,
    run: Run,
    redactor: Arc<Redactor>,
    effects: RunEffects,
    own_writes: Vec<(ObjectRef, u64)>,
    has_written: bool,
    /// True once the statuses and conditions of this attempt are written.
    has_reported: bool,
    /// The time by which another run must write the conditions that this one has deferred.
    conditions_due_at: Option<Timestamp>,
    /// True if the run has worked on the object's set since it started or resumed.
    has_reconciled: bool,
    /// True once the run has had an effect that a restore must not lose or repeat.
    needs_mark: bool,
    /// True if the run waits for its set after a rejection that counts against a canary.
    has_faulty_entry: bool,
    open_call: Arc<OpenCall>,
    /// The CPU time of the latest call, which may continue after its reads.
    meter: Arc<configurator_guest::shares::CallMeter>,
    /// The salts of the current handler's secure numbers.
    salts: Arc<std::sync::Mutex<configurator_guest::salts::Salts>>,
    admission: Admission,
    /// The lines that the latest call has logged.
    log_lines: held_log::Lines,
    /// The log of a suspended call. The host writes it only if no further call follows.
    suspended_log: Option<held_log::HeldLog>,
    holds_readiness: bool,
    permit: Option<Arc<Permit>>,
    machine: Option<LeafContext>,
    slot: SlotUser,
}

impl Driver {
    /// Executes steps until the run ends or pauses. Boxes the futures of optional features, so that other runs do not copy them.
    async fn drive(mut self, mut step: Step) -> RunOutcome<Run> {
        let known = self
            .run
            .secrets()
            .iter()
            .cloned()
            .map(Source::Known)
            .collect();
        self.learn(known).await;
        if self.may_be_released() {
            match Box::pin(self.finish_if_released()).await {
                Ok(None) => {}
                Ok(Some(finish)) => {
                    let members = self.run.members().to_vec();
                    return RunOutcome::new(RunEnd::Finished(finish), self.run, members);
                }
                Err(fault) => {
                    // No handler has run, so there is nothing to replay.
                    self.recording = None;
                    let reaction = fault.kind.reaction();
                    step = Step::Finish(self.run.restart(host_failure(fault, reaction)));
                }
            }
        }
        if self.run.is_cleanup() && matches!(step, Step::Call(_)) {
            match Box::pin(self.check_deletion()).await {
                Ok(other) => step = other.unwrap_or(step),
                Err(fault) => {
                    self.recording = None;
                    let reaction = fault.kind.reaction();
                    step = Step::Finish(self.run.restart(host_failure(fault, reaction)));
                }
            }
        }
        if self.context.sets.is_some()
            && let Err(fault) = Box::pin(
                self.context
                    .take_back_set(&self.run, self.permit.as_deref()),
            )
            .await
        {
            self.recording = None;
            let reaction = fault.kind.reaction();
            step = Step::Finish(self.run.restart(host_failure(fault, reaction)));
        }
        if self.context.claims_every_object
            && matches!(step, Step::Call(_))
            && let Err(fault) = Box::pin(self.claim(self.run.members())).await
        {
            self.recording = None;
            let reaction = fault.kind.reaction();
            step = Step::Finish(self.run.restart(host_failure(fault, reaction)));
        }
        let end = run_steps(&mut self, step).await;
        self.end(end).await
    }

    /// Executes reads, some of which may ask for members of the object's set.
    async fn execute_reads(&mut self, plan: &Plan) -> Step {
        match read_members(self, plan).await {
            Ok(answered) => self.execute(answered.as_ref().unwrap_or(plan)).await,
            Err(failure) => self.run.on_host_failure(failure),
        }
    }

    /// Pauses the run because some requests wait for objects. Reports the `sent` requests to the observer.
    fn pause_until_ready(
        &mut self,
        plan: &Plan,
        mut unready: UnreadyPlan,
        sent: &[usize],
        results: &[RequestResult],
    ) -> Step {
        for step in &mut unready.plan.steps {
            if let PlannedAction::Keep(result) = &mut step.action {
                self.redactor.errors(std::slice::from_mut(result));
            }
            let has_succeeded = match &step.action {
                PlannedAction::Keep(result) => result.error.is_none(),
                PlannedAction::Await(_) => true,
                PlannedAction::Send(_) | PlannedAction::Refuse(_) => false,
            };
            self.holds_readiness |= step.request.bootstrap_dep && !has_succeeded;
        }
        if !sent.is_empty() {
            let steps = sent.iter().filter_map(|index| plan.steps.get(*index));
            let sent_plan = Plan {
                is_serial: false,
                order: None,
                steps: steps.cloned().collect(),
            };
            let phase = self.run.phase().to_owned();
            let observer = &self.context.observer;
            observer.after_requests(&self.run, &phase, &sent_plan, results);
        }
        self.run.on_unready(unready)
    }

    /// Returns whether the handler has returned an empty set, and a deletion would have nothing else to do.
    fn needs_no_finalizer(&self) -> bool {
        let has_inventory = || {
            self.context
                .sets
                .as_ref()?
                .peek(&self.run.members().first()?.uid, |set| set.stored.exists())
        };
        self.run.has_empty_set()
            && !self.run.configurator().deletion.is_handled()
            && has_inventory() != Some(true)
    }

    /// Ensures, before the first side effect, that the host will notice a deletion of these objects.
    async fn track_for_deletion(&self, plan: &Plan) -> Result<(), Fault> {
        match plan.steps.iter().any(PlannedStep::is_effect) {
            true => self.claim(self.run.members()).await,
            false => Ok(()),
        }
    }

    /// Ensures that the cleanup runs for these objects, even if they are deleted while no host watches.
    async fn claim(&self, members: &[RunMember]) -> Result<(), Fault> {
        if self.run.chain() == Chain::Deletion || self.run.is_inquiry() {
            return Ok(());
        }
        if let Some(ledger) = &self.context.ledger {
            let objects: Vec<(ObjectRef, String)> = members
                .iter()
                .map(|member| (member.key.clone(), member.uid.clone()))
                .collect();
            let fences = Permit::fences_of(self.permit.as_deref());
            ledger.record(&objects, fences).await?;
        }
        // Without a cleanup, only a set needs the finalizer, and `reconcile` places it.
        if self.context.finalizer.is_some() && self.run.configurator().deletion.is_handled() {
            Box::pin(self.place_finalizer(members)).await?;
        }
        Ok(())
    }

    /// Places the finalizer on the objects, and returns whether any object lacked it before.
    async fn place_finalizer(&self, members: &[RunMember]) -> Result<bool, Fault> {
        let Some(finalizer) = &self.context.finalizer else {
            return Ok(false);
        };
        let mut is_new = false;
        for member in members {
            self.wait_for_permit().await;
            // An object with only some of its fields may lack the finalizers of others, which the patch would then remove.
            let observed = match self.run.configurator().watch.fields.keeps_all() {
                true => member.object.clone(),
                false => configurator_core::document::Document::null(),
            };
            let placement = self
                .context
                .place_marked(finalizer, member, &observed)
                .await?;
            if placement == Placement::TooLate
                && self.run.configurator().deletion.is_handled()
                && self.run.chain() == Chain::Phases
                && member.event != WatchEvent::Deleted
            {
                finalizer.forget_placement(&member.uid);
                let message = format!("{} was deleted before it got the finalizer", member.key);
                return Err(Fault::new(FaultKind::ResourceConflict, message));
            }
            is_new |= placement == Placement::Added;
        }
        Ok(is_new)
    }

    /// Marks the objects of a chain. This happens late, because it outdates the resource version that handlers have seen.
    async fn mark(&self) {
        if !self.needs_mark
            || self.context.restores.is_none()
            || self.run.is_leaf()
            || self.run.is_inquiry()
            || self.run.chain() == Chain::Deletion
        {
            return;
        }
        for member in self.run.members() {
            let marking =
                self.context
                    .mark(self.run.configurator(), member, self.permit.as_deref());
            if let Err(fault) = Box::pin(marking).await {
                return tracing::warn!(object = %member.key, fault = %self.redactor.display(fault), "cannot mark the object; the host retries in its next run");
            }
        }
    }

    /// Waits until the shard permit allows writes.
    async fn wait_for_permit(&self) {
        if let Some(permit) = &self.permit {
            permit.ready(None).await;
        }
    }

    async fn end(mut self, end: RunEnd) -> RunOutcome<Run> {
        let departed = self.run.take_departed();
        let failures = departed
            .iter()
            .map(|departed| &departed.failure)
            .chain(end.failure());
        let size = failures.map(|failure| failure.fault.message.len()).sum();
        let (end, departed) = self
            .with_redactor(size, move |redactor| {
                (redactor.pass(end), redactor.pass(departed))
            })
            .await;
        if let Some(message) = self.run.entry_error_mut() {
            message.redact(&self.redactor);
        }
        self.report_end(end, departed).await
    }

    /// Builds the outcome, from which the statuses of the Configurator and of Commands take all their text about a run.
    async fn report_end(
        mut self,
        end: Redacted<RunEnd>,
        departed: Redacted<Vec<DepartedMember>>,
    ) -> RunOutcome<Run> {
        let (end, departed) = (end.into_inner(), departed.into_inner());
        self.suspended_log = None;
        if !matches!(end, RunEnd::Paused(Pause::Park { .. })) {
            self.mark().await;
        }
        if self.machine.is_none() {
            self.publish_progress(&end, &departed).await;
        }
        let (rollout, objects) = (&self.context.rollout, &self.context.objects);
        let faulty_entry = self.has_faulty_entry.then(|| {
            let owner = self.context.sets.as_ref().zip(self.run.members().first());
            match owner.map(|(sets, owner)| sets.readiness(&owner.uid)) {
                Some(Readiness::Unready(reason)) => reason,
                _ => "a server rejects a member".to_owned(),
            }
        });
        rollout.record_attempt(&self.run, &end, &departed, faulty_entry, |uid| {
            objects.update(uid, |record| record.stable_failure.clone())?
        });
        if let RunEnd::Finished(_) = &end {
            self.context.cache.forget_absences(&self.run);
        }
        if self.effects.draws.has_sent() {
            Box::pin(self.end_draws()).await;
        }
        if end.has_done_its_work(self.run.has_phases_left()) {
            Box::pin(self.end_writes(&end)).await;
        }
        let outcome = end.name();
        let key = &self.run.configurator().key;
        self.context
            .series
            .run(outcome, self.context.clock.now().since(self.started_at));
        self.context.observer.on_run_end(&self.run, &end);
        tracing::Span::current().record("outcome", outcome);
        let members = self.run.members();
        let object = members
            .first()
            .map(|member| tracing::field::display(&member.key));
        tracing::info!(target: "configurator::run", configurator = %key, run = self.run.id(), object, objects = members.len(), outcome, cause = %self.run.cause(), "a run ended");
        if let Some(recording) = self.recording.take() {
            let (guest, mode) = (&self.context.guest, &self.context.call_mode);
            Box::pin(recording.finish(outcome, guest.clone(), mode.clone())).await;
        }
        RunOutcome {
            end,
            members: self.run.members().to_vec(),
            departed,
            own_writes: self.own_writes,
            has_written: self.has_written,
            holds_readiness: self.holds_readiness,
            requeue_at: (self
                .run
                .requeue_at()
                .into_iter()
                .chain(self.conditions_due_at))
            .min(),
            goes_on_after: (self.run.requeue_at()).map(|due| due.since(self.context.clock.now())),
            has_phases_left: self.run.has_phases_left(),
            run: self.run,
        }
    }
}

impl Performer for Driver {
    type End = RunEnd;

    fn run(&mut self) -> &mut Run {
        &mut self.run
    }

    fn now(&self) -> Timestamp {
        self.context.clock.now()
    }

    fn replace_run(&mut self, run: Run) -> Run {
        // The phases of a cleanup have not begun or are over, so neither run needs what the other has read.
        self.effects = RunEffects::default();
        self.open_call.end();
        std::mem::replace(&mut self.run, run)
    }

    fn before_step(&mut self, step: &Step) {
        if self.run.is_cleanup()
            && matches!(step, Step::DeleteMembers | Step::Finish(Finish::Succeeded))
        {
            self.set_cleanup_state(|state| match state {
                CleanupState::Open => CleanupState::Done,
                state => state,
            });
        }
        match step {
            Step::Call(_) => {}
            Step::Execute(plan) if !plan.steps.iter().any(PlannedStep::is_effect) => {}
            _ => self.slot.calls().note_effect(),
        }
        if !matches!(step, Step::Call(_) | Step::Execute(_)) {
            self.open_call.end();
        }
    }

    async fn call_handler(&mut self, call: Box<Call>) -> Next<RunEnd> {
        self.learn(Source::of_input(&call.input)).await;
        self.context
            .writes
            .loops
            .on_call(&self.run, &call, &self.redactor);
        Next::Continue(self.call(*call).await)
    }

    async fn execute_plan(&mut self, plan: &Plan) -> Next<RunEnd> {
        Next::Continue(match self.context.sets.is_some() && self.run.is_reading() {
            true => Box::pin(self.execute_reads(plan)).await,
            false => self.execute(plan).await,
        })
    }

    async fn reconcile(&mut self, request: &SetRequest) -> SetOutcome {
        self.has_reconciled = true;
        let claim = self
            .machine
            .as_ref()
            .and_then(|machine| machine.set.as_ref());
        let (placed, desired) = match claim.map_or(Ok(()), SetClaim::acquire) {
            Ok(()) if self.needs_no_finalizer() => (Ok(false), None),
            Ok(()) => {
                let check = async { self.set_run()?.check_if_new(request).await };
                futures::future::join(self.place_finalizer(self.run.members()), check).await
            }
            Err(fault) => (Err(fault), None),
        };
        let sources = request
            .set
            .secret_values()
            .cloned()
            .map(Source::Stored)
            .collect();
        self.learn(sources).await;
        let outcome = match (placed, self.set_run()) {
            (Err(fault), _) => SetOutcome::Refused(Failure::of_request("desired", fault)),
            (Ok(is_new), Some(set_run)) => set_run.reconcile(request, desired, is_new).await,
            (Ok(_), None) => SetOutcome::Failed(no_sets_failure()),
        };
        if let (SetOutcome::Waiting { .. }, Some(sets), [owner]) =
            (&outcome, &self.context.sets, self.run.members())
        {
            self.has_faulty_entry = sets.peek(&owner.uid, |set| set.has_faulty_entry) == Some(true);
        }
        if let (Some(sets), [owner]) = (&self.context.sets, self.run.members()) {
            let is_waiting = matches!(outcome, SetOutcome::Waiting { .. })
                && self.context.rollout.is_canary(self.run.module());
            let member = is_waiting
                .then(|| sets.peek(&owner.uid, |set| set.awaited_recreations().next()))
                .flatten()
                .flatten();
            self.context
                .rollout
                .record_recreation(self.run.module(), &owner.uid, member);
        }
        self.needs_mark |= !self.needs_no_finalizer();
        // The empty set may have turned out to have an inventory.
        match self.run.has_empty_set() && !self.needs_no_finalizer() {
            true => match self.place_finalizer(self.run.members()).await {
                Ok(_) => outcome,
                Err(fault) => SetOutcome::Failed(Failure::of_request("desired", fault)),
            },
            false => outcome,
        }
    }

    fn set_run(&self) -> Option<SetRun<'_>> {
        let permit = self.permit.as_deref();
        let context = &self.context;
        context.set_run(&self.run, &self.responses, permit, &self.redactor)
    }

    fn on_set(&mut self, outcome: SetOutcome) -> Step {
        self.run.on_set(outcome, self.context.clock.now())
    }

    async fn pause(&mut self, pause: Pause) -> Next<RunEnd> {
        // Publish the handler's status now, so that it is visible while the run waits for other objects.
        if let Pause::Members { .. } | Pause::Unready { .. } = pause
            && let Some(failure) = self.publish_statuses(&RunEnd::Paused(pause.clone())).await
        {
            let finish = self.fail_status(failure).await;
            return Next::Break(RunEnd::Finished(finish));
        }
        let size = self.run.size_of_responses();
        if let Some(reservation) = self.responses.pause(size) {
            self.run.attach(Arc::new(reservation));
            self.publish_events().await;
            return Next::Break(RunEnd::Paused(pause));
        }
        tracing::info!(
            configurator = %self.run.configurator().key,
            run = self.run.id(),
            size,
            "the host has no memory for the results of a waiting run, and will repeat the run later; increase the setting response_memory"
        );
        Next::Continue(Step::Finish(self.run.finish_without_pausing(pause)))
    }

    async fn finish(&mut self, finish: Finish) -> RunEnd {
        RunEnd::Finished(self.publish_results(finish).await)
    }
}
