//! After a failure, a machine retries the step, ends the phase, or waits for a person to decide.

use anyhow::Result;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use serde_json::{Value, json};

use super::things::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_fails_permanently_at_its_threshold_and_can_be_resumed() -> Result<()> {
    let spec = |second: Value| {
        json!({
            "phases": [
                {"name": "Work", "onDone": "Done", "onError": "Interrupted", "flow": "work"},
                {"name": "Interrupted", "stable": true},
                {"name": "Done", "terminal": true},
            ],
            "flows": {"work": {"serial": [put("first", "{run}"), {
                "name": "second", "handler": "root", "retry": {"threshold": 3, "delay": "10ms"},
                "parameters": {"script": second},
            }]}},
        })
    };
    let failing = json!({"fail": {"message": "attempt {attempt}"}});
    let things = Things::with_machine(spec(failing)).await?;
    things.until_phase("Interrupted").await?;
    expect![[r#"
        Interrupted
          Work: fatal, error "still failing after 3 attempts: attempt 3"
            first: done
            second: fatal, error "still failing after 3 attempts: attempt 3"
    "#]]
    .assert_eq(&things.render_state("one").await?);
    let first = things.key("first").await?;
    let succeeding = json!({"requests": [{"name": "put", "put": {"key": "second", "value": "{attempt} {cause}"}}]});
    things.world.apply(&machine(spec(succeeding))).await?;
    things.until_generation().await?;
    assert_eq!(things.command("Resume", json!({})).await?, "done");
    things.until_phase("Done").await?;
    expect!["1 recovered"].assert_eq(&things.key("second").await?.unwrap());
    assert_eq!(things.key("first").await?, first);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_error_code_has_a_remedy_or_guidance_for_the_user() -> Result<()> {
    let things = Things::with_machine(json!({
        "requeueAfter": "20ms",
        "phases": [
            {"name": "Work", "onDone": "Done", "onError": "Interrupted", "serial": [
                {
                    "name": "quota", "handler": "root",
                    "parameters": {
                        "script": {"fail": {"message": "quota", "code": "QUOTA", "causes": ["entered"]}},
                        "remedy": {"requests": [{"name": "put", "put": {"key": "remedy", "value": "{node}"}}]},
                    },
                },
                step("busy", json!({"fail": {"message": "busy", "code": "ENI_BUSY"}})),
            ]},
            {"name": "Interrupted", "stable": true},
            {"name": "Done", "terminal": true},
        ],
        "errorCodes": {
            "QUOTA": {"action": "Remediate", "handler": "remedy", "attempts": 2},
            "ENI_BUSY": {"guidance": "Detach it in the **console**, then resume."},
        },
    }))
    .await?;
    things.until_phase("Interrupted").await?;
    expect![[r#"
        Interrupted
          Work: fatal, error {"code":"ENI_BUSY","message":"busy"}
            busy: fatal, error {"code":"ENI_BUSY","message":"busy"}, guidance "Detach it in the **console**, then resume."
            quota: done
    "#]]
    .assert_eq(&things.render_state("one").await?);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_fails_when_it_exceeds_its_timeout() -> Result<()> {
    let things = Things::with_machine(json!({"phases": [
        {"name": "Work", "onDone": "Done", "onError": "Interrupted", "serial": [{
            "name": "slow", "handler": "root", "timeout": "100ms",
            "parameters": {"script": {"wait": {"signals": ["never"]}}},
        }]},
        {"name": "Interrupted", "stable": true},
        {"name": "Done", "terminal": true},
    ]}))
    .await?;
    things.until_phase("Interrupted").await?;
    expect![[r#"
        Interrupted
          Work: fatal, error "\"slow\" took longer than 100ms"
            slow: fatal, error "\"slow\" took longer than 100ms"
    "#]]
    .assert_eq(&things.render_state("one").await?);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_send_once_request_with_a_lost_response_has_an_unknown_outcome() -> Result<()> {
    let gate = Gate::new(GateMode::Unavailable);
    let sink_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.decorate_sinks(move |sinks| sink_gate.wrap_configstore(sinks))
    })
    .await?;
    let things = Things { world };
    things.world.apply(&definition("Thing")).await?;
    let mut once = put("bind", "1");
    once["once"] = json!(true);
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "onError": "Interrupted", "serial": [once]},
        {"name": "Interrupted", "stable": true},
        {"name": "Done", "terminal": true},
    ]});
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things.until_phase("Interrupted").await?;
    expect![[r#"
        Interrupted
          Work: fatal, error "the outcome of its requests is unknown, and the host may send them only once; check the server, then skip the step or resume"
            bind: fatal, error "the outcome of its requests is unknown, and the host may send them only once; check the server, then skip the step or resume"
    "#]].assert_eq(&things.render_state("one").await?);
    assert_eq!(gate.refused(), 1, "the request must not be resent");
    things
        .until_metric("waiting_oldest", "unknown_outcome", |age| age > 0)
        .await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_waits_for_an_unavailable_sink() -> Result<()> {
    let gate = Gate::new(GateMode::Unavailable);
    let sink_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.decorate_sinks(move |sinks| sink_gate.wrap_configstore(sinks))
    })
    .await?;
    let things = Things { world };
    things.world.apply(&definition("Thing")).await?;
    let spec = json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [put("first", "1"), put("second", "1")]},
        {"name": "Done", "terminal": true},
    ]});
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things
        .world
        .until("a request is refused", || async { Ok(gate.refused() > 0) })
        .await?;
    gate.set(GateMode::Open);
    things.until_phase("Done").await?;
    things.world.stop().await
}
