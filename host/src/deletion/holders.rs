//! Finds the objects that hold the finalizers of a Configurator, and releases them without their cleanup.
//!
//! This is the way out of a deletion that cannot finish. A host takes it in a namespace that is being deleted, and a person takes it with
//! `configurator release`.

use std::collections::{BTreeSet, HashSet};

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::desired::marks::{CONFIGURATOR, NONCE};
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::request::ObjectRef;
use configurator_core::restore;
use configurator_resource::object_set::ObjectSet;
use configurator_resource::{self as resource, Configurator, key_of};
use kube::api::{Api, ApiResource, DeleteParams, ListParams, ObjectMeta};
use kube::discovery::Scope;
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::finalizer::finalizer_name;
use crate::sets::INVENTORY_FINALIZER;

/// The finalizer that delays the deletion of a Configurator until no object has the Configurator's finalizer.
pub(crate) const OWN_FINALIZER: &str = "configurator.dev/release";

/// The annotation of a Configurator that lists the kinds whose objects may have its finalizer, each as `KIND.GROUP`.
pub const KINDS_ANNOTATION: &str = "configurator.dev/finalized-kinds";

/// Returns a kind in the form of [`KINDS_ANNOTATION`].
#[must_use]
pub fn kind_name(api_version: &str, kind: &str) -> String {
    match api_version.split_once('/') {
        Some((group, _)) => format!("{kind}.{group}"),
        None => kind.to_owned(),
    }
}

/// Returns the kinds in the annotation of a Configurator, or `None` if it lacks the annotation.
pub(crate) fn finalized_kinds(configurator: &Configurator) -> Option<BTreeSet<String>> {
    /// Tenants can write the annotation, and each kind costs requests.
    const MAX_KINDS: usize = 16;
    let kinds = configurator.annotations().get(KINDS_ANNOTATION)?;
    Some(
        kinds
            .split_terminator(',')
            .take(MAX_KINDS)
            .map(str::to_owned)
            .collect(),
    )
}

/// Looks up a kind in any served version. Returns `None` if it can have no objects in `namespace`, which is empty for the whole cluster.
pub(crate) async fn find_kind(
    client: &Client,
    name: &str,
    namespace: &str,
) -> Result<Option<ApiResource>, Fault> {
    let (kind, group) = name.split_once('.').unwrap_or((name, ""));
    match objects::preferred_kind(client, group, kind).await {
        Ok(found) => Ok(found.and_then(|(kind, served)| {
            (namespace.is_empty() || served.scope == Scope::Namespaced).then_some(kind)
        })),
        Err(error) if objects::is_missing(&error) => Ok(None),
        Err(error) => Err(fault_of(&format!("the kind {name}"), false, &error)),
    }
}

/// The description of a list of holders in a fault.
pub(crate) const HOLDERS: &str = "listing objects with the finalizer";

/// An object that has the finalizer of a Configurator, or an inventory.
#[derive(Debug)]
pub struct Holder {
    /// The kind, in the form of [`KINDS_ANNOTATION`].
    pub kind: String,
    /// The namespace and name.
    pub key: ObjectRef,
    /// The object, or `None` if only its inventory is left.
    object: Option<(ApiResource, ObjectMeta)>,
    pages: Vec<ObjectSet>,
    /// The finalizers to remove, in the order of the object.
    finalizers: Vec<String>,
}

impl Holder {
    /// Finds the holders in a namespace, or in the whole cluster if `namespace` is empty.
    ///
    /// # Errors
    /// Fails if the API is unreachable or refuses a list.
    pub async fn find(
        client: &Client,
        configurator: &Configurator,
        namespace: &str,
    ) -> Result<Vec<Self>, Fault> {
        Self::search(client, configurator, namespace, false).await
    }

    /// Finds the holders in a namespace that is being deleted.
    pub(crate) async fn find_in_terminating(
        client: &Client,
        configurator: &Configurator,
        namespace: &str,
    ) -> Result<Vec<Self>, Fault> {
        Self::search(client, configurator, namespace, true).await
    }

    /// A restore brings inventories and finalizers of a Configurator with this name and another uid or namespace. They count only if their
    /// deletion is certain, because `configurator restore` may still need them.
    async fn search(
        client: &Client,
        configurator: &Configurator,
        namespace: &str,
        is_terminating: bool,
    ) -> Result<Vec<Self>, Fault> {
        let (key, uid) = (configurator.key(), configurator.uid());
        let is_doomed = |object: &ObjectMeta| is_terminating || object.deletion_timestamp.is_some();
        let finalizer = finalizer_name(&key);
        let finalizers_of = |object: &ObjectMeta| {
            let mut names = object.finalizers.clone().unwrap_or_default();
            names.retain(|name| {
                *name == finalizer || is_doomed(object) && is_of_namesake(name, &key)
            });
            names
        };
        // List the inventories first, so that an owner which the later lists omit is really gone.
        let mut pages = object_sets(client, configurator, namespace, ListParams::default())
            .await
            .map_err(|error| fault_of("the ObjectSets", false, &error))?;
        pages.retain(|page| {
            let named = &page.spec.configurator;
            let is_namesake =
                named.name == key.name && named.namespace.is_empty() == key.namespace.is_empty();
            page.labels().get(CONFIGURATOR) == uid.as_ref()
                || is_namesake && is_doomed(&page.metadata)
        });
        let owners =
            HashSet::<String>::from_iter(pages.iter().map(|page| page.spec.owner.uid.clone()));
        let kind_of =
            |page: &ObjectSet| kind_name(&page.spec.owner.api_version, &page.spec.owner.kind);
        let watch = &configurator.spec.watch;
        let mut kinds = finalized_kinds(configurator)
            .unwrap_or_else(|| [kind_name(&watch.api_version, &watch.kind)].into());
        kinds.extend(pages.iter().map(kind_of));
        let is_holder = |object: &ObjectMeta| {
            !finalizers_of(object).is_empty()
                || object.uid.as_ref().is_some_and(|uid| owners.contains(uid))
        };
        let mut holders = Vec::new();
        for kind in kinds {
            let Some(resource) = find_kind(client, &kind, namespace).await? else {
                continue;
            };
            for object in crate::watching::metadata::list(
                &objects::api_for(client.clone(), &resource, namespace),
                HOLDERS,
                is_holder,
            )
            .await?
            {
                holders.push(Self {
                    kind: kind.clone(),
                    key: key_of(&object),
                    pages: pages
                        .extract_if(.., |page| {
                            object.metadata.uid.as_ref() == Some(&page.spec.owner.uid)
                        })
                        .collect(),
                    finalizers: finalizers_of(&object.metadata),
                    object: Some((resource.clone(), object.metadata)),
                });
            }
        }
        holders.extend(pages.into_iter().map(|page| Self {
            kind: kind_of(&page),
            key: ObjectRef {
                namespace: page.spec.owner.namespace.clone(),
                name: page.spec.owner.name.clone(),
            },
            object: None,
            pages: vec![page],
            finalizers: Vec::new(),
        }));
        Ok(holders)
    }

    /// Returns whether the object is being deleted or is gone.
    #[must_use]
    pub fn is_deleted(&self) -> bool {
        self.object
            .as_ref()
            .is_none_or(|(_, object)| object.deletion_timestamp.is_some())
    }

    /// Returns the uid of the object, or `None` if it is gone.
    pub(crate) fn uid(&self) -> Option<&str> {
        self.object.as_ref()?.1.uid.as_deref()
    }

    /// Returns whether the object's set has requests of `pre-terminate`, and has not begun or finished those that it has sent.
    pub(crate) fn awaits_pre_terminate(&self) -> bool {
        self.object.is_some()
            && self.pages.iter().any(|ObjectSet { spec, .. }| {
                !spec.pre_terminate.is_empty()
                    && (spec.sent.is_empty() || spec.sent.iter().any(|sent| !sent.ready))
            })
    }

    /// Returns whether the object has an inventory.
    #[must_use]
    pub fn has_set(&self) -> bool {
        !self.pages.is_empty()
    }

    /// Returns whether the object is gone, and no host has started to delete its members.
    pub(crate) fn is_forgotten(&self) -> bool {
        self.object.is_none()
            && self
                .pages
                .iter()
                .flat_map(|page| &page.status)
                .all(|status| status.state != "Deleting")
    }

    /// Returns whether the object has only the finalizers of another namespace, for which no cleanup runs.
    pub(crate) fn is_copy(&self, configurator: &ObjectRef) -> bool {
        !self.has_set() && !self.finalizers.contains(&finalizer_name(configurator))
    }

    /// Returns the members of the object's set, except those in the namespace `except`.
    #[must_use]
    pub fn members(&self, except: Option<&str>) -> Vec<String> {
        let members = self.pages.iter().flat_map(|page| &page.spec.members);
        members
            .filter(|member| Some(&*member.namespace) != except)
            .map(|member| member.key().to_string())
            .collect()
    }

    /// Returns whether the object is gone, and a restored object with its name waits for its set.
    ///
    /// # Errors
    /// Fails if the API is unreachable or refuses the read.
    pub async fn awaits_restore(
        &self,
        client: &Client,
        configurator: &ObjectRef,
    ) -> Result<bool, Fault> {
        let (None, Some(page)) = (&self.object, self.pages.first()) else {
            return Ok(false);
        };
        let namesake = metadata_of(client, &self.kind, &self.key).await?;
        let annotations = namesake
            .and_then(|found| found.annotations)
            .unwrap_or_default();
        let mark = annotations.get(&restore::annotation(configurator));
        Ok(mark.is_some_and(|mark| restore::marked_uid(mark) == Some(&page.spec.owner.uid)))
    }

    /// Works like [`members`](Self::members), but omits the objects that are gone or belong to someone else by now. Keeps those that it
    /// cannot read.
    pub async fn remaining_members(&self, client: &Client) -> Vec<String> {
        let mut remaining = Vec::new();
        for member in self.pages.iter().flat_map(|page| &page.spec.members) {
            let key = member.key();
            if let MemberKey::Kubernetes {
                group,
                kind,
                namespace,
                name,
            } = &key
            {
                let object = ObjectRef {
                    namespace: namespace.clone(),
                    name: name.clone(),
                };
                let is_member = |found: &ObjectMeta| {
                    let nonce = found.annotations.as_ref().and_then(|all| all.get(NONCE));
                    nonce.map_or(found.uid == member.uid, |nonce| *nonce == member.nonce)
                };
                let found = metadata_of(client, &format!("{kind}.{group}"), &object).await;
                if found.is_ok_and(|found| !found.as_ref().is_some_and(is_member)) {
                    continue;
                }
            }
            remaining.push(key.to_string());
        }
        remaining
    }

    /// Starts the deletion of the object's inventory.
    ///
    /// # Errors
    /// Fails if the API is unreachable or refuses the request.
    pub async fn delete_inventory(&self, client: &Client) -> Result<(), Fault> {
        for key in self.pages.iter().map(key_of) {
            let deleted = Api::<ObjectSet>::namespaced(client.clone(), &key.namespace)
                .delete(&key.name, &DeleteParams::default())
                .await;
            objects::if_exists(deleted)
                .map_err(|error| fault_of(&format!("the ObjectSet {key}"), true, &error))?;
        }
        Ok(())
    }

    /// Removes the finalizers from the inventory and then from the object.
    ///
    /// # Errors
    /// Fails if the API is unreachable or refuses a patch, or if the finalizers have changed since they were listed.
    pub async fn release(&self, client: &Client) -> Result<(), Fault> {
        for page in &self.pages {
            remove_finalizer(
                client,
                &ApiResource::erase::<ObjectSet>(&()),
                &page.metadata,
                INVENTORY_FINALIZER,
            )
            .await?;
        }
        if let Some((kind, object)) = &self.object {
            // Start with the last, so that the others keep their positions.
            for finalizer in self.finalizers.iter().rev() {
                remove_finalizer(client, kind, object, finalizer).await?;
            }
        }
        Ok(())
    }
}

/// Reads the metadata of an object whose kind has the form of [`KINDS_ANNOTATION`].
async fn metadata_of(
    client: &Client,
    kind: &str,
    key: &ObjectRef,
) -> Result<Option<ObjectMeta>, Fault> {
    let Some(resource) = find_kind(client, kind, "").await? else {
        return Ok(None);
    };
    let api = objects::api_for(client.clone(), &resource, &key.namespace);
    let found = objects::get_metadata(&api, &key.name).await;
    found.map_err(|error| fault_of(&format!("the {} {key}", resource.kind), false, &error))
}

/// Returns whether a tenant's Configurator would have this finalizer in some namespace.
fn is_of_namesake(finalizer: &str, configurator: &ObjectRef) -> bool {
    let namesake = ObjectRef {
        namespace: finalizer.split('.').next().unwrap_or_default().to_owned(),
        name: configurator.name.clone(),
    };
    !configurator.namespace.is_empty() && finalizer == finalizer_name(&namesake)
}

/// Lists the pages of a Configurator's inventories in a namespace, or in the whole cluster if `namespace` is empty.
pub(crate) async fn inventories(
    client: &Client,
    configurator: &Configurator,
    namespace: &str,
    params: ListParams,
) -> kube::Result<Vec<ObjectSet>> {
    let selector = format!("{CONFIGURATOR}={}", configurator.uid().unwrap_or_default());
    object_sets(client, configurator, namespace, params.labels(&selector)).await
}

async fn object_sets(
    client: &Client,
    configurator: &Configurator,
    namespace: &str,
    params: ListParams,
) -> kube::Result<Vec<ObjectSet>> {
    let api: Api<ObjectSet> = match namespace {
        "" => Api::all(client.clone()),
        namespace => Api::namespaced(client.clone(), namespace),
    };
    match api.list(&params).await {
        // A host that is not set up for sets may lack both the kind and the permission to list it.
        Err(kube::Error::Api(status))
            if configurator.spec.sets.is_none() && matches!(status.code, 403 | 404) =>
        {
            Ok(Vec::new())
        }
        found => Ok(found?.items),
    }
}

/// Removes the host's finalizer from a Configurator.
///
/// # Errors
/// Fails like [`Holder::release`].
pub async fn release_configurator(
    client: &Client,
    configurator: &Configurator,
) -> Result<(), Fault> {
    remove_finalizer(
        client,
        &resource::kind_of(&configurator.key()),
        &configurator.metadata,
        OWN_FINALIZER,
    )
    .await
}

/// Removes one finalizer from the object with this uid, and changes nothing else.
async fn remove_finalizer(
    client: &Client,
    kind: &ApiResource,
    object: &ObjectMeta,
    finalizer: &str,
) -> Result<(), Fault> {
    let Some(index) = object
        .finalizers
        .iter()
        .flatten()
        .position(|name| name == finalizer)
    else {
        return Ok(());
    };
    let path = format!("/metadata/finalizers/{index}");
    let operations = json!([
        {"op": "test", "path": "/metadata/uid", "value": object.uid},
        {"op": "test", "path": path, "value": finalizer},
        {"op": "remove", "path": path},
    ]);
    let name = object.name.as_deref().unwrap_or_default();
    let api = objects::api_for(
        client.clone(),
        kind,
        object.namespace.as_deref().unwrap_or_default(),
    );
    let patched = objects::if_exists(objects::json_patch(&api, name, &operations).await);
    patched.map(drop).map_err(|error| {
        fault_of(
            &format!("the finalizer of the {} {name}", kind.kind),
            true,
            &error,
        )
    })
}
