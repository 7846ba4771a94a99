//! A scripted Configurator for ConfigMaps, and helpers that observe it.

use anyhow::{Context as _, Result};
use configurator_resource::ClusterConfigurator;
use configurator_tests::configurator;
use configurator_tests::world::World;
use kube::api::{Api, DynamicObject};
use serde_json::{Value, json};

/// Returns a Configurator for labeled ConfigMaps whose single phase runs the script.
pub fn scripted(name: &str, script: Value) -> Value {
    configurator::scripted(
        name,
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}}),
        script,
        json!({
            "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get", "apply", "delete"]}],
            "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}],
        }),
    )
}

pub fn put(name: &str, key: &str) -> Value {
    json!({"name": name, "put": {"key": key, "value": "1"}})
}

pub fn object(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": "default", "labels": {"handled": "yes"}},
    })
}

pub async fn config_maps(world: &World) -> Result<Api<DynamicObject>> {
    world.objects("v1", "ConfigMap", "default").await
}

/// Waits until a condition of the Configurator has this reason, and returns its message.
pub async fn until_reason(
    world: &World,
    configurator: &str,
    kind: &str,
    reason: &str,
) -> Result<String> {
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let found = || async {
        let status = api.get(configurator).await?.status.unwrap_or_default();
        let mut conditions = status.conditions.into_iter();
        Ok::<_, anyhow::Error>(
            conditions.find(|condition| condition.type_ == kind && condition.reason == reason),
        )
    };
    world
        .until(&format!("{kind} because {reason}"), || async {
            Ok(found().await?.is_some())
        })
        .await?;
    Ok(found().await?.context("the condition is missing")?.message)
}

pub async fn has_key(world: &World, key: &str) -> Result<bool> {
    Ok(world.keys().await?.iter().any(|(found, _)| found == key))
}
