//! The note that a deleted Configurator leaves on its members, so that its successor with the same name takes them back.

use serde_json::{Value, json};

use super::marks;
use crate::field::text;
use crate::field_manager;
use crate::request::ObjectRef;

/// The annotation with the note.
const ANNOTATION: &str = "configurator.dev/released";

/// The set that has released a member, or that wants it.
#[derive(Debug, Clone, Copy)]
pub struct Releaser<'a> {
    /// The name of the Configurator.
    pub configurator: &'a ObjectRef,
    /// The uid of the set's owner.
    pub owner: &'a str,
}

impl Releaser<'_> {
    /// Returns the note for the member with this uid, so a copy of the member does not count.
    #[must_use]
    pub fn note(self, member: &str) -> String {
        let manager = field_manager::of_requests(self.configurator);
        format!("by={manager} owner={} member={member}", self.owner)
    }

    /// Returns whether this set has released the object.
    #[must_use]
    pub fn has_released(self, object: &Value) -> bool {
        marks::annotation(object, ANNOTATION)
            .is_some_and(|note| note == self.note(text(object, "/metadata/uid")))
    }
}

/// Adds a note to an object.
pub fn add(object: &mut Value, note: &str) {
    if let Some(Value::Object(metadata)) = object.get_mut("metadata")
        && let Value::Object(annotations) =
            metadata.entry("annotations").or_insert_with(|| json!({}))
    {
        annotations.insert(ANNOTATION.to_owned(), note.into());
    }
}

/// Removes the note from an object.
pub fn remove(object: &mut Value) {
    if let Some(Value::Object(annotations)) = object.pointer_mut("/metadata/annotations") {
        annotations.remove(ANNOTATION);
    }
}
