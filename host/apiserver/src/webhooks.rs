//! Admission and conversion by code in the same process. The server ignores webhook configurations, and opens no connections.

use std::sync::Arc;

use http::StatusCode;
use parking_lot::RwLock;
use serde_json::Value;

use crate::call::Call;
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::{create, keys, object};

/// The webhooks of an [`ApiServer`](crate::ApiServer). The server calls them outside its transactions, and again if it repeats a write.
pub trait Webhooks: Send + Sync {
    /// Returns whether the writes of a kind need [`admit`](Self::admit).
    fn admits(&self, group: &str, kind: &str) -> bool;

    /// Changes or checks a write.
    ///
    /// # Errors
    /// Fails if the server must refuse the write.
    fn admit(&self, write: &mut Admission<'_>) -> Result<(), WebhookError>;

    /// Converts a custom resource to another `apiVersion`. Returns `None` if its kind has no conversion.
    ///
    /// # Errors
    /// Fails with the message for the client.
    fn convert(&self, object: &Value, api_version: &str) -> Result<Option<Value>, String>;
}

/// A write that awaits admission.
#[derive(Debug)]
#[non_exhaustive]
pub struct Admission<'a> {
    /// True before the server validates the object. Only then may a webhook change it.
    pub is_mutating: bool,
    /// The API group.
    pub group: &'a str,
    /// The kind.
    pub kind: &'a str,
    /// The Namespace of the object, or the object if it is a Namespace. `None` for other cluster-scoped objects.
    pub namespace: Option<Value>,
    /// The new object. `None` for a deletion.
    pub object: Option<&'a mut Value>,
    /// The stored object. `None` for a creation.
    pub old: Option<&'a Value>,
    /// True if the server will not store the write.
    pub is_dry_run: bool,
    /// The warnings for the client.
    pub warnings: Vec<String>,
}

impl Admission<'_> {
    /// Returns `CREATE`, `UPDATE` or `DELETE`.
    #[must_use]
    pub const fn operation(&self) -> &'static str {
        match (&self.object, self.old) {
            (None, _) => "DELETE",
            (_, None) => "CREATE",
            _ => "UPDATE",
        }
    }
}

/// The reason why a write was not admitted.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// A webhook denied the write. The client gets the status 403.
    #[error("{0}")]
    Denied(String),
    /// A webhook failed. The client gets the status 500.
    #[error("{0}")]
    Failed(String),
}

/// The current webhooks of a server. Clones share them, so open watches see a replacement.
#[derive(Clone, Default)]
pub(crate) struct SharedWebhooks(Arc<RwLock<Option<Arc<dyn Webhooks>>>>);

impl std::fmt::Debug for SharedWebhooks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SharedWebhooks")
    }
}

impl SharedWebhooks {
    pub(crate) fn set(&self, webhooks: Arc<dyn Webhooks>) {
        *self.0.write() = Some(webhooks);
    }

    fn get(&self) -> Option<Arc<dyn Webhooks>> {
        self.0.read().clone()
    }

    fn convert(
        &self,
        resource: &Resource,
        object: &Value,
        api_version: &str,
    ) -> Result<Option<Value>> {
        let source = object::text(object, "/apiVersion");
        let Some(webhooks) = self.get().filter(|_| source != api_version) else {
            return Ok(None);
        };
        let failed = |error| {
            Status::unclassified(format!(
                "conversion webhook for {source}, Kind={} failed: {error}",
                resource.kind
            ))
        };
        webhooks.convert(object, api_version).map_err(failed)
    }

    /// Converts a stored object to the version of the resource. Returns `None` if it needs no conversion.
    pub(crate) fn to_served(&self, resource: &Resource, stored: &Value) -> Result<Option<Value>> {
        if resource.custom.is_none() {
            return Ok(None);
        }
        Ok(self
            .convert(resource, stored, &resource.api_version())?
            .map(|object| pruned(resource, object)))
    }

    /// Parses a stored object in the version of the resource.
    pub(crate) fn parse_served(&self, resource: &Resource, stored: &[u8]) -> Result<Value> {
        let stored = object::parse_stored(stored)?;
        Ok(self.to_served(resource, &stored)?.unwrap_or(stored))
    }
}

/// Converts an object to the storage version.
pub(crate) fn to_stored(server: &Inner, resource: &Resource, object: Value) -> Result<Value> {
    if resource.custom.is_none() {
        return Ok(object);
    }
    let Some(converted) =
        server
            .webhooks
            .convert(resource, &object, &resource.stored_api_version)?
    else {
        return Ok(object);
    };
    Ok(
        match server
            .registry()
            .by_kind(&resource.stored_api_version, &resource.kind)
        {
            Some(stored) => {
                let mut converted = pruned(&stored, converted);
                create::set_defaults(&stored, &mut converted);
                converted
            }
            None => converted,
        },
    )
}

fn pruned(resource: &Resource, mut object: Value) -> Value {
    if let Some(schema) = resource.schema() {
        schema.prune(&mut object);
    }
    object
}

/// Lets the webhooks change an object.
pub(crate) fn mutate(
    server: &Inner,
    call: &Call,
    object: &mut Value,
    old: Option<&Value>,
) -> Result<()> {
    let Some(webhooks) = admitting(server, call) else {
        return Ok(());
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
    if !crate::conversion::is_converted(resource) {
        *object = pruned(resource, object.take());
        create::check_fields(call, object, Vec::new(), &mut Vec::new())?;
    }
    create::set_defaults(resource, object);
    Ok(())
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

fn admitting(server: &Inner, call: &Call) -> Option<Arc<dyn Webhooks>> {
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
