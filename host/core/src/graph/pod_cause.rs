//! Says why the Pods of a workload are not ready. No text comes from a container, so none can hold its log.

use serde_json::Value;

use super::health;
use crate::field::{self, text};

/// The reasons of a waiting container whose message comes from the kubelet's view of the Pod's spec.
const EXPLAINED: [&str; 1] = ["CreateContainerConfigError"];
/// The reasons of a container that starts normally.
const STARTING: [&str; 3] = ["", "ContainerCreating", "PodInitializing"];

fn items<'a>(value: &'a Value, pointer: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    field::at(value, pointer)
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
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

/// Returns the cause of the first Pod that has one.
#[must_use]
pub fn of_pods(pods: &[Value]) -> Option<String> {
    let troubled = pods.iter().filter(|pod| {
        field::at(pod, "/metadata/deletionTimestamp").is_none()
            && condition(pod, "Ready", "True").is_none()
    });
    troubled
        .filter_map(|pod| Some((text(pod, "/metadata/name"), of_pod(pod)?)))
        .min()
        .map(|(name, (reason, detail))| format!("{reason}: the Pod {name} {detail}"))
}

fn of_pod(pod: &Value) -> Option<(&str, String)> {
    if let Some(unscheduled) = condition(pod, "PodScheduled", "False") {
        return Some((
            text(unscheduled, "/reason"),
            format!("has no node: {}", text(unscheduled, "/message")),
        ));
    }
    items(pod, "/status/initContainerStatuses")
        .chain(items(pod, "/status/containerStatuses"))
        .find_map(of_container)
}

/// Gives the states between which a failing container alternates one description.
fn of_container(container: &Value) -> Option<(&str, String)> {
    let (name, waiting) = (
        text(container, "/name"),
        text(container, "/state/waiting/reason"),
    );
    let exit = |state: &str| {
        let ended = field::at(container, state)?;
        let code = ended.get("exitCode")?.as_i64()?;
        let killed = if text(ended, "/reason") == "OOMKilled" {
            " (OOMKilled)"
        } else {
            ""
        };
        Some((
            code,
            format!("has the container {name}, which exits with code {code}{killed}"),
        ))
    };
    let has_restarted = container.get("restartCount").and_then(Value::as_i64) > Some(0);
    let is_ready = container.get("ready") == Some(&Value::Bool(true));
    match (waiting, exit("/state/terminated")) {
        ("ErrImagePull" | "ImagePullBackOff", _) => Some((
            "ImagePullBackOff",
            format!("cannot pull the image {}", text(container, "/image")),
        )),
        ("CrashLoopBackOff", _) => Some((
            waiting,
            exit("/lastState/terminated").map_or_else(
                || format!("restarts the container {name}"),
                |(_, detail)| detail,
            ),
        )),
        _ if EXPLAINED.contains(&waiting) => Some((
            waiting,
            format!(
                "cannot start the container {name}: {}",
                text(container, "/state/waiting/message")
            ),
        )),
        _ if !STARTING.contains(&waiting) => {
            Some((waiting, format!("cannot start the container {name}")))
        }
        (_, Some((0, _))) => None,
        (_, Some((_, detail))) => Some((
            if has_restarted {
                "CrashLoopBackOff"
            } else {
                "Error"
            },
            detail,
        )),
        (_, None) if is_ready || !has_restarted => None,
        (_, None) => exit("/lastState/terminated")
            .filter(|(code, _)| *code != 0)
            .map(|(_, detail)| ("CrashLoopBackOff", detail)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_state_of_a_container_has_its_cause_and_no_log() {
        let ended = json!({"terminated": {"exitCode": 3, "reason": "Error", "message": "LOG"}});
        let crash =
            Some("CrashLoopBackOff: the Pod p has the container app, which exits with code 3");
        let waiting = |reason: &str| json!({"waiting": {"reason": reason, "message": "LOG"}});
        for (state, restarts, expected) in [
            (
                waiting("ErrImagePull"),
                0,
                Some("ImagePullBackOff: the Pod p cannot pull the image nginx:typo"),
            ),
            (waiting("CrashLoopBackOff"), 2, crash),
            (ended.clone(), 2, crash),
            (json!({"running": {}}), 2, crash),
            (
                ended.clone(),
                0,
                Some("Error: the Pod p has the container app, which exits with code 3"),
            ),
            (
                waiting("RunContainerError"),
                0,
                Some("RunContainerError: the Pod p cannot start the container app"),
            ),
            (waiting("ContainerCreating"), 0, None),
            (json!({"running": {}}), 0, None),
            (json!({"terminated": {"exitCode": 0}}), 1, None),
        ] {
            let container = json!({"name": "app", "image": "nginx:typo", "state": state, "lastState": ended, "restartCount": restarts});
            for list in ["initContainerStatuses", "containerStatuses"] {
                let pod = json!({"metadata": {"name": "p"}, "status": {list: [container]}});
                assert_eq!(of_pods(&[pod]).as_deref(), expected, "{state}");
            }
        }
    }

    #[test]
    fn a_pod_that_is_leaving_is_no_cause() {
        let status = json!({"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/3 nodes"}]});
        let pods = [
            json!({"name": "a", "deletionTimestamp": "x"}),
            json!({"name": "b"}),
        ]
        .map(|metadata| json!({"metadata": metadata, "status": status}));
        assert_eq!(
            of_pods(&pods).unwrap(),
            "Unschedulable: the Pod b has no node: 0/3 nodes"
        );
    }
}
