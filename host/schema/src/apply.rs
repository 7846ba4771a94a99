//! Server-side apply.

use std::fmt;

use serde_json::{Map, Value};
use thiserror::Error;

use crate::{
    Schema,
    field_set::{Entry, FieldSet},
    managed::{
        EntryId, ManagedFields, ManagerEntry, Writer, format_time, managed_fields,
        set_managed_fields, system_fields,
    },
    schema::Node,
    typed::Comparison,
};

/// One apply of a configuration.
#[derive(Debug)]
pub struct ApplyRequest<'a> {
    /// The schema of the kind.
    pub schema: &'a Schema,
    /// The stored object, if it exists.
    pub live: Option<&'a Value>,
    /// The applied configuration: exactly the fields that this manager wants. It must exclude `metadata.managedFields` and the fields that
    /// the request cannot change. Those are `status` in an apply to the object itself, and everything except `status` in an apply to its
    /// status.
    pub config: Value,
    /// The manager that applies the configuration.
    pub writer: Writer<'a>,
    /// True to take fields from other managers instead of reporting conflicts.
    pub force: bool,
}

/// The reason why an apply failed.
#[derive(Debug, Error)]
pub enum ApplyError {
    /// The configuration changes fields that other managers own. The response is 409 Conflict.
    #[error("{0}")]
    Conflicts(Conflicts),
    /// The configuration does not match the schema. The response is 400 Bad Request.
    #[error("failed to create typed patch object: {0}")]
    Malformed(String),
}

/// The fields that the apply would change but other managers own. The list is never empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflicts(pub Vec<Conflict>);

/// One field that another manager owns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    /// The field, such as `.spec.replicas`. It is the `field` of a cause in a `Status`.
    pub field: String,
    /// The other manager, such as `"kubectl" using apps/v1`.
    pub manager: String,
}

impl Conflict {
    /// Returns the `message` of a cause whose reason is `FieldManagerConflict`.
    pub fn message(&self) -> String {
        format!("conflict with {}", self.manager)
    }
}

impl fmt::Display for Conflicts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let [one] = self.0.as_slice() {
            return write!(
                f,
                "Apply failed with 1 conflict: conflict with {}: {}",
                one.manager, one.field
            );
        }
        write!(f, "Apply failed with {} conflicts: ", self.0.len())?;
        let mut last = None;
        for conflict in &self.0 {
            if last != Some(&conflict.manager) {
                if last.is_some() {
                    f.write_str("\n")?;
                }
                write!(f, "conflicts with {}:", conflict.manager)?;
                last = Some(&conflict.manager);
            }
            write!(f, "\n- {}", conflict.field)?;
        }
        Ok(())
    }
}

/// Applies a configuration, and returns the resulting object with its `metadata.managedFields`.
///
/// Removes the fields that the manager applied before and now omits, unless another manager owns them. Keeps the fields of other managers.
/// If the apply changes neither the object nor field ownership, the result equals `live`. This function sets no defaults. Set them in the
/// result afterward, so that no manager owns them.
///
/// # Errors
/// Fails with an [`ApplyError`]. A failed apply changes nothing.
pub fn apply(request: ApplyRequest<'_>) -> Result<Value, ApplyError> {
    let ApplyRequest {
        schema,
        live,
        config,
        writer,
        force,
    } = request;
    let root = schema.root.as_ref();
    if managed_fields(&config).is_some_and(|m| !m.is_null()) {
        return Err(ApplyError::Malformed(
            "metadata.managedFields must be nil".to_owned(),
        ));
    }
    root.check_config(&config, &"")
        .map_err(ApplyError::Malformed)?;

    let stored = live.and_then(managed_fields);
    let mut managed = stored
        .and_then(|m| ManagedFields::read(m).ok())
        .unwrap_or_default();
    if let Some(live) = live
        && managed.entries.is_empty()
    {
        let first = Writer {
            manager: "before-first-apply",
            subresource: "",
            ..writer
        };
        managed.update(schema, None, live, EntryId::update(first), writer.now);
    }

    let id = EntryId::apply(writer);
    let owned_now = root.field_set(&config);
    let mut after = root.merge(without_managed_fields(live), config);
    let last_applied = managed.entries.remove(&id);
    if let Some(last_applied) = &last_applied
        && !last_applied.fields.is_subset(&owned_now)
    {
        let all_owned = managed
            .entries
            .values()
            .fold(owned_now.clone(), |all, owned| all.union(&owned.fields));
        after = prune(root, after, &last_applied.fields, &all_owned);
    }

    if !managed.entries.is_empty() {
        // `live` has `metadata.managedFields` and `after` does not, so that field appears as removed. This is harmless, because no manager
        // owns it.
        let empty = Value::Object(Map::new());
        let comparison = root.compare(live.unwrap_or(&empty), &after);
        take_fields(&mut managed, &comparison, force)?;
    }
    managed.drop_empty();
    schema.canonicalize(&mut after);

    let fields = owned_now.difference(system_fields());
    let same_fields = last_applied.as_ref().is_some_and(|last_applied| {
        last_applied.fields == fields && last_applied.api_version == writer.api_version
    });
    let unchanged = live.filter(|live| is_same(live, &after));
    if same_fields && let Some(live) = unchanged {
        return Ok(live.clone());
    }
    if !fields.is_empty() {
        // The time records the last change of the object, so an apply that changes nothing keeps the old time.
        let time = match (unchanged, last_applied) {
            (Some(_), last_applied) => last_applied.and_then(|last_applied| last_applied.time),
            (None, _) => Some(format_time(writer.now)),
        };
        managed.entries.insert(
            id,
            ManagerEntry {
                api_version: writer.api_version.to_owned(),
                time,
                fields,
            },
        );
    }
    if after.get("metadata").is_none()
        && let Value::Object(map) = &mut after
    {
        map.insert("metadata".to_owned(), Value::Object(Map::new()));
    }
    set_managed_fields(&mut after, managed.to_value());
    Ok(after)
}

/// Takes the fields that an apply changes from their managers. Without `force`, a field that another manager owns is a conflict.
fn take_fields(
    managed: &mut ManagedFields,
    comparison: &Comparison,
    force: bool,
) -> Result<(), ApplyError> {
    let touched = comparison.added.union(&comparison.modified);
    let mut conflicts = Vec::new();
    for (other, owned) in &mut managed.entries {
        let taken = owned.fields.intersection(&touched);
        if !taken.is_empty() && !force {
            let manager = other.format_manager(&owned.api_version);
            conflicts.extend(taken.paths().into_iter().map(|field| Conflict {
                field,
                manager: manager.clone(),
            }));
        }
        owned.fields.subtract(&taken);
        owned.fields.subtract(&comparison.removed);
    }
    match conflicts.is_empty() {
        true => Ok(()),
        false => Err(ApplyError::Conflicts(Conflicts(conflicts))),
    }
}

/// Removes the fields that this manager applied last time and that no manager owns now.
fn prune(root: &Node, merged: Value, last_applied: &FieldSet, owned: &FieldSet) -> Value {
    let empty = || Value::Object(Map::new());
    let keep = Entry {
        member: true,
        children: owned.clone(),
    };
    let last_applied = root.with_named_parents(last_applied);
    let owned = root.with_named_parents(owned);
    let all = root.with_named_parents(&root.field_set(&merged));
    let remove =
        |value: Value, set: &FieldSet| root.without(value, set, Some(&keep)).unwrap_or_else(empty);

    // Remove all fields of the last apply. Then restore the fields that a manager owns, and then those that were never applied.
    let without_last = remove(merged.clone(), &last_applied);
    let kept = root
        .with_named_parents(&root.field_set(&without_last))
        .union(&owned);
    let with_claimed = remove(merged.clone(), &all.clone().difference(&kept));
    let kept = root
        .with_named_parents(&root.field_set(&with_claimed))
        .union(&owned);
    remove(merged, &all.difference(&kept).intersection(&last_applied))
}

/// Returns whether two objects are equal, ignoring the `metadata.managedFields` of the first. Unlike a field comparison, this also compares
/// the order of items.
fn is_same(live: &Value, after: &Value) -> bool {
    let (Value::Object(live), Value::Object(after)) = (live, after) else {
        return false;
    };
    live.len() == after.len()
        && live
            .iter()
            .all(|(name, value)| match (value, after.get(name)) {
                (Value::Object(a), Some(Value::Object(b))) if name == "metadata" => {
                    let mut others = a.iter().filter(|(n, _)| *n != "managedFields");
                    a.len() - usize::from(a.contains_key("managedFields")) == b.len()
                        && others.all(|(n, v)| b.get(n) == Some(v))
                }
                (a, b) => Some(a) == b,
            })
}

/// Returns a copy without `metadata.managedFields`.
fn without_managed_fields(live: Option<&Value>) -> Value {
    let mut copy = Map::new();
    for (name, value) in live.and_then(Value::as_object).into_iter().flatten() {
        let value = match value {
            Value::Object(metadata) if name == "metadata" => Value::Object(
                metadata
                    .iter()
                    .filter(|(n, _)| *n != "managedFields")
                    .map(|(n, v)| (n.clone(), v.clone()))
                    .collect(),
            ),
            other => other.clone(),
        };
        copy.insert(name.clone(), value);
    }
    Value::Object(copy)
}
