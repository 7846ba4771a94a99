//! Writes the status of a watched object: the fields that handlers return, and the conditions of `spec.statusConditions`.

pub(crate) mod conditions;
mod conflicts;
pub(crate) mod released;

use std::borrow::Cow;

use configurator_cluster::faults::{fault_of, is_uid_mismatch};
use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_core::configurator::Configurator;
use configurator_core::desired::managed_fields;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::handler::WatchEvent;
use configurator_core::request::ObjectRef;
use configurator_core::run::RunMember;
use configurator_core::time::Timestamp;
use kube::api::{DynamicObject, GroupVersionKind, ListParams, PatchParams};
use kube::discovery;
use serde_json::{Value, json};

use super::driver::RunContext;
use super::progress::Progress;
use crate::cache::unchanged::Apply;
use crate::declaration::permissions::WatchedResource;
use crate::telemetry::redaction::Redacted;

impl RunContext {
    /// Applies the status fields of a machine's nodes. A late event could not repeat them, so the cache skips nothing. Returns the object,
    /// or `None` if it is deleted.
    pub(crate) async fn write_status(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        status: Redacted<Value>,
    ) -> Result<Option<Value>, Fault> {
        let update = StatusUpdate::new(configurator, member, Some(status), None);
        self.update_status(update, None).await
    }

    /// Writes the handlers' `fields`, and the conditions for `progress`. Either part stays as it is if it is `None`. The fields of a failed
    /// attempt add to the earlier ones instead of replacing them. Sends nothing if the cached object already has this status.
    pub(crate) async fn report_status(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        fields: Option<Redacted<Value>>,
        progress: Option<&Redacted<Progress>>,
    ) -> Result<Option<Value>, Fault> {
        let update = StatusUpdate::new(configurator, member, fields, progress);
        if update.fields.is_none() && !update.has_conditions {
            return Ok(None);
        }
        let cached = match member.event {
            WatchEvent::Deleted => None,
            _ => {
                self.cache
                    .peek(&self.resource, &member.key, &member.key)
                    .await
            }
        };
        let cached = cached
            .map(|object| object.to_value())
            .filter(|object| objects::text(object, "/metadata/uid") == member.uid);
        self.update_status(update, cached).await
    }

    /// Returns whether a successful run would only move the host's conditions to a new generation of the object.
    pub(crate) fn only_confirms_generation(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        fields: &Value,
    ) -> bool {
        let Some(cached) = self.cache.glance(&self.resource, &member.key) else {
            return false;
        };
        let (cached, manager) = (
            cached.to_value(),
            field_manager::of_status(&configurator.key),
        );
        let owned = managed_fields::owned_through("status", &manager, &cached);
        let stored = owned.get("status").unwrap_or(&Value::Null);
        let generation = member.object.to_value();
        let generation = generation.pointer("/metadata/generation");
        objects::text(&cached, "/metadata/uid") == member.uid
            && generation.is_some()
            && generation != stored.get("observedGeneration")
            && conditions::rest(fields) == conditions::rest(stored)
    }

    /// Writes the conditions of an object that does not run. Bypasses the cache, whose read would count as a dependency of a run.
    pub(crate) async fn report_outside_run(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        progress: &Redacted<Progress>,
    ) {
        let update = StatusUpdate::new(configurator, member, None, Some(progress));
        if update.has_conditions
            && let Err(fault) = self.update_status(update, None).await
        {
            tracing::warn!(object = %member.key, %fault, "cannot write the conditions of a waiting object");
        }
    }

    async fn update_status(
        &self,
        mut update: StatusUpdate<'_>,
        cached: Option<Value>,
    ) -> Result<Option<Value>, Fault> {
        let (configurator, member) = (update.configurator, update.member);
        if update.has_conditions && update.fields.as_ref().is_some_and(conditions::lacks_gate) {
            tracing::warn!(
                configurator = %configurator.key,
                "spec.statusConditions replaces the handler's condition Ready; to keep the object from being ready, give it the type configurator.dev/Ready"
            );
        }
        if !update.has_conditions
            && !update.keeps_fields
            && let Some(fields) = update.fields.take()
        {
            return self
                .apply_status(configurator, member, fields, cached, None)
                .await;
        }
        if let Some(cached) = cached {
            match update.changed_status(&cached, self.clock.now()) {
                None => {
                    self.cache.count_skipped_write();
                    return Ok(Some(cached));
                }
                // Fields from an outdated object must not overwrite newer ones.
                Some(status) if update.keeps_fields => {
                    let version = Some(objects::text(&cached, "/metadata/resourceVersion"));
                    match self
                        .apply_status(configurator, member, status, None, version)
                        .await
                    {
                        Err(fault) if fault.kind == FaultKind::ResourceConflict => {}
                        written => return written,
                    }
                }
                Some(status) => {
                    return self
                        .apply_status(configurator, member, status, Some(cached), None)
                        .await;
                }
            }
        }
        let Some(live) = self.read_watched(&member.key, &member.uid).await? else {
            return Ok(None);
        };
        let live = json!(live);
        match update.changed_status(&live, self.clock.now()) {
            None => Ok(Some(live)),
            Some(status) => {
                self.apply_status(configurator, member, status, None, None)
                    .await
            }
        }
    }

    /// Reads the watched object with this uid.
    pub(crate) async fn read_watched(
        &self,
        key: &ObjectRef,
        uid: &str,
    ) -> Result<Option<DynamicObject>, Fault> {
        let found = self.read_named(key).await?;
        Ok(found.filter(|object| object.metadata.uid.as_deref() == Some(uid)))
    }

    /// Reads the object that has taken the name from the one with this uid. No host handles an object whose kind it cannot list.
    pub(super) async fn read_successor(
        &self,
        key: &ObjectRef,
        uid: &str,
    ) -> Result<Option<DynamicObject>, Fault> {
        match self.read_named(key).await {
            Err(fault) if matches!(fault.status, Some(403 | 404)) => Ok(None),
            found => Ok(found?.filter(|object| object.metadata.uid.as_deref() != Some(uid))),
        }
    }

    /// Reads the object of the watched kind with this name. Uses a list, because the ServiceAccount may lack the verb `get`.
    pub(crate) async fn read_named(&self, key: &ObjectRef) -> Result<Option<DynamicObject>, Fault> {
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let found = api
            .list(&ListParams::default().fields(&objects::name_selector(&key.name)))
            .await;
        let found = found.map_err(|error| fault_of(&format!("the object {key}"), false, &error))?;
        let found = found.into_iter().next();
        // The items of a list may omit their type.
        Ok(found.map(|object| DynamicObject {
            types: DynamicObject::new("", &self.resource).types,
            ..object
        }))
    }

    /// Applies a status, unless `cached` has it. With `version`, fails with a conflict if the object has changed since.
    async fn apply_status(
        &self,
        configurator: &Configurator,
        member: &RunMember,
        status: Value,
        cached: Option<Value>,
        version: Option<&str>,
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
        let manager = field_manager::of_status(&configurator.key);
        let apply = Apply {
            manager: &manager,
            subresource: "status",
            body: &body,
        };
        if let Some(cached) = cached.filter(|cached| apply.changes_nothing(cached)) {
            self.cache.count_skipped_write();
            return Ok(Some(cached));
        }
        let params = PatchParams::apply(&manager);
        let mut sent = Cow::Borrowed(&body);
        if let Some(version) = version {
            merge(
                sent.to_mut(),
                json!({"metadata": {"resourceVersion": version}}),
            );
        }
        let write = self.cache.begin_write(&self.resource, key, Some(key));
        let mut written = objects::apply_status(&api, &key.name, &params, &sent).await;
        let race = |error: &kube::Error| Race::of(error, &self.resource.plural);
        if let Err(error @ kube::Error::Api(refusal)) = &written
            && (conflicts::may_force(refusal, &self.host_client).await
                || version.is_none()
                    && race(error) == Some(Race::Changed)
                    && self.lacks_status(member).await)
        {
            self.objects
                .update(&member.uid, |record| record.attempt.has_forced = true);
            written = objects::apply_status(&api, &key.name, &params.force(), &sent).await;
        }
        write.finish(key, &body, written.as_ref());
        match written {
            Ok(object) => Ok(Some(object)),
            Err(kube::Error::Api(status))
                if is_uid_mismatch(&status)
                    || status.code == 404 && member.event == WatchEvent::Deleted =>
            {
                Ok(None)
            }
            Err(error) => match fault_of(&format!("the status of {key}"), true, &error) {
                fault if fault.kind == FaultKind::ResourceNotFound => {
                    self.check_subresource(key).await.map(|()| None)
                }
                fault => Err(fault),
            },
        }
    }

    /// Returns whether the object has no status. A restore can keep the field managers of a status that it drops.
    async fn lacks_status(&self, member: &RunMember) -> bool {
        let live = Box::pin(self.read_watched(&member.key, &member.uid)).await;
        matches!(live, Ok(Some(live)) if configurator_core::unreported::status(&live.data).is_none())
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

/// The change that an attempt makes to the status of its object.
struct StatusUpdate<'a> {
    configurator: &'a Configurator,
    member: &'a RunMember,
    fields: Option<Value>,
    progress: Option<&'a Progress>,
    /// True if the fields of earlier attempts stay.
    keeps_fields: bool,
    has_conditions: bool,
    /// True after the cleanup of an object that may still exist, for which the conditions then no longer speak.
    ends_conditions: bool,
}

impl<'a> StatusUpdate<'a> {
    fn new(
        configurator: &'a Configurator,
        member: &'a RunMember,
        fields: Option<Redacted<Value>>,
        progress: Option<&'a Redacted<Progress>>,
    ) -> Self {
        let (fields, progress) = (
            fields.map(Redacted::into_inner),
            progress.map(|progress| &**progress),
        );
        let has_failed = matches!(progress, Some(Progress::Retrying(..) | Progress::Failed(_)));
        let is_released =
            member.event == WatchEvent::Deleted && matches!(progress, Some(Progress::Ready));
        let has_other_finalizer =
            || objects::items(&member.object.to_value(), "/metadata/finalizers").len() > 1;
        let ends_conditions = configurator.status_conditions
            && is_released
            && (!is_being_deleted(member) || has_other_finalizer());
        Self {
            keeps_fields: has_failed || fields.is_none(),
            has_conditions: configurator.status_conditions && !is_released || ends_conditions,
            ends_conditions,
            configurator,
            member,
            fields,
            progress,
        }
    }

    /// Returns the status to apply to an object, or `None` if the Configurator already owns exactly that status.
    fn changed_status(&self, object: &Value, now: Timestamp) -> Option<Value> {
        let manager = field_manager::of_status(&self.configurator.key);
        let owned = managed_fields::owned_through("status", &manager, object);
        let before = owned.get("status").cloned().unwrap_or_else(|| json!({}));
        let mut status = if self.keeps_fields {
            before.clone()
        } else {
            json!({})
        };
        if let Some(fields) = &self.fields {
            merge(&mut status, fields.clone());
        }
        if self.ends_conditions {
            conditions::remove(&mut status);
        } else if self.has_conditions {
            let generation = self
                .member
                .object
                .to_value()
                .pointer("/metadata/generation")
                .cloned();
            conditions::update(&mut status, &before, self.progress, generation, now);
        }
        // An entry in a version that the CRD drops would block all applies.
        let is_stale = objects::items(object, "/metadata/managedFields")
            .iter()
            .any(|entry| {
                objects::text(entry, "/manager") == manager
                    && entry.get("apiVersion") != object.get("apiVersion")
            });
        (status != before || is_stale).then_some(status)
    }
}

/// Returns whether the object had a deletion timestamp when the host last saw it.
pub(crate) fn is_being_deleted(member: &RunMember) -> bool {
    !objects::text(&member.object.to_value(), "/metadata/deletionTimestamp").is_empty()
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
