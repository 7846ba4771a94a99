//! The state that a [machine](crate::machine) keeps for an object between events.

use std::collections::BTreeMap;

pub use node::{NodeError, NodeState};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::document::Document;
use crate::handler::{Cause, Progress, Signal};
use crate::request::ObjectKey;
use crate::time::Timestamp;

mod node;
mod sent;

/// The maximum number of flow executions in the history.
pub(crate) const MAX_HISTORY: usize = 10;
/// The maximum number of signals kept for later waits. The machine drops the oldest signal first.
pub(crate) const MAX_SIGNALS: usize = 32;
/// The maximum number of Commands that the machine remembers, so that each takes effect only once.
pub const MAX_COMMANDS: usize = 64;

/// The state of one object's machine. The default is the state of an object that the host has never observed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct State {
    /// The current phase. Empty before the first phase.
    #[serde(skip)]
    pub phase: String,
    /// The state of each phase's tree, by phase name. The state of a finished phase remains until the object enters the phase again.
    #[serde(skip)]
    pub nodes: BTreeMap<String, NodeState>,
    /// The phase that was interrupted or has failed, and can resume.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<String>,
    /// The phase to enter after the [`unfinished`](Self::unfinished) phase completes.
    #[serde(rename = "then", skip_serializing_if = "Option::is_none")]
    pub after_unfinished: Option<String>,
    /// True if the phase has ended and no phase follows.
    #[serde(skip_serializing_if = "is_default")]
    pub is_halted: bool,
    /// The reason for interrupting the phase. It is set while requests that the host cannot cancel are in flight, or failure hooks run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interrupt: Option<String>,
    /// The next phase that a handler named. It is set while requests that the host cannot cancel are still in flight.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// True if the machine has seen the object's cancellation mark.
    #[serde(rename = "isMarked", skip_serializing_if = "is_default")]
    pub has_seen_cancellation: bool,
    /// The arguments that the last leaf of the previous phase passed on.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<(String, Document)>,
    /// The signals that no leaf has waited for yet, newest last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub signals: Vec<Signal>,
    /// The uids of the Commands that the machine has processed, newest last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<String>,
    /// The finished executions of flows, newest last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub history: Vec<Execution>,
    /// The token and index of the check in progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checking: Option<(u64, usize)>,
    /// The object status that handlers have reported. The engine only stores it for the caller that executes its actions.
    #[serde(skip_serializing_if = "Value::is_null")]
    pub status: Value,
    /// The number of times that a phase has started from its first step.
    pub visit: u64,
    /// The next token.
    pub token: u64,
}

/// The state that is specific to a leaf.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct LeafState {
    /// The execution status of the leaf.
    #[serde(rename = "turn", skip_serializing_if = "is_default")]
    pub status: LeafStatus,
    /// The number of the entry in progress, or else of the next entry. Starts at 1, and is 0 before the first entry.
    #[serde(skip_serializing_if = "is_default")]
    pub entry: u32,
    /// The number of consecutive failures.
    #[serde(skip_serializing_if = "is_default")]
    pub failures: u32,
    /// The handler's private data.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    pub data: Option<Document>,
    /// The progress of the leaf.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,
    /// The output for later steps of the flow.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    pub output: Option<Document>,
    /// Details to display to a person.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    pub details: Option<Document>,
    /// The arguments for the next leaf.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<(String, Document)>,
    /// The remedy in progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remedy: Option<RemedyState>,
    /// The number of remedy runs, by error code.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub remedies: BTreeMap<String, u32>,
    /// The signal that woke the leaf. The leaf keeps it until an entry that received it ends without a failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signal: Option<Signal>,
    /// The last seen version of each object that the leaf has waited for. An unchanged object does not wake the leaf again.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<ObservedVersion>,
    /// True if the outcome of the leaf's requests is unknown.
    #[serde(skip_serializing_if = "is_default")]
    pub is_unknown: bool,
}

/// An object and the version that the host observed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ObservedVersion {
    /// The object.
    pub object: ObjectKey,
    /// The `resourceVersion` of the object. Empty if the object did not exist.
    pub version: String,
}

impl ObservedVersion {
    /// Adds this version to `known`, replacing any earlier version of the same object.
    pub fn replace_in(self, known: &mut Vec<Self>) {
        known.retain(|before| before.object != self.object);
        known.push(self);
    }
}

/// The state of a remedy. A remedy is a handler that runs in place of a failed leaf and has its own private data.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct RemedyState {
    /// The code of the error that the remedy handles. A remedy is a handler that runs after the leaf fails.
    pub code: String,
    /// The number of times that the machine entered the remedy again.
    #[serde(skip_serializing_if = "is_default")]
    pub again: u32,
    /// The remedy's private data.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    pub data: Option<Document>,
}

/// The execution status of a leaf.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(
    rename_all = "camelCase",
    rename_all_fields = "camelCase",
    deny_unknown_fields
)]
pub enum LeafStatus {
    /// The leaf has not started, has finished, or was canceled.
    #[default]
    Idle,
    /// The machine may enter the leaf now.
    Ready(Cause),
    /// An entry is in progress.
    Running {
        /// The token that identifies the entry.
        token: u64,
        /// True if the entry has sent at-most-once requests.
        #[serde(default, skip_serializing_if = "is_default")]
        is_sent: bool,
    },
    /// The machine enters the leaf at the given time, or earlier if the object changes.
    Due {
        /// The time at which the leaf is due.
        at: Timestamp,
        /// The reason for entering the leaf.
        cause: Cause,
    },
    /// The machine enters the leaf as soon as one of these conditions occurs. Without any condition, it enters the leaf when the object
    /// changes.
    Waiting {
        /// The time at which the wait ends.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        until: Option<Timestamp>,
        /// The names of the signals that end the wait.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        signals: Vec<String>,
        /// The objects whose changes end the wait.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        objects: Vec<ObjectKey>,
    },
}

/// A finished execution of a flow.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Execution {
    /// The flow's name.
    pub flow: String,
    /// The phase in which the flow ran.
    pub phase: String,
    /// The start time.
    pub started: Timestamp,
    /// The end time.
    pub ended: Timestamp,
    /// The reason why the flow failed or was interrupted, or `None` if it completed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The result of each step, in order, with its path within the flow.
    pub steps: Vec<StepRecord>,
}

/// The result of a step.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct StepRecord {
    /// The path of the step within the flow.
    pub path: String,
    /// The time at which the machine first entered the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started: Option<Timestamp>,
    /// The time at which the step finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<Timestamp>,
    /// The number of entries of the step.
    #[serde(default, skip_serializing_if = "is_default")]
    pub entries: u32,
    /// The error, if the step failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// True if a Command skipped the step.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_skipped: bool,
    /// The output for later steps.
    #[serde(
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    pub output: Option<Document>,
}

/// Appends an item, and drops the oldest one if the list already has `max_len` items.
pub(super) fn push_bounded<T>(items: &mut Vec<T>, item: T, max_len: usize) {
    if items.len() >= max_len {
        items.remove(0);
    }
    items.push(item);
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Deserializes a field to `Some` whenever the field is present, even if its value is `null`.
fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Document>, D::Error> {
    Document::deserialize(deserializer).map(Some)
}

impl State {
    /// Returns the state of the current phase's tree.
    #[must_use]
    pub fn root(&self) -> Option<&NodeState> {
        self.nodes.get(&self.phase)
    }

    /// Returns the node at this path, such as `InFlight/attach/bind-eips`.
    #[must_use]
    pub fn node(&self, path: &str) -> Option<&NodeState> {
        let mut names = path.split('/');
        let mut state = self.nodes.get(names.next()?)?;
        for name in names {
            state = state.children.get(name)?;
        }
        Some(state)
    }

    /// Like [`node`](Self::node), but searches `nodes` and returns a mutable reference.
    pub(super) fn node_mut<'a>(
        nodes: &'a mut BTreeMap<String, NodeState>,
        path: &str,
    ) -> Option<&'a mut NodeState> {
        let mut names = path.split('/');
        let mut state = nodes.get_mut(names.next()?)?;
        for name in names {
            state = state.children.get_mut(name)?;
        }
        Some(state)
    }
}

impl LeafState {
    /// Returns the version of this object that the leaf last saw. An empty version means that the object did not exist.
    #[must_use]
    pub fn seen(&self, key: &ObjectKey) -> Option<&str> {
        let seen = self.seen.iter().find(|seen| seen.object == *key);
        seen.map(|seen| seen.version.as_str())
    }
}
