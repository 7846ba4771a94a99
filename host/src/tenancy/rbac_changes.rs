//! Notifies Configurators when the permissions of ServiceAccounts may have changed.

use std::sync::Arc;

use futures::StreamExt as _;
use futures::stream::{BoxStream, select_all};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, Role, RoleBinding};
use kube::Client;
use kube::api::{Api, ApiResource, PartialObjectMeta};
use kube::runtime::watcher::{self, Event};
use kube::runtime::{WatchStreamExt as _, watcher as watch_kind};

use crate::cluster::WatchBackoff;
use crate::host_context::HostContext;
use crate::objects;

/// Watches roles and their bindings.
pub(crate) async fn run(host: Arc<HostContext>) {
    let resources = [
        ApiResource::erase::<Role>(&()),
        ApiResource::erase::<RoleBinding>(&()),
        ApiResource::erase::<ClusterRole>(&()),
        ApiResource::erase::<ClusterRoleBinding>(&()),
    ];
    let mut changes =
        select_all(resources.map(|resource| watch_changes(&host.client, resource, host.seed)));
    while let Some(namespace) = changes.next().await {
        host.rbac_changes.notify(&namespace);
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
    watch_kind(api, watcher::Config::default())
        .backoff(WatchBackoff::new(seed))
        .filter_map(move |event| {
            std::future::ready(changed_namespace(&resource.kind, event, &mut has_warned))
        })
        .boxed()
}

fn changed_namespace(
    kind: &str,
    event: Result<Event<PartialObjectMeta>, watcher::Error>,
    has_warned: &mut bool,
) -> Option<Arc<str>> {
    match event {
        Ok(Event::Init | Event::InitApply(_)) => None,
        Ok(Event::InitDone) => Some("".into()),
        Ok(Event::Apply(object) | Event::Delete(object)) => {
            Some(object.metadata.namespace.unwrap_or_default().into())
        }
        Err(error) => {
            if !std::mem::replace(has_warned, true) {
                tracing::warn!(
                    %kind,
                    error = objects::describe_error(&error),
                    "RBAC changes cannot be watched, so the host may notice a revoked permission only minutes later; the host retries"
                );
            }
            None
        }
    }
}
