//! Detects changes of an object that matter to its Configurator.

use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use crate::request::ObjectRef;
use crate::{field_manager, unreported};

/// The digest of an object's content. It excludes `managedFields`, `resourceVersion`, `generation` and the fields that the Configurator's
/// own managers wrote. An unchanged digest starts no run.
///
/// The digest excludes the generation because the server increments it on every change of the spec, including the Configurator's own
/// changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct ContentDigest(Digests);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
struct Digests {
    bytes: [u8; 16],
    /// The digest without the Configurator's finalizer. It differs from `bytes` if the server has recorded no manager for the finalizer,
    /// as for an object that was created with only a name.
    before_finalizer: [u8; 16],
}

impl ContentDigest {
    /// Computes the digest of a [projected](crate::projection) object. `managed_fields` are the managed fields that the server sent with
    /// it.
    #[must_use]
    pub fn of(object: &Value, managed_fields: Option<&Value>, configurator: &ObjectRef) -> Self {
        if unreported::has_default(object) {
            // The first status of a run replaces the default, which must not look like another client's change.
            let mut object = object.clone();
            unreported::remove(&mut object);
            return Self::of(&object, managed_fields, configurator);
        }
        let manager = field_manager::of_requests(configurator);
        let mut owned = own_fields(managed_fields, &manager);
        let bytes = digest_without(object, &owned);
        let is_owned = |fields: &&Map<String, Value>| {
            (fields.get("f:metadata")).is_some_and(|fields| fields.get("f:finalizers").is_some())
        };
        let finalizers = (object.pointer("/metadata/finalizers")).and_then(Value::as_array);
        let finalizer = finalizers
            .filter(|_| !owned.iter().any(is_owned))
            .and_then(|finalizers| finalizer_field(finalizers, configurator));
        owned.extend(finalizer.as_ref().and_then(Value::as_object));
        Self(Digests {
            bytes,
            before_finalizer: finalizer
                .as_ref()
                .map_or(bytes, |_| digest_without(object, &owned)),
        })
    }

    /// Returns the bytes of the digest.
    #[must_use]
    pub const fn bytes(self) -> [u8; 16] {
        self.0.bytes
    }

    /// Returns the digest that the object had before the host added its finalizer.
    pub(crate) const fn before_finalizer(self) -> Self {
        Self(Digests {
            bytes: self.0.before_finalizer,
            ..self.0
        })
    }
}

fn digest_without(object: &Value, owned: &[&Map<String, Value>]) -> [u8; 16] {
    let mut hash = Sha256::new();
    if let Value::Object(fields) = object {
        hash_object(&mut hash, fields, owned, Level::Root);
    }
    let mut bytes = [0; 16];
    for (to, from) in bytes.iter_mut().zip(hash.finalize()) {
        *to = from;
    }
    bytes
}

/// Returns the field set of a Configurator's finalizer, if that is one of `finalizers`.
fn finalizer_field(finalizers: &[Value], configurator: &ObjectRef) -> Option<Value> {
    let own = json!(field_manager::finalizer_of(configurator));
    (finalizers.contains(&own))
        .then(|| json!({"f:metadata": {"f:finalizers": {format!("v:{own}"): {}}}}))
}

#[derive(Clone, Copy, PartialEq)]
enum Level {
    Root,
    Metadata,
    Nested,
}

/// Returns the `fieldsV1` of the Configurator's own managers.
fn own_fields<'a>(
    managed_fields: Option<&'a Value>,
    own_manager: &str,
) -> Vec<&'a Map<String, Value>> {
    let entries = managed_fields.and_then(Value::as_array);
    entries
        .into_iter()
        .flatten()
        .filter(|entry| {
            entry
                .get("manager")
                .and_then(Value::as_str)
                .is_some_and(|manager| field_manager::belongs_to(own_manager, manager))
        })
        .filter_map(|entry| entry.get("fieldsV1").and_then(Value::as_object))
        .collect()
}

fn is_skipped(level: Level, name: &str) -> bool {
    level == Level::Metadata && matches!(name, "managedFields" | "resourceVersion" | "generation")
}

fn hash_object(
    hash: &mut Sha256,
    fields: &Map<String, Value>,
    owned: &[&Map<String, Value>],
    level: Level,
) {
    hash.update(b"{");
    let mut sorted: Vec<(&String, &Value)> = fields.iter().collect();
    sorted.sort_unstable_by_key(|(name, _)| *name);
    for (name, value) in sorted {
        if is_skipped(level, name) {
            continue;
        }
        let mut owned_children = if owned.is_empty() {
            Vec::new()
        } else {
            children(owned, &format!("f:{name}"))
        };
        // The manager that created one of these maps keeps an empty field set when it loses its last key.
        if level == Level::Metadata && matches!(&**name, "annotations" | "labels") {
            owned_children.retain(|fields| !fields.is_empty());
        }
        if !has_unowned_part(value, &owned_children) {
            continue;
        }
        hash_text(hash, name);
        let child_level = match (level, name.as_str()) {
            (Level::Root, "metadata") => Level::Metadata,
            _ => Level::Nested,
        };
        hash_value(hash, value, &owned_children, child_level);
    }
    hash.update(b"}");
}

fn hash_value(hash: &mut Sha256, value: &Value, owned: &[&Map<String, Value>], level: Level) {
    match value {
        Value::Null => hash.update(b"n"),
        Value::Bool(flag) => hash.update(if *flag { b"t" } else { b"f" }),
        Value::Number(number) => {
            hash.update(b"#");
            hash_text(hash, &number.to_string());
        }
        Value::String(text) => {
            hash.update(b"s");
            hash_text(hash, text);
        }
        Value::Array(items) => {
            hash.update(b"[");
            for (index, item) in items.iter().enumerate() {
                let owned_children = item_children(owned, index, item);
                if has_unowned_part(item, &owned_children) {
                    hash_value(hash, item, &owned_children, Level::Nested);
                }
            }
            hash.update(b"]");
        }
        Value::Object(fields) => hash_object(hash, fields, owned, level),
    }
}

fn hash_text(hash: &mut Sha256, text: &str) {
    hash.update((text.len() as u64).to_be_bytes());
    hash.update(text.as_bytes());
}

/// Returns whether any part of `value` remains after removing the fields that `owned` covers. A leaf of a field set is an empty object. A
/// fully owned object counts as absent.
fn has_unowned_part(value: &Value, owned: &[&Map<String, Value>]) -> bool {
    if owned.is_empty() {
        return true;
    }
    if owned.iter().any(|fields| fields.is_empty()) {
        return false;
    }
    match value {
        Value::Object(fields) => fields.iter().any(|(name, field)| {
            let owned_children = children(owned, &format!("f:{name}"));
            has_unowned_part(field, &owned_children)
        }),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .any(|(index, item)| has_unowned_part(item, &item_children(owned, index, item))),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => true,
    }
}

fn children<'a>(owned: &[&'a Map<String, Value>], name: &str) -> Vec<&'a Map<String, Value>> {
    owned
        .iter()
        .filter_map(|fields| fields.get(name).and_then(Value::as_object))
        .collect()
}

/// Returns the field sets that apply to a list item. A field set identifies items by keys (`k:`), value (`v:`) or index (`i:`).
fn item_children<'a>(
    owned: &[&'a Map<String, Value>],
    index: usize,
    item: &Value,
) -> Vec<&'a Map<String, Value>> {
    owned
        .iter()
        .flat_map(|fields| fields.iter())
        .filter(|(name, _)| match name.split_once(':') {
            Some(("k", keys)) => {
                serde_json::from_str::<Map<String, Value>>(keys).is_ok_and(|keys| {
                    keys.iter()
                        .all(|(key, expected)| item.get(key) == Some(expected))
                })
            }
            Some(("v", value)) => {
                serde_json::from_str::<Value>(value).is_ok_and(|value| value == *item)
            }
            Some(("i", position)) => position.parse() == Ok(index),
            _ => false,
        })
        .filter_map(|(_, owned_children)| owned_children.as_object())
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fixtures::configurator_key;

    fn base() -> Value {
        json!({
            "metadata": {"name": "a", "uid": "u", "resourceVersion": "1", "generation": 1},
            "spec": {"replicas": 1, "ports": [{"name": "a", "port": 1}], "finalizers": ["x"]},
        })
    }

    fn with_managed_fields(mut object: Value, manager: &str, fields: Value) -> Value {
        object["metadata"]["managedFields"] =
            json!([{"manager": manager, "operation": "Apply", "fieldsV1": fields}]);
        object
    }

    fn digest(object: &Value) -> ContentDigest {
        ContentDigest::of(
            object,
            object.pointer("/metadata/managedFields"),
            &configurator_key(),
        )
    }

    #[track_caller]
    fn check(changed: &Value, is_same: bool) {
        assert_eq!(digest(&base()) == digest(changed), is_same, "{changed}");
    }

    #[test]
    fn version_and_generation_do_not_change_the_digest() {
        let mut changed = base();
        changed["metadata"]["resourceVersion"] = json!("2");
        changed["metadata"]["generation"] = json!(2);
        check(&changed, true);
        check(
            &with_managed_fields(changed, "kubectl", json!({"f:spec": {"f:replicas": {}}})),
            true,
        );
    }

    #[test]
    fn writes_of_other_managers_change_the_digest() {
        let mut changed = base();
        changed["spec"]["replicas"] = json!(2);
        check(&changed, false);
        check(
            &with_managed_fields(
                changed.clone(),
                "kubectl",
                json!({"f:spec": {"f:replicas": {}}}),
            ),
            false,
        );
        check(
            &with_managed_fields(
                changed,
                "ccfgr/other",
                json!({"f:spec": {"f:replicas": {}}}),
            ),
            false,
        );
    }

    #[test]
    fn the_creator_of_the_annotations_does_not_own_those_of_others() {
        let mut changed = base();
        changed["metadata"]["annotations"] = json!({"theirs": "1"});
        check(
            &with_managed_fields(
                changed,
                "ccfgr/c",
                json!({"f:metadata": {"f:annotations": {}}}),
            ),
            false,
        );
    }

    #[test]
    fn writes_of_own_managers_do_not_change_the_digest() {
        let mut changed = base();
        changed["status"] = json!({"phase": "x", "deep": {"er": 1}});
        changed["metadata"]["annotations"] = json!({"mine": "1"});
        let fields = json!({
            "f:status": {"f:phase": {}, "f:deep": {".": {}, "f:er": {}}},
            "f:metadata": {"f:annotations": {".": {}, "f:mine": {}}},
        });
        check(
            &with_managed_fields(changed.clone(), "ccfgr/c", fields.clone()),
            true,
        );
        check(
            &with_managed_fields(changed.clone(), "ccfgr/c/status", fields.clone()),
            true,
        );
        changed["metadata"]["annotations"]["theirs"] = json!("2");
        check(&with_managed_fields(changed, "ccfgr/c", fields), false);
    }

    #[test]
    fn list_items_are_matched_by_key_value_and_index() {
        let mut changed = base();
        changed["spec"]["ports"] = json!([{"name": "mine", "port": 9}, {"name": "a", "port": 1}]);
        changed["spec"]["finalizers"] = json!(["x", "y"]);
        changed["spec"]["list"] = json!([1]);
        let fields = json!({"f:spec": {
            "f:ports": {"k:{\"name\":\"mine\"}": {".": {}, "f:name": {}, "f:port": {}}},
            "f:finalizers": {"v:\"y\"": {}},
            "f:list": {"i:0": {}},
        }});
        check(&with_managed_fields(changed, "ccfgr/c", fields), true);
    }

    #[test]
    fn the_digest_ignores_key_order_and_respects_string_boundaries() {
        let digest_of = |text: &str| digest(&serde_json::from_str(text).unwrap());
        assert_eq!(digest_of(r#"{"a":1,"b":2}"#), digest_of(r#"{"b":2,"a":1}"#));
        assert_ne!(digest_of(r#"{"a":"b"}"#), digest_of(r#"{"ab":""}"#));
        assert_ne!(
            digest_of(r#"{"a":["b","c"]}"#),
            digest_of(r#"{"a":["bc"]}"#)
        );
        assert_ne!(digest_of(r#"{"a":{}}"#), digest_of("{}"));
    }

    #[test]
    fn a_finalizer_without_a_manager_is_a_change_that_can_be_taken_back() {
        let configurator = ObjectRef::parse("tokens");
        let digest = |metadata: Value| {
            ContentDigest::of(&json!({"metadata": metadata}), None, &configurator)
        };
        let created = digest(json!({"name": "web"}));
        let held = |finalizers: &[&str]| digest(json!({"name": "web", "finalizers": finalizers}));
        let own = "configurator.dev/tokens";
        assert_ne!(held(&[own]), created);
        assert_eq!(held(&[own]).before_finalizer(), created);
        assert_ne!(
            held(&[own, "example.org/other"]).before_finalizer(),
            created
        );
    }
}
