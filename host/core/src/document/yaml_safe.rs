//! Spells JSON so that a YAML parser reads the same value. A server parses the body of an apply as YAML.
//!
//! YAML takes some characters for line breaks, which it folds, and refuses others. It also refuses the escapes of a surrogate pair.

use std::fmt::Write as _;

use serde::ser::{Error, Serialize, Serializer};
use serde_json::value::RawValue;

use super::readable::pair_at;

/// A value that serializes in the spelling of [`for_yaml`].
#[derive(Debug)]
pub struct YamlSafe<T>(pub T);

impl<T: Serialize> Serialize for YamlSafe<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let json = serde_json::value::to_raw_value(&self.0).map_err(Error::custom)?;
        let safe = for_yaml(json.get()).map_or(Ok(json), RawValue::from_string);
        safe.map_err(Error::custom)?.serialize(serializer)
    }
}

const fn needs_escape(character: char) -> bool {
    matches!(
        character,
        '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
    )
}

/// Returns another spelling of well-formed JSON, or `None` if it needs none.
#[must_use]
pub fn for_yaml(json: &str) -> Option<String> {
    let has_pair = json.contains("\\ud") || json.contains("\\uD");
    let is_plain = json.is_ascii() && !json.contains('\u{7f}');
    if !has_pair && (is_plain || !json.contains(needs_escape)) {
        return None;
    }
    let (mut safe, mut rest) = (String::with_capacity(json.len()), json);
    while let Some(character) = rest.chars().next() {
        let mut length = character.len_utf8();
        if let Some(pair) = pair_at(rest) {
            safe.push(pair);
            length = 12;
        } else if rest.starts_with("\\\\") {
            safe.push_str("\\\\");
            length = 2;
        } else if needs_escape(character) {
            write!(safe, "\\u{:04x}", u32::from(character)).ok()?;
        } else {
            safe.push(character);
        }
        rest = rest.get(length..)?;
    }
    Some(safe)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_spelling_changes() {
        assert_eq!(for_yaml(r#"{"é": "🚀\u0085"}"#), None);
        let json = "[\"a\u{85}b \u{2028} \u{7f}\u{ffff}\", \"\\ud83d\\uDE80\\u0041\\u0042\\\\ud83d\\\\ude80\"]";
        let body = serde_json::to_string(&YamlSafe(["a\u{7f}"])).unwrap();
        assert_eq!(body, r#"["a\u007f"]"#);
        assert_eq!(
            for_yaml(json).unwrap(),
            r#"["a\u0085b \u2028 \u007f\uffff", "🚀\u0041\u0042\\ud83d\\ude80"]"#
        );
    }
}
