//! Converts Configurators, Flows and Commands. The first two were cluster-scoped.
//!
//! Unknown fields stay in place, so that validation reports them.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::objects::{items, text};
use configurator_core::request::api_version;
use serde_json::{Map, Value, json};

use super::upgrade_capabilities;

/// The fields that moved from `spec` to `spec.machine`, in addition to `phases`.
const MACHINE_FIELDS: [&str; 6] = [
    "errorCodes",
    "flows",
    "initialPhase",
    "moduleUpgrade",
    "requeueAfter",
    "state",
];

/// The reason why a resource has no current form.
#[derive(Debug, thiserror::Error)]
#[error("cannot convert the {kind} {name:?} from the format of 0.0.1: {message}")]
pub struct UpgradeError {
    /// The position of the resource in the list.
    pub index: usize,
    kind: String,
    name: String,
    message: String,
}

/// Returns whether an object is a Configurator of 0.0.1. Such an object lacks fields that every valid Configurator has.
#[must_use]
pub fn is_old_configurator(object: &Value) -> bool {
    let has = |path: &str| object.pointer(path).is_some();
    is_kind(object, "Configurator")
        && ["/spec/phases", "/spec/watch/version"].into_iter().all(has)
        && !["/spec/chain", "/spec/machine", "/spec/watch/apiVersion"]
            .into_iter()
            .any(has)
}

/// Converts objects that are known to come from 0.0.1, and returns how many it changed. Keeps their metadata and status. A Command gets
/// the target kind `Unknown` if its Configurator is missing.
///
/// # Errors
/// Fails if a Configurator has no current form. Other objects may be converted by then.
pub fn upgrade_all(objects: &mut [Value]) -> Result<usize, UpgradeError> {
    Ok(upgrade(objects, |_| true, Some("Unknown"))?.len())
}

/// Converts the old resources among manifests of any age, and returns their positions.
///
/// A Flow without a namespace is valid in both formats. It becomes a ClusterFlow only if an old Configurator in the list uses it.
///
/// # Errors
/// Fails if a document cannot be converted, or if the Configurator of an old Command is missing.
pub fn upgrade_manifests(objects: &mut [Value]) -> Result<Vec<usize>, UpgradeError> {
    let configurators = objects.iter().filter(|object| is_old_configurator(object));
    let used = BTreeSet::from_iter(configurators.flat_map(|old| shared_flows(old, objects)));
    upgrade(objects, |flow| used.contains(flow_name(flow)), None)
}

fn upgrade(
    objects: &mut [Value],
    is_old_flow: impl Fn(&Value) -> bool,
    default_target: Option<&str>,
) -> Result<Vec<usize>, UpgradeError> {
    let watched_kinds: BTreeMap<String, String> = objects
        .iter()
        .filter(|object| is_old_configurator(object) || is_kind(object, "ClusterConfigurator"))
        .map(|object| {
            (
                text(object, "/metadata/name").to_owned(),
                text(object, "/spec/watch/kind").to_owned(),
            )
        })
        .collect();
    let mut changed = Vec::new();
    for (index, object) in objects.iter_mut().enumerate() {
        let (kind, spec) = if is_old_configurator(object) {
            ("ClusterConfigurator", configurator(object))
        } else if is_kind(object, "Flow") && !has_namespace(object) && is_old_flow(object) {
            ("ClusterFlow", Ok(spec_of(object)))
        } else if is_old_command(object) {
            let target = watched_kinds.get(text(object, "/spec/configurator"));
            (
                "Command",
                command(object, target.map(String::as_str).or(default_target)),
            )
        } else {
            continue;
        };
        let spec = spec.map_err(|message| UpgradeError {
            index,
            kind: text(object, "/kind").to_owned(),
            name: text(object, "/metadata/name").to_owned(),
            message,
        })?;
        if let Some(fields) = object.as_object_mut() {
            fields.insert("kind".into(), kind.into());
            fields.insert("spec".into(), spec.into());
        }
        changed.push(index);
    }
    Ok(changed)
}

/// Returns the current spec of an old Configurator.
fn configurator(object: &Value) -> Result<Map<String, Value>, String> {
    if has_namespace(object) {
        return Err("it has metadata.namespace, but would act on the whole cluster; remove the namespace if you intend that".into());
    }
    let mut spec = spec_of(object);
    if let Some(Value::Object(fields)) = spec.get_mut("watch") {
        watch(fields)?;
    }
    if let Some(capabilities) = spec.get_mut("capabilities") {
        upgrade_capabilities(capabilities);
    }
    if let Some(policy) = spec.remove("instance") {
        spec.insert("instancePolicy".into(), policy);
    }
    let is_batch = spec
        .remove("isBatch")
        .map_or(Some(false), |flag| flag.as_bool());
    let is_batch = is_batch.ok_or("spec.isBatch must be true or false")?;
    let batch = spec.remove("batch").unwrap_or_else(|| json!({}));
    let mut body = Map::from_iter(spec.remove_entry("phases"));
    let mode = spec.remove("mode").unwrap_or_else(|| json!("Chain"));
    let field = match mode.as_str() {
        Some("Chain") => "chain",
        Some("Machine") => "machine",
        _ => return Err("spec.mode must be Chain or Machine".into()),
    };
    let machine_fields = MACHINE_FIELDS
        .into_iter()
        .filter_map(|name| spec.remove_entry(name));
    body.extend(machine_fields.filter(|(_, value)| field == "machine" || !is_unset(value)));
    if field == "chain"
        && let Some(Value::Array(phases)) = body.get_mut("phases")
    {
        // A chain could spell out the defaults of a machine's phase.
        for phase in phases.iter_mut().filter_map(Value::as_object_mut) {
            phase.retain(|_, value| !is_unset(value));
        }
    }
    if is_batch {
        body.insert("batch".into(), batch);
    }
    spec.insert(field.into(), body.into());
    Ok(spec)
}

fn watch(fields: &mut Map<String, Value>) -> Result<(), String> {
    let mut take = |name: &str| match fields.remove(name) {
        None | Some(Value::Null) => Ok(String::new()),
        Some(Value::String(text)) => Ok(text),
        Some(_) => Err(format!("spec.watch.{name} must be text")),
    };
    let (group, version, labels) = (take("group")?, take("version")?, take("labelSelector")?);
    fields.insert("apiVersion".into(), api_version(&group, &version).into());
    if !labels.is_empty() {
        let selector = configurator_schema::labels::label_selector(&labels)
            .map_err(|error| format!("spec.watch.labelSelector: {error}; rewrite the selector"))?;
        fields.insert("labelSelector".into(), selector);
    }
    Ok(())
}

fn is_old_command(object: &Value) -> bool {
    is_kind(object, "Command")
        && !text(object, "/spec/configurator").is_empty()
        && object.pointer("/spec/requestedBy").is_none()
}

/// Returns the current spec of an old Command.
fn command(object: &Value, target_kind: Option<&str>) -> Result<Map<String, Value>, String> {
    let name = text(object, "/spec/configurator");
    let kind = target_kind.ok_or_else(|| {
        format!(
            "the kind of its target is unknown; also pass the manifest of the Configurator {name:?}"
        )
    })?;
    let mut spec = spec_of(object);
    spec.insert(
        "configurator".into(),
        json!({"kind": "ClusterConfigurator", "name": name}),
    );
    if let Some(user) = spec.remove("by") {
        spec.insert("requestedBy".into(), user);
    }
    if let Some(Value::Object(target)) = spec.get_mut("target") {
        target.entry("kind").or_insert_with(|| kind.into());
    }
    Ok(spec)
}

/// Returns the names of the flows that an old Configurator uses, directly or indirectly, and does not define itself.
fn shared_flows(configurator: &Value, objects: &[Value]) -> BTreeSet<String> {
    let own = configurator
        .pointer("/spec/flows")
        .and_then(Value::as_object);
    let mut nodes = Vec::from_iter(items(configurator, "/spec/phases"));
    nodes.extend(own.into_iter().flat_map(|flows| flows.values()));
    let mut names = BTreeSet::new();
    while let Some(node) = nodes.pop() {
        for children in ["/serial", "/parallel", "/steps"] {
            nodes.extend(items(node, children));
        }
        let name = text(node, "/flow");
        let is_shared = !name.is_empty() && own.is_none_or(|flows| !flows.contains_key(name));
        if is_shared && names.insert(name.to_owned()) {
            let flows = objects.iter().filter(|flow| {
                (is_kind(flow, "Flow") || is_kind(flow, "ClusterFlow"))
                    && !has_namespace(flow)
                    && flow_name(flow) == name
            });
            nodes.extend(flows.filter_map(|flow| flow.get("spec")));
        }
    }
    names
}

fn flow_name(flow: &Value) -> &str {
    match text(flow, "/spec/flowName") {
        "" => text(flow, "/metadata/name"),
        name => name,
    }
}

/// Returns the fields of the spec. A null field counts as absent, as it does for an API server.
fn spec_of(object: &Value) -> Map<String, Value> {
    let mut spec = object
        .get("spec")
        .and_then(Value::as_object)
        .cloned()
        .unwrap_or_default();
    spec.retain(|_, value| !value.is_null());
    spec
}

fn is_kind(object: &Value, kind: &str) -> bool {
    text(object, "/kind") == kind && text(object, "/apiVersion") == "configurator.dev/v1alpha1"
}

fn has_namespace(object: &Value) -> bool {
    !text(object, "/metadata/namespace").is_empty()
}

fn is_unset(value: &Value) -> bool {
    [Value::Null, json!(false), json!([]), json!({})].contains(value)
}
