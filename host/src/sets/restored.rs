//! Takes in the members that a backup has read later than their inventory.

use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::graph::observation::MemberOwner;
use serde_json::Value;

use super::live::LiveSet;

impl LiveSet {
    /// Records an object with its own nonce, if the set was restored, has an entry for it, and has labeled it.
    pub(super) fn take_in_restored(&mut self, key: &MemberKey, object: &Value) {
        let Some(desired) = self.desired.as_ref().filter(|_| self.stored.is_restored) else {
            return;
        };
        let MemberOwner::ThisSet { nonce } = self.id.owner_of(object) else {
            return;
        };
        // Nonces become parts of the inventory's annotations.
        let is_valid = (1..=64).contains(&nonce.len())
            && nonce
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        let member = &mut self.members.get_mut(key).member;
        let graph = &desired.checked.graph;
        if is_valid
            && member.as_ref().is_none_or(|member| member.nonce != nonce)
            && let Some(index) = graph.entries().iter().position(|entry| entry.key == *key)
            && let Some(facts) = graph.facts(index)
        {
            // The next plan confirms the uid, and so saves the inventory.
            *member = Some(Member {
                facts,
                removed_in: None,
                nonce,
                uid: None,
            });
        }
    }
}
