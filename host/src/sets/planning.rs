//! Asks the core for the next actions that bring a set closer to its goal.

use configurator_core::desired::check::CheckedSet;
use configurator_core::desired::marks;
use configurator_core::graph::deletion::{DeletionInput, TerminationPolicy, delete};
use configurator_core::graph::plan::{Action, PlanInput, Pruning};
use configurator_core::time::Timestamp;
use serde_json::Value;

use super::live::LiveSet;
use super::outcome::PlannedState;

/// The next actions for a set.
pub(super) struct PlannedActions<'a> {
    pub(super) actions: Vec<Action>,
    pub(super) wake_at: Option<Timestamp>,
    pub(super) state: PlannedState<'a>,
}

/// The goal of an attempt.
#[derive(Clone, Copy)]
pub(super) enum Goal<'a> {
    /// Each entry has its member, and no other member is left. The string names the change that the set makes.
    Desired(TerminationPolicy, Pruning, &'a CheckedSet, &'a str),
    /// No member remains. The string, if set, is the reason why the host may not delete any member yet.
    Empty(TerminationPolicy, Option<&'a str>),
}

/// The reason why a set is on *hold*, which means that the host only reads it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HoldReason {
    /// An annotation on the owner suspends the set.
    Suspended,
}

impl HoldReason {
    /// Returns the hold that the owner's annotation requests, if any.
    pub(super) fn of(owner: &Value) -> Option<Self> {
        marks::is_true(owner, marks::SUSPEND).then_some(Self::Suspended)
    }
}

pub(super) fn plan_actions<'g>(
    set: &mut LiveSet,
    goal: Goal<'g>,
    parallel: usize,
    now: Timestamp,
) -> PlannedActions<'g> {
    match goal {
        Goal::Desired(policy, pruning, checked, change) => {
            let input = PlanInput {
                graph: &checked.graph,
                version: set.stored.version,
                policy,
                parallel,
                pruning,
                now,
            };
            let mut plan = set.plan(&input);
            PlannedActions {
                actions: std::mem::take(&mut plan.actions),
                wake_at: plan.wake_at,
                state: PlannedState::Desired(plan, checked, change),
            }
        }
        Goal::Empty(policy, blocked_reason) => {
            set.members.expire_drains(now);
            let mut deletion = delete(&DeletionInput {
                members: &set.members,
                policy,
                is_prepared: blocked_reason.is_none(),
                parallel,
                now,
            });
            PlannedActions {
                actions: std::mem::take(&mut deletion.actions),
                wake_at: deletion.wake_at,
                state: PlannedState::Deletion(deletion, blocked_reason),
            }
        }
    }
}
