//! Rewrites syntax that kubectl accepts and YAML 1.2 forbids. The parser finds each place, and a repair keeps all line numbers.

use std::borrow::Cow;

use serde_saphyr::granit_parser::{ErrorKind, ScanError};

use crate::tree;

/// The bytes that the reader may parse again for a file, in addition to [`PASSES`] times its size.
const BASE_BYTES: usize = 4 << 20;
const PASSES: usize = 4;

/// Repairs the documents of one file. Each repair parses its document again, so a budget keeps the total time linear.
pub(crate) struct Repairer {
    bytes_left: usize,
}

impl Repairer {
    pub fn new(file_bytes: usize) -> Self {
        Self {
            bytes_left: BASE_BYTES + PASSES * file_bytes,
        }
    }

    /// Returns the text without this error. Returns `None` if the error has no repair, or the budget is exhausted.
    pub fn repair(&mut self, text: &str, error: &ScanError) -> Option<String> {
        self.spend(text.len())?;
        let (before, after) = text.split_at_checked(error.marker().byte_offset()?)?;
        match error.kind() {
            // `"a"# comment`
            ErrorKind::CommentNotSeparated
            | ErrorKind::InvalidTrailingDoubleQuotedScalar
            | ErrorKind::InvalidTrailingSingleQuotedScalar
                if after.starts_with('#') =>
            {
                Some(format!("{before} {after}"))
            }
            // `[-f, -]`
            ErrorKind::PlainScalarStartsWithDashFlowIndicator => {
                Some(format!("{before}'-'{}", after.strip_prefix('-')?))
            }
            // `"it\'s"`
            ErrorKind::UnknownQuotedScalarEscape => {
                let (string, after) = after.split_at_checked(quoted_length(after)?)?;
                let parts = string.split(r"\\").map(|part| part.replace(r"\'", "'"));
                let repaired = Vec::from_iter(parts).join(r"\\");
                (repaired != string).then(|| format!("{before}{repaired}{after}"))
            }
            // A `|` directly below its key, as Helm's `toYaml` and `nindent` can produce.
            ErrorKind::SimpleKeyExpected
                if after.starts_with(['|', '>']) && before.trim_end().ends_with([':', '-']) =>
            {
                Some(format!("{before} {after}"))
            }
            ErrorKind::TabInBlockIndentation => self.indent_tabs(text, before),
            _ => None,
        }
    }

    /// Puts spaces before the tabs that indent the lines in brackets, as in pasted JSON. Starts at the line in which `prefix` ends.
    fn indent_tabs(&mut self, text: &str, prefix: &str) -> Option<String> {
        let (before, rest) = text.split_at_checked(prefix.rfind('\n')? + 1)?;
        let unclosed = tree::parser(before).find_map(Result::err)?;
        let ErrorKind::UnclosedFlowCollection { .. } = unclosed.kind() else {
            return None;
        };
        let indent = " ".repeat(unclosed.marker().col() + 1);
        let (mut repaired, mut lines) = (before.to_owned(), rest.split_inclusive('\n').peekable());
        while let Some(line) = lines.next_if(|line| line.trim_start_matches(' ').starts_with('\t'))
        {
            self.spend(indent.len())?;
            repaired.extend([indent.as_str(), line]);
        }
        repaired.extend(lines);
        (repaired != text).then_some(repaired)
    }

    fn spend(&mut self, bytes: usize) -> Option<()> {
        self.bytes_left = self.bytes_left.checked_sub(bytes)?;
        Some(())
    }
}

/// Escapes the characters that a JSON string can contain and YAML cannot.
pub(crate) fn escape_json(json: &str) -> Cow<'_, str> {
    let is_forbidden =
        |character: char| matches!(character, '\u{7f}'..='\u{9f}' | '\u{fffe}' | '\u{ffff}');
    if !json.contains(is_forbidden) {
        return json.into();
    }
    let mut escaped = String::new();
    for character in json.chars() {
        match is_forbidden(character) {
            true => escaped += &format!("\\u{:04x}", u32::from(character)),
            false => escaped.push(character),
        }
    }
    escaped.into()
}

/// Returns the length of the quoted string at the start of a text, if it is closed.
fn quoted_length(text: &str) -> Option<usize> {
    let (quote, mut rest) = text.as_bytes().split_first()?;
    loop {
        rest = match (quote, rest) {
            (b'"', [b'\\', _, rest @ ..]) | (b'\'', [b'\'', b'\'', rest @ ..]) => rest,
            (b'"', [b'"', rest @ ..]) | (b'\'', [b'\'', rest @ ..]) => {
                return Some(text.len() - rest.len());
            }
            (b'"' | b'\'', [_, rest @ ..]) => rest,
            _ => return None,
        };
    }
}
