//! A short summary of a query's result. Comparing two of them shows whether the result has changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_cluster::objects::{self, hash};
use configurator_core::document::Document;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIResource;
use kube::api::ListParams;
use kube::{Client, Resource as _};
use serde::Deserialize;

use super::query::{Part, Query};
use super::written_part::digest_of_part;
use crate::watching::informers::CachedObject;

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

    /// The summary of a request for a resource that the server does not serve.
    pub(super) const UNSERVED: Self = Self::of_refusal(404);

    /// Summarizes a lasting error with this HTTP status. The absence of an object is an empty result instead.
    pub(super) const fn of_refusal(status: u16) -> Self {
        Self {
            digest: status as u64,
            newest: 0,
        }
    }

    pub(super) const fn is_unserved(self) -> bool {
        self.digest == Self::UNSERVED.digest
    }

    fn of_kind(resource: &APIResource) -> Self {
        let verbs = BTreeSet::from_iter(&resource.verbs);
        Self {
            digest: hash((&resource.name, resource.namespaced, verbs)),
            newest: 0,
        }
    }

    pub(super) fn of_cached(part: &Part, objects: &[Arc<CachedObject>]) -> Self {
        let mut sum = Self::default();
        for object in objects {
            let version = object.version.unwrap_or_default();
            match (part.followed(), &object.json) {
                (Some(followed), _) => sum.add(followed.cached_digest(object), version),
                (_, Some(json)) if part.is_written() => {
                    sum.add(digest_of_part(part, json.as_str()), version)
                }
                _ => sum.add(hash((object.key.name.as_str(), version)), version),
            }
        }
        sum
    }

    /// Summarizes the server's response to a read.
    pub(super) fn of_response(part: &Part, objects: &[Document]) -> Self {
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
        if let Part::Catalog(_) = part {
            let digest = hash(Vec::from_iter(objects.iter().map(Document::as_str)));
            return Self { digest, newest: 0 };
        }
        if let (Part::Kind, [resource]) = (part, objects) {
            return Self::of_kind(&resource.read().unwrap_or_default());
        }
        let mut sum = Self::default();
        for object in objects {
            let Object { metadata } = object.read().unwrap_or_default();
            match part.followed() {
                Some(followed) => sum.add(
                    followed.digest(object),
                    metadata.resource_version.parse().unwrap_or_default(),
                ),
                None => sum.add_version(&metadata.name, &metadata.resource_version),
            }
        }
        sum
    }

    /// Asks the server for the current result.
    pub(super) async fn fetch(query: &Query, client: &Client) -> kube::Result<Self> {
        if query.part == Part::Kind {
            let served = discover(query, client).await?;
            let found = served
                .iter()
                .find(|found| found.kind == query.resource.kind && !found.name.contains('/'));
            return Ok(found.map_or(Self::UNSERVED, Self::of_kind));
        }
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
            let Some(followed) = query.part.followed() else {
                let version = object.meta().resource_version.as_deref();
                return sum.add_version(&object.key().name, version.unwrap_or_default());
            };
            let mut object = CachedObject::new(object, &query.resource);
            if query.metadata_only {
                object = object.to_metadata(&query.resource);
            }
            sum.add(followed.cached_digest(&object), 0);
        });
        fetching.await?;
        // A server reports a missing subresource of a custom kind as an absent object.
        if let (Part::Subresource(name, _), 0) = (&query.part, sum.digest) {
            let name = format!("{}/{name}", query.resource.plural);
            if !discover(query, client)
                .await?
                .iter()
                .any(|found| found.name == name)
            {
                return Ok(Self::UNSERVED);
            }
        }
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

/// Returns the resources in the group and version of a query. Every account may ask for them.
async fn discover(query: &Query, client: &Client) -> kube::Result<Vec<APIResource>> {
    let version = &query.resource.api_version;
    let list = match query.resource.group.as_str() {
        "" => client.list_core_api_resources(version).await?,
        _ => client.list_api_group_resources(version).await?,
    };
    Ok(list.resources)
}
