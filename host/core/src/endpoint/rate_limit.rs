//! The rate limit of an endpoint, as the generic cell rate algorithm defines it.

use std::time::Duration;

/// A validated `rateLimit`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RateLimit {
    /// The time that each request adds to the *backlog*, which shrinks as time passes.
    pub interval: Duration,
    /// The number of requests that may start together if there is no backlog.
    pub burst: u32,
}

impl RateLimit {
    /// Returns how long the next request must wait.
    #[must_use]
    pub fn delay(self, backlog: Duration) -> Duration {
        backlog.saturating_sub(self.interval.saturating_mul(self.burst.saturating_sub(1)))
    }
}
