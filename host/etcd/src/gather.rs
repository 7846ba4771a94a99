//! Request batching: queries that arrive while a request is in flight are sent together in the next request.

use std::sync::{Arc, Mutex};

use configurator_host::mutex::lock;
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

/// Batches queries. One caller sends the request for the whole batch. If no request is in flight, a query is sent immediately on its own.
///
/// A query never joins a request that was already sent, so a response is never older than its query. If the next query does not fit into the
/// pending batch, that batch is sent without waiting. If the sending caller is dropped, another caller in the batch takes over.
pub struct Batcher<Q: Batchable, A> {
    state: Arc<Mutex<State<Q, A>>>,
}

struct State<Q: Batchable, A> {
    under_way: usize,
    gathered: Batch<Q, A>,
    load: Q::Load,
}

/// Queries, each with a channel to its waiting caller. The caller that sends the batch needs no channel.
struct Batch<Q: Batchable, A> {
    questions: Vec<Q>,
    waiting: Vec<Option<oneshot::Sender<Turn<Q, A>>>>,
}

/// The message that a waiting caller receives.
enum Turn<Q: Batchable, A> {
    Answered(A),
    Sends(Sending<Q, A>),
}

enum Entered<Q: Batchable, A> {
    Sends(Sending<Q, A>),
    Waits(oneshot::Receiver<Turn<Q, A>>),
}

/// A guard whose holder must send a batch. Dropping it lets the next batch be sent.
struct Sending<Q: Batchable, A> {
    state: Arc<Mutex<State<Q, A>>>,
    batch: Batch<Q, A>,
}

impl<Q: Batchable, A> Batcher<Q, A> {
    /// Creates a batcher with no request in flight.
    pub fn new() -> Self {
        let state = State {
            under_way: 0,
            gathered: Batch::default(),
            load: Q::Load::default(),
        };
        Self {
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Submits a query and returns its response. `send` must return one response per query, in order. Returns `None` if `send` returned no
    /// response for this query.
    pub async fn ask(&self, question: &Q, send: impl AsyncFnOnce(&[Q]) -> Vec<A>) -> Option<A> {
        let mut sending = loop {
            match self.enter(question) {
                Entered::Sends(sending) => break sending,
                Entered::Waits(turn) => match turn.await {
                    Ok(Turn::Answered(answer)) => return Some(answer),
                    Ok(Turn::Sends(sending)) => break sending,
                    // The sending caller was dropped.
                    Err(_) => {}
                },
            }
        };
        sending.batch.forget_gone();
        let answers = send(&sending.batch.questions).await;
        let mut own = None;
        for (waiting, answer) in sending.batch.waiting.drain(..).zip(answers) {
            match waiting {
                None => own = Some(answer),
                // The receiver may have been dropped.
                Some(waiting) => drop(waiting.send(Turn::Answered(answer))),
            }
        }
        own
    }

    fn enter(&self, question: &Q) -> Entered<Q, A> {
        let mut state = lock(&self.state);
        if state.under_way == 0 {
            state.under_way = 1;
            return Entered::Sends(Sending {
                state: self.state.clone(),
                batch: Batch {
                    questions: vec![question.clone()],
                    waiting: vec![None],
                },
            });
        }
        let is_full = !state.gathered.questions.is_empty() && !question.fits(&state.load);
        let full = is_full.then(|| {
            state.under_way += 1;
            state.take_gathered()
        });
        let (waiting, turn) = oneshot::channel();
        question.add_to(&mut state.load);
        state.gathered.questions.push(question.clone());
        state.gathered.waiting.push(Some(waiting));
        drop(state);
        if let Some(batch) = full {
            Sending::appoint(self.state.clone(), batch);
        }
        Entered::Waits(turn)
    }
}

impl<Q: Batchable, A> State<Q, A> {
    fn take_gathered(&mut self) -> Batch<Q, A> {
        self.load = Q::Load::default();
        std::mem::take(&mut self.gathered)
    }
}

impl<Q: Batchable, A> Batch<Q, A> {
    /// Removes the queries whose callers no longer wait.
    fn forget_gone(&mut self) {
        let waiting = std::mem::take(&mut self.waiting);
        let questions = std::mem::take(&mut self.questions);
        let is_there = |waiting: &Option<oneshot::Sender<_>>| {
            waiting.as_ref().is_none_or(|waiting| !waiting.is_closed())
        };
        (self.questions, self.waiting) = questions
            .into_iter()
            .zip(waiting)
            .filter(|(_, waiting)| is_there(waiting))
            .unzip();
    }
}

impl<Q: Batchable, A> Sending<Q, A> {
    /// Hands the batch to the first caller that still waits. The batch counts as in flight.
    fn appoint(state: Arc<Mutex<State<Q, A>>>, batch: Batch<Q, A>) {
        let mut sending = Self { state, batch };
        while let Some(first) = sending.batch.waiting.first_mut().and_then(Option::take) {
            let Err(Turn::Sends(back)) = first.send(Turn::Sends(sending)) else {
                return;
            };
            sending = back;
            sending.batch.waiting.remove(0);
            sending.batch.questions.remove(0);
        }
    }
}

impl<Q: Batchable, A> Drop for Sending<Q, A> {
    fn drop(&mut self) {
        let mut state = lock(&self.state);
        state.under_way -= 1;
        if state.under_way > 0 || state.gathered.questions.is_empty() {
            return;
        }
        state.under_way = 1;
        let batch = state.take_gathered();
        drop(state);
        Self::appoint(self.state.clone(), batch);
    }
}

impl<Q: Batchable, A> Default for Batch<Q, A> {
    fn default() -> Self {
        Self {
            questions: Vec::new(),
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
        gate: Semaphore,
        gather: Batcher<u32, Vec<u32>>,
    }

    impl Server {
        fn new(permits: usize) -> Self {
            Self {
                gate: Semaphore::new(permits),
                gather: Batcher::new(),
            }
        }

        async fn ask(&self, question: u32) -> Vec<u32> {
            let send = async |questions: &[u32]| {
                self.gate.acquire().await.unwrap().forget();
                vec![questions.to_vec(); questions.len()]
            };
            self.gather.ask(&question, send).await.unwrap()
        }

        /// Submits the queries and returns their pending futures.
        async fn waiting<const N: usize>(
            &self,
            questions: [u32; N],
        ) -> [BoxFuture<'_, Vec<u32>>; N] {
            let mut asking = questions.map(|question| self.ask(question).boxed());
            for asking in &mut asking {
                assert!(futures::poll!(asking).is_pending());
            }
            asking
        }

        fn is_idle(&self) -> bool {
            let state = lock(&self.gather.state);
            state.under_way == 0 && state.gathered.questions.is_empty()
        }
    }

    #[tokio::test]
    async fn what_comes_meanwhile_goes_together() {
        let server = Server::new(0);
        let mut asking = Box::pin(join_all([0, 2, 4].map(|question| server.ask(question))));
        assert!(futures::poll!(&mut asking).is_pending());
        server.gate.add_permits(2);
        assert_eq!(asking.await, [vec![0], vec![2, 4], vec![2, 4]]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn what_has_no_room_is_not_waited_for() {
        let server = Server::new(0);
        let mut asking = Box::pin(join_all((0..6).map(|n| server.ask(2 * n))));
        assert!(futures::poll!(&mut asking).is_pending());
        // The second request is sent although the first is still in flight.
        assert_eq!(lock(&server.gather.state).under_way, 2);
        server.gate.add_permits(3);
        let (first, second, third) = (vec![0], vec![2, 4, 6], vec![8, 10]);
        let expected = [&first, &second, &second, &second, &third, &third];
        assert_eq!(asking.await.iter().collect::<Vec<_>>(), expected);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn what_does_not_go_together_goes_alone() {
        let server = Server::new(3);
        let answers = join_all([0, 2, 3].map(|question| server.ask(question))).await;
        assert_eq!(answers, [vec![0], vec![2], vec![3]]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn when_the_one_that_sends_is_dropped_another_sends() {
        let server = Server::new(0);
        let [first, second, third] = server.waiting([0, 2, 4]).await;
        drop(first);
        // The second caller was chosen to send, but is dropped before it does.
        drop(second);
        server.gate.add_permits(1);
        assert_eq!(third.await, [4]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn an_abandoned_request_is_not_sent() {
        let server = Server::new(0);
        let [first, second, third] = server.waiting([0, 2, 4]).await;
        drop(third);
        server.gate.add_permits(2);
        assert_eq!(first.await, [0]);
        assert_eq!(second.await, [2]);
        assert!(server.is_idle());
    }

    #[tokio::test]
    async fn one_that_has_gone_is_not_asked_to_send() {
        let server = Server::new(0);
        let [first, second, third] = server.waiting([0, 2, 4]).await;
        drop(second);
        server.gate.add_permits(2);
        assert_eq!(first.await, [0]);
        assert_eq!(third.await, [4]);
        assert!(server.is_idle());
    }
}
