//! Locates objects and their owners in the store.

use std::sync::Arc;

use crate::keys;
use crate::object::OwnerReference;
use crate::registry::Registry;
use crate::resource::Resource;
use crate::state::Inner;

/// The object that a request refers to.
#[derive(Debug, Clone)]
pub(crate) struct Target {
    pub(crate) resource: Arc<Resource>,
    /// The namespace. Empty if the resource is cluster-scoped.
    pub(crate) namespace: String,
    pub(crate) name: String,
}

impl Target {
    pub(crate) fn key(&self) -> String {
        keys::object(&self.resource.storage, &self.namespace, &self.name)
    }
}

/// Returns the target that a store key refers to.
pub(crate) fn target_at(server: &Inner, key: &str) -> Option<Target> {
    let (storage, namespace, name) = keys::parts(key)?;
    let resource = server.registry().by_storage(storage)?;
    Some(Target {
        resource,
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    })
}

/// Returns the store keys of an object's owners.
pub(crate) fn owner_keys(
    registry: &Registry,
    namespace: &str,
    owners: &[OwnerReference],
) -> Vec<String> {
    owners
        .iter()
        .filter_map(|owner| owner_key(registry, namespace, owner))
        .collect()
}

/// Returns the store key of an owner, or `None` if the API does not serve its kind.
pub(crate) fn owner_key(
    registry: &Registry,
    namespace: &str,
    owner: &OwnerReference,
) -> Option<String> {
    let resource = registry.by_kind(&owner.api_version, &owner.kind)?;
    Some(keys::object(
        &resource.storage,
        if resource.namespaced { namespace } else { "" },
        &owner.name,
    ))
}
