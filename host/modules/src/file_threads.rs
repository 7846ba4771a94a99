//! The threads on which the host reads and writes modules.

use std::sync::Arc;

use tokio::sync::Semaphore;
use tokio::task::JoinError;

/// The maximum number of concurrent file operations.
const THREADS: usize = 4;

/// Runs blocking file operations on a limited number of threads.
///
/// A host repeatedly polls the files of all its Configurators. One thread per file would use more memory than the rest of the host. Clones
/// share the threads.
#[derive(Debug, Clone)]
pub(super) struct FileThreads(Arc<Semaphore>);

impl Default for FileThreads {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(THREADS)))
    }
}

impl FileThreads {
    /// Runs `work` once a thread is free.
    ///
    /// # Errors
    /// Fails if `work` panics or the runtime shuts down.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        // Nothing closes the semaphore.
        let permit = self.0.clone().acquire_owned().await;
        // Hold the permit until the work ends, even if the caller stops waiting.
        let work = move || {
            let _permit = permit;
            work()
        };
        tokio::task::spawn_blocking(work).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::FutureExt as _;
    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn the_thread_limit_holds_even_for_abandoned_work() {
        let threads = FileThreads::default();
        let (started_sender, started) = mpsc::channel();
        let (release, released) = mpsc::channel::<()>();
        let released = Arc::new(std::sync::Mutex::new(released));
        let jobs = (0..=THREADS).map(|number| {
            let (started_sender, released) = (started_sender.clone(), released.clone());
            threads.run(move || {
                started_sender.send(number).unwrap();
                released.lock().unwrap().recv().unwrap();
            })
        });
        let mut jobs = Box::pin(join_all(jobs));
        assert!((&mut jobs).now_or_never().is_none());
        for _ in 0..THREADS {
            started.recv().unwrap();
        }
        drop(jobs);
        let next = threads.run(|| ());
        tokio::pin!(next);
        assert!((&mut next).now_or_never().is_none());
        for _ in 0..THREADS {
            release.send(()).unwrap();
        }
        next.await.unwrap();
    }
}
