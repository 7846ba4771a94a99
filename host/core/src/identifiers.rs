//! Reads the identifiers of a Kubernetes object without parsing the rest.

use serde::Deserialize;

/// The identifying fields of an object's metadata. A missing field is empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Identifiers {
    pub name: String,
    pub uid: String,
    pub resource_version: String,
}

impl Identifiers {
    pub(crate) fn of(json: &str) -> Self {
        #[derive(Default, Deserialize)]
        struct Object {
            metadata: Identifiers,
        }
        serde_json::from_str::<Object>(json)
            .unwrap_or_default()
            .metadata
    }
}
