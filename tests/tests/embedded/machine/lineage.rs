//! The host accepts a state only if it follows the last state that the Configurator of the same name recorded for the object.

use std::time::Duration;

use anyhow::Result;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::machine::{Machine, definition};
use configurator_tests::world::{Servers, StoreLocation, World};
use expect_test::expect;
use kube::api::{Api, DynamicObject, PostParams};
use serde_json::{Value, json};

use super::things::*;

/// Returns a machine that waits for `go` midway, and then sends a request once.
fn spec() -> Value {
    let mut once = put("sent", "1");
    once["once"] = json!(true);
    json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [
            put("before", "1"),
            steps("pause", json!([{"wait": {"signals": ["go"]}}, {}])),
            once,
        ]},
        {"name": "Done", "terminal": true},
    ]})
}

/// Returns when the object `one` waits, and its host has nothing left to do.
async fn until_waiting(things: &Things) -> Result<()> {
    things
        .until_node("Work/pause", |node| node.get("startTime").is_some())
        .await?;
    things.world.settled(&["things"]).await
}

fn go_signal() -> Value {
    json!({"signal": {"name": "go"}})
}

/// Returns the reason the Configurator refuses to continue with the object.
async fn refusal(things: &Things) -> Result<String> {
    let outcome = things.command("Signal", go_signal());
    tokio::select! {
        outcome = outcome => panic!("the machine continued: {outcome:?}"),
        reason = things.until_failed() => reason,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_continues_when_its_configurator_is_recreated() -> Result<()> {
    let things = Things::with_machine(spec()).await?;
    until_waiting(&things).await?;
    things.delete_key("before").await?;
    things.delete_configurator().await?;
    things.world.apply(&machine(spec())).await?;
    assert_eq!(things.command("Signal", go_signal()).await?, "done");
    things.until_phase("Done").await?;
    assert_eq!(things.key("before").await?, None, "no step runs twice");
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_state_is_refused_when_the_configurator_is_recreated() -> Result<()> {
    let things = Things::with_machine(spec()).await?;
    until_waiting(&things).await?;
    let older = things.get("one").await?["status"].clone();
    assert_eq!(things.command("Signal", go_signal()).await?, "done");
    things.until_phase("Done").await?;
    things.world.settled(&["things"]).await?;
    things.delete_key("sent").await?;
    things.delete_configurator().await?;
    things.put_status(&older).await?;
    things.world.apply(&machine(spec())).await?;
    let reason = refusal(&things).await?;
    expect!["the stored state is not trusted, so the machine stops: an older state was restored: revision 2, after 6 was stored. A Command with verb Restart starts again at the initial phase"].assert_eq(&reason);
    assert_eq!(things.key("sent").await?, None, "nothing is sent twice");
    // A user restarts the machine.
    assert_eq!(things.command("Restart", json!({})).await?, "done");
    until_waiting(&things).await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_does_not_move_between_configurators() -> Result<()> {
    let things = Things::with_machine(spec()).await?;
    until_waiting(&things).await?;
    let mut other = machine(spec());
    other["metadata"]["name"] = json!("others");
    other["spec"]["machine"]["state"] = json!({
        "phasePath": ".status.other.phase",
        "statePath": ".status.other.state",
        "mementoPath": ".status.other.memento",
    });
    other["spec"]["watch"]["labelSelector"] = json!({"matchLabels": {"other": "yes"}});
    assert_eq!(things.command("Signal", go_signal()).await?, "done");
    things.until_phase("Done").await?;
    things.world.settled(&["things"]).await?;
    let moved = things.get("one").await?["status"].clone();
    things.delete_key("sent").await?;
    things.world.apply(&other).await?;
    things
        .merge(json!({"metadata": {"labels": {"other": "yes"}}}))
        .await?;
    let client = &things.world.client;
    let others = Machine::of(client, "others", "example.org/v1", "Thing", "default").await?;
    others
        .until("one", "the other machine waits", |thing| {
            thing
                .pointer("/status/other/state/Work/state/pause/startTime")
                .is_some()
        })
        .await?;
    things.world.settled(&["things", "others"]).await?;
    let moved = json!({
        "phase": moved["phase"], "state": moved["state"], "memento": moved["memento"],
    });
    things
        .merge_status(json!({"status": {"other": null}}))
        .await?;
    things
        .merge_status(json!({"status": {"other": moved}}))
        .await?;
    let outcome = others.command("one", "Signal", go_signal());
    let reason = tokio::select! {
        outcome = outcome => panic!("the machine continued: {outcome:?}"),
        reason = things.until_failed_in("others") => reason?,
    };
    expect!["the stored state is not trusted, so the machine stops: it does not follow revision 2, the newest on record: it is a state of another Configurator, or one that was replaced. A Command with verb Restart starts again at the initial phase"].assert_eq(&reason);
    things.world.stop().await
}

/// Restores an older status during a send-once request, and returns the reason why the next host refuses that status. The host records the
/// state's revision in the config store before it sends such a request.
async fn refusal_after_rollback(state_location: Value) -> Result<String> {
    let servers = StoreLocation::default().open().await?;
    let gate = Gate::new(GateMode::Open);
    let sink_gate = gate.clone();
    let world = World::start_on(servers.clone(), |builder| {
        builder.decorate_sinks(move |sinks| sink_gate.wrap_configstore(sinks))
    })
    .await?;
    let things = Things { world };
    things.world.apply(&definition("Thing")).await?;
    let mut spec = spec();
    spec["state"] = state_location;
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    until_waiting(&things).await?;
    let older = things.get("one").await?["status"].clone();
    gate.set(GateMode::Held);
    let arrived = gate.arrived();
    let _ = things
        .machine()
        .await?
        .create_command("one", "Signal", go_signal())
        .await?;
    gate.arrivals(arrived + 1).await;
    things.world.kill().await?;
    restore_status(&servers, &older).await?;
    let world = World::start_on(servers, |builder| builder).await?;
    let things = Things { world };
    let reason = refusal(&things).await?;
    assert_eq!(things.key("sent").await?, None, "nothing is sent twice");
    things.world.stop().await?;
    Ok(reason)
}

async fn restore_status(servers: &Servers, status: &Value) -> Result<()> {
    let client = &servers.cluster.client;
    let things: Api<DynamicObject> =
        configurator_cluster::objects::api(client, "example.org/v1", "Thing", "default").await?;
    let mut thing = things.get("one").await?;
    thing.data["status"] = status.clone();
    let body = serde_json::to_vec(&thing)?;
    let body = serde_json::from_slice(&body)?;
    things
        .replace_status("one", &PostParams::default(), &body)
        .await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_is_not_sent_again_after_a_rollback_of_the_status() -> Result<()> {
    let reason = refusal_after_rollback(json!({"in": "Status"})).await?;
    expect!["the stored state is not trusted, so the machine stops: an older state was restored: revision 2, after 5 was stored. A Command with verb Restart starts again at the initial phase"].assert_eq(&reason);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_is_refused_when_its_configurator_was_gone_for_too_long() -> Result<()> {
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.state_retention(Duration::ZERO)
    })
    .await?;
    let things = Things { world };
    things.world.apply(&definition("Thing")).await?;
    things.world.apply(&machine(spec())).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    until_waiting(&things).await?;
    things.delete_configurator().await?;
    things
        .world
        .until("the records are removed", || async {
            let mut keys = things.world.config.scan("revisions/").await?;
            keys.extend(things.world.config.scan("retired/").await?);
            Ok(keys.is_empty())
        })
        .await?;
    things.world.apply(&machine(spec())).await?;
    let reason = refusal(&things).await?;
    expect!["the stored state is not trusted, so the machine stops: the config store has no record of it: it is a state of another Configurator, or the record was removed; if the records were lost, run `configurator store reseal`. A Command with verb Restart starts again at the initial phase"].assert_eq(&reason);
    assert_eq!(things.command("Restart", json!({})).await?, "done");
    until_waiting(&things).await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_are_kept_for_a_configurator_that_may_be_recreated() -> Result<()> {
    let things = Things::with_machine(spec()).await?;
    until_waiting(&things).await?;
    things.delete_configurator().await?;
    let keys = async |prefix: &str| anyhow::Ok(things.world.config.scan(prefix).await?.len());
    things
        .world
        .until("the Configurator is recorded as retired", async || {
            Ok(keys("retired/").await? == 1)
        })
        .await?;
    assert_eq!(keys("revisions/").await?, 1);
    things.world.apply(&machine(spec())).await?;
    assert_eq!(things.command("Signal", go_signal()).await?, "done");
    things.until_phase("Done").await?;
    things.world.stop().await
}
