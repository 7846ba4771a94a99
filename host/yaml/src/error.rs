//! Errors, and their positions in a file.

use std::fmt;

use serde::de::{Expected, Unexpected};
use serde_saphyr::granit_parser::Marker;

/// A failure to read or write a document. It shows the line and the column. It does not quote the line, which may hold a secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    position: Option<Position>,
    message: String,
}

impl Error {
    pub(crate) fn new(message: impl Into<String>) -> Self {
        Self {
            position: None,
            message: message.into(),
        }
    }

    /// Sets the position, unless the error already has a more exact one.
    pub(crate) fn at(mut self, position: Position) -> Self {
        self.position.get_or_insert(position);
        self
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(Position { line, column }) = self.position {
            write!(f, "line {line}, column {column}: ")?;
        }
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

impl serde::de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self::new(message.to_string())
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let found = match found {
            Unexpected::Unit => "no value",
            Unexpected::Bool(_) => "a boolean",
            Unexpected::Signed(_) | Unexpected::Unsigned(_) | Unexpected::Float(_) => "a number",
            Unexpected::Seq => "a list",
            Unexpected::Map => "a map",
            _ => "a string",
        };
        Self::new(format!(
            "expected {}, but found {found}",
            in_words(expected)
        ))
    }
}

/// Replaces serde's names of Rust types.
fn in_words(expected: &dyn Expected) -> String {
    match expected.to_string().as_str() {
        "u8" | "u16" | "u32" | "u64" | "usize" | "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a sequence" => "a list",
        name if name.starts_with("struct ") => "a map",
        name if name.starts_with("enum ") => "a name or a map with one key",
        other => other,
    }
    .to_owned()
}

/// A position in a file. Both numbers start at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Position {
    pub line: usize,
    pub column: usize,
}

impl Position {
    pub const START: Self = Self { line: 1, column: 1 };

    pub fn error(self, message: impl Into<String>) -> Error {
        Error::new(message).at(self)
    }

    /// Returns the end of a text that starts here.
    pub fn after(self, text: &str) -> Self {
        let last_line = text.rsplit('\n').next().unwrap_or_default();
        self.advance(text.matches('\n').count(), last_line.chars().count())
    }

    /// Returns the position of a marker in a text that starts here.
    pub fn of(self, marker: &Marker) -> Self {
        self.advance(marker.line().saturating_sub(1), marker.col())
    }

    fn advance(self, lines: usize, columns: usize) -> Self {
        Self {
            line: self.line + lines,
            column: columns + if lines == 0 { self.column } else { 1 },
        }
    }
}
