//! Brings back the state key of a backup.
//!
//! A restore skips the key if a host of the new cluster has already created one, but it delivers the key's copy. The restored key becomes the
//! state key, because digests, idempotency keys and stable random numbers derive from it. It accepts what the other key has sealed.

use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::secretstore::{STATE_KEY, SecretStore};

use super::Decisions;
use crate::records::seal::StateKey;

pub(super) struct KeyPlan {
    /// The state key after the change.
    pub(super) key: Option<StateKey>,
    change: Option<Change>,
}

#[derive(Clone, Copy)]
enum Change {
    /// The restored key replaces this version of the secret. 0 stands for a missing secret.
    Replace(u64),
    /// The current key accepts the restored ones.
    Accept,
}

impl KeyPlan {
    pub(super) async fn read(
        secrets: &dyn SecretStore,
        decisions: &Decisions,
    ) -> Result<Self, Fault> {
        let copies = secrets.state_key_copies().await?;
        let stored = match secrets.get(STATE_KEY).await {
            // The cluster store reports a deleted key with a generic fault.
            Err(fault) if fault.kind == FaultKind::ResourceGeneric && !copies.is_empty() => None,
            stored => stored?,
        };
        let current = match &stored {
            Some(stored) => Some(StateKey::load(secrets, &stored.value).await?),
            None => None,
        };
        // Leave out each key that another one already accepts.
        let mut restored: Vec<StateKey> = Vec::new();
        for copy in &copies {
            let key = StateKey::load(secrets, copy).await?;
            if !current
                .iter()
                .chain(&restored)
                .any(|other| other.accepts(&key))
            {
                restored.retain(|other| !key.accepts(other));
                restored.push(key);
            }
        }
        let (key, change) = match (current, restored.as_slice()) {
            (current, []) => (current, None),
            (Some(current), all) if decisions.keeps_state_key => {
                (Some(current.accepting(all)), Some(Change::Accept))
            }
            (current, [only]) => {
                let version = stored.map_or(0, |stored| stored.version);
                (
                    Some(only.accepting(current.as_slice())),
                    Some(Change::Replace(version)),
                )
            }
            _ => {
                let message = "the store has the state keys of several backups; delete the Secrets `configurator-store-key-copy-*` of the other backups, or pass --keep-state-key";
                return Err(Fault::new(FaultKind::ResourceGeneric, message));
            }
        };
        Ok(Self { key, change })
    }

    pub(super) fn describe(&self) -> Option<String> {
        let text = match self.change? {
            Change::Replace(0) => "write it back from its copy",
            Change::Replace(_) => {
                "return to the key of the backup; objects that are new in this cluster continue, with other idempotency keys and random numbers (see --keep-state-key)"
            }
            Change::Accept => {
                "keep it, and accept the key of the backup; restored objects get other idempotency keys and random numbers"
            }
        };
        Some(format!("state key: {text}"))
    }

    pub(super) async fn write(&self, secrets: &dyn SecretStore) -> Result<(), Fault> {
        let (Some(key), Some(change)) = (&self.key, self.change) else {
            return Ok(());
        };
        key.save_accepted(secrets).await?;
        if let Change::Replace(version) = change {
            secrets.update(STATE_KEY, version, key.document()?).await?;
        }
        secrets.copy_state_key().await
    }
}
