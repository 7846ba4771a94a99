//! The host's view of the members of a [desired set](crate::desired).

use std::collections::BTreeMap;
use std::sync::Arc;

use indexmap::IndexMap;
use indexmap::map::Entry as MapEntry;
use indexmap::map::raw_entry_v1::{RawEntryApiV1 as _, RawEntryMut};

use super::Graph;
use super::containers::Hold;
use super::entry::OnDelete;
use super::member::{Inventory, Member, MemberKey};
use super::observation::{Observation, Observations, Rejection, RejectionKind};
use super::plan::{Action, EntryState};
use super::standing::{Drain, Standing};
use crate::time::Timestamp;

/// The inventory of a set, and the observations of its members.
///
/// Members with an entry come first, in entry order, so that a plan needs no lookups for them.
#[derive(Debug, Clone, Default)]
pub struct Members {
    known: IndexMap<MemberKey, KnownMember>,
    /// The number of entries at the last call of [`arrange`](Self::arrange).
    entries: usize,
    /// The identity of the graph at the last call of [`arrange`](Self::arrange). `None` if the members are not arranged.
    arranged_for: Option<Arc<()>>,
    /// The containers whose last action ended in a hold.
    holds: BTreeMap<MemberKey, Hold>,
    /// The standings that differ from the default.
    standings: BTreeMap<MemberKey, Standing>,
}

/// The host's view of one member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KnownMember {
    /// The inventory record. `None` if the member is not in the inventory.
    pub member: Option<Member>,
    /// The state that the host observed last.
    pub observation: Observation,
    /// True if the member has done the work of its entry and then expires, like a Job with a time to live.
    pub is_done: bool,
}

impl Members {
    /// Joins an inventory with observations.
    #[must_use]
    pub fn new(inventory: Inventory, observations: Observations) -> Self {
        let mut members = Self::default();
        members.known.reserve(inventory.len());
        for (key, member) in inventory {
            members.known.entry(key).or_default().member = Some(member);
        }
        for (key, observation) in observations {
            members.known.entry(key).or_default().observation = observation;
        }
        members
    }

    /// Returns the members of the inventory, in no particular order.
    pub fn inventory(&self) -> impl Iterator<Item = (&MemberKey, &Member)> {
        let known = self.known.iter();
        known.filter_map(|(key, known)| Some((key, known.member.as_ref()?)))
    }

    /// Returns the number of members in the inventory.
    #[must_use]
    pub fn len(&self) -> usize {
        self.inventory().count()
    }

    /// Returns whether the inventory is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.inventory().next().is_none()
    }

    /// Returns a member's record and observation, or `None` if the member is unknown.
    #[must_use]
    pub fn get(&self, key: &MemberKey) -> Option<&KnownMember> {
        self.known.get(key)
    }

    /// Returns a member's record and observation for modification. Inserts the member if it is unknown.
    pub fn get_mut(&mut self, key: &MemberKey) -> &mut KnownMember {
        match self.known.raw_entry_mut_v1().from_key(key) {
            RawEntryMut::Occupied(known) => known.into_mut(),
            RawEntryMut::Vacant(vacant) => vacant.insert(key.clone(), KnownMember::default()).1,
        }
    }

    /// Returns all known members, with or without a record in the inventory.
    pub fn iter(&self) -> impl Iterator<Item = (&MemberKey, &KnownMember)> {
        self.known.iter()
    }

    /// Returns the hold of a container. A hold lasts as long as the rejection that came with it.
    #[must_use]
    pub fn hold(&self, key: &MemberKey) -> Option<&Hold> {
        let hold = self.holds.get(key)?;
        let rejection = self.get(key)?.observation.rejection.as_ref()?;
        (rejection.message == hold.reason).then_some(hold)
    }

    /// Records that the deletion of a container awaits its confirmation. The host checks the container again at `until`.
    pub fn set_hold(&mut self, key: &MemberKey, hold: Hold, until: Timestamp) {
        self.get_mut(key).observation.rejection = Some(Rejection {
            kind: RejectionKind::RetryAt(until),
            message: hold.reason.clone(),
        });
        self.holds.insert(key.clone(), hold);
    }

    /// Ends all holds, so that the host checks their containers again.
    pub fn clear_holds(&mut self) {
        for key in std::mem::take(&mut self.holds).keys() {
            if let Some(known) = self.known.get_mut(key) {
                known.observation.rejection = None;
            }
        }
    }

    /// Returns the standing of a member, unless it is the default.
    #[must_use]
    pub fn standing(&self, key: &MemberKey) -> Option<&Standing> {
        self.standings.get(key)
    }

    /// Returns why the host may not prune a member, if it is a [leftover](Standing::leftover).
    #[must_use]
    pub fn leftover(&self, key: &MemberKey) -> Option<&str> {
        self.standing(key)?.leftover.as_deref()
    }

    /// Changes the standing of a member, and returns whether it differs now.
    pub fn change_standing(&mut self, key: &MemberKey, change: impl FnOnce(&mut Standing)) -> bool {
        let before = self.standings.remove(key).unwrap_or_default();
        let mut after = before.clone();
        change(&mut after);
        let has_changed = after != before;
        if after != Standing::default() {
            self.standings.insert(key.clone(), after);
        }
        has_changed
    }

    /// Returns whether the host retains a member after the deletion of its owner or its entry.
    #[must_use]
    pub fn retains(
        &self,
        key: &MemberKey,
        member: &Member,
        policy: super::deletion::TerminationPolicy,
    ) -> bool {
        let is_pruned = member.removed_in.is_some();
        !super::data::Leaving { policy, is_pruned }.lets_go(key, member.facts.on_delete)
            || self.standing(key).is_some_and(|standing| standing.is_kept)
    }

    /// Returns whether the inventory has exactly the members of a graph, apart from those that await pruning, and with the same facts.
    #[must_use]
    pub fn has_records_of(&self, graph: &Graph) -> bool {
        let current = self
            .inventory()
            .filter(|(_, member)| member.removed_in.is_none());
        current.count() == graph.entries().len()
            && graph.entries().iter().enumerate().all(|(index, entry)| {
                let member = self.get(&entry.key).and_then(|known| known.member.as_ref());
                member.is_some_and(|member| {
                    member.removed_in.is_none() && graph.has_facts(index, &member.facts)
                })
            })
    }

    /// Returns whether the prunes of a set wait for an entry in this state.
    pub(super) fn holds_prunes(&self, key: &MemberKey, state: &EntryState) -> bool {
        *state != EntryState::Ready
            && !(self.standing(key)).is_some_and(|standing| standing.is_stranded)
    }

    /// Returns the first workload of a graph that may still run Pods of an older template.
    pub(super) fn first_rollout<'g>(&self, graph: &'g Graph) -> Option<&'g MemberKey> {
        let mut keys = graph.entries().iter().map(|entry| &entry.key);
        keys.find(|key| {
            self.standing(key)
                .is_some_and(|standing| standing.rollout.is_some())
        })
    }

    /// Forgets the drains that have expired.
    pub fn expire_drains(&mut self, now: Timestamp) {
        self.standings.retain(|_, standing| {
            standing.drain.take_if(|drain| drain.look_at <= now);
            *standing != Standing::default()
        });
    }

    /// Returns the first workload that has a terminating Pod of an older template.
    pub(super) fn first_drain(&self) -> Option<(&MemberKey, &Drain)> {
        let mut standings = self.standings.iter();
        standings.find_map(|(key, standing)| Some((key, standing.drain.as_ref()?)))
    }

    /// Sets every member of the inventory to `OnDelete::Retain`, so that it outlives its owner.
    pub fn retain_all(&mut self) {
        for known in self.known.values_mut() {
            if let Some(member) = &mut known.member {
                member.facts.on_delete = OnDelete::Retain;
            }
        }
    }

    /// Executes an action that only changes the inventory, and ignores all other actions. `nonce` supplies the nonce for a member that is
    /// new to the inventory.
    pub fn record(&mut self, action: Action, nonce: impl FnOnce() -> String) {
        match action {
            Action::Record(key, facts) => {
                let known = self.get_mut(&key);
                match &mut known.member {
                    Some(member) => {
                        member.facts = facts;
                        member.removed_in = None;
                    }
                    member => {
                        *member = Some(Member {
                            facts,
                            removed_in: None,
                            nonce: nonce(),
                            uid: None,
                        });
                    }
                }
            }
            Action::Confirm(key, uid) => {
                if let Some(member) = &mut self.get_mut(&key).member {
                    member.uid = Some(uid);
                }
            }
            Action::Remove(key, version) => {
                if let Some(member) = &mut self.get_mut(&key).member {
                    member.removed_in = Some(version);
                }
            }
            Action::Forget(key) => {
                self.standings.remove(&key);
                self.get_mut(&key).member = None;
            }
            Action::Observe(_)
            | Action::Apply { .. }
            | Action::Mark(..)
            | Action::Delete(..)
            | Action::Release(..) => {}
        }
    }

    /// Arranges the members in the order of a graph's entries, and drops members that have neither an entry nor an inventory record. The
    /// time is linear in all members. If they are already arranged for this graph, it is linear in the members without an entry.
    pub fn arrange(&mut self, graph: &Graph) {
        // Members added since the last arrangement already follow the members with entries.
        if !(self.arranged_for.as_ref()).is_some_and(|known| Arc::ptr_eq(known, &graph.identity)) {
            self.move_entries_to_front(graph);
        }
        for index in (self.entries..self.known.len()).rev() {
            let lacks_record = |(_, known): (&MemberKey, &KnownMember)| known.member.is_none();
            if self.known.get_index(index).is_some_and(lacks_record) {
                self.known.swap_remove_index(index);
            }
        }
    }

    /// Moves each entry's member to the index of that entry.
    fn move_entries_to_front(&mut self, graph: &Graph) {
        let entries = graph.entries();
        for (index, entry) in entries.iter().enumerate() {
            let is_in_position = |(key, _): (&MemberKey, &KnownMember)| *key == entry.key;
            if self.known.get_index(index).is_some_and(is_in_position) {
                continue;
            }
            let position = match self.known.entry(entry.key.clone()) {
                MapEntry::Occupied(found) => found.index(),
                MapEntry::Vacant(vacant) => {
                    let position = vacant.index();
                    vacant.insert(KnownMember::default());
                    position
                }
            };
            self.known.swap_indices(position, index);
        }
        self.entries = entries.len();
        self.arranged_for = Some(graph.identity.clone());
    }

    /// Returns the members with an entry, in entry order. Call [`arrange`](Self::arrange) first.
    pub(super) fn of_entries(&self) -> impl Iterator<Item = &KnownMember> {
        self.known.values().take(self.entries)
    }

    /// Returns the inventory members without an entry. Call [`arrange`](Self::arrange) first.
    pub(super) fn without_entry(&self) -> impl Iterator<Item = (&MemberKey, &KnownMember)> {
        self.known.iter().skip(self.entries)
    }

    /// Returns all known members.
    pub(super) fn all(&self) -> impl Iterator<Item = (&MemberKey, &KnownMember)> {
        self.known.iter()
    }

    /// Returns the number of actions in flight.
    pub(super) fn in_flight(&self) -> usize {
        let known = self.known.values();
        known.filter(|known| known.observation.is_busy).count()
    }
}
