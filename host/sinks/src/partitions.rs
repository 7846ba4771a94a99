//! Resolves the store partition that a request refers to.
//!
//! A *partition* is the part of a store that belongs to the Configurators of one namespace, or to all ClusterConfigurators.

use async_trait::async_trait;
use configurator_cluster::faults::fault_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::partition::Partition;
use k8s_openapi::api::core::v1::Namespace;
use kube::Client;
use kube::api::Api;

/// Finds the partitions of namespaces.
#[async_trait]
pub trait Partitions: Send + Sync + 'static {
    /// Returns the partition of the namespace that currently has this name.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourceNotFound`] if the namespace does not exist. Also fails if the lookup fails.
    async fn of_namespace(&self, namespace: &str) -> Result<Partition, Fault>;
}

/// Reads the namespace's uid from a Kubernetes API on each request, because a recreated namespace has a different partition.
pub struct KubernetesPartitions(Client);

impl KubernetesPartitions {
    /// Creates a lookup that uses this client, which needs `get` on namespaces.
    #[must_use]
    pub fn new(client: Client) -> Self {
        Self(client)
    }
}

#[async_trait]
impl Partitions for KubernetesPartitions {
    async fn of_namespace(&self, namespace: &str) -> Result<Partition, Fault> {
        let description = format!("get the namespace {namespace}");
        let uid = namespace_uid(&self.0, namespace).await;
        let uid = uid.map_err(|error| fault_of(&description, false, &error))?;
        Ok(Partition::of_namespace(namespace, &uid))
    }
}

/// Reads the uid of a namespace directly from the API. A watch could lag behind and show the uid of a deleted namespace with this name.
pub async fn namespace_uid(client: &Client, name: &str) -> kube::Result<String> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let found = namespaces.get_metadata(name).await?;
    Ok(found.metadata.uid.unwrap_or_default())
}

/// A lookup that fails for every namespace.
#[derive(Debug, Clone, Copy)]
pub(super) struct NoPartitions;

#[async_trait]
impl Partitions for NoPartitions {
    async fn of_namespace(&self, namespace: &str) -> Result<Partition, Fault> {
        Err(Fault::new(
            FaultKind::UnsupportedResourceOperation,
            format!(
                "the partition of the namespace {namespace} cannot be found: the sink has no Partitions"
            ),
        ))
    }
}

/// Returns the partition that a request names, or else the partition of its Configurator.
pub(super) async fn partition(
    partitions: &dyn Partitions,
    named: Option<&str>,
    default: &Partition,
) -> Result<Partition, Fault> {
    match named {
        None => Ok(default.clone()),
        Some(namespace) => partitions.of_namespace(namespace).await,
    }
}
