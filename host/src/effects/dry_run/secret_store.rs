//! A secret store that keeps its writes in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::secretstore::{Secret, SecretStore, is_host_secret, version_conflict};
use tokio::sync::Mutex;

use super::Journal;
use super::change::{Approximation, ChangeAction};

/// A view of a store with the planned writes applied on top. The changes in the journal omit secret values.
pub(crate) struct SecretOverlay {
    store: Arc<dyn SecretStore>,
    journal: Arc<Journal>,
    is_of_chart: bool,
    /// The planned writes, and the first answer for each other name, so that a run in progress causes no conflict. `None` marks an
    /// absent secret.
    known: Mutex<BTreeMap<String, Option<Secret>>>,
}

impl SecretOverlay {
    /// `is_of_chart` is true if the only handler is the host's own for charts, whose secrets are its records.
    pub(crate) fn new(
        store: Arc<dyn SecretStore>,
        journal: Arc<Journal>,
        is_of_chart: bool,
    ) -> Self {
        Self {
            is_of_chart,
            store,
            journal,
            known: Mutex::default(),
        }
    }

    async fn set(&self, name: &str, action: ChangeAction, secret: Option<Secret>) {
        if !is_host_secret(name) {
            self.journal
                .learn(|redactor| redactor.learn_values(secret.iter().map(|secret| &secret.value)));
            self.journal.record(
                action,
                (
                    match self.is_of_chart {
                        true => super::Target::Bookkeeping,
                        false => super::Target::Other("secret-store secret"),
                    },
                    format!("secret-store secret {name}"),
                ),
                (Vec::new(), None),
                Some(Approximation::Store),
            );
        }
        self.known.lock().await.insert(name.to_owned(), secret);
    }
}

#[async_trait]
impl SecretStore for SecretOverlay {
    async fn get(&self, name: &str) -> Result<Option<Secret>, Fault> {
        if let Some(secret) = self.known.lock().await.get(name) {
            return Ok(secret.clone());
        }
        let found = self.store.get(name).await?;
        if let Some(secret) = found.as_ref().filter(|_| !is_host_secret(name)) {
            self.journal
                .learn(|redactor| redactor.learn_values([&secret.value]));
        }
        let mut known = self.known.lock().await;
        Ok(known.entry(name.to_owned()).or_insert(found).clone())
    }

    fn is_granted(&self, name: &str) -> bool {
        self.store.is_granted(name)
    }

    async fn get_granted(&self, name: &str) -> Result<Option<Secret>, Fault> {
        let found = self.store.get_granted(name).await?;
        self.journal
            .learn(|redactor| redactor.learn_values(found.iter().map(|secret| &secret.value)));
        Ok(found)
    }

    async fn create(&self, name: &str, value: Document) -> Result<(Secret, bool), Fault> {
        match self.get(name).await? {
            Some(secret) => Ok((secret, false)),
            None => self.update(name, 0, value).await,
        }
    }

    async fn update(
        &self,
        name: &str,
        version: u64,
        value: Document,
    ) -> Result<(Secret, bool), Fault> {
        let (stored, action) = match self.get(name).await? {
            Some(secret) if secret.value.to_value() == value.to_value() => {
                return Ok((secret, false));
            }
            Some(secret) => (secret.version, ChangeAction::Update),
            None => (0, ChangeAction::Create),
        };
        if stored != version {
            return Err(version_conflict(name, version, stored));
        }
        let secret = Secret {
            version: version.saturating_add(1),
            value,
        };
        self.set(name, action, Some(secret.clone())).await;
        Ok((secret, true))
    }

    async fn delete(&self, name: &str) -> Result<bool, Fault> {
        let exists = self.get(name).await?.is_some();
        if exists {
            self.set(name, ChangeAction::Delete, None).await;
        }
        Ok(exists)
    }

    async fn delete_all(&self, folder: &str) -> Result<(), Fault> {
        Err(Fault::new(
            FaultKind::UnsupportedResourceOperation,
            format!("a preview cannot delete the folder {folder}"),
        ))
    }

    async fn folders(&self, folder: &str) -> Result<BTreeSet<String>, Fault> {
        self.store.folders(folder).await
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.store.probe().await
    }
}

#[cfg(test)]
mod tests {
    use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey};

    use super::*;

    #[tokio::test]
    async fn a_write_of_a_real_run_does_not_conflict_with_a_preview() {
        let value = |text: &str| Document::of(&text).unwrap();
        let store = Arc::new(EmbeddedSecretStore::memory(&SealingKey::random().unwrap()));
        store.create("record", value("old")).await.unwrap();
        let overlay = SecretOverlay::new(store.clone(), Arc::default(), false);
        let version = overlay.get("record").await.unwrap().unwrap().version;
        store
            .update("record", version, value("real"))
            .await
            .unwrap();
        assert!(
            overlay
                .update("record", version, value("planned"))
                .await
                .is_ok()
        );
        assert!(
            overlay
                .update("record", version, value("stale"))
                .await
                .is_err()
        );
    }
}
