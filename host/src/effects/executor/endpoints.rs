//! Lets a run wait until an endpoint can take its request.

use std::sync::Arc;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::plan::{Failure, Plan, PlannedAction, PlannedStep};
use configurator_core::request::ObjectRef;
use configurator_core::request::OnError;
use configurator_core::run::Run;
use configurator_sinks::response_budget::RunResponses;

use super::declarative::{deleted_owner, may_refuse};
use super::{Executor, IdempotencyKeys, SendContext, scope};
use crate::effects::endpoints::EndpointSink;
use crate::effects::endpoints::pacing::{Admission, PATIENCE, Sender};
use crate::effects::slow_servers::{BusyServers, Turns};
use crate::shards::Permit;

impl Executor {
    pub(crate) fn with_endpoints(self, endpoints: Option<Arc<EndpointSink>>) -> Self {
        Self { endpoints, ..self }
    }

    /// Forgets the credentials that the host keeps for the cleanup of an object, or with `None` for those of all objects.
    pub(crate) fn forget_credentials(&self, configurator: &ObjectRef, object: Option<&ObjectRef>) {
        if let Some(endpoints) = &self.endpoints {
            endpoints.forget(configurator, object);
        }
    }

    /// Waits until the run may send a request to an endpoint.
    pub(super) async fn admit(
        &self,
        step: &PlannedStep,
        operation: &AuthorizedOperation,
        sending: SendContext<'_>,
    ) -> Result<(), Fault> {
        let sender = match sending.admission {
            None => return Ok(()),
            Some(_) if !may_refuse(step, sending.run) => Sender::Once,
            Some(admission) => Sender::Repeating(admission),
        };
        let waiting = async {
            if let Some(member) = deleted_owner(step, sending) {
                self.declarative
                    .end_stale(&sending.run.configurator().key, &member.uid)
                    .await;
            }
            self.declarative.pacer().admit(operation, sender).await
        };
        Self::unless_in_the_way(waiting, sending.responses, sending.permit).await
    }

    /// Fails if a request of the plan would have to wait long, or if its login fails and would end the run. A leaf with `once` checks this
    /// while it can still park. Afterward, such a failure would be an unknown outcome.
    pub(crate) async fn check_endpoints(
        &self,
        plan: &Plan,
        run: &Run,
        admission: &Admission,
    ) -> Result<(), Failure> {
        for step in plan
            .steps
            .iter()
            .filter(|step| !step.request.is_declarative)
        {
            let PlannedAction::Send(operation) = &step.action else {
                continue;
            };
            // Only this object waits, because it may have chosen the endpoint.
            let failure = |fault| Failure {
                server: None,
                ..Failure::of_request(&step.request.name, fault)
            };
            let pacer = self.declarative.pacer();
            pacer
                .look_ahead(operation, Sender::Repeating(admission))
                .map_err(failure)?;
            if let (Some(sink), OnError::Fail) = (&self.endpoints, step.on_error) {
                let scope = scope(step, run, &IdempotencyKeys::new());
                sink.prepare(operation, &scope).await.map_err(failure)?;
            }
        }
        Ok(())
    }

    /// Waits for the turns of slow servers, unless the worker ends.
    pub(crate) async fn await_turns(&self, busy: BusyServers, run: &Run) -> Result<Turns, Fault> {
        let message = "the request was not sent, because the Configurator stops or changes";
        let turns = self.stop.run_until_cancelled(busy.wait(run)).await;
        turns.unwrap_or_else(|| Err(Fault::new(FaultKind::HttpUnavailable, message)))
    }

    /// Returns the plan in which each request that lacks its credential is refused, or `None` if there is no such request.
    pub(crate) async fn refuse_without_credentials(&self, plan: &Plan, run: &Run) -> Option<Plan> {
        let (sink, mut refused) = (self.endpoints.as_ref()?, None);
        for (index, step) in plan.steps.iter().enumerate() {
            if let (PlannedAction::Send(operation), false) =
                (&step.action, step.request.is_declarative)
                && operation.endpoint().is_some()
                && let Err(fault) = sink
                    .prepare(operation, &scope(step, run, &IdempotencyKeys::new()))
                    .await
            {
                let plan: &mut Plan = refused.get_or_insert_with(|| plan.clone());
                plan.steps.get_mut(index)?.action = PlannedAction::Refuse(fault);
            }
        }
        refused
    }

    /// Ends a wait that holds up the handover of a shard, or keeps the reserve of memory that all Configurators share.
    pub(crate) async fn unless_in_the_way<T>(
        waiting: impl Future<Output = Result<T, Fault>>,
        responses: &RunResponses,
        permit: Option<&Permit>,
    ) -> Result<T, Fault> {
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
}
