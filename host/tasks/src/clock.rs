//! The host's only source of time.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::time::Timestamp;

/// A source of the current time and of timers. An embedder can provide its own.
#[async_trait]
pub trait Clock: Send + Sync + 'static {
    /// Returns the current time. It may move backward, but only as far as the system clock does.
    fn now(&self) -> Timestamp;

    /// Returns when `span` has passed.
    async fn sleep(&self, span: Duration);
}

/// The system's clock.
#[derive(Debug, Default, Clone, Copy)]
pub struct SystemClock;

#[async_trait]
impl Clock for SystemClock {
    #[expect(
        clippy::disallowed_methods,
        reason = "the host reads the system time only here"
    )]
    fn now(&self) -> Timestamp {
        let since_epoch = std::time::SystemTime::now()
            .duration_since(std::time::UNIX_EPOCH)
            .unwrap_or_default();
        Timestamp::from_millis(i64::try_from(since_epoch.as_millis()).unwrap_or(i64::MAX))
    }

    async fn sleep(&self, span: Duration) {
        tokio::time::sleep(span).await;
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
