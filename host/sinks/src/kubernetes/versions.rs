//! Detects whether a write changed its object.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Mutex;

use configurator_core::request::KubernetesRequest;
use serde::Deserialize;

/// The maximum number of objects whose last version the sink caches.
const MAX_CACHED: usize = 65_536;

/// The last `resourceVersion` that the server returned for each object.
#[derive(Default)]
pub(super) struct Versions(Mutex<HashMap<u64, u64>>);

impl Versions {
    /// Returns whether this version of an object differs from the one in the last response. Returns true if either version is unknown.
    pub(super) fn is_new(&self, request: &KubernetesRequest, version: Option<u64>) -> bool {
        let Some(version) = version else {
            return true;
        };
        let mut hasher = DefaultHasher::new();
        request.object_key().hash(&mut hasher);
        let key = hasher.finish();
        let Ok(mut versions) = self.0.lock() else {
            return true;
        };
        if versions.len() >= MAX_CACHED {
            versions.clear();
        }
        versions.insert(key, version) != Some(version)
    }
}

/// Returns the version of an object.
pub(super) fn version_of(object: &str) -> Option<u64> {
    #[derive(Deserialize)]
    struct Object<'a> {
        #[serde(borrow)]
        metadata: Metadata<'a>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Metadata<'a> {
        resource_version: &'a str,
    }
    serde_json::from_str::<Object<'_>>(object)
        .ok()?
        .metadata
        .resource_version
        .parse()
        .ok()
}
