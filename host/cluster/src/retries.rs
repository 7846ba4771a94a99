//! Retries the host's own requests.

use std::time::Duration;

use http::{Request, Response};
use kube::Client;
use kube::client::Body;
use kube::client::retry::RetryPolicy;
use tower::retry::Policy;
use tower::{BoxError, ServiceBuilder};

use crate::connections::OwnRequest;

/// The initial backoff for the host's own requests, if the server specifies no delay.
const INITIAL_BACKOFF: Duration = Duration::from_millis(500);
/// The maximum backoff for the host's own requests.
const MAX_BACKOFF: Duration = Duration::from_secs(30);
/// The maximum number of retries for the host's own requests.
const MAX_RETRIES: u32 = 5;

/// Wraps the client with retries for the host's own requests: watches, statuses and Events. The returned client honors `Retry-After` on 429
/// and 503 responses. If the server requests a wait of more than 30 s, the caller receives the response instead. On a real cluster,
/// an attempt fails after 90 s without a response.
#[must_use]
pub fn with_retries(client: &Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    match RetryPolicy::new(INITIAL_BACKOFF, MAX_BACKOFF, MAX_RETRIES, true) {
        Ok(policy) => {
            let client = client.clone();
            let send = tower::service_fn(move |mut request: Request<Body>| {
                request.extensions_mut().insert(OwnRequest);
                let client = client.clone();
                async move { client.send(request).await.map_err(BoxError::from) }
            });
            let service = ServiceBuilder::new()
                .layer(tower::retry::RetryLayer::new(RetryAfterPolicy(policy)))
                .service(send);
            Client::new(service, namespace)
        }
        // This cannot happen, because the minimum backoff is below the maximum.
        Err(_) => client.clone(),
    }
}

/// Retries according to the policy, unless the server requests a wait that is too long for a caller.
#[derive(Clone)]
struct RetryAfterPolicy(RetryPolicy);

impl<B> Policy<Request<Body>, Response<B>, BoxError> for RetryAfterPolicy {
    type Future = tokio::time::Sleep;

    fn retry(
        &mut self,
        request: &mut Request<Body>,
        result: &mut Result<Response<B>, BoxError>,
    ) -> Option<Self::Future> {
        let retry_after = result.as_ref().ok().and_then(|response| {
            let seconds = response.headers().get(http::header::RETRY_AFTER)?;
            seconds.to_str().ok()?.trim().parse::<u64>().ok()
        });
        if retry_after.is_some_and(|seconds| seconds > MAX_BACKOFF.as_secs()) {
            return None;
        }
        self.0.retry(request, result)
    }

    fn clone_request(&mut self, request: &Request<Body>) -> Option<Request<Body>> {
        Policy::<Request<Body>, Response<B>, BoxError>::clone_request(&mut self.0, request)
    }
}
