//! Handles [machine](crate::machine) events other than handler results, such as an observed object, a timer, or recovery after a crash.

use super::leaves::join_path;
use super::{Engine, hooks};
use crate::handler::{Cause, Signal};
use crate::machine::action::MachineNotice;
use crate::machine::phase::PhaseKind;
use crate::machine::state::{
    LeafStatus, MAX_SIGNALS, NodeError, NodeState, ObservedVersion, State, push_bounded,
};
use crate::machine::tree::Node;

impl<'m> Engine<'m> {
    pub(super) fn on_observed(&mut self, is_changed: bool, is_canceled: bool) {
        let is_newly_marked = is_canceled && !self.state.has_seen_cancellation;
        if is_canceled != self.state.has_seen_cancellation {
            self.state.has_seen_cancellation = is_canceled;
            self.is_dirty = true;
        }
        if self.state.phase.is_empty() {
            self.start_phase(&self.machine.initial);
        }
        let Some(phase) = self.machine.phase(&self.state.phase) else {
            let phase = self.state.phase.clone();
            return self.notices.push(MachineNotice::UnknownPhase { phase });
        };
        match &phase.kind {
            PhaseKind::Terminal => {}
            PhaseKind::Stable(_) => self.check(0),
            PhaseKind::Active { .. } => {
                if is_newly_marked && !self.state.is_halted {
                    let reason = "the object is marked as canceled".to_owned();
                    self.state.interrupt.get_or_insert(reason);
                }
                if is_changed {
                    self.with_tree(|_, _, root| root.for_each_mut(&mut wake_on_change));
                }
                self.settle();
            }
        }
    }

    pub(super) fn on_recovered(&mut self) {
        let phase = self.state.phase.clone();
        if let Some(mut root) = self.state.nodes.remove(&phase) {
            self.recover(&mut root, &phase);
            self.state.nodes.insert(phase, root);
        }
        if self.state.checking.take().is_some() {
            return self.check(0);
        }
        self.settle();
    }

    /// Recovers the entries that were in progress, including those of nodes that the tree no longer has.
    fn recover(&mut self, state: &mut NodeState, path: &str) {
        if let LeafStatus::Running { is_sent, .. } = state.leaf.status {
            state.leaf.status = LeafStatus::Ready(Cause::Recovered);
            if is_sent {
                state.fail_with_unknown_outcome(self.now);
                self.is_dirty = true;
                let path = path.to_owned();
                self.notices.push(MachineNotice::OutcomeUnknown { path });
            }
        }
        for (name, child) in &mut state.children {
            self.recover(child, &join_path(path, name));
        }
    }

    pub(super) fn on_sending(&mut self, token: u64) {
        let Some(running) = self.running(token) else {
            return;
        };
        let path = running.path;
        if let Some(leaf) = State::node_mut(&mut self.state.nodes, &path)
            && let LeafStatus::Running { is_sent, .. } = &mut leaf.leaf.status
        {
            *is_sent = true;
            self.is_dirty = true;
        }
    }

    pub(super) fn on_superseded(&mut self, token: u64) {
        let Some(running) = self.running(token) else {
            return;
        };
        if let Some(leaf) = State::node_mut(&mut self.state.nodes, &running.path)
            && let LeafStatus::Running { is_sent: false, .. } = leaf.leaf.status
        {
            leaf.leaf.status = LeafStatus::Ready(Cause::Recovered);
        }
        self.settle();
    }

    pub(super) fn tick(&mut self) {
        if self.state.is_halted {
            return;
        }
        self.with_tree(
            |engine, tree, root| match hooks::in_progress(&engine.state, tree, root) {
                Some(hook) => {
                    let state = hook.state_in(root);
                    engine.fire_timers(hook.node, state, &hook.position.path);
                }
                None => engine.fire_timers(tree, root, &tree.name),
            },
        );
        self.settle();
    }

    /// Fails nodes that have timed out, and marks leaves that are due as ready.
    fn fire_timers(&mut self, node: &Node, state: &mut NodeState, path: &str) {
        if state.is_finished() {
            return;
        }
        if let Some((start, timeout)) = state.start_time.zip(node.timeout)
            && start.after(timeout) <= self.now
        {
            let error = NodeError::new(format!("{:?} took longer than {timeout:?}", node.name));
            self.is_dirty = true;
            if matches!(state.leaf.status, LeafStatus::Running { is_sent: true, .. }) {
                // The outcome is unknown, so a person must check it.
                self.abandon(state);
                state.fail_with_unknown_outcome(self.now);
                let path = path.to_owned();
                return self.notices.push(MachineNotice::OutcomeUnknown { path });
            }
            self.cancel_node(state);
            state.has_own_failure = !node.is_leaf();
            state.fail_permanently(error, self.now);
            if node.is_leaf() {
                self.step_ended(path, state.start_time, state.error());
            }
            return;
        }
        match &state.leaf.status {
            LeafStatus::Due { at, cause } if *at <= self.now => {
                state.leaf.status = LeafStatus::Ready(cause.clone());
            }
            LeafStatus::Waiting {
                until: Some(until), ..
            } if *until <= self.now => state.leaf.status = LeafStatus::Ready(Cause::Timer),
            _ => {}
        }
        for child in node.children() {
            if let Some(state) = state.children.get_mut(&child.name) {
                self.fire_timers(child, state, &join_path(path, &child.name));
            }
        }
    }

    pub(super) fn on_changed(&mut self, seen: &ObservedVersion) {
        let key = &seen.object;
        self.with_tree(|_, _, root| {
            root.for_each_mut(&mut |node| {
                if let LeafStatus::Waiting { objects, .. } = &node.leaf.status
                    && objects.contains(key)
                    && node.leaf.seen(key) != Some(&seen.version)
                {
                    seen.clone().replace_in(&mut node.leaf.seen);
                    node.leaf.status = LeafStatus::Ready(Cause::Changed(key.clone()));
                }
            });
        });
        self.settle();
        // Persist the change even for a leaf that the machine cannot enter yet.
        if let Some(root) = self.state.root() {
            let is_dirty = &mut self.is_dirty;
            root.for_each(&mut |node| {
                *is_dirty |= matches!(node.leaf.status, LeafStatus::Ready(Cause::Changed(_)));
            });
        }
    }

    /// Returns whether a leaf of the current phase waits for this signal.
    pub(super) fn is_awaited(&self, name: &str) -> bool {
        let mut is_awaited = false;
        if let Some(root) = self.state.root() {
            root.for_each(&mut |node| {
                is_awaited |= matches!(&node.leaf.status, LeafStatus::Waiting { signals, .. } if signals.iter().any(|other| other == name));
            });
        }
        is_awaited
    }

    pub(super) fn on_signal(&mut self, signal: Signal) {
        let mut is_delivered = false;
        self.with_tree(|_, _, root| {
            root.for_each_mut(&mut |node| {
                if let LeafStatus::Waiting { signals, .. } = &node.leaf.status
                    && signals.contains(&signal.name)
                {
                    node.leaf.status = LeafStatus::Ready(Cause::Again);
                    node.leaf.signal = Some(signal.clone());
                    is_delivered = true;
                }
            });
        });
        self.is_dirty = true;
        if !is_delivered {
            push_bounded(&mut self.state.signals, signal, MAX_SIGNALS);
        }
        self.settle();
    }
}

/// Wakes a leaf after its object changed. The change ends any backoff or `again` delay, and any wait that names no time, signal or object.
fn wake_on_change(node: &mut NodeState) {
    match &node.leaf.status {
        LeafStatus::Due { cause, .. } => node.leaf.status = LeafStatus::Ready(cause.clone()),
        LeafStatus::Waiting {
            until: None,
            signals,
            objects,
        } if signals.is_empty() && objects.is_empty() => {
            node.leaf.status = LeafStatus::Ready(Cause::Again);
        }
        _ => {}
    }
}
