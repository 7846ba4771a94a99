//! Copies the values at a path from one object to another.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::Segment;

/// The usual keys of list items, for lists whose keys `managedFields` does not name.
const USUAL_KEYS: [&[&str]; 5] = [
    &["mountPath"],
    &["containerPort", "protocol"],
    &["port", "protocol"],
    &["name"],
    &["key"],
];

/// A part of the object to copy from.
pub(super) struct Source<'a> {
    value: &'a Value,
    /// The field sets of `managedFields` at this part.
    field_sets: Vec<&'a Value>,
}

impl<'a> Source<'a> {
    pub(super) fn of(object: &'a Value) -> Self {
        let managers = object
            .pointer("/metadata/managedFields")
            .and_then(Value::as_array);
        let managers = managers.into_iter().flatten();
        Self {
            value: object,
            field_sets: managers
                .filter_map(|manager| manager.get("fieldsV1"))
                .collect(),
        }
    }

    pub(super) fn copy(&self, path: &[Segment], to: &mut Value) {
        let Some((segment, rest)) = path.split_first() else {
            return to.clone_from(self.value);
        };
        match (segment, self.value, to) {
            (Segment::Field(name), Value::Object(_), Value::Object(to)) => {
                self.copy_field(name, rest, to)
            }
            (Segment::Wildcard, Value::Object(from), Value::Object(to)) => {
                for name in BTreeSet::from_iter(from.keys().chain(to.keys()).cloned()) {
                    self.copy_field(&name, rest, to);
                }
            }
            (Segment::Index(_) | Segment::Wildcard, Value::Array(from), Value::Array(to)) => {
                let keys = self.list_keys([from, to], rest.first());
                for (index, to) in to.iter_mut().enumerate() {
                    let paired = match &keys {
                        _ if ![Segment::Wildcard, Segment::Index(index)].contains(segment) => None,
                        Some(keys) => from
                            .iter()
                            .find(|from| identity(from, keys) == identity(to, keys)),
                        None => from.get(index),
                    };
                    if let Some(value) = paired {
                        let field_sets = self.keyed_items().map(|(_, fields)| fields).collect();
                        Source { value, field_sets }.copy(rest, to);
                    }
                }
            }
            _ => {}
        }
    }

    fn copy_field(&self, name: &str, rest: &[Segment], to: &mut Map<String, Value>) {
        match (self.value.get(name), rest.is_empty()) {
            (Some(from), true) => drop(to.insert(name.to_owned(), from.clone())),
            (None, true) => drop(to.remove(name)),
            (Some(value), false) if !value.is_array() || to.contains_key(name) => {
                let field = format!("f:{name}");
                let field_sets = self
                    .field_sets
                    .iter()
                    .filter_map(|fields| fields.get(&field))
                    .collect();
                Source { value, field_sets }
                    .copy(rest, to.entry(name).or_insert_with(|| Map::new().into()));
            }
            (Some(_), false) => {}
            (None, false) => {
                if let Some(to) = to.get_mut(name) {
                    Source::of(&Map::new().into()).copy(rest, to);
                }
            }
        }
    }

    /// Returns the keys, as JSON, and the field set of each managed item of this list.
    fn keyed_items(&self) -> impl Iterator<Item = (&'a str, &'a Value)> {
        let items = self
            .field_sets
            .iter()
            .filter_map(|&fields| fields.as_object())
            .flatten();
        items.filter_map(|(name, fields)| Some((name.strip_prefix("k:")?, fields)))
    }

    /// Returns the fields that identify each item in both lists. The `copied` field cannot be one of them.
    fn list_keys(&self, lists: [&[Value]; 2], copied: Option<&Segment>) -> Option<Vec<String>> {
        let declared = self
            .keyed_items()
            .find_map(|(keys, _)| serde_json::from_str::<Map<_, _>>(keys).ok());
        let declared = declared.map(|keys| keys.keys().cloned().collect::<Vec<String>>());
        let usual = USUAL_KEYS.map(|keys| keys.iter().copied().map(str::to_owned).collect());
        declared.into_iter().chain(usual).find(|keys| {
            let are_unique = |items: &[Value]| {
                BTreeSet::from_iter(items.iter().filter_map(|item| identity(item, keys))).len()
                    == items.len()
            };
            !matches!(copied, Some(Segment::Field(name)) if keys.contains(name))
                && lists.into_iter().all(are_unique)
        })
    }
}

/// Returns the values of an item's keys, or `None` if it lacks one.
fn identity(item: &Value, keys: &[String]) -> Option<Vec<String>> {
    let value = |key: &String| match item.get(key) {
        None if key == "protocol" => Some(Value::from("TCP").to_string()),
        value => value.map(Value::to_string),
    };
    keys.iter().map(value).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::projection::Projection;

    #[test]
    fn items_are_paired_by_declared_keys_and_by_defaulted_ones() {
        let live = json!({
            "metadata": {"managedFields": [{"fieldsV1": {"f:pools": {r#"k:{"id":1}"#: {}}}}]},
            "pools": [{"id": 1, "size": 9}],
            "ports": [{"port": 53, "protocol": "TCP", "nodePort": 30053}],
        });
        let mut desired = json!({
            "pools": [{"id": 2, "size": 1}, {"id": 1, "size": 1}],
            "ports": [{"port": 53, "protocol": "UDP"}, {"port": 53}],
        });
        Projection::parse(&[".pools[*].size", ".ports[*].nodePort"])
            .unwrap()
            .copy(&live, &mut desired);
        assert_eq!(
            desired["pools"],
            json!([{"id": 2, "size": 1}, {"id": 1, "size": 9}])
        );
        assert_eq!(
            desired["ports"],
            json!([{"port": 53, "protocol": "UDP"}, {"port": 53, "nodePort": 30053}])
        );
    }

    #[test]
    fn a_wildcard_visits_a_shared_field_once() {
        let nested = |leaf| (0..64).fold(json!(leaf), |inner, _| json!({"a": inner}));
        let mut desired = nested(1);
        Projection::parse(&[".*".repeat(64)])
            .unwrap()
            .copy(&nested(2), &mut desired);
        assert_eq!(desired, nested(2));
    }
}
