//! The fields that a read follows.

use configurator_cluster::objects::{hash, text};
use configurator_core::document::Document;
use configurator_core::projection::Projection;
use serde_json::Value;

use crate::watching::informers::CachedObject;

/// The estimated memory of a projection, without its configured paths.
const PROJECTION_BYTES: usize = 1024;

/// The parsed option `follow`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Followed {
    /// The hash of the paths.
    pub id: u64,
    /// The estimated memory.
    pub bytes: usize,
    paths: Projection,
}

impl Followed {
    /// Returns `None` unless there are valid paths.
    pub(super) fn new(paths: &[String]) -> Option<Self> {
        Some(Self {
            id: hash(paths),
            bytes: PROJECTION_BYTES + paths.iter().map(|path| 16 * path.len()).sum::<usize>(),
            paths: Projection::parse(paths)
                .ok()
                .filter(|paths| !paths.keeps_all())?,
        })
    }

    /// Hashes the identity of an object, the start of its deletion, and the followed values.
    pub(super) fn digest(&self, object: &Document) -> u64 {
        let mut object = object.to_value();
        if let Value::Object(fields) = &mut object {
            // The items of a list may omit their type.
            fields.remove("apiVersion");
            fields.remove("kind");
        }
        let identity = [
            "/metadata/name",
            "/metadata/uid",
            "/metadata/deletionTimestamp",
        ]
        .map(|path| text(&object, path));
        hash((identity, self.paths.select(&object)))
    }

    /// Works like [`digest`](Self::digest), for a cached object.
    pub(super) fn cached_digest(&self, object: &CachedObject) -> u64 {
        object.digest(self.id, |json| self.digest(json))
    }
}
