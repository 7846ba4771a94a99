//! Compares final states and the outputs of handlers.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::faults::TOUCHED_ANNOTATION;
use crate::outcome::Outcome;

/// Returns the final state, without the annotation that a simulated concurrent writer leaves.
pub(super) fn state(outcome: &Outcome) -> Value {
    let mut objects = serde_json::Map::new();
    for object in &outcome.objects {
        let mut object = object.clone();
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut)
            && let Some(annotations) = metadata
                .get_mut("annotations")
                .and_then(Value::as_object_mut)
        {
            annotations.remove(TOUCHED_ANNOTATION);
            if annotations.is_empty() {
                metadata.remove("annotations");
            }
        }
        let part = |pointer: &str| configurator_host::objects::text(&object, pointer);
        let name = format!(
            "{} {}/{}",
            part("/kind"),
            part("/metadata/namespace"),
            part("/metadata/name")
        );
        objects.insert(name, object);
    }
    serde_json::json!({"objects": objects, "config": outcome.config, "secrets": outcome.secrets})
}

/// Returns the path of the first difference between two values. Omits the values, because they may be secret.
pub(super) fn difference(left: &Value, right: &Value) -> Option<String> {
    let join_path = |head: &str, rest: String| match rest.as_str() {
        "" => head.to_owned(),
        rest if rest.starts_with('[') => format!("{head}{rest}"),
        rest => format!("{head}.{rest}"),
    };
    match (left, right) {
        (Value::Object(left), Value::Object(right)) => {
            let names: BTreeSet<&String> = left.keys().chain(right.keys()).collect();
            names.into_iter().find_map(|name| {
                let rest = match (left.get(name), right.get(name)) {
                    (Some(left), Some(right)) => difference(left, right)?,
                    _ => String::new(),
                };
                Some(join_path(name, rest))
            })
        }
        (Value::Array(left), Value::Array(right)) if left.len() == right.len() => {
            let mut items = left.iter().zip(right).enumerate();
            items.find_map(|(index, (left, right))| {
                Some(join_path(&format!("[{index}]"), difference(left, right)?))
            })
        }
        (left, right) => (left != right).then(String::new),
    }
}
