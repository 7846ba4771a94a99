//! Tells all workers of a host that a restore has advanced, because the run of one restored object can create objects of other kinds.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};

use configurator_core::restore::RESTORE_LABEL;
use configurator_core::time::Timestamp;
use parking_lot::Mutex;

use crate::watching::watched::LazyObject;

/// Counts the signs of a restore.
#[derive(Default)]
pub(crate) struct Arrivals {
    count: AtomicU64,
    /// The creation time and the uids of the newest objects with a backup tool's label. An older object brings no news.
    newest: Mutex<(Option<Timestamp>, HashSet<String>)>,
}

impl Arrivals {
    pub(crate) fn count(&self) -> u64 {
        self.count.load(Ordering::SeqCst)
    }

    pub(crate) fn advance(&self) {
        self.count.fetch_add(1, Ordering::SeqCst);
    }

    pub(crate) fn observe(&self, object: &LazyObject) {
        if object.label(RESTORE_LABEL).is_none() {
            return;
        }
        let (created, mut newest) = (object.created_at(), self.newest.lock());
        if created > newest.0 {
            *newest = (created, HashSet::new());
        }
        if created == newest.0 && newest.1.insert(object.uid().to_owned()) {
            self.advance();
        }
    }
}
