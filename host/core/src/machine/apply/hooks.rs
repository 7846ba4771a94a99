//! Runs the failure hooks of interrupted flows, one at a time and innermost first, before their phase ends.

use serde_json::json;

use super::Engine;
use super::leaves::{LeafInputs, NodePosition};
use crate::document::Document;
use crate::machine::state::{NodeState, State};
use crate::machine::tree::{Node, NodeKind};

/// An unfinished failure hook of a flow that has started and has not succeeded.
pub(super) struct DueHook<'m> {
    pub(super) node: &'m Node,
    pub(super) position: NodePosition,
    flow: &'m str,
    failed_step: Option<&'m str>,
    inputs: LeafInputs,
    has_started: bool,
}

impl<'m> DueHook<'m> {
    fn first(tree: &'m Node, root: &NodeState) -> Option<Self> {
        Self::below(tree, root, &NodePosition::root(tree, root.visit))
    }

    fn below(node: &'m Node, state: &NodeState, position: &NodePosition) -> Option<Self> {
        if state.start_time.is_none() || state.has_succeeded() {
            return None;
        }
        let inherited = position.with_node(node, state);
        let mut inputs = LeafInputs::of(&[]);
        let mut failed_step = None;
        for child in node.required_children() {
            let Some(state) = state.children.get(&child.name) else {
                continue;
            };
            if let Some(inner) = Self::below(child, state, &inherited.child(child)) {
                return Some(inner);
            }
            inputs.add(child, state, &child.name);
            failed_step = failed_step.or(state.fatal.then_some(child.name.as_str()));
        }
        let NodeKind::Flow(flow) = &node.kind else {
            return None;
        };
        let hook = flow.steps.iter().find(|step| step.is_failure_hook())?;
        let hook_state = state.children.get(&hook.name);
        if hook_state.is_some_and(NodeState::is_finished) {
            return None;
        }
        let mut position = inherited.child(hook);
        // The expiry of the flow's timeout may be the failure.
        position.deadline = None;
        Some(Self {
            node: hook,
            position,
            flow: &flow.name,
            failed_step,
            inputs,
            has_started: hook_state.is_some_and(|state| state.start_time.is_some()),
        })
    }

    pub(super) fn state_in<'s>(&self, root: &'s mut NodeState) -> &'s mut NodeState {
        let names = self.position.path.split('/').skip(1);
        names.fold(root, |state, name| {
            state.children.entry(name.to_owned()).or_default()
        })
    }
}

/// Returns the failure hook that the end of the phase waits for.
pub(super) fn in_progress<'m>(
    state: &State,
    tree: &'m Node,
    root: &NodeState,
) -> Option<DueHook<'m>> {
    if state.interrupt.is_none() || state.next.is_some() {
        return None;
    }
    DueHook::first(tree, root).filter(|hook| hook.has_started)
}

impl<'m> Engine<'m> {
    /// Cancels the work of a phase that ends early, and advances its failure hooks. Returns whether the machine may leave the phase.
    pub(super) fn wind_down(&mut self, tree: Option<&'m Node>, root: &mut NodeState) -> bool {
        let failed_tree = tree.filter(|_| self.state.next.is_none());
        let hook = failed_tree.and_then(|tree| DueHook::first(tree, root));
        if !hook.as_ref().is_some_and(|hook| hook.has_started) {
            self.cancel_node(root);
            if root.is_running() {
                return false;
            }
        }
        let Some(mut hook) = hook else {
            return true;
        };
        self.is_dirty |= !hook.has_started;
        // The phase now ends even if a Command skips the failed step.
        let error = self
            .state
            .interrupt
            .get_or_insert_with(|| root.error().unwrap_or_default());
        let facts = json!({"hook": {"type": "onFailure", "flow": hook.flow, "step": hook.failed_step, "error": error}});
        hook.position.parameters.extend(Document::of(&facts).ok());
        let state = hook.state_in(root);
        self.advance(hook.node, state, &hook.position, &mut hook.inputs);
        false
    }
}
