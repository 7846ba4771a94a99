//! The note that a set leaves on a released member, so that it takes the member back.
//!
//! Anyone who may patch an object can write a note, so the note alone proves nothing. After `Keep`, the copy of the inventory must list the
//! object too. After a prune, the note ends with a seal.

use serde_json::{Value, json};

use super::marks;
use crate::field::text;
use crate::field_manager;
use crate::request::ObjectRef;

/// The annotation with the note.
pub const ANNOTATION: &str = "configurator.dev/released";

/// The text between a note and its seal.
const SEAL: &str = " seal=";

/// The set that has released a member, or that wants it.
#[derive(Debug, Clone, Copy)]
pub struct Releaser<'a> {
    /// The name of the Configurator.
    pub configurator: &'a ObjectRef,
    /// The uid of the set's owner. In the note on a key that stays with its data, this is the owner's `NAMESPACE/NAME`.
    pub owner: &'a str,
}

impl Releaser<'_> {
    /// Returns the note for the member with this uid, so a copy of the member does not count.
    #[must_use]
    pub fn note(self, member: &str) -> String {
        format!("{}{} member={member}", self.start(), self.owner)
    }

    fn start(self) -> String {
        format!(
            "by={} owner=",
            field_manager::of_requests(self.configurator)
        )
    }

    /// Returns the note for a member that has lost its entry. `seal` is a keyed hash.
    #[must_use]
    pub fn sealed_note(self, member: &str, seal: impl FnOnce(&str) -> String) -> String {
        let note = self.note(member);
        format!("{note}{SEAL}{}", seal(&note))
    }

    /// Returns whether the object has the note that this set writes under `Keep`.
    #[must_use]
    pub fn has_kept(self, object: &Value) -> bool {
        marks::annotation(object, ANNOTATION)
            .is_some_and(|note| note == self.note(text(object, "/metadata/uid")))
    }

    /// Returns whether the object has such a note with any uids, as after a restore.
    #[must_use]
    pub fn has_kept_original(self, object: &Value) -> bool {
        marks::annotation(object, ANNOTATION)
            .is_some_and(|note| note.starts_with(&self.start()) && !note.contains(SEAL))
    }

    /// Returns whether this set has retained the object when it lost its entry.
    #[must_use]
    pub fn has_dropped(self, object: &Value, seal: impl FnOnce(&str) -> String) -> bool {
        marks::annotation(object, ANNOTATION)
            .is_some_and(|note| note == self.sealed_note(text(object, "/metadata/uid"), seal))
    }
}

/// Returns the owner that a sealed note names, without checking the seal.
#[must_use]
pub fn owner_in(note: &str) -> Option<&str> {
    let (note, _) = note.split_once(SEAL)?;
    note.split(' ').find_map(|part| part.strip_prefix("owner="))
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

/// Removes a sealed note from an object, because it differs in each cluster.
pub fn remove_sealed(object: &mut Value) {
    if marks::annotation(object, ANNOTATION).is_some_and(|note| note.contains(SEAL)) {
        remove(object);
        if object.pointer("/metadata/annotations") == Some(&json!({})) {
            super::normalize::remove(object, "/metadata", "annotations");
        }
    }
}
