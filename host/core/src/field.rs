//! Looks up fields of JSON values by path.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Returns the field at a path such as `/metadata/name` or `/items/0`, or `None` if it is missing.
///
/// This works like [`Value::pointer`] without escapes, so a name cannot contain `/`. It does not allocate.
#[must_use]
pub fn at<'v>(value: &'v Value, path: &str) -> Option<&'v Value> {
    // For short names, splitting on an array of characters is faster than splitting on a single `char`.
    let mut names = path.split(['/']).skip(1);
    names.try_fold(value, |value, name| match value {
        Value::Array(items) => items.get(name.parse::<usize>().ok()?),
        value => value.get(name),
    })
}

/// Returns the string at a path, or an empty string if the field is missing or not a string.
#[must_use]
pub fn text<'v>(value: &'v Value, path: &str) -> &'v str {
    at(value, path).and_then(Value::as_str).unwrap_or_default()
}

/// The name of a field. It borrows from the JSON text unless it contains escapes.
#[derive(Serialize, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name<'a>(#[serde(borrow)] pub(crate) Cow<'a, str>);

impl<'a> From<&'a str> for Name<'a> {
    fn from(name: &'a str) -> Self {
        Self(name.into())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_finds_only_existing_fields() {
        let value = json!({"metadata": {"name": "web", "labels": {}}, "items": ["a"]});
        assert_eq!(text(&value, "/items/0"), "a");
        assert_eq!(text(&value, "/metadata/name"), "web");
        assert_eq!(text(&value, "/metadata/labels"), "");
        assert_eq!(at(&value, "/metadata/labels"), Some(&json!({})));
        for path in ["/spec/name", "/metadata/name/first", "/items/1"] {
            assert_eq!(at(&value, path), None, "{path}");
        }
        assert_eq!(at(&value, ""), Some(&value));
    }
}
