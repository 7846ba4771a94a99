//! Content negotiation: the response formats that a client accepts.

use http::HeaderMap;
use http::header::ACCEPT;

use crate::status::{Result, Status};

/// The media type of documents in protobuf.
pub(crate) const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";
/// The media type of OpenAPI v2 in protobuf.
pub(crate) const OPENAPI_PROTOBUF: &str =
    "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";
/// The earlier name of [`OPENAPI_PROTOBUF`], which older clients use.
const LEGACY_OPENAPI_PROTOBUF: &str = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";

/// The form of an object or a list in a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Form {
    /// The object itself.
    Object,
    /// Rows and columns, as `kubectl get` prints them.
    Table,
    /// Only the object's metadata.
    Metadata,
}

/// The encoding of a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encoding {
    Json,
    Protobuf,
}

/// A response format that the client accepts and the API supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AcceptedFormat {
    pub(crate) form: Form,
    pub(crate) encoding: Encoding,
}

/// Returns the first accepted media type that the API supports. For custom kinds, only metadata is available in protobuf.
pub(crate) fn accepted(headers: &HeaderMap, is_custom: bool) -> Result<AcceptedFormat> {
    let mut has_accept_header = false;
    for range in ranges(headers) {
        has_accept_header = true;
        let mut parts = range.split(';').map(str::trim);
        let encoding = match parts.next().unwrap_or_default() {
            "application/json" | "application/*" | "*/*" | "" | "text/*" | "text/plain" => {
                Encoding::Json
            }
            PROTOBUF => Encoding::Protobuf,
            _ => continue,
        };
        let (mut convert, mut group, mut version) = ("", "", "");
        for parameter in parts {
            match parameter.split_once('=') {
                Some(("as", value)) => convert = value,
                Some(("g", value)) => group = value,
                Some(("v", value)) => version = value,
                _ => {}
            }
        }
        let form = match (convert, group, version, encoding) {
            ("", _, _, Encoding::Json) => Form::Object,
            ("", _, _, Encoding::Protobuf) if !is_custom => Form::Object,
            ("Table", "meta.k8s.io", "v1" | "v1beta1", Encoding::Json) => Form::Table,
            ("PartialObjectMetadata" | "PartialObjectMetadataList", "meta.k8s.io", "v1", _) => {
                Form::Metadata
            }
            _ => continue,
        };
        return Ok(AcceptedFormat { form, encoding });
    }
    if has_accept_header {
        Err(not_acceptable())
    } else {
        Ok(AcceptedFormat {
            form: Form::Object,
            encoding: Encoding::Json,
        })
    }
}

/// Returns whether the client prefers protobuf where it is available.
pub(crate) fn prefers_protobuf(headers: &HeaderMap) -> bool {
    accepted(headers, false).is_ok_and(|accepted| accepted.encoding == Encoding::Protobuf)
}

/// Returns the media types that the client accepts, in the client's order.
fn ranges(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    headers
        .get_all(ACCEPT)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .flat_map(|value| value.split(','))
        .map(str::trim)
}

/// Returns whether the client prefers OpenAPI v2 in protobuf.
pub(crate) fn accepts_openapi_protobuf(headers: &HeaderMap) -> bool {
    let first = ranges(headers).find_map(|range| {
        match range.split(';').next().unwrap_or_default().trim() {
            OPENAPI_PROTOBUF | LEGACY_OPENAPI_PROTOBUF => Some(true),
            "application/json" | "application/*" | "*/*" => Some(false),
            _ => None,
        }
    });
    first == Some(true)
}

/// Returns whether the client prefers aggregated discovery.
pub(crate) fn accepts_aggregated_discovery(headers: &HeaderMap) -> bool {
    for range in ranges(headers) {
        if range.starts_with("application/json") && range.contains("as=APIGroupDiscoveryList") {
            if range.contains("v=v2")
                && !range.contains("v=v2beta1")
                && range.contains("g=apidiscovery.k8s.io")
            {
                return true;
            }
        } else if matches!(range.split(';').next(), Some("application/json" | "*/*")) {
            return false;
        }
    }
    false
}

fn not_acceptable() -> Status {
    let mut status = Status::new(
        http::StatusCode::NOT_ACCEPTABLE,
        "NotAcceptable",
        "406: Not Acceptable\n\nAvailable representations: application/json, application/yaml, application/vnd.kubernetes.protobuf",
    );
    status.details = Some(serde_json::json!({}));
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(accept: &str, is_custom: bool, expected: Option<(Form, Encoding)>) {
        let mut headers = HeaderMap::new();
        headers.insert(ACCEPT, accept.parse().unwrap());
        let accepted = accepted(&headers, is_custom).ok();
        let accepted = accepted.map(|accepted| (accepted.form, accepted.encoding));
        assert_eq!(accepted, expected, "{accept}");
    }

    #[test]
    fn the_first_supported_media_type_wins() {
        use Encoding::{Json, Protobuf};
        let both = "application/vnd.kubernetes.protobuf,application/json";
        let metadata = "application/vnd.kubernetes.protobuf;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1, application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";
        let table = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json";
        check("application/json", false, Some((Form::Object, Json)));
        check(both, false, Some((Form::Object, Protobuf)));
        check(both, true, Some((Form::Object, Json)));
        check(metadata, false, Some((Form::Metadata, Protobuf)));
        check(metadata, true, Some((Form::Metadata, Protobuf)));
        check(table, false, Some((Form::Table, Json)));
        check(
            "application/vnd.kubernetes.protobuf;as=Table;v=v1;g=meta.k8s.io,application/json",
            false,
            Some((Form::Object, Json)),
        );
        check(
            "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
            false,
            Some((Form::Metadata, Json)),
        );
        check(
            "application/json;as=Unknown;g=meta.k8s.io;v=v1",
            false,
            None,
        );
        check(PROTOBUF, false, Some((Form::Object, Protobuf)));
        check(PROTOBUF, true, None);
        check("image/png", false, None);
        let none = accepted(&HeaderMap::new(), true).unwrap();
        assert_eq!((none.form, none.encoding), (Form::Object, Json));
    }
}
