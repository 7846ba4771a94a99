//! Tests of the causes. `pods::causes` has the same faults in real containers.

use expect_test::expect;
use serde_json::json;

use super::*;

fn cause(workload: &Value, pods: &[Value]) -> Option<String> {
    let now = "2026-01-01T01:00:00Z".parse().unwrap();
    let suspects = Vec::from_iter(pods.iter().filter(|pod| is_suspect(workload, pod)).cloned());
    Some(match of_pods(workload, &suspects, now)? {
        Finding::Cause(cause) => cause,
        Finding::Unprepared(pod) => format!("the Events of {}", text(pod, "/metadata/name")),
    })
}

/// Returns a Pod that cannot pull the image of this revision.
fn broken(name: &str, revision: &str, created: &str) -> Value {
    json!({
        "metadata": {"namespace": "shop", "name": name, "creationTimestamp": created, "labels": {"controller-revision-hash": revision}},
        "status": {"containerStatuses": [{"name": "app", "image": revision, "state": {"waiting": {"reason": "ErrImagePull"}}}]},
    })
}

#[test]
fn each_state_of_a_container_has_its_cause_and_no_log() {
    let ended = json!({"terminated": {"exitCode": 3, "reason": "Error", "message": "LOG"}});
    let crash = Some("CrashLoopBackOff: the Pod p has the container app, which exits with code 3");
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
            Some("StartError: the Pod p cannot start the container app"),
        ),
        (waiting("ContainerCreating"), 0, None),
        (json!({"terminated": {"exitCode": 0}}), 1, None),
    ] {
        let container = json!({"name": "app", "image": "nginx:typo", "state": state, "lastState": ended, "restartCount": restarts});
        for list in ["initContainerStatuses", "containerStatuses"] {
            let pod = json!({"metadata": {"name": "p"}, "status": {list: [container]}});
            assert_eq!(cause(&Value::Null, &[pod]).as_deref(), expected, "{state}");
        }
    }
}

#[test]
fn a_missing_program_has_one_cause_in_all_its_states() {
    let message = r#"unable to start container process: exec: "VALUE": executable file not found in $PATH: unknown"#;
    let ended =
        json!({"terminated": {"exitCode": 128, "reason": "StartError", "message": message}});
    let waiting = |reason: &str| json!({"waiting": {"reason": reason, "message": message}});
    for state in [
        ended.clone(),
        waiting("RunContainerError"),
        waiting("CrashLoopBackOff"),
    ] {
        let status =
            json!({"containerStatuses": [{"name": "app", "state": state, "lastState": ended}]});
        let pod = json!({"metadata": {"name": "p"}, "spec": {"containers": [{"name": "app", "command": ["$(NAME)"]}]}, "status": status});
        expect!["StartError: the Pod p cannot start the container app: its image lacks the program $(NAME)"]
            .assert_eq(&cause(&Value::Null, &[pod]).unwrap());
    }
}

#[test]
fn a_running_container_names_what_it_waits_for() {
    let lines = [
        ("containers", json!({}), false),
        (
            "containers",
            json!({"readinessProbe": {}, "startupProbe": {}}),
            false,
        ),
        (
            "containers",
            json!({"readinessProbe": {}, "startupProbe": {}}),
            true,
        ),
        ("initContainers", json!({}), true),
        ("initContainers", json!({"restartPolicy": "Always"}), true),
        (
            "initContainers",
            json!({"restartPolicy": "Always", "readinessProbe": {}}),
            true,
        ),
    ]
    .map(|(list, mut spec, started)| {
        spec["name"] = json!("app");
        let statuses = list.replace("ontainers", "ontainerStatuses");
        let status =
            json!({statuses: [{"name": "app", "state": {"running": {}}, "started": started}]});
        let pod = json!({"metadata": {"name": "p"}, "spec": {list: [spec]}, "status": status});
        cause(&Value::Null, &[pod]).unwrap_or("-".into())
    });
    expect![[r#"
        -
        Unhealthy: the Pod p has the container app, which has not passed its startup probe
        Unhealthy: the Pod p has the container app, which has not passed its readiness probe
        PodInitializing: the Pod p waits for its init container app to finish
        -
        Unhealthy: the Pod p has the container app, which has not passed its readiness probe"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
fn an_old_crash_and_the_value_of_a_variable_are_in_no_cause() {
    let lines = [
        json!({"running": {"startedAt": "2026-01-01T00:59:30Z"}}),
        json!({"running": {"startedAt": "2026-01-01T00:58:00Z"}}),
        json!({"waiting": {"reason": "CreateContainerConfigError", "message": "error SubPath `/VALUE` must not be an absolute path"}}),
    ]
    .map(|state| {
        let status = json!({"name": "app", "state": state, "restartCount": 1, "lastState": {"terminated": {"exitCode": 7}}});
        let spec = json!({"containers": [{"name": "app", "readinessProbe": {}}]});
        cause(&Value::Null, &[json!({"metadata": {"name": "p"}, "spec": spec, "status": {"containerStatuses": [status]}})]).unwrap()
    });
    expect![[r#"
        CrashLoopBackOff: the Pod p has the container app, which exits with code 7
        Unhealthy: the Pod p has the container app, which has not passed its readiness probe
        CreateContainerConfigError: the Pod p cannot start the container app: a subPath of its volumes is invalid"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
fn only_the_latest_event_explains_a_pod_without_containers() {
    let waiting = json!([{"name": "app", "state": {"waiting": {"reason": "ContainerCreating"}}}]);
    let pod = json!({"metadata": {"name": "p"}, "spec": {"nodeName": "n"}, "status": {"containerStatuses": waiting}});
    assert_eq!(
        cause(&Value::Null, std::slice::from_ref(&pod)).unwrap(),
        "the Events of p"
    );
    let events = [
        ("Scheduled", Value::Null),
        ("FailedMount", json!("1")),
        ("Pulling", json!("2")),
    ]
    .map(
        |(reason, time)| json!({"reason": reason, "message": "no settings", "lastTimestamp": time}),
    );
    let explained = |count: usize| of_pod_events(&Value::Null, &pod, &events[..count]);
    assert_eq!(
        explained(2).unwrap(),
        "FailedMount: the Pod p cannot start: no settings"
    );
    assert_eq!((explained(1), explained(3)), (None, None));
}

#[test]
fn an_old_pod_that_blocks_a_corrected_workload_has_a_remedy() {
    let set = |partition: i64| json!({"kind": "StatefulSet", "spec": {"updateStrategy": {"rollingUpdate": {"partition": partition}}}, "status": {"updateRevision": "new"}});
    let deployment = |paused: bool| json!({"kind": "Deployment", "spec": {"paused": paused}});
    let pods = [broken("db-0", "old", "1"), broken("db-1", "new", "2")];
    let lines = [
        (set(0), 1),
        (set(1), 1),
        (set(0), 2),
        (deployment(true), 1),
        (deployment(false), 2),
    ]
    .map(|(workload, count)| cause(&workload, &pods[..count]).unwrap());
    expect![[r#"
        ImagePullBackOff: the Pod db-0 cannot pull the image old; it has an older template, and blocks the update: if it does not recover, run `kubectl delete pod --namespace shop db-0`
        ImagePullBackOff: the Pod db-0 cannot pull the image old; it has an older template, and blocks the update: if it does not recover, lower the partition, and run `kubectl delete pod --namespace shop db-0`
        ImagePullBackOff: the Pod db-1 cannot pull the image new
        ImagePullBackOff: the Pod db-0 cannot pull the image old; it has an older template, and blocks the update: if it does not recover, resume the Deployment
        ImagePullBackOff: the Pod db-1 cannot pull the image new"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
fn a_pod_that_has_ended_or_is_leaving_is_a_cause_only_if_its_workload_waits_for_it() {
    let mut ended = broken("p", "old", "1");
    ended["status"]["phase"] = json!("Failed");
    let leaving = |deadline: &str| {
        let mut pod = broken("p", "old", "1");
        pod["metadata"]["deletionTimestamp"] = json!(format!("2026-01-01T{deadline}Z"));
        pod
    };
    for (kind, pod, expected) in [
        ("Job", ended.clone(), Some("ImagePullBackOff")),
        ("Deployment", ended, None),
        ("StatefulSet", leaving("00:59:59"), None),
        ("StatefulSet", leaving("00:50:00"), Some("Terminating")),
        ("Deployment", leaving("00:50:00"), None),
    ] {
        let cause = cause(&json!({"kind": kind}), &[pod]);
        assert_eq!(
            cause.as_deref().and_then(|cause| cause.split(':').next()),
            expected,
            "{kind}"
        );
    }
}

#[test]
fn a_stop_by_the_kubelet_and_a_readiness_gate_have_their_causes() {
    let stopped = |code: i32, check: &str| {
        let status = json!({"name": "app", "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": {"exitCode": code}}});
        json!({"spec": {"containers": [{"name": "app", check: {"postStart": {}}}]}, "status": {"containerStatuses": [status]}})
    };
    let gated = json!({"spec": {"readinessGates": [{"conditionType": "example.com/lb"}]}, "status": {"conditions": [{"type": "ContainersReady", "status": "True"}]}});
    for (pod, end) in [
        (
            stopped(0, "livenessProbe"),
            "liveness or startup probe fails",
        ),
        (stopped(137, "lifecycle"), "its postStart hook fails"),
        (stopped(1, "livenessProbe"), "exits with code 1"),
        (gated, "waits for its readiness gate example.com/lb"),
    ] {
        let cause = cause(&Value::Null, &[pod]).unwrap();
        assert!(cause.ends_with(end), "{cause}");
    }
}
