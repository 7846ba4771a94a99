//! Short pauses for threads that use a processor for a long time.
//!
//! Kernel threads, such as those that complete disk writes, do not immediately preempt a thread of another control group, regardless of its
//! policy and priority. Without these pauses they would wait for the next scheduler tick, about 4 ms.

use std::cell::Cell;
use std::thread;
use std::time::{Duration, Instant};

/// The duration of a pause.
pub const PAUSE: Duration = Duration::from_micros(50);
/// The time that a job works between two pauses.
const WORK_INTERVAL: Duration = Duration::from_millis(1);

thread_local! {
    /// The time at which this thread's job started or last paused.
    static LAST_PAUSE: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Records that a job starts on this thread.
pub(crate) fn start_job() {
    LAST_PAUSE.set(Some(Instant::now()));
}

/// Pauses a [background](crate::work::Background) job if it has worked for 1 ms. Does nothing on other threads. Jobs call this between
/// steps that each take less than 1 ms.
pub fn pause_if_due() {
    let is_due = LAST_PAUSE
        .get()
        .is_some_and(|paused_at| paused_at.elapsed() >= WORK_INTERVAL);
    if is_due {
        thread::sleep(PAUSE);
        start_job();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_pauses_after_each_millisecond() {
        // Other threads do not pause.
        pause_if_due();
        assert!(LAST_PAUSE.get().is_none());
        let job = thread::spawn(|| {
            start_job();
            let started_at = LAST_PAUSE.get();
            while LAST_PAUSE.get() == started_at {
                pause_if_due();
            }
            LAST_PAUSE
                .get()
                .zip(started_at)
                .map(|(paused_at, started_at)| paused_at - started_at)
        });
        let worked = job.join().unwrap().unwrap();
        assert!(worked >= WORK_INTERVAL + PAUSE, "{worked:?}");
    }
}
