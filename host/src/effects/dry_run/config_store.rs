//! A config store that keeps its writes in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::fault::Fault;
use configurator_core::layers::{Read, Write};
use configurator_sinks::configstore::{
    Condition, ConfigStore, ConfigTransaction, Fence, TransactionOutcome, is_host_key,
};
use serde_json::json;
use tokio::sync::Mutex;

use super::change::{Approximation, ChangeAction};
use super::{Journal, diff};

/// A view of a store with the planned writes applied on top.
pub(crate) struct ConfigOverlay {
    store: Arc<dyn ConfigStore>,
    journal: Arc<Journal>,
    /// The planned writes. `None` marks a deleted key.
    written: Mutex<BTreeMap<String, Option<String>>>,
}

impl ConfigOverlay {
    pub(crate) fn new(store: Arc<dyn ConfigStore>, journal: Arc<Journal>) -> Self {
        Self {
            store,
            journal,
            written: Mutex::default(),
        }
    }

    async fn look_up(&self, reads: Vec<Read>) -> Result<BTreeMap<String, String>, Fault> {
        let mut found = BTreeMap::new();
        for read in reads {
            match read {
                Read::Key(key) => found.extend(self.get(&key).await?.map(|value| (key, value))),
                Read::First { prefix, limit } => {
                    found.extend(self.scan(&prefix).await?.into_iter().take(limit))
                }
            }
        }
        Ok(found)
    }

    async fn set(&self, key: String, after: Option<String>) -> Result<(), Fault> {
        let before = self.get(&key).await?;
        if before != after && !is_host_key(&key) {
            let [old, new] =
                [&before, &after].map(|value| value.as_ref().map(|value| json!({"value": value})));
            let (action, fields) = match (&old, &new) {
                (_, None) => (ChangeAction::Delete, Vec::new()),
                (None, _) => (ChangeAction::Create, diff(None, new.as_ref())),
                _ => (ChangeAction::Update, diff(old.as_ref(), new.as_ref())),
            };
            self.journal.record(
                action,
                (
                    super::Target::Other("config-store key"),
                    format!("config-store key {key}"),
                ),
                (fields, None),
                Some(Approximation::Store),
            );
        }
        self.written.lock().await.insert(key, after);
        Ok(())
    }
}

#[async_trait]
impl ConfigStore for ConfigOverlay {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        let plan = transaction.plan(&self.look_up(transaction.reads()?).await?)?;
        let changed = !plan.writes.is_empty();
        self.write(plan.writes, &[]).await?;
        Ok(TransactionOutcome {
            responses: plan.responses,
            changed,
        })
    }

    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        let mut found = BTreeMap::from_iter(self.store.scan(prefix).await?);
        for (key, value) in self.written.lock().await.iter() {
            match value {
                Some(value) if key.starts_with(prefix) => found.insert(key.clone(), value.clone()),
                _ => found.remove(key),
            };
        }
        Ok(found.into_iter().collect())
    }

    async fn get(&self, key: &str) -> Result<Option<String>, Fault> {
        match self.written.lock().await.get(key) {
            Some(value) => Ok(value.clone()),
            None => self.store.get(key).await,
        }
    }

    async fn write(&self, writes: Vec<Write>, _: &[Fence]) -> Result<(), Fault> {
        for write in writes {
            match write {
                Write::Put(key, value) => self.set(key, Some(value)).await?,
                Write::Delete(key) => self.set(key, None).await?,
                Write::DeletePrefix(prefix) => {
                    for (key, _) in self.scan(&prefix).await? {
                        self.set(key, None).await?;
                    }
                }
            }
        }
        Ok(())
    }

    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let found = self
            .look_up(conditions.iter().map(Condition::read).collect())
            .await?;
        let holds = conditions.iter().all(|condition| condition.holds(&found));
        if holds {
            self.write(writes, fences).await?;
        }
        Ok(holds)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.store.probe().await
    }
}
