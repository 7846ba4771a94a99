//! Code shared by each namespaced kind and its cluster-scoped counterpart: Configurator and ClusterConfigurator, Flow and ClusterFlow.

use configurator_core::field;
use kube::Resource;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::reading::parse_manifest;

/// Parses an object of either kind from a file. As with kubectl, a namespaced object defaults to the namespace `default`, and a
/// cluster-scoped object has no namespace.
///
/// # Errors
/// Fails if the object does not have the structure of its kind.
pub(super) fn read<N, C>(object: Value) -> Result<N, serde_json::Error>
where
    N: Resource<DynamicType = ()> + DeserializeOwned,
    C: Resource<DynamicType = ()> + DeserializeOwned + Into<N>,
{
    if field::text(&object, "/kind") == C::kind(&()) {
        let mut resource: C = parse_manifest(object)?;
        resource.meta_mut().namespace = None;
        return Ok(resource.into());
    }
    let mut resource: N = parse_manifest(object)?;
    let namespace = &mut resource.meta_mut().namespace;
    namespace.get_or_insert_with(|| "default".to_owned());
    Ok(resource)
}
