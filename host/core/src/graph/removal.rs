//! Deletes [set members](crate::desired) in waves. A wave is a group of members that the host may delete concurrently.

use super::data::{Holding, Leaving};
use super::deletion::TerminationPolicy;
use super::member::{Member, MemberKey};
use super::members::{KnownMember, Members};
use super::observation::{Observation, Presence, RetryStatus};
use super::plan::{Action, Budget, Wake};
use super::pods;
use super::standing::Standing;
use crate::time::Timestamp;

/// The state of a member that the host is removing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RemovalState {
    /// The member remains until all entries are ready, or until a confirmation or a promotion allows more pruning.
    Deferred,
    /// An action for the member is in flight or about to start.
    Busy,
    /// The host deletes the member after another member is gone.
    Blocked {
        /// The first blocking member.
        by: MemberKey,
    },
    /// The member waits for another reason, which the text describes.
    Waiting(String),
    /// The server rejected the deletion. The text is the server's message.
    Failed(String),
}

/// The members to remove.
pub(super) struct Removal<'a> {
    policy: TerminationPolicy,
    now: Timestamp,
    /// True if the owner stays. The host then marks members before it deletes them.
    is_prune: bool,
    members: Vec<(&'a MemberKey, &'a Member, &'a Observation)>,
}

impl<'a> Removal<'a> {
    pub(super) fn new(policy: TerminationPolicy, now: Timestamp, is_prune: bool) -> Self {
        Self {
            policy,
            now,
            is_prune,
            members: Vec::new(),
        }
    }

    /// Adds a member, if the [inventory](super::member::Inventory) has it.
    pub(super) fn push(&mut self, key: &'a MemberKey, known: &'a KnownMember) {
        if let Some(member) = &known.member {
            self.members.push((key, member, &known.observation));
        }
    }

    /// Returns the inventory writes that record which members no longer have an entry, in key order.
    pub(super) fn records(&self, version: u64) -> Vec<Action> {
        let members = self.members.iter();
        let mut keys: Vec<&MemberKey> = members
            .filter(|(_, member, _)| member.removed_in.is_none())
            .map(|(key, ..)| *key)
            .collect();
        keys.sort_unstable();
        let remove = |key: &MemberKey| Action::Remove(key.clone(), version);
        keys.into_iter().map(remove).collect()
    }

    pub(super) fn len(&self) -> usize {
        self.members.len()
    }

    /// Returns all members as held, without any action.
    pub(super) fn hold(mut self) -> Vec<(MemberKey, RemovalState)> {
        self.sort();
        let members = self.members.iter();
        members
            .map(|(key, ..)| ((*key).clone(), RemovalState::Deferred))
            .collect()
    }

    /// Returns the number of Jobs that have finished or are gone, and the Jobs that the host has yet to read.
    pub(super) fn finished_jobs(&self, all: &Members) -> (usize, Vec<&'a MemberKey>) {
        let (mut finished, mut unread) = (0, Vec::new());
        let jobs = (self.members.iter()).filter(|(key, ..)| key.group_kind() == ("batch", "Job"));
        for (key, _, observation) in jobs {
            let has_finished = all.standing(key).and_then(|standing| standing.has_finished);
            match (&observation.found, has_finished) {
                (Presence::Absent | Presence::NoKind, _) | (Presence::Present(_), Some(true)) => {
                    finished += 1;
                }
                (Presence::Present(_), Some(false)) => {}
                _ => unread.extend(observation.rejection.is_none().then_some(*key)),
            }
        }
        (finished, unread)
    }

    /// Adds the next actions for the members that their entries have retained, and holds the others.
    pub(super) fn release(
        mut self,
        all: &Members,
        actions: &mut Vec<Action>,
        budget: &mut Budget,
        wake: &mut Wake,
    ) -> Vec<(MemberKey, RemovalState)> {
        let (retained, others) = std::mem::take(&mut self.members)
            .into_iter()
            .partition(|(key, member, _)| !self.lets_go(key, member));
        let others = Self {
            members: others,
            ..self
        };
        self.members = retained;
        let mut states = self.run(all, actions, budget, wake);
        states.extend(others.hold());
        states
    }

    /// Adds the next actions, which release retained members and delete the first wave of the others. A container on hold delays no wave.
    pub(super) fn run(
        mut self,
        all: &Members,
        actions: &mut Vec<Action>,
        budget: &mut Budget,
        wake: &mut Wake,
    ) -> Vec<(MemberKey, RemovalState)> {
        self.sort();
        let retains =
            |key, member| !self.lets_go(key, member) || all.retains(key, member, self.policy);
        let deleted = (self.members.iter())
            .filter(|(key, member, _)| !retains(key, member) && all.hold(key).is_none());
        let workloads = deleted.clone().filter(|(key, ..)| pods::may_run_pods(key));
        let last_workload = workloads.map(|(_, member, _)| member.rank()).max();
        // The Pods of a workload may need the inputs of its wave, and those that earlier versions have removed.
        let place_of = |key: &MemberKey, member: &Member| match last_workload {
            Some(last) if pods::is_pod_input(key) && member.rank().0 < last.0 => (last, 1),
            _ => {
                let follows = pods::is_pod_input(key) || self.is_prune && !pods::may_run_pods(key);
                (member.rank(), u8::from(follows))
            }
        };
        // The fate of a key depends on what the other members leave behind, and that of a container on the keys in it.
        let is_key = |key| all.standing(key).is_some_and(|standing| standing.is_key);
        let needs_keys = |(key, ..): &&(&MemberKey, _, _)| Holding::of(key).needs_keys();
        let last_data = (deleted.clone().filter(needs_keys))
            .map(|(key, member, _)| place_of(key, member).0)
            .max()
            .filter(|_| deleted.clone().any(|(key, ..)| is_key(key)));
        let wave_of = |key, member| match last_data {
            Some(last) if is_key(key) => place_of(key, member).max((last, 2)),
            Some(last) if key.is_container() => place_of(key, member).max((last, 3)),
            _ => place_of(key, member),
        };
        let first = deleted
            .map(|(key, member, _)| (*key, wave_of(*key, *member)))
            .min_by_key(|(_, wave)| *wave);
        let unreleased =
            (self.members.iter().filter(needs_keys)).find(|(key, member, _)| retains(key, member));
        let mut states = Vec::with_capacity(self.members.len());
        for (key, member, observation) in &self.members {
            let retains = retains(key, member);
            let blocker = match (first, unreleased) {
                _ if retains => None,
                (Some((blocker, wave)), _) if wave_of(*key, *member) > wave => Some(blocker),
                (_, Some((blocker, ..))) if is_key(key) => Some(*blocker),
                _ => None,
            };
            let state = match blocker {
                Some(by) => RemovalState::Blocked { by: by.clone() },
                None => self.step(
                    (key, member, observation),
                    (retains, all.standing(key)),
                    actions,
                    budget,
                    wake,
                ),
            };
            states.push(((*key).clone(), state));
        }
        states
    }

    fn lets_go(&self, key: &MemberKey, member: &Member) -> bool {
        let leaving = Leaving {
            policy: self.policy,
            is_pruned: self.is_prune || member.removed_in.is_some(),
        };
        leaving.lets_go(key, member.facts.on_delete)
    }

    fn sort(&mut self) {
        self.members
            .sort_by_key(|(key, member, _)| (member.rank(), *key));
    }

    /// Returns the state that follows a rejection of the last action, or `None` if the next action may proceed.
    fn after_rejection(&self, observation: &Observation, wake: &mut Wake) -> Option<RemovalState> {
        let rejection = observation.rejection.as_ref()?;
        match rejection.retry_status(self.now) {
            RetryStatus::Due => None,
            RetryStatus::DueAt(at) => {
                wake.at(at);
                Some(RemovalState::Waiting(rejection.message.clone()))
            }
            RetryStatus::Final => Some(RemovalState::Failed(rejection.message.clone())),
        }
    }

    fn step(
        &self,
        (key, member, observation): (&MemberKey, &Member, &Observation),
        (retains, standing): (bool, Option<&Standing>),
        actions: &mut Vec<Action>,
        budget: &mut Budget,
        wake: &mut Wake,
    ) -> RemovalState {
        if observation.is_busy {
            return RemovalState::Busy;
        }
        let is_released = standing.is_some_and(|standing| standing.is_released);
        // A released member has no marks. It needs a second release only if its entry may return after the inventory has forgotten it.
        let has_work = match retains {
            true => self.is_prune && standing.is_some_and(|standing| standing.needs_seal),
            false => is_released,
        };
        let present = match &observation.found {
            Presence::Unknown => {
                if let Some(state) = self.after_rejection(observation, wake) {
                    return state;
                }
                budget.spend(actions, || Action::Observe(key.clone()));
                return RemovalState::Busy;
            }
            Presence::Present(present) if present.carries_nonce_of(member) => present,
            // No watch would show the end of a member without marks.
            Presence::Present(present) if has_work && !present.is_terminating => present,
            // An unrelated object may have taken the name by now.
            Presence::NoKind | Presence::Absent | Presence::Present(_) => {
                actions.push(Action::Forget(key.clone()));
                return RemovalState::Busy;
            }
        };
        let uid = || present.uid.clone();
        // A uid in the inventory would end the proof of the first release, before the seal replaces it.
        if member.uid.as_ref() != Some(&present.uid) && !(retains && has_work) {
            actions.push(Action::Confirm(key.clone(), uid()));
            return RemovalState::Busy;
        }
        if let Some(state) = self.after_rejection(observation, wake) {
            return state;
        }
        if retains {
            budget.spend(actions, || Action::Release(key.clone(), uid()));
        } else if present.is_terminating && standing.is_some_and(|it| it.awaits_entry) {
            budget.spend(actions, || Action::Delete(key.clone(), uid()));
        } else if present.is_terminating {
            return RemovalState::Waiting(format!(
                "{key} is being deleted; its finalizers are not complete"
            ));
        } else if self.is_prune && standing.is_some_and(|it| it.is_working) {
            return RemovalState::Waiting(format!(
                "{key} is still running; wait for it, or delete it"
            ));
        } else if self.is_prune && !is_released && !present.is_marked_for_pruning {
            budget.spend(actions, || Action::Mark(key.clone(), uid()));
        } else {
            budget.spend(actions, || Action::Delete(key.clone(), uid()));
        }
        RemovalState::Busy
    }
}
