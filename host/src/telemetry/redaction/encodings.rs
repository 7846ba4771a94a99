//! The forms in which a secret can appear in a text.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::Value;

use super::MIN_LENGTH;

/// Returns the encodings of a text of at least [`MIN_LENGTH`] bytes: verbatim, escaped once or twice, and in base64.
/// Every text yields the same number of encodings, in the same order.
pub(crate) fn encodings(text: &str) -> Vec<String> {
    let (plain, html) = (json(text), go_json(text));
    // Python escapes all non-ASCII characters.
    let ascii = escaped(&plain, |character| !character.is_ascii());
    // The host quotes names in this way.
    let debug = unquoted(&format!("{text:?}"));
    // An API server quotes a rejected object, whose strings may hold JSON.
    let rejected = go_quoted(&go_json(&plain));
    let once = [plain, ascii, html, go_quoted(text)];
    let mut encodings = vec![text.to_owned()];
    encodings.extend_from_slice(&once);
    encodings.push(debug);
    // Most texts have few distinct forms.
    let mut twice = BTreeMap::new();
    for inner in &once {
        let forms = twice
            .entry(inner)
            .or_insert_with(|| [json(inner), go_json(inner), go_quoted(inner)]);
        encodings.extend_from_slice(forms.as_slice());
    }
    encodings.push(rejected);
    encodings.extend(base64_encodings(text.as_bytes()));
    encodings
}

/// Returns whether a text has only the characters of base64 and a few separators. No format escapes them.
pub(crate) fn is_encoded(text: &str) -> bool {
    text.bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"+/=-_:.".contains(&byte))
}

/// Returns a text without what a handler may trim from a file.
pub(crate) fn trimmed(text: &str) -> &str {
    text.trim_matches(is_padding)
}

/// Returns whether a character is white space or a byte order mark.
pub(crate) fn is_padding(character: char) -> bool {
    character.is_whitespace() || character == '\u{feff}'
}

fn unquoted(quoted: &str) -> String {
    quoted.get(1..quoted.len() - 1).unwrap_or(quoted).to_owned()
}

fn json(text: &str) -> String {
    unquoted(&Value::from(text).to_string())
}

/// Go also escapes the characters that are special in HTML.
fn go_json(text: &str) -> String {
    escaped(&json(text), |character| {
        matches!(character, '<' | '>' | '&' | '\u{2028}' | '\u{2029}')
    })
}

/// Escapes a text like Go's `%q`.
fn go_quoted(text: &str) -> String {
    // After the first character of a text, Rust and Go agree on what is printable.
    let is_printable = |character: char| {
        character.is_alphanumeric() || format!(" {character}").escape_debug().count() == 2
    };
    let mut quoted = String::with_capacity(text.len());
    for character in text.chars() {
        let code = u32::from(character);
        let _ = match character {
            '"' | '\\' | '\n' | '\r' | '\t' => write!(quoted, "{}", character.escape_default()),
            '\x07' => quoted.write_str(r"\a"),
            '\x08' => quoted.write_str(r"\b"),
            '\x0b' => quoted.write_str(r"\v"),
            '\x0c' => quoted.write_str(r"\f"),
            _ if character.is_ascii_control() => write!(quoted, "\\x{code:02x}"),
            _ if character.is_ascii() || is_printable(character) => quoted.write_char(character),
            _ if code <= 0xffff => write!(quoted, "\\u{code:04x}"),
            _ => write!(quoted, "\\U{code:08x}"),
        };
    }
    quoted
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
