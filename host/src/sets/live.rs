//! The in-memory state of one set.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. The *inventory* is the stored list of a set's members.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use configurator_cluster::objects::text;
use configurator_core::desired::check::CheckedSet;
use configurator_core::desired::helm_marks;
use configurator_core::desired::last_word::Authority;
use configurator_core::desired::marks::{self, SetId};
use configurator_core::desired::released::{self, Releaser};
use configurator_core::desired::{Content, DesiredEntry, owner_ties};
use configurator_core::document::Document;
use configurator_core::field;
use configurator_core::graph::data::{self, Holding, LastEntry};
use configurator_core::graph::entry::{OnExisting, OnImmutable};
use configurator_core::graph::health;
use configurator_core::graph::member::{Member, MemberKey};
use configurator_core::graph::members::Members;
use configurator_core::graph::observation::{
    Health, MemberOwner, Presence, PresentMember, Rejection, RejectionKind,
};
use configurator_core::graph::standing::{Holder, Rollout};
use configurator_core::request::Readiness;
use configurator_core::retry::Attempts;
use configurator_core::time::Timestamp;
use configurator_resource::Cause;
use configurator_schema::cel::Condition;
use serde_json::Value;

use super::applied::keyed_hash;
use super::corrections::Corrections;
use super::digests::Digests;
use super::expectations::readiness_of;
use super::idle::CompletedInputs;
use super::inventory::StoredInventory;
use super::inventory::kept::is_unmarked;
use super::kinds::ServedKind;
use super::snapshot::{MemberSnapshot, ReadSource, content_hash, is_known};
use super::status::RevisionNumbers;
use super::surroundings::Surroundings;
use super::transient::{is_gate, is_over};
use super::waits::Wait;
use crate::effects::readiness::ReadyWhen;
use crate::records::seal::StateKey;
use crate::telemetry::redaction::Redactor;

/// The inventory of a set, the observed state of its members, and the entries that a handler last returned.
pub(crate) struct LiveSet {
    pub(crate) id: SetId,
    pub(crate) stored: StoredInventory,
    pub(crate) members: Members,
    pub(crate) desired: Option<CompiledSet>,
    /// True if the API serves the kinds of all members, and the host watches all of them.
    pub(crate) is_watched: bool,
    /// The consecutive failures of each member's actions.
    pub(crate) attempts: HashMap<MemberKey, Attempts>,
    pub(super) seen: HashMap<MemberKey, MemberSnapshot>,
    /// The corrections of members that had drifted.
    pub(super) corrections: HashMap<MemberKey, Corrections>,
    /// Members that a watch reported as deleted while an action on them was in flight. The action's response may be older than that event.
    invalidated: HashSet<MemberKey>,
    /// Members that another client changed and that the host currently does not correct. The host has reported each of them.
    pub(crate) drifted: BTreeSet<MemberKey>,
    /// The inputs of the set when it was last complete. `None` if it is incomplete or something has changed since.
    pub(super) completed: Option<CompletedInputs>,
    /// The time of the last observation of any member.
    pub(super) observed_at: Timestamp,
    /// The revisions, or `None` if the set has no history.
    pub(super) revisions: Option<RevisionNumbers>,
    /// The members that must outlive the current attempt, if the set has a container.
    pub(super) survivors: Option<Arc<super::containers::Survivors>>,
    /// The StorageClasses that are known to bind a claim only when a Pod uses it.
    pub(super) delayed_classes: BTreeSet<Box<str>>,
    /// True if the host has seen a Job of this set that Kubernetes deletes after it ends.
    pub(super) has_expiring_jobs: bool,
    /// The finished Jobs that lack the time to live of their entry, with their uids and that time.
    pub(super) due_expiries: BTreeMap<MemberKey, (String, u64)>,
    /// The conditions of each member and whether it needs a status, while `desired` is `None`.
    pub(super) recalled: HashMap<MemberKey, (Conditions, bool)>,
    /// The key of the imprints in the receipts, once the host has inspected the set without its entries.
    pub(super) imprint_key: Option<StateKey>,
    /// The cause of each member's rejection.
    pub(super) causes: HashMap<MemberKey, Cause>,
    /// True if the latest attempt got a rejection that counts against a canary.
    pub(crate) has_faulty_entry: bool,
    /// True if the entries come from a pipeline that stopped early.
    pub(super) is_partial: bool,
    /// The redactor of the run that returned the entries.
    pub(super) redactor: Option<Arc<Redactor>>,
    /// The time at which someone last asked this host for a retry.
    pub(super) retried_at: Option<Timestamp>,
    pub(super) surroundings: Surroundings,
    /// True once a copy of the inventory is stored for the successor of the Configurator.
    pub(super) has_copy: bool,
    /// True if the latest attempt has written a member that its handler had read.
    pub(super) has_outdated_read: bool,
    /// True if the latest run was allowed to leave the owner's conditions to the next one.
    pub(super) has_deferred: bool,
    /// How far a deletion trusts `desired`.
    pub(super) answer: Trust,
    pub(super) custom_pods: super::drains::CustomPods,
    /// The keys that stay with their data.
    pub(super) kept_keys: BTreeSet<MemberKey>,
    /// The members that the host has deleted in order to create them again.
    pub(super) replaced: BTreeSet<MemberKey>,
}

/// How far the newest answer of a handler may change what a deletion does.
pub(super) struct Trust {
    pub(super) authority: Authority,
    /// False if only the handler or its other inputs have changed.
    pub(super) may_drop: bool,
    /// The read that has weakened the answer.
    pub(super) missed: Option<String>,
}

/// The entries that a handler returned.
pub(crate) struct CompiledSet {
    pub(crate) checked: Arc<CheckedSet>,
    /// The digest of all entries.
    pub(crate) digest: String,
    /// The key of the digests.
    pub(super) key: StateKey,
    /// The compiled entries, in the order in which the handler returned them.
    pub(super) entries: Vec<CompiledEntry>,
    pub(super) by_key: HashMap<MemberKey, usize>,
    /// True if any member is in a store.
    has_store_members: bool,
    /// True if an object without a status is not healthy.
    pub(super) waits_for_status: bool,
    pub(super) is_of_chart: bool,
}

/// One entry that a handler returned.
pub(crate) struct CompiledEntry {
    /// The digest of the entry.
    pub(crate) digest: String,
    /// For a Job, the digests that the entry may have had with fewer options.
    pub(super) earlier_digests: Box<[String]>,
    /// The kind of the entry's object, or `None` if the API did not serve it at the last lookup.
    pub(crate) kind: Option<ServedKind>,
    pub(super) conditions: Conditions,
}

/// The conditions under which a member is ready or has failed.
pub(super) struct Conditions {
    ready_when: ReadyWhen,
    failed_when: Option<Box<Condition>>,
}

impl CompiledSet {
    /// Compiles the expressions of a checked set. `kinds` is indexed like the entries.
    ///
    /// # Errors
    /// Fails on the first expression that does not compile. The message names its entry.
    pub(super) fn new(
        checked: Arc<CheckedSet>,
        digests: Digests,
        kinds: Vec<Option<ServedKind>>,
    ) -> Result<Self, String> {
        let set = &checked.set.entries;
        let mut entries = Vec::with_capacity(set.len());
        for ((entry, digest), kind) in set.iter().zip(digests.entries).zip(kinds) {
            let entry_error = |error: String| format!("entry {:?}: {error}", entry.name);
            let conditions = Conditions::new(&readiness_of(entry), entry.failed_when.as_deref());
            entries.push(CompiledEntry {
                digest,
                earlier_digests: Box::default(),
                kind,
                conditions: conditions.map_err(entry_error)?,
            });
        }
        let by_key = checked.graph.entries().iter().enumerate();
        let by_key = by_key.map(|(index, entry)| (entry.key.clone(), index));
        let mut graph = checked.graph.entries().iter();
        Ok(Self {
            has_store_members: graph.any(|entry| entry.key.partition().is_some()),
            by_key: by_key.collect(),
            waits_for_status: false,
            is_of_chart: false,
            checked,
            digest: digests.all,
            key: digests.key,
            entries,
        })
    }

    /// Returns whether an object of this kind is unhealthy until it has a status.
    pub(super) fn needs_status(&self, kind: Option<&ServedKind>) -> bool {
        self.waits_for_status && kind.is_none_or(|kind| kind.has_status)
    }

    pub(super) fn digests(&self) -> Digests {
        Digests {
            all: self.digest.clone(),
            key: self.key.clone(),
            entries: Vec::from_iter(self.entries.iter().map(|entry| entry.digest.clone())),
        }
    }

    /// Returns the declaration and the compiled form of the entry with this index.
    pub(crate) fn entry(&self, index: usize) -> Option<(&DesiredEntry, &CompiledEntry)> {
        Some((
            self.checked.set.entries.get(index)?,
            self.entries.get(index)?,
        ))
    }

    /// Returns the entry that describes a member.
    pub(crate) fn entry_of(&self, key: &MemberKey) -> Option<(&DesiredEntry, &CompiledEntry)> {
        self.entry(*self.by_key.get(key)?)
    }

    /// Returns all entries with their members. The kind is `None` if the API did not serve it at the last lookup.
    pub(crate) fn members(
        &self,
    ) -> impl Iterator<Item = (&DesiredEntry, &MemberKey, Option<&ServedKind>)> {
        let graph = self.checked.graph.entries().iter();
        let entries = self.checked.set.entries.iter().zip(graph);
        entries
            .zip(&self.entries)
            .map(|((entry, member), desired)| (entry, &member.key, desired.kind.as_ref()))
    }

    /// Returns the entries whose kind the API did not serve at the last lookup.
    pub(crate) fn unserved(&mut self) -> impl Iterator<Item = (&DesiredEntry, &mut CompiledEntry)> {
        let entries = self.checked.set.entries.iter().zip(&mut self.entries);
        entries.filter(|(entry, desired)| object_of(entry).is_some() && desired.kind.is_none())
    }
}

/// Returns the object that an entry describes, or `None` for a key or a secret.
pub(crate) fn object_of(entry: &DesiredEntry) -> Option<&Document> {
    match &entry.content {
        Content::Kubernetes(object) => Some(object),
        Content::Config(_) | Content::Secret(_) => None,
    }
}

impl LiveSet {
    pub(crate) fn new(stored: StoredInventory, members: Members) -> Self {
        Self {
            id: SetId::of(&stored.object_set),
            stored,
            members,
            desired: None,
            is_watched: false,
            attempts: HashMap::new(),
            seen: HashMap::new(),
            corrections: HashMap::new(),
            invalidated: HashSet::new(),
            drifted: BTreeSet::new(),
            completed: None,
            observed_at: Timestamp::default(),
            revisions: None,
            survivors: None,
            delayed_classes: BTreeSet::new(),
            has_expiring_jobs: false,
            due_expiries: BTreeMap::new(),
            recalled: HashMap::new(),
            imprint_key: None,
            causes: HashMap::new(),
            has_faulty_entry: false,
            is_partial: false,
            redactor: None,
            retried_at: None,
            surroundings: Surroundings::default(),
            has_copy: false,
            has_outdated_read: false,
            has_deferred: false,
            answer: Trust {
                authority: Authority::Replaces,
                may_drop: true,
                missed: None,
            },
            custom_pods: Default::default(),
            kept_keys: BTreeSet::new(),
            replaced: BTreeSet::new(),
        }
    }

    /// Stores the entries that a handler returned. A member whose entry has changed counts as differing until the host writes it.
    pub(crate) fn set_desired(&mut self, desired: CompiledSet) {
        self.forget_writes(|key| !desired.by_key.contains_key(key));
        for (index, graph_entry) in desired.checked.graph.entries().iter().enumerate() {
            let Some(entry) = desired.entries.get(index) else {
                continue;
            };
            let before = self.desired.as_ref().and_then(|before| {
                let index = *before.by_key.get(&graph_entry.key)?;
                before.entries.get(index)
            });
            if before.is_some_and(|before| before.digest == entry.digest) {
                continue;
            }
            let known = self.members.get_mut(&graph_entry.key);
            known.observation.found = match &known.member {
                // The readiness rules may have changed, and the host did not keep the object, so it must read the object again.
                Some(_) => Presence::Unknown,
                // Assume that the object is absent. If it exists, the server rejects the creation and the host reads it.
                None => Presence::Absent,
            };
            known.observation.rejection = None;
            self.attempts.remove(&graph_entry.key);
            (self.members)
                .change_standing(&graph_entry.key, |standing| standing.needs_repair = false);
        }
        self.seen
            .reserve(desired.entries.len().saturating_sub(self.seen.len()));
        let checked = desired.checked.clone();
        self.desired = Some(desired);
        self.recalled = HashMap::new();
        for entry in checked
            .graph
            .entries()
            .iter()
            .filter(|entry| super::jobs::can_complete(&entry.key))
        {
            self.update_done(&entry.key);
        }
        self.completed = None;
        self.is_watched = false;
    }

    /// Prepares the deletion of all members. Later calls keep the backoffs of rejected deletions.
    pub(super) fn start_termination(&mut self) {
        if !std::mem::replace(&mut self.stored.is_terminating, true) {
            self.forget_writes(|_| true);
            // A deletion waits for fewer things than a prune.
            self.members.expire_drains(Timestamp::from_millis(i64::MAX));
        }
    }

    /// Forgets the rejected and contended writes of the entries that leave, so that their backoffs delay no deletion.
    fn forget_writes(&mut self, is_leaving: impl Fn(&MemberKey) -> bool) {
        let keys = self.desired.iter().flat_map(|set| set.by_key.keys());
        for key in keys.filter(|key| is_leaving(key)) {
            if self.members.get(key).is_some() {
                self.members.get_mut(key).observation.rejection = None;
            }
            self.attempts.remove(key);
            self.causes.remove(key);
            self.corrections.remove(key);
        }
    }

    /// Records an object that the host read, or its absence. Returns whether anything changed that a plan depends on. Ignores an object
    /// that is older than the known one.
    pub(crate) fn observe(
        &mut self,
        key: &MemberKey,
        object: Option<&Value>,
        source: ReadSource,
        now: Timestamp,
    ) -> bool {
        self.observed_at = now;
        let Some(object) = object else {
            // A Job that runs again may need its dependencies, so it is no repair.
            let was_applied = self.has_current_entry(key) && !super::jobs::can_complete(key);
            self.members.change_standing(key, |standing| {
                (standing.rollout, standing.is_kept) = (None, false);
                (standing.is_released, standing.needs_seal) = (false, false);
                (standing.has_finished, standing.is_working) = (None, false);
                standing.needs_repair |= was_applied;
            });
            if super::jobs::is_job(key) {
                self.observe_absent_job(key);
            }
            self.seen.remove(key);
            let known = self.members.get_mut(key);
            let has_changed = known.observation.found != Presence::Absent;
            known.observation.found = Presence::Absent;
            self.completed.take_if(|_| has_changed);
            return has_changed;
        };
        let before = self.seen.get(key);
        let mut seen = MemberSnapshot::of(object, before, source);
        let is_older = before.is_some_and(|before| before.version > seen.version);
        let uid = text(object, "/metadata/uid");
        let known_uid = match self.members.get(key).map(|known| &known.observation.found) {
            Some(Presence::Present(present)) => present.uid.as_str(),
            _ => "",
        };
        if is_older && known_uid == uid {
            return false;
        }
        let content = content_hash(object);
        if source == ReadSource::Write {
            seen.settled = Some(content);
        }
        self.take_in_restored(key, object);
        let has_completed = self.observe_job(key, object);
        let is_unwatched = key.partition().is_none()
            && marks::configurator_of(object) != Some(&self.stored.configurator)
            && seen.settled != Some(content);
        let differs = self.compare(key, object, source, seen.settled == Some(content));
        let desired = self
            .desired
            .as_ref()
            .and_then(|desired| desired.entry_of(key));
        let differs = match self.desired {
            Some(_) => desired.is_some() && (is_unwatched || differs),
            None => self.differs_from_imprint(key, object),
        };
        let (mut health, wait) = self.health(key, object, &seen);
        if health == Health::Ready && desired.is_some_and(|(entry, _)| is_gate(entry)) {
            health = Health::Waiting("the handler waits for its result".to_owned());
        }
        seen.wait = wait;
        seen.refers_to_owner = owner_ties::refers_to(object, &self.stored.owner.uid)
            || owner_ties::ties_claims_to(object, &self.stored.owner.uid);
        let has_new_reference = seen.refers_to_owner
            && self
                .seen
                .get(key)
                .is_some_and(|before| !before.refers_to_owner);
        let owner = (&*self.stored.owner.namespace, &*self.stored.owner.name);
        seen.is_of_release = helm_marks::is_of_release(object, owner);
        let is_kept = helm_marks::is_kept(object, owner);
        let needs_repair = differs
            && desired.is_some_and(|(_, entry)| seen.digest.as_deref() == Some(&*entry.digest));
        let member_owner = self.id.owner_for(object, &self.stored.owner.uid);
        let is_unowned = member_owner == MemberOwner::Unowned;
        let seal_key = self.desired.as_ref().map(|desired| &desired.key);
        // An undo drops every step. Taking back one that is over would write it again.
        let stays_dropped = desired.is_some_and(|(entry, _)| is_over(entry))
            && !is_unmarked((self.members.get(key)).and_then(|known| known.member.as_ref()));
        let is_released = is_unowned && !stays_dropped && self.has_released(key, object, seal_key);
        let needs_seal =
            is_released && key.partition().is_none() && self.has_released(key, object, None);
        let has_finished =
            (super::jobs::is_job(key) && self.desired.is_some() && desired.is_none())
                .then(|| !matches!(health::health(object, false), Health::Waiting(_)));
        let rollout = self.rollout(key, object);
        let is_terminating = field::at(object, "/metadata/deletionTimestamp").is_some();
        let awaits_entry = is_terminating
            && self.stored.is_terminating
            && match Holding::of(key) {
                Holding::Custom => true,
                Holding::Nothing => seen.is_nested_owner,
                _ => false,
            }
            && self.last_entry(key, seen.digest.as_deref()) == LastEntry::Due;
        let says_more = (self.seen.get(key)).is_none_or(|before| before.evidence < seen.evidence);
        let has_new_standing = self.members.change_standing(key, |standing| {
            (standing.rollout, standing.needs_repair) = (rollout, needs_repair);
            (standing.is_kept, standing.is_released) = (is_kept, is_released);
            (standing.needs_seal, standing.has_finished) = (needs_seal, has_finished);
            standing.is_working =
                has_finished == Some(false) && super::jobs::may_be_working(object);
            standing.is_unseen &= is_unowned;
            standing.awaits_entry = awaits_entry;
            (standing.drain)
                .take_if(|drain| says_more && matches!(drain.holder, Holder::Predecessor(_)));
        });
        // Without the entries, the host cannot tell whether the content is right.
        if !differs && self.desired.is_some() {
            seen.settled = Some(content);
        }
        let known = self.members.get_mut(key);
        let unready_since = match &known.observation.found {
            Presence::Present(before)
                if source == ReadSource::Read && before.health != Health::Ready =>
            {
                before.unready_since
            }
            _ => now,
        };
        let present = PresentMember {
            uid: uid.to_owned(),
            owner: member_owner,
            is_terminating,
            is_marked_for_pruning: marks::is_pruning(object),
            differs,
            health,
            unready_since,
        };
        let found = Presence::Present(Box::new(present));
        let has_changed = has_completed || !is_same(&known.observation.found, &found);
        if has_changed {
            known.observation.rejection = None;
        }
        known.observation.found = found;
        let has_changed = has_changed || has_new_standing || has_new_reference;
        self.completed.take_if(|_| has_changed);
        self.seen.insert(key.clone(), seen);
        if let Some(backoff) = self.contention_backoff(key) {
            self.members.get_mut(key).observation.rejection = Some(backoff);
        }
        has_changed
    }

    /// Returns whether this very set has released an object, so that it may take the object back.
    pub(super) fn has_released(
        &self,
        key: &MemberKey,
        object: &Value,
        seal: Option<&StateKey>,
    ) -> bool {
        let releaser = Releaser {
            configurator: &self.stored.configurator_name,
            owner: &self.stored.owner.uid,
        };
        let member = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref());
        let kept = member.filter(|member| is_unmarked(Some(member)));
        let entry = (self.desired.as_ref()).and_then(|desired| desired.entry_of(key));
        let is_key = entry.is_some_and(|(entry, _)| data::is_key(key, entry));
        // The note on a value of a store comes from the host's own records. Taking back a supplied value would overwrite it.
        if key.partition().is_some() {
            let is_generated = matches!(entry, Some((DesiredEntry { content: Content::Secret(it), .. }, _)) if it.value.is_none());
            return kept.is_some()
                || is_generated && marks::annotation(object, released::ANNOTATION).is_some();
        }
        if let Some(seal) = seal.filter(|_| is_key) {
            let (namespace, name) = (&self.stored.owner.namespace, &self.stored.owner.name);
            let owner = &format!("{namespace}/{name}");
            if (Releaser { owner, ..releaser }).has_dropped(object, |note| keyed_hash(seal, note)) {
                return true;
            }
        }
        let is_same =
            |member: &Member| match self.stored.receipts.get(&member.nonce).kept.as_deref() {
                // A restore changes all uids, so only the name and the marks identify a member.
                uid if self.stored.is_restored || uid == Some("") => {
                    releaser.has_kept_original(object)
                }
                uid => {
                    uid.is_none_or(|uid| uid == text(object, "/metadata/uid"))
                        && releaser.has_kept(object)
                }
            };
        kept.is_some_and(is_same)
            || seal.is_some_and(|seal| releaser.has_dropped(object, |note| keyed_hash(seal, note)))
    }

    /// Notes the entries whose members the handler has read without getting their objects.
    pub(super) fn note_unseen(&mut self, got: &BTreeMap<String, Option<MemberKey>>) {
        for (entry, key, _) in self.desired.iter().flat_map(CompiledSet::members) {
            let is_unseen = got
                .get(&entry.name)
                .is_some_and(|got| got.as_ref() != Some(key))
                && entry.on_existing != OnExisting::Refuse
                && key.partition().is_none();
            if is_unseen || self.members.standing(key).is_some() {
                (self.members).change_standing(key, |standing| standing.is_unseen = is_unseen);
            }
        }
    }

    /// Returns whether an object exists for such an entry.
    pub(super) fn has_unseen_object(&self) -> bool {
        self.members.iter().any(|(key, known)| {
            self.members.standing(key).is_some_and(|standing| standing.is_unseen)
                && matches!(&known.observation.found, Presence::Present(present) if present.owner == MemberOwner::Unowned)
        })
    }

    /// Returns the conditions of a member, and whether it needs a status.
    fn rules_of(&self, key: &MemberKey) -> Option<(&Conditions, bool)> {
        match &self.desired {
            Some(desired) => desired
                .entry_of(key)
                .map(|(_, entry)| (&entry.conditions, desired.needs_status(entry.kind.as_ref()))),
            None => self
                .recalled
                .get(key)
                .map(|(conditions, needs_status)| (conditions, *needs_status)),
        }
    }

    /// Returns the incomplete rollout of a member. An entry with its own condition of readiness decides that alone.
    fn rollout(&self, key: &MemberKey, object: &Value) -> Option<Rollout> {
        let rollout = Rollout::of(object)?;
        match self.rules_of(key)?.0.ready_when {
            ReadyWhen::Healthy => Some(rollout),
            _ => Some(Rollout::Open),
        }
    }

    /// Returns whether the member had the digest of its current entry when the host last read it.
    fn has_current_entry(&self, key: &MemberKey) -> bool {
        let entry = self
            .desired
            .as_ref()
            .and_then(|desired| desired.entry_of(key));
        entry.is_some_and(|(_, entry)| self.is_applied(key, entry))
    }

    fn health(
        &self,
        key: &MemberKey,
        object: &Value,
        seen: &MemberSnapshot,
    ) -> (Health, Option<Wait>) {
        let Some((conditions, needs_status)) = self.rules_of(key) else {
            return (Health::Ready, None);
        };
        let is_delayed = seen
            .unused_class
            .as_ref()
            .is_some_and(|class| self.delayed_classes.contains(class));
        let lacks_status =
            needs_status && object.get("kind").is_some() && object.get("status").is_none();
        let health = conditions.health(object, false);
        if let (ReadyWhen::Healthy, Health::Ready, false) =
            (&conditions.ready_when, &health, lacks_status)
            && let Some(reporter) = self.surroundings.awaited_reporter(object)
        {
            let reason = format!("the Configurator {reporter} has not reported on it yet");
            return (
                Health::Waiting(reason),
                Some(Wait::Report(self.surroundings.version())),
            );
        }
        match (&conditions.ready_when, health) {
            (ReadyWhen::Healthy, Health::Waiting(_)) if is_delayed => (Health::Ready, None),
            (ReadyWhen::Healthy, Health::Ready) if lacks_status => (
                Health::Waiting("it has no status yet".to_owned()),
                Some(Wait::FirstStatus),
            ),
            (ReadyWhen::Healthy, Health::Ready) if seen.has_older_status() => {
                (conditions.health(object, true), Some(Wait::NewerStatus))
            }
            (_, health) => (health, None),
        }
    }

    /// Returns whether another client has removed the digest from the member with this uid, as `kubectl replace` does.
    pub(super) fn has_lost_digest(&self, key: &MemberKey, uid: &str) -> bool {
        let member = self
            .members
            .get(key)
            .and_then(|known| known.member.as_ref());
        member.is_some_and(|member| member.uid.as_deref() == Some(uid))
            && self.seen.get(key).is_some_and(|seen| seen.digest.is_none())
    }

    /// Records a correction of a drifted member. Returns whether it starts contention, after which further corrections back off.
    pub(crate) fn record_correction(&mut self, key: &MemberKey, now: Timestamp) -> bool {
        self.corrections.entry(key.clone()).or_default().record(now)
    }

    /// Returns the reason to delay the correction of a member that other clients keep changing.
    fn contention_backoff(&self, key: &MemberKey) -> Option<Rejection> {
        let next = self.corrections.get(key)?.next()?;
        let found = &self.members.get(key)?.observation.found;
        let differs = matches!(found, Presence::Present(present) if present.differs);
        let (_, desired) = self.desired.as_ref()?.entry_of(key)?;
        // The host writes a changed entry at once.
        (differs && self.is_applied(key, desired)).then(|| Rejection {
            kind: RejectionKind::RetryAt(next),
            message: format!("{key} keeps being changed externally; the next repair is at {next}"),
        })
    }

    /// Returns whether this version of a member is the version last read, or older.
    pub(super) fn has_version(&self, key: &MemberKey, version: Option<u64>) -> bool {
        let seen = self.seen.get(key);
        seen.is_some_and(|seen| is_known(seen.version, version))
    }

    /// Returns whether the request that creates a member is in flight.
    pub(super) fn is_creating(&self, key: &MemberKey) -> bool {
        let observation = self.members.get(key).map(|known| &known.observation);
        observation.is_some_and(|seen| seen.is_busy && seen.found == Presence::Absent)
    }

    /// Marks the state of a member as unknown, so that the host reads it again.
    pub(crate) fn invalidate(&mut self, key: &MemberKey) {
        self.completed = None;
        let observation = &mut self.members.get_mut(key).observation;
        observation.rejection = None;
        observation.found = Presence::Unknown;
        if observation.is_busy {
            self.invalidated.insert(key.clone());
        }
    }

    /// Records that the API does not serve the kind of a member.
    pub(crate) fn mark_kind_unserved(&mut self, key: &MemberKey) {
        self.completed = None;
        self.members.get_mut(key).observation.found = Presence::NoKind;
        self.seen.remove(key);
        if let Some(desired) = &mut self.desired
            && let Some(index) = desired.by_key.get(key)
            && let Some(entry) = desired.entries.get_mut(*index)
        {
            entry.kind = None;
            self.is_watched = false;
        }
    }

    /// Returns whether the API did not serve the kind of some member at the last lookup.
    pub(crate) fn has_unserved_kind(&self) -> bool {
        self.without_kind().next().is_some()
    }

    /// Marks the members whose kind the API did not serve, so that the host reads them again.
    pub(crate) fn retry_unserved_kinds(&mut self) {
        let keys: Vec<MemberKey> = self.without_kind().cloned().collect();
        for key in keys {
            self.members.get_mut(&key).observation.found = Presence::Unknown;
        }
    }

    /// Returns the members that the host must recreate, because the server has rejected a change of them.
    pub(crate) fn awaited_recreations(&self) -> impl Iterator<Item = String> {
        let immutable = self.members.iter().filter(|(key, known)| {
            let rejection = known.observation.rejection.as_ref();
            let entry = self
                .desired
                .as_ref()
                .and_then(|desired| desired.entry_of(key));
            rejection.is_some_and(|rejection| rejection.kind == RejectionKind::Immutable)
                && entry.is_some_and(|(entry, _)| entry.on_immutable == OnImmutable::Recreate)
        });
        immutable.map(|(key, _)| key.to_string())
    }

    /// Forgets permanent rejections and foreign objects (objects without the set's label). No watch reports when these causes of failure
    /// end. The next run then sends the write or reads the object again.
    pub(super) fn forget_failures(&mut self) {
        let keys = Vec::from_iter(self.members.iter().map(|(key, _)| key.clone()));
        for key in keys {
            let observation = &mut self.members.get_mut(&key).observation;
            let is_final =
                |rejection: &mut Rejection| !matches!(rejection.kind, RejectionKind::RetryAt(_));
            if observation.rejection.take_if(is_final).is_some() {
                self.attempts.remove(&key);
            }
            if let Presence::Present(present) = &observation.found
                && !matches!(present.owner, MemberOwner::ThisSet { .. })
            {
                observation.found = Presence::Unknown;
            }
        }
    }

    /// Returns whether every member is ready and matches its entry, and the set has no other pending state.
    pub(super) fn is_quiet(&self) -> bool {
        let Some(desired) = &self.desired else {
            return false;
        };
        let is_settled = |found: &Presence| {
            matches!(found, Presence::Present(present)
                if !present.differs && !present.is_terminating && !present.is_marked_for_pruning && present.health == Health::Ready)
        };
        let mut members = self.members.iter();
        self.attempts.is_empty()
            && !self.has_expiring_jobs
            && self.invalidated.is_empty()
            && self.drifted.is_empty()
            && members.all(|(key, known)| {
                desired.by_key.contains_key(key)
                    && is_settled(&known.observation.found)
                    && known.observation.rejection.is_none()
                    && self.members.standing(key).is_none()
                    && self
                        .seen
                        .get(key)
                        .is_some_and(|seen| seen.settled.is_some())
            })
    }

    fn without_kind(&self) -> impl Iterator<Item = &MemberKey> {
        let known = self.members.iter();
        let lost = known.filter(|(_, known)| matches!(known.observation.found, Presence::NoKind));
        lost.map(|(key, _)| key)
    }

    /// Ends the action of a member, after the host has processed the response.
    pub(crate) fn end_action(&mut self, key: &MemberKey, rejection: Option<Rejection>) {
        let is_invalidated = self.invalidated.remove(key);
        let rejection =
            rejection.or_else(|| self.contention_backoff(key).filter(|_| !is_invalidated));
        let observation = &mut self.members.get_mut(key).observation;
        observation.is_busy = false;
        observation.rejection = rejection;
        // An action that has found the member gone agrees with the event.
        if is_invalidated && observation.found != Presence::Absent {
            observation.rejection = None;
            observation.found = Presence::Unknown;
        }
    }

    /// Returns the store members that are known to exist: all of them, or only the unready ones.
    pub(crate) fn members_in_stores(&self, all: bool) -> impl Iterator<Item = &MemberKey> {
        let has_any = self
            .desired
            .as_ref()
            .map_or(!self.recalled.is_empty(), |desired| {
                desired.has_store_members
            });
        let members = has_any.then(|| self.members.iter()).into_iter().flatten();
        let polled = members.filter(move |(key, known)| match &known.observation.found {
            Presence::Present(present) => {
                key.partition().is_some() && (all || present.health != Health::Ready)
            }
            Presence::Unknown | Presence::NoKind | Presence::Absent => false,
        });
        polled.map(|(key, _)| key)
    }

    /// Returns whether the object last read carries the digest of its entry, which means that the host has applied the current entry.
    pub(crate) fn is_applied(&self, key: &MemberKey, entry: &CompiledEntry) -> bool {
        self.seen
            .get(key)
            .is_some_and(|seen| seen.digest.as_deref() == Some(&*entry.digest))
    }
}

/// Returns whether both observations lead to the same plan. Ignores their timestamps.
fn is_same(before: &Presence, after: &Presence) -> bool {
    match (before, after) {
        (Presence::Present(before), Presence::Present(after)) => {
            before.uid == after.uid
                && before.owner == after.owner
                && before.is_terminating == after.is_terminating
                && before.is_marked_for_pruning == after.is_marked_for_pruning
                && before.differs == after.differs
                && before.health == after.health
        }
        (before, after) => before == after,
    }
}

impl Conditions {
    pub(super) fn new(ready_when: &Readiness, failed_when: Option<&str>) -> Result<Self, String> {
        let failed_when = failed_when.map(Condition::compile).transpose();
        Ok(Self {
            ready_when: ReadyWhen::new(ready_when)?,
            failed_when: failed_when
                .map_err(|error| format!("`failed-when`: {error}"))?
                .map(Box::new),
        })
    }

    /// Returns the health of an object. `is_status_older` means that its status predates its last write.
    pub(super) fn health(&self, object: &Value, is_status_older: bool) -> Health {
        // An evaluation error does not count as a failure, because the referenced field may not exist yet.
        let failed_when = self.failed_when.as_ref();
        if failed_when.is_some_and(|condition| condition.evaluate(object) == Ok(true)) {
            return Health::Failed("the expression of `failed-when` is true".to_owned());
        }
        self.ready_when.health(object, is_status_older)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The response to a deletion is still in flight when the watch reports that the object is gone.
    #[test]
    fn a_response_older_than_an_observed_deletion_is_ignored() {
        let key = MemberKey::Kubernetes {
            group: String::new(),
            kind: "ConfigMap".to_owned(),
            namespace: "shop".to_owned(),
            name: "web".to_owned(),
        };
        let members = Members::new(Vec::new().into_iter().collect(), HashMap::new());
        let mut set = LiveSet::new(StoredInventory::default(), members);
        set.members.get_mut(&key).observation.is_busy = true;
        set.invalidate(&key);
        let response = json!({"metadata": {
            "uid": "1", "resourceVersion": "7", "deletionTimestamp": "2026-01-01T00:00:00Z",
        }});
        set.observe(
            &key,
            Some(&response),
            ReadSource::Read,
            Timestamp::default(),
        );
        set.end_action(&key, None);
        let observation = &set.members.get_mut(&key).observation;
        assert_eq!(observation.found, Presence::Unknown);
        assert!(!observation.is_busy);
        // The set accepts the next response.
        set.observe(&key, None, ReadSource::Read, Timestamp::default());
        set.end_action(&key, None);
        assert_eq!(
            set.members.get_mut(&key).observation.found,
            Presence::Absent
        );
    }
}
