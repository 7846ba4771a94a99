//! The actions that a [machine](crate::machine) asks its caller to execute.

use std::time::Duration;

use super::phase::Phase;
use super::tree::RecoverFrom;
use crate::document::Document;
use crate::handler::{Cause, HandlerState};
use crate::pipeline::HandlerRef;
use crate::time::Timestamp;

/// An action for the caller to execute. The caller must execute actions in the order in which the machine returns them.
#[derive(Debug, Clone, PartialEq)]
pub enum Action {
    /// Drop this entry. The machine no longer waits for its result.
    Abandon {
        /// The token of the entry.
        token: u64,
    },
    /// Store the state. Later actions must not start until this write has succeeded.
    Persist,
    /// Publish this notice.
    Notify(MachineNotice),
    /// Call a handler and execute its requests, then report [`Event::Ended`](super::event::Event::Ended).
    Enter(Box<Entry>),
    /// Evaluate this check of the phase, then report [`Event::Checked`](super::event::Event::Checked).
    Check {
        /// The token that identifies the result.
        token: u64,
        /// The index of the check among the phase's checks.
        index: usize,
    },
}

/// The description of a handler call that the machine requests.
#[derive(Debug, Clone, PartialEq)]
pub struct Entry {
    /// The token that identifies this entry when the caller reports its result.
    pub token: u64,
    /// The role of the handler in the phase.
    pub role: Role,
    /// The path of the entry's node.
    pub path: String,
    /// The value of the visit counter when this phase started. The counter grows whenever a phase starts from its first step, so it
    /// distinguishes visits to the same leaf.
    pub visit: u64,
    /// The handler or the pipeline.
    pub handler: HandlerRef,
    /// The entry number, starting at 1.
    pub entry: u32,
    /// The attempt number within the entry, starting at 1.
    pub attempt: u32,
    /// The reason why the machine enters the handler.
    pub cause: Cause,
    /// The state that the handler's previous entry left.
    pub last: Option<HandlerState>,
    /// The outputs of earlier steps of the same flow, by path within the flow.
    pub outputs: Vec<(String, Document)>,
    /// The arguments that the previous leaf passed on.
    pub args: Vec<(String, Document)>,
    /// The parameters of each node from the root down to the leaf. Later ones override earlier ones.
    pub parameters: Vec<Document>,
    /// True if the caller must report [`Event::Sending`](super::event::Event::Sending) before it sends the entry's requests.
    pub once: bool,
    /// The time at which the entry fails because its own timeout, or that of an ancestor node, expires.
    pub deadline: Option<Timestamp>,
}

/// The role of a handler in a phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// A leaf of the tree, or a [remedy](super::phase::Remedy) that runs in its place.
    Node,
    /// A handler that evaluates a [`Check`](super::phase::Check).
    Check,
    /// The [upkeep](super::phase::Phase::upkeep) handler.
    Upkeep,
}

impl Entry {
    /// Creates the entry for a handler that is outside the phase's tree. The entry carries no state from earlier entries.
    #[must_use]
    pub fn of_phase(
        role: Role,
        token: u64,
        phase: &Phase,
        visit: u64,
        handler: HandlerRef,
    ) -> Self {
        let name = match &handler {
            HandlerRef::Named(name) => name,
            HandlerRef::Pipeline(_) => "pipeline",
        };
        Self {
            token,
            role,
            path: [&phase.name, "/", name].concat(),
            visit,
            handler,
            entry: 1,
            attempt: 1,
            cause: Cause::Entered,
            last: None,
            outputs: Vec::new(),
            args: Vec::new(),
            parameters: phase.parameters.iter().cloned().collect(),
            once: false,
            deadline: None,
        }
    }
}

/// A notification about the progress of a machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MachineNotice {
    /// The object entered a phase.
    PhaseEntered {
        /// The previous phase. Empty for the first phase.
        from: String,
        /// The new phase.
        to: String,
    },
    /// A flow started.
    FlowStarted {
        /// The name of the flow.
        flow: String,
    },
    /// A flow completed.
    FlowCompleted {
        /// The name of the flow.
        flow: String,
    },
    /// A flow failed or was interrupted.
    FlowFailed {
        /// The name of the flow.
        flow: String,
        /// The reason.
        message: String,
    },
    /// A flow resumed.
    FlowResumed {
        /// The name of the flow.
        flow: String,
        /// The point from which the flow resumes.
        from: RecoverFrom,
    },
    /// A flow did not start because another flow is unfinished.
    FlowRefused {
        /// The name of the refused flow.
        flow: String,
        /// The phase of the unfinished flow.
        unfinished: String,
    },
    /// The machine entered a leaf for the first time.
    StepStarted {
        /// The path of the leaf.
        path: String,
    },
    /// A leaf completed, was skipped, or failed permanently.
    StepEnded {
        /// The path of the leaf.
        path: String,
        /// The error, if the leaf failed.
        error: Option<String>,
        /// The time that the leaf took.
        elapsed: Duration,
    },
    /// A leaf failed, and the machine will retry it.
    StepFailed {
        /// The path of the leaf.
        path: String,
        /// The error message.
        error: String,
        /// The number of consecutive failures, including this one.
        failures: u32,
    },
    /// A person must act.
    ActionNeeded {
        /// The path of the leaf.
        path: String,
        /// The error code.
        code: String,
        /// Instructions for the person, in Markdown.
        guidance: String,
    },
    /// The outcome of at-most-once requests is unknown.
    OutcomeUnknown {
        /// The path of the leaf.
        path: String,
    },
    /// The machine refused a Command.
    CommandRefused {
        /// The uid of the Command.
        uid: String,
        /// The reason.
        reason: String,
    },
    /// The machine executed a Command.
    CommandDone {
        /// The uid of the Command.
        uid: String,
    },
    /// The state names a phase that the machine does not have. The machine takes no action.
    UnknownPhase {
        /// The phase.
        phase: String,
    },
    /// Phases without work follow one another in an endless loop.
    PhaseLoop {
        /// The phase in which the machine halted.
        phase: String,
    },
}
