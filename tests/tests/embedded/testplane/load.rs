//! The phases and checks of a LoadTest.

use configurator_core::fault::FaultKind;
use expect_test::expect;
use serde_json::json;

use crate::testplane::scene::{Scene, conditions};

const TARGET: &str = "target: {resource: {manifest: {$Widget, metadata: {name: w}}}}";

#[tokio::test(start_paused = true)]
async fn a_load_test_is_pending_then_initializing_then_running_then_ends() {
    let spec = r#"
target:
  resource: {manifest: {$Widget, metadata: {name: w}}}
  readyCondition: {allOf: [{function: FieldExists, params: {path: status.ready}}]}
workload: {resources: [{manifest: {$Map, metadata: {name: load}}}]}
durationSeconds: 30
"#;
    let scene = Scene::load().await.start(spec).await;
    scene.sleep_until(5).await;
    assert_eq!(scene.status().await["phase"], "Initializing");
    assert_eq!(scene.traffic().log.len(), 1);
    scene
        .patch("{$Widget, metadata: {name: w}, status: {ready: true}}")
        .await;
    scene.sleep_until(15).await;
    assert_eq!(scene.status().await["phase"], "Running");
    let status = scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 36 s: 4 of 4 checks passed
            apply widgets.example.org default/w
            apply configmaps default/load
        "#]])
        .await;
    expect!["Progressing=False TargetReady=True WorkloadReady=True ExpectationsMet=True Complete=True Ready=True"].assert_eq(&conditions(&status));
    expect!["LoadTestStarted TargetApplied TargetReady WorkloadApplied LoadTestRunning ExpectationPassed LoadTestSucceeded"].assert_eq(&scene.events().await);
    let events = scene.list("{apiVersion: v1, kind: Event}").await;
    let mut messages = events.iter().map(|event| &event["message"]);
    assert!(
        messages.any(|message| message == "Pending → Initializing"),
        "{events:#?}"
    );
}

#[tokio::test(start_paused = true)]
async fn a_target_is_found_by_name_label_or_annotation_or_times_out() {
    for (criterion, expected) in [
        (
            "name: db",
            expect![[r#"
                Succeeded Passed Succeeded after 12 s: 1 of 1 checks passed
            "#]],
        ),
        (
            "labelSelector: {app: db}",
            expect![[r#"
                Succeeded Passed Succeeded after 12 s: 1 of 1 checks passed
            "#]],
        ),
        (
            "annotationSelector: {team: shop}",
            expect![[r#"
                Succeeded Passed Succeeded after 12 s: 1 of 1 checks passed
            "#]],
        ),
        (
            "name: other",
            expect![[r#"
                Failed Failed Timeout after 300 s: target: ResourceExists: ConfigMap other does not exist
            "#]],
        ),
    ] {
        let spec = format!(
            "{{target: {{resource: {{selector: {{$Map, {criterion}}}}}}}, durationSeconds: 1}}"
        );
        let scene = Scene::load().await.start(&spec).await;
        scene.sleep_until(10).await;
        scene
            .apply("{$Map, metadata: {name: db, labels: {app: db}, annotations: {team: shop}}}")
            .await;
        scene.check(expected).await;
    }
}

#[tokio::test(start_paused = true)]
async fn values_are_extracted_from_the_target_before_the_workload_is_applied() {
    let spec = r#"
target: {resource: {manifest: {$Widget, metadata: {name: w}, spec: {host: db.shop, ports: [5432]}}}}
workload:
  envInjection: [{name: USER, extract: {function: FieldPath, params: {path: spec.user}}}]
  resources: [{manifest: {$Map, metadata: {name: load}}}]
"#;
    let scene = Scene::load().await.start(spec).await;
    scene
        .check(expect![[r#"
            Failed Failed ExtractionFailed after 0 s: USER: the target has no field spec.user
            apply widgets.example.org default/w
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn values_become_annotations_of_pods_and_pod_templates() {
    let spec = r#"
target: {resource: {manifest: {$Widget, metadata: {name: w}, spec: {host: db.shop, ports: [5432]}}}}
workload:
  envInjection:
    - {name: TARGET_HOST, extract: {function: FieldPath, params: {path: spec.host}}}
    - {name: PORT, extract: {function: FieldPath, params: {path: "spec.ports[0]"}}}
  resources:
    - manifest:
        - {$Deployment, metadata: {name: d}, spec: {$Web}}
        - {$Pod, metadata: {name: p, annotations: {kept: "yes"}}, spec: {containers: [{name: c, image: load}]}}
    - manifest:
        apiVersion: batch/v1
        kind: CronJob
        metadata: {name: c}
        spec: {schedule: "@daily", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: load}]}}}}}
durationSeconds: 1
"#;
    let scene = Scene::load().await.start(spec).await;
    let mut actual = format!("{}\n", scene.end().await["injectedValues"]);
    for (kind, template) in [
        ("{$Deployment}", "/spec/template"),
        ("{$Pod}", ""),
        (
            "{apiVersion: batch/v1, kind: CronJob}",
            "/spec/jobTemplate/spec/template",
        ),
    ] {
        let object = &scene.list(kind).await[0];
        actual += &format!(
            "{}\n",
            object.pointer(template).unwrap()["metadata"]["annotations"]
        );
    }
    expect![[r#"
        {"PORT":"5432","TARGET_HOST":"db.shop"}
        {"testplane.io/inject-port":"5432","testplane.io/inject-target-host":"db.shop"}
        {"kept":"yes","testplane.io/inject-port":"5432","testplane.io/inject-target-host":"db.shop"}
        {"testplane.io/inject-port":"5432","testplane.io/inject-target-host":"db.shop"}
    "#]]
    .assert_eq(&actual);
}

#[tokio::test(start_paused = true)]
async fn checks_run_every_ten_seconds_and_three_failures_in_a_row_fail_the_test() {
    let spec = r#"
target: {resource: {manifest: {$Widget, metadata: {name: w}, spec: {host: db.shop, ports: [5432]}}}}
expectations: {allOf: [{function: FieldAbsent, params: {path: status.broken}}]}
"#;
    let scene = Scene::load().await.start(spec).await;
    // The checks at 10 and 20 seconds fail, the check at 30 passes, and all later ones fail.
    for (second, broken) in [(5, "true"), (25, "null"), (35, "true")] {
        scene.sleep_until(second).await;
        scene
            .patch(&format!(
                "{{$Widget, metadata: {{name: w}}, status: {{broken: {broken}}}}}"
            ))
            .await;
    }
    let status = scene.check(expect![[r#"
        Failed Failed ExpectationsFailed after 60 s: 3 checks failed in a row: FieldAbsent: Widget w: status.broken is true, expected none
        apply widgets.example.org default/w
    "#]]).await;
    expect![[r#"
        {
          "checkCount": 7,
          "consecutiveFailures": 3,
          "failCount": 5,
          "lastCheckTime": "2026-01-01T00:01:00Z",
          "lastResults": [
            {
              "actual": "true",
              "expect": "FieldAbsent",
              "message": "Widget w: status.broken is true, expected none",
              "params": {
                "path": "status.broken"
              },
              "passed": false
            }
          ],
          "passCount": 2
        }
    "#]]
    .assert_eq(&format!("{:#}\n", status["expectationsStatus"]));
}

#[tokio::test(start_paused = true)]
async fn only_a_change_of_the_target_takes_effect() {
    let spec = r#"
target: {resource: {manifest: {$Widget, metadata: {name: w}, spec: {host: db.shop, ports: [5432]}}}}
durationSeconds: 60
"#;
    let scene = Scene::load().await.start(spec).await;
    scene.sleep_until(15).await;
    scene
        .apply_test(&spec.replace("db.shop", "db.new"))
        .await
        .unwrap();
    scene.sleep_until(25).await;
    assert_eq!(scene.list("{$Widget}").await[0]["spec"]["host"], "db.new");
    assert!(!conditions(&scene.status().await).contains("SpecChangedIgnored"));
    scene
        .apply_test(&spec.replace("db.shop", "db.new").replace("60", "600"))
        .await
        .unwrap();
    let status = scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 60 s: 7 of 7 checks passed
            apply widgets.example.org default/w (2 times)
        "#]])
        .await;
    assert!(conditions(&status).contains("SpecChangedIgnored=True"));
}

#[tokio::test(start_paused = true)]
async fn a_refused_target_or_workload_emits_an_event() {
    let spec = r#"
target: {resource: {manifest: {$Map, metadata: {name: a, namespace: absent}}}}
"#;
    let scene = Scene::load().await.start(spec).await;
    scene.end().await;
    expect!["LoadTestStarted TargetApplyFailed LoadTestFailed"].assert_eq(&scene.events().await);
    let spec = r#"
target: {resource: {manifest: {$Widget, metadata: {name: w}, spec: {host: db.shop, ports: [5432]}}}}
workload: {resources: [{manifest: {$Map, metadata: {name: a, namespace: absent}}}]}
cleanup: {policy: Always}
"#;
    let scene = Scene::load().await.start(spec).await;
    scene.check(expect![[r#"
        Failed Failed ApplyFailed after 0 s: workload: apply configmaps absent/a: namespaces "absent" not found (NotFound)
        apply widgets.example.org default/w
        apply configmaps absent/a
        delete configmaps absent/a
        delete widgets.example.org default/w
    "#]]).await;
    expect!["LoadTestStarted TargetApplied TargetReady WorkloadApplyFailed LoadTestFailed"]
        .assert_eq(&scene.events().await);
}

#[tokio::test(start_paused = true)]
async fn failed_checks_fail_the_test_at_the_threshold_or_when_none_has_passed() {
    for (settings, expected) in [
        (
            "intervalSeconds: 2, failureThreshold: 2",
            expect![[r#"
            Failed Failed ExpectationsFailed after 2 s: 2 checks failed in a row: FieldExists: Widget w: status is absent, expected a value
            apply widgets.example.org default/w
        "#]],
        ),
        (
            "failureThreshold: 100",
            expect![[r#"
            Failed Failed ExpectationsFailed after 15 s: 0 of 2 checks passed: FieldExists: Widget w: status is absent, expected a value
            apply widgets.example.org default/w
        "#]],
        ),
    ] {
        let spec = format!(
            "{{{TARGET}, durationSeconds: 15, expectations: {{{settings}, allOf: [{{function: FieldExists, params: {{path: status}}}}]}}}}"
        );
        let scene = Scene::load().await.start(&spec).await;
        assert!(conditions(&scene.check(expected).await).contains("ExpectationsMet=False"));
        assert!(scene.events().await.contains("ExpectationFailed"));
    }
}

#[tokio::test(start_paused = true)]
async fn a_canceled_load_test_cleans_up() {
    let spec = format!("{{{TARGET}, cleanup: {{policy: Always}}}}");
    let scene = Scene::load().await.start(&spec).await;
    scene.sleep_until(25).await;
    scene.tests.command("t", "Cancel", json!({})).await.unwrap();
    scene
        .check(expect![[r#"
        Aborted Inconclusive Aborted after 25 s: aborted
        apply widgets.example.org default/w
        delete widgets.example.org default/w
    "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_load_test_outlasts_an_outage_of_an_hour_in_each_phase() {
    let spec = r#"
target:
  resource: {manifest: {$Widget, metadata: {name: w}}}
  readyCondition: {allOf: [{function: FieldExists, params: {path: status.ready}}]}
durationSeconds: 60
finally: [{name: last, waitSeconds: 20, resource: {manifest: {$Map, metadata: {name: last}}}}]
cleanup: {policy: Always}
"#;
    let scene = Scene::load().await.start(spec).await;
    scene.until("/phase", "Initializing").await;
    scene.outage().await;
    scene
        .patch("{$Widget, metadata: {name: w}, status: {ready: true}}")
        .await;
    for (pointer, value) in [("/phase", "Running"), ("/finally/0/state", "Running")] {
        scene.until(pointer, value).await;
        scene.outage().await;
    }
    scene.until("/verdict", "Passed").await;
    assert!(scene.list("{$Widget}").await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_check_without_a_permission_is_retried_with_backoff_and_not_counted() {
    for (granted_at, expected) in [
        (
            100,
            expect![[r#"
                Succeeded Passed Succeeded after 151 s: 7 of 7 checks passed
                apply widgets.example.org default/w
            "#]],
        ),
        (
            1_000,
            expect![[r#"
        Failed Error Forbidden after 310 s: refused by the test
        apply widgets.example.org default/w
    "#]],
        ),
    ] {
        let spec = format!("{{{TARGET}, durationSeconds: 60}}");
        let scene = Scene::load().await.start(&spec).await;
        scene.sleep_until(5).await;
        scene.traffic().fault = Some((FaultKind::ResourcePermission, 0));
        scene.sleep_until(30).await;
        // The attempts were at 10, 11, 13, 17 and 25 seconds.
        assert_eq!(scene.traffic().fault.unwrap().1, 5);
        assert!(conditions(&scene.status().await).contains("Progressing=False"));
        scene.sleep_until(granted_at).await;
        scene.traffic().fault = None;
        scene.check(expected).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_health_check_is_the_periodic_check_under_another_name() {
    let spec = r#"
target: {resource: {manifest: {$Widget, metadata: {name: w}, status: {clusterID: c1, phase: active, health: degraded}}}}
workload: {envInjection: [{name: ID, extract: {function: ClusterID}}]}
healthCheck: {intervalSeconds: 7, timeoutSeconds: 4, failureThreshold: 2, allOf: [{function: ClusterHealthy}]}
"#;
    let scene = Scene::load().await.start(spec).await;
    let status = scene.check(expect![[r#"
        Failed Failed ExpectationsFailed after 7 s: 2 checks failed in a row: ClusterHealthy: Widget w: the health is "degraded"
        apply widgets.example.org default/w
    "#]]).await;
    assert_eq!(status["healthCheckStatus"]["failCount"], 2);
    assert_eq!(status["healthCheckStatus"], status["expectationsStatus"]);
    assert_eq!(status["injectedValues"], json!({"ID": "c1"}));

    let scene = Scene::load()
        .await
        .start(&format!("{spec}expectations: {{}}"))
        .await;
    assert_eq!(scene.end().await["reason"], "InvalidSpec");
}
