//! The grace period of Pods.
//!
//! A Pod stays until its kubelet reports that it has ended. This API may have no kubelet, so only a Pod with [`DRAIN`] gets that time.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::object::{self, timestamp};
use crate::resource::Resource;

/// The pointer to the annotation with which a Pod asks for its grace period.
const DRAIN: &str = "/metadata/annotations/workloads.configurator.dev~1drain";
const DEFAULT_SECONDS: i64 = 30;

fn number(pod: &Value, pointer: &str) -> Option<i64> {
    pod.pointer(pointer)?.as_i64()
}

/// Returns whether an object is a Pod that gets its grace period.
pub(crate) fn drains(resource: &Resource, pod: &Value) -> bool {
    let text = |pointer: &str| {
        pod.pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or_default()
    };
    resource.is("", "pods")
        && pod.pointer(DRAIN).is_some()
        && !text("/spec/nodeName").is_empty()
        && !matches!(text("/status/phase"), "Succeeded" | "Failed")
}

/// Returns whether an object is a terminating Pod that still runs.
pub(crate) fn is_running(resource: &Resource, object: &Value) -> bool {
    drains(resource, object) && number(object, "/metadata/deletionGracePeriodSeconds") > Some(0)
}

/// Returns a Pod with the deadline that a deletion gives it, or `None` if the deletion sets none. A later deletion can only shorten it.
pub(crate) fn begin(
    resource: &Resource,
    live: &Value,
    requested: Option<i64>,
    now: Timestamp,
) -> Option<Value> {
    if !drains(resource, live) {
        return None;
    }
    let (seconds, start) = match number(live, "/metadata/deletionGracePeriodSeconds") {
        Some(earlier) => {
            let deadline: Timestamp = object::meta(live, "deletionTimestamp").parse().ok()?;
            let start = deadline
                .checked_sub(SignedDuration::from_secs(earlier))
                .ok()?;
            (requested.filter(|seconds| *seconds < earlier)?, start)
        }
        None => {
            let own = number(live, "/spec/terminationGracePeriodSeconds");
            (requested.or(own).unwrap_or(DEFAULT_SECONDS), now)
        }
    };
    let seconds = seconds.max(0);
    let deadline = start.checked_add(SignedDuration::from_secs(seconds)).ok()?;
    let mut pod = live.clone();
    if let Some(generation) =
        number(live, "/metadata/generation").filter(|_| !object::is_terminating(live))
    {
        object::set_meta(&mut pod, "generation", json!(generation + 1));
    }
    object::set_meta(&mut pod, "deletionTimestamp", json!(timestamp(deadline)));
    object::set_meta(&mut pod, "deletionGracePeriodSeconds", json!(seconds));
    Some(pod)
}
