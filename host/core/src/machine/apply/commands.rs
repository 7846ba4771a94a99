//! Executes Commands from a person or another controller.

use serde_json::json;

use super::Engine;
use crate::document::Document;
use crate::handler::Signal;
use crate::machine::action::MachineNotice;
use crate::machine::command::{APPROVED, Command, Requester, Verb};
use crate::machine::phase::PhaseKind;
use crate::machine::state::{MAX_COMMANDS, NodeState, State, push_bounded};

const CANNOT_CANCEL: &str = "requests that may be sent only once are in flight";

impl<'m> Engine<'m> {
    pub(super) fn command(&mut self, command: Command) {
        let Command {
            uid,
            requester,
            verb,
        } = command;
        if self.state.commands.contains(&uid) {
            return;
        }
        self.is_dirty = true;
        push_bounded(&mut self.state.commands, uid.clone(), MAX_COMMANDS);
        let position = self.notices.len();
        let notice = match self.execute_command(&requester, verb) {
            Ok(()) => MachineNotice::CommandDone { uid },
            Err(reason) => MachineNotice::CommandRefused { uid, reason },
        };
        self.notices.insert(position, notice);
    }

    fn execute_command(&mut self, requester: &Requester, verb: Verb) -> Result<(), String> {
        let phase = self.machine.phase(&self.state.phase);
        let kind = phase.map(|phase| &phase.kind);
        let is_active = matches!(kind, Some(PhaseKind::Active { .. }));
        let is_in_progress = is_active && !self.state.is_halted;
        match verb {
            Verb::Approve if self.is_awaited(APPROVED) => {
                let Requester { name, is_verified } = requester;
                let data = Document::of(&json!({"by": name, "verified": is_verified}));
                self.on_signal(Signal {
                    name: APPROVED.to_owned(),
                    data: Some(data.map_err(|error| error.to_string())?),
                });
                Ok(())
            }
            Verb::Approve => Err("nothing waits for an approval".to_owned()),
            Verb::Cancel if is_in_progress => {
                self.state.interrupt = Some(format!("canceled by {requester}"));
                self.settle();
                Ok(())
            }
            Verb::Cancel => Err("nothing is in progress".to_owned()),
            Verb::Resume(_) if is_in_progress => {
                Err(format!("the phase {:?} is in progress", self.state.phase))
            }
            Verb::Resume(from) => {
                let unfinished = self.state.unfinished.clone();
                let unfinished = unfinished.ok_or("no phase was interrupted")?;
                // Use the current tree and module, because the person who resumes may have fixed the declaration or the module.
                if self.machine.tree(&unfinished).is_some()
                    && let Some(root) = self.state.nodes.get_mut(&unfinished)
                {
                    root.tree = self.machine.digest(&unfinished).map(str::to_owned);
                    root.module = None;
                }
                self.reopen(&unfinished, from);
                self.state.unfinished = None;
                if self.go_to(&unfinished) {
                    self.settle();
                }
                Ok(())
            }
            Verb::Restart => self.restart(),
            Verb::Signal(signal) => {
                self.on_signal(signal);
                Ok(())
            }
            Verb::Skip { node, reason } => {
                self.skip(&node, format!("{reason}; skipped by {requester}"))
            }
        }
    }

    fn restart(&mut self) -> Result<(), String> {
        let phase = self.machine.phase(&self.state.phase);
        let restart_phase = match phase.map(|phase| &phase.kind) {
            Some(PhaseKind::Active { .. }) => self.state.phase.clone(),
            Some(PhaseKind::Terminal) => self.machine.initial.clone(),
            None if self.state.phase.is_empty() => self.machine.initial.clone(),
            Some(PhaseKind::Stable(_)) | None => {
                let unfinished = self.state.unfinished.clone();
                unfinished.ok_or("no phase was interrupted, and none is in progress")?
            }
        };
        if self.state.root().is_some_and(NodeState::is_sent) {
            return Err(CANNOT_CANCEL.to_owned());
        }
        self.with_tree(|engine, _, root| engine.cancel_node(root));
        if self.start_phase(&restart_phase) {
            self.settle();
        }
        Ok(())
    }

    fn skip(&mut self, path: &str, reason: String) -> Result<(), String> {
        let now = self.now;
        let phase = path.split('/').next().unwrap_or_default();
        let is_current = phase == self.state.phase;
        if !is_current && self.state.unfinished.as_deref() != Some(phase) {
            return Err(format!(
                "{path:?} is not in the current phase or in an interrupted phase"
            ));
        }
        let tree = self.tree(phase);
        if tree.and_then(|tree| tree.at(path)).is_none() {
            return Err(format!("there is no node {path:?}"));
        }
        let root = self.state.nodes.entry(phase.to_owned()).or_default();
        let state = path.split('/').skip(1).fold(root, |state, name| {
            // A node counts as started if a Command skips one of its descendants.
            state.start_time.get_or_insert(now);
            state.children.entry(name.to_owned()).or_default()
        });
        if state.has_succeeded() {
            return Err(format!("{path:?} is done"));
        }
        if state.is_sent() {
            return Err(CANNOT_CANCEL.to_owned());
        }
        let mut node = std::mem::take(state);
        self.cancel_node(&mut node);
        node.end_canceled(now);
        node.clear_failure();
        node.done = true;
        node.end_time = Some(now);
        node.skipped = Some(reason);
        self.step_ended(path, node.start_time, None);
        if let Some(state) = State::node_mut(&mut self.state.nodes, path) {
            *state = node;
        }
        if let Some((tree, root)) = tree.zip(self.state.nodes.get_mut(phase)) {
            root.derive(tree, now);
            if !is_current || self.state.is_halted {
                root.end_canceled(now);
            }
        }
        if is_current {
            self.settle();
        }
        Ok(())
    }
}
