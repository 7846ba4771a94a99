//! The parts of a secret that the host recognizes on their own, because handlers and their libraries split and cut texts.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::matcher::{Part, is_in_token};
use super::presumption::{is_credential, odd_parts};
use super::{MIN_LENGTH, Reach, trimmed};

const ASSIGNMENTS: [char; 2] = [':', '='];
const LINE_ENDS: [char; 2] = ['\n', '\r'];
/// The length of the shortest token whose pieces count. Names and ids are shorter.
const MIN_TOKEN: usize = 32;
/// The length of a piece. An excerpt of twice this length has a whole one.
const PIECE: usize = 12;
/// The length of the longest token whose pieces count. A longer one is a blob, such as the record of a chart's release.
const MAX_TOKEN: usize = 16 << 10;
/// The length of the longest name of a setting.
const MAX_NAME: usize = 128;

/// Returns whether a secret may have parts.
pub(super) fn has_parts(secret: &str) -> bool {
    secret.len() >= MIN_TOKEN
        || has_lines(secret)
        || passwords_of(secret).next().is_some()
        || random_words(secret).any(|word| word != secret)
}

/// Returns the passwords and the random words that a handler can parse out of a secret, or has built it from.
pub(crate) fn inner_secrets(secret: &str) -> impl Iterator<Item = Cow<'_, str>> {
    let text = if secret.len() <= MAX_TOKEN {
        secret
    } else {
        ""
    };
    let lines = text.split(LINE_ENDS).map(trimmed);
    lines.flat_map(|line| {
        let tokens = line.split(|character| !is_in_token(character));
        let long = tokens.filter(|token| token.len() >= MIN_TOKEN && is_odd(token));
        passwords_of(line).chain(random_words(line).chain(long).map(Cow::from))
    })
}

fn has_lines(secret: &str) -> bool {
    trimmed(secret).contains(LINE_ENDS)
}

/// Returns the parts of a secret that the host removes from a place.
///
/// Programs read the other places than messages, and need what a secret shares with public data, such as a certificate or a host name.
/// The lines of a private key, a named password, a secret that is one token and the lines of a list of codes are never public.
pub(super) fn parts_of(secret: &str, place: Reach) -> Vec<Part<'_>> {
    let (mut parts, mut is_in_key, has_lines) = (Vec::new(), false, has_lines(secret));
    let is_list = place == Reach::Statuses && !secret.contains("-----BEGIN");
    for line in secret.split(LINE_ENDS).map(trimmed) {
        let is_boundary = line.contains("-----");
        if is_boundary {
            is_in_key = line.contains("-----BEGIN") && line.ends_with("PRIVATE KEY-----");
        }
        if place <= Reach::Statuses {
            let odd = passwords_of(line).filter(|value| is_odd(value));
            parts.extend(odd.map(Part::Line));
        }
        let counts =
            place == Reach::Messages || is_in_key && !is_boundary || is_list && is_code(line);
        if !counts || line.len() < MIN_LENGTH {
            continue;
        }
        if has_lines {
            parts.extend(match is_odd(line) {
                true => Some(Part::Line(line.into())),
                // Such a line only names a field, as the errors of servers do.
                false if line.ends_with(':') => None,
                false => Some(Part::Phrase(line)),
            });
        }
        if place == Reach::Messages {
            parts.extend(pieces_of(line));
            parts.extend(random_words(line).map(|word| Part::Line(word.into())));
        }
    }
    match place {
        // A handler sees the value of a Secret in base64.
        Reach::Messages if (MIN_TOKEN..=MAX_TOKEN).contains(&secret.len()) => {
            parts.extend(pieces_of(&STANDARD.encode(secret)));
        }
        Reach::Statuses if is_token(trimmed(secret)) => parts.extend(pieces_of(secret)),
        _ => {}
    }
    parts
}

fn is_odd(text: &str) -> bool {
    odd_parts(text).next().is_some()
}

/// Returns whether a line is one random word, such as a recovery code. A host name has dots.
fn is_code(line: &str) -> bool {
    is_token(line) && !line.contains('.') && is_odd(line)
}

/// Returns whether a text is one token. That may have segments, and padding.
fn is_token(text: &str) -> bool {
    text.trim_end_matches('=')
        .chars()
        .all(|character| is_in_token(character) || character == '.')
}

/// Returns the values that a handler gets by parsing a line: those of settings which name a credential, and the passwords of URLs.
fn passwords_of(line: &str) -> impl Iterator<Item = Cow<'_, str>> {
    // Only the first setting can take the rest of the line, as in YAML or a file of variables.
    let first = line
        .split_once(ASSIGNMENTS)
        .filter(|(name, _)| name.len() <= MAX_NAME && is_credential(name))
        .map(|(_, value)| value.trim_matches(is_quote));
    let userinfo = (line.split("://").skip(1))
        .flat_map(|url| [url, url.split(is_quote).next().unwrap_or(url)])
        .filter_map(|url| Some(url.rsplit_once('@')?.0.split_once(':')?.1));
    (first.into_iter().chain(userinfo).map(Cow::Borrowed))
        .chain(credentials_of(line))
        .filter(|value| value.len() >= MIN_LENGTH)
}

/// Returns the value of each setting that names a credential, as in `host=db password=…` or in one line of JSON.
fn credentials_of(mut rest: &str) -> impl Iterator<Item = Cow<'_, str>> {
    std::iter::from_fn(move || {
        loop {
            let (before, after) = rest.split_once(ASSIGNMENTS)?;
            rest = after.trim_start();
            let mut names = before.trim_end_matches(is_quote).rsplit(is_separator);
            if names
                .next()
                .is_some_and(|name| name.len() <= MAX_NAME && is_credential(name))
                && !rest.starts_with(['{', '['])
            {
                let (value, length) = value_at(rest);
                rest = rest.get(length..)?;
                return Some(value);
            }
        }
    })
}

/// Returns the value at the start of a text, without its quotes and the escapes of JSON, and its length in the text.
fn value_at(text: &str) -> (Cow<'_, str>, usize) {
    if text.starts_with('"') {
        let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
        if let Some(Ok(value)) = strings.next() {
            return (value.into(), strings.byte_offset());
        }
    }
    let quoted = ['"', '\'']
        .into_iter()
        .find_map(|quote| text.strip_prefix(quote)?.split_once(quote));
    match quoted {
        Some((value, after)) => (value.into(), text.len() - after.len()),
        None => {
            let value = text.split(is_separator).next().unwrap_or(text);
            (value.into(), value.len())
        }
    }
}

fn is_quote(character: char) -> bool {
    character.is_whitespace() || "\"',".contains(character)
}

fn is_separator(character: char) -> bool {
    is_quote(character) || ";&?{}".contains(character)
}

/// Returns the long random words in the tokens that have no pieces. In a format that the host does not know, each may be a password.
fn random_words(line: &str) -> impl Iterator<Item = &str> {
    let tokens = line.split(|character| !is_in_token(character));
    (tokens.filter(|token| (PIECE..MIN_TOKEN).contains(&token.len())))
        .flat_map(odd_parts)
        .filter(|word| word.len() >= PIECE)
}

fn pieces_of<'a>(line: &str) -> impl Iterator<Item = Part<'a>> {
    let tokens = line.split(|character| !is_in_token(character));
    tokens
        .filter(|token| (MIN_TOKEN..=MAX_TOKEN).contains(&token.len()))
        .flat_map(|token| {
            (0..token.len())
                .step_by(PIECE)
                .filter_map(|start| token.get(start..start + PIECE))
        })
        .filter(|piece| is_odd(piece))
        .map(|piece| Part::Piece(piece.to_owned()))
}
