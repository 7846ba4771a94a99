//! Whole runs: modules, host, embedded API and stores.

use std::collections::BTreeSet;

use anyhow::Result;
use configurator_tests::configurator::configurator;
use configurator_tests::controlplane::ControlPlane;
use configurator_tests::world::{SCENE, Servers, StoreLocation, WAIT_TIMEOUT, World};
use configurator_tiers::cases;
use expect_test::expect;
use futures::{StreamExt as _, TryStreamExt as _};
use http::{Request, Response};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Client;
use kube::api::{Api, DeleteParams, Patch, PatchParams, PostParams};
use kube::client::Body;
use serde_json::{Value, json};

const SHOP: &str = r#"
apiVersion: v1
kind: Namespace
metadata: {name: shop, annotations: {config.configurator.dev/region: north, config.configurator.dev/level: low}}
---
apiVersion: v1
kind: Node
metadata: {name: n1, annotations: {config.configurator.dev/disk: fast}}
---
apiVersion: v1
kind: Pod
metadata:
  name: web
  namespace: shop
  annotations: {config.configurator.dev/level: high}
spec:
  nodeName: n1
  containers: [{name: c, image: "nginx:1"}]
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pod_is_configured_and_its_configuration_is_deleted_with_it() -> Result<()> {
    check_pod_lifecycle(StoreLocation::default().open().await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pod_is_configured_and_cleaned_up_on_real_servers() -> Result<()> {
    check_pod_lifecycle(ControlPlane::shared().await?.servers().await?).await
}

async fn check_pod_lifecycle(servers: Servers) -> Result<()> {
    let world = World::start_scene(servers, "pod-config", WAIT_TIMEOUT, |builder| builder).await?;
    world
        .configure("pod-config", |object| {
            object["metadata"]["labels"][SCENE] = json!("pod-config");
            object["spec"]["watch"]["namespaces"] = json!(["shop"]);
        })
        .await?;
    world.apply_yaml(SHOP).await?;
    world.settled(&["pod-config"]).await?;
    world
        .until("the pod's entry", || async {
            Ok(!world.keys().await?.is_empty())
        })
        .await?;
    world.settled(&["pod-config"]).await?;
    let keys: Vec<String> = world
        .keys()
        .await?
        .into_iter()
        .map(|(key, _)| key)
        .collect();
    expect![[r#"
        appconf/shop/web/disk
        appconf/shop/web/level
        appconf/shop/web/region
        resources/pod/shop/web
        two/pods.shop.Pod.web
        two/pods.shop.Pod.web/web"#]]
    .assert_eq(&keys.join("\n"));
    let config_maps = world.objects("v1", "ConfigMap", "shop").await?;
    let config_map = config_maps.get("web-config").await?;
    expect![[r#"{"disk":"fast","level":"high","region":"north"}"#]]
        .assert_eq(&config_map.data["data"].to_string());
    assert!(world.has_secret("pod-shop.web").await?);

    // A change propagates.
    let pods = world.objects("v1", "Pod", "shop").await?;
    let patch = json!({"metadata": {"annotations": {"config.configurator.dev/level": null}}});
    pods.patch("web", &PatchParams::default(), &Patch::Merge(&patch))
        .await?;
    world
        .until("the changed ConfigMap", || async {
            Ok(config_maps.get("web-config").await?.data["data"]["level"] == "low")
        })
        .await?;

    // A deleted object leaves nothing behind.
    pods.delete("web", &DeleteParams::default()).await?;
    world
        .until("all keys are deleted", || async {
            Ok(world.keys().await?.is_empty())
        })
        .await?;
    world
        .until("no secret", || async {
            Ok(!world.has_secret("pod-shop.web").await?)
        })
        .await?;
    world
        .until("no ConfigMap", || async {
            Ok(config_maps.get_opt("web-config").await?.is_none())
        })
        .await?;
    world.stop().await
}

/// A number of objects that fills more than two pages of a list.
const MANY: usize = 1_200;

/// Checks that the host lists and runs each of many objects in a separate namespace.
async fn check_many_are_listed(servers: Servers, namespace: &str, count: usize) -> Result<()> {
    let world = World::start_scene(servers, namespace, WAIT_TIMEOUT, |builder| builder).await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}))
        .await?;
    let api: Api<ConfigMap> = Api::namespaced(world.client.clone(), namespace);
    futures::stream::iter(0..count)
        .map(|number| {
            let metadata = json!({"name": format!("map-{number}"), "labels": {"app": namespace}});
            let object: ConfigMap =
                serde_json::from_value(json!({ "metadata": metadata })).unwrap();
            let api = api.clone();
            async move { api.create(&PostParams::default(), &object).await.map(drop) }
        })
        .buffer_unordered(32)
        .try_collect::<()>()
        .await?;
    let mut declaration = configurator(
        namespace,
        "nothing.wasm",
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "namespaces": [namespace],
            "labelSelector": {"matchLabels": {"app": namespace}},
        }),
    );
    declaration["metadata"]["labels"][SCENE] = json!(namespace);
    world.apply(&declaration).await?;
    world
        .until("every object has run", || async {
            Ok(world.metric_sum("configurator_runs_total", namespace) >= count as u64)
        })
        .await?;
    world.settled(&[namespace]).await?;
    let runs = world.metric("configurator_runs_total");
    let matching: Vec<&str> = runs
        .lines()
        .filter(|line| line.contains(namespace))
        .collect();
    assert!(
        matching.len() == 1 && matching[0].ends_with(&format!(" {count}")),
        "{runs}"
    );
    world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?
        .delete(namespace, &DeleteParams::default())
        .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_listing_is_streamed() -> Result<()> {
    let info = ControlPlane::shared().await?;
    check_many_are_listed(info.servers().await?, "streamed", cases(100, MANY)).await?;
    let audit_log = std::fs::read_to_string(&info.kubernetes.audit)?;
    let requests: BTreeSet<String> = audit_log
        .lines()
        .filter(|line| line.contains("/namespaces/streamed/"))
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .filter(|event| {
            let object_ref = |field: &str| event["objectRef"][field].as_str();
            object_ref("namespace") == Some("streamed")
                && object_ref("resource") == Some("configmaps")
        })
        .filter_map(|event| {
            let streams = event["requestURI"]
                .as_str()?
                .contains("sendInitialEvents=true");
            let verb = event["verb"]
                .as_str()
                .filter(|verb| matches!(*verb, "list" | "watch"))?;
            Some(format!("{verb}, initial events: {streams}"))
        })
        .collect();
    assert_eq!(
        requests,
        BTreeSet::from(["watch, initial events: true".to_owned()])
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_embedded_api_streams_a_listing() -> Result<()> {
    check_many_are_listed(StoreLocation::default().open().await?, "streamed", MANY).await
}

/// Simulates a server that predates streaming lists or has them disabled.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_are_paginated_when_the_server_does_not_stream() -> Result<()> {
    let servers = StoreLocation::default().open().await?;
    let embedded = servers.cluster.client.clone();
    let front = tower::service_fn(move |request: Request<Body>| {
        let embedded = embedded.clone();
        async move {
            let query = request.uri().query().unwrap_or_default();
            if !query.contains("sendInitialEvents")
                || !request.uri().path().ends_with("/configmaps")
            {
                return embedded.send(request).await;
            }
            let status = json!({
                "kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Invalid", "code": 422,
                "message": "sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled",
            });
            let response = Response::builder().status(422);
            Ok(response
                .body(Body::from(status.to_string().into_bytes()))
                .unwrap())
        }
    });
    let client = Client::new(front, "default");
    let servers = Servers {
        cluster: client.into(),
        ..servers
    };
    check_many_are_listed(servers, "paged", MANY).await
}
