//! Resolves an object named on the command line, its state machine, and its stored state.

use std::fmt::Debug;

use anyhow::{Context as _, bail, ensure};
use configurator_core::companion::companion_namespace;
use configurator_core::configurator::{Configurator, MachineMode, StateLocation};
use configurator_core::machine::state::State;
use configurator_core::request::{ObjectRef, api_version};
use configurator_host::internal::declaration::{self, FlowSet};
use configurator_host::internal::machine::{config_map_name, read_unverified};
use configurator_resource::flow::{ClusterFlow, Flow};
use configurator_resource::{ClusterConfigurator, Stored};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use kube::core::{GroupVersionKind, NamespaceResourceScope};
use kube::discovery::{self, Scope};
use kube::{Client, Resource, ResourceExt};
use serde::de::DeserializeOwned;

use crate::configurators::{explain, find};
use crate::errors::is_forbidden;
use crate::style::WAITING;

/// A Configurator that has a machine, with the API resource of its objects.
pub(super) struct Target {
    pub(super) configurator: Configurator,
    pub(super) mode: MachineMode,
    pub(super) resource: ApiResource,
    pub(super) is_namespaced: bool,
    client: Client,
}

impl Target {
    /// Returns the named Configurator. Without a name, returns the ClusterConfigurators and the Configurators in `namespace`, but only
    /// those that have a machine. An empty namespace selects all namespaces.
    pub(super) async fn all(
        client: &Client,
        name: Option<&str>,
        namespace: &str,
    ) -> anyhow::Result<Vec<Self>> {
        let (found, namespace) = match name {
            Some(name) => {
                let found = find(client, name).await?;
                let namespace = found.key().namespace;
                (vec![found], namespace)
            }
            None => {
                let found =
                    list_cluster_and_namespaced::<_, ClusterConfigurator>(client, namespace).await;
                let found = found
                    .map_err(|error| explain(&error).context("cannot read the Configurators"))?;
                (found, namespace.to_owned())
            }
        };
        let flows = flows(client, &namespace).await?;
        let mut targets = Vec::new();
        for resource in found {
            let checked = declaration::check(&resource, &flows)
                .with_context(|| format!("the Configurator {}", resource.key()));
            let configurator = match checked {
                Ok(configurator) => configurator,
                Err(error) if name.is_some() => return Err(error),
                Err(_) => continue,
            };
            let Some(mode) = configurator.machine.clone() else {
                ensure!(
                    name.is_none(),
                    "the Configurator {} has a chain, not a machine, so it stores no state",
                    configurator.key
                );
                continue;
            };
            let watch = &configurator.watch;
            let kind = GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind);
            let (resource, capabilities) = discovery::pinned_kind(client, &kind)
                .await
                .with_context(|| {
                    let api_version = api_version(&watch.group, &watch.version);
                    format!("the API has no kind {} in {api_version}", watch.kind)
                })?;
            targets.push(Self {
                configurator,
                mode,
                resource,
                is_namespaced: capabilities.scope == Scope::Namespaced,
                client: client.clone(),
            });
        }
        Ok(targets)
    }

    /// Returns the Configurator with this name.
    pub(super) async fn named(client: &Client, name: &str) -> anyhow::Result<Self> {
        let all = Self::all(client, Some(name), "").await?;
        all.into_iter().next().with_context(|| {
            format!(
                "there is no Configurator {name:?}; `configurator get -A` lists the Configurators"
            )
        })
    }

    /// Parses an object reference of the form `NAMESPACE/NAME` or `NAME`. The namespace defaults to the Configurator's, then the client's.
    pub(super) fn key(&self, text: &str) -> anyhow::Result<ObjectRef> {
        let (namespace, name) = match text.split_once('/') {
            Some(parts) => parts,
            None => match self.configurator.key.namespace.as_str() {
                "" if self.is_namespaced => (self.client.default_namespace(), text),
                own_namespace => (own_namespace, text),
            },
        };
        if name.is_empty() || !self.is_namespaced && !namespace.is_empty() {
            bail!(
                "{text:?} is not a valid {} name; use NAMESPACE/NAME or NAME",
                self.resource.kind
            );
        }
        Ok(ObjectRef {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        })
    }

    pub(super) fn api(&self, namespace: &str) -> Api<DynamicObject> {
        configurator_cluster::objects::api_for(self.client.clone(), &self.resource, namespace)
    }

    pub(super) async fn get(&self, key: &ObjectRef) -> anyhow::Result<DynamicObject> {
        let found = self.api(&key.namespace).get_opt(&key.name).await?;
        found.with_context(|| format!("there is no {} {key}", self.resource.kind))
    }

    /// Lists the objects in `namespace`. An empty namespace selects all namespaces. Ignores the namespace for a cluster-scoped kind.
    pub(super) async fn list(&self, namespace: &str) -> anyhow::Result<Vec<DynamicObject>> {
        let api = self.api(if self.is_namespaced { namespace } else { "" });
        let list = api.list(&ListParams::default()).await;
        Ok(list
            .with_context(|| format!("cannot list {}", self.resource.plural))?
            .items)
    }

    /// Reads the stored state of an object. Does not verify who wrote the state, because only the host can check the seal (a keyed
    /// checksum).
    pub(super) async fn state(&self, object: &DynamicObject) -> anyhow::Result<State> {
        let carrier = match self.mode.location {
            StateLocation::Status { .. } => serde_json::to_value(object)?,
            StateLocation::ConfigMap => {
                let namespace = object.namespace().unwrap_or_default();
                let namespace = companion_namespace(&namespace);
                let maps: Api<ConfigMap> = Api::namespaced(self.client.clone(), namespace);
                let uid = object.uid().unwrap_or_default();
                let name = config_map_name(&self.configurator.key, &uid);
                match maps.get_opt(&name).await? {
                    Some(map) => serde_json::to_value(map)?,
                    None => return Ok(State::default()),
                }
            }
            StateLocation::ConfigStore => {
                bail!(
                    "the states of {} are in the config store, which only the host can read",
                    self.configurator.key
                )
            }
        };
        let state = read_unverified(&self.mode.location, &carrier);
        state.map_err(|reason| anyhow::anyhow!("the state of {}: {reason}", object.name_any()))
    }
}

/// Returns the Flows of a namespace, and the ClusterFlows. The result is empty if the cluster does not serve these kinds.
async fn flows(client: &Client, namespace: &str) -> anyhow::Result<FlowSet> {
    match list_cluster_and_namespaced::<Flow, ClusterFlow>(client, namespace).await {
        Ok(flows) => Ok(flows.into_iter().collect()),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(FlowSet::default()),
        Err(error) => Err(explain(&error).context("cannot read the Flows")),
    }
}

/// Lists the objects of the cluster-scoped kind `C`, and then the objects of kind `K` in `namespace`. An empty namespace selects all
/// namespaces. If the user may not list `C`, prints a warning and continues, because a tenant often has permissions in one namespace only.
async fn list_cluster_and_namespaced<K, C>(client: &Client, namespace: &str) -> kube::Result<Vec<K>>
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
        + Clone
        + Debug
        + DeserializeOwned,
    C: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Into<K>,
{
    let params = ListParams::default();
    let mut objects = match Api::<Stored<C>>::all(client.clone()).list(&params).await {
        Ok(list) => list.into_iter().map(|stored| stored.0.into()).collect(),
        Err(error) if is_forbidden(&error) => {
            errln!("{WAITING}warning:{WAITING:#} {}", explain(&error));
            Vec::new()
        }
        Err(error) => return Err(error),
    };
    let api: Api<Stored<K>> = match namespace {
        "" => Api::all(client.clone()),
        namespace => Api::namespaced(client.clone(), namespace),
    };
    objects.extend(api.list(&params).await?.into_iter().map(|stored| stored.0));
    Ok(objects)
}
