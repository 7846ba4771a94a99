//! Attaches the new network interfaces.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::json;

use crate::operations::Job;
use crate::plan::Plan;

/// Attaches the new interfaces, with one operation per instance. If the cloud attached only some of them, the retry requests all of them
/// again, which does not affect those already attached.
///
/// # Errors
/// Fails like [`execute`](crate::operations::execute).
pub fn attach_enis(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let moves = plan.moves.iter().filter(|one| !one.interfaces.is_empty());
    let jobs = moves.map(|one| {
        let interfaces: Vec<_> = one
            .interfaces
            .iter()
            .filter_map(|one| one.new.as_ref())
            .collect();
        Job {
            object: one.instance.clone(),
            path: "/attachments".to_owned(),
            body: json!({"instanceId": one.instance, "interfaceIds": interfaces}),
        }
    });
    crate::operations::step(input, &plan, jobs.collect(), "Attached")
}
