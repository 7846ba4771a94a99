//! Checks whether the spec requests another version.

use configurator_sdk::{HandlerError, Input, Output};

use crate::cluster::Cluster;

/// Completes if the cluster's version differs from the desired one. The cluster then moves to the phase Upgrading.
///
/// # Errors
/// Fails fatally if the object lacks a field.
pub fn check_upgrade(input: &Input) -> Result<Output, HandlerError> {
    let Cluster { spec, status, .. } = Cluster::of(input)?;
    Ok(match status.version {
        Some(version) if version != spec.version => Output::new(),
        _ => Output::new().again(),
    })
}
