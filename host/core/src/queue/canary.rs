//! The objects that a [canary](crate::canary) handles.

use super::Queue;
use super::batches::{Lane, RunUnit};
use super::object_state::Work;
use crate::canary::Fraction;
use crate::request::ObjectRef;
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

impl<R> Queue<R> {
    /// Sets the fraction of objects that the canary handles, or `None` to remove the canary. Canary objects run on a different module, so
    /// they never share a batch with other objects. Splits the waiting batches accordingly, and records that every canary object still
    /// needs a canary run.
    pub fn set_canary(&mut self, canary: Option<Fraction>, now: Timestamp) {
        self.canary = canary;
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
        self.canary.filter(|_| self.is_listed)?;
        let mut counts = CanaryObjects::default();
        for state in self.objects.values() {
            let live = state.live.as_ref();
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

    /// Returns whether the canary handles the object that runs next under this name.
    pub(super) fn is_canary(&self, key: &ObjectRef) -> bool {
        let uid = self.next_uid(key).zip(self.canary);
        uid.is_some_and(|(uid, canary)| canary.contains(uid))
    }

    /// Separates the objects that the canary handles from the others.
    pub(super) fn split_canary(
        &self,
        keys: Vec<ObjectRef>,
        chain: Chain,
    ) -> impl Iterator<Item = RunUnit> + use<R> {
        let (canary, others): (Vec<_>, Vec<_>) =
            keys.into_iter().partition(|key| self.is_canary(key));
        let parts = [canary, others].into_iter();
        let parts = parts.filter(|keys| !keys.is_empty());
        parts.map(move |keys| RunUnit { keys, chain })
    }

    /// Returns the uid of the object that runs next under this name. Deleted objects come before the live object.
    pub(super) fn next_uid(&self, key: &ObjectRef) -> Option<&str> {
        let state = self.objects.get(key)?;
        let deleted = state.deleted.front().map(|deleted| &deleted.uid);
        let live = state.live.as_ref().map(|live| &live.uid);
        deleted.or(live).map(String::as_str)
    }
}
