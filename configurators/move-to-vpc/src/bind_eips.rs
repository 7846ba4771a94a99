//! Binds the public addresses to the new network interfaces.

use configurator_sdk::{Cause, HandlerError, Input, Output};
use serde_json::json;

use crate::cloud::{Cloud, QueryOutcome};
use crate::inventory::Instances;
use crate::operations::{Job, Notes, StepOutcome, execute};
use crate::plan::Plan;

/// Binds each public address to its new interface. The address service does not deduplicate requests, so use this handler in a step marked
/// `once`. After a failure, the step runs again only when a person requests it. The handler then first checks which addresses are already
/// bound.
///
/// # Errors
/// Fails like [`execute`].
pub fn bind_eips(input: &Input) -> Result<Output, HandlerError> {
    let plan = Plan::of(input)?;
    let cloud = Cloud::of(input)?;
    let ids: Vec<&str> = plan.moves.iter().map(|one| one.instance.as_str()).collect();
    let queries = [format!("/instances?ids={}", ids.join(","))];
    // Trust the notes (the data from the previous call) only if this call directly follows the handler's own requests.
    let follows_own_requests = input.context.cause == Cause::Again;
    let mut notes = if follows_own_requests {
        Notes::of(input)?
    } else {
        Notes::default()
    };
    let plan = match notes.plan.take() {
        Some(remaining) => remaining,
        None => match cloud.query(&queries)? {
            QueryOutcome::Pending(pending) => return Ok(*pending),
            QueryOutcome::Ready([found]) => without_bound_addresses(plan, &found.read()?),
        },
    };
    let jobs = plan.public_addresses().map(|(address, interface)| Job {
        object: address.to_owned(),
        path: format!("/addresses/{address}/bind"),
        body: json!({"interfaceId": interface}),
    });
    let jobs: Vec<Job> = jobs.collect();
    notes.plan = Some(plan);
    match execute(&cloud, notes, &jobs)? {
        StepOutcome::Pending(output) => Ok(*output),
        StepOutcome::Done { output, .. } => {
            Ok(output.status(Plan::of(input)?.status_with_state("Moved")))
        }
    }
}

/// Returns the plan without the public addresses that are already bound to their new interfaces.
fn without_bound_addresses(mut plan: Plan, found: &Instances) -> Plan {
    let is_bound = |address: &str, interface: &str| {
        let mut known = found
            .instances
            .iter()
            .flat_map(|instance| &instance.interfaces);
        known.any(|known| known.id == interface && known.public_address.as_deref() == Some(address))
    };
    for replacement in plan
        .moves
        .iter_mut()
        .flat_map(|replacement| &mut replacement.interfaces)
    {
        let pair = replacement
            .public_address
            .as_deref()
            .zip(replacement.new.as_deref());
        if pair.is_some_and(|(address, interface)| is_bound(address, interface)) {
            replacement.public_address = None;
        }
    }
    plan
}
