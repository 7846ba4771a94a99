//! Executes a plan in a preview.

use configurator_core::plan::Plan;
use configurator_core::plan::attempt::{Attempt, AttemptOutcome, StepEnd};
use configurator_core::result::RequestResult;

use super::{Executor, SendContext};
use crate::effects::dry_run::Journal;

impl Executor {
    /// Sends all requests in the foreground, and assumes that their objects become ready. Returns one result per request.
    pub(crate) async fn preview(
        &self,
        plan: &Plan,
        sending: SendContext<'_>,
        journal: &Journal,
    ) -> Vec<RequestResult> {
        let mut plan = plan.clone();
        for step in &mut plan.steps {
            step.request.is_declarative = false;
        }
        let Some(order) = &plan.order else {
            return self.execute(&plan, sending).await.results;
        };
        let mut attempt = Attempt::new(&plan.steps, order);
        while let Some((index, step)) = attempt.next_step() {
            let result = self.step(index, step, sending).await.result;
            if result.error.is_none() && step.request.ready_when.is_some() {
                journal.wait(
                    format!("request {:?}", step.request.name),
                    "its object must be ready".to_owned(),
                );
            }
            attempt.end(
                index,
                match result.error {
                    None => StepEnd::Ready(result),
                    Some(_) => StepEnd::Failed(result),
                },
            );
        }
        match attempt.finish(self.clock.now()) {
            AttemptOutcome::Finished(results) => results,
            // This is unreachable, because no step ends as unready in a preview.
            AttemptOutcome::Unready(_) => Vec::new(),
        }
    }
}
