//! Decides when a machine with `checkpointInterval` may continue without storing its state.
//!
//! An *entry* is one invocation of a handler by a machine, including all attempts.

use std::time::Duration;

use configurator_core::handler::Outcome;
use configurator_core::machine::action::Action;
use configurator_core::machine::event::{EntryResult, Event};
use configurator_core::time::Timestamp;

/// The next write of the state.
#[derive(Clone, Copy)]
pub(crate) struct Checkpoint {
    interval: Duration,
    /// The time from which the host no longer defers writes.
    due: Timestamp,
    /// True if the state has changes that are not stored.
    is_deferred: bool,
}

impl Checkpoint {
    pub(super) fn new(interval: Duration, now: Timestamp) -> Self {
        Self {
            interval,
            due: now.after(interval),
            is_deferred: false,
        }
    }

    /// Returns whether the host must stop deferring writes. Also returns true if the interval is zero or the clock was set back.
    pub(crate) fn is_due(&self, now: Timestamp) -> bool {
        now >= self.due || self.due.since(now) > self.interval
    }

    /// Returns whether the host may defer the write that follows an event. It may do so only before the deadline, and only for an entry
    /// that succeeded. The host stores failures, waits and commands at once.
    pub(super) fn allows_deferral(&self, event: &Event, now: Timestamp) -> bool {
        let Event::Ended {
            end: EntryResult::Output(output),
            ..
        } = event
        else {
            return false;
        };
        !self.is_due(now)
            && (output.outcome == Outcome::Done || output.outcome.continues_immediately())
    }

    /// Removes the write from the actions if the last action starts an entry.
    pub(super) fn defer(&mut self, actions: &mut Vec<Action>) {
        if matches!(actions.last(), Some(Action::Enter(_))) {
            actions.retain(|action| *action != Action::Persist);
            self.is_deferred = true;
        }
    }

    /// Returns the deadline for storing the state, or `None` if no write is deferred.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.is_deferred.then_some(self.due)
    }

    /// Records that the state is stored.
    pub(super) fn restart(&mut self, now: Timestamp) {
        *self = Self::new(self.interval, now);
    }
}
