//! Keeps a request of `pre-terminate` from taking effect twice, by the [rule for effects](configurator_core::effect).

use configurator_core::desired::marks::SKIP_PRE_TERMINATE;
use configurator_core::effect::{Findings, Repetition};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::plan::{Failure, Plan};
use configurator_core::result::RequestResult;

use super::PreTerminator;
use crate::sets::live::LiveSet;

impl PreTerminator<'_> {
    /// Stores that the requests which must not be repeated are about to leave. Returns a failure instead if one of them may have taken
    /// effect, and no person has asked for a retry since.
    pub(super) async fn guard(
        &self,
        set: &mut LiveSet,
        plan: &Plan,
    ) -> Result<Option<Failure>, Fault> {
        let steps = plan.steps.iter();
        let guarded = steps.filter(|step| Repetition::of_step(step) == Some(Repetition::Never));
        let guarded = Vec::from_iter(guarded.map(|step| &step.request));
        let unanswered = &mut set.stored.notes.unanswered;
        let held = guarded.iter().find(|request| {
            let left_at = unanswered.get(&request.name).copied();
            left_at.is_some() && self.sets.retried_at() <= left_at
        });
        if let Some(request) = held {
            let message = format!(
                "{}: the request may have taken effect, so the members stay; check that, then run `configurator retry` to send it again, or annotate the owner with {SKIP_PRE_TERMINATE}=true",
                request.operation
            );
            let fault = Fault::new(FaultKind::OutcomeUnknown, message);
            return Ok(Some(Failure::of_request(&request.name, fault)));
        }
        if !guarded.is_empty() {
            unanswered.extend(guarded.iter().map(|it| (it.name.clone(), self.clock.now())));
            set.stored.has_new_safeguards = true;
            self.storage.save(set).await?;
        }
        Ok(None)
    }
}

/// Forgets the requests whose outcome is known. The next save stores that.
pub(super) fn settle(set: &mut LiveSet, results: &[RequestResult], findings: &Findings) {
    for RequestResult {
        request_name: name,
        error,
        ..
    } in results
    {
        let is_open = findings.lost.contains(name)
            || (error.as_ref()).is_some_and(|fault| fault.kind == FaultKind::OutcomeUnknown);
        if !is_open && set.stored.notes.unanswered.remove(name).is_some() {
            set.stored.has_new_safeguards = true;
        }
    }
}
