//! Seals (encrypts and authenticates) values that the host stores where others may read or change them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chacha20poly1305::aead::{Aead as _, KeyInit as _, Payload};
use chacha20poly1305::{Key, XChaCha20Poly1305, XNonce};

use crate::random::random;

/// Seals values with XChaCha20-Poly1305 under one key. The cipher binds each value to a purpose, such as the value's name in a store. The
/// value opens only for that purpose.
#[derive(Clone)]
pub struct Cipher(Keys);

#[derive(Clone)]
struct Keys {
    own: XChaCha20Poly1305,
    accepted: Vec<XChaCha20Poly1305>,
}

impl Cipher {
    /// Creates a cipher with this key.
    pub fn new(key: &Key) -> Self {
        Self(Keys {
            own: XChaCha20Poly1305::new(key),
            accepted: Vec::new(),
        })
    }

    /// Lets the cipher also open the values that this key has sealed.
    #[must_use]
    pub fn accepting(mut self, key: &Key) -> Self {
        self.0.accepted.push(XChaCha20Poly1305::new(key));
        self
    }

    /// Seals the value and returns it with its nonce, in Base64.
    ///
    /// # Errors
    /// Fails if the operating system provides no random bytes, or the value is too large.
    pub fn seal(&self, purpose: &str, value: &[u8]) -> Result<String, String> {
        let nonce = random::<24>().map_err(|error| error.to_string())?;
        let payload = Payload {
            msg: value,
            aad: purpose.as_bytes(),
        };
        let sealed = self.0.own.encrypt(&XNonce::from(nonce), payload);
        let sealed = sealed.map_err(|_| "cannot seal the value: it is too large".to_owned())?;
        Ok(STANDARD.encode([nonce.as_slice(), &sealed].concat()))
    }

    /// Returns the value, or `None` if the purpose or the key is wrong, or the sealed text has changed.
    pub fn open(&self, purpose: &str, sealed: &str) -> Option<Vec<u8>> {
        let bytes = STANDARD.decode(sealed).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk::<24>()?;
        let payload = || Payload {
            msg: sealed,
            aad: purpose.as_bytes(),
        };
        let mut ciphers = std::iter::once(&self.0.own).chain(&self.0.accepted);
        ciphers.find_map(|cipher| cipher.decrypt(&XNonce::from(*nonce), payload()).ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opening_fails_for_another_purpose_another_key_or_an_altered_value() {
        let cipher = Cipher::new(&[1; 32].into());
        let sealed = cipher.seal("purpose", b"value").unwrap();
        assert_eq!(cipher.open("purpose", &sealed).unwrap(), b"value");
        assert_eq!(cipher.open("another", &sealed), None);
        assert_eq!(Cipher::new(&[2; 32].into()).open("purpose", &sealed), None);
        let last = if sealed.ends_with('A') { 'B' } else { 'A' };
        let altered = format!("{}{last}", &sealed[..sealed.len() - 1]);
        assert_eq!(cipher.open("purpose", &altered), None);
        assert_eq!(cipher.open("purpose", "AAAA"), None);
    }
}
