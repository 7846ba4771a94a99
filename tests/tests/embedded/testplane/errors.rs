//! The errors and outages that an IntegrationTest encounters.

use std::sync::{Arc, Mutex};

use configurator_cluster::objects::text;
use configurator_core::fault::FaultKind;
use configurator_host::internal::testplane::INTEGRATION_TEST;
use expect_test::expect;
use http::{Request, Response};
use kube::Client;
use kube::client::Body;

use crate::testplane::scene::{Customize, Scene, check};

#[tokio::test(start_paused = true)]
async fn an_unknown_function_invalid_params_or_a_refused_write_fail_at_once() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: IsFine}]}}]
"#;
    check(spec, expect![[r#"
        Failed Error InvalidSpec after 0 s: a: unknown function "IsFine"; docs/how-to/testing.md lists the functions
    "#]]).await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: FieldEquals, params: {path: a, vlaue: 1}}]}}]
"#;
    check(spec, expect![[r#"
        Failed Error InvalidSpec after 0 s: a: invalid params of FieldEquals: unknown field `vlaue`, expected `path` or `value`
    "#]]).await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a, namespace: absent}}}}]
"#;
    check(spec, expect![[r#"
        Failed Failed ApplyFailed after 0 s: a: apply configmaps absent/a: namespaces "absent" not found (NotFound)
        steps: a=Failed
        apply configmaps absent/a
    "#]]).await;
    let spec = r#"
steps: [{name: a, resource: {manifest: {apiVersion: v1, kind: ConfigMpa, metadata: {name: a}}}}]
"#;
    check(
        spec,
        expect![[r#"
            Failed Error UnknownKind after 10 s: a: the API does not serve the kind v1 ConfigMpa
            steps: a=Failed
        "#]],
    )
    .await;
}

#[tokio::test(start_paused = true)]
async fn a_refused_deletion_fails_at_once() {
    let spec = r#"
steps:
  - {name: a, resource: {manifest: {$Map, metadata: {name: a}}}}
  - {name: wait, waitSeconds: 10}
  - {name: b, resource: {action: Delete, manifest: {$Map, metadata: {name: a}}}}
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(5).await;
    scene.traffic().fault = Some((FaultKind::ResourceMutation, 0));
    let status = scene
        .check(expect![[r#"
        Failed Failed DeleteFailed after 10 s: b: refused by the test
        steps: a=Succeeded wait=Succeeded b=Failed
        apply configmaps default/a
    "#]])
        .await;
    assert_eq!(status["steps"][2]["finishedAt"], status["completionTime"]);
}

#[tokio::test(start_paused = true)]
async fn an_event_is_published_once_after_its_status_even_if_the_first_write_fails() {
    let log = Arc::<Mutex<Vec<&str>>>::default();
    let shared = log.clone();
    let customize: Customize = Arc::new(move |builder, client| {
        builder.client(refusing_first_start(client, shared.clone()))
    });
    let scene = Scene::customized(INTEGRATION_TEST, customize).await;
    let scene = scene.start("steps: [{name: a, waitSeconds: 30}]").await;
    assert_eq!(scene.end().await["verdict"], "Passed");
    assert_eq!(*log.lock().unwrap(), ["refused", "status", "event"]);
}

/// Returns a client that refuses the first status with a start time. It logs that status, its retry, and each `IntegrationTestStarted`
/// Event.
fn refusing_first_start(client: Client, log: Arc<Mutex<Vec<&'static str>>>) -> Client {
    let send = move |request: Request<Body>| {
        let (client, log) = (client.clone(), log.clone());
        async move {
            let (parts, body) = request.into_parts();
            let body = body.collect_bytes().await?;
            let has = |path, word| {
                parts.uri.path().contains(path) && String::from_utf8_lossy(&body).contains(word)
            };
            if has("/events", "IntegrationTestStarted") {
                log.lock().unwrap().push("event");
            } else if has("/t/status", "startTime") {
                let mut log = log.lock().unwrap();
                if !log.contains(&"refused") {
                    log.push("refused");
                    return Ok(Response::builder().status(500).body(Body::empty()).unwrap());
                } else if !log.contains(&"status") {
                    log.push("status");
                }
            }
            client.send(Request::from_parts(parts, body.into())).await
        }
    };
    Client::new(tower::service_fn(send), "default")
}

#[tokio::test(start_paused = true)]
async fn a_missing_permission_is_retried_with_exponential_backoff() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, timeoutSeconds: 100}]
"#;
    for (granted_at, expected) in [
        (
            20,
            expect![[r#"
                Succeeded Passed Succeeded after 31 s: all steps passed
                steps: a=Succeeded
                apply configmaps default/a
            "#]],
        ),
        (
            200,
            expect![[r#"
                Failed Error Forbidden after 100 s: a: refused by the test
                steps: a=Failed
            "#]],
        ),
    ] {
        let scene = Scene::integration().await;
        scene.traffic().fault = Some((FaultKind::ResourcePermission, 0));
        let scene = scene.start(spec).await;
        scene.sleep_until(20).await;
        // The attempts were at 0, 1, 3, 7 and 15 seconds.
        assert_eq!(
            scene.traffic().fault,
            Some((FaultKind::ResourcePermission, 5))
        );
        scene.sleep_until(granted_at).await;
        scene.traffic().fault = None;
        scene.check(expected).await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_the_api_or_the_host_does_not_use_up_a_deadline() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 30}]
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(5).await;
    scene.traffic().fault = Some((FaultKind::ApiServerUnavailable, 0));
    scene.sleep_until(1000).await;
    scene.traffic().fault = None;
    let scene = scene.restart(1000).await;
    scene.sleep_until(2010).await;
    assert_eq!(scene.status().await["phase"], "Running");
    scene.apply("{$Map, metadata: {name: go}}").await;
    assert_eq!(scene.end().await["verdict"], "Passed");
}

#[tokio::test(start_paused = true)]
async fn a_failure_emits_an_event_and_has_a_message_of_bounded_length() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Map, metadata: {name: a}, data: {text: LONG}}}
    readyCondition: {allOf: [{function: ResourceExists}]}
    expectations: {never: [{function: FieldEquals, params: {path: data.text, value: LONG}}]}
"#;
    let spec = spec.replace("LONG", &"x".repeat(1_000));
    let scene = Scene::integration().await.start(&spec).await;
    let status = scene.end().await;
    let length = text(&status, "/message").chars().count();
    assert!((250..=256).contains(&length), "{}", status["message"]);
    let ready = &status["steps"][0]["readyConditionStatus"]["results"][0];
    assert_eq!(ready["passed"], true);
    assert!(scene.events().await.ends_with("IntegrationTestFailed"));
}
