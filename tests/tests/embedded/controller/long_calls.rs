//! A handler that loops for some objects holds up no other, and the status names it.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_core::run::{Call, Run};
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::world::{StoreLocation, World};
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::reload::swap::{condition, status};

/// The calls that have started and the runs that have ended, as `call KEY` and `end KEY`.
#[derive(Clone, Default)]
struct Recorder(Arc<Mutex<Vec<String>>>);

impl Recorder {
    fn count(&self, line: &str) -> usize {
        self.0
            .lock()
            .unwrap()
            .iter()
            .filter(|seen| *seen == line)
            .count()
    }
}

impl RunObserver for Recorder {
    fn before_call(&self, run: &Run, _: &Call, _: &Module) {
        self.0
            .lock()
            .unwrap()
            .push(format!("call {}", run.members()[0].key));
    }

    fn on_run_end(&self, run: &Run, _: &RunEnd) {
        self.0
            .lock()
            .unwrap()
            .push(format!("end {}", run.members()[0].key));
    }
}

/// Starts a host with one long turn. Objects named `loop…` loop, and the calls of the others are long too.
async fn start(recorder: &Recorder) -> Result<World> {
    let module_cache = configurator_tests::guests::folder()?
        .parent()
        .map(|cache| cache.join("modules"));
    let guest = GuestRuntime::new(GuestOptions {
        parallel_long_calls: 1,
        module_cache,
        ..GuestOptions::default()
    })?;
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.guest(guest).observer(recorder.clone())
    })
    .await?;
    for name in ["shop", "other"] {
        world
            .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
            .await?;
    }
    let script = json!({"compute": 100_000_000, "ifNamed": {"loop": {"misbehave": "loop"}, "slow": {"compute": 2_000_000_000}}});
    let spec = json!({
        "watch": {"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["shop", "other"]}, "module": {"file": "scripted.wasm"},
        "chain": {"phases": [{"name": "root"}]}, "parameters": {"root": script}, "limits": {"deadline": "5m"}, "concurrency": 2,
    });
    world.apply(&json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "scripted"}, "spec": spec})).await?;
    Ok(world)
}

fn object(namespace: &str, name: &str, value: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": namespace, "name": name}, "data": {"value": value}})
}

async fn until_looping(world: &World, recorder: &Recorder, name: &str) -> Result<()> {
    world.apply(&object("shop", name, "1")).await?;
    world
        .until("the call starts", async || {
            Ok(recorder.count(&format!("call shop/{name}")) > 0)
        })
        .await
}

async fn until_run(world: &World, recorder: &Recorder, name: &str) -> Result<()> {
    world
        .until(
            name,
            async || Ok(recorder.count(&format!("end {name}")) > 0),
        )
        .await
}

#[tokio::test]
async fn the_loops_of_one_namespace_hold_up_no_other() -> Result<()> {
    let recorder = Recorder::default();
    let world = start(&recorder).await?;
    until_looping(&world, &recorder, "loop").await?;
    for number in 0..30 {
        world
            .apply(&object("shop", &format!("loop{number}"), "1"))
            .await?;
    }
    world.apply(&object("other", "good", "1")).await?;
    until_run(&world, &recorder, "other/good").await?;
    world.kill().await
}

#[tokio::test]
async fn the_long_call_of_a_changed_or_deleted_object_ends() -> Result<()> {
    let recorder = Recorder::default();
    let world = start(&recorder).await?;
    until_looping(&world, &recorder, "loop").await?;
    world.apply(&object("shop", "loop", "2")).await?;
    world
        .until("another call", async || {
            Ok(recorder.count("call shop/loop") == 2)
        })
        .await?;
    world
        .objects("v1", "ConfigMap", "shop")
        .await?
        .delete("loop", &DeleteParams::default())
        .await?;
    world.apply(&object("shop", "good", "1")).await?;
    until_run(&world, &recorder, "shop/good").await?;
    world.settled(&["scripted"]).await?;
    assert_eq!(status(&world).await?["failures"], Value::Null);
    world.stop().await
}

#[tokio::test]
async fn an_object_that_changes_all_the_time_finishes_a_run() -> Result<()> {
    let recorder = Recorder::default();
    let world = start(&recorder).await?;
    let edits = std::cell::Cell::new(0);
    let has_ended = async || {
        edits.set(edits.get() + 1);
        world
            .apply(&object("shop", "slow", &edits.get().to_string()))
            .await?;
        Ok(recorder.count("end shop/slow") > 0)
    };
    world.until("the run ends", has_ended).await?;
    world.kill().await
}

#[tokio::test]
async fn the_status_names_a_long_call_and_the_object_that_waits() -> Result<()> {
    let recorder = Recorder::default();
    let world = start(&recorder).await?;
    until_looping(&world, &recorder, "loop").await?;
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    world.apply(&object("shop", "good", "1")).await?;
    let degraded = async || anyhow::Ok(condition(&status(&world).await?, "Degraded").clone());
    let expected = r#"still runs: the handler "root" for shop/loop; shop/good must wait for a turn or for memory"#;
    world
        .until("the status", async || {
            Ok(degraded().await?["message"]
                .as_str()
                .is_some_and(|message| message.ends_with(expected)))
        })
        .await?;
    world
        .objects("v1", "ConfigMap", "shop")
        .await?
        .delete("loop", &DeleteParams::default())
        .await?;
    world
        .until("the end", async || {
            Ok(degraded().await?["status"] == "False")
        })
        .await?;
    world.stop().await
}
