//! Follows changes from the run that makes them to the runs that read them, across the Configurators of a host.

use std::collections::BTreeMap;
use std::sync::Arc;

/// The number of changes in one generation. The lineage keeps two.
const GENERATION: usize = 16_384;

/// The recent changes of traced runs.
///
/// Each piece of *news*, which is an input that no traced run has caused, gets a higher number. A change carries the number of the latest
/// news that its run knew of. In a loop, that number stops growing.
#[derive(Debug, Default)]
pub struct Lineage {
    latest_news: u64,
    recent: BTreeMap<u64, Source>,
    older: BTreeMap<u64, Source>,
}

/// The run that made a change.
#[derive(Debug, Clone)]
pub(super) struct Source {
    pub news: u64,
    /// The field manager for the requests of its Configurator.
    pub manager: Arc<str>,
}

impl Lineage {
    pub(super) fn next_news(&mut self) -> u64 {
        self.latest_news += 1;
        self.latest_news
    }

    pub(super) fn record(&mut self, change: u64, source: Source) {
        if self.recent.len() >= GENERATION {
            self.older = std::mem::take(&mut self.recent);
        }
        self.recent.insert(change, source);
    }

    pub(super) fn source_of(&self, change: u64) -> Option<&Source> {
        self.recent.get(&change).or_else(|| self.older.get(&change))
    }
}
