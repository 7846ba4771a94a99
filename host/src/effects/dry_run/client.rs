//! A Kubernetes client that cannot change anything.

use http::{Method, Request};
use kube::Client;
use kube::client::Body;
use serde_json::{Map, json};
use tower::BoxError;

/// Returns a client that sends every write as a server-side dry run.
pub(crate) fn dry_run_client(client: &Client) -> Client {
    let (namespace, client) = (client.default_namespace().to_owned(), client.clone());
    let send = tower::service_fn(move |request| {
        let client = client.clone();
        async move {
            let request = as_dry_run(request).await?;
            client.send(request).await.map_err(BoxError::from)
        }
    });
    Client::new(send, namespace)
}

async fn as_dry_run(request: Request<Body>) -> Result<Request<Body>, BoxError> {
    if request.method() == Method::GET {
        return Ok(request);
    }
    let (mut parts, mut body) = request.into_parts();
    parts.uri = format!(
        "{}?dryRun=All&{}",
        parts.uri.path(),
        parts.uri.query().unwrap_or_default()
    )
    .parse()?;
    if parts.method == Method::DELETE {
        // The server ignores the query of a deletion that has a body.
        let mut options: Map<_, _> = serde_json::from_slice(&body.collect_bytes().await?)?;
        options.insert("dryRun".to_owned(), json!(["All"]));
        body = serde_json::to_vec(&options)?.into();
    }
    Ok(Request::from_parts(parts, body))
}
