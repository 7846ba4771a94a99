//! The objects that a [canary](crate::canary) handles.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Queue;
use super::batches::{Lane, RunUnit};
use super::object_state::Work;
use crate::canary::{Cohort, position};
use crate::document::Document;
use crate::request::ObjectRef;
use crate::rollout::stage::Spare;
use crate::run::Chain;
use crate::time::Timestamp;

/// Counts of the objects that a canary handles.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CanaryObjects {
    /// The number of objects.
    pub total: u32,
    /// The number of objects that have not yet finished a run of the canary.
    pub awaited: u32,
}

/// A live object during a canary.
#[derive(Debug, Clone, Copy)]
pub struct CohortObject<'a> {
    /// The name.
    pub key: &'a ObjectRef,
    /// The uid.
    pub uid: &'a str,
    /// The object as the watch has last shown it.
    pub object: &'a Document,
    /// True if the canary handles it.
    pub is_inside: bool,
    /// True if it fails on the stable revision, and in no other way since.
    pub is_broken: bool,
    /// True if its last attempt has failed.
    pub is_failing: bool,
    /// True if its first run on the canary is due or in progress.
    pub awaits_run: bool,
    /// See [`RunOutcome::goes_on_after`](crate::run::RunOutcome::goes_on_after).
    pub goes_on_after: Option<Duration>,
}

impl<R> Queue<R> {
    /// Returns the objects that the canary handles.
    #[must_use]
    pub const fn cohort(&self) -> Option<&Cohort> {
        self.canary.as_ref()
    }

    /// Returns whether the failure of the object with this uid is approved.
    pub(super) fn is_excused(&self, uid: &str) -> bool {
        (self.canary.as_ref()).is_some_and(|canary| canary.excused.contains(uid))
    }

    /// Returns whether an earlier rollout has given the object with this uid its revision.
    #[must_use]
    pub fn has_earlier_revision(&self, uid: &str) -> bool {
        self.earlier.iter().any(|cohort| cohort.contains(uid))
    }

    /// Sets the objects that keep the revisions of earlier rollouts. Call [`set_cohort`](Self::set_cohort) next.
    pub fn set_earlier(&mut self, earlier: Vec<Cohort>) {
        self.earlier = earlier;
    }

    /// Returns all objects that are neither being deleted nor excused.
    pub fn cohort_objects(&self) -> impl Iterator<Item = CohortObject<'_>> {
        self.objects.iter().filter_map(|(key, state)| {
            let live = state.live.as_ref();
            let live = live.filter(|live| !live.is_deleting && !self.is_excused(&live.uid))?;
            Some(CohortObject {
                key,
                uid: &live.uid,
                object: &live.object,
                is_inside: live.is_canary,
                is_broken: live.health.is_broken(),
                is_failing: live.health.is_failing(),
                goes_on_after: live.goes_on_after,
                awaits_run: live.awaits_canary_run
                    && (state.work != Work::Idle || live.pending.is_some()),
            })
        })
    }

    /// Returns the object that a growing canary would take next, or rather the next one that works.
    #[must_use]
    pub fn spare(&self) -> Option<Spare> {
        let outside = self.cohort_objects().filter(|object| !object.is_inside);
        let object = outside.min_by_key(|object| (object.is_broken, position(object.uid)))?;
        Some(Spare {
            uid: object.uid.to_owned(),
            is_fit: !object.is_broken,
        })
    }

    /// Sets the objects that the canary handles, or `None` to remove the canary. Canary objects run on a different module, so
    /// they never share a batch with other objects. Splits the waiting batches accordingly, and records that every canary object still
    /// needs a canary run.
    pub fn set_cohort(&mut self, cohort: Option<Cohort>, now: Timestamp) {
        self.canary = cohort;
        let canary = self.canary.as_ref();
        for state in self.objects.values_mut() {
            if let Some(live) = &mut state.live {
                live.is_canary = canary.is_some_and(|canary| canary.contains(&live.uid));
                live.awaits_canary_run = live.is_canary;
            }
        }
        for RunUnit { keys, chain } in self.waiting.take_units() {
            for unit in self.split_canary(keys, chain) {
                self.push(unit, now);
            }
        }
        for (Lane { chain, shard, .. }, open) in std::mem::take(&mut self.open_batches) {
            self.timers.remove(&open.close_timer);
            let (closes_at, _) = open.close_timer;
            for key in open.keys {
                let lane = self.lane(chain, shard, &key);
                self.join(lane, key, closes_at, now);
            }
        }
    }

    /// Counts the objects that the canary handles. Returns `None` without a canary, or until the watch has listed all objects.
    #[must_use]
    pub fn canary_objects(&self) -> Option<CanaryObjects> {
        self.canary.as_ref().filter(|_| self.is_listed)?;
        let mut counts = CanaryObjects::default();
        for state in self.objects.values() {
            let live = (state.live.as_ref()).filter(|live| !self.is_excused(&live.uid));
            let Some(live) = live.filter(|live| live.is_canary && !live.is_deleting) else {
                continue;
            };
            counts.total = counts.total.saturating_add(1);
            let has_work = state.work != Work::Idle || live.pending.is_some();
            // A broken object may never finish a run. `canary_health` covers it.
            let is_stuck = live.health.fails_from_the_start()
                && matches!(state.work, Work::Paused(_) | Work::Delayed(_));
            if live.awaits_canary_run && has_work && !is_stuck {
                counts.awaited = counts.awaited.saturating_add(1);
            }
        }
        Some(counts)
    }

    /// Returns a number for the revision of the object that runs next under this name, or `None` for the stable one.
    pub(super) fn revision_of(&self, key: &ObjectRef) -> Option<usize> {
        let uid = self.next_uid(key)?;
        (self.canary.iter().chain(&self.earlier)).position(|cohort| cohort.contains(uid))
    }

    /// Separates the objects of each revision. The canary's come first.
    pub(super) fn split_canary(
        &self,
        keys: Vec<ObjectRef>,
        chain: Chain,
    ) -> impl Iterator<Item = RunUnit> + use<R> {
        let mut parts = BTreeMap::<usize, Vec<ObjectRef>>::new();
        for key in keys {
            let revision = self.revision_of(&key).unwrap_or(usize::MAX);
            parts.entry(revision).or_default().push(key);
        }
        parts.into_values().map(move |keys| RunUnit { keys, chain })
    }

    /// Returns the uid of the object that runs next under this name. Deleted objects come before the live object.
    pub(super) fn next_uid(&self, key: &ObjectRef) -> Option<&str> {
        let state = self.objects.get(key)?;
        let deleted = state.deleted.front().map(|deleted| &deleted.uid);
        let live = state.live.as_ref().map(|live| &live.uid);
        deleted.or(live).map(String::as_str)
    }
}
