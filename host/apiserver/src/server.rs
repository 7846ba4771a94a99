//! Opens the server, and routes requests to their verbs.

use std::convert::Infallible;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use configurator_background::work::LARGE_DOCUMENT_BYTES;
use configurator_store::Store;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use http::header::USER_AGENT;
use http::{HeaderMap, Method, Request, Response, StatusCode};
use http_body::Body;
use http_body_util::{BodyExt, Limited};

use crate::body::ApiBody;
use crate::call::{Call, Part, VerbResponse, refuse, respond};
use crate::chunks::Chunks;
use crate::error::OpenServerError;
use crate::media::{self, AcceptedFormat, Encoding};
use crate::options::ApiServerOptions;
use crate::output::{Include, Output};
use crate::protobuf::{self, PROTOBUF_WATCH};
use crate::query::Query;
use crate::registry::Registry;
use crate::request::ResourcePath;
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::{
    bootstrap, create, delete, discovery, document, garbage, namespace_defaults, patch, read,
    review, scale, update, watch,
};

/// The embedded API server. Clones share the same server.
///
/// As a [`tower::Service`], it handles requests from the same process with full access. [`ApiServer::serve`] exposes it to other processes.
#[derive(Clone)]
pub struct ApiServer {
    pub(crate) inner: Arc<Inner>,
}

impl ApiServer {
    /// Opens the API on a store, and creates the namespaces that every cluster has.
    ///
    /// Call this inside a Tokio runtime, because it spawns a garbage collection task that runs for the lifetime of the server.
    ///
    /// # Errors
    /// Fails if the server cannot read or write the store, or if the store contains other data.
    pub async fn open(store: Store, options: ApiServerOptions) -> Result<Self, OpenServerError> {
        let registry = Arc::new(bootstrap::registry(&store)?);
        Self::start(store, registry, options).await
    }

    /// Opens an independent copy of an in-memory API. The copy shares the compiled schemas, so forking is much faster than applying the
    /// same objects again.
    ///
    /// No request to this API may be in flight.
    ///
    /// # Errors
    /// Fails if the store is a file.
    pub async fn fork(&self, options: ApiServerOptions) -> Result<Self, OpenServerError> {
        let store = self
            .inner
            .store
            .fork()
            .ok_or(OpenServerError::NotInMemory)?;
        Self::start(store, self.inner.registry(), options).await
    }

    /// Starts the server. The future is boxed, so that the crates that await it do not compile it again.
    fn start(
        store: Store,
        registry: Arc<Registry>,
        options: ApiServerOptions,
    ) -> BoxFuture<'static, Result<Self, OpenServerError>> {
        Box::pin(async move {
            let inner = Arc::new(Inner::new(store, registry, options)?);
            bootstrap::create_namespaces(&inner)
                .await
                .map_err(|status| OpenServerError::Damaged(status.message))?;
            if inner.options.namespace_defaults {
                namespace_defaults::enqueue_all(&inner)
                    .await
                    .map_err(|status| OpenServerError::Damaged(status.message))?;
            }
            // First finish any cleanup that a crash interrupted.
            inner.collector.notify_one();
            tokio::spawn(garbage::run(
                Arc::downgrade(&inner),
                Arc::clone(&inner.collector),
            ));
            Ok(Self { inner })
        })
    }

    /// Replaces the webhooks that the server calls. A [fork](Self::fork) starts without any.
    pub fn set_webhooks(&self, webhooks: Arc<dyn crate::Webhooks>) {
        self.inner.webhooks.set(webhooks);
    }

    /// Ends all current and future watches. The server still handles other requests.
    pub fn stop_watches(&self) {
        self.inner.stopping.send_replace(true);
    }
}

impl std::fmt::Debug for ApiServer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ApiServer({:?})", self.inner.store)
    }
}

impl<B> tower::Service<Request<B>> for ApiServer
where
    B: Body + Send + 'static,
    B::Data: Send,
    B::Error: Into<Box<dyn std::error::Error + Send + Sync>>,
{
    type Response = Response<ApiBody>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response<ApiBody>, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let inner = Arc::clone(&self.inner);
        Box::pin(async move {
            let (parts, body) = request.into_parts();
            let limit = inner.options.body_bytes;
            // Watches and reads normally have no body. If they send one, the limit applies to it too.
            let response = match Limited::new(body, limit).collect().await {
                Ok(collected) => {
                    handle(
                        &inner,
                        &parts.method,
                        parts.uri.path(),
                        parts.uri.query(),
                        &parts.headers,
                        collected.to_bytes(),
                    )
                    .await
                }
                Err(error) if error.is::<http_body_util::LengthLimitError>() => Err(Status::new(
                    StatusCode::PAYLOAD_TOO_LARGE,
                    "RequestEntityTooLarge",
                    format!("Request entity too large: limit is {limit}"),
                )),
                Err(error) => Err(Status::bad_request(format!(
                    "the body of the request could not be read: {error}"
                ))),
            };
            let mut response = response.unwrap_or_else(|status| refuse(&status));
            if media::prefers_protobuf(&parts.headers) {
                let encoded = protobuf::in_protobuf(&inner, response).await;
                response = encoded.unwrap_or_else(|status| refuse(&status));
            }
            Ok(response)
        })
    }
}

async fn handle(
    server: &Arc<Inner>,
    method: &Method,
    path: &str,
    query: Option<&str>,
    headers: &HeaderMap,
    body: Bytes,
) -> Result<Response<ApiBody>> {
    let query = query.unwrap_or_default();
    if path.len() + query.len() > server.options.uri_bytes {
        return Err(Status::new(
            StatusCode::URI_TOO_LONG,
            "RequestURITooLong",
            format!(
                "the path and query are longer than {} bytes",
                server.options.uri_bytes
            ),
        ));
    }
    if let Some(response) = discovery::handle(server, method, path, headers)? {
        return Ok(response);
    }
    let path = ResourcePath::parse(path).ok_or_else(Status::page_not_found)?;
    let registry = server.registry();
    if path.resource.is_empty() {
        return discovery::version(&registry, &path);
    }
    let resource = registry
        .resource(&path.group, &path.version, &path.resource)
        .ok_or_else(|| discovery::not_found_in_group(&registry, &path.group))?;
    if !resource.namespaced && path.namespace.is_some() {
        return Err(Status::no_such_path());
    }
    let query = Query::parse(query, method)?;
    let AcceptedFormat { form, encoding } = media::accepted(headers, resource.custom.is_some())?;
    let output = Output {
        form,
        include: match query.include_object.as_str() {
            "None" => Include::Nothing,
            "Object" => Include::Object,
            _ => Include::Metadata,
        },
        now: server.now(),
        webhooks: server.webhooks.clone(),
    };
    let call = Call {
        webhook_warnings: parking_lot::Mutex::default(),
        manager: manager(&query, headers),
        media_type: document::media_type(headers).to_owned(),
        max_depth: server.options.document_depth,
        is_patch: *method == Method::PATCH,
        resource,
        path,
        query,
        output,
        body,
    };
    if call.resource.review {
        return if *method == Method::POST && call.path.name.is_none() {
            review::create(&call, headers).map(VerbResponse::into_response)
        } else {
            Err(Status::method_not_allowed())
        };
    }
    // The path of a namespaced object must include its namespace. Only lists may omit it.
    if call.resource.namespaced && call.path.namespace.is_none() && call.path.name.is_some() {
        return Err(Status::no_such_path());
    }
    if *method == Method::GET
        && (call.query.watch || call.path.watch)
        && call.path.subresource.is_none()
    {
        let lines = watch::start(
            server,
            &call.resource,
            &call.path,
            &call.query,
            call.output.clone(),
        )?;
        let media = match encoding {
            Encoding::Json => "application/json",
            Encoding::Protobuf => PROTOBUF_WATCH,
        };
        let mut response = respond(StatusCode::OK, media, Bytes::new());
        *response.body_mut() = match encoding {
            Encoding::Json => ApiBody::stream(lines),
            Encoding::Protobuf => {
                ApiBody::stream(lines.filter_map(async |line| protobuf::frame(&line)))
            }
        };
        return Ok(response);
    }
    if let (Some(name), Some("log")) = (&call.path.name, call.path.subresource.as_deref())
        && *method == Method::GET
        && call.resource.is("", "pods")
    {
        return crate::log::get(server, &call, name);
    }
    dispatch(server, method, &call)
        .await
        .map(VerbResponse::into_response)
}

async fn dispatch(server: &Arc<Inner>, method: &Method, call: &Call) -> Result<VerbResponse> {
    let name = call.path.name.as_deref();
    let subresource = call.path.subresource.as_deref();
    let mut response = match (method.as_str(), name, subresource) {
        ("GET", None, None) => list(server, call).await.map(VerbResponse::ok)?,
        ("GET", Some(name), None) => get(server, call, name)?,
        ("GET", Some(name), Some("status")) if call.resource.status => get(server, call, name)?,
        ("POST", None, None) => create::create(server, call).await?,
        ("PUT", Some(name), None) => update::replace(server, call, name, Part::Main).await?,
        ("PUT", Some(name), Some("status")) if call.resource.status => {
            update::replace(server, call, name, Part::Status).await?
        }
        ("PUT", Some(name), Some("finalize")) if call.resource.is("", "namespaces") => {
            update::replace(server, call, name, Part::Finalize).await?
        }
        ("PATCH", Some(name), None) => patch::patch(server, call, name, Part::Main).await?,
        ("PATCH", Some(name), Some("status")) if call.resource.status => {
            patch::patch(server, call, name, Part::Status).await?
        }
        ("DELETE", Some(name), None) => delete::by_name(server, call, name).await?,
        ("DELETE", None, None) => delete::collection(server, call).await?,
        (_, Some(name), Some("scale")) if call.resource.scale.is_some() => {
            scale::handle(server, method, call, name).await?
        }
        ("POST", Some(name), Some("binding")) if call.resource.is("", "pods") => {
            create::bind(server, call, name).await?
        }
        ("POST", Some(name), Some("eviction")) if call.resource.is("", "pods") => {
            crate::eviction::evict(server, call, name).await?
        }
        (_, Some(_), Some("exec")) if call.resource.is("", "pods") => {
            let message = "the embedded API runs no containers; use a cluster, or script the command under `exec` in a scenario";
            return Err(Status::new(
                StatusCode::METHOD_NOT_ALLOWED,
                "MethodNotAllowed",
                message,
            ));
        }
        (_, Some(name), Some("status" | "scale"))
            if call.resource.custom.is_some()
                && !has_subresource(&call.resource, subresource.unwrap_or_default()) =>
        {
            return Err(Status::not_found(&call.resource, name));
        }
        (_, _, Some(subresource)) if !has_subresource(&call.resource, subresource) => {
            return Err(Status::no_such_path());
        }
        _ => return Err(Status::method_not_allowed()),
    };
    response
        .warnings
        .extend(std::mem::take(&mut *call.webhook_warnings.lock()));
    if let Some(deprecation) = call
        .resource
        .custom
        .as_ref()
        .and_then(|custom| custom.deprecation.clone())
    {
        response.warnings.push(deprecation);
    }
    Ok(response)
}

/// Returns a list. Scans and encodes a large list in the background.
async fn list(server: &Arc<Inner>, call: &Call) -> Result<Chunks> {
    let Call {
        resource,
        path,
        query,
        output,
        ..
    } = call;
    if let Some(list) = read::list(server, resource, path, query, output, LARGE_DOCUMENT_BYTES)? {
        return Ok(list);
    }
    let (server, resource) = (Arc::clone(server), Arc::clone(resource));
    let (path, query, output) = (path.clone(), query.clone(), output.clone());
    let background = server.background.clone();
    let list = background.run(0, move || {
        read::list(&server, &resource, &path, &query, &output, usize::MAX)
    });
    let list = list.await.map_err(Status::internal)??;
    list.ok_or_else(|| Status::internal("the list was truncated although it has no size limit"))
}

fn get(server: &Inner, call: &Call, name: &str) -> Result<VerbResponse> {
    read::parse_revision(&call.query.resource_version).map_err(|status| {
        Status::unclassified(
            status
                .message
                .trim_start_matches("invalid resource version: "),
        )
    })?;
    let target = call.target(name);
    let stored = read::get(server, &target.resource, &target.namespace, name)?;
    call.output
        .object(&call.resource, &stored)
        .map(VerbResponse::ok)
}

fn has_subresource(resource: &Resource, name: &str) -> bool {
    match name {
        "status" => resource.status,
        "scale" => resource.scale.is_some(),
        "finalize" => resource.is("", "namespaces"),
        "binding" | "eviction" | "log" => resource.is("", "pods"),
        _ => false,
    }
}

/// Returns the field manager from the query, or else the first part of the `User-Agent` header.
fn manager(query: &Query, headers: &HeaderMap) -> String {
    if let Some(manager) = &query.field_manager {
        return manager.clone();
    }
    let agent = headers
        .get(USER_AGENT)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    let program = agent.split('/').next().unwrap_or_default().trim();
    if program.is_empty() {
        "unknown".to_owned()
    } else {
        program.chars().take(128).collect()
    }
}
