//! The backoff of a failed watch.

use std::time::Duration;

use configurator_core::backoff::RetryPolicy;
use kube::runtime::utils::Backoff;

const INITIAL_DELAY: Duration = Duration::from_millis(800);
/// The maximum delay. Other clients wait up to 30 s, but a host must catch up soon after an outage.
const MAX_DELAY: Duration = Duration::from_secs(8);

/// The backoff of a failed watch. It grows from 0.8 s to 8 s, until the watch delivers two events in a row. One event proves nothing,
/// because kube announces each attempt to list with the event `Init`.
pub struct WatchBackoff {
    failures: u32,
    /// True if the watch has delivered an event since its last failure.
    has_event: bool,
    seed: u64,
}

impl WatchBackoff {
    /// Creates a backoff with no failures recorded. `seed` determines the jitter.
    pub const fn new(seed: u64) -> Self {
        Self {
            failures: 0,
            has_event: false,
            seed,
        }
    }
}

impl Iterator for WatchBackoff {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        self.failures = self.failures.saturating_add(1);
        self.has_event = false;
        let policy = RetryPolicy {
            max_attempts: u32::MAX,
            initial_delay: INITIAL_DELAY,
            max_delay: MAX_DELAY,
            ..RetryPolicy::default()
        };
        Some(policy.delay(self.failures, self.seed))
    }
}

impl Backoff for WatchBackoff {
    /// Records an event. kube calls this method for each one.
    fn reset(&mut self) {
        if std::mem::replace(&mut self.has_event, true) {
            self.failures = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_grows_until_a_listing_succeeds() {
        let mut backoff = WatchBackoff::new(7);
        let mut fail_after = |events: usize| {
            (0..events).for_each(|_| backoff.reset());
            backoff.next()
        };
        let [first, .., last] = [1; 5].map(&mut fail_after);
        assert!(last > first.map(|first| first * 4), "{first:?}, {last:?}");
        assert_eq!(fail_after(2), first);
    }
}
