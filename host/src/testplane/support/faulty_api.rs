//! A layer in front of a Kubernetes API that injects faults into the requests of Configurators.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use configurator_cluster::objects::text;
use futures::{FutureExt as _, StreamExt as _, stream};
use http::{HeaderMap, Request, Response, StatusCode, header};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, BodyStream, Full, StreamBody};
use kube::Client;
use kube::client::Body;
use parking_lot::Mutex;
use serde_json::json;
use tower::BoxError;

use super::fault_table::{Effect, FaultTable, RETRY_AFTER, TIMEOUT};
use super::request::RequestInfo;

/// The path for requests that control faults. Handler requests cannot use this path.
pub(super) const CONTROL_PATH: &str = "/faults";
/// The maximum total size of cached responses, in bytes. At this limit, the layer clears the cache.
const MAX_CACHED_BYTES: usize = 16 << 20;
/// The number of bytes that each cached response counts toward the limit, in addition to its URL and body.
const OVERHEAD: usize = 1 << 10;

type BoxedResponse = Response<UnsyncBoxBody<Bytes, BoxError>>;

struct FaultyApi {
    api: Client,
    table: FaultTable,
    cached: Mutex<ResponseCache>,
}

/// The last response to each read, by Configurator and URL. `stale-read` replays it.
#[derive(Default)]
struct ResponseCache {
    responses: HashMap<(String, String), (StatusCode, HeaderMap, Bytes)>,
    size: usize,
}

/// Returns a client that passes each request through the layer.
pub(super) fn wrap(api: Client, table: FaultTable) -> Client {
    let namespace = api.default_namespace().to_owned();
    let layer = Arc::new(FaultyApi {
        api,
        table,
        cached: Mutex::default(),
    });
    Client::new(
        tower::service_fn(move |request| layer.clone().send(request).boxed()),
        namespace,
    )
}

impl FaultyApi {
    async fn send(self: Arc<Self>, mut request: Request<Body>) -> Result<BoxedResponse, BoxError> {
        if request.uri().path() == CONTROL_PATH {
            return self.control(request).await;
        }
        let Some(mut info) = RequestInfo::of_http(&request) else {
            return self.forward(request).await;
        };
        if info.verb == "create" && info.name.is_empty() {
            let body = std::mem::replace(request.body_mut(), Body::empty());
            let body = body.collect_bytes().await?;
            let object = serde_json::from_slice(&body).unwrap_or_default();
            info.name = text(&object, "/metadata/name").to_owned();
            *request.body_mut() = body.into();
        }
        let is_read = matches!(&*info.verb, "get" | "list");
        let key = (info.configurator.clone(), request.uri().to_string());
        let cached = is_read
            .then(|| self.cached.lock().responses.get(&key).cloned())
            .flatten();
        let effect = self.table.hit(&info, |effect| match effect {
            Effect::WatchCut => false,
            Effect::StaleRead => cached.is_some(),
            _ => true,
        });
        let injected = "a test has injected this fault";
        match (effect, cached) {
            (Some(Effect::Conflict), _) => failure(StatusCode::CONFLICT, "Conflict", injected),
            (Some(Effect::Throttle), _) => {
                failure(StatusCode::TOO_MANY_REQUESTS, "TooManyRequests", injected)
            }
            (Some(Effect::Error), _) => {
                failure(StatusCode::INTERNAL_SERVER_ERROR, "InternalError", injected)
            }
            (Some(Effect::Timeout), _) => {
                tokio::time::sleep(TIMEOUT).await;
                failure(StatusCode::GATEWAY_TIMEOUT, "Timeout", injected)
            }
            (Some(Effect::LostAnswer), _) => {
                self.forward(request).await?;
                Err("a test has dropped the response".into())
            }
            (Some(Effect::RestartHost), _) => {
                self.forward(request).await?;
                self.table.restart_host();
                std::future::pending().await
            }
            (Some(Effect::StaleRead), Some((status, headers, body))) => {
                Ok(full_response(status, headers, body))
            }
            _ if is_read => self.read(request, key).await,
            _ if info.verb == "watch" => self.watch(request, info).await,
            _ => self.forward(request).await,
        }
    }

    async fn control(&self, request: Request<Body>) -> Result<BoxedResponse, BoxError> {
        let fault_request = serde_json::from_slice(&request.into_body().collect_bytes().await?);
        let fault_request = fault_request.map_err(|error| error.to_string());
        match fault_request.and_then(|fault_request| self.table.execute(fault_request)) {
            Ok(hits) => Ok(full_response(
                StatusCode::OK,
                HeaderMap::new(),
                hits.to_string().into(),
            )),
            Err(message) => failure(StatusCode::UNPROCESSABLE_ENTITY, "Invalid", &message),
        }
    }

    async fn forward(&self, request: Request<Body>) -> Result<BoxedResponse, BoxError> {
        let response = self.api.send(request).await?;
        Ok(response.map(|body| body.map_err(BoxError::from).boxed_unsync()))
    }

    /// Forwards a read and caches its response.
    async fn read(
        &self,
        request: Request<Body>,
        key: (String, String),
    ) -> Result<BoxedResponse, BoxError> {
        let (head, body) = self.api.send(request).await?.into_parts();
        let body = body.collect_bytes().await?;
        let size = key.1.len() + body.len() + OVERHEAD;
        if size <= MAX_CACHED_BYTES
            && (head.status.is_success() || head.status == StatusCode::NOT_FOUND)
        {
            let mut cached = self.cached.lock();
            if cached.size + size > MAX_CACHED_BYTES {
                *cached = ResponseCache::default();
            }
            let url = key.1.len();
            let replaced = cached
                .responses
                .insert(key, (head.status, head.headers.clone(), body.clone()));
            cached.size =
                cached.size + size - replaced.map_or(0, |(_, _, old)| url + old.len() + OVERHEAD);
        }
        Ok(full_response(head.status, head.headers, body))
    }

    /// Forwards a watch, and breaks it when a `watch-cut` hits it.
    async fn watch(
        &self,
        request: Request<Body>,
        info: RequestInfo,
    ) -> Result<BoxedResponse, BoxError> {
        let (table, mut cuts) = (self.table.clone(), self.table.watch_cuts.subscribe());
        let cut = async move {
            while table
                .hit(&info, |effect| effect == Effect::WatchCut)
                .is_none()
            {
                // The table holds the sender.
                let _ = cuts.changed().await;
            }
        };
        let (head, body) = self.forward(request).await?.into_parts();
        let frames = BodyStream::new(body).take_until(cut.boxed());
        let frames = stream::unfold(frames, async |mut frames| {
            let frame = frames.next().await;
            let cut = || {
                frames
                    .take_result()
                    .map(|()| Err("a test has cut the watch".into()))
            };
            Some((frame.or_else(cut)?, frames))
        });
        Ok(Response::from_parts(
            head,
            StreamBody::new(frames).boxed_unsync(),
        ))
    }
}

fn full_response(status: StatusCode, headers: HeaderMap, body: Bytes) -> BoxedResponse {
    let mut response = Response::new(Full::new(body).map_err(BoxError::from).boxed_unsync());
    (*response.status_mut(), *response.headers_mut()) = (status, headers);
    response
}

fn failure(code: StatusCode, reason: &str, message: &str) -> Result<BoxedResponse, BoxError> {
    let status = json!({
        "apiVersion": "v1", "kind": "Status", "status": "Failure", "code": code.as_u16(), "reason": reason, "message": message,
    });
    let mut headers = HeaderMap::from_iter([(header::CONTENT_TYPE, "application/json".parse()?)]);
    if code == StatusCode::TOO_MANY_REQUESTS {
        headers.insert(header::RETRY_AFTER, RETRY_AFTER.as_secs().into());
    }
    Ok(full_response(code, headers, status.to_string().into()))
}
