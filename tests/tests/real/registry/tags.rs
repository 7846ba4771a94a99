//! Tags that move, and registries that become unavailable and recover.

use anyhow::Result;
use configurator_tests::guests::digest;
use configurator_tests::registry::RegistryServer;
use serde_json::json;

use crate::registry::fixture::{
    HostSettings, configurator, oci, options, push, until_module_condition, until_running, variant,
    world,
};

#[tokio::test]
async fn a_tag_that_moves_swaps_the_module() -> Result<()> {
    let server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    let world = world(options(&server), HostSettings::default()).await?;
    world
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_running(&world, &variant(1)).await?;
    push(&server, "team/scripted:1", variant(2)).await?;
    until_running(&world, &variant(2)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_pinned_module_is_kept_when_its_tag_moves() -> Result<()> {
    let server = RegistryServer::start().await?;
    let first = push(&server, "team/scripted:1", variant(1)).await?;
    let folder = tempfile::tempdir()?;
    let settings = HostSettings {
        copies: Some(folder.path()),
        ..HostSettings::default()
    };
    let world = world(options(&server), settings).await?;
    let mut module = oci(&server, "team/scripted:1");
    module["digest"] = digest(&variant(1)).into();
    world.apply(&configurator(&module)).await?;
    until_running(&world, &variant(1)).await?;

    // Pinning by manifest digest also works, even after the tag has moved.
    push(&server, "team/scripted:1", variant(2)).await?;
    let pinned = format!("team/scripted@{}", first.digest());
    world.apply(&configurator(&oci(&server, &pinned))).await?;
    until_module_condition(&world, ("True", "Loaded"), &digest(&variant(1))).await?;

    // Pin a digest that matches neither the tag nor a stored copy.
    module["digest"] = digest(&variant(3)).into();
    world.apply(&configurator(&module)).await?;
    until_module_condition(&world, ("False", "DigestMismatch"), "continues to run").await?;
    // The host finds a module that it pulled before, although the tag has moved.
    module["digest"] = digest(&variant(1)).into();
    world.apply(&configurator(&module)).await?;
    until_module_condition(&world, ("True", "Loaded"), &digest(&variant(1))).await?;
    world.stop().await
}

#[tokio::test]
async fn a_pulled_module_runs_while_the_registry_is_unavailable() -> Result<()> {
    let mut server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    let folder = tempfile::tempdir()?;
    let settings = HostSettings {
        copies: Some(folder.path()),
        ..HostSettings::default()
    };
    let first_host = world(options(&server), settings.clone()).await?;
    first_host
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_running(&first_host, &variant(1)).await?;
    server.stop().await?;
    until_module_condition(
        &first_host,
        ("True", "SourceUnavailable"),
        "the registry is unavailable",
    )
    .await?;
    first_host.stop().await?;

    // A host that starts during the outage uses the copy, and switches to a newer module after the registry recovers.
    let second_host = world(options(&server), settings).await?;
    second_host
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_running(&second_host, &variant(1)).await?;
    until_module_condition(
        &second_host,
        ("True", "SourceUnavailable"),
        "the registry is unavailable",
    )
    .await?;
    server.restart().await?;
    until_module_condition(&second_host, ("True", "Loaded"), &digest(&variant(1))).await?;
    push(&server, "team/scripted:1", variant(2)).await?;
    until_running(&second_host, &variant(2)).await?;
    second_host.stop().await
}

#[tokio::test]
async fn without_a_copy_the_host_waits_for_the_registry() -> Result<()> {
    let mut server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    server.stop().await?;
    let world = world(options(&server), HostSettings::default()).await?;
    world
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "the registry is unavailable",
    )
    .await?;
    server.restart().await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_missing_or_invalid_module_is_reported() -> Result<()> {
    let server = RegistryServer::start().await?;
    let world = world(options(&server), HostSettings::default()).await?;
    world
        .apply(&configurator(&oci(&server, "team/none:1")))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "the registry has no artifact with this name",
    )
    .await?;
    push(&server, "team/none:1", b"no component".to_vec()).await?;
    until_module_condition(&world, ("False", "ModuleInvalid"), "").await?;
    // The host does not even parse a module whose digest differs from the pinned one.
    let mut pinned = oci(&server, "team/none:1");
    pinned["digest"] = digest(&variant(1)).into();
    world.apply(&configurator(&pinned)).await?;
    until_module_condition(
        &world,
        ("False", "DigestMismatch"),
        &digest(b"no component"),
    )
    .await?;
    world
        .apply(&configurator(&json!({"oci": {"reference": "Not A Name"}})))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "is not a valid reference",
    )
    .await?;
    world.stop().await
}
