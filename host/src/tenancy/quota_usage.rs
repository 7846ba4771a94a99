//! Tracks the quota usage of the Configurators in each namespace, ordered from oldest to newest.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::request::ObjectRef;
use k8s_openapi::jiff::Timestamp;
use kube::api::ObjectMeta;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

use crate::watching::informers::namespace_changes::{NamespaceChanges, NamespaceReceiver};

/// The longest wait for the list of all Configurators.
const LIST_TIMEOUT: Duration = Duration::from_secs(5);

/// The creation time of a Configurator, and its uid as a tiebreaker within the same second.
type CreationOrder = (Option<Timestamp>, String);

/// The usage of all namespaces. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct QuotaUsage {
    /// The number of objects of each Configurator.
    objects: Arc<Mutex<HashMap<String, BTreeMap<CreationOrder, u64>>>>,
    is_listed: Arc<watch::Sender<bool>>,
    changes: NamespaceChanges,
}

impl QuotaUsage {
    /// Adds a Configurator without objects. ClusterConfigurators have no quotas.
    pub(crate) fn add(&self, key: &ObjectRef, metadata: &ObjectMeta) {
        if key.namespace.is_empty() {
            return;
        }
        let mut objects = self.objects();
        let in_namespace = objects.entry(key.namespace.clone()).or_default();
        in_namespace.entry(creation_order(metadata)).or_default();
        drop(objects);
        self.changes.notify(&key.namespace);
    }

    /// Removes a Configurator.
    pub(crate) fn remove(&self, key: &ObjectRef, metadata: &ObjectMeta) {
        let mut objects = self.objects();
        let Some(in_namespace) = objects.get_mut(&key.namespace) else {
            return;
        };
        in_namespace.remove(&creation_order(metadata));
        if in_namespace.is_empty() {
            objects.remove(&key.namespace);
        }
        drop(objects);
        self.changes.notify(&key.namespace);
    }

    /// Sets the number of objects of a tracked Configurator.
    pub(crate) fn set_objects(&self, key: &ObjectRef, metadata: &ObjectMeta, number: u64) {
        let mut objects = self.objects();
        let in_namespace = objects.get_mut(&key.namespace);
        let Some(before) = in_namespace.and_then(|all| all.get_mut(&creation_order(metadata)))
        else {
            return;
        };
        let has_changed = std::mem::replace(before, number) != number;
        drop(objects);
        if has_changed {
            self.changes.notify(&key.namespace);
        }
    }

    /// Records that the host has added all Configurators of the cluster.
    pub(crate) fn set_listed(&self) {
        self.is_listed.send_replace(true);
    }

    /// Waits up to 5 s until the host has added all Configurators of the cluster.
    pub(crate) async fn wait_until_listed(&self) {
        let mut is_listed = self.is_listed.subscribe();
        let listed = is_listed.wait_for(|is_listed| *is_listed);
        // If this times out, later additions trigger notifications.
        let _ = tokio::time::timeout(LIST_TIMEOUT, listed).await;
    }

    /// Returns the number of older Configurators in the same namespace.
    pub(crate) fn older_configurator_count(&self, key: &ObjectRef, metadata: &ObjectMeta) -> usize {
        let objects = self.objects();
        let in_namespace = objects.get(&key.namespace);
        in_namespace.map_or(0, |all| all.range(..creation_order(metadata)).count())
    }

    /// Returns the number of objects of all older Configurators in the same namespace.
    pub(crate) fn older_object_count(&self, key: &ObjectRef, metadata: &ObjectMeta) -> u64 {
        let objects = self.objects();
        let in_namespace = objects.get(&key.namespace);
        let older = in_namespace.map(|all| all.range(..creation_order(metadata)));
        let numbers = older.into_iter().flatten().map(|(_, number)| *number);
        numbers.fold(0, u64::saturating_add)
    }

    /// Subscribes to changes of the usage of this namespace.
    pub(crate) fn subscribe(&self, namespace: &str) -> NamespaceReceiver {
        self.changes.subscribe(namespace)
    }

    fn objects(&self) -> MutexGuard<'_, HashMap<String, BTreeMap<CreationOrder, u64>>> {
        self.objects.lock()
    }
}

fn creation_order(metadata: &ObjectMeta) -> CreationOrder {
    let created = metadata.creation_timestamp.as_ref().map(|time| time.0);
    (created, metadata.uid.clone().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn older_configurators_are_counted() {
        let usage = QuotaUsage::default();
        let configurator = |namespace: &str, second: i64, uid: &str| {
            let created = Timestamp::from_second(second).unwrap();
            let metadata = ObjectMeta {
                uid: Some(uid.to_owned()),
                creation_timestamp: Some(k8s_openapi::apimachinery::pkg::apis::meta::v1::Time(
                    created,
                )),
                ..ObjectMeta::default()
            };
            let key = ObjectRef {
                namespace: namespace.to_owned(),
                name: uid.to_owned(),
            };
            (key, metadata)
        };
        let all = [
            configurator("team-a", 2, "b"),
            configurator("team-a", 2, "a"),
            configurator("team-a", 1, "z"),
            configurator("team-b", 0, "y"),
        ];
        for (key, metadata) in &all {
            usage.add(key, metadata);
        }
        let older = || {
            all.each_ref()
                .map(|(key, metadata)| usage.older_configurator_count(key, metadata))
        };
        assert_eq!(older(), [2, 1, 0, 0]);
        for (key, metadata) in &all {
            usage.set_objects(key, metadata, 10);
        }
        let objects = || {
            all.each_ref()
                .map(|(key, metadata)| usage.older_object_count(key, metadata))
        };
        assert_eq!(objects(), [20, 10, 0, 0]);
        let (key, metadata) = &all[2];
        usage.remove(key, metadata);
        assert_eq!((older(), objects()), ([1, 0, 0, 0], [10, 0, 0, 0]));
    }
}
