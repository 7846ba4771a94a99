//! The loop that takes a run from step to step, in the host and in previews.

use std::ops::ControlFlow;
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::{Failure, Plan};
use configurator_core::run::inquiry::{Answer, Silence};
use configurator_core::run::{
    Call, Finish, Pause, Run, RunMember, SetOutcome, SetRequest, Step, host_failure,
};
use configurator_core::time::Timestamp;

use crate::sets::{AnsweredReads, Deleting, MissedMember, Moment, Reply, SetRun};

/// The number of times that one attempt of a deletion asks about an object that keeps changing, and the pause after that.
const MAX_INQUIRIES: usize = 4;
const INQUIRY_PAUSE: Duration = Duration::from_secs(5);

/// Executes steps until the performer ends the run. Boxes the futures of sets, so that other runs do not copy them.
pub(crate) async fn run_steps<P: Performer>(performer: &mut P, mut step: Step) -> P::End {
    // A cleanup that its set holds may report a status, but sends no write.
    let mut held_until = None;
    if matches!(step, Step::Call(_))
        && performer.run().is_cleanup()
        && performer.set_run().is_some()
    {
        match Box::pin(delete_members(performer, Moment::BeforeCleanup)).await {
            ControlFlow::Continue(SetOutcome::Ready(_)) => {}
            ControlFlow::Continue(SetOutcome::Waiting { wake_at }) => held_until = Some(wake_at),
            ControlFlow::Continue(outcome) => step = performer.on_set(outcome),
            ControlFlow::Break(end) => return end,
        }
    }
    loop {
        step = checked(performer, step).await;
        if let (Step::Execute(plan), Some(wake_at)) = (&step, held_until)
            && performer.set_run().is_some_and(|set| set.holds(plan))
        {
            let now = performer.now();
            step = performer.run().hold_phase(wake_at.map(|at| at.since(now)));
        }
        performer.before_step(&step);
        let next = match step {
            Step::Call(call) => performer.call_handler(call).await,
            Step::Execute(plan) => performer.execute_plan(&plan).await,
            Step::Reconcile(request) => {
                let outcome = Box::pin(performer.reconcile(&request)).await;
                Next::Continue(performer.on_set(outcome))
            }
            Step::DeleteMembers => {
                match Box::pin(delete_members(performer, Moment::AfterCleanup)).await {
                    ControlFlow::Continue(outcome) => Next::Continue(performer.on_set(outcome)),
                    ControlFlow::Break(end) => Next::Break(end),
                }
            }
            Step::Pause(pause) => performer.pause(pause).await,
            Step::Finish(finish) => return performer.finish(finish).await,
        };
        step = match next {
            Next::Continue(step) => step,
            Next::Break(end) => return end,
        };
    }
}

/// The next step, or the end of the loop.
pub(crate) type Next<End> = ControlFlow<End, Step>;

/// The work in which a real run and a preview differ.
pub(crate) trait Performer {
    /// The result of the loop.
    type End;

    /// Returns the run whose steps this performs.
    fn run(&mut self) -> &mut Run;

    /// Returns the time of the host.
    fn now(&self) -> Timestamp;

    /// Performs the steps of another run of the same object from now on, and returns the previous one.
    fn replace_run(&mut self, run: Run) -> Run {
        std::mem::replace(self.run(), run)
    }

    /// Prepares for a step of any kind.
    fn before_step(&mut self, step: &Step);

    /// Calls a handler, and passes its output to the run.
    fn call_handler(&mut self, call: Box<Call>) -> impl Future<Output = Next<Self::End>> + Send;

    /// Executes requests, and passes their results to the run.
    fn execute_plan(&mut self, plan: &Plan) -> impl Future<Output = Next<Self::End>> + Send;

    /// Reconciles the object's set with the desired set that its handler returned.
    fn reconcile(&mut self, request: &SetRequest) -> impl Future<Output = SetOutcome> + Send;

    /// Returns the access to the object's set, or `None` if the Configurator has no sets.
    fn set_run(&self) -> Option<SetRun<'_>>;

    /// Passes the outcome of the work on the set to the run.
    fn on_set(&mut self, outcome: SetOutcome) -> Step;

    /// Ends the loop for a run that has to wait, or returns the step that replaces the wait.
    fn pause(&mut self, pause: Pause) -> impl Future<Output = Next<Self::End>> + Send;

    /// Ends the loop for a run that has finished.
    fn finish(&mut self, finish: Finish) -> impl Future<Output = Self::End> + Send;
}

/// Returns the step, unless it belongs to an output whose handler has missed the object of an entry.
async fn checked<P: Performer>(performer: &mut P, step: Step) -> Step {
    let request = match step {
        Step::Execute(_) | Step::Reconcile(_) => performer.run().take_unchecked_set(),
        _ => None,
    };
    let Some(request) = request else { return step };
    let missed =
        Box::pin(async { performer.set_run()?.find_missed(&request).await.transpose() }).await;
    let now = performer.now();
    match missed {
        None => step,
        Some(Ok(MissedMember {
            entry,
            key,
            targets,
        })) => performer
            .run()
            .on_missed_member((&entry, &key), targets, now),
        Some(Err(failure)) => performer.run().on_host_failure(failure),
    }
}

/// Deletes the set of a deleted object. Asks the handler first if that set may be outdated.
async fn delete_members<P: Performer>(
    performer: &mut P,
    moment: Moment,
) -> ControlFlow<P::End, SetOutcome> {
    let mut reply = None;
    for _ in 0..MAX_INQUIRIES {
        let deleting = match performer.set_run() {
            Some(set_run) => set_run.delete_members(moment, reply.take()).await,
            None => Deleting::Ended(SetOutcome::Failed(no_sets_failure())),
        };
        let question = match deleting {
            Deleting::Ended(outcome) => return ControlFlow::Continue(outcome),
            Deleting::Asks(question) => *question,
        };
        let set = match Box::pin(inquire(performer, question.owner.clone())).await? {
            Answer::Set(request, missed) => Ok((request, missed)),
            Answer::None(silence) => Err(silence),
            Answer::Outage(_) if !question.is_needed => Err(Silence::NoSet),
            Answer::Outage(failure) => return ControlFlow::Continue(SetOutcome::Failed(failure)),
        };
        reply = Some(Reply { question, set });
    }
    let wake_at = Some(performer.now().after(INQUIRY_PAUSE));
    ControlFlow::Continue(SetOutcome::Waiting { wake_at })
}

/// Performs an [inquiry](configurator_core::run::inquiry) in place of the current run.
async fn inquire<P: Performer>(performer: &mut P, owner: RunMember) -> ControlFlow<P::End, Answer> {
    let now = performer.now();
    let (inquiry, mut step) = match performer.run().inquire(owner, now) {
        Ok(started) => started,
        Err(silence) => return ControlFlow::Continue(Answer::None(silence)),
    };
    let deletion = performer.replace_run(inquiry);
    let answer = loop {
        step = checked(performer, step).await;
        let next = match performer.run().judge(step) {
            ControlFlow::Break(answer) => break ControlFlow::Continue(answer),
            ControlFlow::Continue(Step::Call(call)) => performer.call_handler(call).await,
            ControlFlow::Continue(Step::Execute(plan)) => performer.execute_plan(&plan).await,
            ControlFlow::Continue(_) => break ControlFlow::Continue(Answer::None(Silence::NoSet)),
        };
        step = match next {
            Next::Continue(step) => step,
            Next::Break(end) => break ControlFlow::Break(end),
        };
    };
    let inquiry = performer.replace_run(deletion);
    performer.run().add_known_secrets(inquiry.secrets());
    answer
}

/// Executes the reads of members in a plan, and returns the plan with their results, or `None` if it has no such read.
pub(crate) async fn read_members<P: Performer>(
    performer: &mut P,
    plan: &Plan,
) -> Result<Option<Plan>, Failure> {
    let answered = match performer.set_run() {
        Some(set_run) => set_run.read_members(plan).await?,
        None => None,
    };
    Ok(answered.map(
        |AnsweredReads {
             plan,
             found,
             has_inventory,
         }| {
            performer.run().note_member_reads(found, has_inventory);
            plan
        },
    ))
}

pub(super) fn no_sets_failure() -> Failure {
    let fault = Fault::new(FaultKind::ResourceGeneric, "the Configurator has no sets");
    host_failure(fault, Reaction::Fail)
}
