//! Checks that a text is JSON that [`serde_json::Value`] can hold, without building the value.
//!
//! Skipping over JSON accepts more than reading it: half a character, and a number beyond the range of `f64`.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

/// The key by which `serde_json` recognizes its own raw values. It would replace the object with what the value of that key spells.
const RAW_VALUE_KEY: &str = "$serde_json::private::RawValue";

pub(super) fn check(text: &str) -> Result<(), serde_json::Error> {
    serde_json::from_str::<Readable>(text).map(drop)
}

/// Returns whether [`check`] may refuse JSON that a server or a serializer has written. Neither writes a number out of range.
pub(super) fn is_suspect(text: &str) -> bool {
    ["\\ud", "\\uD", "$serde_json"]
        .iter()
        .any(|part| text.contains(part))
}

/// Returns the UTF-16 unit whose escape starts the text.
fn unit_at(text: &str) -> Option<u16> {
    u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok()
}

/// Returns the character whose two escapes start the text.
pub(super) fn pair_at(text: &str) -> Option<char> {
    let units = [unit_at(text)?, unit_at(text.get(6..)?)?];
    let character = char::decode_utf16(units).next()?.ok()?;
    (character.len_utf16() == 2).then_some(character)
}

/// Splits well-formed JSON into its strings and numbers, each with the text before it. The last item has only that text.
fn scalars(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        let start = text.find(|next| matches!(next, '"' | '-' | '0'..='9'));
        let (before, from) = text.split_at(start.unwrap_or(text.len()));
        let mut values = serde_json::Deserializer::from_str(from).into_iter::<&RawValue>();
        let Some(Ok(value)) = values.next() else {
            return Some((text, ""));
        };
        rest = from.get(value.get().len()..);
        Some((before, value.get()))
    })
}

/// Returns well-formed JSON with quotes around each number that is beyond the range of `f64`.
pub(super) fn with_huge_numbers_quoted(text: &str) -> String {
    let parts = scalars(text).flat_map(|(before, value)| {
        let is_huge = !value.is_empty() && !value.starts_with('"') && check(value).is_err();
        let quote = if is_huge { "\"" } else { "" };
        [before, quote, value, quote]
    });
    parts.collect()
}

/// Returns the first integer that neither `i64` nor `f64` holds.
pub(super) fn inexact_integer(text: &str) -> Option<&str> {
    /// Every integer with fewer digits fits into `i64`.
    const DIGITS: usize = 19;
    // Few texts pass this check, which looks at a fraction of the bytes. Such a run of digits covers one whole chunk.
    let (chunks, _) = text.as_bytes().as_chunks::<{ DIGITS.div_ceil(2) }>();
    chunks
        .iter()
        .find(|chunk| chunk.iter().all(u8::is_ascii_digit))?;
    scalars(text).map(|(_, value)| value).find(|value| {
        value.len() >= DIGITS
            && !value.contains(['"', '.', 'e', 'E'])
            && value.parse::<i64>().is_err()
            && value
                .parse::<f64>()
                .is_ok_and(|near| near.to_string() != *value)
    })
}

/// Returns whether the text has U+FFFD, and an object of it has a key twice. The value is what the text decodes to.
pub(super) fn has_merged_keys(text: &str, value: impl FnOnce() -> Value) -> bool {
    fn keys_in(value: &Value) -> usize {
        match value {
            Value::Object(fields) => fields.len() + fields.values().map(keys_in).sum::<usize>(),
            Value::Array(items) => items.iter().map(keys_in).sum(),
            _ => 0,
        }
    }
    let colons = scalars(text).map(|(before, _)| before.matches(':').count());
    ["\\ufffd", "\u{fffd}"]
        .iter()
        .any(|mark| text.contains(mark))
        && colons.sum::<usize>() > keys_in(&value())
}

/// Returns the text with U+FFFD in place of each escape of half a character, or `None` if it has none.
pub(super) fn without_half_characters(text: &str) -> Option<String> {
    let (mut mended, mut rest, mut has_changed) = (String::with_capacity(text.len()), text, false);
    while let Some(start) = rest.find('\\') {
        let (before, escape) = rest.split_at(start);
        let length = match unit_at(escape) {
            _ if pair_at(escape).is_some() => Some(12),
            Some(0xd800..=0xdfff) => None,
            _ if escape.starts_with("\\\\") => Some(2),
            _ => Some(1),
        };
        let (taken, after) = escape.split_at_checked(length.unwrap_or(6))?;
        mended.extend([before, length.map_or("\\ufffd", |_| taken)]);
        has_changed |= length.is_none();
        rest = after;
    }
    has_changed.then(|| mended + rest)
}

struct Readable;

impl<'de> Deserialize<'de> for Readable {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

impl<'de> Visitor<'de> for Readable {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        while map.next_entry::<Key, Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self, A::Error> {
        while items.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_str<E>(self, _: &str) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }
}

struct Key;

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_str(Self)
    }
}

impl Visitor<'_> for Key {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<Self, E> {
        match key {
            RAW_VALUE_KEY => Err(E::custom(format_args!("the key {key} is reserved"))),
            _ => Ok(self),
        }
    }
}
