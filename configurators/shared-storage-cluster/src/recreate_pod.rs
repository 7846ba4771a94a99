//! The remediation handler for a failed Pod.

use configurator_sdk::kubernetes::POD;
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::field::text;

/// Deletes the cluster's failed Pods. The step that needs them creates them again.
///
/// # Errors
/// Fails if the request that lists the Pods fails.
pub fn recreate_pod(input: &Input) -> Result<Output, HandlerError> {
    let cluster = Cluster::of(input)?;
    let Some(result) = input.answer("pods") else {
        return Ok(Output::new().request(cluster.list_pods("")).again());
    };
    let mut output = Output::new();
    for pod in result.objects::<Value>()? {
        if text(&pod, "/status/phase") != "Failed" {
            continue;
        }
        let (name, uid) = (text(&pod, "/metadata/name"), text(&pod, "/metadata/uid"));
        output.push(Request::new(
            ["pods/", name].concat(),
            POD.delete(cluster.key_of(name)).uid(uid),
        ));
    }
    Ok(output)
}
