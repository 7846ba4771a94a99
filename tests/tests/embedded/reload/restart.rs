//! A host that restarts during a canary, or after its rollback, without a copy of the previous module.

use anyhow::Result;
use configurator_host::observer::Notice;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{Servers, StoreLocation, World};
use serde_json::json;

use crate::reload::canary::{broken, with_canary};
use crate::reload::swap::{condition, config_map, event, status};

const OBJECTS: usize = 8;

async fn start(
    servers: &Servers,
    module_source: &FakeModuleSource,
    recorder: &RunRecorder,
) -> Result<World> {
    World::start_on(servers.clone(), |builder| {
        builder
            .modules(module_source.clone())
            .observer(recorder.clone())
    })
    .await
}

/// Starts a host that has run one module for all objects. The next module will be a canary for nearly all of them.
async fn start_settled(
    servers: &Servers,
    module_source: &FakeModuleSource,
    recorder: &RunRecorder,
) -> Result<World> {
    let world = start(servers, module_source, recorder).await?;
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
    world.apply(&namespace).await?;
    let canary = json!({"percent": 99, "duration": "1h", "minRuns": 1, "maxFaults": 0});
    world.apply(&with_canary(canary)).await?;
    for number in 0..OBJECTS {
        world.apply(&config_map(&format!("a{number}"), "1")).await?;
    }
    world
        .until("a run of each object", async || {
            Ok(recorder.runs().len() == OBJECTS)
        })
        .await?;
    world.settled(&["scripted"]).await?;
    Ok(world)
}

/// Waits until the host refuses to run because the previous module is missing, and returns the Event's message.
async fn until_refused(world: &World, recorder: &RunRecorder, previous: &[u8]) -> Result<String> {
    world
        .until("the module is refused", async || {
            let status = status(world).await?;
            let loaded = condition(&status, "ModuleLoaded");
            Ok(loaded["reason"] == "PredecessorMissing" && loaded["status"] == "False")
        })
        .await?;
    // The previous module's digest persists across any number of restarts.
    assert_eq!(status(world).await?["moduleDigest"], digest(previous));
    assert_eq!(recorder.runs(), []);
    event(world, "PredecessorMissing").await
}

#[tokio::test]
async fn a_rolled_back_module_does_not_run_even_if_no_other_is_available() -> Result<()> {
    let (good, bad) = (variant(&scripted(), 1), broken());
    let servers = StoreLocation::default().open().await?;
    let (module_source, recorder) = (FakeModuleSource::with(good.clone()), RunRecorder::new());
    let world = start_settled(&servers, &module_source, &recorder).await?;
    module_source.put(Ok(bad.clone()));
    world
        .until("the canary is rolled back", async || {
            Ok(status(&world).await?["rolledBack"]["digest"] == digest(&bad))
        })
        .await?;
    world.stop().await?;

    let recorder = RunRecorder::new();
    let world = start(&servers, &module_source, &recorder).await?;
    let message = until_refused(&world, &recorder, &good).await?;
    assert!(
        message.contains("configurator rollback scripted --to"),
        "{message}"
    );
    assert_eq!(status(&world).await?["rolledBack"]["digest"], digest(&bad));
    // The Configurator runs as soon as an allowed module is available.
    module_source.put(Ok(good.clone()));
    world
        .until("all objects ran on the good module", async || {
            let status = status(&world).await?;
            let is_loaded = condition(&status, "Ready")["status"] == "True";
            Ok(is_loaded && recorder.runs().len() == OBJECTS)
        })
        .await?;
    assert!(
        recorder
            .runs()
            .iter()
            .all(|run| run.module() == digest(&good))
    );
    world.stop().await
}

#[tokio::test]
async fn a_canary_does_not_handle_all_objects_when_the_stable_module_is_missing() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let servers = StoreLocation::default().open().await?;
    let (module_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let world = start_settled(&servers, &module_source, &recorder).await?;
    module_source.put(Ok(two.clone()));
    recorder
        .next(0, |notice| matches!(notice, Notice::CanaryStarted { .. }))
        .await;
    world.stop().await?;

    let recorder = RunRecorder::new();
    let world = start(&servers, &module_source, &recorder).await?;
    let message = until_refused(&world, &recorder, &one).await?;
    assert!(message.contains("is a canary"), "{message}");
    // Promote the canary by hand, as `configurator rollback --to` does.
    let mut pinned = with_canary(json!({"percent": 99, "duration": "1h"}));
    pinned["metadata"]["annotations"] = json!({"configurator.dev/rollback": digest(&two)});
    pinned["spec"]["module"]["digest"] = digest(&two).into();
    world.apply(&pinned).await?;
    world
        .until("the canary is promoted", async || {
            let status = status(&world).await?;
            let is_promoted = status["moduleDigest"] == digest(&two);
            Ok(is_promoted && recorder.runs().len() == OBJECTS)
        })
        .await?;
    assert_eq!(status(&world).await?["previousModuleDigest"], digest(&one));
    world.stop().await
}
