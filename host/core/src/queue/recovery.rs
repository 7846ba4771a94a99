//! Runs a failed object again, without limit, in case the cause of its failure has passed.

use std::time::Duration;

use super::object_state::{DeletedObject, ObjectState, RetryState, Work};
use super::timers::{Timer, TimerKey};
use super::{Action, Queue};
use crate::backoff::{doubled, jittered};
use crate::request::ObjectRef;
use crate::time::Timestamp;

/// The delay before the first early resync.
const FIRST_DELAY: Duration = Duration::from_secs(10);

/// The early resyncs of one object.
#[derive(Debug, Default)]
pub(super) struct Recovery {
    /// The number of early resyncs so far.
    rounds: u32,
    timer: Option<TimerKey>,
    /// The deleted object whose cleanup failed. Nothing else runs under its name, because a late cleanup could destroy what a new object
    /// has set up.
    deleted: Option<DeletedObject>,
}

impl Recovery {
    pub(super) fn deleted_uid(&self) -> Option<&str> {
        self.deleted.as_ref().map(|deleted| deleted.uid.as_str())
    }
}

impl ObjectState {
    pub(super) fn is_recovering(&self) -> bool {
        self.recovery
            .as_ref()
            .filter(|recovery| recovery.timer.is_some() || recovery.deleted.is_none())
            .is_some_and(|recovery| self.is_failed || recovery.rounds > 0)
    }

    /// Ends the early resyncs of the live object. Those of a failed cleanup continue.
    pub(super) fn end_live_recovery(&mut self) {
        self.recovery.take_if(|recovery| recovery.deleted.is_none());
    }

    /// Ends the early resyncs. Keeps the `deleted` object for a retry that a user requests.
    pub(super) fn await_retry(&mut self, deleted: Option<DeletedObject>) {
        self.recovery = deleted.is_some().then(|| {
            Box::new(Recovery {
                deleted,
                ..Recovery::default()
            })
        });
    }

    /// Ends the early resyncs, and makes a failed cleanup due again.
    pub(super) fn start_retry(&mut self) {
        if let Some(deleted) = self.recovery.take().and_then(|recovery| recovery.deleted) {
            self.deleted.push_front(DeletedObject {
                retry_state: RetryState::default(),
                ..deleted
            });
        }
    }
}

impl<R> Queue<R> {
    /// Schedules another attempt for a run that waits for some members of its set while others have failed.
    pub fn retry_members_later(&mut self, key: &ObjectRef, now: Timestamp) {
        let recovery = self
            .objects
            .get(key)
            .and_then(|state| state.recovery.as_ref());
        if recovery.is_none_or(|recovery| recovery.timer.is_none()) {
            self.schedule_recovery(key, None, now);
        }
    }

    /// Records the deletion of an object that the watch no longer selects. Does nothing if the queue knows the object.
    pub fn gone_unwatched(
        &mut self,
        key: &ObjectRef,
        uid: String,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        if !self.tracks(key, &uid) {
            self.record_deletion(key, uid, None, now);
        }
        self.finish_call(now)
    }

    /// Gives up the failed cleanup after an object that no longer exists.
    pub fn dismiss(&mut self, key: &ObjectRef) {
        if let Some(state) = self.objects.get_mut(key) {
            state.recovery = None;
            state.is_failed = false;
        }
        self.forget_empty(key);
    }

    /// Queues what has waited under this name for a cleanup that was [dismissed](Self::dismiss).
    pub fn resume_name(&mut self, key: &ObjectRef, now: Timestamp) -> Vec<Action<R>> {
        self.wake(key, now);
        self.finish_call(now)
    }

    /// Drops a failed cleanup that must not hold its name: the object is selected again, or the run was only for the event `Deleted`.
    pub(super) fn drop_needless_cleanup(&mut self, key: &ObjectRef) {
        let Some(state) = self.objects.get_mut(key) else {
            return;
        };
        let Some(failed) = state.failed_cleanup().map(str::to_owned) else {
            return;
        };
        let mut others = (state.live.iter().map(|live| &live.uid))
            .chain(state.deleted.iter().map(|deleted| &deleted.uid))
            .peekable();
        if others.peek().is_none() {
            return;
        }
        if others.any(|other| *other == failed) {
            state.recovery = None;
        } else if !self.configurator.handles_deletion() {
            state.recovery = None;
            let key = key.clone();
            self.actions.push(Action::Forget { key, uid: failed });
        }
    }

    /// Schedules an early resync, or the next attempt to clean up after the `deleted` object.
    pub(super) fn schedule_recovery(
        &mut self,
        key: &ObjectRef,
        deleted: Option<DeletedObject>,
        now: Timestamp,
    ) {
        let policy = self.configurator.retry;
        let Some(state) = self.objects.get(key) else {
            return;
        };
        let longest = match (&state.live, &deleted) {
            (Some(live), None) if !live.is_deleting => policy.max_resync_delay,
            _ => policy.max_delay.max(FIRST_DELAY),
        };
        if longest.is_zero() {
            return;
        }
        let rounds = state
            .recovery
            .as_ref()
            .map_or(0, |recovery| recovery.rounds);
        let delay = jittered(
            doubled(FIRST_DELAY, rounds, longest),
            self.seed ^ self.sequence,
        );
        let timer = Some(self.timer(now.after(delay), Timer::Recovery(key.clone())));
        if let Some(state) = self.objects.get_mut(key) {
            state.recovery = Some(Box::new(Recovery {
                rounds,
                timer,
                deleted,
            }));
        }
    }

    /// Starts an early resync. It keeps the object's `scheduled_at`, so that its requests keep their idempotency keys.
    pub(super) fn recover(&mut self, key: &ObjectRef, timer: TimerKey, now: Timestamp) {
        let Some(state) = self.objects.get_mut(key) else {
            return;
        };
        let Some(recovery) = state
            .recovery
            .as_mut()
            .filter(|recovery| recovery.timer == Some(timer))
        else {
            return;
        };
        recovery.timer = None;
        recovery.rounds = recovery.rounds.saturating_add(1);
        match (recovery.deleted.take(), state.work, &mut state.live) {
            (Some(deleted), ..) => state.deleted.push_front(DeletedObject {
                retry_state: RetryState::default(),
                ..deleted
            }),
            (None, Work::Idle, Some(live)) => live.request_run(),
            (None, Work::Paused(ticket), _) => return self.resume_awaiting(ticket, now),
            (None, ..) => return,
        }
        self.wake(key, now);
    }
}
