//! The sets that Namespaces own.
//!
//! A Namespace gets no finalizer. Its inventory is outside it, and outlives it until the host has deleted the members.

use std::collections::BTreeSet;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::companion::CLUSTER_NAMESPACE;
use configurator_core::desired::marks;
use configurator_core::fault::Fault;
use configurator_core::graph::plan::Action;
use configurator_core::request::ObjectRef;
use configurator_resource::object_set::ObjectSet;
use kube::api::{Api, ListParams};
use serde_json::Value;

use super::live::LiveSet;
use super::pre_terminate::PreTerminate;
use super::registry::Sets;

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

    pub(super) fn cluster_inventories(&self) -> Api<ObjectSet> {
        Api::namespaced(self.kinds.client.clone(), CLUSTER_NAMESPACE)
    }
}

/// Drops the members that went with the Namespace. Whatever has their names now belongs to its successor.
pub(super) fn outlive_namespace(set: &mut LiveSet, stand_in: &Value) {
    let keys = set.members.inventory().map(|(key, _)| key);
    let inside =
        keys.filter(|key| key.partition().unwrap_or(key.namespace()) == set.stored.owner.name);
    for key in Vec::from_iter(inside.cloned()) {
        set.members.record(Action::Forget(key), String::new);
    }
    if marks::is_true(stand_in, marks::SKIP_PRE_TERMINATE) {
        set.stored.pre_terminate = PreTerminate::default();
    }
}
