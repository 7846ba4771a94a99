//! Seals states, so that the host can detect a state that it did not write. A *seal* is a keyed checksum.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use tokio::sync::OnceCell;

use crate::sinks::secretstore::{STATE_KEY, Secret, SecretStore};

/// The key that seals machine states. All hosts that share objects must use the same key.
#[derive(Clone)]
pub struct StateKey(
    /// The key in HMAC form: padded with zeros to one SHA-256 block.
    [u8; 64],
);

impl std::fmt::Debug for StateKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("StateKey(…)")
    }
}

impl StateKey {
    /// Creates a key from these bytes. Keep them secret from anyone who can write the states.
    #[must_use]
    pub fn new(bytes: [u8; 32]) -> Self {
        let mut block = [0; 64];
        for (to, from) in block.iter_mut().zip(bytes) {
            *to = from;
        }
        Self(block)
    }

    /// Returns the seal of these parts, each prefixed with its length. The seal is 43 characters of URL-safe Base64.
    pub(crate) fn seal(&self, parts: &[&[u8]]) -> String {
        URL_SAFE_NO_PAD.encode(self.mac(parts).finalize().into_bytes())
    }

    /// Derives a key for another purpose. The derived key reveals nothing about the state key.
    pub(crate) fn derive(&self, purpose: &[u8]) -> [u8; 32] {
        self.mac(&[b"derived key", purpose])
            .finalize()
            .into_bytes()
            .into()
    }

    /// Returns whether `seal` is valid for these parts. The comparison takes constant time.
    pub(crate) fn verify(&self, parts: &[&[u8]], seal: &str) -> bool {
        URL_SAFE_NO_PAD
            .decode(seal)
            .is_ok_and(|seal| self.mac(parts).verify_slice(&seal).is_ok())
    }

    fn mac(&self, parts: &[&[u8]]) -> Hmac<Sha256> {
        let mut mac = Hmac::<Sha256>::new((&self.0).into());
        for part in parts {
            mac.update(&(part.len() as u64).to_be_bytes());
            mac.update(part);
        }
        mac
    }
}

/// The content that a new seal would make hosts trust. Treat the texts as untrusted.
#[derive(Debug, Default)]
pub struct Evidence {
    /// The members of a set or the steps of a machine, as lines.
    pub summary: Vec<String>,
    /// Signs of tampering, and losses that a new seal does not repair.
    pub warnings: Vec<String>,
    /// The full content: one JSON value for a state, and one for each page of an inventory.
    pub content: String,
}

impl Evidence {
    pub(crate) const NO_RECORD: &str =
        "the host has no record of it, so it may be outdated or forged";
}

/// Returns random bytes from the operating system.
///
/// # Errors
/// Fails if the operating system provides no random bytes.
pub(crate) fn random<const N: usize>() -> Result<[u8; N], Fault> {
    crate::sinks::random::random()
        .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))
}

/// The host's state key, either set by the embedder or read from the secret store.
pub(crate) struct HostKey {
    store: Arc<dyn SecretStore>,
    key: OnceCell<StateKey>,
}

impl HostKey {
    pub(crate) fn new(store: Arc<dyn SecretStore>, given: Option<StateKey>) -> Self {
        Self {
            store,
            key: OnceCell::new_with(given),
        }
    }

    /// Returns a copy that reads or creates the key in another store, unless the key is already known.
    pub(crate) fn with_store(&self, store: Arc<dyn SecretStore>) -> Self {
        Self::new(store, self.key.get().cloned())
    }

    /// Returns the key if the host already has it.
    pub(crate) fn cached(&self) -> Option<&StateKey> {
        self.key.get()
    }

    /// Returns the key. Creates the key only if the secret store has no record of it.
    ///
    /// # Errors
    /// Fails if the secret store is unreachable, or the stored value is not a valid key.
    pub(crate) async fn get(&self) -> Result<&StateKey, Fault> {
        self.key.get_or_try_init(|| self.read()).await
    }

    /// Stores a random key, and returns the stored one. If another host created the key first, its key wins.
    pub(crate) async fn create(&self) -> Result<Secret, Fault> {
        let text = Document::of(&URL_SAFE_NO_PAD.encode(random::<32>()?));
        let text =
            text.map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
        Ok(self.store.create(STATE_KEY, text).await?.0)
    }

    async fn read(&self) -> Result<StateKey, Fault> {
        let invalid = |message: String| Fault::new(FaultKind::ResourceGeneric, message);
        let secret = match self.store.get(STATE_KEY).await? {
            Some(secret) => secret,
            None => self.create().await?,
        };
        let text: String = secret.value.read().unwrap_or_default();
        let bytes = URL_SAFE_NO_PAD.decode(text).ok();
        let bytes = bytes.and_then(|bytes| <[u8; 32]>::try_from(bytes).ok());
        bytes.map(StateKey::new).ok_or_else(|| {
            invalid(format!("the secret {STATE_KEY:?} is not a valid state key: it must be 32 bytes in URL-safe Base64; restore its earlier value from a backup, because a new key invalidates all inventories and machine states. Without a backup, remove the secret and run `configurator store reseal`"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seal_is_valid_only_for_its_parts_and_key() {
        let key = StateKey::new([7; 32]);
        let seal = key.seal(&[b"uid", b"1"]);
        assert_eq!(seal.len(), 43);
        assert!(key.verify(&[b"uid", b"1"], &seal));
        for other in [&[b"uid".as_slice(), b"2"], &[b"uid1".as_slice(), b""]] {
            assert!(!key.verify(other, &seal));
        }
        assert!(!StateKey::new([8; 32]).verify(&[b"uid", b"1"], &seal));
        assert!(!key.verify(&[b"uid", b"1"], "no seal"));
        assert_eq!(format!("{key:?}"), "StateKey(…)");
    }
}
