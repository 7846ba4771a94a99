//! Hands the declarative requests of a run to the background.
//!
//! A cleanup makes the first attempt of a request to an endpoint itself. In the background, a request that waits for its turn would outlast
//! the finalizer, and could remove what a new object with the same name has created.

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::handler::WatchEvent;
use configurator_core::plan::PlannedStep;
use configurator_core::request::OnError;
use configurator_core::run::{Run, RunMember};
use configurator_sinks::Scope;

use super::{Executor, SendContext, owner};
use crate::effects::declarative::DeclarativeJob;
use crate::telemetry::events::Subject;

impl Executor {
    /// Submits a declarative request. `first_fault` is from the run's own attempt.
    pub(super) fn submit(
        &self,
        step: &PlannedStep,
        operation: &AuthorizedOperation,
        scope: Scope,
        sending: SendContext<'_>,
        first_fault: Option<Fault>,
    ) -> Result<(), Fault> {
        let run = sending.run;
        self.declarative.submit(DeclarativeJob {
            operation: operation.clone(),
            scope,
            request_name: step.request.name.clone(),
            owner: owner(step, run)
                .map(|member| Subject::watched(run.configurator(), &member.key, &member.uid)),
            retry: run.configurator().retry,
            redactor: sending.redactor.clone(),
            required_shards: sending
                .permit
                .map(|permit| permit.required_shards().clone()),
            is_cleanup: deleted_owner(step, sending).is_some(),
            first_fault,
        })
    }
}

/// Returns the object of a request that belongs to a cleanup.
pub(super) fn deleted_owner<'a>(
    step: &PlannedStep,
    sending: SendContext<'a>,
) -> Option<&'a RunMember> {
    owner(step, sending.run)
        .filter(|member| sending.is_deleting_machine || member.event == WatchEvent::Deleted)
}

/// Returns whether a request may fail for now without being lost, because the run repeats it or its handler has asked for the error.
pub(super) fn may_refuse(step: &PlannedStep, run: &Run) -> bool {
    !run.has_sent_once() && (!step.request.is_declarative || step.on_error == OnError::Fail)
}
