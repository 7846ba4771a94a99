//! Writes YAML.

use serde::Serialize;

use crate::error::Error;

/// Returns a YAML document that has the meaning of `value` both in kubectl and in this crate.
///
/// # Errors
/// Fails if the value cannot be serialized.
pub fn to_string<T: Serialize>(value: &T) -> Result<String, Error> {
    let text = write(value, true)?;
    match has_block_that_starts_with_tab(&text) {
        true => write(value, false),
        false => Ok(text),
    }
}

fn write<T: Serialize>(value: &T, prefer_block_scalars: bool) -> Result<String, Error> {
    let options = serde_saphyr::ser_options! { prefer_block_scalars: prefer_block_scalars };
    serde_saphyr::to_string_with_options(value, options)
        .map_err(|error| Error::new(error.to_string()))
}

/// Returns whether the first line of a block starts with a tab. kubectl takes that tab for indentation, and refuses the file.
fn has_block_that_starts_with_tab(text: &str) -> bool {
    let lines = text.lines().map(|line| line.trim_start_matches(' '));
    let lines = lines.filter(|line| !line.is_empty());
    let is_header = |line: &str| line.trim_end_matches(['+', '-']).ends_with('|');
    let mut pairs = lines.clone().zip(lines.skip(1));
    pairs.any(|(header, first)| first.starts_with('\t') && is_header(header))
}
