//! Reads only the metadata of objects.

use configurator_core::document::Document;
use http::{HeaderValue, Request, header};
use kube::Client;
use kube::client::Body;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::small_pages::is_list;

/// The annotation in which kubectl keeps a copy of the object, including the data of a Secret.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Reduces an object to its type and its metadata, without kubectl's copy of the content. Omits an empty `kind`. Returns `None` if the
/// object has no metadata.
#[must_use]
pub fn reduce(object: &Document, api_version: &str, kind: &str) -> Option<Document> {
    #[derive(Deserialize)]
    struct Object {
        metadata: Map<String, Value>,
    }
    let Object { mut metadata } = object.read().ok()?;
    if let Some(Value::Object(annotations)) = metadata.get_mut("annotations") {
        annotations.remove(LAST_APPLIED);
    }
    let mut reduced = Map::new();
    reduced.insert("apiVersion".to_owned(), api_version.into());
    if !kind.is_empty() {
        reduced.insert("kind".to_owned(), kind.into());
    }
    reduced.insert("metadata".to_owned(), metadata.into());
    Document::of(&reduced).ok()
}

/// Returns a client whose reads and watches ask for metadata. A server may still send whole objects.
#[must_use]
pub fn client(client: Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let send = tower::service_fn(move |mut request: Request<Body>| {
        // The verdict of an access review is in its status.
        if request.method() != http::Method::POST {
            prefer(&mut request);
        }
        let client = client.clone();
        async move { client.send(request).await }
    });
    Client::new(send, namespace)
}

/// Makes a request ask for metadata.
pub(super) fn prefer(request: &mut Request<Body>) {
    let accepted = match is_list(request) {
        true => "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json",
        false => "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json",
    };
    request
        .headers_mut()
        .insert(header::ACCEPT, HeaderValue::from_static(accepted));
}
