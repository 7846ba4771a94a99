//! Tells the refusals of an API server that is still starting from real ones.
//!
//! Until it has loaded its roles and custom kinds, a server answers with 403 and 404, and its access reviews deny. The client passes these
//! on as 503, so that no part of the host takes them for a revocation or for a removed kind. It asks `/readyz` only after an outage.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response, StatusCode, Uri, header};
use http_body_util::BodyExt as _;
use kube::client::Body;
use serde_json::json;
use tokio::time::{Instant, timeout};
use tower::BoxError;

use crate::connections::ResponseBody;
use crate::faults::StatusBody;
use crate::renewal::Sessions;
use crate::transport;

/// How long after an outage the server may be starting. A refusal that lasts this long is real, even if `/readyz` is hidden.
const PATIENCE: Duration = Duration::from_mins(1);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The sender of a client's requests. Clones share what they know about the server.
#[derive(Clone)]
pub(crate) struct StartupGuard {
    sessions: Sessions,
    readyz: Arc<str>,
    doubt: Arc<Mutex<Doubt>>,
}

#[derive(Default)]
struct Doubt {
    /// The last sign of an outage, unless the server has been ready since.
    outage: Option<Instant>,
    /// The first and the last of the refusals that have followed each other while the server was not ready.
    refusals: Option<(Instant, Instant)>,
}

impl Doubt {
    fn exists(&self) -> bool {
        self.outage.is_some_and(|at| at.elapsed() < PATIENCE)
    }

    /// Counts a refusal of a server that is not ready. Returns whether such refusals are still recent enough to be excused.
    fn excuses_refusal(&mut self) -> bool {
        let now = Instant::now();
        let streak = self.refusals.filter(|(_, last)| now - *last < PATIENCE);
        let first = streak.map_or(now, |(first, _)| first);
        self.refusals = Some((first, now));
        now - first < PATIENCE
    }
}

impl StartupGuard {
    pub(crate) fn new(sessions: Sessions, server: &Uri) -> Self {
        let readyz = format!("{}/readyz", server.to_string().trim_end_matches('/'));
        Self {
            sessions,
            readyz: readyz.into(),
            doubt: Arc::default(),
        }
    }

    fn doubt<R>(&self, change: impl FnOnce(&mut Doubt) -> R) -> R {
        change(&mut self.doubt.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) async fn send(
        self,
        request: Request<Body>,
    ) -> Result<Response<ResponseBody>, BoxError> {
        let was_doubted = self.doubt(|doubt| doubt.exists());
        let is_review = request.uri().path().ends_with("accessreviews");
        let (head, body) = request.into_parts();
        let copy = (body.try_clone()).map(|body| Request::from_parts(head.clone(), body));
        let response = self.send_once(Request::from_parts(head, body)).await?;
        let status = response.status();
        let may_refuse = matches!(status.as_u16(), 403 | 404) || is_review && status.is_success();
        if !may_refuse || !was_doubted && !self.doubt(|doubt| doubt.exists()) {
            return Ok(response);
        }
        let (head, body) = response.into_parts();
        let bytes = body.collect().await?.to_bytes();
        let said: StatusBody = serde_json::from_slice(&bytes).unwrap_or_default();
        let response = Response::from_parts(head, Body::from(bytes).boxed_unsync());
        if status == StatusCode::NOT_FOUND && said.names_object() || said.is_from_webhook() {
            return Ok(response);
        }
        match (self.is_ready().await, copy) {
            // The server may have become ready just after its refusal, which has had no effect.
            (true, Some(copy)) => self.send_once(copy).await,
            (false, _) if self.doubt(Doubt::excuses_refusal) => unavailable(&said.message),
            _ => Ok(response),
        }
    }

    async fn send_once(&self, request: Request<Body>) -> Result<Response<ResponseBody>, BoxError> {
        let response = transport::send(self.sessions.clone(), request).await;
        let status = response.as_ref().map(|response| response.status().as_u16());
        if matches!(status, Err(_) | Ok(502..=504)) {
            self.doubt(|doubt| doubt.outage = Some(Instant::now()));
        }
        response
    }

    async fn is_ready(&self) -> bool {
        let asked_at = Instant::now();
        let probing = async {
            let request = Request::get(&*self.readyz).body(Body::empty())?;
            transport::send(self.sessions.clone(), request).await
        };
        let probe = timeout(PROBE_TIMEOUT, probing).await;
        let is_ready =
            matches!(probe, Ok(Ok(it)) if !matches!(it.status().as_u16(), 403 | 429 | 500..));
        if is_ready {
            self.doubt(|doubt| {
                doubt.outage.take_if(|at| *at <= asked_at);
                doubt.refusals = None;
            });
        }
        is_ready
    }
}

fn unavailable(refusal: &str) -> Result<Response<ResponseBody>, BoxError> {
    let message = format!("the API server is not ready after an outage. {refusal}");
    let status = json!({
        "apiVersion": "v1", "kind": "Status", "status": "Failure",
        "code": 503, "reason": "ServiceUnavailable", "message": message.trim_end(),
    });
    let response = Response::builder()
        .status(StatusCode::SERVICE_UNAVAILABLE)
        .header(header::CONTENT_TYPE, "application/json");
    Ok(response.body(Body::from(Bytes::from(status.to_string())).boxed_unsync())?)
}
