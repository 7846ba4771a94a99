//! Reads and writes a state where its Configurator keeps it.

use configurator_cluster::faults::{fault_of, is_uid_mismatch};
use configurator_cluster::objects::{self, items, text};
use configurator_core::companion::companion_namespace;
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{ApiResource, PatchParams};
use kube::core::GroupVersionKind;
use kube::{Client, discovery};
use serde_json::{Value, json};

use crate::migration::Records;
use crate::migration::api::{Collection, concurrently, name_of};
use crate::migration::resources::OldResource;

/// The state of one object, unverified. The texts are empty if it has none.
pub(super) struct StoredState {
    configurator: String,
    pub(super) object: ObjectRef,
    pub(super) uid: String,
    pub(super) phase: String,
    pub(super) nodes: Value,
    pub(super) memento: String,
    /// True if the field manager, the ConfigMap or the key has the name of this Configurator.
    pub(super) names_configurator: bool,
    pub(super) container: Container,
}

pub(super) enum Container {
    /// The object's kind, and JSON pointers to the phase, the nodes and the memento.
    Status(Box<ApiResource>, [String; 3]),
    ConfigMap(Value),
    ConfigStore,
}

/// Returns the state of every object of the watched kind. A selector may match an object again later.
pub(super) async fn read(
    client: &Client,
    resource: &OldResource,
    records: &Records,
) -> Result<Vec<StoredState>, Fault> {
    let [group, version, kind] = [
        "/spec/watch/group",
        "/spec/watch/version",
        "/spec/watch/kind",
    ]
    .map(|field| text(&resource.old, field));
    let watched =
        match discovery::pinned_kind(client, &GroupVersionKind::gvk(group, version, kind)).await {
            Ok((watched, _)) => watched,
            Err(error) if objects::is_missing(&error) => return Ok(Vec::new()),
            Err(error) => return Err(fault_of(&format!("the kind {kind}"), false, &error)),
        };
    let listed = Collection::new(client, &watched, "").list().await?;
    concurrently(
        listed
            .into_iter()
            .map(|object| read_one(client, resource, records, &watched, object)),
    )
    .await
}

async fn read_one(
    client: &Client,
    resource: &OldResource,
    records: &Records,
    kind: &ApiResource,
    object: Value,
) -> Result<StoredState, Fault> {
    let (name, uid) = (resource.name(), text(&object, "/metadata/uid"));
    let key = ObjectRef {
        namespace: text(&object, "/metadata/namespace").to_owned(),
        name: name_of(&object).to_owned(),
    };
    let stored =
        |container: Container, phase: &str, nodes: Option<Value>, memento: &str| StoredState {
            configurator: name.to_owned(),
            object: key.clone(),
            uid: uid.to_owned(),
            phase: phase.to_owned(),
            nodes: nodes.unwrap_or_else(|| json!({})),
            memento: memento.to_owned(),
            names_configurator: !memento.is_empty(),
            container,
        };
    Ok(match text(&resource.old, "/spec/state/in") {
        "ConfigMap" => {
            let maps = config_maps(client, &key);
            let map = match maps.get(&format!("{name}-{uid}")).await? {
                Some(map) => map,
                None => maps
                    .get(&format!("ccfgr-{name}-{uid}"))
                    .await?
                    .unwrap_or_default(),
            };
            let nodes = text(&map, "/data/state").parse().ok();
            stored(
                Container::ConfigMap(map.clone()),
                text(&map, "/data/phase"),
                nodes,
                text(&map, "/data/memento"),
            )
        }
        "ConfigStore" => {
            let record = records.get(&format!("states/{}/{uid}/phase", resource.uid()));
            let record: Value = record
                .and_then(|record| record.parse().ok())
                .unwrap_or_default();
            stored(
                Container::ConfigStore,
                text(&record, "/phase"),
                None,
                text(&record, "/memento"),
            )
        }
        _ => {
            let pointers = ["phase", "state", "memento"].map(|part| {
                match text(&resource.old, &format!("/spec/state/{part}Path")) {
                    "" => format!("/status/{part}"),
                    path => path.replace('.', "/"),
                }
            });
            let [phase, nodes, memento] = &pointers;
            let container = Container::Status(Box::new(kind.clone()), pointers.clone());
            let mut state = stored(
                container,
                text(&object, phase),
                object.pointer(nodes).cloned(),
                text(&object, memento),
            );
            // The suffix matches the manager before and after its renaming.
            let manager = format!("cfgr/{name}/state");
            state.names_configurator &= items(&object, "/metadata/managedFields")
                .iter()
                .any(|entry| text(entry, "/manager").ends_with(&manager));
            state
        }
    })
}

impl StoredState {
    /// Returns the key of the object's record below a prefix, in format 2.
    pub(super) fn record(&self, prefix: &str) -> String {
        format!("{prefix}/{}/{}", self.configurator, self.uid)
    }

    pub(super) fn backup(&self) -> Value {
        match &self.container {
            Container::Status(kind, pointers) => self.status(kind, pointers, &self.memento),
            Container::ConfigMap(map) => map.clone(),
            Container::ConfigStore => Value::Null,
        }
    }

    /// Replaces the memento in the API. Ignores an object that was deleted meanwhile.
    pub(super) async fn write(&self, client: &Client, memento: &str) -> Result<(), Fault> {
        let manager = field_manager::of_states(&ObjectRef::cluster_scoped(&self.configurator));
        match &self.container {
            Container::Status(kind, pointers) => {
                let (api, name) = (
                    Collection::new(client, kind, &self.object.namespace),
                    &self.object.name,
                );
                let (params, status) = (
                    PatchParams::apply(&manager).force(),
                    self.status(kind, pointers, memento),
                );
                match objects::apply_status(&api.0, name, &params, &status).await {
                    Err(kube::Error::Api(status)) if is_uid_mismatch(&status) => Ok(()),
                    result => api.optional("apply the status of", name, result).map(drop),
                }
            }
            Container::ConfigMap(old) => {
                let old_name = format!("{}-{}", self.configurator, self.uid);
                let new = json!({
                    "apiVersion": "v1", "kind": "ConfigMap",
                    "metadata": {"name": format!("ccfgr-{old_name}"), "ownerReferences": items(old, "/metadata/ownerReferences")},
                    "data": {"phase": self.phase, "state": self.nodes.to_string(), "memento": memento},
                });
                let api = config_maps(client, &self.object);
                api.apply(&manager, &new).await?;
                api.delete(&old_name).await
            }
            Container::ConfigStore => Ok(()),
        }
    }

    /// Returns the object with only its identity and its state.
    fn status(&self, kind: &ApiResource, pointers: &[String; 3], memento: &str) -> Value {
        let mut object = json!({
            "apiVersion": kind.api_version, "kind": kind.kind,
            "metadata": {"namespace": self.object.namespace, "name": self.object.name, "uid": self.uid},
        });
        for (pointer, value) in
            pointers
                .iter()
                .zip([json!(self.phase), self.nodes.clone(), json!(memento)])
        {
            let mut names = pointer.split('/').skip(1);
            let field = names.try_fold(&mut object, |parent, name| {
                Some(
                    parent
                        .as_object_mut()?
                        .entry(name)
                        .or_insert_with(|| json!({})),
                )
            });
            if let Some(field) = field {
                *field = value;
            }
        }
        object
    }
}

fn config_maps(client: &Client, object: &ObjectRef) -> Collection {
    Collection::new(
        client,
        &ApiResource::erase::<ConfigMap>(&()),
        companion_namespace(&object.namespace),
    )
}
