//! The inventories that a deleted Configurator keeps for its successor with the same name.
//!
//! An inventory ends with its Configurator, so the config store holds a copy of its pages under
//! `retained/_kept/CONFIGURATOR/OWNER_UID/PAGE`. The successor's inventory starts from that copy, before any handler runs. The copy alone
//! deletes no object: that also takes [the note](configurator_core::desired::released) on the object.

use std::collections::BTreeSet;

use configurator_core::desired::Termination;
use configurator_core::fault::Fault;
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::member::{Inventory, Member, MemberKey};
use configurator_core::graph::members::Members;
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use configurator_resource::object_set::{MemberSpec, ObjectSet, ObjectSetSpec, SetOwner};
use configurator_resource::segment_of;
use configurator_sinks::configstore::{Fence, segments_below};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::member::{member_spec, read_member};
use super::pages::PAGE_SIZE;
use super::word::Word;
use super::{InventoryStore, StoredInventory};
use crate::sets::containers::{PREFIX, record_of};
use crate::sets::faults::invalid;
use crate::sets::policy::policy_text;
use crate::sets::pre_terminate::PreTerminate;

/// The segment below `retained/`. No namespace starts with `_`.
pub(crate) const SEGMENT: &str = "_kept";

/// Returns the prefix of the copies of a Configurator's name.
pub(crate) fn prefix_of(configurator: &ObjectRef) -> String {
    format!("{PREFIX}{SEGMENT}/{}/", segment_of(configurator))
}

/// Returns the namespace with which the owner of a stored page goes. It is empty if there is none.
pub(crate) fn namespace_of(page: &str) -> Option<String> {
    let owner = read_page("", page).ok()?.spec.owner;
    Some(match (&*owner.api_version, &*owner.kind) {
        ("v1", "Namespace") => owner.name,
        _ => owner.namespace,
    })
}

/// Returns the members of a stored page.
pub(in crate::sets) fn members_of(page: &str) -> Vec<MemberKey> {
    let members = read_page("", page).map(|page| page.spec.members);
    members.iter().flatten().map(MemberSpec::key).collect()
}

/// The copies of one Configurator's name.
pub(super) struct KeptSets {
    prefix: String,
    /// The uids of the owners that may have a copy. A predecessor is gone before its successor exists, so one scan finds them all.
    owners: OnceCell<Mutex<BTreeSet<String>>>,
    /// The steps of one machine may start together.
    turn: tokio::sync::Mutex<()>,
}

impl KeptSets {
    pub(super) fn new(configurator: &ObjectRef) -> Self {
        Self {
            prefix: prefix_of(configurator),
            owners: OnceCell::new(),
            turn: tokio::sync::Mutex::default(),
        }
    }

    fn prefix_of(&self, owner: &str) -> String {
        format!("{}{owner}/", self.prefix)
    }
}

/// Returns whether a member has come from a copy, and has not received the set's marks since. Its uid is empty, which proves nothing for
/// an object. It is also the uid of a key or a secret without a mark.
pub(in crate::sets) fn is_unmarked(member: Option<&Member>) -> bool {
    member.is_some_and(|member| member.uid.as_deref() == Some(""))
}

fn read_page(key: &str, text: &str) -> Result<ObjectSet, Fault> {
    serde_json::from_str(text).map_err(|error| {
        invalid(format!(
            "the record {key} of the members that an earlier Configurator has kept cannot be read: {error}; delete it to continue without them"
        ))
    })
}

impl InventoryStore {
    /// Stores the copy of an inventory. A repeated call changes nothing, because the inventory may have lost members by then.
    pub(in crate::sets) async fn keep(
        &self,
        stored: &StoredInventory,
        members: &Members,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let prefix = self.kept.prefix_of(&stored.owner.uid);
        let first = format!("{prefix}0");
        if let Some(text) = self.config.get(&first).await?
            && read_page(&first, &text)
                .is_ok_and(|page| page.spec.configurator == self.configurator)
        {
            return Ok(());
        }
        let all = Vec::from_iter(members.inventory().map(|(key, member)| MemberSpec {
            // A member without a uid may belong to someone else.
            uid: member.uid.as_ref().map(|_| String::new()),
            ..member_spec(key, member)
        }));
        let mut receipts = stored.receipts.clone();
        for (_, member) in members.inventory() {
            receipts.update(&member.nonce, |receipt| match stored.is_restored {
                true => receipt.kept = Some(String::new()),
                false if is_unmarked(Some(member)) => {}
                false => receipt.kept.clone_from(&member.uid),
            });
        }
        let stale = Write::DeletePrefix(prefix.clone());
        self.config.write(vec![stale], fences).await?;
        // The first page comes last, and so proves that the copy is whole.
        for (index, members) in all.chunks(PAGE_SIZE).enumerate().rev() {
            let (pre_terminate, sent) = stored.pre_terminate.stored();
            let spec = ObjectSetSpec {
                owner: stored.owner.clone(),
                configurator: self.configurator.clone(),
                termination_policy: stored.termination_policy.clone(),
                version: stored.version,
                pages: 0,
                members: members.to_vec(),
                pre_terminate,
                sent,
                has_history: false,
                sequence: 0,
                seal: String::new(),
            };
            let mut page = ObjectSet::new(&stored.object_set.name, spec);
            stored.word.write(&mut page);
            stored.completions.write(&mut page);
            receipts.write(&mut page);
            let text = serde_json::to_string(&page).map_err(|error| invalid(error.to_string()))?;
            let write = Write::Put(format!("{prefix}{index}"), text);
            self.config.write(vec![write], fences).await?;
        }
        Ok(())
    }

    /// Returns whether a predecessor has kept the inventory of an owner, and this host has yet to take it back.
    pub(in crate::sets) async fn has_kept(&self, owner: &str) -> Result<bool, Fault> {
        let scan = || async {
            let owners = Box::pin(segments_below(&*self.config, &self.kept.prefix));
            owners.await.map(Mutex::new)
        };
        let owners = self.kept.owners.get_or_try_init(scan).await?;
        Ok(owners.lock().contains(owner))
    }

    /// Makes the copy the inventory of its owner, unless that has happened. Returns whether this call has done the work.
    pub(in crate::sets) async fn take_back(
        &self,
        owner: &SetOwner,
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let _turn = self.kept.turn.lock().await;
        if !self.has_kept(&owner.uid).await? {
            return Ok(false);
        }
        let prefix = self.kept.prefix_of(&owner.uid);
        let pages = self.config.scan(&prefix).await?;
        if !pages.is_empty() {
            if !self.exists(owner).await? {
                self.restore_copy(owner, &pages, fences).await?;
            }
            self.config
                .write(vec![Write::DeletePrefix(prefix)], fences)
                .await?;
        }
        if let Some(owners) = self.kept.owners.get() {
            owners.lock().remove(&owner.uid);
        }
        Ok(true)
    }

    async fn restore_copy(
        &self,
        owner: &SetOwner,
        pages: &[(String, String)],
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let (mut stored, mut members) = (self.unsaved(owner), Inventory::new());
        let (key, origin) = (self.key.get().await?, self.origins.of(&owner.uid));
        for (name, text) in pages {
            let ObjectSet { metadata, spec, .. } = read_page(name, text)?;
            members.extend(spec.members.iter().map(read_member));
            stored.completions.read(&metadata);
            stored.receipts.read(&metadata);
            stored.word = Word::read(&metadata);
            (stored.version, stored.termination_policy) = (spec.version, spec.termination_policy);
            match PreTerminate::open(key, &origin.uid, spec.pre_terminate, spec.sent) {
                Some(requests) => stored.pre_terminate = requests,
                // No member may go without these requests, until a handler returns them again.
                None => {
                    let policy = Termination::Policy(TerminationPolicy::DoNotTerminate);
                    stored.termination_policy = policy_text(Some(&policy));
                }
            }
        }
        for member in members.values() {
            stored.receipts.update(&member.nonce, |receipt| {
                // This is no restore, so a Job that a person has deleted runs again.
                receipt.completed.take_if(|job| job.inventory.is_some());
                // No watch shows a member without its marks, so the set is not ready before a handler has returned it.
                receipt.expects.get_or_insert_default().is_pending = true;
            });
        }
        // The inventory now protects the containers of these members.
        let records = members.keys().map(|key| Write::Delete(record_of(key)));
        self.config.write(records.collect(), fences).await?;
        self.save(&mut stored, members.iter(), None, fences).await
    }
}
