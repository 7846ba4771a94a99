//! Records the flows of a [machine](crate::machine) in the history, and resumes them.

use std::collections::BTreeMap;

use super::Engine;
use crate::machine::action::MachineNotice;
use crate::machine::state::{Execution, LeafStatus, MAX_HISTORY, NodeState, push_bounded};
use crate::machine::tree::{Node, NodeKind, RecoverFrom};

impl<'m> Engine<'m> {
    /// Adds finished flows to the history. If `reason` is set, also adds unfinished flows as interrupted for that reason.
    pub(super) fn record(&mut self, node: &Node, state: &mut NodeState, reason: Option<&str>) {
        for child in node.children() {
            if let Some(state) = state.children.get_mut(&child.name) {
                self.record(child, state, reason);
            }
        }
        let NodeKind::Flow(flow) = &node.kind else {
            return;
        };
        let Some(started) = state.start_time else {
            return;
        };
        if state.is_recorded || !(state.is_finished() || reason.is_some()) {
            return;
        }
        state.is_recorded = true;
        let error = match state.has_succeeded() {
            true => None,
            false => Some(
                state
                    .error()
                    .or(reason.map(str::to_owned))
                    .unwrap_or_default(),
            ),
        };
        self.notices.push(match &error {
            None => MachineNotice::FlowCompleted {
                flow: flow.name.clone(),
            },
            Some(message) => MachineNotice::FlowFailed {
                flow: flow.name.clone(),
                message: message.clone(),
            },
        });
        let mut steps = Vec::new();
        state.records(node, "", &mut steps);
        let execution = Execution {
            flow: flow.name.clone(),
            phase: self.state.phase.clone(),
            started,
            ended: self.now,
            error,
            steps,
        };
        push_bounded(&mut self.state.history, execution, MAX_HISTORY);
    }

    /// Resumes a phase that was interrupted or has failed.
    pub(super) fn reopen(&mut self, phase: &str, from: Option<RecoverFrom>) {
        let Some(tree) = self.tree(phase) else {
            return;
        };
        let mut root = self.state.nodes.remove(phase).unwrap_or_default();
        if from == Some(RecoverFrom::FirstStep) && tree.flow().is_none() {
            root = NodeState::default();
        }
        if self.reopen_node(tree, &mut root, from) || root.start_time.is_none() {
            self.state.visit = self.state.visit.wrapping_add(1);
            root.visit = self.state.visit;
        }
        self.state.nodes.insert(phase.to_owned(), root);
    }

    /// Resets a node and its descendants so that they can resume. Returns whether a flow restarts from its first step.
    fn reopen_node(
        &mut self,
        node: &Node,
        state: &mut NodeState,
        from: Option<RecoverFrom>,
    ) -> bool {
        let mut is_restarted = false;
        if node.is_failure_hook() {
            // The next failure gets a new entry number, and with it new idempotency keys.
            let entry = std::mem::take(state).leaf.entry;
            state.leaf.entry = entry.saturating_add(1);
        }
        if state.has_succeeded() || state.start_time.is_none() {
            return is_restarted;
        }
        if let NodeKind::Flow(flow) = &node.kind {
            let from = from.unwrap_or(flow.recover_from);
            self.notices.push(MachineNotice::FlowResumed {
                flow: flow.name.clone(),
                from,
            });
            if from == RecoverFrom::FirstStep {
                state.children = BTreeMap::new();
                is_restarted = true;
            }
        }
        state.clear_failure();
        state.done = false;
        state.end_time = None;
        // Restart the timeout.
        state.start_time = Some(self.now);
        state.has_own_failure = false;
        state.is_recorded = false;
        state.leaf.status = LeafStatus::Idle;
        state.leaf.remedy = None;
        state.leaf.remedies = BTreeMap::new();
        state.leaf.is_unknown = false;
        state.leaf.forget_sent();
        for child in node.children() {
            if let Some(state) = state.children.get_mut(&child.name) {
                is_restarted |= self.reopen_node(child, state, from);
            }
        }
        is_restarted
    }
}
