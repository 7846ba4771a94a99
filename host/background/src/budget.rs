//! A process-wide memory budget that grants reservations in order.

use std::collections::VecDeque;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::Thread;

use tokio::sync::oneshot;

/// The number of reservations that may overtake one that waits for more memory than is free.
const MAX_OVERTAKES: u32 = 32;

/// A pool of bytes from which callers reserve memory. Clones share the budget.
///
/// # Guarantees
/// - All reservations together never exceed the budget.
/// - Reservations that do not fit wait in order. A smaller one may overtake a larger one that waits. After 32 overtakes, the budget must
///   grant the larger one before any later one.
/// - A dropped [`Wait`] leaves the queue, and a dropped reservation returns its bytes.
#[derive(Debug, Clone)]
pub struct MemoryBudget {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    limit: u64,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    free: u64,
    /// The id of the next wait.
    next_id: u64,
    waiting: VecDeque<Waiter>,
}

#[derive(Debug)]
struct Waiter {
    id: u64,
    bytes: u64,
    /// The number of reservations that have overtaken this one.
    overtaken: u32,
    grant: oneshot::Sender<Reservation>,
}

/// The error for a reservation that exceeds the whole budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{requested} bytes do not fit into a budget of {limit} bytes")]
pub struct ExceedsBudget {
    /// The requested memory, in bytes.
    pub requested: u64,
    /// The budget, in bytes.
    pub limit: u64,
}

impl MemoryBudget {
    /// Creates a budget of `limit` bytes.
    #[must_use]
    pub fn new(limit: u64) -> Self {
        Self {
            shared: Arc::new(Shared {
                limit,
                state: Mutex::new(State {
                    free: limit,
                    next_id: 0,
                    waiting: VecDeque::new(),
                }),
            }),
        }
    }

    /// Returns the size of the budget, in bytes.
    #[must_use]
    pub fn limit(&self) -> u64 {
        self.shared.limit
    }

    /// Returns the bytes that are reserved.
    #[must_use]
    pub fn reserved(&self) -> u64 {
        self.limit().saturating_sub(self.state().free)
    }

    /// Returns how many reservations wait.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.state().waiting.len()
    }

    /// Reserves this many bytes, if they are free and no waiting reservation has reached the limit of overtakes.
    #[must_use]
    pub fn try_reserve(&self, bytes: u64) -> Option<Reservation> {
        let mut state = self.state();
        if !state.may_take(state.waiting.len(), bytes) {
            return None;
        }
        let ahead = state.waiting.len();
        state.take(ahead, bytes);
        drop(state);
        Some(self.reservation(bytes))
    }

    /// Queues for this many bytes. The wait joins the queue at once, before its first poll.
    ///
    /// # Errors
    /// Fails if `bytes` exceeds the whole budget.
    pub fn reserve(&self, bytes: u64) -> Result<Wait, ExceedsBudget> {
        let limit = self.limit();
        if bytes > limit {
            return Err(ExceedsBudget {
                requested: bytes,
                limit,
            });
        }
        let (grant, granted) = oneshot::channel();
        let mut state = self.state();
        let id = state.next_id;
        state.next_id = id.wrapping_add(1);
        state.waiting.push_back(Waiter {
            id,
            bytes,
            overtaken: 0,
            grant,
        });
        drop(state);
        self.grant();
        Ok(Wait {
            budget: self.clone(),
            id,
            granted,
        })
    }

    /// Grants the reservations that fit now. Sends them outside the lock, because a reservation whose wait was dropped returns its bytes
    /// immediately.
    fn grant(&self) {
        let granted = self.state().take_grantable();
        for waiting in granted {
            let _ = waiting.grant.send(self.reservation(waiting.bytes));
        }
    }

    fn release(&self, bytes: u64) {
        if bytes > 0 {
            let mut state = self.state();
            state.free = state.free.saturating_add(bytes);
            drop(state);
            self.grant();
        }
    }

    fn reservation(&self, bytes: u64) -> Reservation {
        Reservation {
            budget: self.clone(),
            bytes,
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        let state = &self.shared.state;
        state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns whether the budget can now grant a reservation that is behind the first `ahead` waits.
    fn may_take(&self, ahead: usize, bytes: u64) -> bool {
        let mut ahead = self.waiting.iter().take(ahead);
        bytes <= self.free && ahead.all(|waiting| waiting.overtaken < MAX_OVERTAKES)
    }

    /// Takes a reservation, which overtakes the first `ahead` waits.
    fn take(&mut self, ahead: usize, bytes: u64) {
        self.free = self.free.saturating_sub(bytes);
        for waiting in self.waiting.iter_mut().take(ahead) {
            waiting.overtaken = waiting.overtaken.saturating_add(1);
        }
    }

    fn take_grantable(&mut self) -> Vec<Waiter> {
        let mut granted = Vec::new();
        let mut index = 0;
        while let Some(waiting) = self.waiting.get(index) {
            let bytes = waiting.bytes;
            if self.may_take(index, bytes) {
                self.take(index, bytes);
                granted.extend(self.waiting.remove(index));
            } else {
                index += 1;
            }
        }
        granted
    }
}

/// A place in the queue for memory. Dropping it leaves the queue.
#[derive(Debug)]
pub struct Wait {
    budget: MemoryBudget,
    id: u64,
    granted: oneshot::Receiver<Reservation>,
}

impl Wait {
    /// Returns whether the wait is still pending.
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        let state = self.budget.state();
        state.waiting.iter().any(|waiting| waiting.id == self.id)
    }

    /// Blocks this thread until the budget grants the memory. Do not call it on a thread of an async runtime.
    #[must_use]
    pub fn blocking(self) -> Reservation {
        let mut wait = pin!(self);
        let waker = Waker::from(Arc::new(Unpark(std::thread::current())));
        let mut context = Context::from_waker(&waker);
        loop {
            match wait.as_mut().poll(&mut context) {
                Poll::Ready(reservation) => return reservation,
                Poll::Pending => std::thread::park(),
            }
        }
    }
}

impl Future for Wait {
    type Output = Reservation;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Reservation> {
        match Pin::new(&mut self.granted).poll(context) {
            Poll::Ready(Ok(reservation)) => Poll::Ready(reservation),
            // The channel cannot close early. The sender stays in the budget's queue until it sends, and this wait keeps the budget alive.
            Poll::Ready(Err(_)) | Poll::Pending => Poll::Pending,
        }
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        let mut state = self.budget.state();
        let before = state.waiting.len();
        state.waiting.retain(|waiting| waiting.id != self.id);
        let has_left = state.waiting.len() < before;
        drop(state);
        if has_left {
            self.budget.grant();
        }
    }
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Bytes reserved from a budget. Dropping the reservation releases them.
#[derive(Debug)]
pub struct Reservation {
    budget: MemoryBudget,
    bytes: u64,
}

impl Reservation {
    /// Returns the number of reserved bytes.
    #[must_use]
    pub const fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns whether the reservation holds the whole budget.
    #[must_use]
    pub fn is_whole_budget(&self) -> bool {
        self.bytes >= self.budget.limit()
    }

    /// Grows by this many bytes if they are free, even ahead of waiting reservations. Blocking a caller that already holds memory would
    /// only make the others wait longer.
    #[must_use]
    pub fn try_grow(&mut self, additional: u64) -> bool {
        let mut state = self.budget.state();
        let fits = additional <= state.free;
        if fits {
            state.free = state.free.saturating_sub(additional);
            self.bytes = self.bytes.saturating_add(additional);
        }
        fits
    }

    /// Adds the bytes of another reservation of the same budget.
    pub fn absorb(&mut self, mut other: Self) {
        self.bytes = self.bytes.saturating_add(std::mem::take(&mut other.bytes));
    }

    /// Shrinks the reservation to this many bytes, and releases the rest.
    pub fn shrink_to(&mut self, bytes: u64) {
        let surplus = self.bytes.saturating_sub(bytes);
        self.bytes = self.bytes.saturating_sub(surplus);
        self.budget.release(surplus);
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.budget.release(self.bytes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the indexes of the waits that the budget has granted.
    fn granted(waits: &[Wait]) -> Vec<usize> {
        let waits = waits.iter().enumerate();
        waits
            .filter(|(_, wait)| !wait.is_waiting())
            .map(|(index, _)| index)
            .collect()
    }

    fn queue(budget: &MemoryBudget, sizes: &[u64]) -> Vec<Wait> {
        let waits = sizes.iter().map(|bytes| budget.reserve(*bytes).unwrap());
        waits.collect()
    }

    #[test]
    fn waits_of_one_size_are_granted_in_order() {
        let budget = MemoryBudget::new(100);
        let mut held: Vec<_> = (0..4).map(|_| budget.try_reserve(25).unwrap()).collect();
        assert!(budget.try_reserve(1).is_none());
        let waits = queue(&budget, &[25, 25, 25, 25]);
        assert_eq!(granted(&waits), [] as [usize; 0]);
        held.truncate(2);
        assert_eq!(granted(&waits), [0, 1]);
        drop(held);
        assert_eq!(granted(&waits), [0, 1, 2, 3]);
        assert_eq!(budget.reserved(), 100);
        drop(waits);
        assert_eq!((budget.reserved(), budget.waiting()), (0, 0));
    }

    #[test]
    fn a_large_wait_is_overtaken_a_bounded_number_of_times() {
        let budget = MemoryBudget::new(100);
        let held = budget.try_reserve(60).unwrap();
        let mut large = queue(&budget, &[80]);
        for _ in 0..MAX_OVERTAKES / 2 {
            drop(
                budget
                    .try_reserve(10)
                    .expect("a small reservation overtakes a large one"),
            );
            drop(budget.reserve(10).unwrap().blocking());
        }
        assert!(budget.try_reserve(10).is_none());
        let small = queue(&budget, &[10]);
        assert_eq!(granted(&small), [] as [usize; 0]);
        drop(held);
        assert_eq!(granted(&large), [0]);
        assert_eq!(granted(&small), [0]);
        assert_eq!(large.pop().unwrap().blocking().bytes(), 80);
    }

    #[test]
    fn dropping_a_wait_unblocks_the_waits_behind_it() {
        let budget = MemoryBudget::new(100);
        let _held = budget.try_reserve(60).unwrap();
        let mut waits = queue(&budget, &[90]);
        for _ in 0..MAX_OVERTAKES {
            let _ = budget.try_reserve(1).unwrap();
        }
        waits.extend(queue(&budget, &[10, 10]));
        assert_eq!(granted(&waits), [] as [usize; 0]);
        drop(waits.remove(0));
        assert_eq!(granted(&waits), [0, 1]);
        assert_eq!(budget.reserved(), 80);
    }

    #[test]
    fn a_granted_wait_that_is_dropped_returns_its_bytes() {
        let budget = MemoryBudget::new(100);
        let first = budget.reserve(100).unwrap();
        let second = budget.reserve(100).unwrap();
        assert!(second.is_waiting());
        drop(first);
        assert!(!second.is_waiting());
        drop(second);
        assert_eq!(budget.reserved(), 0);
    }

    #[test]
    fn an_oversized_reservation_is_refused_with_its_size_and_the_budget() {
        let error = MemoryBudget::new(100).reserve(101).unwrap_err();
        assert_eq!(
            error.to_string(),
            "101 bytes do not fit into a budget of 100 bytes"
        );
    }

    #[test]
    fn a_reservation_grows_shrinks_and_absorbs_within_the_budget() {
        let budget = MemoryBudget::new(100);
        let mut reservation = budget.try_reserve(40).unwrap();
        assert!(reservation.try_grow(40));
        assert!(!reservation.try_grow(21));
        reservation.absorb(budget.try_reserve(20).unwrap());
        assert_eq!((reservation.bytes(), budget.reserved()), (100, 100));
        let wait = budget.reserve(70).unwrap();
        reservation.shrink_to(30);
        assert!(!wait.is_waiting());
        assert_eq!(budget.reserved(), 100);
    }

    #[test]
    fn a_thread_that_waits_is_woken() {
        let budget = MemoryBudget::new(100);
        let held = budget.try_reserve(100).unwrap();
        let wait = budget.reserve(50).unwrap();
        let thread = std::thread::spawn(move || wait.blocking().bytes());
        drop(held);
        assert_eq!(thread.join().unwrap(), 50);
    }
}
