//! Labels the Cluster with its ClusterDefinition.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::json;

use crate::api::cluster::Cluster;

const LABEL: &str = "clusters.configurator.dev/cluster-definition";

/// Plans a patch if the label is out of date. The host adds the finalizer itself.
///
/// # Errors
/// Fails if the input is malformed.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let cluster: Cluster = input.object()?;
    let definition = cluster.spec.cluster_def.as_ref();
    let mut output = Output::new();
    if cluster.metadata.labels.get(LABEL) != definition {
        output.push(cluster.patch_metadata("label", &json!({"labels": {LABEL: definition}})));
    }
    Ok(output)
}
