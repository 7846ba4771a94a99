//! What a host remembers about objects.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use configurator_host::observer::RunObserver;

/// The name of a table, and the uid or the name of an object in it.
pub type Trace = (&'static str, String);

/// The traces at the latest report of a host's only worker. Clones share them.
#[derive(Clone, Default)]
pub struct Traces(Arc<Mutex<BTreeSet<Trace>>>);

impl Traces {
    pub fn all(&self) -> BTreeSet<Trace> {
        self.0.lock().unwrap().clone()
    }

    /// Returns the tables that have any of these uids or names.
    pub fn tables_with(&self, objects: &BTreeSet<String>) -> BTreeSet<&'static str> {
        let traces = self.all().into_iter();
        let found = traces.filter(|(_, object)| objects.contains(object));
        found.map(|(table, _)| table).collect()
    }

    /// Returns all uids and names.
    pub fn objects(&self) -> BTreeSet<String> {
        self.all().into_iter().map(|(_, object)| object).collect()
    }
}

impl RunObserver for Traces {
    fn on_report(&self, traces: &dyn Fn() -> Vec<Trace>) {
        *self.0.lock().unwrap() = BTreeSet::from_iter(traces());
    }
}
