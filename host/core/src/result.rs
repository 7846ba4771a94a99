//! The results that sinks return.
//!
//! A *sink* is the part of the host that executes requests.

use crate::document::Document;
use crate::fault::Fault;
use crate::request::SinkName;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The response of an HTTP endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HttpResponse {
    /// The status.
    pub status: u16,
    /// The headers, as names and values. The names are in lower case.
    pub headers: Vec<(String, String)>,
    /// The body.
    #[serde(with = "crate::text_or_bytes")]
    pub body: Vec<u8>,
}

/// The result of one request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RequestResult {
    /// The name of the request.
    pub request_name: String,
    /// The sink that executed the request.
    pub sink: SinkName,
    /// True if the request was declarative.
    pub is_declarative: bool,
    /// The documents that the server returned: one for a `get` or a write, and one per item for a `list`.
    pub query_objects: Vec<Document>,
    /// The time at which the host created the request.
    pub created: Timestamp,
    /// The time at which the request finished. `None` for a declarative request that is still in flight.
    pub finished: Option<Timestamp>,
    /// The fault, if the request failed.
    pub error: Option<Fault>,
    /// The response to an `http` request.
    pub http_response: Option<HttpResponse>,
}

/// The value under one key of the next handler's results.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ResultEntry {
    /// The result of a request without `group-by`.
    One(RequestResult),
    /// The results of all requests with this `group-by` key, in request order.
    Group(Vec<RequestResult>),
}

/// A sink's response to one request that it executed.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SinkResponse {
    /// The documents that the server returned.
    pub query_objects: Vec<Document>,
    /// The response to an `http` request.
    pub http_response: Option<HttpResponse>,
    /// True if the request changed something on the server, as far as the sink can determine.
    pub changed: bool,
}

impl SinkResponse {
    /// Returns the size of the server's response in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        size(&self.query_objects, self.http_response.as_ref())
    }
}

impl RequestResult {
    /// Returns the size of the server's response in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        size(&self.query_objects, self.http_response.as_ref())
    }
}

impl ResultEntry {
    /// Returns the total size of the servers' responses in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        match self {
            Self::One(result) => result.size(),
            Self::Group(results) => results.iter().map(RequestResult::size).sum(),
        }
    }
}

fn size(documents: &[Document], response: Option<&HttpResponse>) -> u64 {
    let documents: usize = documents.iter().map(Document::size).sum();
    let response = response.map_or(0, |response| {
        let headers = response.headers.iter();
        let headers: usize = headers.map(|(name, value)| name.len() + value.len()).sum();
        headers + response.body.len()
    });
    (documents + response) as u64
}
