//! Identifies and reads the owner of a set.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::fault::Fault;
use configurator_core::request::api_version;
use configurator_core::run::{Run, RunMember};
use configurator_resource::object_set::SetOwner;
use kube::Client;
use kube::api::{ApiResource, DynamicObject};
use serde::Deserialize;
use serde_json::{Value, json};

use super::context::SetContext;
use super::registry::Sets;

/// The reader of the current state of an owner, which may be newer than the one that the run has.
pub(super) struct OwnerReader<'a> {
    run: &'a Run,
    sets: &'a Sets,
    client: &'a Client,
    resource: &'a ApiResource,
    is_preview: bool,
}

impl<'a> OwnerReader<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            client: context.client,
            resource: context.resource,
            is_preview: context.journal.is_some(),
        }
    }

    /// Returns the owner, or `None` if it is gone or another object has its name.
    pub(super) async fn get(&self, member: &RunMember) -> Result<Option<DynamicObject>, Fault> {
        let api = objects::api_for(self.client.clone(), self.resource, &member.key.namespace);
        let live = objects::get_json::<DynamicObject>(&api, &member.key.name).await;
        let description = format!("the owner {}", member.key);
        let live = live.map_err(|error| fault_of(&description, false, &error))?;
        Ok(live.filter(|live| live.metadata.uid.as_deref() == Some(&member.uid)))
    }

    /// Returns whether the owner is a Namespace that is gone or going. The watches of its members can report that first.
    pub(super) async fn is_namespace_ending(&self, owner: &RunMember) -> Result<bool, Fault> {
        if !self.run.configurator().has_namespace_sets() || self.is_preview {
            return Ok(false);
        }
        let api = objects::api_for(self.client.clone(), self.resource, "");
        let live = objects::get_metadata(&api, &owner.key.name).await;
        let live =
            live.map_err(|error| fault_of(&format!("the owner {}", owner.key), false, &error))?;
        Ok(live.is_none_or(|live| {
            live.uid.as_ref() != Some(&owner.uid) || live.deletion_timestamp.is_some()
        }))
    }

    /// Returns the metadata of the inventory, which takes the annotations for a Namespace that is gone.
    pub(super) async fn stand_in(&self, owner: &RunMember) -> Result<Value, Fault> {
        let name = self
            .sets
            .inventories
            .name_of(&inventory_owner(self.run, owner));
        let found = self
            .sets
            .cluster_inventories()
            .get_metadata_opt(&name.name)
            .await;
        let found =
            found.map_err(|error| fault_of(&format!("the ObjectSet {name}"), false, &error))?;
        Ok(json!({"metadata": found.map(|found| found.metadata)}))
    }
}

/// Returns the owner as an inventory names it.
pub(super) fn inventory_owner(run: &Run, member: &RunMember) -> SetOwner {
    let watch = &run.configurator().watch;
    SetOwner {
        api_version: api_version(&watch.group, &watch.version),
        kind: watch.kind.clone(),
        namespace: member.key.namespace.clone(),
        name: member.key.name.clone(),
        uid: member.uid.clone(),
    }
}

pub(super) fn generation_of(member: &RunMember) -> Option<i64> {
    #[derive(Deserialize)]
    struct Owner {
        metadata: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        generation: Option<i64>,
    }
    let owner: Owner = member.object.read().ok()?;
    owner.metadata.generation
}
