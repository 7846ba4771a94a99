//! Reads an inventory, and locks the earlier holders of its shard out of it.

use std::collections::HashMap;

use configurator_core::fault::Fault;
use configurator_core::graph::member::{Inventory, Member, MemberKey};
use configurator_resource::object_set::{ObjectSet, SetOwner};
use configurator_sinks::configstore::Fence;

use super::member::read_member;
use super::page::Page;
use super::prefetch::ListedPage;
use super::word::Word;
use super::{BEGUN, InventoryStore, StoredInventory};
use crate::sets::pre_terminate::PreTerminate;

/// An inventory and its members.
pub(crate) type LoadedInventory = (StoredInventory, Inventory);

/// The reason why the host cannot open an inventory.
pub(crate) enum LoadError {
    /// Something other than a host has changed or deleted it.
    Damaged(Fault),
    /// A request has failed, which says nothing about the inventory.
    Request(Fault),
}

impl LoadError {
    /// Returns the fault. A `From` for `Fault` would break the inference of error types in embedders' code.
    pub(crate) fn into_fault(self) -> Fault {
        match self {
            Self::Damaged(fault) | Self::Request(fault) => fault,
        }
    }
}

impl From<Fault> for LoadError {
    fn from(fault: Fault) -> Self {
        Self::Request(fault)
    }
}

/// Sequence numbers, by their keys in the config store.
pub(super) type Numbers = HashMap<String, u64>;

impl InventoryStore {
    /// Reads the inventory of an owner, after stamping its sequence numbers with `fences`. A missing inventory is empty.
    ///
    /// # Errors
    /// Fails if a request to a server fails. Also fails if something other than a host changed the inventory. The caller must then not
    /// write or delete anything.
    pub(crate) async fn load(
        &self,
        owner: &SetOwner,
        fences: &[Fence],
    ) -> Result<LoadedInventory, LoadError> {
        let listed = self.prefetched(owner).await;
        self.load_current(owner, listed, fences).await
    }

    /// Works like [`load`](Self::load), but trusts a listed inventory of one page that agrees with its listed sequence number. The
    /// [stamp](Self::stamp) then waits until there is something to write.
    pub(crate) async fn load_listed(
        &self,
        owner: &SetOwner,
        fences: &[Fence],
    ) -> Result<LoadedInventory, LoadError> {
        let mut listed = self.prefetched(owner).await;
        if let Some(whole) = listed.take_if(|listed| listed.is_whole())
            && let Some((mut stored, inventory)) = self.open_whole(owner, whole.page).await
        {
            stored.awaits_stamp = !fences.is_empty();
            return Ok((stored, inventory));
        }
        Box::pin(self.load_current(owner, listed, fences)).await
    }

    /// Returns what [`load_listed`](Self::load_listed) would trust, and leaves it in the list. The caller must write nothing.
    pub(crate) async fn peek_listed(&self, owner: &SetOwner) -> Option<LoadedInventory> {
        let listed = self.peek_prefetched(owner).await;
        let whole = listed.filter(|listed| listed.is_whole())?;
        self.open_whole(owner, whole.page).await
    }

    async fn open_whole(&self, owner: &SetOwner, page: ObjectSet) -> Option<LoadedInventory> {
        let numbers = Numbers::from([(self.sequence_key(owner, 0), page.spec.sequence)]);
        let mut head = self.numbered_page(owner, 0, &numbers);
        let found = self.verify_page(&mut head, page).await.ok()?;
        self.open(owner, head, found, &numbers).await.ok()
    }

    /// Stamps the sequence number of a listed inventory.
    ///
    /// # Errors
    /// Fails if a request fails, or if an earlier holder has written the inventory since the list. The caller must then read it again.
    pub(crate) async fn stamp(
        &self,
        stored: &mut StoredInventory,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        for page in &stored.pages {
            self.config.stamp(&page.sequence_key, fences).await?;
            if self.read_recorded(&page.sequence_key).await? != page.recorded {
                return Err(page.conflict());
            }
        }
        stored.awaits_stamp = false;
        Ok(())
    }

    /// Reads the sequence numbers whose keys have this prefix.
    pub(super) async fn numbers(&self, prefix: &str) -> Result<Numbers, Fault> {
        let found = self.config.scan(prefix).await?.into_iter();
        Ok(found
            .filter_map(|(key, number)| Some((key, number.parse().ok()?)))
            .collect())
    }

    async fn load_current(
        &self,
        owner: &SetOwner,
        listed: Option<Box<ListedPage>>,
        fences: &[Fence],
    ) -> Result<LoadedInventory, LoadError> {
        let key = self.sequence_key(owner, 0);
        self.config.stamp(&key, fences).await?;
        let numbers = self.numbers(&key).await?;
        let mut head = self.numbered_page(owner, 0, &numbers);
        let mut found = None;
        if let Some(listed) = listed.filter(|listed| listed.page.spec.sequence == head.recorded) {
            // Only the server's current page can prove damage.
            found = self.verify_page(&mut head, listed.page).await.ok();
        }
        if found.is_none() {
            found = self.read_page(&mut head).await?;
        }
        match found {
            Some(found) => self.open(owner, head, found, &numbers).await,
            None if numbers.is_empty() => Ok((self.unsaved(owner), Inventory::new())),
            None => Err(head.damaged("is missing")),
        }
    }

    fn numbered_page(&self, owner: &SetOwner, index: usize, numbers: &Numbers) -> Page {
        let mut page = self.page(&self.name_of(owner), owner, index);
        page.recorded = numbers.get(&page.sequence_key).copied().unwrap_or(0);
        page
    }

    /// Returns the inventory with this verified first page. Reads the other pages.
    async fn open(
        &self,
        owner: &SetOwner,
        head: Page,
        found: ObjectSet,
        numbers: &Numbers,
    ) -> Result<LoadedInventory, LoadError> {
        let (mut stored, mut inventory) = (self.blank(owner), Inventory::new());
        let spec = found.spec;
        if spec.owner.uid != owner.uid || spec.configurator.uid != self.configurator.uid {
            return Err(head.damaged("belongs to another owner or Configurator"));
        }
        stored.termination_policy = spec.termination_policy;
        stored.version = spec.version;
        stored.has_history = spec.has_history;
        let key = self.key.get().await?;
        let origin = self.origins.of(&owner.uid);
        let pre_terminate = PreTerminate::open(key, &origin.uid, spec.pre_terminate, spec.sent);
        stored.pre_terminate = pre_terminate.ok_or_else(|| head.damaged("cannot be read"))?;
        stored.status = found.status;
        stored.completions.read(&found.metadata);
        stored.receipts.read(&found.metadata);
        stored.word = Word::read(&found.metadata);
        stored.notes = super::notes::Notes::read(&found.metadata);
        stored.has_begun = (found.metadata.annotations).is_some_and(|all| all.contains_key(BEGUN));
        stored.pages = vec![head];
        inventory.extend(spec.members.iter().map(read_member));
        if spec.pages > 1 {
            stored.distribution.track(0, inventory.keys());
        }
        for index in 1..usize::try_from(spec.pages).unwrap_or(1) {
            let mut page = self.numbered_page(owner, index, numbers);
            let found = self.read_page(&mut page).await?;
            stored.word =
                (found.as_ref()).map_or(Word::Unknown, |found| Word::read(&found.metadata));
            if let Some(found) = &found {
                stored.completions.read(&found.metadata);
                stored.receipts.read(&found.metadata);
            }
            stored.pages.push(page);
            let members = found.map(|found| found.spec.members).unwrap_or_default();
            let members: Vec<(MemberKey, Member)> = members.iter().map(read_member).collect();
            let keys = members.iter().map(|(key, _)| key);
            stored.distribution.track(index, keys);
            inventory.extend(members);
        }
        stored.has_begun |= inventory.values().any(|member| member.uid.is_some());
        Ok((stored, inventory))
    }
}
