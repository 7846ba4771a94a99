//! Parses request bodies as JSON, YAML or protobuf, within limits.

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use serde_json::Value;
use serde_saphyr::DuplicateKeyPolicy;

use crate::json;
use crate::protobuf::PROTOBUF;
use crate::query::FieldValidation;
use crate::status::{Result, Status};
use crate::wire;

/// Returns the media type of a body without its parameters. Defaults to `application/json`.
pub(crate) fn media_type(headers: &HeaderMap) -> &str {
    let value = headers
        .get(CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    match value.split(';').next().unwrap_or_default().trim() {
        "" => "application/json",
        media => media,
    }
}

/// The purpose of a body, which determines the error message if it is rejected.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// An object of this kind.
    Object(&'a str),
    Patch,
    StrategicPatch,
    /// The options of a deletion.
    Options,
}

/// Parses an API document of at most `depth` levels, and returns it with the paths of its duplicate fields. Strict validation rejects YAML
/// with a duplicate key. Otherwise the last value wins.
pub(crate) fn parse(
    media: &str,
    body: &[u8],
    depth: usize,
    purpose: Purpose<'_>,
    validation: FieldValidation,
) -> Result<(Value, Vec<String>)> {
    let value = match media {
        "application/json"
        | "application/merge-patch+json"
        | "application/json-patch+json"
        | "application/strategic-merge-patch+json" => {
            return parse_json(body, depth, purpose);
        }
        "application/yaml" => parse_yaml(body, depth, validation)?,
        // Server-side apply sends YAML. Nearly all JSON is valid YAML and parses faster, so try JSON first. YAML in braces may also have
        // comments and a trailing comma.
        "application/apply-patch+yaml" => {
            let is_braced = body.iter().find(|byte| !byte.is_ascii_whitespace()) == Some(&b'{');
            match is_braced.then(|| parse_json(body, depth, purpose)) {
                Some(Ok(read)) => return Ok(read),
                Some(Err(_)) | None => parse_yaml(body, depth, validation)?,
            }
        }
        PROTOBUF => wire::decode(body, depth).map_err(|why| {
            Status::bad_request(format!("the body of the request cannot be read: {why}"))
        })?,
        other => {
            tracing::debug!("a body of type {other} is refused");
            return Err(Status::unsupported_media_type(
                "the body of the request was in an unknown format - accepted media types include: application/json, application/yaml, \
                 application/vnd.kubernetes.protobuf",
            ));
        }
    };
    Ok((value, Vec::new()))
}

fn parse_json(body: &[u8], depth: usize, purpose: Purpose<'_>) -> Result<(Value, Vec<String>)> {
    // Counting is fast, and most bodies have too few brackets to exceed the depth limit.
    let has_many_brackets = memchr::memchr2_iter(b'{', b'[', body).nth(depth).is_some();
    if has_many_brackets && depth_of(body) > depth {
        return Err(too_deep(depth));
    }
    let read = json::parse(body).map_err(|why| match purpose {
        Purpose::Object(kind) => unrecognized(
            kind,
            &format!("couldn't get version/kind; json parse error: {why}"),
            body,
        ),
        Purpose::Patch => Status::bad_request(format!("error decoding patch: {why}")),
        Purpose::StrategicPatch => Status::bad_request(why),
        Purpose::Options => Status::bad_request(format!(
            "couldn't get version/kind; json parse error: {why}"
        )),
    })?;
    if let Purpose::Object(kind) = purpose {
        let found = match &read.0 {
            Value::Object(_) => return Ok(read),
            Value::Array(_) => "array",
            Value::String(_) => "string",
            Value::Number(_) => "number",
            Value::Bool(_) => "bool",
            Value::Null => "null",
        };
        const HEAD: &str = r#"struct { APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"" }"#;
        let why = format!(
            "couldn't get version/kind; json parse error: json: cannot unmarshal {found} into Go value of type {HEAD}"
        );
        return Err(unrecognized(kind, &why, body));
    }
    Ok(read)
}

/// Returns the error for a body that is not an object of this kind. The message quotes the start of the body.
pub(crate) fn unrecognized(kind: &str, why: &str, body: &[u8]) -> Status {
    /// The maximum number of body bytes to quote.
    const SHOWN: usize = 30;
    let head = body.get(..SHOWN).unwrap_or(body);
    let mut shown = match body.first() {
        None => "<empty>".to_owned(),
        Some(b'{') => String::from_utf8_lossy(head).into_owned(),
        Some(_) => head.iter().map(|byte| format!("{byte:02x}")).collect(),
    };
    if head.len() < body.len() {
        shown.push_str(" ...");
    }
    Status::bad_request(format!(
        "the object provided is unrecognized (must be of type {kind}): {why} ({shown})"
    ))
}

fn parse_yaml(body: &[u8], depth: usize, validation: FieldValidation) -> Result<Value> {
    let text = std::str::from_utf8(body)
        .map_err(|_| Status::bad_request("error decoding YAML: not UTF-8"))?;
    let duplicate_keys = match validation {
        FieldValidation::Strict => DuplicateKeyPolicy::Error,
        FieldValidation::Ignore | FieldValidation::Warn => DuplicateKeyPolicy::LastWins,
    };
    let options = serde_saphyr::options! { duplicate_keys: duplicate_keys };
    let value: Value = serde_saphyr::from_str_with_options(text, options).map_err(|error| {
        Status::bad_request(match error.without_snippet() {
            serde_saphyr::Error::DuplicateMappingKey { key: Some(key), location } => format!(
                "error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  line {}: key {key:?} already set in map",
                location.line()
            ),
            _ => format!("error decoding YAML: {error}"),
        })
    })?;
    if depth_of_value(&value, depth) {
        Ok(value)
    } else {
        Err(too_deep(depth))
    }
}

fn too_deep(depth: usize) -> Status {
    Status::bad_request(format!(
        "the document is nested too deeply: at most {depth} levels are allowed"
    ))
}

/// Returns the nesting depth of a JSON text without parsing it into values.
fn depth_of(body: &[u8]) -> usize {
    let (mut depth, mut deepest) = (0usize, 0usize);
    let (mut in_string, mut escaped) = (false, false);
    for &byte in body {
        if in_string {
            match byte {
                _ if escaped => escaped = false,
                b'\\' => escaped = true,
                b'"' => in_string = false,
                _ => {}
            }
            continue;
        }
        match byte {
            b'"' => in_string = true,
            b'{' | b'[' => {
                depth += 1;
                deepest = deepest.max(depth);
            }
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    deepest
}

/// Returns whether a value is at most `left` levels deep.
fn depth_of_value(value: &Value, left: usize) -> bool {
    match value {
        Value::Array(items) => left > 0 && items.iter().all(|item| depth_of_value(item, left - 1)),
        Value::Object(fields) => {
            left > 0 && fields.values().all(|field| depth_of_value(field, left - 1))
        }
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(media: &str, body: &[u8], depth: usize) -> Result<Value> {
        parse(media, body, depth, Purpose::Patch, FieldValidation::Warn).map(|(value, _)| value)
    }

    #[test]
    fn deep_documents_are_refused() {
        let nested = |levels: usize| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
        assert!(read("application/json", nested(100).as_bytes(), 100).is_ok());
        assert!(
            read("application/json", nested(101).as_bytes(), 100)
                .unwrap_err()
                .message
                .contains("100 levels")
        );
        assert!(read("application/json", "[".repeat(1_000_000).as_bytes(), 100).is_err());
        assert!(read("application/yaml", "- ".repeat(5_000).as_bytes(), 100).is_err());
        assert!(read("application/yaml", "[".repeat(1_000_000).as_bytes(), 100).is_err());
        assert!(read("application/json", br#"{"a":"[[[[\"[["}"#, 1).is_ok());
    }

    #[test]
    fn yaml_and_json_are_read_alike() {
        let yaml = read(
            "application/apply-patch+yaml",
            b"kind: A\nmetadata: {name: x}\nn: 9007199254740993\n",
            100,
        )
        .unwrap();
        let json = read(
            "application/apply-patch+yaml",
            br#" {"kind":"A","metadata":{"name":"x"},"n":9007199254740993}"#,
            100,
        )
        .unwrap();
        assert_eq!(yaml, json);
        let braced = read(
            "application/apply-patch+yaml",
            b"{\n  # A comment.\n  kind: A, \"metadata\": {\"name\": \"x\",},\n  \"n\": 9007199254740993,\n}\n",
            100,
        )
        .unwrap();
        assert_eq!(braced, json);
    }

    #[test]
    fn other_forms_are_refused() {
        assert_eq!(read("application/cbor", b"", 100).unwrap_err().code, 415);
    }
}
