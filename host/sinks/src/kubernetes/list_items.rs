//! Extracts the items of a JSON list one by one, so that a large list is never in memory as a single string.
//!
//! `serde_json` can also read a list from a stream, but needs five times the CPU time.

use bytes::{Buf, Bytes};
use configurator_background::pause::pause_if_due;
use memchr::memchr2;

use super::chunks::NotUtf8;

/// The name of the field that holds the items, as it appears in the text.
const FIELD: &[u8] = b"\"items\"";
/// The bracket nesting depth directly inside the `items` array.
const ITEMS_DEPTH: usize = 2;

/// The reason why a text is not a valid list.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ListError {
    #[error(transparent)]
    NotText(#[from] NotUtf8),
    /// A comma with nothing before or after it. Holds the index of the missing item.
    #[error("item {0} is empty")]
    EmptyItem(usize),
}

/// Reads the items of a list that arrives in parts.
///
/// It scans only for strings and brackets. The caller must check that each item and the surrounding text are well-formed.
pub(super) struct ListItems<P> {
    parts: P,
    /// The unread remainder of the current part.
    part: Bytes,
    /// The text without the items: `{"metadata":{},"items":[]}`.
    envelope: Vec<u8>,
    /// The offset in `envelope` of the last top-level string, which may be a field name.
    field_start: usize,
    /// The current item.
    item: Vec<u8>,
    is_item_complete: bool,
    /// The number of items before the current one.
    items_read: usize,
    is_in_items: bool,
    /// The number of open brackets.
    depth: usize,
    string: StringState,
}

/// The position of the next byte relative to a JSON string.
#[derive(Debug, Clone, Copy)]
enum StringState {
    Outside,
    Inside,
    /// The next byte follows a backslash.
    Escaped,
}

impl<P: Iterator<Item = Bytes>> ListItems<P> {
    /// Creates a reader. The reader drops each part as soon as it has read the part.
    pub(super) fn new(parts: P) -> Self {
        Self {
            parts,
            part: Bytes::new(),
            envelope: Vec::new(),
            field_start: 0,
            item: Vec::new(),
            is_item_complete: false,
            items_read: 0,
            is_in_items: false,
            depth: 0,
            string: StringState::Outside,
        }
    }

    /// Returns the text of the next item, or `None` at the end of the list. In a background job, it may pause between parts.
    pub(super) fn next(&mut self) -> Result<Option<&str>, ListError> {
        if std::mem::take(&mut self.is_item_complete) {
            self.item.clear();
        }
        loop {
            let run = self.scan_to_delimiter();
            let run = self.part.split_to(run);
            self.text().extend_from_slice(&run);
            if self.part.has_remaining() {
                let byte = self.part.get_u8();
                if self.consume_delimiter(byte)? {
                    self.items_read += 1;
                    self.is_item_complete = true;
                    return Ok(Some(text(&self.item)?));
                }
            } else if let Some(part) = self.parts.next() {
                pause_if_due();
                self.part = part;
            } else {
                return Ok(None);
            }
        }
    }

    /// Supplies a further part after [`next`](Self::next) has returned `None`.
    pub(super) fn resume(&mut self, part: Bytes) {
        self.part = part;
    }

    /// Returns the text without the items that the reader has extracted.
    pub(super) fn envelope(&self) -> Result<&str, NotUtf8> {
        text(&self.envelope)
    }

    /// Returns the buffer that the reader is currently filling.
    fn text(&mut self) -> &mut Vec<u8> {
        match self.is_in_items {
            true => &mut self.item,
            false => &mut self.envelope,
        }
    }

    /// Returns the number of bytes before the next delimiter: a bracket, comma or opening quote outside an item.
    fn scan_to_delimiter(&mut self) -> usize {
        let mut offset = 0;
        while let Some(rest) = self.part.get(offset..)
            && let Some(&byte) = rest.first()
        {
            match self.string {
                StringState::Escaped => self.string = StringState::Inside,
                StringState::Inside => match memchr2(b'"', b'\\', rest) {
                    None => return self.part.len(),
                    Some(skipped) => {
                        offset += skipped;
                        self.string = match rest.get(skipped) {
                            Some(b'"') => StringState::Outside,
                            _ => StringState::Escaped,
                        };
                    }
                },
                StringState::Outside => match byte {
                    b'"' | b'{' | b'[' | b'}' | b']' | b',' if self.depth <= ITEMS_DEPTH => {
                        return offset;
                    }
                    b'"' => self.string = StringState::Inside,
                    b'{' | b'[' => self.depth += 1,
                    b'}' | b']' => self.depth -= 1,
                    _ => {}
                },
            }
            offset += 1;
        }
        offset
    }

    /// Consumes a delimiter, and returns whether it ends an item.
    fn consume_delimiter(&mut self, delimiter: u8) -> Result<bool, ListError> {
        let is_between_items = self.is_in_items && self.depth == ITEMS_DEPTH;
        let has_content = !self.item.trim_ascii().is_empty();
        match delimiter {
            b',' if is_between_items => {
                return match has_content {
                    true => Ok(true),
                    false => Err(ListError::EmptyItem(self.items_read)),
                };
            }
            b'}' | b']' => {
                self.depth = self.depth.saturating_sub(1);
                if is_between_items {
                    self.is_in_items = false;
                    self.envelope.push(delimiter);
                    return match has_content || self.items_read == 0 {
                        true => Ok(has_content),
                        false => Err(ListError::EmptyItem(self.items_read)),
                    };
                }
            }
            b'{' | b'[' => {
                let is_items =
                    delimiter == b'[' && self.depth + 1 == ITEMS_DEPTH && self.is_items_field();
                self.depth += 1;
                if is_items {
                    self.envelope.push(delimiter);
                    self.is_in_items = true;
                    return Ok(false);
                }
            }
            b'"' => {
                self.string = StringState::Inside;
                if !self.is_in_items && self.depth + 1 == ITEMS_DEPTH {
                    self.field_start = self.envelope.len();
                }
            }
            _ => {}
        }
        self.text().push(delimiter);
        Ok(false)
    }

    /// Returns whether the value that starts here belongs to the field `items`.
    fn is_items_field(&self) -> bool {
        let name = self.envelope.get(self.field_start..).unwrap_or_default();
        let colon = name.strip_prefix(FIELD);
        colon.is_some_and(|colon| colon.trim_ascii() == b":")
    }
}

fn text(bytes: &[u8]) -> Result<&str, NotUtf8> {
    str::from_utf8(bytes.trim_ascii()).map_err(|_| NotUtf8)
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use expect_test::{Expect, expect};

    use super::*;

    /// Reads a list split into three parts at every possible position, and prints its items and the surrounding text.
    #[track_caller]
    fn check(list: impl AsRef<[u8]>, expected: Expect) {
        let list = list.as_ref();
        let unsplit = read(&[list]);
        for cut in 0..=list.len() {
            for second_cut in cut..=list.len() {
                let parts = [&list[..cut], &list[cut..second_cut], &list[second_cut..]];
                assert_eq!(read(&parts), unsplit, "{cut} {second_cut}");
            }
        }
        expected.assert_eq(&unsplit);
    }

    fn read(parts: &[&[u8]]) -> String {
        let parts = parts.iter().map(|part| Bytes::copy_from_slice(part));
        let mut items = ListItems::new(parts);
        let mut read = String::new();
        loop {
            match items.next() {
                Ok(Some(item)) => writeln!(read, "{item}").unwrap(),
                Ok(None) => break read + items.envelope().unwrap_or("not UTF-8"),
                Err(error) => break read + &error.to_string(),
            }
        }
    }

    #[test]
    fn items_are_extracted() {
        check(
            r#"{"kind":"L","items":[{"a":"}],{\"€"},{"b":[1,{}]} , {}],"metadata":{}}"#,
            expect![[r#"
                {"a":"}],{\"€"}
                {"b":[1,{}]}
                {}
                {"kind":"L","items":[],"metadata":{}}"#]],
        );
        check(r#" { "items" : [ ] } "#, expect![[r#"{ "items" : [] }"#]]);
        check(
            r#"{"items":["a,b\\",1]}"#,
            expect![[r#"
                "a,b\\"
                1
                {"items":[]}"#]],
        );
    }

    #[test]
    fn other_arrays_are_left_in_place() {
        for other in [
            r#"{"metadata":{"items":[1,2]},"other":[3],"items":{"items":[4]}}"#,
            r#"{"items":"items","a":["items"]}"#,
            r#"[{"items":[1]}]"#,
            r#"["items",[1]]"#,
            r#""items":[1]"#,
        ] {
            assert_eq!(read(&[other.as_bytes()]), other);
        }
    }

    #[test]
    fn malformed_lists_are_not_repaired() {
        check(
            r#"{"items":[1,,2]}"#,
            expect![[r#"
            1
            item 1 is empty"#]],
        );
        check(
            r#"{"items":[1,]}"#,
            expect![[r#"
            1
            item 1 is empty"#]],
        );
        check(r#"{"items":[,1]}"#, expect!["item 0 is empty"]);
        // The caller detects that these lists are malformed.
        check(r#"{"items":[{"a":1}"#, expect![[r#"{"items":["#]]);
        check(
            r#"{"items":[1}]"#,
            expect![[r#"
            1
            {"items":[}]"#]],
        );
        check(
            r#"{"items":[1 2]}}"#,
            expect![[r#"
            1 2
            {"items":[]}}"#]],
        );
        check("]]}}", expect!["]]}}"]);
        check(b"{\"items\":[\"\xff\"]}", expect!["it is not UTF-8"]);
        check(
            b"{\"items\":[1],\"a\":\"\xff\"}",
            expect![[r#"
            1
            not UTF-8"#]],
        );
    }
}
