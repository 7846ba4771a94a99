//! Plans and executes the actions of a set until it has to wait.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. The *inventory* is the stored list of a set's members.

use std::collections::BTreeSet;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::backoff::mix;
use configurator_core::desired::check::CheckedSet;
use configurator_core::desired::marks;
use configurator_core::desired::replacement::Purpose;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::graph::deletion::{DeletionInput, TerminationPolicy, delete};
use configurator_core::graph::entry::OnImmutable;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Rejection, RejectionKind};
use configurator_core::graph::plan::{Action, PlanInput, Pruning};
use configurator_core::plan::Failure;
use configurator_core::retry::{self, Decision};
use configurator_core::time::Timestamp;
use serde_json::Value;

use super::actions::{ActionOutcome, PreparedAction, PreparedStep, object_in};
use super::kinds::KindName;
use super::live::{CompiledSet, LiveSet};
use super::outcome::{AttemptEnd, PlannedState, counts, outcome_and_status};
use super::reconcile::{SetRun, generation_of, invalid};
use super::refusals::Refusal;
use super::registry::Inbox;
use super::snapshot::ReadSource;
use super::status;
use super::watched_kinds::WatchedKind;
use super::window::{StartPermits, Window};
use crate::clock::sleep_until;
use crate::resource::object_set::ObjectSetStatus;
use crate::telemetry::cause::canary::is_conclusive;
use crate::telemetry::metrics::MemberCounts;

/// The interval at which a long attempt publishes the status of its set.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The number of random bytes in a nonce.
const NONCE_SIZE: usize = 12;

/// The next actions for a set.
pub(super) struct PlannedActions<'a> {
    pub(super) actions: Vec<Action>,
    wake_at: Option<Timestamp>,
    pub(super) state: PlannedState<'a>,
}

/// The goal of an attempt.
#[derive(Clone, Copy)]
pub(super) enum Goal<'a> {
    /// Each entry has its member, and no other member is left. The string names the change that the set makes.
    Desired(TerminationPolicy, Pruning, &'a CheckedSet, &'a str),
    /// No member remains. The string, if set, is the reason why the host may not delete any member yet.
    Empty(TerminationPolicy, Option<&'a str>),
}

/// The reason why a set is on *hold*, which means that the host only reads it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HoldReason {
    /// An annotation on the owner suspends the set.
    Suspended,
}

impl HoldReason {
    /// Returns the hold that the owner's annotation requests, if any.
    pub(super) fn of(owner: &Value) -> Option<Self> {
        marks::is_true(owner, marks::SUSPEND).then_some(Self::Suspended)
    }
}

impl SetRun<'_> {
    /// Executes actions until no more progress is possible for now. For a set that is on hold, only reads the members.
    pub(super) async fn execute_actions(
        self,
        set: &mut LiveSet,
        inbox: &Inbox,
        goal: Goal<'_>,
        hold: Option<HoldReason>,
    ) -> Result<AttemptEnd, Fault> {
        set.has_faulty_entry = false;
        self.prepare_containers(set, goal);
        if let Some(journal) = self.journal {
            return Box::pin(self.preview_actions(set, goal, hold, journal)).await;
        }
        if let (Some(cache), Goal::Desired(..)) = (&self.sets.cache, goal) {
            Box::pin(self.observe_cached(set, cache)).await?;
        }
        let actions = match goal {
            Goal::Desired(..) => self.watching_actions(),
            Goal::Empty(..) => self.actions(),
        };
        let parallel = self.run.configurator().concurrency;
        let starts = StartPermits::new(parallel);
        let mut window = Window::new(&starts, parallel);
        let (mut is_dirty, mut must_save) = (false, false);
        let mut published = self.clock.now();
        loop {
            inbox.apply_events(set, self.clock.now());
            let mut planned = self.plan(set, goal, window.capacity());
            if hold.is_some() {
                planned
                    .actions
                    .retain(|action| matches!(action, Action::Observe(_)));
                planned.wake_at = None;
            }
            let (records, to_perform): (Vec<Action>, Vec<Action>) = planned
                .actions
                .into_iter()
                .partition(Action::is_inventory_write);
            let has_records = !records.is_empty();
            must_save |= record_all(set, records)?;
            is_dirty |= has_records;
            if has_records {
                continue;
            }
            window.extend(to_perform.iter().filter_map(|action| {
                let prepared = PreparedAction::new(action, set, goal)?;
                if let PreparedStep::Delete {
                    purpose: Purpose::Replacement,
                    ..
                } = prepared.step
                {
                    let count = set.seen.get(&prepared.key).and_then(|seen| seen.replicas);
                    set.edit_receipt(&prepared.key, |receipt| receipt.replicas = count);
                    must_save |= set.stored.receipts.is_unsaved;
                }
                set.members.get_mut(&prepared.key).observation.is_busy = true;
                Some(actions.perform(prepared, starts.wait()))
            }));
            // A member must be in the inventory before the host creates it, and its receipt before the host replaces it. The host
            // writes all other inventory changes at the end of the attempt.
            if std::mem::take(&mut must_save) {
                // A Job can complete and expire before the attempt ends.
                if set
                    .members
                    .inventory()
                    .any(|(key, _)| super::jobs::is_job(key))
                {
                    self.watch(set).await?;
                }
                window.prepare_during(self.save(set)).await?;
                is_dirty = false;
            }
            window.fill();
            if window.is_empty() {
                self.watch(set).await?;
                if let Goal::Desired(..) = goal
                    && self.end_futile_waits(set).await?
                {
                    continue;
                }
                let (mut end, mut status) = outcome_and_status(&planned.state, &set.members);
                if let (AttemptEnd::Waiting(wake_at), Goal::Desired(..)) = (&mut end, goal) {
                    *wake_at = self.next_end_of_wait(set).into_iter().chain(*wake_at).min();
                }
                if hold.is_some() {
                    status::mark_suspended(&mut status);
                }
                if let PlannedState::Desired(plan, ..) = &planned.state {
                    set.record_expectations(plan, self.redactor);
                }
                if hold.is_some() && !matches!(end, AttemptEnd::Complete) {
                    end = AttemptEnd::Waiting(None);
                }
                self.complete(set, &mut status);
                if is_dirty || set.stored.completions.is_unsaved || set.stored.receipts.is_unsaved {
                    self.save_with(set, Some(&status)).await?;
                }
                self.publish(set, status, counts(&planned.state)).await?;
                return Ok(end);
            }
            let now = self.clock.now();
            if hold.is_none() && now >= published.after(PROGRESS_INTERVAL) {
                published = now;
                self.publish_progress(set, &planned.state).await;
            }
            loop {
                tokio::select! {
                    (outcomes, is_plan_due) = window.next() => {
                        if self.yields && window.has_just_started() {
                            // Let the new requests reach the server first.
                            tokio::task::yield_now().await;
                        }
                        for outcome in outcomes {
                            let (key, action_outcome) = outcome?;
                            self.on_action_outcome(set, &key, action_outcome);
                        }
                        if is_plan_due {
                            break;
                        }
                    }
                    () = inbox.notified() => {
                        // Most events only confirm this run's own writes, and need no new plan.
                        if inbox.apply_new_events(set, self.clock.now()) {
                            break;
                        }
                    }
                    () = sleep_until(self.clock.clone(), planned.wake_at) => break,
                }
            }
        }
    }

    /// Publishes the progress of an attempt. The attempt continues if the write fails.
    async fn publish_progress(self, set: &mut LiveSet, state: &PlannedState<'_>) {
        let (_, mut status) = outcome_and_status(state, &set.members);
        self.complete(set, &mut status);
        if let Err(fault) = self.publish(set, status, counts(state)).await {
            tracing::debug!(object_set = %set.stored.object_set, fault = %self.redactor.display(fault), "the progress of the set could not be published");
        }
    }

    pub(super) fn plan<'g>(
        self,
        set: &mut LiveSet,
        goal: Goal<'g>,
        parallel: usize,
    ) -> PlannedActions<'g> {
        let now = self.clock.now();
        match goal {
            Goal::Desired(policy, pruning, checked, change) => {
                let input = PlanInput {
                    graph: &checked.graph,
                    version: set.stored.version,
                    policy,
                    parallel,
                    pruning,
                    now,
                };
                let mut plan = set.plan(&input);
                PlannedActions {
                    actions: std::mem::take(&mut plan.actions),
                    wake_at: plan.wake_at,
                    state: PlannedState::Desired(plan, checked, change),
                }
            }
            Goal::Empty(policy, blocked_reason) => {
                let mut deletion = delete(&DeletionInput {
                    members: &set.members,
                    policy,
                    is_prepared: blocked_reason.is_none(),
                    parallel,
                    now,
                });
                PlannedActions {
                    actions: std::mem::take(&mut deletion.actions),
                    wake_at: deletion.wake_at,
                    state: PlannedState::Deletion(deletion, blocked_reason),
                }
            }
        }
    }

    pub(super) fn on_action_outcome(
        self,
        set: &mut LiveSet,
        key: &MemberKey,
        outcome: ActionOutcome,
    ) {
        let now = self.clock.now();
        let rejection = match outcome {
            ActionOutcome::Observed(object, source) => {
                set.observe(key, object.as_deref(), source, now);
                None
            }
            ActionOutcome::Created(response) => {
                match object_in(&response) {
                    Some(object) => drop(set.observe(key, Some(&object), ReadSource::Write, now)),
                    None => set.invalidate(key),
                }
                None
            }
            ActionOutcome::Repaired(object, message) => {
                set.observe(key, Some(&object), ReadSource::Write, now);
                let starts_contention = set.record_correction(key, now);
                self.report_repair(set, key, message.as_deref(), starts_contention);
                None
            }
            ActionOutcome::Unrepaired(object, fields) => {
                set.observe(key, Some(&object), ReadSource::Write, now);
                self.report_unrepaired(key, &fields);
                None
            }
            ActionOutcome::NoKind => {
                set.mark_kind_unserved(key);
                None
            }
            ActionOutcome::NoVersion => {
                set.mark_kind_unserved(key);
                set.invalidate(key);
                None
            }
            ActionOutcome::Kept(reason) => return self.keep_container(set, key, reason),
            ActionOutcome::Held(hold) => return self.hold_container(set, key, hold),
            ActionOutcome::Replaceable(fault, template) => {
                set.edit_receipt(key, |receipt| receipt.template = template);
                Some(fault)
            }
            ActionOutcome::Rejected(fault) => Some(fault),
        };
        let is_rejected = rejection.is_some();
        // The member may need a watch of another version.
        set.is_watched &= rejection
            .as_ref()
            .is_none_or(|fault| fault.status != Some(404));
        let rejection = rejection.map(|fault| self.rejection(set, key, fault, now));
        if !is_rejected {
            set.attempts.remove(key);
            set.causes.remove(key);
        }
        set.end_action(key, rejection);
    }

    /// Decides whether to retry an action that the server rejected.
    fn rejection(
        self,
        set: &mut LiveSet,
        key: &MemberKey,
        fault: Fault,
        now: Timestamp,
    ) -> Rejection {
        set.causes
            .insert(key.clone(), crate::telemetry::cause::of_fault(&fault));
        let attempts = set.attempts.entry(key.clone()).or_default();
        let refusal = Refusal::of(&fault);
        let is_member = set
            .members
            .get(key)
            .and_then(|known| known.member.as_ref())
            .is_some_and(|member| member.uid.is_some());
        // Waiting does not resolve a conflict with another field manager.
        let is_conflict = fault.kind == FaultKind::ResourceConflict;
        let mut failure = Failure::of_request(key.to_string(), fault);
        if is_conflict {
            failure.reaction = Reaction::Fail;
        }
        let jitter = mix(u64::from(attempts.failures) ^ now.as_millis().unsigned_abs());
        let policy = &self.run.configurator().retry;
        let verdict = retry::decide(failure, *attempts, policy, jitter);
        *attempts = verdict.attempts;
        // The host recreates a member only after the promotion.
        let awaits_recreation = refusal == Refusal::Immutable
            && set
                .desired
                .as_ref()
                .and_then(|desired| desired.entry_of(key))
                .is_some_and(|(entry, _)| entry.on_immutable == OnImmutable::Recreate);
        set.has_faulty_entry |= !awaits_recreation && is_conclusive(&verdict.failure);
        if awaits_recreation && self.is_canary {
            // A retrying member would delay the promotion that it waits for.
            set.attempts.remove(key);
        }
        let module = self
            .run
            .module()
            .get::<configurator_guest::module::Module>();
        let is_chart = module.is_some_and(|module| module.chart().is_some());
        Rejection {
            kind: match verdict.decision {
                _ if refusal == Refusal::Immutable => RejectionKind::Immutable,
                Decision::Resend { after }
                | Decision::Restart { after }
                | Decision::Park { after } => RejectionKind::RetryAt(now.after(after)),
                Decision::Fail => RejectionKind::Permanent,
            },
            message: refusal.explain(
                key,
                &self.redactor.redact(&verdict.failure.fault.message),
                is_member,
                is_chart,
            ),
        }
    }

    /// Adds the owner, the revisions and the conditions to a status, and reports a new request for a confirmation.
    fn complete(self, set: &LiveSet, status: &mut ObjectSetStatus) {
        self.report_unconfirmed(set, status);
        let is_rejected = |key| {
            set.members
                .get(key)
                .is_some_and(|known| known.observation.rejection.is_some())
        };
        let causes = set.causes.iter().filter(|(key, _)| is_rejected(*key));
        status::add_causes(
            status,
            &causes
                .map(|(key, cause)| (key.to_string(), cause.clone()))
                .collect(),
        );
        let generation = self.run.members().first().and_then(generation_of);
        status::complete(
            status,
            &set.stored.owner,
            generation.unwrap_or_default(),
            set.revisions,
            set.stored.status(),
            self.clock.now(),
        );
    }

    pub(super) async fn publish(
        self,
        set: &mut LiveSet,
        status: ObjectSetStatus,
        members: MemberCounts,
    ) -> Result<(), Fault> {
        self.wait_for_permit().await;
        let counts = status::counts(&status, members);
        self.sets.count(&set.stored.owner.uid, counts);
        let status = self.redactor.pass(status);
        self.sets.inventories.publish(&mut set.stored, status).await
    }

    /// Watches the kinds of all members, unless the host already watches them. First looks up the kinds that the API did not serve before,
    /// because the set may have defined them since.
    pub(super) async fn watch(self, set: &mut LiveSet) -> Result<(), Fault> {
        if set.is_watched {
            return Ok(());
        }
        let unserved = set.desired.iter_mut().flat_map(CompiledSet::unserved);
        for (entry, desired) in unserved {
            if let Some(name) = KindName::of(entry) {
                desired.kind = self.sets.kinds.find(&name).await?;
            }
        }
        let desired = set.desired.as_ref();
        let members = desired.into_iter().flat_map(CompiledSet::members);
        let mut members = Vec::from_iter(members.filter_map(|(_, key, kind)| Some((kind?, key))));
        members.dedup_by_key(|(kind, key)| (*kind, key.namespace()));
        let mut watched: BTreeSet<WatchedKind> = members
            .into_iter()
            .filter_map(|(kind, key)| WatchedKind::of(kind, key))
            .collect();
        for (key, _) in set.members.inventory() {
            let entry = desired.and_then(|desired| desired.entry_of(key));
            if entry.is_none_or(|(_, entry)| entry.kind.is_none())
                && let Some(kind) = self.sets.kinds.preferred(key).await?
            {
                watched.extend(WatchedKind::of(&kind, key));
            }
        }
        self.sets.watch(set, watched);
        let mut desired = set.desired.iter_mut().flat_map(CompiledSet::unserved);
        set.is_watched = desired.next().is_none();
        Ok(())
    }
}

/// Changes the inventory in memory, and returns whether it has gained a member.
fn record_all(set: &mut LiveSet, records: Vec<Action>) -> Result<bool, Fault> {
    set.is_watched &= records.is_empty();
    // One system call provides all nonces.
    let mut nonces = vec![[0; NONCE_SIZE]; records.len()];
    if records
        .iter()
        .any(|record| matches!(record, Action::Record(..)))
    {
        getrandom::fill(nonces.as_flattened_mut())
            .map_err(|error| invalid(format!("cannot generate nonces: {error}")))?;
    }
    let mut has_gained = false;
    for (record, nonce) in records.into_iter().zip(nonces) {
        set.members.record(record, || {
            has_gained = true;
            URL_SAFE_NO_PAD.encode(nonce)
        });
    }
    Ok(has_gained)
}
