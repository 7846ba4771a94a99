//! Limits the rate at which runs start, across queues.

use std::fmt::Debug;
use std::sync::Arc;

use super::Queue;
use super::timers::Timer;
use crate::time::Timestamp;

/// A rate limiter that assigns start times to runs, for example across all Configurators of a namespace.
pub trait RateLimiter: Debug + Send + Sync {
    /// Reserves the next free start time for a run. A time in the past means that the run may start at once.
    fn reserve(&self, now: Timestamp) -> Timestamp;
}

impl<R> Queue<R> {
    /// Limits the rate at which runs start. Runs that resume after a pause do not count.
    #[must_use]
    pub fn with_rate_limiter(self, rate_limiter: Arc<dyn RateLimiter>) -> Self {
        Self {
            rate_limiter: Some(rate_limiter),
            ..self
        }
    }

    /// Returns whether a run may start now. If not, sets a timer for the reserved start time.
    pub(super) fn may_start(&mut self, now: Timestamp) -> bool {
        let Some(rate_limiter) = &self.rate_limiter else {
            return true;
        };
        if let Some(reserved) = self.reserved_start {
            return reserved <= now;
        }
        let reserved = rate_limiter.reserve(now);
        // A start that is granted stays so, whatever the clock says later.
        self.reserved_start = Some(Timestamp::default());
        if reserved > now {
            self.reserved_start = Some(reserved);
            self.timer(reserved, Timer::ReservedStart);
        }
        reserved <= now
    }
}
