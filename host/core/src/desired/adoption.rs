//! Recognizes the tools that deployed an object before a [desired set](crate::desired) adopts it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::field_paths::{ManagedField, find};
use crate::field::text;
use crate::projection::Projection;

/// Returns the managers that own the selector, the containers or the data keys of `desired`, outside subresources. If it has none of these,
/// returns those that own most of its content, or else most of its labels and annotations. The `ignored` fields do not count.
///
/// The set counts like any manager, so that a repeated adoption finds no further deployer.
#[must_use]
pub fn earlier_deployers<'a>(
    mut desired: Value,
    ignored: &Projection,
    live: &'a Value,
) -> BTreeSet<&'a str> {
    ignored.erase(&mut desired);
    let mut fields = ManagedField::all(live);
    // An entry has the keys of `stringData` in `data`.
    for step in fields
        .iter_mut()
        .filter_map(|field| field.steps.first_mut())
        .filter(|step| **step == "f:stringData")
    {
        *step = "f:data";
    }
    fields.retain(|field| {
        field.is_leaf
            && text(field.record, "/subresource").is_empty()
            && find(&desired, &field.steps).is_some()
    });
    let deployers = BTreeSet::from_iter(
        fields
            .iter()
            .filter(|field| is_defining(field))
            .map(ManagedField::manager),
    );
    if !deployers.is_empty() {
        return deployers;
    }
    if fields.iter().any(ManagedField::is_content) {
        fields.retain(|field| {
            field.is_content() && field.steps != ["f:spec", "f:replicas"] && !is_shared_name(field)
        });
    }
    let total = BTreeSet::from_iter(fields.iter().map(|field| &field.steps)).len();
    let mut counts = BTreeMap::<&str, usize>::new();
    for field in &fields {
        *counts.entry(field.manager()).or_default() += 1;
    }
    counts.retain(|_, count| *count * 2 > total);
    counts.into_keys().collect()
}

/// Removes the keys that `desired` omits from what the manager `set` has in a Secret's `managedFields`, so that an adoption keeps them.
pub fn disown_other_keys(managed_fields: &mut Value, set: &str, desired: &Value) {
    let is_desired = |name: &str| {
        let key = name.strip_prefix("f:").unwrap_or(name);
        ["data", "stringData"]
            .iter()
            .any(|part| desired.get(part).and_then(|it| it.get(key)).is_some())
    };
    let records = managed_fields.as_array_mut().into_iter().flatten();
    for record in records.filter(|record| text(record, "/manager") == set) {
        let Some(Value::Object(parts)) = record.get_mut("fieldsV1") else {
            continue;
        };
        // An empty part would stand for the whole map.
        parts.retain(|part, keys| match (part.as_str(), keys) {
            ("f:data" | "f:stringData", Value::Object(keys)) => {
                keys.retain(|name, _| is_desired(name));
                !keys.is_empty()
            }
            _ => true,
        });
    }
}

fn is_defining(field: &ManagedField<'_>) -> bool {
    match field.steps[..] {
        ["f:data" | "f:binaryData", _] | ["f:spec", "f:selector", ..] | [.., "f:containers"] => {
            true
        }
        [
            ..,
            "f:containers" | "f:initContainers",
            _,
            "f:image" | "f:name",
        ] => !is_shared_name(field),
        _ => false,
    }
}

/// An injector that applies a field of a list item also owns the item's name.
fn is_shared_name(field: &ManagedField<'_>) -> bool {
    matches!(field.steps[..], [.., item, "f:name"] if item.starts_with("k:"))
        && text(field.record, "/operation") == "Apply"
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::field_paths::managed;
    use super::*;

    #[test]
    fn a_deployer_is_recognized_by_its_fields() {
        let ignored = Projection::parse(&[".data.ignored"]).unwrap();
        let desired = json!({"data": {"a": "", "ignored": ""}, "spec": {"replicas": 1, "selector": {}, "containers": [{"name": "web", "image": ""}]}});
        for (manager, operation, path, expected) in [
            ("tool", "Apply", "spec selector", true),
            ("tool", "Apply", "data a", true),
            ("tool", "Apply", "stringData a", true),
            (
                "tool",
                "Apply",
                r#"spec containers k:{"name":"web"} image"#,
                true,
            ),
            (
                "tool",
                "Update",
                r#"spec containers k:{"name":"web"} name"#,
                true,
            ),
            (
                "tool",
                "Apply",
                r#"spec containers k:{"name":"web"} name"#,
                false,
            ),
            (
                "tool",
                "Update",
                r#"spec containers k:{"name":"proxy"} image"#,
                false,
            ),
            ("tool", "Update", "data b", false),
            ("tool", "Update", "data ignored", false),
            ("tool", "Update", "spec replicas", false),
            ("tool/status", "Update", "spec selector", false),
        ] {
            let mut live = managed(desired.clone(), &[(manager, &[path])]);
            live["metadata"]["managedFields"][0]["operation"] = json!(operation);
            assert_eq!(
                earlier_deployers(desired.clone(), &ignored, &live).contains("tool"),
                expected,
                "{operation} {path}"
            );
        }
    }

    #[test]
    fn the_deployer_of_another_kind_owns_most_of_it() {
        let desired = json!({"spec": {"rules": [], "tls": [], "class": ""}});
        let live = managed(
            desired.clone(),
            &[
                ("tool", &["spec rules", "spec tls"]),
                ("operator", &["spec class", "spec a", "spec b"]),
            ],
        );
        assert_eq!(
            earlier_deployers(desired.clone(), &Projection::default(), &live),
            ["tool"].into()
        );
        let retried = managed(
            desired.clone(),
            &[
                ("set", &["spec rules", "spec tls"]),
                ("operator", &["spec class"]),
            ],
        );
        assert_eq!(
            earlier_deployers(desired, &Projection::default(), &retried),
            ["set"].into()
        );
    }
}
