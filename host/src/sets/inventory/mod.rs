//! Stores the inventories of sets. An *inventory* lists the members of one set, so that any host knows what it may update and delete.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).
//!
//! An inventory is stored in the `spec` of one `ObjectSet`, or of several (its *pages*) if it has too many members for one. Each page has a
//! *seal*, which is a keyed checksum, and a sequence number. The config store holds a copy of the number, under
//! `sets/<Configurator>/<uid of the owner>` for the first page.
//!
//! # Flow
//!
//! 1. `InventoryStore::load` stamps the number in the config store, which locks out earlier holders of the shard. It then reads each page,
//!    and checks its seal and its number. After a takeover, `load_listed` delays the stamp until there is something to write.
//! 2. Before the host creates a member, `InventoryStore::save` stores the member's record with a *nonce*, a value that the member carries
//!    too. For each changed page, it writes the page first and its number second.
//! 3. A later save adds the uid of the created member. If the host stops before that, the nonce still identifies the member.
//! 4. After a member is gone or has left the set, a save removes its record.
//! 5. `InventoryStore::delete` removes an empty inventory. For each page, it deletes the number first. It deletes the first page last.
//!
//! # Guarantees
//!
//! - The host never creates a member that the inventory lacks, wherever it stops.
//! - The seal reveals a `spec` that another writer has edited. The number reveals a page that someone has deleted, or replaced with an
//!   older one. The load then fails with `LoadError::Damaged`, and the host neither writes nor deletes a member.
//! - Two hosts cannot overwrite each other's pages. The write of a page names its resource version, and the write of a number names the
//!   previous number. The loser gets a conflict, and reads the inventory again.
//! - A save that stops halfway leaves an inventory that loads. A page may be ahead of its number by exactly one. Each member is on one
//!   page, and nothing depends on two pages agreeing. The first page has the new page count before the host creates another page.
//!
//! # Assumptions
//!
//! - All hosts share the config store and the state key, and both last as long as the `ObjectSet`s. If either is lost, the host refuses the
//!   inventories until an administrator runs `configurator store reseal`.
//! - The caller reads the inventory again after a failed save.
//!
//! # Caveats
//!
//! - The seal covers only the page's namespace, name and `spec`. The status is outside it, and so are the annotations of `receipts`,
//!   `completions`, `notes` and `word`.
//! - A save that changes only uids or those annotations keeps the number. The host therefore accepts the page from before that save, as if
//!   it had stopped before the save.
//! - A record does not prove that its member exists. The host may have stopped before it created the member.

mod completions;
pub(crate) mod kept;
mod loading;
mod member;
pub(super) mod notes;
mod page;
mod pages;
mod prefetch;
pub(super) mod receipts;
mod reseal;
mod restore;
mod witness;
pub(super) mod word;

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::WrittenObject;
use configurator_core::companion::companion_namespace;
use configurator_core::configurator::Configurator;
use configurator_core::desired::marks::{CONFIGURATOR, SetId};
use configurator_core::digest::digest_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_core::restore::Identity;
use configurator_resource::object_set::{
    MemberSpec, ObjectSet, ObjectSetSpec, ObjectSetStatus, SetConfigurator, SetOwner,
};
use configurator_resource::segment_of;
use configurator_sinks::configstore::{ConfigStore, Fence};
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use kube::core::{ObjectMeta, Request};
use parking_lot::Mutex;
use serde_json::json;

pub(super) use self::loading::{LoadError, LoadedInventory};
use self::member::{member_spec, read_member};
use self::page::Page;
use self::pages::{PAGE_SIZE, Pages};
pub(crate) use self::reseal::RefusedInventory;
pub(crate) use self::restore::{RestoredInventory, origin_of};
use super::pre_terminate::PreTerminate;
use crate::records::identity::Origins;
use crate::records::seal::HostKey;
use crate::telemetry::redaction::Redacted;

/// The maximum number of members in an inventory. This fits two sets of the maximum size, because the host prunes old members only after it
/// creates the new ones.
const MAX_MEMBERS: usize = 40_000;
/// The finalizer that keeps an `ObjectSet` until its inventory is empty.
pub(crate) const FINALIZER: &str = "configurator.dev/object-set";
/// The annotation of a first page whose members lack uids, although an earlier member has had one.
const BEGUN: &str = "configurator.dev/begun";
/// The tooling identifier that the ApplySet specification requires.
const TOOLING: &str = "configurator/v1";
/// The maximum length of the prefix that an `ObjectSet` name takes from its owner's name, in characters.
const NAME_PREFIX_LENGTH: usize = 40;
/// The number of hexadecimal digits that make the name of an `ObjectSet` unique.
const NAME_HASH_DIGITS: usize = 16;
/// The prefix of sequence numbers in the config store.
const PREFIX: &str = Family::Sets.prefix();

/// Reads and writes the inventories of one Configurator.
pub(crate) struct InventoryStore {
    client: Client,
    config: Arc<dyn ConfigStore>,
    key: Arc<HostKey>,
    configurator: SetConfigurator,
    pub(super) origins: Arc<Origins>,
    prefix: String,
    kept: kept::KeptSets,
    /// `None` without `spec.cache.reads`.
    prefetch: Mutex<Option<Arc<prefetch::Prefetch>>>,
}

/// The stored form of an inventory, without its members.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredInventory {
    /// The `ObjectSet` that holds the first page.
    pub(crate) object_set: ObjectRef,
    pub(crate) owner: SetOwner,
    /// The termination policy for the members. See [`ObjectSetSpec::termination_policy`].
    pub(crate) termination_policy: String,
    /// The version of the set.
    pub(crate) version: u64,
    pub(crate) pre_terminate: PreTerminate,
    pub(crate) word: word::Word,
    pub(crate) notes: notes::Notes,
    /// True if the word, the notes or the requests of `pre-terminate` have changed since the host last wrote the inventory.
    pub(crate) has_new_safeguards: bool,
    /// See [`ObjectSetSpec::has_history`].
    pub(crate) has_history: bool,
    /// True if the inventory has ever recorded the uid of a member.
    pub(crate) has_begun: bool,
    pub(crate) completions: completions::Completions,
    pub(crate) receipts: receipts::Receipts,
    /// The uid of the Configurator in the labels of the members.
    pub(crate) configurator: String,
    /// The namespace and name of the Configurator.
    pub(crate) configurator_name: ObjectRef,
    /// True if the owner was carried over from a backup.
    pub(crate) is_restored: bool,
    /// True once the deletion of all members has started.
    pub(crate) is_terminating: bool,
    /// True if an earlier holder of the shard can still write the sequence number.
    awaits_stamp: bool,
    /// The pages. An inventory always has at least one page.
    pages: Vec<Page>,
    distribution: Pages,
    /// The status that the host wrote last.
    status: Option<ObjectSetStatus>,
}

impl StoredInventory {
    /// Returns whether the inventory exists.
    pub(crate) fn exists(&self) -> bool {
        let head = self.pages.first();
        head.is_some_and(|head| head.resource_version.is_some())
    }

    /// Sets the state of the owner that the safeguards go by. The next save stores it.
    pub(crate) fn set_word(&mut self, word: word::Word) {
        self.has_new_safeguards |= self.word != word;
        self.word = word;
    }

    /// Returns whether the inventory must be saved although its members are the same. Safeguards alone create none.
    pub(crate) fn is_unsaved(&self) -> bool {
        self.completions.is_unsaved
            || self.receipts.is_unsaved
            || self.has_new_safeguards && self.exists()
    }

    /// Returns whether the host must [stamp](InventoryStore::stamp) the inventory before it acts on it.
    pub(crate) const fn awaits_stamp(&self) -> bool {
        self.awaits_stamp
    }

    /// Returns a copy for reading, with the receipts of these members only.
    pub(super) fn excerpt<'a>(&self, members: impl Iterator<Item = &'a Member>) -> Self {
        Self {
            object_set: self.object_set.clone(),
            owner: self.owner.clone(),
            configurator_name: self.configurator_name.clone(),
            receipts: self.receipts.of(members.map(|member| &*member.nonce)),
            pages: self.pages.iter().take(1).cloned().collect(),
            ..Self::default()
        }
    }

    /// Returns the uid of the first page. A restore changes it.
    pub(crate) fn uid(&self) -> &str {
        self.pages.first().map_or("", |head| &head.uid)
    }

    /// Returns the resource version of the first page, or an empty text if it is not stored.
    pub(crate) fn version(&self) -> &str {
        (self.pages.first())
            .and_then(|head| head.resource_version.as_deref())
            .unwrap_or_default()
    }

    /// Returns the last written status.
    pub(crate) const fn status(&self) -> Option<&ObjectSetStatus> {
        self.status.as_ref()
    }
}

impl InventoryStore {
    pub(crate) fn new(
        client: Client,
        config: Arc<dyn ConfigStore>,
        key: Arc<HostKey>,
        configurator: &Configurator,
        origins: Arc<Origins>,
    ) -> Self {
        let Configurator { key: name, uid, .. } = configurator;
        Self {
            client,
            config,
            key,
            configurator: SetConfigurator {
                namespace: name.namespace.clone(),
                name: name.name.clone(),
                uid: uid.clone(),
            },
            origins,
            kept: kept::KeptSets::new(name),
            prefetch: Mutex::default(),
            prefix: format!("{PREFIX}{}/", segment_of(name)),
        }
    }

    /// Returns the name of an owner's `ObjectSet`, whether or not it exists.
    pub(crate) fn name_of(&self, owner: &SetOwner) -> ObjectRef {
        name_for(owner, &self.origins.of(&owner.uid))
    }

    /// Returns an inventory that is not stored yet. If the owner already has an inventory, the first [`save`](Self::save) fails with a
    /// conflict.
    pub(crate) fn unsaved(&self, owner: &SetOwner) -> StoredInventory {
        let blank = self.blank(owner);
        self.mark_used(&blank.object_set);
        blank
    }

    fn blank(&self, owner: &SetOwner) -> StoredInventory {
        let object_set = self.name_of(owner);
        StoredInventory {
            pages: vec![self.page(&object_set, owner, 0)],
            object_set,
            owner: owner.clone(),
            termination_policy: String::new(),
            version: 0,
            pre_terminate: PreTerminate::default(),
            word: word::Word::Unknown,
            notes: notes::Notes::default(),
            has_new_safeguards: false,
            has_history: false,
            has_begun: false,
            completions: completions::Completions::default(),
            receipts: receipts::Receipts::default(),
            configurator: self.origins.of(&owner.uid).configurator,
            configurator_name: ObjectRef {
                namespace: self.configurator.namespace.clone(),
                name: self.configurator.name.clone(),
            },
            is_restored: self.origins.get(&owner.uid).is_some(),
            is_terminating: false,
            awaits_stamp: false,
            distribution: Pages::default(),
            status: None,
        }
    }

    /// Returns whether an owner has an inventory.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn exists(&self, owner: &SetOwner) -> Result<bool, Fault> {
        Ok(self.get_metadata(&self.name_of(owner)).await?.is_some())
    }

    /// Fails with a conflict unless the server still has this version of the inventory.
    pub(super) async fn check_current(&self, stored: &StoredInventory) -> Result<(), Fault> {
        (self.changed_page(stored).await?).map_or(Ok(()), |page| Err(page.conflict()))
    }

    /// Returns whether the server still has this version of the inventory.
    pub(super) async fn is_current(&self, stored: &StoredInventory) -> Result<bool, Fault> {
        Ok(self.changed_page(stored).await?.is_none())
    }

    async fn changed_page<'a>(
        &self,
        stored: &'a StoredInventory,
    ) -> Result<Option<&'a Page>, Fault> {
        for page in &stored.pages {
            let found = self.get_metadata(&page.object_set).await?;
            if found.and_then(|found| found.resource_version) != page.resource_version {
                return Ok(Some(page));
            }
        }
        Ok(None)
    }

    /// Writes the changed pages of an inventory. On success, updates `stored` to match.
    ///
    /// If the inventory has only one page and that page has changed, the same request writes `status`. Otherwise the status stays as it is.
    ///
    /// # Errors
    /// Fails if a request to a server fails, or if another writer has changed the inventory. The caller must then read it again.
    pub(crate) async fn save<'a>(
        &self,
        stored: &mut StoredInventory,
        members: impl Iterator<Item = (&'a MemberKey, &'a Member)>,
        status: Option<&Redacted<ObjectSetStatus>>,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let mut members: Vec<(&MemberKey, &Member)> = members.collect();
        if members.len() > MAX_MEMBERS {
            let message = format!(
                "the set would have {} members, including those that await pruning; the limit is {MAX_MEMBERS}",
                members.len()
            );
            return Err(Fault::new(FaultKind::ResourceGeneric, message));
        }
        members.sort_unstable_by_key(|(key, _)| *key);
        if members.len() > PAGE_SIZE && !stored.distribution.is_tracked() {
            self.track_first_page(stored).await?;
        }
        stored
            .receipts
            .retain(members.iter().map(|(_, member)| &*member.nonce));
        let has_uids = members.iter().any(|(_, member)| member.uid.is_some());
        stored.has_begun |= has_uids;
        let needs_mark = stored.has_begun && !has_uids && !members.is_empty();
        let is_ending = stored.is_terminating && members.is_empty();
        let kinds = kinds_of(&members);
        let namespaces = namespaces_of(&members, &stored.object_set.namespace);
        let pages = stored.pages.len();
        let distributed = stored.distribution.distribute(members, pages);
        for index in pages..distributed.len() {
            let page = self.page(&stored.object_set, &stored.owner, index);
            stored.pages.push(page);
        }
        let page_count = u32::try_from(stored.pages.len()).unwrap_or(u32::MAX);
        let last = stored.pages.len().saturating_sub(1);
        // With several pages, write the status later, so that it never describes members that are not stored yet.
        let status = status.filter(|_| page_count == 1).map(|status| &**status);
        for (index, (page, members)) in stored.pages.iter_mut().zip(distributed).enumerate() {
            let members = members.into_iter();
            let members: Vec<MemberSpec> = members
                .map(|(key, member)| member_spec(key, member))
                .collect();
            let is_first = index == 0;
            let (pre_terminate, sent) = match is_first {
                true => stored.pre_terminate.stored(),
                false => (String::new(), Vec::new()),
            };
            let spec = ObjectSetSpec {
                owner: stored.owner.clone(),
                configurator: self.configurator.clone(),
                termination_policy: stored.termination_policy.clone(),
                version: if is_first { stored.version } else { 0 },
                pages: if is_first { page_count } else { 0 },
                members,
                pre_terminate,
                sent,
                has_history: is_first && stored.has_history,
                sequence: 0,
                seal: String::new(),
            };
            let set = is_first.then(|| SetId::of(&stored.object_set));
            let mut object = ObjectSet {
                metadata: self.metadata(set.as_ref(), &kinds, &namespaces),
                spec,
                status: status
                    .or(stored.status.as_ref())
                    .filter(|_| is_first)
                    .cloned(),
            };
            if is_first && needs_mark {
                let annotations = object.metadata.annotations.get_or_insert_default();
                annotations.insert(BEGUN.to_owned(), true.to_string());
            }
            if is_first {
                stored.notes.write(&mut object);
            }
            if index == last {
                stored.word.write(&mut object);
            }
            stored.completions.write(&mut object);
            stored.receipts.write(&mut object);
            self.annotate_origin(&mut object);
            if self.write_page(page, object, fences).await? {
                stored.status = status.cloned().or(stored.status.take());
                // The deletion of the number comes next. Until then, the page is one ahead, as after a crash.
                if !is_ending {
                    self.record_sequence(page, fences).await?;
                }
            }
        }
        stored.completions.is_unsaved = false;
        stored.receipts.is_unsaved = false;
        stored.has_new_safeguards = false;
        Ok(())
    }

    /// Reads which members are on the first page, before the host adds a second page.
    async fn track_first_page(&self, stored: &mut StoredInventory) -> Result<(), Fault> {
        let [head] = stored.pages.as_slice() else {
            return Ok(());
        };
        if head.resource_version.is_none() {
            return Ok(());
        }
        let mut read = head.clone();
        let found = self
            .read_page(&mut read)
            .await
            .map_err(LoadError::into_fault)?;
        if read.resource_version != head.resource_version {
            return Err(head.conflict());
        }
        let members = found.map(|found| found.spec.members).unwrap_or_default();
        let members: Vec<(MemberKey, Member)> = members.iter().map(read_member).collect();
        let keys = members.iter().map(|(key, _)| key);
        stored.distribution.track(0, keys);
        Ok(())
    }

    /// Deletes an empty inventory.
    ///
    /// # Errors
    /// Fails if a request to a server fails.
    pub(crate) async fn delete(
        &self,
        stored: &mut StoredInventory,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        if !stored.notes.witnessed.is_empty() {
            self.delete_witness(&stored.owner).await?;
        }
        for page in stored.pages.iter_mut().rev() {
            self.delete_page(page, fences).await?;
        }
        Ok(())
    }

    /// Deletes the inventory of an owner, regardless of its content.
    ///
    /// # Errors
    /// Fails if a request to a server fails.
    pub(crate) async fn discard(&self, owner: &SetOwner, fences: &[Fence]) -> Result<(), Fault> {
        let object_set = self.name_of(owner);
        let numbers = self.config.scan(&self.sequence_key(owner, 0)).await?;
        let mut pages = Vec::new();
        loop {
            let mut page = self.page(&object_set, owner, pages.len());
            let found = self.get_metadata(&page.object_set).await?;
            if found.is_none() && pages.len() >= numbers.len() {
                break;
            }
            if let Some(found) = found {
                page.resource_version = found.resource_version;
                page.uid = found.uid.unwrap_or_default();
            }
            pages.push(page);
        }
        if !pages.is_empty() {
            self.delete_witness(owner).await?;
        }
        for page in pages.iter_mut().rev() {
            self.delete_page(page, fences).await?;
        }
        Ok(())
    }

    /// Writes the status of an inventory without trusting its spec. `status` receives the stored one.
    ///
    /// The name ties the `ObjectSet` to this owner. Other uids in its spec come from an edit or a backup, and no other set has it.
    pub(super) async fn publish_unopened(
        &self,
        owner: &SetOwner,
        status: impl FnOnce(Option<&ObjectSetStatus>) -> Redacted<ObjectSetStatus>,
    ) -> Result<(), Fault> {
        let name = self.name_of(owner);
        let Some(found) = self.get(&name).await? else {
            return Ok(());
        };
        let mut head = self.page(&name, owner, 0);
        head.uid = found.metadata.uid.unwrap_or_default();
        head.resource_version = found.metadata.resource_version;
        let mut stored = self.blank(owner);
        stored.pages = vec![head];
        stored.status = found.status;
        let status = status(stored.status.as_ref());
        self.publish(&mut stored, status).await
    }

    /// Writes the status of a set, unless the status is unchanged or the inventory does not exist.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn publish(
        &self,
        stored: &mut StoredInventory,
        status: Redacted<ObjectSetStatus>,
    ) -> Result<(), Fault> {
        let status = status.into_inner();
        let Some(head) = stored.pages.first_mut() else {
            return Ok(());
        };
        if head.resource_version.is_none() || stored.status.as_ref() == Some(&status) {
            return Ok(());
        }
        // A merge patch keeps the fields that it omits.
        let mut patch =
            json!({"metadata": {"uid": head.uid}, "status": {"cause": null, "causes": null}});
        json_patch::merge(&mut patch, &json!({"status": status}));
        let requests = Request::new(self.api(&head.object_set.namespace).resource_url());
        let request = requests.patch(
            &head.object_set.name,
            &PatchParams::default(),
            &Patch::Merge(&patch),
        );
        let written = WrittenObject::send(&self.client, request).await;
        let description = format!("the status of the ObjectSet {}", head.object_set);
        let written = written.map_err(|error| fault_of(&description, true, &error))?;
        head.resource_version = written.resource_version;
        stored.status = Some(status);
        Ok(())
    }

    /// Returns the metadata of a page. The first page is the parent of an ApplySet.
    fn metadata(&self, set: Option<&SetId>, kinds: &str, namespaces: &str) -> ObjectMeta {
        let text = |name: &str, value: &str| {
            let name = format!("applyset.kubernetes.io/{name}");
            (name, value.to_owned())
        };
        let configurator = (CONFIGURATOR.to_owned(), self.configurator.uid.clone());
        let id = set.map(|set| text("id", set.as_str()));
        let annotations = set.map(|_| {
            [
                text("tooling", TOOLING),
                text("contains-group-kinds", kinds),
                text("additional-namespaces", namespaces),
            ]
            .into()
        });
        ObjectMeta {
            finalizers: Some(vec![FINALIZER.to_owned()]),
            labels: Some(id.into_iter().chain([configurator]).collect()),
            annotations,
            ..ObjectMeta::default()
        }
    }

    /// Returns a page that has not been read yet.
    fn page(&self, object_set: &ObjectRef, owner: &SetOwner, index: usize) -> Page {
        let object_set = match index {
            0 => object_set.clone(),
            _ => ObjectRef {
                name: format!("{}-{index}", object_set.name),
                ..object_set.clone()
            },
        };
        Page::new(object_set, self.sequence_key(owner, index))
    }

    fn sequence_key(&self, owner: &SetOwner, index: usize) -> String {
        match index {
            0 => format!("{}{}", self.prefix, owner.uid),
            _ => format!("{}{}/{index}", self.prefix, owner.uid),
        }
    }

    pub(super) async fn get(&self, name: &ObjectRef) -> Result<Option<ObjectSet>, Fault> {
        let found = self.api(&name.namespace).get_opt(&name.name).await;
        found.map_err(|error| fault_of(&format!("the ObjectSet {name}"), false, &error))
    }

    async fn get_metadata(&self, name: &ObjectRef) -> Result<Option<ObjectMeta>, Fault> {
        let found = self.api(&name.namespace).get_metadata_opt(&name.name).await;
        let found =
            found.map_err(|error| fault_of(&format!("the ObjectSet {name}"), false, &error))?;
        Ok(found.map(|found| found.metadata))
    }

    fn api(&self, namespace: &str) -> Api<ObjectSet> {
        Api::namespaced(self.client.clone(), namespace)
    }
}

/// Returns the name of the `ObjectSet` of an owner with this origin.
fn name_for(owner: &SetOwner, origin: &Identity) -> ObjectRef {
    let digest = digest_of([origin.configurator.as_bytes(), origin.uid.as_bytes()]);
    let digest = digest.get(..NAME_HASH_DIGITS).unwrap_or_default();
    // A name must not end with `-` or `.`. Truncating is safe because the digest follows.
    let prefix: String = owner.name.chars().take(NAME_PREFIX_LENGTH).collect();
    // Some kinds allow characters in names that other kinds do not.
    let prefix = prefix.replace(|character: char| !character.is_ascii_alphanumeric(), "-");
    let prefix = prefix.to_ascii_lowercase();
    ObjectRef {
        namespace: companion_namespace(&owner.namespace).to_owned(),
        name: format!("{}-{digest}", prefix.trim_matches('-'))
            .trim_matches('-')
            .to_owned(),
    }
}

/// Returns the kinds of the members, in ApplySet format.
fn kinds_of(members: &[(&MemberKey, &Member)]) -> String {
    let mut kinds = BTreeSet::new();
    for (key, _) in members {
        if let MemberKey::Kubernetes { group, kind, .. } = key {
            kinds.insert(match group.as_str() {
                "" => kind.clone(),
                group => format!("{kind}.{group}"),
            });
        }
    }
    kinds.into_iter().collect::<Vec<String>>().join(",")
}

/// Returns the namespaces of the members other than the `ObjectSet`'s own, in ApplySet format.
fn namespaces_of(members: &[(&MemberKey, &Member)], own_namespace: &str) -> String {
    let mut namespaces = BTreeSet::new();
    for (key, _) in members {
        if let MemberKey::Kubernetes { namespace, .. } = key
            && !namespace.is_empty()
            && namespace != own_namespace
        {
            namespaces.insert(namespace.as_str());
        }
    }
    namespaces.into_iter().collect::<Vec<&str>>().join(",")
}
