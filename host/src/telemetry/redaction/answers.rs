//! Finds the credentials that a server may show only once, in its answer to a write. No name of a field tells them from ids.

use configurator_core::effect::{is_safe, only_reads};
use configurator_core::request::Operation;
use configurator_core::result::HttpResponse;
use serde_json::Value;

use super::commands::random_looking;
use super::encodings::parse_embedded_json;

/// The headers that describe a body or a connection.
const PLAIN_HEADERS: [&str; 5] = ["content-type", "date", "etag", "server", "via"];

/// Returns whether the answer to a request may hand out a credential. A login by POST does, even if its handler marks it as a read.
pub(crate) fn may_issue_credentials(operation: &Operation) -> bool {
    !only_reads(operation) || matches!(operation, Operation::Http(it) if !is_safe(&it.method))
}

/// Returns what looks like a credential in the headers and the body of a response.
pub(crate) fn credentials_in_response(response: &HttpResponse) -> Vec<String> {
    let headers = (response.headers.iter()).filter(|(name, _)| !PLAIN_HEADERS.contains(&&**name));
    let texts = (headers.map(|(_, value)| value.as_str())).chain(str::from_utf8(&response.body));
    texts.flat_map(credentials_in_text).collect()
}

/// Returns what looks like a credential in a text, or in the strings of the JSON that it holds.
pub(crate) fn credentials_in_text(text: &str) -> Vec<String> {
    match parse_embedded_json(text) {
        Some(value) => credentials_in(&value),
        None => random_looking(text).map(str::to_owned).collect(),
    }
}

fn credentials_in(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) => credentials_in_text(text),
        Value::Array(items) => items.iter().flat_map(credentials_in).collect(),
        Value::Object(fields) => fields.values().flat_map(credentials_in).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}
