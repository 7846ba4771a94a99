//! The host's only source of time.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use async_trait::async_trait;
use configurator_core::time::Timestamp;
use parking_lot::Mutex;

/// A source of the current time and of timers. An embedder can provide its own.
#[async_trait]
pub trait Clock: Send + Sync + 'static {
    /// Returns the current time. If it moves backward, each delay in progress grows by that step.
    fn now(&self) -> Timestamp;

    /// Returns when `span` has passed.
    async fn sleep(&self, span: Duration);
}

/// The system's clock, without its steps back. After such a step, it runs at half speed until the system has caught up. Delays then take
/// at most twice as long, and no scheduled time comes twice.
#[derive(Debug, Default, Clone, Copy)]
pub struct SystemClock;

#[async_trait]
impl Clock for SystemClock {
    #[expect(
        clippy::disallowed_methods,
        reason = "the host reads the system time only here"
    )]
    fn now(&self) -> Timestamp {
        static LAST: Mutex<Option<(Instant, Duration)>> = Mutex::new(None);
        let mut last = LAST.lock();
        let (instant, system) = (Instant::now(), SystemTime::now());
        let system = system.duration_since(UNIX_EPOCH).unwrap_or_default();
        let since_epoch = last.map_or(system, |(at, time)| steadied(time, instant - at, system));
        *last = Some((instant, since_epoch));
        Timestamp::from_millis(i64::try_from(since_epoch.as_millis()).unwrap_or(i64::MAX))
    }

    async fn sleep(&self, span: Duration) {
        tokio::time::sleep(span).await;
    }
}

/// The largest step back that [`SystemClock`] absorbs. It covers a hardware clock in the wrong time zone. A time that is further ahead was
/// plainly wrong, and must not stay in timestamps for days.
const MAX_STEP: Duration = Duration::from_hours(24);

/// Returns the time that follows `last` after `elapsed`, while the system's time is `system`.
fn steadied(last: Duration, elapsed: Duration, system: Duration) -> Duration {
    match last.saturating_sub(system) > MAX_STEP {
        true => system,
        false => system.max(last + elapsed / 2),
    }
}

/// A clock that starts at a given time and follows Tokio's clock. With a paused runtime, it provides virtual time.
#[derive(Debug, Clone, Copy)]
pub struct VirtualClock {
    start: Timestamp,
    started_at: tokio::time::Instant,
}

impl VirtualClock {
    /// Creates a clock whose current time is `start`.
    #[must_use]
    pub fn starting_at(start: Timestamp) -> Self {
        Self {
            start,
            started_at: tokio::time::Instant::now(),
        }
    }
}

#[async_trait]
impl Clock for VirtualClock {
    fn now(&self) -> Timestamp {
        self.start.after(self.started_at.elapsed())
    }

    async fn sleep(&self, span: Duration) {
        tokio::time::sleep(span).await;
    }
}

/// A shared clock.
pub type SharedClock = Arc<dyn Clock>;

/// Sleeps until `at`. Never returns if `at` is `None`.
pub async fn sleep_until(clock: SharedClock, at: Option<Timestamp>) {
    match at {
        Some(at) => clock.sleep(at.since(clock.now())).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_back_slows_the_clock_until_the_system_has_caught_up() {
        let minutes = |count| Duration::from_hours(1000) + Duration::from_mins(count);
        let mut time = minutes(60);
        let times = Vec::from_iter((1..=5).map(|step| {
            time = steadied(time, Duration::from_mins(40), minutes(step * 40));
            time
        }));
        assert_eq!(times, [80, 100, 120, 160, 200].map(minutes));
        let second = Duration::from_secs(1);
        assert_eq!(steadied(minutes(9999), second, minutes(0)), minutes(0));
    }
}
