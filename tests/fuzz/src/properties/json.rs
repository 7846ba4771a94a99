//! The JSON scanners agree with serde_json on syntax, values, depth and labels.

use configurator_core::document::{Document, MAX_DEPTH};
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::depth;
use crate::json::{check_syntax, is_too_deep, parse};
use crate::stored_labels;

/// Checks a JSON text.
pub fn check(input: &[u8]) {
    let scanned = check_syntax(input, MAX_DEPTH);
    if !is_too_deep(input, MAX_DEPTH) {
        assert_eq!(
            scanned.is_ok(),
            serde_json::from_slice::<IgnoredAny>(input).is_ok()
        );
    }
    if let Ok(text) = str::from_utf8(input) {
        assert_eq!(Document::parse_opaque(text).is_ok(), scanned.is_ok());
        // Only `parse` refuses a number beyond the range of `f64`.
        match Document::parse(text) {
            Ok(_) => assert!(scanned.is_ok()),
            Err(_) => assert!(scanned.is_err() || serde_json::from_str::<Value>(text).is_err()),
        }
    }
    let labels = stored_labels::read(input);
    let Ok((value, duplicates)) = parse(input) else {
        return assert!(serde_json::from_slice::<Value>(input).is_err());
    };
    // serde_json does not merge duplicate objects, and gives a meaning to keys of its own.
    if !duplicates.is_empty() || value.to_string().contains("$serde_json") {
        return;
    }
    assert_eq!(value, serde_json::from_slice::<Value>(input).unwrap());
    let depth = depth(&value);
    assert!(!is_too_deep(input, depth));
    assert!(depth == 0 || is_too_deep(input, depth - 1));
    if let Ok(labels) = labels {
        assert_eq!(
            &json!(labels),
            value.pointer("/metadata/labels").unwrap_or(&json!({}))
        );
    }
}
