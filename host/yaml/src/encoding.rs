//! Decodes UTF-8, and UTF-16 with a byte order mark.

use std::borrow::Cow;

use crate::error::{Error, Position};
use crate::limits;

/// Returns the text of a file without its byte order mark.
///
/// # Errors
/// Fails if the file exceeds [`limits::MAX_BYTES`], or is neither UTF-8 nor UTF-16 with a byte order mark.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, Error> {
    limits::check_size(bytes)?;
    match encoding_rs::UTF_8.decode(bytes) {
        (text, _, false) => Ok(text),
        (text, _, true) => {
            let before = text.split(char::REPLACEMENT_CHARACTER).next();
            let position = Position::START.after(before.unwrap_or_default());
            Err(position.error("the text has an invalid encoding; save the file as UTF-8"))
        }
    }
}
