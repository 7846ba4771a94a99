//! A wrapper that claims a shared config store for this host's cluster before first use.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_cluster::objects;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client, ResourceExt as _};
use tokio::sync::OnceCell;

use super::{Condition, ConfigStore, ConfigTransaction, Fence, TransactionOutcome};
use crate::blobs::StoreWatch;

/// The namespace whose uid identifies a cluster. Kubernetes creates it with the cluster and refuses to delete it.
const IDENTITY_NAMESPACE: &str = "kube-system";

/// A config store that reads and writes nothing until it has confirmed that the store belongs to this cluster.
pub struct ClaimedStore {
    store: Arc<dyn ConfigStore>,
    client: Client,
    claimed: OnceCell<()>,
}

impl ClaimedStore {
    /// Wraps a store. The first request claims it for the cluster of this client.
    pub fn new(store: Arc<dyn ConfigStore>, client: Client) -> Self {
        Self {
            store,
            client,
            claimed: OnceCell::new(),
        }
    }

    async fn store(&self) -> Result<&dyn ConfigStore, Fault> {
        let claiming = || async {
            let namespaces: Api<Namespace> = Api::all(self.client.clone());
            let cluster = namespaces.get_metadata(IDENTITY_NAMESPACE).await.map_err(|error| {
                Fault::new(
                    FaultKind::ConfigstoreUnavailable,
                    format!(
                        "the config store: its owner cannot be checked, because the namespace {IDENTITY_NAMESPACE} cannot be read: {}",
                        objects::describe_error(&error)
                    ),
                )
            })?;
            self.store.claim(&cluster.uid().unwrap_or_default()).await
        };
        self.claimed.get_or_try_init(claiming).await?;
        Ok(self.store.as_ref())
    }
}

#[async_trait]
impl ConfigStore for ClaimedStore {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        let store = self.store().await?;
        store.transact(transaction).await
    }

    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        self.store().await?.scan(prefix).await
    }

    async fn get(&self, key: &str) -> Result<Option<String>, Fault> {
        self.store().await?.get(key).await
    }

    async fn write(&self, writes: Vec<Write>, fences: &[Fence]) -> Result<(), Fault> {
        self.store().await?.write(writes, fences).await
    }

    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let store = self.store().await?;
        store.write_if(writes, conditions, fences).await
    }

    async fn stamp(&self, key: &str, fences: &[Fence]) -> Result<bool, Fault> {
        self.store().await?.stamp(key, fences).await
    }

    fn is_in_cluster(&self) -> bool {
        self.store.is_in_cluster()
    }

    fn cluster_watch(&self) -> Option<&StoreWatch> {
        self.store.cluster_watch()
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.store().await?.probe().await
    }
}
