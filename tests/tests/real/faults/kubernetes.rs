//! The host converges after the API server or its etcd is paused or killed.

use anyhow::Result;
use configurator_tests::controlplane::ServerAction;

use crate::faults::scene::{Options, Scene};

/// The maximum number of requests in flight. An outage can lose that many responses.
const MAX_IN_FLIGHT: usize = 4;

/// Pauses or kills a server in the middle of the host's work, for longer than all backoffs combined.
async fn check_outage(
    name: &str,
    server: &str,
    [disrupt, restore]: [ServerAction; 2],
) -> Result<()> {
    let options = Options {
        is_api_proxied: false,
        ..Options::default()
    };
    let scene = Scene::start(name, options).await?;
    scene.start_work().await?;
    scene.plane.command(disrupt, server).await?;
    let outage = match server {
        // The API server still responds, so its probe succeeds.
        "etcd" => scene.delays_outlast_every_backoff().await,
        _ => scene.until_backoffs_elapsed("kubernetes").await,
    };
    scene.plane.command(restore, server).await?;
    outage?;
    scene.until_api_responds().await?;
    scene.change_and_delete().await?;
    scene.converges(MAX_IN_FLIGHT).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_api_server_is_killed() -> Result<()> {
    check_outage(
        "api-killed",
        "kube-apiserver",
        [ServerAction::Kill, ServerAction::Start],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_api_server_is_paused() -> Result<()> {
    check_outage(
        "api-stopped",
        "kube-apiserver",
        [ServerAction::Pause, ServerAction::Resume],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_cluster_etcd_is_killed() -> Result<()> {
    check_outage(
        "etcd-killed",
        "etcd",
        [ServerAction::Kill, ServerAction::Start],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_the_cluster_etcd_is_paused() -> Result<()> {
    check_outage(
        "etcd-stopped",
        "etcd",
        [ServerAction::Pause, ServerAction::Resume],
    )
    .await
}
