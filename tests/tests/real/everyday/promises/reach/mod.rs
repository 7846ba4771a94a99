//! Sites that run a command in a Pod, and upload to an endpoint with a login.
//!
//! These features have their own tests and dice, so that they do not change what a seed of the other tests draws.

mod accounts;
mod challenges;
mod features;
mod leaks;
mod pod;
mod store;

use std::sync::Arc;

use anyhow::{Result, ensure};
use configurator_host::host::HostBuilder;
use configurator_tests::container::start_pod;
use configurator_tests::controlplane::ControlPlaneOptions;
use futures::future::join_all;

use self::challenges::Challenge;
pub use self::features::Reach;
use self::leaks::Log;
pub use self::leaks::Recordings;
pub use self::pod::PodState;
pub use self::store::{StoreState, token_response};
use super::disturbances::Disturbance;
use super::journal::Witness;
use super::oracles::{self, Promise};
use super::scene::Scene;
use super::{Verdict, judge, replay};
use crate::deploy::cluster::Cluster;

#[test]
fn promises_hold() -> Result<()> {
    replay::check_promises(configurator_tiers::seeds(1, 100), |seed| {
        play_seed(seed, play)
    })
}

#[test]
fn a_seed_replays() -> Result<()> {
    replay::check_histories(configurator_tiers::seeds(1, 10), |seed| {
        play_seed(seed, play)
    })
}

/// A new host starts a new run, so it does send the command again. Anywhere else, that would be a resend.
#[test]
fn the_oracle_sees_a_command_that_another_host_repeats() -> Result<()> {
    let verdict = play_seed(0, async |scene, _| {
        start(scene).await?;
        recover(scene).await?;
        challenges::lose_response(scene, async |scene| {
            scene.kill_hosts().await?;
            scene.start_hosts().await?;
            oracles::check_convergence(scene).await
        })
        .await
    })?;
    let broken = verdict.broken;
    ensure!(broken.starts_with("  LostCommandIsNotResent"), "{broken}");
    Ok(())
}

fn play_seed(seed: u64, play: impl AsyncFnOnce(&mut Scene, &Log) -> Result<()>) -> Result<Verdict> {
    let (runtime, log) = (replay::runtime(seed)?, Log::capture()?);
    let scene = runtime.block_on(Scene::open(None, seed, Some(Reach::draw(seed))))?;
    Ok(runtime.block_on(judge(scene, async |scene| play(scene, &log).await)))
}

#[tokio::test]
async fn promises_hold_under_the_printed_roles() -> Result<()> {
    let options = ControlPlaneOptions {
        kwok: true,
        ..ControlPlaneOptions::CLUSTER
    };
    let (log, cluster) = (Log::capture()?, Cluster::private(&options).await);
    let mut scenes = Vec::new();
    for seed in configurator_tiers::seeds(1, 5) {
        let scene = Scene::open(Some(&cluster), seed, Some(Reach::draw(seed))).await?;
        let [container] = start_pod(&cluster.info, &scene.stage.namespace, "db", ["main"]).await?;
        container.add_script(pod::PROGRAM, "cat")?;
        scenes.push(judge(scene, async |scene| play(scene, &log).await));
    }
    Verdict::check_all(join_all(scenes).await)
}

/// Gives a host the Pod, the store and a recorder.
pub fn equip(scene: &Scene, witness: Witness, builder: HostBuilder) -> HostBuilder {
    let Some(reach) = scene.combination.reach else {
        return builder;
    };
    let wire = scene.wire.clone();
    builder
        .recorder(scene.recordings.recorder(witness.host))
        .http_sink(store::Store {
            witness,
            login: reach.login,
        })
        .decorate_sinks(|mut sinks| {
            sinks.kubernetes = Arc::new(pod::Pod {
                wire,
                inner: sinks.kubernetes,
            });
            sinks
        })
}

async fn start(scene: &mut Scene) -> Result<()> {
    for (site, _) in &scene.revisions {
        scene.stage.apply(store::secret(site, true)).await?;
    }
    scene.start().await
}

async fn play(scene: &mut Scene, log: &Log) -> Result<()> {
    start(scene).await?;
    for _ in 0..6 {
        disturb(scene);
        Disturbance::draw(&scene.dice).perform(scene).await?;
        scene.dice.pause(&[0, 30, 2000, 9000]).await;
        oracles::check_state(scene).await?;
    }
    scene.calm().await?;
    recover(scene).await?;
    let mut challenges = Challenge::all(scene);
    // Real time allows only some.
    let count = if scene.wire.roles.is_some() {
        challenges.len()
    } else {
        2
    };
    for _ in 0..count {
        challenges
            .swap_remove(scene.dice.below(challenges.len()))
            .perform(scene)
            .await?;
        oracles::check_state(scene).await?;
        recover(scene).await?;
    }
    scene.delete_while_down().await?;
    oracles::check_cleanup(scene).await;
    scene.kill_hosts().await?;
    leaks::check(scene, log).await
}

/// Lets one of the next commands or uploads fail.
fn disturb(scene: &Scene) {
    let mut records = scene.journal.lock();
    match scene.dice.below(5) {
        0 => records.pod.loses = Some(String::new()),
        1 => records.pod.failures = 1,
        2 => records.store.throttles = true,
        3 => records.store.fails = Some(String::new()),
        _ => records.store.epoch += 1,
    }
}

/// Ends all failures, and checks that the next revisions reach the Pod and the store. A Site with an unknown outcome needs that change.
async fn recover(scene: &mut Scene) -> Result<()> {
    scene.journal.lock().pod.heal();
    scene.journal.lock().store.heal();
    scene.mistake = None;
    scene.edit_all().await?;
    oracles::check_convergence(scene).await?;
    for (site, revision) in &scene.revisions {
        let subject = format!("{site}/{revision}");
        let has_run = scene.journal.lock().pod.commands.contains_key(&subject);
        let is_stored = scene.journal.lock().store.uploads.contains(&subject);
        scene
            .journal
            .check(Promise::Converges, has_run && is_stored, || {
                format!("{subject} lacks its command or its upload")
            });
    }
    Ok(())
}
