//! Every implementation of each store, and builders of config operations.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::fault::Fault;
use configurator_core::request::{
    ConfigAppConf, ConfigBasic, ConfigOperation, ConfigResource, ConfigTwoLayers, ConfigType,
    ConfigVerb,
};
use configurator_host::sinks::configstore::{ConfigStore, ConfigTransaction, EmbeddedConfigStore};
use configurator_host::sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore};
use configurator_tests::controlplane::ControlPlane;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use tokio::task::JoinSet;

pub async fn config_stores(
    folder: &std::path::Path,
) -> Result<Vec<(&'static str, Arc<dyn ConfigStore>)>> {
    Ok(vec![
        ("memory", Arc::new(EmbeddedConfigStore::memory())),
        (
            "file",
            Arc::new(EmbeddedConfigStore::open(&folder.join("config.redb"))?),
        ),
        (
            "etcd",
            Arc::new(ControlPlane::shared().await?.config_store()),
        ),
    ])
}

pub async fn secret_stores(
    folder: &std::path::Path,
) -> Result<Vec<(&'static str, Arc<dyn SecretStore>)>> {
    let key = SealingKey::random()?;
    Ok(vec![
        ("memory", Arc::new(EmbeddedSecretStore::memory(&key))),
        (
            "file",
            Arc::new(EmbeddedSecretStore::open(&folder.join("secrets.redb"), &key).await?),
        ),
        ("vault", Arc::new(vault(folder).await?)),
    ])
}

/// Returns a Vault store with a prefix that is unique to this folder.
async fn vault(folder: &std::path::Path) -> Result<VaultSecretStore> {
    let info = ControlPlane::shared().await?;
    let auth = VaultAuth::token(info.vault.token);
    let prefix = folder.file_name().unwrap().to_string_lossy();
    Ok(VaultSecretStore::new(VaultOptions {
        prefix: format!("conformance/{prefix}"),
        ca: Some(info.ca),
        ..VaultOptions::new(vec![info.vault.url], auth)
    })?)
}

pub fn pod(verb: ConfigVerb, uid: &str, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::Resource(ConfigResource {
        config_type: ConfigType::Pod,
        verb,
        name: "web".into(),
        uid: Some(uid.into()),
        namespace: Some("shop".into()),
        workload_kind: None,
        value: value.map(Into::into),
    })
}

pub fn conf(verb: ConfigVerb, key: &str, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::AppConf(ConfigAppConf {
        verb,
        pod_name: "web".into(),
        namespace: None,
        key: key.into(),
        value: value.map(Into::into),
    })
}

pub fn basic(verb: ConfigVerb, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::Basic(ConfigBasic {
        verb,
        key: "a/b".into(),
        value: value.map(Into::into),
    })
}

pub fn two_layers(verb: ConfigVerb, third: &str, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::TwoLayers(ConfigTwoLayers {
        verb,
        second_path: "index".into(),
        third_path: third.into(),
        value: value.map(Into::into),
    })
}

/// Returns a transaction for an object of the namespace `shop`.
pub fn transaction(operations: &[ConfigOperation]) -> ConfigTransaction {
    ConfigTransaction::new(operations, "shop")
}

/// Runs `writers` concurrent writes, each in its own task, and returns their results.
pub async fn concurrently<T, F>(writers: usize, write: impl Fn(usize) -> F) -> Result<Vec<T>, Fault>
where
    F: Future<Output = Result<T, Fault>> + Send + 'static,
    T: Send + 'static,
{
    let writing: JoinSet<_> = (0..writers).map(write).collect();
    writing.join_all().await.into_iter().collect()
}
