//! Executes the actions of a plan against the API server.
//!
//! A *member* is an object, key or secret that belongs to a desired set. An *entry* describes one member. The *inventory* is the stored
//! list of a set's members. *Marks* are the labels and annotations that tie an object to its set.

use std::fmt::Display;
use std::sync::Arc;

use configurator_cluster::objects::text;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::check::CheckedSet;
use configurator_core::desired::marks::{Marks, SetId};
use configurator_core::desired::replacement::Purpose;
use configurator_core::desired::{DesiredEntry, OnConflict, helm_marks};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::data::Holding;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{MemberOwner, Presence};
use configurator_core::graph::plan::Action;
use configurator_core::request::ObjectRef;
use configurator_core::result::SinkResponse;
use configurator_core::run::Run;
use configurator_sinks::configstore::Companion;
use configurator_sinks::response_budget::RunResponses;
use configurator_tasks::clock::SharedClock;
use serde_json::Value;
use tracing::Instrument as _;

use super::containers::Survivors;
use super::context::SetContext;
use super::events::SetEvents;
use super::farewell::Farewell;
use super::inventory::kept::is_unmarked;
use super::inventory::receipts::Receipt;
use super::kinds::{KindName, ServedKind, ServedKinds};
use super::live::{LiveSet, object_of};
use super::member_cache::MemberCache;
use super::planning::Goal;
use super::refusals::Refusal;
use super::registry::Sets;
use super::release::Release;
use super::requests::{MemberRequests, Target};
use super::snapshot::{ReadSource, generation};
use super::stores::{Stores, if_found};
use super::surroundings::Surroundings;
use super::watched_kinds::WatchedKind;
use crate::effects::executor::Executor;
use crate::effects::executor::scope_for;
use crate::records::seal::StateKey;
use crate::shards::Permit;
use crate::telemetry::metrics::Metrics;
use crate::telemetry::redaction::Redactor;
use crate::watching::watched::without_managed_fields;

/// Executes the actions of one run.
#[derive(Clone, Copy)]
pub(super) struct MemberActions<'a> {
    pub(super) run: &'a Run,
    pub(super) executor: &'a Executor,
    /// The client for checks that change nothing. It acts as the Configurator.
    pub(super) client: &'a kube::Client,
    pub(super) redactor: &'a Arc<Redactor>,
    pub(super) kinds: &'a ServedKinds,
    pub(super) responses: &'a RunResponses,
    pub(super) permit: Option<&'a Permit>,
    pub(super) metrics: &'a Metrics,
    pub(super) clock: &'a SharedClock,
    pub(super) stores: &'a Stores,
    pub(super) events: SetEvents<'a>,
    pub(super) cache: Option<&'a MemberCache>,
    pub(super) surroundings: &'a Surroundings,
    pub(super) is_preview: bool,
    /// If set, the observation of a member fails while no watch or listing can keep it current.
    pub(super) watcher: Option<&'a Sets>,
}

/// An action, with all the data that it needs from the set.
pub(super) struct PreparedAction {
    pub(super) key: MemberKey,
    kind: Option<ServedKind>,
    /// The kind that the entry names, if the API did not serve it at the last lookup.
    name: Option<KindName>,
    pub(super) version: Option<u64>,
    generation: Option<u64>,
    /// True if the member has `spec.replicas`.
    pub(super) has_replicas: bool,
    /// True if the member is a headless Service.
    pub(super) is_headless: bool,
    /// True if the member is a workload whose Pods have a ServiceAccount.
    pub(super) names_account: bool,
    /// The release from which an update takes the member back.
    pub(super) returns_from: Option<Release>,
    /// The nonce of a member whose uid the inventory does not have yet.
    pub(super) unconfirmed: Option<String>,
    pub(super) step: PreparedStep,
    /// The members that must outlive this one, if it is a container.
    survivors: Option<Arc<Survivors>>,
}

pub(super) enum PreparedStep {
    Observe,
    Create(Box<Entry>),
    Update {
        entry: Box<Entry>,
        uid: String,
        is_marked_for_pruning: bool,
        /// True if this update adopts the object as a member.
        is_adopted: bool,
        /// True if the entry is unchanged since the last apply, so that any differing fields are drift.
        is_drift: bool,
    },
    Mark(u64),
    Delete {
        uid: String,
        purpose: Purpose,
        is_marked_for_pruning: bool,
        /// True if a mark of Helm can keep the member.
        is_of_release: bool,
        farewell: Option<Box<Farewell>>,
    },
    Release(Release),
}

/// An entry, and the marks to put on its object.
pub(super) struct Entry {
    desired: Arc<CheckedSet>,
    index: usize,
    pub(super) nonce: String,
    pub(super) digest: String,
    pub(super) set: SetId,
    pub(super) object_set: ObjectRef,
    pub(super) receipt: Arc<Receipt>,
    /// The key of the hashes in the receipt.
    pub(super) key: StateKey,
    /// True if the member is a Job that has completed the entry's object.
    pub(super) has_completed: bool,
    configurator: String,
}

/// The outcome of an action.
pub(super) enum ActionOutcome {
    /// The member as it was read, or `None` if it does not exist.
    Observed(Option<Box<Value>>, ReadSource),
    /// The response to a creation. The host parses it after sending the next requests, while the server works on them.
    Created(Document),
    /// The host repaired a drifted member. If another manager owned its fields, the string holds the server's conflict message.
    Repaired(Box<Value>, Option<String>),
    /// The host left the drift at these JSON pointers, because only a replacement could repair it.
    Unrepaired(Box<Value>, Vec<String>),
    /// The API does not serve the kind.
    NoKind,
    /// The API has stopped serving the version of the entry. Another version may serve the member.
    NoVersion,
    /// The member must stay. The string gives the reason.
    Kept(String),
    /// The deletion waits for another controller. The string gives the reason.
    Waits(String),
    /// The member is a container whose deletion needs a confirmation.
    Held(configurator_core::graph::containers::Hold),
    /// The server refused an update, and the host may replace the member. The string is the Pod template for the receipt.
    Replaceable(Fault, Option<String>),
    /// The server refused the action.
    Rejected(Fault),
}

impl PreparedAction {
    /// Prepares an action. Returns `None` if the action changes only the inventory, or if the set lacks the entry or member to apply.
    pub(super) fn new(action: &Action, live: &LiveSet, goal: Goal<'_>) -> Option<Self> {
        let desired = live.desired.as_ref();
        let key = match action {
            Action::Apply { entry, .. } => &desired?.checked.graph.entries().get(*entry)?.key,
            Action::Observe(key)
            | Action::Mark(key, _)
            | Action::Delete(key, _)
            | Action::Release(key, _) => key,
            Action::Record(..) | Action::Confirm(..) | Action::Remove(..) | Action::Forget(_) => {
                return None;
            }
        };
        let known = live.members.get(key);
        let member = known.and_then(|known| known.member.as_ref());
        let present = known.and_then(|known| match &known.observation.found {
            Presence::Present(present) => Some(present),
            Presence::Unknown | Presence::NoKind | Presence::Absent => None,
        });
        let is_marked_for_pruning = present.is_some_and(|present| present.is_marked_for_pruning);
        let step = match action {
            Action::Apply { entry: index, uid } => {
                let desired = desired?;
                let (_, entry) = desired.entry(*index)?;
                let prepared = Box::new(Entry::of(live, key)?);
                match uid {
                    None => PreparedStep::Create(prepared),
                    Some(uid) => PreparedStep::Update {
                        entry: prepared,
                        uid: uid.clone(),
                        is_marked_for_pruning,
                        is_adopted: present
                            .is_some_and(|present| present.owner == MemberOwner::Unowned),
                        is_drift: live.is_applied(key, entry) || live.has_lost_digest(key, uid),
                    },
                }
            }
            Action::Mark(..) => PreparedStep::Mark(live.stored.version),
            Action::Delete(_, uid) => {
                let (purpose, farewell) = match goal {
                    Goal::Desired(..) if desired?.entry_of(key).is_some() => {
                        (Purpose::Replacement, None)
                    }
                    Goal::Desired(policy, ..) | Goal::Empty(policy, _) => {
                        (Purpose::Removal, live.farewell(key, policy))
                    }
                };
                PreparedStep::Delete {
                    uid: uid.clone(),
                    purpose,
                    is_marked_for_pruning,
                    is_of_release: live.seen.get(key).is_some_and(|seen| seen.is_of_release),
                    farewell,
                }
            }
            Action::Release(..) => PreparedStep::Release(match goal {
                _ if live.kept_keys.contains(key) => Release::WithData,
                Goal::Desired(..) => Release::Dropped,
                Goal::Empty(..) if live.has_copy => Release::Kept,
                Goal::Empty(..) if live.leaves_data(key) => Release::WithData,
                Goal::Empty(..) => Release::Final,
            }),
            _ => PreparedStep::Observe,
        };
        let seen = live.seen.get(key);
        let entry = desired.and_then(|desired| desired.entry_of(key));
        let unserved = entry.filter(|(_, desired)| desired.kind.is_none());
        Some(Self {
            kind: entry.and_then(|(_, desired)| desired.kind.clone()),
            name: unserved.and_then(|(entry, _)| KindName::of(entry)),
            version: seen.and_then(|seen| seen.version),
            generation: seen.and_then(|seen| seen.generation),
            has_replicas: seen.is_some_and(|seen| seen.replicas.is_some()),
            is_headless: seen.is_some_and(|seen| seen.is_headless),
            names_account: seen.is_some_and(|seen| seen.names_account),
            returns_from: (live.members.standing(key))
                .filter(|standing| {
                    standing.is_released && matches!(step, PreparedStep::Update { .. })
                })
                .map(|_| match is_unmarked(member) {
                    true => Release::Kept,
                    false => Release::Dropped,
                }),
            unconfirmed: member
                .filter(|member| member.uid.is_none())
                .map(|member| member.nonce.clone()),
            key: key.clone(),
            step,
            survivors: live.survivors.clone().filter(|_| key.is_container()),
        })
    }

    /// Returns whether a write changed the object since the last read. For an object with a generation, ignores status and metadata, which
    /// other clients change frequently.
    pub(super) fn differs_from(&self, written: &Value) -> bool {
        match (self.generation, generation(written)) {
            (Some(before), Some(after)) => before != after,
            _ => self.version != text(written, "/metadata/resourceVersion").parse().ok(),
        }
    }
}

impl<'a> MemberActions<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            executor: context.executor,
            client: context.client,
            redactor: context.redactor,
            kinds: &context.sets.kinds,
            responses: context.responses,
            permit: context.permit,
            metrics: context.metrics,
            clock: context.clock,
            stores: &context.sets.stores,
            events: SetEvents::new(context),
            cache: context.sets.cache.as_ref(),
            surroundings: &context.sets.surroundings,
            is_preview: context.journal.is_some(),
            watcher: None,
        }
    }

    /// Returns the actions for members whose readiness the status reports.
    pub(super) fn watching(self, sets: &'a Sets) -> Self {
        Self {
            watcher: Some(sets),
            ..self
        }
    }

    /// Executes an action. Sends nothing before `start` completes.
    ///
    /// # Errors
    /// Fails if a server is unavailable, which blocks the other members too.
    pub(super) async fn perform(
        self,
        prepared: PreparedAction,
        start: impl Future<Output = ()>,
    ) -> Result<(MemberKey, ActionOutcome), Fault> {
        let key = &prepared.key;
        // Creations are the most frequent action. Box the other branches to keep this future small.
        let mut outcome = match (&prepared.step, &prepared.kind) {
            (PreparedStep::Create(entry), Some(kind)) => {
                self.create_object((key, kind), entry, start).await
            }
            _ => {
                start.await;
                match prepared.step {
                    // The copy of the inventory protects the containers, but not from an earlier release.
                    PreparedStep::Release(release) => {
                        if release != Release::Kept || key.is_volume() {
                            Box::pin(self.record_retained(key)).await?;
                        }
                        if Holding::of(key).needs_keys() {
                            Box::pin(self.record_left(key)).await?;
                        }
                    }
                    _ if prepared.returns_from == Some(Release::Dropped) => {
                        Box::pin(self.forget_retained(key)).await?
                    }
                    _ => {}
                }
                match key.partition() {
                    None => Box::pin(self.attempt(&prepared)).await,
                    Some(_) => Box::pin(self.attempt_in_store(&prepared)).await,
                }
            }
        };
        if let Err(fault) = &mut outcome
            && (fault.kind == FaultKind::ResourceNotFound || fault.status == Some(404))
        {
            // Discovery can lag behind the paths that a server knows, so a retry may succeed.
            fault.kind = FaultKind::ResourceNotFound;
            if Box::pin(self.has_lost_kind(&prepared)).await? {
                outcome = Ok(ActionOutcome::NoVersion);
            }
        }
        let key = prepared.key;
        match outcome {
            Ok(outcome) => Ok((key, outcome)),
            Err(fault) if fault.kind.is_outage() => Err(fault),
            Err(fault) => Ok((key, ActionOutcome::Rejected(fault))),
        }
    }

    /// Repeats discovery after a not-found error, and returns whether the API has stopped serving the member's kind.
    async fn has_lost_kind(self, prepared: &PreparedAction) -> Result<bool, Fault> {
        let MemberKey::Kubernetes { group, kind, .. } = &prepared.key else {
            return Ok(false);
        };
        self.kinds.forget(group, kind);
        let Some(served) = &prepared.kind else {
            return Ok(false);
        };
        let name = KindName {
            group: group.clone(),
            kind: kind.clone(),
            version: Some(served.version.clone()),
        };
        match self.kinds.find(&name).await {
            Ok(found) => Ok(found.is_none()),
            Err(fault) if fault.kind.is_outage() => Err(fault),
            Err(_) => Ok(false),
        }
    }

    async fn attempt(self, prepared: &PreparedAction) -> Result<ActionOutcome, Fault> {
        let key = &prepared.key;
        let kind = match (&prepared.kind, &prepared.name) {
            (Some(kind), _) => Some(kind.clone()),
            (None, Some(name)) => match (self.kinds.find(name).await?, &prepared.step) {
                (found @ Some(_), _)
                | (found, PreparedStep::Create(_) | PreparedStep::Update { .. }) => found,
                // Any version can read and remove the member.
                (None, _) => self.kinds.preferred(key).await?,
            },
            (None, None) => self.kinds.preferred(key).await?,
        };
        let Some(kind) = kind else {
            if let PreparedStep::Observe
            | PreparedStep::Mark(_)
            | PreparedStep::Delete { .. }
            | PreparedStep::Release(_) = prepared.step
            {
                self.kinds.check_undefined(key).await?;
            }
            return Ok(ActionOutcome::NoKind);
        };
        let member = (key, &kind);
        if let (Some(survivors), PreparedStep::Mark(_) | PreparedStep::Delete { .. }) =
            (&prepared.survivors, &prepared.step)
            && let Some(outcome) = self.check_container(member, survivors).await?
        {
            return Ok(outcome);
        }
        let requests = MemberRequests { run: self.run };
        match &prepared.step {
            PreparedStep::Observe => match self
                .watcher
                .and_then(|sets| sets.refusal(&WatchedKind::of(&kind, key)?))
            {
                Some(fault) => Err(fault),
                None => self.observe(member).await,
            },
            PreparedStep::Create(entry) => self.create_object(member, entry, async {}).await,
            PreparedStep::Update {
                entry,
                uid,
                is_marked_for_pruning,
                is_adopted,
                is_drift,
            } => {
                if *is_marked_for_pruning {
                    self.unmark(member, uid).await?;
                }
                let update = super::updates::Update::new(self, member, entry, uid)?;
                if *is_drift
                    && !*is_adopted
                    && !*is_marked_for_pruning
                    && let Some(object) = update.unchanged(prepared.version)
                {
                    self.executor.cache().count_skipped_write();
                    return Ok(ActionOutcome::Observed(
                        Some(Box::new(object)),
                        ReadSource::Write,
                    ));
                }
                update.run(prepared, *is_adopted, *is_drift).await
            }
            PreparedStep::Mark(set) => self.mark(member, *set).await,
            PreparedStep::Delete {
                uid,
                purpose,
                is_marked_for_pruning,
                is_of_release,
                farewell,
            } => {
                // The version of a marked member is a precondition, so only the others can have a mark that the host has not seen.
                if *is_of_release
                    && !*is_marked_for_pruning
                    && let Some(outcome) = self.check_helm_mark(member, *purpose).await?
                {
                    return Ok(outcome);
                }
                if let Some(farewell) = farewell
                    && let Some(outcome) =
                        Box::pin(self.bid_farewell((member, uid), prepared, farewell)).await?
                {
                    return Ok(outcome);
                }
                let version = prepared.version.filter(|_| *is_marked_for_pruning);
                let version = version.map(|version| version.to_string());
                let operation = requests.delete(member, uid, version.as_deref(), *purpose)?;
                match self.fetch_object(key, &operation).await {
                    Err(fault)
                        if !matches!(
                            fault.kind,
                            FaultKind::ResourceConflict | FaultKind::ResourceNotFound
                        ) =>
                    {
                        Err(fault)
                    }
                    // The server answers with a status or with the object, which has a timestamp unless it is gone.
                    Ok(Some(response))
                        if text(&response.to_value(), "/metadata/deletionTimestamp").is_empty() =>
                    {
                        Ok(ActionOutcome::Observed(None, ReadSource::Read))
                    }
                    _ => self.observe(member).await,
                }
            }
            PreparedStep::Release(release) => self.release(member, *release).await,
        }
    }

    /// Returns the outcome of a deletion that `helm.sh/resource-policy` forbids.
    async fn check_helm_mark(
        self,
        member: (&MemberKey, &ServedKind),
        purpose: Purpose,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let (outcome, owner) = (self.observe(member).await?, self.run.members().first());
        let ActionOutcome::Observed(Some(live), _) = &outcome else {
            return Ok(None);
        };
        let is_kept = owner.is_some_and(|owner| {
            helm_marks::is_kept(live, (&owner.key.namespace, &owner.key.name))
        });
        match purpose {
            Purpose::Replacement if is_kept && member.0.is_volume() => Err(Fault::new(
                FaultKind::ResourceGeneric,
                "it has helm.sh/resource-policy=keep, so the host does not recreate it; revert the change, or give the object another name",
            )),
            Purpose::Replacement => Ok(None),
            _ => Ok(is_kept.then_some(outcome)),
        }
    }

    /// Builds the request that creates a member, and sends it after `start`.
    async fn create_object(
        self,
        member: (&MemberKey, &ServedKind),
        entry: &Entry,
        start: impl Future<Output = ()>,
    ) -> Result<ActionOutcome, Fault> {
        let operation = entry.created().and_then(|object| {
            self.apply(
                member,
                (entry, &object),
                Target::Absent,
                entry.forces_conflicts(),
            )
        });
        start.await;
        match self.fetch_object(member.0, &operation?).await {
            Ok(Some(object)) => Ok(ActionOutcome::Created(object)),
            Err(fault) if fault.kind != FaultKind::ResourceConflict => Err(fault),
            // A conflict means that the object exists, even if the server reports a field manager conflict.
            Ok(None) | Err(_) => Box::pin(self.observe(member)).await,
        }
    }

    pub(super) fn apply(
        self,
        member: (&MemberKey, &ServedKind),
        (entry, object): (&Entry, &Document),
        target: Target<'_>,
        force: bool,
    ) -> Result<AuthorizedOperation, Fault> {
        let marks = Marks {
            set: &entry.set,
            object_set: &entry.object_set,
            configurator: &entry.configurator,
            nonce: &entry.nonce,
            digest: &entry.digest,
        };
        MemberRequests { run: self.run }.apply(member, object, marks, target, force)
    }

    /// Sends a write. If the member is not in the state that the write expects, reads the member.
    pub(super) async fn write(
        self,
        member: (&MemberKey, &ServedKind),
        operation: &AuthorizedOperation,
    ) -> Result<ActionOutcome, Fault> {
        let response = self.send(member.0, operation).await;
        self.on_written(member, response).await
    }

    pub(super) async fn on_written(
        self,
        member: (&MemberKey, &ServedKind),
        response: Result<Option<Value>, Fault>,
    ) -> Result<ActionOutcome, Fault> {
        match response {
            Ok(Some(object)) => Ok(ActionOutcome::Observed(
                Some(Box::new(object)),
                ReadSource::Write,
            )),
            Ok(None) => self.observe(member).await,
            Err(fault)
                if fault.kind == FaultKind::ResourceConflict
                    && Refusal::of(&fault) != Refusal::FieldConflict =>
            {
                self.observe(member).await
            }
            Err(fault) => Err(fault),
        }
    }

    pub(super) async fn observe(
        self,
        member: (&MemberKey, &ServedKind),
    ) -> Result<ActionOutcome, Fault> {
        let operation = MemberRequests { run: self.run }.get(member.0, member.1)?;
        let object = if_found(self.send(member.0, &operation).await)?.flatten();
        Ok(ActionOutcome::Observed(
            object.map(Box::new),
            ReadSource::Read,
        ))
    }

    /// Reads a member with its `managedFields`. Returns `None` if it does not exist.
    pub(super) async fn read(
        self,
        member: (&MemberKey, &ServedKind),
    ) -> Result<Option<Value>, Fault> {
        let operation = MemberRequests { run: self.run }.get(member.0, member.1)?;
        let object = if_found(self.fetch_object(member.0, &operation).await)?.flatten();
        Ok(object.map(|object| object.to_value()))
    }

    /// Sends a request and returns the object in the response without `managedFields`, or `None` if the response has no object. `name`
    /// identifies the request in traces.
    pub(super) async fn send(
        self,
        name: &(impl Display + ?Sized),
        operation: &AuthorizedOperation,
    ) -> Result<Option<Value>, Fault> {
        let object = self.fetch_object(name, operation).await?;
        Ok(object.as_ref().and_then(object_in))
    }

    pub(super) async fn fetch_object(
        self,
        name: &(impl Display + ?Sized),
        operation: &AuthorizedOperation,
    ) -> Result<Option<Document>, Fault> {
        let response = self.request(name, operation, Companion::default()).await?;
        Ok(response.query_objects.into_iter().next())
    }

    /// Sends a request. `name` identifies it in traces.
    pub(super) async fn request(
        self,
        name: &(impl Display + ?Sized),
        operation: &AuthorizedOperation,
        companion: Companion,
    ) -> Result<SinkResponse, Fault> {
        let sink = operation.sink();
        let span = tracing::info_span!(
            "request",
            name = %self.redactor.display(name),
            sink = sink.name(),
            operation = %self.redactor.display(operation),
            fault = tracing::field::Empty,
        );
        let mut scope = scope_for(self.run, self.run.members().first(), &name.to_string());
        scope.companion = companion;
        scope.cache = self.executor.cache().write_through();
        scope.warnings =
            self.executor
                .warning_handler(self.run, self.run.members().first(), self.redactor);
        let sending = async {
            scope.reservation = self.responses.start_response().await?;
            if let Some(permit) = self.permit
                && operation.is_mutating()
            {
                permit.admit(&mut scope).await;
            }
            self.executor
                .sinks()
                .get(sink)
                .execute(operation, &scope)
                .await
        };
        let started_at = self.clock.now();
        let response = sending.instrument(span.clone()).await;
        if let Err(fault) = &response {
            span.record("fault", fault.kind.name());
        }
        self.metrics.request_sent(
            sink,
            response.as_ref().err(),
            self.clock.now().since(started_at),
        );
        response
    }
}

impl Entry {
    /// Returns `None` if the set lacks the entry or the member.
    pub(super) fn of(live: &LiveSet, key: &MemberKey) -> Option<Self> {
        let (desired, member) = (
            live.desired.as_ref()?,
            live.members.get(key)?.member.as_ref()?,
        );
        let index = *desired.by_key.get(key)?;
        Some(Self {
            desired: desired.checked.clone(),
            index,
            nonce: member.nonce.clone(),
            digest: desired.entry(index)?.1.digest.clone(),
            set: live.id.clone(),
            object_set: live.stored.object_set.clone(),
            receipt: live.stored.receipts.get(&member.nonce),
            key: desired.key.clone(),
            has_completed: live.has_completed(key),
            configurator: live.stored.configurator.clone(),
        })
    }

    pub(super) fn declared(&self) -> Option<&DesiredEntry> {
        self.desired.set.entries.get(self.index)
    }

    /// Returns the declaration, and its object.
    pub(super) fn object(&self) -> Result<(&DesiredEntry, &Document), Fault> {
        let both = self
            .declared()
            .and_then(|entry| Some((entry, object_of(entry)?)));
        both.ok_or_else(|| Fault::new(FaultKind::ResourceGeneric, "the set has no such entry"))
    }

    /// Returns whether the entry takes fields that the set never owned from other managers.
    pub(super) fn forces_conflicts(&self) -> bool {
        self.declared()
            .is_some_and(|entry| entry.on_conflict == OnConflict::Force)
    }
}

/// Parses the object in a response, without `managedFields`. Returns `None` for anything else, such as the `Status` of a deletion.
pub(super) fn object_in(response: &Document) -> Option<Value> {
    let object = without_managed_fields(response.as_str()).ok();
    object.filter(|object| !text(object, "/metadata/uid").is_empty())
}
