//! The root phase.

use std::collections::BTreeSet;

use configurator_sdk::kubernetes::NAMESPACE;
use configurator_sdk::{HandlerError, Input, Output, Request};

use crate::deployment::PartialObject;

/// The keys under which results arrive together.
pub mod groups {
    /// The Namespaces, each once.
    pub const NAMESPACES: &str = "namespaces";
    /// The stored entries, one for each Deployment.
    pub const ENTRIES: &str = "entries";
}

/// Returns the name of the request for a Namespace.
pub fn namespace_request(name: &str) -> String {
    ["namespace/", name].concat()
}

/// Requests each Namespace of the batch once, and the entry of each Deployment.
///
/// Failed results arrive in their groups like any other. An absent entry is normal for a new Deployment.
///
/// # Errors
/// Fails fatally if an object in the batch is not a valid Kubernetes object. The host then halves the batch until it has isolated that
/// object.
pub fn root(input: &Input) -> Result<Output, HandlerError> {
    let mut namespaces = BTreeSet::new();
    let mut entries = Vec::with_capacity(input.objects().len());
    for object in input.objects() {
        let PartialObject { metadata } = object.parse()?;
        let name = metadata.request_name("entry");
        let request = Request::new(name, metadata.entry().get())
            .group_by(groups::ENTRIES)
            .of(metadata.object_ref());
        entries.push(request);
        namespaces.insert(metadata.namespace);
    }
    let namespaces = namespaces.iter().map(|name| {
        Request::new(namespace_request(name), NAMESPACE.get(&**name).cached())
            .group_by(groups::NAMESPACES)
    });
    Ok(Output::new()
        .with_requests(namespaces)
        .with_requests(entries))
}
