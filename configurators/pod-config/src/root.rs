//! The root phase.

use configurator_sdk::configstore::Entry;
use configurator_sdk::kubernetes::{NAMESPACE, NODE};
use configurator_sdk::{HandlerError, Input, Output, Request};

use crate::owner::Workload;
use crate::pod::Pod;

/// The names of the requests. Their results have the same names.
pub mod results {
    /// The Pod's Node. Absent until the Pod is scheduled.
    pub const NODE: &str = "node";
    /// The Pod's Namespace.
    pub const NAMESPACE: &str = "namespace";
    /// The Pod's workload. Absent if the Pod has no workload, or the workload's kind is unknown.
    pub const WORKLOAD: &str = "workload";
    /// The entry under the Pod's name in the config store. It may belong to an older Pod.
    pub const ENTRY: &str = "entry";
}

/// Requests the Pod's Node, Namespace, workload and stored configuration.
///
/// Any of them may be absent. The requests catch their failures, and the next phase distinguishes absence from other failures. The
/// Kubernetes reads allow a cached response. Config store reads always return the stored value.
///
/// # Errors
/// Fails fatally if the object is not a valid Pod.
pub fn root(input: &Input) -> Result<Output, HandlerError> {
    let pod: Pod<'_> = input.object()?;
    let metadata = &pod.metadata;
    let mut output = Output::new();
    if let Some(node) = pod.node_name() {
        output.push(Request::new(results::NODE, NODE.get(node).cached()).catch_error());
    }
    output.push(
        Request::new(
            results::NAMESPACE,
            NAMESPACE.get(&*metadata.namespace).cached(),
        )
        .catch_error(),
    );
    if let Some(Workload {
        name,
        resource: Some(resource),
        ..
    }) = Workload::of(&pod)
    {
        let workload = resource.get((&*metadata.namespace, name)).cached();
        output.push(Request::new(results::WORKLOAD, workload).catch_error());
    }
    let entry = Entry::pod(&*metadata.namespace, &*metadata.name).get();
    output.push(Request::new(results::ENTRY, entry).catch_error());
    Ok(output)
}
