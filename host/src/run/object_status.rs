//! Writes the status of a watched object: the fields that handlers return, and the conditions of `spec.statusConditions`.

mod conditions;

use configurator_core::configurator::Configurator;
use configurator_core::desired::managed_fields;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::handler::WatchEvent;
use configurator_core::request::ObjectRef;
use configurator_core::run::RunMember;
use kube::api::{DynamicObject, GroupVersionKind, ListParams, PatchParams};
use kube::discovery;
use serde_json::{Value, json};

use super::driver::RunContext;
use super::own_fields::Writer;
use super::progress::Progress;
use crate::cluster::faults::{fault_of, is_uid_mismatch};
use crate::objects;
use crate::permissions::WatchedResource;

impl RunContext {
    /// Applies the status fields of a Configurator's handlers. Returns the object, or `None` if it is deleted.
    pub(crate) async fn write_status(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        status: Value,
    ) -> Result<Option<Value>, Fault> {
        self.report_status(configurator, member, Some(status), None)
            .await
    }

    /// Writes the handlers' `fields`, and the conditions for `progress`. Either part stays as it is if it is `None`. The fields of a failed
    /// attempt add to the earlier ones instead of replacing them.
    pub(crate) async fn report_status(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        fields: Option<Value>,
        progress: Option<&Progress>,
    ) -> Result<Option<Value>, Fault> {
        let has_failed = matches!(progress, Some(Progress::Retrying(..) | Progress::Failed(_)));
        let is_released =
            member.event == WatchEvent::Deleted && matches!(progress, Some(Progress::Ready));
        let has_conditions = configurator.status_conditions && !is_released;
        match fields {
            None if !has_conditions => return Ok(None),
            Some(fields) if !has_conditions && !has_failed => {
                return self.apply_status(configurator, member, fields).await;
            }
            _ => {}
        }
        let Some(live) = self.read_watched(&member.key, &member.uid).await? else {
            return Ok(None);
        };
        let live = json!(live);
        let owned = managed_fields::owned_through(
            "status",
            &field_manager::of_status(&configurator.key),
            &live,
        );
        let before = owned.get("status").cloned().unwrap_or_else(|| json!({}));
        let mut status = if has_failed || fields.is_none() {
            before.clone()
        } else {
            json!({})
        };
        if let Some(fields) = fields {
            merge(&mut status, fields);
        }
        if has_conditions {
            let generation = member
                .object
                .to_value()
                .pointer("/metadata/generation")
                .cloned();
            conditions::update(&mut status, &before, progress, generation, self.clock.now());
        }
        match status == before {
            true => Ok(Some(live)),
            false => self.apply_status(configurator, member, status).await,
        }
    }

    /// Reads the watched object with this uid. Uses a list, because the ServiceAccount may lack the verb `get`.
    pub(crate) async fn read_watched(
        &self,
        key: &ObjectRef,
        uid: &str,
    ) -> Result<Option<DynamicObject>, Fault> {
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let found = api
            .list(&ListParams::default().fields(&objects::name_selector(&key.name)))
            .await;
        let found = found.map_err(|error| fault_of(&format!("the object {key}"), false, &error))?;
        let found = found
            .into_iter()
            .find(|object| object.metadata.uid.as_deref() == Some(uid));
        // The items of a list may omit their type.
        Ok(found.map(|object| DynamicObject {
            types: DynamicObject::new("", &self.resource).types,
            ..object
        }))
    }

    async fn apply_status(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        status: Value,
    ) -> Result<Option<Value>, Fault> {
        let RunMember { key, uid, .. } = member;
        let limit = configurator.limits.status_size;
        let size = status.to_string().len() as u64;
        if size > limit {
            return Err(Fault::new(
                FaultKind::ResourceGeneric,
                format!(
                    "the status of {key} has {size} bytes; the host's setting max_status_size allows {limit}"
                ),
            ));
        }
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let body = json!({
            "apiVersion": self.resource.api_version,
            "kind": self.resource.kind,
            "metadata": {"name": key.name, "uid": uid},
            "status": status,
        });
        let params = PatchParams::apply(&field_manager::of_status(&configurator.key));
        let mut written = objects::apply_status(&api, &key.name, &params, &body).await;
        if matches!(&written, Err(kube::Error::Api(status)) if may_force(&status.message)) {
            self.own_fields.record_forced(key);
            written = objects::apply_status(&api, &key.name, &params.force(), &body).await;
        }
        match written {
            Ok(object) => {
                if let Ok(version) = objects::text(&object, "/metadata/resourceVersion").parse() {
                    self.own_fields.record_write(key, Writer::Statuses, version);
                }
                Ok(Some(object))
            }
            Err(kube::Error::Api(status))
                if is_uid_mismatch(&status)
                    || status.code == 404 && member.event == WatchEvent::Deleted =>
            {
                Ok(None)
            }
            Err(kube::Error::Api(status)) if status.code == 404 => {
                self.check_subresource(key).await.map(|()| None)
            }
            Err(error) => Err(fault_of(&format!("the status of {key}"), true, &error)),
        }
    }

    /// Checks that the API serves the status of the watched kind. A server names the object in its 404 even if it does not.
    async fn check_subresource(&self, key: &ObjectRef) -> Result<(), Fault> {
        let kind = GroupVersionKind::gvk(
            &self.resource.group,
            &self.resource.version,
            &self.resource.kind,
        );
        let subject = format!("the status of {key}");
        let (resource, capabilities) = discovery::pinned_kind(&self.host_client, &kind)
            .await
            .map_err(|error| fault_of(&subject, true, &error))?;
        if WatchedResource::of(&resource, &capabilities).has_status {
            return Ok(());
        }
        let message = format!(
            "{subject}: the kind {} has no status subresource; add `subresources: {{status: {{}}}}` to its CustomResourceDefinition, or return no status",
            kind.kind
        );
        Err(Fault::new(FaultKind::UnsupportedResourceOperation, message))
    }
}

/// Returns whether a refusal is a conflict that the host may win. Two Configurators would take a field from each other forever.
fn may_force(message: &str) -> bool {
    message.starts_with("Apply failed with")
        && !message
            .split('"')
            .any(field_manager::is_configurator_manager)
}

/// Merges `patch` into `base`. Merges objects recursively, and replaces all other values.
pub(crate) fn merge(base: &mut Value, patch: Value) {
    match (base, patch) {
        (Value::Object(base), Value::Object(patch)) => {
            for (name, field) in patch {
                merge(base.entry(name).or_insert(Value::Null), field);
            }
        }
        (base, patch) => *base = patch,
    }
}
