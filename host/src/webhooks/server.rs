//! Serves reviews over TLS.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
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

use super::configuration::parse_path;
use super::handlers::{Hook, MAX_TIMEOUT, REVIEW_BYTES};
use super::registrar::Registrar;
use super::registry::{Registry, not_running};
use super::reviews::{self, Failure, internal};
use crate::tasks::{TaskKind, Tasks};

const MAX_CONNECTIONS: usize = 4096;
/// The limit on an AdmissionReview, which holds two objects of at most 3 MiB.
const MAX_ADMISSION_BYTES: usize = 7 << 20;
/// The least that a review counts toward [`REVIEW_BYTES`]. A Configurator can therefore occupy at most 512 connections.
const MIN_REVIEW_BYTES: usize = 64 << 10;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for idle connections. It exceeds the API server's, so that the host does not close a connection that is about to be used.
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);

pub(super) async fn run(registrar: Arc<Registrar>, tasks: Tasks) {
    let listener = registrar.options.listener.try_clone().and_then(|listener| {
        listener.set_nonblocking(true)?;
        TcpListener::from_std(listener)
    });
    let listener = match listener {
        Ok(listener) => listener,
        Err(error) => return tracing::error!(%error, "cannot serve webhooks"),
    };
    let connections = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    // A replica without a certificate leaves connections in the backlog.
    registrar.certificate.bundle().await;
    while let Ok(permit) = connections.clone().acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                let acceptor = TlsAcceptor::from(registrar.certificate.server_config().await);
                let serving = serve(
                    stream,
                    acceptor,
                    registrar.registry.clone(),
                    tasks.drain_token().clone(),
                );
                tasks.spawn(TaskKind::Worker, async move {
                    serving.await;
                    drop(permit);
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
    registry: Registry,
    drain: CancellationToken,
) {
    let _ = stream.set_nodelay(true);
    let Ok(Ok(stream)) = timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await else {
        return tracing::debug!("a TLS handshake for webhooks failed");
    };
    let service = service_fn(move |request| respond(registry.clone(), request));
    let mut builder = http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_TIMEOUT);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), service));
    if drain
        .run_until_cancelled(connection.as_mut())
        .await
        .is_none()
    {
        connection.as_mut().graceful_shutdown();
        let _ = connection.await;
    }
}

async fn respond(
    registry: Registry,
    request: Request<Incoming>,
) -> Result<Response<Full<Bytes>>, Infallible> {
    // An API server with a shorter timeout closes the connection, which cancels the review.
    let (status, media_type, body) = match timeout(MAX_TIMEOUT, review(&registry, request)).await {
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
    response
        .headers_mut()
        .insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    Ok(response)
}

async fn review(registry: &Registry, request: Request<Incoming>) -> Result<String, Failure> {
    let route = parse_path(request.uri().path()).filter(|_| request.method() == Method::POST);
    let (hook, key) = route.ok_or_else(|| (StatusCode::NOT_FOUND, "unknown webhook".to_owned()))?;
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
    let handlers = registry.find(&key, hook).await.map_err(internal)?;
    let size = u32::try_from(size.max(MIN_REVIEW_BYTES as u64)).map_err(internal)?;
    let reserved = handlers
        .as_ref()
        .map(|handlers| handlers.review_bytes.clone().try_acquire_many_owned(size));
    let _reserved = reserved.transpose().map_err(|_| {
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
        (Hook::Convert, Some(handlers)) => reviews::convert(handlers, &body).await,
        (Hook::Convert, None) => Err(internal(not_running(&key))),
        (_, handlers) => reviews::admit(handlers, hook, &body).await,
    }
}
