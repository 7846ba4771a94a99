//! Notices when another client removes a field that a Configurator wrote to a watched object.
//!
//! The digest of an object's content leaves these fields out, so it does not show their removal.

use std::collections::HashMap;

use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use parking_lot::Mutex;
use serde_json::Value;

use crate::objects::{hash, text};
use crate::watching::watched::LazyObject;

/// A field manager of a Configurator. The host follows no fields of the others, which count as the nearer one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Writer {
    Requests,
    Statuses,
}

/// The fields that one Configurator owns in its objects.
pub(crate) struct OwnFields {
    managers: [(Writer, String); 2],
    objects: Mutex<HashMap<ObjectRef, Owned>>,
}

#[derive(Default)]
struct Owned {
    version: u64,
    /// The hashes of the field paths, sorted.
    paths: Vec<(Writer, u64)>,
    /// The resource versions that removed fields.
    removals: Vec<(Writer, u64)>,
    /// The resource versions that the host wrote.
    writes: Vec<(Writer, u64)>,
    /// True if the host has taken fields from another client.
    is_forced: bool,
}

impl OwnFields {
    pub(crate) fn new(configurator: &ObjectRef) -> Self {
        Self {
            managers: [
                (Writer::Requests, field_manager::of_requests(configurator)),
                (Writer::Statuses, field_manager::of_status(configurator)),
            ],
            objects: Mutex::default(),
        }
    }

    pub(crate) fn observe(&self, key: &ObjectRef, object: &LazyObject) {
        let Some(version) = object.version() else {
            return;
        };
        let mut paths = Vec::new();
        for entry in object.host_managers() {
            let own = self
                .managers
                .iter()
                .find(|(_, name)| name == text(entry, "/manager"));
            if let (Some((writer, _)), Some(fields)) = (own, entry.get("fieldsV1")) {
                collect_paths(fields, (*writer, 0), &mut paths);
            }
        }
        paths.sort_unstable();
        paths.shrink_to_fit();
        let mut objects = self.objects.lock();
        if paths.is_empty() && !objects.contains_key(key) {
            return;
        }
        let owned = objects.entry(key.clone()).or_default();
        let removed = owned
            .paths
            .iter()
            .filter(|path| paths.binary_search(path).is_err());
        owned
            .removals
            .extend(removed.map(|(writer, _)| (*writer, version)));
        (owned.paths, owned.version) = (paths, version);
    }

    /// Records a write of the host, which may remove fields on purpose.
    pub(super) fn record_write(&self, key: &ObjectRef, writer: Writer, version: u64) {
        self.objects
            .lock()
            .entry(key.clone())
            .or_default()
            .writes
            .push((writer, version));
    }

    /// Records that the host takes fields from another client, which may take them back.
    pub(crate) fn record_forced(&self, key: &ObjectRef) {
        self.objects
            .lock()
            .entry(key.clone())
            .or_default()
            .is_forced = true;
    }

    /// Returns whether the host has taken fields since the last call. Such a write can be part of a hot loop.
    pub(crate) fn take_forced(&self, key: &ObjectRef) -> bool {
        self.objects
            .lock()
            .get_mut(key)
            .is_some_and(|owned| std::mem::take(&mut owned.is_forced))
    }

    /// Returns whether another client has removed a field since the last call. The object must have no run in progress.
    pub(crate) fn take_removal(&self, key: &ObjectRef) -> bool {
        let mut objects = self.objects.lock();
        let Some(owned) = objects.get_mut(key) else {
            return false;
        };
        let is_foreign = std::mem::take(&mut owned.removals)
            .iter()
            .any(|removal| !owned.writes.contains(removal));
        owned.writes.retain(|(_, version)| *version > owned.version);
        is_foreign
    }

    /// Drops the removals so far, because a run is about to start from the newest version.
    pub(crate) fn clear_removals(&self, key: &ObjectRef) {
        if let Some(owned) = self.objects.lock().get_mut(key) {
            owned.removals.clear();
        }
    }

    pub(crate) fn forget(&self, key: &ObjectRef) {
        self.objects.lock().remove(key);
    }

    /// Forgets the writes to an object, unless the watch has shown the object.
    pub(crate) fn forget_unobserved(&self, key: &ObjectRef) {
        let mut objects = self.objects.lock();
        if objects.get(key).is_some_and(|owned| owned.version == 0) {
            objects.remove(key);
        }
    }

    pub(crate) fn retain(&self, keeps: impl Fn(&ObjectRef) -> bool) {
        self.objects.lock().retain(|key, _| keeps(key));
    }
}

fn collect_paths(fields: &Value, path: (Writer, u64), paths: &mut Vec<(Writer, u64)>) {
    let Some(children) = fields.as_object().filter(|children| !children.is_empty()) else {
        return paths.push(path);
    };
    for (name, child) in children.iter().filter(|(name, _)| *name != ".") {
        collect_paths(child, (path.0, hash((path.1, name))), paths);
    }
}
