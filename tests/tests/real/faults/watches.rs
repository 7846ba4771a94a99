//! Watches that are aborted, and whose history is compacted before they reconnect.

use anyhow::Result;
use configurator_tests::controlplane::ServerAction;
use configurator_tests::proxy::{ConnectionMode, Rule};
use etcd_client::CompactionOptions;

use crate::faults::scene::{Options, PODS, Scene, revision};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_although_watches_disconnect_at_random() -> Result<()> {
    const DISCONNECTS: u64 = 3;
    let scene = Scene::start("watches", Options::default()).await?;
    scene
        .kubernetes
        .set_rule(Rule::BreakWatches { max_frames: 4 });
    // The rule does not affect watches that are already open.
    scene.kubernetes.disconnect();
    for number in 0..PODS {
        scene.create_pod(number).await?;
        if scene.kubernetes.broken() < DISCONNECTS {
            // Pace the creation, so that the watch keeps receiving events.
            scene.until_configured(number.saturating_sub(2)).await?;
        }
    }
    assert!(scene.kubernetes.broken() >= DISCONNECTS);
    scene.change_and_delete().await?;
    scene.converges(0).await
}

/// While the watch is cut, the test creates, changes and deletes objects, and the API's etcd compacts its history.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_lists_again_after_its_watch_history_is_compacted() -> Result<()> {
    let scene = Scene::start("compaction", Options::default()).await?;
    scene.start_work().await?;
    scene.kubernetes.set_mode(ConnectionMode::Held);
    scene.change_and_delete().await?;
    let mut etcd = scene.info.etcd(&[&scene.info.kubernetes.etcd]).await?;
    let now = revision(&mut etcd).await?;
    let physical = CompactionOptions::new().with_physical();
    etcd.compact(now, Some(physical)).await?;
    // Restart the API server to drop its cached history too.
    scene
        .plane
        .command(ServerAction::Kill, "kube-apiserver")
        .await?;
    scene
        .plane
        .command(ServerAction::Start, "kube-apiserver")
        .await?;
    scene.until_api_responds().await?;
    let lists = scene.lists()?;
    scene.converges(4).await?;
    assert!(
        scene.lists()? > lists,
        "the watch resumed without a new list"
    );
    Ok(())
}
