//! Follows what remains of deleted objects until a person settles it: failed cleanups, and sets without an owner.
//!
//! A failed cleanup holds its name until it succeeds or someone gives it up. The host never deletes a set whose owner vanished while no
//! host was watching, because a restore may be about to bring the owner back.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::WatchEvent;
use configurator_core::lifecycle::Occasion;
use configurator_core::request::ObjectRef;
use configurator_core::restore;
use configurator_core::run::RunMember;
use configurator_core::time::Timestamp;
use configurator_resource::{Cause, FailureStatus};
use kube::ResourceExt as _;

use super::listing::bounded;
use super::{Worker, WorkerEvent};
use crate::run::driver::RunContext;
use crate::run::preconditions::awaits_cleanup;
use crate::run::progress::Progress;
use crate::telemetry::cleanup_events::CLEANUP_SKIPPED;

/// The time between two looks at what no watch shows.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct Remains {
    /// The names and uids of the failed cleanups to look at again.
    awaited: BTreeSet<(ObjectRef, String)>,
    /// The report about each set without an owner, by the owner's uid.
    ownerless: BTreeMap<String, FailureStatus>,
    needs_search: bool,
    next_check: Option<Timestamp>,
}

/// The result of a read.
pub(super) enum Finding {
    /// The state of the failed cleanup after the object with this name and uid.
    Cleanup(ObjectRef, String, Result<CleanupState, String>),
    /// The uid and the generation of the object that waits for the deleted one with this name and uid.
    Successor(ObjectRef, String, (String, Option<i64>)),
    /// The owner, its uid and the name of each inventory.
    Inventories(Result<Vec<(ObjectRef, String, ObjectRef)>, String>),
    /// True if the owner with this name and uid is gone, and has left this inventory.
    Ownerless(ObjectRef, String, ObjectRef, Result<bool, String>),
}

pub(super) struct CleanupState {
    /// The uid and the generation of a new object with the name.
    successor: Option<(String, Option<i64>)>,
    is_given_up: bool,
}

impl Remains {
    pub(super) const fn next_deadline(&self) -> Option<Timestamp> {
        self.next_check
    }

    /// Stops reporting the sets of this name, because a restored object waits for them.
    pub(super) fn on_restored(&mut self, key: &ObjectRef) {
        (self.ownerless).retain(|_, set| set.namespace != key.namespace || set.name != key.name);
    }
}

impl Worker {
    /// Returns the reports about this host's sets without an owner.
    pub(super) fn ownerless(&self) -> impl Iterator<Item = &FailureStatus> {
        (self.remains.ownerless.values()).filter(|set| self.is_responsible_for(&set.uid))
    }

    pub(super) fn tick_remains(&mut self, now: Timestamp) {
        if self.remains.next_check.take_if(|at| *at <= now).is_none() {
            return;
        }
        for (key, _) in std::mem::take(&mut self.remains.awaited) {
            self.check_failed_cleanup(&key);
        }
        if std::mem::take(&mut self.remains.needs_search) {
            self.search_ownerless();
        }
    }

    /// Starts to read whether someone has given up the failed cleanup that holds this name, if there is one.
    pub(super) fn check_failed_cleanup(&mut self, key: &ObjectRef) {
        let (configurator, context) = (&self.parts.configurator, self.parts.context.clone());
        let failed = self.queue.failed_cleanup(key);
        let Some(uid) = failed.filter(|_| configurator.handles_deletion()) else {
            return;
        };
        let (key, uid) = (key.clone(), uid.to_owned());
        let annotation = restore::annotation(&configurator.key);
        self.lookups.push(Box::pin(async move {
            let read = read_cleanup_state(&context, &key, &uid, &annotation);
            let state = within_timeout(&context, read).await;
            Some(Finding::Cleanup(key, uid, state).into())
        }));
    }

    /// Tells a new object that it waits, after an attempt to clean up after its predecessor has not succeeded.
    pub(super) fn report_waiting_successor(
        &mut self,
        RunMember {
            key, uid, event, ..
        }: &RunMember,
    ) {
        if *event != WatchEvent::Deleted || self.uid_of(key).is_none_or(|live| live == uid) {
            return;
        }
        let (context, key, uid) = (self.parts.context.clone(), key.clone(), uid.clone());
        self.lookups.push(Box::pin(async move {
            let found = within_timeout(&context, context.read_named(&key))
                .await
                .ok()??
                .metadata;
            let successor = found.uid.filter(|found| *found != uid)?;
            Some(Finding::Successor(key, uid, (successor, found.generation)).into())
        }));
    }

    fn on_successor(
        &mut self,
        key: &ObjectRef,
        uid: &str,
        (successor, generation): (String, Option<i64>),
    ) {
        // The cleanup may have ended meanwhile.
        if self.uid_of(key) != Some(&successor) || self.queue.uids_of(key).all(|known| known != uid)
        {
            return;
        }
        let mut message = awaits_cleanup(uid);
        if let Some(sets) = &self.parts.context.sets {
            let ObjectRef { namespace, name } = &self.parts.configurator.key;
            message += &format!(
                "; its ObjectSet {} says why. To leave its members in place, run `configurator release {namespace}/{name} --object {key}`",
                sets.name_of(key, uid)
            );
        }
        self.write_conditions(key, &successor, generation, Progress::Waiting(message));
    }

    /// Starts to look for the sets of owners that the listing has not shown.
    pub(super) fn search_ownerless(&mut self) {
        let context = self.parts.context.clone();
        // The listing itself finds the sets of deleted Namespaces.
        let sets = (context.sets.clone()).filter(|_| !self.parts.configurator.has_namespace_sets());
        let Some(sets) = sets else {
            return;
        };
        self.lookups.push(Box::pin(async move {
            let inventories = within_timeout(&context, sets.inventories()).await;
            Some(Finding::Inventories(inventories).into())
        }));
    }

    pub(super) fn on_finding(&mut self, finding: Finding) {
        match finding {
            Finding::Cleanup(key, uid, _) if self.queue.failed_cleanup(&key) != Some(&uid) => {}
            Finding::Cleanup(key, uid, Ok(state)) => self.on_cleanup_state(key, uid, state),
            Finding::Cleanup(key, uid, Err(_)) => self.check_again(key, uid),
            Finding::Successor(key, uid, successor) => self.on_successor(&key, &uid, successor),
            Finding::Inventories(Ok(inventories)) => self.on_inventories(inventories),
            Finding::Ownerless(_, _, _, Ok(false)) => {}
            Finding::Ownerless(key, uid, inventory, Ok(true)) => {
                self.on_ownerless(key, uid, &inventory);
            }
            Finding::Inventories(Err(error)) | Finding::Ownerless(_, _, _, Err(error)) => {
                tracing::warn!(configurator = %self.parts.configurator.key, error, "cannot look for sets without an owner; the host retries");
                self.search_again();
            }
        }
    }

    fn on_cleanup_state(&mut self, key: ObjectRef, uid: String, state: CleanupState) {
        let configurator = self.parts.configurator.clone();
        match state.successor {
            _ if state.is_given_up => self.give_up(&key, &uid),
            None => {}
            Some((successor, generation)) => {
                // The host of another shard reports its own object.
                if self.uid_of(&key) == Some(&successor) {
                    let way_out = match self.cleans_up_by_ledger() {
                        true => format!(
                            "set this object's annotation {} to `{}`",
                            restore::annotation(&configurator.key),
                            restore::NEW
                        ),
                        false => format!(
                            "run `configurator release {} --object {key}`, which leaves its members in place,",
                            configurator.key
                        ),
                    };
                    let message = format!(
                        "{}, which has failed; mend it, or {way_out} to give it up",
                        awaits_cleanup(&uid)
                    );
                    self.write_conditions(&key, &successor, generation, Progress::Waiting(message));
                }
                self.check_again(key, uid);
            }
        }
    }

    fn give_up(&mut self, key: &ObjectRef, uid: &str) {
        let configurator = self.parts.configurator.key.clone();
        self.queue.dismiss(key);
        if self.cleans_up_by_ledger() {
            let message = "the host gives up the failed cleanup, because the new object with this name is declared new";
            tracing::warn!(%configurator, object = %key, "{message}");
            self.warn_about(key, uid, CLEANUP_SKIPPED, message.to_owned());
            self.failures.remove(uid);
            self.leave(key, uid, Occasion::Deletion, None);
        } else {
            tracing::warn!(%configurator, object = %key, "no finalizer holds the deleted object; the host gives up its failed cleanup");
            self.leave(key, uid, Occasion::LostFinalizer, None);
        }
        let actions = self.queue.resume_name(key, self.now());
        self.execute(actions);
    }

    fn on_inventories(&mut self, mut inventories: Vec<(ObjectRef, String, ObjectRef)>) {
        let uids = inventories.iter().map(|(_, uid, _)| uid.as_str());
        self.predecessors.retain(&uids.collect());
        inventories.retain(|(key, uid, _)| self.is_unclaimed(key, uid));
        let mut before = std::mem::take(&mut self.remains.ownerless);
        for (key, uid, inventory) in inventories {
            if let Some(status) = before.remove(&uid) {
                self.remains.ownerless.insert(uid, status);
                self.search_again();
                continue;
            }
            let context = self.parts.context.clone();
            self.lookups.push(Box::pin(async move {
                let read = async {
                    // An owner that the Configurator no longer selects keeps its set.
                    let is_gone = context.read_watched(&key, &uid).await?.is_none();
                    let is_ownerless = is_gone && has_inventory(&context, &key, &uid).await?;
                    if let (true, Some(sets)) = (is_ownerless, &context.sets) {
                        let owner = (&context.resource, &key, uid.as_str());
                        // The status of the Configurator names the set in any case.
                        let _ = sets.report_ownerless(owner, context.clock.now()).await;
                    }
                    Ok(is_ownerless)
                };
                let is_ownerless = within_timeout(&context, read).await;
                Some(Finding::Ownerless(key, uid, inventory, is_ownerless).into())
            }));
        }
    }

    /// Returns whether this host is responsible for an owner, and nothing else of the worker follows it.
    fn is_unclaimed(&self, key: &ObjectRef, uid: &str) -> bool {
        self.is_responsible_for(uid)
            && !self.holds.contains(key)
            && self.queue.uids_of(key).all(|known| known != uid)
    }

    fn on_ownerless(&mut self, key: ObjectRef, uid: String, inventory: &ObjectRef) {
        if !self.is_unclaimed(&key, &uid) {
            return;
        }
        let configurator = &self.parts.configurator.key;
        let message = format!(
            "the object is gone without a cleanup, and has left the ObjectSet {inventory}; restore the object, or run `configurator release {configurator} --object {key}`, which leaves its members in place"
        );
        tracing::warn!(%configurator, object = %key, "{message}");
        let status = FailureStatus {
            namespace: key.namespace,
            name: key.name,
            uid: uid.clone(),
            request: String::new(),
            kind: FaultKind::ResourceNotFound.name().to_owned(),
            cause: Some(Cause::Member),
            message,
            attempts: 0,
            time: self.now().to_string(),
        };
        self.remains.ownerless.insert(uid, status);
        self.search_again();
    }

    fn check_again(&mut self, key: ObjectRef, uid: String) {
        self.remains.awaited.insert((key, uid));
        self.schedule_check();
    }

    fn search_again(&mut self) {
        self.remains.needs_search = true;
        self.schedule_check();
    }

    fn schedule_check(&mut self) {
        let at = self.now().after(CHECK_INTERVAL);
        self.remains.next_check.get_or_insert(at);
    }
}

impl<E> From<Finding> for WorkerEvent<E> {
    fn from(finding: Finding) -> Self {
        Self::Remains(Box::new(finding))
    }
}

/// Whoever removes the finalizers of a deleted object and its set gives up the cleanup. Without finalizers, the successor's `annotation`
/// says so.
async fn read_cleanup_state(
    context: &RunContext,
    key: &ObjectRef,
    uid: &str,
    annotation: &str,
) -> Result<CleanupState, Fault> {
    let found = context.read_named(key).await?;
    let exists = (found.as_ref()).is_some_and(|found| found.metadata.uid.as_deref() == Some(uid));
    let successor = found.filter(|_| !exists);
    let is_given_up = match &context.finalizer {
        Some(_) => !exists && !has_inventory(context, key, uid).await?,
        None => (successor.as_ref())
            .and_then(|successor| successor.annotations().get(annotation))
            .is_some_and(|value| value == restore::NEW),
    };
    let successor =
        successor.and_then(|found| Some((found.metadata.uid?, found.metadata.generation)));
    Ok(CleanupState {
        successor,
        is_given_up,
    })
}

async fn has_inventory(context: &RunContext, key: &ObjectRef, uid: &str) -> Result<bool, Fault> {
    match &context.sets {
        Some(sets) => sets.has_inventory(key, uid).await,
        None => Ok(false),
    }
}

pub(super) async fn within_timeout<T>(
    context: &RunContext,
    read: impl Future<Output = Result<T, Fault>>,
) -> Result<T, String> {
    let read = bounded(&context.clock, async { Ok(read.await) }).await?;
    read.map_err(|fault| fault.message)
}
