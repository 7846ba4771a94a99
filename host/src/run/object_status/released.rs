//! Ends the conditions of an owner whose set a person has released, as a host does when it releases the set.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::desired::managed_fields;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_resource::Configurator;
use kube::Client;
use kube::api::{Api, DynamicObject, PatchParams};
use serde_json::json;

use super::conditions;
use crate::deletion::holders::Holder;

/// Removes the host's conditions from an owner that outlives its set, because `Ready` speaks for the members.
///
/// # Errors
/// Fails if the API is unreachable or refuses a request.
pub async fn end_conditions(
    client: &Client,
    holder: &Holder,
    configurator: &Configurator,
) -> Result<(), Fault> {
    if !holder.has_set() || holder.is_deleted() || !configurator.spec.status_conditions {
        return Ok(());
    }
    let (watch, key) = (&configurator.spec.watch, &holder.key);
    let subject = format!("the status of {key}");
    // The host has written the status in the version that it watches.
    let api = objects::api(client, &watch.api_version, &watch.kind, &key.namespace)
        .await
        .map_err(|error| Fault::new(FaultKind::ResourceGeneric, format!("{subject}: {error}")))?;
    remove_conditions(&api, &key.name, &configurator.key())
        .await
        .map_err(|error| fault_of(&subject, true, &error))
}

/// Removes the Configurator's conditions from the object with this name, and keeps the fields of its handlers.
async fn remove_conditions(
    api: &Api<DynamicObject>,
    name: &str,
    configurator: &ObjectRef,
) -> kube::Result<()> {
    let Some(object) = objects::if_exists(api.get(name).await)? else {
        return Ok(());
    };
    let (object, manager) = (json!(object), field_manager::of_status(configurator));
    let owned = managed_fields::owned_through("status", &manager, &object);
    let Some(before) = owned.get("status") else {
        return Ok(());
    };
    let mut status = before.clone();
    conditions::remove(&mut status);
    if status == *before {
        return Ok(());
    }
    let text = |pointer| objects::text(&object, pointer);
    let body = json!({
        "apiVersion": text("/apiVersion"),
        "kind": text("/kind"),
        "metadata": {"name": name, "resourceVersion": text("/metadata/resourceVersion")},
        "status": status,
    });
    let applied = objects::apply_status(api, name, &PatchParams::apply(&manager), &body).await;
    objects::if_exists(applied).map(drop)
}
