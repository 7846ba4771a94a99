//! The *witness* of a set with data shows a deletion with `--cascade=orphan`, even if no host was running.
//!
//! The garbage collector then removes all references to the owner. The inventory must have none, because a foreground deletion would take
//! it. So a second, empty `ObjectSet` refers to the owner, and names the owner's uid in a label. Only a witness that still exists, and
//! has lost its reference to the present uid, means that the members stay. A restore changes that uid.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::object_set::{ObjectSet, SetOwner};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, PostParams};
use serde_json::json;

use super::{InventoryStore, StoredInventory};

const LABEL: &str = "configurator.dev/witness";

impl InventoryStore {
    fn witness_of(&self, owner: &SetOwner) -> ObjectRef {
        let ObjectRef { namespace, name } = self.name_of(owner);
        let name = format!("{name}-witness");
        ObjectRef { namespace, name }
    }

    /// Gives a set its witness, unless it has had one for this uid. The next save notes that.
    pub(in crate::sets) async fn place_witness(
        &self,
        stored: &mut StoredInventory,
        now: Timestamp,
    ) -> Result<(), Fault> {
        let owner = &stored.owner;
        if stored.notes.witnessed == owner.uid {
            return Ok(());
        }
        let ObjectRef { namespace, name } = &self.witness_of(owner);
        let reference = json!({"apiVersion": owner.api_version, "kind": owner.kind, "name": owner.name, "uid": owner.uid});
        let ready = json!({"type": "Ready", "status": "True", "reason": "Witness", "message": "", "lastTransitionTime": now.to_string()});
        let witness = json!({
            "metadata": {"name": name, "labels": {LABEL: owner.uid}, "ownerReferences": [reference]},
            "spec": {
                "owner": SetOwner::default(), "configurator": {"name": "", "uid": ""},
                "terminationPolicy": "", "version": 0, "sequence": 0, "seal": "",
            },
            "status": {"state": "Witness", "owner": owner.to_string(), "conditions": [ready]},
        });
        let witness: ObjectSet = serde_json::from_value(witness)
            .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
        let (api, params) = (self.api(namespace), PostParams::default());
        let mut created = api.create(&params, &witness).await.map(drop);
        if let Err(error) = &created
            && Race::of(error, "objectsets") == Some(Race::Created)
        {
            created = match self.read_witness(owner).await? {
                Some(_) => Ok(()),
                None => {
                    self.delete_witness(owner).await?;
                    api.create(&params, &witness).await.map(drop)
                }
            };
        }
        created.map_err(|error| {
            fault_of(&format!("the ObjectSet {namespace}/{name}"), true, &error)
        })?;
        stored.notes.witnessed = stored.owner.uid.clone();
        stored.has_new_safeguards = true;
        Ok(())
    }

    /// Returns whether the garbage collector has orphaned the dependents of an owner.
    pub(in crate::sets) async fn is_orphaned(&self, owner: &SetOwner) -> Result<bool, Fault> {
        let witness = self.read_witness(owner).await?;
        Ok(witness.is_some_and(|it| it.owner_references().iter().all(|to| to.uid != owner.uid)))
    }

    /// Returns the witness, if it is one for this uid.
    async fn read_witness(&self, owner: &SetOwner) -> Result<Option<ObjectSet>, Fault> {
        let found = self.get(&self.witness_of(owner)).await?;
        Ok(found.filter(|found| found.labels().get(LABEL) == Some(&owner.uid)))
    }

    pub(super) async fn delete_witness(&self, owner: &SetOwner) -> Result<(), Fault> {
        let name = self.witness_of(owner);
        let api = self.api(&name.namespace);
        let deleted = api.delete(&name.name, &DeleteParams::background()).await;
        (objects::if_exists(deleted).map(drop))
            .map_err(|error| fault_of(&format!("the ObjectSet {name}"), true, &error))
    }
}
