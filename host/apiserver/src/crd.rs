//! CustomResourceDefinitions (CRDs): their defaults, status and validation.

use configurator_schema::FieldError;
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::custom_resource::{condition, is_condition_true, text};
use crate::object::{self, timestamp};
use crate::resource::Resource;
use crate::state::Inner;

pub(crate) const STORAGE: &str = "apiextensions.k8s.io/customresourcedefinitions";

/// The finalizer that keeps a CRD until the garbage collector has deleted its objects.
pub(crate) const CLEANUP_FINALIZER: &str = "customresourcecleanup.apiextensions.k8s.io";

/// Sets the defaults, finalizer and status of a new CRD. The server establishes the CRD immediately, without waiting for a controller.
pub(crate) fn prepare_create(server: &Inner, definition: &mut Value, now: Timestamp) {
    set_defaults(definition);
    object::set_meta(definition, "finalizers", {
        let mut finalizers: Vec<Value> = object::finalizers(definition).map(Value::from).collect();
        if !finalizers.contains(&json!(CLEANUP_FINALIZER)) {
            finalizers.push(json!(CLEANUP_FINALIZER));
        }
        Value::Array(finalizers)
    });
    object::set_field(definition, "status", None);
    set_status(server, None, definition, now);
}

pub(crate) fn prepare_update(server: &Inner, old: &Value, definition: &mut Value, now: Timestamp) {
    set_defaults(definition);
    set_status(server, Some(old), definition, now);
}

fn set_defaults(definition: &mut Value) {
    let kind = text(definition, "/spec/names/kind");
    let spec = object::child_mut(definition, "spec");
    spec.entry("conversion")
        .or_insert_with(|| json!({"strategy": "None"}));
    spec.remove("preserveUnknownFields");
    let names = spec.entry("names").or_insert_with(|| json!({}));
    for (field, value) in [
        ("singular", kind.to_lowercase()),
        ("listKind", format!("{kind}List")),
    ] {
        if text(names, &format!("/{field}")).is_empty() {
            object::set_field(names, field, Some(json!(value)));
        }
    }
}

fn set_status(server: &Inner, old: Option<&Value>, definition: &mut Value, now: Timestamp) {
    let group = text(definition, "/spec/group");
    let names = definition
        .pointer("/spec/names")
        .cloned()
        .unwrap_or_default();
    let conflict = name_conflict(server, &group, object::name(definition), &names);
    let mut conditions = Vec::new();
    let mut add = |kind: &str, is_met: bool, reason: &str, message: &str| {
        let status = if is_met { "True" } else { "False" };
        let before = old
            .and_then(|old| condition(old, kind))
            .filter(|condition| condition.get("status") == Some(&json!(status)));
        let transition_time = before
            .and_then(|condition| condition.get("lastTransitionTime"))
            .cloned()
            .unwrap_or_else(|| json!(timestamp(now)));
        conditions.push(json!({"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": transition_time}));
    };
    match &conflict {
        None => add("NamesAccepted", true, "NoConflicts", "no conflicts found"),
        Some((reason, message)) => add("NamesAccepted", false, reason, message),
    }
    let was_established = old.is_some_and(|old| is_condition_true(old, "Established"));
    match (&conflict, was_established) {
        (None, _) | (_, true) => add(
            "Established",
            true,
            "InitialNamesAccepted",
            "the initial names have been accepted",
        ),
        (Some(_), false) => add(
            "Established",
            false,
            "NotAccepted",
            "not all names are accepted",
        ),
    }
    if object::is_terminating(definition) {
        add(
            "Terminating",
            true,
            "InstanceDeletionInProgress",
            "CustomResource deletion is in progress",
        );
    }
    // Clients may add conditions of their own through the status subresource.
    let given = definition
        .pointer("/status/conditions")
        .and_then(Value::as_array);
    let is_foreign = |condition: &&Value| {
        !matches!(
            object::text(condition, "/type"),
            "NamesAccepted" | "Established" | "Terminating"
        )
    };
    conditions.extend(given.into_iter().flatten().filter(is_foreign).cloned());
    let storage_versions = definition
        .pointer("/spec/versions")
        .and_then(Value::as_array)
        .into_iter()
        .flatten();
    let storage_versions = storage_versions
        .filter(|version| version.get("storage") == Some(&Value::Bool(true)))
        .filter_map(|version| version.get("name"));
    // After a storage migration, a client removes the old version through the status subresource.
    let mut stored: Vec<Value> = definition
        .pointer("/status/storedVersions")
        .and_then(Value::as_array)
        .cloned()
        .unwrap_or_default();
    for version in storage_versions {
        if !stored.contains(version) {
            stored.push(version.clone());
        }
    }
    let accepted = if conflict.is_none() {
        names
    } else {
        json!({"plural": "", "kind": ""})
    };
    let status =
        json!({"acceptedNames": accepted, "conditions": conditions, "storedVersions": stored});
    object::set_field(definition, "status", Some(status));
}

/// Returns the reason and the message if another CRD of the group uses one of the names. As in a cluster, the last conflict wins.
fn name_conflict(
    server: &Inner,
    group: &str,
    definition: &str,
    names: &Value,
) -> Option<(&'static str, String)> {
    let registry = server.registry();
    let (mut resources, mut kinds) = (Vec::new(), Vec::new());
    for other in registry.custom_in_group(group, definition) {
        resources.extend([other.plural.as_str(), other.singular.as_str()]);
        resources.extend(other.short_names.iter().map(String::as_str));
        kinds.extend([other.kind.as_str(), other.list_kind.as_str()]);
    }
    let checks = [
        ("plural", "PluralConflict", &resources),
        ("singular", "SingularConflict", &resources),
        ("shortNames", "ShortNamesConflict", &resources),
        ("kind", "KindConflict", &kinds),
        ("listKind", "ListKindConflict", &kinds),
    ];
    checks.into_iter().rev().find_map(|(field, reason, taken)| {
        let requested = match names.get(field)? {
            Value::Array(list) => list.as_slice(),
            name => std::slice::from_ref(name),
        };
        let mut requested = requested.iter().filter_map(Value::as_str);
        let name = requested.find(|name| taken.contains(name))?;
        Some((reason, format!("{name:?} is already in use")))
    })
}

/// Validates a CRD. Returns no errors for any other resource.
pub(crate) fn validate(
    resource: &Resource,
    definition: &Value,
    old: Option<&Value>,
) -> Vec<FieldError> {
    if &*resource.storage != STORAGE {
        return Vec::new();
    }
    let mut errors = Vec::new();
    if let Some(old) = old.filter(|old| is_condition_true(old, "Established")) {
        for (pointer, field) in [
            ("/spec/group", "spec.group"),
            ("/spec/scope", "spec.scope"),
            ("/spec/names/plural", "spec.names.plural"),
            ("/spec/names/kind", "spec.names.kind"),
        ] {
            if text(old, pointer) != text(definition, pointer) {
                errors.push(FieldError::invalid(
                    field,
                    &json!(text(definition, pointer)),
                    "field is immutable",
                ));
            }
        }
    }
    errors
}
