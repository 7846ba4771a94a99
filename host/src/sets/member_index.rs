//! Finds the sets whose inventories list an object. The object's own marks cannot tell, because anybody can remove or change them.

use std::collections::{BTreeSet, HashMap};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;

use configurator_core::graph::member::MemberKey;

/// The uids of owners, by the hashes of their members' keys. A collision only offers a set an event that it ignores.
#[derive(Default)]
pub(super) struct MemberIndex {
    hasher: RandomState,
    by_member: BTreeSet<(u64, Arc<str>)>,
    by_owner: HashMap<Arc<str>, Box<[u64]>>,
}

impl MemberIndex {
    /// Replaces the members of the owner with this uid.
    pub(super) fn replace<'a>(&mut self, uid: &str, members: impl Iterator<Item = &'a MemberKey>) {
        let hashes: Box<[u64]> = members.map(|key| self.hasher.hash_one(key)).collect();
        if self.by_owner.get(uid) == Some(&hashes) {
            return;
        }
        self.remove(uid);
        let uid = Arc::<str>::from(uid);
        self.by_member
            .extend(hashes.iter().map(|hash| (*hash, uid.clone())));
        self.by_owner.insert(uid, hashes);
    }

    pub(super) fn remove(&mut self, uid: &str) {
        if let Some((uid, hashes)) = self.by_owner.remove_entry(uid) {
            for hash in hashes {
                self.by_member.remove(&(hash, uid.clone()));
            }
        }
    }

    /// Returns the uids of the owners that list this member.
    pub(super) fn owners_of(&self, member: &MemberKey) -> impl Iterator<Item = &str> + use<'_> {
        let hash = self.hasher.hash_one(member);
        let found = self.by_member.range((hash, Arc::<str>::default())..);
        found.map_while(move |(other, uid)| (*other == hash).then_some(&**uid))
    }
}
