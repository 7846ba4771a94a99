//! Removes the content of Secrets, and of any patched object, from a server's errors. A server quotes the whole patched object, which no redactor may have seen.

use http::{Response, header};
use http_body_util::BodyExt as _;
use kube::client::Body;
use serde_json::Value;
use tower::BoxError;

use crate::connections::ResponseBody;

/// The size limit of an error, in bytes. A server quotes an object twice.
const MAX_SIZE: usize = 32 << 20;

/// The text before the object that a patch would have made.
const PATCHED: &str = "patch: Invalid value: ";

/// Returns whether the path names Secrets. It may start with the prefix of a gateway.
pub(crate) fn is_about_secrets(path: &str) -> bool {
    path.split_once("/api/v1/namespaces/")
        .is_some_and(|(_, rest)| rest.split('/').nth(1) == Some("secrets"))
}

/// Removes the quoted objects from an error about Secrets, or about the result of a patch. Returns any other response as it is.
pub(crate) async fn clean(
    response: Response<ResponseBody>,
    is_about_secrets: bool,
) -> Result<Response<ResponseBody>, BoxError> {
    let is_invalid = response.status() == http::StatusCode::UNPROCESSABLE_ENTITY;
    if !(is_about_secrets || is_invalid) || response.status().is_success() {
        return Ok(response);
    }
    let (mut head, mut body) = response.into_parts();
    let mut bytes = Vec::new();
    while bytes.len() < MAX_SIZE {
        let Some(frame) = body.frame().await else {
            break;
        };
        bytes.extend_from_slice(&frame?.into_data().unwrap_or_default());
    }
    let quotes_patched = str::from_utf8(&bytes).is_ok_and(|text| text.contains(PATCHED));
    if !is_about_secrets && !quotes_patched {
        return Ok(Response::from_parts(head, Body::from(bytes).boxed_unsync()));
    }
    let text = match serde_json::from_slice::<Value>(&bytes) {
        Ok(mut status) => {
            clean_texts(&mut status);
            status.to_string()
        }
        Err(_) => without_objects(&String::from_utf8_lossy(&bytes)),
    };
    head.headers.remove(header::CONTENT_LENGTH);
    let body = Body::from(text.into_bytes()).boxed_unsync();
    Ok(Response::from_parts(head, body))
}

fn clean_texts(value: &mut Value) {
    match value {
        Value::String(text) => *text = without_objects(text),
        Value::Array(items) => items.iter_mut().for_each(clean_texts),
        Value::Object(fields) => fields.values_mut().for_each(clean_texts),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Removes everything from the first opening bracket to the last closing one, because Go prints the brackets in a value unescaped.
fn without_objects(message: &str) -> String {
    let mut text = message.to_owned();
    // The names of Go's types stay: `interface {}`, `map[string]string` and `[]uint8`.
    for (open, close, type_start, type_end) in [
        ("{", '}', "{}", "interface {"),
        ("map[", ']', "map[string]", "type ["),
    ] {
        let start = text
            .match_indices(open)
            .map(|(at, _)| at)
            .find(|at| !text.split_at(*at).1.starts_with(type_start));
        let Some(start) = start else { continue };
        let end = text
            .rmatch_indices(close)
            .map(|(at, _)| at)
            .find(|at| *at > start && !text.split_at(*at).0.ends_with(type_end))
            .map_or(text.len(), |at| at + 1);
        text.replace_range(start..end, "(content withheld)");
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn an_error_about_a_secret_keeps_only_its_field_and_reason() {
        let status = |field: &str, quote: &str| {
            let message =
                format!("{field}: Invalid value: \"{quote}\": Secret.data of type []uint8");
            json!({"message": message, "details": {"causes": [{"message": message}]}}).to_string()
        };
        for quote in [
            r#"{\"data\":{\"a\":\"b}c\"}}"#,
            "map[data:map[a:b]c d:{e}]]",
            "{Value:5432}",
        ] {
            for (path, field, expected) in [
                (
                    "/gateway/api/v1/namespaces/a/secrets/b",
                    "data",
                    "(content withheld)",
                ),
                (
                    "/api/v1/namespaces/secrets/configmaps/secrets",
                    "data",
                    quote,
                ),
                ("/api/v1/namespaces/a/pods/b", "patch", "(content withheld)"),
            ] {
                let body = Body::from(status(field, quote).into_bytes()).boxed_unsync();
                let response = Response::builder().status(422).body(body).unwrap();
                let response = clean(response, is_about_secrets(path)).await.unwrap();
                let body = response.into_body().collect().await.unwrap();
                assert_eq!(body.to_bytes(), status(field, expected));
            }
        }
    }
}
