//! The fields of an object, by paths such as `spec.containers[web].image`.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::digest::hash_of;

/// The fields that the server sets, or that only identify the object.
const IGNORED: [&str; 9] = [
    "apiVersion",
    "kind",
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
    "metadata.resourceVersion",
    "metadata.generation",
    "metadata.managedFields",
    "metadata.creationTimestamp",
];
/// The length of a path beyond which its value counts as one field. It bounds the memory for hostile objects.
const MAX_PATH: usize = 256;

/// The summary of a field's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Leaf {
    digest: u64,
    pub is_number: bool,
}

/// The innermost fields of an object.
#[derive(Debug, Default)]
pub(super) struct Fields(BTreeMap<String, Leaf>);

impl Fields {
    pub(super) fn of(object: &Value) -> Self {
        let mut fields = Self::default();
        fields.add(String::new(), object);
        fields
    }

    pub(super) fn parse(text: &str) -> Self {
        Self::of(&serde_json::from_str(text).unwrap_or_default())
    }

    fn add(&mut self, path: String, value: &Value) {
        match value {
            _ if IGNORED.contains(&path.as_str()) => {}
            Value::Object(fields) if path.len() < MAX_PATH => {
                for (name, field) in fields {
                    self.add(child(&path, name), field);
                }
            }
            Value::Array(items) if path.len() < MAX_PATH => {
                for (index, item) in items.iter().enumerate() {
                    let key = key_of(item).map_or_else(|| index.to_string(), str::to_owned);
                    self.add(format!("{path}[{key}]"), item);
                }
            }
            _ => {
                // Items with the same key share their paths.
                let digest = hash_of((self.get(&path), value));
                self.0.insert(
                    path,
                    Leaf {
                        digest,
                        is_number: value.is_number(),
                    },
                );
            }
        }
    }

    pub(super) fn get(&self, path: &str) -> Option<Leaf> {
        self.0.get(path).copied()
    }

    /// Returns the paths whose values differ, including those that only one side has.
    pub(super) fn differences<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a String> {
        let changed = self
            .0
            .keys()
            .filter(|path| self.get(path) != other.get(path));
        changed.chain(other.0.keys().filter(|path| !self.0.contains_key(*path)))
    }
}

/// Returns whether `path` is `ancestor` or lies below it.
pub(super) fn is_within(path: &str, ancestor: &str) -> bool {
    path.strip_prefix(ancestor)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Returns a manager that owns the field of this object.
pub(super) fn manager_of(object: &str, path: &str) -> Option<String> {
    let object: Value = serde_json::from_str(object).ok()?;
    let entries = object.pointer("/metadata/managedFields")?.as_array()?;
    let owners = entries.iter().filter(|entry| {
        entry
            .get("fieldsV1")
            .is_some_and(|fields| owns(fields, "", path))
    });
    let latest = owners.max_by_key(|entry| entry.get("time").and_then(Value::as_str))?;
    Some(latest.get("manager")?.as_str()?.to_owned())
}

/// Returns whether the field set at the path `at` covers `path`.
fn owns(set: &Value, at: &str, path: &str) -> bool {
    let Some(children) = set.as_object().filter(|children| !children.is_empty()) else {
        return !at.is_empty();
    };
    children.iter().any(|(name, set)| {
        let at = match name.split_once(':') {
            None => return false,
            Some(("f", name)) => child(at, name),
            Some((_, item)) => match key_of(&serde_json::from_str(item).unwrap_or_default()) {
                Some(key) => format!("{at}[{key}]"),
                None => return true,
            },
        };
        is_within(path, &at) && owns(set, &at, path)
    })
}

fn child(path: &str, name: &str) -> String {
    match (path, name) {
        ("", "stringData") => "data".to_owned(),
        ("", _) => name.to_owned(),
        _ => format!("{path}.{name}"),
    }
}

fn key_of(item: &Value) -> Option<&str> {
    item.get("name").or_else(|| item.get("type"))?.as_str()
}
