//! Messages for a task.

use configurator_tasks::if_some;
use futures::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

/// Messages for one task, which takes all of them at once. Unlike a channel, an empty mailbox allocates nothing. That matters because every
/// Configurator has several mailboxes.
pub(crate) struct Mailbox<T> {
    messages: Mutex<Vec<T>>,
    changed: Notify,
}

impl<T> Default for Mailbox<T> {
    fn default() -> Self {
        Self {
            messages: Mutex::default(),
            changed: Notify::new(),
        }
    }
}

impl<T> Mailbox<T> {
    /// Adds a message.
    pub(crate) fn post(&self, message: T) {
        self.messages().push(message);
        self.changed.notify_one();
    }

    /// Takes all queued messages, in order.
    pub(crate) fn take(&self) -> Vec<T> {
        std::mem::take(&mut *self.messages())
    }

    /// Waits for messages. Dropping the future loses no messages.
    pub(crate) async fn next(&self) -> Vec<T> {
        loop {
            let messages = self.take();
            if !messages.is_empty() {
                return messages;
            }
            self.changed.notified().await;
        }
    }

    fn messages(&self) -> MutexGuard<'_, Vec<T>> {
        self.messages.lock()
    }
}

/// Waits for the future in the slot, and then empties the slot. If you drop the wait, the future stays in the slot.
pub(crate) async fn take_output<T>(slot: &mut Option<BoxFuture<'static, T>>) -> T {
    let output = if_some(slot.as_mut()).await;
    *slot = None;
    output
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn messages_arrive_in_order_and_survive_a_dropped_wait() {
        let mailbox = Mailbox::default();
        assert!(mailbox.next().now_or_never().is_none());
        mailbox.post(1);
        mailbox.post(2);
        assert_eq!(mailbox.next().await, [1, 2]);
        assert!(mailbox.next().now_or_never().is_none());
    }
}
