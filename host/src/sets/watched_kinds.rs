//! The kinds and namespaces in which sets have members.
//!
//! A *member* is an object, key or secret that belongs to a desired set.

use std::collections::{BTreeSet, HashMap, HashSet};

use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use configurator_core::request::{ObjectRef, api_version};
use kube::api::ApiResource;

use super::kinds::ServedKind;

/// A kind and a namespace in which the host watches members.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct WatchedKind {
    pub(crate) group: String,
    pub(crate) version: String,
    pub(crate) kind: String,
    pub(crate) plural: String,
    /// The namespace. Empty for a cluster-scoped kind, or for all namespaces.
    pub(crate) namespace: String,
}

impl WatchedKind {
    /// Returns the same kind for all namespaces.
    pub(super) fn in_all_namespaces(&self) -> Self {
        Self {
            namespace: String::new(),
            ..self.clone()
        }
    }

    pub(super) fn resource(&self) -> ApiResource {
        ApiResource {
            group: self.group.clone(),
            version: self.version.clone(),
            api_version: api_version(&self.group, &self.version),
            kind: self.kind.clone(),
            plural: self.plural.clone(),
        }
    }

    /// Returns the key of a member of this kind.
    pub(super) fn member(&self, ObjectRef { namespace, name }: ObjectRef) -> MemberKey {
        MemberKey::Kubernetes {
            group: self.group.clone(),
            kind: self.kind.clone(),
            namespace,
            name,
        }
    }

    pub(super) fn group_kind(&self) -> (String, String) {
        (self.group.clone(), self.kind.clone())
    }

    /// Returns whether the watch covers this namespace.
    pub(super) fn covers(&self, namespace: &str) -> bool {
        self.namespace.is_empty() || self.namespace == namespace
    }

    /// Returns the kind of a member, in the member's namespace.
    pub(super) fn of(kind: &ServedKind, key: &MemberKey) -> Option<Self> {
        let MemberKey::Kubernetes { namespace, .. } = key else {
            return None;
        };
        Some(Self {
            group: kind.group.clone(),
            version: kind.version.clone(),
            kind: kind.kind.clone(),
            plural: kind.plural.clone(),
            namespace: namespace.clone(),
        })
    }
}

/// The number of sets that need each watch. The cost of a change does not depend on the number of sets.
#[derive(Default)]
pub(super) struct WatchedKinds {
    sets: HashMap<WatchedKind, usize>,
    /// The kinds that the host may neither watch nor list.
    refused: HashMap<WatchedKind, Fault>,
}

impl WatchedKinds {
    /// Replaces the kinds of one set. Returns whether a watch must start or stop.
    pub(super) fn replace(
        &mut self,
        old: &BTreeSet<WatchedKind>,
        new: &BTreeSet<WatchedKind>,
    ) -> bool {
        let mut has_changed = false;
        for kind in new.difference(old) {
            let sets = self.sets.entry(kind.clone()).or_default();
            has_changed |= *sets == 0;
            *sets += 1;
        }
        for kind in old.difference(new) {
            match self.sets.get_mut(kind) {
                Some(sets) if *sets > 1 => *sets -= 1,
                _ => {
                    self.refused.remove(kind);
                    has_changed |= self.sets.remove(kind).is_some();
                }
            }
        }
        has_changed
    }

    /// Records that a kind is refused, and returns whether that is new.
    pub(super) fn refuse(&mut self, kind: &WatchedKind, fault: Fault) -> bool {
        self.sets.contains_key(kind) && self.refused.insert(kind.clone(), fault).is_none()
    }

    /// Ends the refusals that this listing disproves, and returns whether there were any.
    pub(super) fn on_listed(&mut self, listed: &WatchedKind) -> bool {
        let before = self.refused.len();
        self.refused
            .retain(|kind, _| kind != listed && kind.in_all_namespaces() != *listed);
        self.refused.len() < before
    }

    pub(super) fn refusal(&self, kind: &WatchedKind) -> Option<&Fault> {
        self.refused.get(kind)
    }

    /// Returns the kinds that at least one set needs.
    pub(super) fn all(&self) -> HashSet<WatchedKind> {
        self.sets.keys().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_watch_starts_with_its_first_set_and_stops_with_its_last() {
        let secrets = BTreeSet::from([WatchedKind {
            group: String::new(),
            version: "v1".to_owned(),
            kind: "Secret".to_owned(),
            plural: "secrets".to_owned(),
            namespace: "shop".to_owned(),
        }]);
        let (mut watched, none) = (WatchedKinds::default(), BTreeSet::new());
        for (old, new, expected) in [
            (&none, &secrets, (true, 1)),
            (&none, &secrets, (false, 1)),
            (&secrets, &secrets, (false, 1)),
            (&secrets, &none, (false, 1)),
            (&secrets, &none, (true, 0)),
        ] {
            assert_eq!((watched.replace(old, new), watched.all().len()), expected);
        }
    }
}
