//! Schedules the runs of objects. Each Configurator has one queue.
//!
//! An object is never in two runs at once, and its newest version wins. The queue returns its decisions as [`Action`]s, and takes the time
//! as an argument. An executing run holds one of the Configurator's `concurrency` *slots*.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crate::canary::Fraction;
use crate::configurator::Configurator;
use crate::handler::WatchEvent;
use crate::parking::{Server, Unavailable};
use crate::plan::Failure;
use crate::request::{ObjectRef, SinkName};
use crate::retry::Tries;
use crate::run::{Chain, Member};
use crate::time::Timestamp;

pub use canary::CanaryObjects;
pub use counts::{Counts, Delayed};
pub use objects::Observed;

use batches::{Lane, OpenBatch};
use lines::{Lines, Running};
use pace::Pace;
use slot::{Live, Slot, Work};
use timers::{Timer, TimerKey};

mod batches;
mod canary;
mod counts;
mod lines;
mod members;
mod objects;
mod outcomes;
pub mod pace;
mod requeue;
mod reruns;
mod servers;
mod slot;
mod starts;
mod timers;

/// The maximum time that an object waits for the watch to show the host's last write to it.
pub const OWN_WRITE_PATIENCE: Duration = Duration::from_secs(30);
/// The minimum time between the starts of two runs, if only changes to members of the object's set trigger the second run.
pub const MEMBERS_PAUSE: Duration = Duration::from_secs(1);
/// The period over which waiting runs are spread when their sink recovers.
pub const RELEASE_SPREAD: Duration = Duration::from_secs(1);
/// The threshold for suspects, which are objects that may delay others. An object is a suspect if it had two runs within this time, or one
/// run that held its slot for this long.
pub const BUSY: Duration = Duration::from_secs(3);
/// The time for which half of the slots stay reserved for non-suspects after a run of a non-suspect starts.
pub const RESERVED: Duration = Duration::from_secs(10);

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
        members: Vec<Member>,
        /// The chain.
        chain: Chain,
        /// The unsuccessful attempts for these objects since they last changed.
        tries: Tries,
        /// True if one of these objects may delay others. Calls for other objects then take priority.
        is_suspect: bool,
    },
    /// Resume a paused run.
    Resume {
        /// The identifier of the run.
        ticket: Ticket,
        /// The objects.
        members: Vec<Member>,
        /// The state needed to resume the run.
        run: R,
        /// True if one of the run's objects may delay others. Calls for other objects then take priority.
        is_suspect: bool,
    },
    /// Continue a run that has lent its slot.
    Continue {
        /// The identifier of the run.
        ticket: Ticket,
    },
    /// Forget this object, because its deletion has been handled.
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
    /// The object has failed permanently. The queue stops retrying until the object changes.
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
    /// An object that had failed permanently has now succeeded or was removed.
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
    /// Every object that existed at start has settled.
    Bootstrapped {
        /// The number of these objects that failed permanently.
        given_up: usize,
    },
}

#[derive(Debug)]
struct PausedRun<R> {
    members: Vec<Member>,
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
    /// The objects that the canary handles, if there is one.
    canary: Option<Fraction>,
    slots: BTreeMap<ObjectRef, Slot>,
    open: BTreeMap<Lane, OpenBatch>,
    lines: Lines,
    running: Running,
    /// The start time of the last run without suspects.
    regular_began: Option<Timestamp>,
    paused: BTreeMap<Ticket, PausedRun<R>>,
    /// The servers that are known to be unavailable.
    unavailable: BTreeMap<Server, Unavailable>,
    /// The sinks whose server has temporarily refused a run, or failed to respond to one, since it was last unavailable.
    relied_on: BTreeSet<SinkName>,
    timers: BTreeMap<TimerKey, Timer>,
    sequence: u64,
    /// The objects that each listing in progress has returned, by namespace. An empty key stands for all namespaces.
    listing: BTreeMap<String, BTreeSet<ObjectRef>>,
    is_listed: bool,
    unsettled: BTreeSet<ObjectRef>,
    is_bootstrapped: bool,
    bootstrap_failures: usize,
    is_draining: bool,
    pace: Option<Arc<dyn Pace>>,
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
            slots: BTreeMap::new(),
            open: BTreeMap::new(),
            lines: Lines::default(),
            running: Running::default(),
            regular_began: None,
            paused: BTreeMap::new(),
            unavailable: BTreeMap::new(),
            relied_on: BTreeSet::new(),
            timers: BTreeMap::new(),
            sequence: 0,
            listing: BTreeMap::new(),
            is_listed: false,
            unsettled: BTreeSet::new(),
            is_bootstrapped: false,
            bootstrap_failures: 0,
            is_draining: false,
            pace: None,
            reserved_start: None,
            actions: Vec::new(),
        }
    }

    /// Sets the number of shards. Objects of different shards never share a batch, because they may move to different hosts.
    #[must_use]
    pub fn sharded(self, shards: u16) -> Self {
        Self { shards, ..self }
    }

    /// Returns whether no object is running, queued or waiting for a retry. A resync may still be scheduled. A run counts as settled if only
    /// an external change can let it progress: it waits for members of its set without a deadline, or it [has polled objects without
    /// progress](Self::has_stalled_poll).
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.is_listed
            && self.slots.values().all(|slot| match slot.work {
                Work::Idle => slot.live.as_ref().is_none_or(|live| live.pending.is_none()),
                Work::Paused(ticket) => self.paused.get(&ticket).is_some_and(PausedRun::is_settled),
                Work::Queued(_) | Work::Running(_) | Work::Delayed(_) => false,
            })
    }

    /// Returns whether any run has polled its objects without progress so often that it has reached the longest polling interval.
    #[must_use]
    pub fn has_stalled_poll(&self) -> bool {
        self.paused.values().any(PausedRun::has_stalled_poll)
    }

    /// Returns whether no run is in progress.
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        self.running.is_empty()
    }

    /// Stops starting new runs.
    pub fn drain(&mut self) {
        self.is_draining = true;
    }

    /// Lends the slot of a run to another run, until [`reclaim`](Self::reclaim) or [`take_back`](Self::take_back).
    pub fn lend(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        let places = self.configurator.concurrency;
        self.running.lend(ticket, places, now);
        self.finish_call(now)
    }

    /// Requests a slot again for a run whose handler has returned. The run continues with [`Action::Continue`] as soon as a slot is free.
    pub fn reclaim(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        match self.running.lent(ticket) {
            Some(is_suspect) => self.lines.push_ready(ticket, is_suspect),
            None => self.actions.push(Action::Continue { ticket }),
        }
        self.finish_call(now)
    }

    /// Returns a slot to a run immediately, even if all slots are taken. The queue then starts fewer runs until the total is back within
    /// `concurrency`.
    pub fn take_back(&mut self, ticket: Ticket, now: Timestamp) -> Vec<Action<R>> {
        self.lines.remove_ready(ticket);
        self.running.give_back(ticket, now);
        self.finish_call(now)
    }

    /// Returns whether the object has a run in progress.
    #[must_use]
    pub fn is_running(&self, key: &ObjectRef) -> bool {
        let work = self.slots.get(key).map(|slot| slot.work);
        matches!(work, Some(Work::Running(_)))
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

    fn live_mut(&mut self, key: &ObjectRef) -> Option<&mut Live> {
        self.slots.get_mut(key).and_then(|slot| slot.live.as_mut())
    }

    fn idle(&mut self, key: &ObjectRef) {
        if let Some(slot) = self.slots.get_mut(key) {
            slot.work = Work::Idle;
        }
    }

    /// Cancels whatever the object waits for. If the object is in a paused batch, cancels the whole batch.
    fn abandon(&mut self, key: &ObjectRef, now: Timestamp) {
        let Some(slot) = self.slots.get_mut(key) else {
            return;
        };
        match slot.work {
            Work::Idle | Work::Running(_) => {}
            // The object stays in its unit, which skips it when the unit starts.
            Work::Queued(_) => slot.work = Work::Idle,
            Work::Delayed(timer) => {
                slot.work = Work::Idle;
                self.timers.remove(&timer);
            }
            Work::Paused(ticket) => {
                if let Some(paused) = self.paused.remove(&ticket) {
                    if let Some(timer) = paused.timer {
                        self.timers.remove(&timer);
                    }
                    self.lines.remove_ready(ticket);
                    for member in &paused.members {
                        self.idle(&member.key);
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
        let Some(slot) = self.slots.get(key) else {
            return;
        };
        match slot.work {
            Work::Running(_) => return,
            Work::Idle => {}
            Work::Queued(_) => {
                // The unit takes the newest version when it starts. Only a deletion changes the chain.
                let Some(needed) = self.next_chain(key) else {
                    return self.abandon(key, now);
                };
                if slot.work == Work::Queued(needed) {
                    return;
                }
                self.abandon(key, now);
            }
            Work::Delayed(_) => {
                let is_retried = slot
                    .live
                    .as_ref()
                    .is_some_and(|live| !live.retry_state.is_empty());
                let is_spaced = slot
                    .live
                    .as_ref()
                    .is_some_and(|live| live.guard.is_looping());
                if slot.gone.is_empty() && (is_retried || is_spaced) {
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
        if let Some(slot) = self.slots.get_mut(key) {
            slot.work = Work::Delayed(timer);
        }
    }

    /// Returns the chain of the object's next run, or `None` if it needs no run. Deleted objects come before a live object with the same
    /// name.
    fn next_chain(&self, key: &ObjectRef) -> Option<Chain> {
        let slot = self.slots.get(key)?;
        if !slot.gone.is_empty() {
            return self.deletion_chain();
        }
        let live = slot.live.as_ref()?;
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
                given_up: self.bootstrap_failures,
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
        if self.slots.get(key).is_some_and(|slot| {
            slot.live.is_none()
                && slot.gone.is_empty()
                && slot.work == Work::Idle
                && !slot.is_failed
        }) {
            self.slots.remove(key);
        }
    }
}

#[cfg(test)]
mod tests;
