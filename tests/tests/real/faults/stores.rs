//! The host converges after the config store or the secret store is paused, is killed, loses its leader or is sealed.

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions, ServerAction};
use futures::TryFutureExt as _;

use crate::faults::scene::{Options, Scene, with_retries};

/// The maximum number of requests in flight. An outage can lose that many responses.
const MAX_IN_FLIGHT: usize = 4;

/// Starts a scene whose config store has three members.
async fn with_three_members(name: &str) -> Result<Scene> {
    let options = ControlPlaneOptions {
        stores: 3,
        ..ControlPlaneOptions::default()
    };
    Scene::start_on(
        ControlPlane::start(&options).await?,
        name,
        Options::default(),
    )
    .await
}

/// Applies `disrupt` to the servers in the middle of the host's work. Applies `restore` when the outage has outlasted all backoffs.
async fn check_outage(
    name: &str,
    sink: &str,
    servers: &[&str],
    [disrupt, restore]: [ServerAction; 2],
) -> Result<()> {
    let scene = with_three_members(name).await?;
    scene.start_work().await?;
    for server in servers {
        scene.plane.command(disrupt, server).await?;
    }
    let outage = scene
        .change_and_delete()
        .and_then(|()| scene.until_backoffs_elapsed(sink))
        .await;
    for server in servers {
        scene.plane.command(restore, server).await?;
    }
    outage?;
    if servers.contains(&"vault") && restore == ServerAction::Start {
        scene.plane.unseal().await?;
    }
    scene.converges(MAX_IN_FLIGHT).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_config_store_is_killed() -> Result<()> {
    let members = ["store-0", "store-1", "store-2"];
    check_outage(
        "store-killed",
        "configstore",
        &members,
        [ServerAction::Kill, ServerAction::Start],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_config_store_is_paused() -> Result<()> {
    let members = ["store-0", "store-1", "store-2"];
    check_outage(
        "store-stopped",
        "configstore",
        &members,
        [ServerAction::Pause, ServerAction::Resume],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_config_store_loses_quorum() -> Result<()> {
    let members = ["store-1", "store-2"];
    check_outage(
        "quorum",
        "configstore",
        &members,
        [ServerAction::Kill, ServerAction::Start],
    )
    .await
}

/// Pauses or kills the leader while a quorum remains. The host must continue before the old leader returns.
async fn check_leader_loss(name: &str, [disrupt, restore]: [ServerAction; 2]) -> Result<()> {
    let scene = with_three_members(name).await?;
    scene.start_work().await?;
    let leader = with_retries(async || scene.leader().await).await?;
    scene.plane.command(disrupt, &leader).await?;
    let converged = scene
        .change_and_delete()
        .and_then(|()| scene.converges(MAX_IN_FLIGHT))
        .await;
    scene.plane.command(restore, &leader).await?;
    converged?;
    assert_ne!(with_retries(async || scene.leader().await).await?, leader);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_config_store_leader_is_killed() -> Result<()> {
    check_leader_loss("leader-killed", [ServerAction::Kill, ServerAction::Start]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_config_store_leader_is_paused() -> Result<()> {
    check_leader_loss(
        "leader-stopped",
        [ServerAction::Pause, ServerAction::Resume],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_vault_is_killed() -> Result<()> {
    check_outage(
        "vault-killed",
        "secretstore",
        &["vault"],
        [ServerAction::Kill, ServerAction::Start],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_vault_is_paused() -> Result<()> {
    check_outage(
        "vault-stopped",
        "secretstore",
        &["vault"],
        [ServerAction::Pause, ServerAction::Resume],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_vault_is_sealed() -> Result<()> {
    let scene = Scene::start("sealed", Options::default()).await?;
    scene.start_work().await?;
    scene
        .operator
        .write("sys/seal", serde_json::json!({}))
        .await?;
    let outage = scene
        .change_and_delete()
        .and_then(|()| scene.until_backoffs_elapsed("secretstore"))
        .await;
    scene.plane.unseal().await?;
    outage?;
    scene.converges(MAX_IN_FLIGHT).await
}
