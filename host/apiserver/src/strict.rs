//! Messages about unknown and duplicate fields of a document, in the order in which a real server reports them.

use std::collections::HashSet;

use crate::call::Call;
use crate::json;

/// The maximum number of messages about a document of a built-in kind.
const MAX_MESSAGES: usize = 100;
/// The prefix of messages about a JSON patch.
const JSON_PATCH: &str = "json patch ";

/// Returns a message for each of these paths.
///
/// A real server decodes JSON of a built-in kind in one pass. It reports unknown and duplicate fields in the order of the document, and
/// ignores the content of unknown fields. In all other cases it reports duplicate fields first. For a custom kind, unknown metadata fields
/// precede other unknown fields.
pub(crate) fn messages(call: &Call, duplicates: &[String], unknown: &[String]) -> Vec<String> {
    let is_custom = call.resource.custom.is_some();
    let prefix = match call.media_type.as_str() {
        "application/json" if !is_custom => return in_document_order(&call.body, unknown),
        "application/json-patch+json" => JSON_PATCH,
        _ => "",
    };
    match is_custom {
        true => duplicates_first(prefix, duplicates, &metadata_first(unknown)),
        false => duplicates_first(prefix, duplicates, unknown),
    }
}

/// Returns the messages about duplicate fields, each with `prefix`, followed by the messages about unknown fields.
fn duplicates_first(prefix: &str, duplicates: &[String], unknown: &[String]) -> Vec<String> {
    let mut seen = HashSet::new();
    let duplicates = duplicates.iter().filter(|path| seen.insert(path.as_str()));
    duplicates
        .map(|path| format!("{prefix}{}", duplicate_field(path)))
        .chain(unknown.iter().map(|path| unknown_field(path)))
        .collect()
}

fn metadata_first(unknown: &[String]) -> Vec<String> {
    let mut sorted = unknown.to_vec();
    sorted.sort_by_key(|path| !path.starts_with("metadata."));
    sorted
}

fn in_document_order(body: &[u8], unknown: &[String]) -> Vec<String> {
    let unknown: HashSet<&str> = unknown.iter().map(String::as_str).collect();
    let mut seen = HashSet::new();
    let mut messages = Vec::new();
    let walked = json::walk(body, &mut |path, is_duplicate| {
        let is_unknown = unknown.contains(path);
        let message = match is_unknown {
            true => unknown_field(path),
            false if is_duplicate => duplicate_field(path),
            false => return true,
        };
        if messages.len() < MAX_MESSAGES && seen.insert(message.clone()) {
            messages.push(message);
        }
        !is_unknown
    });
    // The server has already parsed this body.
    debug_assert!(walked.is_ok());
    messages
}

fn duplicate_field(path: &str) -> String {
    format!("duplicate field {path:?}")
}

fn unknown_field(path: &str) -> String {
    format!("unknown field {path:?}")
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(body: &str, unknown: &[&str], expected: &Expect) {
        let unknown: Vec<String> = unknown.iter().map(|path| (*path).to_owned()).collect();
        let messages = in_document_order(body.as_bytes(), &unknown);
        expected.assert_eq(&messages.join("\n"));
    }

    #[test]
    fn messages_follow_the_order_of_the_document() {
        check(
            r#"{"z":1,"b":{"x":[{"y":1}],"c":1,"c":2},"a":1,"b":{},"z":2}"#,
            &["a", "b.x[0].y", "z"],
            &expect![[r#"
                unknown field "z"
                unknown field "b.x[0].y"
                duplicate field "b.c"
                unknown field "a"
                duplicate field "b""#]],
        );
    }

    #[test]
    fn the_content_of_an_unknown_field_is_ignored() {
        check(
            r#"{"a":{"b":1,"b":2},"c":[{"d":1,"d":1}]}"#,
            &["a", "c"],
            &expect![[r#"
                unknown field "a"
                unknown field "c""#]],
        );
    }

    #[test]
    fn the_number_of_messages_is_limited() {
        let names: Vec<String> = (0..200).map(|number| format!("n{number}")).collect();
        let fields: Vec<String> = names.iter().map(|name| format!("{name:?}:1")).collect();
        let body = format!("{{{}}}", fields.join(","));
        assert_eq!(
            in_document_order(body.as_bytes(), &names).len(),
            MAX_MESSAGES
        );
    }
}
