//! Writes the [renewed](configurator_core::managed_versions) `managedFields` of a watched object.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::fault::Fault;
use configurator_core::run::RunMember;
use configurator_core::{field_manager, managed_versions};
use kube::api::{Patch, PatchParams};
use serde_json::json;

use super::driver::RunContext;
use crate::shards::Permit;

impl RunContext {
    /// Returns whether the host's entries in the object's `managedFields` may have another version than the watched one.
    pub(crate) fn has_stale_managers(&self, uid: &str) -> bool {
        self.objects.update(uid, |record| record.has_stale_managers) == Some(true)
    }

    /// Moves those entries to the watched version. A Configurator that may not patch the object has only its status to renew, which the
    /// next write of the status does.
    pub(super) async fn renew_managers(
        &self,
        configurator: &Configurator,
        RunMember { key, uid, .. }: &RunMember,
        permit: Option<&Permit>,
    ) -> Result<(), Fault> {
        let object = json!(self.read_watched(key, uid).await?);
        let entries = objects::items(&object, "/metadata/managedFields");
        if let Some(entries) =
            managed_versions::renewed(entries, &configurator.key, &self.resource.api_version)
        {
            if let Some(permit) = permit {
                permit.ready(None).await;
            }
            let version = objects::text(&object, "/metadata/resourceVersion");
            let patch = Patch::Merge(
                json!({"metadata": {"resourceVersion": version, "managedFields": entries}}),
            );
            let params = PatchParams {
                field_manager: Some(field_manager::HOST.to_owned()),
                ..PatchParams::default()
            };
            let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
            let write = self.cache.begin_write(&self.resource, key, None);
            match api.patch_metadata(&key.name, &params, &patch).await {
                Ok(written) => {
                    write.finish_at(&written.metadata.resource_version.unwrap_or_default())
                }
                Err(error) => {
                    write.fail(&error);
                    let fault = fault_of(&format!("the managedFields of {key}"), true, &error);
                    if fault.status != Some(403) {
                        return Err(fault);
                    }
                }
            }
        }
        self.objects
            .update(uid, |record| record.has_stale_managers = false);
        Ok(())
    }
}
