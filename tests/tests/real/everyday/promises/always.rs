//! The two checks that hold in every generated history.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Mutex;
use std::time::Duration;

use anyhow::{Result, ensure};
use configurator_sinks::configstore::ConfigStore;
use kube::client::Body;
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
    pub async fn check(&self, access: &Access, body: Option<Body>, journal: &Journal) {
        // Only their bodies tell the reviews of a starting host apart.
        let question = match body {
            Some(body) if access.resource == "selfsubjectaccessreviews" => {
                body.collect_bytes().await.ok()
            }
            _ => None,
        };
        let request = format!("{access:?} {question:?}");
        let count = {
            let mut all = self.0.lock().unwrap();
            let times = all.entry(request.clone()).or_default();
            times.retain(|time| time.elapsed() < WINDOW);
            times.push_back(Instant::now());
            times.len()
        };
        journal.check(Promise::RepeatsBackOff, count <= MAX_REPEATS, || request);
        if count > MAX_REPEATS {
            tokio::time::sleep(WINDOW * 6).await;
        }
    }
}

/// Checks that no key of the config store has one of these uids or namespaces as a segment.
pub async fn check_records(store: &dyn ConfigStore, gone: &BTreeSet<String>) -> Result<()> {
    let keys = store.scan("").await?.into_iter().map(|(key, _)| key);
    let stale = Vec::from_iter(keys.filter(|key| key.split('/').any(|part| gone.contains(part))));
    ensure!(stale.is_empty(), "{stale:?}");
    Ok(())
}
