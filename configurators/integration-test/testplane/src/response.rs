//! The response to a request, reduced to the parts that the handler keeps in its notes (the data that the host stores between calls).

use configurator_sdk::{ErrorKind, RequestError, RequestResult};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The maximum size of an HTTP response body, in bytes. The notes hold the body until the test evaluates it.
const MAX_BODY: usize = 64 << 10;

/// The response to a write, an HTTP request or a request to an extension.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Response {
    pub(crate) problem: Option<Problem>,
    /// The HTTP status, or 0.
    pub(crate) status: u16,
    /// The response of an endpoint or an extension, or the message of a problem.
    pub(crate) text: String,
    pub(crate) timing: Timing,
}

/// The times of a request, in milliseconds since 1970.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Timing {
    /// The time at which the host started to send the request.
    pub sent: i64,
    /// The time at which the response arrived.
    pub answered: i64,
}

/// The class of a failed request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Problem {
    Forbidden,
    Unavailable,
    Unsupported,
    Other,
}

impl Response {
    /// Converts a request result. If `keeps_document` is true, the result's first document becomes `text`.
    pub(crate) fn of(result: &RequestResult, keeps_document: bool) -> Self {
        let millis = |time: &str| time.parse().map_or(0, Timestamp::as_millisecond);
        let sent = millis(&result.created_timestamp);
        let answered = result.finished_timestamp.as_deref().map_or(sent, millis);
        let (problem, status, text) = match (&result.error, &result.http_response) {
            (Some(error), None) => (
                Some(Problem::of(error)),
                error.status.unwrap_or_default(),
                error.message.clone(),
            ),
            (None, None) => {
                let document = result.query_objects.first().filter(|_| keeps_document);
                (None, 0, document.cloned().unwrap_or_default())
            }
            (_, Some(response)) if response.body.len() > MAX_BODY => {
                let size = response.body.len();
                let message = format!("the response has {size} bytes; the limit is {MAX_BODY}");
                (Some(Problem::Other), 0, message)
            }
            (_, Some(response)) => {
                let body = String::from_utf8_lossy(&response.body);
                (None, response.status, body.into_owned())
            }
        };
        let timing = Timing { sent, answered };
        Self {
            problem,
            status,
            text,
            timing,
        }
    }
}

impl Problem {
    const fn of(error: &RequestError) -> Self {
        match error.kind {
            ErrorKind::ResourcePermission => Self::Forbidden,
            ErrorKind::HttpUnavailable | ErrorKind::ExtensionUnavailable => Self::Unavailable,
            ErrorKind::UnsupportedResourceOperation => Self::Unsupported,
            _ => Self::Other,
        }
    }
}
