//! The built-in functions of expectations.

use configurator_cluster::objects::text;
use expect_test::{Expect, expect};
use serde_json::Value;

use crate::testplane::scene::Scene;

/// Evaluates each function on the objects of a manifest, and lists the results after ten seconds.
async fn check(scene: Scene, manifest: &str, functions: &str, expected: Expect) {
    let spec = format!(
        "steps: [{{name: a, resource: {{manifest: {manifest}}}, waitSeconds: 10, expectations: {{timeoutSeconds: 1, anyOf: {functions}}}}}]"
    );
    let status = scene.start(&spec.replace('\n', " ")).await.end().await;
    let results = status["steps"][0]["expectationResults"].as_array();
    let results = results.unwrap_or_else(|| panic!("{status:#}")).iter();
    let line = |result: &Value| {
        format!(
            "{} {}: {}\n",
            result["passed"],
            text(result, "/expect"),
            text(result, "/message")
        )
    };
    expected.assert_eq(&String::from_iter(results.map(line)));
}

#[tokio::test(start_paused = true)]
async fn phase_functions_pass_when_no_transition_is_in_progress() {
    let manifest = "[{$Widget, metadata: {name: c}, status: {phase: active}}, {$Widget, metadata: {name: i}, status: {phase: running}}]";
    let functions = r#"
[{function: ClusterReady, resource: {$Widget, name: c}},
 {function: InstanceReady, resource: &instance {$Widget, name: i}},
 {function: InstancePhaseEquals, params: {phase: running}, resource: *instance}]
"#;
    check(
        Scene::integration().await,
        manifest,
        functions,
        expect![[r#"
        true ClusterReady: Widget c: the phase is "active", expected "active"
        true InstanceReady: Widget i: the phase is "running", expected "running"
        true InstancePhaseEquals: Widget i: the phase is "running", expected "running"
    "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn generic_functions_evaluate_any_object() {
    let manifest = r#"
{$Widget, metadata: {name: w, labels: {app: web}, finalizers: [example.org/a]}, spec: {size: 3, image: "web:1.2"},
 status: {phase: active, transitionStatus: resizing, nodes: [{}, {}],
  conditions: [{type: Ready, status: "True", reason: Up}, {type: Old, status: "True", observedGeneration: 0}]}}
"#;
    let functions = r#"
[{function: FieldMatches, params: {path: spec.image, pattern: "^web:1[.]"}},
 {function: FieldMatches, params: {path: spec.image, pattern: "^db"}},
 {function: FieldCompare, params: {path: spec.size, operator: ">=", value: 3}},
 {function: FieldCompare, params: {path: spec.image, operator: "<", value: 3}},
 {function: Condition, params: {type: Ready, reason: Up}},
 {function: Condition, params: {type: Ready, status: "False"}},
 {function: Condition, params: {type: Old}},
 {function: Labels, params: {labels: {app: db}}},
 {function: Finalizers, params: {finalizers: [example.org/a]}},
 {function: Finalizers, params: {finalizers: []}},
 {function: Owned, params: {kind: IntegrationTest, name: t}},
 {function: Owned, params: {kind: Deployment}},
 {function: Partial, params: {object: {spec: {size: 4, image: null}}}},
 {function: ClusterReady},
 {function: InstanceReady},
 {function: ClusterPhaseEquals, params: {phase: active, ignoreTransition: true}},
 {function: InstancePhaseEquals, params: {phase: running, ignoreTransition: true}},
 {function: ClusterNodeCount, params: {expected: 2}},
 {function: EventSeen, params: {reason: StepStarted}, resource: {apiVersion: infra.testplane.io/v1alpha1, kind: IntegrationTest, name: t}},
 {function: EventSeen, params: {reason: StepStarted}}]
"#;
    let scene = Scene::integration().await;
    check(scene, manifest, functions, expect![[r#"
        true FieldMatches: Widget w: spec.image is "web:1.2", expected a match of ^web:1[.]
        false FieldMatches: Widget w: spec.image is "web:1.2", expected a match of ^db
        true FieldCompare: Widget w: spec.size is 3, expected >= 3
        false FieldCompare: Widget w: spec.image is "web:1.2", expected a number
        true Condition: Widget w: the condition Ready is True, with the reason "Up"
        false Condition: Widget w: the condition Ready is True, with the reason "Up"
        false Condition: Widget w: the condition Old describes an older generation
        false Labels: Widget w: .metadata.labels.app is "web", expected "db"
        true Finalizers: Widget w: all fields match
        false Finalizers: Widget w: .metadata.finalizers is ["example.org/a"], expected []
        true Owned: Widget w: the owners are ["IntegrationTest t"]
        false Owned: Widget w: the owners are ["IntegrationTest t"]
        false Partial: Widget w: .spec.image is "web:1.2", expected absent; other differences: 1
        false ClusterReady: Widget w: the transition "resizing" is under way
        false InstanceReady: Widget w: the transition "resizing" is under way
        true ClusterPhaseEquals: Widget w: the phase is "active", expected "active"
        false InstancePhaseEquals: Widget w: the phase is "active", expected "running"
        true ClusterNodeCount: Widget w: the number of nodes is 2, expected == 2
        true EventSeen: the Events have the reasons ["IntegrationTestStarted", "PhaseEntered", "StepStarted"], expected StepStarted
        false EventSeen: the Events have the reasons [], expected StepStarted
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn workload_functions_pass_only_after_the_controllers_have_run() {
    let manifest = r#"
[{$Deployment, metadata: {name: d}, spec: {$Web}},
 {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: s}, spec: {$Web}},
 {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: ds}, spec: {$Web}},
 {apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: job}]}}}},
 {$Pod, metadata: {name: p}, spec: {containers: [{name: c, image: web}]}},
 {apiVersion: v1, kind: Service, metadata: {name: s}, spec: {ports: [{port: 80}]}},
 {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: c}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
"#;
    let functions = r#"
[{function: DeploymentAvailable},
 {function: DeploymentReady},
 {function: StatefulSetReady},
 {function: DaemonSetReady},
 {function: JobComplete},
 {function: PodReady},
 {function: PodComplete},
 {function: NoRestarts},
 {function: ServiceReady},
 {function: PVCBound}]
"#;
    check(
        Scene::integration().await,
        manifest,
        functions,
        expect![[r#"
            false DeploymentAvailable: Deployment d: 0 of 1 replicas are available
            false DeploymentReady: Deployment d: its controller has not seen this generation
            false StatefulSetReady: StatefulSet s: its controller has not seen this generation
            false DaemonSetReady: DaemonSet ds: its controller has not seen this generation
            false JobComplete: Job j: 0 of 1 Pods have succeeded
            false PodReady: Pod p: it is not ready; its phase is "Pending"
            false PodComplete: Pod p: the phase is "Pending"
            false NoRestarts: Pod p: no container has started
            true ServiceReady: Service s: it has an address
            false PVCBound: PersistentVolumeClaim c: the phase is "Pending"
        "#]],
    )
    .await;
    check(
        Scene::integration().await.with_workloads().await,
        manifest,
        functions,
        expect![[r#"
            true DeploymentAvailable: Deployment d: 1 of 1 replicas are available
            true DeploymentReady: Deployment d: replicas=1 updatedReplicas=1 availableReplicas=1, expected 1
            true StatefulSetReady: StatefulSet s: readyReplicas=1 updatedReplicas=1, expected 1
            true DaemonSetReady: DaemonSet ds: numberReady=3 updatedNumberScheduled=3, expected 3
            true JobComplete: Job j: 1 of 1 Pods have succeeded
            true PodReady: Pod p: the phase is "Running"
            false PodComplete: Pod p: the phase is "Running"
            true NoRestarts: Pod p: its containers restarted 0 times
            true ServiceReady: Service s: it has an address
            true PVCBound: PersistentVolumeClaim c: the phase is "Bound"
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn pod_complete_passes_for_a_pod_that_has_succeeded() {
    let manifest = r#"
{$Pod, metadata: {name: p, annotations: {workloads.configurator.dev/behavior: succeed}},
 spec: {restartPolicy: Never, containers: [{name: c, image: job}]}}
"#;
    let scene = Scene::integration().await.with_workloads().await;
    let expected = expect![[r#"
        true PodComplete: Pod p: the phase is "Succeeded"
    "#]];
    check(scene, manifest, "[{function: PodComplete}]", expected).await;
}

#[tokio::test(start_paused = true)]
async fn the_values_of_a_secret_are_withheld() {
    let manifest = r#"
{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {key: hunter22}}
"#;
    let functions = r#"
[{function: FieldEquals, params: {path: data.key, value: x}},
 {function: Partial, params: {object: {data: {key: x}}}},
 {function: FieldExists, params: {path: data.key}}]
"#;
    let scene = Scene::integration().await;
    check(
        scene,
        manifest,
        functions,
        expect![[r#"
            false FieldEquals: Secret s: the details are withheld
            false Partial: Secret s: the details are withheld
            true FieldExists: Secret s: the details are withheld
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn probes_and_queries_evaluate_http_responses() {
    let manifest = r#"
{$Map, metadata: {name: a}}
"#;
    let functions = r#"
[{function: HttpProbe, params: {url: "https://web/", bodyContains: ok}},
 {function: HttpProbe, params: {url: "https://web/"}},
 {function: HttpProbe, params: {url: "https://web/", bodyContains: ready}},
 {function: HttpProbe, params: {url: "https://web/"}},
 {function: PromQL, params: {url: "https://prometheus/", query: up, operator: ">", value: 0}},
 {function: PromQL, params: {url: "https://prometheus/", query: up, operator: ">", value: 0}},
 {function: PromQL, params: {url: "https://prometheus/", query: up, operator: ">", value: 0, requireSamples: 2}},
 {function: PromQL, params: {url: "https://prometheus/", query: up, operator: ">", value: 0}}]
"#;
    let scene = Scene::integration().await.with_responses(&[(200, "ok"), (503, ""), (200, "ok"), (0, ""),
(200, r#"{"data": {"resultType": "scalar", "result": [0, "1"]}}"#),
(200, r#"{"data": {"resultType": "vector", "result": [{"value": [0, "1"]}, {"value": [0, "0"]}]}}"#),
(200, r#"{"data": {"resultType": "vector", "result": [{"value": [0, "1"]}, {"value": [0, "NaN"]}]}}"#),
(400, r#"{"error": "parse error"}"#)]);
    check(
        scene,
        manifest,
        functions,
        expect![[r#"
            true HttpProbe: the response took 0 ms
            false HttpProbe: the status is 503, expected 200
            false HttpProbe: the body lacks "ready"
            false HttpProbe: no answer in time
            true PromQL: a sample is 1, expected > 0
            false PromQL: a sample is 0, expected > 0
            false PromQL: the query has 1 samples, expected at least 2
            false PromQL: expected a vector or a scalar, got status 400 parse error
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_query_without_samples_is_inconclusive() {
    let spec = r#"
steps: [{name: a, expectations: {timeoutSeconds: 1, allOf: [{function: PromQL, params: {url: "https://prometheus/", query: up, operator: ">", value: 0}}]}}]
"#;
    let responses = [(200, r#"{"data": {"resultType": "vector", "result": []}}"#)];
    let scene = Scene::integration()
        .await
        .with_responses(&responses)
        .start(spec)
        .await;
    scene.check(expect![[r#"
        Failed Inconclusive NoData after 1 s: a: PromQL: the query has 0 samples, expected at least 1
        steps: a=Failed
        GET https://prometheus/api/v1/query?query=up (10 times)
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn cel_and_json_path_evaluate_objects() {
    let manifest = "{$Widget, metadata: {name: w}, spec: {size: 3, ports: [{name: web, port: 80}, {name: admin, port: 81}]}}";
    let functions = r#"
[{function: CEL, params: {expression: "object.spec.size + 1 == 4 && object.metadata.name.matches('^w')"}},
 {function: CEL, params: {expression: "object.spec.ports.all(p, p.port == 80)"}},
 {function: CEL, params: {expression: "object.status.ready"}},
 {function: CEL, params: {expression: "object.spec.size"}},
 {function: CEL, params: {expression: "object.spec.size / 0 == 1"}, quantifier: None},
 {function: CEL, params: {expression: "objects.size() == 0"}, resource: {$Pod, labelSelector: {}}},
 {function: JSONPath, params: {path: "$.spec.ports[?@.name == 'admin'].port", value: 81}},
 {function: JSONPath, params: {path: "{.spec.ports[?(@.name==\"web\")].port}", value: 80}},
 {function: JSONPath, params: {path: "$..port", value: 80}},
 {function: JSONPath, params: {path: "$.status"}}]
"#;
    check(
        Scene::integration().await,
        manifest,
        functions,
        expect![[r#"
            true CEL: Widget w: the expression is true: object.spec.size + 1 == 4 && object.metadata.name.matches('^w')
            false CEL: Widget w: the expression is false: object.spec.ports.all(p, p.port == 80)
            false CEL: Widget w: No such key: status, in object.status.ready
            false CEL: Widget w: the expression has type int, expected bool: object.spec.size
            false CEL: Widget w: Division by zero of Int(3), in object.spec.size / 0 == 1
            true CEL: the expression is true: objects.size() == 0
            true JSONPath: Widget w: $.spec.ports[?@.name == 'admin'].port selects [81], expected 81
            true JSONPath: Widget w: {.spec.ports[?(@.name=="web")].port} selects [80], expected 80
            false JSONPath: Widget w: $..port selects [80,81], expected 80
            false JSONPath: Widget w: $.status selects []
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn the_unchanged_function_restarts_its_timer_when_its_field_changes() {
    let mut seconds = Vec::new();
    for path in ["", ", path: data.quiet"] {
        let spec = format!(
            "steps: [{{name: a, resource: {{manifest: {{$Map, metadata: {{name: a}}}}}}, expectations: {{allOf: [{{function: Unchanged, params: {{seconds: 30{path}}}}}]}}}}]"
        );
        let scene = Scene::integration().await.start(&spec).await;
        scene.sleep_until(20).await;
        scene
            .patch("{$Map, metadata: {name: a}, data: {noisy: x}}")
            .await;
        seconds.push(
            scene.end().await["roundHistory"][0]["durationSeconds"]
                .as_i64()
                .unwrap(),
        );
    }
    assert!(
        (50..=60).contains(&seconds[0]) && (30..=35).contains(&seconds[1]),
        "{seconds:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn a_probe_fails_above_its_latency_limit() {
    // A response takes no virtual time, so it exceeds only a negative limit.
    let functions = r#"
[{function: HttpProbe, params: {url: "https://web/", maxLatencyMillis: 0}},
 {function: HttpProbe, params: {url: "https://web/", maxLatencyMillis: -1}}]
"#;
    let scene = Scene::integration().await.with_responses(&[(200, "ok")]);
    check(
        scene,
        "{$Map, metadata: {name: a}}",
        functions,
        expect![[r#"
        true HttpProbe: the response took 0 ms
        false HttpProbe: the response took 0 ms
    "#]],
    )
    .await;
}
