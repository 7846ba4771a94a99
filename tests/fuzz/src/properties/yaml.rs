//! A document keeps the depth limit, survives writing, means the same in UTF-16, and agrees with serde_json if it is JSON.

use configurator_yaml::limits::MAX_DEPTH;
use configurator_yaml::{from_str, read, to_string};
use serde_json::{Value, json};

use super::{depth, has_float};

/// Checks an input as a file, and as a key and a string to write.
pub fn check(input: &[u8]) {
    let found = documents(input);
    for document in found.iter().flatten() {
        assert!(depth(document) <= MAX_DEPTH);
        check_writing(document);
    }
    let Ok(text) = str::from_utf8(input) else {
        return;
    };
    let units = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    assert_eq!(
        documents(&Vec::from_iter(units.flat_map(u16::to_le_bytes))),
        found
    );
    check_writing(&json!({text: [text]}));
}

/// Returns the documents of a valid file.
pub fn documents(input: &[u8]) -> Option<Vec<Value>> {
    let (documents, _) = read::<Value>(input).ok()?;
    Some(Vec::from_iter(
        documents.into_iter().map(|document| document.value),
    ))
}

fn check_writing(value: &Value) {
    let json = value.to_string();
    // serde_json gives a meaning to keys of its own.
    if has_float(value) || json.contains("$serde_json") {
        return;
    }
    let yaml = to_string(value).unwrap();
    for text in [yaml].into_iter().chain(value.is_object().then_some(json)) {
        let again = from_str::<Value>(&text).map_err(|error| error.to_string());
        assert_eq!(again.as_ref(), Ok(value), "{text:?}");
    }
}
