//! The outcome of a run.

use std::time::Duration;

use super::RunMember;
use crate::plan::Failure;
use crate::request::ObjectRef;
use crate::result::ResultEntry;
use crate::retry::Attempts;
use crate::time::Timestamp;

/// The reason why a run is paused.
#[derive(Debug, Clone, PartialEq)]
pub enum Pause {
    /// The run's requests failed with a retryable error. The run retries after a delay.
    Resend {
        /// The delay.
        after: Duration,
        /// The failure.
        failure: Failure,
        /// The unsuccessful attempts, including this one.
        attempts: Attempts,
    },
    /// A server temporarily refused a request or did not respond. The run waits for a delay, and for as long as the server is unavailable.
    Park {
        /// The delay.
        after: Duration,
        /// The failure.
        failure: Failure,
        /// The unsuccessful attempts, including this one.
        attempts: Attempts,
    },
    /// Members of the run's set are not ready. The run resumes when a member changes, or after the delay at the latest.
    Members {
        /// The delay. If `None`, the run waits until a member changes.
        after: Option<Duration>,
    },
    /// Requests of a graph wait for objects that are not ready. The host reads the objects again after a delay.
    Unready {
        /// The delay.
        after: Duration,
        /// A message that names the first request that others wait for, and explains why its object is not ready.
        reason: String,
    },
}

/// The outcome of one attempt to reconcile or delete the members of an object's set.
#[derive(Debug, Clone, PartialEq)]
pub enum SetOutcome {
    /// All members are ready, and the host has pruned all members without an entry. For a deleted object, the host has deleted all members.
    /// The next handler receives these results.
    Ready(Vec<(String, ResultEntry)>),
    /// Members are not ready.
    Waiting {
        /// The time at which to check again even if no member has changed.
        wake_at: Option<Timestamp>,
    },
    /// No further progress is possible without a change.
    Failed(Failure),
    /// The host could not act on the set, for example because it is invalid. The statuses and Events that came with it have no effect.
    Refused(Failure),
}

/// The final result of a run, for the objects that are still in it.
#[derive(Debug, Clone, PartialEq)]
pub enum Finish {
    /// Every phase succeeded.
    Succeeded,
    /// The machine is idle until the delay has passed, the object changes, or the machine receives new input.
    Idle {
        /// The delay. If `None`, the machine is idle until the next event.
        after: Option<Duration>,
    },
    /// Restart at the root phase with the newest objects, after a delay.
    Restart {
        /// The delay.
        after: Duration,
        /// The failure.
        failure: Failure,
        /// The unsuccessful attempts, including this one.
        attempts: Attempts,
    },
    /// The run failed permanently. The host stops retrying until the next change or resync of the object.
    Failed {
        /// The failure.
        failure: Failure,
        /// The number of failed attempts, including this one.
        failures: u32,
    },
    /// A batch failed as a whole. Retry each half separately, without a delay.
    Split {
        /// The failure.
        failure: Failure,
    },
}

/// The final result of a run, or the reason for its pause.
#[derive(Debug, Clone, PartialEq)]
pub enum RunEnd {
    /// The run has finished.
    Finished(Finish),
    /// The run is paused and will resume.
    Paused(Pause),
}

impl RunEnd {
    /// Returns the failure that ended the attempt, if any.
    #[must_use]
    pub const fn failure(&self) -> Option<&Failure> {
        match self {
            Self::Finished(
                Finish::Restart { failure, .. }
                | Finish::Failed { failure, .. }
                | Finish::Split { failure },
            )
            | Self::Paused(Pause::Resend { failure, .. } | Pause::Park { failure, .. }) => {
                Some(failure)
            }
            Self::Finished(Finish::Succeeded | Finish::Idle { .. })
            | Self::Paused(Pause::Members { .. } | Pause::Unready { .. }) => None,
        }
    }

    /// Returns whether all handlers and their requests have succeeded. The run may still wait for the members of its set.
    #[must_use]
    pub const fn has_done_its_work(&self, has_phases_left: bool) -> bool {
        match self {
            Self::Finished(Finish::Succeeded | Finish::Idle { .. }) => true,
            Self::Paused(Pause::Members { .. }) => !has_phases_left,
            Self::Finished(_) | Self::Paused(_) => false,
        }
    }

    /// Returns the label used in metrics and logs.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Finished(Finish::Succeeded) => "succeeded",
            Self::Finished(Finish::Idle { .. }) => "idle",
            Self::Finished(Finish::Restart { .. }) => "restart",
            Self::Finished(Finish::Failed { .. }) => "failed",
            Self::Finished(Finish::Split { .. }) => "split",
            Self::Paused(Pause::Resend { .. }) => "resend",
            Self::Paused(Pause::Park { .. }) => "parked",
            Self::Paused(Pause::Members { .. } | Pause::Unready { .. }) => "waiting",
        }
    }
}

/// An object that left its batch because the host attributed a failure to it.
#[derive(Debug, Clone, PartialEq)]
pub struct DepartedMember {
    /// The object.
    pub member: RunMember,
    /// The failure.
    pub failure: Failure,
}

/// The outcome of a run, or of one turn of a machine. A turn lasts until the machine has to wait or is done. `R` is the state needed to
/// resume it.
#[derive(Debug)]
pub struct RunOutcome<R> {
    /// The final result or the reason for the pause, for the objects that stayed in the run.
    pub end: RunEnd,
    /// The state needed to resume the run after a pause.
    pub run: R,
    /// The objects that stayed in the run.
    pub members: Vec<RunMember>,
    /// The objects that left the run, each with its failure.
    pub departed: Vec<DepartedMember>,
    /// The resource versions that the host's own writes gave to the objects of the run.
    pub own_writes: Vec<(ObjectRef, u64)>,
    /// True if the run changed anything on any server.
    pub has_written: bool,
    /// True if a `bootstrapDep` request of the run has not succeeded.
    pub holds_readiness: bool,
    /// The time at which a pipeline wants the objects to run again.
    pub requeue_at: Option<Timestamp>,
    /// The delay that a handler has asked for before its next run. It is zero for a machine in an active phase.
    pub goes_on_after: Option<Duration>,
    /// True if the run has not reached the last phase of its chain.
    pub has_phases_left: bool,
}

impl<R> RunOutcome<R> {
    /// Creates the outcome of a run of these objects that has written nothing.
    #[must_use]
    pub const fn new(end: RunEnd, run: R, members: Vec<RunMember>) -> Self {
        Self {
            end,
            run,
            members,
            departed: Vec::new(),
            own_writes: Vec::new(),
            has_written: false,
            holds_readiness: false,
            requeue_at: None,
            goes_on_after: None,
            has_phases_left: false,
        }
    }

    /// See [`RunEnd::has_done_its_work`].
    #[must_use]
    pub const fn has_done_its_work(&self) -> bool {
        self.end.has_done_its_work(self.has_phases_left)
    }

    /// Maps the resume state, and keeps the rest of the outcome.
    pub fn map<S>(self, change: impl FnOnce(R) -> S) -> RunOutcome<S> {
        RunOutcome {
            end: self.end,
            run: change(self.run),
            members: self.members,
            departed: self.departed,
            own_writes: self.own_writes,
            has_written: self.has_written,
            holds_readiness: self.holds_readiness,
            requeue_at: self.requeue_at,
            goes_on_after: self.goes_on_after,
            has_phases_left: self.has_phases_left,
        }
    }
}
