//! Notices when another client removes a field that a Configurator wrote to a watched object.
//!
//! The digest of an object's content leaves these fields out, so it does not show their removal.

use configurator_cluster::objects::{hash, text};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use serde_json::Value;

use crate::watching::watched::LazyObject;

/// A field manager of a Configurator. The host follows no fields of the others, which count as the nearer one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Writer {
    Requests,
    Statuses,
}

/// The names of a Configurator's field managers.
pub(crate) struct Managers([(Writer, String); 2]);

/// The hashes of the paths that a Configurator owns in an object, sorted.
type Paths = Box<[(Writer, u64)]>;

impl Managers {
    pub(crate) fn new(configurator: &ObjectRef) -> Self {
        Self([
            (Writer::Requests, field_manager::of_requests(configurator)),
            (Writer::Statuses, field_manager::of_status(configurator)),
        ])
    }

    pub(crate) fn paths_in(&self, object: &LazyObject) -> Paths {
        let mut paths = Vec::new();
        for entry in object.host_managers() {
            let manager = text(entry, "/manager");
            let own = self.0.iter().find(|(_, name)| name == manager);
            if let (Some((writer, _)), Some(fields)) = (own, entry.get("fieldsV1")) {
                collect_paths(fields, (*writer, 0), &mut paths);
            }
        }
        paths.sort_unstable();
        paths.into()
    }
}

/// The fields that a Configurator owns in one object.
#[derive(Default)]
pub(crate) struct OwnFields {
    version: u64,
    paths: Paths,
    /// The resource versions that removed fields.
    removals: Vec<(Writer, u64)>,
    /// The resource versions that the host wrote.
    writes: Vec<(Writer, u64)>,
}

impl OwnFields {
    pub(crate) fn observe(known: &mut Option<Box<Self>>, paths: Paths, version: u64) {
        if paths.is_empty() && known.is_none() {
            return;
        }
        let owned = known.get_or_insert_default();
        let removed = (owned.paths.iter()).filter(|path| paths.binary_search(path).is_err());
        owned
            .removals
            .extend(removed.map(|(writer, _)| (*writer, version)));
        (owned.paths, owned.version) = (paths, version);
    }

    /// Records writes of the host, which may remove fields on purpose.
    pub(crate) fn record_writes(&mut self, writes: &[(Writer, u64)]) {
        self.writes.extend(writes);
    }

    /// Returns whether another client has removed a field since the last call. The object must have no run in progress.
    pub(crate) fn take_removal(known: &mut Option<Box<Self>>) -> bool {
        let Some(owned) = known else {
            return false;
        };
        let is_foreign = std::mem::take(&mut owned.removals)
            .iter()
            .any(|removal| !owned.writes.contains(removal));
        owned.writes.retain(|(_, version)| *version > owned.version);
        owned.writes.shrink_to_fit();
        known.take_if(|owned| owned.paths.is_empty() && owned.writes.is_empty());
        is_foreign
    }

    /// Drops the removals so far, because a run is about to start from the newest version.
    pub(crate) fn clear_removals(&mut self) {
        self.removals.clear();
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
