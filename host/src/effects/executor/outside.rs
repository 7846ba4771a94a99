//! Sends a request to an HTTP server, waits for a slow write, and reports an outcome that stays unknown.

use std::time::Duration;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::effect::status::Verdict;
use configurator_core::effect::{self, Repetition};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::plan::PlannedStep;
use configurator_core::request::Operation;
use configurator_core::result::SinkResponse;
use configurator_core::run::{Chain, Run, RunMember};
use configurator_sinks::Scope;

use super::{Executor, SendContext, owner};
use crate::effects::idempotency::renewals::Renewals;
use crate::telemetry::cleanup_events::{CLEANUP_SKIPPED, CLEANUP_WAITS, cleanup_waits};
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::redaction::Redactor;

/// The timeout of a write that sets none. An abandoned write may still take effect, so the host waits long.
const WRITE_TIMEOUT: Duration = Duration::from_mins(5);
/// The time for which such a write may keep the reserve of memory, or delay the end of its worker.
const GRACE: Duration = Duration::from_secs(30);

/// Returns the timeout of a request, or `None` for the default of its sink.
pub(super) fn timeout_of(step: &PlannedStep) -> Option<Duration> {
    (step.request.timeout).or_else(|| Repetition::of_http_write(step).map(|_| WRITE_TIMEOUT))
}

fn sentence(step: &PlannedStep, rest: &str) -> String {
    let request = &step.request;
    format!(
        "the request {:?} ({}) {rest}",
        request.name, request.operation
    )
}

/// Returns the objects for which a request is sent.
fn owners<'a>(step: &'a PlannedStep, run: &'a Run) -> impl Iterator<Item = &'a RunMember> {
    let members = run.members().iter();
    members.filter(|member| step.request.of.as_ref().is_none_or(|of| *of == member.key))
}

impl Executor {
    /// Awaits an HTTP request. A write ends early only if it is in the way of other objects.
    pub(super) async fn exchange(
        &self,
        step: &PlannedStep,
        operation: &AuthorizedOperation,
        sending: SendContext<'_>,
        request: impl Future<Output = Result<SinkResponse, Fault>>,
    ) -> Result<SinkResponse, Fault> {
        let is_write = Repetition::of_http_write(step).is_some();
        let handover = async {
            sending.permit.filter(|_| is_write)?.overdue().await;
            Some(())
        };
        let in_the_way = async {
            (is_write && step.request.timeout.is_none()).then_some(())?;
            let reason = tokio::select! {
                biased;
                () = self.stop.cancelled() => "the Configurator stops or changes",
                () = sending.responses.wait_for_reserve() => "the host's response_memory is too low",
            };
            tokio::time::sleep(GRACE).await;
            Some(reason)
        };
        let reason = tokio::select! {
            biased;
            response = request => return response,
            Some(()) = handover => "the object moves to another host",
            Some(reason) = in_the_way => reason,
            never = self.slow_servers.count_if_slow(operation, sending.turns, sending.run) => match never {},
        };
        let message = format!("{operation}: the host has stopped waiting, because {reason}");
        Err(Fault::new(FaultKind::HttpUnavailable, message))
    }

    /// Publishes the Event about a write that is sent again on purpose. `rest` continues a sentence about the request.
    pub(crate) fn report_repetition(
        &self,
        step: &PlannedStep,
        run: &Run,
        redactor: &Redactor,
        rest: &str,
    ) {
        let Some(publisher) = &self.publisher else {
            return;
        };
        for member in owners(step, run) {
            let subject = Subject::watched(run.configurator(), &member.key, &member.uid);
            let event = HostEvent::normal(
                subject,
                "WriteRepeated",
                String::new(),
                sentence(step, rest),
            );
            publisher.emit(redactor.pass(event).map(HostEvent::distinct));
        }
    }

    /// Adds what an HTTP request has shown to the findings of its plan.
    pub(super) async fn review(
        &self,
        step: &PlannedStep,
        (operation, scope): (&AuthorizedOperation, &Scope),
        (response, refusal): (&Result<SinkResponse, Fault>, Option<&Fault>),
        sending: SendContext<'_>,
    ) {
        let (run, name, facts) = (sending.run, &step.request.name, scope.exchange.facts());
        sending.findings.lock().is_redacted |= facts.is_redacted;
        let result = response
            .as_ref()
            .map(|response| response.http_response.as_ref());
        if sending.renewals.is_some_and(Renewals::awaits_successes)
            && let Ok(Some(response)) = result
        {
            let method = match &step.request.operation {
                Operation::Http(request) => &*request.method,
                _ => "",
            };
            if Verdict::of(method, response.status) == Verdict::Succeeded {
                sending.findings.lock().succeeded.insert(name.clone());
            } else if response.status >= 500 {
                sending.findings.lock().failed.insert(name.clone());
            }
        }
        if let Some((_, repetition)) = Repetition::of_http_write(step)
            && effect::is_lost(result, facts.has_left)
        {
            sending.findings.lock().lost.insert(name.clone());
            // A machine reports the unknown outcome of a step with `once`.
            if repetition != Repetition::Keyed && !run.has_sent_once() {
                let hint = run.kept_post().map(|post| {
                    format!("; a retry keeps the answer of the POST {post:?}, so mark it with `writes=False` if it only reads")
                });
                let rest = format!(
                    "has no definite response, and may have taken effect{}",
                    hint.unwrap_or_default()
                );
                self.warn_about_outcome(step, run, sending.redactor, &rest);
            }
        }
        if let (Some(fault), Chain::Deletion) = (response.as_ref().err().or(refusal), run.chain()) {
            self.review_cleanup(step, operation, fault, sending).await;
        }
        let configurator = run.configurator();
        if let (Some(endpoints), Some(member), Chain::Phases) =
            (&self.endpoints, owner(step, run), run.chain())
            && (configurator.deletion.is_handled() || configurator.sets.is_some())
        {
            (endpoints.remember(operation, scope, configurator.scope_of(&member.key))).await;
        }
    }

    /// Publishes the Event about a write that may have happened. `rest` continues a sentence about the request.
    pub(crate) fn warn_about_outcome(
        &self,
        step: &PlannedStep,
        run: &Run,
        redactor: &Redactor,
        rest: &str,
    ) {
        for member in owners(step, run) {
            self.warn_about_object(run, member, redactor, sentence(step, rest));
        }
    }

    /// Publishes the Event that an outside server may not agree with this object.
    pub(crate) fn warn_about_object(
        &self,
        run: &Run,
        member: &RunMember,
        redactor: &Redactor,
        message: String,
    ) {
        if let Some(publisher) = &self.publisher {
            let subject = Subject::watched(run.configurator(), &member.key, &member.uid);
            let event = HostEvent::warning(subject, "OutcomeUnknown", message);
            publisher.emit(redactor.pass(event).map(HostEvent::distinct));
        }
    }

    /// Gives up a failed request of a cleanup if its server goes with the object's namespace. Reports any other that holds up a namespace.
    async fn review_cleanup(
        &self,
        step: &PlannedStep,
        operation: &AuthorizedOperation,
        fault: &Fault,
        sending: SendContext<'_>,
    ) {
        let (Some(endpoints), Some(member)) = (&self.endpoints, owner(step, sending.run)) else {
            return;
        };
        let configurator = sending.run.configurator();
        let namespace = configurator.scope_of(&member.key);
        if namespace.is_empty() {
            return;
        }
        let Ok(Some(uid)) = endpoints.ending_namespace(namespace).await else {
            return;
        };
        let kind = &configurator.watch.kind;
        let (reason, message) = match operation.is_inside(namespace) {
            true => {
                sending
                    .findings
                    .lock()
                    .skipped
                    .insert(step.request.name.clone());
                let message = format!(
                    "{} skipped the cleanup of the {kind} {}, because its server goes with the namespace: {}",
                    configurator.key, member.key, fault.message
                );
                (CLEANUP_SKIPPED, message)
            }
            false => (
                CLEANUP_WAITS,
                cleanup_waits(&configurator.key, (kind, &member.key), &fault.message),
            ),
        };
        tracing::warn!(target: "configurator_host::executor::outside", configurator = %configurator.key, object = %member.key, "a cleanup has failed in a namespace that is being deleted");
        if let Some(publisher) = &self.publisher {
            let event = HostEvent::warning(Subject::namespace(namespace, uid), reason, message);
            publisher.emit(sending.redactor.pass(event).map(HostEvent::distinct));
        }
    }
}
