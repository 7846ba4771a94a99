//! JSON documents as text.

mod readable;
pub mod yaml_safe;

use std::fmt;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

/// The maximum nesting depth of arrays and objects in a document.
pub const MAX_DEPTH: usize = 100;

/// A well-formed JSON document of at most [`MAX_DEPTH`] levels.
///
/// A document keeps its original text, so it preserves unmodified content byte for byte. This includes numbers beyond 2^53, the order of
/// keys and unknown fields. Only half a character, such as `\ud83d`, becomes U+FFFD, as in Kubernetes. Cloning is cheap.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Document(Arc<str>);

/// The reason why a text is not a valid [`Document`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    /// The text is not JSON.
    #[error("not well-formed JSON: {0}")]
    Malformed(String),
    /// The nesting exceeds [`MAX_DEPTH`].
    #[error("nested more than {MAX_DEPTH} levels deep (at byte {offset})")]
    TooDeep {
        /// The byte offset of the first bracket that exceeds the limit.
        offset: usize,
    },
}

impl Document {
    /// Validates the text with the parser that later reads it. The time is linear in its length.
    ///
    /// # Errors
    /// Fails if the text is not exactly one JSON value, is nested too deeply, or has a number beyond the range of `f64`.
    pub fn parse(text: impl Into<Arc<str>>) -> Result<Self, DocumentError> {
        let text = text.into();
        check_depth(&text)?;
        let malformed = |error: serde_json::Error| DocumentError::Malformed(error.to_string());
        let Err(error) = readable::check(&text) else {
            return Ok(Self(text));
        };
        let mended = readable::without_half_characters(&text).ok_or_else(|| malformed(error))?;
        readable::check(&mended).map_err(malformed)?;
        Ok(Self(mended.into()))
    }

    /// Validates text that the host only passes on. Unlike [`parse`](Self::parse), it accepts a number of any size.
    ///
    /// # Errors
    /// Fails if the text is not exactly one JSON value, or is nested too deeply.
    pub fn parse_opaque(text: impl Into<Arc<str>>) -> Result<Self, DocumentError> {
        let text = text.into();
        check_depth(&text)?;
        serde_json::from_str::<serde::de::IgnoredAny>(&text)
            .map_err(|error| DocumentError::Malformed(error.to_string()))?;
        let mended = readable::without_half_characters(&text);
        Ok(Self(mended.map_or(text, Arc::from)))
    }

    /// Takes JSON that a server or a serializer has written.
    fn of_written(text: Arc<str>) -> Result<Self, DocumentError> {
        if readable::is_suspect(&text) {
            return Self::parse(text);
        }
        check_depth(&text)?;
        Ok(Self(text))
    }

    /// Serializes a value into a document.
    ///
    /// # Errors
    /// Fails if the value cannot be serialized as JSON, or is nested too deeply.
    pub fn of(value: &impl Serialize) -> Result<Self, DocumentError> {
        let text = serde_json::to_string(value)
            .map_err(|error| DocumentError::Malformed(error.to_string()))?;
        Self::of_written(text.into())
    }

    /// Copies JSON that a parser has already validated.
    ///
    /// # Errors
    /// Fails if it is nested too deeply.
    pub fn from_raw(raw: &RawValue) -> Result<Self, DocumentError> {
        Self::of_written(raw.get().into())
    }

    /// Returns the document `null`.
    #[must_use]
    pub fn null() -> Self {
        Self("null".into())
    }

    /// Returns the empty object `{}`.
    #[must_use]
    pub fn empty_object() -> Self {
        Self("{}".into())
    }

    /// Returns the text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the text without copying it.
    pub(crate) fn shared(&self) -> Arc<str> {
        self.0.clone()
    }

    /// Returns the first integer that a Kubernetes API would round.
    pub(crate) fn inexact_integer(&self) -> Option<&str> {
        readable::inexact_integer(&self.0)
    }

    /// Returns whether two keys have become one, because U+FFFD has replaced their half characters.
    pub(crate) fn has_merged_keys(&self) -> bool {
        readable::has_merged_keys(&self.0, || self.to_value())
    }

    /// Returns the length of the text in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// Deserializes the document into a type.
    ///
    /// # Errors
    /// Fails if the document does not match the type.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        serde_json::from_str(&self.0)
    }

    /// Parses the document into a value. 64-bit integers stay exact. Other numbers become `f64`. A number beyond that range, which only
    /// a pass-through argument or a record of an earlier release can hold, becomes its text.
    #[must_use]
    pub fn to_value(&self) -> serde_json::Value {
        let quoted = |_| serde_json::from_str(&readable::with_huge_numbers_quoted(&self.0));
        // What remains is an argument with the reserved key of `serde_json`.
        (self.read().or_else(quoted)).unwrap_or_else(|_| self.as_str().into())
    }
}

impl fmt::Debug for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Serialize for Document {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        use serde::ser::Error as _;
        let raw: &RawValue = serde_json::from_str(&self.0).map_err(S::Error::custom)?;
        raw.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Document {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(deserializer)?;
        // A stored record must open, whatever numbers it holds.
        Self::parse_opaque(Box::<str>::from(raw)).map_err(serde::de::Error::custom)
    }
}

fn check_depth(text: &str) -> Result<(), DocumentError> {
    // Fast path: most documents have too few brackets to be too deep. The count omits empty objects, which add at most one level.
    if opening_brackets(text.as_bytes()) < MAX_DEPTH {
        return Ok(());
    }
    let mut depth = 0usize;
    let mut in_string = false;
    let mut escaped = false;
    for (offset, byte) in text.bytes().enumerate() {
        if in_string {
            match byte {
                _ if escaped => escaped = false,
                b'\\' => escaped = true,
                b'"' => in_string = false,
                _ => {}
            }
            continue;
        }
        match byte {
            b'"' => in_string = true,
            b'{' | b'[' => {
                depth += 1;
                if depth > MAX_DEPTH {
                    return Err(DocumentError::TooDeep { offset });
                }
            }
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    Ok(())
}

/// Counts the characters `[` and `{`, including those in strings. Skips the `{` of an empty object.
fn opening_brackets(text: &[u8]) -> usize {
    // The sum of a chunk fits in a byte, which lets the compiler use vector instructions.
    const CHUNK: usize = 128;
    let following = text.get(1..).unwrap_or_default();
    let count = |(bytes, following): (&[u8], &[u8])| {
        let opens = |(byte, next): (&u8, &u8)| {
            u8::from((*byte == b'[') | (*byte == b'{') & (*next != b'}'))
        };
        usize::from(
            bytes
                .iter()
                .zip(following)
                .map(opens)
                .fold(0, u8::wrapping_add),
        )
    };
    text.chunks(CHUNK)
        .zip(following.chunks(CHUNK))
        .map(count)
        .sum()
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[test]
    fn an_empty_object_counts_as_a_level() {
        let nested =
            |levels: usize| format!("{}{{}},{{}}{}", "[".repeat(levels), "]".repeat(levels));
        assert!(Document::parse(nested(MAX_DEPTH - 1)).is_ok());
        let too_deep = DocumentError::TooDeep { offset: MAX_DEPTH };
        assert_eq!(Document::parse(nested(MAX_DEPTH)), Err(too_deep));
    }

    #[track_caller]
    fn check(text: &str, expected: Expect) {
        let got = match Document::parse(text) {
            Ok(document) => document.to_string(),
            Err(error) => error.to_string(),
        };
        expected.assert_eq(&got);
    }

    #[test]
    fn a_huge_number_in_an_argument_survives_storage_and_hides_nothing() {
        let text = r#"{"a": [-1E400,2], "1e400 \" 3": 1e999}"#;
        let stored = serde_json::to_string(&[Document::parse_opaque(text).unwrap()]).unwrap();
        let [opened]: [Document; 1] = serde_json::from_str(&stored).unwrap();
        assert_eq!(opened.as_str(), text);
        let expected = serde_json::json!({"a": ["-1E400", 2], "1e400 \" 3": "1e999"});
        assert_eq!(opened.to_value(), expected);
    }

    #[test]
    fn only_an_integer_that_a_server_would_round_is_inexact() {
        let exact = r#"[-9223372036854775808, 100000000000000000000, 0.12345678901234567890123, "9223372036854775809""#;
        for (rest, expected) in [
            ("]", None),
            (",9223372036854775809]", Some("9223372036854775809")),
        ] {
            let document = Document::parse(format!("{exact}{rest}")).unwrap();
            assert_eq!(document.inexact_integer(), expected);
        }
    }

    #[test]
    fn text_is_preserved_unchanged() {
        check(
            r#"{"b": 9007199254740993, "a": 1.10, "b": 2}"#,
            expect![[r#"{"b": 9007199254740993, "a": 1.10, "b": 2}"#]],
        );
    }

    #[test]
    fn half_a_character_becomes_the_replacement_character() {
        let text = r#"{"\udc00": ["a\ud83d", "\ud83d\ude80\uDE80", "\\ud83d", "\ud83d\ud83d\ude80é\n"], "b": 1.10}"#;
        let document = Document::parse(text).unwrap();
        let expected = serde_json::json!({"\u{fffd}": ["a\u{fffd}", "🚀\u{fffd}", "\\ud83d", "\u{fffd}🚀é\n"], "b": 1.1});
        assert_eq!(document.to_value(), expected);
        let raw: Box<RawValue> = serde_json::from_str(text).unwrap();
        assert_eq!(Document::from_raw(&raw).unwrap(), document);
        assert_eq!(Document::of(&raw).unwrap(), document);
    }

    #[test]
    fn what_no_value_can_hold_is_rejected() {
        check(
            "[1e999]",
            expect!["not well-formed JSON: number out of range at line 1 column 6"],
        );
        assert!(Document::parse(r#"{"$serde_json::private::RawValue": "1"}"#).is_err());
    }

    proptest::proptest! {
        #[test]
        fn a_document_never_reads_as_null(units: Vec<u16>, number in proptest::num::f64::NORMAL) {
            let escaped = String::from_iter(units.iter().map(|unit| format!("\\u{unit:04x}")));
            let document = Document::parse(format!(r#"["{escaped}", {number:e}]"#)).unwrap();
            assert_eq!(document.to_value(), serde_json::json!([String::from_utf16_lossy(&units), number]));
        }
    }

    #[test]
    fn malformed_json_is_rejected() {
        check(
            "",
            expect!["not well-formed JSON: EOF while parsing a value at line 1 column 0"],
        );
        check(
            "{} {}",
            expect!["not well-formed JSON: trailing characters at line 1 column 4"],
        );
        check(
            r#"{"a": nope}"#,
            expect!["not well-formed JSON: expected ident at line 1 column 8"],
        );
    }

    #[test]
    fn brackets_in_strings_do_not_count() {
        let text = format!("[{:?}]", "[\"{\\".repeat(500));
        assert!(Document::parse(text).is_ok());
    }

    #[test]
    fn nesting_is_limited_to_100_levels() {
        let nested = |n: usize| format!("{}{}", "[".repeat(n), "]".repeat(n));
        assert!(Document::parse(nested(100)).is_ok());
        check(
            &nested(101),
            expect!["nested more than 100 levels deep (at byte 100)"],
        );
        check(
            &nested(1_000_000),
            expect!["nested more than 100 levels deep (at byte 100)"],
        );
        check(
            &"[".repeat(1_000_000),
            expect!["nested more than 100 levels deep (at byte 100)"],
        );
    }
}
