//! Compares two texts word by word.

use std::collections::BTreeSet;

use super::matcher::is_in_token;

/// The length of the longest token that counts on its own. A longer one is encoded data.
const MAX_TOKEN: usize = 128;

/// Returns the phrases of `text` that `other` lacks, their [cores](core_of), and the tokens in them that it lacks too.
pub(crate) fn differences<'a>(text: &'a str, other: &str) -> BTreeSet<&'a str> {
    let (phrases, common) = (phrases(text, other), BTreeSet::from_iter(tokens(other)));
    let tokens = phrases.iter().flat_map(|phrase| tokens(phrase));
    let mut found = BTreeSet::from_iter(tokens.filter(|token| !common.contains(token)));
    found.extend(phrases.iter().filter_map(|phrase| core_of(phrase, &common)));
    found.extend(phrases);
    found
}

/// Returns a phrase from its first to its last token that is not common, such as the password of a URL.
fn core_of<'a>(phrase: &'a str, common: &BTreeSet<&str>) -> Option<&'a str> {
    let rare = tokens(phrase).filter(|token| !common.contains(token));
    let mut ranges = rare.filter_map(|token| phrase.substr_range(token));
    let first = ranges.next()?;
    phrase.get(first.start..ranges.last().unwrap_or(first).end)
}

fn tokens(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character| !is_in_token(character))
        .filter(|token| (1..=MAX_TOKEN).contains(&token.len()))
}

/// Returns the longest phrases in the lines of `text` of which `other` has no word. Only whitespace ends a word, because a password may
/// have any other character.
fn phrases<'a>(text: &'a str, other: &str) -> Vec<&'a str> {
    let common = BTreeSet::from_iter(other.split_whitespace());
    let mut phrases = Vec::new();
    for line in text.lines() {
        let (mut start, mut end) = (0, 0);
        for word in line.split_inclusive(char::is_whitespace) {
            if common.contains(word.trim_end()) {
                phrases.extend(line.get(start..end));
                start = end + word.len();
            }
            end += word.len();
        }
        phrases.extend(line.get(start..));
    }
    let trimmed = phrases.into_iter().map(str::trim);
    trimmed.filter(|phrase| !phrase.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_reaches_from_one_common_word_to_the_next() {
        for (text, other, expected) in [
            ("no port in db", "no port in db", &[][..]),
            ("use a:b$c@d now", "use a:x;y@d now", &["a:b$c@d"]),
            ("say red  fox\tnow", "say old cat now", &["red  fox"]),
            ("äö1\nis\u{a0}äö2 \r\n", "is", &["äö1", "äö2"]),
            ("only this one fails", "", &["only this one fails"]),
        ] {
            assert_eq!(phrases(text, other), expected, "{text}");
        }
    }

    #[test]
    fn a_token_inside_a_phrase_also_counts_alone() {
        let found = differences("use app:a-b@db now", "use app:x_y@db now");
        assert_eq!(found, ["a-b", "app:a-b@db"].into());
    }

    #[test]
    fn a_password_with_punctuation_counts_without_the_common_text_around_it() {
        let found = differences("app:a$b!c@db", "app:x%y@db");
        assert_eq!(found, ["a", "a$b!c", "app:a$b!c@db", "b", "c"].into());
    }
}
