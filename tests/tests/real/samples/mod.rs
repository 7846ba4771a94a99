//! Runs the sample configurators with machines from their first phase to their last, on embedded and on real servers.

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};

mod clusters;
mod infrastructure;
mod kills;
mod migration;
mod move_to_vpc;
mod shared_storage_cluster;

/// Runs the samples sequentially on private servers, because each host runs every Configurator in the API.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_samples_run_on_real_servers() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    let servers = plane.info();
    move_to_vpc::check_move(servers.servers().await?).await?;
    shared_storage_cluster::check_lifecycle(servers.servers().await?).await
}
