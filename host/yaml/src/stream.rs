//! Splits a file into documents. Like kubectl, the reader finds the separators first, and parses each part alone.

use std::borrow::Cow;

use serde::de::IgnoredAny;
use serde_saphyr::granit_parser::ErrorKind;

use crate::error::{Error, Position};
use crate::limits;
use crate::repair::{Repairer, escape_json};
use crate::tree::{self, Failure, FileState, Node};
use crate::warning::Warnings;

/// The byte order mark. Concatenated files have one at the start of each part.
const BOM: char = '\u{feff}';

type Visit<'v> = &'v mut dyn FnMut(&Node<'_>) -> Result<(), Error>;

/// Visits each document of a file, except the empty ones.
pub(crate) fn read(text: &str, visit: Visit<'_>) -> Result<Warnings, Error> {
    limits::check_size(text.as_bytes())?;
    // The parser would take a zero byte for the end of the file.
    if let Some((before, _)) = text.split_once('\0') {
        let message = "the file has a zero byte, so it is binary or has an unsupported encoding; save it as UTF-8 text";
        return Err(Position::START.after(before).error(message));
    }
    let mut file = FileState::default();
    let mut repairer = Repairer::new(text.len());
    let (mut rest, mut position) = (text, Position::START);
    while !rest.is_empty() {
        rest = rest.trim_start_matches(BOM);
        let json_length = json_length(rest);
        let (length, separator) = match json_length {
            Some(length) => (length, ""),
            None => find_separator(rest),
        };
        let (part, after) = rest.split_at(length);
        if !part.trim_ascii().is_empty() {
            let yaml = match json_length {
                Some(_) => escape_json(part),
                None if part.ends_with('\n') => part.into(),
                // kubectl ends the last line, which matters in a block of text.
                None => format!("{part}\n").into(),
            };
            read_part(&yaml, position, &mut file, &mut repairer, visit)?;
        }
        position = position.after(part).after(separator);
        rest = after.strip_prefix(separator).unwrap_or_default();
    }
    Ok(file.warnings)
}

/// Returns the length of the JSON object at the start of a text.
fn json_length(text: &str) -> Option<usize> {
    text.trim_ascii_start().strip_prefix('{')?;
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    Some(values.byte_offset())
}

/// Returns the offset and the text of the first separator line, or the end of the text. The parser handles a `---` that follows a
/// directive or has content on its line.
fn find_separator(text: &str) -> (usize, &str) {
    let is_blank = |text: &str| matches!(text.trim_start().chars().next(), None | Some('#'));
    let (mut offset, mut follows_directive) = (0, false);
    for line in text.split_inclusive('\n') {
        let is_separator = line
            .trim_start_matches(BOM)
            .strip_prefix("---")
            .is_some_and(is_blank);
        // A lone carriage return ends a line too, so content may follow the comment.
        if is_separator && !follows_directive && !line.trim_end().contains('\r') {
            return (offset, line);
        }
        follows_directive = line.starts_with('%') || (follows_directive && is_blank(line));
        offset += line.len();
    }
    (offset, "")
}

fn read_part(
    part: &str,
    start: Position,
    file: &mut FileState,
    repairer: &mut Repairer,
    visit: Visit<'_>,
) -> Result<(), Error> {
    let mut text = Cow::Borrowed(part);
    loop {
        let before = file.clone();
        let error = match tree::build(&text, start, file) {
            Ok(documents) => return documents.iter().try_for_each(visit),
            Err(Failure::Content(error)) => return Err(error),
            Err(Failure::Syntax(error)) => error,
        };
        let Some(repaired) = repairer.repair(&text, &error) else {
            let position = start.of(error.marker());
            return Err(match error.kind() {
                ErrorKind::RecursionLimitExceeded => limits::too_deep().at(position),
                _ => position.error(format!(
                    "invalid YAML: {}{}",
                    error.info(),
                    hint(&text, error.marker().line())
                )),
            });
        };
        (text, *file) = (repaired.into(), before);
    }
}

/// Names an invisible cause of a syntax error. The parser often notices it one line later.
fn hint(text: &str, line: usize) -> &'static str {
    let mut nearby = text.lines().take(line).skip(line.saturating_sub(2));
    match nearby.any(|line| line.contains('\u{a0}')) {
        true => "; replace the no-break space (U+00A0) in or above this line with a space",
        false => "",
    }
}
