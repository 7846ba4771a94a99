//! Deletes the data that garbage collection does not remove with the object.

use configurator_sdk::secretstore::Secret;
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde::Deserialize;

use crate::cluster::password;

/// Deletes the password. Needs only the object's name and namespace.
///
/// # Errors
/// Fails fatally if the object is not a valid Kubernetes object.
pub fn cleanup(input: &Input) -> Result<Output, HandlerError> {
    #[derive(Deserialize)]
    struct DeletedCluster {
        metadata: Metadata,
    }
    #[derive(Deserialize)]
    struct Metadata {
        namespace: String,
        name: String,
    }
    let DeletedCluster { metadata } = input.object()?;
    let name = password(&metadata.namespace, &metadata.name);
    Ok(Output::new().request(Request::new("password", Secret::new(name).delete())))
}
