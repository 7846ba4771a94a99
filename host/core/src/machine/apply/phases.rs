//! Transitions between the phases of a [machine](crate::machine).

use super::Engine;
use super::leaves::{LeafInputs, NodePosition};
use crate::machine::action::{Action, MachineNotice};
use crate::machine::phase::PhaseKind;
use crate::machine::state::{LeafStatus, NodeError, NodeState};
use crate::machine::tree::{Node, WhenUnfinished};

/// The reason for leaving a phase.
enum ExitReason {
    Done,
    /// A handler named the next phase.
    Redirected,
    Failed(String),
}

impl<'m> Engine<'m> {
    /// Advances the machine until it needs another event.
    pub(super) fn settle(&mut self) {
        loop {
            let machine = self.machine;
            let Some(phase) = machine.phase(&self.state.phase) else {
                return;
            };
            let PhaseKind::Active {
                on_done, on_error, ..
            } = &phase.kind
            else {
                return;
            };
            let tree = self.tree(&phase.name);
            if self.state.is_halted {
                return;
            }
            let now = self.now;
            let mut root = self.state.nodes.remove(&phase.name).unwrap_or_default();
            match tree {
                Some(tree) => {
                    root.derive(tree, now);
                    self.record(tree, &mut root, None);
                }
                None if root.is_finished() => {}
                None => {
                    root.start_time = Some(now);
                    root.fail_permanently(NodeError::new("no handler"), now);
                }
            }
            let is_ending =
                self.state.next.is_some() || self.state.interrupt.is_some() || root.fatal;
            if is_ending {
                if !self.wind_down(tree, &mut root) {
                    self.state.nodes.insert(phase.name.clone(), root);
                    return;
                }
            } else if !root.has_succeeded() {
                let is_invalid = tree.is_some_and(|tree| {
                    let position = NodePosition::root(tree, root.visit);
                    let mut inputs = LeafInputs::of(&self.state.args);
                    self.advance(tree, &mut root, &position, &mut inputs)
                });
                self.state.nodes.insert(phase.name.clone(), root);
                if is_invalid {
                    continue;
                }
                return;
            }
            let (to, exit) = match (self.state.next.take(), self.state.interrupt.take()) {
                (Some(next), _) => (Some(next), ExitReason::Redirected),
                (None, Some(reason)) => (on_error.clone(), ExitReason::Failed(reason)),
                (None, None) if root.fatal => (
                    on_error.clone(),
                    ExitReason::Failed(root.error().unwrap_or_default()),
                ),
                (None, None) => (on_done.clone(), ExitReason::Done),
            };
            self.state.nodes.insert(phase.name.clone(), root);
            if !self.leave(to, &exit) {
                return;
            }
        }
    }

    /// Leaves the current phase. Returns whether the machine entered another phase with work to do.
    fn leave(&mut self, to: Option<String>, exit: &ExitReason) -> bool {
        self.is_dirty = true;
        let from = self.state.phase.clone();
        let is_done = matches!(exit, ExitReason::Done);
        let to = match self.state.after_unfinished.take() {
            Some(then) if is_done => Some(then),
            then => {
                self.state.after_unfinished = then;
                to
            }
        };
        let reason = match exit {
            ExitReason::Done => None,
            ExitReason::Redirected => Some("a handler named another phase".to_owned()),
            ExitReason::Failed(reason) => Some(reason.clone()),
        };
        if let Some(reason) = reason {
            if let Some(root) = self.state.nodes.get_mut(&from) {
                root.end_canceled(self.now);
            }
            self.with_tree(|engine, tree, root| engine.record(tree, root, Some(&reason)));
        }
        if let ExitReason::Failed(_) = exit {
            if let Some(other) = self.state.unfinished.replace(from.clone())
                && other != from
            {
                self.clear_working_data(&other);
            }
        } else if let Some(tree) = self.tree(&from) {
            if let Some(root) = self.state.nodes.get(&from) {
                let mut inputs = LeafInputs::of(&self.state.args);
                inputs.add(tree, root, "");
                self.state.args = inputs.args;
            }
            if self.state.unfinished.as_ref() == Some(&from) {
                self.state.unfinished = None;
            }
            self.clear_working_data(&from);
        }
        let Some(to) = to else {
            self.state.is_halted = true;
            return false;
        };
        self.enter(&to)
    }

    /// Starts a phase, unless an unfinished flow takes precedence. Returns whether there is work to do.
    pub(super) fn enter(&mut self, to: &str) -> bool {
        let flow = self.machine.tree(to).and_then(Node::flow);
        let unfinished = self
            .state
            .unfinished
            .clone()
            .filter(|phase| phase != to && self.tree(phase).and_then(Node::flow).is_some());
        if let Some((flow, unfinished)) = flow.zip(unfinished) {
            match flow.when_unfinished {
                WhenUnfinished::Finish => {
                    self.state.after_unfinished = Some(to.to_owned());
                    self.reopen(&unfinished, None);
                    return self.go_to(&unfinished);
                }
                WhenUnfinished::Cancel => {
                    self.clear_working_data(&unfinished);
                    self.state.unfinished = None;
                }
                WhenUnfinished::Refuse => {
                    let flow = flow.name.clone();
                    self.notices
                        .push(MachineNotice::FlowRefused { flow, unfinished });
                    let is_active = self.tree(&self.state.phase).is_some();
                    self.state.is_halted = is_active;
                    return false;
                }
            }
        }
        self.start_phase(to)
    }

    pub(super) fn start_phase(&mut self, to: &str) -> bool {
        self.state.visit = self.state.visit.wrapping_add(1);
        let root = NodeState {
            visit: self.state.visit,
            tree: self.machine.digest(to).map(str::to_owned),
            ..NodeState::default()
        };
        self.state.nodes.remove(to);
        if self.machine.tree(to).is_some() {
            self.state.nodes.insert(to.to_owned(), root);
        }
        if self.state.unfinished.as_deref() == Some(to) {
            self.state.unfinished = None;
        }
        self.go_to(to)
    }

    /// Switches to the phase `to`. Returns whether there is work to do.
    pub(super) fn go_to(&mut self, to: &str) -> bool {
        let from = std::mem::replace(&mut self.state.phase, to.to_owned());
        // Entering the first phase depends on no earlier state. If that phase has a tree, the machine stores the state only when the first
        // step ends.
        self.is_dirty |= !from.is_empty() || self.tree(to).is_none();
        self.state.is_halted = false;
        self.state.interrupt = None;
        self.state.next = None;
        self.state.checking = None;
        self.transitions += 1;
        if self.transitions > self.machine.phases.len() + 1 {
            let phase = to.to_owned();
            self.notices.push(MachineNotice::PhaseLoop { phase });
            self.state.is_halted = true;
            return false;
        }
        let to = to.to_owned();
        self.notices.push(MachineNotice::PhaseEntered { from, to });
        match self
            .machine
            .phase(&self.state.phase)
            .map(|phase| &phase.kind)
        {
            Some(PhaseKind::Active { .. }) => true,
            Some(PhaseKind::Stable(_)) => {
                self.check(0);
                false
            }
            Some(PhaseKind::Terminal) => {
                if let Some(unfinished) = self.state.unfinished.take() {
                    self.clear_working_data(&unfinished);
                }
                self.state.after_unfinished = None;
                self.state.signals.clear();
                false
            }
            None => {
                let phase = self.state.phase.clone();
                self.notices.push(MachineNotice::UnknownPhase { phase });
                false
            }
        }
    }

    /// Clears the working data of a finished phase. Keeps only the fields that a person may want to inspect.
    pub(super) fn clear_working_data(&mut self, phase: &str) {
        if let Some(root) = self.state.nodes.get_mut(phase) {
            root.for_each_mut(&mut |node| {
                node.leaf.data = None;
                node.leaf.output = None;
                node.leaf.args = Vec::new();
                node.leaf.status = LeafStatus::Idle;
                node.leaf.remedy = None;
            });
        }
    }

    pub(super) fn check(&mut self, index: usize) {
        let phase = self.machine.phase(&self.state.phase);
        let Some(PhaseKind::Stable(checks)) = phase.map(|phase| &phase.kind) else {
            return;
        };
        self.state.checking = None;
        if index < checks.len() {
            let token = self.next_token();
            self.state.checking = Some((token, index));
            self.started.push(Action::Check { token, index });
        }
    }

    pub(super) fn on_checked(&mut self, token: u64, passed: bool) {
        let Some((_, index)) = self.state.checking.filter(|(pending, _)| *pending == token) else {
            return;
        };
        if !passed {
            return self.check(index + 1);
        }
        let phase = self.machine.phase(&self.state.phase);
        let Some(PhaseKind::Stable(checks)) = phase.map(|phase| &phase.kind) else {
            return;
        };
        self.state.checking = None;
        if let Some(check) = checks.get(index)
            && self.enter(&check.to)
        {
            self.settle();
        }
    }
}
