//! Queues the removal of the records of objects that the worker no longer handles.

use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_tasks::TaskKind;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use tokio::sync::mpsc::{self, error::TrySendError};

use super::{Worker, WorkerEvent, WorkerParts};
use crate::shards::{ConfiguratorClaim, Permit, ShardNotHeld};
use crate::watching::mailbox::Mailbox;
use crate::worker::cleanup::{self, Cleanup, Cleanups, Records};
use crate::worker::leftovers::Leftover;

#[derive(Default)]
pub(super) struct Cleaning {
    cleanups: Option<Cleanups>,
    /// The cleanups that wait for room in the queue.
    waiting: FuturesUnordered<BoxFuture<'static, ()>>,
    /// The objects that kept their finalizer and need the worker again.
    leftovers: Arc<Mailbox<Leftover>>,
}

impl Cleaning {
    /// Returns whether the queue is full. The worker then takes no events from runs and watches, which could add cleanups.
    pub(super) fn is_full(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Waits for objects that need the worker again. Returns an empty list when a waiting cleanup enters the queue.
    pub(super) async fn next(&mut self) -> Vec<Leftover> {
        match self.waiting.next().await {
            Some(()) => Vec::new(),
            None => self.leftovers.next().await,
        }
    }

    /// Waits for all cleanups.
    pub(super) async fn finish(mut self) {
        while self.waiting.next().await.is_some() {}
        if let Some(cleanups) = self.cleanups {
            cleanups.finish().await;
        }
    }
}

impl Worker {
    /// Removes the stored records of objects that were deleted while no host was running.
    pub(super) fn sweep(&mut self) {
        let context = self.parts.context.clone();
        self.lookups.push(Box::pin(async move {
            match cleanup::stored_objects(&context).await {
                Ok(stored) => Some(WorkerEvent::Stored(Vec::from_iter(stored))),
                Err(fault) => {
                    tracing::warn!(%fault, "cannot list the objects that have stored data; the host cleans up after deleted objects at its next start");
                    None
                }
            }
        }));
    }

    pub(super) fn on_stored(&mut self, stored: Vec<(ObjectRef, String)>) {
        let existing = self.queue.uids();
        let gone: Vec<(ObjectRef, String)> = stored
            .into_iter()
            .filter(|(_, uid)| self.is_responsible_for(uid) && !existing.contains(uid.as_str()))
            .filter(|(key, _)| !self.holds.contains(key))
            .collect();
        if gone.is_empty() {
            return;
        }
        let cleanups = self.cleanups();
        let (claim, stop) = (self.parts.claim.clone(), self.stop.clone());
        let queueing = async move {
            for (key, uid) in gone {
                let Ok(permit) = ConfiguratorClaim::permit(claim.as_ref(), &uid) else {
                    continue;
                };
                let cleanup = Box::new(Cleanup {
                    key,
                    uid,
                    records: Records::Stored,
                    permit: permit.map(Arc::new),
                });
                tokio::select! {
                    biased;
                    () = stop.cancelled() => return,
                    _ = cleanups.send(cleanup) => {}
                }
            }
        };
        self.parts.tasks.spawn(TaskKind::Publisher, queueing);
    }

    /// Queues the removal of an object's records. Without the `permit` of a run, takes one.
    pub(super) fn clean_up(
        &mut self,
        key: &ObjectRef,
        uid: &str,
        records: Records,
        permit: Option<&Arc<Permit>>,
    ) {
        let permit = match permit {
            Some(permit) => Some(permit.clone()),
            None => match ConfiguratorClaim::permit(self.parts.claim.as_ref(), uid) {
                Ok(permit) => permit.map(Arc::new),
                // The next host to hold the shard finds the object in the records.
                Err(ShardNotHeld) => return,
            },
        };
        let cleanup = Box::new(Cleanup {
            key: key.clone(),
            uid: uid.to_owned(),
            records,
            permit,
        });
        // The send cannot fail, because the cleanup queue outlives this worker.
        let queue = self.cleanups();
        if let Err(TrySendError::Full(cleanup)) = queue.try_send(cleanup) {
            let send = async move { drop(queue.send(cleanup).await) };
            self.cleaning.waiting.push(send.boxed());
        }
    }

    /// Returns the cleanup queue. Most workers never need it, so it starts on first use.
    fn cleanups(&mut self) -> mpsc::Sender<Box<Cleanup>> {
        let WorkerParts {
            configurator,
            context,
            declarative,
            tasks,
            ..
        } = &self.parts;
        let cleanups = self.cleaning.cleanups.get_or_insert_with(|| {
            Cleanups::start(
                configurator.key.clone(),
                context.clone(),
                declarative.clone(),
                self.cleaning.leftovers.clone(),
                tasks,
            )
        });
        cleanups.queue()
    }
}
