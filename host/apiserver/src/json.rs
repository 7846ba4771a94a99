//! Parses JSON as a Kubernetes server does, with Go's error messages, and with detection of duplicate fields.

use std::collections::BTreeSet;
use std::fmt::{self, Write as _};

use serde::de::{DeserializeSeed, Deserializer, Error as _, MapAccess, SeqAccess, Visitor};
use serde_json::map::Entry;
use serde_json::{Map, Number, Value};

/// The maximum total size in bytes of the paths that [`parse`] returns. The result includes the first path even if it is longer.
const MAX_PATH_BYTES: usize = 16 << 10;
/// The deepest nesting that serde_json reads.
const MAX_DEPTH: usize = 127;

/// Parses a document, and returns it with the paths of its duplicate fields. The last value of a duplicate field wins, except that the
/// parser merges two objects.
pub(crate) fn parse(body: &[u8]) -> Result<(Value, Vec<String>), String> {
    let mut duplicates: Vec<String> = Vec::new();
    let mut remaining_bytes = MAX_PATH_BYTES;
    let value = walk(body, &mut |path, is_duplicate| {
        if is_duplicate && (duplicates.is_empty() || path.len() <= remaining_bytes) {
            remaining_bytes = remaining_bytes.saturating_sub(path.len());
            duplicates.push(path.to_owned());
        }
        true
    })?;
    Ok((value, duplicates))
}

/// Reads a document. Calls `on_field` for each field, in order, with its path and whether it is a duplicate in its object. If `on_field`
/// returns false, the reader does not call it for the content of this field.
pub(crate) fn walk(
    body: &[u8],
    on_field: &mut dyn FnMut(&str, bool) -> bool,
) -> Result<Value, String> {
    let mut input = serde_json::Deserializer::from_slice(body);
    let reader = Reader {
        path: &mut String::new(),
        on_field,
        is_ignored: false,
        before: None,
    };
    reader
        .deserialize(&mut input)
        .and_then(|value| input.end().map(|()| value))
        .map_err(|error| {
            let syntax_error = check_syntax(body, MAX_DEPTH).err();
            syntax_error.unwrap_or_else(|| error.to_string())
        })
}

struct Reader<'a> {
    /// The path of the value. All readers share it, because a copy for each field would take quadratic time.
    path: &'a mut String,
    /// The callback that receives the path of each field, and whether the field is a duplicate.
    on_field: &'a mut dyn FnMut(&str, bool) -> bool,
    /// True if the reader does not call `on_field` for the content of this value.
    is_ignored: bool,
    /// The earlier value of a duplicate field.
    before: Option<Value>,
}

impl<'de> DeserializeSeed<'de> for Reader<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, input: D) -> Result<Value, D::Error> {
        input.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Reader<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any JSON value")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Bool(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E: serde::de::Error>(self, value: f64) -> Result<Value, E> {
        Number::from_f64(value)
            .map(Value::Number)
            .ok_or_else(|| E::custom("a number is out of range"))
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(Value::String(value.to_owned()))
    }

    fn visit_string<E>(self, value: String) -> Result<Value, E> {
        Ok(Value::String(value))
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut list = Vec::new();
        let length = self.path.len();
        loop {
            // Writing to a string cannot fail.
            let _ = write!(self.path, "[{}]", list.len());
            let item = items.next_element_seed(Reader {
                path: &mut *self.path,
                on_field: &mut *self.on_field,
                is_ignored: self.is_ignored,
                before: None,
            })?;
            self.path.truncate(length);
            match item {
                Some(value) => list.push(value),
                None => return Ok(Value::Array(list)),
            }
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        let mut map = match self.before {
            Some(Value::Object(before)) => before,
            _ => Map::new(),
        };
        // Merge a duplicate object into the earlier one.
        // A field of the earlier object may appear once more without counting as a duplicate.
        let mut inherited: BTreeSet<String> = map.keys().cloned().collect();
        let length = self.path.len();
        while let Some(name) = fields.next_key::<String>()? {
            if length > 0 {
                self.path.push('.');
            }
            self.path.push_str(&name);
            let mut entry = map.entry(name);
            let before = match &mut entry {
                Entry::Occupied(earlier) => Some(earlier.get_mut().take()),
                Entry::Vacant(_) => None,
            };
            let is_duplicate = before.is_some() && !inherited.remove(entry.key());
            let is_ignored = self.is_ignored || !(self.on_field)(self.path, is_duplicate);
            let value = fields
                .next_value_seed(Reader {
                    path: &mut *self.path,
                    on_field: &mut *self.on_field,
                    is_ignored,
                    before,
                })
                .map_err(A::Error::custom)?;
            self.path.truncate(length);
            *entry.or_insert(Value::Null) = value;
        }
        Ok(Value::Object(map))
    }
}

/// Returns whether a document exceeds `max_depth` levels before its first syntax error.
pub(crate) fn is_too_deep(body: &[u8], max_depth: usize) -> bool {
    check_syntax(body, max_depth).is_err_and(|error| error == TOO_DEEP)
}

/// Finds the first syntax error, or the first value below `max_depth` levels.
pub(crate) fn check_syntax(body: &[u8], max_depth: usize) -> Result<(), String> {
    let mut scanner = Scanner {
        rest: body,
        levels_left: max_depth,
    };
    scanner.document()
}

/// A scanner that finds the first syntax error and reports it with Go's message.
struct Scanner<'a> {
    rest: &'a [u8],
    /// The number of further levels that the scanner may enter.
    levels_left: usize,
}

const TOO_DEEP: &str = "exceeded max depth";
const UNEXPECTED_END: &str = "unexpected end of JSON input";

impl Scanner<'_> {
    fn document(&mut self) -> Result<(), String> {
        self.value()?;
        match self.peek() {
            None => Ok(()),
            Some(byte) => Err(unexpected(byte, "after top-level value")),
        }
    }

    /// Skips whitespace and returns the next byte.
    fn peek(&mut self) -> Option<u8> {
        let spaces = self
            .rest
            .iter()
            .take_while(|byte| matches!(byte, b' ' | b'\t' | b'\r' | b'\n'))
            .count();
        self.skip(spaces);
        self.rest.first().copied()
    }

    fn skip(&mut self, count: usize) {
        self.rest = self.rest.get(count..).unwrap_or_default();
    }

    fn next(&mut self) -> Result<u8, String> {
        let byte = self.rest.first().copied().ok_or(UNEXPECTED_END)?;
        self.skip(1);
        Ok(byte)
    }

    fn value(&mut self) -> Result<(), String> {
        match self.peek().ok_or(UNEXPECTED_END)? {
            b'{' => self.nested(Self::object),
            b'[' => self.nested(Self::array),
            b'"' => self.string(),
            b't' => self.literal("true"),
            b'f' => self.literal("false"),
            b'n' => self.literal("null"),
            b'-' | b'0'..=b'9' => self.number(),
            other => Err(unexpected(other, "looking for beginning of value")),
        }
    }

    fn nested(&mut self, scan: fn(&mut Self) -> Result<(), String>) -> Result<(), String> {
        self.levels_left = self.levels_left.checked_sub(1).ok_or(TOO_DEEP)?;
        scan(self)?;
        self.levels_left += 1;
        Ok(())
    }

    fn object(&mut self) -> Result<(), String> {
        const KEY: &str = "looking for beginning of object key string";
        self.skip(1);
        if self.peek() == Some(b'}') {
            self.skip(1);
            return Ok(());
        }
        loop {
            match self.peek().ok_or(UNEXPECTED_END)? {
                b'"' => self.string()?,
                other => return Err(unexpected(other, KEY)),
            }
            match self.peek().ok_or(UNEXPECTED_END)? {
                b':' => self.skip(1),
                other => return Err(unexpected(other, "after object key")),
            }
            self.value()?;
            match self.peek().ok_or(UNEXPECTED_END)? {
                b',' => self.skip(1),
                b'}' => {
                    self.skip(1);
                    return Ok(());
                }
                other => return Err(unexpected(other, "after object key:value pair")),
            }
        }
    }

    fn array(&mut self) -> Result<(), String> {
        self.skip(1);
        if self.peek() == Some(b']') {
            self.skip(1);
            return Ok(());
        }
        loop {
            self.value()?;
            match self.peek().ok_or(UNEXPECTED_END)? {
                b',' => self.skip(1),
                b']' => {
                    self.skip(1);
                    return Ok(());
                }
                other => return Err(unexpected(other, "after array element")),
            }
        }
    }

    fn string(&mut self) -> Result<(), String> {
        self.skip(1);
        loop {
            match self.next()? {
                b'"' => return Ok(()),
                b'\\' => match self.next()? {
                    b'u' => {
                        for _ in 0..4 {
                            let digit = self.next()?;
                            if !digit.is_ascii_hexdigit() {
                                return Err(unexpected(
                                    digit,
                                    "in \\u hexadecimal character escape",
                                ));
                            }
                        }
                    }
                    b'b' | b'f' | b'n' | b'r' | b't' | b'\\' | b'/' | b'"' => {}
                    other => return Err(unexpected(other, "in string escape code")),
                },
                control if control < 0x20 => return Err(unexpected(control, "in string literal")),
                _ => {}
            }
        }
    }

    fn literal(&mut self, word: &str) -> Result<(), String> {
        for expected in word.bytes() {
            let byte = self.next()?;
            if byte != expected {
                let context = format!("in literal {word} (expecting {})", quoted(expected));
                return Err(unexpected(byte, &context));
            }
        }
        Ok(())
    }

    fn number(&mut self) -> Result<(), String> {
        self.skip_one_of(b"-");
        if !self.skip_one_of(b"0") {
            self.digits("in numeric literal")?;
        }
        if self.skip_one_of(b".") {
            self.digits("after decimal point in numeric literal")?;
        }
        if self.skip_one_of(b"eE") {
            self.skip_one_of(b"+-");
            self.digits("in exponent of numeric literal")?;
        }
        Ok(())
    }

    fn digits(&mut self, context: &str) -> Result<(), String> {
        let first = self.next()?;
        if !first.is_ascii_digit() {
            return Err(unexpected(first, context));
        }
        self.skip(
            self.rest
                .iter()
                .take_while(|byte| byte.is_ascii_digit())
                .count(),
        );
        Ok(())
    }

    fn skip_one_of(&mut self, bytes: &[u8]) -> bool {
        let is_next = self.rest.first().is_some_and(|next| bytes.contains(next));
        self.skip(is_next.into());
        is_next
    }
}

fn unexpected(byte: u8, context: &str) -> String {
    format!("invalid character {} {context}", quoted(byte))
}

fn quoted(byte: u8) -> String {
    match byte {
        b'\'' => r"'\''".to_owned(),
        b'"' => "'\"'".to_owned(),
        b'\n' => r"'\n'".to_owned(),
        b'\t' => r"'\t'".to_owned(),
        b'\r' => r"'\r'".to_owned(),
        0x20..=0x7e => format!("'{}'", char::from(byte)),
        0x00..=0x1f | 0x7f => format!("'\\x{byte:02x}'"),
        other => format!("'{}'", char::from(other)),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[track_caller]
    fn check(body: &str, expect: Expect) {
        let actual = match parse(body.as_bytes()) {
            Ok((value, duplicates)) => format!("{value} {duplicates:?}"),
            Err(error) => error,
        };
        expect.assert_eq(&actual);
    }

    #[test]
    fn syntax_errors_match_those_of_a_kubernetes_server() {
        check("", expect!["unexpected end of JSON input"]);
        check(
            "{x",
            expect!["invalid character 'x' looking for beginning of object key string"],
        );
        check(
            r#"{"a" 1}"#,
            expect!["invalid character '1' after object key"],
        );
        check(
            r#"{"a":1 2}"#,
            expect!["invalid character '2' after object key:value pair"],
        );
        check(
            "[1 2]",
            expect!["invalid character '2' after array element"],
        );
        check(
            "nope",
            expect!["invalid character 'o' in literal null (expecting 'u')"],
        );
        check(
            "1 2",
            expect!["invalid character '2' after top-level value"],
        );
        check(
            "\"a\nb\"",
            expect![r"invalid character '\n' in string literal"],
        );
        check("-x", expect!["invalid character 'x' in numeric literal"]);
    }

    #[test]
    fn only_nesting_counts_toward_the_depth() {
        let body = br#"[{"a":"[["},{},[]]"#;
        assert!(!is_too_deep(body, 2));
        assert!(is_too_deep(body, 1));
    }

    #[test]
    fn duplicate_fields_are_detected() {
        check(
            r#"{"a":{"b":1,"b":2},"c":[{"d":1,"d":1}]}"#,
            expect![[r#"{"a":{"b":2},"c":[{"d":1}]} ["a.b", "c[0].d"]"#]],
        );
        check(
            r#"{"a":{"b":1},"a":{"c":2}}"#,
            expect![[r#"{"a":{"b":1,"c":2}} ["a"]"#]],
        );
        check(
            r#"{"n":9007199254740993,"f":1.5}"#,
            expect![[r#"{"f":1.5,"n":9007199254740993} []"#]],
        );
    }

    #[test]
    fn duplicate_paths_under_a_long_field_name_are_limited_in_size() {
        let name = "x".repeat(1 << 20);
        let fields = vec![r#""a":1"#; 200_000].join(",");
        let body = format!("{{{name:?}:{{{fields}}}}}");
        let (_, duplicates) = parse(body.as_bytes()).unwrap();
        assert_eq!(duplicates.len(), 1);
    }

    #[test]
    fn the_scanner_refuses_malformed_numbers_and_endless_nesting() {
        check("[01]", expect!["invalid character '1' after array element"]);
        check(
            "[1.]",
            expect!["invalid character ']' after decimal point in numeric literal"],
        );
        check(
            "[1e+]",
            expect!["invalid character ']' in exponent of numeric literal"],
        );
        check(&"[".repeat(1 << 20), expect!["exceeded max depth"]);
    }
}
