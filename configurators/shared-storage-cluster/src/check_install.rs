//! Checks whether the cluster is new.

use configurator_sdk::{HandlerError, Input, Output};

use crate::cluster::Cluster;

/// Completes if the flow that creates the cluster has not finished yet.
///
/// # Errors
/// Fails fatally if the object lacks a field.
pub fn check_install(input: &Input) -> Result<Output, HandlerError> {
    let status = Cluster::of(input)?.status;
    Ok(match status.cluster_status.as_str() {
        "" | "Init" | "Creating" => Output::new(),
        _ => Output::new().again(),
    })
}
