//! Unbinds the public addresses from the old network interfaces.

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::json;

use crate::operations::Job;
use crate::plan::Plan;

/// Unbinds the public addresses. Unbinding an address that is already unbound has no effect.
///
/// # Errors
/// Fails like [`execute`](crate::operations::execute).
pub fn unbind_eips(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let jobs = plan.public_addresses().map(|(address, _)| Job {
        object: address.to_owned(),
        path: format!("/addresses/{address}/unbind"),
        body: json!({}),
    });
    crate::operations::step(input, &plan, jobs.collect(), "Unbound")
}
