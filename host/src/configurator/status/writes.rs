//! Sends the status of a Configurator to the API server.

use configurator_cluster::objects::{self, WrittenObject, apply_patch};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_resource::{self as resource, ConfiguratorStatus, HostStatus};
use kube::Client;
use kube::api::{Patch, PatchParams};
use kube::core::{Request, Status};
use serde_json::{Value, json};

use crate::configurator::status_fields::write_declared;

/// Writes the status by server-side apply.
///
/// # Errors
/// Fails if the API request fails.
pub async fn write(
    client: &Client,
    key: &ObjectRef,
    status: &ConfiguratorStatus,
) -> Result<(), kube::Error> {
    apply(client, key, field_manager::HOST, json!(status)).await
}

/// Writes a host's entry in the status, or removes the entry if `status` is `None`. Succeeds if the Configurator was deleted.
///
/// # Errors
/// Fails if the API request fails.
pub async fn write_host(
    client: &Client,
    key: &ObjectRef,
    host: &str,
    status: Option<&HostStatus>,
) -> Result<(), kube::Error> {
    let manager = format!("{}/{host}", field_manager::HOST);
    // An empty list owns nothing, so the server forgets the manager. An empty status would keep it in `managedFields` forever.
    match apply(client, key, &manager, json!({"hosts": status.as_slice()})).await {
        Err(kube::Error::Api(refused)) if refused.code == 404 => Ok(()),
        Err(kube::Error::Api(refused)) if status.is_none() && is_about_list(&refused) => {
            let removal = json!([{"op": "test", "path": "/status/hosts/0/name", "value": host}, {"op": "remove", "path": "/status/hosts/0"}]);
            let removal = serde_json::from_value(removal).map_err(kube::Error::SerdeError)?;
            send(
                client,
                key,
                &PatchParams::default(),
                Patch::<()>::Json(removal),
            )
            .await
        }
        applied => applied,
    }
}

/// Returns whether the server refuses the list of hosts itself. If another manager owns the list, an apply that removes the last entry
/// leaves `null`, which is invalid.
fn is_about_list(refused: &Status) -> bool {
    let mut causes = refused.details.iter().flat_map(|details| &details.causes);
    refused.code == 422 && causes.any(|cause| cause.field == "status.hosts")
}

async fn apply(
    client: &Client,
    key: &ObjectRef,
    manager: &str,
    status: Value,
) -> Result<(), kube::Error> {
    let kind = resource::kind_of(key);
    let body = json!({
        "apiVersion": kind.api_version,
        "kind": kind.kind,
        "metadata": {"name": key.name},
        "status": status,
    });
    let params = PatchParams::apply(manager).force();
    write_declared(body, |body| send(client, key, &params, apply_patch(body))).await
}

async fn send(
    client: &Client,
    key: &ObjectRef,
    params: &PatchParams,
    patch: Patch<impl serde::Serialize>,
) -> Result<(), kube::Error> {
    let objects = objects::api_for(client.clone(), &resource::kind_of(key), &key.namespace);
    let request = Request::new(objects.resource_url());
    let request = request.patch_subresource("status", &key.name, params, &patch);
    WrittenObject::send(client, request).await.map(drop)
}
