//! The HTTP connections to one server.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use configurator_core::field_manager::is_set_manager;
use configurator_tasks::mutex::lock;
use futures::future::BoxFuture;
use http::{HeaderValue, Request, Response, Uri, header};
use http_body_util::BodyExt as _;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::Incoming;
use hyper_util::client::legacy::{Client as HttpClient, ResponseFuture};
use hyper_util::rt::TokioTimer;
use kube::client::Body;
use tower::BoxError;

use crate::error::AccessError;
use crate::executor::SingleTaskExecutor;
use crate::headers::USER_AGENT;
use crate::route::{Connector, Route, within};

/// The interval between pings on a connection whose open streams receive no data.
const PING_INTERVAL: Duration = Duration::from_secs(4);
/// The time to wait for a ping response before closing the connection and all its streams.
const PING_TIMEOUT: Duration = Duration::from_secs(4);
/// The maximum number of watches per connection.
const MAX_WATCHES: usize = 60;
/// The flow-control window of a connection, in bytes. It exceeds the sum of its streams' windows, so that unread responses block no others.
const CONNECTION_WINDOW: u32 = 1 << 30;
/// The timeout of an [`OwnRequest`]. An API server gives up after 60 s, but a gateway may never respond.
const OWN_TIMEOUT: Duration = Duration::from_secs(90);

/// The body of a response.
pub type ResponseBody = UnsyncBoxBody<Bytes, kube::Error>;

/// The extension that marks the host's own requests. Unlike the requests of handlers, they have no other timeout.
#[derive(Clone)]
pub(crate) struct OwnRequest;

/// The extension that marks a request whose sender reads the response as it arrives, under its own timeout.
#[derive(Clone)]
pub struct Unbuffered;

type Connection = HttpClient<Connector, Body>;

/// Two connections for short requests, and more as watches need them.
#[derive(Clone)]
pub(crate) struct Connections {
    connector: Connector,
    proxy_authorization: Option<HeaderValue>,
    short: Connection,
    /// The connection that applies members of [desired sets](configurator_core::desired), so that they cannot use up the streams that
    /// Leases and statuses need.
    member_applies: Connection,
    /// Opens a connection with HTTP/1.1 for each WebSocket. A reused one may be dead, which would leave the outcome of a command unknown.
    upgrades: Connection,
    /// The connections for watches. Each open watch holds a reference to its connection.
    watches: Arc<Mutex<Vec<Arc<Connection>>>>,
}

impl Connections {
    pub fn new(route: &Route) -> Result<Self, AccessError> {
        let (connector, http1) = route.connectors()?;
        Ok(Self {
            proxy_authorization: route
                .proxy
                .as_ref()
                .and_then(|proxy| proxy.request_authorization()),
            short: connection(&connector),
            member_applies: connection(&connector),
            upgrades: HttpClient::builder(SingleTaskExecutor::spawn())
                .pool_max_idle_per_host(0)
                .build(http1),
            watches: Arc::default(),
            connector,
        })
    }

    /// Sends a request once.
    pub fn send(
        &self,
        mut request: Request<Body>,
    ) -> BoxFuture<'static, Result<Response<ResponseBody>, BoxError>> {
        let headers = request.headers_mut();
        headers.entry(header::USER_AGENT).or_insert(USER_AGENT);
        if let Some(value) = &self.proxy_authorization {
            headers.insert(header::PROXY_AUTHORIZATION, value.clone());
        }
        let is_own = request.extensions().get::<OwnRequest>().is_some();
        let is_watch = has_parameter(request.uri(), "watch", |value| {
            matches!(value, "true" | "1")
        });
        let watch = is_watch.then(|| self.for_watch());
        let connection = match watch.as_deref() {
            Some(connection) => connection,
            None if request.headers().contains_key(header::UPGRADE) => &self.upgrades,
            None if has_parameter(request.uri(), "fieldManager", is_set_manager) => {
                &self.member_applies
            }
            None => &self.short,
        };
        let is_streamed = is_watch || request.extensions().get::<Unbuffered>().is_some();
        let response = connection.request(request);
        match (is_own, is_streamed) {
            (true, false) => within(OWN_TIMEOUT, Box::pin(buffered(response))),
            (true, true) => within(OWN_TIMEOUT, Box::pin(streamed(response, watch))),
            (false, _) => Box::pin(streamed(response, watch)),
        }
    }

    /// Returns a connection that has capacity for another watch.
    fn for_watch(&self) -> Arc<Connection> {
        let mut watches = lock(&self.watches);
        if let Some(free) = watches
            .iter()
            .find(|connection| Arc::strong_count(connection) <= MAX_WATCHES)
        {
            return free.clone();
        }
        watches
            .push_mut(Arc::new(connection(&self.connector)))
            .clone()
    }
}

fn connection(connector: &Connector) -> Connection {
    HttpClient::builder(SingleTaskExecutor::spawn())
        .timer(TokioTimer::new())
        .pool_timer(TokioTimer::new())
        .http2_initial_connection_window_size(CONNECTION_WINDOW)
        .http2_keep_alive_interval(PING_INTERVAL)
        .http2_keep_alive_timeout(PING_TIMEOUT)
        .build(connector.clone())
}

fn has_parameter(uri: &Uri, name: &str, matches: impl Fn(&str) -> bool) -> bool {
    form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
        .any(|(key, value)| key == name && matches(&value))
}

async fn buffered(response: ResponseFuture) -> Result<Response<ResponseBody>, BoxError> {
    let (head, body) = response.await?.into_parts();
    let body = Body::from(body.collect().await?.to_bytes());
    Ok(Response::from_parts(head, body.boxed_unsync()))
}

/// Returns a response whose body holds `watch` until the body is dropped.
async fn streamed(
    response: ResponseFuture,
    watch: Option<Arc<Connection>>,
) -> Result<Response<ResponseBody>, BoxError> {
    let response = response.await?;
    let convert = move |error: hyper::Error| {
        let _held = &watch;
        kube::Error::HyperError(error)
    };
    Ok(response.map(|body: Incoming| body.map_err(convert).boxed_unsync()))
}
