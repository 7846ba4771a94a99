//! Holds back the log of a call, because a suspended handler logs the same lines again in its next call.

use std::sync::Arc;

use configurator_guest::log::{LogLine, LogSink};
use configurator_guest::shares::CallMeter;
use parking_lot::Mutex;

/// The lines of one call, which the guest runtime limits.
pub(super) type Lines = Arc<Mutex<Vec<LogLine>>>;

/// A guard that writes the lines when it is dropped, unless they may hold a secret that the redactor does not know.
pub(super) struct HeldLog {
    lines: Lines,
    target: LogSink,
    /// The meter of a call that has not ended, if its random numbers are secret.
    unfinished: Option<Arc<CallMeter>>,
}

impl HeldLog {
    pub(super) fn new(lines: Lines, target: LogSink, unfinished: Option<Arc<CallMeter>>) -> Self {
        Self {
            lines,
            target,
            unfinished,
        }
    }

    /// Writes the lines of a call that has ended.
    pub(super) fn finish(mut self) {
        self.unfinished = None;
    }

    /// Returns the sink for the call.
    pub(super) fn sink(&self) -> LogSink {
        let lines = self.lines.clone();
        Arc::new(move |line| lines.lock().push(line))
    }

    /// Returns an upper bound for the length of a line.
    pub(super) fn longest_line(&self) -> usize {
        self.lines
            .lock()
            .iter()
            .map(|line| line.to_string().len())
            .max()
            .unwrap_or_default()
    }

    pub(super) fn set_target(&mut self, target: LogSink) {
        self.target = target;
    }

    /// Drops an empty log, which would only keep the span of its call open.
    pub(super) fn unless_empty(self) -> Option<Self> {
        let has_lines = !self.lines.lock().is_empty();
        has_lines.then_some(self)
    }
}

impl Drop for HeldLog {
    fn drop(&mut self) {
        let lines = std::mem::take(&mut *self.lines.lock());
        if self.unfinished.take().is_some_and(|call| call.has_drawn()) {
            return;
        }
        for line in lines {
            (self.target)(line);
        }
    }
}
