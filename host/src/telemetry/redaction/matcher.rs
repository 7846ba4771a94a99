//! Replaces secrets in texts and JSON values.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::OnceLock;

use configurator_background::pause::pause_if_due;
use serde_json::Value;

use super::encodings::escapes;
use super::{Finder, REDACTED, base64_encodings, is_encoded};

/// The mark that the host leaves where it cuts off the end of a text.
pub(super) const CUT: char = '…';
/// The mark of a guest's log whose start is cut off.
const CUT_START: &str = "\n…";
/// The length in bytes below which a text is searched with only this much of each secret. Most runs show no longer text.
pub(super) const SHORT_TEXT: usize = 1 << 10;
/// The number of bytes that identify a secret whose end is cut off.
pub(super) const HEAD: usize = 8;

/// A part of a secret.
pub(super) enum Part<'a> {
    /// A line or a password that looks random. It matches anywhere.
    Line(Cow<'a, str>),
    /// A line such as `kind: Config`, which is also a part of many public texts. It matches like a word.
    Phrase(&'a str),
    /// A piece of a long token. It hides the whole token in which it occurs, so the result tells nothing about the bytes beside it.
    Piece(String),
}

/// The encodings of some secrets.
pub(super) struct Matcher {
    pub(super) finder: Finder,
    /// The secrets that match only as whole words, and never in the name of a field.
    pub(super) words: Finder,
    pieces: Finder,
    longest: usize,
    /// The length of the longest needle with each head.
    heads: OnceLock<HashMap<[u8; HEAD], usize>>,
}

impl Matcher {
    /// Creates a matcher for words, for secrets that match anywhere, and for parts of secrets.
    pub(super) fn new<'a>(
        mut words: BTreeSet<String>,
        secrets: impl Iterator<Item = &'a str>,
        parts: impl Iterator<Item = Part<'a>>,
    ) -> Self {
        let mut needles = BTreeSet::new();
        for word in std::mem::take(&mut words) {
            pause_if_due();
            needles.extend(base64_encodings(word.as_bytes()));
            words.extend(distinct_escapes(&word));
        }
        for secret in secrets {
            pause_if_due();
            needles.extend(distinct_escapes(secret));
            needles.extend(base64_encodings(secret.as_bytes()));
        }
        let mut pieces = BTreeSet::new();
        for part in parts {
            pause_if_due();
            match part {
                Part::Line(line) => needles.extend(distinct_escapes(&line)),
                Part::Phrase(line) => words.extend(distinct_escapes(line)),
                Part::Piece(piece) => _ = pieces.insert(piece),
            }
        }
        Self {
            longest: needles.iter().map(String::len).max().unwrap_or_default(),
            finder: Finder::new(needles),
            words: Finder::new(words),
            pieces: Finder::new(pieces),
            heads: OnceLock::new(),
        }
    }

    /// Returns a filter that spares the secrets in a text which the readers can see anyway.
    pub(super) fn except_in<'a>(&'a self, visible: &'a str) -> Filter<'a> {
        Filter {
            matcher: self,
            visible,
            spared: OnceCell::new(),
            spared_words: OnceCell::new(),
        }
    }

    /// Returns the ranges that may hold the rest of a secret after a cut. It compares only heads on purpose. If the result depended on
    /// each further byte, whoever controls the text could guess a secret byte by byte.
    fn fragments(&self, text: &str) -> Vec<Range<usize>> {
        // A quote may end between the text and the mark.
        let end_of = |(at, _)| at - usize::from(text.split_at(at).0.ends_with('"'));
        let cuts = Vec::from_iter(text.match_indices(CUT).map(end_of));
        let mut ranges = Vec::new();
        if cuts.is_empty() || self.longest == 0 {
            return ranges;
        }
        let heads = self.heads.get_or_init(|| {
            let mut heads = HashMap::new();
            for needle in self.finder.needles().iter().chain(self.words.needles()) {
                if let Some(head) = needle.as_bytes().first_chunk() {
                    let longest = heads.entry(*head).or_default();
                    *longest = needle.len().max(*longest);
                }
            }
            heads
        });
        for (start, head) in text.as_bytes().windows(HEAD).enumerate() {
            if let Some(length) = heads.get(head)
                && let Some(&cut) = cuts
                    .split_at(cuts.partition_point(|cut| *cut < start + length))
                    .0
                    .last()
                && cut >= start + HEAD
            {
                join(&mut ranges, start..cut);
            }
        }
        // Less than a head cannot be recognized, so a text that was too long also loses the bytes before its end.
        if let Some(cut) = text
            .strip_suffix(CUT)
            .map(str::len)
            .filter(|cut| *cut >= SHORT_TEXT)
        {
            join(&mut ranges, text.floor_char_boundary(cut - (HEAD - 1))..cut);
        }
        let starts = text.match_indices(CUT_START);
        ranges.extend(
            starts.map(|(at, _)| {
                at + 1..text.ceil_char_boundary(at + CUT_START.len() + self.longest)
            }),
        );
        ranges
    }
}

pub(super) struct Filter<'a> {
    matcher: &'a Matcher,
    visible: &'a str,
    spared: OnceCell<BTreeSet<usize>>,
    spared_words: OnceCell<BTreeSet<usize>>,
}

impl Filter<'_> {
    /// Redacts secrets, and what a cut has left of them.
    pub(super) fn message(&self, text: &str) -> String {
        self.replace(text, self.matcher.fragments(text))
    }

    /// Redacts whole secrets and these ranges.
    fn replace(&self, text: &str, mut all: Vec<Range<usize>>) -> String {
        all.extend(self.find(text));
        let words = &self.matcher.words;
        words.find(text.as_bytes(), |word, range| {
            let spared = self
                .spared_words
                .get_or_init(|| words.occurring(self.visible));
            if is_whole_word(text.as_bytes(), &range) && !spared.contains(&word) {
                all.push(range);
            }
        });
        all.sort_by_key(|range| range.end);
        let mut ranges = Vec::new();
        all.into_iter().for_each(|range| join(&mut ranges, range));
        self.without_pieces(replaced(text, ranges))
    }

    /// Redacts each token that still has a piece of a secret.
    fn without_pieces(&self, text: String) -> String {
        let pieces = &self.matcher.pieces;
        if !pieces.is_match(text.as_bytes()) {
            return text;
        }
        let spared = pieces.occurring(self.visible);
        let tokens = text.split_inclusive(|character| !is_in_token(character));
        String::from_iter(tokens.flat_map(|token| {
            let (token, end) = token.split_at(
                token
                    .trim_end_matches(|character| !is_in_token(character))
                    .len(),
            );
            [
                if pieces.occurring(token).is_subset(&spared) {
                    token
                } else {
                    REDACTED
                },
                end,
            ]
        }))
    }

    /// Redacts whole secrets.
    pub(super) fn text(&self, text: &str) -> String {
        self.replace(text, Vec::new())
    }

    /// Redacts strings, field names and numbers. If a secret spans several of them, redacts the whole value.
    pub(super) fn value(&self, value: Value) -> Value {
        let clean = self.nested(value);
        match self.find(&clean.to_string()).is_empty() {
            true => clean,
            false => REDACTED.into(),
        }
    }

    fn nested(&self, value: Value) -> Value {
        match value {
            Value::Null | Value::Bool(_) => value,
            Value::String(text) => self.text(&text).into(),
            Value::Number(number) => {
                let text = number.to_string();
                match self.text(&text) {
                    clean if clean == text => Value::Number(number),
                    clean => clean.into(),
                }
            }
            Value::Array(items) => items.into_iter().map(|item| self.nested(item)).collect(),
            Value::Object(fields) => fields
                .into_iter()
                .map(|(name, field)| (replaced(&name, self.find(&name)), self.nested(field)))
                .collect(),
        }
    }

    fn find(&self, text: &str) -> Vec<Range<usize>> {
        let (finder, mut ranges) = (&self.matcher.finder, Vec::new());
        // Most texts have no secret, and need no search of the visible text.
        if self.spared.get().is_none()
            && !self.visible.is_empty()
            && !finder.is_match(text.as_bytes())
        {
            return ranges;
        }
        let spared = self.spared.get_or_init(|| finder.occurring(self.visible));
        finder.find(text.as_bytes(), |needle, range| {
            // A shorter needle that ends here is part of this one, and so it is just as visible.
            if !spared.contains(&needle) {
                join(&mut ranges, range);
            }
        });
        ranges
    }
}

/// Returns whether a character can be a part of a key or a token.
pub(super) fn is_in_token(character: char) -> bool {
    character.is_ascii_alphanumeric() || "+/-_".contains(character)
}

fn distinct_escapes(text: &str) -> Vec<String> {
    // No format escapes an encoded text, which may be as large as the record of a chart's release.
    if is_encoded(text) {
        return vec![text.to_owned()];
    }
    Vec::from_iter(
        BTreeSet::from_iter(escapes(text))
            .iter()
            .map(ToString::to_string),
    )
}

/// Returns whether a range is no part of a longer word, or of a name such as `postgres-0`.
fn is_whole_word(text: &[u8], range: &Range<usize>) -> bool {
    let joins = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
    let (before, _) = text.split_at(range.start);
    let follows_escape = matches!(
        before,
        [.., b'\\', _] | [.., b'%', _, _] | [.., b'\\', b'x', _, _] | [.., b'\\', b'u', _, _, _, _]
    );
    !text.get(range.end).is_some_and(joins) && (follows_escape || !before.last().is_some_and(joins))
}

/// Appends a range, and joins it with the last ranges if they overlap.
fn join(ranges: &mut Vec<Range<usize>>, mut next: Range<usize>) {
    while let Some(last) = ranges.pop_if(|last| last.end > next.start) {
        next = last.start.min(next.start)..last.end.max(next.end);
    }
    ranges.push(next);
}

fn replaced(text: &str, ranges: Vec<Range<usize>>) -> String {
    let (mut clean, mut end) = (String::new(), 0);
    for range in ranges {
        clean.extend([text.get(end..range.start).unwrap_or_default(), REDACTED]);
        end = range.end;
    }
    clean + text.get(end..).unwrap_or_default()
}
