//! Filters a response down to the parts that a handler may see.

use serde::{Deserialize, Serialize};

use super::{AuthorizedOperation, ReadAccess};
use crate::document::Document;
use crate::result::SinkResponse;

impl AuthorizedOperation {
    /// Returns the response without the parts that the handler may not read. An unreadable object keeps its type, name, namespace, uid and
    /// resource version. A secret keeps its name and version. A config store entry keeps its key and uid. The response of an
    /// endpoint gets the mark of its [secret fields](crate::endpoint::secret_fields).
    #[must_use]
    pub fn redact(&self, mut response: SinkResponse) -> SinkResponse {
        if let Some((call, http)) = self.endpoint().zip(response.http_response.as_mut()) {
            call.endpoint.mark_secret_fields(http);
        }
        let reduce = |index: usize, object: Document| match &self.readable {
            ReadAccess::All => object,
            ReadAccess::PerOperation(each) if each.get(index).copied().unwrap_or_default() => {
                object
            }
            ReadAccess::Identity | ReadAccess::PerOperation(_) => identity_of(&object),
        };
        let objects = response.query_objects.into_iter().enumerate();
        SinkResponse {
            query_objects: objects
                .map(|(index, object)| reduce(index, object))
                .collect(),
            ..response
        }
    }
}

/// The fields of a response that identify the object and its version.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct Identity {
    #[serde(skip_serializing_if = "Option::is_none")]
    api_version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    metadata: Option<Metadata>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    uid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<u64>,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    namespace: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    uid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    resource_version: Option<String>,
}

/// Returns only the identity fields of an object. A response of another shape yields an empty object.
fn identity_of(object: &Document) -> Document {
    let identity = object.read::<Identity>().ok();
    identity
        .and_then(|identity| Document::of(&identity).ok())
        .unwrap_or_else(Document::empty_object)
}
