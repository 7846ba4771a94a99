//! The sets that a Configurator still has.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

use configurator_cluster::objects;
use configurator_resource as resource;
use configurator_resource::object_set::ObjectSet;
use kube::Client;
use kube::api::ListParams;

use super::release::has_own_finalizer;
use crate::configurator::status::Refusal;
use crate::deletion::holders::{finalized_kinds, inventories, kind_name};
use crate::host_context::HostContext;
use crate::telemetry::report::reason::Reason;

/// Returns one of the sets of a Configurator, or `None` if it has no sets.
pub(super) async fn remaining_set(
    client: &Client,
    resource: &resource::Configurator,
) -> Result<Option<ObjectSet>, kube::Error> {
    // A Configurator gets its finalizer before its first set.
    if !has_own_finalizer(resource) {
        return Ok(None);
    }
    Ok(inventories(
        client,
        resource,
        &resource.key().namespace,
        ListParams::default().limit(1),
    )
    .await?
    .pop())
}

/// Refuses a Configurator that still has sets, but no longer has `spec.sets` or watches another kind. The earlier generation keeps running,
/// so that the owners of these sets can be deleted.
pub(super) async fn check_sets(
    host: &HostContext,
    resource: &resource::Configurator,
) -> Result<(), Refusal> {
    let watched = kind_name(&resource.spec.watch.api_version, &resource.spec.watch.kind);
    if resource.spec.sets.is_some()
        && finalized_kinds(resource).is_some_and(|kinds| kinds.iter().all(|kind| *kind == watched))
    {
        return Ok(());
    }
    let found = remaining_set(&host.client, resource).await;
    let found = found.map_err(|error| {
        let error = objects::describe_error(&error);
        Refusal::temporary(
            Reason::SetsUnknown,
            format!("the ObjectSets cannot be listed; the host retries: {error}"),
        )
    })?;
    match found {
        None => Ok(()),
        Some(set) if resource.spec.sets.is_some() => {
            let owner = &set.spec.owner;
            match kind_name(&owner.api_version, &owner.kind) == watched {
                true => Ok(()),
                false => Err(Refusal::temporary(
                    Reason::SetsRemain,
                    format!(
                        "`spec.watch` names another kind, and the Configurator still has sets, such as the set of {owner}: restore the kind until the owners are deleted or have abandoned their sets"
                    ),
                )),
            }
        }
        Some(set) => Err(Refusal::temporary(
            Reason::SetsRemain,
            format!(
                "`spec.sets` is missing, and the Configurator still has sets, such as the set of {}: restore `spec.sets` until the owners are deleted or have abandoned their sets",
                set.spec.owner
            ),
        )),
    }
}
