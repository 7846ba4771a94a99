//! Common mistakes in a test controller. Each would hang a test, or make it pass or fail for the wrong reason.

use expect_test::expect;
use serde_json::json;

use crate::testplane::scene::{Scene, check};

#[tokio::test(start_paused = true)]
async fn a_step_that_never_converges_times_out() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Widget, metadata: {name: w}, status: {observedGeneration: 0}}}, timeoutSeconds: 30}]
"#;
    check(spec, expect![[r#"
        Failed Failed Timeout after 30 s: a: Widget w has not converged: observedGeneration is 0, generation 1
        steps: a=Failed
        apply widgets.example.org default/w
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn a_failed_round_does_not_end_the_test_without_until_failure() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Widget, metadata: {name: w}, spec: {round: "${test.round}"}}}
    expectations: {timeoutSeconds: 1, allOf: [{function: FieldIn, params: {path: spec.round, values: [1, 3]}}]}
repeat: {count: 3}
"#;
    let status = check(spec, expect![[r#"
        Failed Failed Timeout after 1 s: round 2: a: FieldIn: Widget w: spec.round is 2, expected one of [1,3]
        steps: a=Succeeded
        apply widgets.example.org default/w (3 times)
    "#]]).await;
    assert_eq!(status["roundHistory"][1]["failedStep"], "a");
    assert_eq!(status["aggregateStats"]["succeededRounds"], 2);
}

#[tokio::test(start_paused = true)]
async fn a_canceled_test_is_aborted_and_a_load_test_with_a_duration_succeeds() {
    let spec = r#"
steps: [{name: a, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(5).await;
    scene.tests.command("t", "Cancel", json!({})).await.unwrap();
    scene
        .check(expect![[r#"
            Aborted Inconclusive Aborted after 5 s: aborted
            steps: a=Skipped
        "#]])
        .await;
    let spec = r#"
target: {resource: {manifest: {$Map, metadata: {name: a}}}}
durationSeconds: 25
"#;
    let scene = Scene::load().await.start(spec).await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 25 s: 3 of 3 checks passed
            apply configmaps default/a
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn zero_replicas_are_not_counted_as_one() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Deployment, metadata: {name: web}, spec: {replicas: 0, $Web}}}
    expectations: {allOf: [{function: DeploymentReady}]}
"#;
    let scene = Scene::integration()
        .await
        .with_workloads()
        .await
        .start(spec)
        .await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: a=Succeeded
            apply deployments.apps default/web
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn field_path_reads_numbers_and_list_items_and_fails_for_an_absent_field() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Widget, metadata: {name: w}, spec: {ports: [{port: 80}]}}}
    expectations: {allOf: [{function: FieldPath, params: {path: "spec.ports[0].port"}}]}
  - name: b
    resource: {selector: {$Widget, name: w}}
    expectations: {timeoutSeconds: 1, allOf: [{function: FieldPath, params: {path: "spec.ports[1].port"}}]}
"#;
    check(spec, expect![[r#"
        Failed Failed Timeout after 1 s: b: FieldPath: Widget w: spec.ports[1].port is absent, expected a value
        steps: a=Succeeded b=Failed
        apply widgets.example.org default/w
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn resource_not_exists_passes_at_once_for_a_selector_without_matches() {
    let spec = r#"
steps: [{name: a, resource: {selector: {$Map, labelSelector: {app: none}}}, expectations: {allOf: [{function: ResourceNotExists}]}}]
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: a=Succeeded
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_step_with_only_a_selector_reads_objects_and_writes_nothing() {
    let spec = r#"
steps: [{name: a, resource: {selector: {$Map, annotationSelector: {team: shop}}}, expectations: {allOf: [{function: Count, params: {value: 1}}]}}]
"#;
    let scene = Scene::integration().await;
    scene
        .apply("{$Map, metadata: {name: a, annotations: {team: shop}}}")
        .await;
    scene.apply("{$Map, metadata: {name: b}}").await;
    let scene = scene.start(spec).await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: a=Succeeded
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_failed_job_or_pod_fails_the_step_at_once() {
    let spec = r#"
steps:
  - name: job
    resource: {manifest: {apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {backoffLimit: 0, template: {metadata: {annotations: {workloads.configurator.dev/behavior: fail}}, spec: {restartPolicy: Never, containers: [{name: c, image: job}]}}}}}
    expectations: {allOf: [{function: JobComplete}]}
"#;
    let scene = Scene::integration()
        .await
        .with_workloads()
        .await
        .start(spec)
        .await;
    scene.check(expect![[r#"
        Failed Failed ExpectationsFailed after 0 s: job: JobComplete: Job j: it has failed: BackoffLimitExceeded
        steps: job=Failed
        apply jobs.batch default/j
    "#]]).await;
    let spec = r#"
steps:
  - name: pod
    resource: {manifest: {$Pod, metadata: {name: p, annotations: {workloads.configurator.dev/behavior: fail}}, spec: {restartPolicy: Never, containers: [{name: c, image: job}]}}}
    expectations: {allOf: [{function: PodComplete}]}
"#;
    let scene = Scene::integration()
        .await
        .with_workloads()
        .await
        .start(spec)
        .await;
    scene
        .check(expect![[r#"
            Failed Failed ExpectationsFailed after 0 s: pod: PodComplete: Pod p: the phase is "Failed"
            steps: pod=Failed
            apply pods default/p
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn every_match_of_a_selector_is_evaluated() {
    let spec = r#"
steps:
  - name: a
    resource:
      manifest:
        - {$Map, metadata: {name: a, labels: {app: web}}, data: {level: info}}
        - {$Map, metadata: {name: b, labels: {app: web}}, data: {level: debug}}
        - {$Map, metadata: {name: c, labels: {app: web}}, data: {level: info}}
    expectations:
      allOf:
        - {function: FieldEquals, params: {path: data.level, value: debug}, quantifier: Any}
        - {function: FieldEquals, params: {path: data.level, value: trace}, quantifier: None}
  - name: all
    resource: {selector: {$Map, labelSelector: {app: web}}}
    expectations: {timeoutSeconds: 1, allOf: [{function: FieldEquals, params: {path: data.level, value: info}}]}
"#;
    check(spec, expect![[r#"
        Failed Failed Timeout after 1 s: all: FieldEquals: ConfigMap b: data.level is "debug", expected "info"
        steps: a=Succeeded all=Failed
        apply configmaps default/a
        apply configmaps default/b
        apply configmaps default/c
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn the_whole_manifest_is_applied_and_not_only_its_spec() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a, labels: {app: web}}, data: {script: "echo ${HOME}"}}}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.end().await;
    let map = &scene.list("{$Map}").await[0];
    assert_eq!(map["data"]["script"], "echo ${HOME}");
    assert_eq!(map["metadata"]["labels"]["app"], "web");
}

#[tokio::test(start_paused = true)]
async fn a_step_passes_only_on_a_valid_webhook_response() {
    let spec = r#"
steps: [{name: a, expectations: {timeoutSeconds: 5, allOf: [{function: F, webhook: "https://checks.example.org/"}]}}]
"#;
    let large = "x".repeat(1 << 20);
    let cases: [(&[_], _); 4] = [
        (
            &[(503, ""), (0, ""), (200, r#"{"passed": true}"#)],
            expect![[r#"
                Succeeded Passed Succeeded after 0 s: all steps passed
                steps: a=Succeeded
                POST https://checks.example.org/ {"function":"F","params":null,"state":{}} (3 times)
            "#]],
        ),
        (
            &[(200, "<html>")],
            expect![[r#"
                Failed Error EvaluationFailed after 5 s: a: F: the webhook's response is not {passed, message} in JSON: expected value at line 1 column 1
                steps: a=Failed
                POST https://checks.example.org/ {"function":"F","params":null,"state":{}} (17 times)
            "#]],
        ),
        (
            &[(0, "")],
            expect![[r#"
                Failed Error EvaluationFailed after 5 s: a: F: no answer in time
                steps: a=Failed
                POST https://checks.example.org/ {"function":"F","params":null,"state":{}} (17 times)
            "#]],
        ),
        (
            &[(200, &*large)],
            expect![[r#"
                Failed Error HttpFailed after 0 s: a: the response has 1048576 bytes; the limit is 65536
                steps: a=Failed
                POST https://checks.example.org/ {"function":"F","params":null,"state":{}}
            "#]],
        ),
    ];
    for (responses, expected) in cases {
        let scene = Scene::integration().await.with_responses(responses);
        scene.start(spec).await.check(expected).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_test_that_deletes_its_own_namespace_disappears_and_blocks_nothing() {
    let scene = Scene::integration().await;
    let namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: doomed}}";
    let test = "apiVersion: infra.testplane.io/v1alpha1, kind: IntegrationTest, metadata: {name: t, namespace: doomed}";
    let step = format!("{{name: a, resource: {{action: Delete, manifest: {namespace}}}}}");
    scene.apply(namespace).await;
    scene
        .apply(&format!("{{{test}, spec: {{steps: [{step}]}}}}"))
        .await;
    scene.sleep_until(30).await;
    assert!(scene.list(&format!("{{{test}}}")).await.is_empty());
    let scene = scene.start("steps: [{name: a, waitSeconds: 1}]").await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 1 s: all steps passed
            steps: a=Succeeded
            delete namespaces doomed
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn the_status_of_a_long_test_shows_only_the_steps_that_fit() {
    let expectation = format!(
        "{{function: FieldAbsent, params: {{path: {}}}}}",
        "x".repeat(1000)
    );
    let step = |n| {
        format!(
            "{{name: s{n}, resource: {{selector: {{$Map, name: a}}}}, expectations: {{allOf: [{expectation}]}}}}"
        )
    };
    let steps = Vec::from_iter((0..60).map(step)).join(", ");
    let scene = Scene::integration().await;
    scene.apply("{$Map, metadata: {name: a}}").await;
    let scene = scene.start(&format!("steps: [{steps}]")).await;
    scene.check(expect![[r#"
        Succeeded Passed Succeeded after 0 s: all steps passed
        steps: s51=Succeeded s52=Succeeded s53=Succeeded s54=Succeeded s55=Succeeded s56=Succeeded s57=Succeeded s58=Succeeded s59=Succeeded
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn a_workload_that_can_no_longer_become_ready_fails_the_step_at_once() {
    let pod = |annotation: &str| {
        format!(
            "{{$Pod, metadata: {{name: p, annotations: {{workloads.configurator.dev/{annotation}}}}}, spec: {{restartPolicy: Never, containers: [{{name: c, image: job}}]}}}}"
        )
    };
    let stuck = "{$Deployment, metadata: {name: d}, spec: {progressDeadlineSeconds: 5, selector: {matchLabels: {app: web}}, template: {
        metadata: {labels: {app: web}, annotations: {workloads.configurator.dev/behavior: hang}}, spec: {containers: [{name: c, image: web}]}}}}";
    let mut lines = String::new();
    for (manifest, function) in [
        (pod("behavior: succeed"), "PodReady"),
        (pod("restarts: '2'"), "NoRestarts"),
        (stuck.replace('\n', " "), "DeploymentReady"),
    ] {
        let spec = format!(
            "steps: [{{name: a, resource: {{manifest: {manifest}}}, waitSeconds: 10, expectations: {{allOf: [{{function: {function}}}]}}}}]"
        );
        let scene = Scene::integration().await.with_workloads().await;
        let scene = scene.start(&spec).await;
        scene.sleep_until(30).await;
        let status = scene.status().await;
        lines += &format!("{} {}\n", status["reason"], status["message"]);
    }
    expect![[r#"
        "ExpectationsFailed" "a: PodReady: Pod p: the phase is \"Succeeded\""
        "ExpectationsFailed" "a: NoRestarts: Pod p: its containers restarted 2 times"
        "ExpectationsFailed" "a: DeploymentReady: Deployment d: replicas=1 updatedReplicas=1 availableReplicas=0, expected 1"
    "#]].assert_eq(&lines);
}
