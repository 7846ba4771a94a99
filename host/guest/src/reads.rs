//! Pauses a guest inside `try-read`, and carries its reads and their answers.

use std::future::poll_fn;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;

use configurator_core::handler::{CallLimits, HandlerOutput};
use configurator_core::result::RequestResult;

use crate::deadline::Stopwatch;
use crate::drive::Fiber;
use crate::report::CallCost;

/// The guest's end of a [`Mailbox`].
pub(crate) struct ReadPort {
    pub(crate) mailbox: Arc<Mailbox>,
    pub(crate) stopwatch: Stopwatch,
    pub(crate) limits: CallLimits,
}

impl ReadPort {
    /// Pauses the call. Returns `None` if it continues without answers.
    pub(crate) async fn ask(
        &self,
        suspension: HandlerOutput,
        cost: CallCost,
    ) -> Option<Vec<RequestResult>> {
        let cost = CallCost {
            cpu_time: self.stopwatch.cpu(),
            wall_time: self.stopwatch.wall(),
            ..cost
        };
        let round = Box::new(Round { suspension, cost });
        self.mailbox.replace(Some(Message::Reads(round)));
        self.stopwatch.pause().await;
        match self.mailbox.replace(None)? {
            Message::Answers(answers) => Some(answers),
            Message::Reads(_) => None,
        }
    }
}

/// The reads of a paused guest.
pub(crate) struct Round {
    /// The output of a handler that suspends for the same reads.
    pub(crate) suspension: HandlerOutput,
    /// The cost of the call so far.
    pub(crate) cost: CallCost,
}

/// The point at which a fiber has stopped.
pub(crate) enum Stop<T> {
    Finished(T),
    Reading(Box<Round>, Fiber<'static, T>),
}

/// The place where a guest and its caller leave a message for each other. Only one of them runs at a time.
#[derive(Default)]
pub(crate) struct Mailbox(Mutex<Option<Message>>);

enum Message {
    Reads(Box<Round>),
    Answers(Vec<RequestResult>),
}

impl Mailbox {
    /// Returns a fiber that runs another one until it finishes or reads. A paused fiber first gets `answers`.
    pub(crate) fn until_read<T: 'static>(
        self: &Arc<Self>,
        fiber: Fiber<'static, T>,
        answers: Option<Vec<RequestResult>>,
    ) -> Fiber<'static, Stop<T>> {
        self.replace(answers.map(Message::Answers));
        let (mailbox, mut unfinished) = (Arc::clone(self), Some(fiber));
        Box::pin(poll_fn(move |context| {
            if let Some(mut fiber) = unfinished.take() {
                if let Poll::Ready(result) = fiber.as_mut().poll(context) {
                    return Poll::Ready(Stop::Finished(result));
                }
                if let Some(Message::Reads(round)) = mailbox.replace(None) {
                    return Poll::Ready(Stop::Reading(round, fiber));
                }
                unfinished = Some(fiber);
            }
            Poll::Pending
        }))
    }

    fn replace(&self, message: Option<Message>) -> Option<Message> {
        let mut current = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut current, message)
    }
}
