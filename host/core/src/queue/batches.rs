//! Queues objects for a run, alone or in batches.

use super::Queue;
use super::object_state::Work;
use super::timers::{Timer, TimerKey};
use crate::request::ObjectRef;
use crate::ring::shard_of;
use crate::run::Chain;
use crate::time::Timestamp;

/// The objects that share one run.
#[derive(Debug)]
pub(super) struct RunUnit {
    pub(super) keys: Vec<ObjectRef>,
    pub(super) chain: Chain,
}

/// A batch that more objects may join.
#[derive(Debug)]
pub(super) struct OpenBatch {
    pub(super) keys: Vec<ObjectRef>,
    pub(super) close_timer: TimerKey,
}

/// The batching key. Only objects with the same lane may share a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lane {
    pub(super) chain: Chain,
    pub(super) shard: u16,
    /// See [`Queue::revision_of`].
    pub(super) revision: Option<usize>,
    /// True if the last run of each object failed.
    pub(super) has_failed: bool,
}

impl<R> Queue<R> {
    pub(super) fn enqueue(&mut self, key: &ObjectRef, now: Timestamp) {
        let Some(chain) = self.next_chain(key) else {
            return self.forget_empty(key);
        };
        let Some(state) = self.objects.get_mut(key) else {
            return;
        };
        if state.work != Work::Idle {
            return;
        }
        if let Some(until) = state.not_before.filter(|until| *until > now) {
            return self.delay(key, until);
        }
        if self.hold_for_own_write(key) {
            return;
        }
        if let Some(until) = self.throttle(key, now) {
            return self.delay(key, until);
        }
        let Some(batch) = self.configurator.batch else {
            return self.enqueue_alone(key, chain, now);
        };
        self.mark_queued(key, chain, now);
        let uid = self.next_uid(key);
        let shard = uid.map_or(0, |uid| shard_of(uid, self.shards));
        let lane = self.lane(chain, shard, key);
        self.join(lane, key.clone(), now.after(batch.max_delay), now);
    }

    /// Adds a queued object to the open batch of a lane. If the lane has no open batch, opens one that closes at `closes_at`.
    pub(super) fn join(
        &mut self,
        lane: Lane,
        key: ObjectRef,
        closes_at: Timestamp,
        now: Timestamp,
    ) {
        if !self.open_batches.contains_key(&lane) {
            let close_timer = self.timer(closes_at, Timer::Close(lane));
            self.open_batches.insert(
                lane,
                OpenBatch {
                    keys: Vec::new(),
                    close_timer,
                },
            );
        }
        let max_size = self.configurator.batch.map_or(1, |batch| batch.max_size);
        let is_full = self.open_batches.get_mut(&lane).is_some_and(|open| {
            open.keys.push(key);
            open.keys.len() >= max_size
        });
        if is_full {
            self.close(lane, now);
        }
    }

    /// Queues a run of this object alone, without waiting for a batch.
    pub(super) fn enqueue_alone(&mut self, key: &ObjectRef, chain: Chain, now: Timestamp) {
        let keys = vec![key.clone()];
        self.push(RunUnit { keys, chain }, now);
        self.mark_queued(key, chain, now);
    }

    pub(super) fn push(&mut self, unit: RunUnit, now: Timestamp) {
        let is_suspect = self.is_suspect(&unit.keys, now);
        self.waiting.push(unit, is_suspect);
    }

    pub(super) fn mark_queued(&mut self, key: &ObjectRef, chain: Chain, now: Timestamp) {
        if let Some(state) = self.objects.get_mut(key) {
            state.work = Work::Queued(chain);
            state.queued_at = now;
        }
    }

    pub(super) fn close(&mut self, lane: Lane, now: Timestamp) {
        if let Some(open) = self.open_batches.remove(&lane) {
            self.timers.remove(&open.close_timer);
            if !open.keys.is_empty() {
                let (keys, chain) = (open.keys, lane.chain);
                self.push(RunUnit { keys, chain }, now);
            }
        }
    }

    pub(super) fn lane(&self, chain: Chain, shard: u16, key: &ObjectRef) -> Lane {
        let state = self.objects.get(key);
        Lane {
            chain,
            shard,
            revision: self.revision_of(key),
            has_failed: state.is_some_and(|state| state.has_failed),
        }
    }
}
