//! The fields of an object that a field manager owns, as `metadata.managedFields` lists them.
//!
//! Field sets use the format of the structured-merge-diff library. `f:NAME` is a field, `k:{…}` is the list item with these key values,
//! `v:VALUE` is the item with this value, `i:N` is the item at this index, and `.` is the element itself.

use serde_json::{Map, Value};

/// Returns the parts of an object that a manager owns through server-side apply, plus the object's identity. Applying the result keeps the
/// manager's ownership of exactly these fields. Ignores subresources.
#[must_use]
pub fn owned_by(manager: &str, object: &Value) -> Value {
    owned_through("", manager, object)
}

/// Like [`owned_by`], for the fields that the manager applied through a subresource.
#[must_use]
pub fn owned_through(subresource: &str, manager: &str, object: &Value) -> Value {
    let mut owned = Value::Object(Map::new());
    let entries = object.pointer("/metadata/managedFields");
    let entries = entries.and_then(Value::as_array).into_iter().flatten();
    for entry in entries {
        let is_applied_by_manager = text_of(entry, "manager") == manager
            && text_of(entry, "operation") == "Apply"
            && text_of(entry, "subresource") == subresource;
        if let (true, Some(Value::Object(fields))) = (is_applied_by_manager, entry.get("fieldsV1"))
            && let Some(part) = part_of(object, fields)
        {
            merge(&mut owned, part);
        }
    }
    for pointer in [
        "/apiVersion",
        "/kind",
        "/metadata/name",
        "/metadata/namespace",
    ] {
        if let Some(value) = object.pointer(pointer) {
            let names: Vec<&str> = pointer.split('/').skip(1).collect();
            let nested = names.iter().rev().fold(value.clone(), |value, name| {
                Value::Object(Map::from_iter([((*name).to_owned(), value)]))
            });
            merge(&mut owned, nested);
        }
    }
    owned
}

/// Returns `metadata.managedFields` after transferring the fields of the `from` managers to `to`, which then owns them through server-side
/// apply. Returns `None` if those managers own no fields.
///
/// Field names depend on the API version. If the managers have written in several versions, the result uses the version of the latest
/// write. Fields in other versions become unowned. Subresources are unchanged.
#[must_use]
pub fn transfer_ownership(object: &Value, from: impl Fn(&str) -> bool, to: &str) -> Option<Value> {
    let entries = object.pointer("/metadata/managedFields")?.as_array()?;
    let is_target = |entry: &Value| text_of(entry, "manager") == to;
    let is_source = |entry: &Value| !is_target(entry) && from(text_of(entry, "manager"));
    let is_main_resource = |entry: &Value| text_of(entry, "subresource").is_empty();
    let (transferred, mut remaining): (Vec<&Value>, Vec<&Value>) = entries
        .iter()
        .partition(|entry| is_main_resource(entry) && is_source(entry));
    let time = |entry: &Value| text_of(entry, "time").to_owned();
    let newest = transferred.iter().max_by_key(|entry| time(entry))?;
    let version = text_of(newest, "apiVersion");
    let mut fields = Value::Object(Map::new());
    let target_entries = remaining.extract_if(.., |entry| {
        is_target(entry) && is_main_resource(entry) && text_of(entry, "operation") == "Apply"
    });
    let target_entries: Vec<&Value> = target_entries.collect();
    for entry in target_entries
        .into_iter()
        .chain(transferred.iter().copied())
    {
        if text_of(entry, "apiVersion") == version
            && let Some(entry_fields) = entry.get("fieldsV1")
        {
            merge(&mut fields, entry_fields.clone());
        }
    }
    let mut entry = Map::new();
    entry.insert("manager".to_owned(), to.into());
    entry.insert("operation".to_owned(), "Apply".into());
    entry.insert("apiVersion".to_owned(), version.into());
    if let Some(time) = newest.get("time") {
        entry.insert("time".to_owned(), time.clone());
    }
    entry.insert("fieldsType".to_owned(), "FieldsV1".into());
    entry.insert("fieldsV1".to_owned(), fields);
    let remaining = remaining.into_iter().cloned();
    Some(remaining.chain([Value::Object(entry)]).collect())
}

/// Returns `metadata.managedFields` after giving `manager` the fields that its next apply could not remove otherwise, or `None` if there
/// are none. These are the keys of a Secret that it applied as `stringData`, and the defaults of a rolling update, which no other strategy
/// allows.
#[must_use]
pub fn claim_leftovers(object: &Value, manager: &str) -> Option<Value> {
    let mut entries = object
        .pointer("/metadata/managedFields")?
        .as_array()?
        .clone();
    let own = entries.iter().position(|entry| {
        text_of(entry, "manager") == manager && text_of(entry, "operation") == "Apply"
    })?;
    let claimed = if text_of(object, "kind") == "Secret" {
        let fields = entries.get_mut(own)?.get_mut("fieldsV1")?.as_object_mut()?;
        serde_json::json!({"f:data": fields.remove("f:stringData")?})
    } else {
        let (strategy, settings) = ["strategy", "updateStrategy"]
            .into_iter()
            .find_map(|name| {
                let settings = object.get("spec")?.get(name)?.get("rollingUpdate")?;
                Some((format!("f:{name}"), settings.as_object()?))
            })?;
        for entry in &mut entries {
            super::normalize::remove(
                entry,
                &format!("/fieldsV1/f:spec/{strategy}"),
                "f:rollingUpdate",
            );
        }
        let names = settings
            .keys()
            .map(|name| format!("f:{name}"))
            .chain([".".to_owned()]);
        let settings: Value = names.map(|name| (name, Map::new())).collect();
        serde_json::json!({"f:spec": {strategy: {"f:rollingUpdate": settings}}})
    };
    merge(entries.get_mut(own)?.get_mut("fieldsV1")?, claimed);
    Some(entries.into())
}

fn text_of<'a>(entry: &'a Value, field: &str) -> &'a str {
    entry.get(field).and_then(Value::as_str).unwrap_or_default()
}

/// Returns the part of a value that a field set selects, or `None` if the value has no such part.
fn part_of(value: &Value, fields: &Map<String, Value>) -> Option<Value> {
    let nested_fields = |fields: &Value| match fields {
        Value::Object(fields) if fields.keys().any(|name| name != ".") => Some(fields.clone()),
        _ => None,
    };
    let part = |value: &Value, fields: &Value| match nested_fields(fields) {
        Some(fields) => part_of(value, &fields),
        None => Some(value.clone()),
    };
    match value {
        Value::Object(object) => {
            let owned = fields.iter().filter_map(|(name, fields)| {
                let name = name.strip_prefix("f:")?;
                Some((name.to_owned(), part(object.get(name)?, fields)?))
            });
            Some(Value::Object(owned.collect()))
        }
        Value::Array(items) => {
            let matches_item = |index: usize, item: &Value, name: &str| match name.split_once(':') {
                Some(("k", keys)) => has_keys(item, keys),
                Some(("v", value)) => serde_json::from_str(value).ok().as_ref() == Some(item),
                Some(("i", position)) => position.parse() == Ok(index),
                _ => false,
            };
            let owned = items.iter().enumerate().filter_map(|(index, item)| {
                let mut fields = fields.iter();
                let (name, fields) = fields.find(|(name, _)| matches_item(index, item, name))?;
                let mut owned = part(item, fields)?;
                // The keys of an item identify it, so keep them.
                if let (Some(keys), Value::Object(owned)) = (name.strip_prefix("k:"), &mut owned) {
                    let keys: Map<String, Value> = serde_json::from_str(keys).ok()?;
                    owned.extend(keys);
                }
                Some(owned)
            });
            Some(Value::Array(owned.collect()))
        }
        scalar => Some(scalar.clone()),
    }
}

fn has_keys(item: &Value, keys: &str) -> bool {
    let keys: Map<String, Value> = serde_json::from_str(keys).unwrap_or_default();
    !keys.is_empty()
        && keys
            .iter()
            .all(|(name, value)| item.get(name) == Some(value))
}

/// Merges `overlay` into `base`. A list in `overlay` replaces the list in `base`.
pub(crate) fn merge(base: &mut Value, overlay: Value) {
    match (base, overlay) {
        (Value::Object(base), Value::Object(overlay)) => {
            for (name, value) in overlay {
                match base.get_mut(&name) {
                    Some(existing) => merge(existing, value),
                    None => drop(base.insert(name, value)),
                }
            }
        }
        (base, overlay) => *base = overlay,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use serde_json::json;

    use super::*;

    #[test]
    fn exactly_the_fields_of_the_manager_are_found() {
        let object = json!({
            "apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {
                "name": "web", "namespace": "shop", "uid": "1", "finalizers": ["a", "b"],
                "labels": {"app": "web", "other": "x"},
                "managedFields": [
                    {"manager": "m", "operation": "Apply", "fieldsType": "FieldsV1", "fieldsV1": {
                        "f:metadata": {"f:labels": {".": {}, "f:app": {}}, "f:finalizers": {"v:\"b\"": {}}},
                        "f:spec": {
                            "f:replicas": {},
                            "f:template": {"f:containers": {"k:{\"name\":\"c\"}": {".": {}, "f:name": {}, "f:image": {}}}},
                            "f:args": {},
                            "f:gone": {},
                        },
                    }},
                    {"manager": "m", "operation": "Apply", "subresource": "status", "fieldsV1": {"f:status": {}}},
                    {"manager": "m", "operation": "Update", "fieldsV1": {"f:spec": {"f:paused": {}}}},
                    {"manager": "n", "operation": "Apply", "fieldsV1": {"f:spec": {"f:strategy": {}}}},
                ],
            },
            "spec": {
                "replicas": 2, "paused": true, "strategy": {}, "args": ["x", "y"],
                "template": {"containers": [{"name": "b", "image": "1"}, {"name": "c", "image": "2", "tty": true}]},
            },
            "status": {"replicas": 2},
        });
        expect![[r#"{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"finalizers":["b"],"labels":{"app":"web"},"name":"web","namespace":"shop"},"spec":{"args":["x","y"],"replicas":2,"template":{"containers":[{"image":"2","name":"c"}]}}}"#]]
        .assert_eq(&owned_by("m", &object).to_string());
        expect![[r#"{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","namespace":"shop"}}"#]]
        .assert_eq(&owned_by("nobody", &object).to_string());
    }

    fn entry(manager: &str, operation: &str, version: &str, time: &str, fields: Value) -> Value {
        json!({"manager": manager, "operation": operation, "apiVersion": version, "time": time, "fieldsType": "FieldsV1", "fieldsV1": fields})
    }

    fn transfer(entries: &[Value]) -> String {
        let object = json!({"metadata": {"managedFields": entries}});
        let transferred = transfer_ownership(&object, |manager| manager.starts_with("old"), "new");
        let mut lines = String::new();
        for entry in transferred
            .iter()
            .flat_map(|entries| entries.as_array().into_iter().flatten())
        {
            let text = |field: &str| text_of(entry, field);
            lines += &format!(
                "{} {} {} {} {}\n",
                text("manager"),
                text("operation"),
                text("apiVersion"),
                text("time"),
                entry["fieldsV1"],
            );
        }
        lines
    }

    #[test]
    fn fields_are_transferred_to_the_new_manager() {
        let mut status = entry("old-a", "Update", "v1", "3", json!({"f:status": {}}));
        status["subresource"] = json!("status");
        let entries = [
            entry("new", "Apply", "v1", "1", json!({"f:data": {"f:own": {}}})),
            entry(
                "new",
                "Update",
                "v1",
                "1",
                json!({"f:data": {"f:updated": {}}}),
            ),
            entry(
                "old-a",
                "Update",
                "v1",
                "2",
                json!({"f:data": {".": {}, "f:a": {}}}),
            ),
            entry(
                "old-b",
                "Apply",
                "v1",
                "3",
                json!({"f:data": {"f:a": {}, "f:b": {}}}),
            ),
            entry("other", "Update", "v1", "1", json!({"f:data": {"f:c": {}}})),
            status,
        ];
        expect![[r#"
            new Update v1 1 {"f:data":{"f:updated":{}}}
            other Update v1 1 {"f:data":{"f:c":{}}}
            old-a Update v1 3 {"f:status":{}}
            new Apply v1 3 {"f:data":{".":{},"f:a":{},"f:b":{},"f:own":{}}}
        "#]]
        .assert_eq(&transfer(&entries));
        // The latest write determines the API version of the fields.
        let entries = [
            entry(
                "old-a",
                "Update",
                "v1beta1",
                "1",
                json!({"f:spec": {"f:early": {}}}),
            ),
            entry(
                "old-a",
                "Update",
                "v1",
                "2",
                json!({"f:spec": {"f:late": {}}}),
            ),
        ];
        expect![[r#"
            new Apply v1 2 {"f:spec":{"f:late":{}}}
        "#]]
        .assert_eq(&transfer(&entries));
        expect![[""]].assert_eq(&transfer(&[entry(
            "other",
            "Update",
            "v1",
            "1",
            json!({"f:data": {}}),
        )]));
        expect![[""]].assert_eq(&transfer(&[]));
    }
}
