//! Metrics of machines, flows and Commands.

use std::collections::BTreeMap;

use configurator_core::handler::Cause;
use configurator_core::machine::action::MachineNotice;
use configurator_core::machine::command::APPROVED;
use configurator_core::machine::state::{LeafStatus, NodeState, State};
use configurator_core::time::Timestamp;
use configurator_resource::command::CommandVerb;

use super::Series;
use super::definitions::Metric;
use super::table::Table;
use crate::records::part::Part;

impl Series {
    /// Counts a notice. `state` is the state after the event that caused the notice.
    pub(crate) fn count_notice(&self, notice: &MachineNotice, state: &State) {
        let mut table = self.table();
        if let MachineNotice::FlowCompleted { flow } | MachineNotice::FlowFailed { flow, .. } =
            notice
            && let Some(execution) = state
                .history
                .iter()
                .rfind(|execution| execution.flow == *flow)
        {
            table.observe(
                Metric::FlowDuration,
                &[flow],
                execution.ended.since(execution.started),
            );
        }
        match notice {
            MachineNotice::PhaseEntered { to, .. } => table.add(Metric::Phases, &[to], 1),
            MachineNotice::FlowStarted { flow } => table.add(Metric::Flows, &[flow, "started"], 1),
            MachineNotice::FlowCompleted { flow } => {
                table.add(Metric::Flows, &[flow, "completed"], 1)
            }
            MachineNotice::FlowFailed { flow, .. } => {
                table.add(Metric::Flows, &[flow, "failed"], 1)
            }
            MachineNotice::FlowResumed { flow, .. } => {
                table.add(Metric::Flows, &[flow, "resumed"], 1)
            }
            MachineNotice::FlowRefused { flow, .. } => {
                table.add(Metric::Flows, &[flow, "refused"], 1)
            }
            MachineNotice::StepEnded { error, elapsed, .. } => {
                let outcome = if error.is_none() { "done" } else { "failed" };
                table.add(Metric::Steps, &[outcome], 1);
                table.observe(Metric::StepDuration, &[], *elapsed);
            }
            MachineNotice::StepFailed { .. } => table.add(Metric::Steps, &["retried"], 1),
            MachineNotice::OutcomeUnknown { .. } => table.add(Metric::Steps, &["unknown"], 1),
            MachineNotice::StepStarted { .. }
            | MachineNotice::ActionNeeded { .. }
            | MachineNotice::CommandDone { .. }
            | MachineNotice::CommandRefused { .. }
            | MachineNotice::UnknownPhase { .. }
            | MachineNotice::PhaseLoop { .. } => {}
        }
    }

    pub(crate) fn command(&self, verb: CommandVerb, outcome: &str) {
        self.table()
            .add(Metric::Commands, &[&format!("{verb:?}"), outcome], 1);
    }
}

/// The positions in the records of a worker.
pub(crate) type Positions = Part<Option<Box<Position>>>;

/// The phase and the waits of a machine.
#[derive(Debug)]
pub(crate) struct Position {
    phase: Box<str>,
    waits: Box<[Wait]>,
    /// True if a phase has stopped and can resume, or if the newest phase with steps has failed.
    pub(crate) has_failed: bool,
    /// True if a step waits for its next attempt.
    pub(crate) is_retrying: bool,
}

/// A value of the label `on`, and the start of the wait. The start is part of the stored state, so it survives a restart.
type Wait = (&'static str, Timestamp);

const WAITS: [&str; 6] = [
    "approval",
    "signal",
    "object",
    "timer",
    "resume",
    "unknown_outcome",
];

impl Position {
    pub(crate) fn of(state: &State) -> Self {
        let mut waits = Vec::from_iter(interruption(state));
        // A terminal phase ends the interruption, but the tree that led there keeps its result.
        let newest = state.nodes.values().max_by_key(|root| root.visit);
        let has_failed = !waits.is_empty() || newest.is_some_and(|root| root.fatal);
        let mut is_retrying = false;
        if let Some(root) = state.root() {
            root.for_each(&mut |node| {
                waits.extend(wait_of(node));
                is_retrying |= matches!(
                    node.leaf.status,
                    LeafStatus::Due {
                        cause: Cause::Retry,
                        ..
                    }
                );
            });
        }
        Self {
            has_failed,
            is_retrying,
            phase: state.phase.as_str().into(),
            waits: waits.into(),
        }
    }
}

pub(super) fn add_positions(positions: &Positions, table: &mut Table, now: Timestamp) {
    let mut oldest = BTreeMap::<&str, Timestamp>::new();
    positions.update_all(|_, position| {
        let Some(position) = position else { return };
        if oldest.is_empty() {
            oldest.extend(WAITS.map(|on| (on, now)));
        }
        table.add(Metric::Machines, &[&position.phase], 1);
        for &(on, since) in &position.waits {
            let first = oldest.entry(on).or_insert(since);
            *first = since.min(*first);
        }
    });
    for (on, since) in oldest {
        table.set(Metric::OldestWait, &[on], now.since(since).as_secs());
    }
}

fn wait_of(node: &NodeState) -> Option<Wait> {
    let LeafStatus::Waiting {
        until,
        signals,
        objects,
    } = &node.leaf.status
    else {
        return None;
    };
    let on = if signals.iter().any(|signal| signal == APPROVED) {
        "approval"
    } else if !signals.is_empty() {
        "signal"
    } else if objects.is_empty() && until.is_some() {
        "timer"
    } else {
        "object"
    };
    Some((on, node.start_time?))
}

/// Returns the wait of a phase that has stopped and can resume.
fn interruption(state: &State) -> Option<Wait> {
    let phase = state
        .unfinished
        .as_ref()
        .filter(|phase| state.is_halted || **phase != state.phase)?;
    let root = state.nodes.get(phase)?;
    let (mut on, mut since) = ("resume", root.start_time);
    root.for_each(&mut |node| {
        since = since.max(node.end_time);
        if node.leaf.is_unknown && node.skipped.is_none() {
            on = "unknown_outcome";
        }
    });
    Some((on, since?))
}
