//! Enforces the time limit of a call.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

use crate::drive::yield_once;

/// The wall time limit of a call, as a multiple of its deadline.
const WALL_FACTOR: u32 = 10;

thread_local! {
    static EXCUSED_WAIT: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// Exempts this much wall time from the limit of the call that continues on this thread, because it has waited for other calls.
pub(crate) fn excuse_wait(wait: Duration) {
    EXCUSED_WAIT.set(wait);
}

/// The clocks of one call. Read them only on the thread that runs the call.
#[derive(Debug, Clone)]
pub(crate) struct Stopwatch {
    marks: Arc<Marks>,
    wall: Instant,
}

#[derive(Debug)]
struct Marks {
    /// The thread's CPU clock at the start, in nanoseconds, adjusted as if the whole call had run on this thread.
    cpu: AtomicI64,
    /// The wall time from the start to the end of the last pause, plus later [waits](excuse_wait), in nanoseconds.
    resumed: AtomicU64,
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
            marks: Arc::new(Marks {
                cpu: AtomicI64::new(thread_cpu_nanos()),
                resumed: AtomicU64::new(0),
            }),
            wall: Instant::now(),
        }
    }

    /// Returns the CPU time since the start.
    pub(crate) fn cpu(&self) -> Duration {
        cpu_since(self.marks.cpu.load(Ordering::Relaxed))
    }

    fn cpu_nanos(&self) -> i64 {
        thread_cpu_nanos().saturating_sub(self.marks.cpu.load(Ordering::Relaxed))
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
        let resumed = Duration::from_nanos(self.marks.resumed.load(Ordering::Relaxed));
        let used = self.wall().saturating_sub(resumed);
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
        self.marks.cpu.store(start, Ordering::Relaxed);
        let wait = u64::try_from(EXCUSED_WAIT.take().as_nanos()).unwrap_or(0);
        self.marks.resumed.fetch_add(wait, Ordering::Relaxed);
    }

    /// Yields for a round of reads. Each round has its own limit of wall time, because a long call waits for a processor in each.
    pub(crate) async fn pause(&self) {
        self.clone().yield_once().await;
        let resumed = u64::try_from(self.wall().as_nanos()).unwrap_or(u64::MAX);
        self.marks.resumed.store(resumed, Ordering::Relaxed);
    }
}

/// Returns the CPU time of this thread since an earlier result of [`thread_cpu_nanos`].
pub(crate) fn cpu_since(start: i64) -> Duration {
    Duration::from_nanos(u64::try_from(thread_cpu_nanos().saturating_sub(start)).unwrap_or(0))
}

/// Returns the CPU time of this thread, in nanoseconds.
pub(crate) fn thread_cpu_nanos() -> i64 {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    time.tv_sec
        .saturating_mul(1_000_000_000)
        .saturating_add(time.tv_nsec)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drive::drive_blocking;

    #[test]
    fn a_wait_for_other_calls_does_not_count_as_wall_time() {
        let (deadline, wait) = (Duration::from_secs(1), Duration::from_secs(11));
        let mut stopwatch = Stopwatch::start();
        stopwatch.wall = stopwatch.wall.checked_sub(wait).unwrap();
        assert!(stopwatch.check(deadline).is_err());
        excuse_wait(wait);
        drive_blocking(Box::pin(stopwatch.clone().yield_once())).unwrap();
        assert!(stopwatch.check(deadline).is_ok());
    }
}
