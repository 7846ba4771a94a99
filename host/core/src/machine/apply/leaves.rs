//! Enters the leaves of a [machine](crate::machine) with their inputs, and cancels entries.

use super::Engine;
use crate::document::Document;
use crate::handler::Cause;
use crate::machine::action::{Action, Entry, MachineNotice, Role};
use crate::machine::phase::Remedy;
use crate::machine::state::{LeafStatus, NodeError, NodeState};
use crate::machine::tree::{Node, NodeKind, NodeRetry};
use crate::pipeline::HandlerRef;
use crate::time::Timestamp;

/// The position of a node in its tree, with the settings that it inherits.
#[derive(Clone, Default)]
pub(super) struct NodePosition {
    pub(super) path: String,
    pub(super) visit: u64,
    pub(super) retry: NodeRetry,
    pub(super) parameters: Vec<Document>,
    pub(super) deadline: Option<Timestamp>,
    /// The path within the enclosing flow, or within the tree for a node outside any flow.
    relative_path: String,
}

/// The outputs and arguments that completed leaves pass on.
#[derive(Clone)]
pub(super) struct LeafInputs {
    pub(super) outputs: Vec<(String, Document)>,
    pub(super) args: Vec<(String, Document)>,
}

impl NodePosition {
    /// Returns the position of the root of a tree for this visit to its phase.
    pub(super) fn root(tree: &Node, visit: u64) -> Self {
        Self {
            path: tree.name.clone(),
            relative_path: tree.name.clone(),
            visit,
            ..Self::default()
        }
    }

    pub(super) fn with_node(&self, node: &Node, state: &NodeState) -> Self {
        let timeout = node
            .timeout
            .and_then(|timeout| Some(state.start_time?.after(timeout)));
        Self {
            path: self.path.clone(),
            visit: self.visit,
            retry: node.retry.inherit_from(self.retry),
            parameters: self
                .parameters
                .iter()
                .chain(&node.parameters)
                .cloned()
                .collect(),
            deadline: self.deadline.into_iter().chain(timeout).min(),
            relative_path: match node.kind {
                NodeKind::Flow(_) => String::new(),
                _ => self.relative_path.clone(),
            },
        }
    }

    pub(super) fn child(&self, child: &Node) -> Self {
        Self {
            path: join_path(&self.path, &child.name),
            relative_path: join_path(&self.relative_path, &child.name),
            ..self.clone()
        }
    }
}

impl LeafInputs {
    /// Creates the input for the first leaf of a tree.
    pub(super) fn of(args: &[(String, Document)]) -> Self {
        Self {
            outputs: Vec::new(),
            args: args.to_vec(),
        }
    }

    /// Adds the outputs and arguments of a finished node. If arguments share a name, the last one wins.
    pub(super) fn add(&mut self, node: &Node, state: &NodeState, relative_path: &str) {
        if node.is_leaf() {
            if let Some(output) = &state.leaf.output {
                self.outputs
                    .push((relative_path.to_owned(), output.clone()));
            }
            // A hook or a skipped leaf passes on the arguments of its predecessor.
            if state.skipped.is_none() && node.hook.is_none() {
                self.args.clone_from(&state.leaf.args);
            }
            return;
        }
        let before = self.args.clone();
        let mut merged: Vec<(String, Document)> = Vec::new();
        for child in node.children() {
            let Some(state) = state.children.get(&child.name) else {
                continue;
            };
            self.add(child, state, &join_path(relative_path, &child.name));
            if node.is_parallel() {
                let args = std::mem::replace(&mut self.args, before.clone());
                merged.retain(|(name, _)| !args.iter().any(|(other, _)| other == name));
                merged.extend(args);
            }
        }
        if node.is_parallel() {
            self.args = merged;
        }
    }
}

impl<'m> Engine<'m> {
    /// Cancels unfinished leaves. An entry that has already sent at-most-once requests continues.
    pub(super) fn cancel_node(&mut self, state: &mut NodeState) {
        if !matches!(state.leaf.status, LeafStatus::Running { is_sent: true, .. }) {
            self.abandon(state);
            state.leaf.status = LeafStatus::Idle;
        }
        for child in state.children.values_mut() {
            self.cancel_node(child);
        }
    }

    pub(super) fn abandon(&mut self, leaf: &NodeState) {
        if let LeafStatus::Running { token, .. } = leaf.leaf.status {
            self.abandon_token(token);
        }
    }

    fn abandon_token(&mut self, token: u64) {
        let matches =
            |action: &Action| matches!(action, Action::Enter(entry) if entry.token == token);
        let before = self.started.len();
        self.started.retain(|action| !matches(action));
        if self.started.len() == before {
            self.abandoned.push(token);
        }
    }

    pub(super) fn next_token(&mut self) -> u64 {
        let token = self.state.token;
        self.state.token = token.wrapping_add(1);
        token
    }

    /// Enters every leaf that is ready. Returns whether a composite node turned out to be invalid.
    pub(super) fn advance(
        &mut self,
        node: &'m Node,
        state: &mut NodeState,
        position: &NodePosition,
        inputs: &mut LeafInputs,
    ) -> bool {
        if state.is_finished() {
            inputs.add(node, state, &position.relative_path);
            return false;
        }
        if let NodeKind::Leaf { handler, once } = &node.kind {
            let was_entered = state.start_time.is_some();
            let cause = match &state.leaf.status {
                LeafStatus::Idle if was_entered => Cause::Retry,
                LeafStatus::Idle => Cause::Entered,
                LeafStatus::Ready(cause) => cause.clone(),
                LeafStatus::Running { .. }
                | LeafStatus::Due { .. }
                | LeafStatus::Waiting { .. } => return false,
            };
            self.enter_leaf(node, handler, *once, state, position, cause, inputs);
            return false;
        }
        if node.children().is_empty() {
            state.start_time.get_or_insert(self.now);
            state.has_own_failure = true;
            state.fail_permanently(NodeError::new("invalid composite handler"), self.now);
            self.is_dirty = true;
            return true;
        }
        if state.start_time.is_none() {
            state.start_time = Some(self.now);
            if let NodeKind::Flow(flow) = &node.kind {
                let flow = flow.name.clone();
                self.notices.push(MachineNotice::FlowStarted { flow });
            }
        }
        let inherited = position.with_node(node, state);
        let mut inner = LeafInputs {
            outputs: match node.kind {
                NodeKind::Flow(_) => Vec::new(),
                _ => inputs.outputs.clone(),
            },
            args: inputs.args.clone(),
        };
        for child in node.required_children() {
            let child_state = state.children.entry(child.name.clone()).or_default();
            let position = inherited.child(child);
            let is_invalid = match node.is_parallel() {
                true => self.advance(child, child_state, &position, &mut inner.clone()),
                false => self.advance(child, child_state, &position, &mut inner),
            };
            if is_invalid {
                return true;
            }
            if !node.is_parallel() && !child_state.has_succeeded() {
                break;
            }
        }
        false
    }

    #[expect(
        clippy::too_many_arguments,
        reason = "each argument supplies a different part of the entry"
    )]
    fn enter_leaf(
        &mut self,
        node: &Node,
        handler: &HandlerRef,
        once: bool,
        state: &mut NodeState,
        position: &NodePosition,
        cause: Cause,
        inputs: &LeafInputs,
    ) {
        let was_entered = state.start_time.is_some();
        let mut last = was_entered.then(|| state.handler_state());
        if !was_entered {
            state.start_time = Some(self.now);
            let path = position.path.clone();
            self.notices.push(MachineNotice::StepStarted { path });
        }
        let remedy = state.leaf.remedy.as_ref().and_then(|remedy| {
            match &self.machine.error_codes.get(&remedy.code)?.remedy {
                Remedy::Handler { handler, .. } => Some(handler.as_str()),
                Remedy::Manual => None,
            }
        });
        if remedy.is_none() {
            state.leaf.remedy = None;
        }
        let mut number = state.leaf.entry.max(1);
        if let Some(remedy) = &state.leaf.remedy {
            number = remedy.again.saturating_add(1);
            if let Some(last) = &mut last {
                last.data.clone_from(&remedy.data);
            }
        }
        let cause = match &state.leaf.signal {
            Some(signal) if remedy.is_none() => Cause::Signal(signal.clone()),
            _ => cause,
        };
        let token = self.next_token();
        state.leaf.entry = state.leaf.entry.max(1);
        state.leaf.status = LeafStatus::Running {
            token,
            is_sent: false,
        };
        let inherited = position.with_node(node, state);
        let entry = Entry {
            token,
            role: Role::Node,
            path: inherited.path,
            visit: inherited.visit,
            handler: remedy.map_or_else(|| handler.clone(), HandlerRef::from),
            entry: number,
            attempt: state.leaf.failures.saturating_add(1),
            cause,
            last,
            outputs: inputs.outputs.clone(),
            args: inputs.args.clone(),
            parameters: inherited.parameters,
            once: once && remedy.is_none(),
            deadline: inherited.deadline,
        };
        self.started.push(Action::Enter(Box::new(entry)));
    }
}

pub(super) fn join_path(parent: &str, name: &str) -> String {
    match parent {
        "" => name.to_owned(),
        parent => [parent, "/", name].concat(),
    }
}
