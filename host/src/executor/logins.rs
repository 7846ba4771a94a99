//! Logs in before a leaf with `once` counts as sent. After that, a failed login would be an unknown outcome.

use std::sync::Arc;

use configurator_core::plan::{Failure, Plan, PlannedAction};
use configurator_core::request::OnError;
use configurator_core::run::Run;

use super::{Executor, IdempotencyKeys, scope};
use crate::endpoints::EndpointSink;

impl Executor {
    pub(crate) fn with_endpoints(self, endpoints: Option<Arc<EndpointSink>>) -> Self {
        Self { endpoints, ..self }
    }

    /// Obtains the credentials for the requests whose failure would end the run.
    pub(crate) async fn log_in(&self, plan: &Plan, run: &Run) -> Result<(), Failure> {
        for step in &plan.steps {
            if let (Some(sink), PlannedAction::Send(operation)) = (&self.endpoints, &step.action)
                && step.on_error == OnError::Fail
                && !step.request.is_declarative
                && let Err(fault) = sink
                    .prepare(operation, &scope(step, run, &IdempotencyKeys::new()))
                    .await
            {
                let mut failure = Failure::of_request(&step.request.name, fault);
                // Only this object waits, because it may have chosen the Secret.
                failure.server = None;
                return Err(failure);
            }
        }
        Ok(())
    }
}
