//! Recreates Pods to apply changes that are impossible in place.

use configurator_sdk::kubernetes::POD;
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde_json::Value;

use crate::ensure::{EnsureOutcome, ensure, pod_is_ready};
use crate::field::text;
use crate::pod::{Pods, created_for, created_for_annotation};

/// Recreates the read-only Pods one at a time. Waits until each Pod is ready before deleting the next one.
///
/// # Errors
/// Fails like [`pod_is_ready`].
pub fn rebuild_ro_pods(input: &Input) -> Result<Output, HandlerError> {
    rebuild(input, Pods::ro)
}

/// Recreates the read-write Pod.
///
/// # Errors
/// Fails like [`pod_is_ready`].
pub fn rebuild_rw_pod(input: &Input) -> Result<Output, HandlerError> {
    rebuild(input, Pods::rw)
}

fn rebuild(input: &Input, names: fn(&Pods) -> Vec<String>) -> Result<Output, HandlerError> {
    let pods = Pods::of(input)?;
    let names = names(&pods);
    let cluster = &pods.cluster;
    let done: usize = input.notes()?.unwrap_or(0);
    let Some(name) = names.get(done) else {
        return Ok(Output::new().progress(100, format!("{} recreated", names.len())));
    };
    let percent = u8::try_from(done * 100 / names.len().max(1)).unwrap_or(100);
    let with_progress = |output: Output| {
        let progress = format!("{done} of {} recreated", names.len());
        output
            .progress(percent, progress)
            .data(serde_json::json!(done))
    };
    let desired = pods.pod(name)?;
    // The previous call of this handler applied the Pod, so this is the new Pod.
    if input.answer(&desired.request_name()).is_some() {
        return match ensure(input, &[desired], pod_is_ready)? {
            EnsureOutcome::Pending(output) => Ok(with_progress(*output)),
            EnsureOutcome::Ready(_) => Ok(with_progress(Output::new())
                .data(serde_json::json!(done + 1))
                .again()),
        };
    }
    let get_old = || Request::new("old", POD.get(cluster.key_of(name))).catch_error();
    let Some(result) = input.answer("old") else {
        return Ok(with_progress(Output::new().request(get_old()).again()));
    };
    let old = result
        .found()?
        .map(serde_json::from_str::<Value>)
        .transpose()?;
    match old {
        Some(old) if created_for_annotation(&old) != created_for(&pods.plan) => {
            let uid = text(&old, "/metadata/uid");
            let delete = Request::new("gone", POD.delete(cluster.key_of(name)).uid(uid));
            let is_terminating = !text(&old, "/metadata/deletionTimestamp").is_empty();
            Ok(with_progress(match is_terminating {
                // The old Pod is still terminating.
                true => Output::new()
                    .request(get_old())
                    .again_after(std::time::Duration::from_secs(1)),
                false => Output::new().request(delete).again(),
            }))
        }
        _ => Ok(with_progress(
            Output::new().request(desired.request()).again(),
        )),
    }
}
