//! Makes streamed lists consistent.
//!
//! A *streamed list* is a watch that starts with the existing objects. kube requests it with `resourceVersion=0`, which allows data of any
//! age. A lagging API server could then show a deleted object in place of a newer one with the same name. The host would treat the newer
//! object as deleted.

use http::uri::InvalidUri;
use http::{Request, Uri};
use kube::Client;
use kube::client::Body;
use tower::BoxError;

/// Returns a client whose streamed lists are at least as recent as their requests. The client sends other requests unchanged.
///
/// See [Streaming lists](https://kubernetes.io/docs/reference/using-api/api-concepts/#streaming-lists).
#[must_use]
pub fn with_consistent_lists(client: Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let send = tower::service_fn(move |mut request: Request<Body>| {
        let client = client.clone();
        async move {
            require_latest_version(request.uri_mut())?;
            client.send(request).await.map_err(BoxError::from)
        }
    });
    Client::new(send, namespace)
}

/// Removes `resourceVersion=0` from the URI of a streamed list. Without a version, the API server performs a consistent read.
fn require_latest_version(uri: &mut Uri) -> Result<(), InvalidUri> {
    let parameters = uri.query().unwrap_or_default().split('&');
    if parameters
        .clone()
        .any(|parameter| parameter == "sendInitialEvents=true")
    {
        let kept = Vec::from_iter(parameters.filter(|parameter| *parameter != "resourceVersion=0"));
        *uri = format!("{}?{}", uri.path(), kept.join("&")).parse()?;
    }
    Ok(())
}
