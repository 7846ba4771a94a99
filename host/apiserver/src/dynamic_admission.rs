//! Passes writes to the admission webhooks.

use std::sync::Arc;

use http::StatusCode;
use serde_json::Value;

use crate::call::Call;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::webhooks::{Admission, WebhookError, Webhooks};
use crate::{keys, object};

/// Lets the webhooks change an object. Returns false if its kind has none.
pub(crate) async fn mutate(
    server: &Inner,
    call: &Call,
    object: &mut Value,
    old: Option<&Value>,
) -> Result<bool> {
    let Some(webhooks) = admitting(server, call) else {
        return Ok(false);
    };
    let resource = &call.resource;
    let subresource = call.path.subresource.as_deref();
    let status = (resource.status && subresource.is_none()).then(|| object.get("status").cloned());
    let scale = resource
        .scale
        .as_ref()
        .filter(|_| subresource == Some("scale"));
    let scale = scale.map(|paths| (&paths.spec_replicas, object.clone()));
    let write = Admission {
        is_mutating: true,
        ..admission(server, call, Some(&mut *object), old)?
    };
    admit(&*webhooks, call, write).await?;
    // A Scale carries only the replicas.
    if let Some((path, sent)) = scale {
        let changed = std::mem::replace(object, sent);
        if let Some(replicas) = object.pointer_mut(path) {
            *replicas = changed.pointer(path).cloned().unwrap_or(Value::from(0));
        }
    }
    if let Some(status) = status {
        object::set_field(object, "status", status);
    }
    Ok(true)
}

/// Lets the webhooks refuse a write.
pub(crate) async fn validate(
    server: &Inner,
    call: &Call,
    object: Option<&mut Value>,
    old: Option<&Value>,
    is_dry_run: bool,
) -> Result<()> {
    match admitting(server, call) {
        Some(webhooks) => {
            admit(
                &*webhooks,
                call,
                Admission {
                    is_dry_run,
                    ..admission(server, call, object, old)?
                },
            )
            .await
        }
        None => Ok(()),
    }
}

/// Returns the webhooks, if this write needs them.
pub(crate) fn admitting(server: &Inner, call: &Call) -> Option<Arc<dyn Webhooks>> {
    let webhooks = server.webhooks.get()?;
    let (group, kind) = (&call.resource.group, &call.resource.kind);
    let is_needed = match &call.path.subresource {
        None => webhooks.admits(group, kind),
        Some(subresource) => webhooks.admits_subresource(group, kind, subresource),
    };
    is_needed.then_some(webhooks)
}

fn admission<'a>(
    server: &Inner,
    call: &'a Call,
    object: Option<&'a mut Value>,
    old: Option<&'a Value>,
) -> Result<Admission<'a>> {
    let namespace = match &call.path.namespace {
        Some(name) => {
            let stored = server
                .store
                .get(keys::object("/namespaces", "", name).as_bytes())?;
            Some(object::parse_stored(
                &stored.ok_or_else(|| Status::namespace_not_found(name))?,
            )?)
        }
        None => object
            .as_deref()
            .or(old)
            .filter(|_| call.resource.is("", "namespaces"))
            .cloned(),
    };
    Ok(Admission {
        is_mutating: false,
        group: &call.resource.group,
        kind: &call.resource.kind,
        subresource: call.path.subresource.as_deref(),
        field_manager: call.query.field_manager.as_deref(),
        namespace,
        object,
        old,
        is_dry_run: call.query.dry_run,
        warnings: Vec::new(),
    })
}

async fn admit(webhooks: &dyn Webhooks, call: &Call, mut write: Admission<'_>) -> Result<()> {
    webhooks
        .admit(&mut write)
        .await
        .map_err(|error| match error {
            WebhookError::Denied(message) => {
                Status::new(StatusCode::FORBIDDEN, "Forbidden", message)
            }
            WebhookError::Invalid { message, details } => Status {
                details: Some(details),
                ..Status::new(StatusCode::UNPROCESSABLE_ENTITY, "Invalid", message)
            },
            WebhookError::Failed(message) => Status::internal(message),
        })?;
    call.webhook_warnings.lock().extend(write.warnings);
    Ok(())
}
