//! The documents that the traces of one Configurator keep.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::time::Timestamp;

/// The memory for the documents, in bytes.
const MAX_BYTES: usize = 16 << 20;
/// The number of versions of a watched object to keep. The newest may come from writes whose responses are outstanding.
const VERSIONS: usize = 3;

/// One copy of each document, within a limit.
#[derive(Default)]
pub(super) struct Texts {
    all: BTreeSet<Arc<str>>,
    bytes: usize,
    /// The size that triggers the next collection.
    collect_at: usize,
    /// What the watches have shown of the traced objects, by uid.
    pub sightings: BTreeMap<String, Sighting>,
}

/// The latest events of one object.
#[derive(Default)]
pub(super) struct Sighting {
    pub versions: BTreeMap<u64, Arc<str>>,
    pub at: Timestamp,
    /// True if a change starts a run even if no handler reads the object.
    pub starts_runs: bool,
}

impl Texts {
    /// Returns the shared copy of a text, or `None` if there is no memory for it.
    pub(super) fn keep(&mut self, text: &str) -> Option<Arc<str>> {
        if let Some(known) = self.all.get(text) {
            return Some(known.clone());
        }
        if self.bytes > self.collect_at {
            self.collect();
        }
        (self.bytes + text.len() <= MAX_BYTES).then(|| {
            let text: Arc<str> = text.into();
            self.bytes += text.len();
            self.all.insert(text.clone());
            text
        })
    }

    /// Drops the texts that nothing refers to.
    pub(super) fn collect(&mut self) {
        self.all.retain(|text| Arc::strong_count(text) > 1);
        self.bytes = self.all.iter().map(|text| text.len()).sum();
        self.collect_at = self.bytes + MAX_BYTES / 32;
    }

    /// Keeps a version of an object that has a sighting.
    pub(super) fn add_version(&mut self, uid: &str, version: u64, text: &str) {
        if let Some((text, sighting)) = self.keep(text).zip(self.sightings.get_mut(uid)) {
            sighting.versions.insert(version, text);
            if sighting.versions.len() > VERSIONS {
                sighting.versions.pop_first();
            }
        }
    }

    /// Returns the newest known version of an object below `version`.
    pub(super) fn version_before(&self, uid: &str, version: u64) -> Option<(u64, &str)> {
        let (version, text) = self
            .sightings
            .get(uid)?
            .versions
            .range(..version)
            .next_back()?;
        Some((*version, text))
    }
}
