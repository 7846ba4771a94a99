//! The location of companions: the objects that belong to a watched object, such as its Commands, Events and inventory.

/// The namespace that holds the companions of cluster-scoped objects.
pub const CLUSTER_NAMESPACE: &str = "default";

/// Returns the namespace that holds the companions of an object. `namespace` is empty for a cluster-scoped object.
#[must_use]
pub fn companion_namespace(namespace: &str) -> &str {
    match namespace {
        "" => CLUSTER_NAMESPACE,
        namespace => namespace,
    }
}
