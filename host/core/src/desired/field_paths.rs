//! Follows the paths of [`managedFields`](super::managed_fields) through objects, without a schema.
//!
//! A *step* is one name in a field set, such as `f:spec` or `k:{"name":"web"}`.

use serde_json::{Map, Value, json};

use crate::field::{at, text};

/// The fields that usually identify a list item.
const USUAL_KEYS: [&str; 4] = ["mountPath", "containerPort", "name", "port"];

/// One field that a manager owns.
#[derive(Debug)]
pub(super) struct ManagedField<'a> {
    /// The item of `managedFields` that lists the field.
    pub(super) record: &'a Value,
    pub(super) steps: Vec<&'a str>,
    /// True if the manager owns nothing below the field.
    pub(super) is_leaf: bool,
}

impl<'a> ManagedField<'a> {
    /// Returns the fields of all managers.
    pub(super) fn all(live: &'a Value) -> Vec<Self> {
        records(live).iter().flat_map(Self::of).collect()
    }

    fn of(record: &'a Value) -> Vec<Self> {
        let mut fields = Vec::new();
        let mut pending = Vec::from_iter(record.get("fieldsV1").map(|set| (Vec::new(), set)));
        while let Some((steps, set)) = pending.pop() {
            pending.extend(children(set).map(|(step, set)| ([&steps[..], &[step]].concat(), set)));
            let is_leaf = children(set).next().is_none();
            if !steps.is_empty() && (is_leaf || set.get(".").is_some()) {
                fields.push(Self {
                    record,
                    steps,
                    is_leaf,
                });
            }
        }
        fields
    }

    pub(super) fn manager(&self) -> &'a str {
        text(self.record, "/manager")
    }

    /// Returns whether a manager other than `set` wrote the field, outside subresources.
    pub(super) fn is_foreign(&self, set: &str) -> bool {
        self.manager() != set && text(self.record, "/subresource").is_empty()
    }

    /// Returns whether the field lies outside `metadata` and `status`.
    pub(super) fn is_content(&self) -> bool {
        !matches!(self.steps.first(), Some(&("f:metadata" | "f:status")))
    }
}

/// Returns the items of `managedFields`.
pub(super) fn records(live: &Value) -> &[Value] {
    at(live, "/metadata/managedFields")
        .and_then(Value::as_array)
        .map_or(&[], Vec::as_slice)
}

/// Returns whether an item of `managedFields` holds what this manager has applied to the object itself.
pub(super) fn is_applied_by(record: &Value, manager: &str) -> bool {
    ["/manager", "/operation", "/subresource"].map(|field| text(record, field))
        == [manager, "Apply", ""]
}

/// Returns the steps of a field set, each with the field set below it.
pub(super) fn children(set: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let steps = set.as_object().into_iter().flatten();
    steps
        .map(|(step, set)| (step.as_str(), set))
        .filter(|(step, _)| *step != ".")
}

/// Returns the value that usually identifies a list item.
pub(super) fn identity(item: &Value) -> Option<&Value> {
    USUAL_KEYS.iter().find_map(|key| item.get(key))
}

/// Returns the index of the item that a step names. An item may omit a key that has a default.
pub(super) fn position(items: &[Value], step: &str) -> Option<usize> {
    let (kind, wanted) = step.split_once(':')?;
    let wanted: Value = serde_json::from_str(wanted).ok()?;
    items.iter().position(|item| match (kind, &wanted) {
        ("k", Value::Object(keys)) => keys.iter().all(|(key, value)| match item.get(key) {
            Some(found) => found == value,
            None => key != "protocol" || value == "TCP",
        }),
        _ => kind == "v" && *item == wanted,
    })
}

/// Returns the value after each step, as far as the object has one.
pub(super) fn trail<'v>(object: &'v Value, steps: &[&str]) -> impl Iterator<Item = &'v Value> {
    steps.iter().scan(object, |value, step| {
        let next = match *value {
            Value::Array(items) => items.get(position(items, step)?),
            other => other.get(step.strip_prefix("f:")?),
        };
        *value = next.filter(|next| !next.is_null())?;
        Some(*value)
    })
}

/// Returns the value after the last step.
pub(super) fn find<'v>(object: &'v Value, steps: &[&str]) -> Option<&'v Value> {
    trail(object, steps).nth(steps.len().checked_sub(1)?)
}

/// Removes and returns the value after the last step.
pub(super) fn remove(object: &mut Value, steps: &[&str]) -> Option<Value> {
    match (object, steps.split_first()?) {
        (Value::Object(fields), (step, [])) => fields.remove(step.strip_prefix("f:")?),
        (Value::Array(items), (step, rest)) => match (position(items, step)?, rest) {
            (index, []) => Some(items.remove(index)),
            (index, _) => remove(items.get_mut(index)?, rest),
        },
        (object, (step, rest)) => remove(object.get_mut(step.strip_prefix("f:")?)?, rest),
    }
}

/// Returns `managedFields` after giving the manager `set` the selected fields of others, or `None` if none is selected. The next apply
/// removes those that it omits.
pub(super) fn transfer(
    live: &Value,
    set: &str,
    is_selected: impl Fn(&ManagedField<'_>) -> bool,
) -> Option<Value> {
    let (mut result, mut owned, mut has_gained) = (Vec::new(), Vec::new(), false);
    let mut own = json!({"manager": set, "operation": "Apply", "apiVersion": live.get("apiVersion"), "fieldsType": "FieldsV1"});
    for record in records(live) {
        let mut fields = ManagedField::of(record);
        if is_applied_by(record, set) {
            own.clone_from(record);
            owned.extend(fields);
            continue;
        }
        for field in fields.extract_if(.., |field| field.is_foreign(set) && is_selected(field)) {
            has_gained = true;
            owned.push(field);
        }
        if !fields.is_empty() {
            result.push(with_fields(record.clone(), fields)?);
        }
    }
    result.push(with_fields(own, owned)?);
    has_gained.then(|| result.into())
}

fn with_fields(mut record: Value, mut fields: Vec<ManagedField<'_>>) -> Option<Value> {
    let mut root = Map::new();
    // Children come first, because only a field with children has the step `.`.
    fields.sort_by_key(|field| std::cmp::Reverse(field.steps.len()));
    for field in fields {
        let mut set = &mut root;
        for step in field.steps {
            set = set
                .entry(step)
                .or_insert_with(|| json!({}))
                .as_object_mut()?;
        }
        if !set.is_empty() {
            set.insert(".".to_owned(), json!({}));
        }
    }
    record
        .as_object_mut()?
        .insert("fieldsV1".to_owned(), root.into());
    Some(record)
}

/// Returns an object whose managers own these paths. Spaces separate the steps, and a name without a colon is a field. The manager `set`
/// applies, and `NAME/SUBRESOURCE` writes a subresource.
#[cfg(test)]
pub(super) fn managed(mut object: Value, managers: &[(&str, &[&str])]) -> Value {
    let records = managers.iter().map(|(manager, paths)| {
        let mut fields = json!({});
        for path in *paths {
            let steps = path.split(' ').map(|step| match step.contains(':') || step == "." {
                true => step.to_owned(),
                false => format!("f:{step}"),
            });
            *steps.fold(&mut fields, |set, step| &mut set[step]) = json!({});
        }
        let (manager, subresource) = manager.split_once('/').unwrap_or((manager, ""));
        let operation = if manager == "set" { "Apply" } else { "Update" };
        json!({"manager": manager, "subresource": subresource, "operation": operation, "fieldsV1": fields})
    });
    object["metadata"]["managedFields"] = records.collect();
    object
}

/// Returns the paths that the manager `set` owns, in the form that [`managed`] takes.
#[cfg(test)]
pub(super) fn paths_of_set(records: Option<Value>) -> Vec<String> {
    let live = json!({"metadata": {"managedFields": records}});
    let fields = ManagedField::all(&live)
        .into_iter()
        .filter(|field| field.manager() == "set");
    let mut paths = Vec::from_iter(fields.map(|field| field.steps.join(" ").replace("f:", "")));
    paths.sort();
    paths
}
