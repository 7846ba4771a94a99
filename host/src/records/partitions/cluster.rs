//! Keeps a restored ClusterConfigurator out of the secret store, if its objects have no mark by which the host could hold them.
//!
//! Otherwise it could generate a secret before the old value arrives, and the backup tool would skip that value.

use configurator_core::configurator::Configurator;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::restore::{Keeps, RESTORE_LABEL};
use configurator_resource as resource;
use configurator_sinks::configstore::ConfigStore;
use kube::ResourceExt as _;

use super::{Access, PartitionGate};
use crate::records::identity::ORIGINS;

pub(crate) const HELD_MESSAGE: &str = "the ClusterConfigurator was restored from a backup, and its secrets may not have arrived yet; when the restore is complete, an administrator runs `configurator restore`";

/// The record with which `configurator restore` ends the hold. The host removes it with the Configurator's origins.
pub(crate) struct Clearance(String);

impl Clearance {
    /// Returns `None` if the Configurator needs no clearance.
    pub(crate) fn of(
        resource: &resource::Configurator,
        configurator: &Configurator,
    ) -> Option<Self> {
        let is_needed = configurator.key.namespace.is_empty()
            && resource.labels().contains_key(RESTORE_LABEL)
            && !configurator.capabilities.secretstore.is_empty()
            && Keeps::of(configurator).is_none();
        is_needed.then(|| Self(format!("{ORIGINS}{}/cleared", configurator.uid)))
    }

    pub(crate) async fn exists(&self, config: &dyn ConfigStore) -> Result<bool, Fault> {
        Ok(config.get(&self.0).await?.is_some())
    }

    pub(crate) async fn write(self, config: &dyn ConfigStore) -> Result<(), Fault> {
        config
            .write(vec![Write::Put(self.0, "true".to_owned())], &[])
            .await
    }
}

impl PartitionGate {
    /// Returns whether a ClusterConfigurator may start. One that a host has run since its restore always may.
    pub(crate) async fn cluster_access(
        &self,
        resource: &resource::Configurator,
        configurator: &Configurator,
    ) -> Result<Access, Fault> {
        let status = resource.status.as_ref();
        let has_run = status.is_some_and(|status| status.module_digest.is_some());
        if self.is_enabled
            && !has_run
            && let Some(clearance) = Clearance::of(resource, configurator)
        {
            if !clearance.exists(&*self.records.config).await? {
                return Ok(Access::Held);
            }
            self.key.refresh().await?;
        }
        Ok(Access::Open)
    }
}
