//! Object counts and delayed objects, for status and metrics.

use super::Queue;
use super::object_state::Work;
use crate::plan::Failure;
use crate::request::ObjectRef;
use crate::time::Timestamp;

/// Object counts for status and metrics.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of objects that exist.
    pub objects: usize,
    /// The number of objects in a run.
    pub running: usize,
    /// The number of objects that are queued for a run.
    pub queued: usize,
    /// The number of objects that wait for a retry.
    pub waiting: usize,
    /// The number of objects that failed permanently.
    pub failed: usize,
    /// The number of objects that a server has refused temporarily. Their retries are pending or in progress.
    pub delayed: usize,
}

/// An object that a server has refused temporarily.
#[derive(Debug, Clone, PartialEq)]
pub struct DelayedObject<'a> {
    /// The namespace and name of the object.
    pub key: &'a ObjectRef,
    /// The uid of the object.
    pub uid: &'a str,
    /// The last refusal.
    pub failure: &'a Failure,
    /// The number of consecutive refusals. Refusals consume no attempts.
    pub refusals: u32,
    /// The time of the last refusal.
    pub at: Timestamp,
}

impl<R> Queue<R> {
    /// Returns the time at which the object last joined the queue.
    #[must_use]
    pub fn queued_at(&self, key: &ObjectRef) -> Option<Timestamp> {
        self.objects.get(key).map(|state| state.queued_at)
    }

    /// Returns object counts for status and metrics.
    #[must_use]
    pub fn counts(&self) -> Counts {
        let mut counts = Counts::default();
        for state in self.objects.values() {
            counts.objects += usize::from(state.live.is_some());
            counts.failed += usize::from(state.is_failed);
            counts.delayed += usize::from(state.refused().is_some());
            match state.work {
                Work::Idle => {}
                Work::Queued(_) => counts.queued += 1,
                Work::Running(_) => counts.running += 1,
                Work::Delayed(_) | Work::Paused(_) => counts.waiting += 1,
            }
        }
        counts
    }

    /// Returns the most recently refused objects, up to `limit`, with the latest refusal last.
    #[must_use]
    pub fn delayed(&self, limit: usize) -> Vec<DelayedObject<'_>> {
        let objects = self.objects.iter();
        let mut delayed: Vec<DelayedObject<'_>> = objects
            .filter_map(|(key, state)| {
                let (uid, refused) = state.refused()?;
                Some(DelayedObject {
                    key,
                    uid,
                    failure: &refused.failure,
                    refusals: refused.refusals,
                    at: refused.at,
                })
            })
            .collect();
        delayed.sort_by_key(|delayed| delayed.at);
        delayed.drain(..delayed.len().saturating_sub(limit));
        delayed
    }
}
