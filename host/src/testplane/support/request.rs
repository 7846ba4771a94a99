//! Describes requests by the properties that tests use to count and match them.

use configurator_apiserver::ResourcePath;
use configurator_cluster::identification;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::layers::key_of;
use configurator_core::request::{ExtensionRequest, ObjectRef, Operation, SinkName};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, misrouted};
use http::{Method, Request, header};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::refusal;

/// The resource of commands. The host counts and disturbs them at their sink, because the API's response only opens a stream.
pub(super) const EXEC: &str = "pods/exec";

/// A request of a Configurator.
#[derive(Debug, Clone)]
pub(super) struct RequestInfo {
    pub(super) configurator: String,
    pub(super) target: SinkName,
    pub(super) verb: String,
    /// The resource plural with its subresource. Empty for targets other than Kubernetes.
    pub(super) resource: String,
    pub(super) namespace: String,
    /// The name of an object or a secret, a key, or a URL.
    pub(super) name: String,
}

impl RequestInfo {
    /// Describes a request to Kubernetes. Returns `None` for discovery, for commands, and for the host's own requests.
    pub(super) fn of_http<B>(request: &Request<B>) -> Option<Self> {
        let configurator = request
            .headers()
            .get(identification::HEADER)?
            .to_str()
            .ok()?;
        let path =
            ResourcePath::parse(request.uri().path()).filter(|path| !path.resource.is_empty())?;
        if path.resource == "pods" && path.subresource.as_deref() == Some("exec") {
            return None;
        }
        let mut query = request.uri().query().unwrap_or_default().split('&');
        let media_type = request.headers().get(header::CONTENT_TYPE);
        let verb = match *request.method() {
            Method::GET if query.any(|pair| pair == "watch=true") => "watch",
            Method::GET if path.name.is_none() => "list",
            Method::GET => "get",
            Method::POST => "create",
            Method::PUT => "replace",
            Method::PATCH
                if media_type.is_some_and(|t| t.as_bytes().starts_with(b"application/apply")) =>
            {
                "apply"
            }
            Method::PATCH => "patch",
            _ => "delete",
        };
        Some(Self {
            configurator: configurator.to_owned(),
            target: SinkName::Kubernetes,
            verb: verb.to_owned(),
            resource: match path.subresource {
                Some(subresource) => format!("{}/{subresource}", path.resource),
                None => path.resource,
            },
            namespace: path.namespace.unwrap_or_default(),
            name: path.name.unwrap_or_default(),
        })
    }

    /// Describes a command, or a request to a store or an HTTP endpoint. A transaction counts as its first operation.
    pub(super) fn of_operation(operation: &AuthorizedOperation, scope: &Scope) -> Option<Self> {
        let (mut resource, mut namespace) = ("", operation.namespace());
        let (verb, name) = match operation.operation() {
            Operation::Config(request) => {
                let first = request.operations.first()?;
                (first.verb().name(), key_of(first, namespace).ok()?)
            }
            Operation::Secret(request) => (request.verb.name(), request.name.clone()),
            Operation::Http(request) => (&*request.method, request.url.clone()),
            Operation::Exec(request) => {
                (resource, namespace) = (EXEC, &request.pod.namespace);
                ("create", request.pod.name.clone())
            }
            Operation::Kubernetes(_) | Operation::Extension(_) => return None,
        };
        Some(Self {
            configurator: scope.configurator.to_string(),
            target: operation.sink(),
            verb: verb.to_owned(),
            resource: resource.to_owned(),
            namespace: namespace.to_owned(),
            name,
        })
    }
}

/// Returns the request of an operation for an extension.
pub(super) fn extension_request(
    operation: &AuthorizedOperation,
) -> Result<&ExtensionRequest, Fault> {
    match operation.operation() {
        Operation::Extension(request) => Ok(request),
        _ => Err(misrouted(operation, SinkName::Extension)),
    }
}

/// Reads the target of a request as a Configurator.
pub(super) fn configurator_of(request: &ExtensionRequest) -> ObjectRef {
    let (namespace, name) = request
        .target
        .split_once('/')
        .unwrap_or(("", &request.target));
    ObjectRef {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    }
}

pub(super) fn body_of<T: DeserializeOwned>(request: &ExtensionRequest) -> Result<T, Fault> {
    let body = request.body.clone().unwrap_or_else(Document::null);
    body.read()
        .map_err(|error| refusal(format!("invalid body: {error}")))
}

pub(super) fn to_response(document: &impl Serialize) -> Result<SinkResponse, Fault> {
    Ok(SinkResponse {
        query_objects: vec![Document::of(document).map_err(refusal)?],
        ..SinkResponse::default()
    })
}
