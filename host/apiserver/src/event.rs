//! Events. Two groups serve the same objects with different field names. The server limits the number of stored events.

use std::collections::VecDeque;
use std::ops::ControlFlow;

use configurator_schema::FieldError;
use configurator_store::{Store, StoreError};
use parking_lot::Mutex;
use serde_json::Value;

use crate::object;
use crate::{keys, names, object::stored_revision};

/// The storage name of events. The server stores them with the field names of the core group.
pub(crate) const STORAGE: &str = "/events";

/// Pairs of field names: the name in the core group, and the name in `events.k8s.io`.
const FIELD_NAMES: [(&str, &str); 6] = [
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"),
];

/// The name of the reporting controller's field in the core group and in `events.k8s.io`.
const REPORTING_FIELD_NAMES: (&str, &str) = ("reportingComponent", "reportingController");

pub(crate) fn to_core_group(event: Value) -> Value {
    rename(event, "v1", |core, other| (other, core))
}

pub(crate) fn to_events_group(event: Value) -> Value {
    let mut event = rename(event, "events.k8s.io/v1", |core, other| (core, other));
    // Only the core group serializes these fields when they are empty.
    for name in ["reportingController", "reportingInstance"] {
        if event.get(name).and_then(Value::as_str) == Some("") {
            object::set_field(&mut event, name, None);
        }
    }
    event
}

fn rename(
    mut event: Value,
    api_version: &str,
    direction: impl Fn(&'static str, &'static str) -> (&'static str, &'static str),
) -> Value {
    if let Value::Object(fields) = &mut event {
        for (core, other) in FIELD_NAMES.into_iter().chain([REPORTING_FIELD_NAMES]) {
            let (from, to) = direction(core, other);
            if let Some(value) = fields.remove(from) {
                fields.insert(to.to_owned(), value);
            }
        }
    }
    object::set_field(&mut event, "apiVersion", Some(Value::from(api_version)));
    event
}

/// Validates the controller, instance and action of a new event in `events.k8s.io`. `event` has the field names of the core group.
pub(crate) fn reporting_errors(event: &Value) -> Vec<FieldError> {
    let controller = object::text(event, "/reportingComponent");
    let instance = object::text(event, "/reportingInstance");
    let mut errors = Vec::new();
    for (path, value) in [
        ("reportingController", controller),
        ("reportingInstance", instance),
        ("action", object::text(event, "/action")),
    ] {
        if value.is_empty() {
            errors.push(FieldError::required(path, ""));
        }
    }
    for reason in names::qualified_name_errors(controller) {
        let value = Value::from(controller);
        errors.push(FieldError::invalid("reportingController", &value, reason));
    }
    errors
}

/// The stored events in order of creation, and the limit on their number.
pub(crate) struct EventLimit {
    names: Mutex<VecDeque<(String, String)>>,
    limit: usize,
}

impl EventLimit {
    pub(crate) fn read(store: &Store, limit: usize) -> Result<Self, StoreError> {
        let mut events = Vec::new();
        store.read(|state| {
            state.scan(
                keys::resource_prefix(STORAGE).as_bytes(),
                None,
                &mut |key, value| {
                    if let Some((namespace, name)) = keys::namespace_and_name(key) {
                        let revision: u64 = stored_revision(value)
                            .and_then(|revision| revision.parse().ok())
                            .unwrap_or(0);
                        events.push((revision, namespace.to_owned(), name.to_owned()));
                    }
                    ControlFlow::Continue(())
                },
            )
        })??;
        events.sort_unstable();
        let names = events
            .into_iter()
            .map(|(_, namespace, name)| (namespace, name))
            .collect();
        Ok(Self {
            names: Mutex::new(names),
            limit,
        })
    }

    /// Records a new event. Returns whether the number of events now exceeds the limit.
    pub(crate) fn add(&self, name: &str, namespace: &str) -> bool {
        let mut names = self.names.lock();
        names.push_back((namespace.to_owned(), name.to_owned()));
        names.len() > self.limit
    }

    /// Removes and returns the oldest events that exceed the limit.
    pub(crate) fn take_excess(&self) -> Vec<(String, String)> {
        let mut names = self.names.lock();
        let count = names.len().saturating_sub(self.limit);
        names.drain(..count).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn events_keep_their_content_in_both_groups() {
        let event = json!({
            "apiVersion": "events.k8s.io/v1", "kind": "Event", "metadata": {"name": "a"}, "regarding": {"kind": "Pod"}, "note": "n",
            "reportingController": "c", "eventTime": "t", "action": "x", "deprecatedCount": 3,
        });
        let core = to_core_group(event.clone());
        assert_eq!(core["involvedObject"], json!({"kind": "Pod"}));
        assert_eq!(core["message"], json!("n"));
        assert_eq!(core["reportingComponent"], json!("c"));
        assert_eq!(to_events_group(core), event);
    }
}
