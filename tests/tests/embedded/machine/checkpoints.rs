//! The state writes of machines with and without a `checkpointInterval`.

use std::sync::Arc;

use anyhow::Result;
use configurator_host::testplane::{FaultMode, TestSupport};
use configurator_tasks::clock::SystemClock;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, World};
use expect_test::{Expect, expect};
use serde_json::{Value, json};

use super::things::*;

/// Returns a machine that enters its first step three times. The first two entries report a status, and the third runs `last`.
fn counting_machine(interval: &str, last: Value) -> Value {
    let count = json!([
        {"again": true, "status": {"made": {"first": 1}}},
        {"again": true, "status": {"made": {"second": 2}}},
        last,
    ]);
    machine(json!({"checkpointInterval": interval, "phases": [
        {"name": "Work", "onDone": "Done", "onError": "Failed", "serial": [steps("count", count), put("after", "{cause}")]},
        {"name": "Done", "terminal": true},
        {"name": "Failed", "terminal": true},
    ]}))
}

/// Starts the machine, and returns when its third entry waits for the config store.
async fn start_blocked(location: &StoreLocation, interval: &str) -> Result<(Things, Gate)> {
    let (world, gate) = start_gated(location).await?;
    let last = json!({"requests": [{"name": "put", "put": {"key": "count", "value": "{cause}"}}]});
    world.apply(&counting_machine(interval, last)).await?;
    world.apply(&thing("one", json!({}))).await?;
    gate.arrivals(1).await;
    Ok((Things { world }, gate))
}

async fn reported_status(things: &Things) -> Result<String> {
    Ok(things.get("one").await?["status"]["made"].to_string())
}

async fn check_writes(interval: &str, expected: Expect) -> Result<()> {
    let servers = StoreLocation::default().open().await?;
    let client = servers.cluster.client.clone();
    let support = TestSupport::new(client, Arc::new(SystemClock), FaultMode::Forbidden);
    let world =
        World::start_on(servers, |builder| support.configure(builder, |sinks| sinks)).await?;
    world.apply(&definition("Thing")).await?;
    world.apply(&counting_machine(interval, json!({}))).await?;
    world.apply(&thing("one", json!({}))).await?;
    let things = Things { world };
    things.until_phase("Done").await?;
    assert_eq!(reported_status(&things).await?, r#"{"first":1,"second":2}"#);
    things.world.stop().await?;
    let requests = support.requests("things").into_iter();
    let writes = requests.filter(|(class, _)| class.resource == "things/status");
    let writes = writes.map(|(class, count)| format!("{count} times {}", class.status));
    expected.assert_eq(&Vec::from_iter(writes).join(", "));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_state_write_does_not_conflict_with_the_preceding_status_write() -> Result<()> {
    check_writes("0s", expect!["6 times 200"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entries_within_the_interval_share_their_writes() -> Result<()> {
    check_writes("1h", expect!["2 times 200"]).await
}

/// Returns how often the host reads the object for a step that the machine enters four times. The second entry sends these requests.
async fn count_reads(requests: Value) -> Result<u64> {
    let servers = StoreLocation::default().open().await?;
    let client = servers.cluster.client.clone();
    let support = TestSupport::new(client, Arc::new(SystemClock), FaultMode::Forbidden);
    let world =
        World::start_on(servers, |builder| support.configure(builder, |sinks| sinks)).await?;
    let again = json!({"again": true});
    let entries = json!([again, {"again": true, "requests": requests}, again, {}]);
    let mut configurator = machine(json!({"checkpointInterval": "1h", "phases": [
        {"name": "Work", "onDone": "Done", "serial": [steps("count", entries)]},
        {"name": "Done", "terminal": true},
    ]}));
    configurator["spec"]["capabilities"]["kubernetes"] = json!([
        {"apiGroups": ["example.org"], "resources": ["things"], "namespaces": ["*"], "verbs": ["get", "patch"]},
    ]);
    world.apply(&definition("Thing")).await?;
    world.apply(&configurator).await?;
    world.apply(&thing("one", json!({"size": 1}))).await?;
    let things = Things { world };
    things.until_phase("Done").await?;
    things.world.stop().await?;
    let requests = support.requests("things").into_iter();
    let reads = requests.filter(|(class, _)| class.resource == "things" && class.verb == "get");
    Ok(reads.map(|(_, count)| count).sum())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entries_within_the_interval_read_the_object_again_only_after_writing_it() -> Result<()> {
    let patch = json!([{"name": "patch", "kubernetes": {
        "verb": "patch", "group": "example.org", "plural": "things", "kind": "Thing",
        "namespace": "default", "name": "one", "body": {"spec": {"patched": true}},
    }}]);
    let unchanged = count_reads(json!([])).await?;
    let patched = count_reads(patch).await?;
    expect!["unchanged: 1, patched: 2"]
        .assert_eq(&format!("unchanged: {unchanged}, patched: {patched}"));
    assert!(patched > unchanged);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deferred_writes_are_flushed_at_the_deadline_while_an_entry_runs() -> Result<()> {
    let (things, gate) = start_blocked(&StoreLocation::default(), "500ms").await?;
    let is_written = || async { Ok(reported_status(&things).await?.contains("second")) };
    things.world.until("the status", is_written).await?;
    things.until_phase("Work").await?;
    gate.set(GateMode::Open);
    things.until_phase("Done").await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failure_writes_the_deferred_status() -> Result<()> {
    let failing = json!({"fail": {"message": "no", "isFatal": true}});
    let things = Things::with_configurator(&counting_machine("1h", failing)).await?;
    things.until_phase("Failed").await?;
    assert_eq!(reported_status(&things).await?, r#"{"first":1,"second":2}"#);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_that_stops_stores_the_deferred_state() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let (things, gate) = start_blocked(&location, "1h").await?;
    assert_eq!(things.get("one").await?["status"], Value::Null);
    things.world.begin_stop().await;
    gate.set(GateMode::Open);
    things.world.stop().await?;
    let things = Things::start_at(&location).await?;
    things.until_phase("Done").await?;
    assert_eq!(things.key("after").await?.as_deref(), Some("recovered"));
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deferred_status_that_is_refused_fails_one_entry() -> Result<()> {
    let large = json!([{"again": true, "status": {"made": {"large": "x".repeat(100_000)}}}, {}]);
    let things = Things::with_machine(json!({"checkpointInterval": "1h", "phases": [
        {"name": "Work", "onDone": "Done", "onError": "Report", "serial": [steps("large", large)]},
        {"name": "Report", "onDone": "Done", "serial": [step("small", json!({"status": {"made": {"small": 1}}}))]},
        {"name": "Done", "terminal": true},
    ]}))
    .await?;
    things.until_phase("Done").await?;
    assert_eq!(reported_status(&things).await?, r#"{"small":1}"#);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_state_is_stored_before_requests_that_are_sent_only_once() -> Result<()> {
    let (world, gate) = start_gated(&StoreLocation::default()).await?;
    let mut once = put("once", "1");
    once["once"] = json!(true);
    world
        .apply(&machine(json!({"checkpointInterval": "1h", "phases": [
            {"name": "Work", "onDone": "Done", "serial": [step("first", json!({})), once]},
            {"name": "Done", "terminal": true},
        ]})))
        .await?;
    world.apply(&thing("one", json!({}))).await?;
    gate.arrivals(1).await;
    let things = Things { world };
    let status = things.get("one").await?["status"].take();
    assert_eq!(status["state"]["Work"]["state"]["first"]["done"], true);
    things.world.kill().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_repeats_the_entries_since_the_last_write() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let (things, _gate) = start_blocked(&location, "1h").await?;
    assert_eq!(reported_status(&things).await?, "null");
    things.world.kill().await?;
    let things = Things::start_at(&location).await?;
    things.until_phase("Done").await?;
    assert_eq!(reported_status(&things).await?, r#"{"first":1,"second":2}"#);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_writes_the_deferred_state() -> Result<()> {
    let (things, _gate) = start_blocked(&StoreLocation::default(), "1h").await?;
    things
        .command("Signal", json!({"signal": {"name": "any"}}))
        .await?;
    assert_eq!(things.phase("one").await?, "Work");
    things.world.kill().await
}
