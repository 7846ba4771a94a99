//! Finds secrets in what a container prints. A program may quote only a part of its input, as psql does with a long line.

use std::collections::HashSet;

use super::commands::{labeled_values, words};
use super::matcher::{CUT, HEAD};
use super::presumption::{is_word, odd_parts};
use super::{REDACTED, Reach, Redactor};

impl Redactor {
    /// Returns the words of an output that seem to be the rest of a secret, and the values that it labels as credentials.
    pub(super) fn secrets_in_output(&self, output: &str) -> Vec<String> {
        let blocks = self.blocks();
        let is_fragment = |word: &&str| {
            let is_cut = word.contains("...") || word.contains(CUT);
            let has_block = word
                .as_bytes()
                .windows(HEAD)
                .any(|window| blocks.contains(window));
            is_cut && has_block || (is_cut || has_block) && odd_parts(word).next().is_some()
        };
        let mut found = Vec::new();
        for rest in self.text(Reach::Names, output, "").split(REDACTED) {
            found.extend(
                labeled_values(rest)
                    .into_iter()
                    .filter(|value| !is_word(value)),
            );
            if !blocks.is_empty() {
                found.extend(words(rest).filter(is_fragment).map(str::to_owned));
            }
        }
        found
            .iter()
            .map(|secret| secret.trim_matches(CUT).to_owned())
            .collect()
    }

    /// Returns the pieces that identify a secret. With a piece at every offset, whoever controls an output could guess a secret byte by
    /// byte. Files and URLs have none, because most of their text is public.
    fn blocks(&self) -> HashSet<&[u8]> {
        let secrets = self
            .secrets
            .iter()
            .flatten()
            .filter(|secret| !secret.contains('\n') && !secret.contains("://"));
        let words = secrets.flat_map(|secret| words(secret)).map(str::as_bytes);
        words
            .flat_map(|word| word.chunks(HEAD).chain(word.rchunks(HEAD).next()))
            .filter(|block| block.len() == HEAD)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::document::Document;
    use serde_json::json;

    use super::*;
    use crate::redaction::Source;

    /// Returns what a status shows of a log.
    fn shown(secret: &str, log: &str, truncated: bool) -> String {
        let output = Document::of(&json!({"log": log, "truncated": truncated})).unwrap();
        let mut redactor = Redactor::default();
        redactor.learn_from(&[
            Source::Stored(Document::of(&secret).unwrap()),
            Source::Output(output),
        ]);
        redactor.text(Reach::Statuses, log, "")
    }

    #[test]
    fn a_cut_leaves_less_than_a_block_of_a_secret() {
        for secret in [
            "9f86d081884c7d659a2feaa0c55ad0",
            "correct-horse-battery-staple",
            "a!b3#Cd$ef(g]h=i:j,k",
        ] {
            for length in HEAD..secret.len() {
                let (head, tail) = (&secret[..length], &secret[secret.len() - length..]);
                assert_eq!(
                    shown(secret, &format!("LINE 1: a '{head}...\n"), false),
                    "LINE 1: a '[redacted]\n"
                );
                assert_eq!(
                    shown(secret, &format!("LINE 1: ...{tail}' VALID"), false),
                    "LINE 1: [redacted]' VALID"
                );
                assert_eq!(shown(secret, &format!("a {head}"), true), "a [redacted]");
            }
        }
    }

    #[test]
    fn a_labeled_value_is_secret_and_ordinary_text_stays() {
        let text = r#"waiting... password authentication failed for "postgres" on web-7d9c6b5f4"#;
        assert_eq!(shown("postgres-x7Kq92mZ", text, false), text);
        assert_eq!(
            shown("", "ALTER ROLE a PASSWORD 'earlier1';", false),
            "ALTER ROLE a PASSWORD '[redacted]';"
        );
    }
}
