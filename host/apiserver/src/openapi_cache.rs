//! The cache of OpenAPI documents.

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::status::Result;

/// A cache of the encoded documents, which are slow to build.
#[derive(Debug, Default)]
pub(crate) struct OpenApiCache(Mutex<BTreeMap<String, Bytes>>);

impl OpenApiCache {
    pub(crate) fn get_or_build(
        &self,
        key: &str,
        build: impl FnOnce() -> Result<Bytes>,
    ) -> Result<Bytes> {
        if let Some(bytes) = self.0.lock().get(key) {
            return Ok(bytes.clone());
        }
        let bytes = build()?;
        self.0.lock().insert(key.to_owned(), bytes.clone());
        Ok(bytes)
    }
}
