//! The sets of one Configurator that the host has in memory.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). The
//! *inventory* is the stored list of a set's members.

use std::collections::hash_map::RandomState;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::BuildHasher as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use configurator_core::lifecycle::SetFacts;
use configurator_core::request::ObjectRef;
use configurator_core::run::{Run, RunMember};
use configurator_core::time::Timestamp;
use configurator_resource::object_set::{ObjectSetStatus, SetOwner};
use configurator_sinks::configstore::Fence;
use kube::api::ApiResource;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use tokio::sync::Notify;

use super::idle::{CompletedInputs, IdleSet};
use super::inventory::{InventoryStore, LoadedInventory};
use super::kinds::ServedKinds;
use super::live::LiveSet;
use super::member_cache::MemberCache;
use super::member_index::MemberIndex;
use super::owner::inventory_owner;
use super::snapshot::ReadSource;
use super::states::State;
use super::status;
use super::stores::Stores;
use super::surroundings::Surroundings;
use super::watched_kinds::{WatchedKind, WatchedKinds};
use crate::records::part::Part;
use crate::records::seal::HostKey;
use crate::telemetry::metrics::{SetCounts, SetMetrics};
use crate::telemetry::redaction::Redacted;
use crate::watching::informers::Budget;
use crate::watching::watched::LazyObject;

/// The sets of one Configurator. The registry holds each set until a run takes it.
pub(crate) struct Sets {
    pub(super) inventories: InventoryStore,
    pub(crate) kinds: ServedKinds,
    pub(super) key: Arc<HostKey>,
    pub(super) metrics: SetMetrics,
    pub(super) stores: Stores,
    pub(super) cache: Option<MemberCache>,
    pub(super) surroundings: Surroundings,
    pub(super) pod_causes: super::pod_causes::PodCauses,
    pub(super) has_predictable_nonces: bool,
    /// True if every event of a member object needs a run, even if no plan depends on it.
    reports_every_change: AtomicBool,
    state: Mutex<RegistryState>,
    facts: Part<SetFacts>,
    /// The time at which someone last asked for a retry.
    retried_at: Mutex<Option<Timestamp>>,
    /// Hashes the member keys of idle sets.
    hasher: RandomState,
    /// Signals a change of the kinds to watch.
    kinds_changed: Notify,
}

#[derive(Default)]
struct RegistryState {
    /// The sets, by the owner's uid.
    sets: HashMap<String, Slot>,
    /// The owner's uid, by the id of the set.
    owners: BTreeMap<String, String>,
    members: MemberIndex,
    watched: WatchedKinds,
}

struct Slot {
    owner: ObjectRef,
    /// The id of the set, once it is subscribed to events.
    id: Option<String>,
    set: SetLocation,
    watched: BTreeSet<WatchedKind>,
    /// The set's current contribution to the metrics.
    counts: Option<SetCounts>,
    /// True if a member has changed since a run returned the set.
    has_changed: bool,
    /// True once this worker has called the handler for the owner, so that the stored set is not older than the handler or its inputs.
    is_heard: bool,
}

enum SetLocation {
    AtRest(Box<LiveSet>),
    Idle(Box<IdleSet>),
    InRun(Arc<Inbox>),
}

/// A set that a run has taken.
pub(super) struct TakenSet {
    /// The set, or `None` if the run must reload it.
    pub(super) live: Option<Box<LiveSet>>,
    /// The summary of the set, if it was idle.
    pub(super) idle: Option<Box<IdleSet>>,
    /// The inbox that collects the set's events.
    pub(super) inbox: Arc<Inbox>,
}

/// Collects the events of members whose set is in a run.
#[derive(Default)]
pub(super) struct Inbox {
    pending: Mutex<PendingEvents>,
    notify: Notify,
}

/// The events that the run has not processed yet.
#[derive(Default)]
struct PendingEvents {
    members: HashMap<MemberKey, MemberObservation>,
    listings: Vec<Arc<Listing>>,
    /// Events of members whose creation is in flight. That write probably caused each event, so the write's response makes it redundant.
    deferred: HashMap<MemberKey, MemberObservation>,
}

/// A watch's listing of all objects of a kind that carry the set label.
struct Listing {
    watched: WatchedKind,
    objects: HashSet<MemberKey>,
}

/// A store member that a poll reads.
pub(super) struct PolledMember {
    /// The id of the set.
    pub(super) set: String,
    pub(super) key: MemberKey,
}

/// The last event of a member.
#[derive(Clone)]
pub(crate) enum MemberObservation {
    /// The object as a poll read it.
    Object(Box<Value>),
    /// The object as a watch reported it.
    Watched(Box<LazyObject>),
    /// A watch reported this Job as deleted. Its last state shows whether it had completed.
    DeletedJob(Box<LazyObject>),
    /// The object no longer carries the set label, or does not exist.
    Unselected,
}

impl Inbox {
    /// Applies the collected events, and returns whether anything changed that a plan depends on.
    pub(super) fn apply_events(&self, set: &mut LiveSet, now: Timestamp) -> bool {
        let mut pending = self.pending();
        let PendingEvents {
            members, deferred, ..
        } = &mut *pending;
        members.extend(deferred.extract_if(|key, _| !set.is_creating(key)));
        drop(pending);
        self.apply_new_events(set, now)
    }

    /// Works like [`apply_events`](Self::apply_events), but leaves the deferred events for the next plan.
    pub(super) fn apply_new_events(&self, set: &mut LiveSet, now: Timestamp) -> bool {
        let mut pending = self.pending();
        let PendingEvents {
            members,
            listings,
            deferred,
        } = &mut *pending;
        deferred.extend(members.extract_if(|key, observation| {
            matches!(
                observation,
                MemberObservation::Watched(_) | MemberObservation::DeletedJob(_)
            ) && set.is_creating(key)
        }));
        let (members, listings) = (std::mem::take(members), std::mem::take(listings));
        drop(pending);
        let mut has_changed = false;
        for listing in listings {
            has_changed |= listing.apply(set, now);
        }
        for (key, observation) in members {
            has_changed |= observe(set, &key, &observation, now);
        }
        has_changed
    }

    /// Waits until an event arrives.
    pub(super) async fn notified(&self) {
        self.notify.notified().await;
    }

    fn put(&self, key: MemberKey, observation: MemberObservation) {
        let mut pending = self.pending();
        pending.deferred.remove(&key);
        pending.members.insert(key, observation);
        drop(pending);
        self.notify.notify_one();
    }

    fn put_listing(&self, listing: Arc<Listing>) {
        self.pending().listings.push(listing);
        self.notify.notify_one();
    }

    fn pending(&self) -> MutexGuard<'_, PendingEvents> {
        self.pending.lock()
    }
}

impl Listing {
    /// Marks the members that have a recorded uid but are missing from the listing, so that the host reads them again. A member that is
    /// newer than the listing causes one unnecessary read.
    fn apply(&self, set: &mut LiveSet, now: Timestamp) -> bool {
        let is_missing = |key: &MemberKey| {
            let is_of_kind = matches!(key, MemberKey::Kubernetes { group, kind, namespace, .. }
                if *group == self.watched.group && *kind == self.watched.kind && self.watched.covers(namespace));
            is_of_kind && !self.objects.contains(key)
        };
        let members = set.members.inventory();
        let missing: Vec<MemberKey> = members
            .filter(|(key, member)| member.uid.is_some() && is_missing(key))
            .map(|(key, _)| key.clone())
            .collect();
        let mut has_changed = false;
        for key in missing {
            has_changed |= observe(set, &key, &MemberObservation::Unselected, now);
        }
        has_changed
    }
}

impl Sets {
    pub(crate) fn new(
        inventories: InventoryStore,
        kinds: ServedKinds,
        stores: Stores,
        surroundings: Surroundings,
        metrics: SetMetrics,
        reports_every_change: bool,
    ) -> Self {
        Self {
            inventories,
            kinds,
            key: stores.key.clone(),
            stores,
            metrics,
            surroundings,
            cache: None,
            pod_causes: Default::default(),
            has_predictable_nonces: false,
            reports_every_change: AtomicBool::new(reports_every_change),
            state: Mutex::default(),
            facts: Part::detached(),
            retried_at: Mutex::default(),
            hasher: RandomState::new(),
            kinds_changed: Notify::new(),
        }
    }

    /// Derives the nonces of new members instead of drawing them, so that a simulation repeats exactly.
    pub(crate) const fn with_predictable_nonces(mut self, are_predictable: bool) -> Self {
        self.has_predictable_nonces = are_predictable;
        self
    }

    /// Lets the Jobs that have failed so far run again once they have expired.
    pub(crate) fn retry_jobs(&self, now: Timestamp) {
        *self.retried_at.lock() = Some(now);
    }

    pub(super) fn retried_at(&self) -> Option<Timestamp> {
        *self.retried_at.lock()
    }

    /// Makes every later event of a member object start a run, because a handler reads members.
    pub(super) fn report_every_change(&self) {
        self.reports_every_change.store(true, Ordering::SeqCst);
    }

    pub(crate) fn reports_every_change(&self) -> bool {
        self.reports_every_change.load(Ordering::SeqCst)
    }

    /// Keeps the facts about owners in a worker's records. Caches members and inventories, if there is a budget for them.
    pub(crate) fn of_worker(mut self, budget: Option<Budget>, facts: Part<SetFacts>) -> Self {
        self.facts = facts;
        self.cache = budget.map(MemberCache::new);
        self.take_over();
        self
    }

    /// Prepares for owners that another host has handled until now. Call this before their first run.
    pub(crate) fn take_over(&self) {
        if let Some(cache) = &self.cache {
            let state = self.state();
            let known = state
                .sets
                .iter()
                .map(|(uid, slot)| identity(&slot.owner, uid));
            self.inventories.take_over(cache.budget.clone(), known);
        }
    }

    /// Returns whether an owner has an inventory.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn has_inventory(&self, owner: &ObjectRef, uid: &str) -> Result<bool, Fault> {
        Ok(
            !self.facts.get(uid).has_ended
                && self.inventories.exists(&identity(owner, uid)).await?,
        )
    }

    /// Returns the name of an owner's `ObjectSet`, whether or not it exists.
    pub(crate) fn name_of(&self, owner: &ObjectRef, uid: &str) -> ObjectRef {
        self.inventories.name_of(&identity(owner, uid))
    }

    /// Forgets the set of a deleted owner, whose inventory this host has just deleted.
    pub(super) fn end(&self, uid: &str) {
        self.forget(uid);
        self.facts.update(uid, |facts| facts.has_ended = true);
    }

    /// Returns whether an earlier Configurator with the same name has kept the set of an owner, and this host has yet to take it back.
    pub(crate) async fn has_kept(&self, uid: &str) -> Result<bool, Fault> {
        self.inventories.has_kept(uid).await
    }

    /// Starts the inventory of a run's owner with the members that were kept. The owner must have its finalizer.
    pub(crate) async fn take_back(
        &self,
        run: &Run,
        owner: &RunMember,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        if self
            .inventories
            .take_back(&inventory_owner(run, owner), fences)
            .await?
        {
            self.forget(&owner.uid);
        }
        Ok(())
    }

    /// Ends the readiness of a set whose owner is gone, because nothing follows its members any more.
    pub(crate) async fn report_ownerless(
        &self,
        (resource, key, uid): (&ApiResource, &ObjectRef, &str),
        now: Timestamp,
    ) -> Result<(), Fault> {
        let owner = SetOwner {
            api_version: resource.api_version.clone(),
            kind: resource.kind.clone(),
            ..identity(key, uid)
        };
        let message = "the owner is gone without a cleanup; see the status of the Configurator";
        let fault = Fault::new(FaultKind::ResourceNotFound, message);
        let status = |before: Option<&ObjectSetStatus>| {
            let kept = before.filter(|before| State::of(before) != Some(State::Ready));
            let failed = || status::of_refusal(&fault, &owner, before, now);
            Redacted::outside_run(kept.cloned().unwrap_or_else(failed))
        };
        self.inventories.publish_unopened(&owner, status).await
    }

    /// Returns the owner, its uid and the name of each inventory. Returns none without the permission, which the Configurator's status
    /// reports.
    pub(crate) async fn inventories(&self) -> Result<Vec<(ObjectRef, String, ObjectRef)>, Fault> {
        match self.inventories.of_configurator().await {
            Err(fault) if matches!(fault.status, Some(403 | 404)) => Ok(Vec::new()),
            found => found,
        }
    }

    /// Returns whether an owner has a set to inspect. Asks the API only once about an owner that has none.
    pub(crate) async fn is_inspectable(&self, owner: &ObjectRef, uid: &str) -> Result<bool, Fault> {
        if self.facts.get(uid).lacks_inventory {
            return Ok(false);
        }
        let exists = self.is_loaded_and_free(uid) || self.has_inventory(owner, uid).await?;
        if !exists {
            self.facts.update(uid, |facts| facts.lacks_inventory = true);
        }
        Ok(exists)
    }

    /// Records whether the deletion of an owner keeps its members. The garbage collector soon removes the finalizer that says so.
    pub(crate) fn set_orphaning(&self, uid: &str, is_orphaning: bool) {
        self.facts
            .update(uid, |facts| facts.is_orphaning = is_orphaning);
    }

    pub(super) fn is_orphaning(&self, uid: &str) -> bool {
        self.facts.get(uid).is_orphaning
    }

    /// Notes that the safeguards of a taken set go by a call of this worker.
    pub(super) fn set_heard(&self, uid: &str) {
        if let Some(slot) = self.state().sets.get_mut(uid) {
            slot.is_heard = true;
        }
    }

    pub(super) fn is_heard(&self, uid: &str) -> bool {
        self.state().sets.get(uid).is_some_and(|slot| slot.is_heard)
    }

    /// Returns whether this host has the set of an owner, in any form.
    pub(super) fn knows(&self, uid: &str) -> bool {
        self.state().sets.contains_key(uid)
    }

    /// Inspects the set of an owner. Returns `None` if the set is not in memory, or a run has it.
    pub(crate) fn peek<T>(&self, uid: &str, inspect: impl FnOnce(&LiveSet) -> T) -> Option<T> {
        match &self.state().sets.get(uid)?.set {
            SetLocation::AtRest(set) => Some(inspect(set)),
            SetLocation::Idle(_) | SetLocation::InRun(_) => None,
        }
    }

    /// Returns the termination policy of a set in its stored form, if this host remembers it.
    pub(super) fn last_policy(&self, uid: &str) -> Option<String> {
        match &self.state().sets.get(uid)?.set {
            SetLocation::AtRest(set) => Some(set.stored.termination_policy.clone()),
            SetLocation::Idle(set) => Some(set.completed.termination_policy.clone()),
            SetLocation::InRun(_) => None,
        }
    }

    /// Returns the inventory of an idle set, if it has kept it.
    pub(super) fn idle_inventory(&self, uid: &str) -> Option<LoadedInventory> {
        match &self.state().sets.get(uid)?.set {
            SetLocation::Idle(set) => set.inventory.as_deref().cloned(),
            SetLocation::AtRest(_) | SetLocation::InRun(_) => None,
        }
    }

    /// Returns whether the owner's set is fully in memory and not taken by a run.
    pub(crate) fn is_loaded_and_free(&self, uid: &str) -> bool {
        let state = self.state();
        let slot = state.sets.get(uid);
        slot.is_some_and(|slot| matches!(slot.set, SetLocation::AtRest(_)))
    }

    /// Returns whether a run that has just succeeded may leave the owner's conditions to the next one, because it has changed a member
    /// that its handler had read. Never allows that twice in a row, since a handler may change that member in every run.
    pub(crate) fn defers_conditions(&self, uid: &str) -> bool {
        let mut state = self.state();
        let Some(SetLocation::AtRest(set)) = state.sets.get_mut(uid).map(|slot| &mut slot.set)
        else {
            return false;
        };
        set.has_deferred = std::mem::take(&mut set.has_outdated_read) && !set.has_deferred;
        set.has_deferred
    }

    /// Returns whether the status of a set may be outdated, or `None` if this host does not know the set. No run may have the set.
    pub(crate) fn is_outdated(&self, uid: &str) -> Option<bool> {
        let state = self.state();
        let slot = state.sets.get(uid)?;
        Some(slot.has_changed || matches!(slot.set, SetLocation::InRun(_)))
    }

    /// Returns whether the owner's set was completed with the same inputs, and nothing has changed since.
    pub(super) fn is_complete(&self, uid: &str, completed: &CompletedInputs) -> bool {
        let state = self.state();
        match state.sets.get(uid).map(|slot| &slot.set) {
            Some(SetLocation::AtRest(set)) => set.completed.as_ref() == Some(completed),
            Some(SetLocation::Idle(set)) => !set.is_stale && set.completed == *completed,
            Some(SetLocation::InRun(_)) | None => false,
        }
    }

    /// Returns whether a run of this host has taken the set of an owner before.
    pub(super) fn contains(&self, uid: &str) -> bool {
        self.state().sets.contains_key(uid)
    }

    /// Takes the set of an owner into a run.
    pub(super) fn take(&self, owner: &ObjectRef, uid: &str) -> TakenSet {
        let inbox = Arc::<Inbox>::default();
        self.facts
            .update(uid, |facts| facts.lacks_inventory = false);
        let mut state = self.state();
        let location = SetLocation::InRun(inbox.clone());
        let before = match state.sets.get_mut(uid) {
            Some(slot) => Some(std::mem::replace(&mut slot.set, location)),
            None => {
                let slot = Slot {
                    owner: owner.clone(),
                    id: None,
                    set: location,
                    watched: BTreeSet::new(),
                    counts: None,
                    has_changed: false,
                    is_heard: false,
                };
                state.sets.insert(uid.to_owned(), slot);
                None
            }
        };
        let (live, idle) = match before {
            Some(SetLocation::AtRest(set)) => (Some(set), None),
            Some(SetLocation::Idle(set)) => (None, Some(set)),
            // The set is new to this host, or an earlier run ended without returning it. The caller must load it.
            Some(SetLocation::InRun(_)) | None => (None, None),
        };
        TakenSet { live, idle, inbox }
    }

    /// Restores the known member states into a reloaded set.
    pub(super) fn restore(&self, idle: IdleSet, set: &mut LiveSet, now: Timestamp) {
        idle.restore(set, &self.hasher, now);
    }

    /// Replaces each complete set that had no events for `after` with a summary.
    pub(super) fn summarize(&self, after: Duration, now: Timestamp) {
        for slot in self.state().sets.values_mut() {
            if let SetLocation::AtRest(set) = &mut slot.set
                && now.since(set.observed_at) >= after
                && let Some(idle) =
                    IdleSet::of(set, &self.hasher, &self.metrics, self.cache.is_some())
            {
                slot.set = SetLocation::Idle(Box::new(idle));
            }
        }
    }

    /// Subscribes a set to the events of its members. Call this before you read or write a member that is new to it. Another set may have
    /// started the watch of their kind, and a watch delivers each event only once.
    pub(super) fn subscribe(&self, set: &LiveSet) {
        let mut state = self.state();
        let uid = &set.stored.owner.uid;
        if let Some(slot) = state.sets.get_mut(uid) {
            slot.id = Some(set.id.to_string());
            state.owners.insert(set.id.to_string(), uid.clone());
            state
                .members
                .replace(uid, set.members.inventory().map(|(key, _)| key));
        }
    }

    /// Sets the kinds to watch for the members of a set.
    pub(super) fn watch(&self, set: &LiveSet, watched: BTreeSet<WatchedKind>) {
        let state = &mut *self.state();
        let uid = &set.stored.owner.uid;
        let Some(slot) = state.sets.get_mut(uid) else {
            return;
        };
        if state.watched.replace(&slot.watched, &watched) {
            self.kinds_changed.notify_one();
        }
        if let SetLocation::InRun(inbox) = &slot.set {
            for kind in watched.difference(&slot.watched) {
                // The set has missed the refusal.
                if state.watched.refusal(kind).is_some() {
                    inbox.put_listing(Arc::new(Listing {
                        watched: kind.clone(),
                        objects: HashSet::new(),
                    }));
                }
            }
        }
        slot.watched = watched;
    }

    /// Makes the members of a kind unknown, because the host may neither watch nor list them. Returns the owners that need a run.
    pub(super) fn on_refused(
        &self,
        kind: &WatchedKind,
        fault: Fault,
        now: Timestamp,
    ) -> Vec<ObjectRef> {
        let is_new = self.state().watched.refuse(kind, fault);
        match is_new {
            true => self.apply_listing(kind, HashSet::new(), now),
            false => Vec::new(),
        }
    }

    /// Works like [`apply_listing`](Self::apply_listing). After a refusal, every set with members of the kind needs a run.
    pub(super) fn on_listed(
        &self,
        kind: &WatchedKind,
        mut objects: HashSet<MemberKey>,
        now: Timestamp,
    ) -> Vec<ObjectRef> {
        if self.state().watched.on_listed(kind) {
            objects.clear();
        }
        self.apply_listing(kind, objects, now)
    }

    /// Returns why the host cannot notice changes of this kind, if it cannot.
    pub(super) fn refusal(&self, kind: &WatchedKind) -> Option<Fault> {
        self.state().watched.refusal(kind).cloned()
    }

    /// Returns the state in the last status that this worker has written for a set.
    pub(super) fn last_state(&self, uid: &str) -> Option<State> {
        State::parse(self.state().sets.get(uid)?.counts.as_ref()?.state)
    }

    /// Returns when a set has lost its readiness, according to that status.
    pub(crate) fn unready_since(&self, uid: &str) -> Option<Timestamp> {
        let seconds = self.state().sets.get(uid)?.counts.as_ref()?.unready_since?;
        Some(Timestamp::from_millis(seconds.saturating_mul(1000)))
    }

    /// Returns the number of sets that are not ready, according to their last statuses.
    pub(crate) fn unready(&self) -> usize {
        self.metrics.unready()
    }

    /// Updates the metrics of a set.
    pub(super) fn count(&self, uid: &str, counts: SetCounts) {
        let mut state = self.state();
        if let Some(slot) = state.sets.get_mut(uid) {
            let before = slot.counts.as_ref();
            self.metrics.count(before, Some(&counts));
            let is_unconfirmed = |counts: &SetCounts| counts.state == State::Unconfirmed.name();
            if is_unconfirmed(&counts) && !before.is_some_and(is_unconfirmed) {
                self.metrics.prune_refused();
            }
            slot.counts = Some(counts);
        }
    }

    /// Stores a set after a run, and applies the watch events that arrived meanwhile. Returns whether the set needs another run.
    pub(super) fn put(&self, mut set: Box<LiveSet>, inbox: &Inbox, now: Timestamp) -> bool {
        let mut state = self.state();
        // No event can arrive while the lock is held.
        let has_changed = inbox.apply_events(&mut set, now);
        if let Some(slot) = state.sets.get_mut(&set.stored.owner.uid) {
            slot.set = SetLocation::AtRest(set);
            slot.has_changed = has_changed;
        }
        has_changed
    }

    /// Forgets the set of an owner. The host reloads the set when a run needs it.
    pub(crate) fn forget(&self, uid: &str) {
        self.facts
            .update(uid, |facts| facts.lacks_inventory = false);
        let mut state = self.state();
        let Some(slot) = state.sets.remove(uid) else {
            return;
        };
        self.metrics.count(slot.counts.as_ref(), None);
        state.members.remove(uid);
        if let Some(id) = &slot.id {
            state.owners.remove(id);
        }
        if state.watched.replace(&slot.watched, &BTreeSet::new()) {
            self.kinds_changed.notify_one();
        }
    }

    /// Returns the uids of the owners whose sets are in memory.
    pub(crate) fn loaded(&self) -> Vec<String> {
        self.state().sets.keys().cloned().collect()
    }

    /// Waits until the kinds to watch change.
    pub(crate) async fn kinds_changed(&self) {
        self.kinds_changed.notified().await;
    }

    /// Returns the member kinds to watch.
    pub(crate) fn watched(&self) -> HashSet<WatchedKind> {
        self.state().watched.all()
    }

    /// Returns the store members that are known to exist, for sets that are not in a run: all of them, or only the unready ones.
    pub(super) fn members_to_poll(&self, all: bool) -> Vec<PolledMember> {
        let state = self.state();
        let mut members_to_poll = Vec::new();
        for (id, uid) in &state.owners {
            let keys: Vec<MemberKey> = match state.sets.get(uid).map(|slot| &slot.set) {
                Some(SetLocation::AtRest(set)) => set.members_in_stores(all).cloned().collect(),
                Some(SetLocation::Idle(set)) if all => set.in_stores.to_vec(),
                Some(SetLocation::Idle(_) | SetLocation::InRun(_)) | None => Vec::new(),
            };
            let set = |key| PolledMember {
                set: id.clone(),
                key,
            };
            members_to_poll.extend(keys.into_iter().map(set));
        }
        members_to_poll
    }

    /// Applies an event to the sets that list its object, and to the set with this id, which may be about to list it. Returns the owners
    /// that need a run.
    pub(super) fn observe(
        &self,
        id: Option<&str>,
        key: MemberKey,
        observation: MemberObservation,
        now: Timestamp,
    ) -> Vec<ObjectRef> {
        let state = &mut *self.state();
        let named = id.and_then(|id| state.owners.get(id)).map(String::as_str);
        let uids = BTreeSet::from_iter(state.members.owners_of(&key).chain(named));
        let events = std::iter::repeat_n((key, observation), uids.len());
        let owners = events.zip(uids).filter_map(|((key, observation), uid)| {
            self.observe_in(state.sets.get_mut(uid)?, key, observation, now)
        });
        owners.collect()
    }

    fn observe_in(
        &self,
        slot: &mut Slot,
        key: MemberKey,
        observation: MemberObservation,
        now: Timestamp,
    ) -> Option<ObjectRef> {
        let is_reported =
            self.reports_every_change() && matches!(key, MemberKey::Kubernetes { .. });
        let has_changed = match &mut slot.set {
            SetLocation::InRun(inbox) => {
                inbox.put(key, observation);
                false
            }
            SetLocation::AtRest(set) => observe(set, &key, &observation, now),
            SetLocation::Idle(set) => set.observe(&self.hasher, &key, &observation),
        };
        slot.has_changed |= has_changed;
        (has_changed || is_reported).then(|| slot.owner.clone())
    }

    /// Applies a watch's listing of all objects of a kind that carry the set label. Returns the owners of missing members.
    pub(crate) fn apply_listing(
        &self,
        watched: &WatchedKind,
        objects: HashSet<MemberKey>,
        now: Timestamp,
    ) -> Vec<ObjectRef> {
        let hashes = objects.iter().map(|key| self.hasher.hash_one(key));
        let hashes: HashSet<u64> = hashes.collect();
        let listing = Arc::new(Listing {
            watched: watched.clone(),
            objects,
        });
        let mut owners = Vec::new();
        for slot in self.state().sets.values_mut() {
            match &mut slot.set {
                SetLocation::InRun(inbox) => inbox.put_listing(listing.clone()),
                SetLocation::AtRest(set) => {
                    if listing.apply(set, now) {
                        slot.has_changed = true;
                        owners.push(slot.owner.clone());
                    }
                }
                SetLocation::Idle(set) => {
                    if set.apply_listing(&self.hasher, watched, |key| hashes.contains(&key)) {
                        slot.has_changed = true;
                        owners.push(slot.owner.clone());
                    }
                }
            }
        }
        owners.sort_unstable();
        owners
    }

    fn state(&self) -> MutexGuard<'_, RegistryState> {
        self.state.lock()
    }
}

impl Drop for Sets {
    fn drop(&mut self) {
        for slot in self.state().sets.values() {
            self.metrics.count(slot.counts.as_ref(), None);
        }
    }
}

/// Returns the fields of an owner that determine the name of its inventory.
fn identity(owner: &ObjectRef, uid: &str) -> SetOwner {
    SetOwner {
        namespace: owner.namespace.clone(),
        name: owner.name.clone(),
        uid: uid.to_owned(),
        ..SetOwner::default()
    }
}

/// Applies a watch event, and returns whether anything changed that a plan depends on.
fn observe(
    set: &mut LiveSet,
    key: &MemberKey,
    observation: &MemberObservation,
    now: Timestamp,
) -> bool {
    let is_known = set
        .members
        .get(key)
        .is_some_and(|state| state.member.is_some());
    match observation {
        // Ignore a labeled object that is not in the inventory. The host finds it when it writes the object's entry.
        _ if !is_known => false,
        MemberObservation::Object(object) => set.observe(key, Some(object), ReadSource::Read, now),
        // The host has already read this version.
        MemberObservation::Watched(object) if set.has_version(key, object.version()) => false,
        MemberObservation::Watched(object) => {
            set.observe(key, Some(&object.to_value()), ReadSource::Read, now)
        }
        MemberObservation::DeletedJob(object) => {
            set.observe_job(key, &object.to_value());
            set.invalidate(key);
            true
        }
        MemberObservation::Unselected => {
            set.invalidate(key);
            true
        }
    }
}
