//! Judges an apply to a kind whose schema the host does not have. The managed fields show how the server merged the last apply.
//!
//! In a field set, `f:NAME` is a field, `k:{…}` is the list item with these keys, `v:VALUE` is the item with this value, and `.` is the
//! element itself.

use std::collections::HashMap;

use configurator_schema::FieldSet;
use configurator_schema::managed::fields_of;
use serde_json::{Map, Value};

/// Returns whether `content` has exactly the fields `owned`, with the values of `live`.
pub(super) fn is_unchanged(content: &Value, live: &Value, owned: &FieldSet) -> bool {
    // The first apply to an object without managers adds one for the existing fields.
    let (Some(entries), Value::Object(content)) =
        (live.pointer("/metadata/managedFields"), content)
    else {
        return false;
    };
    let (own, all) = (owned.to_value(), fields_of(entries, |_| true).to_value());
    // A server stores an empty map in the metadata without showing it, and drops it with the next write.
    let mut metadata = all.get("f:metadata").into_iter().flat_map(steps);
    if metadata.any(|step| {
        live.pointer(&step.replacen("f:", "/metadata/", 1))
            .is_none()
    }) {
        return false;
    }
    Ownership {
        own: &own,
        all: &all,
    }
    .has_same_fields(content, live)
}

/// The managed fields below one element of an object.
#[derive(Clone, Copy)]
struct Ownership<'a> {
    /// The fields of the applying manager.
    own: &'a Value,
    /// The fields of all managers.
    all: &'a Value,
}

impl Ownership<'_> {
    fn child(self, step: &str) -> Option<Self> {
        Some(Self {
            own: self.own.get(step)?,
            all: self.all.get(step)?,
        })
    }

    /// Compares the value of the field `name`, or one of its items.
    fn is_same(self, name: &str, applied: &Value, live: &Value) -> bool {
        if steps(self.all).next().is_none() {
            return applied == live
                && applied
                    .as_object()
                    .is_none_or(|fields| is_leaf(name, fields));
        }
        match (applied, live) {
            // The manager owns only the element, so an empty map asks for the same again.
            (applied, _) if steps(self.own).next().is_none() => {
                live.is_object() && applied.as_object().is_some_and(Map::is_empty)
            }
            (Value::Object(applied), _) => self.has_same_fields(applied, live),
            (Value::Array(applied), Value::Array(live)) => self.has_same_items(name, applied, live),
            _ => false,
        }
    }

    fn has_same_fields(self, applied: &Map<String, Value>, live: &Value) -> bool {
        applied.len() == steps(self.own).count()
            && applied.iter().all(|(name, applied)| {
                let found = self.child(&format!("f:{name}")).zip(live.get(name));
                found.is_some_and(|(child, live)| child.is_same(name, applied, live))
            })
    }

    /// Compares the manager's items in order, because an apply also sorts them.
    fn has_same_items(self, name: &str, applied: &[Value], live: &[Value]) -> bool {
        let by_identity = steps(self.own).map(|step| {
            let identity = step
                .strip_prefix("k:")
                .or_else(|| step.strip_prefix("v:"))?;
            Some((
                serde_json::from_str::<Value>(identity).ok()?,
                self.child(step)?,
            ))
        });
        let Some(by_identity) = by_identity.collect::<Option<HashMap<Value, Self>>>() else {
            return false;
        };
        let keys = by_identity
            .keys()
            .filter_map(Value::as_object)
            .max_by_key(|keys| keys.len());
        let owned = Vec::from_iter(live.iter().filter_map(|item| {
            let child = match keys {
                None => by_identity.get(item),
                Some(keys) => {
                    let identity = keys
                        .keys()
                        .filter_map(|key| Some((key.clone(), item.get(key)?.clone())));
                    by_identity.get(&Value::Object(identity.collect()))
                }
            };
            Some((*child?, item))
        }));
        applied.len() == by_identity.len()
            && applied.len() == owned.len()
            && applied
                .iter()
                .zip(owned)
                .all(|(applied, (child, live))| child.is_same(name, applied, live))
    }
}

fn steps(fields: &Value) -> impl Iterator<Item = &str> {
    let names = fields.as_object().into_iter().flat_map(Map::keys);
    names.map(String::as_str).filter(|step| *step != ".")
}

/// Returns whether an apply of this map owns nothing inside it. The managed fields of an atomic map look like those of a map that was
/// applied empty and filled with defaults, so only owner references and label selectors count as atomic.
fn is_leaf(name: &str, fields: &Map<String, Value>) -> bool {
    name == "ownerReferences"
        || fields
            .keys()
            .all(|key| matches!(key.as_str(), "matchLabels" | "matchExpressions"))
}
