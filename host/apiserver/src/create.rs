//! POST: creates an object.

use std::sync::Arc;

use configurator_schema::managed::{self, Writer};
use configurator_schema::{FieldError, Reason, builtin_defaults, builtin_validate};
use http::StatusCode;
use serde_json::{Value, json};

use crate::call::{Call, Part, VerbResponse};
use crate::query::FieldValidation;
use crate::resource::{EVENTS_GROUP, Resource};
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::write::WriteAction;
use crate::{
    admission, conversion, crd, dynamic_admission, event, json_body, object, quota, strict,
};

/// The number of generated names to try.
const MAX_NAME_ATTEMPTS: usize = 8;

pub(crate) async fn create(server: &Arc<Inner>, call: &Call) -> Result<VerbResponse> {
    if call.resource.namespaced && call.path.namespace.is_none() {
        return Err(Status::method_not_allowed());
    }
    let mut warnings = Vec::new();
    let (document, duplicates) = call.document()?;
    let document = decode(call, document, duplicates, &mut warnings)?;
    let name = object::name(&document).to_owned();
    let prefix = object::meta(&document, "generateName").to_owned();
    if !name.is_empty() || prefix.is_empty() {
        return insert(server, call, document, WriteKind::Update, warnings).await;
    }
    let mut errors = admission::generate_name_errors(&call.resource, &prefix);
    if !errors.is_empty() {
        let mut object = document;
        let name = admission::generated_name(server, &prefix);
        object::set_meta(&mut object, "name", json!(name));
        errors.extend(admission::metadata_errors(&call.resource, &object));
        return Err(Status::invalid(&call.resource, &name, &errors));
    }
    for attempt in 1.. {
        let mut object = document.clone();
        let name = admission::generated_name(server, &prefix);
        object::set_meta(&mut object, "name", json!(name));
        match insert(server, call, object, WriteKind::Generated, warnings.clone()).await {
            Err(status) if status.reason == "AlreadyExists" && attempt < MAX_NAME_ATTEMPTS => {}
            result => return result,
        }
    }
    Err(Status::already_exists(&call.resource, &name))
}

async fn insert(
    server: &Arc<Inner>,
    call: &Call,
    object: Value,
    write_kind: WriteKind,
    mut warnings: Vec<String>,
) -> Result<VerbResponse> {
    let prepared = prepare(server, call, object, write_kind, &mut warnings).await?;
    let name = object::name(&prepared);
    if quota::applies_to(server, call, name)? {
        quota::admit(server, call, name).await?;
    }
    let target = call.target(name);
    let outcome = server
        .commit(&target, call.query.dry_run, |live| match live {
            Some(live) if object::is_terminating(&live.value) => {
                let mut status = Status::already_exists(&call.resource, name);
                status.message = format!("object is being deleted: {}", status.message);
                Err(status)
            }
            Some(_) => Err(Status::already_exists(&call.resource, name)),
            None => Ok(WriteAction::Put(prepared.clone())),
        })
        .await?;
    Ok(VerbResponse {
        code: StatusCode::CREATED,
        body: call.output.object(&call.resource, &outcome.object)?.into(),
        warnings,
    })
}

/// The kind of write, which determines whether field ownership is already recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteKind {
    /// A plain write. Field ownership is not recorded yet.
    Update,
    /// A plain creation whose name the server has generated.
    Generated,
    /// A server-side apply, which has already recorded field ownership.
    Applied,
}

/// Turns a decoded document into a new object in its stored form.
pub(crate) async fn prepare(
    server: &Inner,
    call: &Call,
    mut object: Value,
    write_kind: WriteKind,
    warnings: &mut Vec<String>,
) -> Result<Value> {
    let resource = &call.resource;
    if !object::meta(&object, "resourceVersion").is_empty() {
        return Err(Status::unclassified(
            "resourceVersion should not be set on objects to be created",
        ));
    }
    let sent_fields = object::metadata_mut(&mut object).remove("managedFields");
    let applied = match (write_kind, sent_fields) {
        (WriteKind::Applied, fields) => fields,
        (_, Some(fields)) => {
            object::set_meta(&mut object, "managedFields", fields);
            None
        }
        (_, None) => None,
    };
    for field in [
        "resourceVersion",
        "selfLink",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
    ] {
        object::set_meta(&mut object, field, Value::Null);
    }
    object::set_meta(&mut object, "uid", json!(admission::new_uid(server)));
    object::set_meta(
        &mut object,
        "creationTimestamp",
        json!(object::timestamp(call.now())),
    );
    if resource.custom.is_some() || resource.rules.generation {
        object::set_meta(&mut object, "generation", json!(1));
    }
    // The status can be set only through its subresource. Nodes are an exception, because they are registered with a status.
    if resource.status && !resource.is("", "nodes") && &*resource.storage != crd::STORAGE {
        object::set_field(&mut object, "status", None);
    }
    let inherits_labels =
        resource.is("batch", "jobs") && object.pointer("/metadata/labels").is_none();
    admission::take_string_data(resource, &mut object);
    set_defaults(resource, &mut object);
    // No manager owns the fields that the server adds after this point.
    match applied {
        Some(fields) => object::set_meta(&mut object, "managedFields", fields),
        None if write_kind != WriteKind::Applied => {
            record_ownership(call, None, &mut object, Part::Main)
        }
        None => {}
    }
    // A cluster generates a name only after the webhooks, which may choose one.
    let hides_name =
        write_kind == WriteKind::Generated && dynamic_admission::admitting(server, call).is_some();
    let generated = hides_name.then(|| object::metadata_mut(&mut object).remove("name"));
    mutate(server, call, &mut object, None).await?;
    if let Some(name) = generated
        .flatten()
        .filter(|_| object::name(&object).is_empty())
    {
        object::set_meta(&mut object, "name", name);
        set_defaults(resource, &mut object);
    }
    admission::prepare_create(server, resource, &mut object)?;
    if inherits_labels {
        admission::inherit_template_labels(&mut object);
    }
    if &*resource.storage == crd::STORAGE {
        crd::prepare_create(server, &mut object, call.now());
    }
    let mut errors = admission::metadata_errors(resource, &object);
    errors.extend(validate(resource, &object, None));
    errors.extend(crd::validate(resource, &object, None));
    let mut seen = Vec::new();
    errors.retain(|error| {
        !seen.contains(error) && {
            seen.push(error.clone());
            true
        }
    });
    if !errors.is_empty() {
        let name = object::name(&object).to_owned();
        return Err(Status::invalid(resource, &name, &errors));
    }
    dynamic_admission::validate(server, call, Some(&mut object), None, call.query.dry_run).await?;
    warnings.extend(admission::drop_duplicate_owners(&mut object));
    warnings.dedup();
    Ok(object)
}

/// Records which fields the manager of this request now owns.
pub(crate) fn record_ownership(
    call: &Call,
    before: Option<&Value>,
    object: &mut Value,
    part: Part,
) {
    let Some(schema) = call.resource.schema() else {
        return;
    };
    let api_version = call.resource.api_version();
    let writer = Writer {
        manager: &call.manager,
        api_version: &api_version,
        subresource: part.subresource(),
        now: call.now(),
    };
    if conversion::is_converted(&call.resource) {
        // Ownership is recorded under the field names of the client's API version.
        let before = before.map(|before| conversion::to_served(&call.resource, before.clone()));
        let mut served = conversion::to_served(&call.resource, object.clone());
        managed::record_update(&schema, before.as_ref(), &mut served, writer);
        let fields = served.pointer("/metadata/managedFields").cloned();
        object::set_meta(object, "managedFields", fields.unwrap_or_default());
        return;
    }
    managed::record_update(&schema, before, object, writer);
}

/// Lets the webhooks change an object, and applies the schema to the result.
pub(crate) async fn mutate(
    server: &Inner,
    call: &Call,
    object: &mut Value,
    old: Option<&Value>,
) -> Result<()> {
    if !dynamic_admission::mutate(server, call, object, old).await? {
        return Ok(());
    }
    let resource = &call.resource;
    if !conversion::is_converted(resource)
        && let Some(schema) = resource.schema()
    {
        schema.prune(object);
        check_fields(call, object, Vec::new(), &mut Vec::new())?;
    }
    set_defaults(resource, object);
    Ok(())
}

pub(crate) fn set_defaults(resource: &Resource, object: &mut Value) {
    if let Some(custom) = &resource.custom {
        custom.set_defaults(object);
    } else {
        let (group, version) = conversion::stored_version(resource);
        builtin_defaults(group, version, &resource.kind, object);
    }
}

pub(crate) fn validate(
    resource: &Resource,
    object: &Value,
    old: Option<&Value>,
) -> Vec<FieldError> {
    if let Some(custom) = &resource.custom {
        match custom.schema() {
            Some(schema) => schema.validate(object, old),
            None => vec![FieldError::internal(
                "",
                "the stored schema is invalid; update the CustomResourceDefinition",
            )],
        }
    } else if resource.group == EVENTS_GROUP {
        if old.is_none() && object.get("eventTime").is_none_or(Value::is_null) {
            return vec![FieldError::required("eventTime", "")];
        }
        let mut errors = builtin_validate("", "v1", "Event", object, old);
        if old.is_none() {
            errors.extend(event::reporting_errors(object));
        }
        errors
    } else {
        let (group, version) = conversion::stored_version(resource);
        let mut errors = builtin_validate(group, version, &resource.kind, object, old);
        // The cleanup finalizer of a CRD has no slash, so the rules of the core group would reject it.
        errors.retain(|error| {
            &*resource.storage != crd::STORAGE || !error.path.starts_with("metadata.finalizers")
        });
        errors
    }
}

/// Decodes a document as an object of the resource. Checks its kind, namespace, unknown fields and types.
pub(crate) fn decode(
    call: &Call,
    mut document: Value,
    duplicates: Vec<String>,
    warnings: &mut Vec<String>,
) -> Result<Value> {
    let resource = &call.resource;
    check_kind(resource, &mut document)?;
    check_namespace(call, &mut document)?;
    check_fields(call, &mut document, duplicates, warnings)?;
    Ok(conversion::to_stored(resource, document))
}

fn check_kind(resource: &Resource, document: &mut Value) -> Result<()> {
    if !document.is_object() {
        return Err(Status::bad_request(format!(
            "the object provided is unrecognized (must be of type {})",
            resource.kind
        )));
    }
    let expected = resource.api_version();
    let field = |name: &str| {
        document
            .get(name)
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned()
    };
    let (kind, api_version) = (field("kind"), field("apiVersion"));
    if resource.custom.is_some() && kind.is_empty() {
        let body = document.to_string();
        let reason = format!("Object 'Kind' is missing in '{body}'");
        return Err(json_body::unrecognized(
            &resource.kind,
            &reason,
            body.as_bytes(),
        ));
    }
    if resource.custom.is_some() && api_version.is_empty() {
        return Err(Status::bad_request(format!(
            "the API version in the data () does not match the expected API version ({expected})"
        )));
    }
    if !kind.is_empty() && kind != resource.kind
        || !api_version.is_empty() && api_version != expected
    {
        let version = version_of(if api_version.is_empty() {
            &expected
        } else {
            &api_version
        });
        let given = if kind.is_empty() {
            &resource.kind
        } else {
            &kind
        };
        let given_version = if api_version.is_empty() {
            &expected
        } else {
            &api_version
        };
        if resource.custom.is_some() {
            if kind == resource.kind {
                return Err(Status::bad_request(format!(
                    "the API version in the data ({api_version}) does not match the expected API version ({expected})"
                )));
            }
            let error =
                FieldError::invalid("kind", &json!(kind), format!("must be {}", resource.kind));
            let name = object::name(document);
            return Err(Status::invalid_kind(&resource.group, &kind, name, &[error]));
        }
        let group = |version: &str| {
            version
                .split_once('/')
                .map_or("core", |(group, _)| group)
                .split('.')
                .next()
                .unwrap_or_default()
                .to_owned()
        };
        let reason = if is_known_kind(given_version, given) {
            format!(
                "converting ({version}.{given}) to ({}.{}): unknown conversion",
                group(&expected),
                resource.kind
            )
        } else {
            format!(
                "no kind {given:?} is registered for version {given_version:?} in scheme \"pkg/runtime/scheme.go:111\""
            )
        };
        return Err(Status::bad_request(format!(
            "{given} in version {version:?} cannot be handled as a {}: {reason}",
            resource.kind
        )));
    }
    object::set_field(document, "kind", Some(json!(resource.kind)));
    object::set_field(document, "apiVersion", Some(json!(expected)));
    match document.get("metadata") {
        None | Some(Value::Null) => object::set_field(document, "metadata", Some(json!({}))),
        Some(Value::Object(_)) => {}
        Some(_) => {
            return Err(Status::bad_request(format!(
                "{} in version {:?} cannot be handled as a {0}: metadata must be an object",
                resource.kind, resource.version
            )));
        }
    }
    Ok(())
}

/// Returns the offset at which a string stops being valid base64, or `None` if it is valid.
fn illegal_base64_offset(value: &Value) -> Option<usize> {
    use base64::Engine as _;
    let text = value.as_str()?;
    base64::engine::general_purpose::STANDARD
        .decode(text)
        .err()?;
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/' | b'=');
    Some(
        text.bytes()
            .position(|byte| !is_legal(byte))
            .unwrap_or(text.len()),
    )
}

fn is_known_kind(api_version: &str, kind: &str) -> bool {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    configurator_schema::builtin(group, version, kind).is_some()
}

fn version_of(api_version: &str) -> &str {
    api_version.rsplit('/').next().unwrap_or(api_version)
}

fn check_namespace(call: &Call, document: &mut Value) -> Result<()> {
    let given = object::meta(document, "namespace").to_owned();
    match &call.path.namespace {
        Some(namespace) if given.is_empty() => {
            object::set_meta(document, "namespace", json!(namespace))
        }
        Some(namespace) if *namespace != given => {
            return Err(Status::bad_request(
                "the namespace of the provided object does not match the namespace sent on the request",
            ));
        }
        Some(_) => {}
        None if !call.resource.namespaced => object::set_meta(document, "namespace", Value::Null),
        None => {}
    }
    Ok(())
}

/// Removes unknown fields and reports them as `fieldValidation` specifies. Rejects values of the wrong type.
pub(crate) fn check_fields(
    call: &Call,
    document: &mut Value,
    duplicates: Vec<String>,
    warnings: &mut Vec<String>,
) -> Result<()> {
    let resource = &call.resource;
    let Some(schema) = resource.schema() else {
        return Ok(());
    };
    let refuse = |reason: String| {
        Status::bad_request(format!(
            "{} in version {:?} cannot be handled as a {0}: {reason}",
            resource.kind, resource.version
        ))
    };
    if resource.custom.is_some() {
        if let Some(metadata) = document.get_mut("metadata") {
            configurator_schema::canonicalize_metadata(metadata);
        }
    } else {
        schema.canonicalize(document);
        if let Some(reason) = schema.unmarshal_error(document) {
            return Err(refuse(reason));
        }
        let type_errors: Vec<String> = schema
            .validate(document, None)
            .iter()
            .filter(|error| error.reason == Reason::TypeInvalid)
            .map(ToString::to_string)
            .collect();
        if !type_errors.is_empty() {
            return Err(refuse(type_errors.join(", ")));
        }
        for field in ["data", "binaryData"] {
            if (resource.is("", "secrets")
                || field == "binaryData" && resource.is("", "configmaps"))
                && let Some(data) = document.get(field).and_then(Value::as_object)
                && let Some(offset) = data.values().find_map(illegal_base64_offset)
            {
                return Err(refuse(format!(
                    "illegal base64 data at input byte {offset}"
                )));
            }
        }
    }
    let unknown = schema.prune(document);
    if duplicates.is_empty() && unknown.is_empty() {
        return Ok(());
    }
    let messages = || strict::messages(call, &duplicates, &unknown);
    match call.query.field_validation {
        FieldValidation::Ignore => {}
        FieldValidation::Warn => warnings.extend(messages()),
        FieldValidation::Strict => {
            return Err(refuse(format!(
                "strict decoding error: {}",
                messages().join(", ")
            )));
        }
    }
    Ok(())
}

/// `pods/x/binding`: assigns a Pod to a Node.
pub(crate) async fn bind(server: &Arc<Inner>, call: &Call, name: &str) -> Result<VerbResponse> {
    let (document, _) = call.document()?;
    let target = call.target(name);
    if object::text(&document, "/target/name").is_empty() {
        return Err(Status::unclassified("target.name: Required value"));
    }
    let node = document
        .pointer("/target/name")
        .and_then(Value::as_str)
        .unwrap_or_default()
        .to_owned();
    server
        .commit(&target, call.query.dry_run, |live| {
            let live = live.ok_or_else(|| Status::not_found(&call.resource, name))?;
            let mut pod = live.value.clone();
            if !pod
                .pointer("/spec/nodeName")
                .and_then(Value::as_str)
                .unwrap_or_default()
                .is_empty()
            {
                let reason = format!("pod {name} is already assigned to node {:?}", object::text(&pod, "/spec/nodeName"));
                let mut status = Status::conflict(&call.resource, name, &reason);
                status.message = status.message.replacen("on pods", "on pods/binding", 1);
                status.details = Some(json!({"name": name, "kind": "pods/binding"}));
                return Err(status);
            }
            object::child_mut(&mut pod, "spec").insert("nodeName".to_owned(), json!(node));
            let scheduled = json!({
                "type": "PodScheduled", "status": "True", "lastProbeTime": null, "lastTransitionTime": object::timestamp(call.now())
            });
            let status = object::child_mut(&mut pod, "status");
            let conditions = status.entry("conditions").or_insert_with(|| json!([]));
            if let Value::Array(conditions) = conditions {
                conditions.retain(|existing| existing.get("type") != Some(&json!("PodScheduled")));
                conditions.push(scheduled);
            }
            Ok(WriteAction::Put(pod))
        })
        .await?;
    created()
}

/// Returns the response to a POST that stores no object of its own.
pub(crate) fn created() -> Result<VerbResponse> {
    let mut response = VerbResponse::value(
        &json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}),
    )?;
    response.code = StatusCode::CREATED;
    Ok(response)
}

/// Decodes the configuration of an apply, which must include its kind and version. Its fields are validated against the schema later.
pub(crate) fn decode_applied(call: &Call, mut document: Value) -> Result<Value> {
    let resource = &call.resource;
    let text = |field: &str| {
        document
            .get(field)
            .and_then(Value::as_str)
            .unwrap_or_default()
    };
    if text("kind") != resource.kind || text("apiVersion") != resource.api_version() {
        let version = match text("apiVersion") {
            "" => "/".to_owned(),
            core if !core.contains('/') => format!("/{core}"),
            other => other.to_owned(),
        };
        return Err(Status::bad_request(format!(
            "invalid object type: {version}, Kind={}",
            text("kind")
        )));
    }
    check_namespace(call, &mut document)?;
    if resource.custom.is_some()
        && let Some(metadata) = document.get_mut("metadata")
    {
        configurator_schema::canonicalize_metadata(metadata);
    }
    Ok(document)
}
