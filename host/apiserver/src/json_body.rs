//! Parses a JSON request body within a depth limit, and reports errors as a Kubernetes server does.

use serde_json::Value;

use crate::json;
use crate::status::{Result, Status};

/// The purpose of a body, which determines the error message if the server rejects the body.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// An object of this kind.
    Object(&'a str),
    Patch,
    StrategicPatch,
    /// The options of a deletion.
    Options,
}

/// Parses a body of at most `max_depth` levels, and returns it with the paths of its duplicate fields.
pub(crate) fn parse(
    body: &[u8],
    max_depth: usize,
    purpose: Purpose<'_>,
) -> Result<(Value, Vec<String>)> {
    // Counting is fast, and most bodies have too few brackets to exceed the depth limit.
    let has_many_brackets = memchr::memchr2_iter(b'{', b'[', body)
        .nth(max_depth)
        .is_some();
    if has_many_brackets && json::is_too_deep(body, max_depth) {
        return Err(too_deep(max_depth));
    }
    let parsed = json::parse(body).map_err(|reason| match purpose {
        Purpose::Object(kind) => unrecognized(
            kind,
            &format!("couldn't get version/kind; json parse error: {reason}"),
            body,
        ),
        Purpose::Patch => Status::bad_request(format!("error decoding patch: {reason}")),
        Purpose::StrategicPatch => Status::bad_request(reason),
        Purpose::Options => Status::bad_request(format!(
            "couldn't get version/kind; json parse error: {reason}"
        )),
    })?;
    if let Purpose::Object(kind) = purpose {
        let found = match &parsed.0 {
            Value::Object(_) => return Ok(parsed),
            Value::Array(_) => "array",
            Value::String(_) => "string",
            Value::Number(_) => "number",
            Value::Bool(_) => "bool",
            Value::Null => "null",
        };
        const HEAD: &str = r#"struct { APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"" }"#;
        let reason = format!(
            "couldn't get version/kind; json parse error: json: cannot unmarshal {found} into Go value of type {HEAD}"
        );
        return Err(unrecognized(kind, &reason, body));
    }
    Ok(parsed)
}

/// Returns the error for a body that is not an object of this kind. The message quotes the start of the body.
pub(crate) fn unrecognized(kind: &str, reason: &str, body: &[u8]) -> Status {
    /// The maximum number of body bytes to quote.
    const MAX_QUOTED_BYTES: usize = 30;
    let head = body.get(..MAX_QUOTED_BYTES).unwrap_or(body);
    let mut excerpt = match body.first() {
        None => "<empty>".to_owned(),
        Some(b'{') => String::from_utf8_lossy(head).into_owned(),
        Some(_) => head.iter().map(|byte| format!("{byte:02x}")).collect(),
    };
    if head.len() < body.len() {
        excerpt.push_str(" ...");
    }
    Status::bad_request(format!(
        "the object provided is unrecognized (must be of type {kind}): {reason} ({excerpt})"
    ))
}

/// Returns the error for a body of more than `max_depth` levels.
pub(crate) fn too_deep(max_depth: usize) -> Status {
    Status::bad_request(format!(
        "the document is nested too deeply: the limit is {max_depth} levels"
    ))
}
