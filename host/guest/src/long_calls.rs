//! Remembers which calls are likely to be long, and runs them on threads of low priority.
//!
//! A call is *long* if it uses more than a tick of CPU time. A *tick* is the interval at which the runtime interrupts running calls. A
//! *long turn* is the permission to run one long call.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::Builder;
use std::time::{Duration, Instant};

use configurator_background::budget::MemoryBudget;
use configurator_background::fair_queue::{FairQueue, Turn};
use configurator_background::pause::PAUSE;
use configurator_background::priority::{CpuShare, lower_priority, run_when_idle};
use configurator_core::handler::CallLimits;
use tokio::sync::oneshot;

use crate::deadline::{cpu_since, excuse_wait, thread_cpu_nanos};
use crate::drive::{DriveError, Fiber, Progress, drive_while};
use crate::ticker::{ShortTicks, Ticker};

/// The stack size of a long call's thread, in bytes. The call itself has a separate stack.
const STACK: usize = 256 << 10;
/// The time for which a long call runs before it offers its turn to other owners.
const SLICE: Duration = Duration::from_millis(100);
/// The initial and the maximum time for which processors count as busy after a thread has starved. The time doubles if threads starve
/// repeatedly. It is short at first, because processors are often busy only briefly. It grows because a thread takes up to 1.5 s to notice
/// starvation.
const BUSY_PERIODS: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(10)];
/// The window for repeated starvation. A starvation counts as repeated if it follows the previous one within this time.
const REPEAT_WINDOW: Duration = Duration::from_secs(20);
/// The maximum number of call kinds that the tracker remembers as long.
const MAX_KINDS: usize = 4096;

/// Long turns, and the kinds of call that need them.
pub struct LongCalls {
    turns: Arc<FairQueue>,
    history: Mutex<History>,
}

#[derive(Default)]
struct History {
    /// The CPU time of the last call of each kind, with its sequence number among the long calls.
    kinds: HashMap<CallKind, (Duration, u64)>,
    /// The number of long calls recorded so far.
    recorded: u64,
}

/// The calls of one owner for the same objects. The tracker expects them to take the same time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct CallKind {
    owner: u128,
    objects: u64,
}

impl CallKind {
    /// Returns the kind of a call with these limits.
    #[must_use]
    pub const fn of(limits: &CallLimits) -> Self {
        Self {
            owner: limits.owner,
            objects: limits.objects,
        }
    }
}

impl LongCalls {
    /// Creates a tracker that uses these long turns.
    #[must_use]
    pub fn new(turns: Arc<FairQueue>) -> Self {
        Self {
            turns,
            history: Mutex::default(),
        }
    }

    /// Returns the long turns.
    #[must_use]
    pub fn turns(&self) -> &Arc<FairQueue> {
        &self.turns
    }

    /// Returns the CPU time of the last call of this kind, if that call was long.
    #[must_use]
    pub fn expected(&self, kind: CallKind) -> Option<Duration> {
        Some(self.history().kinds.get(&kind)?.0)
    }

    /// Records the CPU time of a long call. If `long_time` is `None`, the call was short, so the tracker forgets its kind.
    pub fn record(&self, kind: CallKind, long_time: Option<Duration>) {
        let mut known = self.history();
        let Some(time) = long_time else {
            known.kinds.remove(&kind);
            return;
        };
        if known.kinds.len() >= MAX_KINDS && !known.kinds.contains_key(&kind) {
            let oldest = known.kinds.iter().min_by_key(|(_, (_, number))| *number);
            if let Some(oldest) = oldest.map(|(kind, _)| *kind) {
                known.kinds.remove(&oldest);
            }
        }
        known.recorded = known.recorded.saturating_add(1);
        let number = known.recorded;
        known.kinds.insert(kind, (time, number));
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs a call to completion, in [slices](SLICE) between which the calls of other owners run. A call keeps its memory between slices. It
/// therefore also keeps its turn while less than a quarter of `memory` is free, which short calls need.
///
/// Returns `None` if `must_abort` asks for that after a slice. Its argument is the CPU time of the slice.
///
/// A slice runs on an idle-priority thread, which runs only while a processor is idle. If the call starves there, it continues on
/// low-priority threads. Other calls also use those while the processors count as [busy](BUSY_PERIODS).
pub(crate) async fn run<T: Send + 'static>(
    mut turn: Turn,
    mut call: Fiber<'static, T>,
    ticker: &Ticker,
    memory: &MemoryBudget,
    mut must_abort: impl FnMut(Duration) -> bool,
) -> Result<Option<(Turn, T)>, DriveError> {
    let mut has_starved = false;
    let mut waited = Duration::ZERO;
    let mut slice = SLICE.saturating_sub(turn.elapsed());
    loop {
        let short_ticks = (!has_starved && !processors_are_busy()).then(|| ticker.shorten());
        let drive = move || {
            excuse_wait(waited);
            let cpu = thread_cpu_nanos();
            (run_slice(call, slice, short_ticks), cpu_since(cpu))
        };
        let (progress, is_starved, cpu_time);
        (turn, ((progress, is_starved), cpu_time)) = on_thread(turn, drive).await?;
        call = match progress? {
            Progress::Finished(result) => return Ok(Some((turn, result))),
            Progress::Yielded(_) if must_abort(cpu_time) => return Ok(None),
            Progress::Yielded(suspended) => suspended,
        };
        if is_starved {
            has_starved = true;
            let mut last_starvation = last_starvation();
            *last_starvation = Some(Starvation::after(*last_starvation, Instant::now()));
        }
        let suspended_at = Instant::now();
        if memory.reserved() <= memory.limit() / 4 * 3 {
            turn = turn.renew().await;
        }
        (waited, slice) = (suspended_at.elapsed(), SLICE);
    }
}

/// Runs a call on this thread until it finishes or `slice` has passed. Also returns whether it got less than a quarter of a processor in a
/// whole slice at idle priority. That priority needs `short_ticks`, because the thread sleeps briefly at each tick.
fn run_slice<T>(
    call: Fiber<'static, T>,
    slice: Duration,
    short_ticks: Option<ShortTicks>,
) -> (Result<Progress<'static, T>, DriveError>, bool) {
    let (started_at, cpu) = (Instant::now(), thread_cpu_nanos());
    let Some(_short_ticks) = short_ticks else {
        lower_priority(CpuShare::Quarter);
        return (drive_while(call, || started_at.elapsed() < slice), false);
    };
    run_when_idle();
    let progress = drive_while(call, || {
        std::thread::sleep(PAUSE);
        started_at.elapsed() < slice
    });
    let wall = started_at.elapsed();
    (progress, wall >= SLICE && cpu_since(cpu) < wall / 4)
}

/// Returns whether an idle-priority thread is likely to starve.
fn processors_are_busy() -> bool {
    last_starvation()
        .is_some_and(|last_starvation| last_starvation.at.elapsed() < last_starvation.busy_for)
}

/// Locks the record of the last starvation of an idle-priority thread in this process.
fn last_starvation() -> MutexGuard<'static, Option<Starvation>> {
    static STARVED: Mutex<Option<Starvation>> = Mutex::new(None);
    STARVED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The time at which a thread starved, and how long processors count as busy from then on.
#[derive(Clone, Copy)]
struct Starvation {
    at: Instant,
    busy_for: Duration,
}

impl Starvation {
    /// Returns the state after a thread starves at this time. Threads that starve together count as one.
    fn after(last: Option<Self>, at: Instant) -> Self {
        let [initial, max] = BUSY_PERIODS;
        let busy_for = match last.map(|last| (last, at.saturating_duration_since(last.at))) {
            Some((last, elapsed)) if elapsed < last.busy_for => return last,
            Some((last, elapsed)) if elapsed < REPEAT_WINDOW => {
                last.busy_for.saturating_mul(2).min(max)
            }
            _ => initial,
        };
        Self { at, busy_for }
    }
}

/// Runs `drive` on its own thread. The turn lasts until `drive` has returned, even if the future is dropped.
async fn on_thread<T: Send + 'static>(
    turn: Turn,
    drive: impl FnOnce() -> T + Send + 'static,
) -> Result<(Turn, T), DriveError> {
    let (sender, result) = oneshot::channel();
    Builder::new()
        .name("guest-call".into())
        .stack_size(STACK)
        .spawn(move || {
            let output = drive();
            // The caller may have dropped the future.
            let _ = sender.send((turn, output));
        })
        .map_err(DriveError::Thread)?;
    result.await.map_err(|_| DriveError::Closed)
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXPECTED: Duration = Duration::from_millis(50);

    #[test]
    fn a_kind_counts_as_long_until_one_of_its_calls_is_short() {
        let calls = LongCalls::new(FairQueue::new(1));
        let kind = |objects| CallKind { owner: 1, objects };
        calls.record(kind(0), Some(EXPECTED));
        assert_eq!(calls.expected(kind(0)), Some(EXPECTED));
        assert_eq!(calls.expected(kind(1)), None);
        calls.record(kind(0), None);
        assert_eq!(calls.expected(kind(0)), None);
        for objects in 0..2 * MAX_KINDS as u64 {
            calls.record(kind(objects), Some(EXPECTED));
        }
        assert_eq!(calls.history().kinds.len(), MAX_KINDS);
    }

    #[test]
    fn the_busy_period_grows_if_threads_starve_repeatedly() {
        let mut last_starvation = None;
        let mut at = Instant::now();
        let mut starve_after = |seconds| {
            at += Duration::from_secs(seconds);
            last_starvation
                .insert(Starvation::after(last_starvation, at))
                .busy_for
                .as_millis()
        };
        let busy = [1, 1, 2, 3, 5, 9, 11, 19, 20, 0].map(&mut starve_after);
        let expected = [
            500, 1000, 2000, 4000, 8000, 10_000, 10_000, 10_000, 500, 500,
        ];
        assert_eq!(busy, expected);
    }

    #[tokio::test]
    async fn a_call_runs_on_a_thread_of_its_own_and_returns_its_turn() {
        let calls = LongCalls::new(FairQueue::new(1));
        let turn = calls.turns().try_take(0).unwrap();
        let here = std::thread::current().id();
        let call = Box::pin(async { std::thread::current().id() });
        let ticker = Ticker::start(wasmtime::Engine::default(), EXPECTED).unwrap();
        let memory = MemoryBudget::new(0);
        assert_ne!(
            run(turn, call, &ticker, &memory, |_| false)
                .await
                .unwrap()
                .unwrap()
                .1,
            here
        );
        assert!(calls.turns().try_take(0).is_some());
    }
}
