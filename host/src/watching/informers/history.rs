//! Remembers what each Configurator has written or seen, so that it can join a running informer without a new listing.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicU64, Ordering};

use configurator_core::request::ObjectRef;
use parking_lot::Mutex;

/// The maximum number of marks. Beyond it, the history starts over, and every running informer counts as outdated.
const MAX_MARKS: usize = 4096;
/// Stands for the namespace in the mark that covers all changes of a resource.
const ANY: &str = "*";

/// A position in the order of the events of this process. A clock would not do, because virtual time stands still.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment(u64);

impl Moment {
    pub(super) fn now() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        Self(NEXT.fetch_add(1, Ordering::SeqCst))
    }
}

/// A summary of the changes of one resource that a store must show. The default has none.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Mark {
    /// The highest resource version.
    version: u64,
    last_versioned: Moment,
    last_unversioned: Moment,
}

/// What a store lacks to show the changes of a [`Mark`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lack {
    Nothing,
    /// The events up to this version.
    Events(u64),
    Listing,
}

impl Mark {
    /// Describes a change that has just become known.
    pub(crate) fn of(version: Option<u64>) -> Self {
        let mut mark = Self::default();
        match version {
            Some(version) => (mark.version, mark.last_versioned) = (version, Moment::now()),
            None => mark.last_unversioned = Moment::now(),
        }
        mark
    }

    /// Returns the summary of both marks.
    pub(crate) fn and(self, other: Self) -> Self {
        Self {
            version: self.version.max(other.version),
            last_versioned: self.last_versioned.max(other.last_versioned),
            last_unversioned: self.last_unversioned.max(other.last_unversioned),
        }
    }

    /// Compares the mark with a store that requested its listing at `listed_at`, and has reached `version`.
    pub(super) fn lack(self, listed_at: Moment, version: Option<u64>) -> Lack {
        if self.last_unversioned > listed_at {
            Lack::Listing
        } else if self.last_versioned > listed_at && version < Some(self.version) {
            Lack::Events(self.version)
        } else {
            Lack::Nothing
        }
    }
}

/// The marks of a host, by the name of a Configurator. They outlive its workers.
#[derive(Default)]
pub(crate) struct History {
    hasher: RandomState,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    marks: HashMap<u64, Mark>,
    /// Covers the marks that the history has dropped.
    forgotten: Mark,
}

impl History {
    /// Records a change. `resource` holds the group and the plural. An empty namespace means all namespaces.
    pub(crate) fn record(
        &self,
        configurator: &ObjectRef,
        resource: [&str; 2],
        namespace: &str,
        version: Option<u64>,
    ) {
        let mut state = self.state.lock();
        if state.marks.len() >= MAX_MARKS {
            state.marks.clear();
            state.forgotten = Mark::of(None);
        }
        let change = Mark::of(version);
        for namespace in [namespace, ANY] {
            let id = self.hasher.hash_one((configurator, resource, namespace));
            let mark = state.marks.entry(id).or_default();
            *mark = mark.and(change);
        }
    }

    /// Returns the changes that concern a watch of this namespace, or of all namespaces if it is empty.
    pub(crate) fn changes(
        &self,
        configurator: &ObjectRef,
        resource: [&str; 2],
        namespace: &str,
    ) -> Mark {
        let state = self.state.lock();
        [namespace, if namespace.is_empty() { ANY } else { "" }]
            .into_iter()
            .filter_map(|namespace| {
                state
                    .marks
                    .get(&self.hasher.hash_one((configurator, resource, namespace)))
            })
            .fold(state.forgotten, |all, mark| all.and(*mark))
    }

    pub(crate) fn record_stop(&self, configurator: &ObjectRef) {
        self.record(configurator, ["", ""], ANY, None);
    }

    /// Returns a mark that covers everything before the last stop of a worker with this name.
    pub(crate) fn last_stop(&self, configurator: &ObjectRef) -> Mark {
        self.changes(configurator, ["", ""], "")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PODS: [&str; 2] = ["", "pods"];

    fn named(name: &str) -> ObjectRef {
        ObjectRef {
            namespace: String::new(),
            name: name.to_owned(),
        }
    }

    #[test]
    fn a_store_lacks_only_later_changes_in_its_scope() {
        let history = History::default();
        history.record(&named("a"), PODS, "early", None);
        let listed_at = Moment::now();
        history.record(&named("a"), PODS, "shop", Some(7));
        history.record(&named("b"), PODS, "", None);
        for (name, namespace, version, expected) in [
            ("a", "early", 6, Lack::Nothing),
            ("a", "shop", 6, Lack::Events(7)),
            ("a", "shop", 7, Lack::Nothing),
            ("a", "", 6, Lack::Events(7)),
            ("b", "shop", 9, Lack::Listing),
            ("c", "", 0, Lack::Nothing),
        ] {
            let mark = history.changes(&named(name), PODS, namespace);
            assert_eq!(
                mark.lack(listed_at, Some(version)),
                expected,
                "{name} {namespace}"
            );
        }
    }

    #[test]
    fn a_forgotten_change_requires_a_listing() {
        let (history, listed_at) = (History::default(), Moment::now());
        for number in 0..MAX_MARKS {
            history.record(&named("a"), PODS, &number.to_string(), Some(7));
        }
        let mark = history.changes(&named("a"), PODS, "0");
        assert_eq!(mark.lack(listed_at, Some(6)), Lack::Listing);
        assert_eq!(mark.lack(Moment::now(), Some(6)), Lack::Nothing);
    }
}
