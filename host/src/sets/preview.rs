//! Reconciles a desired set to completion in a preview. The preview uses the real engine and actions, but assumes that every wait ends.

use std::collections::{HashMap, HashSet};

use configurator_cluster::objects::text;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::entry::OnExisting;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::observation::{Health, Presence, RejectionKind};
use configurator_core::graph::plan::Action;
use configurator_core::graph::standing::Rollout;
use configurator_core::request::PropagationPolicy;

use super::actions::{ActionOutcome, MemberActions, PreparedAction, PreparedStep};
use super::faults::invalid;
use super::jobs::can_complete;
use super::live::LiveSet;
use super::outcome::{AttemptEnd, outcome_and_status};
use super::planning::{Goal, HoldReason, plan_actions};
use super::recorder::OutcomeRecorder;
use super::snapshot::ReadSource;
use super::states::State;
use super::transient::is_transient;
use crate::effects::dry_run::change::ChangeAction;
use crate::effects::dry_run::{Journal, Target};

/// The most actions on one member. A member needs more only if each write meets a newer version than the one that the plan has read.
const MAX_ACTIONS: usize = 12;

/// An attempt that records its actions and waits in a journal.
pub(super) struct PreviewAttempt<'a> {
    journal: &'a Journal,
    actions: &'a MemberActions<'a>,
    recorder: &'a OutcomeRecorder<'a>,
}

impl<'a> PreviewAttempt<'a> {
    pub(super) fn new(
        journal: &'a Journal,
        actions: &'a MemberActions<'a>,
        recorder: &'a OutcomeRecorder<'a>,
    ) -> Self {
        Self {
            journal,
            actions,
            recorder,
        }
    }

    pub(super) async fn execute(
        &self,
        set: &mut LiveSet,
        goal: Goal<'_>,
        hold: Option<HoldReason>,
    ) -> Result<AttemptEnd, Fault> {
        if hold.is_some() {
            self.journal
                .end_early("the set is suspended, so no member changes");
            return Ok(AttemptEnd::Waiting(None));
        }
        let (mut written, mut counts) = (HashSet::new(), HashMap::<MemberKey, usize>::new());
        loop {
            let planned = plan_actions(set, goal, usize::MAX, self.actions.clock.now());
            if planned.actions.is_empty() && !end_waits(set, &written, self.journal) {
                let (outcome, status) = outcome_and_status(&planned.state, &set.members);
                if let AttemptEnd::Waiting(_) = outcome {
                    if State::of(&status) == Some(State::Unconfirmed) {
                        return Ok(AttemptEnd::Failed(invalid(status.waiting_for)));
                    }
                    self.journal
                        .end_early(format!("the set stops here: {}", status.waiting_for));
                }
                return Ok(outcome);
            }
            let has_records = planned.actions.iter().any(Action::is_inventory_write);
            for action in planned.actions {
                if action.is_inventory_write() {
                    set.members.record(action, || "planned".to_owned());
                } else if !has_records
                    && let Some(prepared) = PreparedAction::new(&action, set, goal)
                {
                    if let Action::Apply { .. } = action {
                        written.insert(prepared.key.clone());
                    }
                    let count = counts.entry(prepared.key.clone()).or_default();
                    *count += 1;
                    if *count > MAX_ACTIONS {
                        self.journal.on_race();
                        let message = format!("{} keeps changing; plan again", prepared.key);
                        return Err(Fault::new(FaultKind::ResourceConflict, message));
                    }
                    let reason = reason_for(&prepared, set, goal);
                    self.journal
                        .with_reason(reason, self.perform(set, prepared))
                        .await?;
                }
            }
            // Yield, so that the preview's timeout can stop this loop.
            tokio::task::yield_now().await;
        }
    }

    async fn perform(&self, set: &mut LiveSet, prepared: PreparedAction) -> Result<(), Fault> {
        let member = (set.members.get(&prepared.key)).and_then(|known| known.member.as_ref());
        // The Job of an earlier step has done its work, so its deletion loses nothing.
        let ends_task = matches!(prepared.step, PreparedStep::Delete { .. })
            && can_complete(&prepared.key)
            && member.is_some_and(|member| is_transient(&member.facts.entry));
        let (key, outcome) = match prepared.step {
            // A release removes a member from the set without deleting it. Its second write is valid only after the server has stored the
            // first write.
            PreparedStep::Release(_) => {
                if configurator_core::graph::data::Holding::of(&prepared.key).needs_keys() {
                    self.actions.record_left(&prepared.key).await?;
                }
                let target = match prepared.key.group_kind() {
                    (_, "") => Target::Other("stored value"),
                    (group, kind) => Target::Object(group, kind),
                };
                self.journal.record(
                    ChangeAction::Release,
                    (target, prepared.key.to_string()),
                    (Vec::new(), None),
                    None,
                );
                // The owner loses the data, although it stays.
                if set.is_pruned_volume(&prepared.key) {
                    self.journal.count_as_deletion(&prepared.key.to_string());
                }
                (
                    prepared.key,
                    ActionOutcome::Observed(None, ReadSource::Read),
                )
            }
            _ => self.actions.perform(prepared, async {}).await?,
        };
        if ends_task {
            self.journal.excuse_deletion(&key.to_string());
        }
        let written = match &outcome {
            ActionOutcome::Created(response) => Some(&response.to_value()),
            ActionOutcome::Observed(object, ReadSource::Write) => object.as_deref(),
            _ => None,
        };
        if let Some(object) = written
            && text(object, "/kind") == "CustomResourceDefinition"
        {
            self.actions.kinds.assume_served(object);
            set.retry_unserved_kinds();
        }
        self.recorder.record(set, &key, outcome);
        // A preview reports the first refusal instead of retrying.
        if set.members.hold(&key).is_none()
            && let Some(rejection) = &mut set.members.get_mut(&key).observation.rejection
            && let RejectionKind::RetryAt(_) = rejection.kind
        {
            rejection.kind = RejectionKind::Permanent;
        }
        Ok(())
    }
}

fn reason_for(prepared: &PreparedAction, set: &LiveSet, goal: Goal<'_>) -> String {
    let entry = set
        .desired
        .as_ref()
        .and_then(|desired| desired.entry_of(&prepared.key));
    match (goal, entry.map(|(entry, _)| &entry.name), &prepared.step) {
        (Goal::Empty(policy, _), ..) => format!("the set ends with the policy {policy:?}"),
        (_, None, _) => "the set no longer has its entry".to_owned(),
        (_, Some(name), PreparedStep::Delete { .. }) if is_transient(name) => {
            format!("entry {name:?} replaces it")
        }
        (_, Some(name), PreparedStep::Delete { purpose, .. })
            if purpose.propagation(&prepared.key) == PropagationPolicy::Orphan =>
        {
            format!("entry {name:?} changes an immutable field; the Pods and claims stay")
        }
        (_, Some(name), PreparedStep::Delete { .. }) => {
            format!("entry {name:?} changes an immutable field")
        }
        (_, Some(name), PreparedStep::Update { is_drift: true, .. }) => {
            format!("entry {name:?} has drifted")
        }
        (_, Some(name), _) => format!("entry {name:?}"),
    }
}

/// Records the waits of the set, and pretends that they have ended. Returns whether there were any.
fn end_waits(set: &mut LiveSet, written: &HashSet<MemberKey>, journal: &Journal) -> bool {
    let keys: Vec<MemberKey> = set.members.iter().map(|(key, _)| key.clone()).collect();
    let mut has_waited = false;
    for key in keys {
        // The prunes follow once the old Pods have gone.
        has_waited |= set.members.change_standing(&key, |standing| {
            standing
                .rollout
                .take_if(|rollout| *rollout == Rollout::Open);
        });
        let on_existing = set
            .desired
            .as_ref()
            .and_then(|desired| desired.entry_of(&key))
            .map(|(entry, _)| entry.on_existing);
        let found = &mut set.members.get_mut(&key).observation.found;
        let Presence::Present(present) = found else {
            continue;
        };
        let is_leaving = present.is_terminating && on_existing.is_none();
        let reason = match &present.health {
            _ if is_leaving => "it is being deleted",
            _ if present.differs && on_existing != Some(OnExisting::CreateOnly) => continue,
            Health::Waiting(_) | Health::Failed(_) if written.contains(&key) => {
                "it must become ready"
            }
            Health::Waiting(reason) => reason,
            Health::Ready | Health::Failed(_) => continue,
        };
        journal.wait(key.to_string(), reason.to_owned());
        match is_leaving {
            true => *found = Presence::Absent,
            false => present.health = Health::Ready,
        }
        has_waited = true;
    }
    has_waited
}
