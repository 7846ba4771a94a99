//! Rewrites syntax that kubectl accepts and YAML 1.2 forbids. The parser finds each place, and a repair keeps all line numbers.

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
            ErrorKind::InvalidQuotedScalarIndent | ErrorKind::TabInIndentation => {
                self.indent_string(text, before)
            }
            _ => None,
        }
    }

    /// Indents the continuation lines of the quoted string in which `prefix` ends. Their indentation is not part of the value.
    fn indent_string(&mut self, text: &str, prefix: &str) -> Option<String> {
        let unclosed = tree::parser(prefix.trim_ascii_end()).find_map(Result::err)?;
        let (before, rest) = text.split_at_checked(unclosed.marker().byte_offset()?)?;
        let (string, after) = rest.split_at_checked(quoted_length(rest)?)?;
        let indent = unclosed.marker().col() + 1;
        self.spend(string.lines().count().checked_mul(indent)?)?;
        let indented = string.replace('\n', &format!("\n{}", " ".repeat(indent)));
        (indented != string).then(|| format!("{before}{indented}{after}"))
    }

    fn spend(&mut self, bytes: usize) -> Option<()> {
        self.bytes_left = self.bytes_left.checked_sub(bytes)?;
        Some(())
    }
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
