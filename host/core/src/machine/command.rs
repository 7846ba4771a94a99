//! The Commands that a person or another controller can send to a [machine](crate::machine).

use std::fmt;

use super::tree::RecoverFrom;
use crate::handler::Signal;

/// A Command. It takes effect once, even if the machine receives it several times.
#[derive(Debug, Clone, PartialEq)]
pub struct Command {
    /// The unique identifier of the Command.
    pub uid: String,
    /// The user who made the request.
    pub requester: Requester,
    /// The requested operation.
    pub verb: Verb,
}

/// The user who made a request. `Display` prints the name, and appends `(unverified)` unless the API server checked the name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requester {
    /// The name of the user.
    pub name: String,
    /// True if an admission policy verified that the user has this name and is allowed to make the request.
    pub is_verified: bool,
}

impl fmt::Display for Requester {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let note = if self.is_verified {
            ""
        } else {
            " (unverified)"
        };
        write!(f, "{}{note}", self.name)
    }
}

/// The signal that an approval sends.
pub const APPROVED: &str = "approved";

/// The operation that a Command requests.
#[derive(Debug, Clone, PartialEq)]
pub enum Verb {
    /// Wakes the leaves that wait for the signal [`APPROVED`], and passes them the requester. The machine refuses the Command if no leaf
    /// waits for the signal, so that an approval never counts for a later step.
    Approve,
    /// Interrupts the phase and moves to its `on_error` phase.
    Cancel,
    /// Resumes the phase that was interrupted or has failed.
    Resume(Option<RecoverFrom>),
    /// Restarts the phase that was interrupted, has failed, or is in progress. In a terminal phase, or without a state, starts the initial
    /// phase.
    Restart,
    /// Wakes the leaves that wait for this signal. If no leaf waits, keeps the signal for a later wait.
    Signal(Signal),
    /// Marks a node as done. Its phase must be in progress, interrupted, or failed.
    Skip {
        /// The path of the node, such as `InFlight/attach/bind-eips`.
        node: String,
        /// The reason for skipping the node.
        reason: String,
    },
}
