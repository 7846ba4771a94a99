//! The objects that a Configurator watches. The console keeps only their identity, their remarks and the state of their machine.

use std::sync::Arc;

use configurator_cluster::objects;
use configurator_core::companion::companion_namespace;
use configurator_core::configurator::{MachineMode, StateLocation};
use configurator_core::glob;
use configurator_core::machine::state::State;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_host::internal::machine::{config_map_name, read_unverified};
use configurator_resource::{Configurator, key_of};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::api::{ApiResource, DynamicObject};
use kube::core::Selector;

use crate::cause::Finding;
use crate::hidden_flows::check_with_visible_flows;
use crate::mirror::{Items, Reduce, Selection};
use crate::problems::findings_of_machine;
use crate::queries::conditions::OwnCondition;
use crate::queries::machines::position_of;
use crate::reader::Reader;
use crate::remarks::Remarks;

/// The watched kind of a Configurator.
pub(crate) struct Watched<'a> {
    reader: &'a Reader,
    configurator: &'a Configurator,
    pub resource: ApiResource,
    is_namespaced: bool,
    pub mode: Option<MachineMode>,
}

/// A watched object. `S` is the part of the state that the page needs.
#[derive(Clone)]
pub(crate) struct Object<S> {
    pub key: ObjectRef,
    pub uid: String,
    pub created: Option<Timestamp>,
    pub is_deleting: bool,
    pub remarks: Remarks,
    /// `None` unless the host writes the conditions of the object.
    pub condition: Option<OwnCondition>,
    /// The state, or the reason why it is unreadable. `None` if the console has found no state.
    pub state: Option<Result<Arc<S>, String>>,
}

impl<S> Object<S> {
    pub(crate) fn readable_state(&self) -> Option<&S> {
        self.state.as_ref()?.as_deref().ok()
    }
}

impl Object<State> {
    /// Returns the object as a list has it.
    pub(crate) fn summarized(&self) -> Object<Summary> {
        let summary = |state: Arc<State>| Arc::new(Arc::unwrap_or_clone(state).into());
        Object {
            key: self.key.clone(),
            uid: self.uid.clone(),
            created: self.created,
            is_deleting: self.is_deleting,
            remarks: self.remarks.clone(),
            condition: self.condition.clone(),
            state: self.state.clone().map(|state| state.map(summary)),
        }
    }
}

/// The part of a state that lists show.
#[derive(Clone)]
pub(crate) struct Summary {
    pub phase: String,
    pub position: String,
    pub findings: Vec<Finding>,
}

impl From<State> for Summary {
    fn from(state: State) -> Self {
        Self {
            position: position_of(&state),
            findings: findings_of_machine(&state),
            phase: state.phase,
        }
    }
}

impl<'a> Watched<'a> {
    /// Looks the kind up. Reports a gap if that fails.
    pub(crate) async fn of(reader: &'a Reader, configurator: &'a Configurator) -> Option<Self> {
        let (key, kind) = (
            configurator.key(),
            configurator.spec.watch.group_version_kind()?,
        );
        let Some((resource, is_namespaced)) = reader.app.cluster.resource(&kind).await else {
            reader.report_gap(format!(
                "The console cannot find the kind {}, which {key} watches.",
                kind.kind
            ));
            return None;
        };
        let mut mode = None;
        if configurator.spec.machine.is_some() {
            match check_with_visible_flows(configurator, reader.flows().await) {
                Ok(checked) => mode = checked.machine,
                Err(error) => reader.report_gap(format!(
                    "The console cannot read the machine of {key}: {error}"
                )),
            }
        }
        let watched = Self {
            reader,
            configurator,
            resource,
            is_namespaced,
            mode,
        };
        if watched.location() == Some(&StateLocation::ConfigStore) {
            reader.report_gap(format!(
                "The states of {key} are in the config store, which only the host can read."
            ));
        }
        Some(watched)
    }

    /// Lists the objects that the Configurator selects, in the namespaces that the console shows.
    pub(crate) async fn list(&self) -> Vec<Arc<Object<Summary>>> {
        if self.configurator.spec.has_only_webhooks() {
            return Vec::new();
        }
        let watch = &self.configurator.spec.watch;
        let mut all = Vec::new();
        for namespace in self.namespaces() {
            let mut selection = Selection::new(self.resource.clone(), &namespace);
            selection.labels = selector(&watch.label_selector);
            selection.fields.clone_from(&watch.field_selector);
            let objects = self.read::<Summary>(selection).await;
            if self.location() == Some(&StateLocation::ConfigMap) {
                let namespace = if self.is_namespaced {
                    namespace.as_str()
                } else {
                    companion_namespace("")
                };
                let maps = self
                    .read_maps::<Summary>(Selection::of::<ConfigMap>(namespace))
                    .await;
                all.extend(
                    objects
                        .values()
                        .map(|object| self.with_state_from(&maps, object)),
                );
            } else {
                all.extend(objects.values().cloned());
            }
        }
        if self.is_namespaced {
            self.retain_selected_namespaces(&mut all).await;
        }
        all
    }

    /// Returns one object with its whole state.
    pub(crate) async fn get(&self, key: &ObjectRef) -> Option<Arc<Object<State>>> {
        let is_covered = self
            .namespaces()
            .iter()
            .any(|namespace| namespace.is_empty() || *namespace == key.namespace);
        if !is_covered || self.is_namespaced == key.namespace.is_empty() {
            return None;
        }
        let mut selection = Selection::new(self.resource.clone(), &key.namespace);
        selection.fields = objects::name_selector(&key.name);
        let object = self.read::<State>(selection).await.get(key)?.clone();
        if self.location() != Some(&StateLocation::ConfigMap) {
            return Some(object);
        }
        let map = self.map_of(&object);
        let mut selection = Selection::of::<ConfigMap>(&map.namespace);
        selection.fields = objects::name_selector(&map.name);
        let maps = self.read_maps::<State>(selection).await;
        Some(self.with_state_from(&maps, &object))
    }

    fn location(&self) -> Option<&StateLocation> {
        self.mode.as_ref().map(|mode| &mode.location)
    }

    /// Returns the namespaces to list. An empty name stands for all.
    fn namespaces(&self) -> Vec<String> {
        let (shown, mut declared) = (
            &self.reader.namespace,
            self.configurator.spec.watch.namespaces.clone(),
        );
        match &self.configurator.metadata.namespace {
            _ if !self.is_namespaced => vec![String::new()],
            Some(own) => vec![own.clone()],
            None if declared.is_empty() => vec![shown.clone()],
            None => {
                declared.retain(|namespace| shown.is_empty() || namespace == shown);
                declared.sort();
                declared.dedup();
                declared
            }
        }
    }

    async fn retain_selected_namespaces(&self, all: &mut Vec<Arc<Object<Summary>>>) {
        let watch = &self.configurator.spec.watch;
        all.retain(|object| {
            !watch
                .exclude_namespaces
                .iter()
                .any(|pattern| glob::matches(pattern, &object.key.namespace))
        });
        let mut selection = Selection::of::<Namespace>("");
        selection.labels = selector(&watch.namespace_selector);
        if !selection.labels.is_empty() {
            let reduce: Reduce<()> = Arc::new(|_| Some(()));
            let selected = self.reader.list(selection, reduce).await;
            all.retain(|object| {
                selected.contains_key(&ObjectRef::cluster_scoped(&object.key.namespace))
            });
        }
    }

    async fn read<S: From<State> + Send + Sync + 'static>(
        &self,
        mut selection: Selection,
    ) -> Items<Object<S>> {
        let location = self
            .location()
            .filter(|location| matches!(location, StateLocation::Status { .. }))
            .cloned();
        let has_conditions = self.configurator.spec.status_conditions;
        selection.variant = format!("{location:?} {has_conditions}");
        let reduce: Reduce<Object<S>> = Arc::new(move |object| {
            Some(Object {
                condition: OwnCondition::of(&object).filter(|_| has_conditions),
                ..reduced(&object, location.as_ref())
            })
        });
        self.reader.list(selection, reduce).await
    }

    /// Reads the ConfigMaps that hold states. They have no label to select them by.
    async fn read_maps<S: From<State> + Send + Sync + 'static>(
        &self,
        selection: Selection,
    ) -> Items<Object<S>> {
        let reduce: Reduce<Object<S>> = Arc::new(|map: DynamicObject| {
            map.data.pointer("/data/memento")?;
            Some(reduced(&map, Some(&StateLocation::ConfigMap)))
        });
        self.reader.list(selection, reduce).await
    }

    fn map_of<S>(&self, object: &Object<S>) -> ObjectRef {
        ObjectRef {
            namespace: companion_namespace(&object.key.namespace).to_owned(),
            name: config_map_name(&self.configurator.key(), &object.uid),
        }
    }

    fn with_state_from<S: Clone>(
        &self,
        maps: &Items<Object<S>>,
        object: &Object<S>,
    ) -> Arc<Object<S>> {
        let state = maps
            .get(&self.map_of(object))
            .and_then(|map| map.state.clone());
        Arc::new(Object {
            state,
            ..object.clone()
        })
    }
}

fn reduced<S: From<State>>(object: &DynamicObject, location: Option<&StateLocation>) -> Object<S> {
    let metadata = &object.metadata;
    Object {
        key: key_of(object),
        uid: metadata.uid.clone().unwrap_or_default(),
        created: metadata
            .creation_timestamp
            .as_ref()
            .map(|time| Timestamp::from_millis(time.0.as_millisecond())),
        is_deleting: metadata.deletion_timestamp.is_some(),
        remarks: Remarks::of(&object.data),
        condition: None,
        state: location.map(|location| {
            read_unverified(location, &object.data).map(|state| Arc::new(S::from(state)))
        }),
    }
}

fn selector(spec: &LabelSelector) -> String {
    Selector::try_from(spec.clone())
        .map(|selector| selector.to_string())
        .unwrap_or_default()
}
