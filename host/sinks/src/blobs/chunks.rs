//! The Secrets that hold the rest of a large blob.
//!
//! A writer creates immutable chunks under new names, and then points the head at them. A crash in between leaves the previous content
//! whole. Each chunk names its *base*: the version of the head that its writer is about to replace. Once the head has another version and
//! points elsewhere, no write can make the chunk current any more.

use configurator_cluster::reserved_secrets::NAME_PREFIX;
use configurator_core::fault::{Fault, FaultKind};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::ObjectMeta;

use super::head::{GENERATION, Head, annotation};
use super::requests::Requests;
use super::{CLASS, secret_of, take_content};
use crate::random::random;

/// The most content in one Secret, in bytes. Kubernetes allows 1 MiB.
pub(super) const CHUNK_SIZE: usize = 768 << 10;
/// The maximum size of a blob, in bytes.
const MAX_SIZE: usize = 64 << 20;
/// The label with the name of a chunk's head.
const HEAD: &str = "configurator.dev/chunk-of";
const BASE: &str = "configurator.dev/base";
/// The time for which a chunk waits for its head, in seconds. A restore can deliver the chunk first.
const HEADLESS_SECONDS: i64 = 7 * 24 * 3600;

pub(super) fn check_size(id: &str, size: usize) -> Result<(), Fault> {
    if size > MAX_SIZE {
        let message = format!(
            "{id:?} would have {size} bytes; the limit for the store in the cluster is {MAX_SIZE}"
        );
        return Err(Fault::new(FaultKind::ResourceGeneric, message));
    }
    Ok(())
}

/// Stores content for the successor of `base`. Returns the generation, which is empty without content.
pub(super) async fn write(
    requests: &Requests,
    base: &Head,
    content: &[u8],
) -> Result<String, Fault> {
    if content.is_empty() {
        return Ok(String::new());
    }
    let generation = random::<16>()
        .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
    let generation = format!("{:032x}", u128::from_be_bytes(generation));
    let mut created = Vec::new();
    for (index, part) in content.chunks(CHUNK_SIZE).enumerate() {
        let labels = [(CLASS, "chunk"), (HEAD, base.name())];
        let annotations = [
            (GENERATION, generation.as_str()),
            (BASE, base.resource_version()),
        ];
        let metadata = ObjectMeta {
            name: Some(name_of(&generation, index + 1)),
            labels: Some(labels.map(to_owned).into()),
            annotations: Some(annotations.map(to_owned).into()),
            ..ObjectMeta::default()
        };
        let chunk = Secret {
            immutable: Some(true),
            ..secret_of(metadata, part)
        };
        match create(requests, &chunk).await {
            Ok(metadata) => created.push(metadata),
            Err(fault) => {
                // No head will point at these chunks, and they may fill the quota. A later sweep removes what remains.
                for metadata in &created {
                    if requests.delete(metadata).await.is_err() {
                        break;
                    }
                }
                return Err(fault);
            }
        }
    }
    Ok(generation)
}

/// Creates a chunk, and succeeds only when the server has shown it.
async fn create(requests: &Requests, chunk: &Secret) -> Result<ObjectMeta, Fault> {
    if let Some(created) = requests.put(chunk).await? {
        return Ok(created.metadata);
    }
    // The name is random, so only an earlier delivery of this request can have taken it.
    let name = chunk.name_any();
    requests.get_metadata(&name).await?.ok_or_else(|| {
        let message = format!("the API refused the Secret {}/{name} as a duplicate, but does not have it; the stored value is unchanged", requests.namespace());
        Fault::new(FaultKind::ResourceMutation, message)
    })
}

/// Appends the chunks of a head to its content. Returns `None` if one is missing.
pub(super) async fn append(
    requests: &Requests,
    head: &Head,
    mut content: Vec<u8>,
) -> Result<Option<Vec<u8>>, Fault> {
    for number in 1..head.size().min(MAX_SIZE).div_ceil(CHUNK_SIZE) {
        match requests.get(&name_of(head.generation(), number)).await? {
            Some(mut chunk) => content.append(&mut take_content(&mut chunk)),
            None => return Ok(None),
        }
    }
    Ok((content.len() == head.size()).then_some(content))
}

/// Deletes the obsolete chunks of the head with this name, or of all heads. `written` is the head that this process has just written or
/// removed. `server_time` is a time that has passed on the server.
pub(super) async fn sweep(
    requests: &Requests,
    head: Option<&str>,
    written: &str,
    server_time: Option<i64>,
) -> Result<(), Fault> {
    let selector = head.map_or_else(|| HEAD.to_owned(), |head| format!("{HEAD}={head}"));
    for chunk in requests.list_metadata(&selector).await? {
        let (Some(name), true) = (
            chunk.labels().get(HEAD),
            chunk.name_any().starts_with(NAME_PREFIX),
        ) else {
            continue;
        };
        // The head must be read after the chunk, or it could be older than the chunk's base.
        let head = requests.get_metadata(name).await?.map(Head::new);
        let age = server_time
            .zip(changed_at(&chunk.metadata))
            .map(|(now, then)| now - then);
        let awaits_head = name != written && age.is_none_or(|age| age < HEADLESS_SECONDS);
        let is_needed = head.map_or(awaits_head, |head| {
            head.generation() == annotation(&chunk.metadata, GENERATION)
                || head.resource_version() == annotation(&chunk.metadata, BASE)
        });
        if !is_needed {
            requests.delete(&chunk.metadata).await?;
        }
    }
    Ok(())
}

/// Returns the latest time that the server has recorded in an object, in seconds.
pub(super) fn changed_at(metadata: &ObjectMeta) -> Option<i64> {
    let updates = metadata
        .managed_fields
        .iter()
        .flatten()
        .filter_map(|entry| entry.time.as_ref());
    updates
        .chain(&metadata.creation_timestamp)
        .map(|time| time.0.as_second())
        .max()
}

fn name_of(generation: &str, number: usize) -> String {
    format!("{NAME_PREFIX}chunk-{generation}-{number}")
}

fn to_owned((name, value): (&str, &str)) -> (String, String) {
    (name.to_owned(), value.to_owned())
}
