//! The optional fields of a test.

use configurator_cluster::objects::text;
use configurator_host::internal::testplane::API_VERSION;
use configurator_tests::machine::definition;
use expect_test::expect;
use serde_json::json;

use crate::testplane::scene::{Scene, check, conditions};

#[tokio::test(start_paused = true)]
async fn create_patch_and_scale_are_actions() {
    let spec = r#"
steps:
  - {name: create, resource: {action: Create, manifest: {$Deployment, metadata: {name: web}, spec: {$Web}}}}
  - {name: patch, resource: {action: Patch, manifest: {$Deployment, metadata: {name: web, labels: {tier: front}}}}}
  - name: scale
    resource: {action: Scale, manifest: {$Deployment, metadata: {name: web}, spec: {replicas: 3}}}
    expectations:
      allOf:
        - {function: Labels, params: {labels: {tier: front}}}
        - {function: PodsReady, params: {count: 3}, resource: {$Pod, labelSelector: {app: web}}}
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
            steps: create=Succeeded patch=Succeeded scale=Succeeded
            create deployments.apps default/web
            patch deployments.apps default/web
            patch deployments.apps/scale default/web
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn expect_error_passes_only_for_the_refusal_that_it_names() {
    let spec = r#"
steps:
  - {name: refused, resource: {manifest: {$Map, metadata: {name: a}, data: {"a b": x}}}, expectError: {code: 422, message: valid config key}}
  - {name: accepted, resource: {manifest: {$Map, metadata: {name: b}}}, expectError: {}}
"#;
    check(
        spec,
        expect![[r#"
            Failed Failed NotRefused after 0 s: accepted: the API accepted ConfigMap b
            steps: refused=Succeeded accepted=Failed
            apply configmaps default/a
            apply configmaps default/b
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: other, resource: {manifest: {$Map, metadata: {name: a, namespace: absent}}}, expectError: {code: 422}}]
"#;
    check(spec, expect![[r#"
        Failed Failed ApplyFailed after 0 s: other: apply configmaps absent/a: namespaces "absent" not found (NotFound)
        steps: other=Failed
        apply configmaps absent/a
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn a_brief_change_fails_a_hold_and_a_never_expectation() {
    for (expectations, expected) in [
        (
            "allOf: [{function: FieldAbsent, params: {path: data.broken}}]",
            expect![[r#"
                Failed Failed DidNotHold after 41 s: a: FieldAbsent: ConfigMap a: data.broken is "x", expected none
                steps: a=Failed
                apply configmaps default/a
            "#]],
        ),
        (
            "never: [{function: FieldExists, params: {path: data.broken}}]",
            expect![[r#"
                Failed Failed ExpectationsFailed after 41 s: a: FieldExists: passed, but must never pass: ConfigMap a: data.broken is "x", expected a value
                steps: a=Failed
                apply configmaps default/a
            "#]],
        ),
    ] {
        let spec = format!(
            "steps: [{{name: a, resource: {{manifest: {{$Map, metadata: {{name: a}}}}}}, expectations: {{holdsSeconds: 60, {expectations}}}}}]"
        );
        let scene = Scene::integration().await.start(&spec).await;
        for (second, broken) in [(40, "x"), (42, "null")] {
            scene.sleep_until(second).await;
            scene
                .patch(&format!(
                    "{{$Map, metadata: {{name: a}}, data: {{broken: {broken}}}}}"
                ))
                .await;
        }
        scene.check(expected).await;
    }
    let spec = r#"
steps: [{name: a, expectations: {holdsSeconds: 30, allOf: [{function: ResourceNotExists, resource: {$Map, name: a}}]}}]
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Passed Succeeded after 30 s: all steps passed
            steps: a=Succeeded
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn bindings_outputs_and_the_matrix_fill_templates() {
    let spec = r#"
bindings: {prefix: shop}
matrix: {size: [1, 2], tier: [back, front]}
steps:
  - {name: login, http: {method: POST, url: "https://example.org/${matrix.tier}"}, outputs: {id: body.id}}
  - name: widget
    resource: {manifest: {$Widget, metadata: {name: "${bindings.prefix}-${steps.login.id}-${matrix.size}"}, spec: {size: "${matrix.size}"}}}
    expectations: {allOf: [{function: FieldIn, params: {path: spec.size, values: [1, 2]}}]}
    outputs: {name: metadata.name}
  - {name: map, resource: {manifest: {$Map, metadata: {name: "${steps.widget.name}"}}}}
"#;
    let scene = Scene::integration()
        .await
        .with_responses(&[(201, r#"{"id": 7}"#)])
        .start(spec)
        .await;
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 0 s: all steps passed
            steps: login=Succeeded widget=Succeeded map=Succeeded
            POST https://example.org/back
            apply widgets.example.org default/shop-7-1
            apply configmaps default/shop-7-1
            POST https://example.org/front
            apply widgets.example.org default/shop-7-1
            apply configmaps default/shop-7-1
            POST https://example.org/back
            apply widgets.example.org default/shop-7-2
            apply configmaps default/shop-7-2
            POST https://example.org/front
            apply widgets.example.org default/shop-7-2
            apply configmaps default/shop-7-2
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn an_invalid_test_ends_before_it_writes_anything() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]
matrix: {a: &ten [0, 1, 2, 3, 4, 5, 6, 7, 8, 9], b: *ten, c: *ten, d: *ten}
"#;
    check(
        spec,
        expect![[r#"
            Failed Error InvalidSpec after 0 s: the matrix has 10000 combinations; it must have 1 to 256
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}, {name: a, resource: {manifest: {$Map, metadata: {name: b}}}}]
"#;
    check(
        spec,
        expect![[r#"
            Failed Error InvalidSpec after 0 s: two steps are named "a"; rename one
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}, {name: b, resource: {manifest: {kind: ConfigMap}}}]
"#;
    check(
        spec,
        expect![[r#"
            Failed Error InvalidSpec after 0 s: b: each object needs apiVersion, kind and metadata.name
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: a}]
"#;
    check(
        spec,
        expect![[r#"
            Failed Error InvalidSpec after 0 s: a: the step is empty; add an action, a wait or an expectation
        "#]],
    )
    .await;
    let spec = r#"
steps: []
"#;
    check(
        spec,
        expect![[r#"
            Failed Error InvalidSpec after 0 s: the test is empty; add steps or expectations
        "#]],
    )
    .await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]
skip: needs a GPU
"#;
    check(
        spec,
        expect![[r#"
            Succeeded Skipped Skipped after 0 s: needs a GPU
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_step_that_passes_after_a_retry_is_flaky() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 10, retries: 2}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(15).await;
    scene.apply("{$Map, metadata: {name: go}}").await;
    let status = scene
        .check(expect![[r#"
            Succeeded Passed Flaky after 16 s: all steps passed, but some only after a retry
            steps: a=Succeeded
            apply configmaps default/a (2 times)
        "#]])
        .await;
    assert_eq!(
        (&status["flaky"], &status["steps"][0]["retries"]),
        (&json!(true), &json!(1))
    );
}

#[tokio::test(start_paused = true)]
async fn a_paused_test_sends_nothing_and_its_timers_stop() {
    let spec = r#"
steps: [{name: wait, waitSeconds: 10}, {name: a, resource: {manifest: {$Map, metadata: {name: a}}}}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    for (second, name) in [(4, "pause"), (100, "resume")] {
        scene.sleep_until(second).await;
        assert!(scene.traffic().log.is_empty());
        scene
            .tests
            .command("t", "Signal", json!({"signal": {"name": name}}))
            .await
            .unwrap();
    }
    scene
        .check(expect![[r#"
            Succeeded Passed Succeeded after 106 s: all steps passed
            steps: wait=Succeeded a=Succeeded
            apply configmaps default/a
        "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn a_test_of_a_namespaced_configurator_is_limited_to_its_namespace_and_rules() {
    let scene = Scene::integration().await;
    scene.use_namespaced_controller(|_| {}).await;
    let spec = r#"
steps: [{name: own, resource: {manifest: {$Map, metadata: {name: a}}}}]
finally:
  - {name: far, resource: {manifest: {$Map, metadata: {name: a, namespace: kube-system}}}, timeoutSeconds: 5}
  - {name: secret, resource: {manifest: {apiVersion: v1, kind: Secret, metadata: {name: a}}}, timeoutSeconds: 5}
  - {name: group, resource: {manifest: {$Widget, metadata: {name: a}}}, timeoutSeconds: 5}
  - {name: http, http: {url: "https://example.org/"}, timeoutSeconds: 5}
"#;
    let status = scene.start(spec).await.check(expect![[r#"
        Failed Error Forbidden after 20 s: far: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [kube-system], names: [a], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside default
        steps: own=Succeeded
        finally: far=Failed secret=Failed group=Failed http=Failed
        apply configmaps default/a
    "#]]).await;
    let steps = status["finally"].as_array().unwrap().iter();
    expect![[r#"
        spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [kube-system], names: [a], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside default
        spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [secrets], namespaces: [default], names: [a], verbs: [get]}
        spec.capabilities has no rule that allows kubernetes: {apiGroups: ["example.org"]} with any resource and verb
        spec.capabilities has no rule that allows http: {hosts: [example.org], methods: [GET]}
    "#]].assert_eq(&String::from_iter(
        steps.map(|step| format!("{}\n", text(step, "/message"))),
    ));
}

#[tokio::test(start_paused = true)]
async fn replace_removes_fields_and_keeps_the_owner() {
    let spec = r#"
steps:
  - {name: create, resource: {action: Create, manifest: {$Map, metadata: {name: a}, data: {old: x}}}}
  - {name: replace, resource: {action: Replace, manifest: {$Map, metadata: {name: a}, data: {new: x}}}}
expectations: {allOf: [{function: FieldEquals, params: {path: data, value: {new: x}}}, {function: Owned, params: {kind: IntegrationTest}}]}
"#;
    check(
        spec,
        expect![[r#"
        Succeeded Passed Succeeded after 0 s: all steps passed
        steps: create=Succeeded replace=Succeeded
        create configmaps default/a
        replace configmaps default/a
    "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_signal_reaches_a_machine_and_a_refused_command_fails_the_step() {
    let scene = Scene::integration().await;
    scene.world.apply(&definition("Thing")).await.unwrap();
    scene.apply(r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: things}
spec:
  watch: {apiVersion: example.org/v1, kind: Thing}
  module: {file: scripted.wasm}
  machine:
    phases:
      - {name: Waiting, handler: root, onDone: Done, parameters: {scripts: [{wait: {signals: [go]}}, {}]}}
      - {name: Done, terminal: true}
"#).await;
    let spec = r#"
steps:
  - name: create
    resource: {manifest: {apiVersion: example.org/v1, kind: Thing, metadata: {name: a}}}
    expectations: {holdsSeconds: 5, allOf: [{function: FieldEquals, params: {path: status.phase, value: Waiting}}]}
  - name: go
    signal: {configurator: things, name: go, data: {speed: 3}, target: &thing {apiVersion: example.org/v1, kind: Thing, name: a}}
    expectations: {allOf: [{function: FieldEquals, params: {path: status.phase, value: Done}}]}
  - {name: approve, signal: {configurator: things, verb: Approve, target: *thing}}
"#;
    scene.start(spec).await.check(expect![[r#"
        Failed Failed ExpectationsFailed after 5 s: approve: JSONPath: passed, but must never pass: Command test-DIGEST: $[?@.phase == 'Refused'].message selects ["nothing waits for an approval"]
        steps: create=Succeeded go=Succeeded approve=Failed
        apply things.example.org default/a
        create commands.configurator.dev default/test-DIGEST
        create commands.configurator.dev default/test-DIGEST
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn an_http_step_sends_its_body_and_fails_on_an_error_status() {
    let spec = "steps: [{name: a, http: {method: POST, url: 'https://example.org/', headers: {a: b}, body: text}}]";
    let scene = Scene::integration().await.with_responses(&[(500, "")]);
    scene
        .start(spec)
        .await
        .check(expect![[r#"
        Failed Failed HttpFailed after 0 s: a: the endpoint responded with the status 500
        steps: a=Failed
        POST https://example.org/ text
    "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn no_round_starts_after_the_maximum_duration() {
    let spec = "{steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}], repeat: {maxDurationSeconds: 25, delayBetweenRounds: 20}}";
    check(
        spec,
        expect![[r#"
        Succeeded Passed Succeeded after 20 s: all steps passed
        steps: a=Succeeded
        apply configmaps default/a (2 times)
    "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn expectations_must_hold_within_the_timeout() {
    let spec = "steps: [{name: a, timeoutSeconds: 30, expectations: {holdsSeconds: 20, allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}]";
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(15).await;
    scene.apply("{$Map, metadata: {name: go}}").await;
    scene
        .check(expect![[r#"
        Failed Failed Timeout after 30 s: a: the expectations have not yet held for 20 s
        steps: a=Failed
    "#]])
        .await;
}

#[tokio::test(start_paused = true)]
async fn errors_in_a_step_are_found_before_the_first_write() {
    let mut messages = String::new();
    for step in [
        "waitSeconds: 100, timeoutSeconds: 10",
        "expectations: {allOf: [{function: Redy, params: {path: '${test.name}'}}]}",
        "resource: {selector: {$Map, name: a, labelSelector: {a: b}}}, waitSeconds: 1",
    ] {
        let spec = format!(
            "steps: [{{name: a, resource: {{manifest: {{$Map, metadata: {{name: a}}}}}}}}, {{name: b, {step}}}]"
        );
        let scene = Scene::integration().await.start(&spec).await;
        messages += &format!("{}\n", text(&scene.end().await, "/message"));
        assert!(scene.traffic().log.is_empty());
    }
    expect![[r#"
        b: the step waits for 100 s, but its timeout is 10 s; raise timeoutSeconds
        b: unknown function "Redy"; docs/how-to/testing.md lists the functions
        b: a selector needs exactly one of name, labelSelector and annotationSelector
    "#]]
    .assert_eq(&messages);
}

#[tokio::test(start_paused = true)]
async fn a_test_whose_output_the_host_refuses_is_an_error() {
    let scene = Scene::integration().await;
    scene
        .use_namespaced_controller(|configurator| {
            configurator["spec"]["limits"]["requests"] = json!(1)
        })
        .await;
    let spec = "steps: [{name: a, resource: {manifest: [{$Map, metadata: {name: a}}, {$Map, metadata: {name: b}}]}}]";
    scene.start(spec).await.check(expect![[r#"
        Aborted Error Aborted after 0 s: ResourceGeneric: step "run": the output is invalid: 2 requests; limits.requests allows 1
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn a_finished_test_reports_events_and_conditions() {
    let mut lines = String::new();
    for function in ["ResourceNotExists", "ResourceExists"] {
        let spec = format!(
            "expectations: {{timeoutSeconds: 5, allOf: [{{function: {function}, resource: {{$Map, name: a}}}}]}}"
        );
        let scene = Scene::integration().await.start(&spec).await;
        lines += &format!(
            "{}: {}\n",
            conditions(&scene.end().await),
            scene.events().await
        );
    }
    expect![[r#"
        Progressing=False ExpectationsMet=True Complete=True Ready=True: IntegrationTestStarted ExpectationPassed IntegrationTestSucceeded
        Progressing=False ExpectationsMet=False Complete=True Ready=False: IntegrationTestStarted ExpectationFailed IntegrationTestTimeout
    "#]].assert_eq(&lines);
}

#[tokio::test(start_paused = true)]
async fn a_failed_round_outweighs_a_round_with_an_error_in_either_order() {
    let mut lines = String::new();
    for kinds in ["[ConfigMap, Nonsense]", "[Nonsense, ConfigMap]"] {
        let spec = format!(
            "{{matrix: {{kind: {kinds}}}, steps: [{{name: a, timeoutSeconds: 1,
              expectations: {{allOf: [{{function: ResourceExists, resource: {{apiVersion: v1, kind: '${{matrix.kind}}', name: absent}}}}]}}}}]}}"
        );
        let status = Scene::integration().await.start(&spec).await.end().await;
        assert_eq!(status["aggregateStats"]["failedRounds"], 2);
        lines += &format!("{} {}\n", status["verdict"], status["message"]);
    }
    expect![[r#"
        "Failed" "round 1: a: ResourceExists: ConfigMap absent does not exist"
        "Failed" "round 2: a: ResourceExists: ConfigMap absent does not exist"
    "#]]
    .assert_eq(&lines);
}

#[tokio::test(start_paused = true)]
async fn the_kinds_have_short_names() {
    for (scene, name) in [
        (Scene::integration().await, "it"),
        (Scene::load().await, "lt"),
    ] {
        let served = scene
            .world
            .client
            .list_api_group_resources(API_VERSION)
            .await
            .unwrap();
        let names = served
            .resources
            .into_iter()
            .filter_map(|resource| resource.short_names);
        assert_eq!(Vec::from_iter(names.flatten()), [name]);
    }
}
