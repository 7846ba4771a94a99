//! The events that drive a [machine](crate::machine).

use std::time::Duration;

use super::command::Command;
use super::state::{NodeError, ObservedVersion};
use crate::document::Document;
use crate::handler::{Outcome, Progress};

/// An input to a machine.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    /// The host observed the object.
    Observed {
        /// True if the object's content changed.
        is_changed: bool,
        /// True if the object is marked as canceled.
        is_canceled: bool,
    },
    /// The object is being deleted.
    Deleted,
    /// The process that executed the actions has stopped, and all work in progress is lost.
    Recovered,
    /// An entry is about to send its at-most-once requests.
    Sending {
        /// The token of the [`Entry`](super::action::Entry).
        token: u64,
    },
    /// An entry has ended.
    Ended {
        /// The token of the [`Entry`](super::action::Entry).
        token: u64,
        /// The result of the entry.
        end: EntryResult,
    },
    /// The host dropped an entry that was waiting for objects, because the object or the module changed after the entry
    /// started. The machine enters the handler again. An entry that has already sent at-most-once requests continues.
    Superseded {
        /// The token of the [`Entry`](super::action::Entry).
        token: u64,
    },
    /// The host evaluated a [`Check`](super::phase::Check).
    Checked {
        /// The token of the [`Action::Check`](super::action::Action::Check).
        token: u64,
        /// True if the check passed.
        passed: bool,
    },
    /// Time has passed.
    Tick,
    /// An object that a leaf waits for now has this version. The machine does not wake a leaf that has already seen this version.
    Changed(ObservedVersion),
    /// The host received a Command.
    Command(Command),
}

/// The result of an entry.
#[derive(Debug, Clone, PartialEq)]
pub enum EntryResult {
    /// The handler returned an output, and its requests succeeded.
    Output(Box<LeafOutput>),
    /// The handler or one of its requests failed.
    Failed(LeafFailure),
}

/// The output of a handler, apart from its requests.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LeafOutput {
    /// The outcome of the call.
    pub outcome: Outcome,
    /// The phase to move to, overriding the declared transitions.
    pub next: Option<String>,
    /// The handler's private data.
    pub data: Option<Document>,
    /// The progress of the leaf.
    pub progress: Option<Progress>,
    /// The output for later steps of the flow.
    pub output: Option<Document>,
    /// Details to display to a person.
    pub details: Option<Document>,
    /// The arguments for the next leaf.
    pub args: Vec<(String, Document)>,
}

/// The failure of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeafFailure {
    /// The error.
    pub error: NodeError,
    /// True if another attempt cannot succeed.
    pub is_fatal: bool,
    /// True if the outcome of at-most-once requests is unknown.
    pub is_unknown: bool,
    /// The requested delay before the next attempt.
    pub retry_after: Option<Duration>,
}
