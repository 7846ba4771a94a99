//! Compares final states and the outputs of handlers.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::faults::TOUCHED_ANNOTATION;
use crate::outcome::Outcome;

/// Removes the values that the server allocates, because they depend on the requests that came before.
fn remove_allocated(object: &mut Value) {
    let places: &[&str] = match configurator_cluster::objects::text(object, "/kind") {
        "Service" => &[
            "/spec/clusterIP",
            "/spec/clusterIPs",
            "/spec/healthCheckNodePort",
            "/spec/ports/*/nodePort",
            "/status/loadBalancer",
        ],
        "Job" => &[
            "/metadata/labels/controller-uid",
            "/metadata/labels/batch.kubernetes.io~1controller-uid",
            "/spec/selector/matchLabels/batch.kubernetes.io~1controller-uid",
            "/spec/template/metadata/labels/controller-uid",
            "/spec/template/metadata/labels/batch.kubernetes.io~1controller-uid",
        ],
        "PersistentVolumeClaim" => &["/spec/volumeName"],
        "Pod" => &[
            "/spec/nodeName",
            "/status/hostIP",
            "/status/hostIPs",
            "/status/podIP",
            "/status/podIPs",
        ],
        _ => &[],
    };
    for place in places {
        remove(object, place.trim_start_matches('/'));
    }
}

/// Removes the field at a path in which `*` stands for all items. Keeps `None`, by which an author asks for no address.
fn remove(value: &mut Value, path: &str) {
    match (value, path.split_once('/')) {
        (Value::Array(items), Some(("*", rest))) => {
            items.iter_mut().for_each(|item| remove(item, rest))
        }
        (Value::Object(fields), Some((name, rest))) => fields
            .get_mut(name)
            .into_iter()
            .for_each(|inner| remove(inner, rest)),
        (Value::Object(fields), None) => {
            let field = path.replace("~1", "/");
            fields.retain(|name, value| *name != field || value == "None");
        }
        _ => {}
    }
}

/// Returns the final state, without allocated values, and without the annotation that a simulated concurrent writer leaves.
pub(super) fn state(outcome: &Outcome) -> Value {
    let mut objects = serde_json::Map::new();
    for object in &outcome.objects {
        let mut object = object.clone();
        remove_allocated(&mut object);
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
        let part = |pointer: &str| configurator_cluster::objects::text(&object, pointer);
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
