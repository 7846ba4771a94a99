//! Idle sets. The host keeps only a summary of each set in memory. The summary is enough to detect whether an event changes anything. The
//! host reloads the set after an event that changes it.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. A set is *complete* when all its entries are ready and nothing is left to prune.

use std::collections::HashMap;
use std::collections::hash_map::RandomState;
use std::convert::Infallible;
use std::hash::BuildHasher as _;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Health, MemberOwner, Presence, PresentMember};
use configurator_core::time::Timestamp;
use configurator_tasks::clock::SharedClock;
use serde_json::Value;

use super::corrections::Corrections;
use super::inventory::LoadedInventory;
use super::live::{CompiledSet, Conditions, LiveSet};
use super::registry::{MemberObservation, Sets};
use super::snapshot::{MemberSnapshot, ReadSource, content_hash, is_known};
use super::watched_kinds::WatchedKind;
use crate::telemetry::metrics::{IdleGuard, SetMetrics};

/// The longest time between two searches for idle sets.
const MAX_SCAN_INTERVAL: Duration = Duration::from_secs(5);

/// The number of members up to which an idle set keeps its inventory. Beyond it, the reads matter less than the memory.
const MAX_CACHED_MEMBERS: usize = 32;

/// Periodically replaces each set that had no events for `after` with a summary. Never returns.
pub(crate) async fn summarize(sets: Arc<Sets>, clock: SharedClock, after: Duration) -> Infallible {
    loop {
        clock.sleep(after.min(MAX_SCAN_INTERVAL)).await;
        sets.summarize(after, clock.now());
    }
}

/// The inputs of a set when it was last complete. A run has nothing to do while its inputs are the same and no member has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct CompletedInputs {
    /// The digest of all entries.
    pub(super) digest: String,
    /// The termination policy as stored in the inventory.
    pub(super) termination_policy: String,
    pub(super) policy: TerminationPolicy,
    /// The generation of the owner.
    pub(super) generation: Option<i64>,
    pub(super) word: super::inventory::word::Word,
    /// The digests of the reads that have found nothing.
    pub(super) missed: std::collections::BTreeSet<String>,
}

/// The summary of a complete set.
pub(super) struct IdleSet {
    pub(super) completed: CompletedInputs,
    /// The inventory of a small set, if the Configurator has a cache. It saves the next change two reads.
    pub(super) inventory: Option<Box<LoadedInventory>>,
    /// The members, sorted by the hash of their key.
    members: Box<[IdleMember]>,
    /// The members in the stores, which the host polls.
    pub(super) in_stores: Box<[MemberKey]>,
    /// True if a member may have changed since the summary was created.
    pub(super) is_stale: bool,
    corrections: HashMap<MemberKey, Corrections>,
    _gauge: IdleGuard,
}

/// The summary of a member that is ready and matches its entry.
struct IdleMember {
    /// The hash of its key.
    key: u64,
    /// The hash of its kind.
    kind: u64,
    /// The hash of its namespace.
    namespace: u64,
    /// The hash of its entry's digest.
    digest: u64,
    seen: MemberSnapshot,
    conditions: Conditions,
    /// True if the member may have changed since the summary was created.
    is_stale: bool,
}

impl IdleSet {
    /// Summarizes a set, moving the required data out of it. Returns `None` if the set has state that a summary cannot hold.
    pub(super) fn of(
        set: &mut LiveSet,
        hasher: &RandomState,
        metrics: &SetMetrics,
        has_cache: bool,
    ) -> Option<Self> {
        if set.completed.is_none() || !set.is_quiet() {
            return None;
        }
        let in_stores = set.members_in_stores(true).cloned().collect();
        let completed = set.completed.take()?;
        let CompiledSet {
            checked, entries, ..
        } = set.desired.take()?;
        let graph = checked.graph.entries().iter();
        let members = graph.zip(entries).filter_map(|(graph_entry, entry)| {
            let seen = set.seen.remove(&graph_entry.key)?;
            Some(IdleMember {
                key: hasher.hash_one(&graph_entry.key),
                kind: kind_hash(hasher, &graph_entry.key),
                namespace: namespace_hash(hasher, &graph_entry.key),
                digest: hasher.hash_one(&entry.digest),
                seen: MemberSnapshot {
                    digest: None,
                    ..seen
                },
                conditions: entry.conditions,
                is_stale: false,
            })
        });
        let mut members: Box<[IdleMember]> = members.collect();
        members.sort_unstable_by_key(|member| member.key);
        let inventory = (has_cache && members.len() <= MAX_CACHED_MEMBERS).then(|| {
            let records = set.members.inventory();
            let records = records.map(|(key, member)| (key.clone(), member.clone()));
            Box::new((set.stored.clone(), records.collect()))
        });
        Some(Self {
            completed,
            inventory,
            members,
            in_stores,
            is_stale: false,
            corrections: std::mem::take(&mut set.corrections),
            _gauge: metrics.idle(),
        })
    }

    /// Applies a watch event or poll result, and returns whether a member may have changed.
    pub(super) fn observe(
        &mut self,
        hasher: &RandomState,
        key: &MemberKey,
        observation: &MemberObservation,
    ) -> bool {
        let key = hasher.hash_one(key);
        let Ok(index) = self.members.binary_search_by_key(&key, |member| member.key) else {
            return false;
        };
        let Some(member) = self.members.get_mut(index) else {
            return false;
        };
        let is_same = match observation {
            MemberObservation::Object(object) => member.is_same(object),
            MemberObservation::Watched(object)
                if is_known(member.seen.version, object.version()) =>
            {
                true
            }
            MemberObservation::Watched(object) => member.is_same(&object.to_value()),
            MemberObservation::DeletedJob(_) | MemberObservation::Unselected => false,
        };
        member.is_stale |= !is_same;
        self.is_stale |= !is_same;
        !is_same
    }

    /// Applies a watch's listing of a kind, given as key hashes. Returns whether a member is missing.
    pub(super) fn apply_listing(
        &mut self,
        hasher: &RandomState,
        watched: &WatchedKind,
        is_listed: impl Fn(u64) -> bool,
    ) -> bool {
        let kind = hasher.hash_one((&watched.group, &watched.kind));
        let namespace = hasher.hash_one(&watched.namespace);
        let is_everywhere = watched.covers("");
        let mut is_missing = false;
        for member in &mut self.members {
            let is_covered = is_everywhere || member.namespace == namespace;
            if member.kind == kind && is_covered && !is_listed(member.key) {
                member.is_stale = true;
                is_missing = true;
            }
        }
        self.is_stale |= is_missing;
        is_missing
    }

    /// Restores the known member states into a reloaded set. The host must read a member again if it may have changed.
    pub(super) fn restore(self, set: &mut LiveSet, hasher: &RandomState, now: Timestamp) {
        let mut known: HashMap<u64, IdleMember> = self
            .members
            .into_iter()
            .filter(|member| !member.is_stale)
            .map(|member| (member.key, member))
            .collect();
        // A deletion has no entries, and goes by the inventory.
        let members: Vec<(MemberKey, Option<String>)> = match &set.desired {
            Some(desired) => (desired.members().zip(&desired.entries))
                .map(|((_, key, _), entry)| (key.clone(), Some(entry.digest.clone())))
                .collect(),
            None => (set.members.inventory())
                .map(|(key, _)| (key.clone(), None))
                .collect(),
        };
        for (key, digest) in members {
            let key = &key;
            let Some(idle) = known.remove(&hasher.hash_one(key)) else {
                continue;
            };
            if (digest.as_ref()).is_some_and(|digest| idle.digest != hasher.hash_one(digest)) {
                continue;
            }
            let member = set.members.get_mut(key);
            let Some(record) = &member.member else {
                continue;
            };
            let Some(uid) = record.uid.clone() else {
                continue;
            };
            member.observation.found = Presence::Present(Box::new(PresentMember {
                uid,
                owner: MemberOwner::ThisSet {
                    nonce: record.nonce.clone(),
                },
                is_terminating: false,
                is_marked_for_pruning: false,
                differs: false,
                health: Health::Ready,
                unready_since: now,
            }));
            let seen = MemberSnapshot {
                digest,
                ..idle.seen
            };
            set.seen.insert(key.clone(), seen);
        }
        set.corrections = self.corrections;
    }
}

impl IdleMember {
    /// Returns whether the object is ready and has the same content as when its set was complete.
    fn is_same(&mut self, object: &Value) -> bool {
        let seen = MemberSnapshot::of(object, Some(&self.seen), ReadSource::Read);
        if self.seen.version > seen.version {
            // The event is older than the last read of this member.
            return true;
        }
        let health = self.conditions.health(object, seen.has_older_status());
        let is_same = seen.settled == Some(content_hash(object)) && health == Health::Ready;
        if is_same {
            self.seen = MemberSnapshot {
                digest: None,
                refers_to_owner: self.seen.refers_to_owner,
                is_of_release: self.seen.is_of_release,
                ..seen
            };
        }
        is_same
    }
}

/// Returns the hash of a member's kind, or 0 for a member in a store.
fn kind_hash(hasher: &RandomState, key: &MemberKey) -> u64 {
    match key {
        MemberKey::Kubernetes { group, kind, .. } => hasher.hash_one((group, kind)),
        MemberKey::Config { .. } | MemberKey::Secret { .. } => 0,
    }
}

fn namespace_hash(hasher: &RandomState, key: &MemberKey) -> u64 {
    match key {
        MemberKey::Kubernetes { namespace, .. } => hasher.hash_one(namespace),
        MemberKey::Config { .. } | MemberKey::Secret { .. } => 0,
    }
}
