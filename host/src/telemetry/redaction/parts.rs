//! The parts of a secret that the host recognizes on their own, because handlers and their libraries split and cut texts.

use super::matcher::{Part, is_in_token};
use super::presumption::odd_parts;
use super::{MIN_LENGTH, Reach, trimmed};

const LINE_ENDS: [char; 2] = ['\n', '\r'];
/// The length of the shortest token whose pieces count. Names and ids are shorter.
const MIN_TOKEN: usize = 32;
/// The length of a piece. An excerpt of twice this length has a whole one.
const PIECE: usize = 12;
/// The length of the longest token whose pieces count. A longer one is a blob, such as the record of a chart's release.
const MAX_TOKEN: usize = 16 << 10;

/// Returns whether a secret may have parts.
pub(super) fn has_parts(secret: &str) -> bool {
    secret.len() >= MIN_TOKEN || has_lines(secret)
}

fn has_lines(secret: &str) -> bool {
    trimmed(secret).contains(LINE_ENDS)
}

/// Returns the parts of a secret that the host removes from a place.
///
/// Programs read the other places than messages, and need what a secret shares with public data, such as a certificate or a host name.
/// Only the lines of a private key are never public.
pub(super) fn parts_of(secret: &str, place: Reach) -> Vec<Part<'_>> {
    let (mut parts, mut is_in_key, has_lines) = (Vec::new(), false, has_lines(secret));
    for line in secret.split(LINE_ENDS).map(trimmed) {
        let is_boundary = line.contains("-----");
        if is_boundary {
            is_in_key = line.contains("-----BEGIN") && line.ends_with("PRIVATE KEY-----");
        }
        let counts = place == Reach::Messages || is_in_key && !is_boundary;
        if !counts || line.len() < MIN_LENGTH {
            continue;
        }
        if has_lines {
            parts.extend(match is_odd(line) {
                true => Some(Part::Line(line)),
                // Such a line only names a field, as the errors of servers do.
                false if line.ends_with(':') => None,
                false => Some(Part::Phrase(line)),
            });
        }
        if place == Reach::Messages {
            parts.extend(pieces_of(line).map(Part::Piece));
        }
    }
    parts
}

fn is_odd(text: &str) -> bool {
    odd_parts(text).next().is_some()
}

fn pieces_of(line: &str) -> impl Iterator<Item = &str> {
    let tokens = line.split(|character| !is_in_token(character));
    tokens
        .filter(|token| (MIN_TOKEN..=MAX_TOKEN).contains(&token.len()))
        .flat_map(|token| {
            (0..token.len())
                .step_by(PIECE)
                .filter_map(|start| token.get(start..start + PIECE))
        })
        .filter(|piece| is_odd(piece))
}
