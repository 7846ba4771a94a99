//! Converts a registry's error responses to `RegistryError` values.

use configurator_network::authority;
use reqwest::{Response, StatusCode};
use serde::Deserialize;

use super::client::RegistryError;
use super::transport::receive;

/// The maximum number of bytes that the client reads from an error response.
const MAX_REFUSAL: usize = 64 << 10;

/// The body of a registry's error response: <https://github.com/opencontainers/distribution-spec/blob/main/spec.md#error-codes>.
#[derive(Deserialize)]
struct Envelope {
    errors: Vec<ErrorEntry>,
}

#[derive(Deserialize)]
struct ErrorEntry {
    #[serde(default)]
    code: String,
}

/// The error codes that the OCI distribution specification defines. Messages show only these codes.
const CODES: [&str; 15] = [
    "BLOB_UNKNOWN",
    "BLOB_UPLOAD_INVALID",
    "BLOB_UPLOAD_UNKNOWN",
    "DENIED",
    "DIGEST_INVALID",
    "MANIFEST_BLOB_UNKNOWN",
    "MANIFEST_INVALID",
    "MANIFEST_UNKNOWN",
    "NAME_INVALID",
    "NAME_UNKNOWN",
    "SIZE_INVALID",
    "TAG_INVALID",
    "TOOMANYREQUESTS",
    "UNAUTHORIZED",
    "UNSUPPORTED",
];

/// Converts an unsuccessful response to an error. The body goes only to the debug log, because authors of Configurators see error messages
/// and also choose which server the host contacts.
pub(super) async fn refusal(response: Response, is_foreign: bool) -> RegistryError {
    let code = response.status();
    let host = authority(response.url());
    let text = match receive(response, MAX_REFUSAL, |_| ()).await {
        Ok((text, _)) => text,
        Err(_) => Vec::new(),
    };
    tracing::debug!(
        host,
        status = code.as_u16(),
        response = ?shortened(&String::from_utf8_lossy(&text)),
        "a registry or its token server refused a request"
    );
    // The target of a redirect gets no login. Unless it is a registry too, it knows nothing about artifacts either.
    let is_registry = serde_json::from_slice::<Envelope>(&text).is_ok();
    match code {
        StatusCode::FORBIDDEN | StatusCode::NOT_FOUND if is_foreign && !is_registry => {
            RegistryError::Refused(format!(
                "the registry redirects to a server that responds with {}; check the registry's storage, and any proxy on the way",
                code.as_u16()
            ))
        }
        _ => classify(code, &text),
    }
}

fn classify(code: StatusCode, text: &[u8]) -> RegistryError {
    let entries =
        serde_json::from_slice(text).map_or_else(|_| Vec::new(), |Envelope { errors }| errors);
    let has_code = |expected: &str| entries.iter().any(|error| error.code == expected);
    let known: Vec<&str> = CODES.into_iter().filter(|code| has_code(code)).collect();
    let summary = match &*known {
        [] => code.as_u16().to_string(),
        known => format!("{} {}", code.as_u16(), known.join(", ")),
    };
    match code {
        StatusCode::UNAUTHORIZED => RegistryError::Unauthorized,
        StatusCode::FORBIDDEN => RegistryError::Forbidden,
        StatusCode::TOO_MANY_REQUESTS => {
            RegistryError::Unavailable("it has received too many requests".to_owned())
        }
        StatusCode::NOT_FOUND => RegistryError::Missing,
        StatusCode::PAYLOAD_TOO_LARGE => RegistryError::Refused(
            "the registry, or a proxy in front of it, rejects a request of this size with status 413"
                .to_owned(),
        ),
        code if code.is_server_error() => RegistryError::ServerError {
            code: code.as_u16(),
        },
        _ if has_code("TOOMANYREQUESTS") => {
            RegistryError::Unavailable("it has received too many requests".to_owned())
        }
        _ if has_code("UNAUTHORIZED") => RegistryError::Unauthorized,
        _ if has_code("DENIED") => RegistryError::Forbidden,
        _ => RegistryError::Refused(format!("the registry responds with {summary}")),
    }
}

/// Truncates untrusted text.
pub(super) fn shortened(text: &str) -> String {
    let mut short: String = text.trim().chars().take(300).collect();
    if short.len() < text.trim().len() {
        short.push('…');
    }
    short
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check_refused(code: u16, text: &str, expected: Expect) {
        let refused = classify(StatusCode::from_u16(code).unwrap(), text.as_bytes());
        expected.assert_eq(&refused.to_string());
    }

    #[test]
    fn a_refusal_shows_known_codes_and_no_text_from_the_response() {
        let unknown = r#"{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "no manifest"}]}"#;
        check_refused(
            404,
            unknown,
            expect!["the registry has no artifact with this name"],
        );
        check_refused(
            404,
            "<html>",
            expect!["the registry has no artifact with this name"],
        );
        let invalid = r#"{"errors": [{"code": "SIZE_INVALID", "message": "too short", "detail": 1}, {"code": "OWN"}]}"#;
        check_refused(
            400,
            invalid,
            expect!["the registry responds with 400 SIZE_INVALID"],
        );
        check_refused(
            413,
            "<html>",
            expect![
                "the registry, or a proxy in front of it, rejects a request of this size with status 413"
            ],
        );
        check_refused(
            503,
            " busy ",
            expect!["the registry is unavailable: it responds with 503"],
        );
        let denied = r#"{"errors": [{"code": "DENIED"}]}"#;
        check_refused(
            400,
            denied,
            expect!["the registry denied this operation: use a login that has permission"],
        );
        let inner = r#"{"errors": [{"code": "s3cret", "message": "s3cret"}]}"#;
        check_refused(400, inner, expect!["the registry responds with 400"]);
        check_refused(418, "s3cret", expect!["the registry responds with 418"]);
    }
}
