//! Spells JSON so that a YAML parser reads the same value. A server parses the body of an apply as YAML.
//!
//! YAML takes some characters for line breaks, which it folds, and refuses others. It also refuses the escapes of a surrogate pair.

use std::fmt::Write as _;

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

/// Returns the character whose two escapes start the text.
fn pair_at(text: &str) -> Option<char> {
    let unit = |at: usize| u16::from_str_radix(text.get(at..at + 6)?.strip_prefix("\\u")?, 16).ok();
    let character = char::decode_utf16([unit(0)?, unit(6)?]).next()?.ok()?;
    (character.len_utf16() == 2).then_some(character)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_spelling_changes() {
        assert_eq!(for_yaml(r#"{"é": "🚀\u0085"}"#), None);
        let json = "[\"a\u{85}b \u{2028} \u{7f}\u{ffff}\", \"\\ud83d\\uDE80\\u0041\\u0042\\\\ud83d\\\\ude80\"]";
        assert_eq!(
            for_yaml(json).unwrap(),
            r#"["a\u0085b \u2028 \u007f\uffff", "🚀\u0041\u0042\\ud83d\\ude80"]"#
        );
    }
}
