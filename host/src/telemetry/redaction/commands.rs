//! Finds the credentials in the input of a command. A password that a handler has just generated has no other source.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use configurator_core::document::Document;
use configurator_core::request::ExecRequest;

use super::presumption::{is_word, odd_parts, reach_of};
use super::{Finder, Reach};

/// The endings of the words that precede a credential. A bare `key` is too common in SQL.
const KEYS: [&str; 14] = [
    "pass",
    "passphrase",
    "passwd",
    "password",
    "pwd",
    "secret",
    "token",
    "apikey",
    "api_key",
    "api-key",
    "access_key",
    "access-key",
    "secret_key",
    "secret-key",
];
/// The words of Redis that do so without a quote or a sign.
const BARE_KEYS: [&str; 3] = ["auth", "masterauth", "requirepass"];
/// The punctuation that passwords have, and names and paths lack.
const MARKS: &str = "!#$%&*+?@^~|<>";
/// The number of odd bytes from which a text looks random.
const MIN_RANDOM: usize = 8;
/// The size of the largest input that may be a credential as a whole.
const MAX_WHOLE: usize = 4 << 10;
const QUOTES: [char; 2] = ['\'', '"'];

/// Returns the credentials in the arguments and the standard input of commands. A text that only looks random is public if one of the
/// `received` documents shows it, as with a uid or the name of a Pod. Otherwise it is a *suspect*, which reaches only messages and
/// recordings, because it may be an id that the handler keeps in its status.
pub(super) fn credentials(
    commands: &[ExecRequest],
    received: &[Document],
) -> BTreeSet<(Reach, String)> {
    let (mut found, mut texts, mut lone_words) = (BTreeSet::new(), Vec::new(), Vec::new());
    for command in commands {
        let stdin = command.stdin.as_deref().unwrap_or_default();
        match str::from_utf8(stdin).map(str::trim) {
            _ if stdin.len() > MAX_WHOLE => {}
            Ok(text) if is_word(text) || text.contains([' ', '\n', ';', '(', '{', '\\']) => {}
            Ok(text) => lone_words.push((text, vec![text])),
            Err(_) => drop(found.insert((Reach::Names, STANDARD.encode(stdin)))),
        }
        texts.extend([
            command.command.get(1..).unwrap_or_default().join(" "),
            String::from_utf8_lossy(stdin).into_owned(),
        ]);
    }
    let decoded = Vec::from_iter(
        texts
            .iter()
            .flat_map(|text| tokens(text))
            .filter_map(decode),
    );
    let texts = || texts.iter().chain(&decoded);
    let labeled = texts().flat_map(|text| labeled_values(text));
    found.extend(labeled.filter_map(|value| Some((reach_of("", &value)?, value))));

    let suspects = Vec::from_iter(texts().flat_map(|text| suspects(text)).chain(lone_words));
    let evidence = suspects
        .iter()
        .flat_map(|(_, parts)| parts)
        .filter(|part| !part.is_empty());
    let finder = Finder::new(evidence.map(|part| (*part).to_owned()).collect());
    let shown = received
        .iter()
        .flat_map(|document| finder.occurring(document.as_str()));
    let shown =
        BTreeSet::from_iter(shown.filter_map(|index| Some(finder.needles().get(index)?.as_str())));
    for (text, parts) in suspects {
        let new = parts.into_iter().filter(|part| !shown.contains(part));
        if new.map(str::len).sum::<usize>() >= MIN_RANDOM {
            // MySQL takes `-pPASSWORD`.
            let forms = text.strip_prefix("-p").into_iter().chain([text]);
            found.extend(forms.map(|text| (Reach::Messages, text.to_owned())));
        }
    }
    found
}

/// Returns the parts of a text that look like credentials, whatever they are called.
pub(super) fn random_looking(text: &str) -> impl Iterator<Item = &str> {
    // The slashes of a URL are no part of a token.
    let pieces = words(text).flat_map(|word| {
        let is_url = word.contains("://");
        word.split(move |one| is_url && "/?&=".contains(one))
    });
    let is_random = |parts: &[&str]| parts.iter().map(|it| it.len()).sum::<usize>() >= MIN_RANDOM;
    (pieces.flat_map(suspects)).filter_map(move |(text, parts)| is_random(&parts).then_some(text))
}

/// Returns the texts that may be random, each with the parts that suggest it.
fn suspects(text: &str) -> impl Iterator<Item = (&str, Vec<&str>)> {
    let has_marks = |word: &&str| MARKS.chars().filter(|mark| word.contains(*mark)).count() >= 2;
    let marked = words(text)
        .filter(has_marks)
        .filter(|word| !word.contains("://"));
    let odd = tokens(text).map(|token| (token, Vec::from_iter(odd_parts(token))));
    odd.filter(|(_, parts)| !parts.is_empty())
        .chain(marked.map(|word| (word, vec![word])))
}

/// Splits a text at white space and quotes.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|one: char| one.is_whitespace() || QUOTES.contains(&one))
}

/// Returns the longer runs of the characters of base64.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let runs = text.split(|one: char| !one.is_ascii_alphanumeric() && !"+/-_".contains(one));
    runs.filter(|run| run.len() >= MIN_RANDOM)
}

fn decode(token: &str) -> Option<String> {
    String::from_utf8(STANDARD_NO_PAD.decode(token).ok()?).ok()
}

/// Returns the values that a text labels as credentials, as in `PASSWORD '…'`, `--token …`, `pwd=…` and `//user:…@`.
pub(super) fn labeled_values(text: &str) -> Vec<String> {
    let userinfo = |word| {
        let (userinfo, _) = str::split_once(word, "://")?
            .1
            .split('/')
            .next()?
            .rsplit_once('@')?;
        Some(userinfo.split_once(':')?.1.to_owned())
    };
    let mut values = Vec::from_iter(words(text).filter_map(userinfo));
    let is_in_key = |one: char| one.is_ascii_alphanumeric() || matches!(one, '-' | '_');
    let (mut rest, mut previous) = (text, "");
    while !rest.is_empty() {
        rest = rest.trim_start_matches(|one| !is_in_key(one));
        let key;
        (key, rest) = rest.split_at(rest.find(|one| !is_in_key(one)).unwrap_or(rest.len()));
        let ends_with = |end: &str| {
            key.split_at(key.len().saturating_sub(end.len()))
                .1
                .eq_ignore_ascii_case(end)
        };
        let is_bare = BARE_KEYS.iter().any(|bare| key.eq_ignore_ascii_case(bare));
        let is_key = is_bare
            || KEYS.into_iter().any(ends_with) && !key.starts_with("--no-")
            || previous.eq_ignore_ascii_case("identified") && ends_with("by");
        if is_key && let Some((forms, after)) = value_at(rest, is_bare || key.starts_with('-')) {
            values.extend(forms);
            rest = after;
        }
        previous = key;
    }
    values
}

/// Reads the value that follows a key. Returns it as written and as probably meant, and the rest of the text.
fn value_at(text: &str, may_be_bare: bool) -> Option<([String; 2], &str)> {
    // This is a variable of psql.
    if text.starts_with(" :'") {
        return None;
    }
    let after_key = text.strip_prefix(QUOTES).unwrap_or(text);
    let after_sign = after_key.trim_start().strip_prefix(['=', ':']);
    let text = after_sign
        .or_else(|| text.strip_prefix(char::is_whitespace))?
        .trim_start();
    let text = text
        .strip_prefix('E')
        .filter(|rest| rest.starts_with('\''))
        .unwrap_or(text);
    let first = text.chars().next()?;
    if let Some(text) = text.strip_prefix(QUOTES) {
        let (mut meant, mut characters) = (String::new(), text.char_indices().peekable());
        let end = loop {
            let (at, character) = characters.next().unwrap_or((text.len(), '\n'));
            let is_escape = character == '\\' || character == first;
            match characters.next_if(|(_, next)| is_escape && [first, character].contains(next)) {
                Some((_, escaped)) => meant.push(escaped),
                None if character == first || character == '\n' => break at,
                None => meant.push(character),
            }
        };
        let (written, rest) = text.split_at(end);
        return Some(([written.to_owned(), meant], rest));
    }
    // These start a variable, an option, a path and an expression.
    if after_sign.is_none() && !may_be_bare || "$-/(".contains(first) {
        return None;
    }
    let (written, rest) = text.split_at(words(text).next()?.len());
    let meant = written.split([';', ',', '&', ')', '}']).next()?;
    Some(([written, meant].map(str::to_owned), rest))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::redaction::MIN_LENGTH;

    /// Each line has an input, and its credentials. `?` marks a suspect.
    const CASES: &str = r#"
ALTER ROLE "orders" WITH LOGIN PASSWORD 'swordfish' VALID UNTIL 'infinity'; => swordfish
alter role a password E'it''s mine'; => it''s mine, it's mine
CREATE USER a IDENTIFIED BY "swordfish"; => swordfish
db.createUser({"user": "orders", "pwd": "sword\"fish"}) => sword"fish, sword\"fish
env PGPASSWORD=swordfish psql --no-password orders => swordfish
login --token swordfish --password-file /run/secrets/db => swordfish
CONFIG SET requirepass swordfish => swordfish
psql postgres://orders:swordfish@db/orders?a=b&c=d => swordfish
mysql -px7Kq92mZpL orders => ?-px7Kq92mZpL, ?x7Kq92mZpL
ACL SETUSER orders >9f86d081884c7d65 => ?9f86d081884c7d65
add_user orders xKqPzLmWabQQ-_aB3 a!b3#Cd$ef qzjxkwvbnmplrtyu => ?a!b3#Cd$ef, ?qzjxkwvbnmplrtyu, ?xKqPzLmWabQQ-_aB3
echo UEFTU1dPUkQgJ3N3b3JkZmlzaCc= => ?UEFTU1dPUkQgJ3N3b3JkZmlzaCc, swordfish
CREATE TABLE a (password character varying, PRIMARY KEY (customer_id)) CHARSET utf8mb4; =>
SET password_encryption = 'scram-sha-256'; ALTER ROLE a NOCREATEDB PASSWORD :'generated'; =>
cp s3://k8s-backups/orders-20270101T030000Z.dump --size=1024MB lastAppliedOpTime postgresql16 =>
promote web-7d9c6b5f4-4xk2p /backups/b4d71bd5-8e98-42b8-917b-570bf5fa0fb9 =>"#;

    fn found(command: ExecRequest) -> String {
        let pod = r#"{"name":"web-7d9c6b5f4-4xk2p","uid":"b4d71bd5-8e98-42b8-917b-570bf5fa0fb9"}"#;
        let found = credentials(&[command], &[Document::parse(pod).unwrap()]).into_iter();
        let mark = |(reach, text)| {
            if reach == Reach::Messages {
                format!("?{text}")
            } else {
                text
            }
        };
        Vec::from_iter(found.filter(|(_, text)| text.len() >= MIN_LENGTH).map(mark)).join(", ")
    }

    fn in_stdin(stdin: &[u8]) -> String {
        found(ExecRequest {
            stdin: Some(stdin.into()),
            ..ExecRequest::default()
        })
    }

    #[test]
    fn labeled_and_random_values_are_credentials_and_names_are_not() {
        for (input, expected) in CASES.lines().filter_map(|line| line.split_once(" =>")) {
            let command = input.split(' ').map(str::to_owned).collect();
            assert_eq!(
                found(ExecRequest {
                    command,
                    ..ExecRequest::default()
                }),
                expected.trim(),
                "{input}"
            );
            assert_eq!(in_stdin(input.as_bytes()), expected.trim(), "{input}");
        }
    }

    #[test]
    fn a_lone_word_or_a_binary_key_is_a_credential() {
        assert_eq!(in_stdin(b"correct-horse\n"), "?correct-horse");
        assert_eq!(in_stdin(&[255; 6]), "////////");
        assert_eq!(in_stdin(b"CHECKPOINT;"), "");
    }
}
