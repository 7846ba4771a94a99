//! The memory budget for server responses. The responses of all runs in progress count against this one budget.
//!
//! A response reserves memory while the sink reads it. Its run keeps that memory until the run ends, because the next phase receives
//! the response. A run can therefore hold memory while it waits for more. These rules prevent deadlocks between runs:
//!
//! - The budget has a part that all runs share, and one *reserve* that belongs to one run at a time.
//! - A response that does not fit into the shared part queues for shared memory or for the reserve, whichever is free first.
//! - The run that holds the reserve never waits for memory. Bytes that do not fit into the shared part use the reserve. The budget refuses
//!   a response that does not fit there either. That run therefore always ends or pauses, and passes the reserve to the next waiting run.
//! - Paused runs keep memory for the responses that they retain, up to half of the shared part in total. A run that cannot get this memory
//!   ends instead of pausing, and restarts later.
//! - A run that waits for memory holds nothing else that other runs wait for. The host sends requests between handler calls, so the run
//!   holds neither guest memory nor a turn in the call queue. The run also lends its concurrency slot to other runs. The run that holds the
//!   reserve never waits for a slot or for the runs of suspects. Suspects are objects that are expensive or have failed before.

use std::fmt;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use configurator_background::budget::{MemoryBudget, Reservation};
use configurator_background::memory::Share;
use configurator_background::work::LARGE_DOCUMENT_BYTES;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::SinkResponse;
use tokio::sync::Notify;
use tokio::sync::futures::Notified;

/// The maximum size of one response from Kubernetes, in bytes. For a list, the limit covers all its pages.
pub const MAX_RESPONSE_SIZE: usize = 64 << 20;
/// The size of the reserve, in bytes. The largest response fits into it.
const RESERVE: u64 = MAX_RESPONSE_SIZE as u64;
/// The minimum memory budget for responses, in bytes.
pub const MIN_RESPONSE_MEMORY: u64 = RESERVE + (16 << 20);
/// The default memory budget for responses: an eighth of the process's memory limit.
pub const RESPONSE_MEMORY: Share = Share::new(8, MIN_RESPONSE_MEMORY);
/// The number of bytes that a response reserves before its size is known.
const INITIAL_RESERVATION: u64 = 64 << 10;

/// The memory budget for responses. Clones share the same budget.
#[derive(Debug, Clone)]
pub struct ResponseBudget {
    shared: MemoryBudget,
    /// A budget of one unit. The run that holds this unit owns the reserve.
    reserve: MemoryBudget,
    /// The portion of the shared part that paused runs may hold.
    paused: MemoryBudget,
}

/// The memory reserved for the responses of a paused run. Dropping it releases the memory.
#[derive(Debug, Default)]
pub struct PausedResponses {
    shared: Option<Reservation>,
    /// The matching reservation in the budget for paused runs.
    _paused: Option<Reservation>,
}

impl ResponseBudget {
    /// Creates a budget of `bytes`, but at least [`MIN_RESPONSE_MEMORY`].
    #[must_use]
    pub fn new(bytes: u64) -> Self {
        let shared = bytes.max(MIN_RESPONSE_MEMORY).saturating_sub(RESERVE);
        Self {
            shared: MemoryBudget::new(shared),
            reserve: MemoryBudget::new(1),
            paused: MemoryBudget::new(shared / 2),
        }
    }

    /// Creates an empty reservation for a new run.
    #[must_use]
    pub fn run(&self) -> RunResponses {
        self.resume(PausedResponses::default())
    }

    /// Restores the reservation of a paused run from the memory that it kept.
    #[must_use]
    pub fn resume(&self, paused: PausedResponses) -> RunResponses {
        let held = HeldMemory {
            shared: paused.shared,
            ..HeldMemory::default()
        };
        RunResponses(Arc::new(Run {
            budget: self.clone(),
            held: Mutex::new(held),
            changed: Notify::new(),
            slow: Notify::new(),
        }))
    }

    /// Returns the size of the whole budget, in bytes.
    #[must_use]
    pub fn limit(&self) -> u64 {
        self.shared.limit().saturating_add(RESERVE)
    }

    /// Returns the number of bytes that responses hold in the shared part.
    #[must_use]
    pub fn held(&self) -> u64 {
        self.shared.reserved()
    }
}

/// The memory held by a run's responses, from its start until it ends or pauses. Clones share the memory, and dropping the last clone
/// releases it.
#[derive(Debug, Clone)]
pub struct RunResponses(Arc<Run>);

#[derive(Debug)]
struct Run {
    budget: ResponseBudget,
    held: Mutex<HeldMemory>,
    /// Signals that the run got the reserve.
    changed: Notify,
    /// Signals that a response is large or is waiting for memory.
    slow: Notify,
}

#[derive(Debug, Default)]
struct HeldMemory {
    shared: Option<Reservation>,
    /// Set while the run holds the reserve.
    reserve: Option<Reservation>,
    in_reserve: u64,
}

impl RunResponses {
    /// Waits for memory for the first bytes of a response.
    ///
    /// # Errors
    /// Fails if the run holds the reserve and the reserve is full.
    pub async fn start_response(&self) -> Result<ResponseReservation, Fault> {
        let reservation = ResponseReservation(Some(Arc::new(ReservationState {
            run: self.0.clone(),
            bytes: Mutex::new(0),
        })));
        reservation.grow_to(INITIAL_RESERVATION).await?;
        Ok(reservation)
    }

    /// Completes when a response is slow to read, because it is [large](LARGE_DOCUMENT_BYTES) or must wait for memory. The future observes
    /// responses from this call onward, even before it is first polled.
    pub fn slow(&self) -> Notified<'_> {
        self.0.slow.notified()
    }

    /// Completes when the run has the reserve.
    pub async fn wait_for_reserve(&self) {
        loop {
            let mut changed = pin!(self.0.changed.notified());
            // Register before checking, so that this task misses no notification.
            changed.as_mut().enable();
            if self.has_reserve() {
                return;
            }
            changed.await;
        }
    }

    /// Keeps `bytes` of response memory until the run resumes, and releases the remainder. Returns `None` if the memory is unavailable. All
    /// paused runs together hold at most half of the shared part. A run that keeps nothing can always pause.
    pub fn pause(&self, bytes: u64) -> Option<PausedResponses> {
        if bytes == 0 {
            return Some(PausedResponses::default());
        }
        let Run { budget, .. } = &*self.0;
        let paused = budget.paused.try_reserve(bytes)?;
        let mut held = self.0.held();
        let shared = match held.shared.take() {
            Some(mut shared) => {
                let additional = bytes.saturating_sub(shared.bytes());
                if !shared.try_grow(additional) {
                    held.shared = Some(shared);
                    return None;
                }
                shared.shrink_to(bytes);
                shared
            }
            None => budget.shared.try_reserve(bytes)?,
        };
        Some(PausedResponses {
            shared: Some(shared),
            _paused: Some(paused),
        })
    }

    /// Returns whether the run holds the reserve, which other runs may be waiting for.
    pub fn has_reserve(&self) -> bool {
        self.0.held().reserve.is_some()
    }
}

impl Run {
    /// Waits until `additional` more bytes are reserved for the run.
    async fn take(&self, additional: u64) -> Result<(), Fault> {
        loop {
            let mut changed = pin!(self.changed.notified());
            // Register before checking, so that this task misses no notification.
            changed.as_mut().enable();
            if self.try_take(additional)? {
                return Ok(());
            }
            self.slow.notify_waiters();
            let Ok(reserve) = self.budget.reserve.reserve(1) else {
                return Err(over_limit_fault(additional));
            };
            let shared = async {
                match self.budget.shared.reserve(additional) {
                    Ok(shared) => shared.await,
                    // The response is too large for the shared part. Only the reserve can hold it.
                    Err(_) => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                shared = shared => {
                    self.held().add(shared);
                    return Ok(());
                }
                reserve = reserve => {
                    self.held().reserve.get_or_insert(reserve);
                    self.changed.notify_waiters();
                }
                () = changed => {}
            }
        }
    }

    fn try_take(&self, additional: u64) -> Result<bool, Fault> {
        let mut held = self.held();
        if let Some(shared) = self.budget.shared.try_reserve(additional) {
            held.add(shared);
            return Ok(true);
        }
        if held.reserve.is_none() {
            return Ok(false);
        }
        let needed = held.in_reserve.saturating_add(additional);
        if needed > RESERVE {
            return Err(over_limit_fault(needed));
        }
        held.in_reserve = needed;
        Ok(true)
    }

    /// Releases memory. Frees the reserve first, because other runs wait for it.
    fn release(&self, bytes: u64) {
        let mut held = self.held();
        let from_reserve = bytes.min(held.in_reserve);
        held.in_reserve = held.in_reserve.saturating_sub(from_reserve);
        if held.in_reserve == 0 {
            held.reserve = None;
        }
        if let Some(shared) = &mut held.shared {
            let from_shared = bytes.saturating_sub(from_reserve);
            shared.shrink_to(shared.bytes().saturating_sub(from_shared));
        }
    }

    fn held(&self) -> MutexGuard<'_, HeldMemory> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl HeldMemory {
    fn add(&mut self, additional: Reservation) {
        match &mut self.shared {
            Some(shared) => shared.absorb(additional),
            none => *none = Some(additional),
        }
    }
}

/// The memory reservation of one response. A sink reserves memory before it reads. Test sinks and probes use a reservation without a
/// budget.
#[derive(Clone, Default)]
pub struct ResponseReservation(Option<Arc<ReservationState>>);

struct ReservationState {
    run: Arc<Run>,
    bytes: Mutex<u64>,
}

impl ResponseReservation {
    /// Waits until a total of `bytes` is reserved for the response. Each growth at least doubles the reservation, up to the size of the
    /// reserve, so that waits are rare.
    ///
    /// # Errors
    /// Fails if the run's responses exceed the maximum memory that one run can hold.
    pub async fn grow_to(&self, bytes: u64) -> Result<(), Fault> {
        let Some(reservation) = &self.0 else {
            return Ok(());
        };
        if bytes > LARGE_DOCUMENT_BYTES as u64 {
            reservation.run.slow.notify_waiters();
        }
        let reserved = reservation.bytes();
        if bytes > reserved {
            let needed = bytes
                .max(reserved.saturating_mul(2))
                .min(RESERVE.max(bytes));
            let additional = needed.saturating_sub(reserved);
            reservation.run.take(additional).await?;
            reservation.set(needed);
        }
        Ok(())
    }

    /// Returns whether the response's run holds the reserve while another run waits for it.
    pub(crate) fn blocks_other_runs(&self) -> bool {
        self.0.as_ref().is_some_and(|state| {
            state.run.budget.reserve.waiting() > 0 && state.run.held().reserve.is_some()
        })
    }

    /// Keeps memory for this response until its run ends or pauses, and releases the surplus. If a store read the response without
    /// reserving memory first, the wait happens here.
    pub async fn keep(&self, response: &SinkResponse) -> Result<(), Fault> {
        let Some(reservation) = &self.0 else {
            return Ok(());
        };
        let size = response.size();
        self.grow_to(size).await?;
        let surplus = reservation.bytes().saturating_sub(size);
        reservation.set(0);
        reservation.run.release(surplus);
        Ok(())
    }
}

impl ReservationState {
    fn bytes(&self) -> u64 {
        *self.bytes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set(&self, bytes: u64) {
        *self.bytes.lock().unwrap_or_else(PoisonError::into_inner) = bytes;
    }
}

impl Drop for ReservationState {
    fn drop(&mut self) {
        self.run.release(self.bytes());
    }
}

impl fmt::Debug for ResponseReservation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.0.as_ref().map(|reservation| reservation.bytes());
        f.debug_tuple("ResponseReservation").field(&bytes).finish()
    }
}

fn over_limit_fault(needed: u64) -> Fault {
    Fault::new(
        FaultKind::ResourceGeneric,
        format!(
            "the responses of this run need {needed} bytes beyond the memory that runs share, and the limit is {RESERVE}; request less data at a time, or raise the host's setting response_memory"
        ),
    )
}

#[cfg(test)]
mod tests {
    use configurator_core::document::Document;
    use futures::FutureExt;

    use super::*;

    const MIB: u64 = 1 << 20;

    fn budget(shared: u64) -> ResponseBudget {
        ResponseBudget::new(RESERVE + shared.max(16 * MIB))
    }

    fn response(bytes: usize) -> SinkResponse {
        let text = format!("\"{}\"", "x".repeat(bytes.saturating_sub(2)));
        SinkResponse {
            query_objects: vec![Document::parse(text).unwrap()],
            ..SinkResponse::default()
        }
    }

    async fn read(run: &RunResponses, bytes: u64) -> Result<(), Fault> {
        let reservation = run.start_response().await?;
        reservation.grow_to(bytes).await?;
        reservation
            .keep(&response(usize::try_from(bytes).unwrap()))
            .await
    }

    #[tokio::test]
    async fn a_response_keeps_its_memory_until_its_run_ends() {
        let budget = budget(16 * MIB);
        let run = budget.run();
        let reservation = run.start_response().await.unwrap();
        assert_eq!(budget.held(), INITIAL_RESERVATION);
        reservation.grow_to(INITIAL_RESERVATION + 1).await.unwrap();
        assert_eq!(budget.held(), 2 * INITIAL_RESERVATION);
        reservation.keep(&response(100)).await.unwrap();
        assert_eq!(budget.held(), 100);
        drop(reservation);
        assert_eq!(budget.held(), 100);
        let failed = run.start_response().await.unwrap();
        failed.grow_to(MIB).await.unwrap();
        drop(failed);
        assert_eq!(budget.held(), 100);
        drop(run);
        assert_eq!(budget.held(), 0);
    }

    #[tokio::test]
    async fn runs_that_hold_responses_and_wait_for_more_do_not_deadlock() {
        const RUNS: usize = 40;
        let budget = budget(16 * MIB);
        let barrier = Arc::new(tokio::sync::Barrier::new(4));
        let runs = (0..RUNS).map(|index| {
            let (run, barrier) = (budget.run(), barrier.clone());
            tokio::spawn(async move {
                // The first four runs fill the shared part before any of them requests more.
                read(&run, 4 * MIB).await?;
                if index < 4 {
                    barrier.wait().await;
                }
                for _ in 0..3 {
                    let (first, second) = tokio::join!(read(&run, 5 * MIB), read(&run, 6 * MIB));
                    first.and(second)?;
                }
                Ok::<(), Fault>(())
            })
        });
        for run in runs.collect::<Vec<_>>() {
            run.await.unwrap().unwrap();
        }
        assert_eq!(budget.held(), 0);
        assert_eq!(budget.reserve.reserved(), 0);
    }

    #[tokio::test]
    async fn only_one_run_has_the_reserve_and_the_next_gets_it() {
        let budget = budget(16 * MIB);
        let (first, second, third) = (budget.run(), budget.run(), budget.run());
        read(&first, 60 * MIB).await.unwrap();
        let mut waiting = pin!(read(&second, 60 * MIB));
        assert!(waiting.as_mut().now_or_never().is_none());
        // Small responses do not wait.
        read(&third, MIB).await.unwrap();
        drop(first);
        waiting.await.unwrap();
    }

    #[tokio::test]
    async fn paused_runs_keep_their_responses_in_half_of_the_shared_part() {
        let budget = budget(16 * MIB);
        let pause = async |bytes| {
            let run = budget.run();
            read(&run, 5 * MIB).await.unwrap();
            run.pause(bytes)
        };
        let first = pause(4 * MIB).await.unwrap();
        assert_eq!(budget.held(), 4 * MIB);
        let second = pause(4 * MIB).await.unwrap();
        assert!(pause(1).await.is_none());
        assert_eq!(budget.held(), 8 * MIB);
        let nothing = pause(0).await.unwrap();
        drop(second);
        // A resumed run still holds what it kept, but no longer counts as paused.
        let resumed = budget.resume(first);
        let others = [pause(4 * MIB).await, pause(4 * MIB).await];
        assert!(others.iter().all(Option::is_some));
        assert_eq!(budget.held(), 12 * MIB);
        assert!(resumed.pause(4 * MIB).is_none());
        drop(others);
        let again = resumed.pause(4 * MIB).unwrap();
        drop((resumed, nothing));
        assert_eq!(budget.held(), 4 * MIB);
        drop(again);
        assert_eq!((budget.held(), budget.paused.reserved()), (0, 0));
    }

    #[tokio::test]
    async fn a_run_that_pauses_releases_the_reserve() {
        let budget = budget(16 * MIB);
        let run = budget.run();
        read(&run, 60 * MIB).await.unwrap();
        assert!(run.has_reserve());
        let paused = run.pause(MIB).unwrap();
        drop(run);
        assert_eq!((budget.held(), budget.reserve.reserved()), (MIB, 0));
        drop(paused);
    }

    #[tokio::test]
    async fn a_response_is_slow_if_it_is_large_or_waits_for_memory() {
        let budget = budget(16 * MIB);
        let (first, second) = (budget.run(), budget.run());
        let reservation = first.start_response().await.unwrap();
        let mut slow = pin!(first.slow());
        reservation
            .grow_to(LARGE_DOCUMENT_BYTES as u64)
            .await
            .unwrap();
        assert!(slow.as_mut().now_or_never().is_none());
        reservation
            .grow_to(LARGE_DOCUMENT_BYTES as u64 + 1)
            .await
            .unwrap();
        assert!(slow.now_or_never().is_some());
        // Earlier responses do not count.
        assert!(first.slow().now_or_never().is_none());
        drop(reservation);
        read(&first, 60 * MIB).await.unwrap();
        assert_eq!((first.has_reserve(), second.has_reserve()), (true, false));
        let small = second.start_response().await.unwrap();
        read(&first, budget.shared.limit() - 2 * INITIAL_RESERVATION)
            .await
            .unwrap();
        let slow = second.slow();
        assert!(
            small
                .grow_to(2 * INITIAL_RESERVATION)
                .now_or_never()
                .is_none()
        );
        assert!(slow.now_or_never().is_some());
    }

    #[tokio::test]
    async fn a_dropped_wait_releases_its_memory() {
        let budget = budget(16 * MIB);
        let (first, second) = (budget.run(), budget.run());
        read(&first, 60 * MIB).await.unwrap();
        assert!(read(&second, 60 * MIB).now_or_never().is_none());
        drop(first);
        assert_eq!((budget.held(), budget.reserve.reserved()), (0, 0));
    }

    #[tokio::test]
    async fn the_refusal_of_oversized_responses_states_the_size_and_the_limit() {
        let budget = budget(16 * MIB);
        let (first, second) = (budget.run(), budget.run());
        read(&second, 16 * MIB).await.unwrap();
        read(&first, 60 * MIB).await.unwrap();
        let fault = read(&first, 5 * MIB).await.unwrap_err();
        assert_eq!(
            fault.message,
            "the responses of this run need 68157440 bytes beyond the memory that runs share, and the limit is 67108864; request less data at a time, or raise the host's setting response_memory"
        );
    }
}
