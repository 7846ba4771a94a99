//! Reads and writes YAML and JSON with the meaning that kubectl gives them. The crate has no I/O, so modules use it too.
//!
//! ```
//! let volume: serde_json::Value = configurator_yaml::from_str("{defaultMode: 0400, optional: yes}")?;
//! assert_eq!(volume, serde_json::json!({"defaultMode": 256, "optional": true}));
//! # Ok::<(), configurator_yaml::Error>(())
//! ```
//!
//! serde-saphyr's parser handles the syntax. Its deserializer has no options for kubectl's numbers, keys and merges, so this crate builds
//! the values from the parser's events. `docs/reference/program.md` describes the rules.

mod deserializer;
mod encoding;
mod error;
pub mod limits;
pub mod list;
mod repair;
mod scalar;
mod stream;
mod tree;
mod warning;
mod writer;

#[cfg(test)]
mod tests;

use serde::de::DeserializeOwned;

pub use crate::encoding::decode;
pub use crate::error::Error;
use crate::error::Position;
use crate::tree::Node;
pub use crate::warning::{Warning, Warnings};
pub use crate::writer::to_string;

/// A document of a file.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Document<T> {
    /// The line on which the content starts. The first line is 1.
    pub line: usize,
    /// The content.
    pub value: T,
}

/// Reads all documents of a file, except the empty ones. Show the warnings to the user.
///
/// # Errors
/// Fails if the file is malformed, exceeds one of the [`limits`], or has a document that does not fit `T`.
pub fn read<T: DeserializeOwned>(bytes: &[u8]) -> Result<(Vec<Document<T>>, Warnings), Error> {
    read_text(&decode(bytes)?)
}

fn read_text<T: DeserializeOwned>(text: &str) -> Result<(Vec<Document<T>>, Warnings), Error> {
    let mut documents = Vec::new();
    let warnings = stream::read(text, &mut |node| {
        documents.push(Document {
            line: node.position.line,
            value: node.to()?,
        });
        Ok(())
    })?;
    Ok((documents, warnings))
}

/// Reads the only document of a file. An empty file counts as `null`.
///
/// # Errors
/// Fails as [`read`] does, or if the file has a second document.
pub fn read_one<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, Warnings), Error> {
    read_one_text(&decode(bytes)?)
}

fn read_one_text<T: DeserializeOwned>(text: &str) -> Result<(T, Warnings), Error> {
    let mut value = None;
    let warnings = stream::read(text, &mut |node| {
        if value.is_some() {
            let message =
                "expected one document, but a second one starts here; move it to its own file";
            return Err(node.position.error(message));
        }
        value = Some(node.to()?);
        Ok(())
    })?;
    let value = value.map_or_else(|| Node::null(Position::START).to(), Ok)?;
    Ok((value, warnings))
}

/// Reads the only document of a file, for a caller that shows no warnings.
///
/// # Errors
/// Fails as [`read_one`] does, or if a key is repeated.
pub fn from_slice<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Error> {
    from_str(&decode(bytes)?)
}

/// Reads the only document of a text, for a caller that shows no warnings.
///
/// # Errors
/// Fails as [`read_one`] does, or if a key is repeated.
pub fn from_str<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    let (value, warnings) = read_one_text(text)?;
    warnings.refuse_repeated_key()?;
    Ok(value)
}

/// Reads all documents of a text, except the empty ones, for a caller that shows no warnings.
///
/// # Errors
/// Fails as [`read`] does, or if a key is repeated.
pub fn from_multiple<T: DeserializeOwned>(text: &str) -> Result<Vec<T>, Error> {
    let (documents, warnings) = read_text(text)?;
    warnings.refuse_repeated_key()?;
    Ok(Vec::from_iter(
        documents.into_iter().map(|document| document.value),
    ))
}
