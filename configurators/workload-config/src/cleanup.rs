//! The phase for deleted Deployments. It needs only their names, namespaces and uids.

use configurator_sdk::{HandlerError, Input, Output, Request};

use crate::deployment::PartialObject;

/// Deletes the entry of each Deployment in the batch. The entry of a newer Deployment with the same name has another uid, so it remains.
///
/// # Errors
/// Fails fatally if an object in the batch is not a valid Kubernetes object.
pub fn cleanup(input: &Input) -> Result<Output, HandlerError> {
    let mut output = Output::new();
    for object in input.objects() {
        let PartialObject { metadata } = object.parse()?;
        let name = metadata.request_name("config");
        output.push(Request::new(name, metadata.entry().delete()).of(metadata.object_ref()));
    }
    Ok(output)
}
