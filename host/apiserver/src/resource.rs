//! One resource of the API: its names, its storage location and its rules.

use std::sync::{Arc, OnceLock};

use configurator_schema::Schema;
use configurator_schema::table::Table;
use serde_json::Value;

use crate::names::NameRule;

/// The second group that serves events, besides the core group.
pub(crate) const EVENTS_GROUP: &str = "events.k8s.io";

/// A resource in one version.
#[derive(Debug)]
pub(crate) struct Resource {
    /// The API group. Empty for the core group.
    pub(crate) group: String,
    pub(crate) version: String,
    pub(crate) kind: String,
    pub(crate) list_kind: String,
    pub(crate) plural: String,
    pub(crate) singular: String,
    pub(crate) short_names: Vec<String>,
    pub(crate) categories: Vec<String>,
    pub(crate) namespaced: bool,
    /// True if the resource has a `status` subresource.
    pub(crate) status: bool,
    /// The `scale` subresource, if there is one.
    pub(crate) scale: Option<ScalePaths>,
    /// The storage name, `group/plural`. All versions share it.
    pub(crate) storage: Arc<str>,
    /// The `apiVersion` with which the server stores new objects.
    pub(crate) stored_api_version: String,
    pub(crate) rules: Rules,
    /// True for a review resource, which supports only `create`. The server never stores a review.
    pub(crate) review: bool,
    /// The fields that field selectors support, besides name and namespace.
    pub(crate) fields: Vec<SelectableField>,
    /// The settings from the CRD. `None` for a built-in resource.
    pub(crate) custom: Option<CrdVersion>,
    pub(crate) table: OnceLock<Arc<Table>>,
}

/// The write rules that differ between kinds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rules {
    /// True if the server maintains `metadata.generation`.
    pub(crate) generation: bool,
    /// True if a PUT creates an object that does not exist.
    pub(crate) create_on_update: bool,
    /// True if the server allows a PUT without a `resourceVersion`.
    pub(crate) unconditional_update: bool,
    /// True if the response to a DELETE contains the object.
    pub(crate) returns_deleted: bool,
    pub(crate) names: NameRule,
}

/// The locations of the fields of a `Scale` in an object.
#[derive(Debug, Clone)]
pub(crate) struct ScalePaths {
    /// The JSON pointer to the desired replicas. The other fields are JSON pointers too.
    pub(crate) spec_replicas: String,
    pub(crate) status_replicas: String,
    pub(crate) selector: Option<String>,
}

/// A field that field selectors support.
#[derive(Debug, Clone)]
pub(crate) struct SelectableField {
    /// The name in a field selector, such as `spec.nodeName`.
    pub(crate) name: String,
    /// The JSON pointer to the field.
    pub(crate) pointer: String,
    /// The value to use if the field is absent: empty, or the zero value of its type.
    pub(crate) default_value: &'static str,
}

/// The settings that a CRD specifies for one version.
#[derive(Debug)]
pub(crate) struct CrdVersion {
    /// The schema, which [`CrdVersion::schema`] compiles on first use.
    pub(crate) compiled: OnceLock<Option<Arc<Schema>>>,
    /// The OpenAPI document that defines the schema.
    pub(crate) openapi: Arc<Value>,
    /// True for the storage version of a definition that has changed. Its objects may lack newer defaults.
    pub(crate) defaults_on_read: bool,
    /// True if a request for another version fails unless a webhook converts it.
    pub(crate) needs_conversion: bool,
    pub(crate) table: Arc<Table>,
    /// The warning for clients that use a deprecated version.
    pub(crate) deprecation: Option<String>,
}

impl CrdVersion {
    /// Returns the schema, or `None` if the stored definition is invalid. Compiles it on first use, because compiling is slow and many
    /// installed kinds never get an object.
    pub(crate) fn schema(&self) -> Option<&Arc<Schema>> {
        let compile = || Schema::from_crd(&self.openapi).ok().map(Arc::new);
        self.compiled.get_or_init(compile).as_ref()
    }

    /// Sets the defaults of the schema in an object.
    pub(crate) fn set_defaults(&self, object: &mut Value) {
        if let Some(schema) = self.schema() {
            schema.default(object);
        }
    }
}

impl Resource {
    /// Returns the `apiVersion`, such as `apps/v1`, or `v1` in the core group.
    pub(crate) fn api_version(&self) -> String {
        if self.group.is_empty() {
            self.version.clone()
        } else {
            format!("{}/{}", self.group, self.version)
        }
    }

    /// Returns the plural with its group, such as `deployments.apps`, or `pods` in the core group.
    pub(crate) fn qualified(&self) -> String {
        if self.group.is_empty() {
            self.plural.clone()
        } else {
            format!("{}.{}", self.plural, self.group)
        }
    }

    /// Returns the group and version, such as `apps/v1`, or `/v1` in the core group.
    pub(crate) fn group_version(&self) -> String {
        format!("{}/{}", self.group, self.version)
    }

    /// Returns the kind with its group, such as `Deployment.apps`, or `Pod` in the core group.
    pub(crate) fn kind_with_group(&self) -> String {
        if self.group.is_empty() {
            self.kind.clone()
        } else {
            format!("{}.{}", self.kind, self.group)
        }
    }

    /// Returns the schema of the kind, or `None` if a built-in kind has no schema or a stored definition is invalid.
    pub(crate) fn schema(&self) -> Option<Arc<Schema>> {
        match &self.custom {
            Some(custom) => custom.schema().cloned(),
            None => configurator_schema::builtin(&self.group, &self.version, &self.kind),
        }
    }

    pub(crate) fn table(&self) -> Arc<Table> {
        let build = || match &self.custom {
            Some(custom) => Arc::clone(&custom.table),
            None => Arc::new(Table::builtin(&self.group, &self.version, &self.kind)),
        };
        Arc::clone(self.table.get_or_init(build))
    }

    pub(crate) fn is(&self, group: &str, plural: &str) -> bool {
        self.group == group && self.plural == plural
    }

    /// Returns the subresources that discovery lists.
    pub(crate) fn subresources(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        if self.is("", "pods") {
            names.extend(["binding", "eviction", "log"]);
        }
        if self.is("", "namespaces") {
            names.push("finalize");
        }
        if self.scale.is_some() {
            names.push("scale");
        }
        if self.status {
            names.push("status");
        }
        names
    }
}
