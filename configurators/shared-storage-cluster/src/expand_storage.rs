//! Expands the storage.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::Value;

use crate::cluster::Cluster;
use crate::ensure::step;
use crate::field::text;
use crate::plan::Plan;
use crate::prepare_storage::{claim, is_bound};

/// Requests the planned storage size, and waits until the volume has that capacity.
///
/// # Errors
/// Fails with the code `STORAGE_LOST` if the storage was lost. Also fails if the API refuses the change, such as a smaller size.
pub fn expand_storage(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let claim = claim(&Cluster::of(input)?, &input.parameters()?, &plan);
    step(input, &[claim], has_grown)
}

fn has_grown(claim: &Value) -> Result<bool, HandlerError> {
    let requested = text(claim, "/spec/resources/requests/storage");
    Ok(is_bound(claim)? && text(claim, "/status/capacity/storage") == requested)
}
