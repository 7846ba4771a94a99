//! A host whose clock is an hour off from its servers. Leases, waits and retry delays must be unaffected.

use anyhow::Result;

use crate::faults::refusals::{TOO_MANY_REQUESTS, refuse};
use crate::faults::scene::{Options, Scene, ShiftedClock};

async fn check_with_clock_offset(name: &str, seconds: i64) -> Result<()> {
    let options = Options {
        clock: ShiftedClock { seconds },
        ..Options::default()
    };
    let scene = Scene::start(name, options).await?;
    refuse(
        &scene,
        &[&scene.kubernetes, &scene.vault],
        TOO_MANY_REQUESTS,
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_tolerates_a_clock_that_is_an_hour_ahead() -> Result<()> {
    check_with_clock_offset("ahead", 3600).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_tolerates_a_clock_that_is_an_hour_behind() -> Result<()> {
    check_with_clock_offset("behind", -3600).await
}
