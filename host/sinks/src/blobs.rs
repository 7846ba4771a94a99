//! Byte strings in Kubernetes Secrets, on which the stores in the cluster are built.
//!
//! A *blob* has an id, a tag and its content. One Secret, its *head*, holds all three. Every change of a blob is one conditional write of
//! its head. Content that does not fit continues in [chunks].

mod chunks;
mod head;
mod listing;
mod recent;
mod requests;
mod watch;

use std::sync::atomic::{AtomicBool, Ordering};

use configurator_cluster::reserved_secrets::{NAME_PREFIX, TYPE};
use configurator_core::digest::digest_of;
use configurator_core::fault::{Fault, FaultKind};
use futures::TryStreamExt as _;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::ObjectMeta;
use kube::core::PartialObjectMeta;
use kube::{Client, ResourceExt as _};

use self::chunks::CHUNK_SIZE;
pub(crate) use self::head::Head;
use self::head::folder_labels;
pub use self::listing::WatchedVersion;
use self::requests::Requests;
pub use self::watch::{StoreWatch, WatchFeed};

/// The label that states what a Secret holds.
const CLASS: &str = "configurator.dev/store";
/// The key of the content in a Secret's `data`.
const CONTENT: &str = "content";
/// The maximum number of attempts for an operation. An attempt fails only if another writer has succeeded.
pub(crate) const MAX_ATTEMPTS: usize = 100;

/// The blobs of one class in one namespace.
pub(crate) struct Blobs {
    requests: Requests,
    class: Class,
    /// No host runs this watch for markers, because the watch of secrets covers them.
    pub(crate) watch: StoreWatch,
    /// True once this process has looked for chunks that a crash left behind.
    has_swept: AtomicBool,
}

/// The purpose of blobs. Each class has its own ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    Record,
    Secret,
    /// Bookkeeping of the secret store.
    Marker,
}

impl Class {
    /// Returns the name of a blob's head. The Secrets that an administrator may need to find have readable names.
    fn name_of(self, id: &str) -> String {
        match (self, id) {
            (Self::Marker, _) => format!("{NAME_PREFIX}{id}"),
            (Self::Secret, "configurator.dev/state-key") => format!("{NAME_PREFIX}state-key"),
            _ => format!(
                "{NAME_PREFIX}{}-{}",
                self.label(),
                digest_of([id.as_bytes()])
            ),
        }
    }

    const fn label(self) -> &'static str {
        match self {
            Self::Record => "record",
            Self::Secret => "secret",
            Self::Marker => "marker",
        }
    }
}

/// One version of a blob.
#[derive(Clone)]
pub(crate) struct Blob {
    pub(crate) head: Head,
    /// Empty if a writer has only [reserved](Blobs::reserve) the id.
    pub(crate) content: Vec<u8>,
}

impl Blobs {
    pub(crate) fn new(client: Client, namespace: &str, class: Class) -> Self {
        let outage = match class {
            Class::Record => FaultKind::ConfigstoreUnavailable,
            Class::Secret | Class::Marker => FaultKind::SecretstoreUnavailable,
        };
        Self {
            watch: StoreWatch::new(client.clone(), namespace, class),
            requests: Requests::new(client, namespace, outage),
            class,
            has_swept: AtomicBool::new(false),
        }
    }

    fn name_of(&self, id: &str) -> String {
        self.class.name_of(id)
    }

    /// Returns the head of a blob, even if its content is damaged.
    pub(crate) async fn head(&self, id: &str) -> Result<Option<Head>, Fault> {
        let found = self.requests.get(&self.name_of(id)).await?;
        Ok(found.map(|secret| Head::new(secret.metadata)))
    }

    pub(crate) async fn read(&self, id: &str) -> Result<Option<Blob>, Fault> {
        let (name, mut incomplete) = (self.name_of(id), None);
        for _ in 0..MAX_ATTEMPTS {
            let Some(secret) = self.requests.get(&name).await? else {
                self.watch.remember(&name, None);
                return Ok(None);
            };
            let version = secret.resource_version();
            if incomplete.as_ref() == Some(&version) {
                let mut fault = self.damaged(id, "lacks one of its chunks");
                fault.message += " together with its chunks. If no backup has them, delete the Secret to give up its content";
                return Err(fault);
            }
            match self.assemble(id, secret).await? {
                Some(blob) => {
                    self.watch.remember(&name, Some(&blob));
                    return Ok(Some(blob));
                }
                // A writer may have replaced the blob and removed its chunks.
                None => incomplete = Some(version),
            }
        }
        Err(self.contended(id))
    }

    /// Returns the blob with this head, or `None` if a chunk is missing.
    async fn assemble(&self, id: &str, secret: Secret) -> Result<Option<Blob>, Fault> {
        let Blob { head, content } = self.parse(id, secret)?;
        let content = chunks::append(&self.requests, &head, content).await?;
        Ok(content.map(|content| Blob { head, content }))
    }

    /// Checks a head, and returns its blob without the chunks.
    fn parse(&self, id: &str, mut secret: Secret) -> Result<Blob, Fault> {
        let content = take_content(&mut secret);
        let head = Head::new(secret.metadata);
        if secret.type_.as_deref() != Some(TYPE) || head.id() != id {
            return Err(self.damaged(id, "was not written by a host"));
        }
        if let Some(format) = head.newer_format() {
            return Err(self.damaged(
                id,
                &format!("has the format {format:?}, which needs a later release"),
            ));
        }
        if content.len() != head.size().min(CHUNK_SIZE) {
            return Err(self.damaged(id, "was changed by something other than a host"));
        }
        Ok(Blob { head, content })
    }

    /// Returns the heads of the blobs whose ids start with `prefix`.
    pub(crate) async fn heads(&self, prefix: &str) -> Result<Vec<Head>, Fault> {
        let listed: Vec<PartialObjectMeta<Secret>> =
            self.requests.list_metadata(&self.selector(prefix)).await?;
        let heads = listed.into_iter().map(|secret| Head::new(secret.metadata));
        Ok(heads.filter(|head| self.is_below(head, prefix)).collect())
    }

    /// Returns the blobs whose ids start with `prefix`.
    pub(crate) async fn read_all(&self, prefix: &str) -> Result<Vec<Blob>, Fault> {
        self.map_all(prefix, Ok).await
    }

    /// Converts each blob whose id starts with `prefix`. Holds only one page of Secrets at a time.
    pub(crate) async fn map_all<T>(
        &self,
        prefix: &str,
        convert: impl Fn(Blob) -> Result<T, Fault>,
    ) -> Result<Vec<T>, Fault> {
        let (mut all, mut pages) = (Vec::new(), self.requests.pages(&self.selector(prefix)));
        while let Some(page) = pages.try_next().await? {
            for secret in page {
                let head = Head::new(secret.metadata.clone());
                if self.is_below(&head, prefix) {
                    let blob = match self.assemble(head.id(), secret).await? {
                        None => self.read(head.id()).await?,
                        whole => whole,
                    };
                    all.extend(blob.map(&convert).transpose()?);
                }
            }
        }
        Ok(all)
    }

    fn selector(&self, prefix: &str) -> String {
        let mut terms = vec![format!("{CLASS}={}", self.class.label())];
        terms.extend(folder_labels(prefix).map(|(label, value)| format!("{label}={value}")));
        terms.join(",")
    }

    /// Only the name proves that a host wrote a Secret. A handler can copy the labels and annotations.
    fn is_below(&self, head: &Head, prefix: &str) -> bool {
        head.id().starts_with(prefix) && head.name() == self.name_of(head.id())
    }

    /// Creates an empty blob, so that a later write can be conditional on a version. Returns `None` if the blob exists.
    pub(crate) async fn reserve(&self, id: &str) -> Result<Option<Head>, Fault> {
        let head = Head::unsaved(self.name_of(id), self.class.label(), id);
        let written = self
            .requests
            .put(&secret_of(head.successor("", 0, ""), &[]))
            .await?;
        Ok(written.map(|secret| Head::new(secret.metadata)))
    }

    /// Replaces the version `previous` of a blob, or creates the blob. Returns `false` if another writer came first.
    pub(crate) async fn write(
        &self,
        id: &str,
        previous: Option<&Head>,
        tag: &str,
        content: &[u8],
    ) -> Result<bool, Fault> {
        chunks::check_size(id, content.len())?;
        let (first, rest) = content.split_at(content.len().min(CHUNK_SIZE));
        let previous = match previous {
            Some(previous) => previous.clone(),
            None if rest.is_empty() => Head::unsaved(self.name_of(id), self.class.label(), id),
            None => match self.reserve(id).await? {
                Some(reserved) => reserved,
                None => return Ok(false),
            },
        };
        let generation = chunks::write(&self.requests, &previous, rest).await?;
        let head = secret_of(previous.successor(tag, content.len(), &generation), first);
        let written = self.requests.put(&head).await?;
        let written_at = written
            .as_ref()
            .and_then(|secret| chunks::changed_at(&secret.metadata));
        let is_written = written.is_some();
        let whole = written.filter(|_| rest.is_empty());
        let blob = whole.and_then(|secret| self.parse(id, secret).ok());
        self.watch.remember(previous.name(), blob.as_ref());
        self.sweep(&previous, !rest.is_empty(), written_at).await;
        Ok(is_written)
    }

    /// Removes this version of a blob. Returns `false` if another writer came first.
    pub(crate) async fn remove(&self, head: &Head) -> Result<bool, Fault> {
        let is_removed = self.requests.delete(head.metadata()).await?;
        self.watch.remember(head.name(), None);
        self.sweep(head, false, None).await;
        Ok(is_removed)
    }

    /// Removes the chunks that a write has made obsolete. The first write, and the first after a failure, covers all blobs.
    async fn sweep(&self, previous: &Head, has_new_chunks: bool, server_time: Option<i64>) {
        let head = match self.has_swept.swap(true, Ordering::Relaxed) {
            false => None,
            true if has_new_chunks || previous.size() > CHUNK_SIZE => Some(previous.name()),
            true => return,
        };
        if chunks::sweep(&self.requests, head, previous.name(), server_time)
            .await
            .is_err()
        {
            self.has_swept.store(false, Ordering::Relaxed);
        }
    }

    pub(crate) async fn probe(&self) -> Result<(), Fault> {
        self.requests
            .get(&format!("{NAME_PREFIX}probe"))
            .await
            .map(drop)
    }

    /// Returns the fault for a blob that the host can neither use nor overwrite.
    pub(crate) fn damaged(&self, id: &str, problem: &str) -> Fault {
        let (namespace, name) = (self.requests.namespace(), self.name_of(id));
        let message = format!(
            "the Secret {namespace}/{name}, which holds {id:?}, {problem}; restore it from a backup"
        );
        Fault::new(FaultKind::ResourceGeneric, message)
    }

    /// Returns the fault for an operation that has used up its attempts.
    pub(crate) fn contended(&self, id: &str) -> Fault {
        let (namespace, name) = (self.requests.namespace(), self.name_of(id));
        let message = format!(
            "other writers keep changing the Secret {namespace}/{name}, which holds {id:?}"
        );
        Fault::new(FaultKind::ResourceConflict, message)
    }
}

fn secret_of(metadata: ObjectMeta, content: &[u8]) -> Secret {
    Secret {
        metadata,
        type_: Some(TYPE.to_owned()),
        data: (!content.is_empty())
            .then(|| [(CONTENT.to_owned(), ByteString(content.to_vec()))].into()),
        ..Secret::default()
    }
}

fn take_content(secret: &mut Secret) -> Vec<u8> {
    let content = secret.data.as_mut().and_then(|data| data.remove(CONTENT));
    content.unwrap_or_default().0
}
