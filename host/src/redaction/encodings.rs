//! The forms in which a secret can appear in a text.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::Value;

use super::MIN_LENGTH;

/// Returns the encodings of a text of at least [`MIN_LENGTH`] bytes: verbatim, with the escaping of different languages, and in base64.
/// Every text yields the same number of encodings, in the same order.
pub(crate) fn encodings(text: &str) -> Vec<String> {
    let quoted = Value::from(text).to_string();
    let inside = quoted
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'));
    let plain = inside.unwrap_or(text);
    // Python escapes all non-ASCII characters. Go escapes characters that are special in HTML.
    let ascii = escaped(plain, |character| !character.is_ascii());
    let html = escaped(plain, |character| {
        matches!(character, '<' | '>' | '&' | '\u{2028}' | '\u{2029}')
    });
    // The host quotes names in this way.
    let debug = format!("{text:?}");
    let debug = debug.get(1..debug.len() - 1).unwrap_or(text).to_owned();
    let mut encodings = vec![text.to_owned(), plain.to_owned(), ascii, html, debug];
    encodings.extend(base64_encodings(text.as_bytes()));
    encodings
}

/// Returns the base64 encodings of the bytes, both alone and as they appear inside a longer value.
pub(crate) fn base64_encodings(bytes: &[u8]) -> Vec<String> {
    if bytes.len() < MIN_LENGTH {
        return Vec::new();
    }
    let mut encodings = Vec::new();
    for alphabet in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
        encodings.push(alphabet.encode(bytes));
        for before in 0..3 {
            let all = [&vec![0; before], bytes].concat();
            let encoded = alphabet.encode(&all);
            // Three bytes encode to four characters. Drop the edge characters, which also depend on neighboring bytes.
            let inside = encoded.get((before * 8).div_ceil(6)..all.len() * 8 / 6);
            encodings.push(inside.unwrap_or_default().to_owned());
        }
    }
    encodings
}

fn escaped(text: &str, is_escaped: impl Fn(char) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if is_escaped(character) {
            for unit in character.encode_utf16(&mut [0; 2]) {
                let _ = write!(escaped, "\\u{unit:04x}");
            }
        } else {
            escaped.push(character);
        }
    }
    escaped
}
