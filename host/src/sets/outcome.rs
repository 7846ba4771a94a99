//! The state of a set that can make no more progress for now.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member.

use configurator_core::desired::check::CheckedSet;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::deletion::{Deletion, DeletionState};
use configurator_core::graph::labels::hook_name;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::members::Members;
use configurator_core::graph::plan::{EntryState, Plan, SetState};
use configurator_core::graph::removal::RemovalState;
use configurator_core::time::Timestamp;
use configurator_resource::object_set::ObjectSetStatus;

use super::status;
use crate::telemetry::metrics::MemberCounts;

/// The maximum number of failed entries that a message names.
const MAX_NAMED_ENTRIES: usize = 3;

/// The state of a set that can make no more progress for now.
pub(super) enum AttemptEnd {
    Complete,
    Waiting(Option<Timestamp>),
    Failed(Fault),
}

/// The state of a set at the time of a plan.
pub(super) enum PlannedState<'a> {
    /// The set converges on its entries. The string names the change that the set makes.
    Desired(Plan, &'a CheckedSet, &'a str),
    /// The set is being deleted. The string, if set, is the reason why the host may not delete any member yet.
    Deletion(Deletion, Option<&'a str>),
}

/// Returns the outcome of an attempt that has no action left, and the status of the set.
pub(super) fn outcome_and_status(
    state: &PlannedState<'_>,
    members: &Members,
) -> (AttemptEnd, ObjectSetStatus) {
    match state {
        PlannedState::Desired(plan, checked, change) => (
            end_of_plan(plan, checked, change, members),
            status::of_plan(plan, &checked.graph, change, members),
        ),
        PlannedState::Deletion(deletion, blocked_reason) => (
            end_of_deletion(deletion, members),
            status::of_deletion(deletion, *blocked_reason, members),
        ),
    }
}

/// Counts the members of a set by state.
pub(super) fn counts(state: &PlannedState<'_>) -> MemberCounts {
    let mut counts = MemberCounts::default();
    let (entries, removals) = match state {
        PlannedState::Desired(plan, ..) => (plan.entries.as_slice(), plan.removals.as_slice()),
        PlannedState::Deletion(deletion, _) => (&[][..], deletion.members.as_slice()),
    };
    for state in entries {
        let count = match state {
            EntryState::Ready => &mut counts.ready,
            EntryState::Unknown | EntryState::Writing | EntryState::Waiting(_) => {
                &mut counts.waiting
            }
            EntryState::Blocked { .. } => &mut counts.blocked,
            EntryState::Failed(_) => &mut counts.failed,
        };
        *count = count.saturating_add(1);
    }
    for (_, state) in removals {
        let count = match state {
            RemovalState::Blocked { .. } => &mut counts.blocked,
            RemovalState::Failed(_) => &mut counts.failed,
            RemovalState::Deferred | RemovalState::Busy | RemovalState::Waiting(_) => {
                &mut counts.deleting
            }
        };
        *count = count.saturating_add(1);
    }
    counts
}

fn end_of_plan(plan: &Plan, checked: &CheckedSet, change: &str, members: &Members) -> AttemptEnd {
    match plan.state {
        SetState::Ready => AttemptEnd::Complete,
        SetState::Progressing => AttemptEnd::Waiting(plan.wake_at),
        SetState::Unconfirmed { pruned, members } => AttemptEnd::Failed(Fault::new(
            FaultKind::ResourceGeneric,
            status::unconfirmed(pruned, members, change),
        )),
        SetState::Failed => {
            let entries = checked.graph.entries().iter().zip(&plan.entries);
            let failed = entries.filter_map(|(entry, state)| match state {
                EntryState::Failed(reason) => {
                    let name =
                        hook_name(&entry.name).unwrap_or_else(|| format!("entry {:?}", entry.name));
                    Some(format!("{name}: {reason}"))
                }
                _ => None,
            });
            let removals = plan.removals.iter();
            let failed =
                failed.chain(removals.filter_map(|(key, state)| failed_removal(key, state)));
            let mut fault = combined_fault(failed.collect());
            if let Some(prunes) = plan.waiting_prunes(&checked.graph, members) {
                fault.message = format!("{}; {prunes}", fault.message);
            }
            AttemptEnd::Failed(fault)
        }
    }
}

fn end_of_deletion(deletion: &Deletion, members: &Members) -> AttemptEnd {
    match deletion.state {
        DeletionState::Complete => AttemptEnd::Complete,
        DeletionState::Refused if members.is_empty() => AttemptEnd::Complete,
        DeletionState::Refused | DeletionState::Preparing | DeletionState::Progressing => {
            AttemptEnd::Waiting(deletion.wake_at)
        }
        DeletionState::Failed => {
            let failed = deletion.members.iter();
            let failed = failed.filter_map(|(key, state)| failed_removal(key, state));
            AttemptEnd::Failed(combined_fault(failed.collect()))
        }
    }
}

fn failed_removal(key: &MemberKey, state: &RemovalState) -> Option<String> {
    match state {
        RemovalState::Failed(reason) => Some(format!("{key} cannot be deleted: {reason}")),
        _ => None,
    }
}

fn combined_fault(failed: Vec<String>) -> Fault {
    let more = failed.len().saturating_sub(MAX_NAMED_ENTRIES);
    let mut message = failed
        .into_iter()
        .take(MAX_NAMED_ENTRIES)
        .collect::<Vec<_>>()
        .join("; ");
    if more > 0 {
        message.push_str(&format!(
            "; and {more} more; see the status of the ObjectSet"
        ));
    }
    Fault::new(FaultKind::ResourceGeneric, message)
}
