//! The one record of a Configurator's writes to Kubernetes.
//!
//! Requests, statuses, conditions, finalizers, members and the states of machines all end here, through the cache's `Write`. The record
//! holds an object's next run until it can see the write, tells own changes from those of others, and feeds the loop detector.

mod fields;
mod loops;

use std::collections::BTreeMap;

use configurator_core::request::ObjectRef;
use configurator_tasks::clock::SharedClock;
use kube::api::ApiResource;
use parking_lot::Mutex;

use self::fields::Managers;
pub(crate) use self::fields::{OwnFields, Writer};
pub(crate) use self::loops::{Loops, SharedLineage};

/// The versions that writes have given objects, each with its writer.
type Versions = BTreeMap<ObjectRef, Vec<(Writer, u64)>>;

/// The writes of one Configurator on this host.
pub(crate) struct OwnWrites {
    watched: ApiResource,
    /// The versions of watched objects that the worker has not taken yet.
    versions: Mutex<Versions>,
    pub managers: Managers,
    pub loops: Loops,
}

impl OwnWrites {
    pub(crate) fn new(
        configurator: &ObjectRef,
        watched: ApiResource,
        lineage: SharedLineage,
        clock: SharedClock,
    ) -> Self {
        Self {
            watched,
            versions: Mutex::default(),
            managers: Managers::new(configurator),
            loops: Loops::new(configurator, lineage, clock),
        }
    }

    /// Returns whether the Configurator watches this resource.
    pub(crate) fn watches(&self, group: &str, plural: &str) -> bool {
        self.watched.group == group && self.watched.plural == plural
    }

    /// Records the version that a write has given an object of the watched kind.
    pub(crate) fn record(&self, key: ObjectRef, writer: Writer, version: u64) {
        let mut versions = self.versions.lock();
        versions.entry(key).or_default().push((writer, version));
    }

    /// Takes the versions since the last call.
    pub(crate) fn take_versions(&self) -> Versions {
        std::mem::take(&mut *self.versions.lock())
    }
}
