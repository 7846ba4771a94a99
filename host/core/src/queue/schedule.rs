//! Runs every object at the times of `watch.schedule`, called *ticks*.

use std::fmt::Debug;
use std::sync::Arc;

use super::object_state::{RetryState, Work};
use super::timers::Timer;
use super::{Queue, RunCause};
use crate::time::Timestamp;

/// The source of a schedule's ticks.
pub trait Calendar: Debug + Send + Sync {
    /// Returns the first tick after `now`, if there is one.
    fn next_after(&self, now: Timestamp) -> Option<Timestamp>;
}

impl<R> Queue<R> {
    /// Runs every object at each tick after `now`. Ticks that pass before an object can run cause one run together.
    pub fn follow_calendar(&mut self, calendar: Arc<dyn Calendar>, now: Timestamp) {
        if let Some(next) = calendar.next_after(now).filter(|next| *next > now) {
            self.timer(next, Timer::Schedule(calendar));
        }
    }

    pub(super) fn on_schedule(
        &mut self,
        calendar: Arc<dyn Calendar>,
        due: Timestamp,
        now: Timestamp,
    ) {
        self.follow_calendar(calendar, now);
        for key in Vec::from_iter(self.objects.keys().cloned()) {
            self.cancel_wait(&key, now);
            let Some(state) = self.objects.get_mut(&key) else {
                continue;
            };
            let Some(live) = state.live.as_mut().filter(|live| !live.is_deleting) else {
                continue;
            };
            state.next_cause.get_or_insert(RunCause::Schedule);
            if state.work == Work::Idle {
                live.deferred_tick = None;
                live.scheduled_at = Some(due);
                live.retry_state = RetryState::default();
                live.request_run();
                self.wake(&key, now);
            } else {
                live.deferred_tick = Some(due);
            }
        }
    }
}
