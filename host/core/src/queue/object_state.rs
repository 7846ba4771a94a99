//! The queue's state for one object.

use std::collections::VecDeque;
use std::time::Duration;

use super::origins::LatestRun;
use super::own_writes::AwaitedWrite;
use super::timers::TimerKey;
use super::{RunCause, SUSPECT_THRESHOLD, Ticket};
use crate::content::ContentDigest;
use crate::document::Document;
use crate::handler::WatchEvent;
use crate::loop_guard::LoopGuard;
use crate::plan::Failure;
use crate::request::ObjectKey;
use crate::retry::Attempts;
use crate::run::Chain;
use crate::time::Timestamp;

#[derive(Debug)]
pub(super) struct ObjectState {
    pub(super) live: Option<LiveObject>,
    pub(super) deleted: VecDeque<DeletedObject>,
    pub(super) work: Work,
    /// The time at which the object last joined the queue.
    pub(super) queued_at: Timestamp,
    pub(super) is_failed: bool,
    /// Set from a failure that may pass until the object succeeds or changes.
    pub(super) recovery: Option<Box<super::recovery::Recovery>>,
    /// The end of the delay that a server requested. The host sends nothing for the object before then, even if the object changes.
    pub(super) not_before: Option<Timestamp>,
    /// True if the last run failed, even if the object has changed since. The object then shares batches only with other failed objects.
    pub(super) has_failed: bool,
    /// True if a server refused the last run and that server is not down. Stays true if the object changes.
    pub(super) was_refused: bool,
    /// True if the last run held its [slot](crate::queue) for at least [`SUSPECT_THRESHOLD`].
    pub(super) was_slow: bool,
    /// The start times of the last two runs, newest first.
    pub(super) recent_starts: [Option<Timestamp>; 2],
    /// The cause of the latest run.
    pub(super) cause: RunCause,
    /// The cause of the next run, unless the object itself changes.
    pub(super) next_cause: Option<RunCause>,
    /// The first dependency that has changed since the latest run started.
    pub(super) next_dependency: Option<Box<ObjectKey>>,
    pub(super) latest: LatestRun,
}

#[derive(Debug)]
pub(super) struct LiveObject {
    pub(super) uid: String,
    pub(super) version: Option<u64>,
    pub(super) content: ContentDigest,
    pub(super) object: Document,
    pub(super) is_deleting: bool,
    /// The event that requires a run, or `None` if the object needs no run.
    pub(super) pending: Option<WatchEvent>,
    pub(super) completed: Option<ContentDigest>,
    /// True if another run follows the current one, regardless of its outcome.
    pub(super) needs_rerun: bool,
    /// The number of runs in a row that were canceled because the object had changed.
    pub(super) cancellations: u8,
    pub(super) retry_state: RetryState,
    /// The write that the watch must show before the object runs again.
    pub(super) awaited: Option<AwaitedWrite>,
    /// True if the canary handles the object.
    pub(super) is_canary: bool,
    /// True if the object has not yet finished a run of the canary.
    pub(super) awaits_canary_run: bool,
    pub(super) health: super::health::Health,
    pub(super) guard: LoopGuard,
    pub(super) resync: Option<TimerKey>,
    /// The timer for the requeue that the last run requested.
    pub(super) requeue: Option<TimerKey>,
    /// See [`RunOutcome::goes_on_after`](crate::run::RunOutcome::goes_on_after).
    pub(super) goes_on_after: Option<Duration>,
    /// See [`RunMember::scheduled_at`](crate::run::RunMember::scheduled_at).
    pub(super) scheduled_at: Option<Timestamp>,
    /// The latest time of the schedule that found the object busy. Its run follows the current one, whose retries keep their keys.
    pub(super) deferred_tick: Option<Timestamp>,
    /// The tick that the next run is for.
    pub(super) due_tick: Option<Timestamp>,
    /// The time after which ticks concern the object.
    pub(super) exists_since: Timestamp,
    pub(super) deletion_done: bool,
}

#[derive(Debug)]
pub(super) struct DeletedObject {
    pub(super) uid: String,
    pub(super) object: Document,
    pub(super) content: ContentDigest,
    pub(super) retry_state: RetryState,
}

/// The unsuccessful attempts since the object last changed or succeeded.
#[derive(Debug, Default)]
pub(super) struct RetryState {
    pub(super) failures: u32,
    pub(super) refused: Option<Box<RefusalState>>,
}

#[derive(Debug)]
pub(super) struct RefusalState {
    pub(super) refusals: u32,
    pub(super) failure: Failure,
    pub(super) at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Work {
    Idle,
    /// The object waits for a run of this chain, in a `RunUnit` or in an open batch.
    Queued(Chain),
    Running(Ticket),
    Delayed(TimerKey),
    Paused(Ticket),
}

impl LiveObject {
    /// Requests another run. An object that waits for the finalizer runs only its deletion phases, until they succeed.
    pub(super) fn request_run(&mut self) {
        self.pending = match self.is_deleting {
            true => (!self.deletion_done).then_some(WatchEvent::Deleted),
            false => self.pending.or(Some(WatchEvent::Resync)),
        };
    }

    /// Requests the run for a tick.
    pub(super) fn request_tick(&mut self, tick: Timestamp) {
        (self.scheduled_at, self.due_tick, self.deferred_tick) = (Some(tick), Some(tick), None);
        self.retry_state = RetryState::default();
        self.guard.lift();
        self.request_run();
    }

    /// Records that a run has ended without a retry. If `needs_rerun` requests another run, schedules that run. Otherwise the ended run
    /// used the object's current module, so it counts as the canary run.
    pub(super) fn end_run(&mut self) {
        if let Some(due) = self.deferred_tick.take() {
            self.request_tick(due);
        }
        if std::mem::take(&mut self.needs_rerun) {
            self.request_run();
        } else {
            self.awaits_canary_run = false;
        }
    }
}

impl RetryState {
    pub(super) fn attempts(&self) -> Attempts {
        Attempts {
            failures: self.failures,
            refusals: self.refused.as_ref().map_or(0, |refused| refused.refusals),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.failures == 0 && self.refused.is_none()
    }
}

impl ObjectState {
    /// Returns whether the object may delay others. This is the case if its last run failed, was refused or was slow, if it is in a hot
    /// loop, or if it runs often.
    pub(super) fn is_suspect(&self, now: Timestamp) -> bool {
        let is_looping = |live: &LiveObject| live.guard.is_looping();
        let [_, second] = self.recent_starts;
        self.has_failed
            || self.was_refused
            || self.was_slow
            || second.is_some_and(|started_at| now.since(started_at) < SUSPECT_THRESHOLD)
            || self.live.as_ref().is_some_and(is_looping)
    }

    /// Returns the uid and the last refusal of the object that runs next. Deleted objects come before the live object.
    pub(super) fn refused(&self) -> Option<(&str, &RefusalState)> {
        let deleted = self
            .deleted
            .front()
            .map(|deleted| (&deleted.uid, &deleted.retry_state));
        let live = self
            .live
            .as_ref()
            .map(|live| (&live.uid, &live.retry_state));
        let (uid, retry_state) = deleted.or(live)?;
        Some((uid, retry_state.refused.as_deref()?))
    }

    pub(super) fn empty() -> Self {
        Self {
            live: None,
            deleted: VecDeque::new(),
            work: Work::Idle,
            queued_at: Timestamp::default(),
            is_failed: false,
            recovery: None,
            not_before: None,
            has_failed: false,
            was_refused: false,
            was_slow: false,
            recent_starts: [None; 2],
            cause: RunCause::default(),
            next_cause: None,
            next_dependency: None,
            latest: LatestRun::default(),
        }
    }
}
