//! The host refuses `spec.watch.related` unless a capability grants the watch. The tests of the simulated workloads cover the field's
//! behavior.

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_tests::configurator::scripted;
use configurator_tests::world::World;
use expect_test::{Expect, expect};
use serde_json::{Value, json};

/// Checks the `Ready` condition of a namespaced Configurator that may list and watch Pods and Nodes, but only list Secrets.
async fn check(related: Value, expected: Expect) -> Result<()> {
    let world = World::start().await?;
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "related": [related]});
    let rules = json!({"kubernetes": [
        {"apiGroups": [""], "resources": ["pods", "nodes"], "verbs": ["list", "watch"]},
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["list"]},
    ]});
    let mut configurator = scripted("related", watch, json!({}), rules);
    configurator["kind"] = json!("Configurator");
    configurator["metadata"]["namespace"] = json!("default");
    world.apply(&configurator).await?;
    let api = world
        .objects("configurator.dev/v1alpha1", "Configurator", "default")
        .await?;
    let ready = async || {
        let object = api.get("related").await?.data;
        let mut conditions = object["status"]["conditions"]
            .as_array()
            .into_iter()
            .flatten();
        anyhow::Ok(
            conditions
                .find(|found| found["type"] == "Ready" && found["status"] != "Unknown")
                .cloned(),
        )
    };
    world
        .until("the condition Ready", || async {
            Ok(ready().await?.is_some())
        })
        .await?;
    let ready = ready().await?.unwrap();
    expected.assert_eq(&format!(
        "{}: {}",
        text(&ready, "/reason"),
        text(&ready, "/message")
    ));
    world.stop().await
}

#[tokio::test]
async fn a_granted_kind_is_watched() -> Result<()> {
    check(
        json!({"apiVersion": "v1", "kind": "Pod"}),
        expect!["Running: runs start when objects change"],
    )
    .await
}

#[tokio::test]
async fn a_kind_needs_the_verb_watch() -> Result<()> {
    check(json!({"apiVersion": "v1", "kind": "Secret"}), expect![[r#"WatchNotAllowed: spec.watch.related[0]: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [secrets], namespaces: [default], verbs: [watch]}"#]]).await
}

#[tokio::test]
async fn a_tenant_cannot_watch_a_cluster_scoped_kind() -> Result<()> {
    check(json!({"apiVersion": "v1", "kind": "Node"}), expect![[r#"WatchNotAllowed: spec.watch.related[0]: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [nodes], namespaces: ["*"], verbs: [watch]}"#]]).await
}

#[tokio::test]
async fn a_missing_kind_is_named() -> Result<()> {
    check(
        json!({"apiVersion": "v1", "kind": "Teapot"}),
        expect!["WatchedKindMissing: the API has no kind Teapot in v1; the host retries"],
    )
    .await
}

#[tokio::test]
async fn the_interval_has_a_minimum() -> Result<()> {
    check(
        json!({"apiVersion": "v1", "kind": "Pod", "interval": "0s"}),
        expect!["Invalid: spec.watch.related[0].interval: must be at least 10ms"],
    )
    .await
}
