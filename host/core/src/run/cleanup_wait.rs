//! A cleanup that asks to run again later. Its run pauses, so it keeps the answers of its writes and consumes no attempt.

use super::{Pause, Run, Step};
use crate::time::Timestamp;

/// The waits of the current phase.
#[derive(Debug, Clone, Default)]
pub(super) struct CleanupWait {
    /// The end of the wait that the current output asks for.
    pub(super) until: Option<Timestamp>,
    /// The number of statuses before the first wait. Each wait replaces the status of the last one.
    earlier_statuses: Option<usize>,
}

impl Run {
    /// Returns whether the current phase of a cleanup has asked for a wait.
    #[must_use]
    pub fn has_waited(&self) -> bool {
        self.outside.wait.earlier_statuses.is_some()
    }

    /// Pauses the run, which then calls the same handler again.
    pub(super) fn wait_until(&mut self, until: Timestamp, now: Timestamp) -> Step {
        let statuses = &mut self.effects.statuses;
        let earlier = *(self.outside.wait.earlier_statuses).get_or_insert(statuses.len());
        statuses.truncate(earlier);
        self.taken_statuses = self.taken_statuses.min(earlier);
        self.commit_pending_effects();
        self.abort_rounds();
        self.keep_only_writes();
        self.entered_at = until.max(now);
        Step::Pause(Pause::Unready {
            after: self.entered_at.since(now),
            reason: format!("the cleanup {:?} waits, and runs again later", self.phase()),
        })
    }
}
