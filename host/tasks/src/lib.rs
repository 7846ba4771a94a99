//! The tasks and the [`clock`] of a host.
//!
//! A host spawns every task through [`Tasks`]. The [kind](TaskKind) of a task documents what happens to it when the host stops. In the
//! first shutdown stage, the host cancels the *drain token* and starts nothing new. In the second stage, it drops the remaining tasks.

pub mod clock;
pub mod liveness;
pub mod mutex;
pub mod repoll;

use std::future::Future;

use futures::future::{self, BoxFuture, Either, Pending};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};
use tracing::Instrument as _;

use crate::liveness::Liveness;
use crate::repoll::repoll;

/// The purpose of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TaskKind {
    /// Watches objects and drives their runs. Observes the drain token itself, and ends when its runs have ended.
    Worker,
    /// Watches a resource for all Configurators of the host. The host drops this task in the first shutdown stage.
    Watch,
    /// Executes one run. It may finish during the first shutdown stage. The host drops it in the second stage.
    Run,
    /// Sends declarative requests, whose results no run waits for. Observes the drain token itself.
    Declarative,
    /// Publishes Events and statuses. Ends when no sender remains.
    Publisher,
    /// Keeps a login session alive. Dropping the session's owner ends this task.
    Session,
    /// Divides the objects among the hosts. Observes the drain token itself, and releases this host's shards (subsets of the objects).
    Election,
}

/// The tasks of one host, and its two shutdown stages: first [`drain`](Self::drain), then [`abort`](Self::abort).
#[derive(Debug, Clone, Default)]
pub struct Tasks {
    tracker: TaskTracker,
    drain: CancellationToken,
    abort: CancellationToken,
    liveness: Liveness,
}

impl Tasks {
    /// Spawns a task. The host drops it at its next await when the second stage starts.
    pub fn spawn<F>(&self, kind: TaskKind, future: F) -> JoinHandle<Option<F::Output>>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        let abort = self.abort.clone();
        tracing::trace!(?kind, "task");
        // Box the future. Otherwise each wrapping future would hold its own copy of a large future.
        let future = Box::pin(future);
        let future = match Handle::current().runtime_flavor() {
            RuntimeFlavor::CurrentThread => Either::Left(future),
            _ => Either::Right(repoll(future)),
        };
        self.tracker
            .spawn(async move { abort.run_until_cancelled(future).await })
    }

    /// Spawns a task that the host drops at its next await when the first stage starts.
    pub fn spawn_until_drained<F>(&self, kind: TaskKind, future: F) -> JoinHandle<Option<()>>
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let drain = self.drain.clone();
        self.spawn(kind, async move {
            drain.run_until_cancelled_owned(future).await;
        })
    }

    /// Returns the progress of the host's loops.
    #[must_use]
    pub fn liveness(&self) -> &Liveness {
        &self.liveness
    }

    /// Returns the token that the host cancels in the first stage, after which nothing new starts.
    #[must_use]
    pub fn drain_token(&self) -> &CancellationToken {
        &self.drain
    }

    /// Starts the first stage. Nothing new starts, and running tasks may finish.
    pub fn drain(&self) {
        self.drain.cancel();
        self.tracker.close();
    }

    /// Starts the second stage, which drops running tasks at their next await.
    pub fn abort(&self) {
        self.drain();
        self.abort.cancel();
    }

    /// Returns when every task has ended. Call [`drain`](Self::drain) first.
    pub async fn wait(&self) {
        self.tracker.wait().await;
    }
}

/// Runs a future in a task of its own, from the first poll of the result until the result is dropped.
///
/// Use it for work that a loop polls only between its events. Such work may hold a lock or a permit, and must not pause with the loop.
pub fn in_background<T: Send + 'static>(future: BoxFuture<'static, T>) -> BoxFuture<'static, T> {
    Box::pin(async move {
        let ended = AbortOnDropHandle::new(tokio::spawn(future.in_current_span())).await;
        match ended.map_err(tokio::task::JoinError::try_into_panic) {
            Ok(output) => output,
            Err(Ok(panic)) => std::panic::resume_unwind(panic),
            // The runtime is shutting down.
            Err(Err(_)) => future::pending().await,
        }
    })
}

/// Awaits the future. Never completes if it is `None`.
pub fn if_some<F: Future>(future: Option<F>) -> Either<F, Pending<F::Output>> {
    match future {
        Some(future) => Either::Left(future),
        None => Either::Right(future::pending()),
    }
}

#[cfg(test)]
mod tests {
    use futures::channel::oneshot;

    use super::*;

    #[tokio::test]
    async fn background_work_continues_without_polls_until_it_is_dropped() {
        let (progress, progressed) = oneshot::channel();
        let (alive, ended) = oneshot::channel::<()>();
        let mut work = in_background(Box::pin(async move {
            let _alive = alive;
            tokio::task::yield_now().await;
            progress.send(()).unwrap();
            future::pending::<()>().await;
        }));
        assert!(futures::poll!(&mut work).is_pending());
        progressed.await.unwrap();
        drop(work);
        ended.await.unwrap_err();
    }
}
