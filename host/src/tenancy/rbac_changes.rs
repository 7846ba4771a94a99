//! Notifies Configurators when the permissions of ServiceAccounts may have changed.

use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::{BoxStream, select_all};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, Role, RoleBinding};
use kube::Client;
use kube::api::{Api, ApiResource, PartialObjectMeta};

use super::Tenancy;
use crate::watching::informers::Watch;
use crate::watching::informers::updates::{self, Update};

/// Watches roles and their bindings.
pub(crate) async fn run(tenancy: Arc<Tenancy>, client: Client, seed: u64) {
    let resources = [
        ApiResource::erase::<Role>(&()),
        ApiResource::erase::<RoleBinding>(&()),
        ApiResource::erase::<ClusterRole>(&()),
        ApiResource::erase::<ClusterRoleBinding>(&()),
    ];
    let mut changes = select_all(resources.map(|resource| watch_changes(&client, resource, seed)));
    while let Some(namespace) = changes.next().await {
        tenancy.rbac_changes.notify(&namespace);
    }
}

/// Yields the namespace of each change. Yields an empty namespace for a cluster-scoped object, and after each listing, because the watch
/// may have missed changes.
fn watch_changes(
    client: &Client,
    resource: ApiResource,
    seed: u64,
) -> BoxStream<'static, Arc<str>> {
    let api: Api<PartialObjectMeta> = Api::all_with(client.clone(), &resource);
    let mut has_warned = false;
    updates::atomic(Watch::new(api).events(seed), drop)
        .filter_map(move |update| {
            std::future::ready(changed_namespace(&resource.kind, update, &mut has_warned))
        })
        .boxed()
}

fn changed_namespace(
    kind: &str,
    update: Update<PartialObjectMeta, ()>,
    has_warned: &mut bool,
) -> Option<Arc<str>> {
    match update {
        Update::Listed(()) => Some("".into()),
        Update::Applied(object) | Update::Deleted(object) => {
            Some(object.metadata.namespace.unwrap_or_default().into())
        }
        Update::Failed(error) => {
            if !std::mem::replace(has_warned, true) {
                tracing::warn!(
                    %kind,
                    error = error.message,
                    "RBAC changes cannot be watched, so the host may notice a revoked permission only minutes later; the host retries"
                );
            }
            None
        }
    }
}
