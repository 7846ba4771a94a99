//! The host's own records in Kubernetes Secrets. `docs/how-to/stores.md` describes the design.
//!
//! A record carries the *term* of its last writer: the [`Fence`] that this host held. A host that finds another term confirms that its own
//! fence is current, and then replaces the version of the record that it read. A new holder raises its fence before it stamps a record. An
//! earlier holder therefore fails either the confirmation or the conditional write.
//!
//! The host stamps a record before it acts on it, and relies on atomic writes only within one record, as `layout` defines them. Every
//! client of a host derives from the one that hides the store's Secrets.

mod layout;
mod record;

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::records::Family;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::Client;

use self::layout::{Span, is_fence, reaches_handlers, record_of, span_of};
use self::record::Record;
use super::{Condition, ConfigStore, ConfigTransaction, Fence, TransactionOutcome, is_host_record};
use crate::blobs::{Blobs, Class, MAX_ATTEMPTS, StoreWatch};

/// The number of records that one call writes concurrently.
const CONCURRENT_WRITES: usize = 8;

/// A config store that keeps the [host's records](is_host_record) in Kubernetes Secrets, and passes all other keys to the store of the
/// handlers. If hosts share that store, it also holds the fences, so that it can refuse late writes itself.
///
/// # Guarantees
/// They differ from those of a transactional [`ConfigStore`]:
/// - A write is atomic for each record. A record holds one key, or all keys of one object's machine, inventory or HTTP requests.
/// - The conditions and writes of [`write_if`](ConfigStore::write_if) must be in one record. It may also delete other records by prefix.
///   It deletes these first, and skips those that change meanwhile.
/// - An earlier holder can write a record until its successor [stamps](ConfigStore::stamp) or writes it.
pub struct KubernetesRecordStore {
    blobs: Blobs,
    handlers: Arc<dyn ConfigStore>,
}

/// Writes, by their destination.
#[derive(Default)]
struct RoutedWrites {
    records: BTreeMap<String, RecordWrites>,
    handlers: Vec<Write>,
}

#[derive(Default)]
struct RecordWrites {
    writes: Vec<Write>,
    /// The resource version with which a deletion by prefix found the record.
    listed: Option<String>,
}

impl KubernetesRecordStore {
    /// Creates a store in an existing namespace, without sending a request. The client needs `get`, `list`, `create`, `update` and `delete`
    /// on its Secrets, and `watch` saves most reads. No tenant may have access to the namespace.
    #[must_use]
    pub fn new(client: Client, namespace: &str, handlers: Arc<dyn ConfigStore>) -> Self {
        Self {
            blobs: Blobs::new(client, namespace, Class::Record),
            handlers,
        }
    }

    fn holds(&self, key: &str) -> bool {
        is_host_record(key) && !(is_fence(key) && self.handlers.is_shared())
    }

    /// Returns the fences for the store of the handlers. A store that only this host reaches has none.
    fn handler_fences<'f>(&self, fences: &'f [Fence]) -> &'f [Fence] {
        if self.handlers.is_shared() {
            fences
        } else {
            &[]
        }
    }

    async fn route(&self, writes: Vec<Write>) -> Result<RoutedWrites, Fault> {
        let mut routed = RoutedWrites::default();
        for write in writes {
            let (span, is_for_handlers) = match &write {
                Write::Put(key, _) | Write::Delete(key) if self.holds(key) => {
                    (Span::One(record_of(key)), false)
                }
                Write::Put(..) | Write::Delete(_) => (Span::Nothing, true),
                Write::DeletePrefix(prefix) => (span_of(prefix), reaches_handlers(prefix)),
            };
            if is_for_handlers {
                routed.handlers.push(write.clone());
            }
            match span {
                Span::Nothing => {}
                Span::One(id) => routed.records.entry(id).or_default().writes.push(write),
                Span::Many(prefix) => {
                    for head in self.blobs.heads(&prefix).await? {
                        let record = routed.records.entry(head.id().to_owned()).or_default();
                        record
                            .listed
                            .get_or_insert_with(|| head.resource_version().to_owned());
                    }
                    for (_, record) in routed
                        .records
                        .iter_mut()
                        .filter(|(id, _)| id.starts_with(&prefix))
                    {
                        record.writes.push(write.clone());
                    }
                }
            }
        }
        Ok(routed)
    }

    /// Fails unless the holder of `fences` may replace this version of a record.
    async fn check_term(&self, record: &Record, fences: &[Fence]) -> Result<(), Fault> {
        if record.has_term_of(fences) {
            return Ok(());
        }
        let mut current = BTreeMap::new();
        for fence in fences {
            if let Some(value) = self.get(fence.key()).await? {
                current.insert(fence.key().to_owned(), value);
            }
        }
        Fence::check(fences, &current)
    }

    /// Applies writes to one record. Returns `false` if a condition does not hold.
    async fn update(
        &self,
        id: &str,
        writes: &[Write],
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        // Only a write confirms a guess. Every other outcome needs a read.
        if let Some(record) = Record::guess(&self.blobs, id)
            && all_hold(conditions, &record)
            && record.is_changed_by(writes)
        {
            // Of two holders, only the one that has created an inventory gets to write its first sequence number.
            if record.resource_version().is_some() || Family::of(id) != Some(Family::Sets) {
                self.check_term(&record, fences).await?;
            }
            if record.commit(&self.blobs, id, writes, fences).await? {
                return Ok(true);
            }
        }
        for _ in 0..MAX_ATTEMPTS {
            let record = Record::read(&self.blobs, id).await?;
            self.check_term(&record, fences).await?;
            if !all_hold(conditions, &record) {
                return Ok(false);
            }
            if record.commit(&self.blobs, id, writes, fences).await? {
                return Ok(true);
            }
        }
        Err(self.blobs.contended(id))
    }

    /// Applies deletions to a record, unless it has changed since it was listed.
    async fn delete_listed(
        &self,
        id: &str,
        deletions: &RecordWrites,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let record = Record::read(&self.blobs, id).await?;
        if record.resource_version() == deletions.listed.as_deref() {
            self.check_term(&record, fences).await?;
            record
                .commit(&self.blobs, id, &deletions.writes, fences)
                .await?;
        }
        Ok(())
    }

    /// Returns the record that a conditional write is about, or `None` for the store of the handlers.
    fn sole_record(
        &self,
        writes: &[Write],
        conditions: &[Condition],
    ) -> Result<Option<String>, Fault> {
        let written = writes.iter().filter_map(|write| match write {
            Write::Put(key, _) | Write::Delete(key) => Some(key.as_str()),
            Write::DeletePrefix(_) => None,
        });
        let keys = conditions.iter().map(Condition::key).chain(written);
        let mut records = keys.map(|key| self.holds(key).then(|| record_of(key)));
        let first = records.next().flatten();
        match records.all(|record| record == first) {
            true => Ok(first),
            false => Err(not_atomic()),
        }
    }
}

#[async_trait]
impl ConfigStore for KubernetesRecordStore {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        let fences = self.handler_fences(transaction.required_fences()).to_vec();
        self.handlers.transact(transaction.fences(&fences)).await
    }

    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        let mut found = BTreeMap::new();
        match span_of(prefix) {
            Span::Nothing => {}
            Span::One(id) => found = Record::read(&self.blobs, &id).await?.entries,
            Span::Many(ids) => {
                let entries = |blob| Ok(Vec::from_iter(Record::parse(&self.blobs, blob)?.entries));
                found.extend(
                    self.blobs
                        .map_all(&ids, entries)
                        .await?
                        .into_iter()
                        .flatten(),
                );
            }
        }
        found.retain(|key, _| key.starts_with(prefix) && self.holds(key));
        if reaches_handlers(prefix) {
            let others = self.handlers.scan(prefix).await?;
            found.extend(others.into_iter().filter(|(key, _)| !self.holds(key)));
        }
        Ok(found.into_iter().collect())
    }

    async fn get(&self, key: &str) -> Result<Option<String>, Fault> {
        match self.holds(key) {
            true => Ok(Record::read(&self.blobs, &record_of(key))
                .await?
                .entries
                .remove(key)),
            false => self.handlers.get(key).await,
        }
    }

    async fn write(&self, writes: Vec<Write>, fences: &[Fence]) -> Result<(), Fault> {
        let RoutedWrites { records, handlers } = self.route(writes).await?;
        if !handlers.is_empty() {
            self.handlers
                .write(handlers, self.handler_fences(fences))
                .await?;
        }
        let update = |(id, record): (String, RecordWrites)| async move {
            self.update(&id, &record.writes, &[], fences)
                .await
                .map(drop)
        };
        stream::iter(records)
            .map(update)
            .buffer_unordered(CONCURRENT_WRITES)
            .try_collect()
            .await
    }

    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let id = self.sole_record(&writes, conditions)?;
        let RoutedWrites {
            mut records,
            handlers,
        } = self.route(writes).await?;
        let id = match id {
            None if records.is_empty() => {
                return self
                    .handlers
                    .write_if(handlers, conditions, self.handler_fences(fences))
                    .await;
            }
            Some(id) if handlers.is_empty() => id,
            _ => return Err(not_atomic()),
        };
        let own = records.remove(&id).unwrap_or_default();
        if records.values().any(|record| record.listed.is_none()) {
            return Err(not_atomic());
        }
        // The record with the conditions changes last, so that the caller repeats an interrupted deletion.
        for (other, deletions) in &records {
            if !all_hold(conditions, &Record::read(&self.blobs, &id).await?) {
                return Ok(false);
            }
            self.delete_listed(other, deletions, fences).await?;
        }
        self.update(&id, &own.writes, conditions, fences).await
    }

    async fn stamp(&self, key: &str, fences: &[Fence]) -> Result<bool, Fault> {
        if fences.is_empty() || !self.holds(key) {
            return Ok(true);
        }
        let id = record_of(key);
        for _ in 0..MAX_ATTEMPTS {
            let record = Record::read(&self.blobs, &id).await?;
            if record.resource_version().is_none() {
                return Ok(false);
            }
            self.check_term(&record, fences).await?;
            if record.commit(&self.blobs, &id, &[], fences).await? {
                return Ok(!record.entries.is_empty());
            }
        }
        Err(self.blobs.contended(&id))
    }

    fn is_in_cluster(&self) -> bool {
        true
    }

    fn is_shared(&self) -> bool {
        self.handlers.is_shared()
    }

    async fn claim(&self, cluster: &str) -> Result<(), Fault> {
        self.handlers.claim(cluster).await
    }

    fn cluster_watch(&self) -> Option<&StoreWatch> {
        Some(&self.blobs.watch)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.blobs.probe().await?;
        self.handlers.probe().await
    }
}

fn all_hold(conditions: &[Condition], record: &Record) -> bool {
    conditions
        .iter()
        .all(|condition| condition.holds(&record.entries))
}

fn not_atomic() -> Fault {
    Fault::new(
        FaultKind::UnsupportedResourceOperation,
        "the store in the cluster wrote nothing, because a conditional write names keys of several records; write them separately",
    )
}
