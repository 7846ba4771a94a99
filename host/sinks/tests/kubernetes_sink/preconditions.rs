//! Preconditions on the UID and the resource version.

use configurator_core::fault::FaultKind;
use configurator_core::request::KubernetesVerb::{Apply, Create, Delete, Get, Patch, Replace};
use configurator_core::request::{KubernetesRequest, PatchType};
use expect_test::expect;
use http::Response;
use serde_json::json;

use crate::cluster::{Cluster, text};
use crate::mock_api::{MockApi, full_body};
use crate::requests::{RequestSetters as _, config_map, deployment, spec};

#[tokio::test]
async fn a_precondition_that_does_not_hold_is_a_conflict_and_changes_nothing() {
    let cluster = Cluster::new().await;
    let mut table = String::new();
    for (description, change) in [
        (
            "replace",
            config_map(Replace, "a").body(json!({"data": {"k": "2"}})),
        ),
        (
            "merge",
            config_map(Patch, "a").body(json!({"data": {"k": "2"}})),
        ),
        (
            "strategic",
            config_map(Patch, "a")
                .patch_type(PatchType::Strategic)
                .body(json!({"data": {"k": "2"}})),
        ),
        (
            "json",
            config_map(Patch, "a")
                .patch_type(PatchType::Json)
                .body(json!([{"op": "replace", "path": "/data/k", "value": "2"}])),
        ),
        (
            "apply",
            KubernetesRequest {
                force: true,
                ..config_map(Apply, "a").body(json!({"data": {"k": "2"}}))
            },
        ),
        ("delete", config_map(Delete, "a")),
    ] {
        let created = cluster
            .send_ok(config_map(Create, "a").body(json!({"data": {"k": "1"}})))
            .await;
        let uid = text(&created, "/metadata/uid");
        let version = text(&created, "/metadata/resourceVersion");
        for (case, uid, version) in [
            ("other uid", Some("u"), None),
            ("other version", None, Some("1")),
            ("other uid, same version", Some("u"), Some(version)),
            ("same uid, other version", Some(uid), Some("1")),
            ("same uid, same version", Some(uid), Some(version)),
        ] {
            let response = cluster
                .send(change.clone().precondition(uid, version))
                .await;
            let found = match &response {
                Ok(_) => "done".to_owned(),
                Err(fault) => fault.kind.to_string(),
            };
            table += &format!("{description}, {case}: {found}\n");
            if response.is_err() {
                assert_eq!(cluster.send_ok(config_map(Get, "a")).await, created);
            }
        }
        cluster.send(config_map(Delete, "a")).await.unwrap();
    }
    expect![[r#"
        replace, other uid: ResourceConflict
        replace, other version: ResourceConflict
        replace, other uid, same version: ResourceConflict
        replace, same uid, other version: ResourceConflict
        replace, same uid, same version: done
        merge, other uid: ResourceConflict
        merge, other version: ResourceConflict
        merge, other uid, same version: ResourceConflict
        merge, same uid, other version: ResourceConflict
        merge, same uid, same version: done
        strategic, other uid: ResourceConflict
        strategic, other version: ResourceConflict
        strategic, other uid, same version: ResourceConflict
        strategic, same uid, other version: ResourceConflict
        strategic, same uid, same version: done
        json, other uid: ResourceConflict
        json, other version: ResourceConflict
        json, other uid, same version: ResourceConflict
        json, same uid, other version: ResourceConflict
        json, same uid, same version: done
        apply, other uid: ResourceConflict
        apply, other version: ResourceConflict
        apply, other uid, same version: ResourceConflict
        apply, same uid, other version: ResourceConflict
        apply, same uid, same version: done
        delete, other uid: ResourceConflict
        delete, other version: ResourceConflict
        delete, other uid, same version: ResourceConflict
        delete, same uid, other version: ResourceConflict
        delete, same uid, same version: done
    "#]]
    .assert_eq(&table);
}

#[tokio::test]
async fn preconditions_are_checked_for_an_absent_object() {
    let cluster = Cluster::new().await;
    let old = |request: KubernetesRequest| request.precondition(None, Some("1"));
    cluster
        .check(
            [
                old(config_map(Replace, "a").body(json!({}))),
                old(config_map(Patch, "a").body(json!({}))),
                old(config_map(Apply, "a").body(json!({}))),
                old(config_map(Delete, "a")),
            ],
            expect![[r#"
                ResourceNotFound: replace configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: patch configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceConflict: apply configmaps default/a: the object does not exist any more
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_precondition_does_not_hide_another_error() {
    let cluster = Cluster::new().await;
    let created = cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let uid = text(&created, "/metadata/uid");
    let wrong = |patch_type, body| {
        deployment(Patch, "web")
            .patch_type(patch_type)
            .body(body)
            .precondition(Some(uid), None)
    };
    cluster
        .check(
            [
                wrong(
                    PatchType::Json,
                    json!([{"op": "replace", "path": "/spec/replicas", "value": -1}]),
                ),
                wrong(PatchType::Merge, json!({"spec": {"replicas": -1}})),
                wrong(PatchType::Json, json!({"spec": {"replicas": 1}})),
                wrong(PatchType::Merge, json!([])),
                wrong(PatchType::Merge, json!({"metadata": "a"})),
            ],
            expect![[r#"
                ResourceMutation: patch deployments.apps default/web: Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
                ResourceMutation: patch deployments.apps default/web: Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
                ResourceGeneric: the body is not a JSON Patch (RFC 6902): line 1, column 0
                ResourceGeneric: the patch must be a JSON object
                ResourceGeneric: the `metadata` of the patch must be a JSON object
            "#]],
        )
        .await;
}

/// Null counts as absent, so the host can still add its metadata.
#[tokio::test]
async fn a_body_with_null_metadata_keeps_its_precondition() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(config_map(Create, "a").body(json!({})))
        .await;
    let body = json!({"metadata": null, "data": {"k": "1"}});
    for verb in [Replace, Apply] {
        let change = config_map(verb, "a")
            .body(body.clone())
            .precondition(Some("u"), None);
        let fault = cluster.send(change).await.unwrap_err();
        assert_eq!(fault.kind, FaultKind::ResourceConflict, "{fault}");
    }
}

/// A server that has no other way to check the uid treats it as an immutable field.
#[tokio::test]
async fn an_immutable_uid_error_is_a_conflict() {
    let api = MockApi::new(|_| {
        let status = json!({
            "kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Invalid", "code": 422,
            "message": "ConfigMap \"a\" is invalid: metadata.uid: Invalid value: \"u\": field is immutable",
            "details": {"name": "a", "kind": "ConfigMap", "causes": [
                {"reason": "FieldValueInvalid", "message": "Invalid value: \"u\": field is immutable", "field": "metadata.uid"},
            ]},
        });
        Response::builder()
            .status(422)
            .body(full_body(status.to_string()))
            .unwrap()
    });
    let uid = Some("u");
    api.cluster
        .check(
            [
                config_map(Patch, "a").body(json!({})).precondition(uid, None),
                config_map(Apply, "a").body(json!({})).precondition(uid, None),
                config_map(Patch, "a").body(json!({"metadata": {"uid": "u"}})),
            ],
            expect![[r#"
                ResourceConflict: patch configmaps default/a: ConfigMap "a" is invalid: metadata.uid: Invalid value: "u": field is immutable (Invalid) [422]
                ResourceConflict: apply configmaps default/a: ConfigMap "a" is invalid: metadata.uid: Invalid value: "u": field is immutable (Invalid) [422]
                ResourceMutation: patch configmaps default/a: ConfigMap "a" is invalid: metadata.uid: Invalid value: "u": field is immutable (Invalid) [422]
            "#]],
        )
        .await;
}
