//! The body of a `create`, `replace` or `apply`, which is a whole object.

use std::sync::Arc;

use serde_json::{Map, Value};

use super::fields::Fields;
use super::{generated_name, precondition_fields};
use crate::request::{KubernetesRequest, api_version};
use crate::text::quoted;

/// The top-level fields that identify an object.
pub(super) const TYPE_FIELDS: [&str; 3] = ["apiVersion", "kind", "metadata"];
/// The `metadata` fields that name an object.
pub(super) const NAME_FIELDS: [&str; 3] = ["name", "namespace", "generateName"];

/// Returns the body, with the type and the name of the request filled in where they are missing.
///
/// # Errors
/// Fails if the body differs from the request. The message names the field.
pub(super) fn complete(request: &KubernetesRequest) -> Result<Arc<str>, String> {
    let body = request
        .body
        .as_ref()
        .ok_or_else(|| format!("`{}` needs `resource-body`", request.verb.name()))?;
    let fields = Fields::of(body.as_str(), "the body", &TYPE_FIELDS)?;
    let mut is_complete = request.precondition.is_none();
    let api_version = api_version(&request.group, &request.version);
    if request.subresource.is_none() {
        is_complete &= check_field(&fields, "apiVersion", &api_version)?;
        if !request.kind.is_empty() {
            is_complete &= check_field(&fields, "kind", &request.kind)?;
        }
    }
    let metadata = Fields::of(
        fields.get("metadata").unwrap_or("{}"),
        "the `metadata` of the body",
        &NAME_FIELDS,
    )?;
    is_complete &= check_field(&metadata, "name", &request.name)?;
    is_complete &= match request.namespace.as_str() {
        "" if metadata.get("namespace").is_none() => true,
        namespace => check_field(&metadata, "namespace", namespace)?,
    };
    check_generate_name(&metadata, request)?;
    if request.group.is_empty() && request.plural == "secrets" && body.as_str().contains("null") {
        check_values(&body.to_value())?;
    }
    if is_complete {
        return Ok(body.shared());
    }
    let mut object: Map<String, Value> =
        (body.read()).map_err(|error| format!("the body is not an object: {error}"))?;
    if request.subresource.is_none() {
        object.insert("apiVersion".into(), api_version.into());
        if !request.kind.is_empty() {
            object.insert("kind".into(), request.kind.as_str().into());
        }
    }
    let mut metadata = take_metadata(&mut object);
    if !request.name.is_empty() {
        metadata.insert("name".into(), request.name.as_str().into());
    }
    if !request.namespace.is_empty() {
        metadata.insert("namespace".into(), request.namespace.as_str().into());
    }
    if let Some(precondition) = &request.precondition {
        for (field, value) in precondition_fields(precondition) {
            metadata.insert(field.into(), value);
        }
    }
    object.insert("metadata".into(), Value::Object(metadata));
    Ok(Value::Object(object).to_string().into())
}

/// Refuses a null in the data of a Secret. A server would replace the live value with an empty one.
fn check_values(secret: &Value) -> Result<(), String> {
    let maps = ["data", "stringData"].map(|field| secret.get(field)?.as_object());
    let mut values = maps.into_iter().flatten().flatten();
    match values.find(|(_, value)| value.is_null()) {
        Some((key, _)) => Err(format!(
            "the Secret has a null for the key {}, which Kubernetes would store as an empty value; leave the key out, or give it a text",
            quoted(key)
        )),
        None => Ok(()),
    }
}

/// Returns whether the field is present. An empty field counts as missing.
///
/// # Errors
/// Fails if the field has a value other than `expected`. The message describes the difference.
fn check_field(fields: &Fields<'_>, field: &str, expected: &str) -> Result<bool, String> {
    let Some(text) = fields.get(field) else {
        return Ok(false);
    };
    if fields.has_value(field, expected) {
        return Ok(true);
    }
    if fields.has_value(field, "") {
        return Ok(false);
    }
    Err(mismatch_message(field, text, expected))
}

pub(super) fn mismatch_message(field: &str, text: &str, expected: &str) -> String {
    format!(
        "the body has {} as `{field}`, but the request has {expected:?}",
        quoted(text.trim_matches('"'))
    )
}

/// Checks that a server could have generated the name from `generateName`, which servers use as a prefix.
fn check_generate_name(metadata: &Fields<'_>, request: &KubernetesRequest) -> Result<(), String> {
    let Some(text) = metadata.get("generateName") else {
        return Ok(());
    };
    match metadata.string("generateName") {
        Some(prefix) if request.name.starts_with(generated_name::truncated(&prefix)) => Ok(()),
        _ => Err(mismatch_message("generateName", text, &request.name)),
    }
}

/// Removes and returns an object's metadata. Returns an empty map if the metadata is missing.
pub(super) fn take_metadata(object: &mut Map<String, Value>) -> Map<String, Value> {
    match object.remove("metadata") {
        Some(Value::Object(metadata)) => metadata,
        _ => Map::new(),
    }
}
