//! Reports the current state of the cluster.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::json;

use crate::cluster::Cluster;
use crate::plan::Plan;

/// Writes the completed [`Plan`] to the status. Any remaining difference from the spec starts the next flow.
///
/// # Errors
/// Fails fatally if no step has output a plan.
pub fn update_running_status(input: &Input) -> Result<Output, HandlerError> {
    let cluster = Cluster::of(input)?;
    let plan = Plan::of(input)?;
    let address = |role: &str| {
        format!(
            "{}.{}.svc:5432",
            cluster.name_of(role),
            cluster.metadata.namespace
        )
    };
    Ok(Output::new().status(json!({
        "classInfo": {"className": plan.class_name},
        "version": plan.version,
        "roReplicas": plan.ro_replicas,
        "storage": {"size": plan.storage},
        "endpoints": {"rw": address("rw"), "ro": address("ro")},
    })))
}
