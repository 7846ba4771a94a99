//! A host that loads modules from a registry, and helpers to push modules.

use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use configurator_host::host::HostBuilder;
use configurator_modules::oci::{
    Artifact, ArtifactMetadata, CaCertificates, Login, Reference, Registries, Registry,
    RegistryOptions,
};
use configurator_modules::{
    ConfigMaps, DEFAULT_COPIES_SIZE, ModuleCopies, ModulePolicy, ModuleSources,
};
use configurator_network::EgressPolicy;
use configurator_tests::guests;
pub use configurator_tests::guests::{digest, scripted};
use configurator_tests::registry::RegistryServer;
use configurator_tests::world::{StoreLocation, World};
use kube::api::{Api, DynamicObject};
use serde_json::{Value, json};

/// Returns an equivalent module with a different digest.
pub fn variant(number: u8) -> Vec<u8> {
    guests::variant(&scripted(), number)
}

pub fn options(server: &RegistryServer) -> RegistryOptions {
    configurator_tests::loopback::confine();
    RegistryOptions {
        ca: vec![CaCertificates::from_pem(&std::fs::read(&server.ca).unwrap()).unwrap()],
        egress: EgressPolicy::Public(vec![server.address.parse().unwrap()]),
        plain_http: Vec::new(),
    }
}

/// Returns a client for a name in the registry, with this login.
pub fn client_for(server: &RegistryServer, name: &str, login: Login) -> Registry {
    let reference: Reference = format!("{}/{name}", server.address).parse().unwrap();
    Registry::new(reference, login, &options(server)).unwrap()
}

pub async fn push(server: &RegistryServer, name: &str, module: Vec<u8>) -> Result<Artifact> {
    let metadata = ArtifactMetadata {
        name: Some("scripted".to_owned()),
        created: "2026-01-01T00:00:00Z".to_owned(),
        ..ArtifactMetadata::default()
    };
    Ok(client_for(server, name, Login::anonymous())
        .push(module, &metadata)
        .await?)
}

/// The host's settings other than the registry.
#[derive(Default, Clone)]
pub struct HostSettings<'g> {
    pub copies: Option<&'g Path>,
    pub policy: Value,
}

/// Starts a host that pulls from the registry.
pub async fn world(options: RegistryOptions, settings: HostSettings<'_>) -> Result<World> {
    world_with(options, settings, |builder, sources| {
        builder.modules(sources)
    })
    .await
}

/// Starts a host that pulls from the registry, with changes to its builder.
pub async fn world_with(
    options: RegistryOptions,
    settings: HostSettings<'_>,
    change: impl FnOnce(HostBuilder, ModuleSources) -> HostBuilder,
) -> Result<World> {
    let servers = StoreLocation::default().open().await?;
    let client = servers.cluster.client.clone();
    let policy: ModulePolicy = match settings.policy {
        Value::Null => ModulePolicy::default(),
        policy => serde_json::from_value(policy)?,
    };
    let policy = Arc::new(policy);
    let mut registries = Registries::new(&options, policy.clone()).pull_secrets(client.clone());
    let mut sources = ModuleSources::new()
        .config_maps(ConfigMaps::new(client))
        .policy(policy);
    if let Some(folder) = settings.copies {
        let copies = Arc::new(ModuleCopies::open(folder, DEFAULT_COPIES_SIZE)?);
        registries = registries.copies(copies.clone());
        sources = sources.copies(copies);
    }
    let sources = sources.registries(registries);
    let world = World::start_on(servers, |builder| change(builder, sources)).await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
        .await?;
    Ok(world)
}

/// Returns a Configurator that uses `module` to write a key for each ConfigMap in the namespace `shop`.
pub fn configurator(module: &Value) -> Value {
    let request = json!({"name": "put", "put": {"key": "seen/{name}", "value": "1"}});
    json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "scripted"},
        "spec": {
            "watch": {"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["shop"]},
            "module": module,
            "chain": {"phases": [{"name": "root"}]},
            "parameters": {"root": {"requests": [request]}},
            "capabilities": {"configstore": [{"prefixes": ["basic/"], "verbs": ["get", "create", "update"]}]},
        },
    })
}

pub fn oci(server: &RegistryServer, name: &str) -> Value {
    json!({"oci": {"reference": format!("{}/{name}", server.address), "interval": "1s"}})
}

/// Returns the status of the ClusterConfigurator, or of the Configurator in the namespace `shop`.
pub async fn status(world: &World) -> Result<Value> {
    let get = async |kind, namespace| {
        let version = "configurator.dev/v1alpha1";
        let api: Api<DynamicObject> = world.objects(version, kind, namespace).await?;
        anyhow::Ok(api.get_opt("scripted").await?)
    };
    let found = match get("ClusterConfigurator", "").await? {
        Some(found) => Some(found),
        None => get("Configurator", "shop").await?,
    };
    Ok(found.map_or(Value::Null, |mut found| found.data["status"].take()))
}

/// Waits until the `ModuleLoaded` condition has this status and reason, and its message contains `message`.
pub async fn until_module_condition(
    world: &World,
    status_and_reason: (&str, &str),
    message: &str,
) -> Result<()> {
    let last = std::cell::RefCell::new(String::new());
    let result = world
        .until("the ModuleLoaded condition matches", async || {
            let status = status(world).await?;
            let conditions = status["conditions"].as_array().cloned().unwrap_or_default();
            let loaded = conditions
                .iter()
                .find(|condition| condition["type"] == "ModuleLoaded");
            *last.borrow_mut() = loaded.map(ToString::to_string).unwrap_or_default();
            Ok(loaded.is_some_and(|loaded| {
                (loaded["status"].as_str(), loaded["reason"].as_str())
                    == (Some(status_and_reason.0), Some(status_and_reason.1))
                    && loaded["message"]
                        .as_str()
                        .unwrap_or_default()
                        .contains(message)
            }))
        })
        .await;
    result.map_err(|error| error.context(last.into_inner()))
}

/// Waits until this module runs.
pub async fn until_running(world: &World, module: &[u8]) -> Result<()> {
    let expected = digest(module);
    world
        .until("the module runs", async || {
            Ok(status(world).await?["moduleDigest"] == expected)
        })
        .await
}
