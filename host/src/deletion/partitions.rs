//! Removes the partitions of deleted namespaces from the config store and the secret store. A *partition* is the part of both stores that
//! belongs to one namespace.
//!
//! If the host sees the deletion of a namespace, it removes the partition immediately. A partition is an *orphan* if its namespace is
//! missing and the host did not see the deletion. A restore that changes uids turns all partitions into orphans, so the host keeps them for
//! a grace period.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::partition::{NAMESPACES, Partition};
use configurator_core::time::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};

use crate::clock::sleep_until;
use crate::cluster::faults::fault_of;
use crate::host_context::HostContext;
use crate::shards::{Permit, Shards, changed};
use crate::sinks::configstore::segments_below;
use crate::tenancy::namespaces::NamespaceSet;

/// The delay between a removal and the next scan for partitions. The host scans again because a request sent before the removal can take
/// effect after it. The delay doubles with each failure.
const RESCAN_DELAY: Duration = Duration::from_secs(15);
/// The maximum number of doublings, which caps the delay at about an hour.
const MAX_DOUBLINGS: u32 = 8;
/// The prefix of the markers in the config store. `orphans/<name>/<uid>` holds the time at which a host first found the orphan.
const ORPHANS: &str = "orphans/";

/// A namespace by its name and uid.
type NamespaceId = (String, String);

/// Removes partitions as namespaces are deleted. If hosts share objects, the namespace's uid determines a shard, and the host that holds
/// this shard removes the partition.
pub(crate) async fn run(host: Arc<HostContext>) {
    let clock = &host.clock;
    let mut namespaces = host.tenancy.namespaces.subscribe();
    // The namespaces may already be listed.
    namespaces.mark_changed();
    let mut changes = host.shards.as_ref().map(|shards| shards.changes());
    let mut before: Option<Arc<NamespaceSet>> = None;
    let mut cleaner = Cleaner {
        host: &host,
        deleted: BTreeMap::new(),
        orphans: BTreeSet::new(),
        expiry: None,
    };
    let mut rescan_at: Option<Timestamp> = None;
    let mut failures = 0_u32;
    loop {
        let removed = tokio::select! {
            Ok(()) = namespaces.changed() => {
                let current = namespaces.borrow_and_update().clone();
                let Some(current) = current else { continue };
                match before.replace(current.clone()) {
                    Some(before) if is_same_cluster(&before, &current) => cleaner.observe(&before, &current).await,
                    _ => cleaner.scan().await,
                }
            }
            // Another host was responsible for the new shards before.
            () = changed(changes.as_mut()), if before.is_some() => cleaner.scan().await,
            () = sleep_until(clock.clone(), rescan_at), if rescan_at.is_some() => {
                rescan_at = None;
                cleaner.scan().await
            }
            () = sleep_until(clock.clone(), cleaner.expiry), if cleaner.expiry.is_some() => cleaner.scan().await,
        };
        match removed {
            Ok(has_removed) => {
                failures = 0;
                if has_removed {
                    rescan_at = Some(clock.now().after(RESCAN_DELAY));
                }
            }
            Err(fault) => {
                let wait = RESCAN_DELAY * 2_u32.pow(failures.min(MAX_DOUBLINGS));
                tracing::warn!(%fault, ?wait, "the partitions of deleted namespaces could not be removed; the host retries");
                rescan_at = Some(clock.now().after(wait));
                failures = failures.saturating_add(1);
            }
        }
    }
}

/// The state that the removal of partitions keeps between scans.
struct Cleaner<'a> {
    host: &'a HostContext,
    /// The namespaces whose deletion this host saw, with the time of the deletion or of the last removal. Their partitions get no grace
    /// period. An entry stays until a scan finds no partition, at least [`RESCAN_DELAY`] after that time.
    deleted: BTreeMap<NamespaceId, Timestamp>,
    /// The partitions that the last scan found without their namespaces.
    orphans: BTreeSet<NamespaceId>,
    /// The earliest end of a grace period.
    expiry: Option<Timestamp>,
}

impl Cleaner<'_> {
    /// Removes the partitions of namespaces that exist in `before`, but not in `after`. Returns whether it removed any.
    async fn observe(
        &mut self,
        before: &NamespaceSet,
        after: &NamespaceSet,
    ) -> Result<bool, Fault> {
        let host = self.host;
        let now = host.clock.now();
        let exists =
            |(name, uid): &NamespaceId| after.get(name).is_some_and(|known| known.uid == *uid);
        let ids = before
            .iter()
            .map(|(name, known)| (name.clone(), known.uid.clone()));
        let gone: Vec<NamespaceId> = ids.filter(|id| !exists(id)).collect();
        // Remember deletions in other shards, in case this host takes over. A standby host rarely scans, so these entries must also expire.
        self.deleted.retain(|(_, uid), deleted_at| {
            now < deleted_at.after(host.settings.partition_grace)
                || Shards::permit(host.shards.as_ref(), uid).is_ok()
        });
        // Record all deletions first, so that a scan retries them after a failure.
        self.deleted.extend(gone.iter().map(|id| (id.clone(), now)));
        let mut has_removed = false;
        for id in &gone {
            has_removed |= remove(host, id).await?;
            write(
                host,
                id,
                Write::DeletePrefix(crate::sets::retained_prefix(&id.0)),
            )
            .await?;
        }
        if self.orphans.iter().any(exists) {
            has_removed |= self.scan().await?;
        }
        Ok(has_removed)
    }

    /// Marks new orphans, and removes obsolete markers and the partitions that are due. Returns whether it removed a partition.
    async fn scan(&mut self) -> Result<bool, Fault> {
        let host = self.host;
        let now = host.clock.now();
        self.expiry = None;
        self.orphans = find_orphans(host).await?;
        let mut markers = read_markers(host).await?;
        self.deleted.retain(|id, deleted_at| {
            self.orphans.contains(id) || now < deleted_at.after(RESCAN_DELAY)
        });
        let mut has_removed = false;
        for id in &self.orphans {
            let found = markers.remove(id).flatten();
            if let Some(deleted_at) = self.deleted.get_mut(id) {
                *deleted_at = now;
            } else {
                let due = found.unwrap_or(now).after(host.settings.partition_grace);
                if found.is_none() {
                    mark(host, id, now, due).await?;
                }
                if now < due {
                    self.expiry = Some(self.expiry.map_or(due, |expiry| expiry.min(due)));
                    continue;
                }
            }
            // Delete the marker last, so that a failure does not restart the grace period.
            if remove(host, id).await? {
                has_removed = true;
                write(host, id, Write::Delete(marker_key(id))).await?;
            }
        }
        for id in markers.keys() {
            write(host, id, Write::Delete(marker_key(id))).await?;
        }
        Ok(has_removed)
    }
}

/// Returns whether both sets of namespaces come from the same cluster. If the cluster was replaced, its missing namespaces do not count as
/// deleted.
fn is_same_cluster(before: &NamespaceSet, after: &NamespaceSet) -> bool {
    let [before, after] = [before, after].map(|set| set.get("kube-system").map(|known| &known.uid));
    before == after
}

fn marker_key((name, uid): &NamespaceId) -> String {
    format!("{ORPHANS}{name}/{uid}")
}

/// Returns the time in each marker, or `None` for a marker that is unreadable.
async fn read_markers(
    host: &HostContext,
) -> Result<BTreeMap<NamespaceId, Option<Timestamp>>, Fault> {
    let stored = host.stores.config_store.scan(ORPHANS).await?;
    let markers = stored.iter().filter_map(|(key, value)| {
        let (name, uid) = key.strip_prefix(ORPHANS)?.split_once('/')?;
        Some(((name.to_owned(), uid.to_owned()), value.parse().ok()))
    });
    Ok(markers.collect())
}

/// Starts the grace period of an orphan and logs a warning, unless another host is responsible for it.
async fn mark(
    host: &HostContext,
    id: &NamespaceId,
    now: Timestamp,
    due: Timestamp,
) -> Result<(), Fault> {
    let marker = Write::Put(marker_key(id), now.to_string());
    if write(host, id, marker).await? {
        let (namespace, uid) = id;
        tracing::warn!(
            %namespace,
            %uid,
            "the stores hold a partition whose Namespace is missing or has a new uid; the host deletes its keys and secrets at {due}; to keep them longer, raise the setting partition_grace_seconds"
        );
    }
    Ok(())
}

/// Writes to the config store unless another host is responsible for the namespace. Returns whether this host was responsible.
async fn write(host: &HostContext, (_, uid): &NamespaceId, write: Write) -> Result<bool, Fault> {
    let Ok(permit) = Shards::permit(host.shards.as_ref(), uid) else {
        return Ok(false);
    };
    let fences = Permit::fences_of(permit.as_ref());
    host.stores.config_store.write(vec![write], fences).await?;
    Ok(true)
}

/// Removes a partition unless another host is responsible for it. Returns whether this host was responsible.
async fn remove(host: &HostContext, (name, uid): &NamespaceId) -> Result<bool, Fault> {
    let Ok(permit) = Shards::permit(host.shards.as_ref(), uid) else {
        return Ok(false);
    };
    let fences = Permit::fences_of(permit.as_ref());
    let partition = Partition::of_namespace(name, uid);
    let write = Write::DeletePrefix(partition.prefix().to_owned());
    host.stores.config_store.write(vec![write], fences).await?;
    host.stores
        .secret_store
        .delete_all(partition.prefix())
        .await?;
    Ok(true)
}

/// Returns the partitions of both stores whose namespaces do not exist.
async fn find_orphans(host: &HostContext) -> Result<BTreeSet<NamespaceId>, Fault> {
    let mut found = BTreeSet::new();
    let config = host.stores.config_store.as_ref();
    for name in segments_below(config, NAMESPACES).await? {
        let uids = segments_below(config, &format!("{NAMESPACES}{name}/")).await?;
        found.extend(uids.into_iter().map(|uid| (name.clone(), uid)));
    }
    for name in host.stores.secret_store.folders(NAMESPACES).await? {
        let uids = host
            .stores
            .secret_store
            .folders(&format!("{NAMESPACES}{name}/"))
            .await?;
        found.extend(uids.into_iter().map(|uid| (name.clone(), uid)));
    }
    if found.is_empty() {
        return Ok(found);
    }
    // List the namespaces after the partitions, because a namespace may have been created meanwhile.
    let namespaces: Api<Namespace> = Api::all(host.client.clone());
    let listed = namespaces.list_metadata(&ListParams::default()).await;
    let listed = listed.map_err(|error| fault_of("the Namespaces", false, &error))?;
    for namespace in listed {
        found.remove(&(namespace.name_any(), namespace.uid().unwrap_or_default()));
    }
    Ok(found)
}
