//! Shared informers of client-go. They list, watch, and resume after the server was unavailable.

use expect_test::expect;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, DeleteParams, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use crate::foreign_clients::cluster::{Cluster, config_map, merge, widget};
use crate::foreign_clients::program::Program;

/// Returns the events that an informer delivered, one per line, excluding redeliveries.
fn transcript(program: &Program, informer: &str) -> String {
    let printed = program.printed();
    let is_event = |verb: &'static str| move |document: &Value| document[verb] == informer;
    let mut lines = Vec::new();
    for document in &printed {
        let text = |field: &str| document[field].as_str().unwrap_or_default().to_owned();
        if is_event("synced")(document) {
            lines.push(format!("synced: {}", document["objects"]));
        } else if is_event("added")(document) {
            let when = if document["initial"] == true {
                ", initial"
            } else {
                ""
            };
            lines.push(format!("added {}: {}{when}", text("name"), text("value")));
        } else if is_event("updated")(document) {
            let (before, after) = (text("before"), text("value"));
            lines.push(format!("updated {}: {before} -> {after}", text("name")));
        } else if is_event("deleted")(document) && document["missed"] == true {
            let name = text("name");
            let name = name.split('/').next_back().unwrap_or_default();
            lines.push(format!("deleted {name}: unknown"));
        } else if is_event("deleted")(document) {
            lines.push(format!("deleted {}: {}", text("name"), text("value")));
        }
    }
    // A list has no order, and an informer reports that it is synced while it still delivers the listed objects.
    let first = lines
        .iter()
        .filter(|line| line.ends_with("initial") || line.starts_with("synced"));
    let first = first.count();
    lines[..first].sort();
    lines.join("\n")
}

/// Waits until an informer has delivered `count` changes.
#[track_caller]
fn until_changes(program: &Program, informer: &str, count: usize) {
    program.until(count, informer, |document| {
        ["added", "updated", "deleted"]
            .iter()
            .any(|verb| document[verb] == informer)
    });
}

async fn check(mut cluster: Cluster) {
    let maps = cluster.config_maps().await;
    let widgets = cluster.widgets().await;
    cluster
        .create(config_map("first", json!({"watched": "yes"}), "1"))
        .await;
    cluster.create(config_map("plain", json!({}), "1")).await;
    cluster.create(widget("sky", "blue")).await;
    cluster.create(widget("rose", "red")).await;

    let mut program = Program::start(&cluster, "informer", &["-resync", "1s"]);
    program.until(3, "synced", |document| !document["synced"].is_null());
    until_changes(&program, "configmaps", 1);
    until_changes(&program, "widgets", 2);
    until_changes(&program, "red", 1);

    // A watcher with a selector sees an addition when an object starts to match, and a deletion when the object stops matching.
    cluster
        .create(config_map("second", json!({"watched": "yes"}), "1"))
        .await;
    until_changes(&program, "configmaps", 2);
    merge(&maps, "first", json!({"data": {"value": "2"}})).await;
    until_changes(&program, "configmaps", 3);
    merge(
        &maps,
        "plain",
        json!({"metadata": {"labels": {"watched": "now"}}}),
    )
    .await;
    until_changes(&program, "configmaps", 4);
    merge(
        &maps,
        "second",
        json!({"metadata": {"labels": {"watched": null}}}),
    )
    .await;
    until_changes(&program, "configmaps", 5);
    cluster.delete(&maps, "first").await;
    until_changes(&program, "configmaps", 6);
    merge(&widgets, "sky", json!({"spec": {"color": "red"}})).await;
    until_changes(&program, "widgets", 3);
    until_changes(&program, "red", 2);
    merge(&widgets, "rose", json!({"spec": {"color": "green"}})).await;
    until_changes(&program, "widgets", 4);
    until_changes(&program, "red", 3);

    // Listers respond from the informers' caches.
    let response = program.request("configmaps watched=now", |document| {
        document["listed"] == "configmaps"
    });
    assert_eq!(response["values"], json!({"plain": "1"}));
    let response = program.request("widgets red", |document| document["listed"] == "widgets");
    assert_eq!(response["names"], json!(["sky"]));
    for name in ["plain", "sky", "rose"] {
        program.until(2, "a resync", |document| {
            !document["again"].is_null() && document["name"] == name
        });
    }

    cluster.restart().await;
    let maps = cluster.config_maps().await;
    let widgets = cluster.widgets().await;
    cluster
        .create(config_map("third", json!({"watched": "yes"}), "1"))
        .await;
    until_changes(&program, "configmaps", 7);
    cluster.delete(&maps, "plain").await;
    until_changes(&program, "configmaps", 8);
    // An informer that sees this Widget has reconnected.
    cluster.create(widget("dusk", "red")).await;
    until_changes(&program, "widgets", 5);
    until_changes(&program, "red", 4);
    cluster.delete(&widgets, "sky").await;
    until_changes(&program, "widgets", 6);
    until_changes(&program, "red", 5);
    let response = program.request("configmaps watched", |document| {
        document["listed"] == "configmaps"
    });
    assert_eq!(response["names"], json!(["third"]));

    expect![[r#"
        added first: 1, initial
        synced: 1
        added second: 1
        updated first: 1 -> 2
        added plain: 1
        deleted second: 1
        deleted first: 2
        added third: 1
        deleted plain: 1"#]]
    .assert_eq(&transcript(&program, "configmaps"));
    expect![[r#"
        added rose: red, initial
        added sky: blue, initial
        synced: 2
        updated sky: blue -> red
        updated rose: red -> green
        added dusk: red
        deleted sky: red"#]]
    .assert_eq(&transcript(&program, "widgets"));
    expect![[r#"
        added rose: red, initial
        synced: 1
        added sky: red
        deleted rose: red
        added dusk: red
        deleted sky: red"#]]
    .assert_eq(&transcript(&program, "red"));
    stop_and_check_errors(program);
}

/// Stops a program and checks that its only errors are about the unavailable server.
#[track_caller]
fn stop_and_check_errors(program: Program) {
    let ended = program.end();
    let broken = ended
        .printed
        .iter()
        .filter(|document| !document["broken"].is_null());
    let broken = broken.map(|document| document["error"].as_str().unwrap().to_owned());
    for warning in broken.chain(ended.warnings()) {
        let outage_messages = [
            "connection refused",
            "EOF",
            "connection reset",
            "too old resource version",
        ];
        assert!(
            outage_messages.iter().any(|part| warning.contains(part)),
            "{warning}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn informers_follow_the_embedded_api() {
    check(Cluster::embedded().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn informers_follow_a_real_control_plane() {
    check(Cluster::dedicated().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn informers_find_changes_made_while_they_were_disconnected() {
    let mut cluster = Cluster::embedded().await;
    for name in ["kept", "changed", "gone"] {
        cluster
            .create(config_map(name, json!({"watched": "yes"}), "1"))
            .await;
    }
    let program = Program::start(&cluster, "informer", &[]);
    program.until(3, "synced", |document| !document["synced"].is_null());
    until_changes(&program, "configmaps", 3);
    cluster
        .restart_after(async |client| {
            let maps: Api<ConfigMap> = Api::default_namespaced(client);
            let change = Patch::Merge(json!({"data": {"value": "2"}}));
            maps.patch("changed", &PatchParams::default(), &change)
                .await
                .unwrap();
            maps.delete("gone", &DeleteParams::default()).await.unwrap();
            let new = config_map("new", json!({"watched": "yes"}), "1");
            let new = serde_json::from_value(new).unwrap();
            maps.create(&PostParams::default(), &new).await.unwrap();
        })
        .await;
    until_changes(&program, "configmaps", 6);
    let actual = transcript(&program, "configmaps");
    let mut lines: Vec<&str> = actual.lines().collect();
    lines.sort_unstable();
    expect![[r#"
        added changed: 1, initial
        added gone: 1, initial
        added kept: 1, initial
        added new: 1
        deleted gone: unknown
        synced: 3
        updated changed: 1 -> 2"#]]
    .assert_eq(&lines.join("\n"));
    stop_and_check_errors(program);
}
