//! A cryptographic generator whose bytes depend on a secret key.

use std::collections::BTreeMap;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::error::Unspecified;

/// A generator that answers each request with its own ChaCha20 keystream.
///
/// It counts the requests of each length separately. Python draws a seed only in the first call of an instance, and that must not shift
/// the bytes that the handler gets.
pub(super) struct Keystream {
    key: [u8; 32],
    requests: BTreeMap<u32, u64>,
}

impl Keystream {
    pub(super) const fn new(key: [u8; 32]) -> Self {
        Self {
            key,
            requests: BTreeMap::new(),
        }
    }

    /// Fills a buffer of zeros with random bytes.
    pub(super) fn fill(&mut self, zeros: &mut [u8]) -> Result<(), Unspecified> {
        let len = u32::try_from(zeros.len()).map_err(|_| Unspecified)?;
        let count = self.requests.entry(len).or_default();
        *count += 1;
        let nonce = [len.to_le_bytes().as_slice(), count.to_le_bytes().as_slice()].concat();
        let nonce = Nonce::try_assume_unique_for_key(&nonce)?;
        let key = LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, &self.key)?);
        let _tag = key.seal_in_place_separate_tag(nonce, Aad::empty(), zeros)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_of_another_length_does_not_shift_the_bytes() {
        let (mut fresh, mut reused) = (Keystream::new([1; 32]), Keystream::new([1; 32]));
        let (mut seed, mut first, mut second) = ([0; 256], [0; 32], [0; 32]);
        fresh.fill(&mut seed).unwrap();
        fresh.fill(&mut first).unwrap();
        reused.fill(&mut second).unwrap();
        assert_eq!(first, second);
        assert!(!seed.starts_with(&first));
    }
}
