//! The user-facing status of a set.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member.

use std::collections::BTreeSet;

use configurator_core::desired::marks;
use configurator_core::graph::Graph;
use configurator_core::graph::deletion::{Deletion, DeletionState};
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::members::Members;
use configurator_core::graph::plan::{EntryState, Plan, SetState};
use configurator_core::graph::removal::RemovalState;
use configurator_core::time::Timestamp;

use crate::redaction::{Reach, Redact, Redactor};
use crate::resource::object_set::{
    MAX_LISTED_MEMBERS, MemberStatus, ObjectSetStatus, SetCondition, SetOwner,
};

/// The state of a set whose change would delete too many members, or other people's objects.
pub(super) const UNCONFIRMED: &str = "Unconfirmed";
/// The state of a set whose owner suspends it.
pub(super) const SUSPENDED: &str = "Suspended";
/// The state of a set that another client changed and that no handler currently maintains.
const DRIFTED: &str = "Drifted";
/// The maximum length of a reason, in characters.
const MAX_REASON: usize = 1024;

/// The revisions that a status shows.
#[derive(Clone, Copy)]
pub(super) struct Revisions {
    pub(super) latest: u64,
    /// The revision that an undo has restored.
    pub(super) held: Option<u64>,
}

/// Returns the status of a set whose owner is not being deleted. `change` is the annotation value that confirms a large prune.
pub(super) fn of_plan(
    plan: &Plan,
    graph: &Graph,
    change: &str,
    members: &Members,
) -> ObjectSetStatus {
    let entries = graph.entries().iter().zip(&plan.entries).enumerate();
    let unready = entries.filter(|(_, (_, state))| **state != EntryState::Ready);
    let mut unready: Vec<_> = unready.collect();
    // Keep only the most relevant entries, because a set may have more entries than a user can read.
    unready.sort_by_key(|(_, (_, state))| rank(name_of_state(state)));
    unready.truncate(MAX_LISTED_MEMBERS);
    let unready = unready
        .into_iter()
        .map(|(index, (entry, state))| MemberStatus {
            object: entry.key.to_string(),
            entry: entry.name.clone(),
            state: name_of_state(state).to_owned(),
            waits_for: match state {
                EntryState::Blocked { by } => name_of(graph, *by),
                _ => String::new(),
            },
            reason: truncated(&plan.reason(graph, index).unwrap_or_default()),
        });
    let ready = plan
        .entries
        .iter()
        .filter(|state| **state == EntryState::Ready);
    let held = held(plan, graph, members);
    let state = match plan.state {
        SetState::Progressing if held.is_some() => UNCONFIRMED,
        SetState::Progressing => "Progressing",
        SetState::Ready => "Ready",
        SetState::Failed => "Failed",
        SetState::Unconfirmed { .. } => UNCONFIRMED,
    };
    let unconfirmed = match plan.state {
        SetState::Unconfirmed { pruned, members } => Some(unconfirmed(pruned, members, change)),
        _ => held,
    };
    let removals = of_removals(&plan.removals, members);
    status(
        state,
        ready.count(),
        members,
        unready.chain(removals).collect(),
        unconfirmed,
    )
}

/// Returns the status of a set whose owner is being deleted. `blocked_reason` is the reason why the host may not delete any member yet.
pub(super) fn of_deletion(
    deletion: &Deletion,
    blocked_reason: Option<&str>,
    members: &Members,
) -> ObjectSetStatus {
    let (state, reason) = match deletion.state {
        DeletionState::Refused => (
            "Kept",
            Some("the termination policy of the owner is DoNotTerminate".to_owned()),
        ),
        DeletionState::Failed => ("Failed", None),
        DeletionState::Preparing => ("Deleting", blocked_reason.map(truncated)),
        DeletionState::Progressing | DeletionState::Complete => ("Deleting", None),
    };
    let removals = of_removals(&deletion.members, members).collect();
    status(state, 0, members, removals, reason)
}

/// Marks the status as suspended.
pub(super) fn mark_suspended(status: &mut ObjectSetStatus) {
    let is_complete = status.state == "Ready";
    status.state = SUSPENDED.to_owned();
    if !is_complete {
        status.waiting_for = format!("the owner has the annotation {}: \"true\"", marks::SUSPEND);
    }
}

/// Marks the status as drifted, which means that another client changed the set and no handler currently maintains it.
pub(super) fn mark_drifted(status: &mut ObjectSetStatus) {
    status.state = DRIFTED.to_owned();
}

/// Returns the message that explains why the host does not execute the change with this name.
pub(super) fn unconfirmed(pruned: usize, members: usize, change: &str) -> String {
    format!(
        "the change would delete {pruned} of {members} members, which is more than spec.sets.maxPrunePercent allows; to allow it, annotate the owner with {}: \"{change}\"",
        marks::CONFIRM_PRUNE
    )
}

/// Returns the message for the containers whose deletion awaits a confirmation, if there are any.
fn held(plan: &Plan, graph: &Graph, members: &Members) -> Option<String> {
    let due = plan
        .removals
        .iter()
        .filter(|(_, state)| *state != RemovalState::Deferred);
    let keys = graph
        .entries()
        .iter()
        .map(|entry| &entry.key)
        .chain(due.map(|(key, _)| key));
    let holds = Vec::from_iter(keys.filter_map(|key| members.hold(key)));
    let (first, others) = holds.split_first()?;
    let others = match others.len() {
        0 => String::new(),
        number => format!("; the status of the ObjectSet lists {number} more such members"),
    };
    let values = BTreeSet::from_iter(holds.iter().flat_map(|hold| hold.values.clone()));
    Some(format!(
        "{}{others}; to allow the deletion, annotate the owner with {}: \"{}\"",
        first.reason,
        marks::CONFIRM_PRUNE,
        Vec::from_iter(values).join(",")
    ))
}

fn of_removals<'a>(
    removals: &'a [(MemberKey, RemovalState)],
    members: &'a Members,
) -> impl Iterator<Item = MemberStatus> + 'a {
    removals.iter().map(|(key, state)| {
        let member = members.get(key).and_then(|known| known.member.as_ref());
        let waits_for = match state {
            RemovalState::Blocked { by } => by.to_string(),
            _ => String::new(),
        };
        let (state, reason) = match state {
            RemovalState::Deferred => ("Deferred", String::new()),
            RemovalState::Busy => ("Deleting", String::new()),
            RemovalState::Blocked { by } => ("Blocked", format!("waits for the deletion of {by}")),
            RemovalState::Waiting(reason) => ("Deleting", reason.clone()),
            RemovalState::Failed(reason) => ("Failed", reason.clone()),
        };
        MemberStatus {
            object: key.to_string(),
            entry: member.map_or_else(String::new, |member| member.facts.entry.clone()),
            state: state.to_owned(),
            waits_for,
            reason: truncated(&reason),
        }
    })
}

/// Returns the name of a member and the reason for its state. Some reasons already start with the name.
fn describe_member(MemberStatus { object, reason, .. }: &MemberStatus) -> String {
    if reason.is_empty() {
        object.clone()
    } else if reason.starts_with(&format!("{object} ")) {
        reason.clone()
    } else {
        format!("{object}: {reason}")
    }
}

fn status(
    state: &str,
    ready: usize,
    members: &Members,
    mut listed: Vec<MemberStatus>,
    reason: Option<String>,
) -> ObjectSetStatus {
    listed.sort_by_key(|member| rank(&member.state));
    let waiting_for = reason
        .or_else(|| listed.first().map(describe_member))
        .unwrap_or_default();
    listed.truncate(MAX_LISTED_MEMBERS);
    ObjectSetStatus {
        state: state.to_owned(),
        objects: u32::try_from(members.len()).unwrap_or(u32::MAX),
        ready: u32::try_from(ready).unwrap_or(u32::MAX),
        waiting_for,
        members: listed,
        ..ObjectSetStatus::default()
    }
}

/// Ranks failures first, then the members that block others.
fn rank(state: &str) -> u8 {
    match state {
        "Failed" => 0,
        "Waiting" | "Writing" | "Deleting" | "Unknown" => 1,
        _ => 2,
    }
}

const fn name_of_state(state: &EntryState) -> &'static str {
    match state {
        EntryState::Unknown => "Unknown",
        EntryState::Blocked { .. } => "Blocked",
        EntryState::Writing => "Writing",
        EntryState::Waiting(_) => "Waiting",
        EntryState::Ready => "Ready",
        EntryState::Failed(_) => "Failed",
    }
}

/// Adds the status fields that a plan does not determine.
pub(super) fn complete(
    status: &mut ObjectSetStatus,
    owner: &SetOwner,
    generation: i64,
    revisions: Option<Revisions>,
    before: Option<&ObjectSetStatus>,
    now: Timestamp,
) {
    status.owner = owner.to_string();
    status.owner_generation = generation;
    let is_ready = match status.state.as_str() {
        SUSPENDED => status.waiting_for.is_empty(),
        state => state == "Ready",
    };
    let value = if is_ready { "True" } else { "False" };
    let condition = |type_: &str, value: &str, reason: &str, message: String| {
        let mut before = before.iter().flat_map(|before| &before.conditions);
        let unchanged = before.find(|before| before.type_ == type_ && before.status == value);
        SetCondition {
            type_: type_.to_owned(),
            status: value.to_owned(),
            reason: reason.to_owned(),
            message,
            last_transition_time: unchanged.map_or_else(
                || now.to_string(),
                |before| before.last_transition_time.clone(),
            ),
        }
    };
    status.conditions = vec![condition(
        "Ready",
        value,
        &status.state,
        status.waiting_for.clone(),
    )];
    status.revision = revisions.map(|revisions| revisions.latest);
    if let Some(held) = revisions.and_then(|revisions| revisions.held) {
        let message = format!(
            "the set stays at revision {held} until the owner, the parameters or a module changes, or you remove the annotation {}",
            marks::UNDO
        );
        status
            .conditions
            .push(condition("Held", "True", "Undone", message));
    }
}

fn name_of(graph: &Graph, index: usize) -> String {
    let entry = graph.entries().get(index);
    entry.map_or_else(String::new, |entry| entry.name.clone())
}

fn truncated(reason: &str) -> String {
    // The mark lets the redactor recognize the start of a secret.
    match reason.chars().nth(MAX_REASON) {
        Some(_) => reason.chars().take(MAX_REASON - 1).chain(['…']).collect(),
        None => reason.to_owned(),
    }
}

impl Redact for ObjectSetStatus {
    /// Spares the names of the owner and of the members, which the inventory lists.
    fn redact(&mut self, redactor: &Redactor) {
        let Self {
            owner,
            waiting_for,
            members,
            conditions,
            state: _,
            owner_generation: _,
            revision: _,
            objects: _,
            ready: _,
        } = self;
        let mut visible = owner.clone();
        let mut texts = vec![waiting_for];
        texts.extend(
            conditions
                .iter_mut()
                .map(|condition| &mut condition.message),
        );
        for MemberStatus {
            object,
            entry,
            waits_for,
            reason,
            state: _,
        } in members
        {
            visible.extend([" ", object]);
            texts.extend([entry, waits_for, reason]);
        }
        for text in texts {
            redactor.message(Reach::Statuses, text, &visible);
        }
    }
}

impl super::live::LiveSet {
    /// Returns what the set waits for, according to its status.
    pub(crate) fn waiting_for(&self) -> String {
        self.stored
            .status()
            .map(|status| status.waiting_for.clone())
            .unwrap_or_default()
    }

    /// Describes a member that has failed, or whose last action a server rejected.
    pub(crate) fn first_failure(&self) -> Option<String> {
        let rejected = std::collections::HashSet::<String>::from_iter(
            self.attempts.keys().map(MemberKey::to_string),
        );
        let mut members = self.stored.status()?.members.iter();
        members
            .find(|member| member.state == "Failed" || rejected.contains(&member.object))
            .map(describe_member)
    }
}
