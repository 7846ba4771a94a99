//! Deletes surplus Pods.

use configurator_sdk::kubernetes::POD;
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde::Deserialize;

use crate::cluster::Cluster;
use crate::plan::Plan;

/// Deletes the read-only Pods that are not in the [`Plan`].
///
/// # Errors
/// Fails if the request that lists the Pods fails.
pub fn remove_ro_pods(input: &Input) -> Result<Output, HandlerError> {
    #[derive(Deserialize)]
    struct Pod {
        metadata: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        name: String,
    }
    let cluster = Cluster::of(input)?;
    let plan = Plan::of(input)?;
    let Some(result) = input.answer("pods") else {
        return Ok(Output::new().request(cluster.list_pods("ro")).again());
    };
    let planned = cluster.ro_pods(plan.ro_replicas);
    let pods = result.objects::<Pod>()?;
    let extra = pods
        .iter()
        .map(|pod| pod.metadata.name.as_str())
        .filter(|name| !planned.iter().any(|planned| planned == name));
    Ok(Output::new().with_requests(
        extra.map(|name| Request::new(["pods/", name].concat(), POD.delete(cluster.key_of(name)))),
    ))
}
