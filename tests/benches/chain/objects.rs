//! Many idle objects on a real control plane.

use std::pin::pin;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_core::projection::Projection;
use configurator_tests::configurator::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::World;
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::Client;
use kube::api::{Api, DeleteParams, PostParams};
use kube::runtime::watcher::{self, Event, watcher};
use serde_json::{Value, json};

use crate::measure::{allocated, count_allocations, median, stop_counting};
use crate::row;

const OBJECTS: usize = 100_000;
const ROUNDS: usize = 3;
const NAMESPACE: &str = "objects";
const FIELDS: [&str; 2] = [".data", ".metadata.labels"];
const TIMEOUT: Duration = Duration::from_secs(300);

/// Measures memory, and the time from start to ready compared with a bare watcher.
pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    let client = plane.info().client().await?;
    let started_at = Instant::now();
    create_objects(&client).await?;
    eprintln!(
        "bench: {OBJECTS} ConfigMaps created in {:.0?}",
        started_at.elapsed()
    );

    let mut bare = Vec::new();
    let mut host = Vec::new();
    for round in 0..ROUNDS {
        let (listed, _) = list(plane.info().client().await?).await?;
        bare.push(listed.as_secs_f64());
        host.push(start(&plane, &format!("idle-{round}"), "Modified").await?);
        eprintln!(
            "bench: round {round}: bare {listed:.1?}, host {:.1} s",
            host[round]
        );
    }
    let (bare, host) = (median(bare), median(host));

    let (_, documents) = list(plane.info().client().await?).await?;
    count_allocations();
    let (_, world) = start_world(&plane, "counted", "Modified").await?;
    stop_counting();
    let overhead = (allocated() as f64 - documents as f64) / OBJECTS as f64;
    tear_down(world, "counted").await?;
    let with_runs = start(&plane, "run", "Added").await?;

    row(
        &format!("{OBJECTS} ConfigMaps, a bare watcher until all are listed"),
        &format!("{bare:.2} s"),
    );
    row(
        "the host, from its Configurator to ready, when added objects trigger no run",
        &format!("{host:.2} s"),
    );
    row(
        "the same, when each object triggers a run of a handler that does nothing",
        &format!("{with_runs:.2} s"),
    );
    figures.push(("start to ready, ratio to bare watcher".into(), host / bare));
    figures.push(("bytes of overhead per idle object".into(), overhead));
    Ok(())
}

async fn create_objects(client: &Client) -> Result<()> {
    let namespace: Namespace = serde_json::from_value(json!({"metadata": {"name": NAMESPACE}}))?;
    Api::all(client.clone())
        .create(&PostParams::default(), &namespace)
        .await?;
    let api: Api<ConfigMap> = Api::namespaced(client.clone(), NAMESPACE);
    futures::stream::iter(0..OBJECTS)
        .map(|number| {
            let object: Result<ConfigMap, _> = serde_json::from_value(json!({
                "metadata": {"name": format!("object-{number:06}"), "labels": {"app": format!("app-{}", number % 100)}},
                "data": {
                    "level": "info", "number": number.to_string(),
                    "text": "typical data of a small ConfigMap: some lines of settings that a program reads on boot",
                },
            }));
            let api = api.clone();
            async move {
                api.create(&PostParams::default(), &object?).await?;
                Ok::<(), anyhow::Error>(())
            }
        })
        .buffer_unordered(64)
        .try_collect::<()>()
        .await
}

/// Returns the time a bare watcher takes to list, and the total size in bytes of all documents after projection.
async fn list(client: Client) -> Result<(Duration, usize)> {
    let projection = Projection::parse(&FIELDS)?;
    let api: Api<ConfigMap> = Api::namespaced(client, NAMESPACE);
    let mut events = pin!(watcher(api, watcher::Config::default().streaming_lists()));
    let mut sample = None;
    let mut found = 0;
    let started_at = Instant::now();
    while let Some(event) = events.next().await {
        match event? {
            Event::InitApply(object) => {
                found += 1;
                sample.get_or_insert(object);
            }
            Event::InitDone => break,
            _ => {}
        }
    }
    let elapsed = started_at.elapsed();
    anyhow::ensure!(found >= OBJECTS, "only {found} objects were listed");
    let mut document: Value = serde_json::to_value(sample.context("an object")?)?;
    document["apiVersion"] = "v1".into();
    document["kind"] = "ConfigMap".into();
    projection.apply(&mut document);
    // All objects have names, values and versions of nearly the same length.
    Ok((elapsed, document.to_string().len() * OBJECTS))
}

/// Returns the seconds until the host is ready, with a Configurator that runs only on `event`.
async fn start(plane: &ControlPlane, name: &str, event: &str) -> Result<f64> {
    let (elapsed, world) = start_world(plane, name, event).await?;
    tear_down(world, name).await?;
    Ok(elapsed)
}

async fn start_world(plane: &ControlPlane, name: &str, event: &str) -> Result<(f64, World)> {
    let world = World::start_on(plane.info().servers().await?, |builder| builder).await?;
    // A Configurator without objects loads the module and opens the connections first.
    let empty_selection = json!({"matchLabels": {"unused": "label"}});
    watch(&world, &format!("{name}-warm"), empty_selection, event).await?;
    let elapsed = watch(&world, name, json!({}), event).await?;
    Ok((elapsed.as_secs_f64(), world))
}

/// Returns the time from creating a Configurator until its objects are ready.
async fn watch(world: &World, name: &str, selector: Value, event: &str) -> Result<Duration> {
    let started_at = Instant::now();
    let mut watching = configurator(
        name,
        "nothing.wasm",
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "namespaces": [NAMESPACE],
            "labelSelector": selector, "events": [event], "fields": FIELDS,
        }),
    );
    watching["spec"]["concurrency"] = json!(32);
    world.apply(&watching).await?;
    world.settled_within(&[name], TIMEOUT).await?;
    Ok(started_at.elapsed())
}

/// Deletes the Configurators and stops the host, so that the next host starts clean.
async fn tear_down(world: World, name: &str) -> Result<()> {
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    for name in [&format!("{name}-warm"), name] {
        configurators.delete(name, &DeleteParams::default()).await?;
    }
    world.stop().await
}
