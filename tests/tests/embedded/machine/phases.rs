//! Transitions between the phases of a machine.

use anyhow::Result;
use expect_test::expect;
use serde_json::json;

use super::things::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_goes_through_its_phases_to_the_end() -> Result<()> {
    let things = Things::with_machine(json!({"phases": [
        {
            "name": "PreFlight", "onDone": "InFlight", "onError": "Failed", "view": "CheckList",
            "parallel": [put("account", "1"), put("quota", "1")],
        },
        {"name": "InFlight", "onDone": "Succeeded", "onError": "Failed", "serial": [
            step("first", json!({
                "requests": [{"name": "put", "put": {"key": "first", "value": "{results}"}}],
                "output": {"made": "x"},
                "pass": {"to-second": 7},
            })),
            step("second", json!({
                "requests": [{"name": "put", "put": {"key": "second", "value": "{outputs} | {args}"}}],
                "details": {"of": "second"},
                "progress": [100, "there"],
            })),
        ]},
        {"name": "Succeeded", "terminal": true},
        {"name": "Failed", "terminal": true},
    ]}))
    .await?;
    things.until_phase("Succeeded").await?;
    expect![[r#"
        Succeeded
          InFlight: done
            first: done
            second: done, progress {"message":"there","percent":100}, details {"of":"second"}
          PreFlight: done, view "CheckList"
            account: done
            quota: done
    "#]]
    .assert_eq(&things.render_state("one").await?);
    expect![[r#"[{"body":null,"error":null,"name":"put","objects":["{\"key\":\"basic/account\",\"value\":\"1\"}"],"status":null},{"body":null,"error":null,"name":"put","objects":["{\"key\":\"basic/quota\",\"value\":\"1\"}"],"status":null}]"#]].assert_eq(&things.key("first").await?.unwrap());
    expect![[r#"InFlight/first={"made":"x"} | to-second=7"#]]
        .assert_eq(&things.key("second").await?.unwrap());
    things.world.settled(&["things"]).await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stable_phase_is_left_when_an_event_condition_is_true() -> Result<()> {
    let things = Things::with_machine(json!({
        "initialPhase": "Creating",
        "phases": [
            {"name": "Running", "stable": true, "events": [
                {"when": "object.spec.class != object.status.class", "to": "Modifying"},
            ]},
            {"name": "Creating", "onDone": "Running", "serial": [
                step("create", json!({"status": {"class": "small"}})),
            ]},
            {"name": "Modifying", "onDone": "Running", "serial": [
                step("modify", json!({"status": {"class": "large"}})),
            ]},
        ],
    }))
    .await?;
    things.until_phase("Running").await?;
    things.merge(json!({"spec": {"class": "small"}})).await?;
    things.world.settled(&["things"]).await?;
    assert_eq!(things.phase("one").await?, "Running");
    things.merge(json!({"spec": {"class": "large"}})).await?;
    things
        .world
        .until("the class is large", || async {
            Ok(things.get("one").await?["status"]["class"] == "large")
        })
        .await?;
    things.until_phase("Running").await?;
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_in_a_terminal_phase_is_not_processed_until_it_is_deleted() -> Result<()> {
    let mut configurator = machine(json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [put("work", "{run}")]},
        {"name": "Done", "terminal": true},
    ]}));
    let spec = &mut configurator["spec"];
    spec["deletion"] =
        json!({"by": "Finalizer", "phases": [{"name": "cleanup", "handler": "root"}]});
    spec["parameters"] = json!({
        "script": {"requests": [{"name": "put", "put": {"key": "gone", "value": "1"}}]},
    });
    let things = Things::with_configurator(&configurator).await?;
    things.until_phase("Done").await?;
    let work = things.key("work").await?;
    things.delete_key("work").await?;
    things.merge(json!({"spec": {"changed": true}})).await?;
    things.world.settled(&["things"]).await?;
    assert!(work.is_some());
    assert_eq!(
        things.key("work").await?,
        None,
        "the phase must not run again"
    );
    things.delete().await?;
    things
        .world
        .until("the object is deleted", || async {
            Ok(things.api().await?.get_opt("one").await?.is_none())
        })
        .await?;
    assert!(things.key("gone").await?.is_some());
    assert_eq!(things.key("work").await?, None);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_handler_may_name_the_phase_that_follows() -> Result<()> {
    let things = Things::with_machine(json!({"phases": [
        {"name": "Work", "onDone": "Done", "onError": "Elsewhere", "serial": [step("leap", json!({"next": "Elsewhere"})), put("after", "1")]},
        {"name": "Elsewhere", "terminal": true},
        {"name": "Done", "terminal": true},
    ]}))
    .await?;
    things.until_phase("Elsewhere").await?;
    assert_eq!(things.key("after").await?, None);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stable_initial_phase_is_written_to_the_status() -> Result<()> {
    let things = Things::with_machine(json!({"phases": [
        {"name": "Idle", "stable": true, "events": [{"when": "object.spec.go == true", "to": "Done"}]},
        {"name": "Done", "terminal": true},
    ]}))
    .await?;
    things.until_phase("Idle").await?;
    things.merge(json!({"spec": {"go": true}})).await?;
    things.until_phase("Done").await?;
    for phase in ["Idle", "Done"] {
        let entered = format!(
            "configurator_phases_entered_total{{configurator_namespace=\"\",configurator=\"things\",phase=\"{phase}\"}}"
        );
        // The host counts a phase after the server responds, so the object can show the phase before the metric does.
        let is_counted = || async { Ok(!things.world.metric(&entered).is_empty()) };
        things
            .world
            .until("the phase is counted", is_counted)
            .await?;
        assert_eq!(things.world.metric(&entered), format!("{entered} 1"));
    }
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_updates_of_handlers_are_merged() -> Result<()> {
    let things = Things::with_machine(json!({"phases": [
        {"name": "First", "onDone": "Second", "parallel": [
            step("a", json!({"status": {"made": {"a": 1, "both": "a"}, "gone": true}})),
            step("b", json!({"status": {"made": {"b": 2}}})),
        ]},
        {"name": "Second", "onDone": "Done", "serial": [
            step("c", json!({"status": {"made": {"both": "c"}, "gone": null}})),
        ]},
        {"name": "Done", "terminal": true},
    ]}))
    .await?;
    things.until_phase("Done").await?;
    let thing = things.get("one").await?;
    let status_field = |field: &str| thing["status"][field].to_string();
    expect![[r#"{"a":1,"b":2,"both":"c"}"#]].assert_eq(&status_field("made"));
    expect!["null"].assert_eq(&status_field("gone"));
    things.world.stop().await
}
