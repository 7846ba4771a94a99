//! Objects of kinds that are known only at run time.

use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::time::Duration;

use configurator_core::document::yaml_safe::YamlSafe;
pub use configurator_core::field::text;
pub use configurator_core::kubernetes_call::path_segment;
use http::header::{ACCEPT, CONTENT_TYPE, HeaderValue};
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SelfSubjectAccessReview};
use kube::Client;
use kube::api::{
    Api, ApiResource, DynamicObject, GetParams, ListMeta, ListParams, Patch, PatchParams,
    PostParams,
};
use kube::core::{GroupVersionKind, Request, Status};
use kube::discovery::{self, ApiCapabilities, Scope};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use crate::messages::describe_error;
use crate::messages::status_message;

/// The maximum time to wait until the API serves a new kind.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(60);
/// The interval for polling whether the API serves a new kind.
const DISCOVERY_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The reason why a read or a write of an object failed.
#[derive(Debug, thiserror::Error)]
pub enum ObjectError {
    /// The API refused the request. The message is the server's own, which names the object and the field.
    #[error("{}", status_message(.0))]
    Refused(Box<Status>),
    /// The API has no such kind.
    #[error("the API has no kind {kind} in {api_version}")]
    NoKind {
        /// The API version, such as `apps/v1`.
        api_version: String,
        /// The kind.
        kind: String,
    },
    /// The API was unreachable, or its response was unreadable.
    #[error(transparent)]
    Client(kube::Error),
}

impl From<kube::Error> for ObjectError {
    fn from(error: kube::Error) -> Self {
        match error {
            kube::Error::Api(status) => Self::Refused(status),
            error => Self::Client(error),
        }
    }
}

/// Returns the API for a kind in `namespace`, or in the client's default namespace if `namespace` is empty. A cluster-scoped kind ignores
/// the namespace.
///
/// # Errors
/// Fails if the API has no such kind, or is unreachable.
pub async fn api(
    client: &Client,
    api_version: &str,
    kind: &str,
    namespace: &str,
) -> Result<Api<DynamicObject>, ObjectError> {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let kind = GroupVersionKind::gvk(group, version, kind);
    let (resource, capabilities) = match discovery::pinned_kind(client, &kind).await {
        Ok(found) => found,
        Err(error) if is_missing(&error) => {
            return Err(ObjectError::NoKind {
                api_version: api_version.to_owned(),
                kind: kind.kind,
            });
        }
        Err(error) => return Err(error.into()),
    };
    Ok(match (capabilities.scope, namespace) {
        (Scope::Cluster, _) => Api::all_with(client.clone(), &resource),
        (Scope::Namespaced, "") => Api::default_namespaced_with(client.clone(), &resource),
        (Scope::Namespaced, namespace) => {
            Api::namespaced_with(client.clone(), namespace, &resource)
        }
    })
}

/// Finds a kind in the preferred version of its group, or else in the most stable version that has it. Returns `None` if no version has it.
///
/// # Errors
/// Fails if the API has no such group, or is unreachable.
pub async fn preferred_kind(
    client: &Client,
    group: &str,
    kind: &str,
) -> Result<Option<(ApiResource, ApiCapabilities)>, kube::Error> {
    let group = discovery::group(client, group).await?;
    Ok(group.recommended_kind(kind).or_else(|| {
        let mut all = group.resources_by_stability().into_iter();
        all.find(|(resource, _)| resource.kind == kind)
    }))
}

/// Returns whether the error means that the API has no such group, version or kind.
#[must_use]
pub fn is_missing(error: &kube::Error) -> bool {
    match error {
        kube::Error::Api(status) => status.code == 404,
        kube::Error::Discovery(_) => true,
        _ => false,
    }
}

/// Returns the parameters for the next page of a list, or `None` after the last page.
pub fn next_page(params: ListParams, page: &ListMeta) -> Option<ListParams> {
    let token = page.continue_.as_deref()?;
    (!token.is_empty()).then(|| params.continue_token(token))
}

/// Returns the API for a resource in `namespace`. Pass an empty namespace for a cluster-scoped resource or for all namespaces.
#[must_use]
pub fn api_for(client: Client, resource: &ApiResource, namespace: &str) -> Api<DynamicObject> {
    if namespace.is_empty() {
        Api::all_with(client, resource)
    } else {
        Api::namespaced_with(client, namespace, resource)
    }
}

/// Returns `None` for a response which proves that an object does not exist.
///
/// # Errors
/// Passes on all other errors, including the 404 for a version that the server does not serve.
pub fn if_exists<T>(response: Result<T, kube::Error>) -> Result<Option<T>, kube::Error> {
    match response {
        Err(kube::Error::Api(status))
            if status.code == 404 && crate::faults::StatusBody::of(&status).names_object() =>
        {
            Ok(None)
        }
        response => response.map(Some),
    }
}

/// Returns the field selector for the object with this name.
#[must_use]
pub fn name_selector(name: &str) -> String {
    let name = name
        .replace('\\', "\\\\")
        .replace(',', "\\,")
        .replace('=', "\\=");
    format!("metadata.name={name}")
}

/// Reads the metadata of an object. Returns `None` if it does not exist.
pub async fn get_metadata(
    api: &Api<DynamicObject>,
    name: &str,
) -> Result<Option<kube::core::ObjectMeta>, kube::Error> {
    Ok(if_exists(api.get_metadata(name).await)?.map(|object| object.metadata))
}

/// Reads an object and deserializes it into `T`. Returns `None` if it does not exist.
pub async fn get_json<T: DeserializeOwned>(
    api: &Api<DynamicObject>,
    name: &str,
) -> Result<Option<T>, kube::Error> {
    let request = Request::new(api.resource_url()).get(name, &GetParams::default());
    if_exists(send_json(api, request).await)
}

/// Applies `body`, and returns the object as JSON.
pub async fn apply_json(
    api: &Api<DynamicObject>,
    name: &str,
    params: &PatchParams,
    body: &Value,
) -> Result<Value, kube::Error> {
    let request = Request::new(api.resource_url()).patch(name, params, &apply_patch(body));
    send_json(api, request).await
}

/// Sends a JSON Patch (RFC 6902), and returns the object as JSON.
pub async fn json_patch(
    api: &Api<DynamicObject>,
    name: &str,
    operations: &Value,
) -> Result<Value, kube::Error> {
    // kube sends a merge patch as plain JSON, so only the media type has to change.
    let (params, patch) = (PatchParams::default(), Patch::Merge(operations));
    let mut request = Request::new(api.resource_url()).patch(name, &params, &patch);
    if let Ok(request) = &mut request {
        let media_type = HeaderValue::from_static("application/json-patch+json");
        request.headers_mut().insert(CONTENT_TYPE, media_type);
    }
    send_json(api, request).await
}

/// Applies `body` to the status of an object, and returns the object as JSON.
pub async fn apply_status(
    api: &Api<DynamicObject>,
    name: &str,
    params: &PatchParams,
    body: &Value,
) -> Result<Value, kube::Error> {
    let requests = Request::new(api.resource_url());
    let send = |body: &Value| {
        let request = requests.patch_subresource("status", name, params, &apply_patch(body));
        send_json::<Value>(api, request)
    };
    let refused_nulls = |error: &kube::Error| match error {
        kube::Error::Api(status) => crate::faults::StatusBody::of(status).refused_nulls(),
        _ => Vec::new(),
    };
    match send(body).await {
        Err(refusal) if !refused_nulls(&refusal).is_empty() => {
            let version_of = |object: &Value| object.pointer("/metadata/resourceVersion").cloned();
            let mending = crate::mended_apply::mend(
                (body.clone(), refusal),
                |body| send(&body),
                refused_nulls,
                version_of,
            );
            Box::pin(mending).await
        }
        result => result,
    }
}

/// Returns the patch that applies `body`. Use it for every apply, because the server reads that body as YAML.
pub const fn apply_patch<T: Serialize>(body: T) -> Patch<YamlSafe<T>> {
    Patch::Apply(YamlSafe(body))
}

async fn send_json<T: DeserializeOwned>(
    api: &Api<DynamicObject>,
    request: WriteRequest,
) -> Result<T, kube::Error> {
    let client = api.clone().into_client();
    client
        .request(request.map_err(kube::Error::BuildRequest)?)
        .await
}

/// Applies an object of any kind with server-side apply. For a CustomResourceDefinition, waits until the API serves its kind.
///
/// # Errors
/// Fails if the API has no such kind, refuses the object, or does not serve a new kind within 60 s.
pub async fn apply(
    client: &Client,
    object: &Value,
    params: &PatchParams,
) -> Result<(), ObjectError> {
    let namespace = text(object, "/metadata/namespace");
    let api = api(
        client,
        text(object, "/apiVersion"),
        text(object, "/kind"),
        namespace,
    )
    .await?;
    let name = text(object, "/metadata/name");
    let request = Request::new(api.resource_url()).patch(name, params, &apply_patch(object));
    WrittenObject::send(client, request).await?;
    if text(object, "/kind") == "CustomResourceDefinition" {
        wait_until_served(client, object).await?;
    }
    Ok(())
}

/// Waits until the API serves every version that the definition marks as `served`. A new kind appears in discovery shortly after the server
/// accepts it.
async fn wait_until_served(client: &Client, definition: &Value) -> Result<(), ObjectError> {
    let group = text(definition, "/spec/group");
    let kind = text(definition, "/spec/names/kind");
    let versions = definition.pointer("/spec/versions");
    let versions = versions.and_then(Value::as_array).into_iter().flatten();
    for version in versions.filter(|version| version["served"] == true) {
        let kind = GroupVersionKind::gvk(group, text(version, "/name"), kind);
        let polling = async {
            loop {
                match discovery::pinned_kind(client, &kind).await {
                    Ok(_) => return Ok::<(), ObjectError>(()),
                    Err(error) if is_missing(&error) => {
                        tokio::time::sleep(DISCOVERY_POLL_INTERVAL).await
                    }
                    Err(error) => return Err(error.into()),
                }
            }
        };
        match tokio::time::timeout(DISCOVERY_TIMEOUT, polling).await {
            Ok(result) => result?,
            Err(_) => {
                let message = format!(
                    "timed out after {DISCOVERY_TIMEOUT:?} waiting for the API to serve {} in {}; check the conditions of its CustomResourceDefinition",
                    kind.kind,
                    kind.api_version()
                );
                let status = Status::failure(&message, "Timeout").with_code(504);
                return Err(ObjectError::Refused(status.boxed()));
            }
        }
    }
    Ok(())
}

/// Returns the items of the list at a JSON pointer, or an empty slice.
#[must_use]
pub fn items<'v>(object: &'v Value, pointer: &str) -> &'v [Value] {
    let list = object.pointer(pointer).and_then(Value::as_array);
    list.map_or(&[], Vec::as_slice)
}

/// Hashes a value. Do not store the result, because it may change with each release of the standard library.
pub fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The `Accept` header that asks for only the metadata of an object, with the whole object as a fallback.
const PREFER_METADATA: HeaderValue = HeaderValue::from_static(
    "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json",
);

/// The identity and version of an object after a write. This type omits the rest of the response.
#[derive(Debug, Default)]
pub struct WrittenObject {
    /// The UID, or empty if the server sent none.
    pub uid: String,
    /// The `resourceVersion` after the write.
    pub resource_version: Option<String>,
}

impl WrittenObject {
    /// Sends a request that writes one object.
    ///
    /// # Errors
    /// Fails like any other request of this client.
    pub async fn send(client: &Client, request: WriteRequest) -> Result<Self, kube::Error> {
        #[derive(Deserialize)]
        struct Object {
            #[serde(default)]
            metadata: Metadata,
        }
        #[derive(Default, Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        struct Metadata {
            uid: String,
            resource_version: Option<String>,
        }
        let mut request = request.map_err(kube::Error::BuildRequest)?;
        request.headers_mut().insert(ACCEPT, PREFER_METADATA);
        let Object { metadata } = client.request(request).await?;
        Ok(Self {
            uid: metadata.uid,
            resource_version: metadata.resource_version,
        })
    }
}

/// A request that writes an object, as [`kube::core::Request`] builds it.
pub type WriteRequest = Result<http::Request<Vec<u8>>, kube::core::request::Error>;

/// Asks the API server whether the client's user may send a request.
///
/// # Errors
/// Fails if the server or its authorizer gives no answer.
pub async fn is_allowed(client: &Client, request: ResourceAttributes) -> Result<bool, kube::Error> {
    let mut review = SelfSubjectAccessReview::default();
    review.spec.resource_attributes = Some(request);
    let review = Api::<SelfSubjectAccessReview>::all(client.clone())
        .create(&PostParams::default(), &review)
        .await?;
    let status = review.status.unwrap_or_default();
    match status
        .evaluation_error
        .filter(|error| !status.allowed && !error.is_empty())
    {
        // An authorizer that is unavailable has denied nothing.
        Some(error) => Err(kube::Error::Service(error.into())),
        None => Ok(status.allowed),
    }
}
