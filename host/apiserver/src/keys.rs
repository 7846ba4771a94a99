//! The layout of keys in the store.
//!
//! Names and namespaces contain no slash, so keys sort as Kubernetes sorts a list: by namespace, then by name.

/// Returns the key of an object: `o/{group}/{plural}/{namespace}/{name}`. The namespace is empty for cluster-scoped objects.
pub(crate) fn object(storage: &str, namespace: &str, name: &str) -> String {
    format!("o/{storage}/{namespace}/{name}")
}

/// Returns the key prefix of all objects of a resource.
pub(crate) fn resource_prefix(storage: &str) -> String {
    format!("o/{storage}/")
}

/// Returns the key prefix of all objects of a resource in a namespace.
pub(crate) fn namespace_prefix(storage: &str, namespace: &str) -> String {
    format!("o/{storage}/{namespace}/")
}

/// Extracts the namespace and name from an object's key.
pub(crate) fn namespace_and_name(key: &[u8]) -> Option<(&str, &str)> {
    let key = std::str::from_utf8(key).ok()?;
    let (rest, name) = key.rsplit_once('/')?;
    let (_, namespace) = rest.rsplit_once('/')?;
    Some((namespace, name))
}

/// Splits an object's key into storage, namespace and name.
pub(crate) fn parts(key: &str) -> Option<(&str, &str, &str)> {
    let rest = key.strip_prefix("o/")?;
    let (rest, name) = rest.rsplit_once('/')?;
    let (storage, namespace) = rest.rsplit_once('/')?;
    Some((storage, namespace, name))
}

/// Returns a key in the index of dependents: `x/owner/{uid of the owner}/{key of the dependent}`.
pub(crate) fn dependent(owner_uid: &str, key: &str) -> String {
    format!("x/owner/{owner_uid}/{key}")
}

/// Returns the key prefix of all dependents of an owner.
pub(crate) fn dependents_prefix(owner_uid: &str) -> String {
    format!("x/owner/{owner_uid}/")
}

/// Returns the key that reserves a unique value, such as an IP address, for one object.
pub(crate) fn claim(kind: &str, value: &str) -> String {
    format!("x/claim/{kind}/{value}")
}

/// The key prefix of the garbage collector's cleanup tasks, which survive a restart.
pub(crate) const CLEANUP_TASKS: &str = "x/chore/";

/// The key that stores the certificate authority and the bearer token of the served API.
pub(crate) const CERTIFICATES: &str = "x/certificates";
