//! The forms in which a secret can appear in a text.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use serde_json::Value;

use super::MIN_LENGTH;

/// Returns the encodings of a text of at least [`MIN_LENGTH`] bytes: its [`escapes`], and base64.
/// Every text yields the same number of encodings, in the same order.
pub(crate) fn encodings(text: &str) -> Vec<Rc<str>> {
    let encoded = base64_encodings(text.as_bytes()).into_iter().map(Rc::from);
    escapes(text).into_iter().chain(encoded).collect()
}

/// Returns a text verbatim, and escaped once or twice. Most texts have few distinct forms, which share their memory.
pub(super) fn escapes(text: &str) -> Vec<Rc<str>> {
    let mut distinct = BTreeSet::<Rc<str>>::new();
    let mut shared = |form: String| {
        let known = distinct.get(form.as_str()).cloned();
        let form = known.unwrap_or_else(|| form.into());
        distinct.insert(form.clone());
        form
    };
    let (plain, latin1) = (json(text), latin1(text.as_bytes()));
    let [python, python_apostrophes] = python_quoted(text, is_printable);
    let [bytes, bytes_apostrophes] = python_quoted(&latin1, |_| false);
    let [ascii, ascii_apostrophes] = python_quoted(text, |_| false);
    let once = [
        python_json(text),
        plain.clone(),
        go_json(text),
        go_quoted(text),
        python,
        python_apostrophes,
        bytes,
        bytes_apostrophes,
    ]
    .map(&mut shared);
    let others = [
        text.to_owned(),
        // The host quotes names in this way.
        unquoted(&format!("{text:?}")),
        // An API server quotes a rejected object, whose strings may hold JSON.
        go_quoted(&go_json(&plain)),
        ascii,
        ascii_apostrophes,
        json(&latin1),
        latin1,
    ];
    let mut forms = Vec::from(others.map(&mut shared));
    forms.extend_from_slice(&once);
    let mut twice = BTreeMap::new();
    for inner in &once {
        let outer = twice.entry(inner).or_insert_with(|| {
            let [python, python_apostrophes] = python_quoted(inner, is_printable);
            [
                json(inner),
                python_json(inner),
                go_json(inner),
                go_quoted(inner),
                python,
                python_apostrophes,
            ]
            .map(&mut shared)
        });
        forms.extend_from_slice(outer.as_slice());
    }
    forms
}

/// Returns a text with one character for each byte, as JavaScript's `atob` does. Python escapes it in the same way as the bytes.
pub(super) fn latin1(bytes: &[u8]) -> String {
    String::from_iter(bytes.iter().copied().map(char::from))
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

/// Python also escapes all characters after the printable ones of ASCII.
fn python_json(text: &str) -> String {
    escaped(&json(text), |character| character > '~')
}

/// Go also escapes the characters that are special in HTML.
fn go_json(text: &str) -> String {
    escaped(&json(text), |character| {
        matches!(character, '<' | '>' | '&' | '\u{2028}' | '\u{2029}')
    })
}

/// Returns whether Go and Python show a non-ASCII character as it is. After the first character of a text, Rust agrees with them.
fn is_printable(character: char) -> bool {
    character.is_alphanumeric() || format!(" {character}").escape_debug().count() == 2
}

/// Escapes a text like Python's `repr`. That escapes apostrophes depending on the text around the secret, so both forms are returned.
fn python_quoted(text: &str, is_shown: fn(char) -> bool) -> [String; 2] {
    let mut quoted = String::with_capacity(text.len());
    for character in text.chars() {
        let code = u32::from(character);
        let _ = match character {
            '\\' | '\n' | '\r' | '\t' => write!(quoted, "{}", character.escape_default()),
            ' '..='~' => quoted.write_char(character),
            _ if !character.is_ascii() && is_shown(character) => quoted.write_char(character),
            _ if code <= 0xff => write!(quoted, "\\x{code:02x}"),
            _ if code <= 0xffff => write!(quoted, "\\u{code:04x}"),
            _ => write!(quoted, "\\U{code:08x}"),
        };
    }
    let with_apostrophes = quoted.replace('\'', r"\'");
    [quoted, with_apostrophes]
}

/// Escapes a text like Go's `%q`.
fn go_quoted(text: &str) -> String {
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

/// Returns the text that a value holds in base64.
pub(crate) fn decoded_text(value: &str) -> Option<String> {
    String::from_utf8(STANDARD.decode(value).ok()?).ok()
}

/// Parses a string that contains a JSON object or array.
pub(crate) fn parse_embedded_json(text: &str) -> Option<serde_json::Value> {
    // With this escape for a backslash, a small text can nest hundreds of strings, and each would double the size of the placeholder.
    let nests_cheaply = || text.contains(r"\u005c") || text.contains(r"\u005C");
    let is_json = text.trim_start().starts_with(['{', '[']) && !nests_cheaply();
    is_json.then(|| serde_json::from_str(text).ok()).flatten()
}
