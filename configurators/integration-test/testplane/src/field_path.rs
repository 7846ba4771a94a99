//! Paths of fields, such as `status.conditions[0].type` and `metadata.labels['app.kubernetes.io/name']`.

use std::fmt;

use serde::Deserialize;
use serde_json::Value;

/// The path of one field. It may start with a dot.
#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "String")]
pub struct FieldPath {
    text: String,
    segments: Vec<Segment>,
}

#[derive(Debug, Clone)]
enum Segment {
    Name(String),
    Index(usize),
}

impl FieldPath {
    /// Returns the value of the field, or `None` if it is absent or null.
    #[must_use]
    pub fn find<'v>(&self, object: &'v Value) -> Option<&'v Value> {
        let mut segments = self.segments.iter();
        let found = segments.try_fold(object, |value, segment| match segment {
            Segment::Name(name) => value.get(name),
            Segment::Index(index) => value.get(index),
        });
        found.filter(|value| !value.is_null())
    }
}

impl TryFrom<String> for FieldPath {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let mut segments = Vec::new();
        let mut rest = text.as_str();
        while !rest.is_empty() || segments.is_empty() {
            let (segment, after) = split_segment(rest).ok_or_else(|| {
                format!("invalid path {text:?}; write it as in spec.ports[0].port or data['a.b']")
            })?;
            segments.push(segment);
            rest = after;
        }
        Ok(Self { text, segments })
    }
}

fn split_segment(text: &str) -> Option<(Segment, &str)> {
    if let Some(quoted) = text.strip_prefix("['") {
        let (name, rest) = quoted.split_once("']")?;
        return Some((Segment::Name(name.to_owned()), rest));
    }
    if let Some(index) = text.strip_prefix('[') {
        let (index, rest) = index.split_once(']')?;
        return Some((Segment::Index(index.parse().ok()?), rest));
    }
    let text = text.strip_prefix('.').unwrap_or(text);
    let (name, rest) = text.split_at(text.find(['.', '[']).unwrap_or(text.len()));
    (!name.is_empty()).then(|| (Segment::Name(name.to_owned()), rest))
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Returns a string as it is, and any other value as JSON.
pub(crate) fn to_plain_string(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns the string at a JSON pointer, or an empty string.
pub(crate) fn text<'v>(object: &'v Value, pointer: &str) -> &'v str {
    let value = object.pointer(pointer);
    value.and_then(Value::as_str).unwrap_or_default()
}

/// Returns the integer at a JSON pointer.
pub(crate) fn integer(object: &Value, pointer: &str) -> Option<i64> {
    object.pointer(pointer)?.as_i64()
}

/// Returns the items of the list at a JSON pointer, or an empty slice.
pub(crate) fn items<'v>(object: &'v Value, pointer: &str) -> &'v [Value] {
    let list = object.pointer(pointer).and_then(Value::as_array);
    list.map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn paths_support_names_indexes_and_quoted_names() {
        let object = json!({"spec": {"ports": [{"port": 80}], "a.b": true, "none": null}});
        let find = |path: &str| {
            let path = FieldPath::try_from(path.to_owned()).ok()?;
            Some(path.find(&object).cloned())
        };
        assert_eq!(find(".spec.ports[0].port"), Some(Some(json!(80))));
        assert_eq!(find("spec['a.b']"), Some(Some(json!(true))));
        for absent in ["spec.ports[1]", "spec.none", "spec.ports.port"] {
            assert_eq!(find(absent), Some(None), "{absent}");
        }
        for invalid in ["", "spec.", "spec..ports", "spec[x]", "spec['a"] {
            assert_eq!(find(invalid), None, "{invalid}");
        }
    }
}
