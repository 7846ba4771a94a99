//! Retries the host's own requests.

use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use configurator_core::backoff::{doubled, spread};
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
    with_seeded_retries(client, RandomState::new().hash_one(()))
}

/// Works like [`with_retries`]. `seed` determines the jitter, which kube's own policy would draw at random.
#[must_use]
pub fn with_seeded_retries(client: &Client, seed: u64) -> Client {
    let (namespace, client) = (client.default_namespace().to_owned(), client.clone());
    let send = tower::service_fn(move |mut request: Request<Body>| {
        request.extensions_mut().insert(OwnRequest);
        let client = client.clone();
        async move { client.send(request).await.map_err(BoxError::from) }
    });
    let service = ServiceBuilder::new()
        .layer(tower::retry::RetryLayer::new(Retries { seed, count: 0 }))
        .service(send);
    Client::new(service, namespace)
}

/// The retries of one request.
#[derive(Clone)]
struct Retries {
    seed: u64,
    count: u32,
}

impl Retries {
    /// Returns the delay before the next attempt, or `None` if the caller receives this response.
    fn next_delay<B>(&mut self, response: &Response<B>) -> Option<Duration> {
        let header = response.headers().get(http::header::RETRY_AFTER);
        let seconds = header.and_then(|value| value.to_str().ok()?.trim().parse().ok());
        let requested = Duration::from_secs(seconds.unwrap_or(0));
        if !matches!(response.status().as_u16(), 429 | 503 | 504)
            || self.count == MAX_RETRIES
            || requested > MAX_BACKOFF
        {
            return None;
        }
        let least = doubled(INITIAL_BACKOFF, self.count, MAX_BACKOFF);
        self.count += 1;
        let backoff = least + spread(2 * least, self.seed ^ u64::from(self.count));
        Some(backoff.min(MAX_BACKOFF).max(requested))
    }
}

impl<B> Policy<Request<Body>, Response<B>, BoxError> for Retries {
    type Future = tokio::time::Sleep;

    fn retry(
        &mut self,
        _: &mut Request<Body>,
        result: &mut Result<Response<B>, BoxError>,
    ) -> Option<Self::Future> {
        self.next_delay(result.as_ref().ok()?)
            .map(tokio::time::sleep)
    }

    fn clone_request(&mut self, request: &Request<Body>) -> Option<Request<Body>> {
        let policy = &mut RetryPolicy::default();
        Policy::<Request<Body>, Response<B>, BoxError>::clone_request(policy, request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delays(seed: u64, status: u16, retry_after: &str) -> Vec<Duration> {
        let response = Response::builder().status(status);
        let response = response.header("retry-after", retry_after).body(());
        let (response, mut retries) = (response.unwrap(), Retries { seed, count: 0 });
        std::iter::from_fn(|| retries.next_delay(&response)).collect()
    }

    #[test]
    fn the_seed_decides_the_delays() {
        let first = delays(1, 504, "");
        assert_eq!(first, delays(1, 503, ""));
        assert_ne!(first, delays(2, 504, ""));
        assert_eq!(first.len(), 5);
        for (delay, least) in first.iter().zip([500, 1000, 2000, 4000, 8000]) {
            assert!((least..=3 * least).contains(&delay.as_millis()));
        }
    }

    #[test]
    fn a_server_can_ask_for_a_longer_delay_up_to_a_limit() {
        assert_eq!(delays(1, 429, "30"), [MAX_BACKOFF; 5]);
        assert!(delays(1, 429, "31").is_empty());
        assert!(delays(1, 500, "1").is_empty());
    }
}
