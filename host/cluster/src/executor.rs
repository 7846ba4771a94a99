//! Runs all background work of an HTTP client in one task.
//!
//! The HTTP/2 client spawns two futures per connection and one per request. They all use one lock, so more threads gain nothing. As
//! separate tasks, they would wake idle threads for each response.

use std::future::poll_fn;
use std::panic::AssertUnwindSafe;
use std::task::Poll;

use configurator_tasks::repoll::repoll;
use futures::channel::mpsc;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};

/// An executor with one task. The task ends when all clones are dropped and all futures have ended.
#[derive(Clone)]
pub(super) struct SingleTaskExecutor(mpsc::UnboundedSender<BoxFuture<'static, ()>>);

impl SingleTaskExecutor {
    pub(super) fn spawn() -> Self {
        let (sender, futures) = mpsc::unbounded();
        tokio::spawn(repoll(run(futures)));
        Self(sender)
    }
}

impl hyper::rt::Executor<BoxFuture<'static, ()>> for SingleTaskExecutor {
    fn execute(&self, future: BoxFuture<'static, ()>) {
        // This fails only after the runtime has shut down.
        let _ = self.0.unbounded_send(future);
    }
}

/// Runs the futures from a channel concurrently. A panic ends only the future that caused it.
fn run(
    mut incoming: mpsc::UnboundedReceiver<BoxFuture<'static, ()>>,
) -> impl Future<Output = ()> + Unpin {
    let mut running = FuturesUnordered::new();
    poll_fn(move |context| {
        // All new futures start before the connection runs again, so that their requests share writes.
        let is_closed = loop {
            match incoming.poll_next_unpin(context) {
                Poll::Ready(Some(future)) => running.push(AssertUnwindSafe(future).catch_unwind()),
                end => break end.is_ready(),
            }
        };
        while let Poll::Ready(Some(_)) = running.poll_next_unpin(context) {}
        match is_closed && running.is_empty() {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    })
}

#[cfg(test)]
mod tests {
    use futures::channel::oneshot;
    use hyper::rt::Executor as _;

    use super::*;

    #[tokio::test]
    async fn futures_outlive_a_panic_and_the_executor() {
        let (sender, incoming) = mpsc::unbounded();
        let (executor, mut task) = (SingleTaskExecutor(sender), run(incoming));
        let (respond, response) = oneshot::channel::<()>();
        executor.execute(async { panic!("a bug in one request") }.boxed());
        executor.execute(response.map(drop).boxed());
        drop(executor);
        assert!(futures::poll!(&mut task).is_pending());
        respond.send(()).unwrap();
        task.await;
    }
}
