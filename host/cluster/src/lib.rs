//! The client for a real Kubernetes cluster.
//!
//! The client uses HTTP/2 if the server supports it, and pings a connection whose open streams receive no data. It detects a stopped server
//! or a network that drops packets within seconds, even on an idle watch. The server's stream limit per connection (100 by default) does
//! not limit the host, because the client spreads watches over as many connections as they need.
//!
//! The client logs in and selects a proxy as kubectl does, and renews its credentials in the background. After a 401, it repeats the request
//! once with new credentials, and it repeats a refusal that came just before a starting server was ready. It repeats nothing else,
//! since only the caller knows which requests are safe to repeat.

pub mod faults;
pub mod identification;
pub mod impersonation;
pub mod mended_apply;
pub mod objects;
pub mod race;
pub mod reserved_secrets;

mod coalescing;
mod connections;
mod credential;
mod error;
mod executor;
mod headers;
mod login;
mod messages;
mod proxy;
mod renewal;
mod retries;
mod route;
mod secret_errors;
mod source;
mod startup;
mod streamed_lists;
#[cfg(test)]
mod tests;
mod transport;
mod watch_backoff;

use futures::FutureExt as _;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use kube::client::{Body, ConfigExt as _};
use kube::{Client, Config};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio_util::task::AbortOnDropHandle;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceBuilder, ServiceExt as _};
use tracing::Instrument as _;

pub use self::connections::ResponseBody;
pub use self::connections::Unbuffered;
pub use self::error::AccessError;
use self::renewal::Sessions;
pub use self::retries::with_retries;
pub use self::retries::with_seeded_retries;
pub use self::source::ConfigSource;
use self::startup::StartupGuard;
pub use self::streamed_lists::{streaming_watcher, with_consistent_lists};
pub use self::watch_backoff::WatchBackoff;

/// The host's access to a Kubernetes API. Use [`connect`] for a real cluster, or convert the [`Client`] of any other API.
#[derive(Clone)]
pub struct Cluster {
    /// The client for watches and for typed access to objects of a kind.
    pub client: Client,
    /// The sender for the requests of handlers. It does not decode the responses.
    pub requests: RequestSender,
}

/// Sends requests and returns the raw responses. Where possible, it bypasses the queue that each [`Client`] has.
#[derive(Clone)]
pub struct RequestSender(BoxCloneSyncService<Request<Body>, Response<ResponseBody>, BoxError>);

/// Creates a cluster client as described in the [crate documentation](crate). `config` holds the address and credentials, as kube reads
/// them from a kubeconfig or a Pod's service account. The client ignores `config.default_retry`.
///
/// The client follows changes of the files that `config` names. To follow the kubeconfig itself, use [`connect_to`].
///
/// # Errors
/// Fails if a certificate, a key, a token or the proxy's URL is unusable. If a credential plugin fails, the requests return its error.
pub fn connect(config: &Config) -> Result<Cluster, kube::Error> {
    connect_to(config.clone().into()).map_err(|error| kube::Error::Service(error.into()))
}

/// Creates a cluster client like [`connect`], which renews its credentials from `source`.
///
/// # Errors
/// Fails like [`connect`].
pub fn connect_to(source: ConfigSource) -> Result<Cluster, AccessError> {
    let config = source.config().clone();
    let headers = config
        .extra_headers_layer()
        .map_err(|error| AccessError::caused("cannot impersonate the user in `as`", &error))?;
    let guard = StartupGuard::new(Sessions::start(source)?, &config.cluster_url);
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .layer(headers)
        .service_fn(move |request: Request<Body>| guard.clone().send(request).boxed());
    Ok(Cluster {
        client: Client::new(service.clone(), config.default_namespace),
        requests: RequestSender(BoxCloneSyncService::new(service)),
    })
}

impl From<Client> for Cluster {
    fn from(client: Client) -> Self {
        let sender = client.clone();
        let send = tower::service_fn(move |request: Request<Body>| {
            let client = sender.clone();
            async move {
                let is_about_secrets = secret_errors::is_about_secrets(request.uri().path());
                let response = async move { client.send(request).await };
                // An embedded API handles the request inside this future. Spawning a task lets the requests of one run use all threads.
                let response = match Handle::current().runtime_flavor() {
                    RuntimeFlavor::CurrentThread => response.await?,
                    _ => AbortOnDropHandle::new(tokio::spawn(response.in_current_span())).await??,
                };
                let response: Response<ResponseBody> = response.map(Body::boxed_unsync);
                secret_errors::clean(response, is_about_secrets).await
            }
        });
        Self {
            client,
            requests: RequestSender(BoxCloneSyncService::new(send)),
        }
    }
}

impl RequestSender {
    /// Sends a request, and returns the raw response.
    ///
    /// # Errors
    /// Fails if no response arrives, with the error that a [`Client`] would return.
    pub async fn send(
        &self,
        request: Request<Body>,
    ) -> Result<Response<ResponseBody>, kube::Error> {
        self.0.clone().oneshot(request).await.map_err(|error| {
            error
                .downcast::<kube::Error>()
                .map(|error| *error)
                .or_else(|error| {
                    let error = error.downcast::<hyper::Error>()?;
                    Ok(kube::Error::HyperError(*error))
                })
                .unwrap_or_else(kube::Error::Service)
        })
    }
}
