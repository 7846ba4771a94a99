//! The user-facing status of a set.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member.

use std::collections::{BTreeSet, HashMap};

use configurator_core::desired::marks;
use configurator_core::fault::Fault;
use configurator_core::graph::Graph;
use configurator_core::graph::data::Holding;
use configurator_core::graph::deletion::{Deletion, DeletionState};
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::members::Members;
use configurator_core::graph::observation::Presence;
use configurator_core::graph::plan::{EntryState, Plan, SetState};
use configurator_core::graph::removal::RemovalState;
use configurator_core::time::Timestamp;
use configurator_resource::Cause;
use configurator_resource::object_set::{
    MAX_LISTED_MEMBERS, MemberCause, MemberStatus, ObjectSetStatus, SetCondition, SetOwner,
};

use super::states::{MemberState, State};
use crate::telemetry::metrics::{MemberCounts, SetCounts};
use crate::telemetry::redaction::{Reach, Redact, Redactor};
use crate::telemetry::report::verdicts::conditions::READY;

/// The reason of a set that may not end.
pub(super) const PROTECTED: &str = "the termination policy of the owner is DoNotTerminate";

/// The maximum length of a reason, in characters.
const MAX_REASON: usize = 1024;

/// The revisions that a status shows.
#[derive(Clone, Copy)]
pub(super) struct RevisionNumbers {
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
    let unready =
        entries.filter_map(|(index, (entry, state))| Some((state_of(state)?, index, entry, state)));
    let mut unready: Vec<_> = unready.collect();
    // Keep only the most relevant entries, because a set may have more entries than a user can read.
    unready.sort_by_key(|(listed, ..)| listed.rank());
    unready.truncate(MAX_LISTED_MEMBERS);
    let unready = unready
        .into_iter()
        .map(|(listed, index, entry, state)| MemberStatus {
            object: entry.key.to_string(),
            entry: entry.name.clone(),
            state: listed.name().to_owned(),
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
        SetState::Progressing if held.is_some() => State::Unconfirmed,
        SetState::Progressing => State::Progressing,
        SetState::Ready => State::Ready,
        SetState::Failed => State::Failed,
        SetState::Unconfirmed { .. } => State::Unconfirmed,
    };
    let unconfirmed = match plan.state {
        SetState::Unconfirmed { pruned, members } => Some(unconfirmed(pruned, members, change)),
        _ => held,
    };
    let removals = of_removals(&plan.removals, members);
    let mut status = status(
        state,
        ready.count(),
        members,
        unready.chain(removals).collect(),
        unconfirmed,
    );
    match plan.waiting_prunes(graph, members) {
        Some(prunes) if plan.entries.iter().all(|entry| *entry == EntryState::Ready) => {
            status.waiting_for = prunes
        }
        Some(prunes) => status.waiting_for = format!("{}; {prunes}", status.waiting_for),
        None => {}
    }
    status
}

/// Returns the status of a set whose owner is being deleted. `blocked_reason` is the reason why the host may not delete any member yet.
pub(super) fn of_deletion(
    deletion: &Deletion,
    blocked_reason: Option<&str>,
    members: &Members,
) -> ObjectSetStatus {
    let (state, reason) = match deletion.state {
        DeletionState::Refused => (State::Kept, Some(PROTECTED.to_owned())),
        DeletionState::Failed => (State::Failed, None),
        DeletionState::Preparing => (State::Deleting, blocked_reason.map(truncated)),
        DeletionState::Progressing | DeletionState::Complete => (State::Deleting, None),
    };
    let removals = of_removals(&deletion.members, members).collect();
    status(state, 0, members, removals, reason)
}

/// Marks the status as suspended.
pub(super) fn mark_suspended(status: &mut ObjectSetStatus) {
    let is_complete = is_ready(status);
    status.state = State::Suspended.name().to_owned();
    status.waiting_for = match is_complete {
        true => String::new(),
        false => format!("the owner has the annotation {}: \"true\"", marks::SUSPEND),
    };
    for member in &mut status.members {
        if member.state == MemberState::Writing.name() {
            "the host writes it when the suspension ends".clone_into(&mut member.reason);
        }
    }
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
            RemovalState::Deferred => (MemberState::Deferred, String::new()),
            RemovalState::Busy => (MemberState::Deleting, String::new()),
            RemovalState::Blocked { by } => (
                MemberState::Blocked,
                format!("waits for the deletion of {by}"),
            ),
            RemovalState::Waiting(reason) => (MemberState::Deleting, reason.clone()),
            RemovalState::Failed(reason) => (MemberState::Failed, reason.clone()),
        };
        MemberStatus {
            object: key.to_string(),
            entry: member.map_or_else(String::new, |member| member.facts.entry.clone()),
            state: state.name().to_owned(),
            waits_for,
            reason: truncated(&reason),
        }
    })
}

pub(super) fn status(
    state: State,
    ready: usize,
    members: &Members,
    mut listed: Vec<MemberStatus>,
    reason: Option<String>,
) -> ObjectSetStatus {
    listed.sort_by_key(|member| MemberState::parse(&member.state).map(MemberState::rank));
    let waiting_for = reason
        .or_else(|| listed.first().map(MemberStatus::summary))
        .unwrap_or_default();
    listed.truncate(MAX_LISTED_MEMBERS);
    ObjectSetStatus {
        state: state.name().to_owned(),
        objects: u32::try_from(members.len()).unwrap_or(u32::MAX),
        ready: u32::try_from(ready).unwrap_or(u32::MAX),
        waiting_for,
        members: listed,
        ..ObjectSetStatus::default()
    }
}

/// Returns `None` for an entry that is ready.
const fn state_of(state: &EntryState) -> Option<MemberState> {
    Some(match state {
        EntryState::Unknown => MemberState::Unknown,
        EntryState::Blocked { .. } => MemberState::Blocked,
        EntryState::Writing => MemberState::Writing,
        EntryState::Waiting(_) => MemberState::Waiting,
        EntryState::Ready => return None,
        EntryState::Failed(_) => MemberState::Failed,
    })
}

fn is_ready(status: &ObjectSetStatus) -> bool {
    match State::of(status) {
        Some(State::Suspended) => status.waiting_for.is_empty(),
        state => state == Some(State::Ready),
    }
}

/// Returns what a set with this status adds to the metrics.
pub(super) fn counts(status: &ObjectSetStatus, members: MemberCounts) -> SetCounts {
    let state = State::of(status).unwrap_or(State::Progressing);
    let since = status
        .conditions
        .iter()
        .find(|condition| condition.type_ == READY);
    let since =
        since.and_then(|condition| condition.last_transition_time.parse::<Timestamp>().ok());
    SetCounts {
        state: state.name(),
        unready_since: since
            .filter(|_| !matches!(state, State::Ready | State::Suspended | State::Untended))
            .map(|since| since.as_millis() / 1000),
        members,
    }
}

/// Adds the causes of the listed members, and that of the set. `causes` has them by the names of the members.
pub(super) fn add_causes(status: &mut ObjectSetStatus, causes: &HashMap<String, Cause>) {
    let cause_of = |member: &MemberStatus| causes.get(&member.object).cloned();
    status.causes = Vec::from_iter(status.members.iter().filter_map(|member| {
        Some(MemberCause {
            cause: cause_of(member)?,
            object: member.object.clone(),
        })
    }));
    status.cause = (!is_ready(status)).then(|| {
        status
            .members
            .first()
            .and_then(cause_of)
            .unwrap_or(Cause::Member)
    });
}

/// Returns the status of a set whose inventory the host cannot open. It then knows nothing about the members.
pub(super) fn of_refusal(
    refusal: &Fault,
    owner: &SetOwner,
    before: Option<&ObjectSetStatus>,
    now: Timestamp,
) -> ObjectSetStatus {
    let mut status = ObjectSetStatus {
        state: State::Failed.name().to_owned(),
        objects: before.map_or(0, |before| before.objects),
        waiting_for: truncated(&refusal.message),
        cause: Some(Cause::Request),
        ..ObjectSetStatus::default()
    };
    let generation = before.map_or(0, |before| before.owner_generation);
    complete(&mut status, owner, generation, None, before, now);
    status.revision = before.and_then(|before| before.revision);
    status
}

/// Adds the status fields that a plan does not determine.
pub(super) fn complete(
    status: &mut ObjectSetStatus,
    owner: &SetOwner,
    generation: i64,
    revisions: Option<RevisionNumbers>,
    before: Option<&ObjectSetStatus>,
    now: Timestamp,
) {
    status.owner = owner.to_string();
    status.owner_generation = generation;
    let value = if is_ready(status) { "True" } else { "False" };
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
        READY,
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

pub(super) fn truncated(reason: &str) -> String {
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
            causes: _,
            cause: _,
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
        let awaited = self
            .stored
            .status()
            .map_or("", |status| &status.waiting_for);
        match super::transient::held_back_hook(self) {
            Some(hook) => format!(
                "{awaited}; this holds back the {hook}; if the Pods need that hook, add a rule with dependsOn"
            ),
            None => awaited.to_owned(),
        }
    }

    /// Returns whether the set has a status, and is not ready according to it.
    pub(crate) fn is_unready(&self) -> bool {
        self.stored.status().is_some_and(|status| !is_ready(status))
    }

    /// Returns whether an object of the set has yet to be created, or a server has rejected a write.
    pub(crate) fn has_unwritten_entries(&self) -> bool {
        let mut entries = self
            .desired
            .iter()
            .flat_map(|set| set.checked.graph.entries());
        let is_created = |key| {
            self.members
                .get(key)
                .and_then(|known| known.member.as_ref())
                .is_some_and(|member| member.uid.is_some())
        };
        !self.attempts.is_empty()
            || entries.any(|entry| entry.key.partition().is_none() && !is_created(&entry.key))
    }

    /// Returns whether each secret of the set exists, and no server has rejected a write of one.
    pub(crate) fn has_its_secrets(&self) -> bool {
        let exists = |key: &MemberKey| {
            let found = self.members.get(key).map(|known| &known.observation.found);
            matches!(found, Some(Presence::Present(_))) && !self.attempts.contains_key(key)
        };
        self.desired.as_ref().is_some_and(|desired| {
            (desired.members())
                .all(|(_, key, _)| Holding::of(key) != Holding::Secret || exists(key))
        })
    }

    /// Describes a member that has failed, or whose last action a server rejected.
    pub(crate) fn first_failure(&self) -> Option<(String, Cause)> {
        let rejected = std::collections::HashSet::<String>::from_iter(
            self.attempts.keys().map(MemberKey::to_string),
        );
        let status = self.stored.status()?;
        let failed = status.members.iter().find(|member| {
            MemberState::parse(&member.state) == Some(MemberState::Failed)
                || rejected.contains(&member.object)
        })?;
        let listed = status
            .causes
            .iter()
            .find(|listed| listed.object == failed.object);
        Some((
            failed.summary(),
            listed.map_or(Cause::Member, |listed| listed.cause.clone()),
        ))
    }
}
