//! The loop that takes a run from step to step, in the host and in previews.

use std::ops::ControlFlow;

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::{Failure, Plan};
use configurator_core::run::{Call, Finish, Pause, SetOutcome, SetRequest, Step, host_failure};

use crate::sets::SetRun;

/// Executes steps until the performer ends the run. Boxes the futures of sets, so that other runs do not copy them.
pub(crate) async fn run_steps<P: Performer>(performer: &mut P, mut step: Step) -> P::End {
    loop {
        performer.before_step(&step);
        let next = match step {
            Step::Call(call) => performer.call_handler(call).await,
            Step::Execute(plan) => performer.execute_plan(&plan).await,
            Step::Reconcile(request) => {
                let outcome = Box::pin(performer.reconcile(&request)).await;
                Next::Continue(performer.on_set(outcome))
            }
            Step::DeleteMembers => {
                let outcome = Box::pin(delete_members(performer.set_run())).await;
                Next::Continue(performer.on_set(outcome))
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

/// Deletes the set of a deleted object.
async fn delete_members(set_run: Option<SetRun<'_>>) -> SetOutcome {
    match set_run {
        Some(set_run) => set_run.delete_members().await,
        None => SetOutcome::Failed(no_sets_failure()),
    }
}

pub(super) fn no_sets_failure() -> Failure {
    let fault = Fault::new(FaultKind::ResourceGeneric, "the Configurator has no sets");
    host_failure(fault, Reaction::Fail)
}
