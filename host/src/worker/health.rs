//! Records how each attempt went, so that the host can compare a canary with the stable module.

use configurator_core::canary::health::Symptom;
use configurator_core::request::ObjectRef;
use configurator_core::run::{Finish, RunEnd, RunMember, RunOutcome};

use super::Worker;

impl Worker {
    pub(super) fn note_health<R>(&mut self, outcome: &RunOutcome<R>) {
        for departed in &outcome.departed {
            self.note_symptom(&departed.member, Some(Symptom::of(&departed.failure)));
        }
        // The halves of the batch show which objects fail.
        if matches!(outcome.end, RunEnd::Finished(Finish::Split { .. })) {
            return;
        }
        for member in &outcome.members {
            self.note_symptom(member, outcome.end.failure().map(Symptom::of));
        }
    }

    fn note_symptom(&mut self, RunMember { key, uid, .. }: &RunMember, symptom: Option<Symptom>) {
        let symptom = self.parts.context.objects.open(uid, |record| {
            // A set or a machine can fail in part while its run waits or ends without a failure.
            let symptom = symptom.or(record.attempt.is_troubled.then_some(Symptom::Retrying));
            record.stable_failure.take_if(|_| symptom.is_none());
            symptom
        });
        self.queue.note_health(key, uid, symptom);
    }

    /// Treats an object as one that has failed in this way on the stable module.
    pub(super) fn excuse(&mut self, key: &ObjectRef, uid: &str, symptom: Symptom) {
        if self.queue.excuse(key, uid, symptom.clone()) {
            self.records().open(uid, |record| {
                record.stable_failure = Some(Box::new(symptom))
            });
        }
    }

    /// Tells the runs how the objects of a new canary have failed on the stable module.
    pub(super) fn record_stable_failures(&self) {
        let records = self.records();
        records.update_all(|_, record| record.stable_failure = None);
        for (uid, symptom) in self.queue.stable_failures() {
            records.open(&uid, |record| {
                record.stable_failure = Some(Box::new(symptom))
            });
        }
    }
}
