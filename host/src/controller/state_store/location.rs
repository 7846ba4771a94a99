//! Reads and writes a state at its declared location: the status, a ConfigMap or the config store.

use configurator_core::configurator::StatePlace;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use kube::api::{Api, ApiResource, DynamicObject, PatchParams};
use serde_json::{Map, Value, json};

use super::{Saved, StateHandle, StateStore};
use crate::controller::commands::namespace_beside;
use crate::kubernetes_faults::{fault_of, is_uid_mismatch};
use crate::objects;

/// The retry limit for a write that conflicts with another write to the object.
const CONFLICTS: usize = 10;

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
        match &self.place {
            StatePlace::Status { .. } => Ok(stored_parts_of(&self.place, object)),
            StatePlace::ConfigMap => {
                let name = config_map_name(&self.configurator, uid);
                let what = format!(
                    "the ConfigMap {}/{name}, which has the state",
                    namespace_beside(&key.namespace)
                );
                let map = objects::get_json::<Value>(&self.config_maps(key), &name).await;
                let map = map.map_err(|error| fault_of(&what, false, &error))?;
                Ok(map
                    .map(|map| stored_parts_of(&self.place, &map))
                    .unwrap_or_default())
            }
            StatePlace::ConfigStore => {
                let Some(stored) = self.records.pointer(uid).await? else {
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
        held: &mut StateHandle,
        phase: &str,
        nodes: Value,
        text: &str,
    ) -> Result<Saved, Fault> {
        let what = format!("the state of {}", held.key);
        for _ in 0..CONFLICTS {
            held.attempted = Some(text.to_owned());
            match self.send(held, phase, &nodes, text).await {
                Ok(carrier) => {
                    held.version = objects::text(&carrier, "/metadata/resourceVersion").to_owned();
                    if let StatePlace::Status { .. } = self.place {
                        held.object = carrier;
                    }
                    return Ok(Saved::Stored);
                }
                Err(kube::Error::Api(status)) if status.code == 404 || is_uid_mismatch(&status) => {
                    return Ok(Saved::Gone);
                }
                Err(kube::Error::Api(status)) if status.code == 409 => {
                    let Some(object) = self.object(&held.key, &held.uid).await? else {
                        return Ok(Saved::Gone);
                    };
                    let parts = self.read_parts(&held.key, &held.uid, &object).await?;
                    held.object = object;
                    held.version = parts.version;
                    if parts.memento.as_deref() == Some(text) {
                        return Ok(Saved::Stored);
                    }
                    let is_own = parts.memento == held.stored || parts.memento == held.attempted;
                    if !is_own {
                        return Ok(Saved::Foreign);
                    }
                }
                Err(error) => return Err(fault_of(&what, true, &error)),
            }
        }
        let message = format!("{what}: another writer keeps changing the object");
        Err(Fault::new(FaultKind::ResourceConflict, message))
    }

    async fn send(
        &self,
        held: &StateHandle,
        phase: &str,
        nodes: &Value,
        text: &str,
    ) -> Result<Value, kube::Error> {
        let params = PatchParams::apply(&field_manager::of_states(&self.configurator)).force();
        let mut metadata = Map::new();
        if !held.version.is_empty() {
            metadata.insert("resourceVersion".into(), held.version.clone().into());
        }
        match &self.place {
            StatePlace::Status {
                phase: phase_path,
                state,
                memento,
            } => {
                metadata.insert("name".into(), held.key.name.clone().into());
                metadata.insert("uid".into(), held.uid.clone().into());
                let mut body = json!({
                    "apiVersion": self.resource.api_version,
                    "kind": self.resource.kind,
                    "metadata": metadata,
                });
                put(&mut body, phase_path, phase.into());
                put(&mut body, state, nodes.clone());
                put(&mut body, memento, text.into());
                let api = objects::of(self.client.clone(), &self.resource, &held.key.namespace);
                objects::apply_status(&api, &held.key.name, &params, &body).await
            }
            StatePlace::ConfigMap | StatePlace::ConfigStore => {
                let name = config_map_name(&self.configurator, &held.uid);
                metadata.insert("name".into(), name.clone().into());
                let owner = json!({
                    "apiVersion": self.resource.api_version,
                    "kind": self.resource.kind,
                    "name": held.key.name,
                    "uid": held.uid,
                });
                metadata.insert("ownerReferences".into(), json!([owner]));
                let body = json!({
                    "apiVersion": "v1",
                    "kind": "ConfigMap",
                    "metadata": metadata,
                    "data": {"phase": phase, "state": nodes.to_string(), "memento": text},
                });
                objects::apply_json(&self.config_maps(&held.key), &name, &params, &body).await
            }
        }
    }

    fn config_maps(&self, key: &ObjectRef) -> Api<DynamicObject> {
        let kind = ApiResource::erase::<k8s_openapi::api::core::v1::ConfigMap>(&());
        Api::namespaced_with(self.client.clone(), namespace_beside(&key.namespace), &kind)
    }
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

pub(super) fn stored_parts_of(place: &StatePlace, carrier: &Value) -> StoredParts {
    let version = objects::text(carrier, "/metadata/resourceVersion").to_owned();
    match place {
        StatePlace::Status {
            phase,
            state,
            memento,
        } => StoredParts {
            version,
            phase: text_of(at(carrier, phase)),
            nodes: at(carrier, state).cloned(),
            memento: text_of(at(carrier, memento)),
        },
        StatePlace::ConfigMap => {
            let field = |name: &str| text_of(carrier.get("data").and_then(|data| data.get(name)));
            StoredParts {
                version,
                phase: field("phase"),
                nodes: field("state").and_then(|text| serde_json::from_str(&text).ok()),
                memento: field("memento"),
            }
        }
        StatePlace::ConfigStore => StoredParts::default(),
    }
}

fn text_of(value: Option<&Value>) -> Option<String> {
    value.and_then(Value::as_str).map(str::to_owned)
}

pub(super) fn at<'v>(object: &'v Value, path: &[String]) -> Option<&'v Value> {
    path.iter().try_fold(object, |value, name| value.get(name))
}

pub(super) fn at_mut<'v>(object: &'v mut Value, path: &[String]) -> Option<&'v mut Value> {
    path.iter()
        .try_fold(object, |value, name| value.get_mut(name))
}

fn put(object: &mut Value, path: &[String], value: Value) {
    let mut place = object;
    for name in path {
        if !place.is_object() {
            *place = json!({});
        }
        place = &mut place[name.as_str()];
    }
    *place = value;
}
