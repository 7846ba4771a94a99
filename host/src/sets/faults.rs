//! Builds the faults and failures of sets.

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::Failure;
use configurator_core::run::SetOutcome;

pub(super) fn invalid(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

pub(super) fn unsupported(message: &str) -> Fault {
    Fault::new(FaultKind::UnsupportedResourceOperation, message)
}

pub(super) fn failed(fault: Fault, reaction: Reaction) -> SetOutcome {
    SetOutcome::Failed(Failure {
        reaction,
        ..Failure::of_request("desired", fault)
    })
}

/// Turns a resend into a restart, because the host retries a failed set operation from the first phase.
pub(super) fn restart_instead_of_resend(failure: Failure) -> Failure {
    match failure.reaction {
        Reaction::Resend => Failure {
            reaction: Reaction::Restart,
            ..failure
        },
        _ => failure,
    }
}
