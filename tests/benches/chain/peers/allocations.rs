//! Counts the allocations of a run. Unlike a time, the count hardly depends on the computer, so a regression fails the benchmark.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::World;
use serde_json::json;
use tokio::time::timeout;

use super::objects::Objects;
use super::workload::Workload;
use crate::baseline;
use crate::measure::{allocations, count_allocations, stop_counting};

const RUNS: usize = 500;
const TIMEOUT: Duration = Duration::from_secs(300);

/// Runs the template workload on a host in this process. Saves the counts as the baseline, or compares them with it.
pub async fn guard(updates_baseline: bool) -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let mut objects = Objects::create(plane.info(), Workload::Template, RUNS).await?;
    let world = World::start_on(plane.info().servers().await?, |builder| builder).await?;
    // An idle Configurator loads the module before the count starts.
    let mut idle = Workload::Template.configurator()?;
    crate::make_idle(&mut idle, "idle");
    world.apply(&idle).await?;
    world.settled_within(&["idle"], TIMEOUT).await?;

    let mut figures = Vec::new();
    // The first Configurator tracks no dependencies, so it stays idle while the second one runs.
    for (name, is_cached) in [("live", false), ("cached", true)] {
        objects.outdate().await?;
        let mut configurator = Workload::Template.configurator()?;
        configurator["metadata"]["name"] = name.into();
        configurator["spec"]["cache"] = json!({"reads": is_cached, "dependencies": is_cached});
        count_allocations();
        world.apply(&configurator).await?;
        world.settled_within(&[name], TIMEOUT).await?;
        stop_counting();
        let results = objects.watch_results().await?;
        timeout(TIMEOUT, results.wait_for(objects.expected()))
            .await
            .context("the host has settled, but outputs are missing")?;
        let name = format!("allocations per run with {name} reads");
        let figure = allocations() as f64 / RUNS as f64;
        println!("{name}: {figure:.0}");
        figures.push((name, figure));
    }
    world.stop().await?;
    match updates_baseline {
        true => baseline::update(&figures),
        false => baseline::require(&figures),
    }
}
