//! Rolls out a loaded module, either to all objects at once or as a canary.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::canary::{CanaryDecision, CanaryPolicy, RunCounts};
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;

use super::Reconciler;
use super::handlers::check_handlers;
use super::load::{LoadedConfigurator, predecessor_missing};
use crate::configurator::status::Refusal;
use crate::resource::{self, RolledBackStatus};
use crate::rollout::canary::{self, Canary, CanaryEnd};
use crate::rollout::hold;
use crate::telemetry::observer::Notice;

/// The time between two decisions about a canary.
const DECISION_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct CanaryState {
    pub(super) running: Option<Canary>,
    decide_at: Option<Timestamp>,
    /// The digest of the last canary that was promoted, and the module that it replaced. Another host may still roll the canary back.
    promoted: Option<(String, Arc<Module>)>,
}

impl CanaryState {
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.decide_at
    }
}

impl Reconciler {
    /// Adds the stable module to `loaded` if the loaded module will be a canary and the stable module is compatible with the current
    /// Configurator.
    ///
    /// A canary that was rolled back handles no object, even if no other module is available.
    pub(super) fn attach_stable_module(
        &self,
        resource: &resource::Configurator,
        mut loaded: LoadedConfigurator,
    ) -> Result<LoadedConfigurator, Refusal> {
        if canary::policy(resource).is_none() {
            loaded.stable = None;
            return Ok(loaded);
        }
        let running = self.worker.as_ref().map(|worker| worker.stable().clone());
        let before = running.or_else(|| loaded.stable.take());
        let candidate = loaded.module.digest();
        if before
            .as_ref()
            .is_some_and(|before| before.digest() == candidate)
        {
            return Ok(loaded);
        }
        let fits = |before: &Arc<Module>| {
            check_handlers(
                &loaded.configurator,
                Some(&self.admission.policy().ceiling),
                None,
                before,
            )
            .is_ok()
        };
        let stable = before.filter(fits);
        let candidate = candidate.to_string();
        if stable.is_none() && self.rejection_of(&candidate).is_some() {
            let reason = "no known module has the handlers that the Configurator names";
            return Err(predecessor_missing(
                resource,
                &candidate,
                "was rolled back",
                reason,
            ));
        }
        loaded.stable = stable;
        Ok(loaded)
    }

    /// Runs the loaded module for all objects at once, or as a canary if `spec.module.rollout` asks for a canary.
    pub(super) async fn roll_out(
        &mut self,
        resource: &resource::Configurator,
        mut loaded: LoadedConfigurator,
    ) {
        let candidate = loaded.module.clone();
        let is_same = self.is_same_except_module(&loaded)
            && self.observed.claims_every_object == resource.spec.deletion.every_object;
        self.canary.promoted = None;
        let (Some(policy), Some(stable)) = (canary::policy(resource), loaded.stable.take()) else {
            self.end_canary(None);
            return match is_same {
                true => self.swap(loaded.configurator.generation, candidate),
                false => self.replace(resource, loaded).await,
            };
        };
        let rejection = self.rejection_of(&candidate.digest().to_string());
        if rejection.is_some() {
            self.end_canary(rejection.clone());
        }
        if is_same {
            let digest = stable.digest().to_string();
            self.observed.running = Some((loaded.configurator.generation, digest));
        } else {
            self.canary.running = None;
            loaded.module = stable;
            self.replace(resource, loaded).await;
        }
        if rejection.is_some() {
            return;
        }
        let is_same_canary = |canary: &&mut Canary| {
            canary.candidate.digest() == candidate.digest()
                && canary.policy.fraction == policy.fraction
        };
        match self.canary.running.as_mut().filter(is_same_canary) {
            Some(canary) => canary.policy = policy,
            None => self.start_canary(policy, candidate),
        }
    }

    /// Returns why a module was rolled back, if it was.
    fn rejection_of(&self, digest: &str) -> Option<RolledBackStatus> {
        let mut all = self
            .observed
            .rolled_back
            .iter()
            .chain(&self.last_good.rejected);
        all.find(|rejected| rejected.digest == digest).cloned()
    }

    /// Starts a canary.
    fn start_canary(&mut self, policy: CanaryPolicy, candidate: Arc<Module>) {
        let Some(worker) = &mut self.worker else {
            return;
        };
        worker.start_canary(policy.fraction, candidate.clone());
        let now = self.host.clock.now();
        let canary = Canary {
            candidate,
            policy,
            started_at: now,
        };
        let digest = canary.candidate.digest().to_string();
        let percent = policy.fraction.percent();
        self.announce(&Notice::CanaryStarted { digest, percent });
        let local = canary.host_status(RunCounts::default(), None);
        let progress = canary::progress(&local, &self.status_reporter.other_hosts());
        self.observed.rolled_back = None;
        self.observed.canary = Some(canary.status(progress, now));
        self.observed.local_canary = Some(local);
        self.canary.running = Some(canary);
        self.canary.decide_at = Some(now.after(DECISION_INTERVAL));
        self.status_reporter.schedule_write();
    }

    /// Ends any running canary. `rolled_back` holds the reason if the canary was rolled back.
    pub(super) fn end_canary(&mut self, rolled_back: Option<RolledBackStatus>) {
        self.observed.canary = None;
        self.observed.local_canary = None;
        self.observed.canary_hold = None;
        self.observed.canary_deadlock = None;
        self.observed.rolled_back = rolled_back;
        self.canary.decide_at = None;
        if self.canary.running.take().is_some()
            && self.observed.rolled_back.is_some()
            && let Some(worker) = &mut self.worker
        {
            worker.roll_back();
        }
        self.status_reporter.schedule_write();
    }

    /// Promotes the canary, rolls it back, or lets it continue. If hosts share the objects, the host that writes the status decides, and
    /// the others follow.
    pub(super) fn decide_canary(&mut self) {
        self.canary.decide_at = None;
        let (Some(canary), Some(worker)) = (&self.canary.running, &self.worker) else {
            return;
        };
        let now = self.host.clock.now();
        let digest = canary.candidate.digest().to_string();
        let local = canary.host_status(
            worker.rollout.canary_runs(&digest),
            self.observed.report.canary.as_ref(),
        );
        let others = self.status_reporter.other_hosts();
        let mut progress = canary::progress(&local, &others);
        // The failing objects may belong to a host that has just left.
        if !self.status_reporter.covers_all_shards(&others) {
            progress.objects = None;
        }
        let health = self.observed.report.canary_health;
        let own_hold = health.hold(canary.policy.max_faults).map(hold::condition);
        let held = hold::reason(own_hold.as_ref(), &others, progress);
        let deadlock = hold::deadlock(&local, worker.rollout.awaiting_promotion());
        let mut status = canary.status(progress, now);
        if let Some(reason) = &held {
            let and = if status.awaits.is_empty() {
                ""
            } else {
                ", and "
            };
            status.awaits = format!("{}{and}while {reason}", status.awaits);
        }
        let decide = || match canary.policy.decide(progress, canary.started_at, now) {
            CanaryDecision::Wait if now < canary.started_at.after(canary.policy.duration) => None,
            CanaryDecision::Wait => {
                let cause = hold::deadlock_of_all(&local, deadlock.as_ref(), &others)
                    .filter(|_| progress.objects.is_some())?;
                let message = format!(
                    "the canary {digest} cannot finish enough runs, because {cause}; new runs no longer use it. To give all objects this module, remove spec.module.rollout"
                );
                Some(CanaryEnd::RollBack(RolledBackStatus {
                    digest: digest.clone(),
                    message,
                }))
            }
            CanaryDecision::Promote => held.is_none().then_some(CanaryEnd::Promote),
            CanaryDecision::RollBack => {
                Some(CanaryEnd::RollBack(canary.rolled_back(progress.counts)))
            }
        };
        let ended = canary::ended_by(&digest, &others);
        match ended.or_else(|| {
            self.status_reporter
                .is_status_writer()
                .then(decide)
                .flatten()
        }) {
            None => {
                self.canary.decide_at = Some(now.after(DECISION_INTERVAL));
                // The status names the hold, so it changes whenever the hold does.
                self.observed.canary_hold = own_hold;
                if std::mem::replace(&mut self.observed.canary_deadlock, deadlock)
                    != self.observed.canary_deadlock
                {
                    self.status_reporter.schedule_write();
                }
                let current = (Some(status), Some(local));
                if (&self.observed.canary, &self.observed.local_canary) != (&current.0, &current.1)
                {
                    (self.observed.canary, self.observed.local_canary) = current;
                    self.status_reporter.schedule_write();
                }
            }
            Some(CanaryEnd::Promote) => {
                let candidate = canary.candidate.clone();
                let before = worker.stable().clone();
                self.swap(self.running_generation(), candidate);
                self.end_canary(None);
                self.canary.promoted = Some((digest, before));
            }
            Some(CanaryEnd::RollBack(rolled_back)) => self.roll_back(rolled_back),
        }
    }

    /// Follows the decision of another host about the canary, or about the last canary that this host promoted.
    pub(super) fn follow_other_hosts(&mut self) {
        if self.canary.running.is_some() {
            return self.decide_canary();
        }
        let Some((digest, before)) = &self.canary.promoted else {
            return;
        };
        let ended = canary::ended_by(digest, &self.status_reporter.other_hosts());
        if let Some(CanaryEnd::RollBack(rolled_back)) = ended {
            let before = before.clone();
            self.canary.promoted = None;
            self.swap(self.running_generation(), before);
            self.roll_back(rolled_back);
        }
    }

    fn running_generation(&self) -> i64 {
        let running = self.observed.running.as_ref();
        running.map_or(self.observed.generation, |(generation, _)| *generation)
    }

    /// Rolls the canary back.
    fn roll_back(&mut self, rolled_back: RolledBackStatus) {
        let RolledBackStatus { digest, message } = rolled_back.clone();
        self.announce(&Notice::RolledBack { digest, message });
        self.end_canary(Some(rolled_back));
    }

    /// Makes this module the stable one. New runs use it.
    fn swap(&mut self, generation: i64, module: Arc<Module>) {
        let digest = module.digest().to_string();
        self.observed.running = Some((generation, digest.clone()));
        self.observed.stable = Some(digest.clone());
        let Some(worker) = &mut self.worker else {
            return;
        };
        let before = worker.stable().digest().to_string();
        if before == digest && !worker.has_canary() {
            return;
        }
        worker.swap(module);
        if before == digest {
            return;
        }
        self.observed.previous = Some(before.clone());
        self.announce(&Notice::Swapped { before, digest });
    }
}
