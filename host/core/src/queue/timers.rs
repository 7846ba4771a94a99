//! The timers of the queue.

use std::sync::Arc;

use super::batches::Lane;
use super::object_state::{RetryState, Work};
use super::schedule::Calendar;
use super::{Action, AwaitedObjects, Queue, Ticket};
use crate::request::ObjectRef;
use crate::time::Timestamp;

/// The due time of a timer, and a unique sequence number.
pub(super) type TimerKey = (Timestamp, u64);

/// The purpose of a timer.
#[derive(Debug, Clone)]
pub(super) enum Timer {
    Delay(ObjectRef),
    Resync(ObjectRef),
    Requeue(ObjectRef),
    /// Starts an early resync.
    Recovery(ObjectRef),
    /// Ends a hot loop, unless it has continued.
    Calm(ObjectRef),
    /// The deadline for the watch to deliver this resource version.
    OwnWrite(ObjectRef, u64),
    /// The deadline for the cleanup of the object with this key and uid.
    Overdue(ObjectRef, String),
    Paused(Ticket),
    Close(Lane),
    /// The reserved start time has arrived, so a waiting run may start.
    ReservedStart,
    /// Runs every object, and sets the next timer of this calendar.
    Schedule(Arc<dyn Calendar>),
}

impl<R> Queue<R> {
    /// Returns the time at which [`tick`](Self::tick) is due, unless another event comes first.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.timers.keys().next().map(|(at, _)| *at)
    }

    /// Fires all timers that are due.
    pub fn tick(&mut self, now: Timestamp) -> Vec<Action<R>> {
        while let Some((&timer_key, _)) = self.timers.first_key_value() {
            if timer_key.0 > now {
                break;
            }
            let Some((timer_key, timer)) = self.timers.pop_first() else {
                break;
            };
            self.fire(timer_key, timer, now);
        }
        self.finish_call(now)
    }

    pub(super) fn fire(&mut self, timer_key: TimerKey, timer: Timer, now: Timestamp) {
        match timer {
            Timer::Delay(key) => {
                if self
                    .objects
                    .get(&key)
                    .is_some_and(|state| state.work == Work::Delayed(timer_key))
                {
                    self.mark_idle(&key);
                    if let Some(until) = self.held_until(&key, now) {
                        self.delay(&key, until);
                    } else if let Some(chain) = self.next_chain(&key) {
                        self.enqueue_alone(&key, chain, now);
                    }
                }
            }
            Timer::Resync(key) => {
                let is_idle = self
                    .objects
                    .get(&key)
                    .is_some_and(|state| state.work == Work::Idle);
                if let Some(live) = self.live_mut(&key)
                    && live.resync == Some(timer_key)
                {
                    live.resync = None;
                    if is_idle {
                        live.scheduled_at = Some(timer_key.0);
                        live.retry_state = RetryState::default();
                        live.request_run();
                        self.wake(&key, now);
                    }
                }
            }
            Timer::Requeue(key) => self.requeue(&key, Some(timer_key.0), now),
            Timer::Schedule(calendar) => self.on_schedule(calendar, timer_key.0, now),
            Timer::Recovery(key) => self.recover(&key, timer_key, now),
            Timer::OwnWrite(key, version) => self.on_overdue_write(&key, version, now),
            Timer::Calm(key) => self.on_calm(&key, now),
            Timer::Overdue(key, uid) => {
                if let Some(live) = self.live_mut(&key)
                    && live.uid == uid
                    && live.is_deleting
                    && !live.deletion_done
                {
                    live.deletion_done = true;
                    live.pending = None;
                    self.actions.push(Action::Release { key, uid });
                }
            }
            Timer::Paused(ticket) => {
                let paused = self.paused.get(&ticket);
                let due = paused.filter(|paused| paused.timer == Some(timer_key));
                match due.map(|paused| self.is_waiting(paused)) {
                    None => {}
                    Some(false) => {
                        if let Some(paused) = self.paused.get_mut(&ticket) {
                            paused.awaits = AwaitedObjects::None;
                        }
                        let paused = self.paused.get(&ticket);
                        let is_suspect = paused.is_some_and(|paused| {
                            let members = paused.members.iter();
                            self.is_suspect(members.map(|member| &member.key), now)
                        });
                        self.waiting.push_ready(ticket, is_suspect);
                    }
                    Some(true) => {
                        if let Some(paused) = self.paused.get_mut(&ticket) {
                            paused.timer = None;
                        }
                    }
                }
            }
            // Nothing to do, because `tick` starts the waiting runs before it returns.
            Timer::ReservedStart => {}
            Timer::Close(lane) => {
                if self
                    .open_batches
                    .get(&lane)
                    .is_some_and(|open| open.close_timer == timer_key)
                {
                    self.close(lane, now);
                }
            }
        }
    }

    /// Sets a timer that rarely has an effect. Unlike [`timer`](Self::timer), it does not advance the sequence from which jitter derives.
    pub(super) fn timeout(&mut self, at: Timestamp, timer: Timer) {
        self.timeouts += 1;
        self.timers.insert((at, u64::MAX - self.timeouts), timer);
    }

    pub(super) fn timer(&mut self, at: Timestamp, timer: Timer) -> TimerKey {
        self.sequence += 1;
        let key = (at, self.sequence);
        self.timers.insert(key, timer);
        key
    }
}
