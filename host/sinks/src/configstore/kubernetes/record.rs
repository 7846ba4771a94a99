//! The keys that share one object, with the term of their last writer.

use std::collections::BTreeMap;

use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use serde_json::json;

use crate::blobs::{Blob, Blobs, Head, StoreWatch, WatchedVersion};
use crate::configstore::Fence;

/// One version of a record. The default is a record that does not exist.
#[derive(Default)]
pub(super) struct Record {
    head: Option<Head>,
    pub(super) entries: BTreeMap<String, String>,
}

impl Record {
    pub(super) async fn read(blobs: &Blobs, id: &str) -> Result<Self, Fault> {
        match blobs.read(id).await? {
            Some(blob) => Self::parse(blobs, blob),
            None => Ok(Self::default()),
        }
    }

    /// Returns the [likely](StoreWatch::guess) version of a record, without a request.
    pub(super) fn guess(blobs: &Blobs, id: &str) -> Option<Self> {
        match blobs.watch.guess(id)? {
            Some(blob) => Self::parse(blobs, blob).ok(),
            None => Some(Self::default()),
        }
    }

    pub(super) fn parse(blobs: &Blobs, Blob { head, content }: Blob) -> Result<Self, Fault> {
        let entries = match content.is_empty() {
            true => BTreeMap::new(),
            false => serde_json::from_slice(&content)
                .map_err(|_| blobs.damaged(head.id(), "is not a valid record"))?,
        };
        Ok(Self {
            head: Some(head),
            entries,
        })
    }

    pub(super) fn resource_version(&self) -> Option<&str> {
        self.head.as_ref().map(Head::resource_version)
    }

    /// Returns whether the last writer held these fences.
    pub(super) fn has_term_of(&self, fences: &[Fence]) -> bool {
        self.head
            .as_ref()
            .is_some_and(|head| head.tag() == term_of(fences))
    }

    /// Applies writes to this version, and stamps the result with the term of `fences`. Returns `false` if another writer came first.
    pub(super) async fn commit(
        &self,
        blobs: &Blobs,
        id: &str,
        writes: &[Write],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let entries = self.entries_after(writes);
        if entries.is_empty() {
            return match &self.head {
                Some(head) => blobs.remove(head).await,
                None => Ok(true),
            };
        }
        if entries == self.entries && (fences.is_empty() || self.has_term_of(fences)) {
            return Ok(true);
        }
        let content = json!(entries).to_string();
        blobs
            .write(id, self.head.as_ref(), &term_of(fences), content.as_bytes())
            .await
    }

    pub(super) fn is_changed_by(&self, writes: &[Write]) -> bool {
        self.entries_after(writes) != self.entries
    }

    fn entries_after(&self, writes: &[Write]) -> BTreeMap<String, String> {
        let mut entries = self.entries.clone();
        for write in writes {
            match write {
                Write::Put(key, value) => drop(entries.insert(key.clone(), value.clone())),
                Write::Delete(key) => drop(entries.remove(key)),
                Write::DeletePrefix(prefix) => entries.retain(|key, _| !key.starts_with(prefix)),
            }
        }
        entries
    }
}

impl StoreWatch {
    /// Returns the version in which the store has just read or written this value. The key must have a record of its own.
    pub fn version_of_record(&self, key: &str, value: &str) -> Option<WatchedVersion> {
        self.recent_version(key, |blob| {
            blob.content == json!({key: value}).to_string().as_bytes()
        })
    }
}

fn term_of(fences: &[Fence]) -> String {
    let terms = fences
        .iter()
        .map(|fence| format!("{}={}", fence.key(), fence.value()));
    Vec::from_iter(terms).join(",")
}
