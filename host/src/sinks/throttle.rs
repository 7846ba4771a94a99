//! Holds back all requests to a server until its `Retry-After` has passed.
//!
//! A run that receives a `Retry-After` waits, but other runs are already in progress or learn of it later. All requests pass through the
//! throttle, so it holds them back here.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// The time until which requests to a server are held back, and the reason.
#[derive(Debug)]
pub struct Throttle {
    pause: Mutex<Option<RetryAfter>>,
    max_wait: Duration,
}

#[derive(Debug)]
struct RetryAfter {
    until: Instant,
    why: String,
}

impl Throttle {
    /// Creates an inactive throttle. Waits are capped at `max_wait`.
    #[must_use]
    pub const fn new(max_wait: Duration) -> Self {
        Self {
            pause: Mutex::new(None),
            max_wait,
        }
    }

    /// Records a response's status and its `Retry-After`, if any. `why` returns the server's message. The latest deadline wins.
    pub fn note(&self, status: u16, retry_after: Option<Duration>, why: impl FnOnce() -> String) {
        // With other statuses, `Retry-After` applies only to that request.
        let (429 | 503, Some(wait)) = (status, retry_after) else {
            return;
        };
        let until = Instant::now() + wait.min(self.max_wait);
        let mut pause = self.pause.lock().unwrap_or_else(PoisonError::into_inner);
        if pause.as_ref().is_none_or(|pause| pause.until <= until) {
            *pause = Some(RetryAfter { until, why: why() });
        }
    }

    /// Returns the remaining wait and its reason.
    pub fn left(&self) -> Option<(Duration, String)> {
        let pause = self.pause.lock().unwrap_or_else(PoisonError::into_inner);
        let pause = pause.as_ref()?;
        let left = pause.until.saturating_duration_since(Instant::now());
        // The host's clocks count whole milliseconds. Add one, so that no caller retries too early.
        (!left.is_zero()).then(|| (left + Duration::from_millis(1), pause.why.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_longest_retry_after_applies_up_to_its_cap_and_expires() {
        let throttle = Throttle::new(Duration::from_secs(5));
        let seconds = |seconds| Some(Duration::from_secs(seconds));
        throttle.note(429, None, || "no Retry-After".into());
        throttle.note(500, seconds(9), || "only for the request".into());
        assert_eq!(throttle.left(), None);
        throttle.note(429, seconds(u64::MAX), || "long".into());
        throttle.note(503, seconds(2), || "short".into());
        let left = Duration::from_millis(5001);
        assert_eq!(throttle.left(), Some((left, "long".into())));
        tokio::time::advance(Duration::from_secs(5)).await;
        assert_eq!(throttle.left(), None);
    }
}
