//! Every implementation of each store, and builders of config operations.

use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use configurator_core::fault::Fault;
use configurator_core::request::{
    ConfigAppConf, ConfigBasic, ConfigOperation, ConfigResource, ConfigTwoLayers, ConfigType,
    ConfigVerb,
};
use configurator_sinks::configstore::{ConfigStore, ConfigTransaction, EmbeddedConfigStore};
use configurator_sinks::secretstore::{
    EmbeddedSecretStore, KubernetesSecretStore, SealingKey, SecretStore,
};
use configurator_tests::controlplane::{ControlPlane, unique_name};
use configurator_tests::world::{StoreLocation, apply};
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use kube::Client;
use serde_json::json;
use tokio::task::JoinSet;

/// The implementations that a test runs on.
#[derive(Clone, Copy)]
pub enum Stores {
    /// The stores in memory, in a file and on the embedded API.
    Embedded,
    /// etcd, Vault and a real API.
    Real,
}

/// Declares the tests `NAME::embedded` and `NAME::real` for the function `NAME`. Further arguments configure their runtime.
macro_rules! on_all_stores {
    ($name:ident $(, $($runtime:tt)+)?) => {
        mod $name {
            use $crate::sink_conformance::fixture::Stores;

            #[tokio::test($($($runtime)+)?)]
            async fn embedded() -> anyhow::Result<()> {
                super::$name(Stores::Embedded).await
            }

            #[tokio::test($($($runtime)+)?)]
            async fn real() -> anyhow::Result<()> {
                super::$name(Stores::Real).await
            }
        }
    };
}
pub(crate) use on_all_stores;

impl Stores {
    /// Returns a client of the API, and a new namespace.
    pub async fn namespace(self) -> Result<(Client, String)> {
        let client = match self {
            Self::Embedded => StoreLocation::default().open().await?.cluster.client,
            Self::Real => ControlPlane::shared().await?.client().await?,
        };
        let name = unique_name("store");
        apply(
            &client,
            &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}),
        )
        .await?;
        Ok((client, name))
    }

    pub async fn config(self, folder: &Path) -> Result<Vec<(&'static str, Arc<dyn ConfigStore>)>> {
        Ok(match self {
            Self::Embedded => vec![
                ("memory", Arc::new(EmbeddedConfigStore::memory())),
                (
                    "file",
                    Arc::new(EmbeddedConfigStore::open(&folder.join("config.redb"))?),
                ),
            ],
            Self::Real => vec![(
                "etcd",
                Arc::new(ControlPlane::shared().await?.config_store()),
            )],
        })
    }

    pub async fn secret(self, folder: &Path) -> Result<Vec<(&'static str, Arc<dyn SecretStore>)>> {
        let key = SealingKey::random()?;
        let (client, namespace) = self.namespace().await?;
        let kubernetes: Arc<dyn SecretStore> =
            Arc::new(KubernetesSecretStore::new(client, &namespace));
        Ok(match self {
            Self::Embedded => vec![
                ("kubernetes", kubernetes),
                ("memory", Arc::new(EmbeddedSecretStore::memory(&key))),
                (
                    "file",
                    Arc::new(EmbeddedSecretStore::open(&folder.join("secrets.redb"), &key).await?),
                ),
            ],
            Self::Real => vec![
                ("kubernetes", kubernetes),
                ("vault", Arc::new(vault(folder).await?)),
            ],
        })
    }
}

/// Returns a Vault store with a prefix that is unique to this folder.
async fn vault(folder: &Path) -> Result<VaultSecretStore> {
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
