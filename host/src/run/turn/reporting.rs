//! Reports the progress of a machine at the end of a turn.

use configurator_core::plan::Failure;
use configurator_core::run::{RunEnd, RunStart};

use super::MachineMemory;
use super::failures::end_by_failure;
use crate::run::driver::RunContext;
use crate::run::progress::Progress;
use crate::shards::Permit;
use crate::telemetry::redaction::Redacted;

/// Returns the end of the turn, which becomes a failure if the host cannot write the conditions.
pub(super) async fn report(
    context: &RunContext,
    start: &RunStart,
    memory: Option<&MachineMemory>,
    permit: Option<&Permit>,
    mut end: RunEnd,
) -> RunEnd {
    let (Some(member), Some(machine)) = (start.members.first(), &context.machine) else {
        return end;
    };
    if let Some(memory) = memory {
        context.record_position(&member.uid, &memory.state);
    }
    let progress_after = |end: &RunEnd| {
        Progress::of(
            end,
            start.attempts.failures.saturating_add(1),
            context,
            &member.uid,
        )
    };
    let progress = match (progress_after(&end), memory) {
        (Progress::Ready, Some(memory)) => {
            Progress::of_machine(&machine.store.machine(), &memory.state)
        }
        (progress, _) => progress,
    };
    let mut progress = Redacted::outside_run(progress.with_set(context, &member.uid));
    if start.configurator.status_conditions {
        if let Some(permit) = permit {
            permit.ready(None).await;
        }
        let written =
            Box::pin(context.report_status(&start.configurator, member, None, Some(&progress)))
                .await;
        if let (Err(fault), None) = (written, end.failure()) {
            end = end_by_failure(start, Failure::of_request("status", fault));
            progress = Redacted::outside_run(progress_after(&end));
        }
    }
    context.record_progress(&start.configurator, member, &progress);
    end
}
