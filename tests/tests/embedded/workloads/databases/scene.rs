//! A namespace with its own Configurators, stores and host.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use async_trait::async_trait;
use configurator_cluster as cluster;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::module::Module;
use configurator_host::call_mode::CallMode;
use configurator_host::host::Host;
use configurator_modules::{FetchedModule, ModulePolicies, ModuleSource, SourceError};
use configurator_resource::{ClusterConfigurator, ModuleSpec};
use configurator_sinks::Sinks;
use configurator_sinks::configstore::EmbeddedConfigStore;
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey};
use configurator_tasks::Tasks;
use configurator_tasks::clock::VirtualClock;
use configurator_tests::guests;
use configurator_tests::intercepted::InterceptedStore;
use configurator_tests::world::{SCENE, World, apply, guest, manifest, read};
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams,
};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use super::kills::{HostLifetime, KillingSink, Kills};

pub const VERSION: &str = "clusters.configurator.dev/v1alpha1";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The timeout for one wait, which may span a hundred host restarts in each scenario.
const TIMEOUT: Duration = Duration::from_secs(400);

/// The compiled modules, which survive host restarts.
static MODULES: LazyLock<BTreeMap<&str, (ModuleBytes, Arc<Module>)>> = LazyLock::new(|| {
    BTreeMap::from(
        ["cluster.wasm", "component.wasm", "scripted.wasm"].map(|file| {
            let bytes =
                ModuleBytes::from(std::fs::read(guests::folder().unwrap().join(file)).unwrap());
            (
                file,
                (
                    bytes.clone(),
                    guest().unwrap().load_blocking(bytes, file).unwrap(),
                ),
            )
        }),
    )
});

struct LoadedModules;

#[async_trait]
impl ModuleSource for LoadedModules {
    async fn fetch(
        &self,
        spec: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        Ok(MODULES[spec.display_name().as_str()].0.clone().into())
    }
}

#[derive(Clone, Copy)]
pub enum Time {
    Virtual,
    Real,
}

struct AbortOnDrop(Tasks);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Installs the kinds, and the definitions of the example.
pub async fn install(world: &World) -> Result<()> {
    LazyLock::force(&MODULES);
    for file in [
        "cluster/crd.yaml",
        "component/crd.yaml",
        "cluster/example/definitions.yaml",
    ] {
        world
            .apply_yaml(&read(
                &guests::workspace().join("configurators").join(file),
            )?)
            .await?;
    }
    Ok(())
}

pub struct Scene {
    pub name: String,
    pub kills: Arc<Kills>,
    client: Client,
    config: EmbeddedConfigStore,
    secrets: EmbeddedSecretStore,
}

impl Scene {
    pub async fn new(client: &Client, name: String, has_kills: bool) -> Result<Self> {
        let scene = Self {
            name,
            kills: Arc::new(Kills {
                is_enabled: has_kills,
                ..Kills::default()
            }),
            client: cluster::with_retries(client),
            config: EmbeddedConfigStore::memory(),
            secrets: EmbeddedSecretStore::memory(&SealingKey::random()?),
        };
        apply(
            client,
            &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": scene.name}}),
        )
        .await?;
        for folder in ["cluster", "component"] {
            scene.configure(folder, |_| ()).await?;
        }
        Ok(scene)
    }

    /// Applies the Configurator from `configurators/FOLDER` for this namespace, after `change` has edited its spec.
    pub async fn configure(&self, folder: &str, change: impl FnOnce(&mut Value)) -> Result<()> {
        let mut object = manifest(folder, "configurator.yaml")?;
        object["metadata"] =
            json!({"name": format!("{}-{folder}", self.name), "labels": {SCENE: self.name}});
        object["spec"]["watch"]["namespaces"] = json!([self.name]);
        change(&mut object["spec"]);
        apply(&self.client, &object).await
    }

    /// Waits until the host runs the current generation of the Configurator from this folder.
    pub async fn until_declared(&self, folder: &str) -> Result<()> {
        let api: Api<ClusterConfigurator> = Api::all(self.client.clone());
        self.until("the declaration runs", async || {
            let found = api.get(&format!("{}-{folder}", self.name)).await?;
            Ok(found.status.unwrap_or_default().observed_generation == found.metadata.generation)
        })
        .await
    }

    /// Starts a host whenever the previous one was killed. Returns only with an error.
    pub async fn run_hosts(&self, time: Time) -> Result<()> {
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        loop {
            let lifetime = HostLifetime::new(self.kills.clone());
            let killer = lifetime.clone();
            let builder = Host::builder()
                .client(lifetime.client(&self.client, &self.name))
                .config_store(InterceptedStore::new(
                    Arc::new(self.config.clone()),
                    lifetime.clone(),
                ))
                .secret_store(self.secrets.clone())
                .decorate_sinks(|sinks| Sinks {
                    secretstore: Arc::new(KillingSink(sinks.secretstore, killer)),
                    ..sinks
                })
                .modules(LoadedModules)
                .guest(guest()?)
                .seed(7);
            let host = match time {
                Time::Virtual => builder.clock(clock).call_mode(CallMode::Inline).build()?,
                Time::Real => builder.build()?,
            };
            let tasks = AbortOnDrop(host.tasks());
            host.run(async {
                lifetime.ended().await;
                drop(tasks);
            })
            .await;
        }
    }

    pub fn api(&self, kind: &str) -> Api<DynamicObject> {
        let (group, version) = match kind {
            "ConfigMap" | "Event" | "Pod" | "Secret" | "Service" => ("", "v1"),
            "StatefulSet" => ("apps", "v1"),
            "ObjectSet" => ("configurator.dev", "v1alpha1"),
            _ => VERSION.split_once('/').unwrap(),
        };
        Api::namespaced_with(
            self.client.clone(),
            &self.name,
            &ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind)),
        )
    }

    /// Applies an object of the sample's group. `rest` holds all fields except the kind and name, as YAML.
    pub async fn create(&self, kind: &str, name: &str, rest: &str) -> Result<()> {
        let mut object = json!({"apiVersion": VERSION, "kind": kind, "metadata": {"name": name}});
        json_patch::merge(&mut object, &configurator_yaml::from_str(rest)?);
        if !kind.ends_with("Definition") {
            object["metadata"]["namespace"] = json!(self.name);
        }
        apply(&self.client, &object).await?;
        if object.get("status").is_some() {
            self.api(kind)
                .patch_status(name, &PatchParams::default(), &Patch::Merge(&object))
                .await?;
        }
        Ok(())
    }

    /// Sends a merge patch, given as YAML.
    pub async fn patch(&self, kind: &str, name: &str, patch: &str) -> Result<()> {
        let params = PatchParams {
            field_manager: Some("rival".to_owned()),
            ..PatchParams::default()
        };
        self.api(kind)
            .patch(
                name,
                &params,
                &Patch::Merge(configurator_yaml::from_str::<Value>(patch)?),
            )
            .await?;
        Ok(())
    }

    pub async fn delete(&self, kind: &str, name: &str) -> Result<()> {
        self.api(kind)
            .delete(name, &DeleteParams::default())
            .await?;
        Ok(())
    }

    /// Returns a field as text. It is empty if the field or the object is absent.
    pub async fn field(&self, kind: &str, name: &str, pointer: &str) -> Result<String> {
        let object = json!(self.api(kind).get_opt(name).await?);
        Ok(object
            .pointer(pointer)
            .map(|value| {
                value
                    .as_str()
                    .map_or_else(|| value.to_string(), str::to_owned)
            })
            .unwrap_or_default())
    }

    /// Returns the names of the objects of a kind, without those that Kubernetes adds to a namespace.
    pub async fn names(&self, kind: &str) -> Result<String> {
        let all = self
            .api(kind)
            .list(&ListParams::default().fields("metadata.name!=kube-root-ca.crt"))
            .await?;
        Ok(Vec::from_iter(all.iter().map(|object| object.name_any())).join(" "))
    }

    /// Returns whether any object of a kind contains this text.
    pub async fn mentions(&self, kind: &str, text: &str) -> Result<bool> {
        Ok(
            json!(self.api(kind).list(&ListParams::default()).await?.items)
                .to_string()
                .contains(text),
        )
    }

    pub async fn until(
        &self,
        description: &str,
        condition: impl AsyncFn() -> Result<bool>,
    ) -> Result<()> {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        while !condition().await? {
            if tokio::time::Instant::now() > deadline {
                let mut states = String::new();
                for kind in ["Cluster", "Component", "ObjectSet", "StatefulSet", "Event"] {
                    for object in self.api(kind).list(&ListParams::default()).await? {
                        states += &format!(
                            "\n{kind} {}: {}",
                            object.name_any(),
                            object.data.get("status").unwrap_or(&object.data["message"])
                        );
                    }
                }
                bail!("timed out waiting until {description}{states}");
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    pub async fn until_field(
        &self,
        kind: &str,
        name: &str,
        pointer: &str,
        expected: &str,
    ) -> Result<()> {
        self.until(
            &format!("{pointer} of the {kind} {name} is {expected:?}"),
            async || Ok(self.field(kind, name, pointer).await? == expected),
        )
        .await
    }

    pub async fn until_names(&self, kind: &str, expected: &str) -> Result<()> {
        self.until(
            &format!("the objects of the kind {kind} are {expected:?}"),
            async || Ok(self.names(kind).await? == expected),
        )
        .await
    }

    pub async fn until_mentioned(&self, kind: &str, text: &str) -> Result<()> {
        self.until(text, async || self.mentions(kind, text).await)
            .await
    }

    /// Waits until the current generation of the Cluster `db` is in this phase.
    pub async fn until_phase(&self, phase: &str) -> Result<()> {
        let generation = self.field("Cluster", "db", "/metadata/generation").await?;
        self.until_field("Cluster", "db", "/status/observedGeneration", &generation)
            .await?;
        self.until_field("Cluster", "db", "/status/phase", phase)
            .await
    }

    /// Waits until the Cluster is gone, and checks that it has left nothing behind.
    pub async fn until_gone(&self) -> Result<()> {
        self.until_names("Cluster", "").await?;
        for kind in [
            "Component",
            "StatefulSet",
            "Service",
            "ConfigMap",
            "Secret",
            "BackupPolicy",
            "BackupSchedule",
            "ObjectSet",
        ] {
            ensure!(self.names(kind).await?.is_empty(), "a {kind} is left");
        }
        self.until_names("Pod", "").await?;
        assert_eq!(
            configurator_tests::world::scan_runs(&self.config, "").await?,
            []
        );
        assert_eq!(self.secrets.names().await?, ["configurator.dev/state-key"]);
        Ok(())
    }

    /// Checks that the first writes which match these regular expressions came in this order.
    pub fn check_order(&self, patterns: &[&str]) -> Result<()> {
        let log = self.kills.log.lock().unwrap();
        let positions = patterns.iter().map(|pattern| {
            let regex = regex::Regex::new(pattern)?;
            log.iter()
                .position(|write| regex.is_match(write))
                .with_context(|| format!("no write matches {pattern}"))
        });
        let positions: Vec<usize> = positions.collect::<Result<_>>()?;
        ensure!(positions.is_sorted(), "{patterns:?} came at {positions:?}");
        Ok(())
    }
}
