//! The objects and Events that the status keeps after a failure, before the teardown removes them.

use std::task::Poll;

use serde_json::{Value, json};

use crate::conclusion::{Stall, truncate_message};
use crate::context::Context;
use crate::field_path::text;
use crate::resource::without_secret;
use crate::selector::Selector;

/// The maximum total size of the objects, in bytes. By default, the host allows 64 KiB for the whole status.
const MAX_OBJECTS_SIZE: usize = 10 << 10;
const MAX_EVENTS_SIZE: usize = 4 << 10;
/// The maximum number of selectors whose objects the test reads.
const MAX_SUBJECTS: usize = 20;

impl Context<'_> {
    /// Sets `status.artifacts` to the objects that the selectors match, and the newest Events of the namespace. Omits unreadable objects.
    pub fn collect_artifacts(&mut self, subjects: &[Selector]) -> Poll<()> {
        let events = Selector::events(&self.client.namespace);
        let selectors = subjects.iter().take(MAX_SUBJECTS).chain([&events]);
        let found = Vec::from_iter(selectors.map(|selector| self.client.objects(selector)));
        if found.contains(&Err(Stall::Pending)) {
            return Poll::Pending;
        }
        let mut found = Vec::from_iter(found.into_iter().map(Result::unwrap_or_default));
        let mut events = found.pop().unwrap_or_default();
        events.retain(|event| event["involvedObject"]["uid"] != self.uid());
        events.sort_by_key(|event| std::cmp::Reverse(time_of(event).to_owned()));
        let mut objects = Vec::new();
        for object in found.into_iter().flatten().map(strip_fields) {
            if !objects.contains(&object) {
                objects.push(object);
            }
        }
        let (objects, omitted_objects) = take_within_size(objects, MAX_OBJECTS_SIZE);
        let (events, omitted_events) =
            take_within_size(events.iter().map(summary).collect(), MAX_EVENTS_SIZE);
        let omitted = omitted_objects + omitted_events;
        self.set_status(
            "artifacts",
            json!({"objects": objects, "events": events, "omitted": omitted}),
        );
        Poll::Ready(())
    }
}

/// Removes the bookkeeping fields, and all content of a Secret.
fn strip_fields(object: Value) -> Value {
    let mut object = without_secret(object);
    for (parent, field) in [("metadata", "managedFields"), ("status", "memento")] {
        if let Some(Value::Object(fields)) = object.get_mut(parent) {
            fields.remove(field);
        }
    }
    object
}

fn time_of(event: &Value) -> &str {
    let times =
        ["/series/lastObservedTime", "/lastTimestamp", "/eventTime"].map(|at| text(event, at));
    times
        .into_iter()
        .find(|time| !time.is_empty())
        .unwrap_or_default()
}

fn summary(event: &Value) -> Value {
    let [kind, name] = ["/involvedObject/kind", "/involvedObject/name"].map(|at| text(event, at));
    json!({
        "time": time_of(event),
        "type": event["type"],
        "object": format!("{kind} {name}"),
        "reason": event["reason"],
        "message": truncate_message(text(event, "/message")),
    })
}

/// Returns the values that fit into `remaining` bytes, and the number of omitted values.
fn take_within_size(mut values: Vec<Value>, mut remaining: usize) -> (Vec<Value>, usize) {
    let total = values.len();
    values.retain(|value| {
        let left = remaining.checked_sub(value.to_string().len());
        remaining = left.unwrap_or(remaining);
        left.is_some()
    });
    let omitted = total - values.len();
    (values, omitted)
}
