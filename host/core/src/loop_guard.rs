//! Throttles the runs of an object that keeps changing because of its own runs.

use std::time::Duration;

use crate::backoff::doubled;
use crate::handler::WatchEvent;
use crate::time::Timestamp;

/// The number of consecutive echoes that are allowed before throttling starts. An echo is a change that follows the previous run's writes.
pub const FREE_ECHOES: u32 = 5;
/// The time after a write within which a change counts as its echo.
pub const ECHO_WINDOW: Duration = Duration::from_secs(10);
/// The maximum delay between two runs.
pub const MAX_DELAY: Duration = Duration::from_secs(300);

/// The loop detector for one object. An echo is a change of the object right after one of its runs wrote something. From the sixth
/// consecutive echo, the next run waits 1 s, 2 s, and so on, up to [`MAX_DELAY`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LoopGuard {
    echoes: u32,
    wrote: Option<Timestamp>,
    is_spaced: bool,
}

impl LoopGuard {
    /// Returns whether runs are being throttled.
    #[must_use]
    pub fn is_looping(&self) -> bool {
        self.echoes > FREE_ECHOES
    }

    /// Records that a run wrote something.
    pub fn on_write(&mut self, now: Timestamp) {
        self.wrote = Some(now);
    }

    /// Records that a run starts.
    pub fn on_start(&mut self, _now: Timestamp) {
        self.is_spaced = false;
    }

    /// Records that the object is due to run because of `event`. Returns how long it must wait, and whether throttling has just started
    /// (`true`) or ended (`false`).
    pub fn on_turn(
        &mut self,
        event: Option<WatchEvent>,
        now: Timestamp,
    ) -> (Duration, Option<bool>) {
        if self.is_spaced {
            return (Duration::ZERO, None);
        }
        let before = self.is_looping();
        let window = ECHO_WINDOW.max(self.space() * 2);
        let is_echo = event == Some(WatchEvent::Modified)
            && self
                .wrote
                .take()
                .is_some_and(|wrote| now.since(wrote) <= window);
        self.echoes = if is_echo {
            self.echoes.saturating_add(1)
        } else {
            0
        };
        let space = self.space();
        self.is_spaced = !space.is_zero();
        (
            space,
            (before != self.is_looping()).then_some(self.is_looping()),
        )
    }

    fn space(&self) -> Duration {
        match self.echoes.checked_sub(FREE_ECHOES + 1) {
            None => Duration::ZERO,
            Some(steps) => doubled(Duration::from_secs(1), steps, MAX_DELAY),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn echoes_are_spaced_wider_and_wider_until_it_is_quiet() {
        let mut guard = LoopGuard::default();
        let mut now = Timestamp::from_millis(0);
        let mut spaces = Vec::new();
        for _ in 0..9 {
            guard.on_write(now);
            let (space, changed) = guard.on_turn(Some(WatchEvent::Modified), now);
            spaces.push((space.as_secs(), changed));
            now = now.after(space);
            guard.on_start(now);
        }
        let quiet = (0, None);
        assert_eq!(
            spaces,
            [
                quiet,
                quiet,
                quiet,
                quiet,
                quiet,
                (1, Some(true)),
                (2, None),
                (4, None),
                (8, None)
            ]
        );
        let later = now.after(Duration::from_secs(3600));
        guard.on_write(now);
        assert_eq!(
            guard.on_turn(Some(WatchEvent::Modified), later),
            (Duration::ZERO, Some(false))
        );
    }

    #[test]
    fn changes_without_own_writes_are_no_echoes() {
        let mut guard = LoopGuard::default();
        for second in 0..100 {
            let (space, _) =
                guard.on_turn(Some(WatchEvent::Modified), Timestamp::from_millis(second));
            assert_eq!(space, Duration::ZERO);
        }
    }
}
