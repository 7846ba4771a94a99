//! A canary whose writes the API rejects.

use anyhow::Result;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::machine::definition;
use configurator_tests::run_recorder::RunRecorder;
use serde_json::{Value, json};

use crate::reload::canary::with_canary;
use crate::reload::swap::{status, world};

/// Starts a canary whose handler follows this script, and waits for its rollback.
async fn roll_back(script: &Value, is_machine: bool) -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let source = FakeModuleSource::with(one);
    let world = world(&source, &RunRecorder::new()).await?;
    let mut declared = with_canary(json!({"percent": 99, "duration": "1h", "maxFaults": 0}));
    let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
    declared["spec"] = json!({
        "module": declared["spec"]["module"],
        "watch": {"apiVersion": "example.org/v1", "kind": "Thing"},
        "capabilities": {"kubernetes": [rule]},
        "sets": {},
        // No retry ends the run during the test.
        "retry": {"initialDelay": "1h", "maxDelay": "1h"},
    });
    if is_machine {
        declared["spec"]["machine"] = json!({"phases": [
            {"name": "Work", "onDone": "Done", "serial": [{"name": "write", "handler": "root"}]},
            {"name": "Done", "terminal": true},
        ]});
    } else {
        declared["spec"]["chain"] = json!({"phases": [{"name": "root"}]});
    }
    world.apply(&definition("Thing")).await?;
    world.apply(&declared).await?;
    world.settled(&["scripted"]).await?;
    source.put(Ok(two.clone()));
    let shows =
        async |field: &str| anyhow::Ok(status(&world).await?[field]["digest"] == digest(&two));
    world
        .until("the canary", async || shows("canary").await)
        .await?;
    // The stable module keeps its parameters, with which it sends nothing.
    declared["spec"]["parameters"] = json!({"root": script, "script": script});
    world.apply(&declared).await?;
    world
        .until("the new parameters", async || {
            Ok(status(&world).await?["observedGeneration"] == 2)
        })
        .await?;
    for name in ["a", "b", "c", "d"] {
        let metadata = json!({"namespace": "shop", "name": name});
        world.apply(&json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": metadata, "spec": {}})).await?;
    }
    let awaited = format!("the rollback of {script} (machine: {is_machine})");
    world
        .until(&awaited, async || shows("rolledBack").await)
        .await?;
    let retries = status(&world).await?;
    assert!(is_machine || retries["failures"][0].is_null(), "{retries}");
    world.stop().await
}

#[tokio::test]
async fn a_canary_with_invalid_writes_is_rolled_back_before_the_retries_end() -> Result<()> {
    let object = |team: &str, value: Value| json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "{name}", "labels": {"team": team}}, "data": {"a": value}});
    let (label, number) = (object("a b", json!("1")), object("a", json!(1)));
    let set = |object: &Value| json!({"desired": {"entries": [{"name": "map", "object": object}]}});
    let request = |object: &Value, is_graph: bool| {
        let apply = json!({"verb": "apply", "plural": "configmaps", "kind": "ConfigMap", "namespace": "shop", "name": "{name}", "body": object});
        json!({"graph": is_graph, "requests": [{"name": "map", "kubernetes": apply}]})
    };
    let cases = [
        (set(&label), false),
        (set(&number), false),
        (set(&label), true),
        (request(&number, false), false),
        (request(&label, true), false),
        (request(&label, false), true),
    ];
    futures::future::try_join_all(
        cases
            .iter()
            .map(|(script, is_machine)| roll_back(script, *is_machine)),
    )
    .await?;
    Ok(())
}
