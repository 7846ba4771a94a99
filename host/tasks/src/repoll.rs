//! Polls a future again, instead of scheduling its task again.
//!
//! Tokio treats a task that is woken while it runs as yielding, and wakes an idle thread to take it over. `FuturesUnordered` and
//! `SelectAll` wake their own task after most polls. On a host with little load, those thread switches cost more CPU than the work.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures::FutureExt as _;
use futures::task::AtomicWaker;

/// The number of consecutive polls after which the task yields to others.
const MAX_POLLS: usize = 8;

const IDLE: u8 = 0;
const POLLING: u8 = 1;
const WOKEN: u8 = 2;

/// Forwards a wakeup to the task, unless the task is polling the future or is already woken.
#[derive(Default)]
struct RepollWaker {
    state: AtomicU8,
    task: AtomicWaker,
}

impl Wake for RepollWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.state.swap(WOKEN, Ordering::AcqRel) == IDLE {
            self.task.wake();
        }
    }
}

/// Wraps a future. If a wakeup arrives during a poll, the wrapper polls the future again immediately, for at most eight consecutive polls.
///
/// [`tokio::task::yield_now`] and Tokio's cooperative budget still let other tasks run, because both wake the task only after its poll.
pub fn repoll<F: Future + Unpin>(mut future: F) -> impl Future<Output = F::Output> {
    let shared = Arc::<RepollWaker>::default();
    let waker = Waker::from(shared.clone());
    poll_fn(move |context| {
        shared.task.register(context.waker());
        for _ in 0..MAX_POLLS {
            // Unlike an atomic `store`, a swap makes the writes before the last wakeup visible.
            shared.state.swap(POLLING, Ordering::AcqRel);
            let polled = future.poll_unpin(&mut Context::from_waker(&waker));
            if polled.is_ready() || shared.state.swap(IDLE, Ordering::AcqRel) == POLLING {
                return polled;
            }
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;

    use futures::channel::oneshot;

    use super::*;

    /// A task that counts its wakeups.
    #[derive(Default)]
    struct Task(AtomicUsize);

    impl Wake for Task {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Polls a future once. Returns whether it is ready, and how often the task was woken so far.
    fn poll(task: &Arc<Task>, future: &mut (impl Future + Unpin)) -> (bool, usize) {
        let polled = future.poll_unpin(&mut Context::from_waker(&task.clone().into()));
        (polled.is_ready(), task.0.load(Ordering::Relaxed))
    }

    #[test]
    fn a_future_that_wakes_itself_yields_only_at_the_limit() {
        for (mut wakeups, expected) in [(MAX_POLLS - 1, (true, 0)), (MAX_POLLS, (false, 1))] {
            let mut future = repoll(poll_fn(|context| {
                if wakeups == 0 {
                    return Poll::Ready(());
                }
                wakeups -= 1;
                context.waker().wake_by_ref();
                Poll::Pending
            }));
            assert_eq!(poll(&Arc::default(), &mut future), expected);
        }
    }

    #[test]
    fn a_wakeup_between_polls_reaches_the_task() {
        let (sender, receiver) = oneshot::channel();
        let (task, mut future) = (Arc::default(), repoll(receiver));
        assert_eq!(poll(&task, &mut future), (false, 0));
        sender.send(()).unwrap();
        assert_eq!(poll(&task, &mut future), (true, 1));
    }

    #[tokio::test]
    async fn an_explicit_yield_lets_other_tasks_run() {
        let yielding = repoll(Box::pin(async {
            let other = tokio::spawn(async {});
            tokio::task::yield_now().await;
            other.is_finished()
        }));
        assert!(tokio::spawn(yielding).await.unwrap());
    }
}
