//! Adds headers to all requests of a Kubernetes client.

use http::header::{HeaderMap, HeaderValue, InvalidHeaderValue};
use kube::Client;
use kube::client::Body;
use tower::BoxError;

/// The name and version of the client, as audit logs show them.
pub(crate) const USER_AGENT: HeaderValue =
    HeaderValue::from_static(configurator_network::USER_AGENT);

/// Returns a client that calls `add` on the headers of each request. If `add` fails, the client returns an error and does not send the
/// request.
pub(crate) fn with_headers(
    client: Client,
    add: impl Fn(&mut HeaderMap) -> Result<(), InvalidHeaderValue> + Send + 'static,
) -> Client {
    let namespace = client.default_namespace().to_owned();
    let send = tower::service_fn(move |mut request: http::Request<Body>| {
        let added = add(request.headers_mut());
        let client = client.clone();
        async move {
            added?;
            client.send(request).await.map_err(BoxError::from)
        }
    });
    Client::new(send, namespace)
}
