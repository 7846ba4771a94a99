//! Active runs of a host that stops.

use std::time::Duration;

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::recording_config_store::RecordingConfigStore;
use configurator_tests::world::{Servers, StoreLocation, World};
use serde_json::json;

use crate::controller::fixture::{config_maps, object, put, scripted};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopping_host_finishes_active_runs_and_starts_no_new_ones() -> Result<()> {
    let gate = Gate::new(GateMode::Held);
    let host_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.decorate_sinks(move |sinks| host_gate.wrap_configstore(sinks))
    })
    .await?;
    let mut configurator = scripted("slow", json!({"requests": [put("made", "made-{name}")]}));
    configurator["spec"]["concurrency"] = json!(1);
    world.apply(&configurator).await?;
    world.apply(&object("a")).await?;
    gate.arrivals(1).await;
    world.apply(&object("b")).await?;
    let config = world.config.clone();
    world.begin_stop().await;
    gate.set(GateMode::Open);
    world.stop().await?;
    let keys = config.scan("basic/").await?;
    assert_eq!(
        keys.len(),
        1,
        "the first run ended, the second never started: {keys:?}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn active_runs_are_dropped_after_the_grace_period() -> Result<()> {
    let gate = Gate::new(GateMode::Held);
    let host_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder
            .grace(Duration::from_millis(200))
            .decorate_sinks(move |sinks| host_gate.wrap_configstore(sinks))
    })
    .await?;
    world
        .apply(&scripted(
            "stuck",
            json!({"requests": [put("made", "made-{name}")]}),
        ))
        .await?;
    world.apply(&object("a")).await?;
    gate.arrivals(1).await;
    // The gate never opens, so only the second stage of the shutdown can end the run.
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_chain_persists_nothing_about_a_run_and_starts_again_after_a_crash() -> Result<()> {
    let servers = StoreLocation::default().open().await?;
    let recorder = RecordingConfigStore::wrap(servers.config.clone());
    let config = recorder.store();
    let servers = Servers { config, ..servers };
    let gate = Gate::new(GateMode::Held);
    let host_gate = gate.clone();
    let world = World::start_on(servers.clone(), |builder| {
        builder.decorate_sinks(move |sinks| host_gate.wrap_configstore(sinks))
    })
    .await?;
    let script = json!({"requests": [put("made", "made-{name}")]});
    world.apply(&object("a")).await?;
    let before = config_maps(&world).await?.get("a").await?;
    world.apply(&scripted("chain", script)).await?;
    gate.arrivals(1).await;
    world.kill().await?;

    let world = World::start_on(servers, |builder| builder).await?;
    world
        .until("a new run writes the key", || async {
            Ok(!recorder.scan("basic/made-a").await?.is_empty())
        })
        .await?;
    world.settled(&["chain"]).await?;
    let mut written = recorder.written();
    written.retain(|(write, _)| matches!(write, Write::Put(key, _) if !configurator_tests::world::is_revision_key(key)));
    assert!(written.is_empty(), "{written:?}");
    assert_eq!(config_maps(&world).await?.get("a").await?, before);
    world.stop().await
}
