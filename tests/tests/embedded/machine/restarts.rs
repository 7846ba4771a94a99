//! Machine states persist when a host stops, and the next host resumes from them.

use anyhow::Result;
use configurator_tests::gate::GateMode;
use configurator_tests::machine::Machine;
use configurator_tests::world::StoreLocation;
use expect_test::expect;
use serde_json::json;
use tempfile::TempDir;

use super::things::*;

fn location(folder: &TempDir) -> StoreLocation {
    StoreLocation {
        folder: Some(folder.path().to_owned()),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_waiting_machine_survives_a_restart() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = location(&folder);
    let things = Things::start_at(&location).await?;
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [
            step("before", json!({
                "requests": [{"name": "put", "put": {"key": "before", "value": "{run}"}}],
                "output": 7,
            })),
            steps("pause", json!([
                {"wait": {"signals": ["go"]}, "data": {"noted": 1.0}},
                {"requests": [{"name": "put", "put": {"key": "pause", "value": "{cause} {last} {outputs}"}}]},
            ])),
        ]},
        {"name": "Done", "terminal": true},
    ]});
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things
        .until_node("Work/pause", |node| node.get("startTime").is_some())
        .await?;
    things.world.settled(&["things"]).await?;
    let before = things.key("before").await?;
    things.world.stop().await?;
    let things = Things::start_at(&location).await?;
    things.world.settled(&["things"]).await?;
    things
        .command("Signal", json!({"signal": {"name": "go"}}))
        .await?;
    things.until_phase("Done").await?;
    assert_eq!(
        things.key("before").await?,
        before,
        "a finished step must not run again"
    );
    expect![[r#"signal go  {"data":"{\"noted\":1.0}","failed":false,"results":[]} Work/before=7"#]]
        .assert_eq(&things.key("pause").await?.unwrap());
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_that_stops_finishes_the_step_and_starts_no_other() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = location(&folder);
    let (world, gate) = start_gated(&location).await?;
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [put("first", "{run}"), put("second", "{cause}")]},
        {"name": "Done", "terminal": true},
    ]});
    world.apply(&machine(spec)).await?;
    world.apply(&thing("one", json!({}))).await?;
    gate.arrivals(1).await;
    world.begin_stop().await;
    let config = world.config.clone();
    gate.set(GateMode::Open);
    world.stop().await?;
    let keys = config.scan("basic/").await?;
    assert_eq!(keys.len(), 1, "{keys:?}");
    drop(config);
    let things = Things::start_at(&location).await?;
    things.until_phase("Done").await?;
    assert_eq!(
        things.world.config.scan("basic/first").await?,
        keys,
        "the step runs once"
    );
    assert_eq!(things.key("second").await?.as_deref(), Some("recovered"));
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wait_of_an_hour_does_not_end_early_after_a_restart() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = location(&folder);
    let things = Things::start_at(&location).await?;
    let entered =
        || json!({"requests": [{"name": "put", "put": {"key": "entered", "value": "{entry}"}}]});
    let mut first = entered();
    first["againAfterMs"] = json!(3_600_000);
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [steps("hour", json!([first, entered()]))]},
        {"name": "Done", "terminal": true},
    ]});
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things
        .until_node("Work/hour", |node| node.get("startTime").is_some())
        .await?;
    things.world.settled(&["things"]).await?;
    things.world.stop().await?;
    let things = Things::start_at(&location).await?;
    things.world.settled(&["things"]).await?;
    assert_eq!(things.key("entered").await?.as_deref(), Some("1"));
    // A change to the object wakes the machine immediately.
    things.merge(json!({"spec": {"hurry": true}})).await?;
    things.until_phase("Done").await?;
    assert_eq!(things.key("entered").await?.as_deref(), Some("2"));
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_parallel_steps_are_finished_and_stored_when_the_host_stops() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = location(&folder);
    let (world, gate) = start_gated(&location).await?;
    let branch = |name: &str| {
        let step = |number| put(&format!("{name}{number}"), "{cause}");
        json!({"name": name, "serial": [step(1), step(2)]})
    };
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "parallel": [branch("a"), branch("b"), branch("c")]},
        {"name": "Done", "terminal": true},
    ]});
    world.apply(&machine(spec)).await?;
    world.apply(&thing("one", json!({}))).await?;
    gate.arrivals(3).await;
    world.begin_stop().await;
    gate.set(GateMode::Open);
    world.stop().await?;
    let things = Things::start_at(&location).await?;
    things.until_phase("Done").await?;
    for branch in ["a", "b", "c"] {
        let causes = [
            things.key(&format!("{branch}1")).await?,
            things.key(&format!("{branch}2")).await?,
        ];
        assert_eq!(
            causes,
            ["entered", "recovered"].map(|cause| Some(cause.to_owned()))
        );
    }
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_takes_effect_once_across_restarts() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = location(&folder);
    let things = Things::start_at(&location).await?;
    let entered = json!({"wait": {"signals": ["go"]}, "requests": [{"name": "put", "put": {"key": "entered", "value": "{entry}"}}]});
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [step("wait", entered)]},
        {"name": "Done", "terminal": true},
    ]});
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    let until_entered = async |things: &Things, entry: &str| {
        things
            .world
            .until(entry, || async {
                Ok(things.key("entered").await?.as_deref() == Some(entry))
            })
            .await
    };
    until_entered(&things, "1").await?;
    let go = || json!({"signal": {"name": "go"}});
    things.command("Signal", go()).await?;
    until_entered(&things, "2").await?;
    things.world.settled(&["things"]).await?;
    things.world.stop().await?;
    {
        let servers = location.open().await?;
        let client = &servers.cluster.client;
        let machine = Machine::of(client, "things", "example.org/v1", "Thing", "default").await?;
        machine.create_command("one", "Signal", go()).await?;
    }
    let things = Things::start_at(&location).await?;
    until_entered(&things, "3").await?;
    things.world.settled(&["things"]).await?;
    assert_eq!(
        things.key("entered").await?.as_deref(),
        Some("3"),
        "each Command took effect once"
    );
    things.world.stop().await
}
