//! An object and its metadata.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use twox_hash::XxHash3_128;

/// The characters of generated names. The alphabet has no vowels, so that names contain no words.
const ALPHABET: &[u8] = b"bcdfghjklmnpqrstvwxz2456789";

/// Labels or annotations.
pub type Labels = BTreeMap<String, String>;

#[derive(Clone, Default, Deserialize)]
pub struct Object<Spec = IgnoredAny, Status = IgnoredAny> {
    pub metadata: Metadata,
    #[serde(default)]
    pub spec: Spec,
    #[serde(default)]
    pub status: Status,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Metadata {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    pub resource_version: String,
    pub generation: i64,
    pub creation_timestamp: Timestamp,
    pub deletion_timestamp: Option<Timestamp>,
    pub deletion_grace_period_seconds: i64,
    pub labels: Labels,
    pub annotations: Labels,
    pub finalizers: Vec<String>,
    pub owner_references: Vec<OwnerReference>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct OwnerReference {
    pub api_version: String,
    pub kind: String,
    pub name: String,
    pub uid: String,
    pub controller: bool,
    pub block_owner_deletion: bool,
}

impl Metadata {
    /// Returns the namespace and the name.
    pub fn key(&self) -> (&str, &str) {
        (&self.namespace, &self.name)
    }

    pub fn is_deleting(&self) -> bool {
        self.deletion_timestamp.is_some()
    }

    pub fn controller(&self) -> Option<&OwnerReference> {
        self.owner_references.iter().find(|owner| owner.controller)
    }

    pub fn is_controlled_by(&self, owner: &Self) -> bool {
        self.controller()
            .is_some_and(|found| found.uid == owner.uid)
    }

    /// Returns the value of a label, or an empty string.
    pub fn label(&self, key: &str) -> &str {
        self.labels.get(key).map_or("", String::as_str)
    }

    /// Returns the value of an annotation, or an empty string.
    pub fn annotation(&self, key: &str) -> &str {
        self.annotations.get(key).map_or("", String::as_str)
    }

    /// Returns an address in `10.<network>.0.0/10`. It derives from the resource version, which no two objects share.
    pub fn address(&self, network: u8) -> String {
        let version: u64 = self.resource_version.parse().unwrap_or_default();
        let [.., high, middle, low] = version.to_be_bytes();
        format!("10.{}.{middle}.{low}", network | (high % 64))
    }
}

/// Counts items as `i64`, the type of the status counters.
pub fn count<T>(items: impl IntoIterator<Item = T>) -> i64 {
    items.into_iter().map(|_| 1).sum()
}

/// Adds seconds to a time. Saturates on overflow.
pub fn after(time: Timestamp, seconds: i64) -> Timestamp {
    time.checked_add(SignedDuration::from_secs(seconds))
        .unwrap_or(Timestamp::MAX)
}

/// Hashes a string to `length` characters that are valid in a name. The result has at most 16 characters.
pub fn hash(text: &str, length: usize) -> String {
    let bytes = XxHash3_128::oneshot(text.as_bytes()).to_le_bytes();
    let letters = bytes
        .iter()
        .filter_map(|byte| ALPHABET.get(usize::from(*byte) % ALPHABET.len()));
    letters.take(length).copied().map(char::from).collect()
}

/// Returns whether Kubernetes would omit the value of an optional field.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
