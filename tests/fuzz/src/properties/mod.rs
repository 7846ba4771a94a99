//! One module for each target. Its function `check` panics if an input violates a property.

#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

pub mod endpoints;
pub mod field_paths;
pub mod helmignore;
pub mod json;
pub mod no_proxy;
pub mod patterns;
pub mod protobuf;
pub mod quantities;
pub mod redaction;
pub mod responses;
pub mod selectors;
pub mod state;
pub mod yaml;

use serde_json::Value;

/// Returns the number of levels of a value.
fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

/// Returns whether a value has a floating-point number. serde_json may read its last digit differently than it wrote it.
fn has_float(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_float),
        Value::Object(fields) => fields.values().any(has_float),
        other => other.is_f64(),
    }
}

/// Splits an input into its first line and the rest.
fn two_parts(input: &[u8]) -> Option<(&str, &str)> {
    str::from_utf8(input).ok()?.split_once('\n')
}
