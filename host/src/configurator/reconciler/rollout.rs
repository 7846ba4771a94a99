//! Leads a new version through the stages of its rollout.
//!
//! The host that writes the status *leads*: it rehearses, and proposes the next stage in `status.rollout`. Every host, the leader too, enters
//! a stage only once the API has stored it, so that no restart or hand-over takes an object back to the stable version. A canary without
//! steps or a rehearsal needs no such status. Its end reaches the other hosts through the leader's entry in `status.hosts`, as does every
//! rollback.

mod canary;
mod plans;

use std::sync::Arc;
use std::time::Duration;

use configurator_core::canary::Cohort;
use configurator_core::rollout::choice::Start;
use configurator_core::rollout::stage::Stage;
use configurator_core::time::Timestamp;
use configurator_resource::{
    self as resource, EarlierRevisionStatus, RolledBackStatus, RolloutStatus, StageStatus,
};
use serde_json::{Map, Value};
use tokio::sync::watch;

pub(super) use self::plans::Planned;
use self::plans::{Basis, Plans};
use super::Reconciler;
use super::choose::Choice;
use super::load::LoadedConfigurator;
use crate::rollout::canary::{Canary, rollback_among};
use crate::rollout::earlier::{EarlierRevision, StoredStages, cohort_of};
use crate::rollout::last_good::parameters::OwnParameters;
use crate::rollout::stages::{Stages, is_same_rollout};
use crate::rollout::version::{Identity, Version, merged};
use crate::telemetry::observer::Notice;

/// The time between two decisions about a rollout.
const DECISION_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) type StoredRollout = watch::Receiver<StoredStages>;

/// A version on its way to the objects.
pub(super) struct Candidate {
    pub(super) identity: Identity,
    version: Version,
    basis: Arc<Basis>,
    stages: Stages,
    /// What the worker runs in a step.
    canary: Option<(Cohort, Canary)>,
}

/// What objects keep of interrupted rollouts.
#[derive(Default)]
pub(super) struct Earlier {
    status: Vec<EarlierRevisionStatus>,
    pub(super) revisions: Vec<EarlierRevision>,
    /// The generation that last gave all objects one version. A status from before it is outdated.
    ended_in: i64,
    /// The revision that this host has promoted in that generation.
    promoted: Option<String>,
}

pub(super) struct Rollouts {
    pub(super) candidate: Option<Box<Candidate>>,
    pub(super) earlier: Earlier,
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
            earlier: Earlier::default(),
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
        (self.stored.borrow().rollout.clone()).filter(|stored| is_same_rollout(stored, own))
    }

    pub(super) fn stages(&self) -> StoredStages {
        let (stored, earlier) = (self.stored.borrow().clone(), &self.earlier);
        let is_over = (stored.rollout.as_ref()).is_some_and(|it| {
            it.stage == StageStatus::Promoted && earlier.promoted.as_ref() == Some(&it.revision)
        });
        match is_over || stored.generation < earlier.ended_in {
            true => StoredStages::default(),
            false => stored,
        }
    }

    /// Returns the revisions that this host can run beside the stable one.
    pub(super) fn revisions(&self) -> impl Iterator<Item = EarlierRevision> {
        let own = self.candidate.iter().filter_map(|candidate| {
            Some(EarlierRevision {
                name: candidate.identity.name().to_owned(),
                module: candidate.version.module.clone(),
                inline: candidate.version.inline.clone()?,
            })
        });
        own.chain(self.earlier.revisions.iter().cloned())
    }

    /// Returns the objects and the version of each earlier revision.
    fn kept(&self) -> Vec<(Cohort, Version)> {
        let all = self.earlier.status.iter().zip(&self.earlier.revisions);
        let version = |EarlierRevision { module, inline, .. }: EarlierRevision| {
            let parameters = merged(&self.sourced, &inline).ok();
            Version::new(module, Some(inline), parameters)
        };
        all.map(|(status, it)| (cohort_of(status), version(it.clone())))
            .collect()
    }
}

impl Reconciler {
    /// Runs what [`choose`](Self::choose) has chosen.
    pub(super) async fn roll_out(
        &mut self,
        declared: &Arc<resource::Configurator>,
        mut loaded: LoadedConfigurator,
        choice: Choice,
    ) {
        let (is_same, generation) = (
            self.is_same_except_version(declared, &loaded),
            loaded.configurator.generation,
        );
        self.rollouts.promoted = None;
        let Some(stable) = choice.stable.clone() else {
            self.end_rollout(None);
            if !is_same {
                self.replace(declared, loaded, choice.loaded.clone()).await;
            }
            return self.swap(declared, generation, choice.loaded);
        };
        let known = std::mem::take(&mut loaded.earlier);
        let known = self.rollouts.revisions().chain(known).collect();
        let (basis, had_worker) = (Basis::new(declared, &loaded), self.worker.is_some());
        let earlier = self.rollouts.candidate.take();
        if choice.start == Start::Rejected {
            self.observed.rolled_back.clone_from(&choice.rejection);
        }
        match is_same {
            true => self.note_stable(declared, generation, &stable),
            false => self.replace(declared, loaded, stable.clone()).await,
        }
        if choice.start == Start::Rejected {
            let is_interrupted = earlier.is_none_or(|it| it.identity != choice.identity);
            self.keep_earlier(&choice.identity, known, is_interrupted);
            return self.end_rollout(choice.rejection);
        }
        let stored = self.rollouts.stored_for(&choice.rollout);
        let mut stages = Stages::new(declared.clone(), choice.rollout, stored.as_deref());
        let canary = earlier.and_then(|earlier| {
            let is_continued = stages.continue_from(earlier.stages);
            earlier.canary.filter(|_| is_continued && is_same)
        });
        // The rehearsal says nothing about another spec or other parameters.
        if had_worker && !is_same || stages.is_rehearsal_outdated() {
            stages.forget_rehearsal();
        }
        if canary.is_none() {
            self.clear_canary();
            // A canary that starts at once replaces the earlier one without a gap.
            let is_waiting = stages.stage() == Stage::Pending;
            self.keep_earlier(&choice.identity, known, is_waiting);
        }
        (self.rollouts.plans, self.observed.rolled_back) = (Plans::default(), None);
        self.rollouts.candidate = Some(Box::new(Candidate {
            identity: choice.identity,
            version: choice.loaded,
            basis,
            stages,
            canary,
        }));
        self.advance_rollout();
    }

    /// Gives the objects of interrupted rollouts their revisions, as the status says. `known` has their modules.
    pub(super) fn keep_earlier(
        &mut self,
        version: &Identity,
        known: Vec<EarlierRevision>,
        ends_canary: bool,
    ) {
        let find = |status: EarlierRevisionStatus| {
            let revision = known.iter().find(|it| it.name == status.revision)?;
            Some((status, revision.clone()))
        };
        let (wanted, earlier) = (
            self.rollouts.stages().beside(version),
            &mut self.rollouts.earlier,
        );
        let had_any = !earlier.status.is_empty();
        (earlier.status, earlier.revisions) = wanted.into_iter().filter_map(find).unzip();
        let kept = self.rollouts.kept();
        if let Some(worker) = &mut self.worker
            && (had_any || !kept.is_empty() || ends_canary && worker.has_canary())
        {
            worker.keep(kept, ends_canary);
        }
    }

    /// Follows what the leader has stored about the earlier revisions. It may know of a later step, or of a whole rollout.
    fn follow_earlier(&mut self, version: &Identity) {
        let wanted = self.rollouts.stages().beside(version);
        if wanted == self.rollouts.earlier.status {
            return;
        }
        let known = Vec::from_iter(self.rollouts.revisions());
        if (wanted.iter()).all(|wanted| known.iter().any(|it| it.name == wanted.revision)) {
            self.keep_earlier(version, known, false);
        } else if self.loads.is_idle() && self.observed.refusal.is_none() {
            let resource = self.desired.borrow().clone();
            self.load(&resource);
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
            self.rollouts.stored_for(&candidate.stages.proposed),
            candidate.stages.proposed.clone(),
        );
        if let Some(rolled_back) = rollback_among(&others, &candidate.identity) {
            return self.roll_back(rolled_back);
        }
        // A canary without stages has no stored end.
        let identity = candidate.identity.clone();
        let is_promoted = !candidate.stages.spec().is_staged()
            && (others.iter()).any(|it| it.module_digest.as_ref() == Some(&identity.digest));
        if stored.is_some() {
            self.follow_earlier(&identity);
        }
        let Some(candidate) = &mut self.rollouts.candidate else {
            return;
        };
        candidate
            .stages
            .follow(stored, is_leader, self.host.clock.now());
        self.rollouts.decide_at = Some(self.host.clock.now().after(DECISION_INTERVAL));
        match candidate.stages.stage() {
            _ if is_promoted => self.promote(),
            Stage::Promoted => self.promote(),
            Stage::Pending => self.rehearse(is_leader),
            Stage::Step(_) => self.run_canary(&others, is_leader),
        }
        self.select_objects();
        let proposed = (self.rollouts.candidate.as_ref()).map(|it| &it.stages.proposed);
        if let Some(proposed) = proposed.filter(|proposed| **proposed != before) {
            if is_leader && proposed.stage != before.stage {
                self.announce_stage(proposed);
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
            .and_then(|promoted| rollback_among(&others, &promoted.0));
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
        let StoredStages {
            rollout: stored,
            earlier,
            ..
        } = self.rollouts.stored.borrow().clone();
        let is_current =
            self.worker.is_some() && self.observed.refusal.is_none() && self.loads.is_idle();
        self.observed.earlier_revisions = match is_current {
            true => self.rollouts.earlier.status.clone(),
            false => earlier,
        };
        let stable = [&self.observed.revision, &self.observed.stable];
        self.observed.rollout = match &self.rollouts.candidate {
            Some(candidate)
                if is_current
                    || self
                        .rollouts
                        .stored_for(&candidate.stages.proposed)
                        .is_some() =>
            {
                candidate.stages.status()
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
        self.rollouts.candidate = None;
        if self.observed.rolled_back.is_some()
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
        self.rollouts.earlier.promoted = Some(candidate.identity.name().to_owned());
        self.rollouts.promoted = Some(Box::new((candidate.identity, before, declared)));
    }

    fn roll_back(&mut self, rolled_back: RolledBackStatus) {
        let (digest, message) = (rolled_back.digest.clone(), rolled_back.message.clone());
        self.announce(&Notice::RolledBack { digest, message });
        self.end_rollout(Some(rolled_back));
    }

    /// Gives all objects this version, as the stable one.
    fn swap(&mut self, declared: &resource::Configurator, generation: i64, version: Version) {
        let ended = Earlier {
            ended_in: generation,
            ..Earlier::default()
        };
        let earlier = std::mem::replace(&mut self.rollouts.earlier, ended);
        self.note_stable(declared, generation, &version);
        let Some(worker) = &mut self.worker else {
            return;
        };
        let (is_same, before) = (
            worker.stable.is(&version.handle),
            worker.stable.digest().to_owned(),
        );
        if is_same && !worker.has_canary() && earlier.status.is_empty() {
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
