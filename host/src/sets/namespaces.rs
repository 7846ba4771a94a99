//! The sets that Namespaces own.
//!
//! A Namespace gets no finalizer. Its inventory is outside it, and outlives it until the host has deleted the members.

use std::collections::BTreeSet;

use configurator_core::companion::CLUSTER_NAMESPACE;
use configurator_core::desired::marks;
use configurator_core::fault::Fault;
use configurator_core::graph::plan::Action;
use configurator_core::request::ObjectRef;
use configurator_core::run::RunMember;
use kube::api::{Api, ListParams};
use serde_json::{Value, json};

use super::live::LiveSet;
use super::pre_terminate::PreTerminate;
use super::reconcile::SetRun;
use super::registry::Sets;
use crate::cluster::faults::fault_of;
use crate::objects;
use crate::resource::object_set::ObjectSet;

impl Sets {
    /// Returns the name and the uid of each Namespace that has an inventory of the Configurator with this uid. A restored inventory names
    /// an earlier uid, so a Namespace that is not restored yet does not count as deleted.
    pub(crate) async fn namespace_owners(
        &self,
        configurator: &str,
    ) -> Result<BTreeSet<(ObjectRef, String)>, Fault> {
        let selector = format!("{}={configurator}", marks::CONFIGURATOR);
        let mut owners = BTreeSet::new();
        let mut next = Some(ListParams::default().labels(&selector).limit(100));
        while let Some(params) = next {
            let page = self.cluster_inventories().list(&params).await;
            let page = page.map_err(|error| fault_of("the ObjectSets", false, &error))?;
            next = objects::next_page(params, &page.metadata);
            owners.extend(page.into_iter().map(|ObjectSet { spec, .. }| {
                (
                    ObjectRef {
                        namespace: String::new(),
                        name: spec.owner.name,
                    },
                    spec.owner.uid,
                )
            }));
        }
        Ok(owners)
    }

    fn cluster_inventories(&self) -> Api<ObjectSet> {
        Api::namespaced(self.kinds.client.clone(), CLUSTER_NAMESPACE)
    }
}

impl SetRun<'_> {
    /// Returns whether the owner is a Namespace that is gone or going. The watches of its members can report that first.
    pub(super) async fn is_namespace_ending(self, owner: &RunMember) -> Result<bool, Fault> {
        if !self.run.configurator().has_namespace_sets() || self.journal.is_some() {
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
    pub(super) async fn stand_in(self, owner: &RunMember) -> Result<Value, Fault> {
        let name = self.sets.inventories.name_of(&self.owner_of(owner));
        let found = self
            .sets
            .cluster_inventories()
            .get_metadata_opt(&name.name)
            .await;
        let found =
            found.map_err(|error| fault_of(&format!("the ObjectSet {name}"), false, &error))?;
        Ok(json!({"metadata": found.map(|found| found.metadata)}))
    }

    /// Drops the members that went with the Namespace. Whatever has their names now belongs to its successor.
    pub(super) async fn outlive_namespace(
        self,
        set: &mut LiveSet,
        stand_in: &Value,
    ) -> Result<(), Fault> {
        let keys = set.members.inventory().map(|(key, _)| key);
        let inside =
            keys.filter(|key| key.partition().unwrap_or(key.namespace()) == set.stored.owner.name);
        for key in Vec::from_iter(inside.cloned()) {
            set.members.record(Action::Forget(key), String::new);
        }
        if marks::is_true(stand_in, marks::SKIP_PRE_TERMINATE) {
            set.stored.pre_terminate = PreTerminate::default();
        }
        self.save(set).await
    }
}
