//! Remembers that a Job has completed, because Kubernetes deletes a Job with `ttlSecondsAfterFinished` afterwards.

use configurator_core::desired::marks;
use configurator_core::field;
use configurator_core::graph::health::health;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::Health;
use serde_json::Value;

use super::live::LiveSet;

pub(super) fn is_job(key: &MemberKey) -> bool {
    key.group_kind() == ("batch", "Job")
}

impl LiveSet {
    /// Records whether this object is a completed Job that expires. Returns whether the record has changed.
    pub(super) fn observe_job(&mut self, key: &MemberKey, object: &Value) -> bool {
        if !is_job(key) || field::at(object, "/spec/ttlSecondsAfterFinished").is_none() {
            return false;
        }
        self.has_expiring_jobs = true;
        let member = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref());
        let Some(member) =
            member.filter(|member| marks::annotation(object, marks::NONCE) == Some(&member.nonce))
        else {
            return false;
        };
        let digest = marks::digest_of(object).filter(|_| health(object, false) == Health::Ready);
        let has_changed = self.stored.completions.set(&member.nonce, digest);
        self.update_done(key);
        has_changed
    }

    /// Tells the plans whether the Job of the current entry has completed.
    pub(super) fn update_done(&mut self, key: &MemberKey) {
        let entry = self
            .desired
            .as_ref()
            .and_then(|desired| desired.entry_of(key));
        let known = self.members.get_mut(key);
        let both = known.member.as_ref().zip(entry);
        known.is_done = both.is_some_and(|(member, (_, entry))| {
            self.stored
                .completions
                .confirm(&member.nonce, &entry.digest)
        });
    }
}
