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
pub(crate) fn mutate(
    server: &Inner,
    call: &Call,
    object: &mut Value,
    old: Option<&Value>,
) -> Result<bool> {
    let Some(webhooks) = admitting(server, call) else {
        return Ok(false);
    };
    let resource = &call.resource;
    let status = resource.status.then(|| object.get("status").cloned());
    let write = Admission {
        is_mutating: true,
        ..admission(server, call, Some(&mut *object), old)?
    };
    admit(&*webhooks, call, write)?;
    if let Some(status) = status {
        object::set_field(object, "status", status);
    }
    Ok(true)
}

/// Lets the webhooks refuse a write.
pub(crate) fn validate(
    server: &Inner,
    call: &Call,
    object: Option<&mut Value>,
    old: Option<&Value>,
    is_dry_run: bool,
) -> Result<()> {
    match admitting(server, call) {
        Some(webhooks) => admit(
            &*webhooks,
            call,
            Admission {
                is_dry_run,
                ..admission(server, call, object, old)?
            },
        ),
        None => Ok(()),
    }
}

/// Returns the webhooks, if this write needs them.
pub(crate) fn admitting(server: &Inner, call: &Call) -> Option<Arc<dyn Webhooks>> {
    let webhooks = server.webhooks.get()?;
    (call.path.subresource.is_none() && webhooks.admits(&call.resource.group, &call.resource.kind))
        .then_some(webhooks)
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
        namespace,
        object,
        old,
        is_dry_run: call.query.dry_run,
        warnings: Vec::new(),
    })
}

fn admit(webhooks: &dyn Webhooks, call: &Call, mut write: Admission<'_>) -> Result<()> {
    webhooks.admit(&mut write).map_err(|error| match error {
        WebhookError::Denied(message) => Status::new(StatusCode::FORBIDDEN, "Forbidden", message),
        WebhookError::Failed(message) => Status::internal(message),
    })?;
    call.webhook_warnings.lock().extend(write.warnings);
    Ok(())
}
