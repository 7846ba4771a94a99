//! Combines the object that a handler returns with the one that it received.

use serde_json::{Map, Value};

/// The fields that a defaulting handler must not change.
const IDENTITY: [&str; 8] = [
    "/apiVersion",
    "/kind",
    "/metadata/name",
    "/metadata/namespace",
    "/metadata/uid",
    "/metadata/resourceVersion",
    "/metadata/creationTimestamp",
    "/metadata/deletionTimestamp",
];

/// Applies the difference between `base` and `changed` to `original`. Fields that the handler's type lacks are in neither, and stay.
pub(super) fn defaulted(
    original: &Value,
    base: Option<&Value>,
    changed: Value,
) -> Result<Value, String> {
    let object = match base {
        Some(base) => merge(original, base, &changed),
        None => changed,
    };
    match IDENTITY
        .iter()
        .find(|field| object.pointer(field) != original.pointer(field))
    {
        Some(field) => Err(format!("a defaulting handler must not change {field}")),
        None => Ok(object),
    }
}

fn merge(original: &Value, base: &Value, changed: &Value) -> Value {
    match (original, base, changed) {
        _ if base == changed => original.clone(),
        (_, Value::Object(base), Value::Object(changed)) => {
            let mut merged = original.as_object().cloned().unwrap_or_default();
            merged.retain(|name, _| changed.contains_key(name) || !base.contains_key(name));
            for (name, value) in changed
                .iter()
                .filter(|(name, value)| base.get(*name) != Some(*value))
            {
                let [original, base] =
                    [original.get(name), base.get(name)].map(|field| field.unwrap_or(&Value::Null));
                merged.insert(name.clone(), merge(original, base, value));
            }
            Value::Object(merged)
        }
        (Value::Array(original), Value::Array(base), Value::Array(changed))
            if original.len() == base.len() =>
        {
            let items = changed.iter().enumerate().map(|(index, item)| {
                let source = source_of(item, index, base, changed.len())
                    .and_then(|index| original.get(index).zip(base.get(index)));
                source.map_or_else(
                    || item.clone(),
                    |(original, base)| merge(original, base, item),
                )
            });
            items.collect()
        }
        _ => changed.clone(),
    }
}

/// Returns the index that an item of a list had before the change. Prefers an equal item, then the same `name`, then the same position.
fn source_of(item: &Value, index: usize, base: &[Value], length: usize) -> Option<usize> {
    /// The distance within which the search finds a moved item. It keeps the work linear.
    const MAX_MOVE: usize = 64;
    let nearby = std::iter::once(index).chain(index.saturating_sub(MAX_MOVE)..=index + MAX_MOVE);
    let find = |matches: &dyn Fn(&Value) -> bool| {
        nearby
            .clone()
            .find(|index| base.get(*index).is_some_and(matches))
    };
    find(&|other| other == item)
        .or_else(|| {
            item.get("name")
                .and_then(|name| find(&|other| other.get("name") == Some(name)))
        })
        .or((length == base.len()).then_some(index))
}

/// Completes a converted object. Of the metadata, a conversion can change only the labels and annotations.
pub(super) fn converted(
    original: &Value,
    mut object: Map<String, Value>,
    api_version: &str,
) -> Value {
    let mut metadata = original
        .get("metadata")
        .and_then(Value::as_object)
        .cloned()
        .unwrap_or_default();
    if let Some(returned) = object.get("metadata") {
        for field in ["labels", "annotations"] {
            match returned.get(field).filter(|value| !value.is_null()) {
                Some(value) => metadata.insert(field.to_owned(), value.clone()),
                None => metadata.remove(field),
            };
        }
    }
    object.insert("apiVersion".to_owned(), api_version.into());
    object.insert(
        "kind".to_owned(),
        original.get("kind").cloned().unwrap_or_default(),
    );
    object.insert("metadata".to_owned(), metadata.into());
    Value::Object(object)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_changes_of_a_typed_handler_apply() {
        let original = json!({"unknown": 1, "gone": 1, "list": [{"name": "a", "unknown": 2}, {"name": "b", "unknown": 3}]});
        let base = json!({"zero": 0, "gone": 1, "spec": {"zero": 0}, "list": [{"name": "a"}, {"name": "b"}]});
        let changed = json!({"zero": 0, "spec": {"zero": 0, "new": 1}, "list": [{"name": "c"}, {"name": "a"}, {"name": "b", "new": 1}]});
        assert_eq!(
            defaulted(&original, Some(&base), changed),
            Ok(
                json!({"unknown": 1, "spec": {"new": 1}, "list": [{"name": "c"}, {"name": "a", "unknown": 2}, {"name": "b", "unknown": 3, "new": 1}]})
            )
        );
    }

    #[test]
    fn a_handler_cannot_move_an_object() {
        let original = json!({"kind": "K", "metadata": {"namespace": "a"}});
        let moved = json!({"kind": "K", "metadata": {"namespace": "b", "labels": {"x": "y"}}});
        assert!(
            defaulted(&original, None, moved.clone())
                .unwrap_err()
                .ends_with("/metadata/namespace")
        );
        assert_eq!(
            converted(&original, moved.as_object().unwrap().clone(), "g/v2")["metadata"],
            json!({"namespace": "a", "labels": {"x": "y"}})
        );
    }
}
