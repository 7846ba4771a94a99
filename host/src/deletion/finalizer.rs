//! The finalizer that a Configurator with `deletion.by: Finalizer` places on its objects. It keeps a deleted object in the API until the
//! host has cleaned up after it.
//!
//! This module writes the finalizer, and tracks a `FinalizerState` for each object. The worker and its runs decide when to call it.
//!
//! # Flow
//!
//! 1. A run places the finalizer before its first effect, or before it reconciles a desired set (`run/driver.rs`). This sets `is_placed`,
//!    so later runs send no request. A watch event that shows the finalizer sets it too.
//! 2. Someone deletes the object. The worker sees the deletion timestamp and the finalizer, sets `is_due`, and queues the cleanup. An
//!    object that stops matching `spec.watch` keeps the finalizer until it is deleted.
//! 3. When the cleanup has ended, the state becomes `is_releasing`. `worker/cleanup.rs` removes the host's records of the object, and then
//!    releases the finalizer. If the release fails, the worker tries again.
//!
//! Another client may remove the finalizer at any time. The meaning depends on the object:
//!
//! - On a live object, the host takes it for an accident, such as a `kubectl replace`. The worker sets `is_lost`, and the next run puts the
//!   finalizer back (`run/preconditions.rs`).
//! - On an object that awaits its cleanup, it means that a user gives the cleanup up. A watch cannot prove this, because it shows the same
//!   event for an object that is gone and for one that no longer matches. The worker therefore only sets `is_doubted`, and the next attempt
//!   reads the object (`run/driver/released.rs`).
//!
//! # Guarantees
//!
//! - Each patch names the object's uid and resource version. It therefore never overwrites another client's change of the finalizers, and
//!   never reaches a new object with the same name. After a conflict, the host reads the object again, for up to `MAX_ATTEMPTS` attempts.
//! - If a run places the finalizer during a release, the run wins: the release adds the finalizer again. This happens when an object stops
//!   matching and then matches again.
//! - A stale watch event cannot make a released finalizer count as placed. The host ignores the finalizer in any event that is not newer
//!   than its last release.
//! - The worker does not release the owner of a desired set while the set has an inventory.
//!
//! # Assumptions
//!
//! - The states are only in memory. After a restart or a hand-over, the host rebuilds them from the objects, and lists the objects that
//!   hold the finalizer to find the cleanups that it has missed.
//! - Resource versions are numbers that grow across all objects of a kind. If they are not numbers, the host cannot recognize a stale
//!   event.
//! - The caller passes an object with all its finalizers, or none at all. A patch replaces the whole list.
//!
//! # Caveats
//!
//! - A cleanup may run more than once, because the host can stop between the cleanup and the release.
//! - Kubernetes accepts no new finalizer on an object that is being deleted. Placing then succeeds without a write, and a run that needs a
//!   cleanup stops before its first effect.
//! - `release_all` removes the finalizer without any cleanup.
//! - For a Namespace that owns a set, the host tracks the same states, but writes nothing.

use configurator_cluster::faults::{fault_of, is_uid_mismatch};
use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::lifecycle::FinalizerState;
use configurator_core::request::ObjectRef;
use configurator_core::restore;
use configurator_resource::{SetsDeletionSpec, key_of};
use kube::api::{ApiResource, ObjectMeta, Patch, PatchParams};
use kube::{Client, ResourceExt};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::cache::ReadCache;
use crate::records::part::Part;

/// The maximum number of attempts for a change that conflicts with another writer.
const MAX_ATTEMPTS: usize = 10;

/// Places and releases the finalizer of one Configurator.
pub struct Finalizer {
    client: Client,
    resource: ApiResource,
    /// The namespace of the Configurator. Empty for a ClusterConfigurator.
    namespace: String,
    name: String,
    manager: String,
    /// The annotation with the identity mark, which comes and goes with the finalizer.
    annotation: String,
    /// The annotation that takes the place of the finalizer while the Configurator is uninstalled.
    pub(crate) claim_mark: String,
    /// True if a release leaves that annotation on a live object.
    keeps_claims: bool,
    cache: ReadCache,
    states: Part<FinalizerState>,
    /// The highest resource version at which the host released an object. A watch event for any object at this version or earlier may be
    /// stale.
    released: Mutex<Option<u64>>,
}

/// The outcome of a change.
#[derive(Default)]
struct ChangeOutcome {
    /// The resource version at which the object has the desired finalizers. `None` if the object does not exist or the server's versions
    /// are not numeric.
    version: Option<u64>,
    /// True if this call changed the object.
    is_changed: bool,
    /// True if the object has the finalizer afterwards, or needs none.
    is_held: bool,
}

/// The result of placing the finalizer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Placement {
    Added,
    /// The object already has the finalizer, or is a Namespace.
    Unchanged,
    /// The object is gone, or is being deleted without the finalizer.
    TooLate,
}

/// The last observed metadata of an object.
#[derive(Deserialize)]
struct ObservedObject {
    metadata: ObjectMeta,
}

/// Returns whether a Configurator is being deleted, and a successor must clean up after its objects.
pub(crate) fn keeps_claims(resource: &configurator_resource::Configurator) -> bool {
    let deletion = &resource.spec.deletion;
    resource.metadata.deletion_timestamp.is_some()
        && !deletion.phases.is_empty()
        && matches!(
            deletion.sets,
            SetsDeletionSpec::Keep | SetsDeletionSpec::Block
        )
}

fn version_of(metadata: &ObjectMeta) -> Option<u64> {
    metadata.resource_version.as_deref()?.parse().ok()
}

/// Returns the finalizer name of this Configurator: `NAMESPACE.configurator.dev/NAME`, or `configurator.dev/NAME` for a
/// ClusterConfigurator.
#[must_use]
pub fn finalizer_name(configurator: &ObjectRef) -> String {
    configurator_core::field_manager::finalizer_of(configurator)
}

impl Finalizer {
    /// Creates the finalizer of this Configurator for objects of this kind.
    #[must_use]
    pub fn new(client: Client, resource: ApiResource, configurator: &ObjectRef) -> Self {
        Self {
            client,
            resource,
            namespace: configurator.namespace.clone(),
            name: finalizer_name(configurator),
            annotation: restore::annotation(configurator),
            manager: configurator_core::field_manager::of_requests(configurator),
            claim_mark: restore::claim_annotation(configurator),
            keeps_claims: false,
            cache: ReadCache::default(),
            states: Part::detached(),
            released: Mutex::default(),
        }
    }

    /// Marks the objects that the deletion of this Configurator releases, so that its successor claims them again.
    pub(crate) fn for_resource(self, resource: &configurator_resource::Configurator) -> Self {
        Self {
            keeps_claims: keeps_claims(resource),
            ..self
        }
    }

    /// Makes the changes of the finalizer visible to a worker's cached reads, and keeps its states in the worker's records.
    pub(crate) fn of_worker(self, cache: ReadCache, states: Part<FinalizerState>) -> Self {
        Self {
            cache,
            states,
            ..self
        }
    }

    /// Records that the object had the finalizer at this version (`None` if the server's versions are not numeric). Ignores an observation
    /// that is not newer than the last release, so that [`place`](Self::place) queries the API instead.
    pub fn record_placed(&self, uid: &str, version: Option<u64>) {
        self.states.open(uid, |state| {
            let may_be_stale = (*self.released.lock())
                .is_some_and(|released| version.is_none_or(|version| version <= released));
            state.is_placed |= !may_be_stale && !state.is_releasing;
            state.is_lost = false;
        });
    }

    /// Records that the object lacks the finalizer, which `kubectl replace` removes. `was_handled` is true if the object shows that it
    /// had one before this host watched it.
    pub(crate) fn record_missing(&self, uid: &str, was_handled: bool) {
        self.states.open(uid, |state| {
            let was_placed = std::mem::take(&mut state.is_placed);
            state.is_lost |= (was_placed || was_handled) && !state.is_releasing;
        });
    }

    /// Returns whether another client has removed the finalizer.
    pub(crate) fn is_lost(&self, uid: &str) -> bool {
        self.states.get(uid).is_lost
    }

    /// Records that the object has the finalizer, and that its cleanup is due.
    pub(crate) fn record_due(&self, uid: &str) {
        self.states.open(uid, |state| state.is_due = true);
    }

    /// Returns whether the object had the finalizer when its cleanup became due.
    pub(crate) fn is_due(&self, uid: &str) -> bool {
        self.states.get(uid).is_due
    }

    /// Records that the watch does not show the finalizer on an object that awaits its cleanup.
    pub(crate) fn doubt(&self, uid: &str) {
        self.states.open(uid, |state| state.is_doubted = true);
    }

    /// Returns whether the cleanup of the object must first check that nobody has released it.
    pub(crate) fn is_doubted(&self, uid: &str) -> bool {
        self.states.get(uid).is_doubted
    }

    /// Returns whether the object is being deleted without this finalizer.
    pub(crate) fn has_let_go(&self, object: &ObjectMeta) -> bool {
        object.deletion_timestamp.is_some()
            && !object
                .finalizers
                .iter()
                .flatten()
                .any(|name| *name == self.name)
    }

    /// Returns whether the finalizer is marked for release and still in place.
    pub(crate) fn is_releasing(&self, uid: &str) -> bool {
        self.states.get(uid).is_releasing
    }

    /// Marks the finalizer for [release](Self::release). A later call to [`place`](Self::place) removes the mark.
    pub fn mark_for_release(&self, uid: &str) {
        self.states
            .open(uid, |state| *state = FinalizerState::RELEASING);
    }

    /// Adds the finalizer if it is missing, and returns whether this call added it. Skips an object that is deleted or being deleted.
    /// `object` is the last observed state, which saves a read if it is still current.
    ///
    /// # Errors
    /// Fails if the API is unreachable or rejects the request.
    pub async fn place(
        &self,
        key: &ObjectRef,
        uid: &str,
        object: &Document,
    ) -> Result<bool, Fault> {
        Ok(self.place_with(key, uid, object, None).await? == Placement::Added)
    }

    /// Works like [`place`](Self::place). If it adds the finalizer, it also writes this identity mark.
    pub(crate) async fn place_with(
        &self,
        key: &ObjectRef,
        uid: &str,
        object: &Document,
        mark: Option<&str>,
    ) -> Result<Placement, Fault> {
        // Mark the object as placed first, so that a release in progress sees the mark.
        let was_placed = self.states.update(uid, |state| {
            state.is_releasing = false;
            std::mem::replace(&mut state.is_placed, true)
        });
        if was_placed == Some(true) {
            return Ok(Placement::Unchanged);
        }
        let added = self.add(key, uid, object.read().ok(), mark).await;
        self.states.update(uid, |state| match added {
            Ok(_) => state.is_lost = false,
            Err(_) => state.is_placed = false,
        });
        added
    }

    /// Makes the next call of [`place`](Self::place) ask the API again.
    pub(crate) fn forget_placement(&self, uid: &str) {
        self.states.update(uid, |state| state.is_placed = false);
    }

    async fn add(
        &self,
        key: &ObjectRef,
        uid: &str,
        observed: Option<ObservedObject>,
        mark: Option<&str>,
    ) -> Result<Placement, Fault> {
        let changed = self.change(key, uid, observed, mark, |metadata| {
            let mut finalizers = metadata.finalizers.clone().unwrap_or_default();
            let is_present = finalizers.contains(&self.name);
            finalizers.push(self.name.clone());
            (!is_present && metadata.deletion_timestamp.is_none()).then_some(finalizers)
        });
        Ok(match changed.await? {
            ChangeOutcome { is_held: false, .. } => Placement::TooLate,
            ChangeOutcome {
                is_changed: true, ..
            } => Placement::Added,
            ChangeOutcome { .. } => Placement::Unchanged,
        })
    }

    /// Removes the finalizer, so that the object can be deleted. Keeps the finalizer if the host placed it again after
    /// [`mark_for_release`](Self::mark_for_release), or during the release.
    ///
    /// # Errors
    /// Fails if the API is unreachable or rejects the request.
    pub async fn release(&self, key: &ObjectRef, uid: &str) -> Result<(), Fault> {
        if self.states.get(uid).is_placed {
            return Ok(());
        }
        let version = self.remove(key, uid).await?;
        {
            let mut released = self.released.lock();
            *released = version.max(*released);
        }
        let is_placed = self.states.update(uid, |state| {
            state.is_releasing = false;
            state.is_placed
        });
        match is_placed == Some(true) {
            // `place` may have read the object before the removal.
            true => self.add(key, uid, None, None).await.map(drop),
            false => Ok(()),
        }
    }

    /// Removes the finalizer. Returns a resource version at which the object no longer has it.
    async fn remove(&self, key: &ObjectRef, uid: &str) -> Result<Option<u64>, Fault> {
        let observed = self.cache.glance(&self.resource, key);
        let observed = observed.and_then(|object| object.read::<ObservedObject>().ok());
        let observed = observed.filter(|object| object.metadata.uid.as_deref() == Some(uid));
        let changed = self.change(key, uid, observed, None, |metadata| {
            let mut finalizers = metadata.finalizers.clone().unwrap_or_default();
            let before = finalizers.len();
            finalizers.retain(|name| *name != self.name);
            (finalizers.len() < before).then_some(finalizers)
        });
        Ok(changed.await?.version)
    }

    /// Removes the finalizer from every object that has it.
    ///
    /// # Errors
    /// Fails if the API is unreachable or rejects a request.
    pub(crate) async fn release_all(&self) -> Result<(), Fault> {
        for (key, uid) in self.list_holders().await? {
            self.mark_for_release(&uid);
            self.release(&key, &uid).await?;
        }
        Ok(())
    }

    /// Returns every object that has the finalizer, even if the Configurator no longer watches it. A namespaced Configurator has no such
    /// objects outside its namespace.
    ///
    /// # Errors
    /// Fails if the API is unreachable or rejects the request.
    pub async fn list_holders(&self) -> Result<Vec<(ObjectRef, String)>, Fault> {
        self.list_holders_where(|_| true).await
    }

    /// Works like [`list_holders`](Self::list_holders), but omits the live objects that came with the finalizer from a backup. Their
    /// cleanup would undo work whose state `configurator restore` can still bring back.
    pub(crate) async fn list_own_holders(&self) -> Result<Vec<(ObjectRef, String)>, Fault> {
        self.list_holders_where(|object| {
            let mark = (object.annotations.as_ref()).and_then(|all| all.get(&self.annotation));
            let marked_uid = mark.and_then(|mark| configurator_core::restore::marked_uid(mark));
            object.deletion_timestamp.is_some()
                || marked_uid.is_none_or(|uid| Some(uid) == object.uid.as_deref())
        })
        .await
    }

    async fn list_holders_where(
        &self,
        is_wanted: impl Fn(&ObjectMeta) -> bool,
    ) -> Result<Vec<(ObjectRef, String)>, Fault> {
        let api = objects::api_for(self.client.clone(), &self.resource, &self.namespace);
        let holders = crate::watching::metadata::list(&api, super::holders::HOLDERS, |object| {
            let mut finalizers = object.finalizers.iter().flatten();
            finalizers.any(|name| *name == self.name) && is_wanted(object)
        })
        .await?;
        Ok(holders
            .iter()
            .map(|object| (key_of(object), object.uid().unwrap_or_default()))
            .collect())
    }

    /// Replaces the finalizers with the list that `desired` returns, or keeps them if it returns `None`. `observed` is the last observed
    /// metadata. It saves a read if it is still current and its finalizers must change.
    async fn change(
        &self,
        key: &ObjectRef,
        uid: &str,
        mut observed: Option<ObservedObject>,
        mark: Option<&str>,
        desired: impl Fn(&ObjectMeta) -> Option<Vec<String>>,
    ) -> Result<ChangeOutcome, Fault> {
        if self.resource.group.is_empty() && self.resource.kind == "Namespace" {
            return Ok(ChangeOutcome {
                is_held: true,
                ..ChangeOutcome::default()
            });
        }
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let (mut last_conflict, mut may_mark) = (None, self.keeps_claims);
        for _ in 0..MAX_ATTEMPTS {
            let observed = observed.take().map(|observed| observed.metadata);
            let observed = observed.filter(|observed| {
                observed.resource_version.is_some() && desired(observed).is_some()
            });
            let metadata = match observed {
                Some(observed) => Some(observed),
                None => objects::get_metadata(&api, &key.name)
                    .await
                    .map_err(|error| fault_of("reading the finalizers", false, &error))?,
            };
            let Some(metadata) = metadata.filter(|found| found.uid.as_deref() == Some(uid)) else {
                return Ok(ChangeOutcome::default());
            };
            let Some(finalizers) = desired(&metadata) else {
                return Ok(ChangeOutcome {
                    version: version_of(&metadata),
                    is_changed: false,
                    is_held: (metadata.finalizers.iter().flatten()).any(|name| *name == self.name),
                });
            };
            let current = metadata
                .annotations
                .as_ref()
                .and_then(|all| all.get(&self.annotation));
            let ends_mark = !finalizers.contains(&self.name)
                && current.is_some_and(|text| text.starts_with(uid));
            let mut patch = json!({"metadata": {
                "uid": uid,
                "resourceVersion": metadata.resource_version,
                "finalizers": finalizers,
            }});
            let is_held = finalizers.contains(&self.name);
            let claim =
                (may_mark && !is_held && metadata.deletion_timestamp.is_none()).then_some(uid);
            let has_claim =
                (metadata.annotations.iter()).any(|all| all.contains_key(&self.claim_mark));
            for (name, value, is_due) in [
                (&self.annotation, mark, mark.is_some() || ends_mark),
                (
                    &self.claim_mark,
                    claim,
                    claim.is_some() || has_claim && is_held,
                ),
            ] {
                if is_due
                    && let Some(metadata) = patch.get_mut("metadata").and_then(Value::as_object_mut)
                {
                    let annotations = metadata.entry("annotations").or_insert_with(|| json!({}));
                    (annotations.as_object_mut()).map(|all| all.insert(name.clone(), json!(value)));
                }
            }
            let params = PatchParams {
                field_manager: Some(self.manager.clone()),
                ..PatchParams::default()
            };
            let patch = Patch::Merge(&patch);
            let write = self.cache.begin_write(&self.resource, key, None);
            let patched = api.patch_metadata(&key.name, &params, &patch).await;
            match &patched {
                Ok(object) => write.finish_at(
                    object
                        .metadata
                        .resource_version
                        .as_deref()
                        .unwrap_or_default(),
                ),
                Err(error) => write.fail(error),
            }
            match objects::if_exists(patched) {
                Ok(Some(changed)) => {
                    return Ok(ChangeOutcome {
                        version: version_of(&changed.metadata),
                        is_changed: true,
                        is_held,
                    });
                }
                Ok(None) => {
                    return Ok(ChangeOutcome::default());
                }
                Err(ref error @ kube::Error::Api(ref status))
                    if Race::of(error, &self.resource.plural) == Some(Race::Changed)
                        || is_uid_mismatch(status) =>
                {
                    last_conflict = Some(status.message.clone())
                }
                // An admission policy may allow the finalizer, and forbid the annotation.
                Err(kube::Error::Api(status))
                    if claim.is_some() && matches!(status.code, 400 | 403 | 422) =>
                {
                    may_mark = false
                }
                Err(error) => return Err(fault_of("patching the finalizers", true, &error)),
            }
        }
        Err(Fault::new(
            FaultKind::ResourceConflict,
            format!(
                "the finalizer of {key} could not be changed: {}",
                last_conflict.unwrap_or_default()
            ),
        ))
    }
}
