//! Reconciles the members of one owner.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. The *inventory* is the stored list of a set's members.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::SetOptions;
use configurator_core::desired::DesiredEntry;
use configurator_core::desired::history::History;
use configurator_core::desired::marks;
use configurator_core::digest::digest_of;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::field;
use configurator_core::graph::entry::OnExisting;
use configurator_core::graph::plan::Pruning;
use configurator_core::rollout::steps::Trial;
use configurator_core::run::{RunMember, SetOutcome, SetRequest};
use serde_json::{Value, json};

use super::SetRun;
use crate::sets::abandonment::{self, Abandonment};
use crate::sets::compile::{check_size, compile_set};
use crate::sets::context::SetContext;
use crate::sets::digests::Digests;
use crate::sets::faults::{failed, invalid, unsupported};
use crate::sets::idle::CompletedInputs;
use crate::sets::inventory::notes::Notes;
use crate::sets::inventory::word::Word;
use crate::sets::live::CompiledSet;
use crate::sets::member_reads::MemberReader;
use crate::sets::outcome::AttemptEnd;
use crate::sets::owner::inventory_owner;
use crate::sets::permissions;
use crate::sets::planning::{Goal, HoldReason};
use crate::sets::policy::{is_absent, policy_of, policy_text, with_last_value};
use crate::sets::pre_terminate::{self, PreTerminator};
use crate::sets::registry::TakenSet;
use crate::sets::turn::Attempt;

/// The number of digest digits in the name of a change.
const CHANGE_NAME_DIGITS: usize = 12;

/// The delay before the host repeats the lookup of a kind that the API did not serve.
const KIND_RETRY_DELAY: Duration = Duration::from_secs(2);

impl SetRun<'_> {
    /// Checks the set of an owner that is new to this host, while the caller waits for the owner's finalizer. Returns `None` if `yields` is
    /// false, the owner is known, or the set is invalid. [`reconcile`](Self::reconcile) reports the fault of an invalid set.
    pub(crate) async fn check_if_new(&self, request: &SetRequest) -> Option<CompiledSet> {
        let SetContext { run, sets, .. } = self.context;
        let member = run.members().first()?;
        if !self.context.yields || sets.contains(&member.uid) {
            return None;
        }
        let options = run.configurator().sets.as_ref()?;
        check_size(&request.set, options.max_entries).ok()?;
        // Each yield lets the request for the finalizer advance through the queues of the client.
        tokio::task::yield_now().await;
        let digests = Digests::of(sets.key.get().await.ok()?, request);
        tokio::task::yield_now().await;
        let owner = inventory_owner(run, member);
        compile_set(run, &sets.kinds, &owner, request, digests)
            .await
            .ok()
    }

    /// Creates, updates and deletes members until no more progress is possible for now. `checked` is the result of
    /// [`check_if_new`](Self::check_if_new). `is_new` is true if the owner did not have the finalizer before this run, so that it most
    /// likely has no inventory.
    pub(crate) async fn reconcile(
        &self,
        request: &SetRequest,
        checked: Option<CompiledSet>,
        is_new: bool,
    ) -> SetOutcome {
        let Some(owner) = self.context.run.members().first() else {
            return SetOutcome::Ready(Vec::new());
        };
        let result = self.try_reconcile(owner, request, checked, is_new).await;
        self.outcome(match result {
            // The owner has an inventory after all, because another client had removed its finalizer.
            Err(fault) if is_new && fault.kind == FaultKind::ResourceConflict => {
                Box::pin(self.try_reconcile(owner, request, None, false)).await
            }
            result => result,
        })
    }

    async fn try_reconcile(
        &self,
        member: &RunMember,
        request: &SetRequest,
        checked: Option<CompiledSet>,
        is_new: bool,
    ) -> Result<SetOutcome, Fault> {
        let SetContext {
            run, sets, clock, ..
        } = self.context;
        let Some(options) = &run.configurator().sets else {
            return Err(unsupported("the Configurator does not declare `spec.sets`"));
        };
        let object = member.object.to_value();
        // The owner has lost the finalizer, or the deletion chain would run. It cannot get one again, so new members would outlive it.
        if field::at(&object, "/metadata/deletionTimestamp").is_some() {
            return Ok(match request.set.entries.is_empty() {
                true => SetOutcome::Ready(Vec::new()),
                false => SetOutcome::Waiting { wake_at: None },
            });
        }
        if let Some(reason) = abandonment::reason_of(&object) {
            Abandonment::new(&self.context)
                .abandon(member, &reason)
                .await?;
            return Err(invalid(format!(
                "the set was abandoned, because the owner has the annotation {}; it starts again when you remove the annotation",
                marks::ABANDON
            )));
        }
        let owner = inventory_owner(run, member);
        check_size(&request.set, options.max_entries)?;
        let key = sets.key.get().await?;
        let digests =
            (checked.as_ref()).map_or_else(|| Digests::of(key, request), CompiledSet::digests);
        let mut termination = policy_text(request.set.termination_policy.as_ref());
        if !run.configurator().watch.fields.keeps_all() && is_absent(&termination, &object) {
            // `watch.fields` may hide the policy. A deletion reads the whole owner too, unless it is gone by then.
            let whole = json!(Box::pin(self.owners.get(member)).await?);
            if whole.is_null() && self.context.journal.is_none() {
                return Ok(SetOutcome::Waiting { wake_at: None });
            }
            termination = with_last_value(termination, &whole);
        } else if run.configurator().has_namespace_sets() {
            termination = with_last_value(termination, &object);
        }
        let policy = policy_of(&termination, &object);
        let hold = HoldReason::of(&object);
        let word = Word::of(key, &object);
        let completed = CompletedInputs {
            word: word.clone(),
            missed: Notes::digests(key, run.missed_reads()),
            digest: digests.all.clone(),
            termination_policy: termination.clone(),
            policy,
            generation: field::at(&object, "/metadata/generation").and_then(Value::as_i64),
        };
        if hold.is_none()
            && marks::annotation(&object, marks::UNDO).is_none()
            && !request.is_partial
            && !request.needs_results
            && sets.is_complete(&member.uid, &completed)
        {
            return Ok(SetOutcome::Ready(Vec::new()));
        }
        sets.surroundings.listed().await;
        if self.owners.is_namespace_ending(member).await? {
            return Ok(SetOutcome::Waiting { wake_at: None });
        }
        let TakenSet {
            live,
            mut idle,
            inbox,
        } = sets.take(&member.key, &member.uid);
        let is_remembered = idle.as_ref().is_some_and(|idle| idle.inventory.is_some());
        let mut set = match live {
            Some(live) => live,
            // The first write creates the inventory and fails if it exists, so the host needs no read.
            None if is_new && hold.is_none() && !request.set.entries.is_empty() => {
                self.storage.unsaved(&owner)
            }
            None => match idle.as_mut().and_then(|idle| idle.inventory.take()) {
                Some(inventory) => self.storage.reopen(*inventory),
                None => self.storage.load_listed(&owner).await?,
            },
        };
        let mut history = self
            .histories
            .advance(&mut set, &object, request, is_new)
            .await?;
        let restored = history
            .as_ref()
            .and_then(|history| history.restored(request))
            .map(|mut restored| {
                // An earlier release may have stored the revision.
                (restored.set).cut_ties(&member.object, &member.uid, restored.is_partial);
                restored
            });
        let (request, digests, checked) = match &restored {
            Some(restored) => (restored, Digests::of(key, restored), None),
            None => (request, digests, checked),
        };
        if set.desired.as_ref().map(|desired| &desired.digest) != Some(&digests.all) {
            let desired = match checked {
                Some(desired) => desired,
                None => compile_set(run, &sets.kinds, &owner, request, digests).await?,
            };
            pre_terminate::check(run, self.context.redactor, &request.set.pre_terminate)?;
            // The version orders the prunes, so a changed value needs no new one.
            if !set.members.has_records_of(&desired.checked.graph) {
                // Nothing watches an inventory, so one that has been idle must not decide a prune unchecked.
                if is_remembered {
                    sets.inventories.check_current(&set.stored).await?;
                }
                set.stored.version += 1;
            }
            set.set_desired(desired);
        }
        if let Some(idle) = idle {
            sets.restore(*idle, &mut set, clock.now());
        }
        // A skipped step of a pipeline may be the one that protects the set from deletion.
        let keeps_policy = request.is_partial
            && request.set.termination_policy.is_none()
            && !set.stored.termination_policy.is_empty();
        if !keeps_policy && set.stored.termination_policy != termination {
            // A policy also holds the cleanup of an owner without members.
            let guards_cleanup = request.set.entries.is_empty()
                && !run.configurator().deletion.phases.is_empty()
                && (set.stored.exists() || termination != policy_text(None));
            set.stored.termination_policy = termination;
            // Save now, because a deletion after a restart can get the policy only from the inventory.
            if !set.members.is_empty() || guards_cleanup {
                self.storage.save(&mut set).await?;
            }
        }
        if !request.is_partial {
            let requests = &request.set.pre_terminate;
            let is_new = PreTerminator::new(&self.context)
                .store(&mut set, requests)
                .await?;
            // Otherwise, the first member brings the requests into the inventory.
            if is_new && request.set.entries.is_empty() {
                self.storage.save(&mut set).await?;
            }
        }
        set.note_unseen(&run.member_reads().got);
        let is_whole = hold.is_none() && !request.is_partial;
        let leftovers =
            permissions::leftovers(run, set.desired.as_ref(), &set.members, &sets.kinds).await?;
        set.note_leftovers(leftovers);
        let Some(desired) = &set.desired else {
            return Err(unsupported("the set has no entries"));
        };
        let (checked, change) = (desired.checked.clone(), change_of(desired, &object));
        set.is_partial = request.is_partial;
        let trial = self.context.trial;
        let keeps_members = !trial.prunes(options.prune_early) || request.is_partial;
        let pruning = match keeps_members {
            true if trial == Trial::Canary || request.is_partial => Pruning::Suspended,
            true => Pruning::Postponed,
            false => {
                let cache = self.context.executor.cache();
                if cache.has_absences(run)
                    && set
                        .members
                        .inventory()
                        .any(|(key, _)| desired.entry_of(key).is_none())
                {
                    Box::pin(cache.confirm_absences(run)).await?;
                }
                pruning_of(&object, &change, options)
            }
        };
        let goal = Goal::Desired(policy, pruning, &checked, &change);
        set.retry_unserved_kinds();
        set.retry_jobs(sets.retried_at());
        set.completed = None;
        // A set on hold does not record its entries.
        if hold.is_none() {
            set.stored.set_word(word);
            // The members that a handler misses in a new set are about to exist, which calls it again.
            if set.stored.exists() || run.member_reads().got.is_empty() {
                set.stored.has_new_safeguards |= set.stored.notes.missed != completed.missed;
                set.stored.notes.missed.clone_from(&completed.missed);
            }
        }
        if self.context.journal.is_none() && set.has_data() {
            self.storage.wait_for_permit().await;
            Box::pin(sets.inventories.place_witness(&mut set.stored, clock.now())).await?;
        }
        let mut redactor = self.context.redactor.clone();
        if let (Some(stored), Some(_)) = (&history, &restored) {
            Arc::make_mut(&mut redactor).learn_needles(stored.history.secrets());
        }
        set.redactor = Some(redactor.clone());
        let redacting = SetContext {
            redactor: &redactor,
            ..self.context
        };
        let outcome = Attempt::new(&redacting)
            .execute(&mut set, &inbox, goal, hold)
            .await?;
        if is_whole {
            sets.set_heard(&member.uid);
        }
        // No watch reports when a kind becomes served, and only another call shows the handler an object that has appeared.
        let has_unserved_kind = set.has_unserved_kind();
        let needs_retry = has_unserved_kind || set.has_unseen_object();

        if let (AttemptEnd::Complete, false, Some(history)) =
            (&outcome, request.is_partial, &mut history)
        {
            self.histories.update(history, History::mark_ready).await?;
        }
        let results = match (&outcome, request.needs_results) {
            (AttemptEnd::Complete, true) => MemberReader::new(&self.context).results(&set).await?,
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
                let retry_at = has_unserved_kind.then(|| clock.now().after(KIND_RETRY_DELAY));
                SetOutcome::Waiting {
                    wake_at: wake_at.into_iter().chain(retry_at).min(),
                }
            }
            AttemptEnd::Failed(fault) if needs_retry => failed(fault, Reaction::Restart),
            AttemptEnd::Failed(fault) => failed(fault, Reaction::Fail),
        })
    }
}

/// Returns the name with which users confirm the change that a set makes. The name is stable as long as the handler returns the same set.
/// The content of a `create-only` entry does not count, because it may be random.
fn change_of(desired: &CompiledSet, owner: &Value) -> String {
    let name = |digest: String| String::from_iter(digest.chars().take(CHANGE_NAME_DIGITS));
    let whole = name(digest_of([desired.digest.as_bytes()]));
    let is_created_once = |entry: &DesiredEntry| entry.on_existing == OnExisting::CreateOnly;
    if marks::confirms(owner, &whole)
        || !desired.members().any(|(entry, ..)| is_created_once(entry))
    {
        return whole;
    }
    let entries = desired.members().zip(&desired.entries);
    let parts =
        Vec::from_iter(
            entries.map(|((entry, key, _), compiled)| match is_created_once(entry) {
                true => key.to_string(),
                false => compiled.digest.clone(),
            }),
        );
    name(digest_of(parts.iter().map(String::as_bytes)))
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
