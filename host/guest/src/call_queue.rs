//! The order in which calls run. A *turn* is the permission to run one call. A *tick* is the interval at which the runtime interrupts
//! running calls. The *owner* of a call is its Configurator.
//!
//! A call starts with a short turn and keeps it until it has used a tick of CPU time. Then it releases that turn and continues with a
//! *long* turn. If no long turn is free, the runtime aborts the call. The call then releases its memory, waits for a long turn, and runs
//! again. That is safe because a handler is a pure function. Short calls therefore never wait for long ones, whose owners alternate in slices.
//! If the last call for the same objects was long, the next one waits for a long turn before it starts. A low-priority call already counts
//! as long after a tenth of a tick.

use std::sync::Arc;
use std::time::Duration;

use configurator_background::fair_queue::{FairQueue, Turn};
use configurator_background::owners::Owner;
use configurator_core::handler::CallLimits;

use crate::long_calls::{CallKind, LongCalls};
use crate::owner::owner_of;

/// The input size, in bytes, at or above which a call starts with a long turn.
const LARGE_INPUT: u64 = 1 << 20;
/// The tick divisor for low-priority calls. Such a call counts as long once its CPU time exceeds a tick divided by this number. A
/// short call occupies a thread of the runtime until it ends, so many calls that use most of a tick would delay others.
const LOW_PRIORITY_TICK_DIVISOR: u32 = 10;

/// Hands out the short and long turns of calls.
pub struct CallQueue {
    short: Arc<FairQueue>,
    long: LongCalls,
    tick: Duration,
}

/// A call that waits for a turn or has one. Dropping it releases the turn.
pub struct QueuedCall<'q> {
    queue: &'q CallQueue,
    limits: CallLimits,
    /// The owner of the call's long turns.
    long_owner: Owner,
    /// The expected CPU time, if the call needs a long turn.
    expected: Option<Duration>,
    short: Option<Turn>,
    long: Option<Turn>,
}

/// The turn of a paused call. Dropping it releases the turn.
pub(crate) struct HeldTurn {
    short: Option<Turn>,
    long: Option<Turn>,
}

impl CallQueue {
    /// Creates a queue with this many short and long turns.
    #[must_use]
    pub fn new(short: u32, long: u32, tick: Duration) -> Self {
        Self {
            short: FairQueue::new(short),
            long: LongCalls::new(FairQueue::new(long)),
            tick,
        }
    }

    /// Adds a call with these limits and an input of this size in bytes. The call has no turn yet.
    #[must_use]
    pub fn enqueue(&self, limits: &CallLimits, input_size: u64) -> QueuedCall<'_> {
        let expected = self.long.expected(CallKind::of(limits));
        // A tick cannot interrupt the host while it copies the input to the guest.
        let is_large = input_size >= LARGE_INPUT;
        QueuedCall {
            queue: self,
            limits: *limits,
            long_owner: owner_of(limits),
            expected: expected.or(is_large.then_some(self.tick)),
            short: None,
            long: None,
        }
    }

    /// Returns the CPU time of a short turn.
    #[must_use]
    pub const fn tick(&self) -> Duration {
        self.tick
    }

    /// Returns how many calls wait for a long turn.
    #[must_use]
    pub(crate) fn waiting_long(&self) -> usize {
        self.long.turns().waiting()
    }
}

impl QueuedCall<'_> {
    /// Lets the call's long turns alternate with those of its owner's other namespaces.
    pub(crate) const fn in_namespace(mut self, namespace: u64) -> Self {
        self.long_owner.id ^= namespace as u128;
        self
    }

    /// Releases the turn. The call needs a long one next.
    pub(crate) fn give_way(&mut self) {
        drop(self.take_held());
        self.expected = self.expected.or(Some(self.queue.tick));
    }

    /// Waits for a turn: a long one if the call is expected to be long, otherwise a short one. Returns at once if the call has a turn.
    /// Among the short calls of one owner, those with [low priority](CallLimits::is_low_priority) come last.
    pub async fn take_turn(&mut self) {
        if self.short.is_some() || self.long.is_some() {
            return;
        }
        let owner = owner_of(&self.limits);
        let is_low_priority = self.limits.is_low_priority;
        match self.expected {
            Some(expected) => {
                self.long = Some(
                    self.queue
                        .long
                        .turns()
                        .take(self.long_owner, expected)
                        .await,
                );
            }
            None => {
                // Short turns have the same length, so the expected time only sets the order.
                let order = Duration::from_nanos(u64::from(is_low_priority));
                let mut turn = self.queue.short.take(owner, order).await;
                // A short call occupies its thread of the runtime. Yield first, so that ready tasks of other owners can join
                // the queue. Otherwise the runtime's task order would override the queue's order.
                if self.queue.short.is_contended(owner) {
                    tokio::task::yield_now().await;
                    turn.restart();
                }
                self.short = Some(turn);
            }
        }
    }

    /// Returns whether the call has a long turn.
    #[must_use]
    pub const fn is_long(&self) -> bool {
        self.long.is_some()
    }

    /// Releases the short turn, if the call has one. If the call has a long turn, it keeps that turn.
    pub(crate) fn release_short_turn(&mut self) {
        self.short = None;
    }

    /// Waits for memory without a turn, because a call that waits for its next slice may hold that memory. Then takes a turn again.
    pub(crate) async fn wait_for<T>(&mut self, memory: impl Future<Output = T>) -> T {
        self.release_short_turn();
        if let Some(turn) = self.long.take() {
            let (turn, memory) = turn.suspend_for(memory).await;
            self.long = Some(turn);
            return memory;
        }
        let memory = memory.await;
        self.take_turn().await;
        memory
    }

    /// Exchanges the short turn for a long one. Returns `None` if no long turn is free. The caller must then abort the call,
    /// [wait](Self::take_turn) for a long turn, and repeat the call.
    pub fn exchange_turn(&mut self) -> Option<Turn> {
        self.release_short_turn();
        let turn = self.long.take();
        let turn = turn.or_else(|| self.queue.long.turns().try_take(self.long_owner));
        self.expected = self.expected.or(Some(self.queue.tick));
        turn
    }

    /// Returns whether the call must leave its caller's thread.
    pub(crate) const fn needs_long_turn(&self) -> bool {
        self.is_long() || self.expected.is_some()
    }

    /// Takes back the result of [`exchange_turn`](Self::exchange_turn).
    pub(crate) fn keep_long_turn(&mut self, turn: Turn) {
        self.long = Some(turn);
    }

    /// Takes the turn away from the call.
    pub(crate) const fn take_held(&mut self) -> HeldTurn {
        HeldTurn {
            short: self.short.take(),
            long: self.long.take(),
        }
    }

    /// Continues with the turn of a paused call. The call becomes long if all its answers took more than a tick of CPU time.
    pub(crate) fn resume(&mut self, held: HeldTurn, answer_time: Duration) {
        (self.short, self.long) = (held.short, held.long);
        if answer_time > self.queue.tick {
            self.expected.get_or_insert(answer_time);
        }
    }

    /// Releases the turn, and records whether the call was long.
    pub fn end(self, cpu_time: Duration) {
        let tick = self.queue.tick;
        let threshold = if self.limits.is_low_priority {
            tick / LOW_PRIORITY_TICK_DIVISOR
        } else {
            tick
        };
        let long_time = Some(cpu_time).filter(|time| *time > threshold);
        if long_time.is_some() || self.expected.is_some() {
            self.queue
                .long
                .record(CallKind::of(&self.limits), long_time);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicU32;
    use std::sync::atomic::Ordering::Relaxed;

    use futures::FutureExt as _;
    use tokio::task::{JoinSet, yield_now};

    use super::*;

    const TICK: Duration = Duration::from_millis(10);

    fn limits(objects: u64) -> CallLimits {
        CallLimits {
            objects,
            ..CallLimits::default()
        }
    }

    #[test]
    fn a_long_call_waits_without_a_short_turn_until_a_long_one_is_free() {
        let queue = CallQueue::new(1, 1, TICK);
        let mut first = queue.enqueue(&limits(1), 0);
        assert!(first.take_turn().now_or_never().is_some());
        assert!(!first.is_long());
        let long = first.exchange_turn();
        assert!(long.is_some());
        let mut second = queue.enqueue(&limits(2), 0);
        assert!(second.take_turn().now_or_never().is_some());
        assert!(second.exchange_turn().is_none());
        assert!(second.take_turn().now_or_never().is_none());
        let mut third = queue.enqueue(&limits(3), 0);
        assert!(third.take_turn().now_or_never().is_some());
        drop(long);
        assert!(second.take_turn().now_or_never().is_some());
        assert!(second.is_long());
    }

    #[test]
    fn the_next_call_for_the_same_objects_begins_with_a_long_turn() {
        let queue = CallQueue::new(1, 1, TICK);
        for (cpu_time, next_is_long) in [(2 * TICK, true), (TICK, false)] {
            queue.enqueue(&limits(1), 0).end(cpu_time);
            let mut next = queue.enqueue(&limits(1), 0);
            assert!(next.take_turn().now_or_never().is_some());
            assert_eq!(next.is_long(), next_is_long);
        }
        let low_priority = CallLimits {
            is_low_priority: true,
            ..limits(3)
        };
        for (cpu_time, next_is_long) in [(TICK / 5, true), (TICK / 10, false)] {
            queue.enqueue(&low_priority, 0).end(cpu_time);
            let mut next = queue.enqueue(&low_priority, 0);
            assert!(next.take_turn().now_or_never().is_some());
            assert_eq!(next.is_long(), next_is_long);
        }
        for (input_size, is_long) in [(LARGE_INPUT - 1, false), (LARGE_INPUT, true)] {
            let mut other = queue.enqueue(&limits(2), input_size);
            assert!(other.take_turn().now_or_never().is_some());
            assert_eq!(other.is_long(), is_long);
        }
    }

    /// Each group has a weight and a number of tasks. Each task makes calls that end in one poll, and does other work between them.
    #[tokio::test]
    async fn groups_share_time_by_their_weights_if_no_call_is_interrupted() {
        const GROUPS: [(u32, u32); 2] = [(1, 12), (3, 4)];
        const CALLS: u32 = 2000;
        let queue = Arc::new(CallQueue::new(1, 1, TICK));
        let counts: Arc<[AtomicU32; 2]> = Arc::default();
        let mut tasks = JoinSet::new();
        for (group, (weight, size)) in GROUPS.into_iter().enumerate() {
            for task in 0..size {
                let limits = CallLimits {
                    owner: u128::from(task % 3) + 10 * group as u128,
                    group: group as u128,
                    weight,
                    ..limits(u64::from(task) + 100 * group as u64)
                };
                let (queue, counts) = (queue.clone(), counts.clone());
                tasks.spawn(async move {
                    while counts.iter().map(|count| count.load(Relaxed)).sum::<u32>() < CALLS {
                        let mut call = queue.enqueue(&limits, 0);
                        call.take_turn().await;
                        counts[group].fetch_add(1, Relaxed);
                        call.end(Duration::ZERO);
                        for _ in 0..3 {
                            yield_now().await;
                        }
                    }
                });
            }
        }
        tasks.join_all().await;
        let [light, heavy] = [0, 1].map(|group| counts[group].load(Relaxed));
        // The expected ratio is three, with a margin because the durations of turns vary.
        assert!(heavy > 2 * light, "{light} and {heavy} calls");
    }
}
