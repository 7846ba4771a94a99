//! The state that a machine keeps for an object between events.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::tree::{Node, NodeKind};
use crate::document::Document;
use crate::handler::{Cause, HandlerError, HandlerState, Progress, Signal};
use crate::request::ObjectKey;
use crate::time::Timestamp;

/// The maximum number of flow executions in the history.
pub const MAX_HISTORY: usize = 10;
/// The maximum number of signals kept for later waits. The oldest is dropped first.
pub const MAX_SIGNALS: usize = 32;
/// The maximum number of Commands that are remembered so that each takes effect only once.
pub const MAX_COMMANDS: usize = 64;

/// The state of one object's machine. The default is the state of an object that was never observed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct State {
    /// The current phase. Empty before the first phase.
    #[serde(skip)]
    pub phase: String,
    /// The state of each phase's tree, by phase name. The state of a finished phase remains until the phase is entered again.
    #[serde(skip)]
    pub nodes: BTreeMap<String, NodeState>,
    /// The phase that was interrupted or has failed, and can be resumed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<String>,
    /// The phase that waits for [`unfinished`](Self::unfinished) to be done.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub then: Option<String>,
    /// True if the phase has ended and no phase follows.
    #[serde(skip_serializing_if = "is_default")]
    pub is_halted: bool,
    /// The reason for interrupting the phase. Set while requests that cannot be canceled are still in flight.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interrupt: Option<String>,
    /// The next phase that a handler named. Set while requests that cannot be canceled are still in flight.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// True if the machine has seen the object's cancellation mark.
    #[serde(skip_serializing_if = "is_default")]
    pub is_marked: bool,
    /// The arguments that the last leaf of the previous phase passed on.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<(String, Document)>,
    /// The signals that no leaf has waited for yet, newest last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub signals: Vec<Signal>,
    /// The uids of the Commands that were processed, newest last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<String>,
    /// Executions of flows, the newest last.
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

/// The state of a node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct NodeState {
    /// True if the node has finished, successfully or not.
    pub done: bool,
    /// The time at which the node was first entered, or `None` if it never was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_time: Option<Timestamp>,
    /// The time at which the node finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_time: Option<Timestamp>,
    /// True if the node has failed.
    #[serde(skip_serializing_if = "is_default")]
    pub failed: bool,
    /// True if the failure is permanent.
    #[serde(skip_serializing_if = "is_default")]
    pub fatal: bool,
    /// The errors of the node or its descendants.
    #[serde(
        rename = "error",
        with = "errors",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub errors: Vec<NodeError>,
    /// The state of each child, by name. Children that were never entered are absent.
    #[serde(rename = "state", skip_serializing_if = "BTreeMap::is_empty")]
    pub children: BTreeMap<String, NodeState>,
    /// True if a composite node itself has failed, because it is empty or has timed out.
    #[serde(skip_serializing_if = "is_default")]
    pub is_broken: bool,
    /// For a root node, the number of the visit that it started with.
    #[serde(skip_serializing_if = "is_default")]
    pub visit: u64,
    /// For a root node whose tree has a flow, the digest of the tree that it started with.
    #[serde(skip)]
    pub tree: Option<String>,
    /// For a root node whose entries are pinned to a module, the digest of the module that it started with.
    #[serde(skip)]
    pub module: Option<String>,
    /// True if this execution of a flow is recorded in the history.
    #[serde(skip_serializing_if = "is_default")]
    pub is_recorded: bool,
    /// The reason why the node was skipped, and the person who requested it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skipped: Option<String>,
    /// The state that is specific to a leaf.
    #[serde(skip)]
    pub leaf: LeafState,
}

/// The state that is specific to a leaf.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct LeafState {
    /// The execution status of the leaf.
    #[serde(skip_serializing_if = "is_default")]
    pub turn: Turn,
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
    /// The signal that woke the leaf. It is kept until an entry that received it ends without a failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signal: Option<Signal>,
    /// The last seen version of each object that the leaf has waited for. An unchanged object does not wake the leaf again.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<Seen>,
    /// True if the outcome of the leaf's requests is unknown.
    #[serde(skip_serializing_if = "is_default")]
    pub is_unknown: bool,
}

/// An object and the version of it that was observed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Seen {
    /// The object.
    pub object: ObjectKey,
    /// The `resourceVersion` of the object. Empty if the object did not exist.
    pub version: String,
}

impl Seen {
    /// Adds this version to `known`, replacing any earlier version of the same object.
    pub fn replace_in(self, known: &mut Vec<Self>) {
        known.retain(|before| before.object != self.object);
        known.push(self);
    }
}

/// The state of a remedy. A remedy is entered in place of the leaf and has its own private data.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct RemedyState {
    /// The code of the error that is being remedied.
    pub code: String,
    /// The number of times that the remedy was entered again.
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
pub enum Turn {
    /// The leaf has not started, has finished, or was canceled.
    #[default]
    Idle,
    /// The leaf is ready to be entered.
    Ready(Cause),
    /// An entry is in progress.
    Running {
        /// The token that identifies the entry.
        token: u64,
        /// True if the entry has sent at-most-once requests.
        #[serde(default, skip_serializing_if = "is_default")]
        is_sent: bool,
    },
    /// The leaf is entered at the given time, or earlier if the object changes.
    Due {
        /// The time at which the leaf is due.
        at: Timestamp,
        /// The reason for entering the leaf.
        cause: Cause,
    },
    /// The leaf is entered as soon as one of these conditions occurs. Without any condition, it is entered when the object changes.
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

/// The error of a failed node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredError", into = "StoredError")]
pub struct NodeError {
    /// The human-readable message.
    pub message: String,
    /// The code to look up in the machine's error codes.
    pub code: Option<String>,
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
    /// The time at which the step was first entered.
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
    /// True if the step was skipped.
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

/// Appends an item, and drops the oldest one if the list already has `most` items.
pub(super) fn push_bounded<T>(items: &mut Vec<T>, item: T, most: usize) {
    if items.len() >= most {
        items.remove(0);
    }
    items.push(item);
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Deserializes a field that is present as `Some`, even if its value is `null`.
fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Document>, D::Error> {
    Document::deserialize(from).map(Some)
}

/// The stored form of an error. An error without a code is a plain string.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum StoredError {
    Message(String),
    Coded {
        message: String,
        code: Option<String>,
    },
}

/// Stores a single error as a plain value, and several errors as a list.
mod errors {
    use super::{Deserialize, Deserializer, NodeError, Serialize, Serializer};

    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Stored {
        One(NodeError),
        Many(Vec<NodeError>),
    }

    pub fn serialize<S: Serializer>(errors: &[NodeError], to: S) -> Result<S::Ok, S::Error> {
        match errors {
            [error] => error.serialize(to),
            errors => errors.serialize(to),
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<NodeError>, D::Error> {
        Ok(match Stored::deserialize(from)? {
            Stored::One(error) => vec![error],
            Stored::Many(errors) => errors,
        })
    }
}

impl From<StoredError> for NodeError {
    fn from(stored: StoredError) -> Self {
        match stored {
            StoredError::Message(message) => Self::new(message),
            StoredError::Coded { message, code } => Self { message, code },
        }
    }
}

impl From<NodeError> for StoredError {
    fn from(error: NodeError) -> Self {
        match error.code {
            None => Self::Message(error.message),
            code => Self::Coded {
                message: error.message,
                code,
            },
        }
    }
}

impl From<&HandlerError> for NodeError {
    fn from(error: &HandlerError) -> Self {
        Self {
            message: error.message.clone(),
            code: error.code.clone(),
        }
    }
}

impl NodeError {
    /// Creates an error without a code.
    #[must_use]
    pub fn new(message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            code: None,
        }
    }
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

impl NodeState {
    /// Returns whether the node is done or has failed permanently.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.done || self.fatal
    }

    /// Returns whether the node has finished without a failure.
    #[must_use]
    pub fn has_succeeded(&self) -> bool {
        self.done && !self.failed
    }

    /// Returns whether the node or a leaf below it has an entry in progress.
    #[must_use]
    pub fn is_running(&self) -> bool {
        matches!(self.leaf.turn, Turn::Running { .. })
            || self.children.values().any(Self::is_running)
    }

    /// Returns whether the node or a leaf below it has requests in flight that cannot be canceled.
    pub(super) fn is_sent(&self) -> bool {
        matches!(self.leaf.turn, Turn::Running { is_sent: true, .. })
            || self.children.values().any(Self::is_sent)
    }

    /// Returns the node's error messages, joined into one line.
    #[must_use]
    pub fn error(&self) -> Option<String> {
        let messages: Vec<&str> = self
            .errors
            .iter()
            .map(|error| error.message.as_str())
            .collect();
        (!messages.is_empty()).then(|| messages.join("; "))
    }

    /// Visits this node and all its descendants.
    pub fn each<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        for child in self.children.values() {
            child.each(visit);
        }
    }

    /// Like [`each`](Self::each), but with mutable access.
    pub(super) fn each_mut(&mut self, change: &mut impl FnMut(&mut Self)) {
        change(self);
        for child in self.children.values_mut() {
            child.each_mut(change);
        }
    }

    /// Marks the node as failed permanently.
    pub(super) fn fail_permanently(&mut self, error: NodeError, now: Timestamp) {
        self.done = true;
        self.failed = true;
        self.fatal = true;
        self.errors = vec![error];
        self.end_time = Some(now);
        self.leaf.turn = Turn::Idle;
    }

    /// Clears the node's failure state.
    pub(super) fn clear_failure(&mut self) {
        self.failed = false;
        self.fatal = false;
        self.errors = Vec::new();
        self.leaf.failures = 0;
        self.leaf.signal = None;
    }

    /// Marks the node as failed permanently because the outcome of its requests is unknown.
    pub(super) fn fail_with_unknown_outcome(&mut self, now: Timestamp) {
        const LOST: &str = "the outcome of its requests is unknown, and they may be sent only once; check the server, then skip the step or resume";
        self.leaf.is_unknown = true;
        self.fail_permanently(NodeError::new(LOST), now);
    }

    /// Returns the state of earlier entries that the handler receives.
    pub(super) fn last(&self) -> HandlerState {
        HandlerState {
            start_time: self.start_time,
            end_time: self.end_time,
            done: self.done,
            failed: self.failed,
            fatal: self.fatal,
            error: self.errors.first().map(|error| HandlerError {
                message: error.message.clone(),
                fatal: self.fatal,
                retry_after: None,
                code: error.code.clone(),
            }),
            data: self.leaf.data.clone(),
            request_results: Vec::new(),
        }
    }

    /// Derives the state of this node, and of each composite node below it, from their children.
    pub(super) fn derive(&mut self, node: &Node, now: Timestamp) {
        if node.is_leaf() || self.start_time.is_none() {
            return;
        }
        let mut is_done = true;
        let mut fatal = false;
        let mut errors = Vec::new();
        for child in node.children() {
            let Some(state) = self.children.get_mut(&child.name) else {
                is_done = false;
                continue;
            };
            state.derive(child, now);
            is_done &= state.done;
            fatal |= state.fatal;
            if state.failed {
                errors.extend(state.errors.iter().cloned());
            }
        }
        if self.is_broken || self.skipped.is_some() {
            return;
        }
        self.done = is_done;
        self.failed = !errors.is_empty();
        self.fatal = fatal;
        self.errors = errors;
        self.end_time = match self.is_over() {
            true => self.end_time.or(Some(now)),
            false => None,
        };
    }

    /// Returns the earliest timer or timeout of this node and its descendants.
    pub(super) fn deadline(&self, node: &Node) -> Option<Timestamp> {
        if self.is_over() {
            return None;
        }
        let turn = match &self.leaf.turn {
            Turn::Due { at, .. } => Some(*at),
            Turn::Waiting { until, .. } => *until,
            Turn::Idle | Turn::Ready(_) | Turn::Running { .. } => None,
        };
        let timeout = node
            .timeout
            .and_then(|timeout| Some(self.start_time?.after(timeout)));
        let below = node.children().iter().filter_map(|child| {
            let state = self.children.get(&child.name)?;
            state.deadline(child)
        });
        below.chain(turn).chain(timeout).min()
    }

    /// Collects the objects that the leaves wait for, each with the version that the leaf last saw.
    pub(super) fn awaited<'s>(
        &'s self,
        node: &Node,
        objects: &mut Vec<(&'s ObjectKey, Option<&'s str>)>,
    ) {
        if self.is_over() {
            return;
        }
        if let Turn::Waiting { objects: keys, .. } = &self.leaf.turn
            && node.is_leaf()
        {
            objects.extend(keys.iter().map(|key| (key, self.leaf.seen(key))));
        }
        for child in node.children() {
            if let Some(state) = self.children.get(&child.name) {
                state.awaited(child, objects);
            }
        }
    }

    /// Collects a record of each step of a flow, with its path within the flow.
    pub(super) fn records(&self, node: &Node, path: &str, records: &mut Vec<StepRecord>) {
        for child in node.children() {
            let path = match path {
                "" => child.name.clone(),
                above => format!("{above}/{}", child.name),
            };
            let state = self.children.get(&child.name);
            if let NodeKind::Leaf { .. } = child.kind {
                records.push(StepRecord {
                    path,
                    started: state.and_then(|state| state.start_time),
                    ended: state.and_then(|state| state.end_time),
                    entries: state.map_or(0, |state| state.leaf.entry),
                    error: state.and_then(Self::error),
                    is_skipped: state.is_some_and(|state| state.skipped.is_some()),
                    output: state.and_then(|state| state.leaf.output.clone()),
                });
            } else if let Some(state) = state {
                state.records(child, &path, records);
            }
        }
    }
}
