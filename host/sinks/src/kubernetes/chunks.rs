//! A response body that arrives in chunks.

use std::iter;
use std::str::from_utf8;

use bytes::Bytes;
use configurator_background::pause::pause_if_due;

/// The size of the parts in which the sink reads a response, in bytes.
const PART_SIZE: usize = 256 << 10;

/// The chunks of a body, in order.
#[derive(Debug, Default)]
pub(super) struct Chunks {
    chunks: Vec<Bytes>,
    size: usize,
}

/// The error for a response that is not UTF-8.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("it is not UTF-8")]
pub(super) struct NotUtf8;

impl Chunks {
    /// Adds a chunk to the end.
    pub(super) fn push(&mut self, chunk: Bytes) {
        self.size += chunk.len();
        self.chunks.push(chunk);
    }

    /// Returns the number of bytes.
    pub(super) fn size(&self) -> usize {
        self.size
    }

    /// Returns the body in parts of at most 256 KiB. Dropping the last part of a chunk frees the chunk's memory.
    pub(super) fn into_parts(self) -> impl Iterator<Item = Bytes> {
        self.chunks.into_iter().flat_map(|mut chunk| {
            iter::from_fn(move || {
                let part = chunk.split_to(chunk.len().min(PART_SIZE));
                (!part.is_empty()).then_some(part)
            })
        })
    }

    /// Returns the body as a string. May pause between parts.
    pub(super) fn into_text(self) -> Result<String, NotUtf8> {
        let mut text = String::with_capacity(self.size);
        // The first bytes of a character that ends in the next part.
        let mut partial = Vec::new();
        for part in self.into_parts() {
            let joined;
            let part = match partial.is_empty() {
                true => &part[..],
                false => {
                    joined = [&partial[..], &part].concat();
                    &joined
                }
            };
            let valid = match from_utf8(part) {
                Ok(valid) => valid,
                Err(error) if error.error_len().is_some() => return Err(NotUtf8),
                Err(error) => {
                    let (valid, _) = part.split_at(error.valid_up_to());
                    from_utf8(valid).map_err(|_| NotUtf8)?
                }
            };
            text.push_str(valid);
            partial = part.get(valid.len()..).unwrap_or_default().to_vec();
            pause_if_due();
        }
        match partial.is_empty() {
            true => Ok(text),
            false => Err(NotUtf8),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads a text split at every possible position.
    fn check(bytes: &[u8], expected: Result<&str, NotUtf8>) {
        for cut in 0..=bytes.len() {
            for second_cut in cut..=bytes.len() {
                let chunks = [&bytes[..cut], &bytes[cut..second_cut], &bytes[second_cut..]];
                let mut body = Chunks::default();
                for chunk in chunks {
                    body.push(Bytes::copy_from_slice(chunk));
                }
                assert_eq!(body.size(), bytes.len());
                let text = body.into_text();
                assert_eq!(text.as_deref(), expected.as_deref(), "{cut} {second_cut}");
            }
        }
    }

    #[test]
    fn a_character_may_span_chunks() {
        check("a€ä🦀".as_bytes(), Ok("a€ä🦀"));
        check(b"", Ok(""));
        check(b"a\xe2\x82", Err(NotUtf8));
        check(b"a\xffb", Err(NotUtf8));
        check(b"\xe2\x82a", Err(NotUtf8));
    }
}
