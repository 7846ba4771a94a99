//! Starts handler entries and checks, and reports their outcomes to the machine.
//!
//! An *entry* is one invocation of a handler by a machine, including all attempts. A *leaf* is a handler in a phase's tree. A *remedy* is a
//! handler that runs after an error, before the machine retries the failed handler.

use std::time::Duration;

use configurator_core::handler::{Cause, Outcome};
use configurator_core::machine::action::{Action, Entry, Role};
use configurator_core::machine::event::{EntryResult, Event, LeafFailure, LeafOutput};
use configurator_core::machine::phase::{PhaseKind, When};
use configurator_core::machine::state::{NodeError, State};
use configurator_core::machine::tree::{Node, NodeKind};
use configurator_core::module::RunModule;
use configurator_core::pipeline::{HandlerName, HandlerRef};
use configurator_core::run::{Pause, Run, RunEnd, RunMember, RunOutcome, RunStart, Step};
use configurator_guest::module::Module;
use futures::FutureExt as _;
use futures::future::Abortable;

use super::memory::{MachineMemory, ParkReason, ParkedEntry};
use super::set_claims::SetClaim;
use super::upkeep::UPKEEP;
use super::{LeafEnd, MachineRun, REMEDY, TurnEnd, await_while_polling_leaves};
use crate::run::driver::{LeafContext, drive};
use crate::run::interruption::Interruption;

impl MachineRun {
    /// Records the module that the phase starts with, if its entries are pinned to it. Replaces a pin to a module that was rolled back.
    pub(super) fn pin_module(&mut self) {
        let mode = self.start.configurator.machine.as_ref();
        let is_pinned = mode.is_some_and(|mode| mode.pins_modules);
        let State { phase, nodes, .. } = &mut self.memory.state;
        if let Some(root) = nodes.get_mut(phase)
            && is_pinned
            && root
                .module
                .as_deref()
                .is_none_or(|module| self.context.rollout.is_rolled_back(module))
        {
            let module = self.context.rollout.choose(&self.start.members);
            root.module = Some(module.digest().to_owned());
            self.machine_context.pinned_modules.cache(&module);
        }
    }

    /// Returns the module for an entry: the module that its phase is pinned to, or else the current module.
    pub(super) async fn module_of_entry(&mut self) -> Result<RunModule, String> {
        self.pin_module();
        let Self {
            machine_context,
            memory,
            leaves,
            ..
        } = self;
        let MachineMemory { state, ended, .. } = &mut **memory;
        let mode = self.start.configurator.machine.as_ref();
        let root = state
            .root()
            .filter(|_| mode.is_some_and(|mode| mode.pins_modules));
        let Some(pinned) = root.and_then(|root| root.module.as_deref()) else {
            return Ok(self.context.rollout.choose(&self.start.members));
        };
        let module =
            await_while_polling_leaves(leaves, ended, machine_context.pinned_modules.get(pinned))
                .await;
        let module = module.map(|module| {
            self.context
                .rollout
                .with_own_parameters(module, &self.start.members)
        });
        module.map_err(|reason| {
            format!(
                "the phase started with the module {pinned} and stays on it (spec.machine.moduleUpgrade is Pinned), but the module is unavailable: {reason}. Restore the module, or restart the phase with a Command with verb Restart"
            )
        })
    }

    /// Fails an entry before the host calls its handler.
    pub(super) fn fail_entry(&mut self, entry: &Entry, reason: String, is_fatal: bool) {
        let failure = LeafFailure {
            error: NodeError::new(reason),
            is_fatal,
            is_unknown: false,
            retry_after: None,
        };
        let (token, end) = (entry.token, EntryResult::Failed(failure));
        self.events.push_back(Event::Ended { token, end });
    }

    pub(super) fn enter(&mut self, mut entry: Entry, module: RunModule) -> Result<(), TurnEnd> {
        let start = self.leaf_start(module)?;
        if let Some(message) = missing_handler(&start, &entry.handler) {
            self.fail_entry(&entry, message, true);
            return Ok(());
        }
        let memory = &self.memory;
        let previous_results = memory
            .results
            .get(&self.results_key(&entry.path, &entry.handler));
        let is_repeat = matches!(entry.cause, Cause::Again | Cause::Retry);
        if is_repeat && previous_results.is_none() {
            // The results of the previous entry are lost. The host that had them has stopped, or this host has evicted them.
            entry.cause = Cause::Recovered;
        }
        if let Some((last, results)) = entry.last.as_mut().zip(previous_results) {
            last.request_results.clone_from(results);
        }
        let phase = memory.state.phase.clone();
        let tree = self.tree(&phase);
        let before = tree.and_then(|tree| tree.predecessors(&entry.path, Vec::new()));
        let results = match before {
            Some(before) if !before.is_empty() => {
                let results = before.iter().filter_map(|path| memory.results.get(path));
                results.flatten().cloned().collect()
            }
            _ => memory.previous_phase_results.clone(),
        };
        let now = self.context.clock.now();
        let origin = self.context.origins.of(&self.member.uid);
        let (run, step) = Run::enter_leaf(&origin, start, &phase, entry, results, now);
        self.drive(run, step, LeafEnd::Entry);
        Ok(())
    }

    pub(super) fn check(&mut self, token: u64, index: usize) -> Result<(), TurnEnd> {
        let machine = self.machine.clone();
        let Some(phase) = machine.phase(&self.memory.state.phase) else {
            return Ok(());
        };
        let PhaseKind::Stable(checks) = &phase.kind else {
            return Ok(());
        };
        match checks.get(index).map(|check| &check.when) {
            None => {}
            Some(When::Expression(text)) => {
                let holds = match self.machine_context.conditions.get(text) {
                    Some(Ok(condition)) => condition.evaluate(&self.memory.handle.object),
                    Some(Err(error)) => Err(error.clone()),
                    None => Ok(false),
                };
                let passed = holds.unwrap_or_else(|error| {
                    // The usual reason is a field that does not exist yet.
                    tracing::debug!(object = %self.member.key, phase = phase.name, expression = text, %error, "a check could not be evaluated");
                    false
                });
                self.events.push_back(Event::Checked { token, passed });
            }
            Some(When::Handler(handler)) => {
                let visit = self.memory.state.visit;
                let entry =
                    Entry::of_phase(Role::Check, token, phase, visit, handler.as_str().into());
                let start = self.leaf_start(self.context.rollout.choose(&self.start.members))?;
                let now = self.context.clock.now();
                let origin = self.context.origins.of(&self.member.uid);
                let (run, step) =
                    Run::enter_leaf(&origin, start, &phase.name, entry, Vec::new(), now);
                self.drive(run, step, move |outcome| LeafEnd::Check(token, outcome));
            }
        }
        Ok(())
    }

    pub(super) fn drive(
        &mut self,
        mut run: Run,
        step: Step,
        end: impl FnOnce(Box<RunOutcome<Run>>) -> LeafEnd + Send + 'static,
    ) {
        run.set_cause(self.cause.clone());
        run.set_origins([self.origin.clone()]);
        run.add_known_secrets(&self.memory.secrets);
        let token = run.token();
        let (abort, registration) = Interruption::new();
        let machine = Some(LeafContext {
            interruption: abort.clone(),
            is_being_deleted: self.is_being_deleted,
            gate: self.gate.clone(),
            status: self.memory.status.clone(),
            checkpoint: self.checkpoint,
            set: self.set_claim(&run),
        });
        let driving = drive(
            self.context.clone(),
            run,
            step,
            self.permit.clone(),
            machine,
            self.slot.enter(),
        );
        let driving = Abortable::new(driving, registration);
        if let Some(token) = token {
            self.aborts.insert(token, abort);
        }
        let end = driving.map(|outcome| Some(end(Box::new(outcome.ok()?))));
        self.leaves.push(end.boxed());
    }

    /// Returns an entry's permission to return the object's set. Returns `None` if the entry does not belong to a node, or if the
    /// Configurator has no sets.
    fn set_claim(&self, run: &Run) -> Option<SetClaim> {
        let has_sets = self.context.sets.is_some();
        let tree = self.tree(&self.memory.state.phase).filter(|_| has_sets)?;
        let path = run.phase();
        tree.at(path)?;
        Some(SetClaim {
            claims: self.memory.claims.clone(),
            path: path.to_owned(),
            parallel_paths: tree.concurrent_leaves(path),
        })
    }

    /// Returns the event for an entry that ended, or `None` if the entry is paused.
    pub(super) fn on_entry_ended(&mut self, outcome: RunOutcome<Run>) -> Option<Event> {
        let (mut run, pause) = self.record_outcome(outcome);
        let token = run.token()?;
        self.aborts.remove(&token);
        if let Some((reason, after)) = pause.and_then(ParkReason::of) {
            self.park(run, reason, after);
            self.restart_outdated();
            return None;
        }
        let (end, results) = run.take_entry_result()?;
        let key = self.results_key(run.phase(), run.handler()?);
        self.memory.results.insert(key, results);
        Some(Event::Ended { token, end })
    }

    /// Keeps a paused entry until it resumes.
    pub(super) fn park(&mut self, run: Run, reason: ParkReason, after: Option<Duration>) {
        // Store the first phase now. Otherwise the host stores it only when its first entry ends, which may take a long time.
        if !self.memory.handle.is_stored() {
            self.memory.pending.push_back(Action::Persist);
        }
        let due = after.map(|after| self.context.clock.now().after(after));
        self.memory.parked.push(ParkedEntry { run, reason, due });
    }

    /// Restarts waiting entries that started before the machine's object or module changed, because the objects that they wait for may
    /// never become ready. The same holds for an endpoint that the object no longer names.
    pub(super) fn restart_outdated(&mut self) {
        let mode = self.start.configurator.machine.as_ref();
        let is_pinned = mode.is_some_and(|mode| mode.pins_modules);
        let module = self.context.rollout.choose(&self.start.members);
        let stale_below = self.memory.stale_below;
        let object = &self.memory.handle.object;
        let is_stale = |parked: &mut ParkedEntry| {
            let waits = matches!(parked.reason, ParkReason::Members | ParkReason::Unready(_));
            let is_old = parked.run.token().is_some_and(|token| token < stale_below);
            let has_other_module = !is_pinned && parked.run.module().digest() != module.digest();
            let is_outdated =
                waits && (is_old || has_other_module) || parked.run.has_outdated_endpoints(object);
            is_outdated && !parked.run.has_sent_once()
        };
        for parked in self.memory.parked.extract_if(.., is_stale) {
            match parked.run.token() {
                // The upkeep runs again at the end of the turn.
                Some(UPKEEP) | None => {}
                Some(token) => self.events.push_back(Event::Superseded { token }),
            }
        }
    }

    /// Drops the entry with this token.
    pub(super) fn abandon(&mut self, token: u64) {
        if let Some(abort) = self.aborts.remove(&token) {
            abort.stop(self.is_being_deleted);
        }
        let has_token = |run: &Run| run.token() == Some(token);
        self.memory.parked.retain(|parked| !has_token(&parked.run));
    }

    pub(super) fn on_check_ended(
        &mut self,
        token: u64,
        outcome: RunOutcome<Run>,
    ) -> Result<Event, TurnEnd> {
        let (mut run, pause) = self.record_outcome(outcome);
        match pause {
            Some(Pause::Park { after, failure, .. }) => {
                return Err(self.end_by_refusal(&run, &failure, after));
            }
            // The check restarts.
            Some(unready @ Pause::Unready { .. }) => {
                return Err(TurnEnd::Ended(RunEnd::Paused(unready)));
            }
            // A check is not allowed to return a set.
            Some(Pause::Resend { .. } | Pause::Members { .. }) | None => {}
        }
        let is_done = |output: &LeafOutput| output.outcome == Outcome::Done;
        let passed = matches!(run.take_entry_result(), Some((EntryResult::Output(output), _)) if is_done(&output));
        Ok(Event::Checked { token, passed })
    }

    /// Records the writes and secrets of a run. Returns the run, and its pause if it paused.
    pub(super) fn record_outcome(&mut self, outcome: RunOutcome<Run>) -> (Run, Option<Pause>) {
        let RunOutcome {
            end,
            run,
            own_writes,
            has_written,
            ..
        } = outcome;
        // Between checkpoints, the host need not read the object again, because the watch reports changes by other writers.
        self.is_fresh &= own_writes.is_empty()
            && run.continues_immediately()
            && !self.checkpoint.is_due(self.context.clock.now());
        self.writes.has_written |= has_written;
        self.writes.own_writes.extend(own_writes);
        for secret in run.secrets() {
            if !self.memory.secrets.contains(secret) {
                self.memory.secrets.push(secret.clone());
            }
        }
        crate::telemetry::redaction::limit_notes(&mut self.memory.secrets);
        let pause = match end {
            RunEnd::Paused(pause) => Some(pause),
            RunEnd::Finished(_) => None,
        };
        (run, pause)
    }

    /// Returns the key of this handler's results. The handler is either the leaf's own or a remedy that runs in its place.
    pub(super) fn results_key(&self, path: &str, handler: &HandlerRef) -> String {
        match self.handler_of(path) == Some(handler) {
            true => path.to_owned(),
            false => [path, REMEDY].concat(),
        }
    }

    /// Returns the tree of a phase. For a flow, this is the tree that the phase started with.
    pub(super) fn tree(&self, phase: &str) -> Option<&Node> {
        let root = self.memory.state.nodes.get(phase);
        self.machine.tree_of(phase, root)
    }

    pub(super) fn handler_of(&self, path: &str) -> Option<&HandlerRef> {
        let tree = self.tree(&self.memory.state.phase);
        match tree.and_then(|tree| tree.at(path)).map(|node| &node.kind) {
            Some(NodeKind::Leaf { handler, .. }) => Some(handler),
            _ => None,
        }
    }

    /// Returns the inputs for the run of a leaf. Each entry uses a single module, but the next entry may use a different one.
    pub(super) fn leaf_start(&mut self, module: RunModule) -> Result<RunStart, TurnEnd> {
        let object = match &self.handler_view {
            Some(view) => view.clone(),
            None => {
                let view = self
                    .machine_context
                    .store
                    .handler_view(&self.memory.handle, &self.start.configurator);
                let view = view.map_err(|fault| self.end_by_fault(fault))?;
                self.handler_view = Some(view.clone());
                view
            }
        };
        let members = vec![RunMember {
            object,
            ..self.member.clone()
        }];
        Ok(RunStart {
            module,
            members,
            ..self.start.clone()
        })
    }

    /// Exits a phase. Passes the request results of its last leaves to the first leaves of the next phase.
    pub(super) fn leave_phase(&mut self, phase: &str) {
        self.abort_upkeep();
        self.memory.claims.clear();
        let Some(last) = self.tree(phase).map(Node::last_leaves) else {
            return;
        };
        let memory = &mut self.memory;
        let results = last.iter().filter_map(|path| memory.results.get(path));
        memory.previous_phase_results = results.flatten().cloned().collect();
        memory.results.clear();
    }
}

/// Describes the first handler that the modules lack. A stored tree may have been declared for other modules.
pub(crate) fn missing_handler(start: &RunStart, handlers: &HandlerRef) -> Option<String> {
    handlers.names().find_map(|HandlerName { module, name }| {
        let module = match module {
            None => &start.module,
            Some(key) => match start.configurator.modules.get(key) {
                Some(module) => module,
                None => return Some(format!("spec.modules does not have {key:?} any more")),
            },
        };
        let module = module.get::<Module>()?;
        module.description().handler(name).is_none().then(|| {
            format!(
                "the module does not have the handler {name:?} any more; it has: {}",
                module.handler_names()
            )
        })
    })
}
