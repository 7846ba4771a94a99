//! The secret store in Kubernetes Secrets.

mod key_copies;

use std::collections::BTreeSet;

use async_trait::async_trait;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use kube::Client;
use serde_json::Value;

use super::{STATE_KEY, Secret, SecretStore, version_conflict};
use crate::blobs::{Blob, Blobs, Class, Head, MAX_ATTEMPTS, StoreWatch, WatchedVersion};

/// The marker with the highest version of any deleted secret. A new secret starts above it, so a deleted name leaves no object behind.
const DELETED: &str = "highest-deleted-version";
/// The marker that shows that the state key has existed.
const KEY_CREATED: &str = "state-key-created";

/// A secret store that keeps each secret in a Kubernetes Secret. It does not encrypt them itself.
pub struct KubernetesSecretStore {
    secrets: Blobs,
    markers: Blobs,
}

impl KubernetesSecretStore {
    /// Creates a store in an existing namespace, without sending a request. The client needs `get`, `list`, `create`, `update` and `delete`
    /// on its Secrets, and `watch` saves most reads. No tenant may have access to the namespace.
    #[must_use]
    pub fn new(client: Client, namespace: &str) -> Self {
        Self {
            secrets: Blobs::new(client.clone(), namespace, Class::Secret),
            markers: Blobs::new(client, namespace, Class::Marker),
        }
    }

    /// Reads a secret. A head without a secret is a reserved name.
    async fn read(&self, name: &str) -> Result<(Option<Head>, Option<Secret>), Fault> {
        self.parse(name, self.secrets.read(name).await?)
    }

    fn parse(
        &self,
        name: &str,
        blob: Option<Blob>,
    ) -> Result<(Option<Head>, Option<Secret>), Fault> {
        let Some(Blob { head, content }) = blob else {
            return Ok((None, None));
        };
        if content.is_empty() {
            return Ok((Some(head), None));
        }
        let value = String::from_utf8(content)
            .ok()
            .and_then(|text| Document::parse(text).ok());
        match (head.tag().parse::<u64>(), value) {
            (Ok(version), Some(value)) => Ok((Some(head), Some(Secret { version, value }))),
            _ => Err(self.secrets.damaged(name, "has no valid version or value")),
        }
    }

    /// Stores a value with at least the version of `new`, unless `keep` returns the stored secret. Also returns whether it wrote.
    async fn put(
        &self,
        name: &str,
        new: Secret,
        keep: impl Fn(Option<Secret>) -> Result<Option<Secret>, Fault> + Send,
    ) -> Result<(Secret, bool), Fault> {
        // Only a write confirms a guess. Every other outcome needs a read.
        let guess = self.secrets.watch.guess(name);
        let mut guess = guess
            .and_then(|blob| self.parse(name, blob).ok())
            .filter(|(_, stored)| matches!(keep(stored.clone()), Ok(None)));
        for _ in 0..MAX_ATTEMPTS {
            let (mut head, stored) = match guess.take() {
                Some(guess) => guess,
                None => self.read(name).await?,
            };
            let used = stored.as_ref().map(|stored| stored.version);
            let kept = keep(stored)?;
            if let Some(kept) = kept {
                return Ok((kept, false));
            }
            // Reserve the name before choosing the version. Otherwise another writer could create and delete that version unnoticed.
            if head.is_none() {
                head = self.secrets.reserve(name).await?;
            }
            let Some(head) = head else { continue };
            let used = match used {
                Some(used) => used,
                None => match self.secrets.watch.marker_after(DELETED, &head).await {
                    Some(deleted) => deleted,
                    None => self.marker(DELETED).await?.1,
                },
            };
            let version = new.version.max(used.saturating_add(1));
            if self
                .secrets
                .write(
                    name,
                    Some(&head),
                    &version.to_string(),
                    new.value.as_str().as_bytes(),
                )
                .await?
            {
                if name == STATE_KEY {
                    self.raise_marker(KEY_CREATED, 1).await?;
                }
                return Ok((Secret { version, ..new }, true));
            }
        }
        Err(self.secrets.contended(name))
    }

    /// Returns a marker with its number, which is 0 if the marker is missing.
    async fn marker(&self, id: &str) -> Result<(Option<Head>, u64), Fault> {
        let head = self.markers.head(id).await?;
        let number = head
            .as_ref()
            .map_or(Ok(0), |head| head.tag().parse::<u64>());
        Ok((
            head,
            number.map_err(|_| self.markers.damaged(id, "has no valid number"))?,
        ))
    }

    async fn raise_marker(&self, id: &str, number: u64) -> Result<(), Fault> {
        for _ in 0..MAX_ATTEMPTS {
            let (head, stored) = self.marker(id).await?;
            if stored >= number
                || self
                    .markers
                    .write(id, head.as_ref(), &number.to_string(), &[])
                    .await?
            {
                return Ok(());
            }
        }
        Err(self.markers.contended(id))
    }
}

impl StoreWatch {
    /// Returns the version of the Secret in which the store has just read or written this secret.
    pub fn version_of_secret(
        &self,
        name: &str,
        version: u64,
        value: &Value,
    ) -> Option<WatchedVersion> {
        self.recent_version(name, |blob| {
            blob.head.tag() == version.to_string()
                && serde_json::from_slice::<Value>(&blob.content)
                    .is_ok_and(|stored| stored == *value)
        })
    }
}

#[async_trait]
impl SecretStore for KubernetesSecretStore {
    async fn get(&self, name: &str) -> Result<Option<Secret>, Fault> {
        // Read the marker first, because another host may be creating the key.
        let must_exist = name == STATE_KEY && self.marker(KEY_CREATED).await?.1 > 0;
        match self.read(name).await?.1 {
            None if must_exist => {
                let mut fault = self.secrets.damaged(name, "was deleted");
                fault.message += " or from its copy with `configurator restore`, or stop the hosts and run `configurator store reseal`";
                Err(fault)
            }
            // The host that created the key may have stopped before it wrote the marker.
            Some(key) if name == STATE_KEY && !must_exist => {
                self.raise_marker(KEY_CREATED, 1).await.map(|()| Some(key))
            }
            secret => Ok(secret),
        }
    }

    async fn create(&self, name: &str, value: Document) -> Result<(Secret, bool), Fault> {
        self.put(name, Secret { version: 1, value }, Ok).await
    }

    async fn update(
        &self,
        name: &str,
        version: u64,
        value: Document,
    ) -> Result<(Secret, bool), Fault> {
        let new = Secret {
            version: 1,
            value: value.clone(),
        };
        let keep = move |stored: Option<Secret>| {
            let found = stored.as_ref().map_or(0, |stored| stored.version);
            match stored {
                _ if found == version => Ok(None),
                Some(stored) if stored.value == value => Ok(Some(stored)),
                _ => Err(version_conflict(name, version, found)),
            }
        };
        self.put(name, new, keep).await
    }

    async fn delete(&self, name: &str) -> Result<bool, Fault> {
        for _ in 0..MAX_ATTEMPTS {
            let Some(head) = self.secrets.head(name).await? else {
                return Ok(false);
            };
            self.raise_marker(DELETED, head.tag().parse().unwrap_or_default())
                .await?;
            if self.secrets.remove(&head).await? {
                return Ok(head.size() > 0);
            }
        }
        Err(self.secrets.contended(name))
    }

    async fn delete_all(&self, folder: &str) -> Result<(), Fault> {
        for head in self.secrets.heads(folder).await? {
            self.delete(head.id()).await?;
        }
        Ok(())
    }

    async fn folders(&self, folder: &str) -> Result<BTreeSet<String>, Fault> {
        let heads = self.secrets.heads(folder).await?;
        let below = |head: &Head| {
            Some(
                head.id()
                    .strip_prefix(folder)?
                    .split_once('/')?
                    .0
                    .to_owned(),
            )
        };
        Ok(heads.iter().filter_map(below).collect())
    }

    async fn list(&self) -> Result<Vec<String>, Fault> {
        let heads = self.secrets.heads("").await?;
        let mut names = Vec::from_iter(heads.iter().map(|head| head.id().to_owned()));
        names.sort();
        Ok(names)
    }

    async fn restore(&self, name: &str, secret: Secret) -> Result<(), Fault> {
        let Secret { version, value } = secret.clone();
        let keep = move |stored: Option<Secret>| {
            Ok(stored.filter(|stored| stored.value == value && stored.version >= version))
        };
        self.put(name, secret, keep).await.map(drop)
    }

    async fn copy_state_key(&self) -> Result<(), Fault> {
        self.write_key_copy().await
    }

    async fn state_key_copies(&self) -> Result<Vec<Document>, Fault> {
        self.read_key_copies().await
    }

    fn is_in_cluster(&self) -> bool {
        true
    }

    fn cluster_watch(&self) -> Option<&StoreWatch> {
        Some(&self.secrets.watch)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.secrets.probe().await
    }
}
