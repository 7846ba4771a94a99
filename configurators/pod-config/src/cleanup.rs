//! The phases for a deleted Pod. They need only its name, namespace and uid.

use configurator_sdk::configstore::{Entry, Transaction, TwoLayers};
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{HandlerError, Input, Output, Request};

use crate::pod::Pod;
use crate::root::results;
use crate::{names, stored};

/// Requests the config store entry under the Pod's name, regardless of which Pod owns it.
///
/// # Errors
/// Fails fatally if the object is not a valid Pod.
pub fn cleanup(input: &Input) -> Result<Output, HandlerError> {
    let pod: Pod<'_> = input.object()?;
    let entry = Entry::pod(&*pod.metadata.namespace, &*pod.metadata.name).get();
    Ok(Output::new().request(Request::new(results::ENTRY, entry).catch_error()))
}

/// Deletes the Pod's entry with its app-conf (one key per setting), the Pod's key in the index, and the Pod's secret. Kubernetes deletes
/// the ConfigMap with the Pod.
///
/// A newer Pod may have the same name, as in a StatefulSet. The stored data then belongs to the newer Pod, so the handler keeps it.
///
/// # Errors
/// Fails if the request for the entry failed. A retry may succeed.
pub fn delete_config(input: &Input) -> Result<Output, HandlerError> {
    let pod: Pod<'_> = input.object()?;
    let metadata = &pod.metadata;
    let entry = stored::Entry::of(input.result(results::ENTRY)?)?;
    if entry
        .as_ref()
        .is_some_and(|entry| !entry.belongs_to(&metadata.uid))
    {
        return Ok(Output::new());
    }
    let mut output = Output::new();
    if let Some(entry) = &entry {
        let mut deletion = Transaction::new().and(
            Entry::pod(&*metadata.namespace, &*metadata.name)
                .uid(&*metadata.uid)
                .delete(),
        );
        let index = entry.previous(&metadata.uid).index;
        if !index.is_empty() {
            deletion.push(TwoLayers::new(&*index, &*metadata.name).delete());
        }
        output.push(Request::new("config", deletion));
    }
    // The host creates the secret in parallel with the entry, so an interrupted run may have left a secret without an entry.
    output.push(Request::new(
        "secret",
        Secret::new(names::secret(metadata)).delete(),
    ));
    Ok(output)
}
