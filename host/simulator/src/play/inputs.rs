//! Applies the initial state and the steps of a scenario to the API and the stores.

use std::collections::BTreeMap;

use configurator_cluster::objects::{self, ObjectError, text};
use configurator_core::document::Document;
use configurator_core::layers::Write;
use configurator_host::workloads;
use configurator_resource::{self as resource, flow::resource_of};
use configurator_sinks::configstore::ConfigStore as _;
use configurator_sinks::secretstore::SecretStore as _;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, DynamicObject, Patch, PatchParams, ValidationDirective};
use serde_json::{Value, json};

use super::denials::FailedWrite;
use super::{BoxError, World};
use crate::files;
use crate::scenario::{Denial, ObjectName, Scaling, Step};

/// The field manager for the objects that a scenario applies.
pub(super) const MANAGER: &str = "scenario";

impl World<'_> {
    /// Creates the initial state.
    pub(super) async fn create_initial_state(&self) -> Result<(), BoxError> {
        if self.scenario.workloads {
            workloads::install(&self.client).await?;
        }
        let is_container = |object: &&Value| {
            matches!(
                text(object, "/kind"),
                "CustomResourceDefinition" | "Namespace"
            )
        };
        let (containers, contents): (Vec<_>, Vec<_>) =
            self.companions.iter().partition(is_container);
        for object in containers {
            self.apply_all(object).await?;
        }
        for file in &self.scenario.manifests {
            let file = self.scenario.resolve_path(file);
            for object in files::objects(&file, &mut Vec::new())? {
                self.apply(&resource_of(object)).await?;
            }
        }
        for document in &self.scenario.objects {
            self.apply_all(document).await?;
        }
        for object in contents {
            // The scenario's own version of an object takes precedence.
            if !matches!(self.find(object).await, Ok(Some(_))) {
                self.apply_all(object).await?;
            }
        }
        let keys = self.scenario.config.iter();
        let keys = keys.map(|(key, value)| (key.clone(), Some(value.clone())));
        self.write_keys(&keys.collect()).await?;
        for (name, value) in &self.scenario.secrets {
            self.write_secret(name, value).await?;
        }
        Ok(())
    }

    pub(super) async fn execute_step(&self, step: &Step) -> Result<(), BoxError> {
        match step {
            Step::Apply(document) => self.apply_all(document).await,
            Step::Status(object) => self.apply_status(object).await,
            Step::Delete(name) => self.delete(name).await,
            Step::Denied {
                message,
                apply,
                delete,
            } => {
                let denial = Denial {
                    message: Some(message.clone()),
                    apply: apply.clone(),
                    delete: delete.clone(),
                    ..Denial::default()
                };
                self.expect_denial(&denial).await
            }
            Step::Refused(denial) => self.expect_denial(denial).await,
            Step::Scale(scaling) => self.scale(scaling).await,
            Step::Config(keys) => self.write_keys(keys).await,
            Step::Secrets(secrets) => {
                for (name, value) in secrets {
                    self.write_secret(name, value).await?;
                }
                Ok(())
            }
            Step::Wait(span) => {
                tokio::time::sleep((*span).into()).await;
                Ok(())
            }
            Step::Expect(expectation) => self.check(expectation, "while the host is stopped").await,
            Step::Restart { .. } => {
                Err("cannot restart the host, because it is not running".into())
            }
        }
    }

    /// Applies an object, or the items of a list.
    async fn apply_all(&self, document: &Value) -> Result<(), BoxError> {
        if document.is_null() {
            return Err("an object of the scenario is empty; check its indentation".into());
        }
        for object in files::with_sources(document.clone(), &self.declared_in)? {
            self.apply(&object).await?;
        }
        Ok(())
    }

    async fn write_keys(&self, keys: &BTreeMap<String, Option<String>>) -> Result<(), BoxError> {
        let mut writes = Vec::new();
        for (key, value) in keys {
            let key = self.resolve_key(key).await?;
            writes.push(match value {
                Some(value) => Write::Put(key, value.clone()),
                None => Write::Delete(key),
            });
        }
        self.config.write(writes, &[]).await?;
        Ok(())
    }

    async fn write_secret(&self, name: &str, value: &Value) -> Result<(), BoxError> {
        let name = self.resolve_key(name).await?;
        if value.is_null() {
            self.secrets.delete(&name).await?;
            return Ok(());
        }
        let stored = self.secrets.get(&name).await?;
        let version = stored.map_or(0, |secret| secret.version);
        let value = Document::of(value)?;
        self.secrets.update(&name, version, value).await?;
        Ok(())
    }

    /// Substitutes the namespace uid into a key or name in a partition, such as `namespaces/NAME/uid-of(Namespace NAME)/…`.
    async fn resolve_key(&self, key: &str) -> Result<String, BoxError> {
        let Some((before, reference)) = key.split_once("uid-of(") else {
            return Ok(key.to_owned());
        };
        let (reference, after) = reference
            .split_once(')')
            .ok_or_else(|| format!("{key}: `uid-of(` is not closed; add `)`"))?;
        Ok(format!("{before}{}{after}", self.uid_of(reference).await?))
    }

    pub(super) async fn apply(&self, object: &Value) -> Result<(), BoxError> {
        let mut object = object.clone();
        self.resolve(&mut object).await?;
        self.faults.endless.learn(&object);
        if resource::is_configurator(&object)
            && let Ok(configurator) = resource::read(object.clone())
        {
            self.pasted.paste(&configurator.key(), &mut object);
        }
        if text(&object, "/kind") == "CustomResourceDefinition" {
            self.definitions.lock().push(object.clone());
        }
        let description = format!(
            "{} {:?}",
            text(&object, "/kind"),
            text(&object, "/metadata/name")
        );
        self.apply_resolved(&object)
            .await
            .map_err(|error| FailedWrite(format!("apply {description}"), error).into())
    }

    async fn apply_resolved(&self, object: &Value) -> Result<(), ObjectError> {
        // A misspelled field fails the scenario.
        let params = PatchParams {
            field_validation: Some(ValidationDirective::Strict),
            ..PatchParams::apply(MANAGER).force()
        };
        objects::apply(&self.client, object, &params).await?;
        if object.get("status").is_some() {
            let api = self.api(&ObjectName::of(object)).await?;
            let name = text(object, "/metadata/name");
            api.patch_status(name, &params, &objects::apply_patch(object))
                .await?;
        }
        Ok(())
    }

    /// Changes the status of an existing object, as its controller would.
    pub(super) async fn apply_status(&self, object: &Value) -> Result<(), BoxError> {
        let name = ObjectName::of(object);
        let api = self.api(&name).await?;
        let patch = Patch::Merge(json!({"status": object.get("status")}));
        let step = format!("the step `status` of {} {:?}", name.kind, name.name);
        let fields = object
            .as_object()
            .into_iter()
            .flat_map(|fields| fields.keys());
        let mut ignored = Vec::from_iter(
            fields
                .filter(|field| {
                    !matches!(
                        field.as_str(),
                        "apiVersion" | "kind" | "metadata" | "status"
                    )
                })
                .map(|field| format!("{step} does not write `{field}`; use `apply`")),
        );
        if object.get("status").is_none() {
            ignored.push(format!("{step} has no `status`"));
        }
        let strict = PatchParams::default().validation_strict();
        let mut changed = api.patch_status(&name.name, &strict, &patch).await;
        if let Err(kube::Error::Api(refusal)) = &changed {
            // The message starts with the whole object.
            let fields = refusal.message.rsplit("strict decoding error: ").next();
            let message = format!(
                "{step} has a field that the API drops: {}",
                fields.unwrap_or_default()
            );
            changed = api
                .patch_status(&name.name, &PatchParams::default(), &patch)
                .await;
            ignored.extend(changed.is_ok().then_some(message));
        }
        self.ignored.lock().steps.extend(ignored);
        self.written("change the status of", &name, changed.map(drop))
    }

    pub(super) async fn scale(&self, scaling: &Scaling) -> Result<(), BoxError> {
        let name = scaling.object();
        let api = self.api(&name).await?;
        let patch = Patch::Merge(json!({"spec": {"replicas": scaling.replicas}}));
        let params = PatchParams::default();
        let scaled = api.patch_scale(&name.name, &params, &patch).await;
        self.written("scale", &name, scaled.map(drop))
    }

    pub(super) async fn delete(&self, name: &ObjectName) -> Result<(), BoxError> {
        let api = self.api(name).await?;
        let deleted = api.delete(&name.name, &DeleteParams::background()).await;
        self.written("delete", name, deleted.map(drop))
    }

    fn written(
        &self,
        verb: &str,
        ObjectName { kind, name, .. }: &ObjectName,
        result: kube::Result<()>,
    ) -> Result<(), BoxError> {
        match result {
            Ok(()) => Ok(()),
            // After an injected fault, the host may not have created the object.
            Err(kube::Error::Api(status)) if status.code == 404 && self.has_injected_faults => {
                Ok(())
            }
            Err(error) => Err(FailedWrite(format!("{verb} {kind} {name:?}"), error.into()).into()),
        }
    }

    pub(super) async fn api(&self, name: &ObjectName) -> Result<Api<DynamicObject>, ObjectError> {
        objects::api(&self.client, &name.api_version, &name.kind, &name.namespace).await
    }

    /// Replaces each `uid-of(Kind namespace/name)` with the uid of that object.
    async fn resolve(&self, value: &mut Value) -> Result<(), BoxError> {
        match value {
            Value::String(text) => {
                if let Some(reference) = text
                    .strip_prefix("uid-of(")
                    .and_then(|rest| rest.strip_suffix(')'))
                {
                    *text = self.uid_of(reference).await?;
                }
            }
            Value::Array(items) => {
                for item in items {
                    Box::pin(self.resolve(item)).await?;
                }
            }
            Value::Object(fields) => {
                for field in fields.values_mut() {
                    Box::pin(self.resolve(field)).await?;
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
        Ok(())
    }

    async fn uid_of(&self, reference: &str) -> Result<String, BoxError> {
        let malformed =
            || format!("uid-of({reference}) is not of the form uid-of(Kind namespace/name)");
        let (kind, path) = reference.split_once(' ').ok_or_else(malformed)?;
        let (namespace, name) = path.split_once('/').unwrap_or(("", path));
        let known = self.scenario.objects.iter().find(|object| {
            text(object, "/kind") == kind
                && text(object, "/metadata/name") == name
                && text(object, "/metadata/namespace") == namespace
        });
        let name = match known {
            Some(known) => ObjectName::of(known),
            // Some namespaces exist without the scenario creating them.
            None if kind == "Namespace" && namespace.is_empty() => ObjectName {
                api_version: "v1".to_owned(),
                kind: kind.to_owned(),
                namespace: String::new(),
                name: name.to_owned(),
            },
            None => {
                return Err(format!(
                    "uid-of({reference}): the scenario has no such object; add it under `objects`"
                )
                .into());
            }
        };
        Ok(self
            .api(&name)
            .await?
            .get(&name.name)
            .await?
            .uid()
            .unwrap_or_default())
    }
}
