//! Access to the metadata of objects, and their stored form.

use bytes::Bytes;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::resource::Resource;
use crate::status::{Result, Status};
use crate::stored_labels;

/// The finalizer that keeps an object until the garbage collector has deleted its dependents.
pub(crate) const FOREGROUND: &str = "foregroundDeletion";
/// The finalizer that keeps an object until the garbage collector has orphaned its dependents.
pub(crate) const ORPHAN: &str = "orphan";

/// The parsed form of a stored object.
#[derive(Debug, Clone)]
pub(crate) struct LiveObject {
    pub(crate) bytes: Bytes,
    pub(crate) value: Value,
}

impl LiveObject {
    pub(crate) fn parse(bytes: Bytes) -> Result<Self> {
        let value = parse_stored(&bytes)?;
        Ok(Self { bytes, value })
    }
}

pub(crate) fn parse_stored(bytes: &[u8]) -> Result<Value> {
    serde_json::from_slice(bytes).map_err(damaged)
}

/// Returns the status for a malformed stored object.
pub(crate) fn damaged(error: serde_json::Error) -> Status {
    Status::internal(format!("a stored object is damaged: {error}"))
}

/// Returns a string field of the metadata, or an empty string if it is absent.
pub(crate) fn meta<'a>(object: &'a Value, field: &str) -> &'a str {
    object
        .get("metadata")
        .and_then(|metadata| metadata.get(field))
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// Returns the value at a JSON pointer. Unlike [`Value::pointer`], it allocates only for a pointer with escapes.
pub(crate) fn at<'a>(object: &'a Value, pointer: &str) -> Option<&'a Value> {
    if pointer.contains('~') {
        return object.pointer(pointer);
    }
    let mut names = pointer.split('/').skip(1);
    names.try_fold(object, |value, name| match value {
        Value::Array(items) => items.get(name.parse::<usize>().ok()?),
        value => value.get(name),
    })
}

/// Returns the string at a JSON pointer, or an empty string if it is absent.
pub(crate) fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    at(object, pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

pub(crate) fn name(object: &Value) -> &str {
    meta(object, "name")
}

pub(crate) fn uid(object: &Value) -> &str {
    meta(object, "uid")
}

pub(crate) fn is_terminating(object: &Value) -> bool {
    !meta(object, "deletionTimestamp").is_empty()
}

/// Formats a timestamp as the API does, in whole seconds.
pub(crate) fn timestamp(now: Timestamp) -> String {
    Timestamp::from_second(now.as_second())
        .unwrap_or(now)
        .to_string()
}

/// Returns the metadata. Creates it if it is absent or malformed.
pub(crate) fn metadata_mut(object: &mut Value) -> &mut Map<String, Value> {
    child_mut(object, "metadata")
}

/// Returns the object under a key. Creates it if the value is absent or has another type.
pub(crate) fn child_mut<'a>(object: &'a mut Value, key: &str) -> &'a mut Map<String, Value> {
    let parent = as_map_mut(object);
    as_map_mut(parent.entry(key).or_insert(Value::Null))
}

fn as_map_mut(value: &mut Value) -> &mut Map<String, Value> {
    if !value.is_object() {
        *value = Value::Object(Map::new());
    }
    match value {
        Value::Object(map) => map,
        // The line above made the value an object.
        _ => unreachable!("not an object"),
    }
}

/// Sets a field of the metadata, or removes it if the value is null.
pub(crate) fn set_meta(object: &mut Value, field: &str, value: Value) {
    let metadata = metadata_mut(object);
    if value.is_null() {
        metadata.remove(field);
    } else {
        metadata.insert(field.to_owned(), value);
    }
}

/// Sets or removes a top-level field.
pub(crate) fn set_field(object: &mut Value, field: &str, value: Option<Value>) {
    if let Value::Object(map) = object {
        match value {
            Some(value) => map.insert(field.to_owned(), value),
            None => map.remove(field),
        };
    }
}

pub(crate) fn finalizers(object: &Value) -> impl Iterator<Item = &str> {
    at(object, "/metadata/finalizers")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
}

pub(crate) fn has_finalizers(object: &Value) -> bool {
    finalizers(object).next().is_some()
}

/// The fields of an owner reference that garbage collection needs.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OwnerReference {
    #[serde(default)]
    pub(crate) api_version: String,
    #[serde(default)]
    pub(crate) kind: String,
    #[serde(default)]
    pub(crate) name: String,
    #[serde(default)]
    pub(crate) uid: String,
    #[serde(default)]
    pub(crate) block_owner_deletion: bool,
}

pub(crate) fn owners(object: &Value) -> Vec<OwnerReference> {
    let references = at(object, "/metadata/ownerReferences")
        .and_then(Value::as_array)
        .into_iter()
        .flatten();
    references
        .filter_map(|reference| OwnerReference::deserialize(reference).ok())
        .collect()
}

/// Extracts the revision from a stored object without parsing all of it.
pub(crate) fn stored_revision(bytes: &[u8]) -> Option<&str> {
    const MARKER: &[u8] = br#""metadata":{"resourceVersion":""#;
    // The stored form starts with `apiVersion` and `kind`, which are both short, followed by this marker.
    let head = bytes.get(..bytes.len().min(1024))?;
    let start = head
        .windows(MARKER.len())
        .position(|window| window == MARKER)?
        + MARKER.len();
    let rest = head.get(start..)?;
    let end = rest.iter().position(|&byte| byte == b'"')?;
    std::str::from_utf8(rest.get(..end)?).ok()
}

/// Replaces the `apiVersion` at the start of a stored object.
pub(crate) fn with_api_version(bytes: &Bytes, api_version: &str) -> Bytes {
    const MARKER: &[u8] = br#"{"apiVersion":""#;
    let Some(rest) = bytes.strip_prefix(MARKER) else {
        return bytes.clone();
    };
    let Some(end) = rest.iter().position(|&byte| byte == b'"') else {
        return bytes.clone();
    };
    if rest.get(..end) == Some(api_version.as_bytes()) {
        return bytes.clone();
    }
    let mut changed = Vec::with_capacity(bytes.len() + api_version.len());
    changed.extend_from_slice(MARKER);
    changed.extend_from_slice(api_version.as_bytes());
    changed.extend_from_slice(rest.get(end..).unwrap_or_default());
    changed.into()
}

/// The stored form of an object without its revision, which is known only inside the transaction.
///
/// The form is plain JSON in which `apiVersion`, `kind` and `metadata.resourceVersion` come first. In each entry of
/// `metadata.managedFields`, the manager comes first.
#[derive(Debug, Clone)]
pub(crate) struct EncodedObject {
    bytes: Vec<u8>,
    revision_offset: usize,
}

impl EncodedObject {
    pub(crate) fn new(object: &Value, api_version: &str) -> Result<Self> {
        let mut bytes = Vec::with_capacity(4096);
        let empty = Map::new();
        let fields = object.as_object().unwrap_or(&empty);
        let metadata = fields
            .get("metadata")
            .and_then(Value::as_object)
            .unwrap_or(&empty);
        bytes.extend_from_slice(br#"{"apiVersion":"#);
        write(&mut bytes, &Value::from(api_version))?;
        bytes.extend_from_slice(br#","kind":"#);
        write(&mut bytes, fields.get("kind").unwrap_or(&Value::Null))?;
        bytes.extend_from_slice(br#","metadata":{"resourceVersion":""#);
        let revision_offset = bytes.len();
        bytes.push(b'"');
        for (key, value) in metadata.iter().filter(|(key, _)| *key != "resourceVersion") {
            match (key.as_str(), value) {
                ("managedFields", Value::Array(managers)) => write_managers(&mut bytes, managers)?,
                _ => write_field(&mut bytes, key, value)?,
            }
        }
        bytes.push(b'}');
        for (key, value) in fields
            .iter()
            .filter(|(key, _)| !matches!(key.as_str(), "apiVersion" | "kind" | "metadata"))
        {
            write_field(&mut bytes, key, value)?;
        }
        bytes.push(b'}');
        Ok(Self {
            bytes,
            revision_offset,
        })
    }

    /// Returns the bytes without a `resourceVersion`, for an object that the server does not store.
    pub(crate) fn without_revision(&self) -> Bytes {
        const EMPTY: &[u8] = br#""resourceVersion":"""#;
        let start = self.revision_offset.saturating_sub(EMPTY.len() - 1);
        let (head, rest) = self
            .bytes
            .split_at_checked(start)
            .unwrap_or((&self.bytes, &[]));
        let rest = rest.strip_prefix(EMPTY).unwrap_or(rest);
        [head, rest.strip_prefix(b",").unwrap_or(rest)]
            .concat()
            .into()
    }

    pub(crate) fn with_revision(&self, revision: u64) -> Bytes {
        let digits = revision.to_string();
        let (head, tail) = self
            .bytes
            .split_at_checked(self.revision_offset)
            .unwrap_or((&self.bytes, &[]));
        let mut bytes = Vec::with_capacity(self.bytes.len() + digits.len());
        bytes.extend_from_slice(head);
        bytes.extend_from_slice(digits.as_bytes());
        bytes.extend_from_slice(tail);
        bytes.into()
    }
}

/// Writes the managed fields. As in a Kubernetes server, the manager comes first in each entry, so that a reader knows early whether the
/// entry is relevant.
fn write_managers(bytes: &mut Vec<u8>, managers: &[Value]) -> Result<()> {
    bytes.extend_from_slice(br#","managedFields":["#);
    for (index, entry) in managers.iter().enumerate() {
        if index > 0 {
            bytes.push(b',');
        }
        bytes.extend_from_slice(br#"{"manager":"#);
        write(bytes, entry.get("manager").unwrap_or(&Value::Null))?;
        let others = entry.as_object().into_iter().flatten();
        for (key, value) in others.filter(|(key, _)| *key != "manager") {
            write_field(bytes, key, value)?;
        }
        bytes.push(b'}');
    }
    bytes.push(b']');
    Ok(())
}

fn write(bytes: &mut Vec<u8>, value: &Value) -> Result<()> {
    serde_json::to_writer(bytes, value).map_err(Status::internal)
}

fn write_field(bytes: &mut Vec<u8>, key: &str, value: &Value) -> Result<()> {
    bytes.push(b',');
    serde_json::to_writer(&mut *bytes, key).map_err(Status::internal)?;
    bytes.push(b':');
    write(bytes, value)
}

/// The labels and fields of an object that selectors match against.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SelectableFields {
    pub(crate) labels: Vec<(String, String)>,
    /// One value for each of the resource's selectable fields.
    pub(crate) fields: Vec<String>,
}

impl SelectableFields {
    pub(crate) fn of(object: &Value, resource: &Resource) -> Self {
        let labels = at(object, "/metadata/labels").and_then(Value::as_object);
        let labels = labels
            .into_iter()
            .flatten()
            .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())));
        let fields = resource
            .fields
            .iter()
            .map(|field| match at(object, &field.pointer) {
                Some(Value::String(text)) => text.clone(),
                None | Some(Value::Null) => field.default_value.to_owned(),
                Some(other) => other.to_string(),
            });
        Self {
            labels: labels.collect(),
            fields: fields.collect(),
        }
    }

    /// Returns the labels of a stored object, without reading what follows them.
    pub(crate) fn labels_of(stored: &[u8]) -> Result<Self> {
        let labels = stored_labels::read(stored)
            .map_err(|error| Status::internal(format!("a stored object is damaged: {error}")))?;
        Ok(Self {
            labels: labels.into_iter().collect(),
            fields: Vec::new(),
        })
    }

    /// Returns the value of a label.
    pub(crate) fn label(&self, key: &str) -> Option<&str> {
        self.labels
            .iter()
            .find(|(label, _)| label == key)
            .map(|(_, value)| value.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_revision_and_api_version_of_the_stored_form_can_be_set() {
        let object = json!({"kind": "Foo", "apiVersion": "a/v2", "metadata": {"name": "x", "resourceVersion": "7"}, "Zeta": 1, "alpha": [1]});
        let bytes = EncodedObject::new(&object, "a/v1")
            .unwrap()
            .with_revision(42);
        assert_eq!(
            std::str::from_utf8(&bytes).unwrap(),
            r#"{"apiVersion":"a/v1","kind":"Foo","metadata":{"resourceVersion":"42","name":"x"},"Zeta":1,"alpha":[1]}"#
        );
        assert_eq!(stored_revision(&bytes), Some("42"));
        assert_eq!(
            SelectableFields::labels_of(&bytes).unwrap(),
            SelectableFields::default()
        );
        let managed = json!({"kind": "Foo", "metadata": {"managedFields": [{"fieldsV1": {"f:a": {}}, "manager": "m"}, {"manager": "n"}]}});
        let bytes = EncodedObject::new(&managed, "v1").unwrap().with_revision(1);
        assert_eq!(
            std::str::from_utf8(&bytes).unwrap(),
            r#"{"apiVersion":"v1","kind":"Foo","metadata":{"resourceVersion":"1","managedFields":[{"manager":"m","fieldsV1":{"f:a":{}}},{"manager":"n"}]}}"#
        );
        let labeled =
            br#"{"metadata":{"name":"x","labels":{"app":"\u0077eb"}},"spec":{"labels":1}}"#;
        assert_eq!(
            SelectableFields::labels_of(labeled).unwrap().label("app"),
            Some("web")
        );
        assert!(with_api_version(&bytes, "a/v3").starts_with(br#"{"apiVersion":"a/v3","kind""#));
    }
}
