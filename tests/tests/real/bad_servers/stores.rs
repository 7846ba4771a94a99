//! Stores that belong to another owner or do not meet the host's requirements.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_etcd::EtcdConfigStore;
use configurator_sinks::configstore::ConfigStore as _;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::configurator::scripted;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::operator::Operator;
use configurator_tests::world::Servers;
use configurator_vault::{VaultOptions, VaultSecretStore};
use expect_test::expect;
use serde_json::{Value, json};

use crate::bad_servers::cluster::Cluster;

/// Returns a Configurator that sends a store request for one ConfigMap.
fn store_configurator(request: Value) -> Value {
    scripted(
        "storing",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"tests.configurator.dev/store": "yes"}}}),
        json!({"requests": [request]}),
        json!({
            "configstore": [{"prefixes": [""], "verbs": ["update"]}],
            "secretstore": [{"names": ["*"], "verbs": ["create"]}],
        }),
    )
}

fn object() -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "stored", "namespace": "default", "labels": {"tests.configurator.dev/store": "yes"}}})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_prefix_claimed_by_another_cluster_is_not_written_until_it_is_released() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions {
        stores: 1,
        ..ControlPlaneOptions::API
    })
    .await?;
    let options = cluster.info.etcd_options("tests/claimed/");
    let store = Arc::new(EtcdConfigStore::new(options));
    store.claim("another").await?;
    let servers = Servers {
        config: store.clone(),
        ..cluster.servers(cluster.client.clone()).await?
    };
    let world = cluster.start_host(servers, |builder| builder).await?;
    let put = json!({"name": "kept", "put": {"key": "kept", "value": "1"}});
    cluster.apply(&store_configurator(put)).await?;
    cluster.apply(&object()).await?;
    let actual = cluster
        .until_condition("storing", "Degraded", "True SinkUnavailable")
        .await?;
    let uid = actual.split("not to ").nth(1).unwrap_or_default();
    let uid = uid.split(':').next().unwrap_or_default();
    expect![[r#"True SinkUnavailable: runs are parked until the configstore sink is available again: the config store: the keys under "tests/claimed/" belong to the cluster another, not to UID: give this host another prefix, or run `configurator restore --take-over-store` after a restore"#]].assert_eq(&actual.replace(uid, "UID"));
    assert!(world.keys().await?.is_empty());
    store
        .write(vec![Write::Delete("owner".into())], &[])
        .await?;
    cluster
        .until_condition("storing", "Degraded", "False AsExpected")
        .await?;
    cluster
        .until("the key", async || Ok(!world.keys().await?.is_empty()))
        .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missing_or_kv_v1_mount_parks_runs_until_it_is_fixed() -> Result<()> {
    let cluster = Cluster::shared("late-mount").await?;
    let vault = Operator::new(&cluster.info)?;
    let secrets = Arc::new(VaultSecretStore::new(VaultOptions {
        mount: "later".into(),
        ..cluster.info.vault_options()
    })?);
    let servers = Servers {
        secrets: secrets.clone(),
        ..cluster.servers(cluster.client.clone()).await?
    };
    let world = cluster.start_host(servers, |builder| builder).await?;
    let secret = json!({"name": "made", "secret": "made"});
    cluster.apply(&store_configurator(secret)).await?;
    cluster.apply(&object()).await?;
    let actual = cluster
        .until_condition("storing", "Degraded", "True SinkUnavailable")
        .await?;
    expect![[r#"True SinkUnavailable: runs are parked until the secretstore sink is available again: create secret "made": Vault has nothing mounted at later/: mount a KV engine of version 2 there with `vault secrets enable -path=later kv-v2`, or correct the setting `mount`"#]].assert_eq(&actual);
    vault
        .write(
            "sys/mounts/later",
            json!({"type": "kv", "options": {"version": "1"}}),
        )
        .await?;
    cluster
        .until("the probe has seen the mount", async || {
            let probed = secrets.probe().await;
            Ok(probed.is_err_and(|fault| fault.message.contains("version 1")))
        })
        .await?;
    vault
        .write(
            "sys/mounts/later/tune",
            json!({"options": {"version": "2"}}),
        )
        .await?;
    cluster
        .until_condition("storing", "Degraded", "False AsExpected")
        .await?;
    cluster
        .until("the secret", async || world.has_secret("made").await)
        .await?;
    world.stop().await
}
