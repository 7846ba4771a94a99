//! Enforces the time limit of a call.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

use crate::drive::yield_once;

/// The wall time limit of a call, as a multiple of its deadline.
const WALL_FACTOR: u32 = 10;

/// The clocks of one call. Read them only on the thread that runs the call.
#[derive(Debug, Clone)]
pub(crate) struct Stopwatch {
    /// The thread's CPU clock at the start, in nanoseconds, adjusted as if the whole call had run on this thread.
    cpu: Arc<AtomicI64>,
    wall: Instant,
}

/// A call ran too long.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DeadlineExceeded {
    /// The call exceeded its CPU time.
    #[error("it used {used:.0?} of CPU time")]
    Cpu { used: Duration },
    /// The call exceeded its wall time.
    #[error("it took {used:?} of wall time")]
    Wall { used: Duration },
}

impl Stopwatch {
    /// Starts both clocks.
    pub(crate) fn start() -> Self {
        Self {
            cpu: Arc::new(AtomicI64::new(thread_cpu_nanos())),
            wall: Instant::now(),
        }
    }

    /// Returns the CPU time since the start.
    pub(crate) fn cpu(&self) -> Duration {
        Duration::from_nanos(u64::try_from(self.cpu_nanos()).unwrap_or(0))
    }

    fn cpu_nanos(&self) -> i64 {
        thread_cpu_nanos().saturating_sub(self.cpu.load(Ordering::Relaxed))
    }

    /// Returns the wall time since the start.
    pub(crate) fn wall(&self) -> Duration {
        self.wall.elapsed()
    }

    /// Returns the CPU time since the start.
    ///
    /// # Errors
    /// Fails if the call has exceeded its deadline.
    pub(crate) fn check(&self, deadline: Duration) -> Result<Duration, DeadlineExceeded> {
        let cpu_time = self.cpu();
        if cpu_time > deadline {
            return Err(DeadlineExceeded::Cpu { used: cpu_time });
        }
        let used = self.wall();
        if used > deadline.saturating_mul(WALL_FACTOR) {
            return Err(DeadlineExceeded::Wall { used });
        }
        Ok(cpu_time)
    }

    /// Stops the CPU clock, [yields](yield_once), and resumes with the clock of the thread that polls the call next.
    pub(crate) async fn yield_once(self) {
        let used = self.cpu_nanos();
        yield_once().await;
        let start = thread_cpu_nanos().saturating_sub(used);
        self.cpu.store(start, Ordering::Relaxed);
    }
}

/// Returns the CPU time of this thread, in nanoseconds.
pub(crate) fn thread_cpu_nanos() -> i64 {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    time.tv_sec
        .saturating_mul(1_000_000_000)
        .saturating_add(time.tv_nsec)
}
