//! Batches queries. Queries that arrive while a request is in flight share the next request.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::oneshot;

/// A query that can share a request with other queries.
pub trait Batchable: Clone {
    /// A summary of the queries that are already in a request.
    type Load: Default;

    /// Returns whether this query fits into a request with this load.
    fn fits(&self, load: &Self::Load) -> bool;

    /// Adds this query to the load.
    fn add_to(&self, load: &mut Self::Load);
}

/// Batches queries. One caller sends the request for the whole batch. If no request is in flight, the caller sends its query immediately.
/// A query never joins a request that is already in flight, so a response is never older than its query. If the next query does not fit
/// into the pending batch, a caller sends that batch without waiting. If the sending caller is dropped, another caller in the batch takes
/// over.
pub struct Batcher<Q: Batchable, A> {
    state: Arc<Mutex<State<Q, A>>>,
}

struct State<Q: Batchable, A> {
    in_flight: usize,
    pending: Batch<Q, A>,
    load: Q::Load,
}

/// Queries, each with a channel to its waiting caller. The caller that sends the batch needs no channel.
struct Batch<Q: Batchable, A> {
    queries: Vec<Q>,
    waiting: Vec<Option<oneshot::Sender<Notification<Q, A>>>>,
}

/// The message that a waiting caller receives.
enum Notification<Q: Batchable, A> {
    Response(A),
    Send(SendGuard<Q, A>),
}

enum Role<Q: Batchable, A> {
    Send(SendGuard<Q, A>),
    Wait(oneshot::Receiver<Notification<Q, A>>),
}

/// A guard whose holder must send a batch. Dropping it lets another caller send the next batch.
struct SendGuard<Q: Batchable, A> {
    state: Arc<Mutex<State<Q, A>>>,
    batch: Batch<Q, A>,
}

impl<Q: Batchable, A> Batcher<Q, A> {
    /// Creates a batcher with no request in flight.
    pub fn new() -> Self {
        let state = State {
            in_flight: 0,
            pending: Batch::default(),
            load: Q::Load::default(),
        };
        Self {
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Submits a query and returns its response. `send` must return one response per query, in order. Returns `None` if `send` returned no
    /// response for this query.
    pub async fn submit(&self, query: &Q, send: impl AsyncFnOnce(&[Q]) -> Vec<A>) -> Option<A> {
        let mut guard = loop {
            match self.enqueue(query) {
                Role::Send(guard) => break guard,
                Role::Wait(receiver) => match receiver.await {
                    Ok(Notification::Response(response)) => return Some(response),
                    Ok(Notification::Send(guard)) => break guard,
                    // The sending caller was dropped.
                    Err(_) => {}
                },
            }
        };
        guard.batch.remove_abandoned();
        let responses = send(&guard.batch.queries).await;
        let mut own_response = None;
        for (waiting, response) in guard.batch.waiting.drain(..).zip(responses) {
            match waiting {
                None => own_response = Some(response),
                // The receiver may have been dropped.
                Some(waiting) => drop(waiting.send(Notification::Response(response))),
            }
        }
        own_response
    }

    fn enqueue(&self, query: &Q) -> Role<Q, A> {
        let mut state = self.state.lock();
        if state.in_flight == 0 {
            state.in_flight = 1;
            return Role::Send(SendGuard {
                state: self.state.clone(),
                batch: Batch {
                    queries: vec![query.clone()],
                    waiting: vec![None],
                },
            });
        }
        let is_full = !state.pending.queries.is_empty() && !query.fits(&state.load);
        let full = is_full.then(|| {
            state.in_flight += 1;
            state.take_pending()
        });
        let (waiting, receiver) = oneshot::channel();
        query.add_to(&mut state.load);
        state.pending.queries.push(query.clone());
        state.pending.waiting.push(Some(waiting));
        drop(state);
        if let Some(batch) = full {
            SendGuard::pass_to_waiter(self.state.clone(), batch);
        }
        Role::Wait(receiver)
    }
}

impl<Q: Batchable, A> State<Q, A> {
    fn take_pending(&mut self) -> Batch<Q, A> {
        self.load = Q::Load::default();
        std::mem::take(&mut self.pending)
    }
}

impl<Q: Batchable, A> Batch<Q, A> {
    /// Removes the queries whose callers no longer wait.
    fn remove_abandoned(&mut self) {
        let waiting = std::mem::take(&mut self.waiting);
        let queries = std::mem::take(&mut self.queries);
        let is_waiting = |waiting: &Option<oneshot::Sender<_>>| {
            waiting.as_ref().is_none_or(|waiting| !waiting.is_closed())
        };
        (self.queries, self.waiting) = queries
            .into_iter()
            .zip(waiting)
            .filter(|(_, waiting)| is_waiting(waiting))
            .unzip();
    }
}

impl<Q: Batchable, A> SendGuard<Q, A> {
    /// Hands the batch to the first caller that still waits. The batch counts as in flight.
    fn pass_to_waiter(state: Arc<Mutex<State<Q, A>>>, batch: Batch<Q, A>) {
        let mut guard = Self { state, batch };
        while let Some(first) = guard.batch.waiting.first_mut().and_then(Option::take) {
            let Err(Notification::Send(returned)) = first.send(Notification::Send(guard)) else {
                return;
            };
            guard = returned;
            guard.batch.waiting.remove(0);
            guard.batch.queries.remove(0);
        }
    }
}

impl<Q: Batchable, A> Drop for SendGuard<Q, A> {
    fn drop(&mut self) {
        let mut state = self.state.lock();
        state.in_flight -= 1;
        if state.in_flight > 0 || state.pending.queries.is_empty() {
            return;
        }
        state.in_flight = 1;
        let batch = state.take_pending();
        drop(state);
        Self::pass_to_waiter(self.state.clone(), batch);
    }
}

impl<Q: Batchable, A> Default for Batch<Q, A> {
    fn default() -> Self {
        Self {
            queries: Vec::new(),
            waiting: Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use futures::future::{BoxFuture, join_all};
    use tokio::sync::Semaphore;

    use super::*;

    /// A batch holds up to three numbers, and never mixes even and odd ones.
    impl Batchable for u32 {
        type Load = Vec<u32>;

        fn fits(&self, load: &Vec<u32>) -> bool {
            load.len() < 3 && load.iter().all(|other| other % 2 == self % 2)
        }

        fn add_to(&self, load: &mut Vec<u32>) {
            load.push(*self);
        }
    }

    /// A server that responds with all queries of the request, once a permit is available.
    struct Server {
        semaphore: Semaphore,
        batcher: Batcher<u32, Vec<u32>>,
    }

    impl Server {
        fn new(permits: usize) -> Self {
            Self {
                semaphore: Semaphore::new(permits),
                batcher: Batcher::new(),
            }
        }

        async fn submit(&self, query: u32) -> Vec<u32> {
            let send = async |queries: &[u32]| {
                self.semaphore.acquire().await.unwrap().forget();
                vec![queries.to_vec(); queries.len()]
            };
            self.batcher.submit(&query, send).await.unwrap()
        }

        /// Submits the queries and returns their pending futures.
        async fn submit_all<const N: usize>(
            &self,
            queries: [u32; N],
        ) -> [BoxFuture<'_, Vec<u32>>; N] {
            let mut pending_queries = queries.map(|query| self.submit(query).boxed());
            for query in &mut pending_queries {
                assert!(futures::poll!(query).is_pending());
            }
            pending_queries
        }

        fn is_idle(&self) -> bool {
            let state = self.batcher.state.lock();
            state.in_flight == 0 && state.pending.queries.is_empty()
        }
    }

    #[tokio::test]
    async fn queries_that_arrive_during_a_request_share_the_next_one() {
        let server = Server::new(0);
        let mut pending_queries = Box::pin(join_all([0, 2, 4].map(|query| server.submit(query))));
        assert!(futures::poll!(&mut pending_queries).is_pending());
        server.semaphore.add_permits(2);
        assert_eq!(pending_queries.await, [vec![0], vec![2, 4], vec![2, 4]]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn a_full_batch_is_sent_without_waiting() {
        let server = Server::new(0);
        let mut pending_queries = Box::pin(join_all((0..6).map(|n| server.submit(2 * n))));
        assert!(futures::poll!(&mut pending_queries).is_pending());
        // The second request starts although the first is still in flight.
        assert_eq!(server.batcher.state.lock().in_flight, 2);
        server.semaphore.add_permits(3);
        let (first, second, third) = (vec![0], vec![2, 4, 6], vec![8, 10]);
        let expected = [&first, &second, &second, &second, &third, &third];
        assert_eq!(pending_queries.await.iter().collect::<Vec<_>>(), expected);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn incompatible_queries_are_sent_separately() {
        let server = Server::new(0);
        let queries = server.submit_all([0, 2, 3]).await;
        server.semaphore.add_permits(3);
        let responses = join_all(queries).await;
        assert_eq!(responses, [vec![0], vec![2], vec![3]]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn another_caller_sends_if_the_sender_is_dropped() {
        let server = Server::new(0);
        let [first, second, third] = server.submit_all([0, 2, 4]).await;
        drop(first);
        // The batcher chose the second caller as the sender. Drop that caller before it sends.
        drop(second);
        server.semaphore.add_permits(1);
        assert_eq!(third.await, [4]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn an_abandoned_query_is_not_sent() {
        let server = Server::new(0);
        let [first, second, third] = server.submit_all([0, 2, 4]).await;
        drop(third);
        server.semaphore.add_permits(2);
        assert_eq!(first.await, [0]);
        assert_eq!(second.await, [2]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn a_dropped_caller_is_not_chosen_to_send() {
        let server = Server::new(0);
        let [first, second, third] = server.submit_all([0, 2, 4]).await;
        drop(second);
        server.semaphore.add_permits(2);
        assert_eq!(first.await, [0]);
        assert_eq!(third.await, [4]);
        assert!(server.is_idle());
    }
}
