//! Functions that check one object of a built-in kind.

use serde::Deserialize;
use serde_json::Value;

use super::object::condition_of;
use super::{Finding, State};
use crate::field_path::{integer, items, text};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum WorkloadFunction {
    DeploymentAvailable {},
    DeploymentReady {},
    StatefulSetReady {},
    DaemonSetReady {},
    PodReady {},
    PodComplete {},
    NoRestarts {},
    JobComplete {},
    ServiceReady {},
    #[serde(rename = "PVCBound")]
    ClaimBound {},
}

impl WorkloadFunction {
    /// Returns the kind that the function checks.
    pub(super) const fn kind(&self) -> &'static str {
        match self {
            Self::DeploymentAvailable {} | Self::DeploymentReady {} => "Deployment",
            Self::StatefulSetReady {} => "StatefulSet",
            Self::DaemonSetReady {} => "DaemonSet",
            Self::PodReady {} | Self::PodComplete {} | Self::NoRestarts {} => "Pod",
            Self::JobComplete {} => "Job",
            Self::ServiceReady {} => "Service",
            Self::ClaimBound {} => "PersistentVolumeClaim",
        }
    }

    pub(super) fn evaluate(&self, object: &Value) -> Finding {
        let count = |field: &str| object["status"][field].as_i64().unwrap_or(0);
        let replicas = integer(object, "/spec/replicas").unwrap_or(1);
        let phase = text(object, "/status/phase");
        let in_phase =
            |state| Finding::new(state, format!("the phase is {phase:?}")).with_actual(phase);
        match self {
            Self::DeploymentAvailable {} => {
                let available = count("availableReplicas").min(count("readyReplicas"));
                // A Deployment without replicas serves nothing.
                let desired = replicas.max(1);
                let message = format!("{available} of {desired} replicas are available");
                Finding::of(available >= desired, message).with_actual(available)
            }
            Self::DeploymentReady {} => {
                let fields = ["replicas", "updatedReplicas", "availableReplicas"];
                check_rollout(object, replicas, &fields)
            }
            Self::StatefulSetReady {} => {
                let partition = integer(object, "/spec/updateStrategy/rollingUpdate/partition");
                match partition.unwrap_or(0) {
                    0 => check_rollout(object, replicas, &["readyReplicas", "updatedReplicas"]),
                    partition => check_partitioned_rollout(object, replicas, partition),
                }
            }
            Self::DaemonSetReady {} => {
                let fields = ["numberReady", "updatedNumberScheduled"];
                check_rollout(object, count("desiredNumberScheduled"), &fields)
            }
            Self::PodReady {} if matches!(phase, "Succeeded" | "Failed") => {
                in_phase(State::Impossible)
            }
            Self::PodReady {} if is_ready_pod(object) => in_phase(State::Passed),
            Self::PodReady {} => {
                Finding::of(false, format!("it is not ready; its phase is {phase:?}"))
            }
            Self::PodComplete {} => in_phase(match phase {
                "Succeeded" => State::Passed,
                "Failed" => State::Impossible,
                _ => State::Unmet,
            }),
            Self::NoRestarts {} => restarts(object),
            Self::JobComplete {} => check_job(object),
            Self::ServiceReady {} => {
                let has = |field| !text(object, field).is_empty();
                match has("/spec/clusterIP") || has("/spec/externalName") {
                    true => Finding::of(true, "it has an address"),
                    false => Finding::of(false, "it has no address"),
                }
            }
            Self::ClaimBound {} if phase == "Bound" => in_phase(State::Passed),
            Self::ClaimBound {} => in_phase(State::Unmet),
        }
    }
}

fn is_true(object: &Value, kind: &str) -> bool {
    condition_of(object, kind).is_some_and(|condition| condition["status"] == "True")
}

pub(super) fn is_ready_pod(object: &Value) -> bool {
    object["kind"] == "Pod"
        && object["metadata"]["deletionTimestamp"].is_null()
        && is_true(object, "Ready")
}

/// Passes if the controller has seen this generation, and each counter of the status equals `desired`.
fn check_rollout(object: &Value, desired: i64, fields: &[&str]) -> Finding {
    if integer(object, "/status/observedGeneration") < integer(object, "/metadata/generation") {
        return Finding::of(false, "its controller has not seen this generation");
    }
    let count = |field: &str| object["status"][field].as_i64().unwrap_or(0);
    let counts = fields
        .iter()
        .map(|field| format!("{field}={}", count(field)));
    let actual = Vec::from_iter(counts).join(" ");
    let progress = condition_of(object, "Progressing");
    let state = match progress.map(|condition| text(condition, "/reason")) {
        _ if fields.iter().all(|field| count(field) == desired) => State::Passed,
        Some("ProgressDeadlineExceeded") => State::Impossible,
        _ => State::Unmet,
    };
    Finding::new(state, format!("{actual}, expected {desired}")).with_actual(actual)
}

/// Passes if all replicas are ready, and at least `replicas - partition` of them are updated, as in `kubectl rollout status`.
fn check_partitioned_rollout(object: &Value, replicas: i64, partition: i64) -> Finding {
    let readiness = check_rollout(object, replicas, &["readyReplicas"]);
    let updated = integer(object, "/status/updatedReplicas").unwrap_or(0);
    let desired = replicas.saturating_sub(partition);
    if readiness.state != State::Passed || updated >= desired {
        return readiness;
    }
    let actual = format!("updatedReplicas={updated}");
    Finding::of(false, format!("{actual}, expected at least {desired}")).with_actual(actual)
}

fn restarts(pod: &Value) -> Finding {
    let containers = items(pod, "/status/containerStatuses");
    let counts = containers
        .iter()
        .filter_map(|c| integer(c, "/restartCount"));
    let restarts: i64 = counts.sum();
    let state = match restarts {
        _ if containers.is_empty() => return Finding::of(false, "no container has started"),
        0 => State::Passed,
        _ => State::Impossible,
    };
    Finding::new(state, format!("its containers restarted {restarts} times")).with_actual(restarts)
}

fn check_job(job: &Value) -> Finding {
    if let Some(failed) = condition_of(job, "Failed").filter(|_| is_true(job, "Failed")) {
        let message = format!("it has failed: {}", text(failed, "/reason"));
        return Finding::new(State::Impossible, message);
    }
    let succeeded = integer(job, "/status/succeeded").unwrap_or(0);
    let desired = integer(job, "/spec/completions").unwrap_or(1);
    let message = format!("{succeeded} of {desired} Pods have succeeded");
    Finding::of(succeeded >= desired || is_true(job, "Complete"), message).with_actual(succeeded)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_available_deployment_needs_pods() {
        let passes = |function: WorkloadFunction, object: Value| {
            function.evaluate(&object).state == State::Passed
        };
        for (replicas, available, expected) in
            [(3, 1, false), (3, 3, true), (3, 4, true), (0, 0, false)]
        {
            let object = json!({"spec": {"replicas": replicas}, "status": {"availableReplicas": available, "readyReplicas": available}});
            assert_eq!(
                passes(WorkloadFunction::DeploymentAvailable {}, object),
                expected
            );
        }
        assert!(passes(
            WorkloadFunction::DaemonSetReady {},
            json!({"status": {"desiredNumberScheduled": 0}})
        ));
        let headless = json!({"spec": {"clusterIP": "None"}});
        assert!(passes(WorkloadFunction::ServiceReady {}, headless));
    }

    #[test]
    fn a_partitioned_stateful_set_waits_for_its_updated_replicas() {
        let state = |partition: i64, ready: i64, updated: i64| {
            let object = json!({
                "spec": {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": partition}}},
                "status": {"readyReplicas": ready, "updatedReplicas": updated},
            });
            let function = WorkloadFunction::StatefulSetReady {};
            function.evaluate(&object).state
        };
        assert_eq!(state(1, 3, 1), State::Unmet);
        assert_eq!(state(1, 2, 2), State::Unmet);
        assert_eq!(state(1, 3, 2), State::Passed);
        assert_eq!(state(1, 3, 3), State::Passed);
        assert_eq!(state(5, 3, 0), State::Passed);
    }
}
