//! Identifies the Configurator in its Kubernetes requests, so that tests can count the requests and inject faults.

use configurator_core::request::ObjectRef;
use http::header::{HeaderMap, HeaderName, HeaderValue};
use kube::Client;

use crate::headers::with_headers;

/// The header that holds `NAMESPACE/NAME`, or the `NAME` of a ClusterConfigurator.
pub const HEADER: HeaderName = HeaderName::from_static("x-configurator");

/// Adds the header. Every name that the API accepts is a valid header value.
pub fn identify(headers: &mut HeaderMap, configurator: &ObjectRef) {
    if let Ok(name) = HeaderValue::from_str(&configurator.to_string()) {
        headers.insert(HEADER, name);
    }
}

/// Returns a client that adds the header to each request.
pub fn identified(client: Client, configurator: ObjectRef) -> Client {
    with_headers(client, move |headers| {
        identify(headers, &configurator);
        Ok(())
    })
}
