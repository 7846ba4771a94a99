//! Finds a live host of the same group whose Leases are in another namespace. Both hosts would take every shard.

use std::time::Duration;

use configurator_cluster::objects;
use configurator_sinks::configstore::{ConfigStore, CurrentFence};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

use super::Sharding;
use super::leases::{GROUP_LABEL, fence_name, shard_of};

/// The time between two looks at the Leases.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A host that shares this host's store, but not its Leases.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the host {holder} of the group {group} uses the same store, but keeps its Leases in the namespace {namespace}, so both hosts would run \
     every object; set sharding.namespace to {namespace}, or stop that host first"
)]
pub struct Stranger {
    holder: String,
    group: String,
    namespace: String,
}

/// Returns a host that renews a shard's Lease in another namespace, and that holds the shard's fence in this store.
///
/// Only a renewal proves life, so this takes up to one Lease duration if such a host has died. It finds none if it may not list the Leases
/// of all namespaces, or if a server fails. The fences then still keep the records whole.
pub async fn find(client: &Client, store: &dyn ConfigStore, own: &Sharding) -> Option<Stranger> {
    // A refused list would stand in the audit log at each start.
    let request = ResourceAttributes {
        group: Some("coordination.k8s.io".to_owned()),
        resource: Some("leases".to_owned()),
        verb: Some("list".to_owned()),
        ..ResourceAttributes::default()
    };
    if !objects::is_allowed(client, request).await.ok()? {
        return None;
    }
    let params = ListParams::default().labels(&format!("{GROUP_LABEL}={}", own.name));
    let listed = Api::<Lease>::all(client.clone()).list(&params).await.ok()?;
    let mut suspects = Vec::new();
    for lease in listed {
        let namespace = lease.namespace().unwrap_or_default();
        let spec = lease.spec.clone().unwrap_or_default();
        if namespace != own.namespace
            && let Some(shard) = shard_of(&own.name, &lease.name_any())
            && let Some(holder) = spec.holder_identity
            && let Ok(fence) = CurrentFence::read(store, &fence_name(&own.name, shard)).await
            && fence.holder() == Some(&holder)
        {
            let group = own.name.clone();
            let stranger = Stranger {
                holder,
                group,
                namespace,
            };
            if suspects.iter().all(|(known, _)| *known != stranger) {
                suspects.push((stranger, lease));
            }
        }
    }
    let duration = |lease: &Lease| lease.spec.as_ref()?.lease_duration_seconds;
    let seconds = suspects
        .iter()
        .filter_map(|(_, lease)| duration(lease))
        .max()?;
    for _ in 0..seconds {
        tokio::time::sleep(POLL_INTERVAL).await;
        for (stranger, before) in &suspects {
            let leases = Api::<Lease>::namespaced(client.clone(), &stranger.namespace);
            if let Ok(after) = leases.get(&before.name_any()).await
                && after.spec != before.spec
                && after
                    .spec
                    .is_some_and(|spec| spec.holder_identity.is_some())
            {
                return Some(stranger.clone());
            }
        }
    }
    None
}
