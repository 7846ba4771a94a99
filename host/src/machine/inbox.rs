//! The mailbox for events that reach an object's machine before or during a turn.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done.

use std::collections::VecDeque;

use configurator_core::machine::command::Command;
use configurator_core::machine::state::ObservedVersion;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::commands::CommandRef;

/// An event for an object's machine.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum InboxEvent {
    /// The object has changed.
    Observed {
        /// True if the object is marked as canceled.
        is_canceled: bool,
    },
    /// The object is being deleted.
    Deleted,
    /// Something has changed that a check or the upkeep has read.
    Dependency,
    /// An awaited object has changed.
    Changed(ObservedVersion),
    /// A reference to a Command, and the action that it requests.
    Command(CommandRef, Command),
}

/// The undelivered events, in order.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    events: Mutex<VecDeque<InboxEvent>>,
    notify: Notify,
}

impl Inbox {
    /// Adds an event unless an equal one is queued. For an awaited object, keeps only the latest version.
    pub(crate) fn put(&self, event: InboxEvent) {
        let mut events = self.events.lock();
        if let InboxEvent::Changed(seen) = &event {
            events.retain(
                |other| !matches!(other, InboxEvent::Changed(other) if other.object == seen.object),
            );
        }
        if !events.contains(&event) {
            events.push_back(event);
        }
        self.notify.notify_one();
    }

    /// Removes and returns the first event.
    pub(crate) fn take(&self) -> Option<InboxEvent> {
        let mut events = self.events.lock();
        events.pop_front()
    }

    /// Removes and returns the first matching event, and drops all events before it.
    pub(crate) fn take_from(&self, matches: impl Fn(&InboxEvent) -> bool) -> Option<InboxEvent> {
        let mut events = self.events.lock();
        let index = events.iter().position(matches)?;
        events.drain(..=index).next_back()
    }

    /// Removes an event, and returns whether it was queued.
    pub(crate) fn remove(&self, event: &InboxEvent) -> bool {
        let mut events = self.events.lock();
        let index = events.iter().position(|queued| queued == event);
        index.and_then(|index| events.remove(index)).is_some()
    }

    pub(crate) fn has_commands(&self) -> bool {
        let events = self.events.lock();
        (events.iter()).any(|event| matches!(event, InboxEvent::Command(..)))
    }

    pub(crate) fn is_empty(&self) -> bool {
        let events = self.events.lock();
        events.is_empty()
    }

    /// Waits until an event may be available.
    pub(crate) async fn wait(&self) {
        self.notify.notified().await;
    }
}
