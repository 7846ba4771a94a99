//! The objects of an informer, by namespace, name and label.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use configurator_core::document::Document;
use configurator_core::request::ObjectRef;
use configurator_sinks::kubernetes::metadata;
use kube::api::ApiResource;
use parking_lot::Mutex;

use crate::watching::watched::LazyObject;

/// The estimated memory for an object's uid, pointers and map entry.
const OBJECT_OVERHEAD_BYTES: usize = 320;
/// The estimated memory for a label's pointers and index entry.
const LABEL_OVERHEAD_BYTES: usize = 96;
/// The maximum number of digests that an object remembers.
const MAX_DIGESTS: usize = 4;

/// Whole objects. Their memory counts against a budget until the store is dropped.
pub(crate) struct Store {
    objects: BTreeMap<Arc<ObjectRef>, Arc<CachedObject>>,
    /// The objects by the hash of each label's name and value.
    by_label: BTreeSet<(u64, Arc<ObjectRef>)>,
    hasher: RandomState,
    bytes: usize,
    budget: Budget,
    version: Option<u64>,
}

impl Store {
    pub(crate) fn new(budget: Budget) -> Self {
        Self {
            objects: BTreeMap::new(),
            by_label: BTreeSet::new(),
            hasher: RandomState::new(),
            bytes: 0,
            budget,
            version: None,
        }
    }

    pub(crate) fn get(&self, key: &ObjectRef) -> Option<&Arc<CachedObject>> {
        self.objects.get(key)
    }

    /// Returns the objects that have this label, ordered by namespace and name. An empty namespace means all namespaces.
    pub(crate) fn list(
        &self,
        namespace: &str,
        label: Option<(&str, &str)>,
    ) -> Vec<Arc<CachedObject>> {
        let first = Arc::new(ObjectRef {
            namespace: namespace.to_owned(),
            name: String::new(),
        });
        let is_inside = |key: &ObjectRef| namespace.is_empty() || key.namespace == namespace;
        let Some((name, value)) = label else {
            let objects = self
                .objects
                .range::<Arc<ObjectRef>, _>(first..)
                .map(|(_, object)| object);
            return objects
                .take_while(|object| is_inside(&object.key))
                .cloned()
                .collect();
        };
        let hash = self.hasher.hash_one((name, value));
        self.by_label
            .range((hash, first)..)
            .take_while(|(found, key)| *found == hash && is_inside(key))
            .filter_map(|(_, key)| self.get(key))
            .filter(|object| object.labels.get(name) == Some(value))
            .cloned()
            .collect()
    }

    /// Returns the label that the fewest objects of a namespace have. The time is proportional to their number.
    pub(crate) fn rarest<'l>(
        &self,
        namespace: &str,
        labels: impl Iterator<Item = (&'l str, &'l str)>,
    ) -> Option<(&'l str, &'l str)> {
        let first = Arc::new(ObjectRef {
            namespace: namespace.to_owned(),
            name: String::new(),
        });
        let mut cursors = Vec::from_iter(labels.map(|label| {
            let hash = self.hasher.hash_one(label);
            (label, hash, self.by_label.range((hash, first.clone())..))
        }));
        while cursors.len() > 1 {
            for (label, hash, cursor) in &mut cursors {
                let has_more = cursor.next().is_some_and(|(found, key)| {
                    *found == *hash && (namespace.is_empty() || key.namespace == namespace)
                });
                if !has_more {
                    return Some(*label);
                }
            }
        }
        cursors.first().map(|(label, ..)| *label)
    }

    /// Returns the estimated memory of the objects.
    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns a resource version up to which the store reflects every change. The store may be more recent.
    pub(crate) const fn version(&self) -> Option<u64> {
        self.version
    }

    /// Records the start of a listing. Returns the keys of the current objects.
    pub(super) fn start_listing(&mut self) -> BTreeSet<Arc<ObjectRef>> {
        // Versions decrease when the server is restored from a backup.
        self.version = None;
        self.objects.keys().cloned().collect()
    }

    pub(super) fn record_version(&mut self, version: Option<u64>) {
        self.version = self.version.max(version);
    }

    /// Adds an object, and returns the object that it replaces.
    pub(crate) fn insert(&mut self, object: Arc<CachedObject>) -> Option<Arc<CachedObject>> {
        let old = self.remove(&object.key);
        for label in object.labels.iter() {
            self.by_label
                .insert((self.hasher.hash_one(label), object.key.clone()));
        }
        self.bytes += object.size();
        self.budget.charge(object.size());
        self.objects.insert(object.key.clone(), object);
        old
    }

    pub(crate) fn remove(&mut self, key: &ObjectRef) -> Option<Arc<CachedObject>> {
        let old = self.objects.remove(key)?;
        for label in old.labels.iter() {
            self.by_label
                .remove(&(self.hasher.hash_one(label), old.key.clone()));
        }
        self.bytes -= old.size();
        self.budget.refund(old.size());
        Some(old)
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        self.budget.refund(self.bytes);
    }
}

/// An object in a store.
#[derive(Debug)]
pub(crate) struct CachedObject {
    pub key: Arc<ObjectRef>,
    pub uid: Box<str>,
    /// The resource version, or `None` if the server's versions are not numbers.
    pub version: Option<u64>,
    pub labels: Labels,
    /// The whole object, or `None` if it is nested too deeply for a document.
    pub json: Option<Document>,
    /// The results of [`digest`](Self::digest), by their ids.
    digests: Mutex<Vec<(u64, u64)>>,
}

impl CachedObject {
    pub(crate) fn new(mut object: LazyObject, resource: &ApiResource) -> Self {
        object.add_type_meta(&resource.api_version, &resource.kind);
        Self::of(&object)
    }

    /// Reads an object from a response. Returns `None` if the document is not an object with a name.
    pub(crate) fn parse(json: Document) -> Option<Self> {
        Some(Self::of(&LazyObject::parse(json)?)).filter(|object| !object.key.name.is_empty())
    }

    /// Shares the text of an object that has its type.
    pub(crate) fn of(object: &LazyObject) -> Self {
        let parsed = object.parse_labels();
        // `collect` would reserve room for at least four.
        let mut labels = Vec::with_capacity(parsed.len());
        labels.extend(parsed);
        Self {
            labels: Labels(labels),
            key: Arc::new(object.key()),
            uid: object.uid().into(),
            version: object.version(),
            json: object.document(),
            digests: Mutex::default(),
        }
    }

    pub(super) fn to_lazy(&self) -> Option<LazyObject> {
        LazyObject::parse(self.json.clone()?)
    }

    /// Returns the text by which a server orders the object.
    pub(crate) fn storage_key(&self) -> impl Iterator<Item = u8> {
        self.key
            .namespace
            .bytes()
            .chain(*b"/")
            .chain(self.key.name.bytes())
    }

    /// Returns a copy that has only the type and the metadata.
    pub(crate) fn to_metadata(&self, resource: &ApiResource) -> Self {
        let reduce =
            |json: &Document| metadata::reduce(json, &resource.api_version, &resource.kind);
        Self {
            key: self.key.clone(),
            uid: self.uid.clone(),
            version: self.version,
            labels: self.labels.clone(),
            json: self.json.as_ref().and_then(reduce),
            digests: Mutex::default(),
        }
    }

    /// Computes a digest of the object once, so that an event does not parse all other objects of a list. `id` identifies `compute`.
    pub(crate) fn digest(&self, id: u64, compute: impl FnOnce(&Document) -> u64) -> u64 {
        let mut digests = self.digests.lock();
        if let Some((_, digest)) = digests.iter().find(|(known, _)| *known == id) {
            return *digest;
        }
        let digest = self
            .json
            .as_ref()
            .map_or(self.version.unwrap_or_default(), compute);
        digests.truncate(MAX_DIGESTS - 1);
        digests.reserve_exact(1);
        digests.push((id, digest));
        digest
    }

    /// Returns the estimated memory of the object in a store.
    pub(super) fn size(&self) -> usize {
        let labels = self
            .labels
            .iter()
            .map(|(name, value)| name.len() + value.len() + LABEL_OVERHEAD_BYTES);
        let key = self.key.namespace.len() + self.key.name.len();
        self.json.as_ref().map_or(0, Document::size)
            + key
            + labels.sum::<usize>()
            + OBJECT_OVERHEAD_BYTES
    }
}

/// The labels of an object, ordered by name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Labels(Vec<(Box<str>, Box<str>)>);

impl Labels {
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.iter()
            .find(|label| label.0 == name)
            .map(|label| label.1)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, &**value))
    }
}

/// The memory that several stores may use together. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Budget {
    max_bytes: u64,
    /// The bytes that all stores use.
    total: Arc<AtomicU64>,
    /// The bytes that the stores of this [share](Self::share) use.
    share: Option<Arc<AtomicU64>>,
}

impl Budget {
    pub(crate) fn new(max_bytes: u64) -> Self {
        Self {
            max_bytes,
            total: Arc::default(),
            share: None,
        }
    }

    /// Returns a part of this budget for one tenant. A share may use only as much as it leaves free for the others.
    pub(crate) fn share(&self) -> Self {
        Self {
            share: Some(Arc::default()),
            ..self.clone()
        }
    }

    /// Returns the bytes in use.
    pub(crate) fn used(&self) -> u64 {
        self.share
            .as_ref()
            .unwrap_or(&self.total)
            .load(Ordering::Relaxed)
    }

    pub(crate) fn has_room_for(&self, bytes: usize) -> bool {
        // The bytes of a share count twice: once as used, and once as left free.
        let needed = self
            .counters()
            .map(|used| used.load(Ordering::Relaxed) + bytes as u64);
        needed.sum::<u64>() <= self.max_bytes
    }

    fn charge(&self, bytes: usize) {
        for used in self.counters() {
            used.fetch_add(bytes as u64, Ordering::Relaxed);
        }
    }

    fn refund(&self, bytes: usize) {
        for used in self.counters() {
            used.fetch_sub(bytes as u64, Ordering::Relaxed);
        }
    }

    fn counters(&self) -> impl Iterator<Item = &Arc<AtomicU64>> {
        self.share.iter().chain([&self.total])
    }
}
