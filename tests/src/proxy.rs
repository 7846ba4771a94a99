//! A proxy in front of a server. Tests use it to break, block, slow down or refuse traffic.

use std::convert::Infallible;
use std::fmt;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::net::SocketAddr;
use std::path::Path;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use anyhow::{Context as _, Result};
use bytes::{Bytes, BytesMut};
use configurator_core::backoff::mix;
use http::uri::{Authority, Scheme};
use http::{HeaderValue, Method, Request, Response, Uri, Version, header};
use http_body::{Body, Frame};
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::io::{self, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::controlplane::ConnectionInfo;

/// The maximum number of bytes forwarded at once.
const CHUNK: usize = 16 << 10;
/// A grace period for requests that the client sent before it could read a refusal.
const IN_FLIGHT_GRACE: Duration = Duration::from_millis(600);

/// A proxy on loopback, with a certificate from the servers' CA. It stops when its last clone is dropped.
#[derive(Clone)]
pub struct Proxy {
    address: SocketAddr,
    shared: Arc<Shared>,
    _end: Arc<DropGuard>,
}

/// The proxy's treatment of connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConnectionMode {
    /// Connections forward all data.
    Open,
    /// The proxy accepts connections but forwards nothing in either direction. The blocked data is lost when this mode ends.
    Held,
    /// Connections forward data in chunks, with pauses in between.
    Slow {
        /// The chunk size.
        bytes: usize,
        /// The pause.
        pause: Duration,
    },
}

/// The treatment of requests by a proxy that parses HTTP.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rule {
    /// Requests reach the server.
    Forward,
    /// The proxy refuses a percentage of the requests.
    Refuse {
        /// The percentage to refuse.
        percent: u64,
        /// The statuses to choose from.
        statuses: &'static [u16],
        /// The `Retry-After` delay.
        retry_after: Option<Duration>,
    },
    /// The proxy aborts watch responses after a random number of frames.
    BreakWatches {
        /// The exclusive upper bound for the number of frames.
        max_frames: u64,
    },
}

/// A request that the proxy received.
#[derive(Debug, Clone)]
pub struct SeenRequest {
    /// The time of arrival.
    pub at: Instant,
    /// The HTTP method.
    pub method: Method,
    /// The path.
    pub path: String,
    /// The query string.
    pub query: String,
    /// A hash of the body.
    pub body_hash: u64,
    /// The proxy's own response, if it refused the request.
    pub refused: Option<Refused>,
}

/// A response from the proxy itself.
#[derive(Debug, Clone, Copy)]
pub struct Refused {
    /// The time of the response.
    pub at: Instant,
    /// The HTTP status.
    pub status: u16,
    /// The `Retry-After` delay.
    pub retry_after: Option<Duration>,
}

struct Shared {
    mode: watch::Sender<ConnectionMode>,
    rule: Mutex<Rule>,
    /// The token that closes all open connections when it is canceled.
    disconnect: Mutex<CancellationToken>,
    seed: u64,
    draw_count: AtomicU64,
    seen: Mutex<Vec<SeenRequest>>,
    broken: AtomicU64,
}

type Upstream = Client<HttpsConnector<HttpConnector>, Full<Bytes>>;
type ResponseBody = BoxBody<Bytes, BoxError>;
type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// The server behind the proxy.
#[derive(Clone)]
enum Server {
    /// Bytes go to this address.
    Bytes(Authority),
    /// Requests go to this address.
    Http {
        authority: Authority,
        acceptor: TlsAcceptor,
        upstream: Arc<Upstream>,
    },
}

impl Proxy {
    /// Starts a proxy that forwards raw bytes. `server` is a URL.
    ///
    /// # Errors
    /// Fails if `server` is not a URL.
    pub async fn start_tcp(server: &str, seed: u64) -> Result<Self> {
        Self::start(Server::Bytes(authority(server)?), seed).await
    }

    /// Starts a proxy that parses HTTP/1.1 and HTTP/2. `server` is a URL. `seed` determines which requests the proxy refuses or aborts.
    ///
    /// # Errors
    /// Fails if `server` is not a URL, or the certificates cannot be read.
    pub async fn start_http(info: &ConnectionInfo, server: &str, seed: u64) -> Result<Self> {
        configurator_network::ensure_crypto_provider();
        let mut roots = RootCertStore::empty();
        for certificate in certificates(&info.ca)? {
            roots.add(certificate)?;
        }
        let client_tls =
            ClientConfig::builder_with_provider(configurator_network::ring_provider().into())
                .with_safe_default_protocol_versions()?
                .with_root_certificates(roots)
                .with_no_client_auth();
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(client_tls)
            .https_only()
            .enable_http1()
            .enable_http2()
            .build();
        let server_certificates = certificates(&info.dir.join("server.crt"))?;
        let key = PrivateKeyDer::from_pem_file(info.dir.join("server.key"))?;
        let mut tls =
            ServerConfig::builder_with_provider(configurator_network::ring_provider().into())
                .with_safe_default_protocol_versions()?
                .with_no_client_auth()
                .with_single_cert(server_certificates, key)?;
        tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        let server = Server::Http {
            authority: authority(server)?,
            acceptor: TlsAcceptor::from(Arc::new(tls)),
            upstream: Arc::new(Client::builder(TokioExecutor::new()).build(connector)),
        };
        Self::start(server, seed).await
    }

    async fn start(server: Server, seed: u64) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let shared = Arc::new(Shared {
            mode: watch::Sender::new(ConnectionMode::Open),
            rule: Mutex::new(Rule::Forward),
            disconnect: Mutex::default(),
            seed,
            draw_count: AtomicU64::default(),
            seen: Mutex::default(),
            broken: AtomicU64::default(),
        });
        let end = CancellationToken::new();
        let accepting = accept(listener, server, shared.clone());
        tokio::spawn(end.clone().run_until_cancelled_owned(accepting));
        Ok(Self {
            address,
            shared,
            _end: Arc::new(end.drop_guard()),
        })
    }

    /// Returns the proxy's URL, such as `https://127.0.0.1:20001`.
    #[must_use]
    pub fn url(&self) -> String {
        format!("https://{}", self.address)
    }

    /// Sets how the proxy treats connections.
    pub fn set_mode(&self, mode: ConnectionMode) {
        if self.shared.mode.send_replace(mode) == ConnectionMode::Held {
            self.disconnect();
        }
    }

    /// Sets how the proxy treats requests.
    pub fn set_rule(&self, rule: Rule) {
        *locked(&self.shared.rule) = rule;
    }

    /// Closes all open connections.
    pub fn disconnect(&self) {
        std::mem::take(&mut *locked(&self.shared.disconnect)).cancel();
    }

    /// Returns the requests so far, in order of arrival.
    #[must_use]
    pub fn seen(&self) -> Vec<SeenRequest> {
        locked(&self.shared.seen).clone()
    }

    /// Returns the number of requests that the proxy refused.
    #[must_use]
    pub fn refused(&self) -> usize {
        let seen = locked(&self.shared.seen);
        seen.iter().filter(|seen| seen.refused.is_some()).count()
    }

    /// Returns the number of aborted responses.
    #[must_use]
    pub fn broken(&self) -> u64 {
        self.shared.broken.load(Ordering::Relaxed)
    }

    /// Returns a message for each request that arrived during the `Retry-After` delay of a refused request in the same group. `group`
    /// returns the group of a request.
    #[must_use]
    pub fn retry_after_violations<G: PartialEq>(
        &self,
        group: impl Fn(&SeenRequest) -> Option<G>,
    ) -> Vec<String> {
        let seen = self.seen();
        let mut found = Vec::new();
        for earlier in &seen {
            let Some((refused, wait)) = earlier
                .refused
                .and_then(|refused| Some((refused, refused.retry_after?)))
            else {
                continue;
            };
            let Some(earlier_group) = group(earlier) else {
                continue;
            };
            let early = seen.iter().filter(|later| {
                let is_early =
                    later.at > refused.at + IN_FLIGHT_GRACE && later.at < refused.at + wait;
                is_early && group(later).as_ref() == Some(&earlier_group)
            });
            found.extend(early.map(|later| {
                let after = later.at - refused.at;
                format!("{later} came {after:?} after {earlier} was told to wait {wait:?}")
            }));
        }
        found
    }
}

impl SeenRequest {
    /// Returns whether the request is a watch.
    #[must_use]
    pub fn is_watch(&self) -> bool {
        let is_watch_parameter = |pair: &str| pair == "watch=true" || pair == "watch=1";
        self.query.split('&').any(is_watch_parameter)
    }
}

impl fmt::Display for SeenRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.path)
    }
}

impl Shared {
    /// Returns a number below `limit`, derived from the seed and the number of earlier draws.
    fn draw(&self, limit: u64) -> u64 {
        let number = self.draw_count.fetch_add(1, Ordering::Relaxed);
        mix(self.seed ^ mix(number)) % limit.max(1)
    }
}

async fn accept(listener: TcpListener, server: Server, shared: Arc<Shared>) {
    loop {
        // If accepting fails, the client must retry.
        let Ok((client, _)) = listener.accept().await else {
            continue;
        };
        let disconnect = locked(&shared.disconnect).clone();
        let connection = serve(client, server.clone(), shared.clone());
        tokio::spawn(disconnect.run_until_cancelled_owned(connection));
    }
}

/// Serves one connection until it closes. Ignores errors, because both peers see them.
async fn serve(client: TcpStream, server: Server, shared: Arc<Shared>) {
    let mode = shared.mode.subscribe();
    // Send small responses immediately.
    let _ = client.set_nodelay(true);
    match server {
        Server::Bytes(authority) => {
            let Ok(backend) = TcpStream::connect(authority.as_str()).await else {
                return;
            };
            let _ = backend.set_nodelay(true);
            let _ = join(client, backend, mode).await;
        }
        Server::Http {
            authority,
            acceptor,
            upstream,
        } => {
            let (backend, inner) = io::duplex(CHUNK);
            let requests = async {
                let Ok(stream) = acceptor.accept(inner).await else {
                    return;
                };
                let service = service_fn(|request| {
                    handle_request(request, shared.clone(), authority.clone(), upstream.clone())
                });
                let builder = auto::Builder::new(TokioExecutor::new());
                let _ = builder
                    .serve_connection(TokioIo::new(stream), service)
                    .await;
            };
            tokio::select! {
                _ = join(client, backend, mode) => {}
                () = requests => {}
            }
        }
    }
}

async fn join(
    client: TcpStream,
    server: impl AsyncRead + AsyncWrite,
    mode: watch::Receiver<ConnectionMode>,
) -> io::Result<()> {
    let (from_client, to_client) = client.into_split();
    let (from_server, to_server) = io::split(server);
    tokio::try_join!(
        forward_bytes(from_client, to_server, mode.clone()),
        forward_bytes(from_server, to_client, mode),
    )?;
    Ok(())
}

async fn forward_bytes(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mut mode: watch::Receiver<ConnectionMode>,
) -> io::Result<()> {
    let mut buffer = BytesMut::with_capacity(CHUNK);
    loop {
        let limit = match *mode.borrow() {
            ConnectionMode::Slow { bytes, .. } => bytes,
            ConnectionMode::Open | ConnectionMode::Held => CHUNK,
        };
        let limit = u64::try_from(limit).unwrap_or(u64::MAX);
        let count = (&mut from).take(limit).read_buf(&mut buffer).await?;
        let current = match mode.wait_for(|mode| *mode != ConnectionMode::Held).await {
            Ok(current) => *current,
            Err(_) => return Ok(()),
        };
        if count == 0 {
            return to.shutdown().await;
        }
        to.write_all_buf(&mut buffer).await?;
        if let ConnectionMode::Slow { pause, .. } = current {
            tokio::time::sleep(pause).await;
        }
    }
}

async fn handle_request(
    request: Request<Incoming>,
    shared: Arc<Shared>,
    authority: Authority,
    upstream: Arc<Upstream>,
) -> Result<Response<ResponseBody>, BoxError> {
    let at = Instant::now();
    let (mut head, body) = request.into_parts();
    let body = body.collect().await?.to_bytes();
    let mut seen = SeenRequest {
        at,
        method: head.method.clone(),
        path: head.uri.path().to_owned(),
        query: head.uri.query().unwrap_or_default().to_owned(),
        body_hash: BuildHasherDefault::<DefaultHasher>::new().hash_one(&body),
        refused: None,
    };
    let rule = locked(&shared.rule).clone();
    let is_watch = seen.is_watch();
    let mut frames_left = None;
    match rule {
        Rule::Forward => {}
        Rule::Refuse {
            percent,
            statuses,
            retry_after,
        } => {
            if shared.draw(100) < percent {
                let count = u64::try_from(statuses.len()).unwrap_or_default();
                let chosen = usize::try_from(shared.draw(count)).unwrap_or_default();
                let status = statuses.get(chosen).copied().unwrap_or(503);
                seen.refused = Some(Refused {
                    at: Instant::now(),
                    status,
                    retry_after,
                });
                locked(&shared.seen).push(seen);
                return refusal(status, retry_after);
            }
        }
        Rule::BreakWatches { max_frames } => {
            frames_left = is_watch.then(|| shared.draw(max_frames));
        }
    }
    locked(&shared.seen).push(seen);
    let mut uri = head.uri.into_parts();
    uri.scheme = Some(Scheme::HTTPS);
    uri.authority = Some(authority);
    head.uri = Uri::from_parts(uri)?;
    head.version = Version::HTTP_11;
    let response = upstream
        .request(Request::from_parts(head, Full::new(body)))
        .await?;
    Ok(response.map(|body| {
        let body = ForwardedBody {
            body,
            frames_left,
            shared,
        };
        body.boxed()
    }))
}

fn refusal(status: u16, retry_after: Option<Duration>) -> Result<Response<ResponseBody>, BoxError> {
    // The body matches the error formats of both the Kubernetes API and Vault.
    let status_body = serde_json::json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure",
        "message": "refused by the proxy", "code": status, "errors": ["refused by the proxy"],
    });
    let body = Full::new(Bytes::from(status_body.to_string()));
    let mut response = Response::builder()
        .status(status)
        .header(header::CONTENT_TYPE, "application/json")
        .body(body.map_err(|never: Infallible| match never {}).boxed())?;
    if let Some(wait) = retry_after {
        let seconds = HeaderValue::from(wait.as_secs());
        response.headers_mut().insert(header::RETRY_AFTER, seconds);
    }
    Ok(response)
}

/// The body of a forwarded response.
struct ForwardedBody {
    body: Incoming,
    /// The number of frames left before the proxy aborts the response.
    frames_left: Option<u64>,
    shared: Arc<Shared>,
}

impl Body for ForwardedBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let polled = Pin::new(&mut self.body).poll_frame(context);
        let Poll::Ready(Some(frame)) = polled else {
            return polled.map_err(Into::into);
        };
        match &mut self.frames_left {
            Some(0) => {
                self.shared.broken.fetch_add(1, Ordering::Relaxed);
                return Poll::Ready(Some(Err("broken by the proxy".into())));
            }
            Some(remaining) => *remaining -= 1,
            None => {}
        }
        Poll::Ready(Some(frame.map_err(Into::into)))
    }
}

fn authority(url: &str) -> Result<Authority> {
    let uri: Uri = url.parse()?;
    let authority = uri.authority().cloned();
    authority.with_context(|| format!("{url} names no server"))
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>> {
    let read = CertificateDer::pem_file_iter(path)?;
    read.collect::<Result<_, _>>()
        .with_context(|| format!("cannot read {}", path.display()))
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
