//! A kopf operator that uses the official Python client.

use std::process::Command;

use configurator_tests::guests;
use expect_test::expect;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::foreign_clients::cluster::{Cluster, merge, widget};
use crate::foreign_clients::program::Program;

fn start(cluster: &Cluster) -> Program {
    let packages = guests::cache().unwrap().join("kopf");
    assert!(
        packages.is_dir(),
        "kopf is not installed: run the tests with `cargo xtask test --full upstream`"
    );
    let handlers = guests::workspace().join("tests/servers/kopf/handlers.py");
    let mut command = Command::new("python3");
    command
        .args(["-m", "kopf", "run", "--standalone", "--log-format=json"])
        .args(["--namespace", &cluster.namespace])
        .arg(handlers)
        .env("PYTHONPATH", packages)
        // Do not write bytecode next to the sources.
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("KUBECONFIG", &cluster.kubeconfig);
    Program::of(command)
}

async fn check(cluster: Cluster) {
    let widgets = cluster.widgets().await;
    let maps = cluster.config_maps().await;
    cluster.create(widget("first", "red")).await;
    let operator = start(&cluster);
    let until_printed = |fields: Value| {
        operator.until(1, &fields.to_string(), |document| {
            fields
                .as_object()
                .unwrap()
                .iter()
                .all(|(key, value)| document[key] == *value)
        });
    };
    until_printed(json!({"did": "create", "widget": "first", "color": "red"}));
    until_printed(json!({"did": "see", "type": "ADDED", "config_map": "first", "color": "red"}));
    let mut second = widget("second", "red");
    second["spec"]["size"] = json!(7);
    cluster.create(second).await;
    until_printed(json!({"did": "begin", "widget": "second"}));
    until_printed(json!({"did": "create", "widget": "second"}));
    merge(
        &widgets,
        "first",
        json!({"metadata": {"labels": {"kind": "warm"}}}),
    )
    .await;
    until_printed(json!({"did": "label", "widget": "first"}));
    merge(&widgets, "first", json!({"spec": {"color": "blue"}})).await;
    until_printed(json!({"did": "update", "widget": "first", "old": "red", "new": "blue"}));
    until_printed(
        json!({"did": "see", "type": "MODIFIED", "config_map": "first", "color": "blue"}),
    );

    // kopf keeps a finalizer on each object that it handles until the object's daemons have ended.
    cluster.delete(&widgets, "second").await;
    until_printed(json!({"did": "end", "widget": "second"}));
    until_printed(json!({"did": "delete", "widget": "second", "alike": ["second"]}));
    cluster
        .until(&maps, "second", |found| found.is_none())
        .await;
    until_printed(json!({"did": "see", "type": "DELETED", "config_map": "second"}));

    // kopf stores the last handled state in the object.
    let is_idle = |found: Option<&kube::api::DynamicObject>| {
        found.is_some_and(|found| {
            let progress = found.data["status"]["kopf"]["progress"].as_object();
            let seen = found
                .metadata
                .annotations
                .as_ref()
                .and_then(|all| all.get(LAST_HANDLED));
            progress.is_none_or(|progress| progress.is_empty())
                && seen.is_some_and(|seen| seen.contains("blue"))
        })
    };
    let first = cluster.until(&widgets, "first", is_idle).await.unwrap();
    expect![[r#"finalizers ["clients.configurator.dev/kopf"], annotations {"kopf.zalando.org/last-handled-configuration":"{\"spec\":{\"color\":\"blue\",\"size\":3},\"metadata\":{\"labels\":{\"kind\":\"warm\"}}}\n"}, spec {"color":"blue","size":3}, status {"create":{"made":"first"}}"#]].assert_eq(&format!(
        "finalizers {:?}, annotations {}, spec {}, status {}",
        first.metadata.finalizers.unwrap_or_default(),
        json!(first.metadata.annotations),
        first.data["spec"],
        first.data["status"]
    ));
    let mut events: Vec<String> = cluster
        .list("v1", "Event")
        .await
        .iter()
        .map(|event| {
            let involved = &event["involvedObject"];
            format!(
                "{} {} {} {}: {}",
                involved["kind"],
                involved["name"],
                event["type"],
                event["reason"],
                event["message"]
            )
        })
        .collect();
    events.sort();
    events.dedup();
    expect![[r#"
        "Widget" "first" "Normal" "Made": "ConfigMap first is made"
        "Widget" "second" "Normal" "Made": "ConfigMap second is made""#]]
    .assert_eq(&events.join("\n"));

    let ended = operator.terminate();
    assert_eq!(
        ended.warnings(),
        ["Handler 'create' failed temporarily: not yet"; 2]
    );
    assert_eq!(ended.printed.last().unwrap(), &json!({"did": "stop"}));
    // The operator has stopped, so remove its finalizer manually.
    merge(&widgets, "first", json!({"metadata": {"finalizers": null}})).await;
    widgets
        .delete("first", &DeleteParams::default())
        .await
        .unwrap();
    cluster.until(&maps, "first", |found| found.is_none()).await;
}

const LAST_HANDLED: &str = "kopf.zalando.org/last-handled-configuration";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kopf_works_on_the_embedded_api() {
    check(Cluster::embedded().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kopf_works_on_a_real_control_plane() {
    check(Cluster::shared().await).await;
}
