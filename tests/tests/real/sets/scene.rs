//! The fixture for tests of desired sets. Each [`Scene`] has its own host and namespace. An *owner* is an object whose run returns a set.

use std::sync::{Mutex, OnceLock};
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_apiserver::ApiServerOptions;
use configurator_cluster::with_retries;
use configurator_core::request::KubernetesVerb;
use configurator_host::call_mode::CallMode;
use configurator_host::host::HostBuilder;
use configurator_resource::ClusterConfigurator;
use configurator_resource::object_set::{ObjectSet, ObjectSetStatus};
use configurator_tasks::clock::{Clock as _, VirtualClock};
use configurator_tests::configurator;
use configurator_tests::controlplane::ControlPlane;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::world::{SCENE, Servers, StoreLocation, World};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Event;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

/// The lease duration of a host. A write may take up to half of this time. A host that stalls for the whole time aborts its runs.
const LEASE: Duration = Duration::from_secs(30);

/// The API version and kind of ConfigMaps.
pub const CONFIG_MAP: (&str, &str) = ("v1", "ConfigMap");

/// A host that runs one Configurator. The Configurator watches ConfigMaps, each of which declares its set in `data.set`.
pub struct Scene {
    pub world: World,
    pub servers: Servers,
    /// The clock of the hosts, if the scene runs in virtual time.
    clock: Option<VirtualClock>,
    pub name: String,
}

/// Expires the Leases of a killed host, so that the next host does not wait for them.
async fn expire_leases(servers: &Servers, scene: &str) -> Result<()> {
    let leases: Api<Lease> = Api::namespaced(servers.cluster.client.clone(), "default");
    let selector = ListParams::default().labels(&format!("configurator.dev/ring={scene}"));
    let expired = json!({"spec": {"holderIdentity": null, "leaseDurationSeconds": 1}});
    let (params, patch) = (PatchParams::default(), Patch::Merge(expired));
    for lease in leases.list(&selector).await? {
        leases.patch(&lease.name_any(), &params, &patch).await?;
    }
    Ok(())
}

/// Deletes the Configurators of a scene that has ended. Otherwise, every later host on the shared API would have to read them.
pub async fn delete_configurators(client: kube::Client, scene: &str) -> Result<()> {
    let all: Api<ClusterConfigurator> = Api::all(with_retries(&client));
    let selector = ListParams::default().labels(&format!("{SCENE}={scene}"));
    // No host is left to remove the finalizers.
    let release = Patch::Merge(json!({"metadata": {"finalizers": null}}));
    for configurator in all.list_metadata(&selector).await? {
        all.patch_metadata(&configurator.name_any(), &PatchParams::default(), &release)
            .await?;
    }
    all.delete_collection(&DeleteParams::default(), &selector)
        .await?;
    Ok(())
}

/// Lets a host run in virtual time, if `clock` is set.
fn with_clock(builder: HostBuilder, clock: Option<VirtualClock>) -> HostBuilder {
    match clock {
        Some(clock) => builder.clock(clock).call_mode(CallMode::Inline),
        None => builder,
    }
}

/// Runs a test on the embedded API in virtual time, and on a real API.
macro_rules! on_both {
    ($(#[doc = $doc:expr])* $name:ident, $test:expr) => {
        mod $name {
            use super::*;

            $(#[doc = $doc])*
            #[tokio::test(start_paused = true)]
            async fn embedded() -> anyhow::Result<()> {
                let scene = $crate::sets::scene::Scene::embedded(stringify!($name)).await?;
                ($test)(scene).await
            }

            $(#[doc = $doc])*
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn real() -> anyhow::Result<()> {
                let scene = $crate::sets::scene::Scene::real(stringify!($name)).await?;
                let (client, name) = (scene.world.client.clone(), scene.name.clone());
                let result: anyhow::Result<()> = ($test)(scene).await;
                result.and($crate::sets::scene::delete_configurators(client, &name).await)
            }
        }
    };
}
pub(crate) use on_both;

impl Scene {
    /// Starts a scene on the embedded API in virtual time. The clock of the runtime must be paused.
    pub async fn embedded(name: &str) -> Result<Self> {
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        let options = ApiServerOptions::new(move || {
            jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap()
        });
        let mut servers = StoreLocation::default().open().await?;
        let server = servers.server.unwrap().fork(options).await?;
        servers.cluster = kube::Client::new(server.clone(), "default").into();
        servers.server = Some(server);
        Self::start(servers, Some(clock), name).await
    }

    /// Starts a scene on the embedded API in real time, with the secrets and the host's records in that API.
    pub async fn with_cluster_store(name: &str) -> Result<Self> {
        let servers = StoreLocation::default().open().await?;
        Self::start(servers.with_cluster_store("kube-system"), None, name).await
    }

    pub async fn real(name: &str) -> Result<Self> {
        let servers = ControlPlane::shared().await?.servers().await?;
        Self::start(servers, None, name).await
    }

    /// Starts a scene on the embedded API in real time, with changes to the host's builder.
    pub async fn embedded_with(
        name: &str,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<Self> {
        let servers = StoreLocation::default().open().await?;
        let world = World::start_on(servers.clone(), change).await?;
        Self::from_world(world, servers, None, namespace_name(name)).await
    }

    async fn start(servers: Servers, clock: Option<VirtualClock>, name: &str) -> Result<Self> {
        let name = namespace_name(name);
        let world = World::start_scene(servers.clone(), &name, LEASE, |builder| {
            with_clock(builder, clock)
        })
        .await?;
        Self::from_world(world, servers, clock, name).await
    }

    async fn from_world(
        world: World,
        servers: Servers,
        clock: Option<VirtualClock>,
        name: String,
    ) -> Result<Self> {
        let scene = Self {
            world,
            servers,
            clock,
            name,
        };
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": scene.name}});
        scene.world.apply(&namespace).await?;
        scene.configure(|_| ()).await?;
        Ok(scene)
    }

    /// Kills the host and starts another one.
    pub async fn restart(self) -> Result<Self> {
        self.restart_with(|builder| builder).await
    }

    /// Restarts the host with a [`Gate`] in front of its Kubernetes requests with this verb.
    pub async fn with_gate(self, verb: KubernetesVerb, mode: GateMode) -> Result<(Self, Gate)> {
        let gate = Gate::new(mode);
        let sink_gate = gate.clone();
        let change = move |builder: HostBuilder| {
            builder.decorate_sinks(move |sinks| sink_gate.wrap_kubernetes(sinks, verb))
        };
        Ok((self.restart_with(change).await?, gate))
    }

    pub async fn restart_with(
        self,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<Self> {
        let Self {
            world,
            servers,
            clock,
            name,
        } = self;
        let wait_timeout = world.wait_timeout;
        world.kill().await?;
        expire_leases(&servers, &name).await?;
        let mut world = World::start_scene(servers.clone(), &name, LEASE, |builder| {
            change(with_clock(builder, clock))
        })
        .await?;
        world.wait_timeout = wait_timeout;
        Ok(Self {
            world,
            servers,
            clock,
            name,
        })
    }

    /// Returns the manifest of the Configurator after `change` has edited it.
    pub fn declaration(&self, change: impl FnOnce(&mut Value)) -> Value {
        let watch = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "namespaces": [self.name],
            "labelSelector": {"matchLabels": {SCENE: self.name}},
        });
        let verbs = ["get", "apply", "delete", "watch"];
        let rule = |group: &str| json!({"apiGroups": [group], "resources": ["*"], "namespaces": ["*"], "verbs": verbs});
        let capabilities =
            json!({"kubernetes": [rule(""), rule("apps"), rule("batch"), rule("sets.example")]});
        let script = json!({"desiredAt": "/data/set"});
        let mut object = configurator::scripted(&self.name, watch, script, capabilities);
        object["metadata"]["labels"] = json!({SCENE: self.name});
        object["spec"]["sets"] = json!({});
        change(&mut object);
        object
    }

    /// Applies the Configurator after `change` has edited it, and waits until the host runs that generation.
    pub async fn configure(&self, change: impl FnOnce(&mut Value)) -> Result<()> {
        self.world.apply(&self.declaration(change)).await?;
        let api: Api<ClusterConfigurator> = Api::all(self.world.client.clone());
        self.world
            .until("the Configurator runs as declared", || async {
                let object = api.get(&self.name).await?;
                let status = object.status.unwrap_or_default();
                let is_ready = status
                    .conditions
                    .iter()
                    .any(|condition| condition.type_ == "Ready" && condition.status == "True");
                Ok(is_ready && status.observed_generation == object.metadata.generation)
            })
            .await
    }

    /// Creates or changes an owner with these entries.
    pub async fn owner(&self, name: &str, entries: Value) -> Result<()> {
        self.owner_of_set(name, json!({"entries": entries})).await
    }

    /// Creates or changes an owner with this set.
    pub async fn owner_of_set(&self, name: &str, set: Value) -> Result<()> {
        self.world.apply(&self.manifest(name, &set)).await
    }

    /// Returns the manifest of an owner with this set.
    pub fn manifest(&self, name: &str, set: &Value) -> Value {
        json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": self.name, "labels": {SCENE: self.name}},
            "data": {"set": set.to_string()},
        })
    }

    /// Defines the kind `Thing`, which no controller handles.
    pub async fn define_things(&self) -> Result<()> {
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        let definition = json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "things.sets.example"},
            "spec": {
                "group": "sets.example", "scope": "Namespaced", "names": {"kind": "Thing", "plural": "things"},
                "versions": [{
                    "name": "v1", "served": true, "storage": true, "subresources": {"status": {}},
                    "schema": {"openAPIV3Schema": schema},
                }],
            },
        });
        self.world.apply(&definition).await
    }

    /// Starts the deletion of an owner.
    pub async fn delete_owner(&self, name: &str) -> Result<()> {
        let owners = self.api("v1", "ConfigMap").await?;
        owners.delete(name, &DeleteParams::default()).await?;
        Ok(())
    }

    /// Returns the `Api` for a kind in the scene's namespace.
    pub async fn api(&self, api_version: &str, kind: &str) -> Result<Api<DynamicObject>> {
        self.world.objects(api_version, kind, &self.name).await
    }

    /// Returns a ConfigMap of the namespace, or `None` if it does not exist.
    pub async fn config_map(&self, name: &str) -> Result<Option<Value>> {
        self.object("v1", "ConfigMap", name).await
    }

    pub async fn object(&self, api_version: &str, kind: &str, name: &str) -> Result<Option<Value>> {
        let found = self.api(api_version, kind).await?.get_opt(name).await?;
        Ok(found.map(serde_json::to_value).transpose()?)
    }

    /// Patches an object as another field manager.
    pub async fn patch_externally(
        &self,
        api_version: &str,
        kind: &str,
        name: &str,
        patch: Value,
    ) -> Result<()> {
        let params = PatchParams {
            field_manager: Some("meddler".to_owned()),
            ..PatchParams::default()
        };
        let api = self.api(api_version, kind).await?;
        api.patch(name, &params, &Patch::Merge(&patch)).await?;
        Ok(())
    }

    /// Sets an annotation of a ConfigMap, or removes it.
    pub async fn annotate(&self, name: &str, annotation: &str, value: Option<&str>) -> Result<()> {
        let patch = json!({"metadata": {"annotations": {annotation: value}}});
        self.patch_externally("v1", "ConfigMap", name, patch).await
    }

    /// Adds or removes another client's finalizer on a ConfigMap.
    pub async fn hold(&self, name: &str, is_held: bool) -> Result<()> {
        let finalizers = is_held.then_some(["sets.example/hold"]);
        let patch = json!({"metadata": {"finalizers": finalizers}});
        self.patch_externally("v1", "ConfigMap", name, patch).await
    }

    /// Suspends or resumes the set of an owner. When suspending, waits until the set is suspended.
    pub async fn suspend(&self, owner: &str, is_suspended: bool) -> Result<()> {
        let value = is_suspended.then_some("true");
        self.annotate(owner, "configurator.dev/suspend-set", value)
            .await?;
        if is_suspended {
            self.until_state(owner, "Suspended").await?;
        }
        Ok(())
    }

    /// Sets the status of an object as its controller would.
    pub async fn set_status(
        &self,
        api_version: &str,
        kind: &str,
        name: &str,
        status: Value,
    ) -> Result<()> {
        let api = self.api(api_version, kind).await?;
        let patch = json!({"status": status});
        api.patch_status(name, &PatchParams::default(), &Patch::Merge(&patch))
            .await?;
        Ok(())
    }

    /// Returns the `ObjectSet` that lists the members of an owner's set, or `None` if it does not exist.
    pub async fn object_set(&self, owner: &str) -> Result<Option<ObjectSet>> {
        // The CRDs that another scene's host applies take a moment to become available.
        let client = with_retries(&self.world.client);
        let api: Api<ObjectSet> = Api::namespaced(client, &self.name);
        let all = api.list(&ListParams::default()).await?;
        Ok(all
            .items
            .into_iter()
            .find(|set| set.spec.owner.name == owner && set.spec.pages > 0))
    }

    /// Waits until `predicate` returns true for the status of an owner's set, and returns the status.
    pub async fn until_status(
        &self,
        owner: &str,
        description: &str,
        predicate: impl Fn(&ObjectSetStatus) -> bool,
    ) -> Result<ObjectSetStatus> {
        let found = std::sync::OnceLock::new();
        let waiting = self.world.until(description, || async {
            let status = self.object_set(owner).await?.and_then(|set| set.status);
            Ok(status.is_some_and(|status| predicate(&status) && found.set(status).is_ok()))
        });
        if let Err(error) = waiting.await {
            let set = self.object_set(owner).await?.map(|set| set.status);
            let host = self.world.report();
            return Err(error.context(format!("the set is {set:?}, the host reports {host:?}")));
        }
        found.into_inner().context("the set has no status")
    }

    /// Waits until an owner's set is in this state, and returns its status.
    pub async fn until_state(&self, owner: &str, state: &str) -> Result<ObjectSetStatus> {
        self.until_status(owner, state, |status| status.state == state)
            .await
    }

    /// Waits until the set's status mentions `reason`, either for a member or in `waiting_for`.
    pub async fn until_reason(&self, owner: &str, reason: &str) -> Result<ObjectSetStatus> {
        self.until_status(owner, reason, |status| {
            status
                .members
                .iter()
                .any(|member| member.reason.contains(reason))
                || status.waiting_for.contains(reason)
        })
        .await
    }

    /// Waits until the ConfigMap with this name no longer exists.
    pub async fn until_gone(&self, name: &str) -> Result<()> {
        let description = format!("{name} is gone");
        let gone = self.world.until(&description, || async {
            Ok(self.config_map(name).await?.is_none())
        });
        if let Err(error) = gone.await {
            let (object, set) = (self.config_map(name).await?, self.object_set(name).await?);
            return Err(error.context(format!("{object:?}, its set is {set:?}")));
        }
        Ok(())
    }

    /// Returns an object once the field at this JSON pointer has this value. An absent field counts as `null`.
    pub async fn until_field(
        &self,
        (api_version, kind): (&str, &str),
        name: &str,
        pointer: &str,
        expected: Value,
    ) -> Result<Value> {
        let description = format!("{pointer} of the {kind} {name} is {expected}");
        let last = Mutex::new(None);
        let waiting = self.world.until(&description, || async {
            let object = self.object(api_version, kind, name).await?;
            let is_match = object
                .as_ref()
                .is_some_and(|object| *object.pointer(pointer).unwrap_or(&Value::Null) == expected);
            *last.lock().unwrap() = object;
            Ok(is_match)
        });
        let waited = waiting.await;
        let object = last.into_inner()?.unwrap_or_default();
        waited.with_context(|| {
            format!(
                "the object is {object}, the host reports {:?}",
                self.world.report()
            )
        })?;
        Ok(object)
    }

    /// Waits for Events with this reason and returns their messages.
    pub async fn events(&self, reason: &str) -> Result<Vec<String>> {
        let api: Api<Event> = Api::namespaced(self.world.client.clone(), &self.name);
        let messages = || async {
            let events = api.list(&ListParams::default()).await?.items.into_iter();
            let matching = events.filter(|event| event.reason.as_deref() == Some(reason));
            Ok::<Vec<String>, anyhow::Error>(matching.filter_map(|event| event.message).collect())
        };
        self.world
            .until(&format!("an Event {reason}"), || async {
                Ok(!messages().await?.is_empty())
            })
            .await?;
        messages().await
    }

    /// Waits until the Configurator's status lists a failure of this owner, and returns the failure.
    pub async fn failure(&self, owner: &str) -> Result<String> {
        let api: Api<ClusterConfigurator> = Api::all(self.world.client.clone());
        // Keep the failure that ends the wait, because a host that has just started may clear the list.
        let found = OnceLock::new();
        let description = format!("{owner} has failed");
        let waiting = self.world.until(&description, || async {
            let status = api.get(&self.name).await?.status.unwrap_or_default();
            if let Some(failure) = status.failures.iter().find(|failure| failure.name == owner) {
                found.get_or_init(|| format!("{}: {}", failure.kind, failure.message));
            }
            Ok(found.get().is_some())
        });
        if let Err(error) = waiting.await {
            let set = self.object_set(owner).await?.map(|set| set.status);
            return Err(error.context(format!("its set is {set:?}")));
        }
        found.into_inner().context("the owner has no failure")
    }

    /// Returns the names of the ConfigMaps that are members of any set, in the order of their last writes.
    pub async fn members(&self) -> Result<Vec<String>> {
        let api = self.api("v1", "ConfigMap").await?;
        let selector = ListParams::default().labels("applyset.kubernetes.io/part-of");
        let mut all = api.list(&selector).await?.items;
        all.sort_by_key(|object| {
            let version = object.resource_version().unwrap_or_default();
            version.parse::<u64>().unwrap_or_default()
        });
        Ok(all.iter().map(DynamicObject::name_any).collect())
    }
}

/// Returns an entry for a ConfigMap with this text.
pub fn entry(name: &str, text: &str) -> Value {
    json!({"name": name, "object": {
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"text": text},
    }})
}

/// Returns an entry for a Thing. See [`Scene::define_things`].
pub fn thing_entry(name: &str, ready_when: &str) -> Value {
    json!({"name": name, "readyWhen": ready_when, "object": {
        "apiVersion": "sets.example/v1", "kind": "Thing", "metadata": {"name": name}, "spec": {"size": 1},
    }})
}

/// Converts a test name to a namespace name.
fn namespace_name(name: &str) -> String {
    let name: String = name.replace('_', "-").chars().take(40).collect();
    name.trim_end_matches('-').to_owned()
}

/// Returns an entry for a ConfigMap that depends on `dependencies`.
pub fn entry_after(name: &str, text: &str, dependencies: &[&str]) -> Value {
    let mut entry = entry(name, text);
    entry["dependsOn"] = json!(dependencies);
    entry
}
