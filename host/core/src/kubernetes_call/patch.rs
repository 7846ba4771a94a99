//! The body of a patch. It may change anything but the identity of the object.

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::body::{NAME_FIELDS, TYPE_FIELDS, mismatch_message, take_metadata};
use super::fields::{Fields, fold_case};
use super::precondition_fields;
use crate::request::{KubernetesRequest, PatchType, api_version};
use crate::text::quoted;

/// The strategic merge patch directives that replace or delete their enclosing object.
const DIRECTIVES: [&str; 2] = ["$patch", "$retainKeys"];

/// Returns the body of a patch, with the preconditions in the form of its patch type.
///
/// # Errors
/// Fails if the body is not a valid patch of its type, or if it changes `apiVersion`, `kind` or the name.
pub(super) fn prepare_body(request: &KubernetesRequest) -> Result<Arc<str>, String> {
    let body = request
        .body
        .as_ref()
        .ok_or_else(|| "`patch` needs `resource-body`".to_owned())?;
    match request.patch_type {
        PatchType::Json => json_patch(body.as_str(), request),
        PatchType::Merge | PatchType::Strategic => merge_patch(body.as_str(), request),
    }
}

fn merge_patch(body: &str, request: &KubernetesRequest) -> Result<Arc<str>, String> {
    let fields = Fields::of(body, "the patch", &TYPE_FIELDS)?;
    let metadata = fields.raw("metadata").unwrap_or("{}");
    let metadata = Fields::of(metadata, "the `metadata` of the patch", &NAME_FIELDS)?;
    if request.patch_type == PatchType::Strategic {
        let mut names = fields.names().chain(metadata.names());
        if let Some(directive) = names.find(|name| DIRECTIVES.contains(name)) {
            return Err(format!(
                "the patch has `{directive}` where it can change the identity of the object"
            ));
        }
    }
    let api_version = api_version(&request.group, &request.version);
    // A subresource has its own `apiVersion` and `kind`.
    if request.subresource.is_none() {
        check_unchanged(&fields, "apiVersion", &api_version)?;
        check_unchanged(&fields, "kind", &request.kind)?;
    }
    check_unchanged(&metadata, "name", &request.name)?;
    check_unchanged(&metadata, "namespace", &request.namespace)?;
    if metadata.raw("generateName").is_some() {
        return Err("the patch changes `generateName`".to_owned());
    }
    let Some(precondition) = &request.precondition else {
        return Ok(body.into());
    };
    let mut object = match serde_json::from_str(body) {
        Ok(Value::Object(object)) => object,
        _ => Map::new(),
    };
    let mut metadata = take_metadata(&mut object);
    for (field, value) in precondition_fields(precondition) {
        metadata.insert(field.into(), value);
    }
    object.insert("metadata".into(), Value::Object(metadata));
    Ok(Value::Object(object).to_string().into())
}

/// Checks that the patch leaves the field out or repeats its value.
fn check_unchanged(fields: &Fields<'_>, field: &str, expected: &str) -> Result<(), String> {
    match fields.raw(field) {
        None => Ok(()),
        Some(_) if fields.has_value(field, expected) && !expected.is_empty() => Ok(()),
        Some(text) => Err(mismatch_message(field, text, expected)),
    }
}

/// One operation of a JSON Patch (RFC 6902).
#[derive(Deserialize, Serialize)]
struct PatchOperation<'a> {
    op: Operator,
    #[serde(borrow)]
    path: Cow<'a, str>,
    #[serde(borrow, skip_serializing_if = "Option::is_none")]
    from: Option<Cow<'a, str>>,
    #[serde(
        borrow,
        default,
        deserialize_with = "present",
        skip_serializing_if = "Option::is_none"
    )]
    value: Option<&'a RawValue>,
}

/// Reads a field that is present. Unlike serde's default, it keeps `null` as a value.
fn present<'a, D: Deserializer<'a>>(field: D) -> Result<Option<&'a RawValue>, D::Error> {
    Deserialize::deserialize(field).map(Some)
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
enum Operator {
    Add,
    Remove,
    Replace,
    Move,
    Copy,
    Test,
}

fn json_patch(body: &str, request: &KubernetesRequest) -> Result<Arc<str>, String> {
    let sent: Vec<PatchOperation<'_>> = serde_json::from_str(body).map_err(|error| {
        let (line, column) = (error.line(), error.column());
        format!("the body is not a JSON Patch (RFC 6902): line {line}, column {column}")
    })?;
    for operation in &sent {
        // A move also removes its source.
        let written = match operation.op {
            Operator::Test => [None, None],
            Operator::Move => [Some(&operation.path), operation.from.as_ref()],
            Operator::Add | Operator::Remove | Operator::Replace | Operator::Copy => {
                [Some(&operation.path), None]
            }
        };
        for pointer in [Some(&operation.path), operation.from.as_ref()]
            .into_iter()
            .flatten()
        {
            // Some servers ignore the text before the first slash.
            if !pointer.is_empty() && !pointer.starts_with('/') {
                return Err(format!(
                    "the patch has a path without a leading slash: {}",
                    quoted(pointer)
                ));
            }
        }
        for pointer in written.into_iter().flatten() {
            if is_identity(pointer) {
                return Err(format!(
                    "the patch changes {}, which would change the identity of the object",
                    quoted(pointer)
                ));
            }
        }
    }
    let tests: Vec<(String, Box<RawValue>)> = request
        .precondition
        .iter()
        .flat_map(precondition_fields)
        .filter_map(|(field, value)| {
            let value = RawValue::from_string(value.to_string()).ok()?;
            Some((format!("/metadata/{field}"), value))
        })
        .collect();
    let tests = tests.iter().map(|(path, value)| PatchOperation {
        op: Operator::Test,
        path: Cow::Borrowed(path),
        from: None,
        value: Some(value),
    });
    let all: Vec<PatchOperation<'_>> = tests.chain(sent).collect();
    serde_json::to_string(&all)
        .map(Into::into)
        .map_err(|error| format!("the patch cannot be written: {error}"))
}

/// Returns whether a pointer names a field of the object's identity, or a parent of one.
fn is_identity(pointer: &str) -> bool {
    let mut tokens = pointer
        .split('/')
        .skip(1)
        .map(|token| fold_case(&token.replace("~1", "/").replace("~0", "~")));
    let is_any =
        |names: &[&str], token: &str| names.iter().any(|name| name.eq_ignore_ascii_case(token));
    match (tokens.next(), tokens.next()) {
        (None, _) => true,
        (Some(first), None) => is_any(&TYPE_FIELDS, &first),
        (Some(first), Some(second)) => match first.as_str() {
            "metadata" => is_any(&NAME_FIELDS, &second),
            _ => is_any(&["apiVersion", "kind"], &first),
        },
    }
}
