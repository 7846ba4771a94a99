//! Configurators that trigger each other.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::Result;
use configurator_core::run::{Finish, Run};
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use serde_json::json;

use crate::controller::fixture::{has_key, object, put, scripted, until_reason};

/// Counts successful runs.
#[derive(Clone, Default)]
struct Runs(Arc<AtomicU64>);

impl RunObserver for Runs {
    fn on_run_end(&self, _: &Run, end: &RunEnd) {
        if matches!(end, RunEnd::Finished(Finish::Succeeded)) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_configurators_that_trigger_each_other_are_throttled_and_reported() -> Result<()> {
    let runs = Runs::default();
    let observer = runs.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.observer(observer)
    })
    .await?;
    for name in ["ping", "pong"] {
        let annotated = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": "{name}", "namespace": "{namespace}", "annotations": {name: "{run}"}},
        });
        let script = json!({"requests": [{"name": "answer", "apply": annotated}]});
        world.apply(&scripted(name, script)).await?;
    }
    world.apply(&object("ball")).await?;
    let message = until_reason(&world, "ping", "Degraded", "HotLoop").await?;
    expect![[r#"default/ball keeps running because each run changes metadata.annotations.ping of configmaps default/ball, and then the field manager "ccfgr/pong" changes metadata.annotations.pong; the host delays these runs"#]]
        .assert_eq(&message);
    assert_eq!(
        world.metric_sum("configurator_looping_objects", "\"ping\""),
        1
    );
    // Each Configurator gets six unthrottled runs. Without throttling, there would be hundreds by now.
    assert!(runs.0.load(Ordering::Relaxed) < 40);
    // The host does not throttle another object.
    world
        .apply(&scripted(
            "third",
            json!({"requests": [put("made", "made-{name}")]}),
        ))
        .await?;
    world.apply(&object("other")).await?;
    world
        .until("the other object is handled", || {
            has_key(&world, "basic/made-other")
        })
        .await?;
    world.stop().await
}
