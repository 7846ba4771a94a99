//! Describes an inventory that the host refuses, and gives its pages new seals.

use std::collections::BTreeMap;

use configurator_core::fault::Fault;
use configurator_core::request::ObjectRef;
use configurator_core::restore::Identity;
use configurator_resource::object_set::{ObjectSet, ObjectSetSpec, OnDeleteSpec, StoreSpec};
use kube::ResourceExt as _;
use serde_json::json;

use super::completions::{self, Completions};
use super::page::Page;
use super::pages::PAGE_SIZE;
use super::{InventoryStore, MAX_MEMBERS};
use crate::records::seal::{Evidence, StateKey};
use crate::sets::pre_terminate::{self, PreTerminate};

/// The refused pages of an inventory, with the content to seal.
pub(crate) struct RefusedInventory(Vec<(Page, ObjectSet)>);

type Reviewed = Result<(Evidence, RefusedInventory), String>;

impl InventoryStore {
    /// Examines the inventory with this first page. Returns `None` if the host trusts it, and a reason if new seals would not make it usable.
    pub(crate) async fn review(
        &self,
        head: &ObjectSetSpec,
        origin: &Identity,
        all: &BTreeMap<ObjectRef, ObjectSet>,
    ) -> Result<Option<Reviewed>, Fault> {
        let name = super::name_for(&head.owner, origin);
        let count = usize::try_from(head.pages).unwrap_or(usize::MAX).max(1);
        if count > MAX_MEMBERS / PAGE_SIZE {
            return Ok(Some(Err(format!(
                "the ObjectSet {name} claims to have {count} pages"
            ))));
        }
        let key = self.key.get().await?;
        let mut evidence = Evidence::default();
        let mut pages = Vec::new();
        for index in 0..count {
            let mut page = self.page(&name, &head.owner, index);
            page.recorded = self.read_recorded(&page.sequence_key).await?;
            let Some(found) = all.get(&page.object_set) else {
                let problem = format!("the ObjectSet {} is missing", page.object_set);
                if page.recorded > 0 {
                    return Ok(Some(Err(problem)));
                }
                evidence.warnings.push(problem);
                continue;
            };
            let is_sealed = page.is_sealed(key, &found.spec)?;
            if is_sealed && page.is_newest(&found.spec) {
                continue;
            }
            describe(&page, found, &mut evidence);
            let mut object = found.clone();
            if !is_sealed {
                replace_keyed_parts(key, origin, &mut object, &mut evidence.warnings);
            }
            page.resource_version = object.resource_version();
            page.uid = object.uid().unwrap_or_default();
            pages.push((page, object));
        }
        Ok((!pages.is_empty()).then_some(Ok((evidence, RefusedInventory(pages)))))
    }

    /// Writes the reviewed pages with new seals, unless they have changed.
    pub(crate) async fn reseal(
        &self,
        inventory: &RefusedInventory,
        key: &StateKey,
    ) -> Result<(), Fault> {
        for (page, object) in &inventory.0 {
            let mut object = object.clone();
            object.spec.sequence = object.spec.sequence.max(page.recorded).saturating_add(1);
            object.spec.seal.clear();
            let mut page = page.clone();
            self.send_page(&mut page, object, key).await?;
            self.record_sequence(&mut page, &[]).await?;
        }
        Ok(())
    }
}

fn describe(page: &Page, object: &ObjectSet, evidence: &mut Evidence) {
    let spec = &object.spec;
    let Evidence {
        summary,
        warnings,
        content,
    } = evidence;
    content.push_str(
        &json!({"spec": spec, "completed": completions::text_of(&object.metadata)}).to_string(),
    );
    summary.push(format!(
        "set of a {} in the ObjectSet {}, termination policy {}",
        spec.owner.kind, page.object_set, spec.termination_policy
    ));
    let mut completions = Completions::default();
    completions.read(&object.metadata);
    summary.extend(spec.members.iter().map(|member| {
        let fate = match member.on_delete {
            OnDeleteSpec::WithOwner => "deleted with the owner",
            OnDeleteSpec::Retain => "retained",
            OnDeleteSpec::OnlyUnderWipeOut => "deleted only under WipeOut",
        };
        let pruned = if member.removed_in.is_some() {
            ", awaits pruning"
        } else {
            ""
        };
        let completed = if completions.has(&member.nonce) {
            ", has completed"
        } else {
            ""
        };
        format!("  {}: {fate}{pruned}{completed}", member.key())
    }));
    if page.recorded == 0 {
        warnings.push(Evidence::NO_RECORD.to_owned());
    } else if !page.is_newest(spec) {
        warnings.push(format!(
            "it has the sequence number {}, but the host has recorded {}",
            spec.sequence, page.recorded
        ));
    }
}

/// Replaces the parts of a page that only the lost key could read or compare.
fn replace_keyed_parts(
    key: &StateKey,
    origin: &Identity,
    object: &mut ObjectSet,
    warnings: &mut Vec<String>,
) {
    Completions::forget_digests(object);
    let spec = &mut object.spec;
    if PreTerminate::open(key, &origin.uid, spec.pre_terminate.clone(), Vec::new()).is_none() {
        pre_terminate::LOST.clone_into(&mut spec.pre_terminate);
        spec.sent.clear();
        warnings.push("its `pre-terminate` requests are lost; a deletion of the owner is blocked until the set has been ready again".to_owned());
    }
    if spec.has_history {
        warnings.push("revisions under the old key are lost; a set that `undo` holds returns to the handler's entries".to_owned());
    }
    if spec
        .members
        .iter()
        .any(|member| member.store == StoreSpec::Secret)
    {
        warnings.push(
            "the host generates new values for generated secrets that the secret store has lost"
                .to_owned(),
        );
    }
}
