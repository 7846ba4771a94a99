//! The storage that all Pods share.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::{Value, json};

use crate::cluster::{CLAIM, Cluster, Parameters};
use crate::ensure::{DesiredObject, step};
use crate::field::text;
use crate::plan::Plan;

/// Returns the PersistentVolumeClaim for the shared storage.
pub fn claim(cluster: &Cluster, parameters: &Parameters, plan: &Plan) -> DesiredObject {
    let name = cluster.name_of("data");
    DesiredObject {
        resource: CLAIM,
        object: json!({
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": cluster.metadata_of(&name, json!({})),
            "spec": {
                "storageClassName": parameters.storage_class,
                "accessModes": ["ReadWriteMany"],
                "resources": {"requests": {"storage": plan.storage}},
            },
        }),
    }
}

/// Claims the storage, and waits until it is bound.
///
/// # Errors
/// Fails with the code `STORAGE_LOST` if the claim has lost its volume.
pub fn prepare_storage(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let claim = claim(&Cluster::of(input)?, &input.parameters()?, &plan);
    step(input, &[claim], is_bound)
}

/// Returns whether a claim is bound.
///
/// # Errors
/// Fails with the code `STORAGE_LOST` if the claim has lost its volume.
pub fn is_bound(claim: &Value) -> Result<bool, HandlerError> {
    match text(claim, "/status/phase") {
        "Lost" => Err(HandlerError::fatal(
            "the PersistentVolumeClaim has lost its volume; restore the volume from a backup",
        )
        .code("STORAGE_LOST")),
        phase => Ok(phase == "Bound"),
    }
}
