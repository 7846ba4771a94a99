//! Compares two versions of an object.

use std::collections::BTreeSet;

use configurator_core::desired::marks;
use serde_json::Value;

use super::change::FieldChange;
use crate::telemetry::redaction::REDACTED;

/// The metadata that the server maintains.
const VOLATILE: [&str; 5] = [
    "creationTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "uid",
];
/// The fields of a Secret that a diff shows. A diff hides annotations, because kubectl copies the data into an annotation.
const PUBLIC: [&str; 7] = [
    "/apiVersion",
    "/kind",
    "/type",
    "/immutable",
    "/metadata/name",
    "/metadata/namespace",
    "/metadata/labels",
];

/// Returns the fields in which two values differ.
pub(crate) fn diff(before: Option<&Value>, after: Option<&Value>) -> Vec<FieldChange> {
    let mut fields = Vec::new();
    compare(String::new(), before, after, &mut fields);
    fields
}

/// Works like [`diff`], but ignores volatile metadata and the labels and annotations of desired sets. Redacts the values of a Secret.
pub(super) fn diff_objects(
    before: Option<&Value>,
    after: &Value,
    is_secret: bool,
) -> Vec<FieldChange> {
    let mut fields = diff(
        before.map(comparable_content).as_ref(),
        Some(&comparable_content(after)),
    );
    for field in &mut fields {
        if is_secret && !PUBLIC.iter().any(|public| field.path.starts_with(public)) {
            for value in field.before.iter_mut().chain(&mut field.after) {
                *value = REDACTED.into();
            }
        }
    }
    fields
}

fn comparable_content(object: &Value) -> Value {
    let mut object = object.clone();
    marks::remove(&mut object);
    if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
        metadata.retain(|name, _| !VOLATILE.contains(&name.as_str()));
    }
    object
}

fn compare(
    path: String,
    before: Option<&Value>,
    after: Option<&Value>,
    fields: &mut Vec<FieldChange>,
) {
    if before == after {
        return;
    }
    let both = || before.into_iter().chain(after);
    let names: BTreeSet<&String> = both()
        .filter_map(Value::as_object)
        .flat_map(|object| object.keys())
        .collect();
    match (before, after) {
        (Some(Value::Array(before)), Some(Value::Array(after))) if before.len() == after.len() => {
            for (index, (before, after)) in before.iter().zip(after).enumerate() {
                compare(format!("{path}/{index}"), Some(before), Some(after), fields);
            }
        }
        _ if both().all(Value::is_object) && !names.is_empty() => {
            for name in names {
                let [before, after] = [before, after].map(|object| object?.get(name));
                compare(
                    format!("{path}/{}", name.replace('~', "~0").replace('/', "~1")),
                    before,
                    after,
                    fields,
                );
            }
        }
        _ => fields.push(FieldChange {
            path,
            before: before.cloned(),
            after: after.cloned(),
        }),
    }
}
