//! Records how each attempt went, so that the host can compare a canary with the stable module.

use configurator_core::canary::health::Symptom;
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
        let rollout = &self.parts.context.rollout;
        // A set or a machine can fail in part while its run waits or ends without a failure.
        let is_troubled = rollout.take_trouble(uid);
        let symptom = symptom.or(is_troubled.then_some(Symptom::Retrying));
        if symptom.is_none() {
            rollout.forget_stable_failure(uid);
        }
        self.queue.note_health(key, uid, symptom);
    }
}
