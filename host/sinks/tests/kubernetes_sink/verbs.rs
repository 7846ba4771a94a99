//! Each verb, on existing and absent objects.

use configurator_core::fault::FaultKind;
use configurator_core::request::KubernetesRequest;
use configurator_core::request::KubernetesVerb::{
    Apply, Create, Delete, Get, List, Patch, Replace,
};
use expect_test::expect;
use http::Response;
use serde_json::json;

use crate::cluster::{Cluster, define_widgets, text};
use crate::mock_api::{MockApi, full_body};
use crate::requests::{RequestSetters as _, config_map, deployment, widget, without_namespace};

#[tokio::test]
async fn each_verb_works_on_an_object() {
    let cluster = Cluster::new().await;
    cluster
        .check(
            [
                config_map(Create, "a").body(json!({"data": {"created": "1"}})),
                config_map(Get, "a"),
                config_map(List, ""),
                config_map(Patch, "a").body(json!({"data": {"patched": "2"}})),
                config_map(Replace, "a").body(json!({"data": {"replaced": "3"}})),
                config_map(Apply, "a").body(json!({"data": {"applied": "4"}})),
                config_map(Delete, "a"),
                config_map(Delete, "a"),
                config_map(Get, "a"),
                config_map(List, ""),
            ],
            expect![[r#"
                {"apiVersion":"v1","data":{"created":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"created":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
                {"apiVersion":"v1","data":{"created":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
                {"apiVersion":"v1","data":{"created":"1","patched":"2"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"replaced":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"applied":"4","replaced":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","details":{"kind":"configmaps","name":"a"},"kind":"Status","metadata":{},"status":"Success"} (changed)
                nothing
                ResourceNotFound: get configmaps default/a: configmaps "a" not found (NotFound) [404]
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn an_absent_object_is_not_found_except_by_verbs_that_create_or_delete() {
    let cluster = Cluster::new().await;
    let elsewhere = |verb| KubernetesRequest {
        namespace: "nowhere".into(),
        ..config_map(verb, "a")
    };
    cluster
        .check(
            [
                config_map(Get, "a"),
                config_map(Patch, "a").body(json!({})),
                config_map(Replace, "a").body(json!({})),
                config_map(Delete, "a"),
                deployment(Get, "a").subresource("scale"),
                deployment(Patch, "a").subresource("status").body(json!({})),
                deployment(Apply, "a")
                    .subresource("status")
                    .body(json!({"apiVersion": "apps/v1", "kind": "Deployment"})),
                config_map(Apply, "a").body(json!({})),
                elsewhere(Get),
                elsewhere(Create).body(json!({})),
                elsewhere(Apply).body(json!({})),
                elsewhere(Delete),
                KubernetesRequest {
                    name: String::new(),
                    ..elsewhere(List)
                },
            ],
            expect![[r#"
                ResourceNotFound: get configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: patch configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: replace configmaps default/a: configmaps "a" not found (NotFound) [404]
                nothing
                ResourceNotFound: get deployments.apps/scale default/a: deployments.apps "a" not found (NotFound) [404]
                ResourceNotFound: patch deployments.apps/status default/a: deployments.apps "a" not found (NotFound) [404]
                ResourceNotFound: apply deployments.apps/status default/a: deployments.apps "a" not found (NotFound) [404]
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                ResourceNotFound: get configmaps nowhere/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: create configmaps nowhere/a: namespaces "nowhere" not found (NotFound) [404]
                ResourceNotFound: apply configmaps nowhere/a: namespaces "nowhere" not found (NotFound) [404]
                nothing
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_kind_that_is_not_served_is_not_found() {
    let cluster = Cluster::new().await;
    let other_version = |verb| KubernetesRequest {
        version: "v2".into(),
        ..config_map(verb, "a")
    };
    cluster
        .check(
            [
                widget(Get, "a"),
                without_namespace(widget(List, "")),
                widget(Create, "a").body(json!({})),
                widget(Apply, "a").body(json!({})),
                widget(Delete, "a"),
                other_version(Get),
                deployment(Get, "a").subresource("logs"),
                config_map(Get, "a").subresource("status"),
            ],
            expect![[r#"
                ResourceNotFound: get widgets.example.com default/a: 404 Not Found [404]
                ResourceNotFound: list widgets.example.com: 404 Not Found [404]
                ResourceNotFound: create widgets.example.com default/a: 404 Not Found [404]
                ResourceNotFound: apply widgets.example.com default/a: 404 Not Found [404]
                nothing
                UnsupportedResourceOperation: get configmaps default/a: the server does not know this path, but serves configmaps in the version v1; check the request's version and namespace [404]
                UnsupportedResourceOperation: get deployments.apps/logs default/a: the server has no subresource "deployments/logs"
                UnsupportedResourceOperation: get configmaps/status default/a: the server has no subresource "configmaps/status"
            "#]],
        )
        .await;
}

#[tokio::test]
async fn fields_missing_from_a_body_are_filled_in_from_the_request() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    cluster
        .check(
            [
                config_map(Create, "a").body(json!({})),
                widget(Apply, "a")
                    .body(json!({"spec": {"size": 1}, "metadata": {"labels": {"a": "b"}}})),
                config_map(Apply, "a").body(json!({"metadata": null})),
            ],
            expect![[r#"
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"labels":{"a":"b"},"name":"a","namespace":"default"},"spec":{"size":1}} (changed)
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
            "#]],
        )
        .await;
    // A body that contradicts the request is the handler's error.
    cluster
        .check(
            [
                config_map(Replace, "a").body(json!({"kind": "Secret"})),
                config_map(Replace, "a").body(json!({"apiVersion": "v2"})),
                config_map(Replace, "a").body(json!({"metadata": {"name": "b"}})),
                config_map(Apply, "a").body(json!({"metadata": {"namespace": "other"}})),
                config_map(Replace, "a").body(json!({"metadata": "a"})),
                config_map(Replace, "a").body(json!([])),
                config_map(Create, "b"),
            ],
            expect![[r#"
                ResourceGeneric: the body has "Secret" as `kind`, but the request has "ConfigMap"
                ResourceGeneric: the body has "v2" as `apiVersion`, but the request has "v1"
                ResourceGeneric: the body has "b" as `name`, but the request has "a"
                ResourceGeneric: the body has "other" as `namespace`, but the request has "default"
                ResourceGeneric: the `metadata` of the body must be a JSON object
                ResourceGeneric: the body must be a JSON object
                ResourceGeneric: `create` needs `resource-body`
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_name_is_one_segment_of_the_path() {
    let api = MockApi::new(|_| Response::new(full_body("{}")));
    for name in ["a-b.c_d~e", "system:node", "a b+c&d=e", "ü"] {
        let request = KubernetesRequest {
            namespace: "n-s".into(),
            ..config_map(Get, name)
        };
        api.cluster.send(request).await.unwrap();
    }
    let list = config_map(List, "").selectors("a in (b,c),d!=e", "metadata.name=x&limit=1");
    // A response without items is not a list.
    let fault = api.cluster.send(list).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::ResourceGeneric, "{fault}");
    expect![[r#"
        GET /api/v1/namespaces/n-s/configmaps/a-b.c_d~e
        GET /api/v1/namespaces/n-s/configmaps/system%3Anode
        GET /api/v1/namespaces/n-s/configmaps/a%20b%2Bc%26d%3De
        GET /api/v1/namespaces/n-s/configmaps/%C3%BC
        GET /api/v1/namespaces/default/configmaps?limit=500&labelSelector=a%20in%20%28b%2Cc%29%2Cd%21%3De&fieldSelector=metadata.name%3Dx%26limit%3D1"#]].assert_eq(&api.requests());
}

#[tokio::test]
async fn every_write_has_the_field_manager_of_its_configurator() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(config_map(Create, "a").body(json!({"data": {"a": "1"}})))
        .await;
    let patch = config_map(Patch, "a").body(json!({"data": {"b": "1"}}));
    cluster.send_as("patching", patch).await.unwrap();
    let apply = config_map(Apply, "a").body(json!({"data": {"c": "1"}}));
    cluster.send_as("applying", apply).await.unwrap();
    let object = cluster.send_ok(config_map(Get, "a")).await;
    let managers: Vec<String> = object["metadata"]["managedFields"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| format!("{} {}", text(entry, "/manager"), text(entry, "/operation")))
        .collect();
    expect![[r#"
        ccfgr/applying Apply
        ccfgr/demo Update
        ccfgr/patching Update"#]]
    .assert_eq(&managers.join("\n"));
}

/// This host has no cache for handlers, so cached reads go to the server.
#[tokio::test]
async fn cached_reads_see_the_latest_write() {
    let cluster = Cluster::new().await;
    let cached = |verb, name| KubernetesRequest {
        cached: true,
        ..config_map(verb, name)
    };
    for value in ["1", "2"] {
        let apply = config_map(Apply, "a").body(json!({"data": {"k": value}}));
        cluster.send_ok(apply).await;
        assert_eq!(cluster.send_ok(cached(Get, "a")).await["data"]["k"], value);
        assert_eq!(cluster.send_ok(cached(List, "")).await["data"]["k"], value);
    }
    cluster.send(config_map(Delete, "a")).await.unwrap();
    cluster
        .check(
            [cached(Get, "a"), cached(List, "")],
            expect![[r#"
                ResourceNotFound: get configmaps default/a: configmaps "a" not found (NotFound) [404]
                nothing
            "#]],
        )
        .await;
}
