//! Warnings about input that kubectl accepts, but that probably does not mean what its author intended.

use std::fmt;

use crate::error::{Error, Position};

/// The number of warnings that the reader keeps for one file.
const MAX_WARNINGS: usize = 20;
/// The number of characters of a key that a message shows.
const MAX_KEY_CHARS: usize = 317;

/// A warning, which shows its line and column.
#[derive(Debug, Clone)]
pub struct Warning(Error);

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The warnings of a file.
#[derive(Debug, Clone, Default)]
pub struct Warnings {
    list: Vec<Warning>,
    first_repeated_key: Option<(Position, String)>,
}

impl Warnings {
    /// Returns the warnings. If a file has too many, the last one says so.
    pub fn iter(&self) -> impl Iterator<Item = &Warning> {
        self.list.iter()
    }

    /// Returns the line and the name of the first key that a map repeats.
    pub fn first_repeated_key(&self) -> Option<(usize, &str)> {
        let (position, key) = self.first_repeated_key.as_ref()?;
        Some((position.line, key))
    }

    pub(crate) fn refuse_repeated_key(&self) -> Result<(), Error> {
        match &self.first_repeated_key {
            Some((position, key)) => {
                Err(position.error(format!("the key {key:?} is repeated; remove one of them")))
            }
            None => Ok(()),
        }
    }

    pub(crate) fn push(&mut self, position: Position, message: fmt::Arguments<'_>) {
        let message = match self.list.len() {
            ..MAX_WARNINGS => message.to_string(),
            MAX_WARNINGS => "the file has more warnings; fix the others to see them".to_owned(),
            _ => return,
        };
        self.list.push(Warning(position.error(message)));
    }

    pub(crate) fn push_repeated_key(&mut self, position: Position, key: &str) {
        let key = shortened(key);
        self.first_repeated_key
            .get_or_insert_with(|| (position, key.to_owned()));
        self.push(
            position,
            format_args!(
                "the key {key:?} is repeated, and its last value wins; remove one of them"
            ),
        );
    }
}

/// Returns the part of a key that a message shows. Every valid key of a label fits.
pub(crate) fn shortened(key: &str) -> &str {
    let end = key.char_indices().nth(MAX_KEY_CHARS);
    end.and_then(|(end, _)| key.get(..end)).unwrap_or(key)
}
