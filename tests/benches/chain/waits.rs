//! Many waiting flows. Measures their resource usage and checks that they survive a host restart.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use configurator_tests::configurator;
use configurator_tests::machine::{Machine, definition, text};
use configurator_tests::world::{StoreLocation, World};
use futures::{StreamExt as _, TryStreamExt as _};
use kube::api::{Api, DynamicObject, ListParams, PostParams};
use serde_json::{Value, json};

use crate::measure::{allocated, count_allocations, stop_counting};
use crate::row;

const FLOWS: usize = 100_000;
const TIMEOUT: Duration = Duration::from_secs(900);

/// Starts flows that wait, restarts the host and its stores, and signals one flow. Then wakes the others with the ConfigMap that they all
/// wait for.
pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let world = World::start_at(&location, |builder| builder).await?;
    world.apply(&definition("Walk")).await?;
    world.apply(&waiting_configurator()).await?;
    world.settled(&["walks"]).await?;
    let started_at = Instant::now();
    let api = world.objects("example.org/v1", "Walk", "default").await?;
    create_flows(&api).await?;
    world.settled_within(&["walks"], TIMEOUT).await?;
    row(
        &format!("{FLOWS} flows created, until all wait"),
        &format!("{:.1} s", started_at.elapsed().as_secs_f64()),
    );
    world.stop().await?;
    drop(api);

    let servers = location.open().await?;
    count_allocations();
    let started_at = Instant::now();
    let world = World::start_on(servers, |builder| builder).await?;
    world.settled_within(&["walks"], TIMEOUT).await?;
    let elapsed = started_at.elapsed();
    stop_counting();
    let heap_bytes = allocated();
    row(
        "a restarted host, until all flows wait again",
        &format!("{:.1} s", elapsed.as_secs_f64()),
    );
    let api = world.objects("example.org/v1", "Walk", "default").await?;
    let documents = waiting_bytes(&api).await?;
    let overhead = (heap_bytes as f64 - documents as f64) / FLOWS as f64;

    let walks = Machine::of(&world.client, "walks", "example.org/v1", "Walk", "default").await?;
    let go = json!({"signal": {"name": "go"}});
    walks.command("walk-7", "Signal", go).await?;
    walks.until_phase("walk-7", "Done").await?;
    let started_at = Instant::now();
    let awaited = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "go", "namespace": "default"},
    });
    world.apply(&awaited).await?;
    while !are_done(&api).await? {
        ensure!(
            started_at.elapsed() < TIMEOUT,
            "the flows did not complete in time"
        );
        world.settled_within(&["walks"], TIMEOUT).await?;
    }
    row(
        "time from the awaited change until all flows are done",
        &format!("{:.1} s", started_at.elapsed().as_secs_f64()),
    );
    world.stop().await?;
    figures.push(("waiting flows that survived a restart".into(), FLOWS as f64));
    figures.push(("bytes of overhead per waiting flow".into(), overhead));
    Ok(())
}

async fn create_flows(api: &Api<DynamicObject>) -> Result<()> {
    futures::stream::iter(0..FLOWS)
        .map(|number| async move {
            let object: DynamicObject = serde_json::from_value(json!({
                "apiVersion": "example.org/v1", "kind": "Walk",
                "metadata": {"name": format!("walk-{number}")},
                "spec": {},
            }))?;
            api.create(&PostParams::default(), &object).await?;
            anyhow::Ok(())
        })
        .buffer_unordered(64)
        .try_collect::<()>()
        .await
}

/// Returns the size in bytes of all objects as a host stores them. All of them must be waiting.
async fn waiting_bytes(api: &Api<DynamicObject>) -> Result<usize> {
    let mut bytes = 0;
    let mut found = 0;
    for mut object in api.list(&ListParams::default()).await? {
        object.metadata.managed_fields = None;
        let object = serde_json::to_value(object)?;
        ensure!(text(&object, "/status/phase") == "Waiting", "{object:#}");
        bytes += object.to_string().len();
        found += 1;
    }
    ensure!(found == FLOWS, "found {found} objects, expected {FLOWS}");
    Ok(bytes)
}

async fn are_done(api: &Api<DynamicObject>) -> Result<bool> {
    let objects = api.list(&ListParams::default()).await?;
    let is_done = |object: &&DynamicObject| object.data["status"]["phase"] == "Done";
    Ok(objects.iter().filter(is_done).count() == FLOWS)
}

fn waiting_configurator() -> Value {
    let awaited = json!({"wait": {"signals": ["go"], "configMaps": ["go"]}});
    configurator::of(
        "walks",
        json!({
            "watch": {"apiVersion": "example.org/v1", "kind": "Walk"},
            "module": {"file": "scripted.wasm"},
            "concurrency": 64,
            "capabilities": {
                "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get", "watch"]}],
            },
            "machine": {
                "phases": [
                    {"name": "Waiting", "flow": "Wait", "onDone": "Done"},
                    {"name": "Done", "terminal": true},
                ],
                "flows": {"Wait": {"steps": [
                    {"stepName": "wait", "handler": "root", "parameters": {"scripts": [awaited, awaited, {}]}},
                ]}},
            },
        }),
    )
}
