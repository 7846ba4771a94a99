//! Maintains the object's set while its phase is idle. The phase's upkeep repairs the set. Without an upkeep, the host only reports
//! external changes to members.
//!
//! The *upkeep* is the handler that returns an object's desired set in a stable or terminal phase. A *member* is an object, key or secret
//! that belongs to a desired set.

use configurator_core::machine::action::{Entry, Role};
use configurator_core::machine::event::Event;
use configurator_core::machine::phase::{PhaseKind, When};
use configurator_core::plan::Failure;
use configurator_core::run::{Finish, Run, RunEnd, RunOutcome, RunStart};
use futures::FutureExt as _;
use futures::future::Abortable;

use super::failures::end_by_failure;
use super::memory::{ParkReason, ParkedEntry};
use super::{LeafEnd, MachineRun, TurnEnd};
use crate::sets::{Sets, Unattended};

/// The token of the upkeep. No machine entry uses it.
pub(super) const UPKEEP: u64 = u64::MAX;

impl MachineRun {
    /// Starts the upkeep of the phase. If the phase has no upkeep, inspects the set instead. This
    /// happens once per turn, and again after an event on the object. Returns whether anything started.
    pub(super) fn start_upkeep(&mut self) -> Result<bool, TurnEnd> {
        let should_skip =
            self.has_started_upkeep || self.is_being_deleted || self.stop.is_cancelled();
        let context = self.context.clone();
        if should_skip || context.sets.is_none() {
            return Ok(false);
        }
        self.has_started_upkeep = true;
        let uses_set = |parked: &ParkedEntry| {
            parked.run.token() == Some(UPKEEP) || matches!(parked.reason, ParkReason::Members)
        };
        let machine = self.machine.clone();
        let Some(phase) = machine.phase(&self.memory.state.phase) else {
            return Ok(false);
        };
        if self.memory.parked.iter().any(uses_set) {
            return Ok(false);
        }
        let start = self.leaf_start(context.rollout.choose(&self.start.members))?;
        match &phase.upkeep {
            Some(handler) => {
                let visit = self.memory.state.visit;
                let entry = Entry::of_phase(Role::Upkeep, UPKEEP, phase, visit, handler.clone());
                let now = context.clock.now();
                let origin = self.context.origins.of(&self.member.uid);
                let (run, step) =
                    Run::enter_leaf(&origin, start, &phase.name, entry, Vec::new(), now);
                self.drive(run, step, LeafEnd::Upkeep);
            }
            None => self.inspect(start),
        }
        Ok(true)
    }

    /// Inspects the set and reports external changes to its members.
    fn inspect(&mut self, start: RunStart) {
        let context = self.context.clone();
        let permit = self.permit.clone();
        let secrets = self.memory.secrets.clone();
        let inspecting = async move {
            let inspected = context
                .inspect_set(start, &secrets, permit.as_deref(), Unattended::NoUpkeep)
                .await;
            LeafEnd::Inspected(inspected.err().map(Box::new))
        };
        let (abort, registration) = crate::run::interruption::Interruption::new();
        let inspecting = Abortable::new(inspecting, registration);
        self.aborts.insert(UPKEEP, abort);
        self.leaves.push(inspecting.map(Result::ok).boxed());
    }

    /// Handles the outcome of the upkeep.
    pub(super) fn on_upkeep_ended(&mut self, outcome: RunOutcome<Run>) -> Result<(), TurnEnd> {
        if self.aborts.remove(&UPKEEP).is_none() {
            // The host aborted the upkeep after the upkeep had already ended.
            return Ok(());
        }
        let failure = match &outcome.end {
            RunEnd::Finished(Finish::Failed { failure, .. }) => Some(failure.clone()),
            RunEnd::Finished(_) | RunEnd::Paused(_) => None,
        };
        let (run, pause) = self.record_outcome(outcome);
        if let Some((reason, after)) = pause.and_then(ParkReason::of) {
            self.park(run, reason, after);
        }
        if let Some(failure) = failure {
            return Err(self.end_by_upkeep_failure(failure));
        }
        // No watch reports the host's own write as a change. An upkeep may ask for the same phase after each visit, so once is enough.
        if !self.has_upkeep_fired && self.has_due_event() {
            self.has_upkeep_fired = true;
            self.is_fresh = false;
            self.events.push_back(Event::Observed {
                is_changed: false,
                is_canceled: self.memory.state.has_seen_cancellation,
            });
        }
        Ok(())
    }

    /// Returns whether the latest status makes the expression of one of the phase's events true.
    fn has_due_event(&self) -> bool {
        let phase = self.machine.phase(&self.memory.state.phase);
        let Some(PhaseKind::Stable(checks)) = phase.map(|phase| &phase.kind) else {
            return false;
        };
        let mut conditions = checks.iter().filter_map(|check| match &check.when {
            When::Expression(text) => self.machine_context.conditions.get(text)?.as_ref().ok(),
            When::Handler(_) => None,
        });
        (self.memory.status)
            .has_applied(|object| conditions.any(|it| it.evaluate(object) == Ok(true)))
    }

    /// Returns how the turn ends after this upkeep failure.
    pub(super) fn end_by_upkeep_failure(&self, failure: Failure) -> TurnEnd {
        TurnEnd::Ended(end_by_failure(&self.start, failure))
    }

    /// Returns whether the upkeep waits for members that its handler may have read. The handler must see their changes.
    pub(super) fn has_outdated_upkeep(&self) -> bool {
        let waits = |parked: &ParkedEntry| {
            parked.run.token() == Some(UPKEEP) && matches!(parked.reason, ParkReason::Members)
        };
        self.context
            .sets
            .as_deref()
            .is_some_and(Sets::reports_every_change)
            && self.memory.parked.iter().any(waits)
    }

    /// Aborts the upkeep, so that the next entry can use the set.
    pub(super) fn abort_upkeep(&mut self) {
        self.has_started_upkeep = false;
        self.abandon(UPKEEP);
    }
}
