//! Copies of the state key, in Secrets whose names depend on the key.
//!
//! A restore skips a Secret that exists, and so loses the key of the backup if a host has already created one. The copy always arrives. Its
//! tag is the uid of its Secret, so a restored copy differs from one that a replaced key has left behind.

use configurator_core::digest::digest_of;
use configurator_core::document::Document;
use configurator_core::fault::Fault;

use super::{KubernetesSecretStore, STATE_KEY};
use crate::blobs::Head;

const PREFIX: &str = "key-copy-";

impl KubernetesSecretStore {
    /// Copies the current key, and removes the copies of the keys that it has replaced.
    pub(super) async fn write_key_copy(&self) -> Result<(), Fault> {
        // List first, so that no listed copy is newer than the key.
        let heads = self.markers.heads(PREFIX).await?;
        let (_, Some(key)) = self.read(STATE_KEY).await? else {
            return Ok(());
        };
        let content = key.value.as_str().as_bytes();
        let id = format!("{PREFIX}{}", digest_of([PREFIX.as_bytes(), content]));
        let own = match heads.iter().find(|head| head.id() == id) {
            Some(head) => Some(head.clone()),
            None => self.markers.reserve(&id).await?,
        };
        // After a conflict, another host is writing the same copy.
        if let Some(own) = own.filter(|own| !is_local(own)) {
            self.markers
                .write(&id, Some(&own), own.uid(), content)
                .await?;
        }
        for head in heads
            .iter()
            .filter(|head| head.id() != id && is_local(head))
        {
            self.markers.remove(head).await?;
        }
        Ok(())
    }

    /// Returns the restored copies, or all copies if the key is missing.
    pub(super) async fn read_key_copies(&self) -> Result<Vec<Document>, Fault> {
        let is_missing = self.read(STATE_KEY).await?.1.is_none();
        let copies = self.markers.read_all(PREFIX).await?.into_iter();
        let copies = copies.filter(|copy| is_missing || !is_local(&copy.head));
        Ok(copies
            .filter_map(|copy| Document::parse(String::from_utf8(copy.content).ok()?).ok())
            .collect())
    }
}

fn is_local(head: &Head) -> bool {
    head.tag() == head.uid()
}
