use expect_test::{Expect, expect};
use serde_json::json;

use super::*;

fn describe(health: &Health) -> String {
    match health {
        Health::Ready => "ready".to_owned(),
        Health::Waiting(reason) => format!("waiting: {reason}"),
        Health::Failed(reason) => format!("failed: {reason}"),
    }
}

/// Checks the health of one object with several specs and statuses, one line each.
#[expect(
    clippy::needless_pass_by_value,
    reason = "callers pass `json!` and `expect!` values"
)]
#[track_caller]
fn check(api_version: &str, kind: &str, variants: Value, expected: Expect) {
    let lines: Vec<String> = variants
        .as_array()
        .unwrap()
        .iter()
        .map(|variant| {
            let object = json!({
                "apiVersion": api_version, "kind": kind, "metadata": {"name": "a", "generation": 2},
                "spec": variant[0], "status": variant[1],
            });
            describe(&health(&object, false)) + "\n"
        })
        .collect();
    expected.assert_eq(&lines.concat());
}

#[test]
fn an_object_waits_until_its_controller_sees_the_newest_generation() {
    check(
        "apps/v1",
        "Deployment",
        json!([[{"replicas": 0}, {"observedGeneration": 1, "conditions": [{"type": "Available", "status": "True"}]}]]),
        expect![[r#"
            waiting: its controller has seen generation 1; the newest is 2
        "#]],
    );
    let object = json!({"metadata": {"generation": 2}, "status": {"observedGeneration": 1}});
    assert_eq!(observed(&object), health(&object, false));
    let object = json!({"metadata": {"generation": 2}, "status": {"observedGeneration": 2}});
    assert_eq!(observed(&object), Health::Ready);
}

#[test]
fn generic_conditions_take_precedence() {
    let stalled = json!({"type": "Stalled", "status": "True", "reason": "NoImage", "message": "the image does not exist"});
    let reconciling = json!({"type": "Reconciling", "status": "True", "reason": "Progressing"});
    check(
        "shop.example/v1",
        "Shop",
        json!([
            [{}, {"conditions": [stalled, reconciling]}],
            [{}, {"conditions": [reconciling]}],
            [{}, {"conditions": [{"type": "Stalled", "status": "False"}]}],
        ]),
        expect![[r#"
            failed: Stalled: NoImage: the image does not exist
            waiting: Reconciling: Progressing
            ready
        "#]],
    );
}

#[test]
fn custom_resource_health_follows_the_ready_condition() {
    let ready = |status: &str| json!({"conditions": [{"type": "Ready", "status": status, "reason": "Syncing"}]});
    check(
        "shop.example/v1",
        "Shop",
        json!([
            [{}, ready("True")],
            [{}, ready("False")],
            [{}, ready("Unknown")],
            [{}, {}],
            [{}, null]
        ]),
        expect![[r#"
            ready
            waiting: Ready: Syncing
            waiting: Ready: Syncing
            ready
            ready
        "#]],
    );
    let object = json!({"apiVersion": "shop.example/v1", "kind": "Shop", "status": ready("True")});
    assert_eq!(
        describe(&health(&object, true)),
        "waiting: its status is older than the last change"
    );
}

#[test]
fn a_paused_deployment_is_ready_when_it_is_available() {
    let variant = |replicas: i64, available: &str| {
        json!([{"replicas": 2, "paused": true}, {
            "observedGeneration": 2, "replicas": replicas, "readyReplicas": replicas, "conditions": [{"type": "Available", "status": available}],
        }])
    };
    check(
        "apps/v1",
        "Deployment",
        json!([variant(0, "False"), variant(0, "True"), variant(2, "True")]),
        expect![[r#"
            waiting: 0 of 2 replicas are created
            waiting: 0 of 2 replicas are ready
            ready
        "#]],
    );
}

#[test]
fn a_deployment_is_ready_when_its_rollout_is_complete() {
    let available = json!({"type": "Available", "status": "True"});
    let complete =
        json!({"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable"});
    let deadline_exceeded = json!({"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded", "message": "timed out"});
    let variant = |replicas: i64,
                   updated: i64,
                   available_replicas: i64,
                   ready: i64,
                   conditions: Value| {
        json!([{"replicas": 2}, {
            "observedGeneration": 2, "replicas": replicas, "updatedReplicas": updated,
            "availableReplicas": available_replicas, "readyReplicas": ready, "conditions": conditions,
        }])
    };
    check(
        "apps/v1",
        "Deployment",
        json!([
            [{}, null],
            variant(1, 1, 0, 0, json!([])),
            variant(3, 1, 2, 2, json!([])),
            variant(3, 2, 2, 2, json!([])),
            variant(2, 2, 1, 1, json!([])),
            variant(2, 2, 2, 1, json!([])),
            variant(
                2,
                2,
                2,
                2,
                json!([{"type": "Progressing", "reason": "ReplicaSetUpdated"}])
            ),
            variant(
                2,
                2,
                2,
                2,
                json!([complete, {"type": "Available", "status": "False", "reason": "MinimumReplicasUnavailable"}])
            ),
            variant(2, 2, 2, 2, json!([complete, available])),
            variant(2, 2, 2, 2, json!([available])),
            variant(1, 1, 0, 0, json!([deadline_exceeded])),
        ]),
        expect![[r#"
            waiting: 0 of 1 replicas are created
            waiting: 1 of 2 replicas are created
            waiting: 1 of 2 replicas are updated
            waiting: 1 outdated replicas are still running
            waiting: 1 of 2 replicas are available
            waiting: 1 of 2 replicas are ready
            waiting: the new ReplicaSet is not available
            waiting: Available: MinimumReplicasUnavailable
            ready
            ready
            failed: Progressing: ProgressDeadlineExceeded: timed out
        "#]],
    );
}

#[test]
fn stateful_set_health_follows_the_update_strategy() {
    let variant = |spec: Value, replicas: i64, ready: i64, updated: i64, revision: &str| {
        json!([spec, {
            "replicas": replicas, "readyReplicas": ready, "updatedReplicas": updated,
            "currentRevision": "new", "updateRevision": revision,
        }])
    };
    let partition = json!({"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 1}}});
    check(
        "apps/v1",
        "StatefulSet",
        json!([
            [{"updateStrategy": {"type": "OnDelete"}}, null],
            variant(json!({"replicas": 3}), 1, 1, 1, "new"),
            variant(json!({"replicas": 3}), 3, 2, 3, "new"),
            variant(json!({"replicas": 3}), 4, 4, 3, "new"),
            variant(json!({"replicas": 3}), 3, 3, 1, "newer"),
            variant(json!({"replicas": 3}), 3, 3, 3, "newer"),
            variant(json!({"replicas": 3}), 3, 3, 3, "new"),
            variant(partition.clone(), 3, 3, 1, "newer"),
            variant(partition, 3, 3, 2, "newer"),
            variant(json!({"replicas": 3}), 3, 3, 0, "new"),
        ]),
        expect![[r#"
            waiting: 0 of 1 replicas are created
            waiting: 1 of 3 replicas are created
            waiting: 2 of 3 replicas are ready
            waiting: 1 surplus replicas are still running
            waiting: 1 of 3 replicas are updated
            waiting: the update is not complete
            ready
            waiting: 1 of 2 replicas are updated
            ready
            waiting: 0 of 3 replicas are updated
        "#]],
    );
}

#[test]
fn daemon_sets_and_replica_sets_wait_for_all_replicas() {
    let variant = |current: i64, updated: i64, available: i64, ready: i64| {
        json!([{}, {
            "observedGeneration": 2, "desiredNumberScheduled": 3, "currentNumberScheduled": current,
            "updatedNumberScheduled": updated, "numberAvailable": available, "numberReady": ready,
        }])
    };
    check(
        "apps/v1",
        "DaemonSet",
        json!([
            [{}, {}],
            variant(2, 0, 0, 0),
            variant(3, 2, 2, 2),
            variant(3, 3, 1, 1),
            variant(3, 3, 3, 2),
            variant(3, 3, 3, 3)
        ]),
        expect![[r#"
            waiting: its controller has not seen it
            waiting: 2 of 3 replicas are scheduled
            waiting: 2 of 3 replicas are updated
            waiting: 1 of 3 replicas are available
            waiting: 2 of 3 replicas are ready
            ready
        "#]],
    );
    check(
        "apps/v1",
        "ReplicaSet",
        json!([
            [{}, {}],
            [{"replicas": 1}, {"conditions": [{"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate", "message": "quota"}]}],
            [{}, {"replicas": 1, "fullyLabeledReplicas": 1, "availableReplicas": 1, "readyReplicas": 1}],
            [{"replicas": 0}, {"replicas": 1}],
        ]),
        expect![[r#"
            waiting: 0 of 1 replicas are labeled
            waiting: ReplicaFailure: FailedCreate: quota
            ready
            waiting: 1 surplus replicas are still running
        "#]],
    );
}

#[test]
fn jobs_are_ready_when_they_are_complete() {
    let condition = |kind: &str| json!({"conditions": [{"type": kind, "status": "True", "reason": "BackoffLimitExceeded"}]});
    check(
        "batch/v1",
        "Job",
        json!([
            [{}, {}],
            [{"completions": 3}, {"startTime": "2026-01-01T00:00:00Z", "succeeded": 1}],
            [{}, condition("Complete")],
            [{}, condition("Failed")],
        ]),
        expect![[r#"
            waiting: 0 of 1 Pods have succeeded
            waiting: 1 of 3 Pods have succeeded
            ready
            failed: Failed: BackoffLimitExceeded
        "#]],
    );
}

#[test]
fn pod_health_follows_phase_and_conditions() {
    let ready =
        |status: &str| json!([{"type": "Ready", "status": status, "reason": "ContainersNotReady"}]);
    let unscheduled = json!([{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/3 nodes are available"}]);
    let crashing = json!([{"name": "web", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]);
    check(
        "v1",
        "Pod",
        json!([
            [{}, {}],
            [{}, {"phase": "Pending", "conditions": unscheduled}],
            [{}, {"phase": "Running", "conditions": ready("False")}],
            [{}, {"phase": "Running", "conditions": ready("False"), "containerStatuses": crashing}],
            [{}, {"phase": "Running", "conditions": ready("True")}],
            [{}, {"phase": "Succeeded"}],
            [{}, {"phase": "Failed", "reason": "Evicted"}],
        ]),
        expect![[r#"
            waiting: the Pod has not started
            waiting: PodScheduled: Unschedulable: 0/3 nodes are available
            waiting: Ready: ContainersNotReady
            failed: the container web crashes repeatedly
            ready
            ready
            failed: the Pod failed: Evicted
        "#]],
    );
}

#[test]
fn claims_need_a_volume_and_load_balancers_need_a_cluster_ip() {
    check(
        "v1",
        "PersistentVolumeClaim",
        json!([[{}, {"phase": "Pending"}], [{}, {"phase": "Bound"}], [{}, {"phase": "Lost"}]]),
        expect![[r#"
            waiting: the claim is not bound
            ready
            failed: the volume of the claim is lost
        "#]],
    );
    check(
        "v1",
        "Service",
        json!([
            [{"type": "ClusterIP"}, {}],
            [{"type": "LoadBalancer"}, {}],
            [{"type": "LoadBalancer", "clusterIP": "10.0.0.1"}, {}],
        ]),
        expect![[r#"
            ready
            waiting: the Service has no cluster IP
            ready
        "#]],
    );
    check(
        "v1",
        "ConfigMap",
        json!([[null, null]]),
        expect![[r#"
        ready
    "#]],
    );
}

#[test]
fn definitions_must_be_established_and_api_services_available() {
    let names = |status: &str| json!({"type": "NamesAccepted", "status": status, "reason": "PluralConflict", "message": "\"shops\" is already in use"});
    let established = |status: &str, reason: &str| json!({"type": "Established", "status": status, "reason": reason});
    check(
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        json!([
            [{}, {}],
            [{}, {"conditions": [names("True"), established("False", "Installing")]}],
            [{}, {"conditions": [names("True"), established("True", "InitialNamesAccepted")]}],
            [{}, {"conditions": [names("False"), established("False", "NotAccepted")]}],
            [{}, {"conditions": [names("True"), established("False", "NotAccepted")]}],
            [{}, {"conditions": [names("True"), established("False", "Broken")]}],
        ]),
        expect![[r#"
            waiting: it has no Established condition yet
            waiting: Established: Installing
            ready
            failed: NamesAccepted: PluralConflict: "shops" is already in use
            waiting: Established: NotAccepted
            failed: Established: Broken
        "#]],
    );
    let available = |status: &str| json!({"conditions": [{"type": "Available", "status": status, "reason": "MissingEndpoints"}]});
    check(
        "apiregistration.k8s.io/v1",
        "APIService",
        json!([[{}, {}], [{}, available("False")], [{}, available("True")]]),
        expect![[r#"
            waiting: it has no Available condition yet
            waiting: Available: MissingEndpoints
            ready
        "#]],
    );
}

#[test]
fn malformed_objects_do_not_cause_a_panic() {
    for object in [
        json!(null),
        json!([]),
        json!({"status": "text", "kind": 1, "metadata": []}),
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "status": {"conditions": {}, "replicas": "many"}, "spec": {"replicas": -1}}),
    ] {
        let _ = health(&object, true);
        let _ = observed(&object);
    }
}
