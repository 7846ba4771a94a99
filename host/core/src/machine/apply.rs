//! The transition function of a [machine](crate::machine).

mod commands;
mod flows;
mod hooks;
mod leaves;
mod phases;
mod results;
mod wakes;

use super::action::{Action, MachineNotice};
use super::event::Event;
use super::phase::Machine;
use super::state::{NodeState, State};
use super::tree::Node;
use crate::request::ObjectKey;
use crate::time::Timestamp;

/// Applies an event to a state. Returns the new state and the actions to execute.
///
/// # Guarantees
/// - The machine does not enter a completed leaf again unless the leaf's phase or flow restarts.
/// - A leaf has at most one entry in progress, and only the result of that entry counts.
/// - The caller stores the new state before any action that depends on it. See [`Action::Persist`].
/// - The size of the tree and the number of phases limit the time that this function takes.
#[must_use]
pub fn apply(
    machine: &Machine,
    state: State,
    event: Event,
    now: Timestamp,
) -> (State, Vec<Action>) {
    let mut engine = Engine {
        machine,
        state,
        now,
        abandoned: Vec::new(),
        notices: Vec::new(),
        started: Vec::new(),
        is_dirty: false,
        transitions: 0,
    };
    engine.handle(event);
    engine.into_parts()
}

/// Returns the time at which the next [`Event::Tick`] is due, or `None` if only another event can advance the machine.
#[must_use]
pub fn deadline(machine: &Machine, state: &State) -> Option<Timestamp> {
    let (tree, root) = active_tree(machine, state)?;
    root.deadline(tree)
}

/// Returns the tree that can make progress, with its state: a failure hook in progress, or else the tree of the phase.
fn active_tree<'m, 's>(
    machine: &'m Machine,
    state: &'s State,
) -> Option<(&'m Node, &'s NodeState)> {
    let root = state.root().filter(|_| !state.is_halted)?;
    let tree = machine.tree_of(&state.phase, Some(root))?;
    match hooks::in_progress(state, tree, root) {
        Some(hook) => Some((hook.node, state.node(&hook.position.path)?)),
        None => Some((tree, root)),
    }
}

/// Returns the objects that leaves wait for, each with the version that the leaf last saw. Reporting a different version wakes the leaf.
#[must_use]
pub fn awaited<'s>(machine: &Machine, state: &'s State) -> Vec<(&'s ObjectKey, Option<&'s str>)> {
    let mut objects = Vec::new();
    if let Some((tree, root)) = active_tree(machine, state) {
        root.awaited(tree, &mut objects);
    }
    objects
}

struct Engine<'m> {
    machine: &'m Machine,
    state: State,
    now: Timestamp,
    abandoned: Vec<u64>,
    notices: Vec<MachineNotice>,
    started: Vec<Action>,
    is_dirty: bool,
    transitions: usize,
}

impl<'m> Engine<'m> {
    fn into_parts(self) -> (State, Vec<Action>) {
        let abandoned = self
            .abandoned
            .into_iter()
            .map(|token| Action::Abandon { token });
        let persist = self.is_dirty.then_some(Action::Persist);
        let notices = self.notices.into_iter().map(Action::Notify);
        let actions = abandoned.chain(persist).chain(notices).chain(self.started);
        (self.state, actions.collect())
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Observed {
                is_changed,
                is_canceled,
            } => self.on_observed(is_changed, is_canceled),
            Event::Deleted => {
                self.state.checking = None;
                self.with_tree(|engine, _, root| engine.cancel_node(root));
            }
            Event::Recovered => self.on_recovered(),
            Event::Sending { token } => self.on_sending(token),
            Event::Ended { token, end } => self.on_ended(token, end),
            Event::Superseded { token } => self.on_superseded(token),
            Event::Checked { token, passed } => self.on_checked(token, passed),
            Event::Tick => self.tick(),
            Event::Changed(seen) => self.on_changed(&seen),
            Event::Command(command) => self.command(command),
        }
    }

    /// Returns the tree of a phase. If the tree has a flow, this is the tree that the phase started with.
    fn tree(&self, phase: &str) -> Option<&'m Node> {
        self.machine.tree_of(phase, self.state.nodes.get(phase))
    }

    /// Calls `act` with the tree of the current phase and the state of that tree.
    fn with_tree(&mut self, act: impl FnOnce(&mut Self, &'m Node, &mut NodeState)) {
        let Some(tree) = self.tree(&self.state.phase) else {
            return;
        };
        let phase = self.state.phase.clone();
        let mut root = self.state.nodes.remove(&phase).unwrap_or_default();
        act(self, tree, &mut root);
        self.state.nodes.insert(phase, root);
    }
}
