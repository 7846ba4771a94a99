//! The requests in flight on a connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::Notify;

/// Counts the requests whose response has not ended.
#[derive(Debug, Default)]
pub(super) struct InFlight {
    count: AtomicUsize,
    drained: Notify,
}

/// A guard that counts one request as in flight until the guard is dropped.
pub(super) struct RequestGuard(Arc<InFlight>);

impl InFlight {
    pub(super) fn start(self: &Arc<Self>) -> RequestGuard {
        self.count.fetch_add(1, Ordering::SeqCst);
        RequestGuard(self.clone())
    }

    pub(super) fn count(&self) -> usize {
        self.count.load(Ordering::SeqCst)
    }

    /// Waits until no request is in flight.
    pub(super) async fn drained(self: Arc<Self>) {
        let drained = self.drained.notified();
        if self.count() > 0 {
            drained.await;
        }
    }
}

impl Drop for RequestGuard {
    fn drop(&mut self) {
        if self.0.count.fetch_sub(1, Ordering::SeqCst) == 1 {
            self.0.drained.notify_waiters();
        }
    }
}
