//! Decides how a turn ends after a failure.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::Failure;
use configurator_core::retry::{self, Decision, Tries, Verdict};
use configurator_core::run::{Finish, Pause, Run, RunEnd, RunStart, host_failure};

use super::{MachineRun, TurnEnd};

/// Returns how a turn ends after a fault in one of the host's own operations.
pub(super) fn end_by(start: &RunStart, fault: Fault) -> RunEnd {
    let reaction = fault.kind.reaction();
    end_by_failure(start, host_failure(fault, reaction))
}

pub(super) fn end_by_failure(start: &RunStart, failure: Failure) -> RunEnd {
    let policy = &start.configurator.retry;
    let Verdict {
        decision,
        failure,
        tries,
    } = retry::decide(failure, start.tries, policy, start.jitter());
    match decision {
        Decision::Park { after } => RunEnd::Paused(Pause::Park {
            after,
            failure,
            tries,
        }),
        Decision::Fail => RunEnd::Finished(Finish::Failed {
            failure,
            failures: tries.failures,
        }),
        Decision::Resend { after } | Decision::Restart { after } => {
            RunEnd::Finished(Finish::Restart {
                after,
                failure,
                tries,
            })
        }
    }
}

/// Returns the failure for an untrusted state. The machine does not run until a user restarts it.
pub(super) fn untrusted(start: &RunStart, why: &str) -> Finish {
    let message = format!(
        "the stored state is not trusted, so the machine stops: {why}. A Command with verb Restart starts again at the initial phase"
    );
    Finish::Failed {
        failure: host_failure(
            Fault::new(FaultKind::ResourceGeneric, message),
            Reaction::Fail,
        ),
        failures: start.tries.failures.saturating_add(1),
    }
}

impl MachineRun {
    /// Returns how the turn ends after a fault in one of the host's own operations.
    pub(super) fn end_by(&self, fault: Fault) -> TurnEnd {
        TurnEnd::Ended(end_by(&self.start, fault))
    }

    /// Ends the turn until a temporarily refused entry can be retried.
    pub(super) fn end_by_refusal(
        &self,
        entry: &Run,
        failure: &Failure,
        after: Duration,
    ) -> TurnEnd {
        let tries = Tries {
            refusals: entry.tries().refusals,
            ..self.start.tries
        };
        TurnEnd::Ended(RunEnd::Paused(Pause::Park {
            after,
            failure: failure.clone(),
            tries,
        }))
    }
}
