//! The sets that a Configurator still has.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use configurator_core::desired::marks::CONFIGURATOR;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

use super::release::has_own_finalizer;
use crate::controller::host_context::HostContext;
use crate::controller::status::Refusal;
use crate::objects;
use crate::resource;
use crate::resource::object_set::ObjectSet;

/// Returns one of the sets of a Configurator, or `None` if it has no sets.
pub(super) async fn remaining_set(
    client: &Client,
    resource: &resource::Configurator,
) -> Result<Option<ObjectSet>, kube::Error> {
    // A Configurator gets its finalizer before its first set.
    if !has_own_finalizer(resource) {
        return Ok(None);
    }
    let api: Api<ObjectSet> = match resource.key().namespace.as_str() {
        "" => Api::all(client.clone()),
        namespace => Api::namespaced(client.clone(), namespace),
    };
    let uid = resource.uid().unwrap_or_default();
    let params = ListParams::default()
        .labels(&format!("{CONFIGURATOR}={uid}"))
        .limit(1);
    match api.list(&params).await {
        Ok(found) => Ok(found.items.into_iter().next()),
        // A host that is not set up for sets may lack both the kind and the permission to list it.
        Err(kube::Error::Api(status))
            if resource.spec.sets.is_none() && matches!(status.code, 403 | 404) =>
        {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Refuses a Configurator without `spec.sets` that still has sets. The earlier generation keeps running, so that the owners of these sets
/// can be deleted.
pub(super) async fn check_sets(
    host: &HostContext,
    resource: &resource::Configurator,
) -> Result<(), Refusal> {
    if resource.spec.sets.is_some() {
        return Ok(());
    }
    let found = remaining_set(&host.client, resource).await;
    let found = found.map_err(|error| {
        let error = objects::describe_error(&error);
        Refusal::temporary(
            "SetsUnknown",
            format!("the ObjectSets cannot be listed; the host retries: {error}"),
        )
    })?;
    match found {
        None => Ok(()),
        Some(set) => Err(Refusal::temporary(
            "SetsRemain",
            format!(
                "`spec.sets` is missing, and the Configurator still has sets, such as the set of {}: restore `spec.sets` until the owners are deleted or have abandoned their sets",
                set.spec.owner
            ),
        )),
    }
}
