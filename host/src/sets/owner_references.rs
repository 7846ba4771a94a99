//! Takes the owner's reference off the members that a set may keep, if no write of their entries has done so.
//!
//! An earlier release has applied such references. The host does not write a `create-only` entry again, nor one that waits or has left.

use configurator_core::desired::owner_ties::may_keep;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;

use super::actions::MemberActions;
use super::live::LiveSet;
use super::policy;
use super::requests::MemberRequests;

impl MemberActions<'_> {
    /// Removes the references that the set has applied, and returns whether there were any.
    pub(super) async fn remove_owner_references(
        self,
        set: &mut LiveSet,
        exposed: Vec<MemberKey>,
    ) -> Result<bool, Fault> {
        let mut has_changed = false;
        for key in exposed {
            let declared =
                (set.desired.as_ref()).and_then(|desired| desired.entry_of(&key)?.1.kind.clone());
            let kind = match declared {
                Some(kind) => Some(kind),
                None => self.kinds.preferred(&key).await?,
            };
            if let Some(kind) = kind
                && let Some(live) = self.read((&key, &kind)).await?
                && let Some(request) = (MemberRequests { run: self.run })
                    .without_owner_reference((&key, &kind), &live)?
            {
                self.send(&key, &request).await?;
                set.invalidate(&key);
                has_changed = true;
            }
            // A reference that remains belongs to another client.
            if let Some(seen) = set.seen.get_mut(&key) {
                seen.refers_to_owner = false;
            }
        }
        Ok(has_changed)
    }
}

impl LiveSet {
    /// Returns the members that refer to the owner, although its deletion may keep them. A suspended set keeps all.
    pub(super) fn exposed_members(&self, is_suspended: bool) -> Vec<MemberKey> {
        let policy = policy::by_name(&self.stored.termination_policy).filter(|_| !is_suspended);
        let exposed = self.members.inventory().filter(|(key, member)| {
            self.seen.get(*key).is_some_and(|seen| seen.refers_to_owner)
                && may_keep(policy, member.facts.on_delete, key.is_container())
        });
        exposed.map(|(key, _)| key.clone()).collect()
    }
}
