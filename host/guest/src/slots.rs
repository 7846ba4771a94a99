//! Limits the number of instances for blocking callers.

use std::sync::{Arc, Condvar, Mutex, PoisonError};

/// Counts instances, so that the engine's pool is never exhausted.
pub(crate) struct Slots {
    free: Mutex<u32>,
    freed: Condvar,
}

/// A guard that permits creating one instance.
pub(crate) struct Slot(Arc<Slots>);

impl Slots {
    /// Creates slots for `count` instances.
    pub(crate) const fn new(count: u32) -> Self {
        Self {
            free: Mutex::new(count),
            freed: Condvar::new(),
        }
    }

    /// Takes a slot. Blocks until one is free.
    pub(crate) fn take(self: &Arc<Self>) -> Slot {
        let free = self.free.lock().unwrap_or_else(PoisonError::into_inner);
        let mut free = self
            .freed
            .wait_while(free, |free| *free == 0)
            .unwrap_or_else(PoisonError::into_inner);
        *free -= 1;
        Slot(Arc::clone(self))
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        *self.0.free.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        self.0.freed.notify_one();
    }
}
