//! The cleanups that a deleted Configurator still owes, and the objects that it will leave without one.

use std::collections::{BTreeSet, HashSet};

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;
use configurator_resource::{self as resource, Configurator};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::{Client, ResourceExt as _};

use crate::deletion::holders::{self, Holder, kind_name};
use crate::host_context::HostContext;
use crate::records::ledger::Ledger;

/// The number of objects that a message names.
const MAX_NAMED: usize = 5;

#[derive(Default)]
pub(super) struct Cleanups {
    /// The objects that are being deleted, or are gone.
    due: BTreeSet<ObjectRef>,
    /// The number of other objects that have had effects.
    pub(super) others: usize,
}

impl Cleanups {
    /// Finds the objects with the finalizer, or else those in the ledger.
    ///
    /// # Errors
    /// Fails during an outage. Without the permission to list, the host can clean up nothing, so nothing is due.
    pub(super) async fn of(host: &HostContext, resource: &Configurator) -> Result<Self, Fault> {
        let found = match holders::finalized_kinds(resource).is_some_and(|kinds| kinds.is_empty()) {
            true => Self::in_ledger(host, resource).await,
            false => Self::with_finalizer(host, resource).await,
        };
        or_default_if_forbidden(found)
    }

    async fn with_finalizer(host: &HostContext, resource: &Configurator) -> Result<Self, Fault> {
        let key = resource.key();
        let mut holders = Holder::find(&host.client, resource, &key.namespace).await?;
        holders.retain(|holder| !holder.is_copy(&key));
        let (due, others): (Vec<Holder>, Vec<Holder>) =
            holders.into_iter().partition(Holder::is_deleted);
        Ok(Self {
            due: due.into_iter().map(|holder| holder.key).collect(),
            others: others.len(),
        })
    }

    async fn in_ledger(host: &HostContext, resource: &Configurator) -> Result<Self, Fault> {
        let ledger = Ledger::new(
            host.stores.config_store.clone(),
            &resource.uid().unwrap_or_default(),
        );
        let entries = ledger.read().await?;
        let policies = host.tenancy.policies.of(&resource.key().namespace);
        let client = acting_as(
            &host.client,
            policies.account_of(resource).ok().flatten().as_ref(),
        );
        let (mut cleanups, own) = (Self::default(), resource.key().namespace);
        let listed = match entries.is_empty() {
            true => return Ok(cleanups),
            false => or_default_if_forbidden(live_uids(&client, resource, &own).await.map(Some))?,
        };
        // The roles may cover only the watched namespaces.
        for namespace in BTreeSet::from_iter(entries.iter().map(|(key, _)| &key.namespace)) {
            let separate = match &listed {
                Some(_) => None,
                None => or_default_if_forbidden(
                    live_uids(&client, resource, namespace).await.map(Some),
                )?,
            };
            let live = listed.as_ref().or(separate.as_ref());
            for (key, uid) in entries
                .iter()
                .filter(|(key, _)| key.namespace == *namespace)
            {
                match live.is_some_and(|live| !live.contains(uid)) {
                    true => cleanups.due.extend([key.clone()]),
                    false => cleanups.others += 1,
                }
            }
        }
        Ok(cleanups)
    }

    /// Counts the due cleanups as left, because they can never run.
    pub(super) fn give_up(&mut self) {
        self.others += std::mem::take(&mut self.due).len();
    }

    /// Says what the deletion waits for, if anything.
    pub(super) fn awaited(&self) -> Option<String> {
        self.due.first()?;
        let mut names = Vec::from_iter(self.due.iter().take(MAX_NAMED).map(ToString::to_string));
        names.extend(
            (self.due.len().checked_sub(MAX_NAMED))
                .filter(|more| *more > 0)
                .map(|more| format!("and {more} more")),
        );
        Some(format!(
            "the Configurator is being deleted, and first finishes the cleanup of {}",
            names.join(", ")
        ))
    }
}

fn or_default_if_forbidden<T: Default>(result: Result<T, Fault>) -> Result<T, Fault> {
    match result {
        Err(fault) if fault.kind == FaultKind::ResourcePermission => Ok(T::default()),
        result => result,
    }
}

/// Returns the uids of the objects of the watched kind that are not being deleted.
async fn live_uids(
    client: &Client,
    resource: &Configurator,
    namespace: &str,
) -> Result<HashSet<String>, Fault> {
    let watch = &resource.spec.watch;
    let Some(kind) = holders::find_kind(
        client,
        &kind_name(&watch.api_version, &watch.kind),
        namespace,
    )
    .await?
    else {
        return Ok(HashSet::new());
    };
    let api = objects::api_for(client.clone(), &kind, namespace);
    let live = crate::watching::metadata::list(&api, "the watched objects", |object| {
        object.deletion_timestamp.is_none()
    })
    .await?;
    Ok(live
        .into_iter()
        .filter_map(|object| object.metadata.uid)
        .collect())
}

/// Returns whether the host can remove a finalizer from the Configurator, even after the Roles of its namespace have vanished.
pub(super) async fn may_guard(host: &HostContext, key: &ObjectRef) -> kube::Result<bool> {
    let kind = resource::kind_of(key);
    let request = ResourceAttributes {
        group: Some(kind.group),
        resource: Some(kind.plural),
        name: Some(key.name.clone()),
        verb: Some("patch".to_owned()),
        ..ResourceAttributes::default()
    };
    objects::is_allowed(&host.client, request).await
}
