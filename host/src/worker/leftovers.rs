//! Follows the objects that still have the finalizer after their worker has finished with them.
//!
//! Either the removal of the finalizer failed, or the Configurator no longer selects the object. Such an object keeps its set and its
//! claim until it is deleted, and the worker's watch does not show that deletion.

use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::fault::{Fault, Reaction};
use configurator_core::lifecycle::CleanupState;
use configurator_core::request::ObjectRef;
use configurator_core::run::host_failure;
use futures::StreamExt as _;
use kube::ResourceExt as _;
use tokio::sync::Semaphore;

use crate::run::driver::RunContext;
use crate::run::object_records::Record;
use crate::watching::informers::updates::{self, Update};
use crate::watching::informers::{Watch, WatchError};
use crate::watching::watched::ORPHAN;

/// The maximum number of deselected owners that one worker watches at a time. More owners take turns.
pub(crate) const MAX_WATCHES: usize = 100;

/// The length of one turn.
const WATCH_TIME: Duration = Duration::from_mins(1);

const RETRY_DELAY: Duration = Duration::from_secs(10);

/// An object that still has the finalizer, or its entry in the ledger.
pub(crate) struct Leftover {
    pub(crate) key: ObjectRef,
    pub(crate) uid: String,
    /// The reason why either could not be removed, or `None` for a deselected owner.
    pub(crate) fault: Option<Fault>,
}

impl Leftover {
    /// Returns whether the object still has the finalizer or the entry, and the worker has not selected it again.
    pub(crate) fn is_pending(&self, context: &RunContext) -> bool {
        let is_pending = |record: &mut Record| {
            record.finalizer.is_releasing || record.cleanup == CleanupState::Untended
        };
        context.objects.update(&self.uid, is_pending) == Some(true)
    }

    /// Waits until the worker has something to do for the object, or has selected it again.
    pub(crate) async fn until_due(self, context: &RunContext, watches: &Semaphore) -> Self {
        if let Some(fault) = &self.fault {
            context.record_unreleased(
                &self.key,
                &self.uid,
                &host_failure(fault.clone(), Reaction::Restart),
            );
            context.clock.sleep(RETRY_DELAY).await;
            return self;
        }
        while self.is_pending(context) {
            let _turn = watches.acquire().await;
            tokio::select! {
                biased;
                watched = self.until_deleted(context) => match watched {
                    Ok(()) => break,
                    // Each new watch starts with a list, so a host that may not watch still notices the deletion.
                    Err(_) => context.clock.sleep(RETRY_DELAY).await,
                },
                () = context.clock.sleep(WATCH_TIME) => {}
            }
        }
        self
    }

    async fn until_deleted(&self, context: &RunContext) -> Result<(), WatchError> {
        let api = objects::api_for(
            context.client.clone(),
            &context.resource,
            &self.key.namespace,
        );
        let watch = Watch::new(api).fields(&objects::name_selector(&self.key.name));
        // The first error ends this watch, so it needs no seed for retries.
        let mut updates = updates::incremental::<_, _, Vec<_>>(watch.events(0), |object| {
            object.uid().unwrap_or_default()
        });
        while let Some(update) = updates.next().await {
            match update {
                Update::Applied(object) if object.metadata.uid.as_ref() == Some(&self.uid) => {
                    if object.metadata.deletion_timestamp.is_some() {
                        if let Some(sets) = &context.sets
                            && object.finalizers().iter().any(|name| name == ORPHAN)
                        {
                            sets.set_orphaning(&self.uid, true);
                        }
                        break;
                    }
                }
                Update::Listed(uids) if !uids.contains(&self.uid) => break,
                Update::Deleted(_) => break,
                Update::Failed(error) => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }
}
