//! One page of an inventory: an `ObjectSet`, and its sequence number in the config store.
//!
//! An *inventory* lists the *members* of a desired set, which are objects, keys and secrets. A *seal* is a keyed checksum that reveals
//! changes by other writers.

use std::mem::take;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{WrittenObject, hash};
use configurator_cluster::race::Race;
use configurator_core::desired::marks;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use configurator_resource::object_set::{ObjectSet, ObjectSetSpec};
use configurator_sinks::configstore::{Condition, Fence};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams, Preconditions};
use kube::core::{ObjectMeta, Request};
use serde_json::json;

use super::{InventoryStore, LoadError};
use crate::records::seal::StateKey;

/// The stored form of a page, without its members.
#[derive(Debug, Clone)]
pub(super) struct Page {
    /// The `ObjectSet`.
    pub(super) object_set: ObjectRef,
    /// The key of its sequence number in the config store.
    pub(super) sequence_key: String,
    pub(super) sequence: u64,
    /// The sequence number recorded in the config store.
    pub(super) recorded: u64,
    /// The resource version, or `None` if the page has not been created.
    pub(super) resource_version: Option<String>,
    pub(super) uid: String,
    /// The content that the host read or wrote last.
    content: Content,
}

/// The hashes of a page, without its sequence number and seal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Content {
    /// The hash of the members' uids, completions and receipts, and of the owner's digest.
    uids: u64,
    /// The hash of everything else.
    records: u64,
}

impl Page {
    /// Returns a page that has not been created yet.
    pub(super) fn new(object_set: ObjectRef, sequence_key: String) -> Self {
        Self {
            object_set,
            sequence_key,
            sequence: 0,
            recorded: 0,
            resource_version: None,
            uid: String::new(),
            content: Content::default(),
        }
    }

    /// Returns the error for a page that something other than a host changed or deleted.
    pub(super) fn damaged(&self, problem: &str) -> LoadError {
        let message = format!(
            "the ObjectSet {} {problem}, so its members can be neither written nor deleted; restore it as it was, or abandon the set by adding the annotation {} to its owner",
            self.object_set,
            marks::ABANDON
        );
        LoadError::Damaged(Fault::new(FaultKind::ResourceGeneric, message))
    }

    /// Returns the error for a page that a new seal would repair.
    fn refused(&self, problem: &str) -> LoadError {
        let mut fault = self.damaged(problem).into_fault();
        fault.message +=
            ". If the state key or the records were lost, run `configurator store reseal`";
        LoadError::Damaged(fault)
    }

    /// Returns whether a host with this key wrote the spec to this page.
    pub(super) fn is_sealed(&self, key: &StateKey, spec: &ObjectSetSpec) -> Result<bool, Fault> {
        let unsealed = ObjectSetSpec {
            seal: String::new(),
            ..spec.clone()
        };
        let text = sealed_text(&self.object_set, &unsealed)?;
        Ok(key.verify(&[b"inventory", text.as_bytes()], &spec.seal))
    }

    /// Returns whether the sequence number of the spec agrees with the recorded one.
    pub(super) fn is_newest(&self, spec: &ObjectSetSpec) -> bool {
        // Deleting an inventory removes the sequence number first.
        let is_being_deleted = self.recorded == 0 && spec.members.is_empty();
        matches!(spec.sequence.checked_sub(self.recorded), Some(0 | 1)) || is_being_deleted
    }

    /// Returns the fault for a page that another writer has changed since the host read it.
    pub(super) fn conflict(&self) -> Fault {
        let message = format!(
            "another host has written the ObjectSet {} meanwhile; the host reads it again",
            self.object_set
        );
        Fault::new(FaultKind::ResourceConflict, message)
    }
}

impl InventoryStore {
    /// Reads a page whose sequence number the caller has already read from the config store. Returns `None` if the page does not exist.
    ///
    /// # Errors
    /// Fails if the API request fails, or if something other than a host changed the page.
    pub(super) async fn read_page(&self, page: &mut Page) -> Result<Option<ObjectSet>, LoadError> {
        let Some(found) = self.get(&page.object_set).await? else {
            return match page.recorded {
                0 => Ok(None),
                _ => Err(page.damaged("is missing")),
            };
        };
        self.verify_page(page, found).await.map(Some)
    }

    /// Checks the seal and the sequence number of a stored page. On success, updates `page` to match.
    pub(super) async fn verify_page(
        &self,
        page: &mut Page,
        mut found: ObjectSet,
    ) -> Result<ObjectSet, LoadError> {
        let spec = &found.spec;
        let key = self.key.get().await?;
        if !page.is_sealed(key, spec)? {
            return Err(page.refused("was changed by something other than a host"));
        }
        let recorded = page.recorded;
        if !page.is_newest(spec) {
            return Err(page.refused(&format!(
                "has the sequence number {}, but the config store has recorded {recorded}",
                spec.sequence
            )));
        }
        page.sequence = spec.sequence;
        page.resource_version = found.resource_version();
        page.uid = found.uid().unwrap_or_default();
        page.content = Content::of(&mut found.spec, &found.metadata);
        Ok(found)
    }

    /// Writes a page unless its spec is already stored, and returns whether it wrote the page. The given spec has no sequence number or
    /// seal. On success, updates `page` to match. The caller [records](Self::record_sequence) the new number.
    ///
    /// # Errors
    /// Fails if a request to a server fails, or if another writer has changed the page. The caller must then read the inventory again.
    pub(super) async fn write_page(
        &self,
        page: &mut Page,
        mut object: ObjectSet,
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let spec = &mut object.spec;
        let content = Content::of(spec, &object.metadata);
        let stored = page.resource_version.is_some().then_some(page.content);
        if stored == Some(content) {
            return Ok(false);
        }
        // A host may have stopped before it wrote the sequence number of the stored page.
        self.record_sequence(page, fences).await?;
        // Keep the sequence number if only uids have changed. Restoring the previous page is then harmless. It has the same effect as a
        // crash before the host recorded the uids, and the nonces still identify the members.
        spec.sequence = match stored {
            Some(stored) if stored.records == content.records => page.sequence,
            _ => page.sequence + 1,
        };
        let key = self.key.get().await?;
        self.send_page(page, object, key).await?;
        page.content = content;
        Ok(true)
    }

    /// Seals a page that has no seal, and writes it unless the stored page has changed.
    pub(super) async fn send_page(
        &self,
        page: &mut Page,
        mut object: ObjectSet,
        key: &StateKey,
    ) -> Result<(), Fault> {
        let spec = &mut object.spec;
        let text = sealed_text(&page.object_set, spec)?;
        spec.seal = key.seal(&[b"inventory", text.as_bytes()]);
        let sequence = spec.sequence;
        let name = &page.object_set.name;
        object.metadata = ObjectMeta {
            name: Some(name.clone()),
            namespace: Some(page.object_set.namespace.clone()),
            uid: (!page.uid.is_empty()).then(|| page.uid.clone()),
            resource_version: page.resource_version.clone(),
            // A page has one writer. One empty entry ends the tracking of its fields, which keeps it small.
            managed_fields: page
                .resource_version
                .as_ref()
                .map(|_| vec![Default::default()]),
            ..object.metadata
        };
        let description = format!("the ObjectSet {}", page.object_set);
        let object = serde_json::to_vec(&object).map_err(|error| {
            Fault::new(
                FaultKind::ResourceGeneric,
                format!("{description}: {error}"),
            )
        })?;
        let requests = Request::new(self.api(&page.object_set.namespace).resource_url());
        let params = PostParams::default();
        let request = match &page.resource_version {
            None => requests.create(&params, object),
            Some(_) => requests.replace(name, &params, object),
        };
        let written = WrittenObject::send(&self.client, request).await;
        let written = written.map_err(|error| fault_of(&description, true, &error))?;
        page.resource_version = written.resource_version;
        page.uid = written.uid;
        page.sequence = sequence;
        Ok(())
    }

    /// Deletes a page and its sequence number.
    ///
    /// # Errors
    /// Fails if a request to a server fails.
    pub(super) async fn delete_page(&self, page: &mut Page, fences: &[Fence]) -> Result<(), Fault> {
        let key = page.sequence_key.clone();
        self.config.write(vec![Write::Delete(key)], fences).await?;
        page.recorded = 0;
        if page.resource_version.is_none() {
            return Ok(());
        }
        let api = self.api(&page.object_set.namespace);
        let name = &page.object_set.name;
        let description = format!("the ObjectSet {}", page.object_set);
        let is_not_found =
            |error: &kube::Error| Race::of(error, "objectsets") == Some(Race::Deleted);
        let patch = json!({"metadata": {
            "uid": page.uid,
            "resourceVersion": page.resource_version,
            "finalizers": null,
        }});
        match api
            .patch(name, &PatchParams::default(), &Patch::Merge(&patch))
            .await
        {
            Ok(_) => {}
            Err(error) if is_not_found(&error) => return Ok(()),
            Err(error) => return Err(fault_of(&description, true, &error)),
        }
        let params = DeleteParams {
            preconditions: Some(Preconditions {
                uid: Some(page.uid.clone()),
                resource_version: None,
            }),
            ..DeleteParams::background()
        };
        match api.delete(name, &params).await {
            Ok(_) => {}
            Err(error) if is_not_found(&error) => {}
            Err(error) => return Err(fault_of(&description, true, &error)),
        }
        page.resource_version = None;
        page.sequence = 0;
        Ok(())
    }

    /// Returns the sequence number in the config store, or 0 if it is missing.
    pub(super) async fn read_recorded(&self, key: &str) -> Result<u64, Fault> {
        let number = self.config.get(key).await?;
        Ok(number.and_then(|number| number.parse().ok()).unwrap_or(0))
    }

    /// Writes the sequence number of the stored page, unless the config store already has it.
    pub(super) async fn record_sequence(
        &self,
        page: &mut Page,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        if page.sequence <= page.recorded {
            return Ok(());
        }
        let key = page.sequence_key.as_str();
        let condition = match page.recorded {
            0 => Condition::is_absent(key),
            recorded => Condition::equals(key, recorded.to_string()),
        };
        let write = Write::Put(key.to_owned(), page.sequence.to_string());
        if !self.config.write_if(vec![write], &[condition], fences).await?
            // An earlier attempt may have succeeded although its response was lost.
            && self.read_recorded(key).await? != page.sequence
        {
            return Err(page.conflict());
        }
        page.recorded = page.sequence;
        Ok(())
    }
}

/// Returns the text to seal: the name, and the whole spec except the seal.
fn sealed_text(object_set: &ObjectRef, unsealed: &ObjectSetSpec) -> Result<String, Fault> {
    let sealed = (&object_set.namespace, &object_set.name, unsealed);
    let text = serde_json::to_string(&sealed);
    text.map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))
}

impl Content {
    /// Hashes a spec without its sequence number and seal. The spec is the same afterwards.
    fn of(spec: &mut ObjectSetSpec, metadata: &ObjectMeta) -> Self {
        let members = spec.members.iter_mut();
        let uids: Vec<_> = members.map(|member| member.uid.take()).collect();
        let unhashed = (take(&mut spec.sequence), take(&mut spec.seal));
        let content = Self {
            uids: hash((
                &uids,
                super::completions::text_of(metadata),
                super::receipts::text_of(metadata),
                super::notes::text_of(metadata),
                super::word::text_of(metadata),
            )),
            records: hash(&*spec),
        };
        (spec.sequence, spec.seal) = unhashed;
        for (member, uid) in spec.members.iter_mut().zip(uids) {
            member.uid = uid;
        }
        content
    }
}
