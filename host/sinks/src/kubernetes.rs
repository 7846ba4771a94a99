//! The Kubernetes API as a sink.

mod catalog;
mod chunks;
mod default_container;
mod discovery;
mod exec;
mod list_items;
mod logs;
pub mod metadata;
mod page;
mod small_pages;
mod verbs;
mod versions;

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use async_trait::async_trait;
use configurator_background::owners::Owner;
use configurator_background::work::Background;
use configurator_cluster::faults::{StatusBody, classify, classify_error};
use configurator_cluster::{Cluster, RequestSender};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::backoff::DEFAULT_MAX_RETRY_AFTER;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{KubernetesRequest, Operation, SinkName, api_version};
use configurator_core::result::SinkResponse;
use http::response::Parts;
use http::{Request, header};
use http_body_util::BodyExt;
use http_body_util::combinators::UnsyncBoxBody;
use kube::client::Body;

use self::catalog::Catalog;
use self::chunks::Chunks;
use self::discovery::Subresources;
pub use self::discovery::Unserved;
pub use self::small_pages::with_small_pages;
use self::verbs::Sender;
use self::versions::Versions;
use super::throttle::Throttle;
use super::{Scope, Sink, misrouted};
use crate::response_budget::{MAX_RESPONSE_SIZE, ResponseReservation};

/// The timeout for one attempt, if the request sets none.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// The timeout for a probe.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Executes requests against a Kubernetes API.
pub struct KubernetesSink {
    requests: RequestSender,
    throttle: Throttle,
    versions: Versions,
    subresources: Subresources,
    catalog: Catalog,
    /// Parses large responses.
    background: Background,
    identifies_requests: bool,
    /// The host's user name, which the first command looks up.
    user: OnceLock<String>,
}

impl KubernetesSink {
    /// Creates a sink for this API.
    #[must_use]
    pub fn new(cluster: &Cluster) -> Self {
        Self {
            requests: cluster.requests.clone(),
            throttle: Throttle::new(DEFAULT_MAX_RETRY_AFTER),
            versions: Versions::default(),
            subresources: Subresources::default(),
            catalog: Catalog::default(),
            background: Background::default(),
            identifies_requests: false,
            user: OnceLock::new(),
        }
    }

    /// Sets whether each request names its Configurator in a header. Default: false.
    pub fn identify_requests(mut self, identifies: bool) -> Self {
        self.identifies_requests = identifies;
        self
    }

    /// Sets where the sink parses large responses. Default: [`Background::default`].
    #[must_use]
    pub fn background(mut self, background: Background) -> Self {
        self.background = background;
        self
    }

    /// Sets the longest `Retry-After` that the sink honors. Default: 1 h.
    #[must_use]
    pub fn max_retry_after(mut self, max_retry_after: Duration) -> Self {
        self.throttle = Throttle::new(max_retry_after);
        self
    }

    /// Sends a request, unless the server's `Retry-After` is still in effect. `description` names the request in messages.
    async fn open(
        &self,
        description: &str,
        outgoing: Request<Body>,
    ) -> Result<http::Response<UnsyncBoxBody<bytes::Bytes, kube::Error>>, Fault> {
        self.check_throttle(description)?;
        self.requests
            .send(outgoing)
            .await
            .map_err(|error| classify_error(description, &error))
    }

    /// Sends a request and receives the response. The sink reserves memory for it, in addition to the `already_read` bytes that it read
    /// earlier.
    async fn exchange(
        &self,
        description: &str,
        outgoing: Request<Body>,
        reservation: &ResponseReservation,
        already_read: usize,
    ) -> Result<(Parts, Chunks), Fault> {
        let response = self.open(description, outgoing).await?;
        let (parts, mut body) = response.into_parts();
        let announced = parts.headers.get(header::CONTENT_LENGTH);
        let announced = announced.and_then(|length| length.to_str().ok()?.parse().ok());
        let mut chunks = Chunks::default();
        let mut size = announced.unwrap_or(0);
        loop {
            if size > MAX_RESPONSE_SIZE {
                return Err(generic(format!(
                    "{description}: the response has more than {MAX_RESPONSE_SIZE} bytes"
                )));
            }
            reservation
                .grow_to(already_read.saturating_add(size) as u64)
                .await?;
            let Some(frame) = body.frame().await else {
                break;
            };
            let frame = frame.map_err(|error| {
                Fault::new(
                    FaultKind::ApiServerUnavailable,
                    format!("{description}: the response was interrupted: {error}"),
                )
            })?;
            if let Ok(data) = frame.into_data() {
                chunks.push(data);
                size = size.max(chunks.size());
            }
        }
        Ok((parts, chunks))
    }

    /// Fails while the server's `Retry-After` is in effect.
    fn check_throttle(&self, description: &str) -> Result<(), Fault> {
        if let Some((remaining, reason)) = self.throttle.remaining() {
            let fault = Fault::new(
                FaultKind::ApiServerUnavailable,
                format!(
                    "{description}: not sent, because the server has asked the host to back off: {reason}"
                ),
            );
            return Err(fault.with_retry_after(Some(remaining)));
        }
        Ok(())
    }

    /// Parses a body. Parses a large body in the background, and charges the CPU time to `owner`.
    async fn read<T: Send + 'static>(
        &self,
        description: &(impl fmt::Display + Sync + ?Sized),
        body: Chunks,
        owner: Owner,
        read: impl FnOnce(Chunks) -> Result<T, Fault> + Send + 'static,
    ) -> Result<T, Fault> {
        let read = self
            .background
            .run_for(body.size(), owner, move || read(body));
        let read = read.await;
        read.map_err(|error| generic(format!("{description}: {error}")))?
    }

    /// Parses the error details of an unsuccessful response.
    async fn read_status(&self, body: Chunks, owner: Owner) -> StatusBody {
        let status_body = self.background.run_for(body.size(), owner, move || {
            let text = body.into_text().ok()?;
            serde_json::from_str(&text).ok()
        });
        status_body.await.ok().flatten().unwrap_or_default()
    }

    async fn get_version(&self) -> Result<(), Fault> {
        const DESCRIPTION: &str = "get /version";
        let outgoing = Request::get("/version")
            .body(Body::empty())
            .map_err(|error| generic(format!("{DESCRIPTION}: {error}")))?;
        let reservation = ResponseReservation::default();
        let (parts, body) = self
            .exchange(DESCRIPTION, outgoing, &reservation, 0)
            .await?;
        if parts.status.is_success() {
            return Ok(());
        }
        let status_body = self.read_status(body, Owner::default()).await;
        let fault = classify(
            DESCRIPTION,
            false,
            parts.status,
            &parts.headers,
            &status_body,
        );
        // A `Retry-After` on a normal request applies only to that request. On a probe, it applies to the whole server.
        let status = parts.status;
        self.throttle
            .record(status.as_u16(), fault.retry_after, || {
                status_body.describe(status)
            });
        Err(fault)
    }
}

#[async_trait]
impl Sink for KubernetesSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if let Operation::Exec(request) = operation.operation() {
            return Box::pin(self.exec_in_any(request, scope)).await;
        }
        let Some(call) = operation.kubernetes() else {
            return Err(misrouted(operation, SinkName::Kubernetes));
        };
        exec::refuse_subresource(call.request())?;
        let timeout = scope.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let sender = Sender {
            sink: self,
            call,
            may_read: operation.may_read(),
            is_strict: scope.request_name.starts_with("patch#"),
            reservation: &scope.reservation,
            warnings: &scope.warnings,
            unserved: scope
                .cache
                .as_ref()
                .and_then(|attached| attached.downcast_ref()),
            owner: scope.owner,
            service_account: scope.service_account.as_ref(),
            configurator: self.identifies_requests.then_some(&scope.configurator),
        };
        let sending = async {
            match call.log() {
                Some(options) => Box::pin(sender.log(options, scope)).await,
                None => sender.send_all().await,
            }
        };
        tokio::time::timeout(timeout, sending)
            .await
            .unwrap_or_else(|_| {
                let reason = format!("no response within {timeout:?}");
                Err(match call.log() {
                    Some(_) => logs::unreadable(call, &reason),
                    None => {
                        Fault::new(FaultKind::ApiServerUnavailable, format!("{call}: {reason}"))
                    }
                })
            })
    }

    async fn probe(&self) -> Result<(), Fault> {
        tokio::time::timeout(PROBE_TIMEOUT, self.get_version())
            .await
            .unwrap_or_else(|_| {
                Err(Fault::new(
                    FaultKind::ApiServerUnavailable,
                    "get /version: no response",
                ))
            })
    }
}

fn generic(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

fn text(body: Chunks) -> Result<String, Fault> {
    let text = body.into_text();
    text.map_err(|error| generic(format!("the server's response cannot be read: {error}")))
}

fn document(body: Chunks) -> Result<Document, Fault> {
    parse_document(text(body)?)
}

/// Reduces an object to its metadata, if the request asks for that.
fn requested_part(object: Document, request: &KubernetesRequest) -> Result<Document, Fault> {
    if !request.metadata_only {
        return Ok(object);
    }
    metadata::reduce(
        &object,
        &api_version(&request.group, &request.version),
        &request.kind,
    )
    .ok_or_else(|| generic(format!("{request}: the server's response has no metadata")))
}

fn parse_document(text: impl Into<Arc<str>>) -> Result<Document, Fault> {
    Document::parse(text).map_err(|error| generic(format!("the server's response is {error}")))
}
