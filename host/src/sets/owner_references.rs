//! Takes the owner's reference off the objects that the garbage collector must not take, if no write of their entries has done so.
//!
//! The host does not write a `create-only` entry again, nor one that waits or has left, and another client may have written the reference.
//! The claim templates of an existing StatefulSet cannot change, so its claims lose the reference instead.

use configurator_core::desired::owner_ties::{Ties, ties_claims_to};
use configurator_core::fault::Fault;
use configurator_core::graph::entry::OnExisting;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{MemberOwner, Presence};

use super::actions::MemberActions;
use super::live::LiveSet;
use super::policy;
use super::release::without_reference;

impl MemberActions<'_> {
    /// Removes the references to the owner from these objects.
    pub(super) async fn remove_owner_references(
        self,
        set: &mut LiveSet,
        exposed: &[MemberKey],
    ) -> Result<(), Fault> {
        for key in exposed {
            let declared =
                (set.desired.as_ref()).and_then(|desired| desired.entry_of(key)?.1.kind.clone());
            let kind = match declared {
                Some(kind) => Some(kind),
                None => self.kinds.preferred(key).await?,
            };
            if let Some(kind) = kind {
                let (member, owner) = ((key, &kind), &set.stored.owner.uid);
                let live = self.read(member).await?;
                if let Some(live) = live.as_ref().filter(|it| ties_claims_to(it, owner)) {
                    self.free_claims((key, live), owner).await?;
                }
                self.remove_rest(member, live, |live| without_reference(live, owner))
                    .await?;
                set.invalidate(key);
            }
        }
        Ok(())
    }
}

impl LiveSet {
    /// Returns the members, and the objects of `create-only` entries, that must not refer to the owner but do. A suspended set keeps all.
    pub(super) fn exposed_members(&self, is_suspended: bool) -> Vec<MemberKey> {
        let ties = Ties {
            policy: policy::by_name(&self.stored.termination_policy).filter(|_| !is_suspended),
            has_pre_terminate: self.stored.pre_terminate.has_requests(),
        };
        let referring = self.seen.iter().filter(|(_, seen)| seen.refers_to_owner);
        let mut exposed = Vec::from_iter(referring.filter_map(|(key, _)| {
            let known = self.members.get(key)?;
            let entry = (self.desired.as_ref()).and_then(|desired| desired.entry_of(key));
            let on_delete = match (&known.observation.found, &known.member, entry) {
                (Presence::Present(it), Some(member), _)
                    if matches!(it.owner, MemberOwner::ThisSet { .. }) =>
                {
                    member.facts.on_delete
                }
                (Presence::Present(it), _, Some((entry, _)))
                    if it.owner == MemberOwner::Unowned
                        && entry.on_existing == OnExisting::CreateOnly =>
                {
                    entry.on_delete
                }
                _ => return None,
            };
            (!ties.allows_reference(key, on_delete)).then(|| key.clone())
        }));
        exposed.sort_unstable();
        exposed
    }
}
