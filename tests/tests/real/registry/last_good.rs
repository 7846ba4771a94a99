//! A new host without copies, whose registry no longer serves the module that ran.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_modules::ModuleSources;
use configurator_modules::oci::Registries;
use configurator_tests::world::{StoreLocation, World};
use kube::api::{Patch, PatchParams};
use serde_json::json;

use crate::registry::fixture::{
    configurator, status, until_module_condition, until_running, variant,
};
use crate::registry::mock_registry::{
    self, MockRequest, MockResponse, manifest, module, ok, plain_http_options, registry,
};
use crate::registry::signatures::key;

#[tokio::test]
async fn the_stored_module_runs_unless_the_registry_or_a_policy_forbids_it() -> Result<()> {
    let failure = Arc::<Mutex<Option<&str>>>::default();
    let current = failure.clone();
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        MockResponse::Immediate(match *current.lock().unwrap() {
            Some(line) => mock_registry::status(line),
            None if request.path.contains("/blobs/") => ok(&variant(1)),
            None => ok(&manifest(&variant(1), variant(1).len())),
        })
    }))
    .await?;
    let servers = StoreLocation::default().open().await?;
    let start = async |policy| {
        let policy = Arc::new(serde_json::from_value(policy)?);
        let sources = ModuleSources::new()
            .registries(Registries::new(&plain_http_options(&[&address]), policy));
        World::start_on(servers.clone(), |builder| builder.modules(sources)).await
    };
    let mut world = start(json!({})).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_running(&world, &variant(1)).await?;
    let refused = ("False", "ModuleNotFound");
    for (line, policy, loaded, message) in [
        (
            "503 Service Unavailable",
            json!({}),
            ("True", "SourceUnavailable"),
            "may be stale",
        ),
        (
            "404 Not Found",
            json!({}),
            refused,
            "generation 1 continues to run",
        ),
        (
            "403 Forbidden",
            json!({}),
            refused,
            "the registry denied this operation",
        ),
        (
            "503 Service Unavailable",
            json!({"signers": [key().1]}),
            refused,
            "has no signature",
        ),
        (
            "404 Not Found",
            json!({"registries": []}),
            refused,
            "allows no modules",
        ),
    ] {
        let api = world
            .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
            .await?;
        world.stop().await?;
        api.patch_status(
            "scripted",
            &PatchParams::default(),
            &Patch::Merge(json!({"status": {"conditions": null}})),
        )
        .await?;
        *failure.lock().unwrap() = Some(line);
        world = start(policy.clone()).await?;
        until_module_condition(&world, loaded, message).await?;
        let is_stopped = status(&world).await?["conditions"][0]["reason"] == "ModuleNotFound";
        assert_eq!(
            is_stopped,
            line.starts_with("403") || policy != json!({}),
            "{line} {policy}"
        );
    }
    world.stop().await
}
