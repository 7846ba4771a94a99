//! Decodes escape sequences, and maps positions in the result back to the source.

/// The number of nested escapings that a search sees through, such as a URL in a JSON string.
pub(super) const MAX_DEPTH: usize = 2;

/// The length of the longest escape sequence after its first character: a surrogate pair in JSON.
const MAX_SEQUENCE: usize = 11;

/// A way in which servers escape text. They differ in which characters they escape, so no list of encodings could be complete.
#[derive(Clone, Copy)]
pub(super) enum Escaping {
    Json,
    Url,
    Html,
}

/// A text without its escape sequences.
#[derive(Default)]
pub(super) struct Decoded {
    pub(super) text: Vec<u8>,
    /// The position after each sequence, in the decoded text and in the source.
    ends: Vec<(usize, usize)>,
}

impl Decoded {
    /// Returns the position in the source that corresponds to a position in the decoded text.
    pub(super) fn source(&self, position: usize) -> usize {
        let before = self.ends.partition_point(|(end, _)| *end <= position);
        let last = before.checked_sub(1).and_then(|index| self.ends.get(index));
        last.map_or(position, |(end, source)| source + position - end)
    }
}

impl Escaping {
    pub(super) const ALL: [Self; 3] = [Self::Json, Self::Url, Self::Html];

    /// Decodes the valid sequences, and keeps everything else. Returns `None` if the text has no sequence.
    pub(super) fn decode(self, source: &[u8]) -> Option<Decoded> {
        let marker = match self {
            Self::Json => b'\\',
            Self::Url => b'%',
            Self::Html => b'&',
        };
        if !source.contains(&marker) {
            return None;
        }
        let (mut decoded, mut rest) = (Decoded::default(), source);
        while let Some((&byte, after)) = rest.split_first() {
            rest = after;
            if byte == marker
                && let Some(length) = self.decode_one(rest, &mut decoded.text)
            {
                rest = rest.get(length..).unwrap_or_default();
                decoded
                    .ends
                    .push((decoded.text.len(), source.len() - rest.len()));
            } else {
                decoded.text.push(byte);
            }
        }
        (!decoded.ends.is_empty()).then_some(decoded)
    }

    /// Appends the value of the sequence that follows a marker, and returns the length of that sequence.
    fn decode_one(self, rest: &[u8], text: &mut Vec<u8>) -> Option<usize> {
        let rest = rest
            .get(..MAX_SEQUENCE)
            .unwrap_or(rest)
            .utf8_chunks()
            .next()?
            .valid();
        let (character, length) = match self {
            Self::Json => json(rest)?,
            Self::Html => html(rest)?,
            Self::Url => {
                text.push(u8::from_str_radix(rest.get(..2)?, 16).ok()?);
                return Some(2);
            }
        };
        text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
        Some(length)
    }
}

/// Ignores sequences such as `\n`, because a credential has no control characters.
fn json(rest: &str) -> Option<(char, usize)> {
    match rest.chars().next()? {
        'u' => {
            let units = [1..5, 7..11]
                .into_iter()
                .map_while(|digits| u16::from_str_radix(rest.get(digits)?, 16).ok());
            let character = char::decode_utf16(units).next()?.ok()?;
            Some((character, character.len_utf16() * 6 - 1))
        }
        character => character.is_ascii_punctuation().then_some((character, 1)),
    }
}

fn html(rest: &str) -> Option<(char, usize)> {
    let (name, _) = rest.split_once(';')?;
    let character = match name {
        "amp" => '&',
        "lt" => '<',
        "gt" => '>',
        "quot" => '"',
        "apos" => '\'',
        _ => {
            let number = name.strip_prefix('#')?;
            let (digits, radix) = number
                .strip_prefix(['x', 'X'])
                .map_or((number, 10), |digits| (digits, 16));
            char::from_u32(u32::from_str_radix(digits, radix).ok()?)?
        }
    };
    Some((character, name.len() + 1))
}
