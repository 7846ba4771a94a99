//! Runs every object at the times of `watch.schedule`, called *ticks*.

use std::fmt::Debug;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Queue;
use super::object_state::Work;
use super::timers::Timer;
use crate::time::Timestamp;

/// The source of a schedule's ticks.
pub trait Calendar: Debug + Send + Sync {
    /// Returns the first tick after `now`, if there is one.
    fn next_after(&self, now: Timestamp) -> Option<Timestamp>;
}

/// The longest time between two ticks, in milliseconds. February 29 can be absent for eight years.
const MAX_GAP: i64 = 9 * 366 * 24 * 60 * 60 * 1000;

/// What the ticks so far mean for an object that is new to the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PastTicks {
    /// The time since which both the object and the Configurator exist.
    pub exists_since: Timestamp,
    /// The tick to catch up.
    pub missed: Option<Timestamp>,
}

/// Returns the last tick up to `now`. Searches with `next_after`, so that both agree around clock changes.
fn last_until(calendar: &dyn Calendar, now: Timestamp) -> Option<Timestamp> {
    let next = |millis: i64| {
        calendar
            .next_after(Timestamp::from_millis(millis))
            .filter(|tick| *tick <= now)
    };
    let (mut low, mut high) = (now.as_millis().saturating_sub(MAX_GAP), now.as_millis());
    while high - low > 1 {
        let middle = low.midpoint(high);
        match next(middle) {
            Some(_) => low = middle,
            None => high = middle,
        }
    }
    next(low)
}

/// What the earlier schedules of a Configurator mean for its latest tick.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SchedulePast {
    /// The time at which a Configurator with this name first had a schedule.
    pub declared_at: Timestamp,
    /// The time since which the current schedule is in force.
    pub since: Timestamp,
    /// The latest tick of the earlier schedules.
    pub earlier: Option<Timestamp>,
}

impl SchedulePast {
    /// Returns the past of a Configurator that has had no other schedule.
    #[must_use]
    pub const fn starting_at(declared_at: Timestamp) -> Self {
        Self {
            declared_at,
            since: declared_at,
            earlier: None,
        }
    }

    /// Returns the latest time that was due under the schedule in force at that time. `calendar` is the current one.
    #[must_use]
    pub fn last_tick(self, calendar: &dyn Calendar, now: Timestamp) -> Option<Timestamp> {
        (last_until(calendar, now).filter(|tick| *tick > self.since)).or(self.earlier)
    }

    /// Returns the past after another schedule has replaced `calendar`. A time of the change that cannot be right counts as `now`.
    #[must_use]
    pub fn replaced(
        self,
        calendar: &dyn Calendar,
        changed_at: Option<Timestamp>,
        now: Timestamp,
    ) -> Self {
        let since = (changed_at.filter(|at| self.since < *at && *at <= now)).unwrap_or(now);
        Self {
            since,
            earlier: self.last_tick(calendar, since),
            ..self
        }
    }
}

impl<R> Queue<R> {
    /// Corrects the latest tick, which [`follow_calendar`](Self::follow_calendar) has taken from the current schedule alone.
    pub fn set_last_tick(&mut self, tick: Option<Timestamp>) {
        self.last_tick = tick;
    }

    /// Returns the past ticks of an object. It has had all ticks up to `handled_until`, which is `None` if the host catches up none.
    #[must_use]
    pub fn past_ticks(
        &self,
        exists_since: Timestamp,
        handled_until: Option<Timestamp>,
        now: Timestamp,
    ) -> PastTicks {
        let deadline = self
            .configurator
            .watch
            .schedule
            .as_ref()
            .and_then(|schedule| schedule.starting_deadline);
        let is_missed = |tick: &Timestamp| {
            handled_until.is_some_and(|until| *tick > until.max(exists_since))
                && deadline.is_none_or(|deadline| now.since(*tick) <= deadline)
        };
        PastTicks {
            exists_since,
            missed: self.last_tick.filter(is_missed),
        }
    }

    /// Runs every object at each tick after `now`. Ticks that pass before an object can run cause one run together.
    pub fn follow_calendar(&mut self, calendar: Arc<dyn Calendar>, now: Timestamp) {
        self.last_tick = last_until(&*calendar, now);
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
        let due = self.last_tick.unwrap_or(due);
        for key in Vec::from_iter(self.objects.keys().cloned()) {
            self.cancel_wait(&key, now);
            let Some(state) = self.objects.get_mut(&key) else {
                continue;
            };
            let Some(live) = state.live.as_mut().filter(|live| !live.is_deleting) else {
                continue;
            };
            let is_throttled = matches!(state.work, Work::Delayed(_)) && live.guard.is_looping();
            let awaits_retry = live.pending.is_some() && !live.retry_state.is_empty();
            if (state.work == Work::Idle || is_throttled) && !awaits_retry {
                live.request_tick(due);
                self.wake(&key, now);
            } else {
                live.deferred_tick = Some(due);
            }
        }
    }
}
