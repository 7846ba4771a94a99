//! Detaches the old network interfaces.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::json;

use crate::operations::Job;
use crate::plan::Plan;

/// Detaches the old interfaces, so that the cloud can move the instances.
///
/// # Errors
/// Fails like [`execute`](crate::operations::execute).
pub fn detach_enis(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let jobs = plan.replacements().map(|one| Job {
        object: one.old.clone(),
        path: format!("/interfaces/{}/detach", one.old),
        body: json!({}),
    });
    crate::operations::step(input, &plan, jobs.collect(), "Detached")
}
