//! Holds back all requests to a server until its `Retry-After` has passed.
//!
//! A run that receives a `Retry-After` waits, but other runs may not know about that response yet. All requests pass through the throttle,
//! so it also holds back the requests of those runs.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// The time until which the host holds back requests to a server, and the reason.
#[derive(Debug)]
pub struct Throttle {
    pause: Mutex<Option<RetryAfter>>,
    max_wait: Duration,
}

#[derive(Debug)]
struct RetryAfter {
    until: Instant,
    reason: String,
}

impl Throttle {
    /// Creates an inactive throttle. It caps waits at `max_wait`.
    #[must_use]
    pub const fn new(max_wait: Duration) -> Self {
        Self {
            pause: Mutex::new(None),
            max_wait,
        }
    }

    /// Records a response's status and its `Retry-After`, if any. `reason` returns the server's message. The latest deadline wins.
    pub fn record(
        &self,
        status: u16,
        retry_after: Option<Duration>,
        reason: impl FnOnce() -> String,
    ) {
        // With other statuses, `Retry-After` applies only to that request.
        let (429 | 503, Some(wait)) = (status, retry_after) else {
            return;
        };
        let until = Instant::now() + wait.min(self.max_wait);
        let mut pause = self.pause.lock().unwrap_or_else(PoisonError::into_inner);
        if pause.as_ref().is_none_or(|pause| pause.until <= until) {
            *pause = Some(RetryAfter {
                until,
                reason: reason(),
            });
        }
    }

    /// Returns the remaining wait and its reason.
    pub fn remaining(&self) -> Option<(Duration, String)> {
        let pause = self.pause.lock().unwrap_or_else(PoisonError::into_inner);
        let pause = pause.as_ref()?;
        let remaining = pause.until.saturating_duration_since(Instant::now());
        // The host's clocks count whole milliseconds. Add 1 ms, so that no caller retries too early.
        (!remaining.is_zero()).then(|| (remaining + Duration::from_millis(1), pause.reason.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_longest_retry_after_applies_up_to_its_cap_and_expires() {
        let throttle = Throttle::new(Duration::from_secs(5));
        let seconds = |seconds| Some(Duration::from_secs(seconds));
        throttle.record(429, None, || "no Retry-After".into());
        throttle.record(500, seconds(9), || "only for the request".into());
        assert_eq!(throttle.remaining(), None);
        throttle.record(429, seconds(u64::MAX), || "long".into());
        throttle.record(503, seconds(2), || "short".into());
        let remaining = Duration::from_millis(5001);
        assert_eq!(throttle.remaining(), Some((remaining, "long".into())));
        tokio::time::advance(Duration::from_secs(5)).await;
        assert_eq!(throttle.remaining(), None);
    }
}
