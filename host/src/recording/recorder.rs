//! Writes recordings.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use configurator_core::run::Run;
use configurator_core::time::Timestamp;
use configurator_guest::bytes::ModuleBytes;
use configurator_resource::segment_of;
use configurator_tasks::clock::SharedClock;
use configurator_tasks::mutex::lock;
use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::in_progress::RecordingInProgress;
use super::random_values::RecentValues;
use super::ring::Ring;
use super::{Backlog, IndexEntry, Recording, VERSION};
use crate::telemetry::metrics::RecordingMetrics;

/// The default size limit of a folder of recordings: 1 GiB.
pub const DEFAULT_RECORDINGS_SIZE: u64 = 1 << 30;
/// The default time for which the recorder keeps a recording: seven days.
pub const DEFAULT_RECORDING_AGE: Duration = Duration::from_hours(7 * 24);

/// The interval between checks for recordings that exceed the age limit.
const EXPIRY_INTERVAL: Duration = Duration::from_mins(10);

/// The reason why the host cannot record runs.
#[derive(Debug, thiserror::Error)]
#[error("cannot record runs in {}: {reason}", folder.display())]
pub struct RecordError {
    folder: PathBuf,
    reason: String,
}

/// Writes runs to a folder. New recordings evict the oldest.
#[derive(Debug)]
pub struct Recorder {
    ring: Mutex<Ring>,
    records_all: bool,
    /// The key from which the recorder derives placeholders for secrets.
    key: [u8; 32],
    pub(super) random_values: Mutex<RecentValues>,
    sequence: AtomicU64,
    /// True after a failed write, so that the log has one line for a series of failures.
    is_failing: AtomicBool,
    metrics: RecordingMetrics,
    backlog: Option<Weak<Backlog>>,
}

impl Recorder {
    /// Creates a recorder for a folder. The recorder creates the folder when it writes the first file. `max_size` is in bytes, and includes
    /// modules and existing files, but not the index.
    ///
    /// # Errors
    /// Fails if the system provides no random numbers, or the folder is unreadable.
    pub fn new(folder: impl Into<PathBuf>, max_size: u64) -> Result<Self, RecordError> {
        let folder = folder.into();
        let failed = |reason: String| RecordError {
            folder: folder.clone(),
            reason,
        };
        let mut key = [0; 32];
        getrandom::fill(&mut key).map_err(|error| failed(error.to_string()))?;
        let ring = Ring::open(folder.clone(), max_size, DEFAULT_RECORDING_AGE);
        Ok(Self {
            ring: Mutex::new(ring.map_err(|error| failed(error.to_string()))?),
            records_all: true,
            key,
            random_values: Mutex::default(),
            sequence: AtomicU64::new(0),
            is_failing: AtomicBool::new(false),
            metrics: RecordingMetrics::default(),
            backlog: None,
        })
    }

    /// Sets the age at which the recorder removes a recording. An idle host removes it up to ten minutes late. Default:
    /// [`DEFAULT_RECORDING_AGE`].
    #[must_use]
    pub fn max_age(mut self, max_age: Duration) -> Self {
        self.ring
            .get_mut()
            .unwrap_or_else(PoisonError::into_inner)
            .max_age = max_age;
        self
    }

    /// Defers all writes to a backlog. Runs then do not wait for the disk, so virtual time stays deterministic.
    #[must_use]
    pub fn deferred(mut self, backlog: &Arc<Backlog>) -> Self {
        self.backlog = Some(Arc::downgrade(backlog));
        self
    }

    pub(crate) fn with_metrics(mut self, metrics: RecordingMetrics) -> Self {
        self.metrics = metrics;
        self.metrics.bytes.set(lock(&self.ring).size.cast_signed());
        self
    }

    /// Records only the Configurators that opt in with `spec.record`.
    #[must_use]
    pub fn opt_in_only(mut self) -> Self {
        self.records_all = false;
        self
    }

    /// Returns whether the recorder records every Configurator that does not opt out.
    #[must_use]
    pub const fn records_all(&self) -> bool {
        self.records_all
    }

    /// Stores a module, so that you can replay its runs.
    pub async fn store_module(self: &Arc<Self>, bytes: ModuleBytes) {
        let this = self.clone();
        let write = async move {
            let add =
                move || this.write(|ring| ring.add_module(&bytes.digest().to_string(), &bytes));
            let _ = tokio::task::spawn_blocking(add).await;
        };
        self.run_or_defer(write.boxed(), Backlog::add_module).await;
    }

    /// Removes old recordings, even while the recorder writes no new ones. Returns only if the recorder is [deferred](Self::deferred).
    pub(crate) async fn expire_periodically(self: Arc<Self>, clock: SharedClock) {
        while self.backlog.is_none() {
            clock.sleep(EXPIRY_INTERVAL).await;
            let (this, now) = (self.clone(), clock.now());
            let expire = move || this.counting_drops(|ring| ring.expire(now));
            let _ = tokio::task::spawn_blocking(expire).await;
        }
    }

    /// Writes a run now, or adds the write to the backlog.
    pub(super) async fn schedule(&self, write: BoxFuture<'static, ()>) {
        self.run_or_defer(write, Backlog::add_run).await;
    }

    async fn run_or_defer(
        &self,
        write: BoxFuture<'static, ()>,
        defer: fn(&Backlog, BoxFuture<'static, ()>),
    ) {
        match self.backlog.as_ref().map(Weak::upgrade) {
            None => write.await,
            Some(Some(backlog)) => defer(&backlog, write),
            Some(None) => {}
        }
    }

    /// Starts recording a run.
    pub(crate) fn start<'a, M: Clone + Send + 'static>(
        self: &Arc<Self>,
        run: &Run,
        secrets: impl IntoIterator<Item = &'a configurator_core::document::Document>,
        now: Timestamp,
    ) -> RecordingInProgress<M> {
        let configurator = run.configurator();
        let recording = Recording {
            version: VERSION,
            configurator: configurator.key.clone(),
            run: run.id().to_owned(),
            time: now,
            module: run.module().digest().to_owned(),
            limits: configurator.limits,
            objects: run
                .members()
                .iter()
                .map(|member| member.key.to_string())
                .collect(),
            uids: run
                .members()
                .iter()
                .map(|member| member.uid.clone())
                .collect(),
            calls: Vec::new(),
            end: String::new(),
            is_masked: true,
            computed: Default::default(),
        };
        let mut in_progress = RecordingInProgress::new(self.clone(), self.key, recording);
        in_progress.learn(secrets);
        in_progress
    }

    pub(super) fn save(&self, recording: &Recording) {
        let sequence = self.sequence.fetch_add(1, Ordering::Relaxed);
        let Recording {
            configurator,
            time,
            run,
            ..
        } = recording;
        // File names in a folder sort in the order of their runs.
        let name = format!("{time}-{sequence:06}-{run}.json").replace(':', "");
        let file = Path::new(&segment_of(configurator)).join(name);
        let text = serde_json::to_vec_pretty(recording);
        let entry = IndexEntry::of(recording, file, text.as_ref().map_or(0, Vec::len) as u64);
        self.write(|ring| ring.add(entry, &text?));
    }

    /// Changes the ring (the size-limited folder of recordings), and counts the recordings that it drops.
    fn counting_drops<T>(&self, change: impl FnOnce(&mut Ring) -> T) -> T {
        let mut ring = lock(&self.ring);
        let before = ring.dropped;
        let result = change(&mut ring);
        self.metrics.dropped.inc_by(ring.dropped - before);
        self.metrics.bytes.set(ring.size.cast_signed());
        result
    }

    /// Writes to the ring, and logs the first of a series of failures.
    fn write(&self, write: impl FnOnce(&mut Ring) -> io::Result<()>) {
        let result = self.counting_drops(write);
        self.metrics.failed.inc_by(u64::from(result.is_err()));
        if !self.is_failing.swap(result.is_err(), Ordering::Relaxed)
            && let Err(error) = result
        {
            tracing::warn!("cannot write a recording or its module: {error}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_show_the_size_and_the_failed_writes() {
        let folder = tempfile::tempdir().unwrap();
        let metrics = RecordingMetrics::default();
        let recorder = Recorder::new(folder.path(), 100)
            .unwrap()
            .with_metrics(metrics.clone());
        recorder.write(|ring| ring.add_module("sha256:a", &[0; 60]));
        assert_eq!((metrics.bytes.get(), metrics.failed.get()), (60, 0));
        recorder.write(|ring| ring.add_module("sha256:b", &[0; 60]));
        assert_eq!((metrics.bytes.get(), metrics.failed.get()), (60, 1));
    }
}
