//! Recordings that stay in memory until the caller writes them.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use futures::future::BoxFuture;

/// The maximum number of buffered runs. A further run evicts the oldest.
const MAX_RUNS: usize = 5_000;

type Write = BoxFuture<'static, ()>;

/// The writes of a [deferred](super::Recorder::deferred) recorder. Dropping it discards them.
#[derive(Default)]
pub struct Backlog(Mutex<Writes>);

#[derive(Default)]
struct Writes {
    modules: Vec<Write>,
    runs: VecDeque<Write>,
    evicted: usize,
}

impl Backlog {
    pub(super) fn add_module(&self, write: Write) {
        let mut writes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        writes.modules.push(write);
    }

    pub(super) fn add_run(&self, write: Write) {
        let mut writes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        writes.runs.push_back(write);
        if writes.runs.len() > MAX_RUNS {
            writes.runs.pop_front();
            writes.evicted += 1;
        }
    }

    /// Writes the modules and the latest 5,000 runs. Returns the number of earlier runs that the backlog evicted.
    pub async fn write(&self) -> usize {
        let writes = std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner));
        for write in writes.modules.into_iter().chain(writes.runs) {
            write.await;
        }
        writes.evicted
    }
}
