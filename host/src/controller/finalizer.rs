//! The finalizer that a Configurator with `deletion.by: Finalizer` places on its objects.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;
use kube::api::{ApiResource, ListParams, ObjectMeta, Patch, PatchParams};
use kube::{Client, ResourceExt};
use serde::Deserialize;
use serde_json::json;

use crate::kubernetes_faults::{fault_of, is_uid_mismatch};
use crate::objects;

/// The maximum number of attempts for a change that conflicts with another writer.
const ATTEMPTS: usize = 10;

/// Places and releases the finalizer of one Configurator.
pub struct Finalizer {
    client: Client,
    resource: ApiResource,
    /// The namespace of the Configurator; empty if it has none.
    namespace: String,
    name: String,
    manager: String,
    known: Mutex<Known>,
}

/// The state of the finalizer on objects, by uid.
#[derive(Default)]
struct Known {
    /// Objects that have the finalizer, or are about to get it.
    placed: HashSet<String>,
    /// Objects whose finalizer is to be released. Watch events of these objects may be stale.
    ended: HashSet<String>,
    /// The highest resource version at which an object was released. A watch event for any object at this version or earlier may be stale.
    released: Option<u64>,
}

/// The outcome of a change.
#[derive(Default)]
struct Changed {
    /// The resource version at which the object has the desired finalizers. `None` if the object does not exist or the server's versions are
    /// not numeric.
    version: Option<u64>,
    /// True if this call changed the object.
    is_changed: bool,
}

/// The last observed metadata of an object.
#[derive(Deserialize)]
struct Seen {
    metadata: ObjectMeta,
}

fn version_of(metadata: &ObjectMeta) -> Option<u64> {
    metadata.resource_version.as_deref()?.parse().ok()
}

/// Returns the finalizer name of this Configurator: `NAMESPACE.configurator.dev/NAME`, or `configurator.dev/NAME` for a ClusterConfigurator.
#[must_use]
pub fn finalizer_name(configurator: &ObjectRef) -> String {
    let ObjectRef { namespace, name } = configurator;
    match namespace.as_str() {
        "" => format!("configurator.dev/{name}"),
        _ => format!("{namespace}.configurator.dev/{name}"),
    }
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
            manager: configurator_core::field_manager::of_requests(configurator),
            known: Mutex::default(),
        }
    }

    /// Records that the object had the finalizer at this version (`None` if the server's versions are not numeric). Ignores observations
    /// that are not newer than the last release. [`place`](Self::place) then queries the API.
    pub fn note_placed(&self, uid: &str, version: Option<u64>) {
        let mut known = self.known();
        let may_be_stale = known
            .released
            .is_some_and(|released| version.is_none_or(|version| version <= released));
        if !may_be_stale && !known.ended.contains(uid) {
            known.placed.insert(uid.to_owned());
        }
    }

    /// Marks the finalizer for [release](Self::release). [`place`](Self::place) cancels this.
    pub fn end(&self, uid: &str) {
        let mut known = self.known();
        known.placed.remove(uid);
        known.ended.insert(uid.to_owned());
    }

    /// Forgets the matching objects, because another host now manages their finalizers.
    pub fn release_objects(&self, is_released: impl Fn(&str) -> bool) {
        let mut known = self.known();
        known.placed.retain(|uid| !is_released(uid));
        known.ended.retain(|uid| !is_released(uid));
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
        // This comes first, so that a release in progress sees it.
        {
            let mut known = self.known();
            known.ended.remove(uid);
            if !known.placed.insert(uid.to_owned()) {
                return Ok(false);
            }
        }
        let added = self.add(key, uid, object.read().ok()).await;
        if added.is_err() {
            self.known().placed.remove(uid);
        }
        added
    }

    /// Adds the finalizer, and returns whether this call changed the object.
    async fn add(&self, key: &ObjectRef, uid: &str, seen: Option<Seen>) -> Result<bool, Fault> {
        let changed = self.change(key, uid, seen, |metadata| {
            let mut finalizers = metadata.finalizers.clone().unwrap_or_default();
            let has = finalizers.contains(&self.name);
            finalizers.push(self.name.clone());
            (!has && metadata.deletion_timestamp.is_none()).then_some(finalizers)
        });
        Ok(changed.await?.is_changed)
    }

    /// Removes the finalizer, so that the object can be deleted. Keeps it if it was placed again after [`end`](Self::end), or during the
    /// release.
    ///
    /// # Errors
    /// Fails if the API is unreachable or rejects the request.
    pub async fn release(&self, key: &ObjectRef, uid: &str) -> Result<(), Fault> {
        if self.known().placed.contains(uid) {
            return Ok(());
        }
        let version = self.remove(key, uid).await?;
        let is_placed = {
            let mut known = self.known();
            known.released = known.released.max(version);
            known.ended.remove(uid);
            known.placed.contains(uid)
        };
        match is_placed {
            // `place` may have read the object before the removal.
            true => self.add(key, uid, None).await.map(drop),
            false => Ok(()),
        }
    }

    /// Removes the finalizer. Returns the resource version from which the object no longer has it.
    async fn remove(&self, key: &ObjectRef, uid: &str) -> Result<Option<u64>, Fault> {
        let changed = self.change(key, uid, None, |metadata| {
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
    pub async fn release_all(&self) -> Result<(), Fault> {
        for (key, uid) in self.held().await? {
            self.end(&uid);
            self.release(&key, &uid).await?;
        }
        Ok(())
    }

    /// Returns every object that has the finalizer, even if the Configurator no longer watches it. A namespaced Configurator has no such
    /// objects outside its namespace.
    ///
    /// # Errors
    /// Fails if the API is unreachable or rejects the request.
    pub async fn held(&self) -> Result<Vec<(ObjectRef, String)>, Fault> {
        let all = objects::of(self.client.clone(), &self.resource, &self.namespace);
        let mut params = ListParams::default().limit(500);
        let mut holders = Vec::new();
        loop {
            let page = all
                .list_metadata(&params)
                .await
                .map_err(|error| fault_of("list for the finalizer", false, &error))?;
            for object in page.items {
                if object.finalizers().contains(&self.name) {
                    let uid = object.uid().unwrap_or_default();
                    holders.push((objects::key_of(&object), uid));
                }
            }
            match objects::next_page(params, &page.metadata) {
                Some(next) => params = next,
                None => return Ok(holders),
            }
        }
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the finalizers with the list that `wanted` returns, or keeps them if it returns `None`. `seen` saves a read if it needs the
    /// change and is still current.
    async fn change(
        &self,
        key: &ObjectRef,
        uid: &str,
        mut seen: Option<Seen>,
        wanted: impl Fn(&ObjectMeta) -> Option<Vec<String>>,
    ) -> Result<Changed, Fault> {
        let api = objects::of(self.client.clone(), &self.resource, &key.namespace);
        let mut last = None;
        for _ in 0..ATTEMPTS {
            let seen = seen.take().map(|seen| seen.metadata);
            let seen =
                seen.filter(|seen| seen.resource_version.is_some() && wanted(seen).is_some());
            let metadata = match seen {
                Some(seen) => Some(seen),
                None => {
                    let found = api.get_metadata_opt(&key.name).await;
                    let found =
                        found.map_err(|error| fault_of("get for the finalizer", false, &error))?;
                    found.map(|object| object.metadata)
                }
            };
            let Some(metadata) = metadata.filter(|found| found.uid.as_deref() == Some(uid)) else {
                return Ok(Changed::default());
            };
            let Some(finalizers) = wanted(&metadata) else {
                return Ok(Changed {
                    version: version_of(&metadata),
                    is_changed: false,
                });
            };
            let patch = json!({"metadata": {
                "uid": uid,
                "resourceVersion": metadata.resource_version,
                "finalizers": finalizers,
            }});
            let params = PatchParams {
                field_manager: Some(self.manager.clone()),
                ..PatchParams::default()
            };
            let patch = Patch::Merge(&patch);
            match api.patch_metadata(&key.name, &params, &patch).await {
                Ok(changed) => {
                    return Ok(Changed {
                        version: version_of(&changed.metadata),
                        is_changed: true,
                    });
                }
                Err(kube::Error::Api(status)) if status.code == 404 => {
                    return Ok(Changed::default());
                }
                Err(kube::Error::Api(status)) if status.code == 409 || is_uid_mismatch(&status) => {
                    last = Some(status.message.clone())
                }
                Err(error) => return Err(fault_of("patch for the finalizer", true, &error)),
            }
        }
        Err(Fault::new(
            FaultKind::ResourceConflict,
            format!(
                "the finalizer of {key} could not be changed: {}",
                last.unwrap_or_default()
            ),
        ))
    }
}
