//! The actions of a desired set that are in flight or waiting to start.

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use tokio::sync::Semaphore;

/// The number of client queues that a request passes before it reaches the server.
const CLIENT_QUEUES: usize = 2;

/// Permits actions to send their requests. An action prepares its requests first, while earlier actions wait for the server.
pub(super) struct StartPermits(Semaphore);

impl StartPermits {
    /// Allows `parallel` actions to start.
    pub(super) fn new(parallel: usize) -> Self {
        Self(Semaphore::new(parallel.min(Semaphore::MAX_PERMITS)))
    }

    /// Waits until the action may start. Actions start in the order in which they call this method.
    pub(super) async fn wait(&self) {
        if let Ok(permit) = self.0.acquire().await {
            // The window returns permits in batches.
            permit.forget();
        }
    }
}

/// Runs at most `parallel` actions at a time. Each action must [wait](StartPermits::wait) once.
///
/// While the window is full, further actions start only when a quarter of the running ones have ended. Their requests then share system
/// calls, and the host selects the next actions once for the whole batch.
pub(super) struct Window<'a, F: Future> {
    actions: FuturesUnordered<F>,
    starts: &'a StartPermits,
    parallel: usize,
    /// The number of free permits that the window has not yet offered to waiting actions.
    free: usize,
    outcomes: Vec<F::Output>,
    has_just_started: bool,
}

impl<'a, F: Future> Window<'a, F> {
    pub(super) fn new(starts: &'a StartPermits, parallel: usize) -> Self {
        Self {
            actions: FuturesUnordered::new(),
            starts,
            parallel,
            free: 0,
            outcomes: Vec::new(),
            has_just_started: false,
        }
    }

    /// Returns how many actions to plan: the actions in flight, plus the same number to prepare meanwhile.
    pub(super) const fn capacity(&self) -> usize {
        self.parallel.saturating_mul(2)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.actions.is_empty() && self.outcomes.is_empty()
    }

    /// Adds actions. They run when the caller awaits the window.
    pub(super) fn extend(&mut self, actions: impl IntoIterator<Item = F>) {
        self.actions.extend(actions);
    }

    /// Lets the actions prepare their requests, but starts none until `first` has ended.
    pub(super) async fn prepare_during<T>(&mut self, first: impl Future<Output = T>) -> T {
        self.free += self.starts.0.forget_permits(usize::MAX);
        let prepare = async {
            // Each yield lets the request of `first` advance through the queues of the client.
            for _ in 0..CLIENT_QUEUES {
                tokio::task::yield_now().await;
            }
            self.collect();
        };
        futures::future::join(first, prepare).await.0
    }

    /// Starts as many waiting actions as the window has room for.
    pub(super) fn fill(&mut self) {
        self.starts.0.add_permits(std::mem::take(&mut self.free));
    }

    /// Waits for actions to end. Returns their outcomes, and whether it is time for the next plan. This method is cancel safe.
    pub(super) async fn next(&mut self) -> (Vec<F::Output>, bool) {
        let is_full = self.actions.len() + self.free >= self.parallel;
        if self.outcomes.is_empty() {
            let outcome = self.actions.next().await;
            self.free += usize::from(outcome.is_some());
            self.outcomes.extend(outcome);
        }
        self.collect();
        let is_due = !is_full || self.actions.is_empty() || self.free >= self.parallel / 4;
        self.has_just_started = is_due && self.actions.len() + self.free > self.parallel;
        if is_due {
            // Send the next requests before the caller handles the outcomes.
            self.fill();
            self.collect();
        }
        (std::mem::take(&mut self.outcomes), is_due)
    }

    /// Returns whether the last call of [`next`](Self::next) has started waiting actions.
    pub(super) const fn has_just_started(&self) -> bool {
        self.has_just_started
    }

    /// Polls the actions, and collects the outcomes of finished ones.
    fn collect(&mut self) {
        while let Some(Some(outcome)) = self.actions.next().now_or_never() {
            self.free += 1;
            self.outcomes.push(outcome);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn waiting_actions_start_when_a_quarter_of_the_window_has_ended() {
        let (starts, started) = (StartPermits::new(8), Cell::new(0));
        let mut window = Window::new(&starts, 8);
        let (mut responders, awaited): (Vec<_>, Vec<_>) = (0..window.capacity())
            .map(|_| oneshot::channel::<()>())
            .unzip();
        window.extend(awaited.into_iter().map(async |response| {
            starts.wait().await;
            started.set(started.get() + 1);
            response.await
        }));
        for expected in [(false, 8), (true, 10), (false, 10), (true, 12)] {
            responders.remove(0).send(()).unwrap();
            let (outcomes, is_due) = window.next().await;
            assert_eq!((outcomes.len(), (is_due, started.get())), (1, expected));
        }
    }

    #[tokio::test]
    async fn actions_are_prepared_but_not_started_during_the_first_write() {
        let (starts, stage) = (StartPermits::new(1), Cell::new("added"));
        let mut window = Window::new(&starts, 1);
        window.extend([async {
            stage.set("prepared");
            starts.wait().await;
            stage.set("started");
        }]);
        window.prepare_during(async {}).await;
        assert_eq!(stage.get(), "prepared");
        window.fill();
        window.next().await;
        assert_eq!(stage.get(), "started");
    }
}
