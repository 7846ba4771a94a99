//! Derives the health of Kubernetes objects from their status.
//!
//! The rules follow kstatus (`sigs.k8s.io/cli-utils/pkg/kstatus`), which kubectl, Flux and others use, with these differences:
//! - A Job is ready when it is complete, not when it has started. Entries of a [desired set](crate::desired) that depend on a migration
//!   need it to finish.
//! - An unschedulable Pod counts as waiting, because a node may join the cluster. Set a timeout to limit the wait.
//! - An APIService is ready when it is available.
//! - A paused Deployment is ready when it is available, because it rolls nothing out until a person resumes it.
//! - A workload with the strategy `OnDelete` needs ready Pods like any other. They may have an older template.

use serde_json::Value;

use super::observation::Health;
use crate::field::{self, text};
use crate::request::group_of;

/// The reason of an object that is ready according to a status from before its last change.
pub(crate) const STATUS_IS_OLDER: &str = "its status is older than the last change";

/// The time after a change for which an unchanged status counts as older. A controller that finds nothing new to report writes no status.
pub const STATUS_GRACE: std::time::Duration = std::time::Duration::from_secs(30);

/// Returns the health of an object.
///
/// `is_status_older` means that the object's status has not changed since the host's last write that changed its generation. It matters for
/// objects without `status.observedGeneration`, whose conditions may still describe the state before that write.
#[must_use]
pub fn health(object: &Value, is_status_older: bool) -> Health {
    if let Some(health) = by_observed_generation(object).or_else(|| by_generic_conditions(object)) {
        return health;
    }
    let group = group_of(text(object, "/apiVersion"));
    match (group, text(object, "/kind")) {
        ("", "Pod") => pod(object),
        ("", "PersistentVolumeClaim") => volume_claim(object),
        ("", "Service") => service(object),
        ("" | "apps", "ReplicationController" | "ReplicaSet") => replica_set(object),
        ("apps", "Deployment") => deployment(object),
        ("apps", "StatefulSet") => stateful_set(object),
        ("apps", "DaemonSet") => daemon_set(object),
        ("batch", "Job") => job(object),
        ("apiextensions.k8s.io", "CustomResourceDefinition") => definition(object),
        ("apiregistration.k8s.io", "APIService") => by_condition(object, "Available"),
        _ => by_ready_condition(object, is_status_older),
    }
}

/// Returns [`Health::Ready`] if the object's controller has seen its newest generation. Objects without `status.observedGeneration` count
/// as seen.
#[must_use]
pub fn observed(object: &Value) -> Health {
    by_observed_generation(object).unwrap_or(Health::Ready)
}

/// Returns whether an object of a custom kind has no `Ready` condition, so that [`health`] can only presume that it is ready.
#[must_use]
pub fn is_silent(object: &Value) -> bool {
    let group = group_of(text(object, "/apiVersion"));
    group.contains('.') && !group.ends_with(".k8s.io") && condition(object, "Ready").is_none()
}

/// How much the status of a custom object says about its health.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Evidence {
    /// It has no status.
    None,
    /// It has a status without the condition `Ready`.
    Status,
    /// It has that condition.
    Condition,
}

impl Evidence {
    /// Returns what the status of an object says.
    #[must_use]
    pub fn of(object: &Value) -> Self {
        match object.get("status").and_then(Value::as_object) {
            _ if condition(object, "Ready").is_some() => Self::Condition,
            Some(status) if !status.is_empty() => Self::Status,
            _ => Self::None,
        }
    }
}

fn by_observed_generation(object: &Value) -> Option<Health> {
    let generation = field::at(object, "/metadata/generation")?.as_i64()?;
    let observed = field::at(object, "/status/observedGeneration")?.as_i64()?;
    (observed < generation).then(|| {
        Health::Waiting(format!(
            "its controller has seen generation {observed}; the newest is {generation}"
        ))
    })
}

/// Returns the health according to the generic `Stalled` and `Reconciling` conditions, which apply to every kind.
fn by_generic_conditions(object: &Value) -> Option<Health> {
    let stalled = condition(object, "Stalled").filter(|condition| condition.has_status("True"));
    let reconciling =
        condition(object, "Reconciling").filter(|condition| condition.has_status("True"));
    match (stalled, reconciling) {
        (Some(stalled), _) => Some(Health::Failed(stalled.message())),
        (None, Some(reconciling)) => Some(Health::Waiting(reconciling.message())),
        (None, None) => None,
    }
}

pub(super) struct Condition<'a>(pub(super) &'a Value);

impl Condition<'_> {
    pub(super) fn has_status(&self, status: &str) -> bool {
        text(self.0, "/status") == status
    }

    fn reason(&self) -> &str {
        text(self.0, "/reason")
    }

    /// Formats the condition, for example `Available: MinimumReplicasUnavailable: Deployment does not have minimum availability.`
    fn message(&self) -> String {
        let parts = ["/type", "/reason", "/message"].map(|path| text(self.0, path));
        let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        match parts.as_slice() {
            [kind] => format!("{kind} is {}", text(self.0, "/status")),
            parts => parts.join(": "),
        }
    }
}

pub(super) fn condition<'a>(object: &'a Value, kind: &str) -> Option<Condition<'a>> {
    let conditions = field::at(object, "/status/conditions")?.as_array()?;
    let found = conditions
        .iter()
        .find(|condition| text(condition, "/type") == kind);
    found.map(Condition)
}

fn number(value: &Value, path: &str) -> Option<i64> {
    field::at(value, path).and_then(Value::as_i64)
}

fn status(object: &Value, field: &str) -> i64 {
    number(object, &format!("/status/{field}")).unwrap_or(0)
}

/// Returns `Health::Waiting` if fewer than all replicas have reached a stage.
fn shortfall(reached: i64, desired: i64, stage: &str) -> Option<Health> {
    (reached < desired)
        .then(|| Health::Waiting(format!("{reached} of {desired} replicas are {stage}")))
}

fn surplus(replicas: i64, desired: i64, description: &str) -> Option<Health> {
    let surplus = replicas - desired;
    (surplus > 0).then(|| {
        Health::Waiting(format!(
            "{surplus} {description} replicas are still running"
        ))
    })
}

fn by_condition(object: &Value, kind: &str) -> Health {
    match condition(object, kind) {
        Some(condition) if condition.has_status("True") => Health::Ready,
        Some(condition) => Health::Waiting(condition.message()),
        None => Health::Waiting(format!("it has no {kind} condition yet")),
    }
}

fn by_ready_condition(object: &Value, is_status_older: bool) -> Health {
    let has_observed = field::at(object, "/status/observedGeneration").is_some();
    let Some(ready) = condition(object, "Ready") else {
        return Health::Ready;
    };
    let generations =
        number(ready.0, "/observedGeneration").zip(number(object, "/metadata/generation"));
    match generations {
        _ if !ready.has_status("True") => Health::Waiting(ready.message()),
        _ if has_observed => Health::Ready,
        Some((observed, newest)) if observed < newest => Health::Waiting(format!(
            "its Ready condition describes generation {observed}; the newest is {newest}"
        )),
        None if is_status_older => Health::Waiting(STATUS_IS_OLDER.to_owned()),
        _ => Health::Ready,
    }
}

fn pod(object: &Value) -> Health {
    match text(object, "/status/phase") {
        "Succeeded" => Health::Ready,
        "Failed" => Health::Failed(match text(object, "/status/reason") {
            "" => "the Pod failed".to_owned(),
            reason => format!("the Pod failed: {reason}"),
        }),
        "Running" => match (condition(object, "Ready"), crash_loop(object)) {
            (Some(ready), _) if ready.has_status("True") => Health::Ready,
            (_, Some(container)) => {
                Health::Failed(format!("the container {container} crashes repeatedly"))
            }
            (Some(ready), None) => Health::Waiting(ready.message()),
            (None, None) => Health::Waiting("the Pod is running and not ready".to_owned()),
        },
        _ => match condition(object, "PodScheduled")
            .filter(|condition| condition.has_status("False"))
        {
            Some(unscheduled) => Health::Waiting(unscheduled.message()),
            None => Health::Waiting("the Pod has not started".to_owned()),
        },
    }
}

fn crash_loop(object: &Value) -> Option<&str> {
    let containers = field::at(object, "/status/containerStatuses")?.as_array()?;
    let is_crashing =
        |container: &&Value| text(container, "/state/waiting/reason") == "CrashLoopBackOff";
    let container = containers.iter().find(is_crashing)?;
    Some(text(container, "/name"))
}

fn volume_claim(object: &Value) -> Health {
    match text(object, "/status/phase") {
        "Bound" => Health::Ready,
        "Lost" => Health::Failed("the volume of the claim is lost".to_owned()),
        _ => Health::Waiting("the claim is not bound".to_owned()),
    }
}

fn service(object: &Value) -> Health {
    let is_load_balancer = text(object, "/spec/type") == "LoadBalancer";
    if is_load_balancer && text(object, "/spec/clusterIP").is_empty() {
        return Health::Waiting("the Service has no cluster IP".to_owned());
    }
    Health::Ready
}

fn replica_set(object: &Value) -> Health {
    let desired = number(object, "/spec/replicas").unwrap_or(1);
    let failure =
        condition(object, "ReplicaFailure").filter(|condition| condition.has_status("True"));
    if let Some(failure) = failure {
        return Health::Waiting(failure.message());
    }
    (shortfall(status(object, "fullyLabeledReplicas"), desired, "labeled"))
        .or_else(|| shortfall(status(object, "availableReplicas"), desired, "available"))
        .or_else(|| shortfall(status(object, "readyReplicas"), desired, "ready"))
        .or_else(|| surplus(status(object, "replicas"), desired, "surplus"))
        .unwrap_or(Health::Ready)
}

fn deployment(object: &Value) -> Health {
    let is_paused = field::at(object, "/spec/paused") == Some(&Value::Bool(true));
    let desired = number(object, "/spec/replicas").unwrap_or(1);
    if is_paused && matches!(by_condition(object, "Available"), Health::Ready) {
        // A strategy that allows all replicas to be unavailable makes a Deployment available without any.
        let ready = status(object, "readyReplicas");
        return (shortfall(ready, desired, "ready").filter(|_| ready == 0))
            .unwrap_or(Health::Ready);
    }
    let progressing = condition(object, "Progressing");
    if let Some(progressing) = &progressing
        && progressing.reason() == "ProgressDeadlineExceeded"
    {
        return Health::Failed(progressing.message());
    }
    let replicas = status(object, "replicas");
    let updated = status(object, "updatedReplicas");
    (shortfall(replicas, desired, "created"))
        .or_else(|| shortfall(updated, desired, "updated"))
        .or_else(|| surplus(replicas, updated, "outdated"))
        .or_else(|| shortfall(status(object, "availableReplicas"), updated, "available"))
        .or_else(|| shortfall(status(object, "readyReplicas"), desired, "ready"))
        .or_else(|| {
            // The `Progressing` condition exists only if the Deployment has a progress deadline.
            let is_rolling_out = progressing
                .as_ref()
                .is_some_and(|progressing| progressing.reason() != "NewReplicaSetAvailable");
            is_rolling_out
                .then(|| Health::Waiting("the new ReplicaSet is not available".to_owned()))
        })
        .unwrap_or_else(|| by_condition(object, "Available"))
}

fn updates_on_delete(object: &Value) -> bool {
    text(object, "/spec/updateStrategy/type") == "OnDelete"
}

fn stateful_set(object: &Value) -> Health {
    let desired = number(object, "/spec/replicas").unwrap_or(1);
    let replicas = status(object, "replicas");
    let partition = number(object, "/spec/updateStrategy/rollingUpdate/partition").unwrap_or(0);
    let updated = status(object, "updatedReplicas");
    let waiting = (shortfall(replicas, desired, "created"))
        .or_else(|| shortfall(status(object, "readyReplicas"), desired, "ready"))
        .or_else(|| surplus(replicas, desired, "surplus"));
    if let Some(waiting) = waiting {
        return waiting;
    }
    if updates_on_delete(object) {
        return Health::Ready;
    }
    if partition > 0 {
        let to_update = (desired - partition).max(0);
        return shortfall(updated, to_update, "updated").unwrap_or(Health::Ready);
    }
    if text(object, "/status/currentRevision") != text(object, "/status/updateRevision") {
        return shortfall(updated, desired, "updated")
            .unwrap_or_else(|| Health::Waiting("the update is not complete".to_owned()));
    }
    // A recreated StatefulSet has only one revision, although its Pods have an older one.
    shortfall(updated, desired, "updated")
        .filter(|_| !text(object, "/status/updateRevision").is_empty())
        .unwrap_or(Health::Ready)
}

fn daemon_set(object: &Value) -> Health {
    if number(object, "/status/observedGeneration").is_none() {
        return Health::Waiting("its controller has not seen it".to_owned());
    }
    let desired = status(object, "desiredNumberScheduled");
    (shortfall(
        status(object, "currentNumberScheduled"),
        desired,
        "scheduled",
    ))
    .or_else(|| {
        shortfall(status(object, "updatedNumberScheduled"), desired, "updated")
            .filter(|_| !updates_on_delete(object))
    })
    .or_else(|| shortfall(status(object, "numberAvailable"), desired, "available"))
    .or_else(|| shortfall(status(object, "numberReady"), desired, "ready"))
    .unwrap_or(Health::Ready)
}

fn job(object: &Value) -> Health {
    let is_true = |kind| condition(object, kind).filter(|condition| condition.has_status("True"));
    match (is_true("Complete"), is_true("Failed")) {
        (Some(_), _) => Health::Ready,
        (None, Some(failed)) => Health::Failed(failed.message()),
        (None, None) if is_true("Suspended").is_some() => {
            Health::Waiting("the Job is suspended".to_owned())
        }
        (None, None) => {
            let desired = number(object, "/spec/completions").unwrap_or(1);
            let reached = status(object, "succeeded");
            Health::Waiting(format!("{reached} of {desired} Pods have succeeded"))
        }
    }
}

fn definition(object: &Value) -> Health {
    let is_false = |kind| condition(object, kind).filter(|condition| condition.has_status("False"));
    match (is_false("NamesAccepted"), is_false("Established")) {
        (Some(refused), _) => Health::Failed(refused.message()),
        // `NotAccepted` lasts for a moment after the API server has accepted the names.
        (None, Some(refused)) if !["Installing", "NotAccepted"].contains(&refused.reason()) => {
            Health::Failed(refused.message())
        }
        (None, _) => by_condition(object, "Established"),
    }
}

#[cfg(test)]
mod tests;
