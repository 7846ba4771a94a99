//! Inspects the sets whose handlers fail, so that their statuses follow their members through a backoff.
//!
//! An inspection is not a run: it calls no handler, and counts as no attempt. It never overlaps with a run of its owner.

use std::collections::BTreeSet;
use std::time::Duration;

use configurator_core::handler::WatchEvent;
use configurator_core::request::ObjectRef;
use configurator_core::retry::Attempts;
use configurator_core::run::{Chain, Pause, RunEnd, RunMember};
use configurator_tasks::{TaskKind, if_some};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use futures::stream::FuturesUnordered;

use super::Worker;
use crate::run::object_records::Inspection;
use crate::run::object_status::is_being_deleted;
use crate::sets::Unattended;
use crate::shards::{ConfiguratorClaim, Permit};

/// The maximum number of concurrent inspections.
const MAX_ACTIVE: usize = 4;
/// The time after which the host repeats an inspection that a server has failed.
const RETRY_DELAY: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct Inspections {
    /// The uids of the owners that wait for a turn.
    due: BTreeSet<String>,
    /// At most [`MAX_ACTIVE`] inspections in progress, each with the name of its owner.
    active: Vec<(ObjectRef, Task)>,
    pub(super) events: FuturesUnordered<BoxFuture<'static, (Owner, InspectionEvent)>>,
}

type Task = Shared<BoxFuture<'static, InspectionEvent>>;
/// The name and the uid of an owner.
pub(super) type Owner = (ObjectRef, String);

#[derive(Clone, Copy)]
pub(super) enum InspectionEvent {
    Ended { needs_retry: bool },
    RetryDue,
}

impl Inspections {
    fn active(&self, key: &ObjectRef) -> Option<&Task> {
        let found = self.active.iter().find(|(owner, _)| owner == key);
        found.map(|(_, task)| task)
    }
}

impl Worker {
    /// Returns a run that starts when the inspection of its object has ended.
    pub(super) fn after_inspection<T: 'static>(
        &self,
        members: &[RunMember],
        run: BoxFuture<'static, T>,
    ) -> BoxFuture<'static, T> {
        let ([owner], Some(_)) = (members, &self.parts.context.sets) else {
            return run;
        };
        self.records()
            .update(&owner.uid, |record| record.inspection = None);
        match self.inspections.active(&owner.key) {
            Some(inspection) => inspection.clone().then(|_| run).boxed(),
            None => run,
        }
    }

    /// Records whether the run that ends leaves its object's set to inspections.
    pub(super) fn note_unattended(&mut self, owner: &RunMember, end: &RunEnd, runs_again: bool) {
        let Some(sets) = &self.parts.context.sets else {
            return;
        };
        // A normal run leaves the set of a deleted owner alone.
        let is_too_late = || owner.event != WatchEvent::Deleted && is_being_deleted(owner);
        let has_cleanup = self.parts.configurator.deletion.is_handled();
        let why = match end {
            RunEnd::Paused(Pause::Members { .. }) if is_too_late() => Unattended::NoSet,
            RunEnd::Paused(Pause::Members { .. }) => return,
            _ if end.failure().is_some() => Unattended::Failure,
            RunEnd::Paused(_) => Unattended::NoSet,
            _ if !runs_again && sets.is_outdated(&owner.uid) == Some(true) => Unattended::NoSet,
            _ if has_cleanup && is_too_late() => Unattended::NoSet,
            RunEnd::Finished(_) => return,
        };
        let inspection = Box::new(Inspection {
            owner: owner.clone(),
            why,
            is_delayed: false,
        });
        self.records()
            .update(&owner.uid, |record| record.inspection = Some(inspection));
    }

    /// Inspects the set of this object, if it is unattended and its status may be outdated.
    pub(super) fn request_inspection(&mut self, key: &ObjectRef) {
        if let (Some(uid), Some(_)) = (self.uid_of(key), &self.parts.context.sets)
            && self.inspections.active(key).is_none()
            && self.change_inspection(uid, |inspection| inspection.is_delayed) == Some(false)
        {
            self.inspections.due.insert(uid.to_owned());
        }
        self.start_inspections();
    }

    pub(super) fn on_inspection(&mut self, (key, uid): Owner, event: InspectionEvent) {
        let InspectionEvent::Ended { needs_retry } = event else {
            self.change_inspection(&uid, |inspection| inspection.is_delayed = false);
            return self.request_inspection(&key);
        };
        self.inspections.active.retain(|(owner, _)| *owner != key);
        self.give_back(&key, &uid, None);
        let context = self.parts.context.clone();
        if needs_retry {
            self.change_inspection(&uid, |inspection| inspection.is_delayed = true);
            self.inspections.events.push(Box::pin(async move {
                context.clock.sleep(RETRY_DELAY).await;
                ((key, uid), InspectionEvent::RetryDue)
            }));
        } else if (context.sets.as_ref()).is_some_and(|sets| sets.is_loaded_and_free(&uid)) {
            // A member may have changed meanwhile.
            self.inspections.due.insert(uid);
        }
        self.start_inspections();
    }

    /// Reads or changes the inspection of an owner, if its set is unattended.
    fn change_inspection<R>(
        &self,
        uid: &str,
        change: impl FnOnce(&mut Inspection) -> R,
    ) -> Option<R> {
        self.records()
            .update(uid, |record| record.inspection.as_deref_mut().map(change))?
    }

    fn start_inspections(&mut self) {
        while self.inspections.active.len() < MAX_ACTIVE
            && !self.stop.is_cancelled()
            && let Some(uid) = self.inspections.due.pop_first()
        {
            if let Some(inspection) = self.change_inspection(&uid, |inspection| inspection.clone())
                && let key = inspection.owner.key.clone()
                && let Some(task) = self.spawn_inspection(inspection)
            {
                let task = task.shared();
                self.inspections.active.push((key.clone(), task.clone()));
                let event = task.map(|event| ((key, uid), event));
                self.inspections.events.push(event.boxed());
            }
        }
    }

    fn spawn_inspection(
        &self,
        Inspection { owner, why, .. }: Inspection,
    ) -> Option<BoxFuture<'static, InspectionEvent>> {
        let (context, stop) = (self.parts.context.clone(), self.stop.clone());
        if context.sets.as_ref()?.is_outdated(&owner.uid) == Some(false)
            || self.uid_of(&owner.key)? != owner.uid
        {
            return None;
        }
        let permit = ConfiguratorClaim::permit(self.parts.claim.as_ref(), &owner.uid).ok()?;
        self.take_handle(&owner);
        let (key, start) = (
            owner.key.clone(),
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
