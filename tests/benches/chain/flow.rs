//! The cost of a flow step. Runs flows of ten no-op steps on durable embedded stores, and the same flows on a Temporal server.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::configurator;
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, World};
use futures::{StreamExt as _, TryStreamExt as _};
use kube::api::{Api, DynamicObject, ListParams, PostParams};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::measure::{cpu_time, median};
use crate::row;

/// The number of flows that the host and Temporal each run per round.
const FLOWS: usize = 400;
const STEPS: usize = 10;
/// The number of rounds.
const ROUNDS: usize = 5;

/// The wall time and CPU time of a number of steps.
struct Cost {
    steps: f64,
    wall: Duration,
    cpu: Duration,
}

/// The output of the Go program that benchmarks Temporal.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Temporal {
    steps: f64,
    seconds: f64,
    cpu_seconds: f64,
    server: String,
}

/// Measures the host and Temporal alternately, so that other load on the machine affects both.
pub async fn measure(temporal: Option<&Path>, figures: &mut Vec<(String, f64)>) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let world = World::start_at(&location, |builder| builder).await?;
    world.apply(&definition("Walk")).await?;
    world.apply(&flow_configurator()).await?;
    world.settled(&["walks"]).await?;
    let api = world.objects("example.org/v1", "Walk", "default").await?;
    run_flows(&world, &api, "warm", 50).await?;
    let mut rates = Vec::new();
    let mut per_cpu = Vec::new();
    let mut ratios = Vec::new();
    let mut server = String::new();
    for round in 0..ROUNDS {
        let host = run_flows(&world, &api, &format!("round{round}"), FLOWS).await?;
        let host_per_cpu = host.steps / host.cpu.as_secs_f64();
        rates.push(host.steps / host.wall.as_secs_f64());
        per_cpu.push(host_per_cpu);
        if let Some(program) = temporal {
            let reference = run_temporal(program)?;
            ratios.push(host_per_cpu / (reference.steps / reference.cpu_seconds));
            server = format!(
                "{}: {:.0} steps/s, {:.0} steps per CPU-second",
                reference.server,
                reference.steps / reference.seconds,
                reference.steps / reference.cpu_seconds
            );
        }
    }
    let writes = writes_per_step(&api).await?;
    world.stop().await?;
    let (rate, per_cpu) = (median(rates), median(per_cpu));
    row(
        "flows of ten steps, durable",
        &format!(
            "{rate:.0} steps/s, {per_cpu:.0} steps per CPU-second, {writes:.2} state writes per step"
        ),
    );
    figures.push(("steps per second".to_owned(), rate));
    figures.push(("status writes per step".to_owned(), writes));
    if !ratios.is_empty() {
        row("the same on a Temporal server", &server);
        let name = "steps per cpu-second, ratio to temporal".to_owned();
        figures.push((name, median(ratios)));
    }
    Ok(())
}

/// Runs `flows` flows to completion and returns their cost.
async fn run_flows(
    world: &World,
    api: &Api<DynamicObject>,
    name: &str,
    flows: usize,
) -> Result<Cost> {
    let before = completed_flows(world);
    let (wall, cpu) = (Instant::now(), cpu_time());
    futures::stream::iter(0..flows)
        .map(|number| async move {
            let object: DynamicObject = serde_json::from_value(json!({
                "apiVersion": "example.org/v1", "kind": "Walk",
                "metadata": {"name": format!("{name}-{number}"), "labels": {"round": name}},
                "spec": {},
            }))?;
            api.create(&PostParams::default(), &object).await?;
            anyhow::Ok(())
        })
        .buffer_unordered(32)
        .try_collect::<()>()
        .await?;
    // Polling the objects would cost as much as running some of the flows.
    while completed_flows(world) < before + flows {
        ensure!(
            wall.elapsed() < Duration::from_secs(120),
            "the flows did not complete in time"
        );
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let cost = Cost {
        steps: (flows * STEPS) as f64,
        wall: wall.elapsed(),
        cpu: cpu_time() - cpu,
    };
    let selector = ListParams::default().labels(&format!("round={name}"));
    for object in api.list(&selector).await? {
        ensure!(object.data["status"]["phase"] == "Done", "{object:?}");
    }
    Ok(cost)
}

/// Returns the number of completed flows from the host's metrics.
fn completed_flows(world: &World) -> usize {
    let line = world.metric(
        "configurator_flows_total{configurator_namespace=\"\",configurator=\"walks\",flow=\"Walk\",outcome=\"completed\"}",
    );
    let count = line.rsplit(' ').next().and_then(|count| count.parse().ok());
    count.unwrap_or_default()
}

fn run_temporal(program: &Path) -> Result<Temporal> {
    let output = Command::new(program)
        .args(["-workflows", &FLOWS.to_string()])
        .output()
        .with_context(|| format!("cannot run {}", program.display()))?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// Returns the writes per step, computed from the state revisions, which count writes.
async fn writes_per_step(api: &Api<DynamicObject>) -> Result<f64> {
    let mut writes = 0;
    let objects = api.list(&ListParams::default()).await?;
    for object in &objects {
        let memento = object.data["status"]["memento"].as_str();
        let revision = memento.and_then(|memento| memento.split('.').nth(1));
        writes += revision.context("no revision")?.parse::<usize>()?;
    }
    Ok(writes as f64 / (objects.items.len() * STEPS) as f64)
}

fn flow_configurator() -> Value {
    let steps: Vec<Value> = (1..=STEPS)
        .map(|number| json!({"stepName": format!("step{number}"), "handler": "root"}))
        .collect();
    configurator::of(
        "walks",
        json!({
            "watch": {"apiVersion": "example.org/v1", "kind": "Walk"},
            "module": {"file": "nothing.wasm"},
            "concurrency": 64,
            "machine": {
                "phases": [
                    {"name": "Walking", "flow": "Walk", "onDone": "Done"},
                    {"name": "Done", "terminal": true},
                ],
                "flows": {"Walk": {"steps": steps}},
            },
        }),
    )
}
