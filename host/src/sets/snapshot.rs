//! The data that the host keeps about a member it has read.
//!
//! A *member* is an object, key or secret that belongs to a desired set. An *entry* describes one member.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use configurator_cluster::objects::{hash, text};
use configurator_core::desired::marks;
use configurator_core::field;
use configurator_core::graph::health::Evidence;
use serde_json::Value;

/// The data that the host keeps about the last read version of an object.
pub(super) struct MemberSnapshot {
    pub(super) version: Option<u64>,
    pub(super) generation: Option<u64>,
    /// The value of `spec.replicas`.
    pub(super) replicas: Option<u64>,
    /// The digest that the object carries.
    pub(super) digest: Option<String>,
    /// The [`content_hash`] that the object had when it last matched its entry.
    pub(super) settled: Option<u64>,
    /// The hash of its status.
    pub(super) status: u64,
    /// The hash of the status at the last generation change, or `None` if this host did not observe that change.
    pub(super) status_before: Option<u64>,
    /// The StorageClass, if the object is a volume claim that no Pod has asked for.
    pub(super) unused_class: Option<Box<str>>,
    /// True if the object has an owner reference to the owner of its set, or gives its claims one.
    pub(super) refers_to_owner: bool,
    pub(super) evidence: Evidence,
    /// True if the object has the finalizer of a Configurator.
    pub(super) is_nested_owner: bool,
    /// True if a mark of Helm can keep the object.
    pub(super) is_of_release: bool,
    /// True if the object is a headless Service.
    pub(super) is_headless: bool,
    /// True if the object is a workload whose Pods have a ServiceAccount.
    pub(super) names_account: bool,
    /// What the object waits for, if it is waiting although the rules of its kind find it healthy.
    pub(super) wait: Option<super::waits::Wait>,
}

/// The way in which the host read a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadSource {
    /// A read request or a watch returned the object.
    Read,
    /// The object is the response to a write of its entry.
    Write,
}

impl MemberSnapshot {
    /// Extracts the data from an object. `before` is the data from the previous read.
    pub(super) fn of(object: &Value, before: Option<&Self>, source: ReadSource) -> Self {
        let generation = generation(object);
        let status = hash(object.get("status"));
        Self {
            version: text(object, "/metadata/resourceVersion").parse().ok(),
            generation,
            replicas: field::at(object, "/spec/replicas").and_then(Value::as_u64),
            digest: marks::digest_of(object).map(str::to_owned),
            settled: before.and_then(|before| before.settled),
            status,
            status_before: status_before(before, generation, status, source),
            unused_class: super::waits::class_of_unused_claim(object).map(Box::from),
            refers_to_owner: false,
            evidence: Evidence::of(object),
            is_nested_owner: configurator_core::graph::data::is_nested_owner(object),
            is_of_release: false,
            is_headless: configurator_core::desired::ownership::is_headless(object),
            names_account: configurator_core::desired::ownership::names_account(object),
            wait: None,
        }
    }

    /// Returns whether the status predates the last change of the object's generation.
    pub(super) fn has_older_status(&self) -> bool {
        self.status_before == Some(self.status)
    }
}

/// Returns whether the version `observed` is the version `read`, or older. Returns false if either is not numeric.
pub(super) fn is_known(read: Option<u64>, observed: Option<u64>) -> bool {
    matches!((read, observed), (Some(read), Some(observed)) if observed <= read)
}

/// Hashes an object without `status`, `resourceVersion`, `generation` and `managedFields`.
pub(super) fn content_hash(object: &Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    let fields = object.as_object().into_iter().flatten();
    for (name, value) in fields.filter(|(name, _)| *name != "status") {
        name.hash(&mut hasher);
        match value {
            Value::Object(metadata) if name == "metadata" => {
                let versions = ["resourceVersion", "generation", "managedFields"];
                for (name, value) in metadata {
                    if !versions.contains(&&**name) {
                        name.hash(&mut hasher);
                        value.hash(&mut hasher);
                    }
                }
            }
            value => value.hash(&mut hasher),
        }
    }
    hasher.finish()
}

/// Returns the generation of an object, if it has one.
pub(super) fn generation(object: &Value) -> Option<u64> {
    field::at(object, "/metadata/generation")?.as_u64()
}

/// Returns the hash of the object's status at its last generation change. The hash is known only if this host wrote the object or observed
/// the change.
fn status_before(
    before: Option<&MemberSnapshot>,
    generation: Option<u64>,
    status: u64,
    source: ReadSource,
) -> Option<u64> {
    match (before, source) {
        (Some(before), _) if before.generation == generation => before.status_before,
        // The object's controller may already have reacted to the change, so use the previous status.
        (Some(before), ReadSource::Read) => Some(before.status),
        (None, ReadSource::Read) => None,
        (_, ReadSource::Write) => Some(status),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_before_holds_the_status_at_the_last_generation_change() {
        let snapshot = |generation, status, status_before| MemberSnapshot {
            unused_class: None,
            refers_to_owner: false,
            evidence: Evidence::None,
            is_nested_owner: false,
            is_of_release: false,
            is_headless: false,
            names_account: false,
            wait: None,
            replicas: None,
            version: None,
            generation: Some(generation),
            digest: None,
            settled: None,
            status,
            status_before,
        };
        let check = |before: Option<&MemberSnapshot>, generation, source, expected| {
            assert_eq!(status_before(before, Some(generation), 7, source), expected);
        };
        check(None, 1, ReadSource::Read, None);
        check(None, 1, ReadSource::Write, Some(7));
        // A watch reported the change before the write's response arrived, or only a label changed.
        check(
            Some(&snapshot(2, 7, Some(6))),
            2,
            ReadSource::Write,
            Some(6),
        );
        check(Some(&snapshot(2, 7, None)), 2, ReadSource::Write, None);
        check(
            Some(&snapshot(1, 7, Some(5))),
            2,
            ReadSource::Write,
            Some(7),
        );
        check(Some(&snapshot(1, 6, Some(5))), 2, ReadSource::Read, Some(6));
    }
}
