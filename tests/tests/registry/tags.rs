//! Tags that move, and registries that become unavailable and recover.

use anyhow::Result;
use configurator_tests::guests::digest;
use configurator_tests::registry::RegistryServer;
use serde_json::json;

use crate::bench::{
    Given, configurator, oci, options, push, runs, until_module_condition, variant, world,
};

#[tokio::test]
async fn a_tag_that_moves_swaps_the_module() -> Result<()> {
    let server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    let world = world(options(&server), Given::default()).await?;
    world
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    runs(&world, &variant(1)).await?;
    push(&server, "team/scripted:1", variant(2)).await?;
    runs(&world, &variant(2)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_pinned_module_is_kept_when_its_tag_moves() -> Result<()> {
    let server = RegistryServer::start().await?;
    let first = push(&server, "team/scripted:1", variant(1)).await?;
    let folder = tempfile::tempdir()?;
    let given = Given {
        copies: Some(folder.path()),
        ..Given::default()
    };
    let world = world(options(&server), given).await?;
    let mut module = oci(&server, "team/scripted:1");
    module["digest"] = digest(&variant(1)).into();
    world.apply(&configurator(&module)).await?;
    runs(&world, &variant(1)).await?;

    // Pinning by manifest digest also works, even after the tag has moved.
    push(&server, "team/scripted:1", variant(2)).await?;
    let pinned = format!("team/scripted@{}", first.digest());
    world.apply(&configurator(&oci(&server, &pinned))).await?;
    until_module_condition(&world, ("True", "Loaded"), &digest(&variant(1))).await?;

    // A digest that neither the tag nor a stored copy has.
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
    let given = Given {
        copies: Some(folder.path()),
        ..Given::default()
    };
    let one = world(options(&server), given.clone()).await?;
    one.apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    runs(&one, &variant(1)).await?;
    server.end().await?;
    until_module_condition(
        &one,
        ("True", "SourceUnavailable"),
        "the registry is unavailable",
    )
    .await?;
    one.stop().await?;

    // A host that starts meanwhile uses the copy, and switches to the newer module when it can.
    let other = world(options(&server), given).await?;
    other
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    runs(&other, &variant(1)).await?;
    until_module_condition(
        &other,
        ("True", "SourceUnavailable"),
        "the registry is unavailable",
    )
    .await?;
    server.begin().await?;
    until_module_condition(&other, ("True", "Loaded"), &digest(&variant(1))).await?;
    push(&server, "team/scripted:1", variant(2)).await?;
    runs(&other, &variant(2)).await?;
    other.stop().await
}

#[tokio::test]
async fn without_a_copy_the_registry_is_waited_for() -> Result<()> {
    let mut server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    server.end().await?;
    let world = world(options(&server), Given::default()).await?;
    world
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "the registry is unavailable",
    )
    .await?;
    server.begin().await?;
    runs(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_missing_or_invalid_module_is_reported() -> Result<()> {
    let server = RegistryServer::start().await?;
    let world = world(options(&server), Given::default()).await?;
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
