//! The state of one node of a [phase's tree](crate::machine), and its errors.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{LeafState, LeafStatus, StepRecord, is_default};
use crate::handler::{HandlerError, HandlerState};
use crate::machine::tree::{Node, NodeKind};
use crate::request::ObjectKey;
use crate::time::Timestamp;

/// The state of a node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct NodeState {
    /// True if the node has finished, successfully or not.
    pub done: bool,
    /// The time at which the machine first entered the node, or `None` if the node has not started.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_time: Option<Timestamp>,
    /// The time at which the node finished or was canceled.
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
    /// The state of each child, by name. Children that have not started are absent.
    #[serde(rename = "state", skip_serializing_if = "BTreeMap::is_empty")]
    pub children: BTreeMap<String, NodeState>,
    /// True if a composite node itself has failed, because it is empty or has timed out.
    #[serde(rename = "isBroken", skip_serializing_if = "is_default")]
    pub has_own_failure: bool,
    /// The number of the phase visit that the node started with. Only a root node uses this field.
    #[serde(skip_serializing_if = "is_default")]
    pub visit: u64,
    /// The digest of the tree that the node started with. Only the root of a tree with a flow has this digest.
    #[serde(skip)]
    pub tree: Option<String>,
    /// The digest of the module that the node started with. Only the root of a phase that is pinned to a module has this digest.
    #[serde(skip)]
    pub module: Option<String>,
    /// True if the history contains this execution of a flow.
    #[serde(skip_serializing_if = "is_default")]
    pub is_recorded: bool,
    /// The reason for skipping the node, and the person who requested the skip.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skipped: Option<String>,
    /// The state that is specific to a leaf.
    #[serde(skip)]
    pub leaf: LeafState,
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

/// The stored form of an error. An error without a code is a plain string.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum StoredError {
    Message(String),
    WithCode {
        message: String,
        code: Option<String>,
    },
}

/// Stores a single error as a plain value, and several errors as a list.
mod errors {
    use super::{Deserialize, Deserializer, NodeError, Serialize, Serializer};

    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredForm {
        One(NodeError),
        Many(Vec<NodeError>),
    }

    pub fn serialize<S: Serializer>(
        errors: &[NodeError],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        match errors {
            [error] => error.serialize(serializer),
            errors => errors.serialize(serializer),
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<NodeError>, D::Error> {
        Ok(match StoredForm::deserialize(deserializer)? {
            StoredForm::One(error) => vec![error],
            StoredForm::Many(errors) => errors,
        })
    }
}

impl From<StoredError> for NodeError {
    fn from(stored: StoredError) -> Self {
        match stored {
            StoredError::Message(message) => Self::new(message),
            StoredError::WithCode { message, code } => Self { message, code },
        }
    }
}

impl From<NodeError> for StoredError {
    fn from(error: NodeError) -> Self {
        match error.code {
            None => Self::Message(error.message),
            code => Self::WithCode {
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

impl NodeState {
    /// Returns whether the node is done or has failed permanently.
    #[must_use]
    pub fn is_finished(&self) -> bool {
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
        matches!(self.leaf.status, LeafStatus::Running { .. })
            || self.children.values().any(Self::is_running)
    }

    /// Returns whether the node or a leaf below it has requests in flight that the host cannot cancel.
    pub(in crate::machine) fn is_sent(&self) -> bool {
        matches!(self.leaf.status, LeafStatus::Running { is_sent: true, .. })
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
    pub fn for_each<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        for child in self.children.values() {
            child.for_each(visit);
        }
    }

    /// Like [`for_each`](Self::for_each), but with mutable access.
    pub(in crate::machine) fn for_each_mut(&mut self, change: &mut impl FnMut(&mut Self)) {
        change(self);
        for child in self.children.values_mut() {
            child.for_each_mut(change);
        }
    }

    /// Marks the node as failed permanently.
    pub(in crate::machine) fn fail_permanently(&mut self, error: NodeError, now: Timestamp) {
        self.done = true;
        self.failed = true;
        self.fatal = true;
        self.errors = vec![error];
        self.end_time = Some(now);
        self.leaf.status = LeafStatus::Idle;
    }

    /// Sets the end time of each node that has started and has not ended. These nodes stay unfinished, so that they can resume.
    pub(in crate::machine) fn end_canceled(&mut self, now: Timestamp) {
        self.for_each_mut(&mut |node| {
            if node.start_time.is_some() {
                node.end_time.get_or_insert(now);
            }
        });
    }

    /// Clears the node's failure state.
    pub(in crate::machine) fn clear_failure(&mut self) {
        self.failed = false;
        self.fatal = false;
        self.errors = Vec::new();
        self.leaf.failures = 0;
        self.leaf.signal = None;
    }

    /// Marks the node as failed permanently because the outcome of its requests is unknown.
    pub(in crate::machine) fn fail_with_unknown_outcome(&mut self, now: Timestamp) {
        const MESSAGE: &str = "the outcome of its requests is unknown, and the host may send them only once; \
            check the server, then skip the step or resume";
        self.leaf.is_unknown = true;
        self.fail_permanently(NodeError::new(MESSAGE), now);
    }

    /// Returns the state from earlier entries, in the form that the handler receives.
    pub(in crate::machine) fn handler_state(&self) -> HandlerState {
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
    pub(in crate::machine) fn derive(&mut self, node: &Node, now: Timestamp) {
        if node.is_leaf() || self.start_time.is_none() {
            return;
        }
        let mut is_done = true;
        let mut fatal = false;
        let mut errors = Vec::new();
        for child in node.required_children() {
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
        if self.has_own_failure || self.skipped.is_some() {
            return;
        }
        let canceled_at = self.end_time.filter(|_| !self.is_finished());
        self.done = is_done;
        self.failed = !errors.is_empty();
        self.fatal = fatal;
        self.errors = errors;
        self.end_time = match self.is_finished() {
            true => self.end_time.or(Some(now)),
            false => canceled_at,
        };
    }

    /// Returns the earliest timer or timeout of this node and its descendants.
    pub(in crate::machine) fn deadline(&self, node: &Node) -> Option<Timestamp> {
        if self.is_finished() {
            return None;
        }
        let wake_at = match &self.leaf.status {
            LeafStatus::Due { at, .. } => Some(*at),
            LeafStatus::Waiting { until, .. } => *until,
            LeafStatus::Idle | LeafStatus::Ready(_) | LeafStatus::Running { .. } => None,
        };
        let timeout = node
            .timeout
            .and_then(|timeout| Some(self.start_time?.after(timeout)));
        let descendants = node.children().iter().filter_map(|child| {
            let state = self.children.get(&child.name)?;
            state.deadline(child)
        });
        descendants.chain(wake_at).chain(timeout).min()
    }

    /// Collects the objects that the leaves wait for, each with the version that the leaf last saw.
    pub(in crate::machine) fn awaited<'s>(
        &'s self,
        node: &Node,
        objects: &mut Vec<(&'s ObjectKey, Option<&'s str>)>,
    ) {
        if self.is_finished() {
            return;
        }
        if let LeafStatus::Waiting { objects: keys, .. } = &self.leaf.status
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
    pub(in crate::machine) fn records(
        &self,
        node: &Node,
        path: &str,
        records: &mut Vec<StepRecord>,
    ) {
        for child in node.required_children() {
            let path = match path {
                "" => child.name.clone(),
                parent => format!("{parent}/{}", child.name),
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
