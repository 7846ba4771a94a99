//! Removes the host's records of objects that were deleted, or that a Configurator no longer selects.
//!
//! A deselected object can be selected again, with the same uid, before its cleanup executes. A cleanup must therefore never remove what a
//! newer run created. The ledger, which lists the objects that a Configurator has handled, removes only the exact record that the cleanup
//! names. A cleanup removes the machine state and the idempotency records of HTTP requests only after the object is gone from the API. That
//! is safe, because the API never reuses a uid.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::fault::Fault;
use configurator_core::records::{AtDeletion, Family};
use configurator_core::request::ObjectRef;
use configurator_tasks::{TaskKind, Tasks};
use futures::FutureExt as _;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use kube::api::ListParams;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::leftovers::{Leftover, MAX_WATCHES};
use crate::effects::declarative::DeclarativeRequests;
use crate::records::ledger::EndedRecord;
use crate::run::driver::RunContext;
use crate::shards::Permit;
use crate::watching::mailbox::Mailbox;

/// The maximum number of cleanups in progress, and also of queued cleanups. Beyond that, the worker waits.
const MAX_CLEANUPS: usize = 64;

/// The removal of an object's records.
pub(crate) struct Cleanup {
    pub(crate) key: ObjectRef,
    pub(crate) uid: String,
    pub(crate) records: Records,
    /// The shard permit. The cleanup holds it until the end, so that no other host picks up the object meanwhile.
    pub(crate) permit: Option<Arc<Permit>>,
}

/// The records of an object that a cleanup removes.
pub(crate) enum Records {
    /// All records. Holds the ledger record to remove.
    All(Option<EndedRecord>),
    /// The machine state and the idempotency records of HTTP requests.
    Stored,
    /// The object is untended, so its records stay until its deletion.
    None,
}

/// The cleanup queue of a worker, and the task that executes the cleanups.
pub(crate) struct Cleanups {
    /// The queue. It holds boxed entries, because the channel preallocates space for many of them.
    queue: mpsc::Sender<Box<Cleanup>>,
    task: JoinHandle<Option<()>>,
}

impl Cleanups {
    /// Spawns the task. It posts to `due` the objects that kept their finalizer and need the worker again.
    pub(crate) fn start(
        configurator: ObjectRef,
        context: Arc<RunContext>,
        declarative: DeclarativeRequests,
        due: Arc<Mailbox<Leftover>>,
        tasks: &Tasks,
    ) -> Self {
        let (queue, queued) = mpsc::channel(MAX_CLEANUPS);
        let cleaning = clean_up(configurator, context, declarative, due, queued);
        let task = tasks.spawn(TaskKind::Publisher, cleaning);
        Self { queue, task }
    }

    /// Returns the queue. While it is full, senders wait.
    pub(crate) fn queue(&self) -> mpsc::Sender<Box<Cleanup>> {
        self.queue.clone()
    }

    /// Waits for all queued and running cleanups.
    pub(crate) async fn finish(self) {
        drop(self.queue);
        // An error means that the task was dropped. The host finds the remaining records at its next start.
        let _ = self.task.await;
    }
}

/// Executes cleanups until the queue is closed. The host retries a failed removal of records at its next start.
async fn clean_up(
    configurator: ObjectRef,
    context: Arc<RunContext>,
    declarative: DeclarativeRequests,
    due: Arc<Mailbox<Leftover>>,
    mut cleanups: mpsc::Receiver<Box<Cleanup>>,
) {
    let watches = tokio::sync::Semaphore::new(MAX_WATCHES);
    let mut in_flight = FuturesUnordered::<futures::future::BoxFuture<'_, Option<Leftover>>>::new();
    let mut leftovers = FuturesUnordered::new();
    let mut followed = BTreeSet::new();
    let identity = |leftover: &Leftover| (leftover.uid.clone(), leftover.fault.is_some());
    loop {
        tokio::select! {
            biased;
            Some(leftover) = in_flight.next(), if !in_flight.is_empty() => {
                let new = leftover.filter(|leftover| followed.insert(identity(leftover)));
                leftovers.extend(new.map(|leftover| leftover.until_due(&context, &watches).boxed()));
            }
            Some(leftover) = leftovers.next(), if !leftovers.is_empty() => {
                followed.remove(&identity(&leftover));
                due.post(leftover);
            }
            cleanup = cleanups.recv(), if in_flight.len() < MAX_CLEANUPS => match cleanup {
                Some(cleanup) => {
                    if let Records::All(_) | Records::None = cleanup.records {
                        declarative.cancel(&configurator, &cleanup.uid);
                    }
                    in_flight.push(execute(&context, *cleanup).boxed());
                }
                None => break,
            },
        }
    }
    while in_flight.next().await.is_some() {}
}

async fn execute(context: &RunContext, cleanup: Cleanup) -> Option<Leftover> {
    let Cleanup {
        key,
        uid,
        records,
        permit,
    } = cleanup;
    let permit = permit.as_deref();
    let removing = async {
        let recorded = match records {
            Records::All(recorded) => recorded,
            Records::Stored => {
                remove_stored(context, &key, &uid, permit).await;
                return None;
            }
            Records::None => {
                let (key, uid, fault) = (key.clone(), uid.clone(), None);
                return Some(Leftover { key, uid, fault });
            }
        };
        let removed = remove_all(context, &key, &uid, recorded, permit).await;
        if let Err(fault) = &removed {
            tracing::warn!(object = %key, %fault, "a deletion could not be recorded; the host handles it again later");
        }
        let is_left = match &context.finalizer {
            Some(finalizer) => finalizer.is_releasing(&uid),
            None => removed.is_err(),
        };
        if removed.is_ok() && context.finalizer.is_some() {
            context.end_retries(&uid);
            // The release may have ended the object's record.
            context.objects.changed.notify_one();
        }
        is_left.then(|| Leftover {
            key: key.clone(),
            uid: uid.clone(),
            fault: removed.err(),
        })
    };
    let lost = async {
        match permit {
            Some(permit) => permit.lost().await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        biased;
        // The next host to hold the shard finds the remaining records.
        () = lost => None,
        leftover = removing => leftover,
    }
}

/// Returns the objects that have a stored machine state or an idempotency record.
///
/// # Errors
/// Fails if the config store cannot be read.
pub(crate) async fn stored_objects(
    context: &RunContext,
) -> Result<BTreeSet<(ObjectRef, String)>, Fault> {
    let mut stored: BTreeSet<(ObjectRef, String)> = BTreeSet::new();
    if let Some(machine) = &context.machine {
        let own = context.origins.current("").configurator;
        let is_early = context.clock.now() < context.awaits_restore_until;
        stored.extend(
            machine
                .store
                .records()
                .objects(is_early.then_some(&*own))
                .await?,
        );
    }
    stored.extend(context.effects.objects().await?);
    stored.extend(
        context
            .origins
            .collect(|uid, record| (record.object.clone(), uid.to_owned())),
    );
    Ok(stored)
}

/// Removes an object's machine state and idempotency records, if the API no longer has the object.
async fn remove_stored(context: &RunContext, key: &ObjectRef, uid: &str, permit: Option<&Permit>) {
    if let Err(fault) = try_remove_stored(context, key, uid, permit).await {
        tracing::warn!(object = %key, %fault, "the stored data of a deleted object could not be removed; the host retries at its next start");
    }
}

async fn try_remove_stored(
    context: &RunContext,
    key: &ObjectRef,
    uid: &str,
    permit: Option<&Permit>,
) -> Result<(), Fault> {
    let has_origin = context.origins.get(uid).is_some();
    if context.machine.is_none() && !context.effects.is_enabled() && !has_origin
        || exists(context, key, uid).await?
    {
        return Ok(());
    }
    let fences = Permit::fences_of(permit);
    for family in Family::with(|row| row.at_deletion == AtDeletion::Deleted) {
        match (family, &context.machine, &context.sets) {
            (Family::Revisions, Some(machine), _) => {
                machine.store.records().forget(uid, fences).await?
            }
            (Family::Effects, ..) => context.effects.forget(uid, fences).await?,
            // The name of an inventory derives from the origin.
            (Family::Origins, _, Some(sets))
                if has_origin && sets.has_inventory(key, uid).await? => {}
            (Family::Origins, ..) if has_origin => context.origins.forget(uid, fences).await?,
            // States go with their revisions, and the ledger's record has gone first.
            (Family::Revisions | Family::States | Family::Origins | Family::Ledger, ..) => {}
            (
                Family::Sets
                | Family::Members
                | Family::Trees
                | Family::Retired
                | Family::Modules
                | Family::Retained
                | Family::Partitions
                | Family::Orphans
                | Family::Fences,
                ..,
            ) => {}
        }
    }
    Ok(())
}

async fn exists(context: &RunContext, key: &ObjectRef, uid: &str) -> Result<bool, Fault> {
    let api = objects::api_for(context.client.clone(), &context.resource, &key.namespace);
    let object = match objects::get_metadata(&api, &key.name).await {
        // The roles of a chain grant only `list` and `watch`.
        Err(kube::Error::Api(status)) if status.code == 403 => {
            let params = ListParams::default().fields(&objects::name_selector(&key.name));
            let listed = api.list_metadata(&params).await;
            listed.map(|mut list| list.items.pop().map(|object| object.metadata))
        }
        object => object,
    };
    let object = object.map_err(|error| fault_of(&format!("the object {key}"), false, &error))?;
    Ok(object.is_some_and(|object| object.uid.as_deref() == Some(uid)))
}

async fn remove_all(
    context: &RunContext,
    key: &ObjectRef,
    uid: &str,
    recorded: Option<EndedRecord>,
    permit: Option<&Permit>,
) -> Result<(), Fault> {
    if let Some((ledger, recorded)) = context.ledger.as_ref().zip(recorded) {
        ledger.remove(recorded, Permit::fences_of(permit)).await?;
    }
    // While the ledger has the object, a host may repeat its deletion, and needs the same state and idempotency keys.
    remove_stored(context, key, uid, permit).await;
    match &context.finalizer {
        Some(finalizer) => {
            // The owner keeps its finalizer while its set still has members or the host is inspecting the set.
            if let Some(sets) = &context.sets
                && sets.has_inventory(key, uid).await?
            {
                return Ok(());
            }
            if let Some(permit) = permit {
                permit.ready(None).await;
            }
            if let Some(sets) = &context.sets {
                sets.set_orphaning(uid, false);
            }
            finalizer.release(key, uid).await
        }
        None => Ok(()),
    }
}
