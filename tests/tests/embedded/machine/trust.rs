//! The host stops a machine whose stored state another client has changed.

use anyhow::Result;
use configurator_tests::gate::GateMode;
use configurator_tests::world::StoreLocation;
use expect_test::{Expect, expect};
use serde_json::{Map, Value, json};

use super::things::*;

/// Returns a machine that waits for the signal `go` between two writes.
fn spec() -> Value {
    json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [
            put("before", "1"),
            steps("pause", json!([{"wait": {"signals": ["go"]}}, {}])),
            put("after", "1"),
        ]},
        {"name": "Done", "terminal": true},
    ]})
}

async fn start_waiting() -> Result<Things> {
    let things = Things::with_machine(spec()).await?;
    things
        .until_node("Work/pause", |node| node.get("startTime").is_some())
        .await?;
    things.world.settled(&["things"]).await?;
    Ok(things)
}

/// Writes `patch` to the object's status as another client, and checks the failure that the host reports.
async fn check(patch: impl FnOnce(&Value) -> Value, expected: Expect) -> Result<()> {
    let things = start_waiting().await?;
    let status = things.get("one").await?["status"].clone();
    things
        .merge_status(json!({"status": patch(&status)}))
        .await?;
    let go = json!({"signal": {"name": "go"}});
    let outcome = things.command("Signal", go);
    let outcome = tokio::select! {
        _ = outcome => "the machine continued".to_owned(),
        reason = things.until_failed() => reason?,
    };
    expected.assert_eq(&outcome);
    assert_eq!(things.key("after").await?, None, "no further step runs");
    // A user restarts the machine.
    things.delete_key("before").await?;
    assert_eq!(things.command("Restart", json!({})).await?, "done");
    things.until_key("before").await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_forged_phase_is_detected() -> Result<()> {
    check(|_| json!({"phase": "Done"}), expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_phase_that_does_not_exist_is_detected() -> Result<()> {
    check(|_| json!({"phase": "Nowhere"}), expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_forged_node_is_detected() -> Result<()> {
    check(
        |_| json!({"state": {"Work": {"state": {"pause": {"done": true}}}}}),
        expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_malformed_node_is_detected() -> Result<()> {
    check(
        |_| json!({"state": {"Work": {"done": "yes", "more": [1]}}}),
        expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_node_is_detected() -> Result<()> {
    check(
        |_| json!({"state": {"Work": {"state": {"before": null}}}}),
        expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_memento_is_detected() -> Result<()> {
    check(|_| json!({"memento": null}), expect!["the stored state is not trusted, so the machine stops: its memento was removed. A Command with verb Restart starts again at the initial phase"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_state_is_detected() -> Result<()> {
    check(|_| Value::Null, expect!["the stored state is not trusted, so the machine stops: its memento was removed. A Command with verb Restart starts again at the initial phase"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalid_memento_is_detected() -> Result<()> {
    check(|_| json!({"memento": "2.2.base.seal.{}"}), expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"]).await?;
    check(
        |_| json!({"memento": "x".repeat(100_000)}),
        expect!["the stored state is not trusted, so the machine stops: its memento was not written by a host of this version. A Command with verb Restart starts again at the initial phase"],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deeply_nested_state_is_detected() -> Result<()> {
    let deep = (0..40).fold(
        json!({"done": true}),
        |below, _| json!({"state": {"x": below}}),
    );
    check(move |_| json!({"state": {"Work": deep}}), expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_oversized_state_is_detected() -> Result<()> {
    let nodes: Map<String, Value> = (0..5_000)
        .map(|number| {
            (
                format!("node-{number}"),
                json!({"done": true, "startTime": "1970-01-01T00:00:00.000Z"}),
            )
        })
        .collect();
    check(
        move |_| json!({"state": {"Work": {"state": nodes}}}),
        expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_state_of_another_object_is_detected() -> Result<()> {
    let things = start_waiting().await?;
    things.world.apply(&thing("two", json!({}))).await?;
    let has_memento = || async { Ok(things.get("two").await?["status"]["memento"].is_string()) };
    things
        .world
        .until("the other machine waits", has_memento)
        .await?;
    let other = things.get("two").await?["status"].clone();
    things.put_status(&other).await?;
    let reason = things.until_failed().await?;
    expect!["the stored state is not trusted, so the machine stops: its phase, its nodes or its memento were changed by something other than a host; if the state key was lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"].assert_eq(&reason);
    assert_eq!(things.key("after").await?, None, "no further step runs");
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_older_state_is_detected() -> Result<()> {
    let things = start_waiting().await?;
    let older = things.get("one").await?["status"].clone();
    things
        .command("Signal", json!({"signal": {"name": "go"}}))
        .await?;
    things.until_phase("Done").await?;
    things.world.settled(&["things"]).await?;
    things.delete_key("after").await?;
    things.put_status(&older).await?;
    let outcome = things.command("Signal", json!({"signal": {"name": "go"}}));
    let reason = tokio::select! {
        outcome = outcome => panic!("the machine continued: {outcome:?}"),
        reason = things.until_failed() => reason?,
    };
    expect!["the stored state is not trusted, so the machine stops: an older state was restored: revision 2, after 5 was stored. A Command with verb Restart starts again at the initial phase"].assert_eq(&reason);
    assert_eq!(things.key("after").await?, None, "no step runs twice");
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn edits_of_informational_status_fields_do_not_affect_the_machine() -> Result<()> {
    let things = start_waiting().await?;
    things
        .merge_status(json!({"status": {"state": {"Work": {"description": "mine"}}, "mine": 1}}))
        .await?;
    things
        .command("Signal", json!({"signal": {"name": "go"}}))
        .await?;
    things.until_phase("Done").await?;
    assert_eq!(things.get("one").await?["status"]["mine"], 1);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_write_on_a_stale_version_is_refused() -> Result<()> {
    let (world, gate) = start_gated(&StoreLocation::default()).await?;
    world.apply(&machine(spec())).await?;
    world.apply(&thing("one", json!({}))).await?;
    let things = Things { world };
    // Another writer replaces the state while the first step waits for its request.
    gate.arrivals(1).await;
    things
        .merge_status(json!({"status": {"memento": "foreign"}}))
        .await?;
    gate.set(GateMode::Open);
    things.until_failed().await?;
    assert_eq!(things.get("one").await?["status"]["memento"], "foreign");
    things.world.stop().await
}
