//! The names of a Pod's ConfigMap, secret and index.

use configurator_sdk::HandlerError;

use crate::owner::Workload;
use crate::pod::Metadata;

/// The longest name of an object in Kubernetes, in bytes.
const MAX_NAME: usize = 253;

/// Returns the name of the Pod's ConfigMap in the Pod's namespace: `<pod>-config`.
///
/// # Errors
/// Fails fatally if the name is too long for a Kubernetes object.
pub fn config_map(pod: &Metadata<'_>) -> Result<String, HandlerError> {
    let name = [&pod.name, "-config"].concat();
    if name.len() > MAX_NAME {
        return Err(HandlerError::fatal(format!(
            "the ConfigMap name `{name}` is too long; the limit is {MAX_NAME} characters; give the Pod a shorter name"
        )));
    }
    Ok(name)
}

/// Returns the name of the Pod's secret: `pod-<namespace>.<pod>`. A namespace cannot contain a dot, so the name is unique.
pub fn secret(pod: &Metadata<'_>) -> String {
    ["pod-", &pod.namespace, ".", &pod.name].concat()
}

/// Returns the name of the index that lists the Pods of a workload: `pods.<namespace>.<kind>.<workload>`. A Pod without a controller is its
/// own workload.
pub fn index(pod: &Metadata<'_>, workload: Option<&Workload<'_>>) -> String {
    let (kind, name) = workload.map_or(("Pod", &*pod.name), |workload| {
        (workload.kind, workload.name)
    });
    ["pods.", &pod.namespace, ".", kind, ".", name].concat()
}
