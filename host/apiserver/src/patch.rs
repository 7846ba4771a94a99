//! Handles PATCH requests: merge patch, JSON Patch, strategic merge patch and server-side apply.

use std::sync::Arc;

use configurator_schema::apply::{self, ApplyError, ApplyRequest};
use configurator_schema::managed::Writer;
use configurator_schema::{FieldError, patch as patches};
use http::StatusCode;
use serde_json::{Value, json};

use crate::call::{Call, Part, VerbResponse};
use crate::create::{self, WriteKind};
use crate::json_body::Purpose;
use crate::object::{self, LiveObject};
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::write::Admit as _;
use crate::{conversion, update};

pub(crate) async fn patch(
    server: &Arc<Inner>,
    call: &Call,
    name: &str,
    part: Part,
) -> Result<VerbResponse> {
    let kind = match call.media_type.as_str() {
        "application/merge-patch+json" => Kind::Merge,
        "application/json-patch+json" => Kind::Json,
        "application/strategic-merge-patch+json" if call.resource.custom.is_none() => {
            Kind::Strategic
        }
        "application/apply-patch+yaml" => return apply(server, call, name, part).await,
        _ => return Err(unsupported(call)),
    };
    let (document, duplicates) = call.body_for(if kind == Kind::Strategic {
        Purpose::StrategicPatch
    } else {
        Purpose::Patch
    })?;
    if call.query.force.is_some() {
        let error = FieldError::forbidden("force", "may not be specified for non-apply patch");
        return Err(Status::invalid_kind(
            "meta.k8s.io",
            "PatchOptions",
            "",
            &[error],
        ));
    }
    if kind != Kind::Json && !document.is_object() {
        let prefix = if kind == Kind::Merge {
            "error decoding patch: "
        } else {
            ""
        };
        return Err(Status::bad_request(format!(
            "{prefix}json: cannot unmarshal array into Go value of type map[string]interface {{}}"
        )));
    }
    let mut warnings = Vec::new();
    let outcome = server
        .commit(&call.target(name), call.query.dry_run, |live| {
            let live = live.ok_or_else(|| Status::not_found(&call.resource, name))?;
            warnings.clear();
            let desired = patched(call, live, kind, (&document, &duplicates), &mut warnings)?;
            Ok(update::Proposal::new(
                server,
                call,
                desired,
                part,
                WriteKind::Update,
            ))
        })
        .await?;
    update::response(call, &outcome, warnings)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Merge,
    Json,
    Strategic,
}

fn patched(
    call: &Call,
    live: &LiveObject,
    kind: Kind,
    (patch, duplicates): (&Value, &[String]),
    warnings: &mut Vec<String>,
) -> Result<Value> {
    let mut object = merged(call, live, kind, patch)?;
    update::check_name(&object, object::name(&live.value))?;
    // A stored object of a built-in kind is already decoded. Decode its large parts again only if the patch changed them.
    let is_decoded = call.resource.custom.is_none() && !conversion::is_converted(&call.resource);
    let unchanged = is_decoded.then(|| Unchanged::take(&mut object, &live.value));
    let decoded = create::decode(call, object, duplicates.to_vec(), warnings);
    let mut object = decoded.or_else(|status| {
        // Only the error quotes the patched object, so compute the object again here instead of keeping a copy.
        let quoted = match kind {
            Kind::Strategic => configurator_schema::field_error::format_go(patch),
            _ if call.resource.custom.is_some() => merged(call, live, kind, patch)?.to_string(),
            _ => to_ordered_json(&merged(call, live, kind, patch)?),
        };
        Err(invalid_patch(call, &quoted, status))
    })?;
    if let Some(unchanged) = unchanged {
        unchanged.restore(&mut object);
    }
    Ok(object)
}

/// The large parts of an object that a patch has not changed.
struct Unchanged {
    spec: Option<Value>,
    managed_fields: Option<Value>,
}

impl Unchanged {
    /// Removes the parts of `patched` that are the same in `stored`, and returns them.
    fn take(patched: &mut Value, stored: &Value) -> Self {
        let take = |parent: Option<&mut Value>, name: &str, pointer: &str| {
            let fields = parent?.as_object_mut()?;
            let is_same = fields.get(name) == object::at(stored, pointer);
            is_same.then(|| fields.remove(name))?
        };
        Self {
            spec: take(Some(patched), "spec", "/spec"),
            managed_fields: take(
                patched.get_mut("metadata"),
                "managedFields",
                "/metadata/managedFields",
            ),
        }
    }

    fn restore(self, object: &mut Value) {
        if self.spec.is_some() {
            object::set_field(object, "spec", self.spec);
        }
        if let Some(managed_fields) = self.managed_fields {
            object::set_meta(object, "managedFields", managed_fields);
        }
    }
}

/// Applies a patch to the served form of an object.
fn merged(call: &Call, live: &LiveObject, kind: Kind, patch: &Value) -> Result<Value> {
    let mut object = as_served(call, &live.value);
    let unprocessable = |error: patches::PatchError| {
        if !patch.is_array() {
            return Status::bad_request(
                "error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp",
            );
        }
        tracing::debug!("refused a JSON patch: {error}");
        let mut status = Status::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "Invalid",
            "the server rejected our request due to an error in our request",
        );
        status.details = Some(json!({}));
        status
    };
    match kind {
        Kind::Merge => patches::merge(&mut object, patch),
        Kind::Json => patches::json(&mut object, patch).map_err(unprocessable)?,
        Kind::Strategic => {
            let schema = call.resource.schema().ok_or_else(|| unsupported(call))?;
            patches::strategic(&schema, &mut object, patch)
                .map_err(|error| Status::unclassified(error.to_string()))?;
        }
    }
    Ok(object)
}

/// Reports an invalid patch if the server cannot decode the patched object.
fn invalid_patch(call: &Call, quoted: &str, status: Status) -> Status {
    let reason = status
        .message
        .split_once(" cannot be handled as a ")
        .and_then(|(_, rest)| rest.strip_prefix(call.resource.kind.as_str()))
        .and_then(|rest| rest.strip_prefix(": "));
    match reason {
        Some(reason) => {
            let error = FieldError::invalid("patch", &json!(quoted), reason);
            Status::invalid_kind("", "", "", &[error])
        }
        None => status,
    }
}

/// Serializes an object as a Kubernetes server does, with the metadata fields in declaration order.
fn to_ordered_json(object: &Value) -> String {
    const METADATA: [&str; 15] = [
        "name",
        "generateName",
        "namespace",
        "selfLink",
        "uid",
        "resourceVersion",
        "generation",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "labels",
        "annotations",
        "ownerReferences",
        "finalizers",
        "managedFields",
    ];
    const MANAGER: [&str; 7] = [
        "manager",
        "operation",
        "apiVersion",
        "time",
        "fieldsType",
        "fieldsV1",
        "subresource",
    ];
    let ordered = |map: &serde_json::Map<String, Value>,
                   names: &[&str],
                   inner: &dyn Fn(&str, &Value) -> String| {
        let known = names
            .iter()
            .filter_map(|name| Some((*name, map.get(*name)?)));
        let others = map
            .iter()
            .filter(|(name, _)| !names.contains(&name.as_str()));
        let fields: Vec<String> = known
            .chain(others.map(|(name, value)| (name.as_str(), value)))
            .map(|(name, value)| format!("{}:{}", json!(name), inner(name, value)))
            .collect();
        format!("{{{}}}", fields.join(","))
    };
    let plain = |_: &str, value: &Value| value.to_string();
    let in_metadata = |name: &str, value: &Value| match value {
        Value::Array(entries) if name == "managedFields" => {
            let entries: Vec<String> = entries
                .iter()
                .map(|entry| match entry {
                    Value::Object(entry) => ordered(entry, &MANAGER, &plain),
                    other => other.to_string(),
                })
                .collect();
            format!("[{}]", entries.join(","))
        }
        other => other.to_string(),
    };
    let in_object = |name: &str, value: &Value| match value {
        Value::Object(metadata) if name == "metadata" => ordered(metadata, &METADATA, &in_metadata),
        other => other.to_string(),
    };
    match object {
        Value::Object(map) => ordered(map, &[], &in_object),
        other => other.to_string(),
    }
}

/// Converts the stored object to the version of the request.
fn as_served(call: &Call, stored: &Value) -> Value {
    let mut object = conversion::to_served(&call.resource, stored.clone());
    object::set_field(
        &mut object,
        "apiVersion",
        Some(json!(call.resource.api_version())),
    );
    object
}

/// Handles a server-side apply. The body is the complete desired state of this manager.
async fn apply(server: &Arc<Inner>, call: &Call, name: &str, part: Part) -> Result<VerbResponse> {
    if call.query.field_manager.is_none() {
        let error = FieldError::required("fieldManager", "is required for apply patch");
        return Err(Status::invalid_kind(
            "meta.k8s.io",
            "PatchOptions",
            "",
            &[error],
        ));
    }
    let (document, duplicates) = call.document()?;
    let object_key = format!(
        "{}/{}",
        object::meta(&document, "namespace"),
        object::name(&document)
    );
    let config = create::decode_applied(call, document)?;
    update::check_name(&config, name)?;
    if object::at(&config, "/metadata/managedFields")
        .is_some_and(|fields| !fields.is_null() && *fields != json!([]))
    {
        return Err(Status::bad_request("metadata.managedFields must be nil"));
    }
    let schema = call.resource.schema().ok_or_else(|| unsupported(call))?;
    let api_version = call.resource.api_version();
    let mut first_attempt = Some(config);
    let mut compute = |live: Option<&LiveObject>| {
        // Retries are rare, so parse the body again instead of keeping a copy.
        let mut config = match first_attempt.take() {
            Some(config) => config,
            None => create::decode_applied(call, call.document()?.0)?,
        };
        if live.is_none() && part != Part::Main {
            return Err(Status::not_found(&call.resource, name));
        }
        if live.is_none() && !object::uid(&config).is_empty() {
            let reason = format!(
                "uid mismatch: the provided object specified uid {}, and no existing object was found",
                object::uid(&config)
            );
            return Err(Status::conflict(&call.resource, name, &reason));
        }
        let served = live.map(|live| as_served(call, &live.value));
        let revision = object::metadata_mut(&mut config).remove("resourceVersion");
        let request = ApplyRequest {
            schema: &schema,
            live: served.as_ref(),
            config: only_part(call, config, part),
            writer: Writer {
                manager: &call.manager,
                api_version: &api_version,
                subresource: part.subresource(),
                now: call.now(),
            },
            force: call.query.force.unwrap_or(false),
        };
        let mut desired =
            apply::apply(request).map_err(|error| apply_error_status(call, &object_key, error))?;
        desired = conversion::to_stored(&call.resource, desired);
        if let (Some(_), Some(Value::String(revision))) = (live, revision) {
            object::set_meta(&mut desired, "resourceVersion", json!(revision));
        }
        Ok(update::Proposal::new(
            server,
            call,
            desired,
            part,
            WriteKind::Applied,
        ))
    };
    if crate::quota::applies_to(server, call, name)? {
        // An invalid Pod must not use up the quota.
        compute(None)?.admit(None).await?;
        crate::quota::admit(server, call, name).await?;
    }
    let outcome = server
        .commit(&call.target(name), call.query.dry_run, compute)
        .await?;
    let warnings = match call.query.field_validation {
        crate::query::FieldValidation::Warn => crate::strict::messages(call, &duplicates, &[]),
        _ => Vec::new(),
    };
    update::response(call, &outcome, warnings)
}

/// Restricts an applied configuration to the requested part. The main resource ignores the status, and the `status` subresource ignores
/// everything else.
fn only_part(call: &Call, mut config: Value, part: Part) -> Value {
    match part {
        Part::Main if call.resource.status => object::set_field(&mut config, "status", None),
        Part::Status => {
            if let Value::Object(fields) = &mut config {
                fields.retain(|key, _| {
                    matches!(key.as_str(), "apiVersion" | "kind" | "metadata" | "status")
                });
            }
            if let Some(Value::Object(metadata)) = config.get_mut("metadata") {
                metadata.retain(|key, _| matches!(key.as_str(), "name" | "namespace" | "uid"));
            }
        }
        Part::Main | Part::Finalize | Part::Scale => {}
    }
    config
}

fn apply_error_status(call: &Call, object_key: &str, error: ApplyError) -> Status {
    match error {
        ApplyError::Malformed(reason) => Status::unclassified(format!(
            "failed to create typed patch object ({object_key}; {}, Kind={}): {reason}",
            call.resource.group_version(),
            call.resource.kind
        )),
        ApplyError::Conflicts(conflicts) => {
            let message = conflicts.to_string();
            let mut status = Status::new(StatusCode::CONFLICT, "Conflict", message);
            let causes: Vec<Value> = conflicts
                .0
                .iter()
                .map(|conflict| json!({"reason": "FieldManagerConflict", "message": conflict.message(), "field": conflict.field}))
                .collect();
            status.details = Some(json!({"causes": causes}));
            status
        }
    }
}

fn unsupported(call: &Call) -> Status {
    if call.resource.custom.is_some() {
        return Status::unsupported_media_type(
            "the body of the request was in an unknown format - accepted media types include: application/json-patch+json, \
             application/merge-patch+json, application/apply-patch+yaml",
        );
    }
    let mut status = Status::unsupported_media_type("415: Unsupported Media Type");
    status.details = Some(json!({}));
    status
}
