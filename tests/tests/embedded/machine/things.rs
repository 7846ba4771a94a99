//! A custom kind, and machines for its objects.

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_resource::ClusterConfigurator;
use configurator_tests::configurator;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::machine::{Machine, definition};
pub use configurator_tests::machine::{put, step, steps};
use configurator_tests::world::{StoreLocation, World};
use kube::api::{Api, DeleteParams, DynamicObject, Patch, PatchParams, PostParams};
use serde_json::{Value, json};

/// A host with the kind Thing.
pub struct Things {
    pub world: World,
}

impl Things {
    pub async fn start() -> Result<Self> {
        Self::start_at(&StoreLocation::default()).await
    }

    pub async fn start_at(location: &StoreLocation) -> Result<Self> {
        let world = World::start_at(location, |builder| builder).await?;
        let things = Self { world };
        things.world.apply(&definition("Thing")).await?;
        Ok(things)
    }

    /// Declares the machine and creates one Thing.
    pub async fn with_machine(spec: Value) -> Result<Self> {
        Self::with_configurator(&machine(spec)).await
    }

    /// Declares the Configurator and creates one Thing.
    pub async fn with_configurator(configurator: &Value) -> Result<Self> {
        let things = Self::start().await?;
        things.world.apply(configurator).await?;
        things.world.apply(&thing("one", json!({}))).await?;
        Ok(things)
    }

    pub async fn api(&self) -> Result<Api<DynamicObject>> {
        self.world
            .objects("example.org/v1", "Thing", "default")
            .await
    }

    pub async fn machine(&self) -> Result<Machine> {
        Machine::of(
            &self.world.client,
            "things",
            "example.org/v1",
            "Thing",
            "default",
        )
        .await
    }

    pub async fn get(&self, name: &str) -> Result<Value> {
        self.machine().await?.get(name).await
    }

    pub async fn phase(&self, name: &str) -> Result<String> {
        self.machine().await?.phase(name).await
    }

    /// Returns when the Thing `one` is in this phase.
    pub async fn until_phase(&self, phase: &str) -> Result<()> {
        self.machine().await?.until_phase("one", phase).await
    }

    /// Waits until `predicate` returns true for a node of `one`.
    pub async fn until_node(&self, path: &str, predicate: impl Fn(&Value) -> bool) -> Result<()> {
        let pointer: String = path
            .split('/')
            .map(|name| format!("/state/{name}"))
            .collect();
        let pointer = format!("/status{pointer}");
        let is_met = |thing: &Value| thing.pointer(&pointer).is_some_and(&predicate);
        self.machine().await?.until("one", path, is_met).await
    }

    /// Renders the phase and the state of each node, one per line.
    pub async fn render_state(&self, name: &str) -> Result<String> {
        self.machine().await?.rendered(name).await
    }

    /// Creates a Command for `one` and returns its outcome.
    pub async fn command(&self, verb: &str, extra_spec: Value) -> Result<String> {
        self.machine().await?.command("one", verb, extra_spec).await
    }

    pub async fn merge(&self, patch: Value) -> Result<()> {
        self.api()
            .await?
            .patch("one", &PatchParams::default(), &Patch::Merge(&patch))
            .await?;
        Ok(())
    }

    /// Waits until the host has observed the Configurator's current generation.
    pub async fn until_generation(&self) -> Result<()> {
        let api: Api<ClusterConfigurator> = Api::all(self.world.client.clone());
        self.world
            .until("the generation is observed", || async {
                let configurator = api.get("things").await?;
                let status = configurator.status.unwrap_or_default();
                Ok(status.observed_generation == configurator.metadata.generation)
            })
            .await
    }

    /// Returns the message of the failure in a Configurator's status.
    async fn failure_of(&self, configurator: &str) -> Result<Option<String>> {
        let api: Api<ClusterConfigurator> = Api::all(self.world.client.clone());
        let status = api.get(configurator).await?.status.unwrap_or_default();
        let failure = status.failures.first();
        Ok(failure.map(|failure| failure.message.clone()))
    }

    /// Waits until the Configurator's status has a failure, and returns its message.
    pub async fn until_failed(&self) -> Result<String> {
        self.until_failed_in("things").await
    }

    /// Like `until_failed`, for the named Configurator.
    pub async fn until_failed_in(&self, configurator: &str) -> Result<String> {
        let is_failed = || async { Ok(self.failure_of(configurator).await?.is_some()) };
        self.world
            .until("the status reports a failure", is_failed)
            .await?;
        Ok(self.failure_of(configurator).await?.unwrap_or_default())
    }

    /// Deletes the Configurator, and returns when its worker has ended.
    pub async fn delete_configurator(&self) -> Result<()> {
        let api: Api<ClusterConfigurator> = Api::all(self.world.client.clone());
        api.delete("things", &DeleteParams::default()).await?;
        let is_gone = || async { Ok(!self.world.report().reconcilers.contains_key("things")) };
        self.world.until("the Configurator is gone", is_gone).await
    }

    /// Replaces the status, as any client with write access could.
    pub async fn put_status(&self, status: &Value) -> Result<()> {
        let mut thing = self.api().await?.get("one").await?;
        thing.data["status"] = status.clone();
        let body = serde_json::to_vec(&thing)?;
        self.api()
            .await?
            .replace_status(
                "one",
                &PostParams::default(),
                &serde_json::from_slice(&body)?,
            )
            .await?;
        Ok(())
    }

    /// Deletes a plain key.
    pub async fn delete_key(&self, key: &str) -> Result<()> {
        let write = Write::Delete(format!("basic/{key}"));
        self.world.config.write(vec![write], &[]).await?;
        Ok(())
    }

    /// Patches the status, as any client with write access could.
    pub async fn merge_status(&self, patch: Value) -> Result<()> {
        let patch = Patch::Merge(&patch);
        self.api()
            .await?
            .patch_status("one", &PatchParams::default(), &patch)
            .await?;
        Ok(())
    }

    pub async fn delete(&self) -> Result<()> {
        self.api()
            .await?
            .delete("one", &DeleteParams::default())
            .await?;
        Ok(())
    }

    /// Waits until this plain key exists.
    pub async fn until_key(&self, key: &str) -> Result<()> {
        let exists = || async { Ok(self.key(key).await?.is_some()) };
        self.world.until(&format!("{key} exists"), exists).await
    }

    pub async fn key(&self, key: &str) -> Result<Option<String>> {
        let found = self.world.config.scan(&format!("basic/{key}")).await?;
        Ok(found.into_iter().next().map(|(_, value)| value))
    }
}

/// Returns a Configurator with this machine. Its handlers run the scripts in their nodes' parameters.
pub fn machine(machine: Value) -> Value {
    let spec = json!({
        "watch": {"apiVersion": "example.org/v1", "kind": "Thing"},
        "module": {"file": "scripted.wasm"},
        "machine": machine,
        "capabilities": {
            "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get", "apply", "delete"]}],
            "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}],
            "secretstore": [{"names": ["*"], "verbs": ["get", "create"]}],
        },
    });
    configurator::of("things", spec)
}

pub fn thing(name: &str, spec: Value) -> Value {
    json!({
        "apiVersion": "example.org/v1",
        "kind": "Thing",
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
    })
}

/// Starts a host with the kind Thing. A gate blocks the handlers' config store requests.
pub async fn start_gated(location: &StoreLocation) -> Result<(World, Gate)> {
    let gate = Gate::new(GateMode::Held);
    let sink_gate = gate.clone();
    let world = World::start_at(location, |builder| {
        builder.decorate_sinks(move |sinks| sink_gate.wrap_configstore(sinks))
    })
    .await?;
    world.apply(&definition("Thing")).await?;
    Ok((world, gate))
}
