//! The API over TLS on a loopback address, for kubectl and other processes.

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::future::{self, BoxFuture};
use futures::{FutureExt as _, TryFutureExt as _};
use http::header::AUTHORIZATION;
use http::{Request, Response, StatusCode};
use http_body_util::BodyExt as _;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use hyper_util::server::graceful::GracefulShutdown;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio_rustls::TlsAcceptor;
use tower::{BoxError, Service};

use crate::call::refuse;
use crate::certificate::Identity;
use crate::error::ServeError;
use crate::options::ApiServerOptions;
use crate::server::ApiServer;
use crate::status::Status;

/// The paths that the embedded API serves without a token.
const HEALTH_PATHS: [&str; 3] = ["/healthz", "/livez", "/readyz"];
/// The maximum number of open connections. Further connections wait.
const MAX_CONNECTIONS: usize = 512;
/// The timeout for the TLS handshake, and for reading the headers of a request.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The grace period for in-flight requests when the server stops.
const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// The listen address and bearer token for serving the API.
#[derive(Debug, Clone)]
pub struct ServeOptions {
    /// A loopback address. Port 0 selects a free port.
    pub addr: SocketAddr,
    /// The bearer token that clients must present. If `None`, the server generates a token once and keeps it in the store.
    pub token: Option<String>,
}

/// The address and credentials of a served API.
#[derive(Debug, Clone)]
pub struct Endpoint {
    /// The URL, such as `https://127.0.0.1:6443`.
    pub url: String,
    /// The address, with the bound port.
    pub addr: SocketAddr,
    /// The CA certificate, which stays the same for the lifetime of the store.
    pub ca_pem: String,
    /// The bearer token that clients must present.
    pub token: String,
}

impl Endpoint {
    /// Returns a kubeconfig file with which kubectl and other clients connect to the API.
    pub fn kubeconfig(&self) -> String {
        format!(
            "apiVersion: v1\nkind: Config\nclusters:\n- name: configurator\n  cluster:\n    server: {}\n    certificate-authority-data: {}\n\
             users:\n- name: configurator\n  user:\n    token: {}\ncontexts:\n- name: configurator\n  context:\n    cluster: configurator\n    \
             user: configurator\n    namespace: default\ncurrent-context: configurator\n",
            self.url,
            STANDARD.encode(&self.ca_pem),
            serde_json::Value::from(self.token.as_str())
        )
    }
}

impl ApiServer {
    /// Starts listening. Returns the address and credentials, and a future that serves until `shutdown` completes.
    ///
    /// When `shutdown` completes, the server stops accepting connections, ends watches, and gives in-flight requests a few seconds to
    /// finish. The server responds with 401 to a request that lacks the token, except for health checks.
    ///
    /// # Errors
    /// Fails with a [`ServeError`] whose message explains what to do.
    pub async fn serve<S: Future<Output = ()> + Send + 'static>(
        self,
        options: ServeOptions,
        shutdown: S,
    ) -> Result<(Endpoint, impl Future<Output = ()> + Send + 'static), ServeError> {
        // Bind first, so that the server stores no new identity if the port is in use.
        let bound = bind(options.addr).await?;
        let identity = Identity::load_or_create(&self.inner.store, &self.inner.options).await?;
        let server = self.clone();
        let shutdown = async move {
            shutdown.await;
            server.stop_watches();
        };
        listen(
            self,
            &HEALTH_PATHS,
            identity,
            bound,
            options.token,
            shutdown,
        )
    }
}

/// Serves `api` in the same way as [`ApiServer::serve`], with a new certificate authority. Every request needs the token.
///
/// # Errors
/// Fails with a [`ServeError`] whose message explains what to do.
pub async fn serve_proxy<A: Servable, S: Future<Output = ()> + Send + 'static>(
    api: A,
    options: ServeOptions,
    shutdown: S,
) -> Result<(Endpoint, impl Future<Output = ()> + Send + 'static), ServeError> {
    let identity = Identity::generate(&ApiServerOptions::new(jiff::Timestamp::default))?;
    let bound = bind(options.addr).await?;
    listen(api, &[], identity, bound, options.token, shutdown)
}

/// An HTTP service that the TLS server can expose.
pub trait Servable:
    Service<Request<Incoming>, Response = Response<Self::Body>, Error: Into<BoxError>, Future: Send>
    + Clone
    + Send
    + Sync
    + 'static
{
    /// The body type of its responses.
    type Body: http_body::Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static;
}

impl<S, B> Servable for S
where
    S: Service<Request<Incoming>, Response = Response<B>, Error: Into<BoxError>, Future: Send>,
    S: Clone + Send + Sync + 'static,
    B: http_body::Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static,
{
    type Body = B;
}

/// Returns a listener and its address, including the bound port.
async fn bind(addr: SocketAddr) -> Result<(TcpListener, SocketAddr), ServeError> {
    if !addr.ip().is_loopback() {
        return Err(ServeError::NotLoopback(addr));
    }
    let explain = |source: io::Error| match source.kind() {
        io::ErrorKind::AddrInUse => ServeError::PortInUse(addr),
        _ => ServeError::Listen { addr, source },
    };
    let listener = TcpListener::bind(addr).await.map_err(explain)?;
    let addr = listener.local_addr().map_err(explain)?;
    Ok((listener, addr))
}

fn listen<A: Servable, S: Future<Output = ()> + Send + 'static>(
    api: A,
    open_paths: &'static [&'static str],
    identity: Identity,
    (listener, addr): (TcpListener, SocketAddr),
    token: Option<String>,
    shutdown: S,
) -> Result<(Endpoint, impl Future<Output = ()> + Send + 'static), ServeError> {
    let token = token.unwrap_or_else(|| identity.token.clone());
    let server = TlsServer {
        api,
        open_paths,
        acceptor: TlsAcceptor::from(Arc::new(identity.server_config()?)),
        expected_authorization: Arc::from(format!("Bearer {token}")),
        graceful: GracefulShutdown::new(),
    };
    let served = Endpoint {
        url: format!("https://{addr}"),
        addr,
        ca_pem: identity.ca_pem,
        token,
    };
    Ok((served, server.run(listener, shutdown)))
}

/// The acceptor of TLS connections.
struct TlsServer<A> {
    api: A,
    /// The paths that need no token.
    open_paths: &'static [&'static str],
    acceptor: TlsAcceptor,
    expected_authorization: Arc<str>,
    graceful: GracefulShutdown,
}

impl<A: Servable> TlsServer<A> {
    async fn run(self, listener: TcpListener, shutdown: impl Future<Output = ()> + Send) {
        let permits = Arc::new(Semaphore::new(MAX_CONNECTIONS));
        let mut shutdown = std::pin::pin!(shutdown);
        loop {
            let accept = async {
                let permit = Arc::clone(&permits).acquire_owned().await;
                (listener.accept().await, permit)
            };
            let (accepted, permit) = tokio::select! {
                biased;
                () = &mut shutdown => break,
                accepted = accept => accepted,
            };
            match accepted {
                Ok((stream, _)) => {
                    let connection = self.connection(stream);
                    tokio::spawn(async move {
                        connection.await;
                        drop(permit);
                    });
                }
                // The process has most likely run out of file descriptors. Wait for other connections to close.
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
        drop(listener);
        if tokio::time::timeout(GRACE_PERIOD, self.graceful.shutdown())
            .await
            .is_err()
        {
            tracing::warn!("some clients were still busy when the API stopped");
        }
    }

    fn connection(&self, stream: TcpStream) -> impl Future<Output = ()> + Send + 'static {
        let open_paths = self.open_paths;
        let (api, acceptor, expected_authorization) = (
            self.api.clone(),
            self.acceptor.clone(),
            Arc::clone(&self.expected_authorization),
        );
        let watcher = self.graceful.watcher();
        async move {
            // Watch events are small, and Nagle's algorithm would delay them.
            let _ = stream.set_nodelay(true);
            let stream =
                match tokio::time::timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await {
                    Ok(Ok(stream)) => stream,
                    Ok(Err(error)) => return tracing::debug!("a TLS handshake failed: {error}"),
                    Err(_) => return tracing::debug!("a TLS handshake took too long"),
                };
            let service = service_fn(move |request: Request<Incoming>| {
                let is_allowed = open_paths.contains(&request.uri().path())
                    || has_token(&request, &expected_authorization);
                handle(is_allowed.then(|| api.clone()), request)
            });
            let mut builder = auto::Builder::new(TokioExecutor::new());
            builder
                .http1()
                .timer(TokioTimer::new())
                .header_read_timeout(HANDSHAKE_TIMEOUT);
            builder
                .http2()
                .timer(TokioTimer::new())
                .max_concurrent_streams(1_000)
                .keep_alive_interval(Some(Duration::from_secs(30)));
            let connection = builder
                .serve_connection_with_upgrades(TokioIo::new(stream), service)
                .into_owned();
            if let Err(error) = watcher.watch(connection).await {
                tracing::debug!("a connection ended: {error}");
            }
        }
    }
}

/// Passes a request to the API. Responds with 401 if `api` is `None`.
fn handle<A: Servable>(
    api: Option<A>,
    request: Request<Incoming>,
) -> BoxFuture<'static, io::Result<Response<UnsyncBoxBody<Bytes, io::Error>>>> {
    let Some(mut api) = api else {
        let refusal = refuse(&Status::new(
            StatusCode::UNAUTHORIZED,
            "Unauthorized",
            "Unauthorized",
        ));
        return future::ok(refusal.map(|body| body.map_err(io::Error::other).boxed_unsync()))
            .boxed();
    };
    let response = api.call(request).map_err(io::Error::other);
    response
        .map_ok(|response| response.map(|body| body.map_err(io::Error::other).boxed_unsync()))
        .boxed()
}

/// Returns whether a request has the expected token. The comparison takes the same time wherever the first difference is.
fn has_token(request: &Request<Incoming>, expected_authorization: &str) -> bool {
    let given = request
        .headers()
        .get(AUTHORIZATION)
        .map_or(&b""[..], |value| value.as_bytes());
    given.len() == expected_authorization.len()
        && given
            .iter()
            .zip(expected_authorization.as_bytes())
            .fold(0, |difference, (a, b)| difference | (a ^ b))
            == 0
}
