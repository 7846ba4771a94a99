//! The steps and rounds of an IntegrationTest.

use std::collections::BTreeSet;

use configurator_cluster::objects::text;
use configurator_core::fault::FaultKind;
use expect_test::expect;
use serde_json::Value;

use crate::testplane::scene::{Scene, check, conditions};

#[tokio::test(start_paused = true)]
async fn a_terminal_phase_sends_nothing_and_changes_nothing() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.end().await;
    let before = scene.status().await;
    scene
        .apply_test("steps: [{name: b, resource: {manifest: {$Map, metadata: {name: b}}}}]")
        .await
        .unwrap();
    let scene = scene.restart(1).await;
    scene.sleep_until(600).await;
    assert_eq!(scene.status().await, before);
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: a=Succeeded
            apply configmaps default/a
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn entering_the_running_phase_sets_the_start_time_and_lists_all_steps() {
    let spec = r#"
steps:
  - {name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}
  - {name: b, resource: {manifest: {$Map, metadata: {name: b}}}}
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(3).await;
    let mut status = scene.status().await;
    status["steps"][0]["expectationResults"].take();
    let fields = [
        "phase",
        "startTime",
        "currentStepIndex",
        "currentRound",
        "steps",
    ]
    .map(|field| format!("{field}: {}\n", status[field]));
    expect![[r#"
        phase: "Running"
        startTime: "2026-01-01T00:00:00Z"
        currentStepIndex: 0
        currentRound: 1
        steps: [{"applied":true,"deadline":"2026-01-01T00:10:00Z","expectationResults":null,"index":0,"message":"ResourceExists: ConfigMap go does not exist","name":"a","startedAt":"2026-01-01T00:00:00Z","state":"Running"},{"applied":false,"index":1,"name":"b","state":"Pending"}]
    "#]].assert_eq(&fields.concat());
}

#[tokio::test(start_paused = true)]
async fn a_sequential_step_applies_converges_gets_ready_and_meets_expectations_in_order() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Widget, metadata: {name: w}, status: {observedGeneration: 0}}}
    readyCondition: {allOf: [{function: FieldExists, params: {path: status.ready}}]}
    expectations: {allOf: [{function: FieldEquals, params: {path: status.size, value: 3}}]}
  - {name: b, resource: {manifest: {$Map, metadata: {name: b}}}}
"#;
    let scene = Scene::integration().await.start(spec).await;
    let mut waits = String::new();
    for (second, status) in [
        (5, "observedGeneration: 9"),
        (15, "ready: true"),
        (25, "size: 3"),
    ] {
        scene.sleep_until(second).await;
        waits += &format!("{}\n", scene.status().await["steps"][0]["message"]);
        assert_eq!(scene.traffic().log.len(), 1);
        scene
            .patch(&format!(
                "{{$Widget, metadata: {{name: w}}, status: {{{status}}}}}"
            ))
            .await;
    }
    expect![[r#"
        "Widget w has not converged: observedGeneration is 0, generation 1"
        "FieldExists: Widget w: status.ready is absent, expected a value"
        "FieldEquals: Widget w: status.size is absent, expected 3"
    "#]]
    .assert_eq(&waits);
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 26 s: all steps passed
            steps: a=Succeeded b=Succeeded
            apply widgets.example.org default/w
            apply configmaps default/b
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn parallel_steps_are_all_applied_before_any_is_checked() {
    let spec = r#"
mode: Parallel
steps:
  - {name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {never: [{function: ResourceNotExists, resource: {$Map, name: b}}]}}
  - {name: b, resource: {manifest: {$Map, metadata: {name: b}}}}
  - {name: again, resource: {manifest: {$Map, metadata: {name: b}}}, waitSeconds: 5}
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 5 s: all steps passed
            steps: a=Succeeded b=Succeeded again=Succeeded
            apply configmaps default/a
            apply configmaps default/b (2 times)
        "#]],
    )
    .await;
    let spec = r#"
mode: Parallel
steps:
  - {name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}
  - {name: b, resource: {manifest: {$Map, metadata: {name: b}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 5}
"#;
    check(
        spec,
        expect![[r#"
            Failed Failed Timeout after 5 s: b: ResourceExists: ConfigMap go does not exist
            steps: a=Skipped b=Failed
            apply configmaps default/a
            apply configmaps default/b
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn an_applied_step_is_not_applied_again_after_a_restart() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(3).await;
    assert_eq!(scene.status().await["steps"][0]["applied"], true);
    let scene = scene.restart(1).await;
    scene.sleep_until(10).await;
    scene.apply("{$Map, metadata: {name: go}}").await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 12 s: all steps passed
            steps: a=Succeeded
            apply configmaps default/a
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn an_object_has_converged_unless_its_observed_generation_is_behind() {
    let spec = r#"
steps:
  - {name: no-generation, resource: {manifest: {$Map, metadata: {name: a}}}}
  - {name: not-observed, resource: {manifest: {$Widget, metadata: {name: a}}}}
  - {name: observed, resource: {manifest: {$Widget, metadata: {name: b}, status: {observedGeneration: 1}}}}
  - {name: behind, resource: {manifest: {$Widget, metadata: {name: c}, status: {observedGeneration: 0}}}, timeoutSeconds: 5}
"#;
    check(spec, expect![[r#"
        Failed Failed Timeout after 5 s: behind: Widget c has not converged: observedGeneration is 0, generation 1
        steps: no-generation=Succeeded not-observed=Succeeded observed=Succeeded behind=Failed
        apply configmaps default/a
        apply widgets.example.org default/a
        apply widgets.example.org default/b
        apply widgets.example.org default/c
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn a_deletion_has_converged_when_the_object_is_not_found() {
    let spec = r#"
steps:
  - {name: create, resource: {manifest: {$Map, metadata: {name: a, finalizers: [example.org/hold]}}}}
  - {name: delete, resource: {action: Delete, manifest: [{$Map, metadata: {name: a}}, {$Map, metadata: {name: absent}}]}}
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(10).await;
    scene
        .patch("{$Map, metadata: {name: a, finalizers: null}}")
        .await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 11 s: all steps passed
            steps: create=Succeeded delete=Succeeded
            apply configmaps default/a
            delete configmaps default/a
            delete configmaps default/absent
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn the_timeout_of_a_step_spans_all_its_stages_and_defaults_to_600_seconds() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}]
"#;
    check(
        spec,
        expect![[r#"
            Failed Failed Timeout after 600 s: a: ResourceExists: ConfigMap go does not exist
            steps: a=Failed
            apply configmaps default/a
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, waitSeconds: 6, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 10}]
"#;
    check(
        spec,
        expect![[r#"
            Failed Failed Timeout after 10 s: a: ResourceExists: ConfigMap go does not exist
            steps: a=Failed
            apply configmaps default/a
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn all_of_and_any_of_are_fully_evaluated_and_every_result_is_kept() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Map, metadata: {name: a}, data: {level: info}}}
    expectations:
      allOf: [{function: ResourceExists}]
      anyOf:
        - {function: FieldEquals, params: {path: data.level, value: info}}
        - {function: FieldEquals, params: {path: data.level, value: debug}}
  - name: b
    resource: {selector: {$Map, name: a}}
    expectations: {timeoutSeconds: 2, allOf: [{function: ResourceExists}], anyOf: [{function: ResourceNotExists}]}
"#;
    let status = check(
        spec,
        expect![[r#"
            Failed Failed Timeout after 2 s: b: ResourceNotExists: ConfigMap a: it exists
            steps: a=Succeeded b=Failed
            apply configmaps default/a
        "#]],
    )
    .await;
    let results = status["steps"][0]["expectationResults"]
        .as_array()
        .unwrap()
        .iter();
    expect![[r#"
        {"actual":"","expect":"ResourceExists","message":"the objects exist","passed":true}
        {"actual":"info","expect":"FieldEquals","message":"ConfigMap a: data.level is \"info\", expected \"info\"","params":{"path":"data.level","value":"info"},"passed":true}
        {"actual":"info","expect":"FieldEquals","message":"ConfigMap a: data.level is \"info\", expected \"debug\"","params":{"path":"data.level","value":"debug"},"passed":false}
    "#]].assert_eq(&String::from_iter(
        results.map(|result| format!("{result}\n")),
    ));
}

#[tokio::test(start_paused = true)]
async fn final_expectations_follow_the_steps_and_see_the_objects_that_are_left() {
    let spec = r#"
steps:
  - {name: a, resource: {manifest: {$Map, metadata: {name: a}}}}
  - {name: b, resource: {manifest: {$Map, metadata: {name: b}}}}
  - {name: delete, resource: {action: Delete, manifest: {$Map, metadata: {name: a}}}}
expectations: {allOf: [{function: ResourceExists}, {function: Count, params: {value: 1}}]}
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: a=Succeeded b=Succeeded delete=Succeeded
            apply configmaps default/a
            apply configmaps default/b
            delete configmaps default/a
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]
expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}
"#;
    check(
        spec,
        expect![[r#"
            Failed Failed Timeout after 300 s: expectations: ResourceExists: ConfigMap go does not exist
            steps: a=Succeeded
            apply configmaps default/a
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn rounds_are_summarized_and_stop_at_a_count_a_duration_or_a_failure() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]
repeat: {count: 12, delayBetweenRounds: 10}
"#;
    let status = check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 110 s: all steps passed
            steps: a=Succeeded
            apply configmaps default/a (12 times)
        "#]],
    )
    .await;
    let history = status["roundHistory"].as_array().unwrap();
    assert_eq!(
        (history.len(), &status["completedRounds"]),
        (10, &12.into())
    );
    expect![[r#"
        {"durationSeconds":0,"failedStep":"","finishedAt":"2026-01-01T00:01:50Z","matrix":{},"round":12,"startedAt":"2026-01-01T00:01:50Z","stepCount":1,"succeeded":true,"succeededSteps":1}
        {"failedRounds":0,"flakyRounds":0,"succeededRounds":12,"totalRounds":12}
    "#]].assert_eq(&format!("{}\n{}\n", history[9], status["aggregateStats"]));
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, waitSeconds: 10}]
repeat: {maxDurationSeconds: 25}
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 30 s: all steps passed
            steps: a=Succeeded
            apply configmaps default/a (3 times)
        "#]],
    )
    .await;
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Widget, metadata: {name: w}, spec: {round: "${test.round}"}}}
    expectations: {timeoutSeconds: 1, allOf: [{function: FieldCompare, params: {path: spec.round, operator: "<", value: 3}}]}
repeat: {untilFailure: true}
"#;
    check(spec, expect![[r#"
        Failed Failed Timeout after 1 s: round 3: a: FieldCompare: Widget w: spec.round is 3, expected < 3
        steps: a=Failed
        apply widgets.example.org default/w (3 times)
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn objects_have_a_separate_field_manager_and_are_owned_only_in_the_test_namespace() {
    let spec = r#"
steps:
  - name: a
    resource:
      manifest:
        - {apiVersion: v1, kind: Namespace, metadata: {name: other}}
        - {$Map, metadata: {name: far, namespace: other}}
        - {$Map, metadata: {name: near}}
        - {$Map, metadata: {name: older}, data: {by: test}}
"#;
    let scene = Scene::integration().await;
    scene
        .apply("{$Map, metadata: {name: older}, data: {by: user}}")
        .await;
    let scene = scene.start(spec).await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: a=Succeeded
            apply namespaces other
            apply configmaps other/far
            apply configmaps default/near
            apply configmaps default/older
        "#]])
        .await;
    let mut objects = scene.list("{$Map}").await;
    objects.extend(scene.list("{$Map, metadata: {namespace: other}}").await);
    let line = |object: &Value| {
        let fields = [
            "/metadata/name",
            "/metadata/ownerReferences/0/kind",
            "/metadata/managedFields/0/manager",
        ];
        format!("{:?}\n", fields.map(|field| text(object, field)))
    };
    expect![[r#"
        ["near", "IntegrationTest", "ccfgr/integration-test"]
        ["older", "", "ccfgr/integration-test"]
        ["far", "", ""]
    "#]]
    .assert_eq(&String::from_iter(objects.iter().map(line)));
    let test = scene.tests.get("t").await.unwrap();
    let entries = test["metadata"]["managedFields"].as_array().unwrap().iter();
    let host_entries = entries.filter(|entry| entry["manager"] != "test");
    let host_entries = BTreeSet::from_iter(host_entries.map(|entry| {
        ["/manager", "/operation", "/subresource"].map(|pointer| text(entry, pointer))
    }));
    expect![[r#"{["ccfgr/integration-test/state", "Apply", "status"], ["ccfgr/integration-test/status", "Apply", "status"], ["configurator-host", "Update", ""]}"#]].assert_eq(&format!("{host_entries:?}"));
}

#[tokio::test(start_paused = true)]
async fn a_manifest_is_one_object_a_list_or_an_array() {
    let spec = r#"
steps:
  - {name: one, resource: {manifest: {$Map, metadata: {name: a}}}}
  - {name: list, resource: {manifest: {apiVersion: v1, kind: List, items: [{$Map, metadata: {name: b}}, {$Map, metadata: {name: c}}]}}}
  - name: array
    resource:
      manifest:
        - apiVersion: apiextensions.k8s.io/v1
          kind: CustomResourceDefinition
          metadata: {name: geese.example.org}
          spec:
            group: example.org
            scope: Cluster
            names: {plural: geese, kind: Goose}
            versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
        - {apiVersion: example.org/v1, kind: Goose, metadata: {name: d}}
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: one=Succeeded list=Succeeded array=Succeeded
            apply configmaps default/a
            apply configmaps default/b
            apply configmaps default/c
            apply customresourcedefinitions.apiextensions.k8s.io geese.example.org
            apply geese.example.org d
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn every_check_reads_from_the_server() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {holdsSeconds: 10, allOf: [{function: ResourceExists}]}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(5).await;
    scene.traffic().fault = Some((FaultKind::ResourceNotFound, 0));
    scene
        .check(expect![[r#"
            Failed Failed DidNotHold after 5 s: a: ResourceExists: ConfigMap a does not exist
            steps: a=Failed
            apply configmaps default/a
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_webhook_gets_the_function_its_params_and_the_state() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: [{$Map, metadata: {name: a}, data: {size: "3"}}, {apiVersion: v1, kind: Secret, metadata: {name: key}, stringData: {key: hunter22}}]}
    expectations: {allOf: [{function: IsLarge, params: {min: 2}, webhook: "https://checks.example.org/"}]}
"#;
    let responses = [
        (200, r#"{"passed": false}"#),
        (200, r#"{"passed": true, "message": "large"}"#),
    ];
    let scene = Scene::integration()
        .await
        .with_responses(&responses)
        .start(spec)
        .await;
    let status = scene.end().await;
    assert_eq!(
        status["steps"][0]["expectationResults"][0]["message"],
        "large"
    );
    let log = scene.traffic().log.clone();
    assert_eq!((log.len(), text(&status, "/verdict")), (4, "Passed"));
    let mut body: Value = serde_json::from_str(
        log[3]
            .strip_prefix("POST https://checks.example.org/ ")
            .unwrap(),
    )
    .unwrap();
    body["state"]["ConfigMap/a"]["metadata"].take();
    expect![[r#"{"function":"IsLarge","params":{"min":2},"state":{"ConfigMap/a":{"apiVersion":"v1","data":{"size":"3"},"kind":"ConfigMap","metadata":null},"Secret/key":{"apiVersion":"v1","kind":"Secret","metadata":{"name":"key"}}}}"#]].assert_eq(&body.to_string());
}

#[tokio::test(start_paused = true)]
async fn a_test_reports_events_and_conditions_and_leaves_its_spec_alone() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}, {name: b, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 5}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    expect!["Progressing=False Complete=True Ready=False"]
        .assert_eq(&conditions(&scene.end().await));
    expect!["IntegrationTestStarted StepStarted StepSucceeded StepStarted StepFailed IntegrationTestTimeout"]
        .assert_eq(&scene.events().await);
    let mut events = scene.list("{apiVersion: v1, kind: Event}").await;
    events.retain(|event| event["reason"] == "StepStarted");
    let mut steps = Vec::from_iter(events.iter().map(|event| text(event, "/message")));
    steps.sort_unstable();
    assert_eq!(steps, ["a", "b"]);
    assert_eq!(
        scene.tests.get("t").await.unwrap()["metadata"]["generation"],
        1
    );
}

#[tokio::test(start_paused = true)]
async fn a_change_of_the_spec_during_the_run_is_ignored() {
    let spec = r#"
steps: [{name: a, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}, {name: b, resource: {manifest: {$Map, metadata: {name: b}}}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(2).await;
    scene
        .apply_test("steps: [{name: other, resource: {manifest: {$Map, metadata: {name: a}}}}]")
        .await
        .unwrap();
    scene.apply("{$Map, metadata: {name: go}}").await;
    let status = scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 2 s: all steps passed
            steps: a=Succeeded b=Succeeded
            apply configmaps default/b
        "#]])
        .await;
    expect!["Progressing=False SpecChangedIgnored=True Complete=True Ready=True"]
        .assert_eq(&conditions(&status));
    assert_eq!(status["observedGeneration"], 1);
}

#[tokio::test(start_paused = true)]
async fn a_long_test_keeps_its_steps_across_a_restart_and_a_change_of_its_spec() {
    let idle = |prefix: &str| {
        String::from_iter((0..70).map(|index| {
            format!("{{name: {prefix}{index}, expectations: {{allOf: [{{function: ResourceNotExists, resource: {{$Map, name: none}}}}]}}}}, ")
        }))
    };
    let spec = r#"
steps: [{name: wait, waitSeconds: 20}, {name: fails, resource: {action: Patch, manifest: {$Map, metadata: {name: none}}}}, STEPS]
finally: [FINALLY {name: last, resource: {manifest: {$Map, metadata: {name: "${test.name}-original"}}}}]
"#;
    let spec = spec
        .replace("STEPS", &idle("s"))
        .replace("FINALLY", &idle("f"));
    let scene = Scene::integration().await.start(&spec).await;
    scene.sleep_until(5).await;
    let is_changed =
        |status: &serde_json::Value| status["conditions"].to_string().contains("SpecChanged");
    assert!(!is_changed(&scene.status().await));
    scene
        .apply_test(&spec.replace("original", "edited"))
        .await
        .unwrap();
    let scene = scene.restart(1).await;
    let status = scene.end().await;
    assert!(is_changed(&status));
    assert_eq!(status["reason"], "PatchFailed");
    assert_eq!(status["steps"][71]["name"], "s69");
    assert_eq!(status["steps"][71]["state"], "Skipped");
    assert_eq!(status["createdObjects"][0]["name"], "t-original");
}
