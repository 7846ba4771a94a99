//! Backs off the drift corrections of a member that other clients keep changing.
//!
//! A *member* is an object, key or secret that belongs to a desired set.

use std::time::Duration;

use configurator_core::backoff::doubled;
use configurator_core::time::Timestamp;

/// The number of consecutive corrections that counts as contention with another writer.
const CONTENTION_THRESHOLD: u32 = 5;
/// The quiet period after which the count of corrections resets. It is longer than any pause.
const QUIET_PERIOD: Duration = Duration::from_mins(15);
/// The first pause between corrections after contention starts. Each later pause is twice as long as the previous one.
const FIRST_PAUSE: Duration = Duration::from_secs(5);
const MAX_PAUSE: Duration = Duration::from_mins(5);

/// The consecutive corrections of one member.
#[derive(Debug, Default)]
pub(super) struct Corrections {
    count: u32,
    last: Timestamp,
}

impl Corrections {
    /// Records a correction. Returns whether it starts contention.
    pub(super) fn record(&mut self, now: Timestamp) -> bool {
        if now.since(self.last) > QUIET_PERIOD {
            self.count = 0;
        }
        self.count = self.count.saturating_add(1);
        self.last = now;
        self.count == CONTENTION_THRESHOLD
    }

    /// Returns the earliest time of the next correction, or `None` if it may happen immediately.
    pub(super) fn next(&self) -> Option<Timestamp> {
        let doublings = self.count.checked_sub(CONTENTION_THRESHOLD)?;
        let pause = doubled(FIRST_PAUSE, doublings, MAX_PAUSE);
        Some(self.last.after(pause))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consecutive_corrections_back_off() {
        let mut corrections = Corrections::default();
        let mut now = Timestamp::from_millis(1_000_000_000);
        let mut pauses = Vec::new();
        for _ in 0..13 {
            corrections.record(now);
            let next = corrections.next().unwrap_or(now);
            pauses.push(next.since(now).as_secs());
            now = next;
        }
        assert_eq!(pauses, [0, 0, 0, 0, 5, 10, 20, 40, 80, 160, 300, 300, 300]);
        now = now.after(QUIET_PERIOD * 2);
        assert!(!corrections.record(now));
        assert_eq!(corrections.next(), None);
    }
}
