//! Watches the objects, of any kind, that machines wait for. The host requests only their metadata and keeps only their resource versions.
//!
//! The host notifies a machine once of each version, including the first, because the object may have changed before the watch started. The
//! machine's state records the last version it saw, so a restart wakes only the machines whose objects have changed since.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::task::{Context, Poll};

use configurator_core::machine::state::ObservedVersion;
use configurator_core::request::{ObjectKey, ObjectRef, api_version};
use futures::StreamExt as _;
use kube::api::{ApiResource, DynamicObject, PartialObjectMeta};
use kube::{Client, ResourceExt};

use crate::watching::informers::updates::{self, Update, Updates};
use crate::watching::informers::{self, Revocations, Watch};

type Metadata = PartialObjectMeta<DynamicObject>;

/// A kind in a namespace.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    group: String,
    version: String,
    plural: String,
    namespace: String,
}

impl Kind {
    fn object(&self, name: &str) -> ObjectKey {
        ObjectKey {
            group: self.group.clone(),
            version: self.version.clone(),
            plural: self.plural.clone(),
            namespace: self.namespace.clone(),
            name: name.to_owned(),
        }
    }
}

/// The resource version of each object, by name.
type Versions = HashMap<String, String>;

struct AwaitedKind {
    updates: Updates<Metadata, Versions>,
    /// `None` until the first listing is complete.
    versions: Option<Versions>,
    /// The waiting machines, by the name of the object they wait for.
    machines: BTreeMap<String, BTreeSet<ObjectRef>>,
}

/// An object that a machine waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AwaitedObject {
    pub(crate) object: ObjectKey,
    /// The last version that the host reported to the machine. Empty if the object did not exist.
    pub(crate) seen: Option<String>,
}

/// A woken machine and the object version that woke it.
pub(crate) type Wakeup = (ObjectRef, ObservedVersion);

/// The objects that the machines of one Configurator wait for.
pub(crate) struct AwaitedWatches {
    client: Client,
    revocations: Revocations,
    seed: u64,
    watches: BTreeMap<Kind, AwaitedKind>,
    machines: HashMap<ObjectRef, Vec<AwaitedObject>>,
    woken: Vec<Wakeup>,
}

impl AwaitedWatches {
    pub(crate) fn new(client: Client, revocations: Revocations, seed: u64) -> Self {
        Self {
            client,
            revocations,
            seed,
            watches: BTreeMap::new(),
            machines: HashMap::new(),
            woken: Vec::new(),
        }
    }

    /// Replaces the set of objects that `machine` waits for.
    pub(crate) fn set_awaited(&mut self, machine: &ObjectRef, objects: Vec<AwaitedObject>) {
        for awaited in &objects {
            let object = &awaited.object;
            let kind = kind_of(object);
            let watch = self
                .watches
                .entry(kind)
                .or_insert_with_key(|kind| AwaitedKind {
                    updates: watch_metadata(&self.client, &self.revocations, kind, self.seed),
                    versions: None,
                    machines: BTreeMap::new(),
                });
            let machines = watch.machines.entry(object.name.clone()).or_default();
            machines.insert(machine.clone());
            // The watch does not repeat earlier events, so check the version that it already reported.
            if let Some(version) = watch.version(&object.name)
                && let Some(seen) = awaited.notification(version)
            {
                self.woken.push((machine.clone(), seen));
            }
        }
        let is_still_awaited =
            |object: &ObjectKey| objects.iter().any(|awaited| awaited.object == *object);
        let before = self.machines.remove(machine).unwrap_or_default();
        for AwaitedObject { object, .. } in before
            .iter()
            .filter(|before| !is_still_awaited(&before.object))
        {
            let kind = kind_of(object);
            let Some(watch) = self.watches.get_mut(&kind) else {
                continue;
            };
            if let Some(machines) = watch.machines.get_mut(&object.name) {
                machines.remove(machine);
                if machines.is_empty() {
                    watch.machines.remove(&object.name);
                }
            }
            if watch.machines.is_empty() {
                self.watches.remove(&kind);
            }
        }
        if !objects.is_empty() {
            self.machines.insert(machine.clone(), objects);
        }
    }

    /// Returns the machines that wait for an object.
    pub(crate) fn machines(&self) -> impl Iterator<Item = &ObjectRef> {
        self.machines.keys()
    }

    /// Returns the next machine to wake.
    pub(crate) fn poll(&mut self, context: &mut Context<'_>) -> Poll<Wakeup> {
        loop {
            if let Some(woken) = self.woken.pop() {
                return Poll::Ready(woken);
            }
            let mut has_event = false;
            for (kind, watch) in &mut self.watches {
                let Poll::Ready(Some(update)) = watch.updates.poll_next_unpin(context) else {
                    continue;
                };
                has_event = true;
                for name in watch.apply(kind, update) {
                    let version = watch.version(&name).unwrap_or_default();
                    let object = kind.object(&name);
                    for machine in watch.machines.get(&name).into_iter().flatten() {
                        let objects = self.machines.get(machine).into_iter().flatten();
                        // Several leaves (handler nodes) of the machine may wait for this object, each with its own last seen version.
                        let mut matching = objects.filter(|awaited| awaited.object == object);
                        let unseen = matching.find_map(|awaited| awaited.notification(version));
                        self.woken
                            .extend(unseen.map(|seen| (machine.clone(), seen)));
                    }
                }
            }
            if !has_event {
                return Poll::Pending;
            }
        }
    }
}

impl AwaitedObject {
    /// Returns the notification for this version, or `None` if the machine has already seen it.
    fn notification(&self, version: &str) -> Option<ObservedVersion> {
        (self.seen.as_deref() != Some(version)).then(|| ObservedVersion {
            object: self.object.clone(),
            version: version.to_owned(),
        })
    }
}

impl AwaitedKind {
    /// Returns the object's version: empty if the object does not exist, `None` if that is not known yet.
    fn version(&self, name: &str) -> Option<&str> {
        Some(self.versions.as_ref()?.get(name).map_or("", String::as_str))
    }

    /// Applies an update. Returns the names of the awaited objects that it affects.
    fn apply(&mut self, kind: &Kind, update: Update<Metadata, Versions>) -> Vec<String> {
        let (name, version) = match update {
            Update::Listed(versions) => {
                self.versions = Some(versions);
                return self.machines.keys().cloned().collect();
            }
            Update::Applied(object) => (object.name_any(), object.resource_version()),
            Update::Deleted(object) => (object.name_any(), None),
            Update::Failed(error) => {
                tracing::warn!(
                    plural = kind.plural,
                    group = kind.group,
                    error = error.message,
                    "objects that machines wait for cannot be watched; the host retries"
                );
                return Vec::new();
            }
        };
        let is_awaited = self.machines.contains_key(&name);
        let changed = is_awaited.then(|| name.clone());
        let versions = self.versions.get_or_insert_default();
        match version {
            Some(version) => versions.insert(name, version),
            None => versions.remove(&name),
        };
        changed.into_iter().collect()
    }
}

fn kind_of(key: &ObjectKey) -> Kind {
    Kind {
        group: key.group.clone(),
        version: key.version.clone(),
        plural: key.plural.clone(),
        namespace: key.namespace.clone(),
    }
}

fn watch_metadata(
    client: &Client,
    revocations: &Revocations,
    kind: &Kind,
    seed: u64,
) -> Updates<Metadata, Versions> {
    let resource = ApiResource {
        group: kind.group.clone(),
        version: kind.version.clone(),
        api_version: api_version(&kind.group, &kind.version),
        // Only the URL matters, and it does not contain the kind.
        kind: String::new(),
        plural: kind.plural.clone(),
    };
    let watch = Watch::new(informers::api::<Metadata>(
        client,
        &resource,
        &kind.namespace,
    ));
    updates::atomic(
        watch
            .revocable(revocations, &resource, &kind.namespace)
            .events(seed),
        |object| {
            (
                object.name_any(),
                object.resource_version().unwrap_or_default(),
            )
        },
    )
}
