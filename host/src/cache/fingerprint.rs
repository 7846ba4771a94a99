//! A short summary of a query's result. Comparing two of them shows whether the result has changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::document::Document;
use kube::Client;
use kube::api::ListParams;
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::query::{Part, Query};
use crate::informers::CachedObject;
use crate::objects::{self, hash};

/// The summary of a result. The default is that of an empty result.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Fingerprint {
    /// Independent of the order of the objects.
    pub digest: u64,
    /// The highest resource version in the result.
    pub newest: u64,
}

impl Fingerprint {
    /// The summary of a read that failed without showing anything. It differs from that of every result.
    pub(super) const FAILED: Self = Self {
        digest: 1,
        newest: 0,
    };

    pub(super) fn of_cached(part: &Part, objects: &[Arc<CachedObject>]) -> Self {
        let mut sum = Self::default();
        for object in objects {
            let version = object.version.unwrap_or_default();
            match &object.json {
                Some(json) if part.is_written() => {
                    sum.add(digest_of_part(part, json.as_str()), version)
                }
                _ => sum.add(hash((object.key.name.as_str(), version)), version),
            }
        }
        sum
    }

    /// Summarizes the server's response to a read.
    pub(super) fn of_response(objects: &[Document]) -> Self {
        #[derive(Default, Deserialize)]
        struct Object {
            metadata: Metadata,
        }
        #[derive(Default, Deserialize)]
        #[serde(default, rename_all = "camelCase")]
        struct Metadata {
            name: String,
            resource_version: String,
        }
        let mut sum = Self::default();
        for object in objects {
            let Object { metadata } = object.read().unwrap_or_default();
            sum.add_version(&metadata.name, &metadata.resource_version);
        }
        sum
    }

    /// Asks the server for the current result.
    pub(super) async fn fetch(query: &Query, client: &Client) -> kube::Result<Self> {
        let mut sum = Self::default();
        if query.part.is_written() {
            // An account that applies an object may lack the verb `get`.
            let api = objects::api_for(client.clone(), &query.resource, &query.key.namespace);
            let by_name = ListParams::default().fields(&objects::name_selector(&query.key.name));
            for object in api.list(&by_name).await? {
                sum.add(
                    digest_of_part(
                        &query.part,
                        &serde_json::to_string(&object).unwrap_or_default(),
                    ),
                    0,
                );
            }
            return Ok(sum);
        }
        let fetching = query.fetch(client, |object| {
            sum.add_version(
                object.name.as_deref().unwrap_or_default(),
                object.resource_version.as_deref().unwrap_or_default(),
            );
        });
        fetching.await?;
        Ok(sum)
    }

    fn add_version(&mut self, name: &str, version: &str) {
        match version.parse::<u64>() {
            Ok(version) => self.add(hash((name, version)), version),
            Err(_) => self.add(hash((name, version)), 0),
        }
    }

    fn add(&mut self, digest: u64, version: u64) {
        self.digest = self.digest.wrapping_add(digest);
        self.newest = self.newest.max(version);
    }
}

/// Hashes the status or the content of an object, regardless of the order of its fields.
fn digest_of_part(part: &Part, json: &str) -> u64 {
    fn fields(json: &str) -> BTreeMap<&str, &RawValue> {
        serde_json::from_str(json).unwrap_or_default()
    }
    let object = fields(json);
    let value = |text: &RawValue| serde_json::from_str::<Value>(text.get()).ok();
    if *part == Part::Status {
        return hash(object.get("status").copied().map(value));
    }
    let metadata = fields(object.get("metadata").copied().map_or("{}", RawValue::get));
    let metadata = metadata.into_iter().filter(|(name, _)| {
        matches!(
            *name,
            "uid" | "labels" | "annotations" | "ownerReferences" | "finalizers"
        )
    });
    let content = object
        .into_iter()
        .filter(|(name, _)| !matches!(*name, "apiVersion" | "kind" | "metadata" | "status"));
    metadata
        .chain(content)
        .fold(0, |digest: u64, (name, text)| {
            hash((digest, name, value(text)))
        })
}
