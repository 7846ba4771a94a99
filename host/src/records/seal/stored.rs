//! The form of a state key in the secret store.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::digest::digest_of;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::secretstore::{STATE_KEY, SecretStore};

use super::StateKey;

impl StateKey {
    /// Parses a stored key, and reads the keys that it accepts.
    pub(crate) async fn load(store: &dyn SecretStore, value: &Document) -> Result<Self, Fault> {
        let bytes = decode(&value.read::<String>().unwrap_or_default());
        let mut key = bytes.map(Self::new).ok_or_else(|| {
            invalid(format!("the secret {STATE_KEY:?} is not a valid state key: it must be 32 bytes in URL-safe Base64; restore its earlier value from a backup, because a new key invalidates all inventories and machine states. Without a backup, remove the secret and run `configurator store reseal`"))
        })?;
        let name = key.accepted_name();
        if let Some(secret) = store.get(&name).await? {
            let texts = secret.value.read::<Vec<String>>().ok();
            let accepted = texts.and_then(|texts| texts.iter().map(|text| decode(text)).collect());
            key.0.accepted = accepted.ok_or_else(|| {
                invalid(format!(
                    "the secret {name:?} is not a list of state keys; restore it from a backup"
                ))
            })?;
        }
        Ok(key)
    }

    /// Returns the value for [`STATE_KEY`].
    pub(crate) fn document(&self) -> Result<Document, Fault> {
        Document::of(&URL_SAFE_NO_PAD.encode(self.0.bytes))
            .map_err(|error| invalid(error.to_string()))
    }

    /// Stores the keys that this key accepts.
    pub(crate) async fn save_accepted(&self, store: &dyn SecretStore) -> Result<(), Fault> {
        if self.0.accepted.is_empty() {
            return Ok(());
        }
        let texts = Vec::from_iter(
            self.0
                .accepted
                .iter()
                .map(|bytes| URL_SAFE_NO_PAD.encode(bytes)),
        );
        let value = Document::of(&texts).map_err(|error| invalid(error.to_string()))?;
        let name = self.accepted_name();
        let version = store.get(&name).await?.map_or(0, |secret| secret.version);
        store.update(&name, version, value).await.map(drop)
    }

    /// The name depends on the key, so a restore never skips the list, and a new key starts without one.
    pub(crate) fn accepted_name(&self) -> String {
        format!(
            "configurator.dev/accepted-keys/{}",
            digest_of([self.derive(b"accepted keys").as_slice()])
        )
    }
}

fn decode(text: &str) -> Option<[u8; 32]> {
    URL_SAFE_NO_PAD.decode(text).ok()?.try_into().ok()
}

fn invalid(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}
