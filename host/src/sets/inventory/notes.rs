//! What the first page of an inventory remembers for the deletion of its owner, in an annotation.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::time::Timestamp;
use configurator_resource::object_set::ObjectSet;
use kube::core::ObjectMeta;
use serde::{Deserialize, Serialize};

use crate::records::seal::StateKey;

const ANNOTATION: &str = "configurator.dev/notes";
/// The number of reads that the notes hold. Any further one weakens the answer before a deletion.
const MAX_READS: usize = 64;
/// The number of characters that the notes keep of a digest.
const LENGTH: usize = 8;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Notes {
    /// The uid of the owner for which the host has placed a [witness](super::witness).
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) witnessed: String,
    /// The keyed digests of the reads that had found nothing when the handler returned the set.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) missed: BTreeSet<String>,
    /// The requests of `pre-terminate` that may have taken effect and must not be repeated, with the times at which they left.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) unanswered: BTreeMap<String, Timestamp>,
}

impl Notes {
    /// Returns the stored form of the reads with these names.
    pub(crate) fn digests(key: &StateKey, reads: &BTreeSet<String>) -> BTreeSet<String> {
        (reads.iter().take(MAX_READS))
            .map(|name| digest(key, name))
            .collect()
    }

    /// Returns the first of these reads that had found something for the stored set, or that is new.
    pub(crate) fn first_new<'a>(
        &self,
        key: &StateKey,
        reads: &'a BTreeSet<String>,
    ) -> Option<&'a String> {
        (reads.iter()).find(|name| !self.missed.contains(&digest(key, name)))
    }

    pub(super) fn read(page: &ObjectMeta) -> Self {
        serde_json::from_str(text_of(page)).unwrap_or_default()
    }

    pub(super) fn write(&self, page: &mut ObjectSet) {
        if *self != Self::default() {
            let text = serde_json::to_string(self).unwrap_or_default();
            let annotations = page.metadata.annotations.get_or_insert_default();
            annotations.insert(ANNOTATION.to_owned(), text);
        }
    }
}

fn digest(key: &StateKey, name: &str) -> String {
    let mut digest = key.seal(&[b"read", name.as_bytes()]);
    digest.truncate(LENGTH);
    digest
}

/// Returns the notes of a page in their stored form.
pub(super) fn text_of(page: &ObjectMeta) -> &str {
    let text = (page.annotations.as_ref()).and_then(|all| all.get(ANNOTATION));
    text.map_or("", String::as_str)
}
