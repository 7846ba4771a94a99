//! One pass of one object, or of a batch, through the phases of a chain. In a machine, one entry of a leaf of an object's tree.
//!
//! A [`Run`] is a state machine. Whoever drives it does what its [`Step`] says and hands back what came of it,
//! until it has finished. It persists nothing.

use std::any::Any;
use std::collections::BTreeSet;
use std::sync::Arc;

use self::identity::{jitter, run_id};
use self::leaf::LeafRun;
use self::pipeline::PipelineRun;
use crate::ceiling::Ceiling;
use crate::configurator::{Configurator, Phase};
use crate::content::ContentDigest;
use crate::desired::DesiredSet;
use crate::document::Document;
use crate::fault::{Fault, FaultKind, Reaction};
use crate::handler::{
    CallFault, Event, HandlerInput, HandlerOutput, Outcome, StatusUpdate, WatchEvent,
};
use crate::machine::action::Role;
use crate::machine::event::LeafOutput;
use crate::module::RunModule;
use crate::output::{self, Applied, OutputRules, SetRule};
use crate::pipeline::HandlerRef;
use crate::plan::{self, Conclusion, EntryId, Kept, Plan};
use crate::request::{ObjectRef, SinkName};
use crate::result::{RequestResult, ResultEntry};
use crate::retry::Tries;
use crate::time::Timestamp;

pub use failure::host_failure;
pub use outcome::{Departed, Finish, Pause, RunEnd, RunOutcome, SetOutcome};
pub use unready::{LONGEST_WAIT, UnreadyPlan};

mod authorization;
mod failure;
mod identity;
mod input;
mod leaf;
mod outcome;
mod pipeline;
mod unready;
mod writes;

/// One object of a run.
#[derive(Debug, Clone, PartialEq)]
pub struct Member {
    /// Names the object.
    pub key: ObjectRef,
    /// Its identity.
    pub uid: String,
    /// The object, projected.
    pub object: Document,
    /// Why it is in the run.
    pub event: WatchEvent,
    /// Of its content when the run began.
    pub content: ContentDigest,
    /// When its last scheduled resync was due, or when it appeared. `None`: this host has seen neither.
    pub occasion: Option<Timestamp>,
}

/// Which chain of phases a run goes through.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Chain {
    /// `spec.chain.phases`.
    Phases,
    /// `spec.deletion.phases`.
    Deletion,
}

/// What a run is made of.
#[derive(Debug, Clone)]
pub struct RunStart {
    /// The declaration, as it was when the run began.
    pub configurator: Arc<Configurator>,
    /// What others allow at most, as it was when the run began.
    pub ceiling: Arc<Ceiling>,
    /// The objects; exactly one unless the Configurator takes batches.
    pub members: Vec<Member>,
    /// The chain.
    pub chain: Chain,
    /// How often these objects were tried in vain since they last changed.
    pub tries: Tries,
    /// The module that its handlers are called in.
    pub module: RunModule,
}

impl RunStart {
    /// The seed that varies the wait after the next failure. A [`Run`] of these objects has the same one.
    #[must_use]
    pub fn jitter(&self) -> u64 {
        let id = run_id(&self.configurator.uid, self.chain, &self.members);
        jitter(&id, self.tries)
    }
}

/// What is to be done next.
#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    /// Call the handler; then [`Run::on_call`].
    Call(Box<Call>),
    /// Execute the requests; then [`Run::on_results`].
    Execute(Arc<Plan>),
    /// Create, update and delete members of the object's set until nothing more can be done at the moment; then [`Run::on_set`].
    Reconcile(Arc<SetRequest>),
    /// Delete the members of the object's set until nothing more can be done at the moment; then [`Run::on_set`].
    Dismantle,
    /// Keep the run, without a slot, until this is over; then [`Run::resume`].
    Pause(Pause),
    /// Nothing more; the run is over.
    Finish(Finish),
}

/// A set that a handler returned.
#[derive(Debug, Clone, PartialEq)]
pub struct SetRequest {
    /// The set, which has not been checked.
    pub set: DesiredSet,
    /// The names of the requests and groups of the same output.
    pub taken: Vec<String>,
    /// Whether the next handler sees the members.
    pub needs_results: bool,
    /// True if a pipeline stopped before its last step. The set lacks the entries of the skipped steps, so the host deletes no member.
    pub is_partial: bool,
}

/// A call of a handler.
#[derive(Debug, Clone, PartialEq)]
pub struct Call {
    /// The handler's name.
    pub handler: String,
    /// What it sees.
    pub input: Arc<HandlerInput>,
}

/// What handlers said about the objects, beside their requests.
#[derive(Debug, Clone, Default)]
struct Effects {
    statuses: Vec<StatusUpdate>,
    events: Vec<Event>,
}

/// One pass of one object, or of a batch, through the phases.
#[derive(Debug, Clone)]
pub struct Run {
    configurator: Arc<Configurator>,
    ceiling: Arc<Ceiling>,
    members: Vec<Member>,
    chain: Chain,
    tries: Tries,
    id: String,
    position: usize,
    entered: Timestamp,
    results: Vec<(String, ResultEntry)>,
    args: Vec<(String, Document)>,
    next_args: Vec<(String, Document)>,
    plan: Option<Arc<Plan>>,
    /// Whether the rest of the plan waits for objects to become ready.
    waiting: Option<unready::Waiting>,
    kept: Kept,
    applied: Applied,
    pending: Effects,
    effects: Effects,
    departed: Vec<Departed>,
    secrets: Vec<Document>,
    leaf: Option<Box<LeafRun>>,
    module: RunModule,
    attached: Option<Attachment>,
    set: SetProgress,
    /// `Some` from the first call of a pipeline until it has produced its plan.
    pipeline: Option<Box<PipelineRun>>,
    requeue_at: Option<Timestamp>,
    writes: BTreeSet<String>,
}

/// How far a run has come with the object's set.
#[derive(Debug, Clone, Default)]
enum SetProgress {
    /// No handler has returned a set.
    #[default]
    None,
    /// The handler of the phase that the run is in returned this one. Its requests go first.
    Returned(Arc<SetRequest>),
    /// The members are being brought to what it says. The results are those of the requests.
    Reconciling(Arc<SetRequest>, Vec<(String, ResultEntry)>),
    /// The members are as the handler of this phase wants them. No other phase may return a set.
    Ready(String),
    /// The members of a deleted object are gone.
    Dismantled,
}

/// A value of the host that goes with a run.
pub type Attachment = Arc<dyn Any + Send + Sync>;

impl Run {
    /// Begins a run. The first step is always a call of the chain's first handler; an empty chain, or no members,
    /// has succeeded at once.
    #[must_use]
    pub fn start(start: RunStart, now: Timestamp) -> (Self, Step) {
        let id = run_id(&start.configurator.uid, start.chain, &start.members);
        let mut run = Self::new(start, id, now);
        let step = run.enter();
        (run, step)
    }

    fn new(start: RunStart, id: String, now: Timestamp) -> Self {
        let RunStart {
            configurator,
            ceiling,
            members,
            chain,
            tries,
            module,
        } = start;
        let secrets = configurator.secrets.clone();
        Self {
            configurator,
            ceiling,
            members,
            chain,
            tries,
            id,
            position: 0,
            entered: now,
            results: Vec::new(),
            args: Vec::new(),
            next_args: Vec::new(),
            plan: None,
            waiting: None,
            kept: Kept::new(),
            applied: Applied::new(),
            pending: Effects::default(),
            effects: Effects::default(),
            departed: Vec::new(),
            secrets,
            module,
            leaf: None,
            attached: None,
            set: SetProgress::default(),
            pipeline: None,
            requeue_at: None,
            writes: BTreeSet::new(),
        }
    }

    /// The same for the same objects with the same content, also after a restart of the host; for a leaf, as long as its
    /// phase does not begin anew.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// The module that its handlers are called in, from its beginning to its end.
    #[must_use]
    pub fn module(&self) -> &RunModule {
        &self.module
    }

    /// The declaration that the run follows.
    #[must_use]
    pub fn configurator(&self) -> &Arc<Configurator> {
        &self.configurator
    }

    /// The objects that are still in the run.
    #[must_use]
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Which chain it goes through.
    #[must_use]
    pub fn chain(&self) -> Chain {
        self.chain
    }

    /// How many attempts have failed.
    #[must_use]
    pub fn failures(&self) -> u32 {
        self.tries.failures
    }

    /// How often its objects were tried in vain.
    #[must_use]
    pub fn tries(&self) -> Tries {
        self.tries
    }

    /// The name of the phase that the run is in; of the last one when it has finished. For a leaf, the path of its node.
    #[must_use]
    pub fn phase(&self) -> &str {
        self.phases()
            .get(self.position)
            .or_else(|| self.phases().last())
            .map_or("", |phase| phase.name.as_str())
    }

    /// The number of the entry: see [`Context::entry`](crate::handler::Context::entry).
    #[must_use]
    pub fn entry(&self) -> u32 {
        self.leaf.as_ref().map_or(1, |leaf| leaf.entry.entry)
    }

    /// Identifies the entry that the run is in.
    #[must_use]
    pub fn entry_id(&self) -> EntryId<'_> {
        EntryId {
            run: &self.id,
            phase: self.phase(),
            number: self.entry(),
        }
    }

    /// Objects that have left the batch since the last call of this.
    pub fn take_departed(&mut self) -> Vec<Departed> {
        std::mem::take(&mut self.departed)
    }

    /// Events that the handlers of settled phases returned since the last call of this.
    pub fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.effects.events)
    }

    /// The statuses that the handlers of settled phases returned, for the end of the run: those of one run are one
    /// apply, so they are not taken before.
    pub fn take_statuses(&mut self) -> Vec<StatusUpdate> {
        std::mem::take(&mut self.effects.statuses)
    }

    /// What the secret store has answered in this run, each answer once, so that it can be kept out of what is shown.
    #[must_use]
    pub fn secrets(&self) -> &[Document] {
        &self.secrets
    }

    /// The handler may have been told these by runs before this one.
    pub fn know_secrets(&mut self, secrets: &[Document]) {
        for secret in secrets {
            if !self.secrets.contains(secret) {
                self.secrets.push(secret.clone());
            }
        }
    }

    /// Takes in what the secret store has answered.
    fn learn_secrets<'a>(&mut self, results: impl IntoIterator<Item = &'a RequestResult>) {
        let results = results.into_iter();
        let answers = results.filter(|result| result.sink == SinkName::Secretstore);
        for answer in answers.flat_map(|result| &result.query_objects) {
            // A run that rests reads the same secrets again, as often as the outage is long.
            if !self.secrets.contains(answer) {
                self.secrets.push(answer.clone());
            }
        }
    }

    /// Returns the handler of the current phase, or of the last phase if the run has finished. `None`: the chain is empty.
    #[must_use]
    pub fn handler(&self) -> Option<&HandlerRef> {
        let phase = self.phases().get(self.position).or(self.phases().last())?;
        Some(&phase.handler)
    }

    /// Returns the bytes of the answers that a run keeps while it rests: those that the handler is called with, those that are not asked for
    /// again, and secrets.
    #[must_use]
    pub fn size_of_answers(&self) -> u64 {
        let results = self.results.iter().map(|(_, entry)| entry.size());
        let kept = self.kept.values().map(|(_, result)| result.size());
        let secrets = self.secrets.iter().map(|secret| secret.size() as u64);
        let of_plan = std::iter::once(self.size_of_unready());
        results.chain(kept).chain(secrets).chain(of_plan).sum()
    }

    /// Has a value go with the run, in place of the last one. It is dropped with the run.
    pub fn attach(&mut self, value: Attachment) {
        self.attached = Some(value);
    }

    /// Takes the value that goes with the run.
    pub fn detach(&mut self) -> Option<Attachment> {
        self.attached.take()
    }

    /// Goes on after a [`Step::Pause`]: with the members of the set or the rest of the plan if the run waits for objects, and with another call
    /// of the handler with the same input otherwise.
    pub fn resume(&mut self) -> Step {
        match (&self.set, self.unready_plan()) {
            (SetProgress::Reconciling(request, _), _) => Step::Reconcile(request.clone()),
            (_, Some(plan)) => Step::Execute(plan),
            (_, None) => self.enter(),
        }
    }

    /// What the call came to.
    pub fn on_call(&mut self, called: Result<HandlerOutput, CallFault>, now: Timestamp) -> Step {
        match called {
            Err(fault) => self.on_call_fault(&fault),
            Ok(output) if self.pipeline.is_some() => self.on_step(output, now),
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
            sets: self.set_rule(),
            partition: &self.configurator.key.namespace,
        }
    }

    /// Continues with the output of a handler or of a whole pipeline. See [`SetRequest::is_partial`].
    fn on_output(&mut self, output: HandlerOutput, is_partial: bool, now: Timestamp) -> Step {
        if let Err(fault) = output::check(&output, self.output_rules(&self.keys())) {
            return self.refuse_output(fault);
        }
        self.pending = Effects {
            statuses: output.statuses,
            events: output.events,
        };
        if let Some(leaf) = &mut self.leaf {
            leaf.output = Some(LeafOutput {
                outcome: output.outcome.clone(),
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
            self.settle_effects();
            return self.on_call_fault(&CallFault::Handler(error));
        }
        if let Some(set) = output.desired {
            let requests = &output.requests.resource_requests;
            let names = requests
                .iter()
                .flat_map(|request| [Some(&request.name), request.group_by.as_ref()]);
            self.set = SetProgress::Returned(Arc::new(SetRequest {
                set,
                taken: names.flatten().cloned().collect(),
                needs_results: self.role() == Some(Role::Node)
                    || self.position + 1 < self.phases().len(),
                is_partial,
            }));
        } else if let SetProgress::Returned(_) = self.set {
            // An earlier attempt returned this set, and this one did not.
            self.set = SetProgress::None;
        }
        self.next_args = output.pass_through_args;
        match Plan::of(output.requests, &self.kept, self.plan_rules()) {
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
                self.note_writes(&plan);
                Step::Execute(plan)
            }
        }
    }

    /// What the requests came to: one result for each, in order.
    pub fn on_results(&mut self, results: Vec<RequestResult>, now: Timestamp) -> Step {
        let Some(plan) = self.plan.take() else {
            let fault = Fault::new(FaultKind::ResourceGeneric, "results came without requests");
            return self.react(host_failure(fault, Reaction::Fail));
        };
        // Without a failure, the entry of this phase is over, and nothing of it is sent again.
        if results.iter().any(|result| result.error.is_some()) {
            plan::keep_successes(&plan, &results, &mut self.kept);
        }
        self.waiting = None;
        self.learn_secrets(&results);
        if self.pipeline.is_some() {
            return self.on_reads(&plan, results);
        }
        // Whoever is entered after a leaf sees what it has caught.
        let is_last = self.leaf.is_none() && self.position + 1 >= self.phases().len();
        let mut concluded = plan::conclude(&plan, results, is_last, self.is_batch());
        self.spare_the_whole(&mut concluded);
        let leaving: BTreeSet<&ObjectRef> = concluded.charged.keys().collect();
        let (leavers, members) = std::mem::take(&mut self.members)
            .into_iter()
            .partition(|member| leaving.contains(&member.key));
        self.members = members;
        let departed: Vec<Member> = leavers;
        self.departed
            .extend(departed.into_iter().filter_map(|member| {
                let failure = concluded.charged.get(&member.key)?.clone();
                Some(Departed { member, failure })
            }));
        let stays = |of: &Option<ObjectRef>| of.as_ref().is_none_or(|of| !leaving.contains(of));
        self.pending.statuses.retain(|status| stays(&status.of));
        self.pending.events.retain(|event| stays(&event.of));
        if self.members.is_empty() {
            return Step::Finish(Finish::Succeeded);
        }
        if concluded.is_incomplete && concluded.failure.is_none() {
            // What failed is charged to others, but some of these objects' requests were not sent.
            let failure = concluded.charged.into_values().next();
            let nobody = || host_failure(plan::not_sent(""), Reaction::Restart);
            return Step::Finish(Finish::Split {
                failure: failure.unwrap_or_else(nobody),
            });
        }
        if let Some(failure) = concluded.failure {
            return self.react(failure);
        }
        self.tries.refusals = 0;
        for (_, request) in output::applies_of(&plan) {
            let phase = self.phase().to_owned();
            self.applied
                .insert((request.object_key(), request.subresource.clone()), phase);
        }
        self.kept.clear();
        if let SetProgress::Returned(request) = &self.set {
            let request = request.clone();
            self.set = SetProgress::Reconciling(request.clone(), concluded.entries);
            return Step::Reconcile(request);
        }
        self.leave(concluded.entries, now)
    }

    /// Goes on with the next phase, which gets these results.
    fn leave(&mut self, results: Vec<(String, ResultEntry)>, now: Timestamp) -> Step {
        self.settle_effects();
        self.position += 1;
        self.entered = now;
        self.results = results;
        self.args = std::mem::take(&mut self.next_args);
        self.enter()
    }

    /// Takes in the outcome of a [`Step::Reconcile`] or a [`Step::Dismantle`]. Statuses and Events of the handler are published whatever the
    /// outcome is.
    pub fn on_set(&mut self, outcome: SetOutcome, now: Timestamp) -> Step {
        self.settle_effects();
        match outcome {
            SetOutcome::Waiting { wake_at } => Step::Pause(Pause::Members {
                after: wake_at.map(|at| at.since(now)),
            }),
            SetOutcome::Failed(failure) => {
                self.set = SetProgress::None;
                self.react(failure)
            }
            SetOutcome::Ready(members) => match std::mem::take(&mut self.set) {
                SetProgress::Reconciling(_, mut results) => {
                    self.set = SetProgress::Ready(self.phase().to_owned());
                    self.tries.refusals = 0;
                    results.extend(members);
                    self.leave(results, now)
                }
                _ => {
                    self.set = SetProgress::Dismantled;
                    self.enter()
                }
            },
        }
    }

    /// Whether the handler of the phase that the run is in may return a set.
    fn set_rule(&self) -> SetRule<'_> {
        let leaf = self.leaf.as_ref().map(|leaf| &leaf.entry);
        match &self.set {
            SetProgress::Ready(phase) => SetRule::Taken(phase),
            _ if self.configurator.sets.is_none() => SetRule::Undeclared,
            _ if self.chain == Chain::Deletion => SetRule::Deletion,
            _ if leaf.is_some_and(|leaf| leaf.role == Role::Check) => SetRule::Check,
            _ if leaf.is_some_and(|leaf| leaf.once) => SetRule::Once,
            _ => SetRule::Allowed,
        }
    }

    /// Where every object of a batch is refused for now, the batch waits as a whole.
    fn spare_the_whole(&self, concluded: &mut Conclusion) {
        let charged = &mut concluded.charged;
        let parks = |member: &Member| {
            let failure = charged.get(&member.key);
            failure.is_some_and(|failure| failure.reaction == Reaction::Park)
        };
        if concluded.failure.is_none() && self.members.iter().all(parks) {
            concluded.failure = std::mem::take(charged).into_values().next();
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

    fn settle_effects(&mut self) {
        let Effects { statuses, events } = std::mem::take(&mut self.pending);
        self.effects.statuses.extend(statuses);
        self.effects.events.extend(events);
    }
}

#[cfg(test)]
mod tests;
