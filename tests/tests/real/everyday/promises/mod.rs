//! Checks the promises of `docs/explanation/guarantees.md` on drawn combinations of features.
//!
//! A seed draws a `Combination`, a series of [`Disturbance`]s and one lasting [`Trouble`]. A set then meets `interventions`, and
//! some clusters are lost and restored. The oracles name each broken promise.
//! The `twin` has its own histories, which it compares with an undisturbed play.
//! To add a feature, give `Combination` a field, use it in `tests/modules/everyday`, and state its result in `oracles`.

mod admission;
mod always;
mod combination;
pub(crate) mod dice;
mod disturbances;
mod interventions;
mod journal;
mod oracles;
mod reach;
pub mod replay;
mod restore;
pub(super) mod roles;
mod scene;
mod troubles;
mod twin;
mod wire;
mod workloads;

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_tests::controlplane::ControlPlaneOptions;
use futures::future::join_all;

pub use self::combination::{SITE, definition};
use self::disturbances::Disturbance;
use self::scene::Scene;
use self::troubles::Trouble;
use crate::deploy::cluster::Cluster;

#[test]
fn promises_hold() -> Result<()> {
    replay::check_promises(configurator_tiers::seeds(4, 300), play_seed)
}

#[test]
fn a_seed_replays() -> Result<()> {
    replay::check_histories(configurator_tiers::seeds(2, 50), play_seed)
}

fn play_seed(seed: u64) -> Result<Verdict> {
    let runtime = replay::runtime(seed)?;
    let scene = runtime.block_on(Scene::open(None, seed, None))?;
    Ok(runtime.block_on(judge(scene, play)))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn promises_hold_under_the_printed_roles() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scenes = Vec::new();
    for seed in configurator_tiers::seeds(1, 5) {
        scenes.push(judge(Scene::open(Some(&cluster), seed, None).await?, play));
    }
    Verdict::check_all(join_all(scenes).await)
}

/// What happened in a scene.
struct Verdict {
    /// The seed and its combination.
    title: String,
    history: Vec<String>,
    /// A line for each broken promise.
    broken: String,
}

impl Verdict {
    /// Fails if a scene has broken promises, and prints its history.
    fn check_all(verdicts: impl IntoIterator<Item = Self>) -> Result<()> {
        let mut reports = String::new();
        for verdict in verdicts {
            if !verdict.broken.is_empty() {
                eprintln!("{}\n{}", verdict.title, verdict.history.join("\n"));
                reports += &format!("\n{}\n{}", verdict.title, verdict.broken);
            }
        }
        ensure!(reports.is_empty(), "{reports}");
        Ok(())
    }
}

async fn judge(mut scene: Scene, play: impl AsyncFnOnce(&mut Scene) -> Result<()>) -> Verdict {
    let error = play(&mut scene).await.err();
    let journal = scene.journal.lock();
    let broken = journal
        .broken
        .iter()
        .map(|(promise, evidence)| format!("  {promise:?}: {evidence}\n"));
    let error = error.map(|error| format!("  the test failed: {error:#}\n"));
    Verdict {
        title: format!("{}: {:?}", scene.stage.namespace, scene.combination),
        history: journal.history.clone(),
        broken: broken.chain(error).collect(),
    }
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
    oracles::check_hand_overs(scene).await;
    oracles::check_missed_tick(scene).await?;
    oracles::check_history(scene).await?;

    if scene.combination.set {
        interventions::play(scene).await?;
    }
    if let Some(restore) = scene.combination.restore {
        restore.perform(scene).await?;
    }

    Disturbance::draw(&scene.dice).perform(scene).await?;
    let sites = scene.list(SITE).await?;
    scene.delete_while_down().await?;
    oracles::check_cleanup(scene).await;
    let gone = (sites.iter()).map(|site| text(site, "/metadata/uid").to_owned());
    let gone = gone.collect();
    // The records go after the run for the deletion has ended.
    let are_gone = async || always::check_records(&*scene.stage.servers.config, &gone).await;
    oracles::eventually(scene, oracles::Promise::NoRecordOutlives, are_gone).await;
    scene.kill_hosts().await
}
