//! Helpers that read fields of JSON objects.

use serde_json::Value;

/// Returns the string at a JSON pointer such as `/metadata/name`, or an empty string if it is absent.
pub fn text<'v>(object: &'v Value, pointer: &str) -> &'v str {
    let found = object.pointer(pointer).and_then(Value::as_str);
    found.unwrap_or_default()
}

/// Returns the list at a JSON pointer, or an empty list if it is absent.
pub fn list<'v>(object: &'v Value, pointer: &str) -> &'v [Value] {
    let found = object.pointer(pointer).and_then(Value::as_array);
    found.map(Vec::as_slice).unwrap_or_default()
}
