//! The client for a real Kubernetes cluster.
//!
//! The client uses HTTP/2 if the server supports it, and pings a connection whose open streams receive no data. It detects a stopped server
//! or a network that drops packets within seconds, even on an idle watch. The server's stream limit per connection (100 by default) does
//! not limit the host, because the client spreads watches over as many connections as they need. The client never retries on its own, since
//! only the caller knows which requests are safe to repeat.

pub mod faults;
pub mod identification;
pub mod impersonation;
pub mod objects;

mod batching;
mod coalescing;
mod executor;
mod headers;
mod in_flight;
mod socket;
mod streamed_lists;
mod watch_backoff;

use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use configurator_core::desired::marks;
use configurator_core::field_manager;
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt as _;
use http_body_util::combinators::UnsyncBoxBody;
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client as HttpClient;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioTimer;
use kube::client::retry::RetryPolicy;
use kube::client::{Body, ConfigExt as _};
use kube::{Client, Config};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio_util::task::AbortOnDropHandle;
use tower::retry::Policy;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, Service, ServiceBuilder, ServiceExt as _};
use tracing::Instrument as _;

use self::batching::{Connector, ReadMode};
use self::coalescing::CoalescingStream;
use self::executor::SingleTaskExecutor;
use self::in_flight::{InFlight, RequestGuard};
pub use self::streamed_lists::with_consistent_lists;
pub use self::watch_backoff::WatchBackoff;

/// The interval between pings on a connection whose open streams receive no data.
const PING_INTERVAL: Duration = Duration::from_secs(4);
/// The time to wait for a ping response before closing the connection and all its streams.
const PING_TIMEOUT: Duration = Duration::from_secs(4);
/// The maximum number of watches per connection. The remaining streams serve short requests.
const MAX_WATCHES: usize = 60;
/// The initial backoff for the host's own requests, if the server specifies no delay.
const INITIAL_BACKOFF: Duration = Duration::from_millis(500);
/// The maximum backoff for the host's own requests.
const MAX_BACKOFF: Duration = Duration::from_secs(30);
/// The maximum number of retries for the host's own requests.
const MAX_RETRIES: u32 = 5;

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

/// The body of a response.
pub type ResponseBody = UnsyncBoxBody<Bytes, kube::Error>;

/// Creates a cluster client as described in the [crate documentation](crate). `config` holds the address and credentials, as kube reads
/// them from a kubeconfig or a Pod's service account. The client ignores `config.default_retry`.
///
/// # Errors
/// Fails if a certificate or key in the configuration is unusable.
pub fn connect(config: &Config) -> Result<Cluster, kube::Error> {
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(Connections::new(config)?);
    Ok(Cluster {
        client: Client::new(service.clone(), config.default_namespace.clone()),
        requests: RequestSender(BoxCloneSyncService::new(service.map_response(
            |response: Response<CountedBody>| {
                response.map(|body| body.map_err(kube::Error::HyperError).boxed_unsync())
            },
        ))),
    })
}

impl From<Client> for Cluster {
    fn from(client: Client) -> Self {
        let sender = client.clone();
        let send = tower::service_fn(move |request: Request<Body>| {
            let client = sender.clone();
            async move {
                let response = async move { client.send(request).await };
                // An embedded API handles the request inside this future. Spawning a task lets the requests of one run use all threads.
                let response = match Handle::current().runtime_flavor() {
                    RuntimeFlavor::CurrentThread => response.await?,
                    _ => AbortOnDropHandle::new(tokio::spawn(response.in_current_span())).await??,
                };
                Ok::<_, BoxError>(response.map(Body::boxed_unsync))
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

/// Wraps the client with retries for the host's own requests: watches, statuses and Events. The returned client honors `Retry-After` on 429
/// and 503 responses. If the server requests a wait of more than 30 s, the caller receives the response instead.
#[must_use]
pub fn with_retries(client: &Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    match RetryPolicy::new(INITIAL_BACKOFF, MAX_BACKOFF, MAX_RETRIES, true) {
        Ok(policy) => {
            let client = client.clone();
            let send = tower::service_fn(move |request: Request<Body>| {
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

type TlsStream = <HttpsConnector<Connector> as Service<http::Uri>>::Response;
type TlsConnector = BoxCloneSyncService<http::Uri, CoalescingStream<TlsStream>, BoxError>;
type Connection = HttpClient<TlsConnector, Body>;

/// The connections to one server: two for short requests, and more as watches need them.
#[derive(Clone)]
struct Connections {
    short: Connection,
    /// The connection that applies members of [desired sets](configurator_core::desired). The host sends these requests in concurrent
    /// groups, called waves, and waits for all responses, so the connection batches its writes and reads.
    member_applies: CountedConnection,
    watches: Arc<Pool>,
    /// The connections that watch members of desired sets. During a wave, most events only confirm an apply, so these connections read
    /// events in batches.
    member_watches: Arc<Pool>,
}

/// A pool of connections for watches.
struct Pool {
    connector: TlsConnector,
    connections: Mutex<Vec<CountedConnection>>,
}

/// A connection that counts its requests.
#[derive(Clone)]
struct CountedConnection {
    connection: Connection,
    in_flight: Arc<InFlight>,
}

impl CountedConnection {
    fn take(&self) -> (Connection, RequestGuard) {
        (self.connection.clone(), self.in_flight.start())
    }
}

impl Connections {
    fn new(config: &Config) -> Result<Self, kube::Error> {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(config.connect_timeout);
        let tls = config.rustls_client_config()?;
        let connector = |reads, wrap: fn(TlsStream) -> CoalescingStream<TlsStream>| {
            let mut builder = HttpsConnectorBuilder::new()
                .with_tls_config(tls.clone())
                .https_or_http();
            if let Some(name) = &config.tls_server_name {
                let name = name.clone().try_into().map_err(|_| {
                    kube::Error::Service(format!("{name:?} is not a valid server name").into())
                })?;
                builder = builder.with_server_name_resolver(FixedServerNameResolver::new(name));
            }
            let tcp = tcp.clone();
            let builder = builder.enable_http1().enable_http2();
            let connector = builder.wrap_connector(Connector { tcp, reads });
            Ok::<_, kube::Error>(TlsConnector::new(connector.map_response(wrap)))
        };
        let applies = Arc::<InFlight>::default();
        let immediate = connector(ReadMode::Immediate, CoalescingStream::disabled)?;
        let batched = connector(
            ReadMode::Events(applies.clone()),
            CoalescingStream::disabled,
        )?;
        let waves = connector(ReadMode::Responses(applies.clone()), CoalescingStream::new)?;
        Ok(Self {
            short: connection(immediate.clone()),
            member_applies: CountedConnection {
                connection: connection(waves),
                in_flight: applies,
            },
            watches: Pool::new(immediate),
            member_watches: Pool::new(batched),
        })
    }

    /// Returns the connection for a watch or for the apply of a member. Returns `None` for other requests.
    fn take_for(&self, uri: &http::Uri) -> Option<(Connection, RequestGuard)> {
        let query = form_urlencoded::parse(uri.query()?.as_bytes());
        let value = |name: &str| {
            let mut pairs = query;
            pairs.find_map(|(key, value)| (key == name).then_some(value))
        };
        if value("fieldManager").is_some_and(|manager| field_manager::is_set_manager(&manager)) {
            return Some(self.member_applies.take());
        }
        value("watch").filter(|watch| watch == "true" || watch == "1")?;
        Some(match value("labelSelector") {
            Some(selector) if selector.starts_with(marks::CONFIGURATOR) => {
                self.member_watches.take()
            }
            _ => self.watches.take(),
        })
    }
}

impl Pool {
    fn new(connector: TlsConnector) -> Arc<Self> {
        Arc::new(Self {
            connector,
            connections: Mutex::default(),
        })
    }

    /// Returns a connection that has capacity for another watch.
    fn take(&self) -> (Connection, RequestGuard) {
        let mut connections = self
            .connections
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let free = connections
            .iter()
            .find(|connection| connection.in_flight.count() < MAX_WATCHES);
        if let Some(free) = free {
            return free.take();
        }
        let new = CountedConnection {
            connection: connection(self.connector.clone()),
            in_flight: Arc::default(),
        };
        connections.push_mut(new).take()
    }
}

fn connection(connector: TlsConnector) -> Connection {
    HttpClient::builder(SingleTaskExecutor::spawn())
        .timer(TokioTimer::new())
        .pool_timer(TokioTimer::new())
        .http2_keep_alive_interval(PING_INTERVAL)
        .http2_keep_alive_timeout(PING_TIMEOUT)
        .build(connector)
}

impl Service<Request<Body>> for Connections {
    type Response = Response<CountedBody>;
    type Error = hyper_util::client::legacy::Error;
    type Future = BoxFuture<'static, Result<Self::Response, Self::Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let (connection, guard) = self.take_for(request.uri()).unzip();
        let connection = connection.unwrap_or_else(|| self.short.clone());
        Box::pin(async move {
            let response = connection.request(request).await?;
            Ok(response.map(|body| CountedBody {
                body,
                _guard: guard,
            }))
        })
    }
}

/// A response body whose request counts as in flight until the body is dropped.
struct CountedBody {
    body: hyper::body::Incoming,
    _guard: Option<RequestGuard>,
}

impl HttpBody for CountedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
