//! Connections that are cut, slow or half-open.

use std::time::Duration;

use anyhow::Result;
use configurator_core::backoff::mix;
use configurator_tests::proxy::{ConnectionMode, Proxy};

use crate::faults::scene::{Options, Scene};

/// The maximum number of requests in flight. Each cut connection can lose that many responses.
const MAX_IN_FLIGHT: usize = 4;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_although_connections_are_cut_repeatedly() -> Result<()> {
    const CUTS: usize = 6;
    let scene = Scene::start("cuts", Options::default()).await?;
    scene.create().await?;
    let mut number = 0;
    for cut in 0..CUTS {
        // Cut at a different point of the work each time.
        number += 1 + usize::try_from(mix(7 ^ mix(cut as u64)) % 5)?;
        scene.until_configured(number).await?;
        let proxies = [&scene.kubernetes, &scene.vault, &scene.store[0]];
        proxies.iter().for_each(|proxy| proxy.disconnect());
    }
    scene.change_and_delete().await?;
    scene.converges(CUTS * 3 * MAX_IN_FLIGHT).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_over_slow_connections() -> Result<()> {
    let scene = Scene::start("trickle", Options::default()).await?;
    for proxy in [&scene.kubernetes, &scene.vault, &scene.store[0]] {
        proxy.set_mode(ConnectionMode::Slow {
            bytes: 200,
            pause: Duration::from_millis(5),
        });
    }
    scene.create().await?;
    scene.until_configured(10).await?;
    scene.change_and_delete().await?;
    scene.converges(0).await
}

/// Blocks every connection in the middle of the work. The proxy accepts new connections and blocks them too.
async fn check_half_open(name: &str, sink: &str, proxy: impl Fn(&Scene) -> &Proxy) -> Result<()> {
    let scene = Scene::start(name, Options::default()).await?;
    scene.start_work().await?;
    proxy(&scene).set_mode(ConnectionMode::Held);
    scene.change_and_delete().await?;
    scene.until_backoffs_elapsed(sink).await?;
    scene.converges(MAX_IN_FLIGHT).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_recovers_from_half_open_connections_to_the_api() -> Result<()> {
    check_half_open("held-api", "kubernetes", |scene| &scene.kubernetes).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_recovers_from_half_open_connections_to_etcd() -> Result<()> {
    check_half_open("held-etcd", "configstore", |scene| &scene.store[0]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_recovers_from_half_open_connections_to_vault() -> Result<()> {
    check_half_open("held-vault", "secretstore", |scene| &scene.vault).await
}
