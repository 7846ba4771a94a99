//! The digests by which the host recognizes an unchanged set or entry.
//!
//! A *set* lists the objects, keys and secrets that should exist for a watched object. An *entry* describes one of them.

use configurator_core::desired::DesiredEntry;
use configurator_core::run::SetRequest;

use super::transient::{has_transient_dependency, lasting_entry};
use crate::records::seal::StateKey;

/// The digests of a set. They are keyed hashes, because entries may contain secrets.
pub(super) struct Digests {
    /// The digest of everything that the set's validation depends on.
    pub(super) all: String,
    pub(super) entries: Vec<String>,
    /// The key of these hashes.
    pub(super) key: StateKey,
}

impl Digests {
    pub(super) fn of(key: &StateKey, request: &SetRequest) -> Self {
        let set = &request.set;
        let entries: Vec<String> = set
            .entries
            .iter()
            .map(|entry| digest_of_entry(key, entry))
            .collect();
        let others = (
            &set.orders,
            &set.pre_terminate,
            set.allow_empty,
            &request.taken_names,
        );
        let others = serde_json::to_string(&others).unwrap_or_default();
        let parts = [b"set".as_slice(), others.as_bytes()].into_iter();
        let waiting = set
            .entries
            .iter()
            .filter(|entry| has_transient_dependency(entry));
        let waits = waiting.flat_map(|entry| entry.depends_on.iter().chain([&entry.name]));
        let parts: Vec<&[u8]> = parts
            .chain(entries.iter().chain(waits).map(String::as_bytes))
            .collect();
        Self {
            all: key.seal(&parts),
            key: key.clone(),
            entries,
        }
    }
}

/// Omits transient dependencies, so that their end causes no write.
pub(super) fn digest_of_entry(key: &StateKey, entry: &DesiredEntry) -> String {
    let lasting = has_transient_dependency(entry).then(|| lasting_entry(entry));
    let text = serde_json::to_string(lasting.as_ref().unwrap_or(entry)).unwrap_or_default();
    key.seal(&[b"entry", text.as_bytes()])
}
