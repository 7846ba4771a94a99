//! Runs CPU-bound work on threads of low priority.

use std::fmt;
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;

use rayon_core::{ThreadPool, ThreadPoolBuildError, ThreadPoolBuilder};
use tokio::sync::oneshot;

use crate::fair_queue::FairQueue;
use crate::owners::Owner;
use crate::pause;
use crate::priority::{CpuShare, lower_priority};

/// The size in bytes at or above which a background thread processes a document. Parsing such a document takes several times as long as
/// handing it to another thread.
pub const LARGE_DOCUMENT_BYTES: usize = 256 << 10;

/// Runs CPU-bound work, a limited number of jobs at a time. Cloning is cheap, and clones share the limit.
#[derive(Clone)]
pub struct Background {
    turns: Arc<FairQueue>,
    threads: Arc<Threads>,
    /// True if jobs run on the thread that awaits them.
    is_inline: bool,
}

/// A thread pool that starts with the first job and stays alive. A new thread for each job would get fresh memory, which the kernel would
/// have to zero.
struct Threads {
    /// The number of threads, one for each concurrent job.
    count: u32,
    pool: OnceLock<ThreadPool>,
}

impl Threads {
    fn pool(&self) -> Result<&ThreadPool, ThreadPoolBuildError> {
        if let Some(pool) = self.pool.get() {
            return Ok(pool);
        }
        let pool = ThreadPoolBuilder::new()
            .num_threads(usize::try_from(self.count).unwrap_or(1))
            .thread_name(|_| "background".to_owned())
            .start_handler(|_| lower_priority(CpuShare::Tenth))
            // The job's caller receives an error. Without a handler, a panic would abort the process.
            .panic_handler(|_| {})
            .build()?;
        // Another thread may have created the pool first.
        Ok(self.pool.get_or_init(|| pool))
    }
}

/// The reason why a job has no result.
#[derive(Debug, thiserror::Error)]
pub enum BackgroundError {
    /// The system could not start the threads.
    #[error("cannot start a thread: {0}")]
    Thread(#[from] ThreadPoolBuildError),
    /// The job panicked.
    #[error("a background job panicked")]
    Panicked,
}

impl Background {
    /// Creates an executor that runs at most this many jobs at a time.
    #[must_use]
    pub fn new(parallel: u32) -> Self {
        Self {
            turns: FairQueue::new(parallel),
            threads: Arc::new(Threads {
                count: parallel.max(1),
                pool: OnceLock::new(),
            }),
            is_inline: false,
        }
    }

    /// Creates an executor that runs each job on the thread that awaits it. Simulations need this, because virtual time must not advance
    /// during a job, and the order of jobs must be reproducible.
    #[must_use]
    pub fn inline() -> Self {
        Self {
            is_inline: true,
            ..Self::new(1)
        }
    }

    /// Returns how many jobs wait for a [turn](crate::fair_queue).
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.turns.waiting()
    }

    /// Processes a document of this size. The job runs in the background if the document is [large](LARGE_DOCUMENT_BYTES). Otherwise it
    /// runs at once.
    ///
    /// # Errors
    /// See [`run`](Self::run).
    pub async fn run_for<T: Send + 'static>(
        &self,
        size: usize,
        owner: impl Into<Owner>,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, BackgroundError> {
        match size < LARGE_DOCUMENT_BYTES {
            true => Ok(work()),
            false => self.run(owner, work).await,
        }
    }

    /// Runs a job on a thread of low priority, when its owner gets a turn. Owners alternate. A job that has started runs to its end
    /// even if the caller drops the future.
    ///
    /// # Errors
    /// Fails if the system cannot start the threads, or if the job panics.
    pub async fn run<T: Send + 'static>(
        &self,
        owner: impl Into<Owner>,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, BackgroundError> {
        if self.is_inline {
            return Ok(work());
        }
        let turn = self.turns.take(owner, Duration::ZERO).await;
        let (sender, result) = oneshot::channel();
        self.threads.pool()?.spawn(move || {
            pause::start_job();
            let output = work();
            drop(turn);
            // The caller may have dropped the future.
            let _ = sender.send(output);
        });
        result.await.map_err(|_| BackgroundError::Panicked)
    }
}

impl Default for Background {
    /// Returns the process-wide shared executor. It runs [one job fewer](spare_processors) than there are processors, which leaves one
    /// processor for other work.
    fn default() -> Self {
        static SHARED: LazyLock<Background> = LazyLock::new(|| Background::new(spare_processors()));
        SHARED.clone()
    }
}

/// Returns the number of available processors minus one, but at least 1.
#[must_use]
pub fn spare_processors() -> u32 {
    let processors = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let processors = u32::try_from(processors).unwrap_or(u32::MAX);
    processors.saturating_sub(1).max(1)
}

impl fmt::Debug for Background {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Background")
            .field("is_inline", &self.is_inline)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_job_waits_for_a_free_turn_and_runs_on_another_thread() {
        let background = Background::new(1);
        let caller = std::thread::current().id();
        let worker = background.run(0, || std::thread::current().id()).await;
        assert_ne!(worker.unwrap(), caller);
        let held = background.turns.take(0, Duration::ZERO).await;
        let mut waiting = Box::pin(background.run(1, || 1));
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(held);
        assert_eq!(waiting.await.unwrap(), 1);
    }

    /// With two processors, two separate executors in one process would leave no processor for other work.
    #[tokio::test]
    async fn the_default_executor_is_shared_by_the_process() {
        let turns = spare_processors();
        let held: Vec<_> = (0..turns)
            .map(|_| Background::default().turns.try_take(0).unwrap())
            .collect();
        assert!(Background::default().turns.try_take(0).is_none());
        drop(held);
    }

    #[tokio::test]
    async fn a_small_document_is_processed_on_the_calling_thread() {
        let caller = std::thread::current().id();
        for (background, size, is_inline) in [
            (Background::new(1), LARGE_DOCUMENT_BYTES - 1, true),
            (Background::new(1), LARGE_DOCUMENT_BYTES, false),
            (Background::inline(), LARGE_DOCUMENT_BYTES, true),
        ] {
            let output = background.run_for(size, 0, || std::thread::current().id());
            assert_eq!(output.await.unwrap() == caller, is_inline);
        }
    }

    #[tokio::test]
    async fn work_that_panics_is_an_error_and_returns_its_turn() {
        let background = Background::new(1);
        let work = || -> u32 { panic!("oh no") };
        let error = background.run(0, work).await.unwrap_err();
        assert!(matches!(error, BackgroundError::Panicked), "{error}");
        assert_eq!(background.run(0, || 1).await.unwrap(), 1);
    }
}
