//! Checks the promises of `docs/explanation/guarantees.md` on drawn combinations of features.
//!
//! A seed draws a `Combination`, a series of [`Disturbance`]s and one lasting [`Trouble`]. A set then meets `interventions`, and
//! some clusters are lost and restored. The oracles name each broken promise.
//! To add a feature, give `Combination` a field, use it in `tests/modules/everyday`, and state its result in `oracles`.

mod admission;
mod combination;
mod dice;
mod disturbances;
mod interventions;
mod journal;
mod oracles;
mod reach;
mod restore;
mod roles;
mod scene;
mod troubles;
mod wire;
mod workloads;

use anyhow::{Result, ensure};
use configurator_tests::controlplane::ControlPlaneOptions;
use futures::future::join_all;

use self::disturbances::Disturbance;
use self::scene::Scene;
use self::troubles::Trouble;

use crate::deploy::cluster::Cluster;

#[test]
fn promises_hold() -> Result<()> {
    let mut reports = String::new();
    for seed in configurator_tiers::seeds(12, 300) {
        let runtime = virtual_time()?;
        let scene = runtime.block_on(Scene::open(None, seed, None))?;
        reports.extend(runtime.block_on(report(scene, play)));
    }
    ensure!(reports.is_empty(), "{reports}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn promises_hold_under_the_printed_roles() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scenes = Vec::new();
    for seed in configurator_tiers::seeds(1, 5) {
        scenes.push(report(Scene::open(Some(&cluster), seed, None).await?, play));
    }
    let reports = String::from_iter(join_all(scenes).await.into_iter().flatten());
    ensure!(reports.is_empty(), "{reports}");
    Ok(())
}

/// Returns a runtime for one seed, so that it leaves no task to the next.
fn virtual_time() -> std::io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .start_paused(true)
        .build()
}

/// Plays a scene. If it breaks promises, prints its history and returns them.
async fn report(
    mut scene: Scene,
    play: impl AsyncFnOnce(&mut Scene) -> Result<()>,
) -> Option<String> {
    let error = play(&mut scene).await.err();
    let journal = scene.journal.lock();
    let broken = journal
        .broken
        .iter()
        .map(|(promise, evidence)| format!("  {promise:?}: {evidence}\n"));
    let lines = String::from_iter(
        broken.chain(error.map(|error| format!("  the test failed: {error:#}\n"))),
    );
    if lines.is_empty() {
        return None;
    }
    for line in &journal.history {
        eprintln!("{} {line}", scene.stage.namespace);
    }
    Some(format!(
        "\n{}: {:?}\n{lines}",
        scene.stage.namespace, scene.combination
    ))
}

async fn play(scene: &mut Scene) -> Result<()> {
    scene.start().await?;
    for _ in 0..16 {
        Disturbance::draw(&scene.dice).perform(scene).await?;
        scene.dice.pause(&[0, 0, 30, 300, 2000, 4000, 9000]).await;
        oracles::check_state(scene).await?;
    }
    scene.calm().await?;
    oracles::check_convergence(scene).await?;

    Trouble::draw(&scene.dice, &scene.combination)
        .perform(scene)
        .await?;
    scene.calm().await?;
    oracles::check_convergence(scene).await?;
    oracles::check_quiet(scene).await?;
    oracles::check_missed_tick(scene).await?;
    oracles::check_history(scene).await?;

    if scene.combination.set {
        interventions::play(scene).await?;
    }
    if let Some(restore) = scene.combination.restore {
        restore.perform(scene).await?;
    }

    Disturbance::draw(&scene.dice).perform(scene).await?;
    scene.delete_while_down().await?;
    oracles::check_cleanup(scene).await;
    scene.kill_hosts().await
}
