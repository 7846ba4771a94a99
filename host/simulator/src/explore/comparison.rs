//! Compares final states and the outputs of handlers.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::faults::TOUCHED;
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
            annotations.remove(TOUCHED);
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
pub(super) fn difference(one: &Value, other: &Value) -> Option<String> {
    let place = |own: &str, rest: String| match rest.as_str() {
        "" => own.to_owned(),
        rest if rest.starts_with('[') => format!("{own}{rest}"),
        rest => format!("{own}.{rest}"),
    };
    match (one, other) {
        (Value::Object(one), Value::Object(other)) => {
            let names: BTreeSet<&String> = one.keys().chain(other.keys()).collect();
            names.into_iter().find_map(|name| {
                let rest = match (one.get(name), other.get(name)) {
                    (Some(one), Some(other)) => difference(one, other)?,
                    _ => String::new(),
                };
                Some(place(name, rest))
            })
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            let mut items = one.iter().zip(other).enumerate();
            items.find_map(|(index, (one, other))| {
                Some(place(&format!("[{index}]"), difference(one, other)?))
            })
        }
        (one, other) => (one != other).then(String::new),
    }
}
