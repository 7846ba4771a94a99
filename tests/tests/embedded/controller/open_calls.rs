//! The number of calls that the reads of a straight-line handler cost.

use std::time::Duration;

use anyhow::Result;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World, read};
use serde_json::{Value, json};

const TEN: &str = "0 1 2 3 4 5 6 7 8 9";

fn file(name: &str) -> Result<String> {
    read(&guests::workspace().join(format!("tests/modules/conformance/straight/{name}.yaml")))
}

/// Starts a host with one turn for calls, which a forgotten call would block.
async fn start(name: &str, change: impl FnOnce(&mut Value)) -> Result<World> {
    let guest = GuestRuntime::new(GuestOptions {
        parallel_calls: 1,
        // The counts must not depend on the speed of the build.
        tick: Duration::from_secs(1),
        module_cache: Some(guests::cache()?.join("modules")),
        ..GuestOptions::default()
    })?;
    let world = World::start_at(&StoreLocation::default(), |builder| builder.guest(guest)).await?;
    world.apply_yaml(&file("objects")?).await?;
    for name in TEN.split(' ') {
        put(&world, name, name).await?;
    }
    let mut configurator: Value = configurator_yaml::from_str(&file(name)?)?;
    change(&mut configurator["spec"]);
    world.apply(&configurator).await?;
    Ok(world)
}

async fn put(world: &World, name: &str, text: &str) -> Result<()> {
    world.apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "default", "name": name}, "data": {"text": text, "level": text}})).await
}

async fn add_reader(world: &World, name: &str, reads: &str) -> Result<()> {
    let metadata = json!({"namespace": "default", "name": name, "labels": {"role": "reader"}});
    world.apply(&json!({"apiVersion": "test.example/v1", "kind": "App", "metadata": metadata, "spec": {"reads": reads}})).await
}

async fn until_status(world: &World, name: &str, field: &str, value: &str) -> Result<()> {
    let apps = world.objects("test.example/v1", "App", "default").await?;
    world
        .until(value, || async {
            Ok(apps.get(name).await?.data["status"][field] == value)
        })
        .await
}

fn calls(world: &World) -> u64 {
    world.metric_sum("configurator_calls_total", "")
}

/// Returns the calls of a new object's run.
async fn calls_of(world: &World, name: &str, reads: &str, seen: &str) -> Result<u64> {
    let before = calls(world);
    add_reader(world, name, reads).await?;
    until_status(world, name, "seen", seen).await?;
    world.settled(&["reads"]).await?;
    Ok(calls(world) - before)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cached_reads_cost_no_call_and_stay_dependencies() -> Result<()> {
    for policy in ["Fresh", "Reuse"] {
        let world = start("reads", |spec| spec["instancePolicy"] = policy.into()).await?;
        calls_of(&world, "cold", TEN, "0123456789").await?;
        assert_eq!(calls_of(&world, "warm", TEN, "0123456789").await?, 1);
        assert_eq!(calls_of(&world, "absent", "1 late 1", "11").await?, 1);
        assert_eq!(
            calls_of(&world, "mixed", "0 1 - 2 3 - 4", "01234").await?,
            3
        );
        put(&world, "9", "nine").await?;
        until_status(&world, "warm", "seen", "012345678nine").await?;
        put(&world, "late", "+").await?;
        until_status(&world, "absent", "seen", "1+1").await?;
        world.stop().await?;
    }
    Ok(())
}

/// On a second thread, the embedded API could answer before the run starts to wait.
#[tokio::test]
async fn no_call_waits_for_the_server() -> Result<()> {
    let world = start("reads", |spec| spec["cache"] = json!({})).await?;
    assert_eq!(calls_of(&world, "live", TEN, "0123456789").await?, 11);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_costs_no_call() -> Result<()> {
    let world = start("members", |_| {}).await?;
    let mut last = 0;
    for level in ["one", "two", "three"] {
        last = calls(&world);
        put(&world, "settings", level).await?;
        until_status(&world, "shop", "level", level).await?;
    }
    assert_eq!(calls(&world) - last, 1);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn limits_and_capabilities_apply_inside_a_call() -> Result<()> {
    let world = start("reads", |spec| {
        spec["limits"] = json!({"rounds": 3});
        spec["capabilities"]["kubernetes"][0]["names"] = json!(["0", "1"]);
    })
    .await?;
    calls_of(&world, "cold", "0 1", "01").await?;
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    for (name, reads, cause) in [
        ("greedy", "0 1 0 1", "raise limits.rounds"),
        ("nosy", "0 2", "ResourcePermission"),
    ] {
        add_reader(&world, name, reads).await?;
        world
            .until(cause, || async {
                Ok(configurators.get("reads").await?.data["status"]
                    .to_string()
                    .contains(cause))
            })
            .await?;
    }
    assert_eq!(calls_of(&world, "modest", "0 1 0", "010").await?, 1);
    world.stop().await
}
