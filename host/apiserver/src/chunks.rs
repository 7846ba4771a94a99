//! A text stored in chunks, which avoids copying large chunks.

use std::collections::VecDeque;
use std::mem;

use bytes::{Bytes, BytesMut};

/// The minimum size in bytes of a chunk that stays separate. [`Chunks`] joins smaller chunks.
const LARGE: usize = 64 << 10;

/// The chunks of a text, in order. No chunk is empty.
#[derive(Debug, Default)]
pub(crate) struct Chunks {
    chunks: VecDeque<Bytes>,
    /// The bytes appended after the last complete chunk.
    last: BytesMut,
}

impl Chunks {
    /// Appends a chunk. Shares a large chunk instead of copying it.
    pub(crate) fn push(&mut self, chunk: &Bytes) {
        if chunk.len() < LARGE {
            self.push_slice(chunk);
        } else {
            self.finish();
            self.chunks.push_back(chunk.clone());
        }
    }

    /// Appends a copy of the bytes.
    pub(crate) fn push_slice(&mut self, chunk: &[u8]) {
        self.last.extend_from_slice(chunk);
        if self.last.len() >= LARGE {
            self.finish();
        }
    }

    /// Returns whether no bytes remain.
    pub(crate) fn is_empty(&self) -> bool {
        self.chunks.is_empty() && self.last.is_empty()
    }

    /// Returns the number of bytes.
    pub(crate) fn len(&self) -> usize {
        self.chunks.iter().map(Bytes::len).sum::<usize>() + self.last.len()
    }

    /// Removes the first chunk.
    pub(crate) fn pop(&mut self) -> Option<Bytes> {
        if self.chunks.is_empty() {
            self.finish();
        }
        self.chunks.pop_front()
    }

    /// Joins the chunks.
    pub(crate) fn into_bytes(mut self) -> Bytes {
        let Some(first) = self.pop() else {
            return Bytes::new();
        };
        if self.is_empty() {
            return first;
        }
        let mut joined = BytesMut::with_capacity(first.len() + self.len());
        joined.extend_from_slice(&first);
        while let Some(chunk) = self.pop() {
            joined.extend_from_slice(&chunk);
        }
        joined.freeze()
    }

    fn finish(&mut self) {
        if !self.last.is_empty() {
            self.chunks.push_back(mem::take(&mut self.last).freeze());
        }
    }
}

impl From<Bytes> for Chunks {
    fn from(bytes: Bytes) -> Self {
        let mut chunks = Self::default();
        if !bytes.is_empty() {
            chunks.chunks.push_back(bytes);
        }
        chunks
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds chunks of the given lengths, and checks the lengths of the resulting chunks.
    #[track_caller]
    fn check(added: &[usize], expected: &[usize]) {
        let mut chunks = Chunks::default();
        let mut text = Vec::new();
        for (number, length) in added.iter().enumerate() {
            let chunk = Bytes::from(vec![number as u8; *length]);
            text.extend_from_slice(&chunk);
            chunks.push(&chunk);
        }
        assert_eq!(chunks.len(), text.len());
        let got: Vec<Bytes> = std::iter::from_fn(|| chunks.pop()).collect();
        assert_eq!(got.iter().map(Bytes::len).collect::<Vec<_>>(), expected);
        assert_eq!(got.concat(), text);
        assert!(chunks.is_empty());
    }

    #[test]
    fn small_chunks_are_joined_and_large_ones_stay_separate() {
        check(&[], &[]);
        check(&[0], &[]);
        check(&[1, 2, 3], &[6]);
        check(&[1, LARGE, 2, 3, LARGE + 1], &[1, LARGE, 5, LARGE + 1]);
        check(&[LARGE / 2, LARGE / 2, 7], &[LARGE, 7]);
    }

    #[test]
    fn a_large_chunk_is_not_copied() {
        let large = Bytes::from(vec![0; LARGE]);
        let mut chunks = Chunks::default();
        chunks.push(&large);
        assert_eq!(chunks.pop().unwrap().as_ptr(), large.as_ptr());
    }
}
