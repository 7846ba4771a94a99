//! Parses request bodies as JSON, YAML or protobuf, within limits.

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use serde_json::Value;

use crate::json_body::{self, Purpose, too_deep};
use crate::media::PROTOBUF;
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

/// Parses an API document of at most `max_depth` levels, and returns it with the paths of its duplicate fields. Strict validation rejects
/// YAML with a duplicate key. Otherwise the last value wins, and the name of the first such key stands for the paths.
pub(crate) fn parse(
    media_type: &str,
    body: &[u8],
    max_depth: usize,
    purpose: Purpose<'_>,
    validation: FieldValidation,
) -> Result<(Value, Vec<String>)> {
    let value = match media_type {
        "application/json"
        | "application/merge-patch+json"
        | "application/json-patch+json"
        | "application/strategic-merge-patch+json" => {
            return json_body::parse(body, max_depth, purpose);
        }
        "application/yaml" => return parse_yaml(body, max_depth, validation),
        // Server-side apply sends YAML. Nearly all JSON is valid YAML and parses faster, so try JSON first. YAML in braces may also have
        // comments and a trailing comma.
        "application/apply-patch+yaml" => {
            let is_braced = body.iter().find(|byte| !byte.is_ascii_whitespace()) == Some(&b'{');
            match is_braced.then(|| json_body::parse(body, max_depth, purpose)) {
                Some(Ok(parsed)) => return Ok(parsed),
                Some(Err(_)) | None => return parse_yaml(body, max_depth, validation),
            }
        }
        PROTOBUF => wire::decode(body, max_depth).map_err(|reason| {
            Status::bad_request(format!("the body of the request cannot be read: {reason}"))
        })?,
        other => {
            tracing::debug!("refused a body of type {other}");
            return Err(Status::unsupported_media_type(
                "the body of the request was in an unknown format - accepted media types include: application/json, application/yaml, \
                 application/vnd.kubernetes.protobuf",
            ));
        }
    };
    Ok((value, Vec::new()))
}

fn parse_yaml(
    body: &[u8],
    max_depth: usize,
    validation: FieldValidation,
) -> Result<(Value, Vec<String>)> {
    let invalid = |error: configurator_yaml::Error| {
        Status::bad_request(format!("error decoding YAML: {error}"))
    };
    // The API server refuses the invalid bytes that kubectl replaces.
    let text = configurator_yaml::decode(body).map_err(invalid)?;
    let (value, warnings) =
        configurator_yaml::read_one::<Value>(text.as_bytes()).map_err(invalid)?;
    if let (FieldValidation::Strict, Some((line, key))) =
        (validation, warnings.first_repeated_key())
    {
        return Err(Status::bad_request(format!(
            "error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  line {line}: key {key:?} already set in map"
        )));
    }
    if is_within_depth(&value, max_depth) {
        let duplicate = warnings.first_repeated_key().map(|(_, key)| key.to_owned());
        Ok((value, Vec::from_iter(duplicate)))
    } else {
        Err(too_deep(max_depth))
    }
}

/// Returns whether a value is at most `max_depth` levels deep.
fn is_within_depth(value: &Value, max_depth: usize) -> bool {
    match value {
        Value::Array(items) => {
            max_depth > 0
                && items
                    .iter()
                    .all(|item| is_within_depth(item, max_depth - 1))
        }
        Value::Object(fields) => {
            max_depth > 0
                && fields
                    .values()
                    .all(|field| is_within_depth(field, max_depth - 1))
        }
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(media: &str, body: &[u8], max_depth: usize) -> Result<Value> {
        parse(
            media,
            body,
            max_depth,
            Purpose::Patch,
            FieldValidation::Warn,
        )
        .map(|(value, _)| value)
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
            b"kind: A\nmetadata: {name: x}\n'n': 9007199254740993\n",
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
    fn yaml_has_octal_numbers_and_reports_a_duplicate_key() {
        let parsed = parse_yaml(b"mode: 1\nmode: 0400", 100, FieldValidation::Warn).unwrap();
        assert_eq!(
            parsed,
            (serde_json::json!({"mode": 256}), vec!["mode".to_owned()])
        );
    }

    #[test]
    fn unsupported_media_types_are_refused() {
        assert_eq!(read("application/cbor", b"", 100).unwrap_err().code, 415);
    }
}
