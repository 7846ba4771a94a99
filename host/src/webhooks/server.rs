//! Serves reviews over TLS.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use configurator_tasks::clock::SharedClock;
use configurator_tasks::{TaskKind, Tasks};
use http::header::{CONNECTION, CONTENT_TYPE};
use http::{HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::{Body as _, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use super::connections::Connections;
use super::handlers::{Hook, MAX_TIMEOUT, REVIEW_BYTES};
use super::registrar::Registrar;
use super::registry::{Registry, not_running};
use super::reviews::{self, Failure, internal};
use super::route::Route;

const MAX_CONNECTIONS: usize = 4096;
/// The limit on an AdmissionReview, which holds two objects of at most 3 MiB.
const MAX_ADMISSION_BYTES: usize = 7 << 20;
/// The least that a review counts toward [`REVIEW_BYTES`]. A Configurator can therefore occupy at most 512 connections.
const MIN_REVIEW_BYTES: usize = 64 << 10;
/// The limit on the read buffer of a connection, and so on the headers of a request.
const MAX_BUFFER_BYTES: usize = 32 << 10;
/// The time that a replica gets to learn of a Configurator that another replica has registered.
const UNKNOWN_TIMEOUT: Duration = Duration::from_secs(3);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for idle connections. It exceeds the API server's, so that the host does not close a connection that is about to be used.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);
/// The time for which a stopping host keeps its connections. A client cannot notice in time that an idle connection closes, and an API
/// server does not repeat a review. The host therefore first ends each connection that is in use with its next response.
const LINGER: Duration = Duration::from_secs(1);

/// The state that all reviews share.
#[derive(Clone)]
struct Reviewer {
    registry: Registry,
    clock: SharedClock,
    /// The unused part of [`REVIEW_BYTES`] for all removed webhooks together.
    removed_bytes: Arc<Semaphore>,
}

pub(super) async fn run(registrar: Arc<Registrar>, tasks: Tasks) {
    let listener = registrar.options.listener.try_clone().and_then(|listener| {
        listener.set_nonblocking(true)?;
        TcpListener::from_std(listener)
    });
    let listener = match listener {
        Ok(listener) => listener,
        Err(error) => return tracing::error!(%error, "cannot serve webhooks"),
    };
    let mut connections = Connections::new(MAX_CONNECTIONS);
    let reviewer = Reviewer {
        registry: registrar.registry.clone(),
        clock: registrar.clock.clone(),
        removed_bytes: Arc::new(Semaphore::new(REVIEW_BYTES)),
    };
    // A replica without a certificate leaves connections in the backlog.
    registrar.certificate.bundle().await;
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                let closed = connections.add(peer.ip());
                let acceptor = TlsAcceptor::from(registrar.certificate.server_config().await);
                let serving = serve(
                    stream,
                    acceptor,
                    reviewer.clone(),
                    tasks.drain_token().clone(),
                );
                tasks.spawn(TaskKind::Worker, async move {
                    closed.run_until_cancelled(serving).await;
                    closed.cancel();
                });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection for webhooks");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve(
    stream: TcpStream,
    acceptor: TlsAcceptor,
    reviewer: Reviewer,
    drain: CancellationToken,
) {
    let _ = stream.set_nodelay(true);
    let Ok(Ok(stream)) = timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await else {
        return tracing::debug!("a TLS handshake for webhooks failed");
    };
    let service = service_fn(|request| respond(reviewer.clone(), request, drain.clone()));
    let mut builder = http1::Builder::new();
    builder
        .max_buf_size(MAX_BUFFER_BYTES)
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_TIMEOUT);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), service));
    let has_ended = drain
        .run_until_cancelled(connection.as_mut())
        .await
        .is_some()
        || timeout(LINGER, connection.as_mut()).await.is_ok();
    if !has_ended {
        connection.as_mut().graceful_shutdown();
        let _ = connection.await;
    }
}

async fn respond(
    reviewer: Reviewer,
    request: Request<Incoming>,
    drain: CancellationToken,
) -> Result<Response<Full<Bytes>>, Infallible> {
    // An API server with a shorter timeout closes the connection, which cancels the review.
    let (status, media_type, body) = match timeout(MAX_TIMEOUT, review(&reviewer, request)).await {
        Ok(Ok(review)) => (StatusCode::OK, "application/json", review),
        Ok(Err((status, message))) => (status, "text/plain", message),
        Err(_) => (
            StatusCode::GATEWAY_TIMEOUT,
            "text/plain",
            "the review timed out".to_owned(),
        ),
    };
    let mut response = Response::new(Full::from(body));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    if drain.is_cancelled() {
        headers.insert(CONNECTION, HeaderValue::from_static("close"));
    }
    Ok(response)
}

async fn review(reviewer: &Reviewer, request: Request<Incoming>) -> Result<String, Failure> {
    let unknown = || {
        (
            StatusCode::NOT_FOUND,
            "unknown webhook; check that its Configurator exists".to_owned(),
        )
    };
    let route = Route::parse(request.uri().path())
        .filter(|_| request.method() == Method::POST)
        .ok_or_else(unknown)?;
    timeout(UNKNOWN_TIMEOUT, reviewer.registry.known(&route))
        .await
        .map_err(|_| unknown())?;
    let (hook, key) = (route.hook, &route.key);
    let timer = reviewer
        .registry
        .series(&route)
        .start_review(hook.name(), &reviewer.clock);
    let limit = if hook == Hook::Convert {
        REVIEW_BYTES
    } else {
        MAX_ADMISSION_BYTES
    };
    let too_large = || {
        (
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("the review is larger than {limit} bytes"),
        )
    };
    let size = request.body().size_hint().exact().unwrap_or(limit as u64);
    if size > limit as u64 {
        return Err(too_large());
    }
    let handlers = reviewer.registry.find(&route).await.map_err(internal)?;
    let size = u32::try_from(size.max(MIN_REVIEW_BYTES as u64)).map_err(internal)?;
    let unused = handlers
        .as_ref()
        .map_or(&reviewer.removed_bytes, |handlers| &handlers.review_bytes);
    let _reserved = unused.try_acquire_many(size).map_err(|_| {
        internal(format!(
            "the Configurator {key} has too many reviews in progress; try again"
        ))
    })?;
    let body = match Limited::new(request.into_body(), limit).collect().await {
        Ok(body) => body.to_bytes(),
        Err(error) if error.is::<LengthLimitError>() => return Err(too_large()),
        Err(error) => {
            return Err((
                StatusCode::BAD_REQUEST,
                format!("cannot read the review: {error}"),
            ));
        }
    };
    match (hook, handlers.as_deref()) {
        (Hook::Convert, Some(handlers)) => reviews::convert(handlers, &body, timer).await,
        (Hook::Convert, None) => Err(internal(not_running(key))),
        (_, handlers) => reviews::admit(handlers, hook, &body, timer).await,
    }
}
