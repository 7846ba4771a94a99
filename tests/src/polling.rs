//! Polls a condition of a test.

use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::time::{Instant, sleep};

const MIN_PAUSE: Duration = Duration::from_millis(20);
const MAX_PAUSE: Duration = Duration::from_millis(500);
/// The length of a pause, as a multiple of the duration of the previous check.
const PAUSE_FACTOR: u32 = 8;

/// Waits until `condition` returns true.
///
/// # Errors
/// Fails if that takes longer than `timeout`, or `condition` fails.
pub async fn until(
    description: &str,
    timeout: Duration,
    mut condition: impl AsyncFnMut() -> Result<bool>,
) -> Result<()> {
    let waiting = async {
        let mut polling = Polling::start();
        while !condition().await? {
            polling.pause().await;
        }
        Ok(())
    };
    tokio::time::timeout(timeout, waiting)
        .await
        .with_context(|| format!("timed out waiting for: {description}"))?
}

/// Pauses longer after an expensive check, so that polling leaves the CPU to the work that the test awaits.
pub struct Polling {
    started_at: Instant,
    check_started_at: Instant,
}

impl Polling {
    /// Starts to time the first check.
    #[must_use]
    pub fn start() -> Self {
        let now = Instant::now();
        Self {
            started_at: now,
            check_started_at: now,
        }
    }

    /// Waits 20 to 500 ms until the next check is due. Above the minimum, a pause lasts at most half as long as the total time since
    /// polling started.
    pub async fn pause(&mut self) {
        let pause = self.check_started_at.elapsed() * PAUSE_FACTOR;
        let pause = pause.min(self.started_at.elapsed() / 2);
        sleep(pause.clamp(MIN_PAUSE, MAX_PAUSE)).await;
        self.check_started_at = Instant::now();
    }
}
