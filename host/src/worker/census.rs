//! Says how the objects of a canary do, so that the hosts can decide about its next step.

use std::time::Duration;

use configurator_cluster::objects::text;
use configurator_core::canary::Cohort;
use configurator_core::queue::CohortObject;
use configurator_core::rollout::stage::{Census, Rest};
use serde_json::Value;

use super::Worker;
use crate::rollout::tally::describe;
use crate::run::object_status::conditions::closed_gate;
use crate::sets::readiness::Readiness;
use crate::telemetry::report::CohortReport;

/// The time before a step for which a set must have been unready, so that the step cannot be the cause. It covers the skew of clocks.
const MARGIN: Duration = Duration::from_secs(30);

impl Worker {
    /// Returns `None` without a canary, and until the worker knows all objects of its shards.
    pub(super) fn census(&self, is_idle: bool) -> Option<Box<CohortReport>> {
        let cohort = self
            .queue
            .cohort()
            .filter(|_| is_idle || self.listing.is_complete())?;
        let awaits_phases = cohort.was_at_rest && self.parts.configurator.machine.is_some();
        let mut census = Census::default();
        for object in (self.queue.cohort_objects()).filter(|object| object.is_inside) {
            census.named += u32::from(cohort.added.contains(object.uid));
            if object.is_broken {
                continue;
            }
            let rest = Rest::of(object.goes_on_after, awaits_phases);
            let gate = closed_gate(object.object);
            match self.readiness(object, rest, gate.as_ref()) {
                Readiness::Unready(_) if self.was_unready(cohort, object.uid, gate.as_ref()) => {
                    continue;
                }
                Readiness::Unready(reason) => {
                    census.unready += 1;
                    census
                        .example
                        .get_or_insert_with(|| describe(object.key, &reason));
                }
                Readiness::Ready => census.recurring += u32::from(rest == Rest::Doubtful),
            }
            census.fit += 1;
        }
        if census.fit == 0 {
            census.spare = self.queue.spare();
        }
        Some(Box::new(CohortReport {
            name: cohort.name.clone(),
            shards: self.held_shards.iter().copied().collect(),
            census,
        }))
    }

    /// Returns whether a set, or the `gate` of its object, has not been ready since before the step. An object that the hosts have added must prove the canary, so nothing
    /// excuses it. Neither does the damage of an earlier rollout, which this one may repeat.
    fn was_unready(&self, cohort: &Cohort, uid: &str, gate: Option<&Value>) -> bool {
        let of_set = (self.parts.context.sets.as_ref()).and_then(|sets| sets.unready_since(uid));
        let of_gate = gate.and_then(|gate| text(gate, "/lastTransitionTime").parse().ok());
        (of_set.into_iter().chain(of_gate).max())
            .zip(cohort.since)
            .is_some_and(|(since, step)| since.after(MARGIN) < step)
            && !cohort.added.contains(uid)
            && !self.queue.has_earlier_revision(uid)
    }

    fn readiness(&self, object: CohortObject<'_>, rest: Rest, gate: Option<&Value>) -> Readiness {
        let (sets, unready) = (self.parts.context.sets.as_ref(), |reason: &str| {
            Readiness::Unready(reason.to_owned())
        });
        match sets.map_or(Readiness::Ready, |sets| sets.readiness(object.uid)) {
            Readiness::Ready if object.is_failing => unready("its last run has failed"),
            Readiness::Ready if object.awaits_run => unready("its run has not finished"),
            Readiness::Ready if rest == Rest::Pending => unready("its phase has not ended"),
            Readiness::Ready if let Some(gate) = gate => {
                unready(&format!("its handler reports {}", text(gate, "/reason")))
            }
            of_set => of_set,
        }
    }
}
