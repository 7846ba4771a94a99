//! Throttles the runs of an object that keep causing each other.
//!
//! The guard counts two things. An *echo* is a change of the object right after a request of its run wrote something. A *repeat* is a run
//! in which the `detector` has found a loop or a fight, whatever started the run and whatever it wrote.

mod detector;
mod fields;
mod finding;
mod lineage;
mod texts;
mod trace;

use std::time::Duration;

pub use self::{detector::LoopDetector, finding::Finding, lineage::Lineage, trace::TracedWrite};
use crate::backoff::doubled;
use crate::handler::WatchEvent;
use crate::time::Timestamp;

/// The number of consecutive echoes that the guard allows before throttling starts. An echo is a change that follows the previous run's
/// writes.
pub(crate) const ALLOWED_ECHOES: u32 = 5;
/// The time after a write within which a change counts as its echo. If twice the current delay is longer, that time applies instead.
pub(crate) const ECHO_WINDOW: Duration = Duration::from_secs(10);
/// The maximum delay between two runs.
pub const MAX_DELAY: Duration = Duration::from_secs(300);

/// The time after a write within which another controller answers it. A later change has other reasons.
const REACTION_TIME: Duration = Duration::from_secs(2);
/// The time without a repeat, beyond the current delay, that ends a loop.
const CALM: Duration = Duration::from_secs(30);

/// The detector's verdict on the runs of an object.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Repeats {
    pub(crate) count: u32,
    /// True if changes of the object itself belong to the loop. Otherwise such a change need not wait.
    pub(crate) holds_changes: bool,
    /// True if the latest run has followed a change of the object that answers no write, such as a person's edit.
    pub(crate) follows_edit: bool,
    /// The end of the latest repeat.
    pub(crate) at: Timestamp,
}

impl Repeats {
    fn held_until(self) -> Timestamp {
        self.at.after(delay_after(self.count))
    }

    fn calm_at(self) -> Timestamp {
        self.held_until().after(CALM)
    }
}

/// The loop guard for one object. An echo is a change of the object right after one of its runs wrote something. From the sixth
/// consecutive echo, the next run waits 1 s, 2 s, and so on, up to [`MAX_DELAY`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LoopGuard {
    echoes: u32,
    last_write: Option<Timestamp>,
    is_delayed: bool,
    /// The time at which the latest run was due.
    due_at: Timestamp,
    /// The time until which the object counts as changing by itself, so that no change is an echo.
    busy_until: Timestamp,
    repeats: Repeats,
    /// True if the next run need not wait for the delay of the repeats.
    is_lifted: bool,
}

impl LoopGuard {
    /// Returns whether the guard is throttling runs.
    #[must_use]
    pub fn is_looping(&self) -> bool {
        self.echoes.max(self.repeats.count) > ALLOWED_ECHOES
    }

    /// Records that a run wrote something.
    pub fn on_write(&mut self, now: Timestamp) {
        self.last_write = Some(now);
    }

    /// Records that a run starts.
    pub fn on_start(&mut self, _now: Timestamp) {
        self.is_delayed = false;
        self.is_lifted = false;
    }

    /// Records that the object is due to run because of `event`. Returns how long it must wait. Also returns `Some(true)` if
    /// throttling has just started, and `Some(false)` if it has just ended.
    pub(crate) fn on_due(
        &mut self,
        event: Option<WatchEvent>,
        now: Timestamp,
    ) -> (Duration, Option<bool>) {
        if self.is_delayed {
            return (Duration::ZERO, None);
        }
        let was_looping = self.is_looping();
        let window = ECHO_WINDOW.max(self.delay() * 2);
        let is_echo = event == Some(WatchEvent::Modified)
            && now >= self.busy_until
            && self
                .last_write
                .take()
                .is_some_and(|last_write| now.since(last_write) <= window);
        self.echoes = if is_echo {
            self.echoes.saturating_add(1)
        } else {
            0
        };
        let delay = self.delay();
        self.is_delayed = !delay.is_zero();
        self.due_at = now;
        (
            delay,
            (was_looping != self.is_looping()).then_some(self.is_looping()),
        )
    }

    /// Records a change of the object. If it comes while the runs rest, the earlier changes were no echoes either.
    pub(crate) fn on_change(&mut self, now: Timestamp) {
        if now < self.busy_until || self.is_delayed && now.since(self.due_at) > REACTION_TIME {
            (self.echoes, self.is_delayed, self.busy_until) = (0, false, now.after(CALM));
        }
    }

    pub(crate) fn set_repeats(&mut self, repeats: Repeats) {
        if repeats.follows_edit && !self.is_looping() {
            self.echoes = 0;
        }
        self.repeats = repeats;
    }

    /// Lets the next run start without a delay.
    pub(crate) fn lift(&mut self) {
        self.is_lifted = true;
    }

    /// Returns whether a run with this event may start although the guard is throttling.
    pub(crate) fn admits(&self, event: Option<WatchEvent>) -> bool {
        let holds_changes = self.repeats.holds_changes || self.echoes > ALLOWED_ECHOES;
        self.is_lifted
            || event == Some(WatchEvent::Deleted)
            || event == Some(WatchEvent::Modified) && !holds_changes
    }

    /// Returns the time for which a run with this event must wait because of repeats.
    pub(crate) fn held_until(
        &self,
        event: Option<WatchEvent>,
        now: Timestamp,
    ) -> Option<Timestamp> {
        Some(self.repeats.held_until()).filter(|until| {
            self.repeats.count > ALLOWED_ECHOES && *until > now && !self.admits(event)
        })
    }

    /// Returns the time at which the loop counts as ended, unless it continues.
    pub(crate) fn calm_at(&self) -> Option<Timestamp> {
        let echoes =
            (self.echoes > ALLOWED_ECHOES).then(|| self.due_at.after(self.delay() * 3 + CALM));
        echoes.max((self.repeats.count > ALLOWED_ECHOES).then(|| self.repeats.calm_at()))
    }

    fn delay(&self) -> Duration {
        delay_after(self.echoes)
    }
}

/// Returns the delay after this number of echoes or repeats.
fn delay_after(count: u32) -> Duration {
    match count.checked_sub(ALLOWED_ECHOES + 1) {
        None => Duration::ZERO,
        Some(steps) => doubled(Duration::from_secs(1), steps, MAX_DELAY),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_doubles_with_each_echo_until_the_echoes_stop() {
        let mut guard = LoopGuard::default();
        let mut now = Timestamp::from_millis(0);
        let mut delays = Vec::new();
        for _ in 0..9 {
            guard.on_write(now);
            let (delay, changed) = guard.on_due(Some(WatchEvent::Modified), now);
            delays.push((delay.as_secs(), changed));
            now = now.after(delay);
            guard.on_start(now);
        }
        let no_delay = (0, None);
        assert_eq!(
            delays,
            [
                no_delay,
                no_delay,
                no_delay,
                no_delay,
                no_delay,
                (1, Some(true)),
                (2, None),
                (4, None),
                (8, None)
            ]
        );
        let later = now.after(Duration::from_secs(3600));
        guard.on_write(now);
        assert_eq!(
            guard.on_due(Some(WatchEvent::Modified), later),
            (Duration::ZERO, Some(false))
        );
    }

    #[test]
    fn changes_without_a_preceding_write_are_not_throttled() {
        let mut guard = LoopGuard::default();
        for second in 0..100 {
            let (delay, _) =
                guard.on_due(Some(WatchEvent::Modified), Timestamp::from_millis(second));
            assert_eq!(delay, Duration::ZERO);
        }
    }
}
