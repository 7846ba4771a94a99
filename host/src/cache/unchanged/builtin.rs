//! Judges an apply to a built-in kind by performing it on a copy, as the embedded API would.

use std::sync::Arc;

use configurator_cluster::objects::{items, text};
use configurator_schema::apply::{ApplyRequest, apply};
use configurator_schema::managed::Writer;
use configurator_schema::{FieldSet, Schema, builtin, builtin_defaults};
use serde_json::Value;

use super::Apply;

/// A built-in kind.
pub(super) struct Kind<'a> {
    group: &'a str,
    version: &'a str,
    name: &'a str,
    schema: Arc<Schema>,
}

impl<'a> Kind<'a> {
    /// Returns the kind of an object, or `None` if the host has no schema for it.
    pub(super) fn of(object: &'a Value) -> Option<Self> {
        let (api_version, name) = (text(object, "/apiVersion"), text(object, "/kind"));
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let schema = builtin(group, version, name)?;
        Some(Self {
            group,
            version,
            name,
            schema,
        })
    }

    /// Returns whether applying `content` keeps the values of `live`, and leaves the manager with the fields `owned`.
    pub(super) fn is_unchanged(
        &self,
        write: Apply<'_>,
        mut content: Value,
        live: &Value,
        owned: &FieldSet,
    ) -> bool {
        // An apply to the object ignores the status, which generated manifests often contain.
        if let ("", Some(_), Value::Object(fields)) =
            (write.subresource, live.get("status"), &mut content)
        {
            fields.remove("status");
        }
        let applied = apply(ApplyRequest {
            schema: &self.schema,
            live: Some(live),
            config: content,
            writer: Writer {
                manager: write.manager,
                api_version: text(live, "/apiVersion"),
                subresource: write.subresource,
                now: jiff::Timestamp::UNIX_EPOCH,
            },
            // A forced conflict changes the fields of another manager.
            force: false,
        });
        let managers = |object: &Value| items(object, "/metadata/managedFields").len();
        applied.is_ok_and(|after| {
            after == *live
                || !write.precedes_another_apply(live)
                    && managers(&after) == managers(live)
                    && write.owned_fields(&after).as_ref() == Some(owned)
                    && self.stored_form(after) == self.stored_form(live.clone())
        })
    }

    /// Returns the values that a server would store for an object.
    fn stored_form(&self, mut object: Value) -> Value {
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.remove("managedFields");
        }
        builtin_defaults(self.group, self.version, self.name, &mut object);
        object
    }
}
