//! Decides how a turn ends after a failure.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::Failure;
use configurator_core::retry::{self, Attempts, Decision, RetryVerdict};
use configurator_core::run::{Finish, Pause, Run, RunEnd, RunStart, host_failure};

use super::{MachineRun, TurnEnd};

/// Returns how a turn ends after a fault in one of the host's own operations.
pub(super) fn end_by_fault(start: &RunStart, fault: Fault) -> RunEnd {
    let reaction = fault.kind.reaction();
    end_by_failure(start, host_failure(fault, reaction))
}

pub(super) fn end_by_failure(start: &RunStart, failure: Failure) -> RunEnd {
    let policy = &start.configurator.retry;
    let RetryVerdict {
        decision,
        failure,
        attempts,
    } = retry::decide(failure, start.attempts, policy, start.jitter());
    match decision {
        Decision::Park { after } => RunEnd::Paused(Pause::Park {
            after,
            failure,
            attempts,
        }),
        Decision::Fail => RunEnd::Finished(Finish::Failed {
            failure,
            failures: attempts.failures,
        }),
        Decision::Resend { after } | Decision::Restart { after } => {
            RunEnd::Finished(Finish::Restart {
                after,
                failure,
                attempts,
            })
        }
    }
}

/// Returns the failure for an untrusted state. The machine does not run until a user restarts it.
pub(super) fn untrusted_failure(start: &RunStart, reason: &str) -> Finish {
    let message = format!(
        "the stored state is not trusted, so the machine stops: {reason}. A Command with verb Restart starts again at the initial phase"
    );
    Finish::Failed {
        failure: host_failure(
            Fault::new(FaultKind::ResourceGeneric, message),
            Reaction::Fail,
        ),
        failures: start.attempts.failures.saturating_add(1),
    }
}

impl MachineRun {
    /// Returns how the turn ends after a fault in one of the host's own operations.
    pub(super) fn end_by_fault(&self, fault: Fault) -> TurnEnd {
        TurnEnd::Ended(end_by_fault(&self.start, fault))
    }

    /// Ends the turn until the host can retry a handler invocation whose request a server temporarily refused.
    pub(super) fn end_by_refusal(
        &self,
        entry: &Run,
        failure: &Failure,
        after: Duration,
    ) -> TurnEnd {
        let attempts = Attempts {
            refusals: entry.attempts().refusals,
            ..self.start.attempts
        };
        TurnEnd::Ended(RunEnd::Paused(Pause::Park {
            after,
            failure: failure.clone(),
            attempts,
        }))
    }
}
