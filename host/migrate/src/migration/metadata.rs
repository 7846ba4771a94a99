//! Updates the field managers and the owner references that name an old resource, in objects of every kind.
//!
//! The manager `cfgr/NAME` becomes `ccfgr/NAME`. Otherwise, a handler's next apply would conflict with its own fields.

use std::collections::BTreeSet;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_core::fault::Fault;
use kube::api::{ApiResource, ListParams, ObjectMeta};
use kube::{Client, discovery};
use serde_json::{Value, json};

use super::Findings;
use super::api::{Collection, PAGE_SIZE, concurrently, failure};
use super::resources::{OldResource, Successors, replace_owners};

/// The retry limit for a patch that conflicts with another writer.
const MAX_CONFLICTS: usize = 20;

/// An object that names an old resource.
pub(super) struct MarkedObject {
    resource: ApiResource,
    /// The metadata without annotations, which may hold a copy of a Secret's data.
    metadata: ObjectMeta,
}

pub(super) async fn find(
    client: &Client,
    resources: &[OldResource],
    findings: &mut Findings,
) -> Result<Vec<MarkedObject>, Fault> {
    let groups = client
        .list_api_groups()
        .await
        .map_err(|error| fault_of("list the API groups", false, &error))?;
    let mut kinds = Vec::new();
    for group in groups
        .groups
        .iter()
        .map(|group| group.name.as_str())
        .chain([""])
    {
        match discovery::group(client, group).await {
            Ok(found) => kinds.extend(found.resources_by_stability()),
            Err(error) => findings.losses.push(format!(
                "the objects of the API group {group:?} would keep their old field managers and owners, because it is unavailable: {}",
                objects::describe_error(&error)
            )),
        }
    }
    kinds.retain(|(kind, served)| {
        let is_replaced = kind.group == "configurator.dev"
            && matches!(kind.kind.as_str(), "Configurator" | "Flow");
        !is_replaced && served.supports_operation("list") && served.supports_operation("patch")
    });
    let uids = BTreeSet::from_iter(resources.iter().map(OldResource::uid));
    let found = concurrently(kinds.iter().map(|(kind, _)| find_in(client, kind, &uids))).await?;
    Ok(found.into_iter().flatten().collect())
}

async fn find_in(
    client: &Client,
    resource: &ApiResource,
    owners: &BTreeSet<&str>,
) -> Result<Vec<MarkedObject>, Fault> {
    let api = Collection::new(client, resource, "");
    let mut found = Vec::new();
    let mut next = Some(ListParams::default().limit(PAGE_SIZE));
    while let Some(params) = next {
        let Some(page) = api.optional("list", "", api.0.list_metadata(&params).await)? else {
            break;
        };
        next = objects::next_page(params, &page.metadata);
        for object in page.items {
            let metadata = ObjectMeta {
                annotations: None,
                ..object.metadata
            };
            let is_owned = metadata
                .owner_references
                .iter()
                .flatten()
                .any(|owner| owners.contains(owner.uid.as_str()));
            let is_managed = metadata
                .managed_fields
                .iter()
                .flatten()
                .any(|entry| entry.manager.as_deref().is_some_and(is_old_manager));
            if is_owned || is_managed {
                found.push(MarkedObject {
                    resource: resource.clone(),
                    metadata,
                });
            }
        }
    }
    Ok(found)
}

impl MarkedObject {
    pub(super) fn backup(&self) -> Value {
        json!({"apiVersion": self.resource.api_version, "kind": self.resource.kind, "metadata": self.metadata})
    }

    pub(super) async fn update(
        &self,
        client: &Client,
        successors: &Successors,
    ) -> Result<(), Fault> {
        let api = Collection::new(
            client,
            &self.resource,
            self.metadata.namespace.as_deref().unwrap_or_default(),
        );
        let name = self.metadata.name.as_deref().unwrap_or_default();
        let mut current = Some(self.metadata.clone());
        for _ in 0..MAX_CONFLICTS {
            let Some(ObjectMeta {
                resource_version,
                managed_fields,
                owner_references,
                ..
            }) = current
            else {
                return Ok(());
            };
            let mut metadata = ObjectMeta {
                resource_version,
                managed_fields,
                owner_references,
                ..ObjectMeta::default()
            };
            replace_owners(&mut metadata, successors);
            let managers = metadata
                .managed_fields
                .iter_mut()
                .flatten()
                .filter_map(|entry| entry.manager.as_mut());
            managers
                .filter(|manager| is_old_manager(manager))
                .for_each(|manager| manager.insert(0, 'c'));
            match api.try_merge(name, &json!({"metadata": metadata})).await {
                Err(error) if Race::of(&error, &self.resource.plural) == Some(Race::Changed) => {}
                result => return api.optional("patch", name, result).map(drop),
            }
            current = api
                .optional("get", name, objects::get_metadata(&api.0, name).await)?
                .flatten();
        }
        Err(failure(format!(
            "another writer keeps changing {}/{name}",
            api.0.resource_url()
        )))
    }
}

/// Includes the managers of deleted Configurators, which a user may create again.
fn is_old_manager(manager: &str) -> bool {
    manager
        .strip_prefix("cfgr/")
        .is_some_and(|rest| matches!(rest.split_once('/'), None | Some((_, "status" | "state"))))
}
