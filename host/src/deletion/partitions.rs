//! Reports the partitions that have lost their Namespace, and removes those that nobody can need. A *partition* is the part of both stores
//! that belongs to one namespace.
//!
//! A deleted Namespace may return from a backup. Every removal therefore follows a warning in this cluster, and a grace period.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::partition::succession::{Fate, StoredPartition, Succession};
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::sleep_until;

use super::retained;
use crate::host_context::HostContext;
use crate::records::partitions::held_message;
use crate::records::partitions::records::{CLOSED, MARK, Records, WARNED_IN, key_of};
use crate::shards::{Permit, Shards, changed};
use crate::telemetry::events::{HostEvent, Subject};
use crate::tenancy::namespaces::NamespaceSet;

/// The delay before the host looks again after a failure or a removal.
const RECHECK_DELAY: Duration = Duration::from_secs(15);
/// The interval of checks while a partition waits for an administrator.
const WAIT_INTERVAL: Duration = Duration::from_mins(1);
/// The interval of scans. A scan finds the partitions that a restore has added, and repeats the Events, which expire after an hour.
const SCAN_INTERVAL: Duration = Duration::from_mins(50);

/// A state that the host reports in an Event and a metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    label: &'static str,
    reason: &'static str,
}

const HELD: State = State {
    label: "held",
    reason: "PartitionHeld",
};
const UNCLAIMED: State = State {
    label: "unclaimed",
    reason: "PartitionUnclaimed",
};
const EXPIRING: State = State {
    label: "expiring",
    reason: "PartitionExpiring",
};
const UNMARKED: State = State {
    label: "unmarked",
    reason: "NamespaceUnmarked",
};

/// The message for each state and uid of one name.
type Warnings = BTreeMap<(State, String), String>;

/// Follows the namespaces. If hosts share objects, a partition's uid determines a shard, whose holder publishes the Events and removes it.
pub(crate) async fn run(host: Arc<HostContext>) {
    let (clock, gate) = (&host.clock, &host.stores.partitions);
    let mut namespaces = host.tenancy.namespaces.subscribe();
    // The namespaces may already be listed.
    namespaces.mark_changed();
    let mut changes = host.shards.as_ref().map(|shards| shards.changes());
    let mut held_shards = None;
    let mut before: Option<Arc<NamespaceSet>> = None;
    let mut cleaner = Cleaner {
        host: &host,
        records: &gate.records,
        scan_at: None,
        sweep_at: None,
        due: BTreeMap::new(),
        warnings: BTreeMap::new(),
        published: BTreeSet::new(),
    };
    loop {
        let next = cleaner
            .due
            .values()
            .copied()
            .chain(cleaner.scan_at)
            .chain(cleaner.sweep_at)
            .min();
        tokio::select! {
            biased;
            Ok(()) = namespaces.changed() => {
                let current = namespaces.borrow_and_update().clone();
                let Some(current) = current else { continue };
                match before.replace(current.clone()) {
                    Some(before) if is_same_cluster(&before, &current) => cleaner.observe(&before, &current).await,
                    _ => cleaner.scan_at = Some(clock.now()),
                }
            }
            () = changed(changes.as_mut()), if before.is_some() => {
                // Another host was responsible for the new shards before.
                let held = host.shards.as_ref().map(|shards| shards.held());
                if std::mem::replace(&mut held_shards, held) != held_shards {
                    cleaner.scan_at = Some(clock.now());
                }
            }
            names = gate.next_unreported() => names.iter().for_each(|name| cleaner.schedule(name, clock.now())),
            () = sleep_until(clock.clone(), next), if host.settings.detects_restores => cleaner.check_due().await,
        }
    }
}

struct Cleaner<'a> {
    host: &'a HostContext,
    records: &'a Records,
    scan_at: Option<Timestamp>,
    /// The time of the next look at the records under `retained/`, apart from the scans.
    sweep_at: Option<Timestamp>,
    /// The time of the next check, by name.
    due: BTreeMap<String, Timestamp>,
    warnings: BTreeMap<String, Warnings>,
    /// The warnings that have had an Event since the last scan.
    published: BTreeSet<(State, String)>,
}

impl Cleaner<'_> {
    /// Schedules a check of each namespace that was created or deleted.
    async fn observe(&mut self, before: &NamespaceSet, after: &NamespaceSet) {
        for name in BTreeSet::from_iter(before.keys().chain(after.keys())) {
            let [old, new] = [before, after].map(|set| set.get(name).map(|known| &known.uid));
            if old == new {
                continue;
            }
            if self.host.settings.detects_restores {
                self.schedule(name, self.host.clock.now());
            }
            if let Some(uid) = old
                && let Err(fault) = self.on_deleted(name, uid).await
            {
                tracing::warn!(namespace = name, %fault, "the records of a deleted namespace could not be removed");
            }
        }
    }

    async fn on_deleted(&mut self, name: &str, uid: &str) -> Result<(), Fault> {
        self.host.stores.partitions.forget(name);
        if !self.host.settings.detects_restores {
            self.records.delete_data(name, uid, &[]).await?;
            return retained::sweep(self.host).await.map(drop);
        }
        // One sweep serves all namespaces that go together.
        let soon = self.host.clock.now().after(RECHECK_DELAY);
        self.sweep_at = Some(self.sweep_at.map_or(soon, |at| at.min(soon)));
        Ok(())
    }

    fn schedule(&mut self, name: &str, at: Timestamp) {
        let due = self.due.entry(name.to_owned()).or_insert(at);
        *due = at.min(*due);
    }

    fn schedule_recheck(&mut self, name: &str) {
        self.schedule(name, self.host.clock.now().after(RECHECK_DELAY));
    }

    async fn check_due(&mut self) {
        let now = self.host.clock.now();
        if self.scan_at.is_some_and(|at| at <= now) {
            self.scan(now).await;
            self.sweep_at = Some(now);
        }
        if self.sweep_at.is_some_and(|at| at <= now) {
            self.sweep_at = retained::sweep(self.host).await.unwrap_or_else(|fault| {
                tracing::warn!(%fault, "the records of retained members cannot be checked; the host retries");
                Some(now.after(WAIT_INTERVAL))
            });
        }
        for (name, _) in Vec::from_iter(self.due.extract_if(.., |_, at| *at <= now)) {
            match self.check(&name).await {
                Ok(warnings) if warnings.is_empty() => drop(self.warnings.remove(&name)),
                Ok(warnings) => drop(self.warnings.insert(name, warnings)),
                Err(fault) => {
                    tracing::warn!(namespace = name, %fault, "the partitions of a namespace cannot be checked; the host retries");
                    self.schedule_recheck(&name);
                }
            }
        }
        for state in [HELD, UNCLAIMED, EXPIRING, UNMARKED] {
            let all = self.warnings.values().flat_map(Warnings::keys);
            self.host.metrics.partitions(
                state.label,
                all.filter(|(found, _)| *found == state).count(),
            );
        }
    }

    async fn scan(&mut self, now: Timestamp) {
        match self.records.names().await {
            Ok(names) => {
                self.due.extend(names.into_iter().map(|name| (name, now)));
                self.published.clear();
                self.scan_at = Some(now.after(SCAN_INTERVAL));
            }
            Err(fault) => {
                tracing::warn!(%fault, "the partitions cannot be listed; the host retries");
                self.scan_at = Some(now.after(RECHECK_DELAY));
            }
        }
    }

    /// Acts on the partitions with this name, and publishes their warnings.
    async fn check(&mut self, name: &str) -> Result<Warnings, Fault> {
        let facts = self.records.read(name).await?;
        let mut warnings = Warnings::new();
        if let Some(uid) = facts.uid.clone() {
            // A recreated namespace is opened at once, so that a mark that somebody adds later has no effect.
            if facts.is_held() {
                warnings.insert((HELD, uid), held_message(name));
                self.schedule(name, self.host.clock.now().after(WAIT_INTERVAL));
            } else if !facts.partitions.is_empty() && !self.records.open(&facts).await? {
                let message = format!(
                    "the server refused the annotation {MARK} on the Namespace {name}, so the host may not recognize it after a restore; the host needs the rule {{apiGroups: [\"\"], resources: [namespaces], resourceNames: [{name}], verbs: [patch]}}, which `configurator rbac` prints, and admission must allow the change"
                );
                warnings.insert((UNMARKED, uid), message);
            }
        }
        let mut expired = Vec::new();
        for (uid, partition) in &facts.partitions {
            let fate = facts.fate(uid);
            if fate != Fate::Expiring && partition.warned_in.is_some() {
                self.write(
                    uid,
                    [key_of(name, uid, WARNED_IN), warning_key(name, uid)].map(Write::Delete),
                )
                .await?;
            }
            match fate {
                Fate::Current if partition.is_closed => {
                    self.write(uid, [Write::Delete(key_of(name, uid, CLOSED))])
                        .await?;
                }
                Fate::Unclaimed if partition.has_data => {
                    let message = format!(
                        "the host keeps the keys and secrets of the partition {name}/{uid} for a restored namespace; restore the Namespace and run `configurator restore`, or give them up with `configurator restore --new-namespace {name}`"
                    );
                    warnings.insert((UNCLAIMED, uid.clone()), message);
                    self.schedule(name, self.host.clock.now().after(WAIT_INTERVAL));
                }
                Fate::Current | Fate::Unclaimed => {}
                Fate::Expiring => {
                    let Some(due) = self.end_of_grace(&facts, uid, partition).await? else {
                        self.schedule_recheck(name);
                        continue;
                    };
                    if partition.has_data {
                        let message = format!(
                            "the Namespace of the partition {name}/{uid} is gone, and the host deletes its keys and secrets at {due}; unless they were carried over or are obsolete, restore the Namespace, or raise the setting partition_grace_seconds"
                        );
                        warnings.insert((EXPIRING, uid.clone()), message);
                    }
                    match self.host.clock.now() < due {
                        true => self.schedule(name, due),
                        false => expired.push((uid, partition)),
                    }
                }
            }
        }
        self.publish(&facts, &warnings);
        for (uid, partition) in expired {
            self.remove(name, uid, partition).await?;
            self.schedule_recheck(name);
        }
        Ok(warnings)
    }

    /// Returns the end of a grace period, and starts it if necessary. Returns `None` if another host must start it.
    async fn end_of_grace(
        &self,
        facts: &Succession,
        uid: &str,
        partition: &StoredPartition,
    ) -> Result<Option<Timestamp>, Fault> {
        let (name, grace) = (&facts.name, self.host.settings.partition_grace);
        if partition.warned_in.as_ref() == Some(&facts.cluster)
            && let Some(text) = self.records.config.get(&warning_key(name, uid)).await?
            && let Ok(warned_at) = text.parse::<Timestamp>()
        {
            return Ok(Some(warned_at.after(grace)));
        }
        if !self.is_responsible(uid) {
            return Ok(None);
        }
        let now = self.host.clock.now();
        // A later backup must show that this Namespace was deleted.
        let closed = partition
            .home
            .is_some()
            .then(|| Write::Put(key_of(name, uid, CLOSED), "true".to_owned()));
        let warned = [
            Write::Put(warning_key(name, uid), now.to_string()),
            Write::Put(key_of(name, uid, WARNED_IN), facts.cluster.clone()),
        ];
        self.write(uid, closed.into_iter().chain(warned)).await?;
        Ok(Some(now.after(grace)))
    }

    /// Removes the data of a partition. Its records stay until a later check, because a request in flight can add data.
    async fn remove(
        &self,
        name: &str,
        uid: &str,
        partition: &StoredPartition,
    ) -> Result<(), Fault> {
        if !partition.has_data {
            let writes = [
                Write::Delete(warning_key(name, uid)),
                Write::DeletePrefix(key_of(name, uid, "")),
            ];
            return self.write(uid, writes).await;
        }
        let Ok(permit) = Shards::permit(self.host.shards.as_ref(), uid) else {
            return Ok(());
        };
        self.records
            .delete_data(name, uid, Permit::fences_of(permit.as_ref()))
            .await
    }

    fn publish(&mut self, facts: &Succession, warnings: &Warnings) {
        for ((state, uid), message) in warnings {
            if self.is_responsible(uid) && self.published.insert((*state, uid.clone())) {
                tracing::warn!(namespace = facts.name, "{message}");
                let subject = Subject {
                    api_version: "v1".to_owned(),
                    kind: "Namespace".to_owned(),
                    key: ObjectRef::cluster_scoped(&facts.name),
                    uid: facts.uid.as_ref().unwrap_or(uid).clone(),
                };
                let event = HostEvent::warning(subject, state.reason, message.clone());
                self.host.outputs.publisher.publish(event.distinct());
            }
        }
    }

    fn is_responsible(&self, uid: &str) -> bool {
        Shards::permit(self.host.shards.as_ref(), uid).is_ok()
    }

    /// Writes in order, unless another host is responsible for the partition.
    async fn write(&self, uid: &str, writes: impl IntoIterator<Item = Write>) -> Result<(), Fault> {
        let Ok(permit) = Shards::permit(self.host.shards.as_ref(), uid) else {
            return Ok(());
        };
        for write in writes {
            self.records
                .config
                .write(vec![write], Permit::fences_of(permit.as_ref()))
                .await?;
        }
        Ok(())
    }
}

/// Returns whether both sets of namespaces come from the same cluster. If the cluster was replaced, its missing namespaces do not count as
/// deleted.
fn is_same_cluster(before: &NamespaceSet, after: &NamespaceSet) -> bool {
    let [before, after] = [before, after].map(|set| set.get("kube-system").map(|known| &known.uid));
    before == after
}

/// Returns the key with the start of a grace period.
fn warning_key(name: &str, uid: &str) -> String {
    format!("{}{name}/{uid}", Family::Orphans.prefix())
}
