//! People and other controllers send Commands to machines.

use std::time::Duration;

use anyhow::Result;
use configurator_host::host::CommandLimits;
use configurator_resource::command::{CommandPhase, RequesterStatus};
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use kube::ResourceExt;
use kube::api::ListParams;
use serde_json::{Value, json};

use super::things::*;

/// Returns a flow of three steps, whose second step waits for `go`.
fn flow_with_pause() -> Value {
    json!({
        "phases": [
            {"name": "Work", "flow": "work", "onDone": "Done", "onError": "Interrupted"},
            {"name": "Interrupted", "stable": true},
            {"name": "Done", "terminal": true},
        ],
        "flows": {"work": {"serial": [
            put("before", "1"),
            steps("pause", json!([
                {"wait": {"signals": ["go"]}, "progress": [0, "waits for a person"]},
                {"requests": [{"name": "put", "put": {"key": "pause", "value": "{cause}"}}]},
            ])),
            put("after", "{run}"),
        ]}},
    })
}

async fn until_waiting(things: &Things) -> Result<()> {
    things
        .until_node("Work/pause", |node| node.get("progress").is_some())
        .await?;
    things.world.settled(&["things"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_waits_for_a_signal() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    assert_eq!(things.key("after").await?, None);
    let go = json!({"signal": {"name": "go", "data": {"by": "ann"}}});
    assert_eq!(things.command("Signal", go).await?, "done");
    things.until_phase("Done").await?;
    expect![[r#"signal go {"by":"ann"}"#]].assert_eq(&things.key("pause").await?.unwrap());
    let outcome = things.command("Cancel", json!({})).await?;
    expect!["refused: nothing is in progress"].assert_eq(&outcome);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_canceled_machine_can_be_resumed() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    assert_eq!(things.command("Cancel", json!({})).await?, "done");
    things.until_phase("Interrupted").await?;
    // No step is waiting for the signal now, so the host stores it.
    let go = json!({"signal": {"name": "go"}});
    assert_eq!(things.command("Signal", go).await?, "done");
    assert_eq!(things.command("Resume", json!({})).await?, "done");
    things.until_phase("Done").await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_can_be_resumed_at_its_first_step_and_restarted() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    things.command("Cancel", json!({})).await?;
    things.until_phase("Interrupted").await?;
    things.delete_key("before").await?;
    let outcome = things
        .command("Resume", json!({"from": "FirstStep"}))
        .await?;
    assert_eq!(outcome, "done");
    things.until_key("before").await?;
    things.delete_key("before").await?;
    assert_eq!(things.command("Restart", json!({})).await?, "done");
    things.until_key("before").await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_can_be_skipped_with_a_reason() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    let missing = json!({"skip": {"node": "Work/none", "reason": "why not"}});
    expect![[r#"refused: there is no node "Work/none""#]]
        .assert_eq(&things.command("Skip", missing).await?);
    let pause = json!({"skip": {"node": "Work/pause", "reason": "confirmed by phone"}});
    assert_eq!(things.command("Skip", pause).await?, "done");
    things.until_phase("Done").await?;
    expect![[r#"
        Done
          Work: done
            after: done
            before: done
            pause: skipped, skipped "confirmed by phone; skipped by ann (unverified)", progress {"message":"waits for a person","percent":0}
    "#]].assert_eq(&things.render_state("one").await?);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_annotation_on_the_object_cancels_its_machine() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    things
        .merge(json!({"metadata": {"annotations": {"cancelled": "true"}}}))
        .await?;
    things.until_phase("Interrupted").await?;
    things
        .merge(json!({"metadata": {"annotations": {"cancelled": null}}}))
        .await?;
    things.world.settled(&["things"]).await?;
    assert_eq!(things.command("Resume", json!({})).await?, "done");
    until_waiting(&things).await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_must_target_an_existing_watched_object() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    let other = json!({"target": {"kind": "Thing", "name": "one", "uid": "another"}});
    expect!["refused: there is no Thing default/one with the uid another"]
        .assert_eq(&things.command("Cancel", other).await?);
    let missing = json!({"target": {"kind": "Thing", "name": "none"}});
    expect!["refused: there is no Thing default/none"]
        .assert_eq(&things.command("Cancel", missing).await?);
    let pod = json!({"target": {"kind": "Pod", "name": "one"}});
    expect!["refused: the Configurator watches example.org/v1 Thing, not Pod"]
        .assert_eq(&things.command("Cancel", pod).await?);
    let older = json!({"target": {"apiVersion": "example.org/v0", "kind": "Thing", "name": "one"}});
    expect!["refused: the Configurator watches example.org/v1 Thing, not example.org/v0 Thing"]
        .assert_eq(&things.command("Cancel", older).await?);
    let error = things.command("Skip", json!({})).await.unwrap_err();
    assert!(
        error
            .to_string()
            .contains("the verb Skip needs a node and a reason; set spec.skip"),
        "{error}"
    );
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_may_be_created_right_after_its_object() -> Result<()> {
    let things = Things::start().await?;
    things.world.apply(&machine(flow_with_pause())).await?;
    things.world.settled(&["things"]).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    let go = json!({"signal": {"name": "go"}});
    assert_eq!(things.command("Signal", go).await?, "done");
    things.until_phase("Done").await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_approval_without_a_uid_reaches_the_object_of_that_name() -> Result<()> {
    let things = Things::with_machine(json!({
        "phases": [
            {"name": "Work", "serial": [
                steps("pause", json!([
                    {"wait": {"signals": ["go"]}},
                    {"wait": {"signals": ["approved"]}, "progress": [50, "waits for an approval"]},
                    {"requests": [{"name": "put", "put": {"key": "pause", "value": "{cause}"}}]},
                ])),
            ], "onDone": "Done"},
            {"name": "Done", "terminal": true},
        ],
    }))
    .await?;
    things
        .until_node("Work/pause", |node| node.get("startTime").is_some())
        .await?;
    things.world.settled(&["things"]).await?;
    let target = json!({"target": {"kind": "Thing", "name": "one"}});
    expect!["refused: nothing waits for an approval"]
        .assert_eq(&things.command("Approve", target.clone()).await?);
    things
        .command("Signal", json!({"signal": {"name": "go"}}))
        .await?;
    things
        .until_node("Work/pause", |node| node.get("progress").is_some())
        .await?;
    let machine = things.machine().await?;
    let command_name = machine.create_command("one", "Approve", target).await?;
    things.until_phase("Done").await?;
    expect![[r#"signal approved {"by":"ann","verified":false}"#]]
        .assert_eq(&things.key("pause").await?.unwrap());
    let status = machine.commands().get(&command_name).await?.status;
    let status = status.unwrap_or_default();
    assert_eq!(
        status.target_uid,
        things.api().await?.get("one").await?.uid()
    );
    assert_eq!(status.requester, Some(RequesterStatus::Unverified));
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_can_set_its_own_ttl() -> Result<()> {
    let things = Things::with_machine(flow_with_pause()).await?;
    until_waiting(&things).await?;
    let machine = things.machine().await?;
    let kept = machine.create_command("one", "Cancel", json!({})).await?;
    let short_ttl = json!({"ttlSecondsAfterFinished": 0});
    machine.create_command("one", "Resume", short_ttl).await?;
    things
        .world
        .until("the Command is gone", || async {
            let commands = machine.commands().list(&ListParams::default()).await?;
            let names: Vec<String> = commands.iter().map(ResourceExt::name_any).collect();
            Ok(names == [kept.as_str()])
        })
        .await?;
    things.world.stop().await
}

/// Starts a host with these limits, and a Configurator that selects only labeled Things.
async fn with_limits(limits: CommandLimits) -> Result<Things> {
    let world = World::start_at(&StoreLocation::default(), move |builder| {
        builder.command_limits(limits)
    })
    .await?;
    let things = Things { world };
    things.world.apply(&definition("Thing")).await?;
    let mut declared = machine(flow_with_pause());
    declared["spec"]["watch"]["labelSelector"] = json!({"matchLabels": {"handled": "yes"}});
    things.world.apply(&declared).await?;
    things.world.settled(&["things"]).await?;
    Ok(things)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_for_an_object_that_is_not_selected_wait_up_to_a_limit() -> Result<()> {
    const LIMIT: usize = 20;
    let things = with_limits(CommandLimits {
        max_pending: LIMIT,
        ..CommandLimits::default()
    })
    .await?;
    things.world.apply(&thing("one", json!({}))).await?;
    let machine = things.machine().await?;
    let mut command_names = Vec::new();
    for _ in 0..LIMIT {
        command_names.push(machine.create_command("one", "Restart", json!({})).await?);
    }
    let all_in_phase = async |phase: CommandPhase| {
        let commands = machine.commands().list(&ListParams::default()).await?;
        let statuses = commands.items.iter().map(|command| command.status.as_ref());
        let phases: Vec<_> = statuses.map(|status| status?.phase).collect();
        Ok(phases.iter().filter(|found| **found == Some(phase)).count() == LIMIT)
    };
    things
        .world
        .until("every Command waits", || {
            all_in_phase(CommandPhase::Pending)
        })
        .await?;
    let first = machine.commands().get(&command_names[0]).await?.status;
    expect![
        "the Configurator does not select the Thing default/one; the Command waits until it does"
    ]
    .assert_eq(&first.unwrap_or_default().message);
    expect!["refused: 20 Commands of the Configurator wait for objects that it does not select; delete some, or raise the host's setting max_pending_commands"]
        .assert_eq(&things.command("Restart", json!({})).await?);
    things
        .merge(json!({"metadata": {"labels": {"handled": "yes"}}}))
        .await?;
    for command_name in command_names {
        let is_processed = || async { Ok(machine.command_outcome(&command_name).await?.is_some()) };
        things
            .world
            .until("the Command is processed", is_processed)
            .await?;
    }
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_finished_command_is_deleted_after_its_ttl() -> Result<()> {
    let things = with_limits(CommandLimits {
        ttl: Duration::from_millis(500),
        ..CommandLimits::default()
    })
    .await?;
    let labels = json!({"metadata": {"labels": {"handled": "yes"}}});
    let mut object = thing("one", json!({}));
    json_patch::merge(&mut object, &labels);
    things.world.apply(&object).await?;
    let machine = things.machine().await?;
    machine.create_command("one", "Cancel", json!({})).await?;
    things
        .world
        .until("the Command is gone", || async {
            let commands = machine.commands().list(&ListParams::default()).await?;
            Ok(commands.items.is_empty())
        })
        .await?;
    things.world.stop().await
}
