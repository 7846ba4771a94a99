//! Schedules the runs of objects. Each Configurator has one queue.
//!
//! An object is never in two runs at once, and its newest version wins. The queue returns its decisions as [`Action`]s, and takes the time
//! as an argument. An executing run holds one of the Configurator's `concurrency` *slots*.
//!
//! `docs/reference/glossary.md` defines the other terms, such as chain, sink, member and settled.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use batches::{Lane, OpenBatch};
pub use canary::CanaryObjects;
pub use canary::CohortObject;
pub use cause::RunCause;
pub use counts::{Counts, DelayedObject};
use object_state::{LiveObject, ObjectState, Work};
pub use objects::ObjectObservation;
use rate_limiter::RateLimiter;
use timers::{Timer, TimerKey};
use wait_queues::{Running, WaitQueues};

use crate::canary::Cohort;
use crate::configurator::Configurator;
use crate::handler::WatchEvent;
use crate::parking::{Server, UnavailableReason};
use crate::plan::Failure;
use crate::request::{ObjectRef, SinkName};
use crate::retry::Attempts;
use crate::run::{Chain, RunMember};
use crate::time::Timestamp;

mod batches;
mod canary;
mod cancellation;
mod cause;
mod counts;
mod health;
mod lookups;
mod members;
mod object_state;
mod objects;
mod origins;
mod outcomes;
mod own_writes;
pub mod rate_limiter;
mod recovery;
mod requeue;
mod reruns;
pub mod schedule;
mod servers;
mod starts;
mod throttling;
mod timers;
mod wait_queues;

/// The time that an object waits for the watch to show the host's last write to it. The queue then asks for a new listing.
pub const OWN_WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// The minimum time between the starts of two runs of an object. It applies only if a change to a set member triggers the second run.
pub const MIN_MEMBER_RUN_INTERVAL: Duration = Duration::from_secs(1);
/// The period over which the queue spreads waiting runs when their sink recovers.
pub(crate) const RELEASE_SPREAD: Duration = Duration::from_secs(1);
/// The threshold for suspects, which are objects that may delay others. An object is a suspect if it had two runs within this time, or one
/// run that held its slot for this long.
pub const SUSPECT_THRESHOLD: Duration = Duration::from_secs(3);
/// The time for which half of the slots stay reserved for runs without suspects, counted from the last start of such a run.
pub(crate) const RESERVATION_PERIOD: Duration = Duration::from_secs(10);

/// The identifier of a run in progress.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(u64);

/// An action for the caller to execute. `R` is the state needed to resume a paused run.
#[derive(Debug)]
pub enum Action<R> {
    /// Start a run.
    Start {
        /// The identifier of the run.
        ticket: Ticket,
        /// The objects.
        members: Vec<RunMember>,
        /// The chain of phases to run.
        chain: Chain,
        /// The unsuccessful attempts for these objects since they last changed.
        attempts: Attempts,
        /// True if one of these objects may delay others. Calls for other objects then take priority.
        is_suspect: bool,
    },
    /// Resume a paused run.
    Resume {
        /// The identifier of the run.
        ticket: Ticket,
        /// The objects.
        members: Vec<RunMember>,
        /// The state needed to resume the run.
        run: R,
        /// True if one of the run's objects may delay others. Calls for other objects then take priority.
        is_suspect: bool,
    },
    /// Continue a run that has [lent](Queue::lend) its slot.
    Continue {
        /// The identifier of the run.
        ticket: Ticket,
    },
    /// Forget this object, because the host has handled its deletion.
    Forget {
        /// The namespace and name of the object.
        key: ObjectRef,
        /// The uid of the object.
        uid: String,
    },
    /// Release the object, because it has waited for this Configurator's finalizer for longer than `deletion.timeout`.
    Release {
        /// The namespace and name of the object.
        key: ObjectRef,
        /// The uid of the object.
        uid: String,
    },
    /// The object has failed permanently. The queue stops retrying until the next change or resync of the object.
    FailPermanently {
        /// The namespace and name of the object.
        key: ObjectRef,
        /// The uid of the object.
        uid: String,
        /// The failure.
        failure: Failure,
        /// The number of failed attempts.
        failures: u32,
    },
    /// An object that had failed permanently has now succeeded or left the queue.
    Recover {
        /// The namespace and name of the object.
        key: ObjectRef,
    },
    /// An object entered or left a hot loop, in which its own runs keep changing it. The queue spaces out the runs of a looping object.
    Loop {
        /// The namespace and name of the object.
        key: ObjectRef,
        /// True if the object is in a hot loop.
        is_looping: bool,
    },
    /// List the objects again, because a run waits for a write that the watch has not shown within [`OWN_WRITE_TIMEOUT`].
    Relist,
    /// Every object that existed at start has settled.
    Bootstrapped {
        /// The number of these objects that failed permanently.
        failed: usize,
    },
}

#[derive(Debug)]
struct PausedRun<R> {
    members: Vec<RunMember>,
    chain: Chain,
    run: R,
    /// The server that the run waits for.
    server: Option<Server>,
    /// The timer that ends the pause. `None` if the delay has passed but the server is unavailable, or if the run waits for members without
    /// a deadline.
    timer: Option<TimerKey>,
    /// The objects that the run waits for.
    awaits: AwaitedObjects,
}

/// The objects that a paused run waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AwaitedObjects {
    None,
    /// Members of the run's set. [`Queue::on_members`] resumes the run.
    Members,
    /// Objects that the run polls. `is_stalled` is true if polling has shown no progress for a while.
    Polled {
        is_stalled: bool,
    },
}

impl<R> PausedRun<R> {
    /// Returns whether only an external change can let the run progress.
    fn is_settled(&self) -> bool {
        self.has_stalled_poll() || self.awaits == AwaitedObjects::Members && self.timer.is_none()
    }

    const fn has_stalled_poll(&self) -> bool {
        matches!(self.awaits, AwaitedObjects::Polled { is_stalled: true })
    }
}

/// The scheduler for the runs of one Configurator's objects. `R` is the state needed to resume a paused run. The queue holds that state
/// during the pause.
#[derive(Debug)]
pub struct Queue<R> {
    configurator: Arc<Configurator>,
    seed: u64,
    shards: u16,
    /// The fraction of objects that the canary handles, or `None` without a canary.
    canary: Option<Cohort>,
    /// The objects that keep the revision of an earlier rollout, for each such revision.
    earlier: Vec<Cohort>,
    /// The states are boxed, because a sorted listing leaves the nodes of the map half empty.
    objects: BTreeMap<ObjectRef, Box<ObjectState>>,
    open_batches: BTreeMap<Lane, OpenBatch>,
    waiting: WaitQueues,
    running: Running,
    /// The start time of the last run without suspects.
    last_regular_start: Option<Timestamp>,
    paused: BTreeMap<Ticket, PausedRun<R>>,
    /// The servers that are known to be unavailable.
    unavailable: BTreeMap<Server, UnavailableReason>,
    /// The sinks that the runs of this queue are known to need. The queue adds a sink that temporarily refuses a run or does not respond.
    /// It removes the sink when the sink's server recovers.
    required_sinks: BTreeSet<SinkName>,
    timers: BTreeMap<TimerKey, Timer>,
    sequence: u64,
    /// The number of [timeouts](Self::timeout) so far.
    timeouts: u64,
    /// The latest tick of the schedule, even if it precedes this queue.
    last_tick: Option<Timestamp>,
    /// The objects that each listing in progress has returned so far, by namespace. An empty key stands for all namespaces.
    listing: BTreeMap<String, BTreeSet<ObjectRef>>,
    is_listed: bool,
    unsettled: BTreeSet<ObjectRef>,
    is_bootstrapped: bool,
    bootstrap_failures: usize,
    is_draining: bool,
    rate_limiter: Option<Arc<dyn RateLimiter>>,
    /// The reserved start time of the next run, if any.
    reserved_start: Option<Timestamp>,
    actions: Vec<Action<R>>,
}

impl<R> Queue<R> {
    /// Creates an empty queue. `seed` determines the jitter.
    #[must_use]
    pub fn new(configurator: Arc<Configurator>, seed: u64) -> Self {
        Self {
            configurator,
            seed,
            shards: 1,
            canary: None,
            earlier: Vec::new(),
            objects: BTreeMap::new(),
            open_batches: BTreeMap::new(),
            waiting: WaitQueues::default(),
            running: Running::default(),
            last_regular_start: None,
            paused: BTreeMap::new(),
            unavailable: BTreeMap::new(),
            required_sinks: BTreeSet::new(),
            timers: BTreeMap::new(),
            sequence: 0,
            timeouts: 0,
            last_tick: None,
            listing: BTreeMap::new(),
            is_listed: false,
            unsettled: BTreeSet::new(),
            is_bootstrapped: false,
            bootstrap_failures: 0,
            is_draining: false,
            rate_limiter: None,
            reserved_start: None,
            actions: Vec::new(),
        }
    }

    /// Sets the number of shards. Objects of different shards never share a batch, because they may move to different hosts.
    #[must_use]
    pub fn sharded(self, shards: u16) -> Self {
        Self { shards, ..self }
    }

    /// Returns whether no object is running, queued or waiting for a retry. A resync may still be scheduled. A run counts as settled if
    /// only an external change can let it progress. Such a run either waits for members of its set without a deadline, or
    /// [has polled objects without progress](Self::has_stalled_poll). The retries of an early resync also count as settled, and so do the
    /// objects that wait for the end of a suspension.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.is_listed
            && self.objects.values().all(|state| match state.work {
                Work::Idle if state.failed_cleanup().is_some() => true,
                Work::Idle => state
                    .live
                    .as_ref()
                    .is_none_or(|live| live.pending.is_none()),
                Work::Queued(chain) if self.is_suspended(chain) => true,
                Work::Paused(_) | Work::Delayed(_) if state.is_recovering() => true,
                Work::Paused(ticket) => self.paused.get(&ticket).is_some_and(PausedRun::is_settled),
                Work::Queued(_) | Work::Running(_) | Work::Delayed(_) => false,
            })
    }

    /// Returns whether any run has reached the longest polling interval because its objects made no progress.
    #[must_use]
    pub fn has_stalled_poll(&self) -> bool {
        self.paused.values().any(PausedRun::has_stalled_poll)
    }

    /// Returns whether no run is in progress.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.running.is_empty()
    }

    /// Stops starting and resuming runs.
    pub fn drain(&mut self) {
        self.is_draining = true;
    }

    /// Lends the slot of a run to another run, until [`reclaim`](Self::reclaim) or [`force_reclaim`](Self::force_reclaim).
    pub fn lend(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        let concurrency = self.configurator.concurrency;
        self.running.lend(ticket, concurrency, now);
        self.finish_call(now)
    }

    /// Works like [`lend`](Self::lend) for a run that waits for an outside server. Many more runs may do that.
    pub fn lend_while_waiting(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        self.running.lend_within(
            ticket,
            wait_queues::Lending::Waiting,
            wait_queues::MAX_WAITING,
            now,
        );
        self.finish_call(now)
    }

    /// Requests a slot again for a run whose handler has returned. The run continues with [`Action::Continue`] as soon as a slot is free.
    pub fn reclaim(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        match self.running.lent(ticket) {
            Some(is_suspect) => self.waiting.push_ready(ticket, is_suspect),
            None => self.actions.push(Action::Continue { ticket }),
        }
        self.finish_call(now)
    }

    /// Gives a slot back to a run immediately, even if all slots are taken. The queue then starts fewer runs until the total is back within
    /// `concurrency`.
    pub fn force_reclaim(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        self.waiting.remove_ready(ticket);
        self.running.return_slot(ticket, now);
        self.finish_call(now)
    }

    /// Returns whether the object has a run in progress.
    #[must_use]
    pub fn is_running(&self, key: &ObjectRef) -> bool {
        self.running(key).is_some()
    }

    /// Returns the chain that runs for a deleted object, if any.
    fn deletion_chain(&self) -> Option<Chain> {
        if self.configurator.handles_deletion() {
            Some(Chain::Deletion)
        } else {
            self.configurator
                .watch
                .events
                .contains(&WatchEvent::Deleted)
                .then_some(Chain::Phases)
        }
    }

    fn live_mut(&mut self, key: &ObjectRef) -> Option<&mut LiveObject> {
        self.objects
            .get_mut(key)
            .and_then(|state| state.live.as_mut())
    }

    fn mark_idle(&mut self, key: &ObjectRef) {
        if let Some(state) = self.objects.get_mut(key) {
            state.work = Work::Idle;
        }
    }

    /// Cancels whatever the object waits for. If the object is in a paused batch, cancels the whole batch.
    fn abandon(&mut self, key: &ObjectRef, now: Timestamp) {
        let Some(state) = self.objects.get_mut(key) else {
            return;
        };
        match state.work {
            Work::Idle | Work::Running(_) => {}
            // The object stays in its `RunUnit`. The queue skips the object when that unit starts.
            Work::Queued(_) => state.work = Work::Idle,
            Work::Delayed(timer) => {
                state.work = Work::Idle;
                self.timers.remove(&timer);
            }
            Work::Paused(ticket) => {
                if let Some(paused) = self.paused.remove(&ticket) {
                    if let Some(timer) = paused.timer {
                        self.timers.remove(&timer);
                    }
                    self.waiting.remove_ready(ticket);
                    for member in &paused.members {
                        self.mark_idle(&member.key);
                    }
                    let keys = paused.members.into_iter().map(|member| member.key);
                    for other in keys.filter(|other| other != key) {
                        if let Some(live) = self.live_mut(&other) {
                            live.pending.get_or_insert(WatchEvent::Modified);
                        }
                        self.enqueue(&other, now);
                    }
                }
            }
        }
    }

    /// Queues the object if it needs a run and nothing holds it back.
    fn wake(&mut self, key: &ObjectRef, now: Timestamp) {
        let Some(state) = self.objects.get(key) else {
            return;
        };
        match state.work {
            Work::Running(_) => return,
            Work::Idle => {}
            Work::Queued(_) => {
                // The run uses the newest version when it starts. Only a deletion changes the chain.
                let Some(needed) = self.next_chain(key) else {
                    return self.abandon(key, now);
                };
                if state.work == Work::Queued(needed) {
                    return;
                }
                self.abandon(key, now);
            }
            Work::Delayed(_) => {
                let is_retried = state
                    .live
                    .as_ref()
                    .is_some_and(|live| !live.retry_state.is_empty());
                let is_throttled = state.live.as_ref().is_some_and(|live| {
                    live.guard.is_looping() && !live.guard.admits(live.pending)
                });
                if state.deleted.is_empty() && (is_retried || is_throttled) {
                    return;
                }
                self.abandon(key, now);
            }
            Work::Paused(ticket) => {
                let is_stale = self.paused.get(&ticket).is_some_and(|paused| {
                    let mut members = paused.members.iter();
                    members.any(|member| self.has_changed(paused.chain, member))
                });
                if !is_stale {
                    return;
                }
                self.abandon(key, now);
            }
        }
        self.enqueue(key, now);
    }

    fn delay(&mut self, key: &ObjectRef, until: Timestamp) {
        let timer = self.timer(until, Timer::Delay(key.clone()));
        if let Some(state) = self.objects.get_mut(key) {
            state.work = Work::Delayed(timer);
        }
    }

    /// Returns the chain of the object's next run, or `None` if it needs no run. Deleted objects come before a live object with the same
    /// name, even if their cleanup has failed.
    fn next_chain(&self, key: &ObjectRef) -> Option<Chain> {
        let state = self.objects.get(key)?;
        if state.failed_cleanup().is_some() {
            return None;
        }
        if !state.deleted.is_empty() {
            return self.deletion_chain();
        }
        let live = state.live.as_ref()?;
        match live.pending? {
            WatchEvent::Deleted => Some(Chain::Deletion),
            WatchEvent::Added | WatchEvent::Modified | WatchEvent::Resync => Some(Chain::Phases),
        }
    }

    fn finish_call(&mut self, now: Timestamp) -> Vec<Action<R>> {
        self.start_runs(now);
        if self.is_listed && !self.is_bootstrapped && self.unsettled.is_empty() {
            self.is_bootstrapped = true;
            self.actions.push(Action::Bootstrapped {
                failed: self.bootstrap_failures,
            });
        }
        std::mem::take(&mut self.actions)
    }

    fn settle(&mut self, key: &ObjectRef, has_failed: bool) {
        if self.unsettled.remove(key) && has_failed {
            self.bootstrap_failures += 1;
        }
    }

    fn forget_empty(&mut self, key: &ObjectRef) {
        if self.objects.get(key).is_some_and(|state| {
            state.live.is_none()
                && state.deleted.is_empty()
                && state.work == Work::Idle
                && !state.is_failed
        }) {
            self.objects.remove(key);
        }
    }
}

#[cfg(test)]
mod tests;
