//! The ledger of handled objects. It lets the host detect deletions that happened while no host was watching.
//!
//! The config store has one key per object: `ledger/{uid of the configurator}/{uid}` with `{"namespace", "name", "nonce"}`. The host writes
//! this key before the first side effect for the object, and removes the key when the deletion phases are done.
//!
//! An object can reappear with the same uid while the host removes its record, because a label selects it again. Each new record therefore
//! gets a random number, its *nonce*. A removal applies only to the record with that nonce.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Weak};

use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::lifecycle::LedgerEntry;
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_sinks::configstore::{Condition, ConfigStore, Fence, segments_below};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::records::part::Part;
use crate::records::seal::random;

/// The prefix of records in the config store.
const PREFIX: &str = Family::Ledger.prefix();

/// The ledger of one Configurator.
#[derive(Clone)]
pub struct Ledger {
    pub(crate) store: Arc<dyn ConfigStore>,
    pub(crate) prefix: String,
    /// The records that this host knows of.
    recorded: Part<Option<LedgerEntry>>,
    /// The records whose removal is pending. Each counts for as long as its [`EndedRecord`] exists.
    ended: Arc<Mutex<VecDeque<Weak<Entry>>>>,
}

/// The key and the text of a record.
type Entry = (String, String);

#[derive(Serialize, Deserialize)]
struct Record {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    namespace: String,
    name: String,
    /// The nonce of the record. It is zero in records from earlier versions, which had no such field.
    #[serde(default, skip_serializing_if = "is_zero")]
    nonce: u64,
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde requires this signature"
)]
const fn is_zero(nonce: &u64) -> bool {
    *nonce == 0
}

/// A record that is due for removal. A later record of the same object has another nonce and stays.
#[derive(Debug)]
pub struct EndedRecord {
    entry: Arc<Entry>,
}

impl Ledger {
    /// Creates the ledger for the Configurator with this uid.
    #[must_use]
    pub fn new(store: Arc<dyn ConfigStore>, configurator_uid: &str) -> Self {
        Self {
            store,
            prefix: format!("{PREFIX}{configurator_uid}/"),
            recorded: Part::detached(),
            ended: Arc::default(),
        }
    }

    /// Keeps the known records in those of a worker.
    pub(crate) fn of_worker(self, recorded: Part<Option<LedgerEntry>>) -> Self {
        Self { recorded, ..self }
    }

    /// Returns the recorded objects with their uids. Omits the records that await their [removal](Self::end).
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn read(&self) -> Result<Vec<(ObjectRef, String)>, Fault> {
        let found = self.scan().await?.into_iter().map(|(key, uid, entry)| {
            self.recorded.open(&uid, |known| *known = Some(entry));
            (key, uid)
        });
        Ok(found.collect())
    }

    /// Works like [`read`](Self::read), but leaves it to the caller to remember the entries.
    pub(crate) async fn scan(&self) -> Result<Vec<(ObjectRef, String, LedgerEntry)>, Fault> {
        // The scan can still find a record whose removal completes meanwhile.
        let ended = self.pending_removals();
        let mut entries = self.store.scan(&self.prefix).await?;
        entries.retain(|entry| !ended.contains(entry));
        let mut found = Vec::with_capacity(entries.len());
        for (key, value) in entries {
            let uid = key
                .strip_prefix(&self.prefix)
                .unwrap_or_default()
                .to_owned();
            match serde_json::from_str::<Record>(&value) {
                Ok(record) => {
                    let key = ObjectRef {
                        namespace: record.namespace,
                        name: record.name,
                    };
                    let entry = LedgerEntry {
                        nonce: record.nonce,
                        is_stamped: false,
                    };
                    found.push((key, uid, entry));
                }
                Err(error) => {
                    tracing::warn!(target: "configurator_host::ledger", key, %error, "a record of the ledger cannot be read; the host skips it")
                }
            }
        }
        Ok(found)
    }

    /// Records the objects that are not recorded yet, and stamps the records of the others, if the fences still hold. A *fence* is a config
    /// store key that names the host that may write.
    ///
    /// # Errors
    /// Fails if the store cannot be written. The caller must then not act on the objects.
    pub async fn record(
        &self,
        objects: &[(ObjectRef, String)],
        fences: &[Fence],
    ) -> Result<(), Fault> {
        for (_, uid) in objects {
            self.stamp(uid, fences).await?;
        }
        let is_new = |(_, uid): &&(ObjectRef, String)| self.recorded.get(uid).is_none();
        let new = Vec::from_iter(objects.iter().filter(is_new));
        if new.is_empty() {
            return Ok(());
        }
        let nonce = u64::from_be_bytes(random()?);
        let writes = new
            .iter()
            .map(|(key, uid)| Write::Put(self.key(uid), serialize_record(key, nonce)))
            .collect();
        self.store.write(writes, fences).await?;
        let entry = LedgerEntry {
            nonce,
            is_stamped: true,
        };
        for (_, uid) in new {
            self.recorded.update(uid, |known| *known = Some(entry));
        }
        Ok(())
    }

    /// Takes over a record that this host has only read. Forgets the record if its earlier holder has removed it since.
    async fn stamp(&self, uid: &str, fences: &[Fence]) -> Result<(), Fault> {
        if self.recorded.get(uid).is_none_or(|known| known.is_stamped) {
            return Ok(());
        }
        let exists = self.store.stamp(&self.key(uid), fences).await?;
        self.recorded.update(uid, |known| match known {
            Some(known) if exists => known.is_stamped = true,
            _ => *known = None,
        });
        Ok(())
    }

    /// Removes the whole ledger after the Configurator is deleted.
    ///
    /// # Errors
    /// Fails if the store cannot be written.
    pub(crate) async fn remove_all(self, fences: &[Fence]) -> Result<(), Fault> {
        self.store
            .write(vec![Write::DeletePrefix(self.prefix)], fences)
            .await
    }

    /// Returns the uids of the Configurators that have records.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn owners(store: &dyn ConfigStore) -> Result<BTreeSet<String>, Fault> {
        segments_below(store, PREFIX).await
    }

    /// Releases the matching objects, which another host records from now on.
    pub fn release_objects(&self, is_released: impl Fn(&str) -> bool) {
        self.recorded.update_all(|uid, known| {
            known.take_if(|_| is_released(uid));
        });
    }

    /// Stops tracking an object, and returns the record to [remove](Self::remove). From now on the host must record the object again before
    /// it handles the object.
    #[must_use]
    pub fn end(&self, key: &ObjectRef, uid: &str) -> Option<EndedRecord> {
        let known = self.recorded.update(uid, Option::take)??;
        Some(self.end_entry(key, uid, known))
    }

    /// Works like [`end`](Self::end), for an entry that the caller has taken from the object's record.
    pub(crate) fn end_entry(&self, key: &ObjectRef, uid: &str, known: LedgerEntry) -> EndedRecord {
        let entry = Arc::new((self.key(uid), serialize_record(key, known.nonce)));
        let mut ended = self.ended.lock();
        while ended
            .front()
            .is_some_and(|oldest| oldest.strong_count() == 0)
        {
            ended.pop_front();
        }
        ended.push_back(Arc::downgrade(&entry));
        EndedRecord { entry }
    }

    fn pending_removals(&self) -> BTreeSet<Entry> {
        let ended = self.ended.lock();
        ended
            .iter()
            .filter_map(Weak::upgrade)
            .map(Arc::unwrap_or_clone)
            .collect()
    }

    /// Removes a record, unless a host has recorded the object again meanwhile.
    ///
    /// # Errors
    /// Fails if the store cannot be written. The host will then detect the deletion again.
    pub async fn remove(&self, ended: EndedRecord, fences: &[Fence]) -> Result<(), Fault> {
        let (key, text) = Entry::clone(&ended.entry);
        let conditions = [Condition::equals(key.as_str(), text)];
        let removal = vec![Write::Delete(key)];
        self.store
            .write_if(removal, &conditions, fences)
            .await
            .map(drop)
    }

    /// Returns the object that is recorded with this uid.
    pub(crate) async fn find(&self, uid: &str) -> Result<Option<ObjectRef>, Fault> {
        let text = self.store.get(&self.key(uid)).await?;
        let record = text.and_then(|text| serde_json::from_str(&text).ok());
        Ok(record.map(
            |Record {
                 namespace, name, ..
             }| ObjectRef { namespace, name },
        ))
    }

    /// Records a restored object, and removes the record of its previous uid without a cleanup.
    pub(crate) async fn carry(
        &self,
        key: &ObjectRef,
        previous: &str,
        uid: &str,
    ) -> Result<(), Fault> {
        if self.find(previous).await?.as_ref() == Some(key) {
            self.store
                .write(vec![Write::Delete(self.key(previous))], &[])
                .await?;
        }
        self.record(&[(key.clone(), uid.to_owned())], &[]).await
    }

    fn key(&self, uid: &str) -> String {
        format!("{}{uid}", self.prefix)
    }
}

fn serialize_record(key: &ObjectRef, nonce: u64) -> String {
    let record = Record {
        namespace: key.namespace.clone(),
        name: key.name.clone(),
        nonce,
    };
    // A record of strings and a number always serializes.
    serde_json::to_string(&record).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use async_trait::async_trait;
    use configurator_core::fault::FaultKind;
    use configurator_sinks::configstore::{
        ConfigTransaction, EmbeddedConfigStore, TransactionOutcome,
    };

    use super::*;

    /// A store that records writes, unless it is set to be unavailable.
    #[derive(Default)]
    struct RecordingStore {
        is_unavailable: AtomicBool,
        written: Mutex<Vec<Write>>,
    }

    #[async_trait]
    impl ConfigStore for RecordingStore {
        async fn transact(&self, _: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
            Ok(TransactionOutcome::default())
        }

        async fn scan(&self, _: &str) -> Result<Vec<(String, String)>, Fault> {
            Ok(Vec::new())
        }

        async fn write(&self, writes: Vec<Write>, _: &[Fence]) -> Result<(), Fault> {
            if self.is_unavailable.load(Ordering::Relaxed) {
                return Err(Fault::new(FaultKind::ConfigstoreUnavailable, "unavailable"));
            }
            self.written.lock().extend(writes);
            Ok(())
        }

        async fn write_if(
            &self,
            writes: Vec<Write>,
            _: &[Condition],
            _: &[Fence],
        ) -> Result<bool, Fault> {
            self.write(writes, &[]).await.map(|()| true)
        }

        async fn probe(&self) -> Result<(), Fault> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn an_object_is_recorded_only_once() {
        let store = Arc::new(RecordingStore::default());
        let ledger = Ledger::new(store.clone(), "c");
        let key = ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        };
        let objects = [(key, "uid".to_owned())];
        store.is_unavailable.store(true, Ordering::Relaxed);
        ledger.record(&objects, &[]).await.unwrap_err();
        store.is_unavailable.store(false, Ordering::Relaxed);
        ledger.record(&objects, &[]).await.unwrap();
        ledger.record(&objects, &[]).await.unwrap();
        let written = store.written.lock().clone();
        let [Write::Put(key, record)] = written.as_slice() else {
            panic!("{written:?}");
        };
        assert_eq!(key, "ledger/c/uid");
        let record: serde_json::Value = serde_json::from_str(record).unwrap();
        assert_eq!(
            (&record["namespace"], &record["name"]),
            (&"shop".into(), &"web".into())
        );
    }

    #[tokio::test]
    async fn a_recreated_record_is_not_removed() {
        let store = Arc::new(EmbeddedConfigStore::memory());
        let ledger = Ledger::new(store.clone(), "c");
        let key = ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        };
        let objects = [(key.clone(), "uid".to_owned())];
        ledger.record(&objects, &[]).await.unwrap();
        let first = ledger.end(&key, "uid").unwrap();
        ledger.record(&objects, &[]).await.unwrap();
        ledger.remove(first, &[]).await.unwrap();
        assert_eq!(store.scan("ledger/").await.unwrap().len(), 1);
        // Another host finds the second record and removes it.
        let other = Ledger::new(store.clone(), "c");
        assert_eq!(other.read().await.unwrap(), objects);
        let second = other.end(&key, "uid").unwrap();
        other.remove(second, &[]).await.unwrap();
        assert_eq!(store.scan("ledger/").await.unwrap(), []);
    }

    #[tokio::test]
    async fn a_read_omits_a_record_while_its_removal_is_pending() {
        let ledger = Ledger::new(Arc::new(EmbeddedConfigStore::memory()), "c");
        let key = ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        };
        let objects = [(key.clone(), "uid".to_owned())];
        ledger.record(&objects, &[]).await.unwrap();
        let given_up = ledger.end(&key, "uid").unwrap();
        assert_eq!(ledger.read().await.unwrap(), []);
        drop(given_up);
        assert_eq!(ledger.read().await.unwrap(), objects);
        // A later record of the same object counts.
        let _pending = ledger.end(&key, "uid").unwrap();
        ledger.record(&objects, &[]).await.unwrap();
        assert_eq!(ledger.read().await.unwrap(), objects);
    }

    #[tokio::test]
    async fn a_record_without_a_nonce_is_removed() {
        let store = Arc::new(EmbeddedConfigStore::memory());
        let record = r#"{"namespace":"shop","name":"web"}"#;
        let write = Write::Put("ledger/c/uid".into(), record.into());
        store.write(vec![write], &[]).await.unwrap();
        let ledger = Ledger::new(store.clone(), "c");
        let (key, uid) = ledger.read().await.unwrap().pop().unwrap();
        let ended = ledger.end(&key, &uid).unwrap();
        ledger.remove(ended, &[]).await.unwrap();
        assert_eq!(store.scan("ledger/").await.unwrap(), []);
    }
}
