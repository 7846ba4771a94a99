//! Reads pages of lists.

use std::borrow::Cow;
use std::fmt::Display;

use configurator_background::pause::pause_if_due;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::request::{KubernetesRequest, api_version};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::chunks::Chunks;
use super::list_items::ListItems;
use super::{generic, parse_document, requested_part};

/// A page without its items.
#[derive(Deserialize)]
struct Page {
    metadata: Option<PageMetadata>,
    /// An empty list of metadata has `null` here.
    #[expect(dead_code, reason = "only checks that the field exists and is empty")]
    #[serde(deserialize_with = "Option::deserialize")]
    items: Option<[IgnoredAny; 0]>,
}

#[derive(Deserialize)]
struct PageMetadata {
    #[serde(rename = "continue")]
    token: Option<String>,
}

/// Reads the objects of a page and the token of the next page. May pause between objects.
pub(super) fn read_page(
    page: Chunks,
    request: &KubernetesRequest,
) -> Result<(Vec<Document>, Option<String>), Fault> {
    let unreadable = |error: &dyn Display| {
        let plural = &request.plural;
        generic(format!("the list of {plural} cannot be read: {error}"))
    };
    let mut items = ListItems::new(page.into_parts());
    let mut objects = Vec::new();
    let mut prefix = type_prefix(request);
    while let Some(item) = items.next().map_err(|error| unreadable(&error))? {
        // A server formats all items of a list the same way.
        prefix.take_if(|prefix| objects.is_empty() && has_kind(item, prefix));
        let object = parse_document(with_type(item, prefix.as_deref()))?;
        objects.push(requested_part(object, request)?);
        pause_if_due();
    }
    let envelope = items.envelope().map_err(|error| unreadable(&error))?;
    let Page { metadata, .. } =
        serde_json::from_str(envelope).map_err(|error| unreadable(&error))?;
    let token = metadata.and_then(|metadata| metadata.token);
    Ok((objects, token.filter(|token| !token.is_empty())))
}

/// Returns the JSON prefix of an object of the requested type, up to the end of its kind. Returns `None` if the request names no kind.
fn type_prefix(request: &KubernetesRequest) -> Option<String> {
    let api_version = Value::from(api_version(&request.group, &request.version));
    let kind = Value::from(request.kind.as_str());
    (!request.kind.is_empty()).then(|| format!("{{\"apiVersion\":{api_version},\"kind\":{kind}"))
}

/// Returns whether an item names its kind. Kubernetes omits the kind from list items of built-in kinds.
fn has_kind(item: &str, prefix: &str) -> bool {
    #[derive(Deserialize)]
    struct TypeFields {
        kind: Option<IgnoredAny>,
    }
    let is_typed =
        || serde_json::from_str::<TypeFields>(item).is_ok_and(|typed| typed.kind.is_some());
    // Servers write the kind before the metadata.
    item.starts_with(prefix) || !item.starts_with(r#"{"metadata":"#) && is_typed()
}

/// Adds the [`type_prefix`] to an item.
fn with_type<'a>(item: &'a str, prefix: Option<&str>) -> Cow<'a, str> {
    match (item.strip_prefix('{'), prefix) {
        (Some(rest), Some(prefix)) => {
            let separator = if rest.trim_start().starts_with('}') {
                ""
            } else {
                ","
            };
            format!("{prefix}{separator}{rest}").into()
        }
        _ => item.into(),
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use configurator_core::request::KubernetesVerb;
    use expect_test::{Expect, expect};

    use super::*;

    #[test]
    fn items_of_a_list_get_their_type() {
        check(
            r#"{"items":[{},{"a":1}]}"#,
            expect![[
                r#"([{"apiVersion":"v1","kind":"Pod"}, {"apiVersion":"v1","kind":"Pod","a":1}], None)"#
            ]],
        );
        check(
            r#"{"items":[{"kind":"X"},{"kind":"Y"}]}"#,
            expect![[r#"([{"kind":"X"}, {"kind":"Y"}], None)"#]],
        );
    }

    #[track_caller]
    fn check(page: &str, expected: Expect) {
        let mut chunks = Chunks::default();
        chunks.push(Bytes::copy_from_slice(page.as_bytes()));
        let mut request = KubernetesRequest::new(KubernetesVerb::List, "", "v1", "pods");
        request.kind = "Pod".into();
        expected.assert_eq(&match read_page(chunks, &request) {
            Ok(read) => format!("{read:?}"),
            Err(fault) => fault.message,
        });
    }

    #[test]
    fn a_page_returns_its_items_and_its_continue_token() {
        check(
            r#"{"kind":"PodList","metadata":{"continue":"next"},"items":[{"a":1},{"b":2}]}"#,
            expect![[
                r#"([{"apiVersion":"v1","kind":"Pod","a":1}, {"apiVersion":"v1","kind":"Pod","b":2}], Some("next"))"#
            ]],
        );
        check(
            r#"{"metadata":{"continue":""},"items":[]}"#,
            expect!["([], None)"],
        );
        check(r#"{"items":[]}"#, expect!["([], None)"]);
        check(r#"{"items":null}"#, expect!["([], None)"]);
    }

    #[test]
    fn a_malformed_page_is_refused() {
        check(
            "",
            expect![
                "the list of pods cannot be read: EOF while parsing a value at line 1 column 0"
            ],
        );
        check(
            "{}",
            expect!["the list of pods cannot be read: missing field `items` at line 1 column 2"],
        );
        check(
            r#"{"items":[],"items":[]}"#,
            expect!["the list of pods cannot be read: duplicate field `items` at line 1 column 19"],
        );
        check(
            r#"{"\u0069tems":[{}]}"#,
            expect!["the list of pods cannot be read: trailing characters at line 1 column 16"],
        );
        check(
            r#"{"items":[{]}"#,
            expect![
                "the server's response is not well-formed JSON: key must be a string at line 1 column 33"
            ],
        );
        check(
            r#"{"items":[{}}"#,
            expect!["the list of pods cannot be read: trailing characters at line 1 column 11"],
        );
        check(
            r#"{"items":[{},]}"#,
            expect!["the list of pods cannot be read: item 1 is empty"],
        );
        check(
            r#"{"items":[{} {}]}"#,
            expect![
                "the server's response is not well-formed JSON: trailing characters at line 1 column 34"
            ],
        );
        check(
            r#"{"items":[{}]"#,
            expect![
                "the list of pods cannot be read: EOF while parsing an object at line 1 column 11"
            ],
        );
        check(
            r#"{"items":[{}]} {"items":[{}]}"#,
            expect!["the list of pods cannot be read: trailing characters at line 1 column 14"],
        );
    }
}
