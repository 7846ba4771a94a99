//! Seals states, so that the host can detect a state that it did not write. A *seal* is a keyed checksum.

mod stored;

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::cipher::Cipher;
use configurator_sinks::secretstore::{STATE_KEY, Secret, SecretStore};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use tokio::sync::OnceCell;

/// The key that seals machine states. All hosts that share objects must use the same key.
#[derive(Clone)]
pub struct StateKey(Keys);

#[derive(Clone)]
struct Keys {
    bytes: [u8; 32],
    /// The keys whose seals and encrypted values also stay valid, after a restore has brought two keys together.
    accepted: BTreeSet<[u8; 32]>,
}

impl std::fmt::Debug for StateKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("StateKey(…)")
    }
}

impl StateKey {
    /// Creates a key from these bytes. Keep them secret from anyone who can write the states.
    #[must_use]
    pub fn new(bytes: [u8; 32]) -> Self {
        Self(Keys {
            bytes,
            accepted: BTreeSet::new(),
        })
    }

    /// Returns a copy that also accepts these keys, and all that they accept.
    pub(crate) fn accepting(&self, others: &[Self]) -> Self {
        let mut key = self.clone();
        key.0.accepted.extend(
            others
                .iter()
                .flat_map(Self::all)
                .filter(|bytes| *bytes != self.0.bytes),
        );
        key
    }

    /// Returns whether every seal that is valid for `other` is valid for this key.
    pub(crate) fn accepts(&self, other: &Self) -> bool {
        other
            .all()
            .all(|bytes| bytes == self.0.bytes || self.0.accepted.contains(&bytes))
    }

    fn all(&self) -> impl Iterator<Item = [u8; 32]> {
        std::iter::once(self.0.bytes).chain(self.0.accepted.iter().copied())
    }

    /// Returns the cipher for a purpose.
    pub(crate) fn cipher(&self, purpose: &[u8]) -> Cipher {
        let own = Cipher::new(&self.derive(purpose).into());
        self.0.accepted.iter().fold(own, |cipher, bytes| {
            cipher.accepting(&Self::new(*bytes).derive(purpose).into())
        })
    }

    /// Returns the seal of these parts, each prefixed with its length. The seal is 43 characters of URL-safe Base64.
    pub fn seal(&self, parts: &[&[u8]]) -> String {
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
    pub fn verify(&self, parts: &[&[u8]], seal: &str) -> bool {
        URL_SAFE_NO_PAD.decode(seal).is_ok_and(|seal| {
            self.all()
                .any(|bytes| Self::new(bytes).mac(parts).verify_slice(&seal).is_ok())
        })
    }

    fn mac(&self, parts: &[&[u8]]) -> Hmac<Sha256> {
        // HMAC pads the key with zeros to one SHA-256 block.
        let mut block = [0; 64];
        for (to, from) in block.iter_mut().zip(self.0.bytes) {
            *to = from;
        }
        let mut mac = Hmac::<Sha256>::new((&block).into());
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
    configurator_sinks::random::random()
        .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))
}

/// The host's state key, either set by the embedder or read from the secret store.
pub struct HostKey {
    store: Arc<dyn SecretStore>,
    key: OnceCell<StateKey>,
    is_given: bool,
    /// The keys that restores have put in its place, in order. Runs may still borrow the earlier ones.
    successors: [OnceLock<StateKey>; 8],
}

impl HostKey {
    /// Creates a key that is `given`, or else comes from the store.
    pub fn new(store: Arc<dyn SecretStore>, given: Option<StateKey>) -> Self {
        Self {
            store,
            is_given: given.is_some(),
            key: OnceCell::new_with(given),
            successors: Default::default(),
        }
    }

    /// Returns a copy that reads or creates the key in another store, unless the key is already known.
    pub(crate) fn with_store(&self, store: Arc<dyn SecretStore>) -> Self {
        Self::new(store, self.cached().cloned())
    }

    /// Returns the key if the host already has it.
    pub(crate) fn cached(&self) -> Option<&StateKey> {
        self.successors
            .iter()
            .map_while(OnceLock::get)
            .last()
            .or(self.key.get())
    }

    /// Returns whether the key is independent of the secret store.
    pub(crate) fn is_given(&self) -> bool {
        self.is_given
    }

    /// Returns the key. Creates the key only if the secret store has no record of it.
    ///
    /// # Errors
    /// Fails if the secret store is unreachable, or the stored value is not a valid key.
    pub async fn get(&self) -> Result<&StateKey, Fault> {
        let first = self.key.get_or_try_init(|| self.read()).await?;
        Ok(self.cached().unwrap_or(first))
    }

    /// Switches to the key of a backup, if `configurator restore` has brought it back.
    pub(crate) async fn refresh(&self) -> Result<(), Fault> {
        if !self.is_given
            && self.cached().is_some()
            && let Some(stored) = self.store.get(STATE_KEY).await?
        {
            self.follow(&stored).await?;
        }
        Ok(())
    }

    /// Switches to a stored key if it accepts the current one. Returns whether the host now uses the stored key.
    pub(crate) async fn follow(&self, stored: &Secret) -> Result<bool, Fault> {
        let stored = StateKey::load(&*self.store, &stored.value).await?;
        let is_stored = |key: &StateKey| key.0.bytes == stored.0.bytes && key.accepts(&stored);
        let free = self.successors.iter().find(|slot| slot.get().is_none());
        if let (Some(current), Some(free)) = (self.cached(), free)
            && !is_stored(current)
            && stored.accepts(current)
        {
            free.get_or_init(|| stored.clone());
        }
        Ok(self.cached().is_some_and(is_stored))
    }

    /// Stores a random key, and returns the stored one. If another host created the key first, its key wins.
    pub(crate) async fn create(&self) -> Result<Secret, Fault> {
        let value = StateKey::new(random()?).document()?;
        let (secret, _) = self.store.create(STATE_KEY, value).await?;
        self.store.copy_state_key().await?;
        Ok(secret)
    }

    async fn read(&self) -> Result<StateKey, Fault> {
        let secret = match self.store.get(STATE_KEY).await? {
            Some(secret) => secret,
            None => self.create().await?,
        };
        StateKey::load(&*self.store, &secret.value).await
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
