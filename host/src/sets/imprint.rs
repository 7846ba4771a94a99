//! Tells whether the applied fields of a member have changed, without its entry.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_cluster::objects::text;
use configurator_core::projection::Projection;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::applied::keyed_hash;
use crate::records::seal::StateKey;

/// The FNV-1a hash of a path. Inventories store it, so its steps must never change.
type Path = u32;

const ROOT: Path = 0x811c_9dc5;
/// The fields that usually identify a list item.
const ITEM_KEYS: [&str; 6] = [
    "mountPath",
    "containerPort",
    "name",
    "port",
    "ip",
    "topologyKey",
];

/// The applied fields of a member when it last matched its entry. It is empty for a member in a store, whose mark shows a change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Imprint {
    /// The paths that the entry sets and does not ignore, in Base64.
    paths: String,
    /// The keyed hash of the member's values at those paths.
    values: String,
    /// The keyed hash of the API version. With another key or version, `values` proves nothing.
    basis: String,
}

impl Imprint {
    /// Takes the imprint of the member `live`, which matches `desired`.
    pub(super) fn of(
        key: &StateKey,
        mut desired: Value,
        ignored: &Projection,
        live: &Value,
    ) -> Self {
        if !ignored.keeps_all() {
            ignored.copy(&without_scalars(&desired), &mut desired);
        }
        let mut paths = BTreeSet::new();
        add_paths(ROOT, &desired, &mut paths);
        let bytes = Vec::from_iter(paths.iter().flat_map(|path| path.to_be_bytes()));
        Self {
            paths: URL_SAFE_NO_PAD.encode(bytes),
            values: hash_values(key, &paths, live),
            basis: basis(key, live),
        }
    }

    /// Returns whether an applied field of the member is known to be different or missing.
    pub(super) fn differs(&self, key: &StateKey, live: &Value) -> bool {
        self.basis == basis(key, live)
            && URL_SAFE_NO_PAD.decode(&self.paths).is_ok_and(|bytes| {
                let paths = bytes
                    .as_chunks::<4>()
                    .0
                    .iter()
                    .copied()
                    .map(Path::from_be_bytes);
                self.values != hash_values(key, &paths.collect(), live)
            })
    }
}

fn basis(key: &StateKey, live: &Value) -> String {
    keyed_hash(key, text(live, "/apiVersion"))
}

fn step(path: Path, name: &str) -> Path {
    name.bytes().chain([0]).fold(path, |hash, byte| {
        (hash ^ Path::from(byte)).wrapping_mul(0x0100_0193)
    })
}

fn is_scalar(value: &Value) -> bool {
    matches!(value, Value::Bool(_) | Value::Number(_) | Value::String(_))
}

fn without_scalars(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            let kept = fields
                .iter()
                .filter(|(_, field)| field.is_object() || field.is_array());
            Value::Object(
                kept.map(|(name, field)| (name.clone(), without_scalars(field)))
                    .collect(),
            )
        }
        Value::Array(items) => Value::Array(items.iter().map(without_scalars).collect()),
        _ => Value::Null,
    }
}

/// Returns what identifies an item of the list at this path. Scalars other than finalizers may be secret, so no path contains them.
fn identity(list: Path, item: &Value) -> Option<&Value> {
    if list == step(step(ROOT, "metadata"), "finalizers") {
        return Some(item);
    }
    ITEM_KEYS.iter().find_map(|key| item.get(key))
}

/// Returns the fields of a map by name, or the items of a list in order.
fn children(path: Path, value: &Value) -> Vec<(Path, &Value)> {
    let fields = BTreeMap::from_iter(value.as_object().into_iter().flatten());
    let mut all = Vec::from_iter(
        fields
            .into_iter()
            .map(|(name, field)| (step(path, name), field)),
    );
    let mut counts = HashMap::<&Value, usize>::new();
    for item in value.as_array().into_iter().flatten() {
        let name = identity(path, item).unwrap_or(&Value::Null);
        let count = counts.entry(name).or_default();
        *count += 1;
        all.push((step(path, &format!("{name} {count}")), item));
    }
    all
}

/// Adds the paths that lead to a scalar, and returns whether this one does.
fn add_paths(path: Path, value: &Value, paths: &mut BTreeSet<Path>) -> bool {
    let mut has_scalar = is_scalar(value);
    for (below, child) in children(path, value) {
        if add_paths(below, child, paths) {
            paths.insert(below);
            has_scalar = true;
        }
    }
    has_scalar
}

fn hash_values(key: &StateKey, paths: &BTreeSet<Path>, live: &Value) -> String {
    let mut lines = Vec::new();
    let mut pending = vec![(ROOT, live)];
    while let Some((path, value)) = pending.pop() {
        if is_scalar(value) {
            lines.push(format!("{path} {value}"));
        }
        // A list without keys is one field, so an additional item changes it.
        let items = value.as_array().into_iter().flatten();
        lines.extend(
            items
                .filter(|item| identity(path, item).is_none())
                .map(|_| path.to_string()),
        );
        pending.extend(
            children(path, value)
                .into_iter()
                .filter(|(below, _)| paths.contains(below)),
        );
    }
    keyed_hash(key, &lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_change_of_an_applied_field_differs() {
        let key = StateKey::new([1; 32]);
        let pod = json!({"name": "a", "image": "1", "cpu": 1});
        let desired = json!({
            "apiVersion": "v1", "metadata": {"finalizers": ["own"]},
            "size": "1024Mi", "args": ["x"], "free": ["x"], "pods": [pod],
        });
        let mut admitted = desired.clone();
        json_patch::merge(&mut admitted, &json!({"size": "1Gi", "default": 1}));
        let ignored = Projection::parse(&[".free", ".pods[*].cpu"]).unwrap();
        let imprint = Imprint::of(&key, desired, &ignored, &admitted);
        for (patch, differs) in [
            (json!({"status": 1, "default": 2}), false),
            (json!({"free": ["y", "z"]}), false),
            (json!({"pods": [{"name": "a", "image": "1"}]}), false),
            (json!({"pods": [{"name": "sidecar"}, pod]}), false),
            (json!({"metadata": {"finalizers": ["other", "own"]}}), false),
            (json!({"apiVersion": "v2", "size": null}), false),
            (json!({"size": "2Gi"}), true),
            (json!({"size": null}), true),
            (json!({"args": ["x", "y"]}), true),
            (json!({"pods": [{"name": "a", "image": "2"}]}), true),
            (json!({"pods": []}), true),
        ] {
            let mut live = admitted.clone();
            json_patch::merge(&mut live, &patch);
            assert_eq!(imprint.differs(&key, &live), differs, "{patch}");
            assert!(!imprint.differs(&StateKey::new([2; 32]), &live));
        }
    }
}
