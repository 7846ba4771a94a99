//! The mailbox for events that reach an object's machine before or during a turn.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use configurator_core::machine::command::Command;
use configurator_core::machine::state::ObservedVersion;
use tokio::sync::Notify;

use super::commands::CommandRef;

/// An event for an object's machine.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Wake {
    /// The object has changed.
    Observed {
        /// True if the object is marked as canceled.
        is_canceled: bool,
    },
    /// The object is being deleted.
    Deleted,
    /// An awaited object has changed.
    Changed(ObservedVersion),
    /// A reference to a Command, and the action that it requests.
    Command(CommandRef, Command),
}

/// The undelivered events, in order.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    wakes: Mutex<VecDeque<Wake>>,
    notify: Notify,
}

impl Inbox {
    /// Adds an event unless an equal one is queued. For an awaited object, only the latest version is kept.
    pub(crate) fn put(&self, wake: Wake) {
        let mut wakes = self.wakes.lock().unwrap_or_else(PoisonError::into_inner);
        if let Wake::Changed(seen) = &wake {
            wakes.retain(
                |other| !matches!(other, Wake::Changed(other) if other.object == seen.object),
            );
        }
        if !wakes.contains(&wake) {
            wakes.push_back(wake);
        }
        self.notify.notify_one();
    }

    /// Removes and returns the first event.
    pub(crate) fn take(&self) -> Option<Wake> {
        let mut wakes = self.wakes.lock().unwrap_or_else(PoisonError::into_inner);
        wakes.pop_front()
    }

    /// Removes and returns the first matching event, and drops all events before it.
    pub(crate) fn take_from(&self, matches: impl Fn(&Wake) -> bool) -> Option<Wake> {
        let mut wakes = self.wakes.lock().unwrap_or_else(PoisonError::into_inner);
        let index = wakes.iter().position(matches)?;
        wakes.drain(..=index).next_back()
    }

    pub(crate) fn is_empty(&self) -> bool {
        let wakes = self.wakes.lock().unwrap_or_else(PoisonError::into_inner);
        wakes.is_empty()
    }

    /// Waits until an event may be available.
    pub(crate) async fn wait(&self) {
        self.notify.notified().await;
    }
}
