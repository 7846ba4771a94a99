//! The two checks that hold in every generated history.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Mutex;
use std::time::Duration;

use anyhow::Result;
use configurator_host::sinks::configstore::ConfigStore;
use tokio::time::Instant;

use super::journal::Journal;
use super::oracles::Promise;
use super::roles::Access;

/// The number of equal requests within [`WINDOW`] that no backoff explains.
const MAX_REPEATS: usize = 150;
const WINDOW: Duration = Duration::from_secs(10);

/// The recent times of each request.
#[derive(Default)]
pub struct Repeats(Mutex<HashMap<String, VecDeque<Instant>>>);

impl Repeats {
    /// Notes a request. Slows a loop down once it is found, so that the history can end.
    pub async fn check(&self, access: &Access, journal: &Journal) {
        let count = {
            let mut all = self.0.lock().unwrap();
            let times = all.entry(format!("{access:?}")).or_default();
            times.retain(|time| time.elapsed() < WINDOW);
            times.push_back(Instant::now());
            times.len()
        };
        journal.check(Promise::RepeatsBackOff, count <= MAX_REPEATS, || {
            format!("{access:?}")
        });
        if count > MAX_REPEATS {
            tokio::time::sleep(WINDOW * 6).await;
        }
    }
}

/// Checks that no key of the config store has one of these uids or namespaces as a segment.
pub async fn check_records(
    store: &dyn ConfigStore,
    gone: &BTreeSet<String>,
    journal: &Journal,
) -> Result<()> {
    let keys = store.scan("").await?.into_iter().map(|(key, _)| key);
    let stale = Vec::from_iter(keys.filter(|key| key.split('/').any(|part| gone.contains(part))));
    journal.check(Promise::NoRecordOutlives, stale.is_empty(), || {
        format!("{stale:?}")
    });
    Ok(())
}
