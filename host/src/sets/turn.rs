//! Plans and executes the actions of a set until it has to wait.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member. The *inventory* is the stored list of a set's members.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::desired::replacement::Purpose;
use configurator_core::fault::Fault;
use configurator_core::graph::data::Holding;
use configurator_core::graph::plan::{Action, SetState};
use configurator_core::run::Run;
use configurator_resource::object_set::ObjectSetStatus;
use configurator_tasks::clock::{SharedClock, sleep_until};

use super::actions::{MemberActions, PreparedAction, PreparedStep};
use super::containers::prepare_containers;
use super::context::SetContext;
use super::drains::{CustomPods, Drains, has_removal};
use super::events::SetEvents;
use super::live::LiveSet;
use super::member_cache::CachedMembers;
use super::outcome::{AttemptEnd, PlannedState, counts, outcome_and_status};
use super::owner::generation_of;
use super::planning::{Goal, HoldReason, plan_actions};
use super::preview::PreviewAttempt;
use super::recorder::OutcomeRecorder;
use super::records::record_all;
use super::registry::{Inbox, Sets};
use super::status;
use super::storage::SetStorage;
use super::subscription::watch_members;
use super::waits::Waits;
use super::window::{StartPermits, Window};
use crate::effects::dry_run::Journal;
use crate::telemetry::redaction::Redactor;

/// The interval at which a long attempt publishes the status of its set.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// One attempt to bring a set to its goal.
pub(super) struct Attempt<'a> {
    run: &'a Run,
    sets: &'a Sets,
    clock: &'a SharedClock,
    redactor: &'a Arc<Redactor>,
    client: &'a kube::Client,
    yields: bool,
    journal: Option<&'a Journal>,
    storage: SetStorage<'a>,
    events: SetEvents<'a>,
    actions: MemberActions<'a>,
    waits: Waits<'a>,
    drains: Drains<'a>,
    recorder: OutcomeRecorder<'a>,
    cached: CachedMembers<'a>,
}

impl<'a> Attempt<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            clock: context.clock,
            redactor: context.redactor,
            client: context.client,
            yields: context.yields,
            journal: context.journal,
            storage: SetStorage::new(context),
            events: SetEvents::new(context),
            actions: MemberActions::new(context),
            waits: Waits::new(context),
            drains: Drains::new(context),
            recorder: OutcomeRecorder::new(context),
            cached: CachedMembers::new(context),
        }
    }

    /// Executes actions until no more progress is possible for now. For a set that is on hold, only reads the members.
    pub(super) async fn execute(
        &self,
        set: &mut LiveSet,
        inbox: &Inbox,
        goal: Goal<'_>,
        hold: Option<HoldReason>,
    ) -> Result<AttemptEnd, Fault> {
        set.has_faulty_entry = false;
        prepare_containers(self.run, set, goal);
        set.note_leaving_keys(goal);
        if let Some(journal) = self.journal {
            let preview = PreviewAttempt::new(journal, &self.actions, &self.recorder);
            return Box::pin(preview.execute(set, goal, hold)).await;
        }
        if let (Some(cache), Goal::Desired(..)) = (&self.sets.cache, goal) {
            Box::pin(self.cached.observe(set, cache)).await?;
        }
        let actions = match goal {
            Goal::Desired(..) => self.actions.watching(self.sets),
            Goal::Empty(..) => self.actions,
        };
        let parallel = self.run.configurator().concurrency;
        let starts = StartPermits::new(parallel);
        let mut window = Window::new(&starts, parallel);
        let (mut is_dirty, mut must_save) = (false, false);
        // True if no old Pod drained at the last look, and the host has written no member since.
        let mut is_drained = false;
        let mut untied = std::collections::BTreeSet::new();
        let has_secrets =
            (set.members.inventory()).any(|(key, _)| Holding::of(key) == Holding::Secret);
        // The members that this attempt deletes in a set with secrets.
        let mut deleted = std::collections::BTreeSet::new();
        let mut published = self.clock.now();
        loop {
            inbox.apply_events(set, self.clock.now());
            let mut planned = plan_actions(set, goal, window.capacity(), self.clock.now());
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
            for action in &records {
                if let Action::Forget(key) = action
                    && (Holding::of(key) == Holding::Claims || has_secrets && !deleted.remove(key))
                {
                    Box::pin(actions.record_vanished(key)).await?;
                }
            }
            let predictable_at = (self.sets.has_predictable_nonces).then(|| self.clock.now());
            must_save |= record_all(set, records, predictable_at)?;
            is_dirty |= has_records;
            if has_records {
                continue;
            }
            is_drained &= !(to_perform.iter()).any(|action| matches!(action, Action::Apply { .. }));
            if has_removal(set, goal, &to_perform) {
                if !is_drained {
                    is_drained = !Box::pin(self.drains.find(set, goal)).await?;
                    continue;
                }
                if matches!(goal, Goal::Desired(..))
                    && set.note_silence(&to_perform, self.clock.now())
                    || Box::pin(self.drains.find_user(set, &to_perform)).await?
                {
                    continue;
                }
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
                if let PreparedStep::Create(entry) | PreparedStep::Update { entry, .. } =
                    &prepared.step
                {
                    let reads = &self.run.member_reads().got;
                    set.has_outdated_read |=
                        (entry.declared()).is_some_and(|entry| reads.contains_key(&entry.name));
                }
                if has_secrets && matches!(prepared.step, PreparedStep::Delete { .. }) {
                    deleted.insert(prepared.key.clone());
                }
                match prepared.step {
                    PreparedStep::Delete {
                        purpose: Purpose::Removal,
                        ..
                    } if Holding::of(&prepared.key) == Holding::Custom => {
                        set.custom_pods = CustomPods::Unseen;
                    }
                    PreparedStep::Delete {
                        purpose: Purpose::Replacement,
                        ..
                    } => drop(set.replaced.insert(prepared.key.clone())),
                    PreparedStep::Release(_) => {
                        self.events.report_pruned_volume(set, &prepared.key)
                    }
                    _ => {}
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
                    watch_members(self.sets, set).await?;
                }
                window.prepare_during(self.storage.save(set)).await?;
                is_dirty = false;
            }
            if set.stored.awaits_stamp()
                && (to_perform.iter()).any(|action| !matches!(action, Action::Observe(_)))
            {
                window.prepare_during(self.storage.stamp(set)).await?;
            }
            window.fill();
            if window.is_empty() {
                watch_members(self.sets, set).await?;
                if let Goal::Desired(..) = goal
                    && (set.note_stranded() || self.waits.end_futile(set).await?)
                {
                    continue;
                }
                if let Goal::Desired(..) = goal
                    && let mut exposed = set.exposed_members(hold.is_some())
                    && {
                        // Another client may keep adding the reference.
                        exposed.retain(|key| untied.insert(key.clone()));
                        !exposed.is_empty()
                    }
                {
                    Box::pin(actions.remove_owner_references(set, &exposed)).await?;
                    continue;
                }
                match &mut planned.state {
                    PlannedState::Desired(plan, checked, _) if plan.state != SetState::Ready => {
                        Box::pin(self.sets.pod_causes.explain(
                            self.client,
                            set,
                            (plan, &checked.graph),
                            self.clock.now(),
                        ))
                        .await;
                    }
                    _ => self.sets.pod_causes.forget(&set.stored.owner.uid),
                }
                let (mut end, mut status) = outcome_and_status(&planned.state, &set.members);
                if let (AttemptEnd::Waiting(wake_at), Goal::Desired(..)) = (&mut end, goal) {
                    *wake_at = self.waits.next_end(set).into_iter().chain(*wake_at).min();
                }
                if hold.is_some() {
                    status::mark_suspended(&mut status);
                }
                if let PlannedState::Desired(plan, ..) = &planned.state {
                    set.record_expectations(plan, self.redactor);
                    let read = &self.run.member_reads().got;
                    set.record_keys(|entry| read.contains_key(entry));
                }
                if hold.is_some() && !matches!(end, AttemptEnd::Complete) {
                    end = AttemptEnd::Waiting(None);
                }
                self.complete(set, &mut status);
                if is_dirty || set.stored.is_unsaved() {
                    self.storage.save_with(set, Some(&status)).await?;
                }
                self.storage
                    .publish(set, status, counts(&planned.state))
                    .await?;
                if hold.is_none() && !set.due_expiries.is_empty() {
                    Box::pin(actions.start_expiries(set)).await?;
                }
                return Ok(end);
            }
            let now = self.clock.now();
            if hold.is_none() && now >= published.after(PROGRESS_INTERVAL) {
                published = now;
                self.publish_progress(set, &planned.state).await;
            }
            loop {
                tokio::select! {
                    biased;
                    (outcomes, is_plan_due) = window.next() => {
                        if self.yields && window.has_just_started() {
                            // Let the new requests reach the server first.
                            tokio::task::yield_now().await;
                        }
                        for outcome in outcomes {
                            let (key, action_outcome) = outcome?;
                            self.recorder.record(set, &key, action_outcome);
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
    async fn publish_progress(&self, set: &mut LiveSet, state: &PlannedState<'_>) {
        let (_, mut status) = outcome_and_status(state, &set.members);
        self.complete(set, &mut status);
        if let Err(fault) = self.storage.publish(set, status, counts(state)).await {
            tracing::debug!(object_set = %set.stored.object_set, fault = %self.redactor.display(fault), "the progress of the set could not be published");
        }
    }

    /// Adds the owner, the revisions and the conditions to a status, and reports a new request for a confirmation.
    fn complete(&self, set: &LiveSet, status: &mut ObjectSetStatus) {
        let reasons = status.members.iter_mut().map(|member| &mut member.reason);
        for message in reasons.chain([&mut status.waiting_for]) {
            self.run.module().spelling().apply(message);
        }
        if let Some(read) = set
            .answer
            .missed
            .as_ref()
            .filter(|_| !status.waiting_for.is_empty())
        {
            status.waiting_for += &format!("; {}", super::set_run::weakened_by(read));
        }
        self.events.report_unconfirmed(set, status);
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
}
