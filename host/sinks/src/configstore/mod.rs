//! The config store: its trait, implementations and sink.
//!
//! A *partition* is the part of a store that belongs to the Configurators of one namespace, or to all ClusterConfigurators.

mod claimed;
mod embedded;
mod fence;
mod host_keys;
mod kubernetes;
mod transaction;

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::{Read, Write};
use configurator_core::request::{Operation, SinkName};
use configurator_core::result::SinkResponse;

pub use self::claimed::ClaimedStore;
pub use self::embedded::EmbeddedConfigStore;
pub use self::fence::{CurrentFence, Fence};
pub use self::host_keys::{is_host_key, is_host_record};
pub use self::kubernetes::KubernetesRecordStore;
pub use self::transaction::{Companion, ConfigTransaction};
use super::partitions::{NoPartitions, Partitions, partition};
use super::{Scope, Sink, misrouted};
use crate::blobs::StoreWatch;

/// The key in which a [shared](ConfigStore::is_shared) store records the cluster that has claimed it.
pub const OWNER_KEY: &str = "owner";

/// A key-value store for configuration.
///
/// # Guarantees
/// - [`transact`](Self::transact) applies all operations or none, in the layout of [`configurator_core::layers`]. It does not rewrite
///   unchanged values.
/// - An acknowledged write survives a crash.
/// - The store writes nothing unless every [`Fence`] holds within the writing transaction.
///
/// For its own records, the host relies only on the weaker guarantees of [`KubernetesRecordStore`].
#[async_trait]
pub trait ConfigStore: Send + Sync + 'static {
    /// Executes the operations.
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault>;

    /// Returns every key that starts with `prefix`, in order, with its value.
    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault>;

    /// Returns the value of exactly this key, or `None` if the key does not exist.
    async fn get(&self, key: &str) -> Result<Option<String>, Fault> {
        let found = self.scan(key).await?;
        let found = found.into_iter().find(|(found, _)| found == key);
        Ok(found.map(|(_, value)| value))
    }

    /// Writes raw keys, bypassing the key layout that requests use. After a failure, the store may have written some keys. Retrying is
    /// safe.
    async fn write(&self, writes: Vec<Write>, fences: &[Fence]) -> Result<(), Fault>;

    /// Writes keys like [`write`](Self::write), but in one transaction and only if every condition holds. Returns `false` if a condition
    /// does not hold. If a response was lost, the store may still have applied an earlier attempt of the same call.
    ///
    /// One call can have at most 64 writes and conditions combined.
    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault>;

    /// Returns whether hosts of other clusters can also reach the store, in which case the host must [claim](Self::claim) it.
    fn is_shared(&self) -> bool {
        false
    }

    /// Permanently claims a shared store for the cluster with this name. The host calls this before any other method.
    ///
    /// # Errors
    /// Fails if the store belongs to another cluster.
    async fn claim(&self, _cluster: &str) -> Result<(), Fault> {
        Ok(())
    }

    /// Locks earlier holders out of the record with this key. The host calls this before it acts on a record. Returns `false` if the store
    /// found no record. A store that checks fences within each write has nothing to do. A wrapper must forward this method.
    ///
    /// # Errors
    /// Fails if the store cannot be written, or if another host has taken over the record.
    async fn stamp(&self, _key: &str, _fences: &[Fence]) -> Result<bool, Fault> {
        Ok(true)
    }

    /// Returns whether the store keeps data in [Secrets that the host must hide](configurator_cluster::reserved_secrets) from Configurators.
    /// A wrapper must forward this method.
    fn is_in_cluster(&self) -> bool {
        false
    }

    /// Returns the watch of a store in the cluster. If a wrapper does not forward this method, the host polls the store.
    fn cluster_watch(&self) -> Option<&StoreWatch> {
        None
    }

    /// Checks that the store is reachable.
    async fn probe(&self) -> Result<(), Fault>;
}

/// A store that the program chooses at run time.
#[async_trait]
impl ConfigStore for Arc<dyn ConfigStore> {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        (**self).transact(transaction).await
    }

    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        (**self).scan(prefix).await
    }

    async fn get(&self, key: &str) -> Result<Option<String>, Fault> {
        (**self).get(key).await
    }

    async fn write(&self, writes: Vec<Write>, fences: &[Fence]) -> Result<(), Fault> {
        (**self).write(writes, fences).await
    }

    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        (**self).write_if(writes, conditions, fences).await
    }

    fn is_shared(&self) -> bool {
        (**self).is_shared()
    }

    async fn claim(&self, cluster: &str) -> Result<(), Fault> {
        (**self).claim(cluster).await
    }

    async fn stamp(&self, key: &str, fences: &[Fence]) -> Result<bool, Fault> {
        (**self).stamp(key, fences).await
    }

    fn is_in_cluster(&self) -> bool {
        (**self).is_in_cluster()
    }

    fn cluster_watch(&self) -> Option<&StoreWatch> {
        (**self).cluster_watch()
    }

    async fn probe(&self) -> Result<(), Fault> {
        (**self).probe().await
    }
}

/// A condition on a key that a write depends on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    /// The key.
    pub key: String,
    /// The value that the key must have. `None` if the key must be absent.
    pub value: Option<String>,
}

impl Condition {
    /// Requires that the key has this value.
    #[must_use]
    pub fn equals(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self {
            key: key.into(),
            value: Some(value.into()),
        }
    }

    /// Requires that the key is absent.
    #[must_use]
    pub fn is_absent(key: impl Into<String>) -> Self {
        Self {
            key: key.into(),
            value: None,
        }
    }

    fn key(&self) -> &str {
        &self.key
    }

    /// Returns the read that shows whether the condition holds.
    #[must_use]
    pub fn read(&self) -> Read {
        Read::Key(self.key.clone())
    }

    /// Returns whether the condition holds for the `stored` values.
    pub fn holds(&self, stored: &BTreeMap<String, String>) -> bool {
        stored.get(&self.key) == self.value.as_ref()
    }
}

/// Returns the path segments that directly follow `prefix` in the stored keys. Skips keys without a further `/`.
///
/// # Errors
/// Fails if the scan of the store fails.
pub async fn segments_below(
    store: &dyn ConfigStore,
    prefix: &str,
) -> Result<BTreeSet<String>, Fault> {
    let keys = store.scan(prefix).await?.into_iter();
    let segment = |key: &str| Some(key.strip_prefix(prefix)?.split_once('/')?.0.to_owned());
    Ok(keys.filter_map(|(key, _)| segment(&key)).collect())
}

/// The outcome of a transaction.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct TransactionOutcome {
    /// One document for each operation, in order.
    pub responses: Vec<Document>,
    /// True if the transaction wrote anything.
    pub changed: bool,
}

/// The sink for a [`ConfigStore`].
pub struct ConfigstoreSink {
    store: Arc<dyn ConfigStore>,
    partitions: Arc<dyn Partitions>,
    timeout: std::time::Duration,
}

impl ConfigstoreSink {
    /// Creates a sink for this store.
    #[must_use]
    pub fn new(store: Arc<dyn ConfigStore>) -> Self {
        Self {
            store,
            partitions: Arc::new(NoPartitions),
            timeout: std::time::Duration::from_secs(30),
        }
    }

    /// Sets the lookup for partitions. Without it, the sink refuses a request that names a partition.
    #[must_use]
    pub fn partitions(self, partitions: Arc<dyn Partitions>) -> Self {
        Self { partitions, ..self }
    }
}

#[async_trait]
impl Sink for ConfigstoreSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Config(request) = operation.operation() else {
            return Err(misrouted(operation, SinkName::Configstore));
        };
        let timeout = scope.timeout.unwrap_or(self.timeout);
        let execution = async {
            let named = request.partition.as_deref();
            let partition = partition(&*self.partitions, named, &scope.partition).await?;
            let transaction = ConfigTransaction::new(&request.operations, operation.namespace())
                .partition(partition)
                .fences(&scope.fences)
                .companion(&scope.companion);
            self.store.as_ref().transact(transaction).await
        };
        let outcome = tokio::time::timeout(timeout, execution)
            .await
            .unwrap_or_else(|_| {
                Err(Fault::new(
                    FaultKind::ConfigstoreUnavailable,
                    format!("the config store: no response within {timeout:?}"),
                ))
            })?;
        Ok(SinkResponse {
            query_objects: outcome.responses,
            changed: outcome.changed,
            http_response: None,
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.store.probe().await
    }
}
