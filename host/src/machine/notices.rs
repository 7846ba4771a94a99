//! Converts a machine's notices into Events on its object.

use configurator_core::configurator::Configurator;
use configurator_core::machine::action::MachineNotice;
use configurator_core::machine::tree::RecoverFrom;
use configurator_core::run::RunMember;

use crate::telemetry::events::{HostEvent, Subject};

/// Returns the Event for a notice, or `None` for a routine notice, such as the start of a step.
pub(crate) fn event_of(
    configurator: &Configurator,
    member: &RunMember,
    notice: &MachineNotice,
) -> Option<HostEvent> {
    let (is_warning, reason, message) = describe(notice)?;
    Some(HostEvent {
        subject: Subject::watched(configurator, &member.key, &member.uid),
        is_warning,
        reason: reason.to_owned(),
        action: topic_of(notice).to_owned(),
        message,
    })
}

/// Returns the phase, flow, step or Command that the notice is about.
fn topic_of(notice: &MachineNotice) -> &str {
    match notice {
        MachineNotice::PhaseEntered { to: phase, .. }
        | MachineNotice::UnknownPhase { phase }
        | MachineNotice::PhaseLoop { phase } => phase,
        MachineNotice::FlowStarted { flow }
        | MachineNotice::FlowCompleted { flow }
        | MachineNotice::FlowFailed { flow, .. }
        | MachineNotice::FlowResumed { flow, .. }
        | MachineNotice::FlowRefused { flow, .. } => flow,
        MachineNotice::StepStarted { path }
        | MachineNotice::StepFailed { path, .. }
        | MachineNotice::StepEnded { path, .. }
        | MachineNotice::ActionNeeded { path, .. }
        | MachineNotice::OutcomeUnknown { path } => path,
        MachineNotice::CommandDone { uid } | MachineNotice::CommandRefused { uid, .. } => uid,
    }
}

fn describe(notice: &MachineNotice) -> Option<(bool, &'static str, String)> {
    Some(match notice {
        MachineNotice::PhaseEntered { from, to } if from.is_empty() => {
            (false, "PhaseEntered", format!("the object starts in {to}"))
        }
        MachineNotice::PhaseEntered { from, to } => {
            (false, "PhaseEntered", format!("{from} → {to}"))
        }
        MachineNotice::FlowStarted { flow } => {
            (false, "FlowStarted", format!("the flow {flow} has started"))
        }
        MachineNotice::FlowCompleted { flow } => {
            (false, "FlowCompleted", format!("the flow {flow} is done"))
        }
        MachineNotice::FlowFailed { flow, message } => {
            let message = format!("the flow {flow} was aborted: {message}");
            (true, "FlowFailed", message)
        }
        MachineNotice::FlowResumed { flow, from } => {
            let resume_point = match from {
                RecoverFrom::FailedStep => "the step that failed",
                RecoverFrom::FirstStep => "its first step",
            };
            (
                false,
                "FlowResumed",
                format!("the flow {flow} resumes at {resume_point}"),
            )
        }
        MachineNotice::FlowRefused { flow, unfinished } => {
            let message = format!(
                "the flow {flow} cannot start: the flow of the phase {unfinished} has not finished"
            );
            (true, "FlowRefused", message)
        }
        MachineNotice::StepFailed {
            path,
            error,
            failures,
        } => {
            let message = format!("{path} failed ({failures} in a row); the host retries: {error}");
            (true, "StepFailed", message)
        }
        MachineNotice::StepEnded {
            path,
            error: Some(error),
            ..
        } => (
            true,
            "StepEnded",
            format!("{path} failed permanently: {error}"),
        ),
        MachineNotice::StepStarted { .. } | MachineNotice::StepEnded { .. } => return None,
        MachineNotice::ActionNeeded {
            path,
            code,
            guidance,
        } => {
            let message = format!("{path} failed with {code}, and a person must act. {guidance}");
            (true, "ActionNeeded", message)
        }
        MachineNotice::OutcomeUnknown { path } => {
            let message = format!(
                "the outcome of the requests of {path} is unknown, and the host may send them only once; \
                 check the server, then skip the step or resume"
            );
            (true, "OutcomeUnknown", message)
        }
        MachineNotice::CommandDone { .. } => return None,
        MachineNotice::CommandRefused { reason, .. } => (
            true,
            "CommandRefused",
            format!("the host refused a Command: {reason}"),
        ),
        MachineNotice::UnknownPhase { phase } => {
            let message = format!(
                "the object is in the phase {phase:?}, which its Configurator does not declare, so the machine stops; \
                 add the phase to spec.machine.phases"
            );
            (true, "UnknownPhase", message)
        }
        MachineNotice::PhaseLoop { phase } => {
            let message = format!(
                "phases without work form a cycle, so the object stays in {phase}; correct their transitions"
            );
            (true, "PhaseLoop", message)
        }
    })
}
