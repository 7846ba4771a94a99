//! Says how the objects of a canary do, so that the hosts can decide about its next step.

use std::sync::Arc;

use configurator_core::canary::Cohort;
use configurator_core::queue::CohortObject;
use configurator_core::rollout::stage::Census;

use super::Worker;
use crate::rollout::tally::describe;
use crate::sets::readiness::Readiness;

impl Worker {
    /// Remembers the objects that are about to join the canary, and are not ready on the stable version. An object that the hosts have
    /// added must prove the canary, so nothing excuses it.
    pub(super) fn note_unready_newcomers(&mut self, cohort: Option<&Cohort>) {
        let Some(cohort) = cohort else {
            return self.unready_before.clear();
        };
        let newcomers = self.queue.cohort_objects().filter(|object| {
            !object.is_inside
                && cohort.contains(object.uid)
                && (object.is_paused || self.set_readiness(object.uid) != Readiness::Ready)
        });
        let newcomers = Vec::from_iter(newcomers.map(|object| object.uid.to_owned()));
        self.unready_before.extend(newcomers);
        for uid in cohort.added.iter() {
            self.unready_before.remove(uid);
        }
    }

    /// Returns the name of the cohort, and its census.
    pub(super) fn census(&mut self) -> Option<(Arc<str>, Census)> {
        let name = self.queue.cohort()?.name.clone();
        let (mut census, mut recovered) = (Census::default(), Vec::new());
        for object in self
            .queue
            .cohort_objects()
            .filter(|object| object.is_inside && !object.is_broken)
        {
            let is_excused = self.unready_before.contains(object.uid);
            match self.readiness(object) {
                Readiness::Unready(_) if is_excused => continue,
                Readiness::Unready(reason) => {
                    census.unready += 1;
                    census
                        .example
                        .get_or_insert_with(|| describe(object.key, &reason));
                }
                Readiness::Deferred => census.deferred += 1,
                Readiness::Ready => recovered.extend(is_excused.then(|| object.uid.to_owned())),
            }
            census.fit += 1;
        }
        for uid in recovered {
            self.unready_before.remove(&uid);
        }
        if census.fit == 0 {
            census.spare = self.queue.spare();
        }
        Some((name, census))
    }

    fn readiness(&self, object: CohortObject<'_>) -> Readiness {
        let unready = |reason: &str| Readiness::Unready(reason.to_owned());
        match self.set_readiness(object.uid) {
            Readiness::Ready if object.is_failing => unready("its last run has failed"),
            Readiness::Ready if object.awaits_run => unready("its run has not finished"),
            of_set => of_set,
        }
    }

    fn set_readiness(&self, uid: &str) -> Readiness {
        let sets = self.parts.context.sets.as_ref();
        sets.map_or(Readiness::Ready, |sets| sets.readiness(uid))
    }
}
