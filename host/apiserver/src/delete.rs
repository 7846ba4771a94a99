//! Handles DELETE requests for one object or for all selected objects.

use std::sync::Arc;

use futures::future::BoxFuture;
use http::StatusCode;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::call::{Call, VerbResponse};
use crate::grace;
use crate::json_body::Purpose;
use crate::object::{self, FOREGROUND, LiveObject, ORPHAN, timestamp};
use crate::output::ListMeta;
use crate::query::Query;
use crate::read;
use crate::resource::Resource;
use crate::selector::Selector;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::Target;
use crate::update::put_or_finish;
use crate::write::{Admit, Outcome, WriteAction};

/// The options of a deletion, from the body or the query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct DeleteOptions {
    preconditions: Preconditions,
    propagation_policy: Option<String>,
    orphan_dependents: Option<bool>,
    dry_run: Vec<String>,
    grace_period_seconds: Option<i64>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Preconditions {
    uid: Option<String>,
    resource_version: Option<String>,
}

/// The propagation policy, which determines what happens to the dependents of a deleted object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Propagation {
    /// The request names no policy. The policy of an earlier deletion stays in effect.
    Unspecified,
    /// The request sets `orphanDependents: false`. This works like `Unspecified`, but never orphans dependents.
    NotOrphan,
    Background,
    Foreground,
    Orphan,
}

impl Propagation {
    /// Applies the default policy of a resource. For backward compatibility, Jobs and ReplicationControllers orphan their Pods.
    fn or_default(self, resource: &Resource, live: &Value) -> Self {
        let orphans = self == Self::Unspecified
            && (resource.is("batch", "jobs") || resource.is("", "replicationcontrollers"))
            && object::finalizers(live).all(|finalizer| finalizer != FOREGROUND);
        if orphans { Self::Orphan } else { self }
    }

    /// Returns the finalizers that an object has after a deletion.
    fn finalizers(&self, live: &Value) -> Vec<String> {
        let (removed, added): (&[&str], _) = match self {
            Self::Unspecified => (&[], None),
            Self::NotOrphan => (&[ORPHAN], None),
            Self::Background => (&[ORPHAN, FOREGROUND], None),
            Self::Foreground => (&[ORPHAN], Some(FOREGROUND)),
            Self::Orphan => (&[FOREGROUND], Some(ORPHAN)),
        };
        let kept = object::finalizers(live).filter(|finalizer| !removed.contains(finalizer));
        let mut finalizers: Vec<String> = kept.map(str::to_owned).collect();
        if let Some(added) = added
            && !finalizers.iter().any(|finalizer| finalizer == added)
        {
            finalizers.push(added.to_owned());
        }
        finalizers
    }
}

const JOB_WARNING: &str = "child pods are preserved by default when jobs are deleted; \
    set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning";

/// A validated request to delete an object.
pub(crate) struct Deletion {
    preconditions: Preconditions,
    propagation: Propagation,
    grace_seconds: Option<i64>,
    pub(crate) dry_run: bool,
}

impl Deletion {
    fn from_call(call: &Call) -> Result<Self> {
        let options: DeleteOptions = if call.body.is_empty() {
            DeleteOptions::default()
        } else {
            let (value, _) = call.body_for(Purpose::Options)?;
            let text = |field: &str| value.get(field).and_then(Value::as_str).unwrap_or_default();
            if !matches!(text("kind"), "" | "DeleteOptions") {
                return Err(Status::bad_request(format!(
                    "no kind {:?} is registered for version {:?} in scheme \"pkg/runtime/scheme.go:111\"",
                    text("kind"),
                    text("apiVersion")
                )));
            }
            serde_json::from_value(value).map_err(|error| {
                Status::bad_request(format!("the body is not valid DeleteOptions: {error}"))
            })?
        };
        Self::new(call, options)
    }

    /// Reads the `deleteOptions` of an Eviction.
    pub(crate) fn of_eviction(call: &Call, eviction: &Value) -> Result<Self> {
        let options = Option::deserialize(eviction.get("deleteOptions").unwrap_or(&Value::Null))
            .map_err(|error| Status::bad_request(format!("invalid deleteOptions: {error}")))?;
        Self::new(call, options.unwrap_or_default())
    }

    fn new(call: &Call, options: DeleteOptions) -> Result<Self> {
        let Query {
            propagation_policy,
            orphan_dependents,
            dry_run,
            grace_period_seconds,
            ..
        } = &call.query;
        if let Some(other) = options.dry_run.iter().find(|value| *value != "All") {
            let error =
                configurator_schema::FieldError::not_supported("dryRun", &json!([other]), ["All"]);
            return Err(Status::invalid_kind(
                "meta.k8s.io",
                "DeleteOptions",
                "",
                &[error],
            ));
        }
        let policy = options
            .propagation_policy
            .as_ref()
            .or(propagation_policy.as_ref());
        let propagation = match (
            policy.map(String::as_str),
            options.orphan_dependents.or(*orphan_dependents),
        ) {
            (None, None) => Propagation::Unspecified,
            (None, Some(false)) => Propagation::NotOrphan,
            (Some("Background"), None) => Propagation::Background,
            (Some("Foreground"), None) => Propagation::Foreground,
            (Some("Orphan"), None) | (None, Some(true)) => Propagation::Orphan,
            (Some(other), None) => {
                let error = configurator_schema::FieldError::not_supported(
                    "propagationPolicy",
                    &json!(other),
                    ["Foreground", "Background", "Orphan", "nil"],
                );
                return Err(Status::invalid_kind(
                    "meta.k8s.io",
                    "DeleteOptions",
                    "",
                    &[error],
                ));
            }
            (Some(_), Some(_)) => {
                let error = configurator_schema::FieldError::invalid(
                    "propagationPolicy",
                    &json!(policy),
                    "orphanDependents and deletionPropagation cannot be both set",
                );
                return Err(Status::invalid_kind(
                    "meta.k8s.io",
                    "DeleteOptions",
                    "",
                    &[error],
                ));
            }
        };
        Ok(Self {
            preconditions: options.preconditions,
            propagation,
            grace_seconds: options.grace_period_seconds.or(*grace_period_seconds),
            dry_run: *dry_run || !options.dry_run.is_empty(),
        })
    }

    /// Checks the preconditions, and restricts the deletion to this object, so that it cannot affect a later object with the same name.
    pub(crate) fn pin(&mut self, resource: &Resource, live: &Value) -> Result<()> {
        self.check(resource, live)?;
        self.preconditions.uid = Some(object::uid(live).to_owned());
        Ok(())
    }

    fn check(&self, resource: &Resource, live: &Value) -> Result<()> {
        let name = object::name(live);
        let refuse = |field: &str, expected: &str, actual: &str, hint: &str| {
            let mut status = Status::conflict(resource, name, "");
            status.message = format!(
                "Operation cannot be fulfilled on {} {name:?}: the {field} in the precondition ({expected}) does not match the {field} in \
                 record ({actual}). The object might have been {hint}",
                resource.kind_with_group()
            );
            if let Some(details) = &mut status.details {
                object::set_field(details, "kind", Some(json!(resource.kind)));
            }
            Err(status)
        };
        if let Some(uid) = self
            .preconditions
            .uid
            .as_deref()
            .filter(|uid| *uid != object::uid(live))
        {
            return refuse("UID", uid, object::uid(live), "deleted and then recreated");
        }
        let revision = object::meta(live, "resourceVersion");
        if let Some(expected) = self
            .preconditions
            .resource_version
            .as_deref()
            .filter(|expected| *expected != revision)
        {
            return refuse("ResourceVersion", expected, revision, "modified");
        }
        Ok(())
    }

    /// Adds the warning that Kubernetes gives when a client deletes a Job without a policy.
    fn warn(&self, resource: &Resource, mut response: VerbResponse) -> VerbResponse {
        if self.propagation == Propagation::Unspecified && resource.is("batch", "jobs") {
            response.warnings.push(JOB_WARNING.to_owned());
        }
        response
    }

    fn write_action(
        &self,
        resource: &Resource,
        live: &Value,
        now: Timestamp,
    ) -> Result<WriteAction> {
        self.check(resource, live)?;
        let graceful = grace::begin(resource, live, self.grace_seconds, now);
        let finalizers = self.propagation.or_default(resource, live).finalizers(live);
        if graceful.is_none() && object::finalizers(live).eq(finalizers.iter().map(String::as_str))
        {
            return Ok(deletion(resource, live, now));
        }
        let mut changed = graceful.unwrap_or_else(|| live.clone());
        let value = match finalizers.is_empty() {
            true => Value::Null,
            false => json!(finalizers),
        };
        object::set_meta(&mut changed, "finalizers", value);
        Ok(
            match finalizers.is_empty() && !object::is_terminating(&changed) {
                true => deletion(resource, &changed, now),
                false => mark_terminating(resource, changed, now),
            },
        )
    }
}

/// Returns the write that deletes an object with background propagation.
pub(crate) fn deletion(resource: &Resource, live: &Value, now: Timestamp) -> WriteAction {
    if let Some(pod) = grace::begin(resource, live, None, now) {
        return mark_terminating(resource, pod, now);
    }
    if object::is_terminating(live) {
        return match put_or_finish(resource, live.clone()) {
            WriteAction::Remove(removed) | WriteAction::Finish(removed) => {
                WriteAction::Remove(removed)
            }
            WriteAction::Keep | WriteAction::Put(_) => WriteAction::Keep,
        };
    }
    let has_finalizers = object::has_finalizers(live) || resource.is("", "namespaces");
    if has_finalizers {
        mark_terminating(resource, live.clone(), now)
    } else if resource.is("", "pods") {
        // Mark a Pod as terminating before removing it.
        WriteAction::Remove(with_deletion_timestamp(resource, live.clone(), now))
    } else {
        WriteAction::Remove(live.clone())
    }
}

/// Marks an object as terminating, so that it waits for its finalizers.
fn mark_terminating(resource: &Resource, object: Value, now: Timestamp) -> WriteAction {
    let mut object = with_deletion_timestamp(resource, object, now);
    if resource.is("", "namespaces") {
        object::child_mut(&mut object, "status").insert("phase".to_owned(), json!("Terminating"));
    }
    match put_or_finish(resource, object) {
        WriteAction::Finish(removed) => WriteAction::Remove(removed),
        other => other,
    }
}

/// Sets the deletion timestamp of an object, unless it already has one.
fn with_deletion_timestamp(resource: &Resource, mut object: Value, now: Timestamp) -> Value {
    if object::is_terminating(&object) {
        return object;
    }
    object::set_meta(&mut object, "deletionTimestamp", json!(timestamp(now)));
    if !resource.is("", "namespaces") {
        object::set_meta(&mut object, "deletionGracePeriodSeconds", json!(0));
    }
    if let Some(generation) = object
        .pointer("/metadata/generation")
        .and_then(Value::as_i64)
    {
        object::set_meta(&mut object, "generation", json!(generation + 1));
    }
    object
}

pub(crate) async fn by_name(server: &Arc<Inner>, call: &Call, name: &str) -> Result<VerbResponse> {
    let deletion = Deletion::from_call(call)?;
    let outcome = delete(server, call, &deletion, &call.target(name)).await?;
    let resource = &call.resource;
    if outcome.removed && !resource.rules.returns_deleted {
        let value = object::parse_stored(&outcome.object)?;
        return VerbResponse::value(&Status::success(resource, name, object::uid(&value)));
    }
    let response = VerbResponse::ok(call.output.object(resource, &outcome.object)?);
    Ok(deletion.warn(resource, response))
}

pub(crate) async fn delete(
    server: &Arc<Inner>,
    call: &Call,
    deletion: &Deletion,
    target: &Target,
) -> Result<Outcome> {
    let resource = &call.resource;
    if resource.is("", "namespaces")
        && matches!(
            target.name.as_str(),
            "default" | "kube-system" | "kube-public"
        )
    {
        return Err(Status::forbidden(
            resource,
            &target.name,
            "this namespace may not be deleted",
        ));
    }
    server
        .commit(target, deletion.dry_run, |_| {
            Ok(Removal {
                server,
                call,
                deletion,
                name: &target.name,
            })
        })
        .await
}

/// The deletion of one object, before admission.
struct Removal<'r> {
    server: &'r Inner,
    call: &'r Call,
    deletion: &'r Deletion,
    name: &'r str,
}

impl Admit for Removal<'_> {
    fn admit<'a>(self, live: Option<&'a LiveObject>) -> BoxFuture<'a, Result<WriteAction>>
    where
        Self: 'a,
    {
        Box::pin(async move {
            let (call, deletion) = (self.call, self.deletion);
            let old = &live
                .ok_or_else(|| Status::not_found(&call.resource, self.name))?
                .value;
            crate::dynamic_admission::validate(
                self.server,
                call,
                None,
                Some(old),
                deletion.dry_run,
            )
            .await?;
            deletion.write_action(&call.resource, old, call.now())
        })
    }
}

pub(crate) async fn collection(server: &Arc<Inner>, call: &Call) -> Result<VerbResponse> {
    if call.resource.namespaced && call.path.namespace.is_none() {
        return Err(Status::method_not_allowed());
    }
    let deletion = Deletion::from_call(call)?;
    let selector = Selector::parse(
        &call.query.label_selector,
        &call.query.field_selector,
        &call.resource,
    )?;
    let (revision, items) = read::list_all(server, &call.resource, &call.path, &selector)?;
    let mut deleted = Vec::with_capacity(items.len());
    for item in items {
        let name = object::name(&object::parse_stored(&item)?).to_owned();
        match delete(server, call, &deletion, &call.target(&name)).await {
            // The response lists the objects as they were when the deletion started.
            Ok(_) => deleted.push(item),
            // Another request has already deleted the object.
            Err(status) if status.code == StatusCode::NOT_FOUND => {}
            Err(status) => return Err(status),
        }
    }
    call.output
        .list(
            &call.resource,
            &deleted,
            &ListMeta {
                revision,
                ..ListMeta::default()
            },
        )
        .map(|list| deletion.warn(&call.resource, VerbResponse::ok(list)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_deletion_overrides_the_propagation_policy() {
        let live = json!({"metadata": {"finalizers": ["f", ORPHAN, FOREGROUND]}});
        let check = |propagation: Propagation, expected: &[&str]| {
            assert_eq!(propagation.finalizers(&live), expected);
        };
        check(Propagation::Unspecified, &["f", ORPHAN, FOREGROUND]);
        check(Propagation::NotOrphan, &["f", FOREGROUND]);
        check(Propagation::Background, &["f"]);
        check(Propagation::Foreground, &["f", FOREGROUND]);
        check(Propagation::Orphan, &["f", ORPHAN]);
    }
}
