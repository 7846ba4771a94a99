//! Reconciles the members of one owner.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. The *inventory* is the stored list of a set's members.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::SetOptions;
use configurator_core::desired::check::{Owner, SetRules};
use configurator_core::desired::history::History;
use configurator_core::desired::{DesiredSet, marks};
use configurator_core::digest::digest_of;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::field;
use configurator_core::graph::member::{Inventory, MemberKey};
use configurator_core::graph::members::Members;
use configurator_core::graph::plan::Pruning;
use configurator_core::plan::Failure;
use configurator_core::request::{SinkName, api_version, group_of};
use configurator_core::result::{RequestResult, ResultEntry};
use configurator_core::run::{Run, RunMember, SetOutcome, SetRequest};
use kube::Client;
use kube::api::ApiResource;
use serde::Deserialize;
use serde_json::Value;

use super::actions::MemberActions;
use super::digests::Digests;
use super::idle::CompletedInputs;
use super::inventory::StoredInventory;
use super::kinds::{KindName, ServedKind};
use super::live::{CompiledSet, LiveSet};
use super::outcome::AttemptEnd;
use super::policy::{policy_of, policy_text};
use super::registry::{Inbox, Sets, TakenSet};
use super::transient::{has_transient_dependency, is_transient};
use super::turn::{Goal, HoldReason};
use super::{abandonment, permissions, pre_terminate};
use crate::clock::SharedClock;
use crate::effects::dry_run::Journal;
use crate::effects::executor::Executor;
use crate::resource::object_set::{ObjectSetStatus, SetOwner};
use crate::shards::Permit;
use crate::sinks::response_budget::RunResponses;
use crate::telemetry::events::{RunPublisher, Subject};
use crate::telemetry::metrics::Metrics;
use crate::telemetry::redaction::Redactor;

/// The number of digest digits in the name of a change.
const CHANGE_NAME_DIGITS: usize = 12;

/// The delay before the host repeats the lookup of a kind that the API did not serve.
const KIND_RETRY_DELAY: Duration = Duration::from_secs(2);

/// The context in which a run reconciles the set of its owner.
#[derive(Clone, Copy)]
pub(crate) struct SetRun<'a> {
    pub(crate) run: &'a Run,
    pub(crate) sets: &'a Sets,
    pub(crate) executor: &'a Executor,
    pub(crate) background: &'a configurator_background::work::Background,
    pub(crate) responses: &'a RunResponses,
    pub(crate) permit: Option<&'a Permit>,
    pub(crate) metrics: &'a Metrics,
    pub(crate) clock: &'a SharedClock,
    pub(crate) publisher: &'a RunPublisher,
    pub(crate) redactor: &'a Arc<Redactor>,
    /// True to yield between requests, as in [`SendContext`](crate::executor::SendContext).
    pub(crate) yields: bool,
    /// The client that reads the owner.
    pub(crate) client: &'a Client,
    /// The owner's kind.
    pub(crate) resource: &'a ApiResource,
    /// True if the handler belongs to a canary.
    pub(crate) is_canary: bool,
    /// True if the owner did not have the finalizer before this run, so that it most likely has no inventory.
    pub(crate) is_new: bool,
    /// The journal that the sinks and stores of a preview write to. `None` outside a preview.
    pub(crate) journal: Option<&'a Journal>,
}

impl<'a> SetRun<'a> {
    pub(super) fn actions(self) -> MemberActions<'a> {
        MemberActions {
            run: self.run,
            executor: self.executor,
            client: self.client,
            redactor: self.redactor,
            kinds: &self.sets.kinds,
            responses: self.responses,
            permit: self.permit,
            metrics: self.metrics,
            clock: self.clock,
            stores: &self.sets.stores,
            publisher: self.publisher,
            journal: self.journal,
            cache: self.sets.cache.as_ref(),
            watcher: None,
        }
    }

    /// Returns the actions for members whose readiness the status reports.
    pub(super) fn watching_actions(self) -> MemberActions<'a> {
        MemberActions {
            watcher: Some(self.sets),
            ..self.actions()
        }
    }

    /// Checks the set of an owner that is new to this host, while the caller waits for the owner's finalizer. Returns `None` if `yields` is
    /// false, the owner is known, or the set is invalid. [`reconcile`](Self::reconcile) reports the fault of an invalid set.
    pub(crate) async fn check_if_new(self, request: &SetRequest) -> Option<CompiledSet> {
        let member = self.run.members().first()?;
        if !self.yields || self.sets.contains(&member.uid) {
            return None;
        }
        let options = self.run.configurator().sets.as_ref()?;
        check_size(&request.set, options.max_entries).ok()?;
        // Each yield lets the request for the finalizer advance through the queues of the client.
        tokio::task::yield_now().await;
        let digests = Digests::of(self.sets.key.get().await.ok()?, request);
        tokio::task::yield_now().await;
        let owner = self.owner_of(member);
        self.compile_set(&owner, request, digests).await.ok()
    }

    /// Creates, updates and deletes members until no more progress is possible for now. `checked` is the result of
    /// [`check_if_new`](Self::check_if_new).
    pub(crate) async fn reconcile(
        self,
        request: &SetRequest,
        checked: Option<CompiledSet>,
    ) -> SetOutcome {
        let Some(owner) = self.run.members().first() else {
            return SetOutcome::Ready(Vec::new());
        };
        self.outcome(match self.try_reconcile(owner, request, checked).await {
            // The owner has an inventory after all, because another client had removed its finalizer.
            Err(fault) if self.is_new && fault.kind == FaultKind::ResourceConflict => {
                let known = Self {
                    is_new: false,
                    ..self
                };
                Box::pin(known.try_reconcile(owner, request, None)).await
            }
            result => result,
        })
    }

    pub(super) fn outcome(self, result: Result<SetOutcome, Fault>) -> SetOutcome {
        result.unwrap_or_else(|fault| SetOutcome::Refused(self.failure(fault)))
    }

    pub(super) fn failure(self, fault: Fault) -> Failure {
        let fault = Fault {
            message: self.redactor.redact(&fault.message),
            ..fault
        };
        restart_instead_of_resend(Failure::of_request("desired", fault))
    }

    async fn try_reconcile(
        self,
        member: &RunMember,
        request: &SetRequest,
        checked: Option<CompiledSet>,
    ) -> Result<SetOutcome, Fault> {
        let Some(options) = &self.run.configurator().sets else {
            return Err(unsupported("the Configurator does not declare `spec.sets`"));
        };
        let object = member.object.to_value();
        if let Some(reason) = abandonment::reason_of(&object) {
            self.abandon(member, &reason).await?;
            return Err(invalid(format!(
                "the set was abandoned, because the owner has the annotation {}; it starts again when you remove the annotation",
                marks::ABANDON
            )));
        }
        let owner = self.owner_of(member);
        check_size(&request.set, options.max_entries)?;
        let key = self.sets.key.get().await?;
        let digests =
            (checked.as_ref()).map_or_else(|| Digests::of(key, request), CompiledSet::digests);
        let mut termination = policy_text(request.set.termination_policy.as_ref());
        if self.run.configurator().has_namespace_sets() {
            termination = super::policy::with_last_value(termination, &object);
        }
        let policy = policy_of(&termination, &object);
        let hold = HoldReason::of(&object);
        let completed = CompletedInputs {
            digest: digests.all.clone(),
            termination_policy: termination.clone(),
            policy,
            generation: field::at(&object, "/metadata/generation").and_then(Value::as_i64),
        };
        if hold.is_none()
            && marks::annotation(&object, marks::UNDO).is_none()
            && !request.is_partial
            && !request.needs_results
            && self.sets.is_complete(&member.uid, &completed)
        {
            return Ok(SetOutcome::Ready(Vec::new()));
        }
        if self.is_namespace_ending(member).await? {
            return Ok(SetOutcome::Waiting { wake_at: None });
        }
        let TakenSet { live, idle, inbox } = self.sets.take(&member.key, &member.uid);
        let mut set = match live {
            Some(live) => live,
            // The first write creates the inventory and fails if it exists, so the host needs no read.
            None if self.is_new && hold.is_none() && !request.set.entries.is_empty() => {
                self.subscribed(self.sets.inventories.unsaved(&owner), Inventory::new())
            }
            None => self.load(&owner).await?,
        };
        let mut history = self.advance_history(&mut set, &object, request).await?;
        let restored = history
            .as_ref()
            .and_then(|history| history.restored(request));
        let (request, digests, checked) = match &restored {
            Some(restored) => (restored, Digests::of(key, restored), None),
            None => (request, digests, checked),
        };
        if set.desired.as_ref().map(|desired| &desired.digest) != Some(&digests.all) {
            let desired = match checked {
                Some(desired) => desired,
                None => self.compile_set(&owner, request, digests).await?,
            };
            pre_terminate::check(self.run, self.redactor, &request.set.pre_terminate)?;
            set.stored.version += 1;
            set.set_desired(desired);
        }
        if let Some(idle) = idle {
            self.sets.restore(*idle, &mut set, self.clock.now());
        }
        // A skipped step of a pipeline may be the one that protects the set from deletion.
        let keeps_policy = request.is_partial
            && request.set.termination_policy.is_none()
            && !set.stored.termination_policy.is_empty();
        if !keeps_policy && set.stored.termination_policy != termination {
            set.stored.termination_policy = termination;
            // Save now, because a deletion after a restart can get the policy only from the inventory.
            if !set.members.is_empty() {
                self.save(&mut set).await?;
            }
        }
        let Some(desired) = &set.desired else {
            return Err(unsupported("the set has no entries"));
        };
        let (checked, change) = (desired.checked.clone(), change_of(desired));
        set.is_partial = request.is_partial;
        let keeps_members = self.is_canary || request.is_partial;
        let pruning = match keeps_members {
            true => Pruning::Suspended,
            false => {
                permissions::check_pruned(self.run, desired, &set.members, &self.sets.kinds)
                    .await?;
                let cache = self.executor.cache();
                if cache.has_absences(self.run)
                    && set
                        .members
                        .inventory()
                        .any(|(key, _)| desired.entry_of(key).is_none())
                {
                    Box::pin(cache.confirm_absences(self.run)).await?;
                }
                pruning_of(&object, &change, options)
            }
        };
        let goal = Goal::Desired(policy, pruning, &checked, &change);
        set.retry_unserved_kinds();
        set.completed = None;
        let mut redactor = self.redactor.clone();
        if let (Some(stored), Some(_)) = (&history, &restored) {
            Arc::make_mut(&mut redactor).learn_needles(stored.history.secrets());
        }
        set.redactor = Some(redactor.clone());
        let redacting = SetRun {
            redactor: &redactor,
            ..self
        };
        let outcome = redacting
            .execute_actions(&mut set, &inbox, goal, hold)
            .await?;
        let has_unserved_kind = set.has_unserved_kind();

        if let (AttemptEnd::Complete, false) = (&outcome, request.is_partial) {
            self.store_pre_terminate(&mut set, &request.set.pre_terminate)
                .await?;
            if let Some(history) = &mut history {
                self.update_history(history, History::mark_ready).await?;
            }
        }
        let results = match (&outcome, request.needs_results) {
            (AttemptEnd::Complete, true) => self.results(&set).await?,
            _ => Vec::new(),
        };
        // After a hold, suspended pruning or an undo, members without an entry may remain, and a later run must prune them.
        if let (AttemptEnd::Complete, None, false, None) =
            (&outcome, hold, keeps_members, &restored)
        {
            set.completed = Some(completed);
        }
        Ok(match self.put(set, &inbox, outcome) {
            AttemptEnd::Complete => SetOutcome::Ready(results),
            AttemptEnd::Waiting(wake_at) => {
                let retry_at = has_unserved_kind.then(|| self.clock.now().after(KIND_RETRY_DELAY));
                SetOutcome::Waiting {
                    wake_at: wake_at.into_iter().chain(retry_at).min(),
                }
            }
            // No watch reports when a kind becomes served, so the run must retry.
            AttemptEnd::Failed(fault) if has_unserved_kind => failed(fault, Reaction::Restart),
            AttemptEnd::Failed(fault) => failed(fault, Reaction::Fail),
        })
    }

    /// Returns a set to the registry. If watch events since the last plan changed anything, the run resumes immediately.
    pub(super) fn put(
        self,
        mut set: Box<LiveSet>,
        inbox: &Inbox,
        outcome: AttemptEnd,
    ) -> AttemptEnd {
        match outcome {
            AttemptEnd::Failed(_) => set.forget_failures(),
            // The awaited members may need one that has failed.
            AttemptEnd::Waiting(None)
                if self.run.configurator().retry.recovers && set.first_failure().is_some() =>
            {
                set.forget_failures()
            }
            AttemptEnd::Waiting(_) | AttemptEnd::Complete => {}
        }
        let now = self.clock.now();
        match self.sets.put(set, inbox, now) {
            true => AttemptEnd::Waiting(Some(now)),
            false => outcome,
        }
    }

    pub(super) async fn load(self, owner: &SetOwner) -> Result<Box<LiveSet>, Fault> {
        let (stored, inventory) = self
            .sets
            .inventories
            .load(owner, Permit::fences_of(self.permit))
            .await?;
        Ok(self.subscribed(stored, inventory))
    }

    /// Returns the set with this inventory, subscribed to the events of its members.
    fn subscribed(self, stored: StoredInventory, inventory: Inventory) -> Box<LiveSet> {
        let members = Members::new(inventory, HashMap::new());
        let set = Box::new(LiveSet::new(stored, members));
        self.sets.subscribe(&set);
        set
    }

    pub(super) fn owner_of(self, member: &RunMember) -> SetOwner {
        let watch = &self.run.configurator().watch;
        SetOwner {
            api_version: api_version(&watch.group, &watch.version),
            kind: watch.kind.clone(),
            namespace: member.key.namespace.clone(),
            name: member.key.name.clone(),
            uid: member.uid.clone(),
        }
    }

    pub(super) fn subject(self, member: &RunMember) -> Subject {
        Subject::watched(self.run.configurator(), &member.key, &member.uid)
    }

    /// Checks the set that a handler returned, and the permissions that it needs.
    async fn compile_set(
        self,
        owner: &SetOwner,
        request: &SetRequest,
        digests: Digests,
    ) -> Result<CompiledSet, Fault> {
        let set = &request.set;
        let mut served: HashMap<(String, String), Option<ServedKind>> = HashMap::new();
        let mut kinds: Vec<Option<ServedKind>> = Vec::with_capacity(set.entries.len());
        let mut previous = None;
        for entry in &set.entries {
            let name = KindName::of(entry);
            if name == previous {
                kinds.push(kinds.last().cloned().flatten());
                continue;
            }
            previous.clone_from(&name);
            let kind = match &name {
                Some(name) => self.sets.kinds.find(name).await?,
                None => None,
            };
            if let Some(name) = name {
                served.insert((name.group, name.kind), kind.clone());
            }
            kinds.push(kind);
        }
        let configurator = self.run.configurator();
        let taken: Vec<&str> = request.taken_names.iter().map(String::as_str).collect();
        let group = group_of(&owner.api_version);
        let is_namespaced = |group: &str, kind: &str| {
            let kind = served.get(&(group.to_owned(), kind.to_owned()))?;
            Some(kind.as_ref()?.is_namespaced)
        };
        let mut checked = set.clone().check(SetRules {
            owner: Owner {
                group,
                kind: &owner.kind,
                namespace: &owner.namespace,
                name: &owner.name,
            },
            partition: &configurator.key.namespace,
            taken_names: &taken,
            is_namespaced: &is_namespaced,
        })?;

        let options = configurator.sets.as_deref();
        // A step that precedes the change may still need the old members.
        let has_started = !set
            .entries
            .iter()
            .any(|entry| !is_transient(&entry.name) && has_transient_dependency(entry));
        checked
            .graph
            .set_prunes_early(has_started && options.is_some_and(|options| options.prune_early));
        let mut compiled = CompiledSet::new(Arc::new(checked), digests, kinds).map_err(invalid)?;
        compiled.add_earlier_digests(set);
        compiled.waits_for_status = options.is_some_and(|options| options.wait_for_status);
        permissions::check_entries(self.run, &compiled)?;
        Ok(compiled)
    }

    /// Waits until the shard permit allows writes.
    pub(super) async fn wait_for_permit(self) {
        if let Some(permit) = self.permit {
            permit.ready(None).await;
        }
    }

    pub(super) async fn save(self, set: &mut LiveSet) -> Result<(), Fault> {
        self.save_with(set, None).await
    }

    /// Writes the inventory. Also writes `status` if the same request can carry it.
    pub(super) async fn save_with(
        self,
        set: &mut LiveSet,
        status: Option<&ObjectSetStatus>,
    ) -> Result<(), Fault> {
        if self.journal.is_some() {
            return Ok(());
        }
        self.wait_for_permit().await;
        let fences = Permit::fences_of(self.permit);
        let LiveSet {
            stored, members, ..
        } = set;
        let status = status.map(|status| self.redactor.pass(status.clone()));
        self.sets
            .inventories
            .save(stored, members.inventory(), status.as_ref(), fences)
            .await
    }

    /// Reads the members for the next handler. Omits the values of secrets.
    async fn results(self, set: &LiveSet) -> Result<Vec<(String, ResultEntry)>, Fault> {
        let actions = self.actions();
        let Some(desired) = &set.desired else {
            return Ok(Vec::new());
        };
        let mut results = Vec::new();
        for (entry, key, kind) in desired.members() {
            let created = self.clock.now();
            let (sink, object) = match (key, kind) {
                (MemberKey::Kubernetes { .. }, None) => continue,
                (MemberKey::Kubernetes { .. }, Some(kind)) => {
                    let object = match self.cached(set, (key, kind)) {
                        Some(cached) => Some(cached.to_value()),
                        None => actions.read((key, kind)).await?,
                    };
                    (SinkName::Kubernetes, object)
                }
                (MemberKey::Config { .. }, _) => (SinkName::Configstore, actions.value(key).await?),
                (MemberKey::Secret { .. }, _) => {
                    let mut secret = actions.value(key).await?;
                    if let Some(Value::Object(fields)) = &mut secret {
                        fields.remove("value");
                    }
                    (SinkName::Secretstore, secret)
                }
            };
            let document = object.map(|object| Document::of(&object));
            let document = document
                .transpose()
                .map_err(|error| invalid(error.to_string()))?;
            let result = RequestResult {
                request_name: entry.name.clone(),
                sink,
                is_declarative: false,
                query_objects: document.into_iter().collect(),
                created,
                finished: Some(self.clock.now()),
                error: None,
                http_response: None,
            };
            results.push((entry.name.clone(), ResultEntry::One(result)));
        }
        Ok(results)
    }
}

/// Returns the name with which users confirm the change that a set makes. The name is stable as long as the handler returns the same set.
pub(super) fn change_of(desired: &CompiledSet) -> String {
    let digest = digest_of([desired.digest.as_bytes()]);
    digest.chars().take(CHANGE_NAME_DIGITS).collect()
}

/// Returns how many members the change with this name may delete.
fn pruning_of(owner: &Value, change: &str, options: &SetOptions) -> Pruning {
    match marks::confirms(owner, change) {
        true => Pruning::Confirmed,
        false => Pruning::UpTo {
            percent: options.max_prune_percent,
            threshold: options.prune_limit_threshold,
        },
    }
}

/// Refuses a set that is larger than allowed, before the host writes anything.
fn check_size(set: &DesiredSet, max_entries: usize) -> Result<(), Fault> {
    if set.entries.len() > max_entries {
        return Err(invalid(format!(
            "the set has {} entries; spec.sets.maxEntries allows {max_entries}",
            set.entries.len()
        )));
    }
    Ok(())
}

/// Turns a resend into a restart, because the host retries a failed set operation from the first phase.
pub(super) fn restart_instead_of_resend(failure: Failure) -> Failure {
    match failure.reaction {
        Reaction::Resend => Failure {
            reaction: Reaction::Restart,
            ..failure
        },
        _ => failure,
    }
}

pub(super) fn failed(fault: Fault, reaction: Reaction) -> SetOutcome {
    SetOutcome::Failed(Failure {
        reaction,
        ..Failure::of_request("desired", fault)
    })
}

pub(super) fn generation_of(member: &RunMember) -> Option<i64> {
    #[derive(Deserialize)]
    struct Owner {
        metadata: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        generation: Option<i64>,
    }
    let owner: Owner = member.object.read().ok()?;
    owner.metadata.generation
}

pub(super) fn invalid(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

fn unsupported(message: &str) -> Fault {
    Fault::new(FaultKind::UnsupportedResourceOperation, message)
}
