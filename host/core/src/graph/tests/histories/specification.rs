//! The specification: the actions that the host may execute, and the state in which a set must end.

use std::collections::BTreeMap;

use super::{History, Version, latest_entry};
use crate::graph::deletion::{DeletionState, TerminationPolicy};
use crate::graph::entry::{Entry, OnDelete, OnExisting, OnImmutable, Orders};
use crate::graph::member::MemberKey;
use crate::graph::observation::{Health, MemberOwner};
use crate::graph::plan::{Action, SetState};
use crate::graph::tests::server::Object;

impl History {
    fn is_ours(&self, key: &MemberKey) -> bool {
        let nonce = self.server.inventory.get(key).map(|member| &member.nonce);
        let owner = self.server.objects.get(key).map(|object| &object.owner);
        matches!((owner, nonce), (Some(MemberOwner::ThisSet { nonce: marked }), Some(nonce)) if marked == nonce)
    }

    fn is_current(&self, entry: &Entry) -> bool {
        let object = self.server.objects.get(&entry.key);
        object.is_some_and(|object| {
            let is_written = self.is_ours(&entry.key)
                && object.content == self.server.content_of(&entry.key)
                && !object.is_marked_for_pruning;
            is_written || entry.on_existing == OnExisting::CreateOnly
        })
    }

    fn is_ready(&self, entry: &Entry) -> bool {
        let object = self.server.objects.get(&entry.key);
        self.is_current(entry) && object.is_some_and(|object| object.health == Health::Ready)
    }

    fn is_retained(&self, key: &MemberKey) -> bool {
        match self
            .server
            .inventory
            .get(key)
            .map(|member| member.facts.on_delete)
        {
            None | Some(OnDelete::WithOwner) => false,
            Some(OnDelete::Retain) => true,
            Some(OnDelete::OnlyUnderWipeOut) => self.server.policy != TerminationPolicy::WipeOut,
        }
    }

    /// Returns whether a write must wait until another entry is ready.
    fn must_wait(&self, entry: &Entry, is_new: bool, other: &Entry) -> bool {
        let Some(version) = self.versions.last() else {
            return false;
        };
        if !is_new {
            return version.is_updated_before(other, entry);
        }
        // A creation runs first if orders contradict each other.
        let has_orders = version.orders != Orders::default();
        let is_outdated = self.server.objects.contains_key(&other.key) && !self.is_current(other);
        version.is_created_before(other, entry) && !(has_orders && is_outdated)
    }

    /// Checks an action as it reaches the server.
    pub fn check(&self, action: &Action, key: &MemberKey) {
        let empty = Version::default();
        let version = self.versions.last().unwrap_or(&empty);
        let entries = &version.entries;
        let object = self.server.objects.get(key);
        match action {
            Action::Observe(_) => {}
            Action::Apply { entry, uid } => {
                let entry = &self.graph.entries()[*entry];
                assert!(!self.is_deleting, "{key} is written during the deletion");
                assert!(
                    self.server.inventory.contains_key(key),
                    "{key} is written before it is recorded"
                );
                if object.map(|object| &object.uid) == uid.as_ref()
                    && object.is_some_and(|object| object.owner == MemberOwner::Unowned)
                    && !self.has_third_parties
                {
                    // An object that the host released can get an entry again before the inventory forgets it.
                    let is_known = self.server.inventory[key].uid == *uid;
                    let is_adopted = entry.on_existing == OnExisting::Adopt;
                    assert!(is_known || is_adopted, "{key} is overwritten");
                }
                if !self.has_third_parties {
                    for other in entries {
                        assert!(
                            self.is_ready(other) || !self.must_wait(entry, uid.is_none(), other),
                            "{action:?} before {}",
                            other.key
                        );
                    }
                }
            }
            Action::Delete(_, uid) => {
                if object.is_none_or(|object| object.uid != *uid) || self.has_third_parties {
                    return;
                }
                assert!(self.is_ours(key), "{key} is not ours");
                if let Some(entry) = entries.iter().find(|entry| entry.key == *key)
                    && !self.is_deleting
                {
                    assert_eq!(entry.on_immutable, OnImmutable::Recreate);
                    assert!(self.server.immutable.contains(key));
                    return;
                }
                assert!(
                    !self.is_retained(key),
                    "{key} is deleted, but should be retained"
                );
                if !self.is_deleting {
                    assert!(object.is_some_and(|object| object.is_marked_for_pruning));
                    assert!(
                        entries.iter().all(|entry| self.is_ready(entry)),
                        "{key} is pruned before all entries are ready"
                    );
                }
                let (number, entry) = latest_entry(&self.versions, key).unwrap();
                for other in self.server.inventory.keys().filter(|other| *other != key) {
                    let (other_number, dependent) = latest_entry(&self.versions, other).unwrap();
                    if other_number <= number
                        && self.versions[other_number].is_deleted_before(dependent, entry)
                    {
                        assert!(
                            !self.is_ours(other) || self.is_retained(other),
                            "{key} is deleted before {other}"
                        );
                    }
                }
            }
            Action::Mark(..) => {
                assert!(!self.is_deleting && !entries.iter().any(|entry| entry.key == *key));
            }
            Action::Release(..) => assert!(
                self.is_retained(key),
                "{key} is released, but should be deleted"
            ),
            other => panic!("{other:?} does not reach a server"),
        }
    }

    pub fn check_converged(&self) {
        let empty = Version::default();
        let version = self.versions.last().unwrap_or(&empty);
        let entries = &version.entries;
        for entry in entries {
            let is_new = !self.server.objects.contains_key(&entry.key);
            let is_unblocked = entries.iter().all(|other| {
                let is_before = match is_new {
                    true => version.is_created_before(other, entry),
                    false => version.is_updated_before(other, entry),
                };
                !is_before || self.is_ready(other)
            });
            let object = self.server.objects.get(&entry.key);
            let is_foreign = object.is_some() && !self.is_ours(&entry.key);
            let has_problem = (is_foreign && entry.on_existing == OnExisting::Refuse)
                || self.server.rejections.contains_key(&entry.key)
                || self.failing.contains(&entry.key)
                || (self.server.immutable.contains(&entry.key)
                    && object.is_some()
                    && entry.on_immutable == OnImmutable::Fail)
                // An earlier version of the set may have adopted an immutable object or left it behind.
                || (is_foreign && self.server.immutable.contains(&entry.key));
            if is_unblocked && !has_problem {
                assert!(self.is_ready(entry), "{} never became ready", entry.key);
            }
        }
        let plan = self.server.plan(&self.graph);
        if entries.iter().all(|entry| self.is_ready(entry)) {
            assert_eq!(plan.state, SetState::Ready, "{plan:?}");
            for key in self.server.inventory.keys() {
                assert!(
                    entries.iter().any(|entry| entry.key == *key),
                    "{key} is left"
                );
            }
        } else {
            assert_eq!(plan.state, SetState::Failed, "{plan:?}");
        }
    }

    pub fn check_deleted(&self, before: &BTreeMap<MemberKey, Object>) {
        assert_eq!(self.deletion().1, DeletionState::Complete);
        assert!(self.server.inventory.is_empty());
        for (key, object) in before {
            let is_foreign = object.owner == MemberOwner::Unowned;
            if is_foreign && !self.has_third_parties {
                assert!(
                    self.server.objects.contains_key(key),
                    "{key} was deleted, but did not belong to the set"
                );
            }
        }
        for (key, object) in &self.server.objects {
            assert_eq!(object.owner, MemberOwner::Unowned, "{key} is left");
        }
    }
}
