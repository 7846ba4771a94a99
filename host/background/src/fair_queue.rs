//! A queue that shares turns fairly among owners. A turn is the opportunity to run one job.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::oneshot;

use crate::owners::{Owner, Owners};

/// The maximum number of shorter jobs that may overtake a waiting job.
const MAX_OVERTAKES: u32 = 32;
/// The number by which the started jobs of a queue may outnumber its turns, because some are [suspended](Turn::suspend_for).
pub const MAX_SUSPENDED: u32 = 6;
/// The number of suspended jobs at which a group starts no further job, so that other groups find room.
const MAX_SUSPENDED_OF_GROUP: usize = 3;

/// A queue that grants turns. [Groups](Owner::group) share the time according to their weights, and the owners in a group alternate. See
/// [`Owners`]. Among the jobs of one owner, the one with the shortest expected duration is next. At most 32 such jobs overtake an earlier
/// job.
pub struct FairQueue {
    state: Mutex<State>,
}

struct State {
    free_turns: u32,
    owners: Owners,
    waiting: VecDeque<Waiter>,
    /// The owner of each job that has started, but has no turn.
    suspended: Vec<Owner>,
}

struct Waiter {
    owner: Owner,
    /// The expected CPU time of a new job. A suspended job has none.
    expected: Option<Duration>,
    overtaken: u32,
    grant: oneshot::Sender<Turn>,
}

/// A permit to run one job. Dropping it releases the turn.
pub struct Turn {
    queue: Arc<FairQueue>,
    owner: Owner,
    started_at: Instant,
}

/// A guard that counts a job as suspended.
struct Suspension {
    queue: Arc<FairQueue>,
    owner: Owner,
}

impl FairQueue {
    /// Creates a queue that grants at most this many turns at a time.
    #[must_use]
    pub fn new(turns: u32) -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::new(State {
                free_turns: turns,
                owners: Owners::default(),
                waiting: VecDeque::new(),
                suspended: Vec::new(),
            }),
        })
    }

    /// Takes a turn, if one is free.
    #[must_use]
    pub fn try_take(self: &Arc<Self>, owner: impl Into<Owner>) -> Option<Turn> {
        let owner = owner.into();
        let mut state = self.state();
        if state.free_turns == 0 || !state.may_start(owner) {
            return None;
        }
        state.start(owner);
        Some(self.turn(owner))
    }

    /// Returns whether another owner started a turn recently.
    #[must_use]
    pub fn is_contended(&self, owner: Owner) -> bool {
        self.state().owners.is_contended(owner)
    }

    fn turn(self: &Arc<Self>, owner: Owner) -> Turn {
        Turn {
            queue: Arc::clone(self),
            owner,
            started_at: Instant::now(),
        }
    }

    /// Waits for a turn. `expected` is the estimated CPU time of the job.
    pub async fn take(self: &Arc<Self>, owner: impl Into<Owner>, expected: Duration) -> Turn {
        let owner = owner.into();
        // The queue grants a released turn to waiters first, so no turn is free while one of them could take it.
        match self.try_take(owner) {
            Some(turn) => turn,
            None => self.wait(owner, Some(expected), None).await,
        }
    }

    /// Joins the waiters, and only then releases `held`, so that the job competes for that turn too.
    async fn wait(
        self: &Arc<Self>,
        owner: Owner,
        expected: Option<Duration>,
        mut held: Option<Turn>,
    ) -> Turn {
        loop {
            let (grant, granted) = oneshot::channel();
            self.state().waiting.push_back(Waiter {
                owner,
                expected,
                overtaken: 0,
                grant,
            });
            drop(held.take());
            self.grant();
            if let Ok(turn) = granted.await {
                return turn;
            }
        }
    }

    /// Returns the number of waiters.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.state().waiting.len()
    }

    fn grant(self: &Arc<Self>) {
        loop {
            let Some(next) = self.state().next() else {
                return;
            };
            let turn = self.turn(next.owner);
            // If the waiter no longer exists, dropping the turn passes it to the next waiter.
            drop(next.grant.send(turn));
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn next(&mut self) -> Option<Waiter> {
        self.waiting.retain(|waiting| !waiting.grant.is_closed());
        if self.free_turns == 0 {
            return None;
        }
        let waiting = self.waiting.iter().enumerate();
        let waiting = waiting
            .filter(|(_, waiting)| waiting.expected.is_none() || self.may_start(waiting.owner));
        let (index, _) = waiting.min_by_key(|(index, waiting)| {
            let may_be_overtaken = waiting.overtaken < MAX_OVERTAKES;
            let expected = may_be_overtaken.then_some(waiting.expected);
            (self.owners.rank(waiting.owner), expected, *index)
        })?;
        let next = self.waiting.remove(index)?;
        let overtaken = self
            .waiting
            .iter_mut()
            .take(next.expected.map_or(0, |_| index));
        for waiting in overtaken.filter(|waiting| waiting.owner.id == next.owner.id) {
            waiting.overtaken = waiting.overtaken.saturating_add(1);
        }
        self.start(next.owner);
        Some(next)
    }

    /// Returns whether a new job may start. A suspended job holds resources, so its owner continues it first.
    fn may_start(&self, owner: Owner) -> bool {
        let of_group = self.suspended.iter().filter(|job| job.group == owner.group);
        self.suspended.len() <= MAX_SUSPENDED as usize
            && of_group.count() < MAX_SUSPENDED_OF_GROUP
            && self.suspended.iter().all(|job| job.id != owner.id)
    }

    fn start(&mut self, owner: Owner) {
        self.free_turns = self.free_turns.saturating_sub(1);
        self.owners.start(owner);
    }
}

impl Turn {
    /// Restarts the measurement of the turn's duration.
    pub fn restart(&mut self) {
        self.started_at = Instant::now();
    }

    /// Returns the duration of the turn so far.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// Ends the turn of an unfinished job, and waits for its next one. That is at once, unless another owner is due.
    pub async fn renew(self) -> Self {
        let job = self.suspension();
        job.queue.wait(job.owner, None, Some(self)).await
    }

    /// Lets other owners run until `event` has happened, and then waits for the job's next turn.
    pub async fn suspend_for<T>(self, event: impl Future<Output = T>) -> (Self, T) {
        let job = self.suspension();
        drop(self);
        let output = event.await;
        (job.queue.wait(job.owner, None, None).await, output)
    }

    fn suspension(&self) -> Suspension {
        self.queue.state().suspended.push(self.owner);
        Suspension {
            queue: Arc::clone(&self.queue),
            owner: self.owner,
        }
    }
}

impl Drop for Suspension {
    fn drop(&mut self) {
        let mut state = self.queue.state();
        if let Some(index) = state.suspended.iter().position(|job| *job == self.owner) {
            state.suspended.swap_remove(index);
        }
        drop(state);
        self.queue.grant();
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut state = self.queue.state();
        state.free_turns = state.free_turns.saturating_add(1);
        state.owners.end(self.owner, self.started_at.elapsed());
        drop(state);
        self.queue.grant();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    const EXPECTED: Duration = Duration::from_millis(50);

    /// Checks the order in which waiting jobs get the only turn, given the owner of each job.
    #[track_caller]
    fn check(owners: &[u128], expected: &[usize]) {
        let queue = FairQueue::new(1);
        let held = queue.try_take(0);
        let mut waits: Vec<_> = owners
            .iter()
            .map(|owner| Box::pin(queue.take(*owner, EXPECTED)))
            .map(|mut wait| {
                assert!(wait.as_mut().now_or_never().is_none());
                Some(wait)
            })
            .collect();
        assert_eq!(queue.waiting(), owners.len());
        drop(held);
        let mut order = Vec::new();
        while order.len() < owners.len() {
            for (index, slot) in waits.iter_mut().enumerate() {
                let turn = slot.as_mut().and_then(|wait| wait.as_mut().now_or_never());
                if let Some(turn) = turn {
                    order.push(index);
                    *slot = None;
                    drop(turn);
                    break;
                }
            }
        }
        assert_eq!(order, expected);
    }

    #[test]
    fn a_renewal_lets_other_owners_run_but_no_other_job_of_its_own() {
        let queue = FairQueue::new(1);
        let turn = queue.try_take(0).unwrap();
        let mut own = Box::pin(queue.take(0, Duration::ZERO));
        assert!(own.as_mut().now_or_never().is_none());
        let turn = (0..=MAX_OVERTAKES).fold(turn, |turn, _| turn.renew().now_or_never().unwrap());
        let mut other = Box::pin(queue.take(1, EXPECTED));
        assert!(other.as_mut().now_or_never().is_none());
        let mut renewal = Box::pin(turn.renew());
        assert!(renewal.as_mut().now_or_never().is_none());
        assert!(other.now_or_never().is_some());
        assert!(own.as_mut().now_or_never().is_none());
        drop(renewal);
        assert!(own.now_or_never().is_some());
    }

    #[test]
    fn the_started_jobs_of_a_group_and_of_the_queue_are_limited() {
        let queue = FairQueue::new(1);
        let start = |id, group| {
            let turn = queue.try_take(Owner {
                id,
                group,
                weight: 1,
            })?;
            let mut job = Box::pin(turn.suspend_for(std::future::pending::<()>()));
            assert!(job.as_mut().now_or_never().is_none());
            Some(job)
        };
        let mut jobs = Vec::from_iter((0..10).filter_map(|id| start(id, 0)));
        assert_eq!(jobs.len(), MAX_SUSPENDED_OF_GROUP);
        jobs.extend((10..20).filter_map(|id| start(id, id)));
        assert_eq!(jobs.len(), MAX_SUSPENDED as usize + 1);
        jobs.pop();
        assert!(start(20, 20).is_some());
    }

    #[test]
    fn owners_take_turns() {
        check(&[1, 1, 1], &[0, 1, 2]);
        check(&[1, 1, 1, 2, 3], &[0, 3, 4, 1, 2]);
        // The owner of the previous turn comes last.
        check(&[0, 1], &[1, 0]);
    }

    #[test]
    fn a_wait_that_is_dropped_takes_no_turn() {
        let queue = FairQueue::new(1);
        let held = queue.try_take(0);
        let mut dropped = Box::pin(queue.take(1, EXPECTED));
        assert!(dropped.as_mut().now_or_never().is_none());
        let mut wait = Box::pin(queue.take(2, EXPECTED));
        assert!(wait.as_mut().now_or_never().is_none());
        drop(dropped);
        drop(held);
        assert!(wait.now_or_never().is_some());
        assert!(queue.try_take(3).is_some());
    }

    #[test]
    fn shorter_work_goes_first_without_starvation() {
        let queue = FairQueue::new(1);
        let mut held = queue.try_take(0);
        let mut long = Box::pin(queue.take(1, Duration::from_secs(1)));
        assert!(long.as_mut().now_or_never().is_none());
        let mut overtakes = 0;
        loop {
            let mut short = Box::pin(queue.take(1, EXPECTED));
            assert!(short.as_mut().now_or_never().is_none());
            drop(held.take());
            match short.as_mut().now_or_never() {
                None => break,
                turn => held = turn,
            }
            overtakes += 1;
        }
        assert!(long.now_or_never().is_some());
        assert_eq!(overtakes, MAX_OVERTAKES);
    }
}
