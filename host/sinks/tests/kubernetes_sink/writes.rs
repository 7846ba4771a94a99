//! Creates, patches, applies, and writes to subresources.

use configurator_core::request::KubernetesVerb::{Apply, Create, Delete, Get, Patch, Replace};
use configurator_core::request::{KubernetesRequest, Operation, PatchType};
use expect_test::expect;
use http::Method;
use kube::Client;
use serde_json::{Value, json};

use crate::cluster::{Cluster, define_widgets, render, render_fault, server, text};
use crate::mock_api::with_hook;
use crate::requests::{RequestSetters as _, config_map, deployment, request, spec, widget};

#[tokio::test]
async fn create_keeps_an_existing_object_unless_the_handler_asks_for_an_error() {
    let cluster = Cluster::new().await;
    let create = |value: &str, precheck_exist| KubernetesRequest {
        precheck_exist,
        ..config_map(Create, "a").body(json!({"data": {"k": value}}))
    };
    cluster
        .check(
            [
                create("1", true),
                create("2", true),
                create("3", false),
                config_map(Delete, "a"),
                create("4", false),
            ],
            expect![[r#"
                {"apiVersion":"v1","data":{"k":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"k":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
                ResourceConflict: create configmaps default/a: configmaps "a" already exists (AlreadyExists) [409]
                {"apiVersion":"v1","details":{"kind":"configmaps","name":"a"},"kind":"Status","metadata":{},"status":"Success"} (changed)
                {"apiVersion":"v1","data":{"k":"4"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_concurrently_created_object_is_returned_as_the_result() {
    let server = server().await;
    let cluster = with_hook(&server, async |request, server| {
        if *request.method() == Method::POST {
            let theirs = Cluster::of(Client::new(server, "default"));
            let create = config_map(Create, "a").body(json!({"data": {"k": "theirs"}}));
            theirs.send_ok(create).await;
        }
        request
    });
    let create = config_map(Create, "a").body(json!({"data": {"k": "ours"}}));
    cluster.check([create], expect![[r#"
        {"apiVersion":"v1","data":{"k":"theirs"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
    "#]]).await;
}

#[tokio::test]
async fn a_subresource_is_created_without_an_existence_check() {
    let cluster = Cluster::new().await;
    let pod = request(Create, "v1", "Pod", "a")
        .body(json!({"spec": {"containers": [{"name": "main", "image": "nginx"}]}}));
    cluster.send_ok(pod).await;
    let bind = || {
        request(Create, "v1", "Pod", "a")
            .subresource("binding")
            .body(json!({"apiVersion": "v1", "kind": "Binding", "target": {"kind": "Node", "name": "n1"}}))
    };
    cluster.check([bind(), bind()], expect![[r#"
        {"apiVersion":"v1","code":201,"kind":"Status","metadata":{},"status":"Success"} (changed)
        ResourceConflict: create pods/binding default/a: Operation cannot be fulfilled on pods/binding "a": pod a is already assigned to node "n1" (Conflict) [409]
    "#]]).await;
    let pod = cluster.send_ok(request(Get, "v1", "Pod", "a")).await;
    assert_eq!(text(&pod, "/spec/nodeName"), "n1");
}

#[tokio::test]
async fn each_patch_type_has_its_own_rules() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    cluster
        .send_ok(widget(Create, "a").body(json!({"spec": {"size": 1}})))
        .await;
    cluster
        .send_ok(config_map(Create, "a").body(json!({"data": {"a": "1", "b": "2"}})))
        .await;
    cluster
        .check(
            [
                config_map(Patch, "a").body(json!({"data": {"a": null, "c": "3"}})),
                config_map(Patch, "a").patch_type(PatchType::Json).body(json!([
                    {"op": "test", "path": "/data/c", "value": "3"},
                    {"op": "move", "from": "/data/c", "path": "/data/d"},
                ])),
                config_map(Patch, "a").patch_type(PatchType::Json).body(json!([
                    {"op": "test", "path": "/data/c", "value": "3"},
                    {"op": "remove", "path": "/data/d"},
                ])),
                widget(Patch, "a").body(json!({"spec": {"size": 2}})),
                widget(Patch, "a")
                    .patch_type(PatchType::Strategic)
                    .body(json!({"spec": {"size": 2}})),
                config_map(Patch, "a").body(json!([])),
            ],
            expect![[r#"
                {"apiVersion":"v1","data":{"b":"2","c":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"b":"2","d":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                ResourceMutation: patch configmaps default/a: the server rejected our request due to an error in our request (Invalid) [422]
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":2,"name":"a","namespace":"default"},"spec":{"size":2}} (changed)
                UnsupportedResourceOperation: patch widgets.example.com default/a: the body of the request was in an unknown format - accepted media types include: application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml (UnsupportedMediaType) [415]
                ResourceGeneric: the patch must be a JSON object
            "#]],
        )
        .await;
    // A strategic patch merges the containers of a Pod by their merge key. A merge patch replaces the list.
    cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let sidecar = json!({"spec": {"template": {"spec": {"containers": [{"name": "side", "image": "proxy"}]}}}});
    for (patch_type, containers) in [(PatchType::Strategic, 2), (PatchType::Merge, 1)] {
        let patch = deployment(Patch, "web")
            .patch_type(patch_type)
            .body(sidecar.clone());
        let object = cluster.send_ok(patch).await;
        let found = object.pointer("/spec/template/spec/containers").unwrap();
        assert_eq!(
            found.as_array().unwrap().len(),
            containers,
            "{patch_type:?}"
        );
    }
}

#[tokio::test]
async fn an_apply_removes_omitted_fields_and_takes_over_foreign_fields_only_if_forced() {
    let cluster = Cluster::new().await;
    let apply = |data: Value| config_map(Apply, "a").body(json!({"data": data}));
    let forced = |data: Value| KubernetesRequest {
        force: true,
        ..apply(data)
    };
    let mut actual = String::new();
    for (configurator, request) in [
        ("one", apply(json!({"a": "1", "b": "1"}))),
        ("two", apply(json!({"b": "1", "c": "1"}))),
        ("two", apply(json!({"a": "2", "b": "2", "c": "1"}))),
        ("one", apply(json!({"a": "1", "b": "1"}))),
        ("two", forced(json!({"a": "2", "c": "1"}))),
        ("one", apply(json!({"a": "1"}))),
        ("one", apply(json!({}))),
        ("two", apply(json!({"a": "2"}))),
    ] {
        let response = cluster.send_as(configurator, request).await;
        actual += &format!("{configurator}: {}", render(response));
    }
    expect![[r#"
        one: {"apiVersion":"v1","data":{"a":"1","b":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        two: {"apiVersion":"v1","data":{"a":"1","b":"1","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        two: ResourceConflict: apply configmaps default/a: Apply failed with 2 conflicts: conflicts with "ccfgr/one":
        - .data.a
        - .data.b (Conflict) [409]
        one: {"apiVersion":"v1","data":{"a":"1","b":"1","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
        two: {"apiVersion":"v1","data":{"a":"2","b":"1","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        one: ResourceConflict: apply configmaps default/a: Apply failed with 1 conflict: conflict with "ccfgr/two": .data.a (Conflict) [409]
        one: {"apiVersion":"v1","data":{"a":"2","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        two: {"apiVersion":"v1","data":{"a":"2"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
    "#]].assert_eq(&actual);
}

#[tokio::test]
async fn an_apply_conflict_names_the_manager_of_the_field() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let scale = deployment(Patch, "web")
        .subresource("scale")
        .body(json!({"spec": {"replicas": 2}}));
    cluster.send_as("scaler", scale).await.unwrap();
    let apply = deployment(Apply, "web").body(spec(3));
    let fault = cluster.send_as("owner", apply).await.unwrap_err();
    expect![[r#"
        ResourceConflict: apply deployments.apps default/web: Apply failed with 1 conflict: conflict with "ccfgr/scaler" with subresource "scale" using apps/v1: .spec.replicas (Conflict) [409]
    "#]].assert_eq(&render_fault(&fault));
}

#[tokio::test]
async fn a_write_that_changes_nothing_is_reported_as_unchanged() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    let apply = || config_map(Apply, "a").body(json!({"data": {"a": "1"}}));
    let patch = || config_map(Patch, "a").body(json!({"data": {"b": "1"}}));
    let replace = || config_map(Replace, "a").body(json!({"data": {"a": "1"}}));
    let spec = || widget(Apply, "a").body(json!({"spec": {"size": 1}}));
    let status = || {
        let status =
            json!({"apiVersion": "example.com/v1", "kind": "Widget", "status": {"seen": true}});
        widget(Apply, "a").subresource("status").body(status)
    };
    let requests = [
        apply(),
        apply(),
        config_map(Get, "a"),
        patch(),
        patch(),
        apply(),
        replace(),
        replace(),
        config_map(Create, "a").body(json!({})),
        // The status subresource shares the resource version of its object.
        spec(),
        status(),
        status(),
        spec(),
        config_map(Delete, "a"),
        config_map(Delete, "a"),
        apply(),
    ];
    let mut table = String::new();
    for request in requests {
        let operation = Operation::Kubernetes(request.clone());
        let response = cluster.send(request).await.unwrap();
        table += &format!("{operation}: {}\n", response.changed);
    }
    expect![[r#"
        apply configmaps default/a: true
        apply configmaps default/a: false
        get configmaps default/a: false
        patch configmaps default/a: true
        patch configmaps default/a: false
        apply configmaps default/a: false
        replace configmaps default/a: true
        replace configmaps default/a: false
        create configmaps default/a: false
        apply widgets.example.com default/a: true
        apply widgets.example.com/status default/a: true
        apply widgets.example.com/status default/a: false
        apply widgets.example.com default/a: false
        delete configmaps default/a: true
        delete configmaps default/a: false
        apply configmaps default/a: true
    "#]]
    .assert_eq(&table);
    // A sink that has not seen the object cannot know whether it changed, so it reports a change to be safe.
    let fresh = Cluster::of(cluster.client.clone());
    assert!(fresh.send(apply()).await.unwrap().changed);
    assert!(!fresh.send(apply()).await.unwrap().changed);
}

#[tokio::test]
async fn status_and_scale_are_read_and_written_separately_from_their_object() {
    let cluster = Cluster::new().await;
    let seen = |verb, seen: bool| {
        widget(verb, "a")
            .subresource("status")
            .body(json!({"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"size": 9}, "status": {"seen": seen}}))
    };
    define_widgets(&cluster).await;
    let created = cluster
        .send_ok(widget(Create, "a").body(json!({"spec": {"size": 1}, "status": {"seen": true}})))
        .await;
    let version = text(&created, "/metadata/resourceVersion").to_owned();
    cluster
        .check(
            [
                widget(Get, "a"),
                seen(Replace, true).precondition(None, Some(&version)),
                seen(Patch, false),
                seen(Apply, false),
                widget(Patch, "a").body(json!({"spec": {"size": 2}, "status": {"seen": true}})),
                widget(Get, "a").subresource("status"),
                widget(Get, "a").subresource("scale"),
            ],
            expect![[r#"
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1}}
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1},"status":{"seen":true}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1},"status":{"seen":false}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1},"status":{"seen":false}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":2,"name":"a","namespace":"default"},"spec":{"size":2},"status":{"seen":false}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":2,"name":"a","namespace":"default"},"spec":{"size":2},"status":{"seen":false}}
                UnsupportedResourceOperation: get widgets.example.com/scale default/a: the server has no subresource "widgets/scale"
            "#]],
        )
        .await;
    cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let scale = |verb, replicas: i64| {
        deployment(verb, "web")
            .subresource("scale")
            .body(json!({"spec": {"replicas": replicas}}))
    };
    cluster
        .check(
            [
                deployment(Get, "web").subresource("scale"),
                scale(Replace, 2),
                scale(Replace, 2),
                scale(Patch, 3),
                scale(Patch, -1),
            ],
            expect![[r#"
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":1},"status":{"replicas":0,"selector":"app=web"}}
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":2},"status":{"replicas":0,"selector":"app=web"}} (changed)
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":2},"status":{"replicas":0,"selector":"app=web"}}
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":3},"status":{"replicas":0,"selector":"app=web"}} (changed)
                ResourceMutation: patch deployments.apps/scale default/web: Scale.autoscaling "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
            "#]],
        )
        .await;
    let object = cluster.send_ok(deployment(Get, "web")).await;
    assert_eq!(object["spec"]["replicas"], 3);
}
