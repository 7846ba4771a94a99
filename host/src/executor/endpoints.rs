//! Lets a run wait for a paused or limited endpoint, as long as no other work depends on the run's end.

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::plan::{Plan, PlannedAction};

use super::{Executor, SendContext};
use crate::endpoints::pacing::{Admission, PATIENCE, Sender};
use crate::shards::Permit;
use crate::sinks::response_budget::RunResponses;

impl Executor {
    /// Waits until the run may send a request to an endpoint.
    pub(super) async fn admit(
        &self,
        operation: &AuthorizedOperation,
        sending: SendContext<'_>,
    ) -> Result<(), Fault> {
        let sender = match sending.admission {
            None => return Ok(()),
            Some(_) if sending.run.has_sent_once() => Sender::Once,
            Some(admission) => Sender::Repeating(admission),
        };
        let waiting = self.declarative.pacer().admit(operation, sender);
        unless_in_the_way(waiting, sending.responses, sending.permit).await
    }

    /// Fails if a request of the plan would have to wait long. A leaf with `once` checks this while it can still park.
    pub(crate) fn check_endpoints(&self, plan: &Plan, admission: &Admission) -> Result<(), Fault> {
        for step in &plan.steps {
            if let PlannedAction::Send(operation) = &step.action {
                self.declarative
                    .pacer()
                    .look_ahead(operation, Sender::Repeating(admission))?;
            }
        }
        Ok(())
    }
}

/// Ends a wait that holds up the handover of a shard, or keeps the reserve of memory that all Configurators share.
async fn unless_in_the_way(
    waiting: impl Future<Output = Result<(), Fault>>,
    responses: &RunResponses,
    permit: Option<&Permit>,
) -> Result<(), Fault> {
    let handover = async {
        permit?.overdue().await;
        Some(())
    };
    let reserve = async {
        responses.wait_for_reserve().await;
        tokio::time::sleep(PATIENCE).await;
    };
    let reason = tokio::select! {
        biased;
        admitted = waiting => return admitted,
        Some(()) = handover => "the object moves to another host",
        () = reserve => "the host's response_memory is too low to wait for the endpoint",
    };
    Err(Fault::new(
        FaultKind::HttpUnavailable,
        format!("the request was not sent, because {reason}"),
    ))
}
