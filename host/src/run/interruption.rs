//! Stops the entry of a machine, at once or after the HTTP write that it has begun.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::future::{AbortHandle, AbortRegistration};

/// The handle that a turn and one of its entries share.
pub(crate) struct Interruption {
    abort: AbortHandle,
    is_writing: AtomicBool,
    is_requested: AtomicBool,
}

impl Interruption {
    pub(super) fn new() -> (Arc<Self>, AbortRegistration) {
        let (abort, registration) = AbortHandle::new_pair();
        let interruption = Self {
            abort,
            is_writing: AtomicBool::new(false),
            is_requested: AtomicBool::new(false),
        };
        (Arc::new(interruption), registration)
    }

    /// Stops the entry. With `awaits_write`, a write gets its response first, so that it cannot overtake the object's cleanup.
    pub(super) fn stop(&self, awaits_write: bool) {
        self.is_requested.store(true, Ordering::Relaxed);
        if !(awaits_write && self.is_writing.load(Ordering::Relaxed)) {
            self.abort.abort();
        }
    }

    pub(super) fn begin_write(&self) {
        self.is_writing.store(true, Ordering::Relaxed);
    }

    /// Never returns if the entry was stopped meanwhile.
    pub(super) async fn end_write(&self) {
        self.is_writing.store(false, Ordering::Relaxed);
        if self.is_requested.load(Ordering::Relaxed) {
            self.abort.abort();
            std::future::pending::<()>().await;
        }
    }
}
