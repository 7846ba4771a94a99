//! Publishes the topology for the cluster manager, and the Services for clients.

use configurator_sdk::kubernetes::{CONFIG_MAP, SERVICE};
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde_json::json;

use crate::cluster::{CLUSTER, Cluster, ROLE};
use crate::plan::Plan;

/// Publishes the list of Pods for the manager. Creates one Service for the read-write Pod and one for the read-only Pods.
///
/// # Errors
/// Fails fatally if no earlier step has output a [`Plan`].
pub fn add_to_cluster_manager(input: &Input) -> Result<Output, HandlerError> {
    let cluster = Cluster::of(input)?;
    let plan = Plan::of(input)?;
    let name = cluster.name_of("topology");
    let topology = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": cluster.metadata_of(&name, json!({})),
        "data": {
            "rw": cluster.name_of("rw"),
            "ro": cluster.ro_pods(plan.ro_replicas).join(","),
        },
    });
    let service = |role: &str| {
        let name = cluster.name_of(role);
        let service = json!({
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": cluster.metadata_of(&name, json!({})),
            "spec": {
                "selector": {CLUSTER: cluster.metadata.name, ROLE: role},
                "ports": [{"name": "database", "port": 5432}],
            },
        });
        Request::new(
            ["service/", role].concat(),
            SERVICE.apply(cluster.key_of(&name), service).force(),
        )
    };
    Ok(Output::new()
        .request(Request::new(
            "topology",
            CONFIG_MAP.apply(cluster.key_of(&name), topology).force(),
        ))
        .request(service("rw"))
        .request(service("ro")))
}
