//! The blobs that this process has read or written last.

use std::collections::HashMap;

use super::Blob;

/// The size of one generation, in bytes.
const MAX_SIZE: usize = 2 << 20;
/// The size of the largest blob to keep, in bytes.
const MAX_BLOB_SIZE: usize = 256 << 10;

/// Blobs by the name of their Secret. A full generation displaces the one before it.
#[derive(Default)]
pub(super) struct RecentBlobs {
    newer: HashMap<String, Blob>,
    older: HashMap<String, Blob>,
    /// The bytes that have entered `newer`.
    size: usize,
}

impl RecentBlobs {
    pub(super) fn get(&self, name: &str) -> Option<&Blob> {
        self.newer.get(name).or_else(|| self.older.get(name))
    }

    pub(super) fn insert(&mut self, blob: &Blob) {
        self.remove(blob.head.name());
        let size = blob.head.memory_size() + blob.content.len();
        if size > MAX_BLOB_SIZE {
            return;
        }
        self.size += size;
        if self.size > MAX_SIZE {
            (self.older, self.size) = (std::mem::take(&mut self.newer), size);
        }
        self.newer.insert(blob.head.name().to_owned(), blob.clone());
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.newer.remove(name);
        self.older.remove(name);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blobs::Head;

    #[test]
    fn only_the_latest_small_blobs_stay() {
        let mut recent = RecentBlobs::default();
        let sizes = (0..100).map(|name| (name, 100 << 10));
        for (name, size) in sizes.chain([(99, MAX_BLOB_SIZE)]) {
            let head = Head::unsaved(name.to_string(), "record", "id");
            recent.insert(&Blob {
                head,
                content: vec![0; size],
            });
        }
        let kept = ["59", "80", "98", "99"].map(|name| recent.get(name).is_some());
        assert_eq!(kept, [false, true, true, false]);
    }
}
