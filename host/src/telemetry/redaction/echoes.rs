//! Finds secrets in what a container prints. A program may quote only a part of its input, as psql does with a long line.

use std::collections::HashSet;

use super::commands::{labeled_values, words};
use super::matcher::{CUT, HEAD};
use super::presumption::{is_word, odd_parts};
use super::{Finder, REDACTED, Reach, Redactor};

/// Returns the lines of an input that an output repeats. No rule could recognize every secret in them.
pub(super) fn repeated_lines(input: &str, output: &str) -> Vec<String> {
    let lines = input
        .lines()
        .map(str::trim)
        .filter(|line| (HEAD..=output.len()).contains(&line.len()) && !is_word(line));
    let finder = Finder::new(lines.map(str::to_owned).collect());
    let found = finder.occurring(output).into_iter();
    found
        .filter_map(|index| finder.needles().get(index).cloned())
        .collect()
}

impl Redactor {
    /// Returns the words of an output that seem to be the rest of a secret, and the values that it labels as credentials.
    pub(super) fn secrets_in_output(&self, output: &str) -> Vec<String> {
        let [all, certain] = [Reach::Messages, Reach::Statuses].map(|place| self.blocks(place));
        let is_fragment = |word: &&str| {
            let is_cut = word.contains("...") || word.contains(CUT);
            let blocks = if is_cut { &all } else { &certain };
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
            if !all.is_empty() {
                found.extend(words(rest).filter(is_fragment).map(str::to_owned));
            }
        }
        found
            .iter()
            .map(|secret| secret.trim_matches(CUT).to_owned())
            .collect()
    }

    /// Returns each suspect in an error together with a neighboring word. A status then keeps the suspect itself, but not its echo.
    pub(super) fn suspects_in_error(&self, error: &str) -> Vec<String> {
        let suspects = self
            .secrets
            .iter()
            .take(1)
            .flatten()
            .filter(|text| !is_word(text));
        let finder = Finder::new(suspects.map(ToString::to_string).collect());
        let mut found = Vec::new();
        for line in error
            .lines()
            .filter(|line| finder.is_match(line.as_bytes()))
        {
            let words = Vec::from_iter(line.trim().split_inclusive(char::is_whitespace));
            for (index, pair) in words.windows(2).enumerate() {
                let has_suspect = pair
                    .iter()
                    .skip(index.min(1))
                    .any(|word| finder.is_match(word.as_bytes()));
                let pair = pair.concat().trim().to_owned();
                found.extend((has_suspect && pair.contains(char::is_whitespace)).then_some(pair));
            }
        }
        found
    }

    /// Returns the forms that secrets with an apostrophe have in SQL and in a shell.
    pub(super) fn quoted_forms(&self) -> Vec<String> {
        let is_unquoted = |secret: &str| secret.contains('\'') && !secret.contains("''");
        let secrets = self
            .secrets
            .iter()
            .skip(Reach::Names as usize)
            .flatten()
            .filter(|secret| is_unquoted(secret));
        secrets
            .flat_map(|secret| ["''", r"'\''"].map(|quote| secret.replace('\'', quote)))
            .collect()
    }

    /// Returns the pieces that identify a secret. With a piece at every offset, whoever controls an output could guess a secret byte by
    /// byte. Files and URLs have none, because most of their text is public.
    fn blocks(&self, place: Reach) -> HashSet<&[u8]> {
        let secrets = self
            .secrets
            .iter()
            .skip(place as usize)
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
    use configurator_core::request::ExecRequest;
    use serde_json::json;

    use super::*;
    use crate::telemetry::redaction::Source;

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
    fn a_status_keeps_a_suspect_but_not_the_echo_of_an_input() {
        let command = ExecRequest {
            command: ["backup", "9f86d081884c7d65", "it''s-known"]
                .map(String::from)
                .into(),
            stdin: Some("ann:plain words\nbob:other words\n".into()),
            ..ExecRequest::default()
        };
        let stderr = "bad line ann:plain words\nno key 9f86d081884c7d65 for it''s-known";
        let stdout = "9f86d081884c7d65 db-9f86d081884c7d65.tar";
        let output = Document::of(&json!({"stdout": stdout, "stderr": stderr})).unwrap();
        let mut redactor = Redactor::default();
        redactor.learn_from(&[
            Source::Stored(Document::of(&"it's-known").unwrap()),
            Source::Commands(vec![command.clone()], Vec::new()),
        ]);
        redactor.learn_from(&[
            Source::Echo(command.stdin.unwrap(), output.clone()),
            Source::Output(output),
        ]);
        assert_eq!(redactor.redact("9f86d081884c7d65"), REDACTED);
        assert_eq!(redactor.text(Reach::Statuses, stdout, ""), stdout);
        assert_eq!(
            redactor.text(Reach::Statuses, stderr, ""),
            "bad line [redacted]\nno [redacted] for [redacted]"
        );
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
