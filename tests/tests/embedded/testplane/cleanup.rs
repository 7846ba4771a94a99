//! The end of a test: `catch`, `finally`, the cleanup and the artifacts.

use configurator_core::fault::FaultKind;
use expect_test::expect;
use serde_json::json;

use crate::testplane::scene::{Scene, check};

#[tokio::test(start_paused = true)]
async fn catch_finally_and_cleanup_follow_a_failure_and_a_cancellation() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 20}]
catch: [{name: on-failure, resource: {manifest: {$Map, metadata: {name: caught}}}}]
finally:
  - {name: broken, resource: {action: Patch, manifest: {$Map, metadata: {name: absent}}}}
  - {name: last, resource: {manifest: {$Map, metadata: {name: last}}}}
cleanup: {policy: Always}
"#;
    check(
        spec,
        expect![[r#"
            Failed Failed Timeout after 20 s: a: ResourceExists: ConfigMap go does not exist
            steps: a=Failed
            catch: on-failure=Succeeded
            finally: broken=Failed last=Succeeded
            apply configmaps default/a
            apply configmaps default/caught
            patch configmaps default/absent
            apply configmaps default/last
            delete configmaps default/last
            delete configmaps default/caught
            delete configmaps default/a
        "#]],
    )
    .await;
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(5).await;
    scene.tests.command("t", "Cancel", json!({})).await.unwrap();
    scene.check(expect![[r#"
        Aborted Inconclusive Aborted after 5 s: aborted; broken: patch configmaps default/absent: configmaps "absent" not found (NotFound)
        steps: a=Skipped
        catch: on-failure=Succeeded
        finally: broken=Failed last=Succeeded
        apply configmaps default/a
        apply configmaps default/caught
        patch configmaps default/absent
        apply configmaps default/last
        delete configmaps default/last
        delete configmaps default/caught
        delete configmaps default/a
    "#]]).await;
    assert!(scene.list("{$Map}").await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn cleanup_spares_older_objects_and_fails_the_test_for_a_leak() {
    let spec = r#"
steps: [{name: a, resource: {manifest: [{$Map, metadata: {name: older}}, {$Map, metadata: {name: held, finalizers: [example.org/hold]}}]}}]
cleanup: {policy: OnSuccess, timeoutSeconds: 10}
"#;
    let scene = Scene::integration().await;
    scene.apply("{$Map, metadata: {name: older}}").await;
    let status = scene
        .start(spec)
        .await
        .check(expect![[r#"
            Failed Failed CleanupFailed after 10 s: cleanup: not deleted: ConfigMap held
            steps: a=Succeeded
            apply configmaps default/older
            apply configmaps default/held
            delete configmaps default/held
        "#]])
        .await;
    assert_eq!(status["leaks"], json!(["ConfigMap held"]));
}

#[tokio::test(start_paused = true)]
async fn artifacts_outlive_the_cleanup_are_bounded_and_hide_secrets() {
    let spec = r#"
steps:
  - name: a
    resource:
      manifest:
        - {$Map, metadata: {name: large}, data: {text: LARGE}}
        - {apiVersion: v1, kind: Secret, metadata: {name: key, annotations: {copy: hunter22}}, stringData: {key: hunter22}}
        - {$Pod, metadata: {name: web}, spec: {containers: [{name: c, image: web}]}}
        - {apiVersion: v1, kind: Event, metadata: {name: e}, involvedObject: {kind: Pod, name: web, namespace: default}, type: Warning, reason: BackOff}
    expectations: {timeoutSeconds: 1, allOf: [{function: PodReady}]}
cleanup: {policy: Always}
"#;
    let scene = Scene::integration()
        .await
        .start(&spec.replace("LARGE", &"x".repeat(20_000)))
        .await;
    let artifacts = scene.end().await["artifacts"].take();
    assert!(scene.list("{$Pod}").await.is_empty());
    let kinds = Vec::from_iter(
        artifacts["objects"]
            .as_array()
            .unwrap()
            .iter()
            .map(|object| &object["kind"]),
    );
    assert_eq!(kinds, ["Secret", "Pod", "Event"]);
    assert_eq!(artifacts["omitted"], 1);
    assert!(
        artifacts["events"]
            .as_array()
            .unwrap()
            .iter()
            .any(|event| event["reason"] == "BackOff")
    );
    let text = artifacts.to_string();
    assert!(
        !text.contains("hunter22") && !text.contains("aHVudGVy") && !text.contains("managedFields"),
        "{text}"
    );
}

#[tokio::test(start_paused = true)]
async fn a_refused_deletion_is_a_leak() {
    let spec = "{steps: [{name: a, resource: {manifest: {$Map, metadata: {name: a}}}}, {name: wait, waitSeconds: 10}], cleanup: {policy: Always}}";
    let scene = Scene::integration().await.start(spec).await;
    scene.sleep_until(5).await;
    scene.traffic().fault = Some((FaultKind::ResourcePermission, 0));
    let status = scene
        .check(expect![[r#"
        Failed Error CleanupFailed after 130 s: cleanup: refused by the test
        steps: a=Succeeded wait=Succeeded
        apply configmaps default/a
    "#]])
        .await;
    assert_eq!(status["leaks"], json!(["ConfigMap a"]));
}

#[tokio::test(start_paused = true)]
async fn a_second_create_is_refused_and_the_on_success_policy_skips_cleanup_after_a_failure() {
    let spec = r#"
steps:
  - {name: first, resource: &create {action: Create, manifest: {$Map, metadata: {name: a}}}}
  - {name: second, resource: *create, expectError: {code: 409}}
  - {name: never, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}, timeoutSeconds: 10, retries: 1}
cleanup: {policy: OnSuccess}
"#;
    check(
        spec,
        expect![[r#"
        Failed Failed Timeout after 20 s: never: ResourceExists: ConfigMap go does not exist
        steps: first=Succeeded second=Succeeded never=Failed
        create configmaps default/a (2 times)
    "#]],
    )
    .await;
}
