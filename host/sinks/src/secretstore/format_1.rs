//! The records that only release 0.0.1 wrote.

/// Returns the last version of a deleted secret, if the record is the tombstone that the embedded store kept for it.
pub(crate) fn deleted_version(record: &[u8]) -> Option<u64> {
    #[derive(serde::Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Tombstone {
        version: u64,
    }
    serde_json::from_slice(record)
        .ok()
        .map(|Tombstone { version }| version)
}
