//! End-to-end tests of the configurators `cluster` and `component`. Each scenario runs in virtual time and on a real control plane with
//! KWOK (Kubernetes WithOut Kubelet), once undisturbed and once with the host killed after every write.

mod kills;
mod scenarios;
mod scene;

use anyhow::{Result, ensure};
use configurator_tests::workloads;
use configurator_tests::world::World;
use futures::future::join_all;

use self::scenarios::SCENARIOS;
use self::scene::{Scene, Time, install};

/// The minimum total number of kills across all scenarios, on each API.
const KILLS: usize = 300;

/// Runs all scenarios concurrently, each in its own namespace and with its own host.
async fn play_all(world: &World, time: Time) -> Result<()> {
    install(world).await?;
    for is_killed in [false, true] {
        let plays = SCENARIOS
            .iter()
            .enumerate()
            .map(async |(index, (name, scenario))| {
                let scene =
                    Scene::new(&world.client, format!("db-{index}-{is_killed}"), is_killed).await?;
                let played = tokio::select! {
                    played = scenario(&scene) => played,
                    hosted = scene.run_hosts(time) => hosted,
                };
                played
                    .map(|()| scene.kills.count())
                    .map_err(|error| error.context(*name))
            });
        let results = join_all(plays).await;
        let failures: String = results
            .iter()
            .filter_map(|result| Some(format!("{:#}\n\n", result.as_ref().err()?)))
            .collect();
        ensure!(failures.is_empty(), "with kills: {is_killed}\n{failures}");
        let kills: usize = results.into_iter().flatten().sum();
        println!("{kills} kills");
        assert!(
            !is_killed || kills >= configurator_tiers::cases(20, KILLS),
            "{kills} kills"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn all_scenarios_pass_in_virtual_time() -> Result<()> {
    play_all(&workloads::simulated().await?, Time::Virtual).await
}

#[tokio::test(flavor = "multi_thread")]
async fn all_scenarios_pass_on_a_real_control_plane() -> Result<()> {
    let (_plane, world) = workloads::real().await?;
    play_all(&world, Time::Real).await?;
    world.kill().await
}
