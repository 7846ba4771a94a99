//! Inspects the sets whose handlers fail, so that their statuses follow their members through a backoff.
//!
//! An inspection is not a run: it calls no handler, and counts as no attempt. It never overlaps with a run of its owner.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use configurator_core::request::ObjectRef;
use configurator_core::retry::Attempts;
use configurator_core::run::{Chain, Pause, RunEnd, RunMember};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use futures::stream::FuturesUnordered;

use super::Worker;
use crate::sets::Unattended;
use crate::shards::{ConfiguratorClaim, Permit};
use crate::tasks::{TaskKind, if_some};

/// The maximum number of concurrent inspections.
const MAX_ACTIVE: usize = 4;
/// The time after which the host repeats an inspection that a server has failed.
const RETRY_DELAY: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct Inspections {
    /// The owners whose last run has left their set alone.
    unattended: HashMap<ObjectRef, (RunMember, Unattended)>,
    due: BTreeSet<ObjectRef>,
    /// The owners that wait for the [`RETRY_DELAY`].
    delayed: BTreeSet<ObjectRef>,
    active: HashMap<ObjectRef, Shared<BoxFuture<'static, InspectionEvent>>>,
    pub(super) events: FuturesUnordered<BoxFuture<'static, (ObjectRef, InspectionEvent)>>,
}

#[derive(Clone, Copy)]
pub(super) enum InspectionEvent {
    Ended { needs_retry: bool },
    RetryDue,
}

impl Inspections {
    /// Returns a run that starts when the inspection of its object has ended.
    pub(super) fn before<T: 'static>(
        &mut self,
        members: &[RunMember],
        run: BoxFuture<'static, T>,
    ) -> BoxFuture<'static, T> {
        let [owner] = members else { return run };
        self.forget(&owner.key);
        match self.active.get(&owner.key) {
            Some(inspection) => inspection.clone().then(|_| run).boxed(),
            None => run,
        }
    }

    /// Forgets the owners that another host has taken over.
    pub(super) fn release(&mut self, is_released: impl Fn(&str) -> bool) {
        self.unattended
            .retain(|_, (owner, _)| !is_released(&owner.uid));
    }

    pub(super) fn forget(&mut self, key: &ObjectRef) {
        self.unattended.remove(key);
    }
}

impl Worker {
    /// Records whether the run that ends leaves its object's set to inspections.
    pub(super) fn note_unattended(&mut self, owner: &RunMember, end: &RunEnd, runs_again: bool) {
        let Some(sets) = &self.parts.context.sets else {
            return;
        };
        let why = match end {
            RunEnd::Paused(Pause::Members { .. }) => return,
            _ if end.failure().is_some() => Unattended::Failure,
            RunEnd::Paused(_) => Unattended::NoSet,
            _ if !runs_again && sets.is_outdated(&owner.uid) == Some(true) => Unattended::NoSet,
            RunEnd::Finished(_) => return,
        };
        self.inspections
            .unattended
            .insert(owner.key.clone(), (owner.clone(), why));
    }

    /// Inspects the set of this object, if it is unattended and its status may be outdated.
    pub(super) fn request_inspection(&mut self, key: &ObjectRef) {
        let inspections = &mut self.inspections;
        if inspections.unattended.contains_key(key)
            && !inspections.active.contains_key(key)
            && !inspections.delayed.contains(key)
        {
            inspections.due.insert(key.clone());
        }
        self.start_inspections();
    }

    pub(super) fn on_inspection(&mut self, key: ObjectRef, event: InspectionEvent) {
        let InspectionEvent::Ended { needs_retry } = event else {
            self.inspections.delayed.remove(&key);
            return self.request_inspection(&key);
        };
        self.inspections.active.remove(&key);
        let context = self.parts.context.clone();
        let owner = self
            .inspections
            .unattended
            .get(&key)
            .map(|(owner, _)| &owner.uid);
        if needs_retry {
            self.inspections.delayed.insert(key.clone());
            self.inspections.events.push(Box::pin(async move {
                context.clock.sleep(RETRY_DELAY).await;
                (key, InspectionEvent::RetryDue)
            }));
        } else if owner
            .zip(context.sets.as_ref())
            .is_some_and(|(uid, sets)| sets.is_loaded_and_free(uid))
        {
            // A member may have changed meanwhile.
            self.inspections.due.insert(key);
        }
        self.start_inspections();
    }

    fn start_inspections(&mut self) {
        while self.inspections.active.len() < MAX_ACTIVE
            && !self.stop.is_cancelled()
            && let Some(key) = self.inspections.due.pop_first()
        {
            if let Some(inspection) = self.spawn_inspection(&key) {
                let inspection = inspection.shared();
                self.inspections
                    .active
                    .insert(key.clone(), inspection.clone());
                self.inspections
                    .events
                    .push(inspection.map(|event| (key, event)).boxed());
            }
        }
    }

    fn spawn_inspection(&self, key: &ObjectRef) -> Option<BoxFuture<'static, InspectionEvent>> {
        let (owner, why) = self.inspections.unattended.get(key)?.clone();
        let (context, stop) = (self.parts.context.clone(), self.stop.clone());
        if context.sets.as_ref()?.is_outdated(&owner.uid) == Some(false)
            || self.queue.known(key)?.0 != owner.uid
        {
            return None;
        }
        let permit = ConfiguratorClaim::permit(self.parts.claim.as_ref(), &owner.uid).ok()?;
        let (key, start) = (
            key.clone(),
            self.run_start(vec![owner], Chain::Phases, Attempts::default()),
        );
        let task = self.parts.tasks.spawn(TaskKind::Run, async move {
            let failure = tokio::select! {
                biased;
                () = stop.cancelled() => None,
                () = if_some(permit.as_ref().map(Permit::lost)) => None,
                inspected = context.inspect_set(start, &[], permit.as_ref(), why) => inspected.err(),
            };
            failure.is_some_and(|failure| {
                tracing::debug!(object = %key, fault = %failure.fault, "cannot update the status of the object's set");
                failure.fault.kind.is_retryable()
            })
        });
        Some(
            task.map(|ended| InspectionEvent::Ended {
                needs_retry: matches!(ended, Ok(Some(true))),
            })
            .boxed(),
        )
    }
}
