//! Modules that the policies for a namespace allow.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_modules::oci::Login;
use configurator_tests::registry::RegistryServer;
use configurator_tests::world::World;
use serde_json::{Value, json};

use crate::registry::fixture::{
    self, HostSettings, client_for, oci, options, push, until_module_condition, until_running,
    variant, world,
};
use crate::registry::mock_registry::{
    MockRequest, MockResponse, plain_http_options, registry, status,
};
use crate::registry::signatures::key;

/// Returns the Configurator in the namespace `shop`.
fn configurator(module: &Value) -> Value {
    let mut configurator = fixture::configurator(module);
    configurator["kind"] = "Configurator".into();
    configurator["metadata"]["namespace"] = "shop".into();
    configurator["spec"]["watch"] = json!({"apiVersion": "v1", "kind": "ConfigMap"});
    configurator
}

/// Applies a policy for all namespaces.
async fn policy(world: &World, name: &str, modules: Value) -> Result<()> {
    let watch = json!({"apiGroups": [""], "resources": ["configmaps", "secrets"], "verbs": ["watch", "get"]});
    let store = json!({"prefixes": ["basic/"], "verbs": ["get", "create", "update"]});
    world
        .apply(&json!({
            "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy",
            "metadata": {"name": name},
            "spec": {"modules": modules, "capabilities": {"kubernetes": [watch], "configstore": [store]}},
        }))
        .await
}

#[tokio::test]
async fn all_policies_of_a_namespace_must_allow_a_module() -> Result<()> {
    let server = RegistryServer::start().await?;
    let [(our_key, our_public), (their_key, their_public)] = [key(), key()];
    let world = world(options(&server), HostSettings::default()).await?;
    let local_pattern = format!("{}/team/*", server.address);
    policy(&world, "a", json!({"registries": ["ghcr.io/team/*"]})).await?;
    let name = "team/scripted:1";
    let pushed = push(&server, name, variant(1)).await?;
    world.apply(&configurator(&oci(&server, name))).await?;
    let denied = ("False", "PolicyDenied");
    until_module_condition(
        &world,
        denied,
        "the ConfiguratorPolicy a allows no modules from",
    )
    .await?;

    policy(
        &world,
        "a",
        json!({"registries": [local_pattern], "signers": [our_public]}),
    )
    .await?;
    until_module_condition(
        &world,
        denied,
        "the ConfiguratorPolicy a requires modules to be signed",
    )
    .await?;
    let registry = client_for(&server, name, Login::anonymous());
    registry.sign(&pushed, &our_key).await?;
    until_running(&world, &variant(1)).await?;

    // A policy that requires another signature stops the running module.
    policy(&world, "b", json!({"signers": [their_public]})).await?;
    until_module_condition(
        &world,
        denied,
        "the ConfiguratorPolicy b requires modules to be signed",
    )
    .await?;
    registry.sign(&pushed, &their_key).await?;
    until_running(&world, &variant(1)).await?;

    // A module in a ConfigMap has no signature.
    let map =
        json!({"configMap": {"name": "m", "key": "m"}, "digest": fixture::digest(&variant(1))});
    world.apply(&configurator(&map)).await?;
    until_module_condition(&world, denied, "a module in a ConfigMap has no signature").await?;
    world.stop().await
}

#[tokio::test]
async fn a_policy_binds_the_module_that_runs_beside_a_canary_or_a_broken_spec() -> Result<()> {
    let server = RegistryServer::start().await?;
    let (signer, public) = key();
    push(&server, "old:1", variant(1)).await?;
    let pushed = push(&server, "new:1", variant(2)).await?;
    client_for(&server, "new:1", Login::anonymous())
        .sign(&pushed, &signer)
        .await?;
    let mut canary = oci(&server, "new:1");
    canary["rollout"] = json!({"canary": {"percent": 10, "duration": "1h"}});
    let registries = json!({"registries": [format!("{}/new", server.address)]});
    for (newest, sign, modules) in [
        (&canary, r#""canary":"#, json!({"signers": [public]})),
        (&oci(&server, "new:typo"), "RunningPrevious", registries),
    ] {
        let world = world(options(&server), HostSettings::default()).await?;
        let shows = async |part: &str| {
            anyhow::Ok(fixture::status(&world).await?.to_string().contains(part))
        };
        policy(&world, "a", json!({})).await?;
        world.apply(&configurator(&oci(&server, "old:1"))).await?;
        until_running(&world, &variant(1)).await?;
        world.apply(&configurator(newest)).await?;
        world.until(sign, || shows(sign)).await?;

        policy(&world, "a", modules).await?;
        until_module_condition(
            &world,
            ("False", "PolicyDenied"),
            "The newest generation also has the problem",
        )
        .await?;
        assert!(!shows(sign).await?);
        world.apply(&configurator(&oci(&server, "new:1"))).await?;
        until_running(&world, &variant(2)).await?;
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_registry_is_not_contacted_for_a_configurator_that_is_not_allowed_to_use_it() -> Result<()>
{
    let paths = Arc::new(Mutex::new(Vec::new()));
    let seen = paths.clone();
    let respond = move |request: &MockRequest| {
        seen.lock().unwrap().push(request.path.clone());
        MockResponse::Immediate(status("404 Not Found"))
    };
    let (address, _) = registry(Arc::new(respond)).await?;
    let has_seen = |repository: &str| {
        let paths = paths.lock().unwrap();
        paths.iter().any(|path| path.contains(repository))
    };
    let module_at = |repository: &str| json!({"oci": {"reference": format!("{address}/{repository}:1"), "interval": "1s"}});
    let world = world(plain_http_options(&[&address]), HostSettings::default()).await?;
    policy(&world, "a", json!({"registries": ["ghcr.io/team/*"]})).await?;
    world.apply(&configurator(&module_at("team/a"))).await?;
    until_module_condition(&world, ("False", "PolicyDenied"), "allows no modules from").await?;
    assert!(!has_seen("team/a"));

    policy(&world, "a", json!({})).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "").await?;
    assert!(has_seen("team/a"));

    // The host refuses a pull secret in another namespace.
    let mut module = module_at("team/b");
    module["oci"]["pullSecret"] = json!({"namespace": "default", "name": "login"});
    world.apply(&configurator(&module)).await?;
    until_module_condition(&world, ("False", "Invalid"), "spec.module.oci.pullSecret").await?;
    assert!(!has_seen("team/b"));
    world.stop().await
}

#[tokio::test]
async fn a_module_runs_with_a_different_signature_for_each_policy() -> Result<()> {
    let server = RegistryServer::start().await?;
    let (host_key, host_public) = key();
    let (team_key, team_public) = key();
    let settings = HostSettings {
        policy: json!({"signers": [host_public]}),
        ..HostSettings::default()
    };
    let world = world(options(&server), settings).await?;
    policy(&world, "team", json!({"signers": [team_public]})).await?;
    let name = "team/scripted:1";
    let pushed = push(&server, name, variant(1)).await?;
    let registry = client_for(&server, name, Login::anonymous());
    registry.sign(&pushed, &host_key).await?;
    registry.sign(&pushed, &team_key).await?;
    world.apply(&configurator(&oci(&server, name))).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}
