//! The status of a set while the host works on it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::time::Timestamp;
use configurator_host::host::HostBuilder;
use configurator_tasks::clock::{Clock, SystemClock};
use configurator_tests::gate::{Gate, GateMode};
use serde_json::json;

use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after};

/// A clock that advances by one second each time it is read.
#[derive(Default)]
struct FastClock(AtomicU64);

#[async_trait]
impl Clock for FastClock {
    fn now(&self) -> Timestamp {
        let seconds = self.0.fetch_add(1, Ordering::Relaxed);
        SystemClock.now().after(Duration::from_secs(seconds))
    }

    async fn sleep(&self, span: Duration) {
        SystemClock.sleep(span).await;
    }
}

/// Starts a scene whose requests to the config store wait at a gate.
async fn gated_scene(
    name: &str,
    change: impl FnOnce(HostBuilder) -> HostBuilder,
) -> Result<(Scene, Gate)> {
    let gate = Gate::new(GateMode::Held);
    let sink_gate = gate.clone();
    let scene = Scene::embedded_with(name, |builder| {
        change(builder).decorate_sinks(move |sinks| sink_gate.wrap_configstore(sinks))
    })
    .await?;
    scene
        .configure(|object| {
            let verbs = ["get", "create", "update", "delete"];
            object["spec"]["capabilities"]["configstore"] =
                json!([{"prefixes": ["basic/"], "verbs": verbs}]);
        })
        .await?;
    Ok((scene, gate))
}

/// While one member's write is slow, the status shows which other members are ready.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_status_of_a_set_is_published_while_members_are_written() -> Result<()> {
    let (scene, gate) =
        gated_scene("progress", |builder| builder.clock(FastClock::default())).await?;
    let slow = json!({"name": "slow", "config": ["slow", "1"]});
    scene
        .owner(
            "web",
            json!([entry("a", "1"), entry_after("b", "1", &["a"]), slow]),
        )
        .await?;
    let status = scene
        .until_status("web", "a member is ready", |status| status.ready >= 1)
        .await?;
    assert_eq!(status.state, "Progressing");
    gate.set(GateMode::Open);
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_becomes_ready_during_the_first_writes_is_detected() -> Result<()> {
    let (scene, gate) = gated_scene("early", |builder| builder).await?;
    // All ConfigMaps share one watch. The repair of the marker shows that the host has seen all earlier events.
    let catch_up = async || {
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "marker",
                json!({"data": {"text": "drift"}}),
            )
            .await?;
        scene
            .until_field(CONFIG_MAP, "marker", "/data/text", json!("1"))
            .await
    };
    scene.owner("other", json!([entry("marker", "1")])).await?;
    scene.until_state("other", "Ready").await?;
    catch_up().await?;
    let mut early = entry("early", "1");
    early["readyWhen"] = json!("has(object.data.ready)");
    scene
        .owner(
            "web",
            json!([early, {"name": "slow", "config": ["slow", "1"]}]),
        )
        .await?;
    scene
        .until_field(CONFIG_MAP, "early", "/data/text", json!("1"))
        .await?;
    scene
        .patch_externally(
            "v1",
            "ConfigMap",
            "early",
            json!({"data": {"ready": "yes"}}),
        )
        .await?;
    catch_up().await?;
    gate.set(GateMode::Open);
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
}
