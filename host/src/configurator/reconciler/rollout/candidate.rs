//! A version on its way to the objects, and its status.

use std::sync::Arc;

use configurator_core::canary::{Cohort, Fraction};
use configurator_core::rollout::stage::Stage;
use configurator_core::time::Timestamp;
use configurator_resource::{EffectSpec, HostStatus, RolloutSpec, RolloutStatus, StageStatus};

use super::Rollouts;
use super::plans::Basis;
use crate::configurator::reconciler::choose::Choice;
use crate::rollout::canary::Canary;
use crate::rollout::version::{Identity, Version};

pub(in crate::configurator::reconciler) struct Candidate {
    pub(in crate::configurator::reconciler) identity: Identity,
    pub(super) version: Version,
    pub(super) basis: Arc<Basis>,
    /// The status that this host writes while it leads. It may be one stage ahead.
    pub(super) proposed: RolloutStatus,
    /// The stage that this host has entered.
    pub(super) stage: Stage,
    /// The start of that stage, as the API has stored it.
    since: Option<Timestamp>,
    /// What the worker runs in a step.
    pub(super) canary: Option<(Cohort, Canary)>,
}

pub(super) fn is_same_rollout(one: &RolloutStatus, other: &RolloutStatus) -> bool {
    (&one.revision, &one.from, one.attempt) == (&other.revision, &other.from, other.attempt)
}

fn stage_of(status: &RolloutStatus) -> Stage {
    match status.stage {
        StageStatus::Rehearsing | StageStatus::Held => Stage::Pending,
        StageStatus::Canary | StageStatus::Halted => Stage::Step(status.step.unwrap_or(1).into()),
        StageStatus::Promoted => Stage::Promoted,
    }
}

impl Candidate {
    pub(super) fn new(
        choice: Choice,
        basis: Arc<Basis>,
        rollouts: &Rollouts,
        now: Timestamp,
    ) -> Self {
        let mut candidate = Self {
            proposed: (rollouts.stored_for(&choice.rollout))
                .map_or(choice.rollout, |stored| *stored),
            identity: choice.identity,
            version: choice.loaded,
            basis,
            stage: Stage::Pending,
            since: None,
            canary: None,
        };
        // Every host knows the first step of a rollout without a rehearsal.
        if candidate.spec().rehearse.is_none() && candidate.is_proposed(Stage::Pending) {
            candidate.propose_next(now);
            candidate.stage = Stage::Step(1);
        }
        candidate
    }

    /// Keeps the progress of an earlier load, if that was of the same rollout.
    pub(super) fn continue_from(&mut self, earlier: Self, has_same_worker: bool) {
        if is_same_rollout(&self.proposed, &earlier.proposed) {
            self.stage = self.stage.max(earlier.stage);
            self.since = earlier.since;
            self.canary = earlier.canary.filter(|_| has_same_worker);
            if stage_of(&earlier.proposed) >= stage_of(&self.proposed) {
                self.proposed = earlier.proposed;
            }
        }
    }

    pub(super) fn spec(&self) -> &RolloutSpec {
        &self.basis.declared.spec.module.rollout
    }

    /// Returns `status.rollout`.
    pub(super) fn status(&self) -> Option<Box<RolloutStatus>> {
        (self.spec().is_staged() || !self.proposed.added.is_empty())
            .then(|| Box::new(self.proposed.clone()))
    }

    /// Enters the stored stage, unless this host is further.
    pub(super) fn follow(&mut self, stored: Option<Box<RolloutStatus>>, is_leader: bool) {
        if let Some(stored) = stored {
            let mut added = std::mem::take(&mut self.proposed.added);
            added.extend(stored.added.iter().cloned());
            added.sort_unstable();
            added.dedup();
            let stage = stage_of(&stored);
            if stage >= self.stage && self.spec().is_staged() {
                self.since = stored.since.as_ref().and_then(|since| since.parse().ok());
            }
            if stage > stage_of(&self.proposed) || !is_leader && stage >= self.stage {
                self.proposed = *stored;
            }
            (self.stage, self.proposed.added) = (self.stage.max(stage), added);
        }
        // An edit may have removed the canary in the middle of a step.
        if self.spec().steps().is_empty() && matches!(self.stage, Stage::Step(_)) && is_leader {
            self.propose(Stage::Promoted);
        }
    }

    /// Returns whether another host has promoted a canary that has no stored stages.
    pub(super) fn is_promoted_among(&self, others: &[HostStatus]) -> bool {
        !self.spec().is_staged()
            && others
                .iter()
                .any(|other| other.module_digest.as_ref() == Some(&self.identity.digest))
    }

    pub(super) fn is_proposed(&self, stage: Stage) -> bool {
        stage_of(&self.proposed) == stage
    }

    pub(super) fn propose(&mut self, stage: Stage) {
        let (name, steps) = (self.identity.name(), self.spec().steps().len());
        let (stage, step, message) = match stage {
            Stage::Pending => (
                StageStatus::Rehearsing,
                None,
                format!("the hosts rehearse {name}, and the stable revision keeps running"),
            ),
            Stage::Step(number) => (
                StageStatus::Canary,
                u8::try_from(number).ok(),
                format!("{name} is in step {} of {steps}", number.min(steps)),
            ),
            Stage::Promoted => (
                StageStatus::Promoted,
                None,
                format!("{name} handles all objects"),
            ),
        };
        (
            self.proposed.stage,
            self.proposed.step,
            self.proposed.message,
        ) = (stage, step, message);
    }

    /// Proposes the stage after the one that this host has entered.
    pub(super) fn propose_next(&mut self, now: Timestamp) {
        self.propose(self.stage.next(self.spec().steps().len()));
        self.proposed.since = self.proposed.step.map(|_| now.to_string());
    }

    /// Returns the objects of the step that this host has entered.
    pub(super) fn cohort(&self) -> Option<Cohort> {
        let (Stage::Step(number), steps) = (self.stage, self.spec().steps()) else {
            return None;
        };
        let percent = *steps.get(number.saturating_sub(1)).or(steps.last())?;
        let witnesses = self
            .proposed
            .rehearsal
            .iter()
            .flat_map(|rehearsal| rehearsal.witnesses.iter().take(number));
        let added: Arc<[String]> = witnesses.chain(&self.proposed.added).cloned().collect();
        let attempt = self.identity.attempt.unwrap_or(0);
        Some(Cohort {
            fraction: Fraction::new(percent),
            name: format!(
                "{}/{attempt}/{percent}+{}",
                self.identity.name(),
                added.len()
            )
            .into(),
            added,
            since: self.since,
        })
    }

    /// Returns a changed object that the status has not named for a step yet.
    pub(super) fn reserve(&self, cohort: &Cohort) -> Option<&str> {
        let mut witnesses = self.proposed.rehearsal.as_ref()?.witnesses.iter();
        witnesses
            .find(|uid| !cohort.added.contains(uid))
            .map(String::as_str)
    }

    /// An approval of deletions also covers a rehearsal that has found none.
    fn is_approved(&self) -> bool {
        (self.spec().approved.as_ref())
            .is_some_and(|approved| approved.starts_with(&self.proposed.approval()))
    }

    /// Returns whether the rehearsal was of another generation. That includes an approval, because the objects may have changed since.
    pub(super) fn is_rehearsal_outdated(&self) -> bool {
        let rehearsed = self
            .proposed
            .rehearsal
            .as_ref()
            .map(|rehearsal| rehearsal.generation);
        rehearsed.is_none() || rehearsed != self.basis.declared.metadata.generation
    }

    /// Starts the rehearsal again, unless the rollout is past it.
    pub(super) fn forget_rehearsal(&mut self) {
        if self.is_proposed(Stage::Pending) {
            self.proposed.rehearsal = None;
            self.propose(Stage::Pending);
        }
    }

    /// Proposes what follows from a finished rehearsal.
    pub(super) fn hold_or_proceed(&mut self, now: Timestamp) {
        let (Some(rehearsal), Some(spec)) = (&self.proposed.rehearsal, &self.spec().rehearse)
        else {
            return;
        };
        let holds = |effect: EffectSpec| {
            spec.hold_on.contains(&effect)
                || effect == EffectSpec::Restart && spec.hold_on.contains(&EffectSpec::Update)
        };
        if self.is_approved() || !rehearsal.effects.iter().any(|group| holds(group.effect)) {
            return self.propose_next(now);
        }
        let (name, key) = (self.identity.name(), self.basis.declared.key());
        self.proposed.message = format!(
            "{name} waits for approval: {}. To roll it out, run `configurator rollout approve {key} {name}`, or set spec.module.rollout.approved to {}",
            rehearsal.summary(),
            self.proposed.approval()
        );
        self.proposed.stage = StageStatus::Held;
    }
}
