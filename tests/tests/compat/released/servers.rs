//! The data of the release, and of a later release, in a real etcd and a real Vault.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use anyhow::Result;
use configurator_core::document::Document;
use configurator_core::layers::Write;
use configurator_etcd::EtcdConfigStore;
use configurator_sinks::configstore::{ClaimedStore, ConfigStore as _};
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane};
use configurator_tests::operator::Operator;
use configurator_vault::{VaultOptions, VaultSecretStore};
use etcd_client::GetOptions;
use serde::Deserialize;
use serde_json::{Value, json};

use super::data::{Stored, continue_work};
use super::fixture::Fixture;

/// An unused prefix in etcd and in Vault.
pub struct Stores {
    info: ConnectionInfo,
    prefix: String,
}

impl Stores {
    pub fn new(info: ConnectionInfo, name: &str) -> Self {
        let prefix = format!("compat-{name}-{}/", jiff::Timestamp::now().as_nanosecond());
        Self { info, prefix }
    }

    /// Returns the settings with which a host uses these stores.
    pub fn variables(&self) -> Vec<(&'static str, String)> {
        let Self { info, prefix } = self;
        let mut variables = vec![
            (
                "CONFIGURATOR_ETCD__ENDPOINTS",
                info.store.endpoints[0].clone(),
            ),
            ("CONFIGURATOR_ETCD__CA", info.ca.display().to_string()),
            (
                "CONFIGURATOR_ETCD__CERT",
                info.store.cert.display().to_string(),
            ),
            (
                "CONFIGURATOR_ETCD__KEY",
                info.store.key.display().to_string(),
            ),
            ("CONFIGURATOR_ETCD__PREFIX", prefix.clone()),
            ("CONFIGURATOR_VAULT__PREFIX", prefix.clone()),
        ];
        variables.extend(info.vault_variables());
        variables
    }

    /// Loads the archive `servers` into these stores and into the data folder.
    pub async fn restore(&self, fixture: &Fixture) -> Result<()> {
        fs::remove_dir_all(fixture.path("data"))?;
        fixture.add("servers")?;
        let operator = Operator::new(&self.info)?;
        for secret in serde_json::from_str::<Vec<FrozenSecret>>(&fixture.read("vault.json")?)? {
            // Vault assigns the version numbers.
            for _ in 0..secret.version {
                operator
                    .write(
                        &self.secret_path(&secret.path),
                        json!({"data": secret.data}),
                    )
                    .await?;
            }
        }
        for (key, value) in
            serde_json::from_str::<BTreeMap<String, String>>(&fixture.read("etcd.json")?)?
        {
            self.put(&key, &value).await?;
        }
        Ok(())
    }

    pub fn config(&self) -> EtcdConfigStore {
        EtcdConfigStore::new(self.info.etcd_options(&self.prefix))
    }

    pub fn secrets(&self) -> Result<VaultSecretStore> {
        Ok(VaultSecretStore::new(VaultOptions {
            prefix: self.prefix.clone(),
            ..self.info.vault_options()
        })?)
    }

    async fn etcd(&self) -> Result<etcd_client::Client> {
        Ok(
            etcd_client::Client::connect(&self.info.store.endpoints, Some(self.info.etcd_tls()?))
                .await?,
        )
    }

    async fn put(&self, key: &str, value: &str) -> Result<()> {
        self.etcd()
            .await?
            .put(format!("{}{key}", self.prefix), value, None)
            .await?;
        Ok(())
    }

    /// Returns the revision of the last write of each key that starts with `start`.
    pub async fn revisions(&self, start: &str) -> Result<Vec<i64>> {
        let all = Some(GetOptions::new().with_prefix());
        let found = self
            .etcd()
            .await?
            .get(format!("{}{start}", self.prefix), all)
            .await?;
        Ok(found.kvs().iter().map(|pair| pair.mod_revision()).collect())
    }

    fn secret_path(&self, name: &str) -> String {
        format!("secret/data/{}{name}", self.prefix)
    }
}

#[derive(Deserialize)]
struct FrozenSecret {
    path: String,
    version: u64,
    data: Value,
}

#[tokio::test(flavor = "multi_thread")]
async fn the_work_in_etcd_and_vault_continues() -> Result<()> {
    let stores = Stores::new(ControlPlane::shared().await?, "work");
    // The first archive provides the module.
    let fixture = Fixture::of("68d71fbf", &["embedded"])?;
    stores.restore(&fixture).await?;
    let host = || fixture.host().envs(stores.variables());
    let stored = async || Stored::read(&stores.config(), &stores.secrets()?).await;
    continue_work(&fixture, host, stored).await
}

#[tokio::test]
async fn a_new_etcd_prefix_gets_the_version_and_can_change_its_owner() -> Result<()> {
    let store = Stores::new(ControlPlane::shared().await?, "new").config();
    store.claim("first").await?;
    assert_eq!(store.get("format-version").await?.as_deref(), Some("2"));
    assert!(store.scan("").await?.is_empty());
    assert!(store.claim("second").await.is_err());
    store
        .write(vec![Write::Delete("owner".into())], &[])
        .await?;
    store.claim("second").await?;
    assert!(store.claim("first").await.is_err());
    Ok(())
}

#[tokio::test]
async fn a_newer_etcd_prefix_is_refused_and_unchanged() -> Result<()> {
    let stores = Stores::new(ControlPlane::shared().await?, "newer");
    let store = ClaimedStore::new(Arc::new(stores.config()), stores.info.client().await?);
    stores.put("format-version", "3").await?;
    stores.put("basic/a", "later").await?;
    let before = stores.revisions("").await?;
    for result in [
        store.probe().await,
        store.get("basic/a").await.map(drop),
        store
            .write(vec![Write::Delete("basic/a".into())], &[])
            .await,
    ] {
        let message = result.unwrap_err().message;
        assert!(message.contains("has format version 3"), "{message}");
    }
    assert_eq!(stores.revisions("").await?, before);
    Ok(())
}

#[tokio::test]
async fn a_newer_secret_in_vault_is_refused_and_unchanged() -> Result<()> {
    let stores = Stores::new(ControlPlane::shared().await?, "secret");
    let (operator, path) = (Operator::new(&stores.info)?, stores.secret_path("a"));
    operator
        .write(
            &path,
            json!({"data": {"json": "1", "configurator.dev/format-version": "3"}}),
        )
        .await?;
    let before = operator.read(&path).await?;
    let store = stores.secrets()?;
    for result in [
        store.get("a").await.map(drop),
        store.create("a", Document::parse("2")?).await.map(drop),
        store.update("a", 1, Document::parse("2")?).await.map(drop),
        store.delete("a").await.map(drop),
    ] {
        let message = result.unwrap_err().message;
        assert!(message.contains("has format version 3"), "{message}");
    }
    assert_eq!(operator.read(&path).await?["data"], before["data"]);
    Ok(())
}
