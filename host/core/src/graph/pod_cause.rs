//! Says why the Pods of a workload are not ready.
//!
//! No text comes from a container or from its runtime, because a log, the output of a probe and the error of a start can hold secrets.

mod container;

use std::time::Duration;

use serde_json::Value;

use self::container::{Container, containers};
use super::health;
use super::pods::{deadline_of, items, label, template_of};
use crate::field::{self, text};
use crate::time::Timestamp;

/// The reasons of the Events that are the only trace of a problem before the first container starts.
const PREPARATION: [&str; 4] = [
    "FailedAttachVolume",
    "FailedCreatePodSandBox",
    "FailedMapVolume",
    "FailedMount",
];

/// The time after its deadline for which a Pod may still be ending normally.
const OVERDUE: Duration = Duration::from_secs(30);

/// The result of a look at the Pods of a workload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finding<'a> {
    /// The cause.
    Cause(String),
    /// A Pod that has a node, but has started no container. Only [its Events](of_pod_events) can say why.
    Unprepared(&'a Value),
}

fn condition<'a>(object: &'a Value, kind: &str, status: &str) -> Option<&'a Value> {
    let found = health::condition(object, kind)?;
    found.has_status(status).then_some(found.0)
}

/// Returns the reason why a Deployment or a ReplicaSet cannot create Pods.
#[must_use]
pub fn of_workload(workload: &Value) -> Option<String> {
    let failure = condition(workload, "ReplicaFailure", "True")?;
    Some(format!(
        "{}: {}",
        text(failure, "/reason"),
        text(failure, "/message")
    ))
}

/// Returns whether a Pod can be the reason why its workload is not ready. Only a Job or the Pod itself fails with a Pod that has ended.
#[must_use]
pub fn is_suspect(workload: &Value, pod: &Value) -> bool {
    let has_ended = matches!(text(pod, "/status/phase"), "Succeeded" | "Failed");
    let is_replaced = has_ended && !matches!(text(workload, "/kind"), "Job" | "Pod");
    deadline_of(pod).is_some() || !is_replaced && condition(pod, "Ready", "True").is_none()
}

/// Examines the [suspects](is_suspect) among the Pods of a workload. A bare Pod is its own workload.
///
/// The Pods with the newest template come first, because the others may be about to go.
#[must_use]
pub fn of_pods<'a>(workload: &Value, pods: &'a [Value], now: Timestamp) -> Option<Finding<'a>> {
    let (leaving, mut staying): (Vec<_>, Vec<_>) = pods
        .iter()
        .partition(|pod| field::at(pod, "/metadata/deletionTimestamp").is_some());
    let youngest = staying
        .iter()
        .max_by_key(|pod| text(pod, "/metadata/creationTimestamp"));
    let newest = youngest.map(|pod| template_of(pod));
    staying.sort_by_cached_key(|pod| {
        let is_old = remedy(workload, pod).is_some();
        (
            is_old,
            Some(template_of(pod)) != newest,
            text(pod, "/metadata/name"),
        )
    });
    let found = staying.into_iter().find_map(|pod| match of_pod(pod, now) {
        Some((reason, detail)) => Some(Finding::Cause(describe(workload, pod, reason, &detail))),
        None => is_unprepared(pod).then_some(Finding::Unprepared(pod)),
    });
    found.or_else(|| {
        let is_overdue = |pod: &&Value| deadline_of(pod).is_some_and(|deadline| deadline.after(OVERDUE) <= now);
        let pod = leaving.into_iter().find(is_overdue).filter(|_| waits_for_old_pods(workload))?;
        Some(Finding::Cause(format!(
            "Terminating: the Pod {} has outlasted its grace period; check its finalizers and its Node",
            text(pod, "/metadata/name")
        )))
    })
}

/// Returns the cause in the Events of an [unprepared](Finding::Unprepared) Pod. Only the latest Event counts, because the others stay
/// after their problem has ended.
#[must_use]
pub fn of_pod_events(workload: &Value, pod: &Value, events: &[Value]) -> Option<String> {
    let is_problem = |event: &Value| PREPARATION.contains(&text(event, "/reason"));
    let latest = events
        .iter()
        .max_by_key(|event| (text(event, "/lastTimestamp"), !is_problem(event)))
        .filter(|event| is_problem(event))?;
    let detail = format!("cannot start: {}", text(latest, "/message"));
    Some(describe(workload, pod, text(latest, "/reason"), &detail))
}

/// Returns the cause in the Events of a workload that reports a refused Pod nowhere else. A newer Pod shows that the refusal has ended.
#[must_use]
pub fn of_workload_events(events: &[Value], last_creation: &str) -> Option<String> {
    let refusals = events
        .iter()
        .filter(|event| text(event, "/reason") == "FailedCreate");
    let latest = refusals.max_by_key(|event| text(event, "/lastTimestamp"))?;
    (last_creation <= text(latest, "/lastTimestamp"))
        .then(|| format!("FailedCreate: {}", text(latest, "/message")))
}

fn describe(workload: &Value, pod: &Value, reason: &str, detail: &str) -> String {
    let cause = format!("{reason}: the Pod {} {detail}", text(pod, "/metadata/name"));
    match remedy(workload, pod) {
        Some(remedy) => format!(
            "{cause}; it has an older template, and blocks the update: if it does not recover, {remedy}"
        ),
        None => cause,
    }
}

/// Returns what a person must do, if an unready Pod has an older template and its controller leaves it alone.
fn remedy(workload: &Value, pod: &Value) -> Option<String> {
    let number = |path: &str| field::at(workload, path).and_then(Value::as_i64);
    let (namespace, name) = (
        text(pod, "/metadata/namespace"),
        text(pod, "/metadata/name"),
    );
    let delete = || format!("run `kubectl delete pod --namespace {namespace} {name}`");
    let differs = |own: &str, newest: &str| !own.is_empty() && !newest.is_empty() && own != newest;
    match text(workload, "/kind") {
        "StatefulSet"
            if differs(
                label(pod, "controller-revision-hash"),
                text(workload, "/status/updateRevision"),
            ) =>
        {
            let ordinal = name.rsplit('-').next()?.parse::<i64>().ok()?;
            let partition = number("/spec/updateStrategy/rollingUpdate/partition").unwrap_or(0);
            Some(
                match ordinal - number("/spec/ordinals/start").unwrap_or(0) < partition {
                    true => format!("lower the partition, and {}", delete()),
                    false => delete(),
                },
            )
        }
        "DaemonSet" if text(workload, "/spec/updateStrategy/type") == "OnDelete" => {
            let newest = text(
                workload,
                "/metadata/annotations/deprecated.daemonset.template.generation",
            );
            differs(label(pod, "pod-template-generation"), newest).then(delete)
        }
        "Deployment" if field::at(workload, "/spec/paused") == Some(&Value::Bool(true)) => {
            (number("/status/updatedReplicas").unwrap_or(0) == 0)
                .then(|| "resume the Deployment".to_owned())
        }
        _ => None,
    }
}

/// Returns whether a workload starts a Pod only after its predecessor has gone.
fn waits_for_old_pods(workload: &Value) -> bool {
    matches!(text(workload, "/kind"), "StatefulSet" | "DaemonSet")
        || text(workload, "/spec/strategy/type") == "Recreate"
}

fn is_unprepared(pod: &Value) -> bool {
    !text(pod, "/spec/nodeName").is_empty() && containers(pod).all(Container::is_waiting)
}

fn of_pod(pod: &Value, now: Timestamp) -> Option<(&str, String)> {
    if let Some(unscheduled) = condition(pod, "PodScheduled", "False") {
        return Some((
            text(unscheduled, "/reason"),
            format!("has no node: {}", text(unscheduled, "/message")),
        ));
    }
    // One container often fails its probe because another has failed.
    let failure = containers(pod).find_map(|container| container.failure(now));
    failure
        .or_else(|| containers(pod).find_map(Container::wait))
        .or_else(|| closed_gate(pod))
}

fn closed_gate(pod: &Value) -> Option<(&str, String)> {
    condition(pod, "ContainersReady", "True")?;
    let gates = items(pod, "/spec/readinessGates").iter();
    let gate = gates
        .map(|gate| text(gate, "/conditionType"))
        .find(|gate| condition(pod, gate, "True").is_none())?;
    Some((
        "ReadinessGatesNotReady",
        format!("waits for its readiness gate {gate}"),
    ))
}

#[cfg(test)]
mod tests;
