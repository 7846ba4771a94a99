//! Throttles the runs of an object that keeps changing because of its own runs.

use std::time::Duration;

use crate::backoff::doubled;
use crate::handler::WatchEvent;
use crate::time::Timestamp;

/// The number of consecutive echoes that the guard allows before throttling starts. An echo is a change that follows the previous run's
/// writes.
pub const ALLOWED_ECHOES: u32 = 5;
/// The time after a write within which a change counts as its echo. If twice the current delay is longer, that time applies instead.
pub const ECHO_WINDOW: Duration = Duration::from_secs(10);
/// The maximum delay between two runs.
pub const MAX_DELAY: Duration = Duration::from_secs(300);

/// The loop detector for one object. An echo is a change of the object right after one of its runs wrote something. From the sixth
/// consecutive echo, the next run waits 1 s, 2 s, and so on, up to [`MAX_DELAY`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LoopGuard {
    echoes: u32,
    last_write: Option<Timestamp>,
    is_delayed: bool,
}

impl LoopGuard {
    /// Returns whether the guard is throttling runs.
    #[must_use]
    pub fn is_looping(&self) -> bool {
        self.echoes > ALLOWED_ECHOES
    }

    /// Records that a run wrote something.
    pub fn on_write(&mut self, now: Timestamp) {
        self.last_write = Some(now);
    }

    /// Records that a run starts.
    pub fn on_start(&mut self, _now: Timestamp) {
        self.is_delayed = false;
    }

    /// Records that the object is due to run because of `event`. Returns how long it must wait. Also returns `Some(true)` if
    /// throttling has just started, and `Some(false)` if it has just ended.
    pub fn on_due(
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
        (
            delay,
            (was_looping != self.is_looping()).then_some(self.is_looping()),
        )
    }

    fn delay(&self) -> Duration {
        match self.echoes.checked_sub(ALLOWED_ECHOES + 1) {
            None => Duration::ZERO,
            Some(steps) => doubled(Duration::from_secs(1), steps, MAX_DELAY),
        }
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
