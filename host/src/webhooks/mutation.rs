//! Combines the object that a handler returns with the one that it received.

use std::collections::HashSet;

use configurator_cluster::objects::text;
use serde_json::{Map, Value};

use super::list_items;
use super::list_items::item::{has_unseen, key};
use super::list_items::moves::Moves;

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
        Some(base) => merge_object(original, base, &changed).map_err(|path| {
            format!("the value at {path} has fields that the defaulting handler's type lacks, and its change could lose them or move them to another item; add them to the type, or keep a field that identifies the item")
        })?,
        None => changed,
    };
    // A creation with `generateName` has no name yet.
    match IDENTITY
        .iter()
        .filter(|field| **field != "/metadata/name" || !text(original, field).is_empty())
        .find(|field| object.pointer(field) != original.pointer(field))
    {
        Some(field) => Err(format!("a defaulting handler must not change {field}")),
        None => Ok(object),
    }
}

/// Fails with the path of a value whose unseen fields have no certain place.
fn merge_object(original: &Value, base: &Value, changed: &Value) -> Result<Value, String> {
    let mut moves = Moves::default();
    let merged = merge(original, base, changed, &mut moves)?;
    moves.first(original).map_or(Ok(merged), Err)
}

fn merge<'a>(
    original: &'a Value,
    base: &'a Value,
    changed: &'a Value,
    moves: &mut Moves<'a>,
) -> Result<Value, String> {
    match (original, base, changed) {
        _ if base == changed => Ok(original.clone()),
        // A type may omit a struct in which it sees no field.
        (_, Value::Object(_), Value::Object(changed))
        | (Value::Object(_), Value::Null, Value::Object(changed)) => {
            let mut merged = original.as_object().cloned().unwrap_or_default();
            merged.retain(|name, _| changed.contains_key(name) || base.get(name).is_none());
            for (name, visible) in base.as_object().into_iter().flatten() {
                if !changed.contains_key(name) {
                    moves.remove(original.get(name).unwrap_or(&Value::Null), visible);
                }
            }
            for (name, value) in changed
                .iter()
                .filter(|(name, value)| base.get(*name) != Some(*value))
            {
                let [original, base] =
                    [original.get(name), base.get(name)].map(|field| field.unwrap_or(&Value::Null));
                let value =
                    merge(original, base, value, moves).map_err(|path| format!("/{name}{path}"))?;
                merged.insert(name.clone(), value);
            }
            Ok(Value::Object(merged))
        }
        (Value::Array(original), Value::Array(base), Value::Array(changed)) => {
            merge_list(original, base, changed, moves)
        }
        _ => {
            moves.remove(original, base);
            moves.add(changed);
            Ok(changed.clone())
        }
    }
}

fn merge_list<'a>(
    original: &'a [Value],
    base: &'a [Value],
    changed: &'a [Value],
    moves: &mut Moves<'a>,
) -> Result<Value, String> {
    let seen: HashSet<_> = base.iter().collect();
    let keys: HashSet<_> = base.iter().filter_map(key).collect();
    let is_new =
        |item: &'a Value| !seen.contains(item) && key(item).is_none_or(|key| !keys.contains(&key));
    let sees_all = original.iter().all(|item| seen.contains(item));
    let origins = if sees_all {
        None
    } else {
        list_items::origins(original, base)
    };
    let Some(origins) = origins else {
        for item in changed {
            if is_new(item) {
                moves.add(item);
            }
        }
        let hides_nothing = original.len() == base.len()
            && !original
                .iter()
                .zip(base)
                .any(|(whole, visible)| has_unseen(whole, visible));
        if sees_all || hides_nothing {
            return Ok(changed.into());
        }
        // The type skips or reorders items, so only an append is certain.
        let appended = changed.strip_prefix(base).ok_or_else(String::new)?;
        return Ok([original, appended].concat().into());
    };
    let original = Vec::from_iter(origins.iter().filter_map(|index| original.get(*index)));
    let path_of = |index: usize| format!("/{}", origins.get(index).copied().unwrap_or(index));
    let sources = list_items::sources(&original, base, changed).map_err(path_of)?;
    let mut remaining = Vec::from_iter(original.into_iter().zip(base).map(Some));
    let mut items = Vec::new();
    for (item, source) in changed.iter().zip(sources) {
        let source = source.and_then(|index| Some((index, remaining.get_mut(index)?.take()?)));
        // An item without unseen fields is also paired with its replacement.
        if source.is_none_or(|(_, (whole, visible))| !has_unseen(whole, visible) && is_new(item)) {
            moves.add(item);
        }
        items.push(match source {
            Some((index, (whole, visible))) => merge(whole, visible, item, moves)
                .map_err(|path| format!("{}{path}", path_of(index)))?,
            None => item.clone(),
        });
    }
    for (whole, visible) in remaining.into_iter().flatten() {
        moves.remove_item(whole, visible);
    }
    Ok(items.into())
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
    fn a_type_may_omit_a_struct_sort_a_set_and_skip_items() {
        let original = json!({"struct": {"unknown": 1}, "set": ["b", "a"], "list": [1, "unknown"]});
        let base = json!({"set": ["a", "b"], "list": [1]});
        let changed = json!({"struct": {"new": 1}, "set": ["a"], "list": [1, 2]});
        assert_eq!(
            defaulted(&original, Some(&base), changed),
            Ok(
                json!({"struct": {"unknown": 1, "new": 1}, "set": ["a"], "list": [1, "unknown", 2]})
            )
        );
        assert!(
            defaulted(&original, Some(&base), json!({"list": [2]}))
                .unwrap_err()
                .contains(" /list ")
        );
    }

    #[test]
    fn a_handler_can_name_only_an_unnamed_object() {
        let named = |name| json!({"metadata": {"generateName": "a-", "name": name}});
        let unnamed = json!({"metadata": {"generateName": "a-"}});
        assert_eq!(defaulted(&unnamed, None, named("b")), Ok(named("b")));
        assert!(
            defaulted(&named("a"), None, named("b"))
                .unwrap_err()
                .ends_with("/metadata/name")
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
