//! Reads and writes a state at its declared location: the status, a ConfigMap or the config store.

use configurator_cluster::faults::{fault_of, is_uid_mismatch};
use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_core::companion::companion_namespace;
use configurator_core::configurator::StateLocation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_core::restore::{self, Claim};
use configurator_sinks::configstore::Fence;
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams};
use serde_json::{Map, Value, json};

use super::{LoadedState, SaveOutcome, StateHandle, StateStore};

/// The retry limit for a write that conflicts with another write to the object.
const MAX_CONFLICTS: usize = 10;

/// The parts of a stored state.
#[derive(Default)]
pub(super) struct StoredParts {
    pub(super) version: String,
    pub(super) phase: Option<String>,
    pub(super) nodes: Option<Value>,
    pub(super) memento: Option<String>,
}

impl StateStore {
    pub(super) async fn read_parts(
        &self,
        key: &ObjectRef,
        uid: &str,
        object: &Value,
    ) -> Result<StoredParts, Fault> {
        match &self.location {
            StateLocation::Status { .. } => Ok(stored_parts_of(&self.location, object)),
            StateLocation::ConfigMap => {
                let name = config_map_name(&self.configurator, uid);
                let description = format!(
                    "the ConfigMap {}/{name}, which holds the state",
                    companion_namespace(&key.namespace)
                );
                let map = objects::get_json::<Value>(&self.config_maps(key), &name).await;
                let map = map.map_err(|error| fault_of(&description, false, &error))?;
                Ok(map
                    .map(|map| stored_parts_of(&self.location, &map))
                    .unwrap_or_default())
            }
            StateLocation::ConfigStore => {
                let Some(stored) = self.records.current_state(uid).await? else {
                    return Ok(StoredParts::default());
                };
                Ok(StoredParts {
                    phase: text_of(stored.get("phase")),
                    memento: text_of(stored.get("memento")),
                    ..StoredParts::default()
                })
            }
        }
    }

    pub(super) async fn write(
        &self,
        handle: &mut StateHandle,
        phase: &str,
        nodes: Value,
        text: &str,
    ) -> Result<SaveOutcome, Fault> {
        let description = format!("the state of {}", handle.key);
        let plural = match self.location {
            StateLocation::ConfigMap => "configmaps",
            _ => &self.resource.plural,
        };
        for _ in 0..MAX_CONFLICTS {
            handle.attempted = Some(text.to_owned());
            match self.send(handle, phase, &nodes, text).await {
                Ok(container) => {
                    handle.version =
                        objects::text(&container, "/metadata/resourceVersion").to_owned();
                    if let StateLocation::Status { .. } = self.location {
                        handle.object = container;
                    }
                    return Ok(SaveOutcome::Stored);
                }
                Err(ref error @ kube::Error::Api(ref status))
                    if Race::of(error, plural) == Some(Race::Deleted)
                        || is_uid_mismatch(status) =>
                {
                    return Ok(SaveOutcome::Gone);
                }
                Err(error) if Race::of(&error, plural).is_some() => {
                    let Some(object) = self.object(&handle.key, &handle.uid).await? else {
                        return Ok(SaveOutcome::Gone);
                    };
                    let parts = self.read_parts(&handle.key, &handle.uid, &object).await?;
                    handle.object = object;
                    handle.version = parts.version;
                    if parts.memento.as_deref() == Some(text) {
                        return Ok(SaveOutcome::Stored);
                    }
                    if parts.memento != handle.stored {
                        return Ok(SaveOutcome::Conflict);
                    }
                }
                Err(error) => return Err(fault_of(&description, true, &error)),
            }
        }
        let message = format!("{description}: another writer keeps changing the object");
        Err(Fault::new(FaultKind::ResourceConflict, message))
    }

    async fn send(
        &self,
        handle: &StateHandle,
        phase: &str,
        nodes: &Value,
        text: &str,
    ) -> Result<Value, kube::Error> {
        let params = PatchParams::apply(&field_manager::of_states(&self.configurator)).force();
        let mut metadata = Map::new();
        if !handle.version.is_empty() {
            metadata.insert("resourceVersion".into(), handle.version.clone().into());
        }
        match &self.location {
            StateLocation::Status {
                phase: phase_path,
                state,
                memento,
            } => {
                metadata.insert("name".into(), handle.key.name.clone().into());
                metadata.insert("uid".into(), handle.uid.clone().into());
                let mut body = json!({
                    "apiVersion": self.resource.api_version,
                    "kind": self.resource.kind,
                    "metadata": metadata,
                });
                set_value_at(&mut body, phase_path, phase.into());
                set_value_at(&mut body, state, nodes.clone());
                set_value_at(&mut body, memento, text.into());
                let api =
                    objects::api_for(self.client.clone(), &self.resource, &handle.key.namespace);
                let write = self
                    .cache
                    .begin_write(&self.resource, &handle.key, Some(&handle.key));
                let written = objects::apply_status(&api, &handle.key.name, &params, &body).await;
                write.finish(&handle.key, &body, written.as_ref());
                written
            }
            StateLocation::ConfigMap | StateLocation::ConfigStore => {
                let name = config_map_name(&self.configurator, &handle.uid);
                metadata.insert("name".into(), name.clone().into());
                let owner = json!({
                    "apiVersion": self.resource.api_version,
                    "kind": self.resource.kind,
                    "name": handle.key.name,
                    "uid": handle.uid,
                });
                metadata.insert("ownerReferences".into(), json!([owner]));
                let body = json!({
                    "apiVersion": "v1",
                    "kind": "ConfigMap",
                    "metadata": metadata,
                    "data": {"phase": phase, "state": nodes.to_string(), "memento": text},
                });
                let kind = config_map_kind();
                let key = ObjectRef {
                    namespace: companion_namespace(&handle.key.namespace).to_owned(),
                    name,
                };
                let write = self.cache.begin_write(&kind, &key, None);
                let written =
                    objects::apply_json(&self.config_maps(&handle.key), &key.name, &params, &body)
                        .await;
                write.finish(&handle.key, &body, written.as_ref());
                written
            }
        }
    }

    /// Removes the state that came with the status of an object that is declared new, or is a copy of another object.
    pub(crate) async fn discard_copy(
        &self,
        key: &ObjectRef,
        uid: &str,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let StateLocation::Status {
            phase,
            state,
            memento,
        } = &self.location
        else {
            return Ok(());
        };
        let LoadedState::Untrusted(handle, _) = self.load(key, uid, fences).await? else {
            return Ok(());
        };
        let annotations = handle.object.pointer("/metadata/annotations");
        let mark =
            annotations.and_then(|all| all.get(restore::annotation(&self.configurator))?.as_str());
        // An object with a record has run here, so its state was changed, not copied.
        if handle.recorded.is_some()
            || mark.is_none_or(|mark| Claim::parse(mark, key) != Claim::New)
        {
            return Ok(());
        }
        let mut patch = json!({"metadata": {"uid": uid, "resourceVersion": handle.version}});
        for path in [phase, state, memento] {
            set_value_at(&mut patch, path, Value::Null);
        }
        let params = PatchParams {
            field_manager: Some(field_manager::HOST.to_owned()),
            ..PatchParams::default()
        };
        let api = objects::api_for(self.client.clone(), &self.resource, &key.namespace);
        let write = self.cache.begin_write(&self.resource, key, None);
        match api
            .patch_status(&key.name, &params, &Patch::Merge(&patch))
            .await
        {
            Ok(object) => write.finish_at(&object.metadata.resource_version.unwrap_or_default()),
            Err(error) => {
                write.fail(&error);
                return Err(fault_of(
                    &format!("the copied state of {key}"),
                    true,
                    &error,
                ));
            }
        }
        Ok(())
    }

    pub(super) fn config_maps(&self, key: &ObjectRef) -> Api<DynamicObject> {
        let kind = config_map_kind();
        Api::namespaced_with(
            self.client.clone(),
            companion_namespace(&key.namespace),
            &kind,
        )
    }
}

fn config_map_kind() -> ApiResource {
    ApiResource::erase::<k8s_openapi::api::core::v1::ConfigMap>(&())
}

/// Returns the name of the ConfigMap that holds an object's state, in the object's namespace. The name identifies the Configurator and its
/// kind, because other Configurators may keep a state for the same object.
pub fn config_map_name(configurator: &ObjectRef, uid: &str) -> String {
    let kind = match configurator.namespace.as_str() {
        "" => "ccfgr",
        _ => "cfgr",
    };
    format!("{kind}-{}-{uid}", configurator.name)
}

pub(super) fn stored_parts_of(location: &StateLocation, container: &Value) -> StoredParts {
    let version = objects::text(container, "/metadata/resourceVersion").to_owned();
    match location {
        StateLocation::Status {
            phase,
            state,
            memento,
        } => StoredParts {
            version,
            phase: text_of(value_at(container, phase)),
            nodes: value_at(container, state).cloned(),
            memento: text_of(value_at(container, memento)),
        },
        StateLocation::ConfigMap => {
            let field = |name: &str| text_of(container.get("data").and_then(|data| data.get(name)));
            StoredParts {
                version,
                phase: field("phase"),
                nodes: field("state").and_then(|text| serde_json::from_str(&text).ok()),
                memento: field("memento"),
            }
        }
        StateLocation::ConfigStore => StoredParts::default(),
    }
}

fn text_of(value: Option<&Value>) -> Option<String> {
    value.and_then(Value::as_str).map(str::to_owned)
}

pub(super) fn value_at<'v>(object: &'v Value, path: &[String]) -> Option<&'v Value> {
    path.iter().try_fold(object, |value, name| value.get(name))
}

pub(super) fn value_at_mut<'v>(object: &'v mut Value, path: &[String]) -> Option<&'v mut Value> {
    path.iter()
        .try_fold(object, |value, name| value.get_mut(name))
}

fn set_value_at(object: &mut Value, path: &[String], value: Value) {
    let mut target = object;
    for name in path {
        if !target.is_object() {
            *target = json!({});
        }
        target = &mut target[name.as_str()];
    }
    *target = value;
}
