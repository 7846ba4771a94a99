//! The *origin* of an object: the uids that it and its Configurator had before their first restore.
//!
//! Records follow the current uids. Values that others have seen derive from the origin, and so stay the same: the name of an inventory,
//! the labels of members, idempotency keys, the seeds of a machine, and the tokens of `undo`.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_core::restore::Identity;
use configurator_sinks::configstore::{ConfigStore, Fence};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::records::seal::HostKey;

/// The prefix of the keys `origins/{uid of the configurator}/{uid}`. Only restored objects have one.
pub(crate) const ORIGINS: &str = Family::Origins.prefix();

/// The origins of one Configurator's objects.
pub(crate) struct Origins {
    store: Arc<dyn ConfigStore>,
    configurator: String,
    known: Mutex<HashMap<String, OriginRecord>>,
    /// True if a record was learned after the last refresh of the state key.
    has_news: AtomicBool,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OriginRecord {
    pub(crate) object: ObjectRef,
    pub(crate) origin: Identity,
    /// The uids in the latest backup.
    pub(crate) previous: Identity,
    /// The name for which the history of the set is encrypted, if its partition has moved.
    pub(crate) history: Option<String>,
    /// False until all records have the current uids.
    pub(crate) is_complete: bool,
}

impl Origins {
    pub(crate) fn new(store: Arc<dyn ConfigStore>, configurator_uid: &str) -> Arc<Self> {
        Arc::new(Self {
            store,
            configurator: configurator_uid.to_owned(),
            known: Mutex::default(),
            has_news: AtomicBool::new(false),
        })
    }

    /// Returns the origin of the object with this uid.
    pub(crate) fn of(&self, uid: &str) -> Identity {
        self.get(uid)
            .map_or_else(|| self.current(uid), |record| record.origin)
    }

    pub(crate) fn current(&self, uid: &str) -> Identity {
        Identity {
            configurator: self.configurator.clone(),
            uid: uid.to_owned(),
        }
    }

    pub(crate) fn get(&self, uid: &str) -> Option<OriginRecord> {
        self.known.lock().get(uid).cloned()
    }

    /// Returns a part of each known record.
    pub(crate) fn collect<T: Ord>(&self, part: impl Fn(&str, &OriginRecord) -> T) -> BTreeSet<T> {
        self.known
            .lock()
            .iter()
            .map(|(uid, record)| part(uid, record))
            .collect()
    }

    /// Uses a record from now on, without storing it.
    pub(crate) fn assume(&self, uid: &str, record: OriginRecord) {
        if self.known.lock().insert(uid.to_owned(), record).is_none() {
            self.has_news.store(true, Ordering::SeqCst);
        }
    }

    /// Switches to the state key that came with the newly learned records. A worker calls this after each load, one call at a time.
    pub(crate) async fn refresh_key(&self, key: &HostKey) -> Result<(), Fault> {
        if self.has_news.load(Ordering::SeqCst) {
            key.refresh().await?;
            self.has_news.store(false, Ordering::SeqCst);
        }
        Ok(())
    }

    /// Learns all complete records.
    pub(crate) async fn load(&self) -> Result<(), Fault> {
        let prefix = key_of(&self.current(""));
        for (key, text) in self.store.scan(&prefix).await? {
            let record = parse(&text).filter(|record| record.is_complete);
            if let Some((uid, record)) = key.strip_prefix(&prefix).zip(record) {
                self.assume(uid, record);
            }
        }
        Ok(())
    }

    /// Returns the record of one object, and learns it if it is complete.
    pub(crate) async fn load_one(&self, uid: &str) -> Result<Option<OriginRecord>, Fault> {
        let record = self.read(&self.current(uid)).await?;
        if let Some(record) = record.clone().filter(|record| record.is_complete) {
            self.assume(uid, record);
        }
        Ok(record)
    }

    pub(crate) async fn read(&self, identity: &Identity) -> Result<Option<OriginRecord>, Fault> {
        Ok(self
            .store
            .get(&key_of(identity))
            .await?
            .as_deref()
            .and_then(parse))
    }

    pub(crate) async fn write(&self, uid: &str, record: &OriginRecord) -> Result<(), Fault> {
        let write = Write::Put(key_of(&self.current(uid)), json!(record).to_string());
        self.store.write(vec![write], &[]).await
    }

    /// Removes the record of a deleted object.
    pub(crate) async fn forget(&self, uid: &str, fences: &[Fence]) -> Result<(), Fault> {
        let write = Write::Delete(key_of(&self.current(uid)));
        self.store.write(vec![write], fences).await?;
        self.known.lock().remove(uid);
        Ok(())
    }
}

fn key_of(Identity { configurator, uid }: &Identity) -> String {
    format!("{ORIGINS}{configurator}/{uid}")
}

fn parse(text: &str) -> Option<OriginRecord> {
    serde_json::from_str(text).ok()
}
