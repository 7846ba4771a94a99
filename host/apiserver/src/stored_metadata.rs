//! Reads the uid and the deletion timestamp of a stored object, without building the whole object.

use serde::Deserialize;

#[derive(Deserialize)]
struct Head {
    metadata: HeadMetadata,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct HeadMetadata {
    #[serde(default)]
    uid: String,
    deletion_timestamp: Option<String>,
}

fn head(stored: &[u8]) -> Option<Head> {
    serde_json::from_slice(stored).ok()
}

/// Returns whether a stored object is being deleted.
pub(crate) fn is_terminating(stored: &[u8]) -> bool {
    head(stored).is_some_and(|head| head.metadata.deletion_timestamp.is_some())
}

/// Returns whether a stored object has this uid.
pub(crate) fn has_uid(stored: &[u8], uid: &str) -> bool {
    head(stored).is_some_and(|head| head.metadata.uid == uid)
}
