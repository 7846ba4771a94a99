//! Decodes UTF-8, and UTF-16 with a byte order mark.

use std::borrow::Cow;

use crate::error::{Error, Position};
use crate::limits;

/// Returns the text of a file without its byte order mark.
///
/// # Errors
/// Fails if the file exceeds [`limits::MAX_BYTES`], or is neither UTF-8 nor UTF-16 with a byte order mark.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, Error> {
    match decode_lossy(bytes)? {
        (text, None) => Ok(text),
        (_, Some(position)) => {
            Err(position.error("the text has an invalid encoding; save the file as UTF-8"))
        }
    }
}

/// Decodes a file, and replaces invalid bytes with U+FFFD as kubectl does. Also returns the position of the first replacement.
pub(crate) fn decode_lossy(bytes: &[u8]) -> Result<(Cow<'_, str>, Option<Position>), Error> {
    limits::check_size(bytes)?;
    let (text, invalid) = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => utf8(rest),
    };
    // The parser would take a zero byte for the end of the file.
    if let Some((before, _)) = text.split_once('\0') {
        let message = "the file has a zero byte, so it is binary or has an unsupported encoding; save it as UTF-8 text";
        return Err(Position::START.after(before).error(message));
    }
    Ok((text, invalid))
}

fn utf8(bytes: &[u8]) -> (Cow<'_, str>, Option<Position>) {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return (text.into(), None);
    }
    let first = bytes.utf8_chunks().next();
    let invalid = first.map(|chunk| Position::START.after(chunk.valid()));
    (String::from_utf8_lossy(bytes), invalid)
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> (Cow<'_, str>, Option<Position>) {
    let (pairs, odd_byte) = bytes.as_chunks();
    let characters = char::decode_utf16(pairs.iter().copied().map(unit)).map(Result::ok);
    let (mut text, mut invalid) = (String::new(), None);
    for character in characters.chain(odd_byte.iter().map(|_| None)) {
        if character.is_none() && invalid.is_none() {
            invalid = Some(Position::START.after(&text));
        }
        text.push(character.unwrap_or(char::REPLACEMENT_CHARACTER));
    }
    (text.into(), invalid)
}
