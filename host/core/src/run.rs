//! One pass of one object, or of a batch, through the phases of a chain. In a machine, a run is one entry, which is one invocation of a
//! leaf's handler. `docs/reference/glossary.md` defines these terms.
//!
//! A [`Run`] is a state machine. The caller executes each [`Step`] and passes the result back, until the run finishes. A run persists
//! nothing.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub use failure::host_failure;
pub use origin::{RunOrigin, RunTrigger};
pub use outcome::{DepartedMember, Finish, Pause, RunEnd, RunOutcome, SetOutcome};
pub use set::SetRequest;
pub use unready::{MAX_POLL_INTERVAL, UnreadyPlan};

use self::identity::{jitter, run_id};
use self::leaf::LeafRun;
use self::pipeline::PipelineRun;
use self::set::SetProgress;
use crate::capability::Capabilities;
use crate::ceiling::Ceiling;
use crate::configurator::{Configurator, Phase};
use crate::content::ContentDigest;
use crate::document::Document;
use crate::handler::{
    CallFault, Event, HandlerInput, HandlerOutput, Outcome, StatusUpdate, Wake, WatchEvent,
};
use crate::machine::action::Role;
use crate::machine::event::LeafOutput;
use crate::metric::{self, Sample};
use crate::module::RunModule;
use crate::output::{self, AppliedObjects, OutputRules};
use crate::pipeline::{HandlerRef, MIN_REQUEUE};
use crate::plan::{EarlierSuccesses, EntryId, Plan};
use crate::queue::RunCause;
use crate::request::{ObjectRef, SinkName};
use crate::result::{RequestResult, ResultEntry};
use crate::retry::Attempts;
use crate::time::Timestamp;

mod authorization;
mod cleanup_wait;
mod endpoints;
mod failure;
mod grouped;
mod identity;
mod input;
pub mod inquiry;
mod leaf;
mod links;
pub mod member_reads;
mod names;
mod origin;
mod outcome;
mod outside;
mod pipeline;
mod results;
mod rounds;
mod set;
mod unfollowed;
mod unready;
mod writes;

/// One object of a run.
#[derive(Debug, Clone, PartialEq)]
pub struct RunMember {
    /// The namespace and name of the object.
    pub key: ObjectRef,
    /// The uid of the object.
    pub uid: String,
    /// The projected object.
    pub object: Document,
    /// The event that put the object into the run.
    pub event: WatchEvent,
    /// The digest of the object's content when the run started.
    pub content: ContentDigest,
    /// The time at which the object's last scheduled resync was due, or at which the object appeared. `None` if this host has seen neither.
    pub scheduled_at: Option<Timestamp>,
}

/// The chain of phases that a run passes through.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Chain {
    /// `spec.chain.phases`.
    Phases,
    /// `spec.deletion.phases`.
    Deletion,
}

/// The inputs for starting a run.
#[derive(Debug, Clone)]
pub struct RunStart {
    /// The Configurator at the start of the run.
    pub configurator: Arc<Configurator>,
    /// The upper bound that policies place on the capabilities, at the start of the run.
    pub ceiling: Arc<Ceiling>,
    /// The objects. Exactly one, unless the Configurator uses batches.
    pub members: Vec<RunMember>,
    /// The chain.
    pub chain: Chain,
    /// The unsuccessful attempts for these objects since they last changed.
    pub attempts: Attempts,
    /// The module whose handlers the run calls.
    pub module: RunModule,
}

impl RunStart {
    /// Returns the seed that varies the delay after the next failure. A [`Run`] of these objects uses the same seed.
    #[must_use]
    pub fn jitter(&self) -> u64 {
        let id = run_id(&self.configurator.uid, self.chain, &self.members);
        jitter(&id, self.attempts)
    }
}

/// The next action for the caller to execute.
#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    /// Call the handler, then call [`Run::on_call`].
    Call(Box<Call>),
    /// Execute the requests, then call [`Run::on_results`].
    Execute(Arc<Plan>),
    /// Create, update and delete members of the object's set as far as currently possible, then call [`Run::on_set`].
    Reconcile(Arc<SetRequest>),
    /// Delete the members of the object's set as far as currently possible, then call [`Run::on_set`].
    DeleteMembers,
    /// Keep the run without a slot until the pause ends, then call [`Run::resume`].
    Pause(Pause),
    /// The run has finished.
    Finish(Finish),
}

/// A call of a handler.
#[derive(Debug, Clone, PartialEq)]
pub struct Call {
    /// The handler's name.
    pub handler: String,
    /// The handler's input.
    pub input: Arc<HandlerInput>,
}

/// The statuses, Events and samples that handlers returned for the objects.
#[derive(Debug, Clone, Default)]
struct Effects {
    statuses: Vec<StatusUpdate>,
    events: Vec<Event>,
    samples: Vec<Sample>,
}

/// One pass of one object, or of a batch, through the phases.
#[derive(Debug, Clone)]
pub struct Run {
    configurator: Arc<Configurator>,
    /// The rules of the run's object, if they differ from the Configurator's.
    scoped: Option<Arc<Capabilities>>,
    ceiling: Arc<Ceiling>,
    members: Vec<RunMember>,
    chain: Chain,
    attempts: Attempts,
    id: String,
    position: usize,
    entered_at: Timestamp,
    results: Vec<(String, ResultEntry)>,
    args: Vec<(String, Document)>,
    next_args: Vec<(String, Document)>,
    plan: Option<Arc<Plan>>,
    /// `Some` while the rest of the plan waits for objects to become ready.
    waiting: Option<unready::Waiting>,
    successes: EarlierSuccesses,
    applied: AppliedObjects,
    /// The samples of the calls whose output is not complete yet, such as the earlier steps of a pipeline.
    samples: Vec<Sample>,
    pending: Effects,
    effects: Effects,
    /// The number of statuses at the last call of [`take_statuses`](Self::take_statuses).
    taken_statuses: usize,
    departed: Vec<DepartedMember>,
    grouped: grouped::GroupedFailures,
    secrets: Vec<Document>,
    leaf: Option<Box<LeafRun>>,
    module: RunModule,
    attached: Option<Attachment>,
    set: SetProgress,
    /// `Some` from the first call of a pipeline until it has produced its plan.
    pipeline: Option<Box<PipelineRun>>,
    /// `Some` from the first suspension of a handler until its output.
    rounds: Option<Box<rounds::Rounds>>,
    requeue_at: Option<Timestamp>,
    writes: BTreeSet<String>,
    cause: RunCause,
    /// The origins of the members, by uid.
    origins: BTreeMap<String, RunOrigin>,
    reads: names::Reads,
    member_reads: member_reads::MemberReads,
    is_inquiry: bool,
    missed_reads: BTreeSet<String>,
    outside: Box<outside::Outside>,
}

/// A value that the host attaches to a run.
pub type Attachment = Arc<dyn Any + Send + Sync>;

impl Run {
    /// Starts a run. The first step is a call of the chain's first handler. A run with an empty chain or without objects succeeds at once.
    #[must_use]
    pub fn start(start: RunStart, now: Timestamp) -> (Self, Step) {
        let id = run_id(&start.configurator.uid, start.chain, &start.members);
        let mut run = Self::new(start, id, now);
        let step = run.enter();
        (run, step)
    }

    /// Starts a cleanup again with the state that the server has of its one object.
    pub fn start_with(&mut self, object: Document, now: Timestamp) -> Step {
        if let [member] = &mut self.members[..] {
            member.object = object;
        }
        self.entered_at = now;
        self.enter()
    }

    fn new(start: RunStart, id: String, now: Timestamp) -> Self {
        let RunStart {
            configurator,
            ceiling,
            members,
            chain,
            attempts,
            module,
        } = start;
        let secrets = configurator.secrets.clone();
        let object = match &*members {
            [member] => std::slice::from_ref(&member.key),
            _ => &[],
        };
        Self {
            scoped: configurator.capabilities_of(object).map(Arc::new),
            configurator,
            ceiling,
            members,
            chain,
            attempts,
            id,
            position: 0,
            entered_at: now,
            results: Vec::new(),
            args: Vec::new(),
            next_args: Vec::new(),
            plan: None,
            waiting: None,
            successes: EarlierSuccesses::new(),
            applied: AppliedObjects::new(),
            samples: Vec::new(),
            pending: Effects::default(),
            effects: Effects::default(),
            taken_statuses: 0,
            departed: Vec::new(),
            grouped: BTreeMap::new(),
            secrets,
            module,
            leaf: None,
            attached: None,
            set: SetProgress::default(),
            pipeline: None,
            rounds: None,
            requeue_at: None,
            writes: BTreeSet::new(),
            cause: RunCause::default(),
            origins: BTreeMap::new(),
            reads: names::Reads::default(),
            member_reads: member_reads::MemberReads::default(),
            is_inquiry: false,
            missed_reads: BTreeSet::new(),
            outside: Box::default(),
        }
    }

    /// Returns the run's id. The id is the same for the same objects with the same content, even after a host restart. For a leaf, it stays
    /// the same until the phase restarts.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns why the run has started. Handlers see the coarser [`RunTrigger`].
    #[must_use]
    pub const fn cause(&self) -> &RunCause {
        &self.cause
    }

    /// Sets the [cause](Self::cause).
    pub fn set_cause(&mut self, cause: RunCause) {
        self.cause = cause;
    }

    /// Returns the module whose handlers the run calls. It never changes during the run.
    #[must_use]
    pub fn module(&self) -> &RunModule {
        &self.module
    }

    /// Returns the Configurator that the run follows.
    #[must_use]
    pub fn configurator(&self) -> &Arc<Configurator> {
        &self.configurator
    }

    /// Returns the objects that are still in the run.
    #[must_use]
    pub fn members(&self) -> &[RunMember] {
        &self.members
    }

    /// Returns the chain that the run passes through.
    #[must_use]
    pub fn chain(&self) -> Chain {
        self.chain
    }

    /// Returns the number of failed attempts.
    #[must_use]
    pub fn failures(&self) -> u32 {
        self.attempts.failures
    }

    /// Returns the unsuccessful attempts for the run's objects.
    #[must_use]
    pub fn attempts(&self) -> Attempts {
        self.attempts
    }

    /// Returns the name of the current phase, or of the last phase if the run has finished. For a leaf, returns the path of its node.
    #[must_use]
    pub fn phase(&self) -> &str {
        self.phases()
            .get(self.position)
            .or_else(|| self.phases().last())
            .map_or("", |phase| phase.name.as_str())
    }

    /// Returns whether another phase follows the current one.
    #[must_use]
    pub fn has_phases_left(&self) -> bool {
        self.position + 1 < self.phases().len()
    }

    /// Returns the entry number. See [`Context::entry`](crate::handler::Context::entry).
    #[must_use]
    pub fn entry(&self) -> u32 {
        self.leaf.as_ref().map_or(1, |leaf| leaf.entry.entry)
    }

    /// Returns the identity of the current entry.
    #[must_use]
    pub fn entry_id(&self) -> EntryId<'_> {
        EntryId {
            run: &self.id,
            phase: self.phase(),
            number: self.entry(),
        }
    }

    /// Takes the objects that have left the batch since the last call.
    pub fn take_departed(&mut self) -> Vec<DepartedMember> {
        std::mem::take(&mut self.departed)
    }

    /// Takes the Events that have become ready to publish since the last call.
    pub fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.effects.events)
    }

    /// Takes the samples of metrics that have become ready to publish since the last call.
    pub fn take_samples(&mut self) -> Vec<Sample> {
        std::mem::take(&mut self.effects.samples)
    }

    /// Takes the statuses that are ready to publish. If there is a new one, the result repeats those taken earlier, because an apply
    /// removes the fields that it omits.
    pub fn take_statuses(&mut self) -> Vec<StatusUpdate> {
        let statuses = &self.effects.statuses;
        match std::mem::replace(&mut self.taken_statuses, statuses.len()) < statuses.len() {
            true => statuses.clone(),
            false => Vec::new(),
        }
    }

    /// Returns the distinct responses of the secret store in this run, so that the host can redact them from its output.
    #[must_use]
    pub fn secrets(&self) -> &[Document] {
        &self.secrets
    }

    /// Adds secrets that the handler may have received in earlier runs.
    pub fn add_known_secrets(&mut self, secrets: &[Document]) {
        for secret in secrets {
            if !self.secrets.contains(secret) {
                self.secrets.push(secret.clone());
            }
        }
    }

    /// Records the responses of the secret store.
    fn learn_secrets<'a>(&mut self, results: impl IntoIterator<Item = &'a RequestResult>) {
        let results = results.into_iter();
        let responses = results.filter(|result| result.sink == SinkName::Secretstore);
        for response in responses.flat_map(|result| &result.query_objects) {
            // Deduplicate, because a paused run reads the same secrets again on every retry during an outage.
            if !self.secrets.contains(response) {
                self.secrets.push(response.clone());
            }
        }
    }

    /// Returns the handler of the current phase, or of the last phase if the run has finished. Returns `None` if the chain is empty.
    #[must_use]
    pub fn handler(&self) -> Option<&HandlerRef> {
        let phase = self.phases().get(self.position).or(self.phases().last())?;
        Some(&phase.handler)
    }

    /// Returns the size in bytes of the responses that a paused run keeps: the results in the handler's input, the results that the run
    /// reuses, and secrets.
    #[must_use]
    pub fn size_of_responses(&self) -> u64 {
        let results = self.results.iter().map(|(_, entry)| entry.size());
        let successes = self.successes.values().map(|(_, result)| result.size());
        let secrets = self.secrets.iter().map(|secret| secret.size() as u64);
        let plan_size = [self.size_of_unready(), self.size_of_other_phases()];
        results
            .chain(successes)
            .chain(secrets)
            .chain(plan_size)
            .sum()
    }

    /// Attaches a value to the run, replacing the previous one. Dropping the run drops the value.
    pub fn attach(&mut self, value: Attachment) {
        self.attached = Some(value);
    }

    /// Takes the attached value.
    pub fn detach(&mut self) -> Option<Attachment> {
        self.attached.take()
    }

    /// Continues after a [`Step::Pause`]. If the run was waiting for objects, it continues with the members of the set or the rest of the
    /// plan. Otherwise it calls the handler again with the same input, or repeats the look-up that preceded a lost write.
    pub fn resume(&mut self) -> Step {
        match (&self.set, self.unready_plan()) {
            (SetProgress::Reconciling(request, _), _) => Step::Reconcile(request.clone()),
            (_, Some(plan)) => Step::Execute(plan),
            (_, None) => {
                self.look_again();
                self.enter()
            }
        }
    }

    /// Continues with the result of a handler call.
    pub fn on_call(
        &mut self,
        mut result: Result<HandlerOutput, CallFault>,
        now: Timestamp,
    ) -> Step {
        self.expire_reads(now);
        let is_suspended = result.as_ref().is_ok_and(crate::rounds::is_suspension);
        let rounds = self.rounds.take_if(|_| !is_suspended);
        if let Ok(HandlerOutput {
            outcome: Outcome::Failed(_),
            ..
        }) = &result
        {
            // A failed step discards the plan of its pipeline.
            self.samples.clear();
        }
        if !is_suspended && let Ok(output) = &mut result {
            self.samples.extend(rounds.unwrap_or_default().samples);
            metric::extract(
                &mut output.requests.resource_requests,
                &mut self.samples,
                self.configurator.max_requests,
            );
        }
        match result {
            Err(fault) => self.on_call_fault(&fault),
            Ok(output) if is_suspended => self.on_suspension(output, now),
            Ok(output) if self.pipeline.is_some() => self.on_step(output, now),
            Ok(output) if matches!(output.outcome, Outcome::Again(Some(_))) => {
                self.on_requeue(output, false, now)
            }
            Ok(output) => self.on_output(output, false, now),
        }
    }

    fn keys(&self) -> Vec<ObjectRef> {
        self.members
            .iter()
            .map(|member| member.key.clone())
            .collect()
    }

    fn output_rules<'a>(&'a self, members: &'a [ObjectRef]) -> OutputRules<'a> {
        OutputRules {
            members,
            is_batch: self.is_batch(),
            max_requests: self.configurator.max_requests,
            applied: &self.applied,
            is_leaf: self.role().is_some_and(|role| role != Role::Upkeep),
            is_once: self.leaf.as_ref().is_some_and(|leaf| leaf.entry.once),
            sets: self.set_rule(),
            partition: &self.configurator.key.namespace,
        }
    }

    /// Continues with the output of a handler or of a whole pipeline. For `is_partial`, see [`SetRequest::is_partial`].
    fn on_output(&mut self, output: HandlerOutput, is_partial: bool, now: Timestamp) -> Step {
        if let Err(fault) = output::check(&output, self.output_rules(&self.keys())) {
            return self.refuse_output(fault);
        }
        self.pending = Effects {
            statuses: output.statuses,
            events: output.events,
            samples: std::mem::take(&mut self.samples),
        };
        if let Some(leaf) = &mut self.leaf {
            leaf.output = Some(LeafOutput {
                outcome: outcome_after(output.outcome.clone(), now.since(self.entered_at)),
                next: output.next,
                data: output.data,
                progress: output.progress,
                output: output.output,
                details: output.details,
                args: output.pass_through_args.clone(),
            });
        }
        if let Outcome::Wait(wake) = &output.outcome
            && let Err(fault) = self.check_wait(wake)
        {
            return self.refuse_output(fault);
        }
        if let Outcome::Failed(error) = output.outcome {
            self.commit_pending_effects();
            return self.on_call_fault(&CallFault::Handler(error));
        }
        if let Some(mut set) = output.desired {
            if let Some(owner) = self.members.first() {
                set.cut_ties(&owner.object, &owner.uid, is_partial);
            }
            let requests = &output.requests.resource_requests;
            let names = requests
                .iter()
                .flat_map(|request| [Some(&request.name), request.group_by.as_ref()]);
            self.member_reads.is_due = true;
            self.set = SetProgress::Returned(Arc::new(SetRequest {
                set,
                taken_names: names.flatten().cloned().collect(),
                needs_results: self.role() == Some(Role::Node) || self.has_phases_left(),
                is_partial,
            }));
        } else if let SetProgress::Returned(_) = self.set {
            // An earlier attempt returned a set, but the current attempt did not.
            self.set = SetProgress::None;
        }
        self.next_args = output.pass_through_args;
        match self.plan_of(output.requests, &self.successes) {
            Ok(plan) => self.execute(Arc::new(plan), now),
            Err(invalid) => self.refuse_output(output::invalid_request(invalid)),
        }
    }

    /// Hands a plan to the host, unless it is empty or refused.
    fn execute(&mut self, plan: Arc<Plan>, now: Timestamp) -> Step {
        let refused = plan.refused(now);
        let is_empty = plan.steps.is_empty();
        self.plan = Some(plan.clone());
        match refused {
            Some(results) => self.on_results(results, now),
            None if is_empty => self.on_results(Vec::new(), now),
            None => {
                self.record_writes(&plan);
                Step::Execute(plan)
            }
        }
    }

    fn phases(&self) -> &[Phase] {
        if let Some(leaf) = &self.leaf {
            return &leaf.chain;
        }
        match self.chain {
            Chain::Phases => &self.configurator.phases,
            Chain::Deletion => &self.configurator.deletion.phases,
        }
    }

    fn is_batch(&self) -> bool {
        self.configurator.batch.is_some()
    }

    fn commit_pending_effects(&mut self) {
        let Effects {
            statuses,
            events,
            samples,
        } = std::mem::take(&mut self.pending);
        self.effects.statuses.extend(statuses);
        self.effects.events.extend(events);
        self.effects.samples.extend(samples);
    }
}

/// Takes the time that has passed since the handler's `now` off the delay of its outcome. A delay never becomes none.
fn outcome_after(mut outcome: Outcome, passed: Duration) -> Outcome {
    if let Outcome::Again(Some(delay))
    | Outcome::Wait(Wake {
        after: Some(delay), ..
    }) = &mut outcome
    {
        *delay = delay.saturating_sub(passed).max(MIN_REQUEUE.min(*delay));
    }
    outcome
}

#[cfg(test)]
mod tests;
