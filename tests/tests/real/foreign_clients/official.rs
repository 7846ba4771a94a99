//! Informers of the official clients for Python and for Java.

use std::process::Command;

use configurator_tests::guests;
use expect_test::expect;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::foreign_clients::cluster::{Cluster, config_map, merge};
use crate::foreign_clients::program::Program;

/// Returns the command for the Python informer.
fn python(cluster: &Cluster) -> Command {
    let mut command = Command::new("python3");
    command
        .arg(guests::workspace().join("tests/servers/kopf/informer.py"))
        .arg(&cluster.namespace)
        .env("PYTHONPATH", guests::cache().unwrap().join("kopf"))
        // Do not write bytecode next to the sources.
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("KUBECONFIG", &cluster.kubeconfig);
    command
}

/// Returns the command for the Java informer, which Java compiles at startup.
fn java(cluster: &Cluster) -> Command {
    let packages = guests::cache().unwrap().join("java");
    assert!(
        packages.is_dir(),
        "the client for Java is not installed: run the tests with `cargo xtask test --full upstream`"
    );
    let mut command = Command::new("java");
    command
        .arg("-cp")
        .arg(packages.join("*"))
        .arg(guests::workspace().join("tests/servers/java/Informer.java"))
        .arg(&cluster.kubeconfig)
        .arg(&cluster.namespace);
    command
}

async fn check(cluster: Cluster, informer: fn(&Cluster) -> Command) {
    let maps = cluster.config_maps().await;
    let watched = json!({"watched": "yes"});
    cluster
        .create(config_map("first", watched.clone(), "1"))
        .await;
    let informer = Program::of(informer(&cluster));
    let until_events = |count: usize| informer.until(count, "events", |_| true);
    until_events(1);
    cluster.create(config_map("second", watched, "1")).await;
    cluster.create(config_map("other", json!({}), "1")).await;
    until_events(2);
    merge(&maps, "first", json!({"data": {"value": "2"}})).await;
    until_events(3);
    // The informer reports a deletion when an object stops matching the selector.
    let unlabeled = json!({"metadata": {"labels": {"watched": "no"}}});
    merge(&maps, "first", unlabeled).await;
    until_events(4);
    maps.delete("second", &DeleteParams::default())
        .await
        .unwrap();
    until_events(5);
    let lines: Vec<String> = informer.printed().iter().map(Value::to_string).collect();
    expect![[r#"
        {"data":{"value":"1"},"did":"ADDED","name":"first"}
        {"data":{"value":"1"},"did":"ADDED","name":"second"}
        {"data":{"value":"2"},"did":"MODIFIED","name":"first"}
        {"data":{"value":"2"},"did":"DELETED","name":"first"}
        {"data":{"value":"1"},"did":"DELETED","name":"second"}"#]]
    .assert_eq(&lines.join("\n"));
    informer.end();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_informer_in_python_sees_everything() {
    check(Cluster::embedded().await, python).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_informer_in_python_sees_everything_on_a_real_control_plane() {
    check(Cluster::shared().await, python).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_informer_in_java_sees_everything() {
    check(Cluster::embedded().await, java).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_informer_in_java_sees_everything_on_a_real_control_plane() {
    check(Cluster::shared().await, java).await;
}
