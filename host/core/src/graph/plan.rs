//! Plans the next actions for the [desired set](crate::desired) of an owner that is not being deleted.
//!
//! The [inventory](super::member::Inventory) lists the members of the set. To prune is to delete a member that no longer has an entry.

use std::time::Duration;

use super::Graph;
use super::contradiction::{self, Wait};
use super::deletion::TerminationPolicy;
use super::entry::{Entry, OnExisting, OnImmutable};
use super::member::{Member, MemberFacts, MemberKey};
use super::members::Members;
use super::observation::{
    Health, MemberOwner, Observation, Presence, PresentMember, RejectionKind, RetryStatus,
};
use super::removal::{Removal, RemovalState};
use super::standing::Rollout;
use crate::time::Timestamp;

/// The input of [`plan`].
#[derive(Debug, Clone, Copy)]
pub struct PlanInput<'a> {
    /// The desired set.
    pub graph: &'a Graph,
    /// The version of the desired set. Later sets have higher versions.
    pub version: u64,
    /// The policy of the owner, for members that only [`TerminationPolicy::WipeOut`] deletes.
    pub policy: TerminationPolicy,
    /// The maximum number of concurrent server actions, including those in flight.
    pub parallel: usize,
    /// The limit on deletions.
    pub pruning: Pruning,
    /// The current time.
    pub now: Timestamp,
}

/// The limit on the deletions of a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pruning {
    /// Prunes up to a percentage of the members. The limit applies only if the plan would prune at least `threshold` members.
    UpTo {
        /// The maximum share of the inventory's members to prune, in percent.
        percent: u8,
        /// The minimum number of pruned members for the limit to apply. Pruning fewer is always allowed.
        threshold: usize,
    },
    /// Prunes without a limit, because a person confirmed the prune.
    Confirmed,
    /// Prunes and recreates nothing, because the set comes from a canary or from a pipeline that stopped early. The set can be ready even
    /// though members without an entry remain.
    Suspended,
    /// Like `Suspended`, but recreates members, because the set comes from a step of a rollout, which must test them.
    Postponed,
}

/// An action that may run now. All actions of one plan may run concurrently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Read the member, and watch it.
    Observe(MemberKey),
    /// Write the entry's properties to the inventory and clear `removed_in`. A new member gets a nonce.
    Record(MemberKey, MemberFacts),
    /// Write the member's uid to the inventory.
    Confirm(MemberKey, String),
    /// Record in the inventory that the set has had no entry for the member since this version.
    Remove(MemberKey, u64),
    /// Drop the member from the inventory.
    Forget(MemberKey),
    /// Write an entry to its server.
    Apply {
        /// The entry's index.
        entry: usize,
        /// The uid of the member to change. If `None`, the member must be absent.
        uid: Option<String>,
    },
    /// Mark the member with this uid for pruning.
    Mark(MemberKey, String),
    /// Delete the member with this uid.
    Delete(MemberKey, String),
    /// Remove the set's labels, references and finalizers from the member with this uid.
    Release(MemberKey, String),
}

impl Action {
    /// Returns whether the action writes only to the inventory. The host executes all such actions in one transaction and then plans again.
    #[must_use]
    pub const fn is_inventory_write(&self) -> bool {
        matches!(
            self,
            Self::Record(..) | Self::Confirm(..) | Self::Remove(..) | Self::Forget(_)
        )
    }
}

/// The state of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EntryState {
    /// The host has not read the entry's member yet.
    Unknown,
    /// The host cannot write the member until another entry is ready.
    Blocked {
        /// The index of the first blocking entry.
        by: usize,
    },
    /// A write of the member is in flight or about to start.
    Writing,
    /// The member may become ready without another action. The text describes what is missing.
    Waiting(String),
    /// The member matches the entry, and dependents may proceed.
    Ready,
    /// The entry needs a manual fix or a change. The text explains why and what to do.
    Failed(String),
}

/// The state of a set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SetState {
    /// Actions are in progress, or the set is waiting.
    Progressing,
    /// All entries are ready, and all other members are gone, or wait only for people to delete the old Pods of a workload.
    Ready,
    /// An entry or a deletion failed, and everything that does not depend on it is complete.
    Failed,
    /// All entries are ready. The plan would prune more members than [`Pruning::UpTo`] allows.
    Unconfirmed {
        /// The number of members that the plan would prune.
        pruned: usize,
        /// The number of members in the inventory.
        members: usize,
    },
}

/// The next actions, and the state of the set, its entries and its removals.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The actions that may run now.
    pub actions: Vec<Action>,
    /// The state of each entry, by index.
    pub entries: Vec<EntryState>,
    /// The members without an entry, in the order of their deletion.
    pub removals: Vec<(MemberKey, RemovalState)>,
    /// The state of the set.
    pub state: SetState,
    /// The time at which to plan again even without a new observation.
    pub wake_at: Option<Timestamp>,
}

/// Plans the next actions. The time is linear in entries, dependencies and members, up to a logarithmic factor.
///
/// - The host first reads a member, then records it, and then creates it.
/// - The host writes an entry after the entry's dependencies are ready. An entry that needs no write keeps its state, regardless of its
///   dependencies. If orders contradict each other, a creation runs before an update.
/// - A retained member without an entry leaves the set once the entries are written, because another set may wait for it.
/// - A failed entry blocks its dependents and all pruning, but nothing else. A repair waits only for dependencies that need a write.
/// - Pods of an older template block all pruning. If they terminate, or the workload holds their replacement, the set is not ready.
/// - After all entries are ready, the host deletes the members without an entry in groups, called waves. Each wave starts when the members
///   of the previous wave are gone.
/// - The host writes or deletes a member only if the member's uid or nonce proves that it belongs to this set. Deletion needs both.
///
/// This function also [arranges](Members::arrange) the members for the graph.
#[must_use]
pub fn plan(input: &PlanInput<'_>, members: &mut Members) -> Plan {
    let graph = input.graph;
    members.arrange(graph);
    members.expire_drains(input.now);
    let members = &*members;
    let mut budget = Budget::new(input.parallel, members);
    let mut wake = Wake::default();
    let mut actions = Vec::new();
    let mut steps: Vec<Step> = Vec::with_capacity(graph.entries().len());
    let known = members.of_entries();
    for (index, (entry, known)) in graph.entries().iter().zip(known).enumerate() {
        let (member, observation) = (known.member.as_ref(), &known.observation);
        let standing = members.standing(&entry.key);
        let on_existing = match standing {
            // The inventory itself vouches for a key or a secret that it lists with a uid.
            Some(standing)
                if standing.is_released
                    && (entry.key.partition().is_none()
                        || member.is_none_or(|it| it.uid.is_none())) =>
            {
                OnExisting::Adopt
            }
            _ => entry.on_existing,
        };
        update_inventory(
            graph,
            (index, entry, on_existing),
            member,
            observation,
            &mut actions,
        );
        let failure = standing.and_then(|standing| standing.failure.as_ref());
        steps.push(match &observation.found {
            Presence::Absent if failure.is_some() && !observation.is_busy => {
                Step::Failed(failure.cloned().unwrap_or_default())
            }
            Presence::Absent if known.is_done => Step::Ready,
            Presence::Present(present) if known.is_done && present.is_terminating => Step::Ready,
            Presence::Present(present)
                if standing.is_some_and(|standing| standing.is_unseen)
                    && on_existing != OnExisting::Refuse
                    && !observation.is_busy
                    && !present.is_terminating
                    && matches!(ownership(entry, member, present), Ownership::Unowned) =>
            {
                Step::Failed(format!(
                    "{} has appeared since the handler read the member; the host calls the handler again",
                    entry.key
                ))
            }
            _ => step((entry, on_existing), member, observation, input, &mut wake),
        });
    }
    let deadlocked = if graph.has_orders() {
        let waits: Vec<Wait> = steps.iter().map(Step::wait).collect();
        contradiction::deadlocked_creations(graph, &waits)
    } else {
        Vec::new()
    };
    let mut entries = Vec::with_capacity(steps.len());
    for (index, entry) in graph.entries().iter().enumerate() {
        let Some(step) = steps.get(index) else { break };
        let order = match step {
            Step::Write { is_new: true, .. } => graph.provision(),
            _ => graph.update(),
        };
        let blocker = || {
            if deadlocked.binary_search(&index).is_ok() {
                return None;
            }
            let is_repair = members
                .standing(&entry.key)
                .is_some_and(|standing| standing.needs_repair);
            let mut dependencies = order.dependencies(index).iter().copied();
            dependencies.find(|dependency| match steps.get(*dependency) {
                Some(Step::Ready) => false,
                Some(Step::Waiting(_) | Step::Failed(_)) => {
                    !(is_repair && is_written(graph, *dependency, members))
                }
                _ => true,
            })
        };
        entries.push(match step {
            Step::Unknown => {
                budget.spend(&mut actions, || Action::Observe(entry.key.clone()));
                EntryState::Unknown
            }
            Step::Busy | Step::Record => EntryState::Writing,
            Step::Waiting(reason) => EntryState::Waiting(reason.clone()),
            // Dependents may proceed, because the workload works.
            Step::Ready => match members
                .standing(&entry.key)
                .and_then(|standing| standing.rollout.as_ref())
            {
                Some(Rollout::Held(reason)) => EntryState::Waiting(reason.clone()),
                Some(Rollout::Open) | None => EntryState::Ready,
            },
            Step::Failed(reason) => EntryState::Failed(reason.clone()),
            Step::Write { uid, .. } => match blocker() {
                Some(by) => EntryState::Blocked { by },
                None => {
                    let uid = uid.clone();
                    budget.spend(&mut actions, || Action::Apply { entry: index, uid });
                    EntryState::Writing
                }
            },
            Step::Replace { uid } => match blocker() {
                Some(by) => EntryState::Blocked { by },
                None => {
                    let action = || Action::Delete(entry.key.clone(), uid.clone());
                    budget.spend(&mut actions, action);
                    EntryState::Writing
                }
            },
        });
    }
    let is_ready = (graph.entries().iter().zip(&entries))
        .all(|(entry, state)| !members.holds_prunes(&entry.key, state));
    let mut removal = Removal::new(input.policy, input.now, true);
    let mut leftovers = Removal::new(input.policy, input.now, true);
    for (key, known) in members.without_entry() {
        match members.leftover(key) {
            Some(_) => leftovers.push(key, known),
            None => removal.push(key, known),
        }
    }
    actions.extend(removal.records(input.version));
    actions.extend(leftovers.records(input.version));
    // Only a prune needs the count.
    let count = match removal.len() {
        0 => 0,
        _ => members.inventory().count(),
    };
    // Finished Jobs pile up while their successors fail, and hold no data.
    let (finished, unread) = match input.pruning {
        Pruning::UpTo { .. } if !input.pruning.allows(removal.len(), count) => {
            removal.finished_jobs(members)
        }
        _ => (0, Vec::new()),
    };
    let (pruned, counted) = (removal.len() - finished, count - finished);
    let is_allowed = input.pruning.allows(pruned, counted);
    let awaits_rollout = count > 0 && !graph.prunes_early && members.first_rollout(graph).is_some();
    let drain = members.first_drain().filter(|_| count > 0);
    if let Some((_, drain)) = drain {
        wake.at(drain.look_at);
    }
    let is_due = is_ready && !awaits_rollout && drain.is_none() || graph.prunes_early;
    let is_settled =
        !(entries.iter()).any(|state| matches!(state, EntryState::Unknown | EntryState::Writing));
    let mut removals = match (is_allowed, is_due) {
        (true, true) => removal.run(members, &mut actions, &mut budget, &mut wake),
        (true, false) if is_settled => {
            removal.release(members, &mut actions, &mut budget, &mut wake)
        }
        _ => removal.hold(),
    };
    removals.extend(leftovers.hold().into_iter().map(|(key, deferred)| {
        let reason = members
            .leftover(&key)
            .filter(|_| !input.pruning.keeps_all());
        let state = reason.map_or(deferred, |reason| RemovalState::Failed(reason.to_owned()));
        (key, state)
    }));
    let needs_confirmation = is_due && !is_allowed && !input.pruning.keeps_all();
    let state = if needs_confirmation && unread.is_empty() {
        SetState::Unconfirmed {
            pruned,
            members: counted,
        }
    } else if needs_confirmation {
        for key in unread {
            if members
                .get(key)
                .is_some_and(|known| !known.observation.is_busy)
            {
                budget.spend(&mut actions, || Action::Observe(key.clone()));
            }
        }
        SetState::Progressing
    } else {
        let may_defer = awaits_rollout || input.pruning.keeps_all();
        set_state(&entries, &removals, &actions, may_defer)
    };
    Plan {
        actions,
        entries,
        removals,
        state,
        wake_at: wake.at,
    }
}

/// Returns whether the member of an entry exists as the entry describes it.
fn is_written(graph: &Graph, index: usize, members: &Members) -> bool {
    let known = graph
        .entries()
        .get(index)
        .and_then(|entry| members.get(&entry.key));
    known.is_some_and(|known| {
        matches!(&known.observation.found, Presence::Present(present) if !present.differs && !present.is_terminating)
    })
}

/// `may_defer` is true if the set can be ready before it has pruned.
fn set_state(
    entries: &[EntryState],
    removals: &[(MemberKey, RemovalState)],
    actions: &[Action],
    may_defer: bool,
) -> SetState {
    let is_pruned = removals.is_empty() || may_defer;
    let is_failed = entries
        .iter()
        .any(|state| matches!(state, EntryState::Failed(_)))
        || removals
            .iter()
            .any(|(_, state)| matches!(state, RemovalState::Failed(_)));
    let is_progressing = !actions.is_empty()
        || entries.iter().any(|state| {
            matches!(
                state,
                EntryState::Unknown | EntryState::Writing | EntryState::Waiting(_)
            )
        })
        || removals
            .iter()
            .any(|(_, state)| matches!(state, RemovalState::Busy | RemovalState::Waiting(_)));
    let is_ready = entries.iter().all(|state| *state == EntryState::Ready);
    match (is_progressing, is_failed) {
        (false, true) => SetState::Failed,
        (false, false) if is_ready && is_pruned => SetState::Ready,
        _ => SetState::Progressing,
    }
}

impl Pruning {
    const fn keeps_all(self) -> bool {
        matches!(self, Self::Suspended | Self::Postponed)
    }

    fn allows(self, pruned: usize, members: usize) -> bool {
        match self {
            Self::Confirmed => true,
            Self::Suspended | Self::Postponed => pruned == 0,
            Self::UpTo { percent, threshold } => {
                pruned < threshold || pruned * 100 <= members * usize::from(percent)
            }
        }
    }
}

/// The number of server actions that may still start.
#[derive(Debug)]
pub(super) struct Budget(usize);

impl Budget {
    pub(super) fn new(parallel: usize, members: &Members) -> Self {
        Self(parallel.saturating_sub(members.in_flight()))
    }

    /// Adds an action if the budget allows another.
    pub(super) fn spend(&mut self, actions: &mut Vec<Action>, action: impl FnOnce() -> Action) {
        if let Some(remaining) = self.0.checked_sub(1) {
            self.0 = remaining;
            actions.push(action());
        }
    }
}

/// The earliest of several times.
#[derive(Debug, Default)]
pub(super) struct Wake {
    pub(super) at: Option<Timestamp>,
}

impl Wake {
    pub(super) fn at(&mut self, time: Timestamp) {
        self.at = Some(self.at.map_or(time, |at| at.min(time)));
    }
}

/// The next step for an entry, without regard to other entries.
#[derive(Debug)]
enum Step {
    Unknown,
    Busy,
    /// The host must record the member in the inventory first.
    Record,
    Write {
        uid: Option<String>,
        is_new: bool,
    },
    Replace {
        uid: String,
    },
    Waiting(String),
    Ready,
    Failed(String),
}

impl Step {
    const fn wait(&self) -> Wait {
        match self {
            Self::Write { is_new: true, .. } => Wait::Create,
            Self::Write { .. } | Self::Replace { .. } => Wait::Update,
            Self::Ready => Wait::Ready,
            _ => Wait::Other,
        }
    }
}

/// The ownership of an existing member, relative to this set.
enum Ownership {
    /// The member belongs to this set. `is_labeled` is true if it also carries the set's labels.
    Ours {
        is_labeled: bool,
    },
    Unowned,
    Foreign(String),
}

fn ownership(entry: &Entry, member: Option<&Member>, present: &PresentMember) -> Ownership {
    ownership_of(&entry.key, member, (&present.uid, &present.owner))
}

fn ownership_of(
    key: &MemberKey,
    member: Option<&Member>,
    (uid, owner): (&str, &MemberOwner),
) -> Ownership {
    let has_uid = |member: &Member| member.uid.as_deref() == Some(uid);
    match (owner, member) {
        (MemberOwner::ThisSet { nonce }, Some(member)) if *nonce == member.nonce => {
            Ownership::Ours { is_labeled: true }
        }
        // Another client has removed the nonce.
        (MemberOwner::ThisSet { nonce }, Some(member)) if nonce.is_empty() && has_uid(member) => {
            Ownership::Ours { is_labeled: false }
        }
        (MemberOwner::ThisSet { .. }, _) => Ownership::Foreign(format!(
            "{key} carries the labels of this set, but is missing from its inventory; remove its labels `applyset.kubernetes.io/part-of` and `configurator.dev/configurator`, and set `on-existing` to `adopt`"
        )),
        (MemberOwner::Other(owner), _) => Ownership::Foreign(format!(
            "{key} belongs to {owner}; remove it from this set, or move it: set `on-delete` to `retain` there, and then remove that entry. If that set is gone, remove the label `applyset.kubernetes.io/part-of`"
        )),
        (MemberOwner::Unowned, Some(member)) if has_uid(member) => {
            Ownership::Ours { is_labeled: false }
        }
        (MemberOwner::Unowned, _) => Ownership::Unowned,
    }
}

/// Returns whether an entry keeps, adopts or counts on the object with this uid and owner, instead of refusing it.
#[must_use]
pub fn accepts(
    (key, on_existing): (&MemberKey, OnExisting),
    member: Option<&Member>,
    found: (&str, &MemberOwner),
) -> bool {
    match ownership_of(key, member, found) {
        Ownership::Ours { .. } => true,
        Ownership::Unowned => on_existing != OnExisting::Refuse,
        Ownership::Foreign(_) => false,
    }
}

/// Returns whether an object needs nothing more from its entry, so that only its health decides whether the entry is ready.
#[must_use]
pub fn fulfils(
    (key, on_existing): (&MemberKey, OnExisting),
    member: Option<&Member>,
    present: &PresentMember,
) -> bool {
    match ownership_of(key, member, (&present.uid, &present.owner)) {
        Ownership::Foreign(_) => false,
        _ if on_existing == OnExisting::CreateOnly => true,
        Ownership::Ours { is_labeled } => {
            is_labeled && !present.differs && !present.is_marked_for_pruning
        }
        Ownership::Unowned => false,
    }
}

/// Adds the actions that update the inventory to match an entry and its observation.
fn update_inventory(
    graph: &Graph,
    (index, entry, on_existing): (usize, &Entry, OnExisting),
    member: Option<&Member>,
    observation: &Observation,
    actions: &mut Vec<Action>,
) {
    let record = || {
        let facts = graph.facts(index);
        facts.map(|facts| Action::Record(entry.key.clone(), facts))
    };
    let Some(member) = member else {
        let should_record = match &observation.found {
            Presence::Absent => true,
            Presence::Present(present) => {
                on_existing == OnExisting::Adopt
                    && !present.is_terminating
                    && matches!(ownership(entry, None, present), Ownership::Unowned)
            }
            Presence::Unknown | Presence::NoKind => false,
        };
        if should_record && !observation.is_busy {
            actions.extend(record());
        }
        return;
    };
    if !graph.has_facts(index, &member.facts) || member.removed_in.is_some() {
        actions.extend(record());
    }
    if let Presence::Present(present) = &observation.found
        && present.carries_nonce_of(member)
        && member.uid.as_ref() != Some(&present.uid)
    {
        actions.push(Action::Confirm(entry.key.clone(), present.uid.clone()));
    }
}

fn step(
    (entry, on_existing): (&Entry, OnExisting),
    member: Option<&Member>,
    observation: &Observation,
    input: &PlanInput<'_>,
    wake: &mut Wake,
) -> Step {
    if observation.is_busy {
        return Step::Busy;
    }
    let present = match &observation.found {
        Presence::Unknown => {
            return step_after_rejection(entry, observation, false, input, wake)
                .unwrap_or(Step::Unknown);
        }
        Presence::NoKind => return step_for_unserved_kind(entry, input.graph),
        Presence::Absent => {
            return match (
                step_after_rejection(entry, observation, false, input, wake),
                member,
            ) {
                (Some(step), _) => step,
                (None, None) => Step::Record,
                (None, Some(_)) => Step::Write {
                    uid: None,
                    is_new: true,
                },
            };
        }
        Presence::Present(present) => present,
    };
    if present.is_terminating {
        return Step::Waiting(format!(
            "{} is being deleted; the host creates it again when it is gone",
            entry.key
        ));
    }
    if fulfils((&entry.key, on_existing), member, present) {
        return health(entry, present, input.now, wake);
    }
    let is_labeled = match ownership(entry, member, present) {
        Ownership::Foreign(reason) => return Step::Failed(reason),
        Ownership::Ours { is_labeled } => is_labeled,
        Ownership::Unowned => match (on_existing, member) {
            (OnExisting::Refuse, _) => {
                return Step::Failed(format!(
                    "{} exists and belongs to no set; set `on-existing` to `adopt`{}",
                    entry.key,
                    match super::data::Holding::of(&entry.key) {
                        super::data::Holding::Nothing => ", or choose another name",
                        _ => "",
                    }
                ));
            }
            (_, None) => return Step::Record,
            (_, Some(_)) => false,
        },
    };
    step_after_rejection(entry, observation, is_labeled, input, wake).unwrap_or_else(|| {
        Step::Write {
            uid: Some(present.uid.clone()),
            is_new: false,
        }
    })
}

fn step_for_unserved_kind(entry: &Entry, graph: &Graph) -> Step {
    if graph.provides_kind_of(&entry.key) {
        Step::Waiting(format!(
            "the API server does not serve the kind of {} yet",
            entry.key
        ))
    } else {
        Step::Failed(format!(
            "the API server does not serve the kind of {} in this version; check `apiVersion`, or install its CustomResourceDefinition",
            entry.key
        ))
    }
}

/// Returns the step that follows a rejection of the last write, or `None` if the write may proceed. The host recreates only a member that
/// has the set's labels.
fn step_after_rejection(
    entry: &Entry,
    observation: &Observation,
    is_labeled: bool,
    input: &PlanInput<'_>,
    wake: &mut Wake,
) -> Option<Step> {
    let rejection = observation.rejection.as_ref()?;
    if let (RejectionKind::Immutable, Presence::Present(present)) =
        (rejection.kind, &observation.found)
        && is_labeled
        && entry.on_immutable == OnImmutable::Recreate
    {
        let leaving = super::data::Leaving {
            policy: input.policy,
            is_pruned: false,
        };
        return Some(match input.pruning {
            _ if entry.key.is_volume() && !leaving.lets_go(&entry.key, entry.on_delete) => {
                Step::Failed(format!(
                    "{} is retained, so the host does not recreate it; revert the change, or give the object another name: {}",
                    entry.key, rejection.message
                ))
            }
            Pruning::Suspended => Step::Waiting(format!(
                "{} is recreated when the canary is promoted or the pipeline completes",
                entry.key
            )),
            Pruning::UpTo { .. } | Pruning::Confirmed | Pruning::Postponed => Step::Replace {
                uid: present.uid.clone(),
            },
        });
    }
    let message = || rejection.message.clone();
    match rejection.retry_status(input.now) {
        RetryStatus::Due => None,
        RetryStatus::DueAt(at) => {
            wake.at(at);
            Some(Step::Waiting(message()))
        }
        RetryStatus::Final => Some(Step::Failed(message())),
    }
}

fn health(entry: &Entry, present: &PresentMember, now: Timestamp, wake: &mut Wake) -> Step {
    match &present.health {
        Health::Ready => Step::Ready,
        Health::Failed(reason) => Step::Failed(reason.clone()),
        Health::Waiting(reason) => {
            let Some(timeout) = entry.timeout else {
                return Step::Waiting(reason.clone());
            };
            let deadline = present.unready_since.after(timeout);
            if now < deadline {
                wake.at(deadline);
                return Step::Waiting(reason.clone());
            }
            Step::Failed(format!(
                "{} was not ready within {}: {reason}",
                entry.key,
                seconds(timeout)
            ))
        }
    }
}

fn seconds(span: Duration) -> String {
    format!("{} s", span.as_secs_f64())
}
