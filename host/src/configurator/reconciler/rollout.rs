//! Leads a new version through the stages of its rollout.
//!
//! The host that writes the status *leads*: it rehearses, and proposes the next stage in `status.rollout`. Every host, the leader too, enters
//! a stage only once the API has stored it, so that no restart or hand-over takes an object back to the stable version. A canary without
//! steps or a rehearsal needs no such status. Its end reaches the other hosts through the leader's entry in `status.hosts`, as does every
//! rollback.

mod canary;
mod candidate;
mod plans;

use std::sync::Arc;
use std::time::Duration;

use configurator_core::rollout::choice::Start;
use configurator_core::rollout::stage::Stage;
use configurator_core::time::Timestamp;
use configurator_resource::{self as resource, RolledBackStatus, RolloutStatus, StageStatus};
use serde_json::{Map, Value};
use tokio::sync::watch;

use self::candidate::Candidate;
pub(super) use self::plans::Planned;
use self::plans::{Basis, Plans};
use super::Reconciler;
use super::choose::Choice;
use super::load::LoadedConfigurator;
use crate::rollout::canary::Canary;
use crate::rollout::last_good::parameters::OwnParameters;
use crate::rollout::version::{Identity, Version};
use crate::telemetry::observer::Notice;

/// The time between two decisions about a rollout.
const DECISION_INTERVAL: Duration = Duration::from_secs(1);

/// `status.rollout`, as the API has it.
pub(crate) type StoredRollout = watch::Receiver<Option<Box<RolloutStatus>>>;

pub(super) struct Rollouts {
    /// The version that is on its way to the objects.
    pub(super) candidate: Option<Box<Candidate>>,
    pub(super) own: OwnParameters,
    /// The values from `spec.parametersFrom` with which the worker has started.
    pub(super) sourced: Map<String, Value>,
    stored: StoredRollout,
    plans: Plans,
    decide_at: Option<Timestamp>,
    /// The last canary that was promoted, and the version that it replaced. Another host may still roll the canary back.
    promoted: Option<Box<(Identity, Version, Arc<resource::Configurator>)>>,
}

impl Rollouts {
    pub(super) fn new(stored: StoredRollout) -> Self {
        Self {
            candidate: None,
            own: OwnParameters::default(),
            sourced: Map::new(),
            stored,
            plans: Plans::default(),
            decide_at: None,
            promoted: None,
        }
    }

    pub(super) const fn next_deadline(&self) -> Option<Timestamp> {
        self.decide_at
    }

    pub(super) async fn next(&mut self) -> Planned {
        self.plans.next().await
    }

    pub(super) fn canary(&self) -> Option<&Canary> {
        Some(&self.candidate.as_ref()?.canary.as_ref()?.1)
    }

    /// Returns the stored status, if it is about the same rollout as `own`.
    pub(super) fn stored_for(&self, own: &RolloutStatus) -> Option<Box<RolloutStatus>> {
        self.stored
            .borrow()
            .clone()
            .filter(|stored| candidate::is_same_rollout(stored, own))
    }
}

impl Reconciler {
    /// Runs what [`choose`](Self::choose) has chosen.
    pub(super) async fn roll_out(
        &mut self,
        declared: &Arc<resource::Configurator>,
        loaded: LoadedConfigurator,
        choice: Choice,
    ) {
        let (is_same, generation) = (
            self.is_same_except_version(declared, &loaded),
            loaded.configurator.generation,
        );
        self.rollouts.promoted = None;
        let Some(stable) = choice.stable.clone() else {
            self.end_rollout(None);
            return match is_same {
                true => self.swap(declared, generation, choice.loaded),
                false => self.replace(declared, loaded, choice.loaded).await,
            };
        };
        if choice.start == Start::Rejected {
            self.end_rollout(choice.rejection.clone());
        }
        let (basis, had_worker) = (Basis::new(declared, &loaded), self.worker.is_some());
        let earlier = self.rollouts.candidate.take();
        match is_same {
            true => self.note_stable(declared, generation, &stable),
            false => self.replace(declared, loaded, stable.clone()).await,
        }
        if choice.start == Start::Rejected {
            return;
        }
        let mut candidate = Box::new(Candidate::new(
            choice,
            basis,
            &self.rollouts,
            self.host.clock.now(),
        ));
        if let Some(earlier) = earlier {
            candidate.continue_from(*earlier, is_same);
        }
        // The rehearsal says nothing about another spec or other parameters.
        if had_worker && !is_same || candidate.is_rehearsal_outdated() {
            candidate.forget_rehearsal();
        }
        if candidate.canary.is_none() {
            self.clear_canary();
        }
        (self.rollouts.plans, self.observed.rolled_back) = (Plans::default(), None);
        self.rollouts.candidate = Some(candidate);
        self.advance_rollout();
        // The objects of an earlier canary return to the stable version.
        if self.rollouts.candidate.is_some() && self.rollouts.canary().is_none() {
            self.swap(declared, generation, stable);
        }
    }

    /// Follows the stored stage and the other hosts. The leader also does the work of the stage.
    pub(super) fn advance_rollout(&mut self) {
        self.rollouts.decide_at = None;
        let (others, is_leader) = (
            self.status_reporter.other_hosts(),
            self.status_reporter.is_status_writer(),
        );
        let (Some(candidate), Some(_)) = (&self.rollouts.candidate, &self.worker) else {
            return;
        };
        let (stored, before) = (
            self.rollouts.stored_for(&candidate.proposed),
            candidate.proposed.clone(),
        );
        if let Some(rolled_back) = canary::rollback_among(&others, &candidate.identity) {
            return self.roll_back(rolled_back);
        }
        let is_promoted = candidate.is_promoted_among(&others);
        let Some(candidate) = &mut self.rollouts.candidate else {
            return;
        };
        candidate.follow(stored, is_leader);
        self.rollouts.decide_at = Some(self.host.clock.now().after(DECISION_INTERVAL));
        match candidate.stage {
            _ if is_promoted => self.promote(),
            Stage::Promoted => self.promote(),
            Stage::Pending => self.rehearse(is_leader),
            Stage::Step(_) => self.run_canary(&others, is_leader),
        }
        if let Some(candidate) = self
            .rollouts
            .candidate
            .as_ref()
            .filter(|candidate| candidate.proposed != before)
        {
            if is_leader && candidate.proposed.stage != before.stage {
                self.announce_stage(&candidate.proposed);
            }
            self.status_reporter.schedule_write();
        }
    }

    /// Follows the decision of another host about the canary, or about the last canary that this host promoted.
    pub(super) fn follow_other_hosts(&mut self) {
        if self.rollouts.candidate.is_some() {
            return self.advance_rollout();
        }
        let others = self.status_reporter.other_hosts();
        let rolled_back = (self.rollouts.promoted.as_ref())
            .and_then(|promoted| canary::rollback_among(&others, &promoted.0));
        if let Some(rolled_back) = rolled_back
            && let Some((_, before, declared)) =
                self.rollouts.promoted.take().map(|promoted| *promoted)
        {
            self.swap(&declared, self.running_generation(), before);
            self.roll_back(rolled_back);
        }
    }

    /// Sets `status.rollout`. A host that does not run the newest generation leaves it as it is, because another host may run that.
    pub(super) fn observe_rollout(&mut self) {
        let stored = self.rollouts.stored.borrow().clone();
        let is_current =
            self.worker.is_some() && self.observed.refusal.is_none() && self.loads.is_idle();
        let stable = [&self.observed.revision, &self.observed.stable];
        self.observed.rollout = match &self.rollouts.candidate {
            Some(candidate)
                if is_current || self.rollouts.stored_for(&candidate.proposed).is_some() =>
            {
                candidate.status()
            }
            _ if !is_current => stored,
            _ => stored.filter(|stored| {
                stored.stage == StageStatus::Promoted
                    && stable.contains(&&Some(stored.revision.clone()))
            }),
        };
    }

    /// Ends any rollout. `rolled_back` holds the reason if its canary was rolled back.
    pub(super) fn end_rollout(&mut self, rolled_back: Option<RolledBackStatus>) {
        self.clear_canary();
        self.observed.rolled_back = rolled_back;
        (self.rollouts.decide_at, self.rollouts.plans) = (None, Plans::default());
        if self.rollouts.candidate.take().is_some()
            && self.observed.rolled_back.is_some()
            && let Some(worker) = &mut self.worker
        {
            worker.roll_back();
        }
        self.status_reporter.schedule_write();
    }

    fn clear_canary(&mut self) {
        self.observed.canary = None;
        self.observed.local_canary = None;
        self.observed.canary_hold = None;
        self.observed.canary_deadlock = None;
    }

    fn running_generation(&self) -> i64 {
        let running = self.observed.running.as_ref();
        running.map_or(self.observed.generation, |(generation, _)| *generation)
    }

    fn promote(&mut self) {
        let (Some(candidate), Some(worker)) = (self.rollouts.candidate.take(), &self.worker) else {
            return;
        };
        let (before, declared) = (worker.stable.clone(), candidate.basis.declared.clone());
        self.swap(&declared, self.running_generation(), candidate.version);
        self.end_rollout(None);
        self.rollouts.promoted = Some(Box::new((candidate.identity, before, declared)));
    }

    fn roll_back(&mut self, rolled_back: RolledBackStatus) {
        let (digest, message) = (rolled_back.digest.clone(), rolled_back.message.clone());
        self.announce(&Notice::RolledBack { digest, message });
        self.end_rollout(Some(rolled_back));
    }

    /// Makes this version the stable one. New runs use it.
    fn swap(&mut self, declared: &resource::Configurator, generation: i64, version: Version) {
        self.note_stable(declared, generation, &version);
        let Some(worker) = &mut self.worker else {
            return;
        };
        let (is_same, before) = (
            worker.stable.is(&version.handle),
            worker.stable.digest().to_owned(),
        );
        if is_same && !worker.has_canary() {
            worker.stable = version;
            return;
        }
        let digest = version.digest().to_owned();
        worker.make_stable(version);
        let revisions = self
            .observed
            .previous_revision
            .clone()
            .zip(self.observed.revision.clone());
        if !is_same {
            let (before, digest) = revisions
                .filter(|_| before == digest)
                .unwrap_or((before, digest));
            self.announce(&Notice::Swapped { before, digest });
        }
    }
}
