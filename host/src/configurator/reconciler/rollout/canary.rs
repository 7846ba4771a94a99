//! Runs a step of a canary, collects what the hosts know about it, and acts on [the verdict](configurator_core::rollout::stage::Verdict).

use std::collections::BTreeSet;

use configurator_core::canary::{CanaryPolicy, CanaryProgress};
use configurator_core::count::counted;
use configurator_core::rollout::stage::{Census, Evidence, Stage, Verdict};
use configurator_resource::{CohortStatus, HostCanaryStatus, HostStatus, StageStatus};

use super::Candidate;
use crate::configurator::reconciler::Reconciler;
use crate::rollout::canary::{self, Canary, awaits, census_of};
use crate::rollout::hold;
use crate::rollout::tally::MAX_NAMED;
use crate::telemetry::observer::Notice;
use crate::telemetry::report::{CohortReport, WorkerReport};
use crate::worker::WorkerHandle;

impl Reconciler {
    /// Gives the canary the objects of its step, and reports on it. The leader also decides about it.
    pub(super) fn run_canary(&mut self, others: &[HostStatus], is_leader: bool) {
        self.enter_step();
        self.try_suspects();
        let (Some(candidate), Some(worker)) = (&self.rollouts.candidate, &self.worker) else {
            return;
        };
        let Some((cohort, canary)) = &candidate.canary else {
            return;
        };
        let (now, is_staged) = (self.host.clock.now(), candidate.stages.spec().is_staged());
        let local = local_status(candidate, worker, &self.observed.report);
        let others = Vec::from_iter(others.iter().cloned().map(|mut other| {
            let is_current = |found: &HostCanaryStatus| {
                (found.cohort.as_ref()).is_some_and(|found| *found.name == *cohort.name)
            };
            other.canary.take_if(|found| !is_current(found));
            other
        }));
        let hosts = Vec::from_iter(
            [&local]
                .into_iter()
                .chain(others.iter().filter_map(|other| other.canary.as_ref())),
        );
        let mut progress = canary::progress(&local, &others);
        // The failing objects may belong to a host that has just left.
        if !self.status_reporter.covers_all_shards(&others) || !self.has_counted_all_shards(&hosts)
        {
            progress.objects = None;
        }
        let own_hold = self
            .observed
            .report
            .canary_health
            .hold(canary.policy.max_faults)
            .map(hold::condition);
        let own_hold = own_hold.or_else(|| hold::of_suspects(worker.rollout.undecided()));
        let held = hold::reason(own_hold.as_ref(), &others, progress);
        let deadlock =
            hold::deadlock(&local, worker.rollout.awaiting_promotion()).filter(|_| !is_staged);
        let evidence = Evidence {
            progress,
            census: &hosts
                .iter()
                .map(|host| census_of(host))
                .fold(Census::default(), Census::merge),
            is_held: held.is_some(),
            reserve: candidate.stages.reserve(cohort),
            goal: (candidate.stages).goal(worker.configurator.machine.is_some()),
            is_chosen: candidate.stages.is_chosen(),
        };
        let mut status = canary.status(progress, now);
        status.awaits = awaits(canary, &evidence, held, now);
        let is_paused = is_staged && candidate.basis.declared.spec.suspend;
        // A step that starts its duration again is no healthier for that, and needs its approval as before.
        let stays = match candidate.stages.proposed.stage {
            StageStatus::Halted => evidence.census.unready > 0 || progress.objects.is_none(),
            stage => stage == StageStatus::Held,
        };
        let is_deciding = is_leader && !is_paused && candidate.stages.is_current();
        let verdict = is_deciding.then(|| evidence.verdict(&canary.policy, canary.started_at, now));
        let is_over =
            now >= canary.started_at.after(canary.policy.duration) && progress.objects.is_some();
        let rejection = match verdict {
            Some(Verdict::RollBack) => Some(rejection_for_faults(candidate, canary, progress, &hosts)),
            Some(Verdict::Wait) if is_over && !is_staged => hold::deadlock_of_all(&local, deadlock.as_ref(), &others).map(|cause| format!(
                "the canary {} cannot finish enough runs, because {cause}; new runs no longer use it. To give all objects this module, remove spec.module.rollout",
                local.digest
            )),
            _ => None,
        };
        if let Some(message) = rejection {
            return self.roll_back(candidate.identity.rejection(message));
        }
        let is_empty = evidence.census.fit == 0;
        let is_sound = evidence.is_sound() && !evidence.follows_requeues(canary.started_at, now);
        let halt = match &evidence.census.example {
            Some(example) => format!(
                "{} not ready: {example}",
                counted(evidence.census.unready, "object")
            ),
            None => "no object that works; give one the labels of its selector".to_owned(),
        };
        let current = (Some(status), Some(local), deadlock);
        // The status names the hold, so it changes whenever the hold does.
        let observed = &mut self.observed;
        observed.canary_hold = own_hold;
        if (
            &observed.canary,
            &observed.local_canary,
            &observed.canary_deadlock,
        ) != (&current.0, &current.1, &current.2)
        {
            (
                observed.canary,
                observed.local_canary,
                observed.canary_deadlock,
            ) = current;
            self.status_reporter.schedule_write();
        }
        if let Some(verdict) = verdict.filter(|verdict| !(stays && *verdict == Verdict::Wait)) {
            self.act_on(verdict, &halt, [is_empty, is_sound]);
        }
    }

    /// Returns false while the objects of a shard are on their way to another host.
    fn has_counted_all_shards(&self, hosts: &[&HostCanaryStatus]) -> bool {
        let cohorts = hosts.iter().filter_map(|host| host.cohort.as_ref());
        let counted = BTreeSet::from_iter(cohorts.flat_map(|cohort| &cohort.shards));
        (self.host.shards.as_ref())
            .is_none_or(|shards| counted.len() >= usize::from(shards.shard_count()))
    }

    /// `halt` says what a halted step waits for. `is_empty` is true if the step has no object that could pass it.
    fn act_on(&mut self, verdict: Verdict, halt: &str, [is_empty, is_sound]: [bool; 2]) {
        let Some(candidate) = &mut self.rollouts.candidate else {
            return;
        };
        let stages = &mut candidate.stages;
        stages.propose(stages.stage());
        if is_sound {
            stages.fill();
        }
        match verdict {
            Verdict::Pass if !stages.is_current() => {}
            Verdict::Wait | Verdict::RollBack => {}
            Verdict::Halt => {
                stages.halt(halt);
                // Someone may label another object.
                if let (Stage::Step(number), true) = (stages.stage(), is_empty) {
                    stages.select(number);
                }
            }
            Verdict::Add(uid) => {
                stages.add(uid);
                self.enter_step();
            }
            Verdict::Pass if stages.spec().is_staged() => {
                stages.propose_next(self.host.clock.now())
            }
            Verdict::Pass => self.promote(),
        }
    }

    /// Starts the canary again if its objects change.
    fn enter_step(&mut self) {
        let (Some(candidate), Some(worker)) = (&mut self.rollouts.candidate, &mut self.worker)
        else {
            return;
        };
        let (Some(cohort), Some(policy)) = (
            candidate.stages.cohort(),
            canary::policy(&candidate.basis.declared),
        ) else {
            return;
        };
        let fraction = cohort.fraction;
        let policy = CanaryPolicy { fraction, ..policy };
        let earlier = candidate
            .canary
            .as_ref()
            .map(|(earlier, _)| earlier.fraction);
        if let Some((_, running)) = candidate
            .canary
            .as_mut()
            .filter(|(running, _)| *running == cohort)
        {
            return running.policy = policy;
        }
        worker.start_cohort(cohort.clone(), candidate.version.clone());
        let canary = Canary {
            candidate: candidate.version.module.clone(),
            policy,
            started_at: self.host.clock.now(),
        };
        candidate.canary = Some((cohort, canary));
        if earlier != Some(fraction) {
            let digest = candidate.identity.digest.clone();
            self.announce(&Notice::CanaryStarted {
                digest,
                percent: fraction.percent(),
            });
        }
    }
}

/// Returns the progress of the canary on this host. It has no counts until the worker has reported on the current cohort.
fn local_status(
    candidate: &Candidate,
    worker: &WorkerHandle,
    report: &WorkerReport,
) -> HostCanaryStatus {
    let reported = candidate.canary.as_ref().zip(report.cohort.as_deref());
    let Some((
        (_, canary),
        CohortReport {
            name,
            shards,
            census,
        },
    )) = reported.filter(|((cohort, _), report)| cohort.name == report.name)
    else {
        let name = candidate
            .canary
            .as_ref()
            .map(|(cohort, _)| cohort.name.to_string())
            .unwrap_or_default();
        return HostCanaryStatus {
            digest: candidate.identity.digest.clone(),
            cohort: Some(CohortStatus {
                name,
                ..CohortStatus::default()
            }),
            ..HostCanaryStatus::default()
        };
    };
    let is_staged = candidate.stages.spec().is_staged();
    HostCanaryStatus {
        cohort: Some(CohortStatus {
            name: name.to_string(),
            shards: shards.clone(),
            fit: census.fit,
            named: census.named,
            unready: if is_staged { census.unready } else { 0 },
            recurring: census.recurring,
            example: census.example.clone().filter(|_| is_staged),
            spare: census.spare.as_ref().map(|spare| spare.uid.clone()),
            is_spare_fit: census.spare.as_ref().is_some_and(|spare| spare.is_fit),
        }),
        faulty: worker.rollout.faulty(),
        ..canary.host_status(
            worker.rollout.canary_runs(&candidate.identity.digest),
            report.canary.as_ref(),
        )
    }
}

fn rejection_for_faults(
    candidate: &Candidate,
    canary: &Canary,
    progress: CanaryProgress,
    hosts: &[&HostCanaryStatus],
) -> String {
    let mut message = canary.rolled_back(progress.counts).message;
    let faulty = Vec::from_iter(
        hosts
            .iter()
            .flat_map(|host| &host.faulty)
            .take(MAX_NAMED)
            .map(String::as_str),
    );
    if !faulty.is_empty() {
        message = format!("{message} ({})", faulty.join("; "));
    }
    format!(
        "{message}. To try it again, run `configurator rollout retry {}`",
        candidate.basis.declared.key()
    )
}
