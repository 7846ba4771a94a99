//! Handles PUT requests, which replace an object or one part of it. Also contains the rules that apply to every update.

use std::sync::Arc;

use configurator_schema::FieldError;
use futures::future::BoxFuture;
use http::StatusCode;
use serde_json::{Value, json};

use crate::call::{Call, Part, VerbResponse};
use crate::create::{self, WriteKind};
use crate::object::{self, LiveObject};
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::write::{Admit, Outcome, WriteAction};
use crate::{admission, crd, dynamic_admission};

pub(crate) async fn replace(
    server: &Arc<Inner>,
    call: &Call,
    name: &str,
    part: Part,
) -> Result<VerbResponse> {
    let mut warnings = Vec::new();
    let (document, duplicates) = call.document()?;
    let document = create::decode(call, document, duplicates, &mut warnings)?;
    check_name(&document, name)?;
    let creates = call.resource.rules.create_on_update && part == Part::Main;
    let mut first_attempt = Some(document);
    let compute = |live: Option<&LiveObject>| {
        // Retries are rare, so parse the body again instead of keeping a copy.
        let document = match first_attempt.take() {
            Some(document) => document,
            None => create::decode(call, call.document()?.0, Vec::new(), &mut Vec::new())?,
        };
        match live {
            Some(_) => {
                let revision = object::meta(&document, "resourceVersion");
                if revision.is_empty()
                    && (call.resource.custom.is_some() || !call.resource.rules.unconditional_update)
                {
                    let error = FieldError::invalid(
                        "metadata.resourceVersion",
                        &json!(0),
                        "must be specified for an update",
                    );
                    // For a custom kind, a Kubernetes server reports the resource name instead of the kind.
                    let kind = match &call.resource.custom {
                        Some(_) => &call.resource.plural,
                        None => &call.resource.kind,
                    };
                    return Err(Status::invalid_kind(
                        &call.resource.group,
                        kind,
                        name,
                        &[error],
                    ));
                }
            }
            None if creates && object::meta(&document, "resourceVersion").is_empty() => {}
            None => return Err(Status::not_found(&call.resource, name)),
        }
        Ok(Proposal::new(
            server,
            call,
            document,
            part,
            WriteKind::Update,
        ))
    };
    let outcome = server
        .commit(&call.target(name), call.query.dry_run, compute)
        .await?;
    response(call, &outcome, warnings)
}

/// Checks that an object has the name that the URL gives.
pub(crate) fn check_name(document: &Value, name: &str) -> Result<()> {
    match object::name(document) {
        "" => Err(Status::bad_request(format!(
            "the name of the object ({name} based on URL) was undeterminable: name must be provided"
        ))),
        given if given != name => Err(Status::bad_request(format!(
            "the name of the object ({given}) does not match the name on the URL ({name})"
        ))),
        _ => Ok(()),
    }
}

/// Returns the response to a PUT or PATCH, with the written object.
pub(crate) fn response(
    call: &Call,
    outcome: &Outcome,
    warnings: Vec<String>,
) -> Result<VerbResponse> {
    let code = if outcome.created {
        StatusCode::CREATED
    } else {
        StatusCode::OK
    };
    Ok(VerbResponse {
        code,
        body: call.output.object(&call.resource, &outcome.object)?.into(),
        warnings,
    })
}

/// The object that a request wants to store, before admission. It creates the object if none exists.
pub(crate) struct Proposal<'r> {
    server: &'r Inner,
    call: &'r Call,
    desired: Value,
    part: Part,
    write_kind: WriteKind,
}

impl<'r> Proposal<'r> {
    pub(crate) fn new(
        server: &'r Inner,
        call: &'r Call,
        desired: Value,
        part: Part,
        write_kind: WriteKind,
    ) -> Self {
        Self {
            server,
            call,
            desired,
            part,
            write_kind,
        }
    }
}

impl Admit for Proposal<'_> {
    fn admit<'a>(self, live: Option<&'a LiveObject>) -> BoxFuture<'a, Result<WriteAction>>
    where
        Self: 'a,
    {
        Box::pin(async move {
            let (server, call, desired) = (self.server, self.call, self.desired);
            match live {
                Some(live) => change(server, call, live, desired, self.part, self.write_kind).await,
                None => create::prepare(server, call, desired, self.write_kind, &mut Vec::new())
                    .await
                    .map(WriteAction::Put),
            }
        })
    }
}

/// Computes the write that updates a stored object to `desired`.
///
/// `desired` is a whole object, but the update takes only `part` from it. The server writes nothing if only the timestamps of managed
/// fields would change.
async fn change(
    server: &Inner,
    call: &Call,
    live: &LiveObject,
    mut desired: Value,
    part: Part,
    write_kind: WriteKind,
) -> Result<WriteAction> {
    let resource = &call.resource;
    let old = &live.value;
    let name = object::name(old);
    let revision = object::meta(&desired, "resourceVersion");
    if !revision.is_empty() && revision != object::meta(old, "resourceVersion") {
        return Err(Status::modified(resource, name));
    }
    let uid = object::uid(&desired);
    if !uid.is_empty() && uid != object::uid(old) {
        return Err(if call.is_patch {
            let error = FieldError::invalid("metadata.uid", &json!(uid), "field is immutable");
            Status::invalid(resource, name, &[error.clone(), error])
        } else {
            let reason = format!(
                "StorageError: invalid object, Code: 4, Key: {}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: \
                 UID in precondition: {uid}, UID in object meta: {}",
                registry_key(call, name),
                object::uid(old)
            );
            Status::conflict(resource, name, &reason)
        });
    }
    let sent_fields = object::metadata_mut(&mut desired).remove("managedFields");
    let sent_entries = sent_fields
        .as_ref()
        .and_then(Value::as_array)
        .map(Vec::as_slice);
    let has_entries = sent_entries.is_some_and(|entries| !entries.is_empty());
    let cleared = write_kind == WriteKind::Update
        && sent_entries.is_some_and(|entries| entries.is_empty() || entries == [json!({})]);
    desired = keep_other_parts(resource, old, desired, part);
    if !object::is_terminating(old) {
        refuse_deletion_fields(resource, name, &desired)?;
    }
    // Only the server sets these fields.
    for field in [
        "uid",
        "creationTimestamp",
        "deletionTimestamp",
        "deletionGracePeriodSeconds",
        "generation",
        "resourceVersion",
        "name",
        "namespace",
    ] {
        let stored = old.get("metadata").and_then(|metadata| metadata.get(field));
        if stored.is_none() || object::metadata_mut(&mut desired).get(field) != stored {
            object::set_meta(&mut desired, field, stored.cloned().unwrap_or_default());
        }
    }
    object::set_meta(&mut desired, "selfLink", Value::Null);
    if part == Part::Main || part == Part::Scale {
        admission::prepare_update(server, resource, old, &mut desired)?;
    }
    create::set_defaults(resource, &mut desired);
    // An earlier release may have stored the object with other defaults. That difference must not count as a change of an immutable field.
    let may_differ = resource.custom.is_none()
        && (old.get("spec") != desired.get("spec") || resource.kind == "PriorityClass");
    let normalized = may_differ.then(|| {
        let mut old = old.clone();
        create::set_defaults(resource, &mut old);
        old
    });
    let old = normalized.as_ref().unwrap_or(old);
    // The writer owns the changes that it sent, and none that a webhook makes.
    let unmutated = dynamic_admission::admitting(server, call).map(|_| desired.clone());
    create::mutate(server, call, &mut desired, Some(old)).await?;
    if let Some(sent) = unmutated.as_ref().filter(|_| part == Part::Status) {
        desired = keep_other_parts(resource, sent, desired, part);
    }
    if &*resource.storage == crd::STORAGE {
        crd::prepare_update(server, old, &mut desired, call.now());
    }
    if object::is_terminating(old) {
        refuse_new_finalizers(resource, old, &desired)?;
    }
    let mut errors = admission::metadata_errors(resource, &desired);
    errors.extend(create::validate(resource, &desired, Some(old)));
    errors.extend(crd::validate(resource, &desired, Some(old)));
    let mut seen = Vec::new();
    errors.retain(|error| {
        !seen.contains(error) && {
            seen.push(error.clone());
            true
        }
    });
    if !errors.is_empty() {
        return Err(Status::invalid(resource, name, &errors));
    }
    crate::resize::admit(server, resource, old, &desired)?;
    if (resource.custom.is_some() || resource.rules.generation)
        && increments_generation(resource, old, &desired, part)
    {
        let generation = object::at(old, "/metadata/generation")
            .and_then(Value::as_i64)
            .unwrap_or(0);
        object::set_meta(&mut desired, "generation", json!(generation + 1));
    }
    if cleared {
        object::set_meta(&mut desired, "managedFields", Value::Null);
    } else if write_kind == WriteKind::Update {
        if part == Part::Main && has_entries {
            object::set_meta(
                &mut desired,
                "managedFields",
                sent_fields.unwrap_or_default(),
            );
        }
        match unmutated {
            None => create::record_ownership(call, Some(old), &mut desired, part),
            Some(mut sent) => {
                move_managed_fields(&mut desired, &mut sent);
                create::record_ownership(call, Some(old), &mut sent, part);
                move_managed_fields(&mut sent, &mut desired);
            }
        }
    } else {
        object::set_meta(
            &mut desired,
            "managedFields",
            sent_fields.unwrap_or_default(),
        );
    }
    dynamic_admission::validate(
        server,
        call,
        Some(&mut desired),
        Some(old),
        call.query.dry_run,
    )
    .await?;
    if equal_ignoring_timestamps(old, &desired) {
        return Ok(WriteAction::Keep);
    }
    Ok(put_or_finish(resource, desired))
}

fn move_managed_fields(from: &mut Value, to: &mut Value) {
    let fields = object::metadata_mut(from).remove("managedFields");
    object::set_meta(to, "managedFields", fields.unwrap_or_default());
}

/// Returns the etcd key under which a Kubernetes server would store the object.
fn registry_key(call: &Call, name: &str) -> String {
    let resource = &call.resource;
    let group = match &resource.custom {
        Some(_) => format!("{}/", resource.group),
        None => String::new(),
    };
    let namespace = match &call.path.namespace {
        Some(namespace) => format!("{namespace}/"),
        None => String::new(),
    };
    format!("/registry/{group}{}/{namespace}{name}", resource.plural)
}

/// Returns the write for an object. The write removes a terminating object that has no finalizers left, and stores any other object.
pub(crate) fn put_or_finish(resource: &Resource, object: Value) -> WriteAction {
    let held_by_spec = resource.is("", "namespaces")
        && object
            .pointer("/spec/finalizers")
            .and_then(Value::as_array)
            .is_some_and(|finalizers| !finalizers.is_empty());
    let is_held = held_by_spec || crate::grace::is_running(resource, &object);
    if object::is_terminating(&object) && !object::has_finalizers(&object) && !is_held {
        WriteAction::Finish(object)
    } else {
        WriteAction::Put(object)
    }
}

/// Returns the stored object with the requested part taken from `desired`.
fn keep_other_parts(resource: &Resource, old: &Value, desired: Value, part: Part) -> Value {
    match part {
        Part::Main => {
            let mut merged = desired;
            if resource.status {
                object::set_field(&mut merged, "status", old.get("status").cloned());
            }
            merged
        }
        Part::Status => {
            let mut merged = desired;
            restore_except(&mut merged, old, &["metadata", "status"]);
            // For a built-in kind, a status update may also change labels, annotations and finalizers.
            let changeable: &[&str] = match resource.custom {
                Some(_) => &["managedFields"],
                None if resource.is("apps", "deployments") => {
                    &["managedFields", "annotations", "finalizers"]
                }
                None => &["managedFields", "annotations", "finalizers", "labels"],
            };
            if let (Some(metadata), Some(old)) = (merged.get_mut("metadata"), old.get("metadata")) {
                restore_except(metadata, old, changeable);
            }
            merged
        }
        Part::Finalize => {
            let mut merged = old.clone();
            let finalizers = desired
                .pointer("/spec/finalizers")
                .cloned()
                .unwrap_or_else(|| json!([]));
            object::child_mut(&mut merged, "spec").insert("finalizers".to_owned(), finalizers);
            merged
        }
        Part::Scale => desired,
    }
}

/// Resets the fields of an object to those of `old`, except for the `kept` ones. Copies only the fields that differ.
fn restore_except(object: &mut Value, old: &Value, kept: &[&str]) {
    let (Value::Object(fields), Value::Object(old)) = (object, old) else {
        return;
    };
    fields.retain(|name, value| kept.contains(&name.as_str()) || old.get(name) == Some(value));
    for (name, value) in old {
        if !kept.contains(&name.as_str()) && !fields.contains_key(name) {
            fields.insert(name.clone(), value.clone());
        }
    }
}

/// Rejects an update that sets the fields that only a deletion may set.
fn refuse_deletion_fields(resource: &Resource, name: &str, desired: &Value) -> Result<()> {
    let metadata = desired.get("metadata").unwrap_or(&Value::Null);
    let mut errors = Vec::new();
    for field in ["deletionTimestamp", "deletionGracePeriodSeconds"] {
        if let Some(value) = metadata.get(field).filter(|value| !value.is_null()) {
            let path = format!("metadata.{field}");
            let error = FieldError::invalid(path, value, "field is immutable");
            // A Kubernetes server detects this error twice and lists it twice in the causes.
            errors.extend([error.clone(), error]);
        }
    }
    if errors.is_empty() {
        return Ok(());
    }
    Err(Status::invalid(resource, name, &errors))
}

fn refuse_new_finalizers(resource: &Resource, old: &Value, desired: &Value) -> Result<()> {
    let added: Vec<&str> = object::finalizers(desired)
        .filter(|new| object::finalizers(old).all(|old| old != *new))
        .collect();
    if added.is_empty() {
        return Ok(());
    }
    let reason = format!(
        "no new finalizers can be added if the object is being deleted, found new finalizers []string{{{}}}",
        added
            .iter()
            .map(|f| format!("{f:?}"))
            .collect::<Vec<_>>()
            .join(", ")
    );
    // A Kubernetes server detects this error twice and lists it twice in the causes.
    let error = FieldError::forbidden("metadata.finalizers", &reason);
    Err(Status::invalid(
        resource,
        object::name(old),
        &[error.clone(), error],
    ))
}

/// Returns whether a change increments the generation, because it affects the desired state rather than the status or metadata.
fn increments_generation(resource: &Resource, old: &Value, new: &Value, part: Part) -> bool {
    let empty = serde_json::Map::new();
    let (old, new) = (
        old.as_object().unwrap_or(&empty),
        new.as_object().unwrap_or(&empty),
    );
    let affects_generation = |key: &str| {
        !(matches!(key, "apiVersion" | "kind" | "metadata") || key == "status" && resource.status)
    };
    let annotations = |object: &serde_json::Map<String, Value>| {
        let metadata = object.get("metadata")?.get("annotations").cloned()?;
        Some(metadata).filter(|map| *map != json!({}))
    };
    // The annotations of a Deployment count, because they propagate to its ReplicaSets.
    if resource.is("apps", "deployments")
        && part != Part::Status
        && annotations(old) != annotations(new)
    {
        return true;
    }
    old.iter()
        .any(|(key, value)| affects_generation(key) && new.get(key) != Some(value))
        || new
            .keys()
            .any(|key| affects_generation(key) && !old.contains_key(key))
}

/// Returns whether two objects are equal apart from their `apiVersion` and the timestamps of their managed fields.
fn equal_ignoring_timestamps(old: &Value, new: &Value) -> bool {
    fn metadata(object: &Value) -> &Value {
        object.get("metadata").unwrap_or(&Value::Null)
    }
    fn managers(object: &Value) -> &[Value] {
        let entries = object::at(object, "/metadata/managedFields");
        entries.and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }
    let (old_managers, new_managers) = (managers(old), managers(new));
    let mut pairs = old_managers.iter().zip(new_managers);
    same_except(old, new, &["apiVersion", "metadata"])
        && same_except(metadata(old), metadata(new), &["managedFields"])
        && old_managers.len() == new_managers.len()
        && pairs.all(|(old, new)| same_except(old, new, &["time"]))
}

/// Returns whether two objects have the same fields, except for the `ignored` ones.
fn same_except(old: &Value, new: &Value, ignored: &[&str]) -> bool {
    let is_subset = |subset: &Value, superset: &Value| {
        let mut fields = subset.as_object().into_iter().flatten();
        fields.all(|(name, value)| {
            ignored.contains(&name.as_str()) || superset.get(name) == Some(value)
        })
    };
    is_subset(old, new) && is_subset(new, old)
}
