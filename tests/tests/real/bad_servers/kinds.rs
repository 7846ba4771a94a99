//! Kinds and namespaces that do not exist, or no longer exist.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_core::run::{Pause, Run};
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::configurator::{configurator, scripted};
use expect_test::expect;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};

use crate::bad_servers::cluster::Cluster;

/// Returns a Configurator that does nothing with objects of this kind.
fn idle_configurator(api_version: &str, kind: &str) -> Value {
    let watch = json!({"apiVersion": api_version, "kind": kind});
    configurator("idle", "nothing.wasm", watch)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn discovery_is_retried_for_a_kind_or_version_that_is_not_served() -> Result<()> {
    let cluster = Cluster::shared("late-kind").await?;
    let servers = cluster.servers(cluster.client.clone()).await?;
    let world = cluster.start_host(servers, |builder| builder).await?;
    cluster
        .apply(&idle_configurator("apps/v1beta9", "Deployment"))
        .await?;
    let actual = cluster
        .until_condition("idle", "Ready", "False WatchedKindMissing")
        .await?;
    expect![
        "False WatchedKindMissing: the API has no kind Deployment in apps/v1beta9; the host retries"
    ]
    .assert_eq(&actual);
    cluster
        .apply(&idle_configurator("kinds.example.com/v1", "Late"))
        .await?;
    let actual = cluster
        .until_condition(
            "idle",
            "Ready",
            "False WatchedKindMissing: the API has no kind Late",
        )
        .await?;
    expect!["False WatchedKindMissing: the API has no kind Late in kinds.example.com/v1; the host retries"].assert_eq(&actual);
    let definition = |versions: Value| {
        json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "lates.kinds.example.com"},
            "spec": {
                "group": "kinds.example.com", "scope": "Namespaced",
                "names": {"plural": "lates", "kind": "Late"},
                "versions": versions,
            },
        })
    };
    let version = |name: &str, is_stored: bool| {
        json!({
            "name": name, "served": true, "storage": is_stored,
            "schema": {"openAPIV3Schema": {"type": "object"}},
        })
    };
    // The group exists, but the version does not.
    cluster
        .apply(&definition(json!([version("v1alpha1", true)])))
        .await?;
    let actual = cluster.condition("idle", "Ready").await?;
    assert!(actual.starts_with("False WatchedKindMissing"), "{actual}");
    cluster
        .apply(&definition(json!([
            version("v1alpha1", true),
            version("v1", false)
        ])))
        .await?;
    cluster
        .until_condition("idle", "Ready", "True Running")
        .await?;
    world.stop().await
}

/// The faults that caused runs to wait.
#[derive(Clone, Default)]
struct Faults(Arc<Mutex<Vec<String>>>);

impl RunObserver for Faults {
    fn on_run_end(&self, _: &Run, end: &RunEnd) {
        if let RunEnd::Paused(Pause::Resend { failure, .. }) = end {
            self.0.lock().unwrap().push(failure.fault.to_string());
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_to_a_terminating_namespace_is_retried_until_the_namespace_is_recreated()
-> Result<()> {
    let cluster = Cluster::shared("leaving").await?;
    let servers = cluster.servers(cluster.client.clone()).await?;
    let faults = Faults::default();
    let observer = faults.clone();
    let world = cluster
        .start_host(servers, |builder| builder.observer(observer))
        .await?;
    cluster.namespace("leaving").await?;
    let held = json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "held", "namespace": "leaving", "finalizers": ["tests.configurator.dev/held"]}});
    cluster.apply(&held).await?;
    let namespaces: Api<Namespace> = Api::all(cluster.client.clone());
    namespaces
        .delete("leaving", &DeleteParams::default())
        .await?;
    let created = json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "made", "namespace": "leaving"}, "data": {"a": "1"}});
    let mut maker = scripted(
        "maker",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"tests.configurator.dev/make": "yes"}}}),
        json!({"requests": [{"name": "made", "apply": created}]}),
        json!({"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["apply"]}]}),
    );
    maker["spec"]["retry"] =
        json!({"maxAttempts": 1000, "initialDelay": "100ms", "maxDelay": "500ms"});
    cluster.apply(&maker).await?;
    cluster
        .apply(&json!({"apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": "maker", "namespace": "default", "labels": {"tests.configurator.dev/make": "yes"}}}))
        .await?;
    let first = || faults.0.lock().unwrap().first().cloned();
    cluster
        .until("a fault", async || Ok(first().is_some()))
        .await?;
    expect![[r#"ResourceMutation: apply configmaps leaving/made: configmaps "made" is forbidden: unable to create new content in namespace leaving because it is being terminated (Forbidden)"#]].assert_eq(&first().unwrap());
    let maps: Api<ConfigMap> = Api::namespaced(cluster.client.clone(), "leaving");
    let remove_finalizers = json!({"metadata": {"finalizers": null}});
    maps.patch(
        "held",
        &PatchParams::default(),
        &Patch::Merge(&remove_finalizers),
    )
    .await?;
    cluster
        .until("the namespace is deleted", async || {
            Ok(namespaces.get_opt("leaving").await?.is_none())
        })
        .await?;
    cluster
        .until("a run reports the missing namespace", async || {
            let faults = faults.0.lock().unwrap();
            Ok(faults
                .iter()
                .any(|fault| fault.starts_with("ResourceNotFound")))
        })
        .await?;
    cluster.namespace("leaving").await?;
    cluster
        .until("the ConfigMap is created", async || {
            Ok(maps.get_opt("made").await?.is_some())
        })
        .await?;
    world.stop().await
}
