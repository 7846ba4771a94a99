//! Compares how each object does on a canary with how it did on the stable module.

use super::Queue;
use super::object_state::{LiveObject, Work};
use crate::canary::health::{CanaryHealth, Symptom};
use crate::request::ObjectRef;

/// The results of an object's attempts. They outlast a canary, so that its failures do not excuse those of the next one.
#[derive(Debug, Default)]
pub(super) struct Health {
    latest: Latest,
    /// True if the object has changed since its last success.
    pub(super) is_edited: bool,
    /// The failure on the stable module, unless the object has succeeded since.
    stable_failure: Option<Box<Symptom>>,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Latest {
    #[default]
    Unknown,
    Healthy,
    Regressed,
    Broken,
    Unexplained,
}

impl Health {
    pub(super) fn is_broken(&self) -> bool {
        self.latest == Latest::Broken
    }

    pub(super) const fn is_failing(&self) -> bool {
        !matches!(self.latest, Latest::Unknown | Latest::Healthy)
    }

    /// Returns whether the object fails, and the host has not seen it healthy since it began to use a canary.
    pub(super) fn fails_from_the_start(&self) -> bool {
        matches!(self.latest, Latest::Broken | Latest::Unexplained)
    }
}

impl<R> Queue<R> {
    /// Records the result of an attempt for an object. `symptom` is `None` if nothing failed.
    pub fn note_health(&mut self, key: &ObjectRef, uid: &str, symptom: Option<Symptom>) {
        let Some(live) = self.live_mut(key).filter(|live| live.uid == uid) else {
            return;
        };
        let health = &mut live.health;
        let Some(symptom) = symptom else {
            *health = Health {
                latest: Latest::Healthy,
                ..Health::default()
            };
            return;
        };
        if !live.is_canary {
            (health.latest, health.stable_failure) = (Latest::Broken, Some(Box::new(symptom)));
            return;
        }
        health.latest = match (&health.stable_failure, health.latest) {
            (Some(before), _) if before.resembles(&symptom) => Latest::Broken,
            (_, Latest::Healthy | Latest::Regressed) => Latest::Regressed,
            _ => Latest::Unexplained,
        };
    }

    /// Records that the stable module would fail too, where the canary has this symptom. Returns false if the object has recovered, or if it
    /// has worked as it is, because the canary may then have broken what it needs.
    pub fn excuse(&mut self, key: &ObjectRef, uid: &str, symptom: Symptom) -> bool {
        let Some(LiveObject { health, .. }) = self.live_mut(key).filter(|live| live.uid == uid)
        else {
            return false;
        };
        let is_excused =
            health.is_failing() && (health.latest != Latest::Regressed || health.is_edited);
        if is_excused {
            (health.latest, health.stable_failure) = (Latest::Broken, Some(Box::new(symptom)));
        }
        is_excused
    }

    /// Returns the uids of the canary's objects that failed on the stable module, with their symptoms.
    pub fn stable_failures(&self) -> impl Iterator<Item = (String, Symptom)> {
        self.objects.values().filter_map(|state| {
            let live = state.live.as_ref().filter(|live| live.is_canary)?;
            let symptom = live.health.stable_failure.as_deref()?;
            Some((live.uid.clone(), symptom.clone()))
        })
    }

    /// Counts the objects by their latest attempts. Without a canary, all counts are zero.
    #[must_use]
    pub fn canary_health(&self) -> CanaryHealth {
        let mut counts = CanaryHealth::default();
        if self.canary.is_none() {
            return counts;
        }
        for state in self.objects.values() {
            let Some(live) = (state.live.as_ref()).filter(|it| !self.is_excused(&it.uid)) else {
                continue;
            };
            let is_first = live.awaits_canary_run && matches!(state.work, Work::Running(_));
            let count = match (live.is_canary, live.health.latest) {
                (false, Latest::Unknown | Latest::Healthy) => &mut counts.stable_healthy,
                (false, _) => &mut counts.stable_failing,
                (true, Latest::Unknown | Latest::Healthy) if is_first => &mut counts.running,
                (true, Latest::Unknown | Latest::Healthy) => &mut counts.healthy,
                (true, Latest::Regressed) => &mut counts.regressed,
                (true, Latest::Broken) => &mut counts.broken,
                (true, Latest::Unexplained) => &mut counts.unexplained,
            };
            *count += 1;
        }
        counts
    }
}
