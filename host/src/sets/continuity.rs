//! Knows for which owners the handlers have missed nothing.
//!
//! A state of an owner's inputs that no handler has seen may have retained a claim. So an owner counts as *followed* only from the attempt
//! that has stored its whole set until the next interruption. A new host, a suspension and a gained shard start without followed owners.

use std::collections::HashSet;

use parking_lot::Mutex;

/// The uids of the followed owners of one worker.
#[derive(Default)]
pub(crate) struct Continuity(Mutex<HashSet<String>>);

impl Continuity {
    pub(crate) fn follow(&self, uid: &str) {
        self.0.lock().insert(uid.to_owned());
    }

    pub(super) fn is_followed(&self, uid: &str) -> bool {
        self.0.lock().contains(uid)
    }

    pub(super) fn interrupt(&self, uid: &str) {
        self.0.lock().remove(uid);
    }

    /// Interrupts every owner that fails the test.
    pub(crate) fn retain(&self, stays: impl Fn(&str) -> bool) {
        self.0.lock().retain(|uid| stays(uid));
    }

    /// Takes the owners of a worker that has just stopped.
    pub(crate) fn continue_from(&self, predecessor: &Self) {
        *self.0.lock() = std::mem::take(&mut predecessor.0.lock());
    }
}
