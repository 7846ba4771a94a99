//! A request to a resource, and its response.

use std::sync::Arc;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, RETRY_AFTER, WARNING};
use http::{HeaderValue, Response, StatusCode};
use jiff::Timestamp;
use serde_json::Value;

use crate::body::ApiBody;
use crate::chunks::Chunks;
use crate::document;
use crate::json_body::Purpose;
use crate::output::Output;
use crate::query::Query;
use crate::request::ResourcePath;
use crate::resource::Resource;
use crate::status::{Result, Status};
use crate::target::Target;

/// A request to one resource, with the data that all verbs need.
#[derive(Debug)]
pub(crate) struct Call {
    pub(crate) resource: Arc<Resource>,
    pub(crate) path: ResourcePath,
    pub(crate) query: Query,
    pub(crate) output: Output,
    /// The field manager to record in the managed fields.
    pub(crate) manager: String,
    pub(crate) media_type: String,
    pub(crate) is_patch: bool,
    pub(crate) body: Bytes,
    pub(crate) max_depth: usize,
    pub(crate) webhook_warnings: parking_lot::Mutex<std::collections::BTreeSet<String>>,
}

impl Call {
    pub(crate) fn target(&self, name: &str) -> Target {
        Target {
            resource: Arc::clone(&self.resource),
            namespace: self.path.namespace.clone().unwrap_or_default(),
            name: name.to_owned(),
        }
    }

    /// Parses the body as an object. Also returns the paths of its duplicate fields.
    pub(crate) fn document(&self) -> Result<(Value, Vec<String>)> {
        self.body_for(Purpose::Object(&self.resource.kind))
    }

    /// Parses the body for the given purpose.
    pub(crate) fn body_for(&self, purpose: Purpose<'_>) -> Result<(Value, Vec<String>)> {
        document::parse(
            &self.media_type,
            &self.body,
            self.max_depth,
            purpose,
            self.query.field_validation,
        )
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.output.now
    }
}

/// The part of an object that a request may change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Main,
    Status,
    /// The `spec.finalizers` of a namespace.
    Finalize,
    Scale,
}

impl Part {
    /// Returns the subresource name that managed fields use for this part.
    pub(crate) fn subresource(self) -> &'static str {
        match self {
            Self::Main => "",
            Self::Status => "status",
            Self::Finalize => "finalize",
            Self::Scale => "scale",
        }
    }
}

/// The response of a verb's handler.
#[derive(Debug)]
pub(crate) struct VerbResponse {
    pub(crate) code: StatusCode,
    pub(crate) body: Chunks,
    pub(crate) warnings: Vec<String>,
}

impl VerbResponse {
    pub(crate) fn ok(body: impl Into<Chunks>) -> Self {
        Self {
            code: StatusCode::OK,
            body: body.into(),
            warnings: Vec::new(),
        }
    }

    pub(crate) fn value(value: &Value) -> Result<Self> {
        crate::output::encode(value).map(Self::ok)
    }

    pub(crate) fn into_response(self) -> Response<ApiBody> {
        let mut response = respond(self.code, "application/json", self.body);
        for warning in self.warnings {
            let mut text = String::with_capacity(warning.len());
            for character in warning.chars() {
                match character {
                    '"' | '\\' => text.extend(['\\', character]),
                    control if control.is_control() => text.push(' '),
                    plain => text.push(plain),
                }
            }
            if let Ok(value) = HeaderValue::from_bytes(format!("299 - \"{text}\"").as_bytes()) {
                response.headers_mut().append(WARNING, value);
            }
        }
        response
    }
}

pub(crate) fn respond(
    code: StatusCode,
    media_type: &'static str,
    body: impl Into<Chunks>,
) -> Response<ApiBody> {
    let mut response = Response::new(ApiBody::full(body));
    *response.status_mut() = code;
    response
        .headers_mut()
        .insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response.headers_mut().insert(
        http::header::CACHE_CONTROL,
        HeaderValue::from_static("no-cache, private"),
    );
    response
}

pub(crate) fn refuse(status: &Status) -> Response<ApiBody> {
    if status.is_text {
        return respond(
            status.code,
            "text/plain; charset=utf-8",
            Bytes::from(status.message.clone()),
        );
    }
    let mut response = respond(
        status.code,
        "application/json",
        Bytes::from(status.to_value().to_string()),
    );
    if let Some(seconds) = status.retry_after_seconds {
        response
            .headers_mut()
            .insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}
