//! Reads plain or compressed YAML and JSON.

use std::io::Read as _;

use configurator_sdk::{HandlerError, log};
use flate2::read::MultiGzDecoder;
use serde_json::Value;

/// The maximum size of a text after decompression, in bytes.
pub const MAX_TEXT: usize = configurator_yaml::limits::MAX_BYTES;

/// The first bytes of a gzip file.
const GZIP: [u8; 2] = [0x1f, 0x8b];

/// Reads the documents of a file, which may be compressed by gzip.
///
/// # Errors
/// Fails fatally if the file has invalid gzip data, decompresses to more than [`MAX_TEXT`] bytes, or is neither YAML nor JSON. The
/// message starts with the location.
pub fn read(bytes: Vec<u8>, location: &str) -> Result<Vec<Value>, HandlerError> {
    let bytes = match bytes.starts_with(&GZIP) {
        true => decompress(&bytes, location)?,
        false => bytes,
    };
    parse_bytes(&bytes, location)
}

/// Reads the documents of a text.
///
/// # Errors
/// Fails fatally if the text is neither YAML nor JSON. The message starts with the location.
pub fn parse(text: &str, location: &str) -> Result<Vec<Value>, HandlerError> {
    parse_bytes(text.as_bytes(), location)
}

fn parse_bytes(bytes: &[u8], location: &str) -> Result<Vec<Value>, HandlerError> {
    let (documents, warnings) = configurator_yaml::read::<Value>(bytes)
        .map_err(|error| HandlerError::fatal(format!("{location}: {error}")))?;
    for warning in warnings.iter() {
        log::warn(&format!("{location}: {warning}"));
    }
    Ok(Vec::from_iter(
        documents.into_iter().map(|document| document.value),
    ))
}

fn decompress(bytes: &[u8], location: &str) -> Result<Vec<u8>, HandlerError> {
    let mut text = Vec::new();
    // Read one byte past the limit to detect oversized input.
    let mut decoder = MultiGzDecoder::new(bytes).take(MAX_TEXT as u64 + 1);
    decoder
        .read_to_end(&mut text)
        .map_err(|error| HandlerError::fatal(format!("{location}: invalid gzip: {error}")))?;
    if text.len() > MAX_TEXT {
        return Err(HandlerError::fatal(format!(
            "{location}: the decompressed text has more than {MAX_TEXT} bytes; split the file"
        )));
    }
    Ok(text)
}
