//! The reason why a run starts.

use std::fmt;
use std::sync::Arc;

use super::object_state::Work;
use super::{Action, Queue};
use crate::handler::WatchEvent;
use crate::request::ObjectRef;
use crate::time::Timestamp;

/// The reason why a run starts. A tick takes precedence, and then a change of the object. Otherwise the first of several reasons counts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum RunCause {
    /// The host sees the object for the first time.
    #[default]
    Added,
    /// The object has changed.
    Modified,
    /// The object is deleted.
    Deleted,
    /// The last attempt has failed.
    Retry,
    /// A resync or a timer of a machine is due.
    Resync,
    /// The last run has asked for another.
    Requeue,
    /// An object of `watch.related` has changed.
    Related,
    /// A member of the object's set has changed.
    Member,
    /// Another client has removed a field that the Configurator wrote.
    Drift,
    /// The module has changed.
    Module,
    /// The object's machine has a Command, or an awaited object has changed.
    Wake,
    /// Something has changed that the last run read or applied. The text describes it.
    Dependency(Arc<str>),
    /// A time of `watch.schedule` has arrived.
    Schedule,
}

impl RunCause {
    pub(super) fn of(event: WatchEvent, noted: Option<Self>, is_retry: bool) -> Self {
        match event {
            _ if is_retry => noted.unwrap_or(Self::Retry),
            WatchEvent::Added => Self::Added,
            WatchEvent::Modified => Self::Modified,
            WatchEvent::Deleted => Self::Deleted,
            WatchEvent::Resync => noted.unwrap_or(Self::Resync),
        }
    }
}

impl fmt::Display for RunCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Added => "added",
            Self::Modified => "modified",
            Self::Deleted => "deleted",
            Self::Retry => "retry",
            Self::Resync => "resync",
            Self::Requeue => "requeue",
            Self::Related => "related",
            Self::Member => "member",
            Self::Drift => "drift",
            Self::Module => "module",
            Self::Wake => "wake",
            Self::Schedule => "schedule",
            Self::Dependency(read) => return write!(f, "dependency {read}"),
        })
    }
}

impl<R> Queue<R> {
    /// Returns the cause of the object's latest run.
    #[must_use]
    pub fn cause(&self, key: &ObjectRef) -> RunCause {
        self.objects
            .get(key)
            .map(|state| state.cause.clone())
            .unwrap_or_default()
    }

    /// Sets the cause of the object's next run, unless it has one. Does not schedule that run.
    pub fn note_cause(&mut self, key: &ObjectRef, cause: RunCause) {
        if let Some(state) = self.objects.get_mut(key) {
            state.next_cause.get_or_insert(cause);
        }
    }

    /// Ensures that a run of the object starts after this call, because `read` has changed. Ends the backoff of a failed run, which may
    /// have failed because of what it read.
    pub fn on_dependency(
        &mut self,
        key: &ObjectRef,
        read: Arc<str>,
        now: Timestamp,
    ) -> Vec<Action<R>> {
        self.note_cause(key, RunCause::Dependency(read));
        let is_backing_off = self.objects.get(key).is_some_and(|state| {
            let is_waiting = match state.work {
                Work::Delayed(_) => state.has_failed,
                Work::Paused(ticket) => self
                    .paused
                    .get(&ticket)
                    .is_some_and(|paused| paused.server.is_none()),
                Work::Idle | Work::Queued(_) | Work::Running(_) => false,
            };
            is_waiting && !state.was_refused && state.deleted.is_empty()
        });
        if is_backing_off {
            return self.schedule_now(key, now);
        }
        self.run_again(key, now);
        self.finish_call(now)
    }
}
