//! In a translated pattern, a quoted text matches itself, and a class matches exactly its members.

use regex::Regex;

use crate::pattern::from_go;

/// Checks a text as a pattern, as a quoted text, and as the members of a class.
pub fn check(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    assert!(from_go(&text) == text || text.contains(['\\', '[', '{']));
    let compile = |pattern: String| Regex::new(&from_go(&pattern)).unwrap();
    if !text.contains(r"\E") {
        assert!(compile(format!(r"^\Q{text}\E$")).is_match(&text));
    }
    // Only these characters have a meaning in a class of Go.
    let members = text.replace(['\\', ']', '^', '-', ':'], "");
    if !members.is_empty() {
        let class = compile(format!("^[{members}]$"));
        for letter in text.chars().chain(' '..='~') {
            assert_eq!(
                class.is_match(&letter.to_string()),
                members.contains(letter)
            );
        }
    }
}
