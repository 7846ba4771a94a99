//! Converts scenarios.

use configurator_cluster::objects::text;
use serde_json::Value;

use crate::documents::{UpgradeError, is_old_configurator, upgrade_all, upgrade_manifests};

const API_VERSION: &str = "configurator.dev/v1alpha1";
/// The fields that lead to objects.
const PATH: [&str; 10] = [
    "absent",
    "apply",
    "configurator",
    "delete",
    "expect",
    "meanwhile",
    "objects",
    "restart",
    "steps",
    "whileStopped",
];

/// Converts the document of a scenario, or a part of it. `configurator` is the scenario's first Configurator, as it is written.
///
/// # Errors
/// Fails if an object has no current form.
pub fn upgrade_scenario(value: &mut Value, configurator: &Value) -> Result<(), UpgradeError> {
    if value.get("apiVersion").is_some() {
        if text(value, "/apiVersion") == API_VERSION {
            upgrade_object(value, configurator)?;
        }
    } else if let Value::Array(items) = value {
        for item in items {
            upgrade_scenario(item, configurator)?;
        }
    } else if let Value::Object(fields) = value {
        for (name, field) in &mut *fields {
            if PATH.contains(&name.as_str()) {
                upgrade_scenario(field, configurator)?;
            }
        }
        if let Some(steps) = fields.remove("meanwhile") {
            fields.insert("whileStopped".into(), steps);
        }
    }
    Ok(())
}

fn upgrade_object(object: &mut Value, configurator: &Value) -> Result<(), UpgradeError> {
    let is_old = is_old_configurator(configurator);
    if object.get("spec").is_some() {
        let mut pair = [object.take(), configurator.clone()];
        if is_old {
            upgrade_all(&mut pair)?;
        } else {
            upgrade_manifests(&mut pair)?;
        }
        [*object, _] = pair;
    }
    // An object may only name or describe a resource. A complete current Configurator keeps its kind.
    let was_cluster_scoped = is_old
        && matches!(text(object, "/kind"), "Configurator" | "Flow")
        && text(object, "/metadata/namespace").is_empty()
        && text(object, "/namespace").is_empty()
        && object.pointer("/spec/watch/apiVersion").is_none();
    if was_cluster_scoped && let Some(Value::String(kind)) = object.get_mut("kind") {
        kind.insert_str(0, "Cluster");
    }
    Ok(())
}
