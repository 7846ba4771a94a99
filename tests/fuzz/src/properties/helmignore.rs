//! Each rule of a `.helmignore` acts alone, no rule drops that file or brings back git's data, and a plain path matches itself.

use super::two_parts;
use crate::ignore::{FILE, Rules};

/// Checks a line with a path, followed by rules.
pub fn check(input: &[u8]) {
    let Some((path, text)) = two_parts(input) else {
        return;
    };
    let rules = Rules::parse(text);
    assert!(!rules.ignores(FILE, false));
    assert!(rules.ignores(&format!("{path}/.git"), true));
    assert!(rules.ignores(path, true) || !rules.ignores(path, false));
    for is_folder in [false, true] {
        let ignores = |line| Rules::parse(line).ignores(path, is_folder);
        assert_eq!(
            rules.ignores(path, is_folder),
            text.split('\n').any(ignores)
        );
    }
    let is_plain = |name: &str| !name.is_empty() && name.chars().all(char::is_alphanumeric);
    if path.split('/').all(is_plain) {
        let rooted = Rules::parse(&format!("/{path}"));
        assert!(rooted.ignores(path, false));
        assert!(!rooted.ignores(&format!("a/{path}"), false));
    }
}
