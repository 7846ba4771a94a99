//! The members that a deleted Configurator keeps for its successor with the same name.
//!
//! An inventory ends with its Configurator, so the config store holds a copy of its pages under
//! `retained/_kept/CONFIGURATOR/OWNER_UID/PAGE`. The successor's inventory starts from that copy. It then knows the members that its handler
//! no longer returns. The copy alone deletes no object: that also takes [the note](configurator_core::desired::released) on the object.

use std::collections::BTreeSet;

use configurator_core::fault::Fault;
use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::graph::members::Members;
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;

use super::InventoryStore;
use super::member::{member_spec, read_member};
use super::pages::PAGE_SIZE;
use crate::resource::object_set::MemberSpec;
use crate::resource::segment_of;
use crate::sets::containers::PREFIX;
use crate::sets::faults::invalid;
use crate::sinks::configstore::{Fence, segments_below};

/// The copies of one Configurator's name.
pub(super) struct KeptSets {
    prefix: String,
    /// The uids of the owners that have a copy. A predecessor is gone before its successor exists, so one scan finds them all.
    owners: OnceCell<BTreeSet<String>>,
}

#[derive(Serialize, Deserialize)]
struct KeptPage {
    /// The uid of the deleted Configurator.
    by: String,
    members: Vec<MemberSpec>,
}

impl KeptSets {
    pub(super) fn new(configurator: &ObjectRef) -> Self {
        Self {
            // No namespace starts with `_`.
            prefix: format!("{PREFIX}_kept/{}/", segment_of(configurator)),
            owners: OnceCell::new(),
        }
    }

    fn prefix_of(&self, owner: &str) -> String {
        format!("{}{owner}/", self.prefix)
    }
}

/// Returns whether a key or a secret has come from a copy, and has not received the set's mark since. Without a mark, its uid is empty.
pub(in crate::sets) fn is_unmarked(member: Option<&Member>) -> bool {
    member.is_some_and(|member| member.uid.as_deref() == Some(""))
}

fn read_page(key: &str, text: &str) -> Result<KeptPage, Fault> {
    serde_json::from_str(text).map_err(|error| {
        invalid(format!(
            "the record {key} of the members that an earlier Configurator has kept cannot be read: {error}; delete it to continue without them"
        ))
    })
}

impl InventoryStore {
    /// Stores the copy of an owner's inventory. A repeated call changes nothing, because the inventory may have lost members by then.
    pub(in crate::sets) async fn keep(
        &self,
        owner: &str,
        members: &Members,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let (prefix, by) = (self.kept.prefix_of(owner), &self.configurator.uid);
        let first = format!("{prefix}0");
        if let Some(text) = self.config.get(&first).await?
            && read_page(&first, &text).is_ok_and(|page| page.by == *by)
        {
            return Ok(());
        }
        // A key or a secret without a uid may belong to someone else.
        let own = (members.inventory())
            .filter(|(key, member)| key.partition().is_none() || member.uid.is_some());
        let all = Vec::from_iter(own.map(|(key, member)| MemberSpec {
            uid: key.partition().map(|_| String::new()),
            removed_in: None,
            ..member_spec(key, member)
        }));
        let stale = Write::DeletePrefix(prefix.clone());
        self.config.write(vec![stale], fences).await?;
        // The first page comes last, and so proves that the copy is whole.
        for (index, members) in all.chunks(PAGE_SIZE).enumerate().rev() {
            let page = KeptPage {
                by: by.clone(),
                members: members.to_vec(),
            };
            let text = serde_json::to_string(&page).map_err(|error| invalid(error.to_string()))?;
            let write = Write::Put(format!("{prefix}{index}"), text);
            self.config.write(vec![write], fences).await?;
        }
        Ok(())
    }

    /// Returns the members that a predecessor has kept for an owner.
    pub(in crate::sets) async fn kept(
        &self,
        owner: &str,
    ) -> Result<Vec<(MemberKey, Member)>, Fault> {
        let mut members = Vec::new();
        if self.may_have_kept(owner).await? {
            for (key, text) in self.config.scan(&self.kept.prefix_of(owner)).await? {
                members.extend(read_page(&key, &text)?.members.iter().map(read_member));
            }
        }
        Ok(members)
    }

    /// Deletes the copy that a predecessor has stored for an owner.
    pub(in crate::sets) async fn forget_kept(
        &self,
        owner: &str,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        if !self.may_have_kept(owner).await? {
            return Ok(());
        }
        let copy = Write::DeletePrefix(self.kept.prefix_of(owner));
        self.config.write(vec![copy], fences).await
    }

    async fn may_have_kept(&self, owner: &str) -> Result<bool, Fault> {
        let scanning = || Box::pin(segments_below(&*self.config, &self.kept.prefix));
        Ok((self.kept.owners.get_or_try_init(scanning).await?).contains(owner))
    }
}
