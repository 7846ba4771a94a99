//! A transaction that waits for the writer thread or runs on it.

use std::panic::{AssertUnwindSafe, catch_unwind};

use tokio::sync::oneshot;

use crate::error::panic_message;
use crate::transaction::Changes;
use crate::{Read, StoreError, Transaction, WriteError};

/// A transaction that waits for the writer thread or runs on it.
pub(super) trait Job: Send {
    /// Runs the transaction's code. Returns no changes if the code wrote nothing or returned an error.
    fn run(&mut self, base: &dyn Read, revision: u64) -> Changes;

    /// Reports the outcome to the caller, unless the caller already has a result. Runs the callback if the store wrote the transaction.
    fn finish(self: Box<Self>, outcome: Result<(), StoreError>);

    /// Reports to the caller that the outcome is unknown. The store must still finish the job later.
    fn report_unknown(&mut self, error: StoreError);
}

pub(super) struct TransactionJob<T, E, F, G> {
    change: Option<F>,
    then: G,
    result: Option<Result<T, WriteError<E>>>,
    sender: Option<oneshot::Sender<Result<T, WriteError<E>>>>,
}

impl<T, E, F, G> TransactionJob<T, E, F, G> {
    pub(super) fn new(change: F, then: G) -> (Self, oneshot::Receiver<Result<T, WriteError<E>>>) {
        let (sender, receiver) = oneshot::channel();
        (
            Self {
                change: Some(change),
                then,
                result: None,
                sender: Some(sender),
            },
            receiver,
        )
    }
}

impl<T, E, F, G> Job for TransactionJob<T, E, F, G>
where
    T: Send,
    E: Send,
    F: FnOnce(&mut Transaction<'_>) -> Result<T, E> + Send,
    G: FnOnce(&T) + Send,
{
    fn run(&mut self, base: &dyn Read, revision: u64) -> Changes {
        let Some(change) = self.change.take() else {
            return Changes::new();
        };
        let mut transaction = Transaction::new(base, revision);
        // A panic in one transaction must not fail the other transactions of its group.
        match catch_unwind(AssertUnwindSafe(|| change(&mut transaction))) {
            Ok(Ok(value)) => {
                self.result = Some(Ok(value));
                transaction.into_changes()
            }
            Ok(Err(refusal)) => {
                self.result = Some(Err(WriteError::Refused(refusal)));
                Changes::new()
            }
            Err(payload) => {
                self.result = Some(Err(WriteError::Store(StoreError::Panicked {
                    cause: panic_message(&*payload),
                })));
                Changes::new()
            }
        }
    }

    fn finish(mut self: Box<Self>, outcome: Result<(), StoreError>) {
        let result = match (self.result, outcome) {
            // The error also replaces a refusal, which may depend on what an earlier transaction of the group wrote.
            (_, Err(error)) => Err(WriteError::Store(error)),
            (Some(Ok(value)), Ok(())) => {
                (self.then)(&value);
                Ok(value)
            }
            (Some(Err(refusal)), Ok(())) => Err(refusal),
            (None, Ok(())) => Err(WriteError::Store(StoreError::Closed)),
        };
        if let Some(sender) = self.sender.take() {
            // The caller may have dropped the future.
            let _ = sender.send(result);
        }
    }

    fn report_unknown(&mut self, error: StoreError) {
        if let Some(sender) = self.sender.take() {
            let _ = sender.send(Err(WriteError::Store(error)));
        }
    }
}

/// Finishes all transactions of a group, in order.
pub(super) fn finish_all(group: Vec<Box<dyn Job>>, outcome: &Result<(), StoreError>) {
    for job in group {
        // A callback that panics affects only its own caller.
        let _ = catch_unwind(AssertUnwindSafe(|| job.finish(outcome.clone())));
    }
}
