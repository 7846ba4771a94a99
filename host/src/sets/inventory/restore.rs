//! Gives a restored inventory the current uids of its owner and its Configurator. The pages keep their names, and the members their marks.

use configurator_cluster::faults::fault_of;
use configurator_core::companion::companion_namespace;
use configurator_core::desired::marks::CONFIGURATOR;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use configurator_core::restore::Identity;
use configurator_resource::key_of;
use configurator_resource::object_set::{
    MemberSpec, ObjectSet, ObjectSetSpec, SetOwner, StoreSpec,
};
use futures::TryStreamExt as _;
use k8s_openapi::api::batch::v1::Job;
use kube::ResourceExt as _;
use kube::api::{Api, ApiResource};

use super::completions::{Completions, UNKNOWN};
use super::page::Page;
use super::receipts::Receipts;
use super::{InventoryStore, name_for};
use crate::records::identity::OriginRecord;
use crate::sets::jobs::is_job;
use crate::watching::informers::{self, Watch};
use crate::watching::watched::LazyObject;

/// The annotation with the origin of a restored owner, in case the host's records are lost. The name of the page proves it.
pub(super) const ORIGIN: &str = "configurator.dev/origin";

/// The pages of a restored inventory. All have valid seals.
pub(crate) struct RestoredInventory {
    pub(crate) origin: Identity,
    pub(crate) summary: Vec<String>,
    pub(crate) missing: Vec<ObjectRef>,
    pages: Vec<(Page, ObjectSet)>,
}

impl RestoredInventory {
    /// Returns the members that the secret store should have.
    pub(crate) fn secrets(&self) -> Vec<&MemberSpec> {
        let members = self.pages.iter().flat_map(|(_, page)| &page.spec.members);
        members
            .filter(|member| member.store == StoreSpec::Secret && member.removed_in.is_none())
            .collect()
    }

    pub(crate) fn has_history(&self) -> bool {
        self.pages.iter().any(|(_, page)| page.spec.has_history)
    }
}

impl InventoryStore {
    /// Returns whether the config store has a sequence number for the owner with this uid.
    pub(crate) async fn is_recorded(&self, uid: &str) -> Result<bool, Fault> {
        Ok(self.read_recorded(&format!("{}{uid}", self.prefix)).await? > 0)
    }

    /// Returns the owners that the inventories in a namespace name. Checks no seal.
    pub(crate) async fn owners(
        &self,
        namespace: &str,
    ) -> Result<Vec<(ObjectRef, Identity)>, Fault> {
        let heads = self.heads(namespace).await?;
        Ok(heads
            .iter()
            .map(|head| (owner_of(&head.spec), identity_of(&head.spec)))
            .collect())
    }

    /// Returns the owner, its uids and the name of each inventory that an earlier Configurator with this name wrote. Checks no seal.
    pub(crate) async fn of_earlier_configurators(
        &self,
    ) -> Result<Vec<(ObjectRef, Identity, ObjectRef)>, Fault> {
        let selector = format!("{CONFIGURATOR}!={}", self.configurator.uid);
        let heads = self
            .select_heads(&self.configurator.namespace, &selector)
            .await?;
        Ok(heads
            .iter()
            .map(|head| (owner_of(&head.spec), identity_of(&head.spec), key_of(head)))
            .collect())
    }

    /// Returns the owner, its uid and the name of each inventory of this Configurator. Checks no seal.
    pub(crate) async fn of_configurator(
        &self,
    ) -> Result<Vec<(ObjectRef, String, ObjectRef)>, Fault> {
        let selector = format!("{CONFIGURATOR}={}", self.configurator.uid);
        let heads = self.select_heads(&self.configurator.namespace, &selector);
        let heads = heads.await?.into_iter();
        Ok(heads
            .map(|head| {
                (
                    owner_of(&head.spec),
                    head.spec.owner.uid.clone(),
                    key_of(&head),
                )
            })
            .collect())
    }

    /// Returns whether a page exists and has these uids.
    pub(crate) async fn belongs_to(
        &self,
        name: &ObjectRef,
        identity: &Identity,
    ) -> Result<bool, Fault> {
        let page = self.get(name).await?;
        Ok(page.is_some_and(|page| {
            page.metadata.deletion_timestamp.is_none() && identity_of(&page.spec) == *identity
        }))
    }

    /// Lists the first pages of all Configurators that have had this name, without their members.
    async fn heads(&self, namespace: &str) -> Result<Vec<ObjectSet>, Fault> {
        self.select_heads(companion_namespace(namespace), "").await
    }

    async fn select_heads(&self, scope: &str, selector: &str) -> Result<Vec<ObjectSet>, Fault> {
        let api = informers::api(&self.client, &ApiResource::erase::<ObjectSet>(&()), scope);
        let mut listing = Watch::<LazyObject>::new(api).labels(selector).pages();
        let mut heads = Vec::new();
        let failed = |error| fault_of("the ObjectSets", false, &error);
        while let Some(listed) = listing.try_next().await.map_err(failed)? {
            for object in listed.items {
                if let Ok(mut page) = serde_json::from_value::<ObjectSet>(object.to_value())
                    && self.is_named_in(&page.spec)
                    && origin_of(&page).is_some()
                {
                    (page.spec.members, page.status) = (Vec::new(), None);
                    heads.push(page);
                }
            }
        }
        Ok(heads)
    }

    fn is_named_in(&self, ObjectSetSpec { configurator, .. }: &ObjectSetSpec) -> bool {
        configurator.namespace == self.configurator.namespace
            && configurator.name == self.configurator.name
    }

    /// Reads the inventory of the restored owner that now has this uid. Returns the reason instead if no host wrote it for that owner.
    pub(crate) async fn read_restored(
        &self,
        record: &OriginRecord,
        uid: &str,
    ) -> Result<Result<Option<RestoredInventory>, String>, Fault> {
        let owner = |uid: &str| SetOwner {
            namespace: record.object.namespace.clone(),
            name: record.object.name.clone(),
            uid: uid.to_owned(),
            ..SetOwner::default()
        };
        let (before, now) = (owner(&record.previous.uid), owner(uid));
        let mut origin = record.origin.clone();
        if self.get(&name_for(&now, &origin)).await?.is_none() {
            let heads = self.heads(&now.namespace).await?;
            let head = heads.iter().find(|head| {
                owner_of(&head.spec) == record.object && identity_of(&head.spec) == record.previous
            });
            match head.and_then(origin_of) {
                Some(found) => origin = found,
                None => return Ok(Ok(None)),
            }
        }
        let name = name_for(&now, &origin);
        let mut inventory = RestoredInventory {
            origin,
            summary: Vec::new(),
            missing: Vec::new(),
            pages: Vec::new(),
        };
        let (mut index, mut count) = (0, 1);
        while index < count {
            let mut page = self.page(&name, &now, index);
            let recorded = self
                .read_recorded(&self.sequence_key(&before, index))
                .await?;
            index += 1;
            let Some(mut found) = self.get(&page.object_set).await? else {
                inventory.missing.push(page.object_set);
                continue;
            };
            let spec = &found.spec;
            if !page.is_sealed(self.key.get().await?, spec)?
                || !self.is_named_in(spec)
                || owner_of(spec) != record.object
                || ![&record.previous, &self.origins.current(uid)].contains(&&identity_of(spec))
            {
                return Ok(Err(format!(
                    "the ObjectSet {} was altered, or has the seal of another state key; restore it as it was",
                    page.object_set
                )));
            }
            count = count.max(usize::try_from(spec.pages).unwrap_or(1));
            // A backup reads the pages and their records at different moments.
            let note = if spec.sequence < recorded {
                "; it is older than its record, and takes in newer members that have an entry"
            } else {
                ""
            };
            inventory.summary.push(format!(
                "ObjectSet {}, members: {}{note}",
                page.object_set,
                spec.members.len()
            ));
            page.recorded = self.read_recorded(&page.sequence_key).await?;
            page.resource_version = found.resource_version();
            page.uid = found.uid().unwrap_or_default();
            self.complete_omitted_jobs(&mut found, &mut inventory.summary)
                .await?;
            inventory.pages.push((page, found));
        }
        Ok(Ok((!inventory.pages.is_empty()).then_some(inventory)))
    }

    /// Records the Jobs that existed but were not restored as completed, because backup tools omit exactly those. The page lacks the
    /// completion if the backup has read it earlier than the Job, or an earlier release wrote it.
    async fn complete_omitted_jobs(
        &self,
        page: &mut ObjectSet,
        summary: &mut Vec<String>,
    ) -> Result<(), Fault> {
        let (mut completions, mut receipts) = (Completions::default(), Receipts::default());
        completions.read(&page.metadata);
        receipts.read(&page.metadata);
        for member in &page.spec.members {
            let (key, nonce) = (member.key(), &member.nonce);
            if !is_job(&key)
                || member.uid.is_none()
                || completions.has(nonce)
                || receipts.get(nonce).completed.is_some()
            {
                continue;
            }
            let found = Api::<Job>::namespaced(self.client.clone(), &member.namespace)
                .get_metadata_opt(&member.name)
                .await;
            if found
                .map_err(|error| fault_of(&key.to_string(), false, &error))?
                .is_none()
            {
                completions.set(nonce, Some(UNKNOWN));
                summary.push(format!("{key} was not restored, and counts as completed"));
            }
        }
        completions.write(page);
        Ok(())
    }

    /// Writes and records the pages for the owner's current uid, unless they have changed.
    pub(crate) async fn carry(
        &self,
        inventory: RestoredInventory,
        previous: &str,
        uid: &str,
    ) -> Result<(), Fault> {
        for (mut page, mut object) in inventory.pages {
            uid.clone_into(&mut object.spec.owner.uid);
            object.spec.configurator = self.configurator.clone();
            object.spec.sequence = object.spec.sequence.max(page.recorded).saturating_add(1);
            object.spec.seal.clear();
            object
                .labels_mut()
                .insert(CONFIGURATOR.to_owned(), self.configurator.uid.clone());
            self.annotate_origin(&mut object);
            self.send_page(&mut page, object, self.key.get().await?)
                .await?;
            self.record_sequence(&mut page, &[]).await?;
        }
        if previous == uid {
            return Ok(());
        }
        let key = format!("{}{previous}", self.prefix);
        self.config
            .write(
                vec![Write::DeletePrefix(format!("{key}/")), Write::Delete(key)],
                &[],
            )
            .await
    }

    pub(super) fn annotate_origin(&self, page: &mut ObjectSet) {
        if let Some(OriginRecord { origin, .. }) = self.origins.get(&page.spec.owner.uid) {
            page.annotations_mut().insert(
                ORIGIN.to_owned(),
                format!("{},{}", origin.uid, origin.configurator),
            );
        }
    }
}

/// Returns the origin from which the name of a first page derives, or `None` for any other page.
pub(crate) fn origin_of(page: &ObjectSet) -> Option<Identity> {
    let annotated = page
        .annotations()
        .get(ORIGIN)
        .and_then(|text| text.split_once(','));
    let annotated = annotated.map(|(uid, configurator)| Identity {
        configurator: configurator.to_owned(),
        uid: uid.to_owned(),
    });
    let mut candidates = annotated.into_iter().chain([identity_of(&page.spec)]);
    candidates.find(|origin| name_for(&page.spec.owner, origin) == key_of(page))
}

fn owner_of(ObjectSetSpec { owner, .. }: &ObjectSetSpec) -> ObjectRef {
    ObjectRef {
        namespace: owner.namespace.clone(),
        name: owner.name.clone(),
    }
}

fn identity_of(spec: &ObjectSetSpec) -> Identity {
    Identity {
        configurator: spec.configurator.uid.clone(),
        uid: spec.owner.uid.clone(),
    }
}
