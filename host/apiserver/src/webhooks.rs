//! Admission and conversion by code in the same process. The server ignores webhook configurations, and opens no connections.

use std::sync::Arc;

use futures::future::BoxFuture;
use parking_lot::RwLock;
use serde_json::Value;

use crate::object;
use crate::registry::Registry;
use crate::resource::Resource;
use crate::status::{Result, Status};

/// The webhooks of an [`ApiServer`](crate::ApiServer). The server calls them outside its transactions, and again if it repeats a write.
pub trait Webhooks: Send + Sync {
    /// Returns whether the writes of a kind need [`admit`](Self::admit).
    fn admits(&self, group: &str, kind: &str) -> bool;

    /// Works like [`admits`](Self::admits) for the writes of a subresource. The default is false.
    fn admits_subresource(&self, _group: &str, _kind: &str, _subresource: &str) -> bool {
        false
    }

    /// Changes or checks a write. It may wait, even for requests to this server.
    ///
    /// # Errors
    /// Fails if the server must refuse the write.
    fn admit<'a>(&'a self, write: &'a mut Admission<'_>)
    -> BoxFuture<'a, Result<(), WebhookError>>;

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
    /// The subresource. The objects are whole, even for `scale`.
    pub subresource: Option<&'a str>,
    /// The field manager that the client has named.
    pub field_manager: Option<&'a str>,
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
    /// A webhook denied fields of the object. The client gets the status 422.
    #[error("{message}")]
    Invalid {
        /// The `message` of the Status.
        message: String,
        /// The `details` of the Status, with the causes.
        details: Value,
    },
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

    pub(crate) fn get(&self) -> Option<Arc<dyn Webhooks>> {
        self.0.read().clone()
    }

    fn convert(
        &self,
        resource: &Resource,
        object: &Value,
        api_version: &str,
    ) -> Result<Option<Value>> {
        let source = object::text(object, "/apiVersion");
        if source == api_version {
            return Ok(None);
        }
        let failed = |error| {
            Status::unclassified(format!(
                "conversion webhook for {source}, Kind={} failed: {error}",
                resource.kind
            ))
        };
        match self.get().map_or(Ok(None), |webhooks| webhooks.convert(object, api_version)) {
            Ok(None) if resource.custom.as_ref().is_some_and(|custom| custom.needs_conversion) => {
                Err(failed("nothing converts this kind yet; start its conversion webhook, or use the storage version".to_owned()))
            }
            converted => converted.map_err(failed),
        }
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

    /// Converts an object to the storage version.
    pub(crate) fn to_stored(
        &self,
        registry: &Registry,
        resource: &Resource,
        object: Value,
    ) -> Result<Value> {
        if resource.custom.is_none() {
            return Ok(object);
        }
        let Some(mut converted) = self.convert(resource, &object, &resource.stored_api_version)?
        else {
            return Ok(object);
        };
        if let Some(stored) = registry.by_kind(&resource.stored_api_version, &resource.kind)
            && let Some(custom) = &stored.custom
        {
            converted = pruned(&stored, converted);
            custom.set_defaults(&mut converted);
        }
        Ok(converted)
    }
}

fn pruned(resource: &Resource, mut object: Value) -> Value {
    if let Some(schema) = resource.schema() {
        schema.prune(&mut object);
    }
    object
}
