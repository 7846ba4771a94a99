//! Loops and fights back off, and the condition names the field and the other party.

use anyhow::Result;
use configurator_cluster::objects;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::fixture::{Stage, config_map, get, pass, spec};

fn write(name: &str, value: &str) -> Value {
    let patch = json!({"verb": "patch", "plural": "configmaps", "kind": "ConfigMap", "namespace": "default", "name": name, "body": {"data": {"v": value}}});
    json!({"name": "write", "kubernetes": patch})
}

/// Returns a spec that reads one ConfigMap, and writes a new value into another in each run.
fn relay(from: &str, to: &str) -> Value {
    let mut spec = spec(true, true, &[get(from)]);
    spec["instancePolicy"] = json!("Reuse");
    spec["parameters"]["then"] = json!({"requests": [write(to, "{calls} {now}")]});
    spec
}

async fn start(spec: Value) -> Result<Stage> {
    let stage = Stage::start(spec).await?;
    stage.put("x", "0").await?;
    stage.put("y", "0").await?;
    Ok(stage)
}

/// Lets the manager `rival` set a value once per second.
async fn interfere(stage: &Stage, name: &str, seconds: u32) -> Result<()> {
    let api = objects::api(&stage.client, "v1", "ConfigMap", "default").await?;
    for second in 0..seconds {
        api.patch(
            name,
            &PatchParams::apply("rival"),
            &Patch::Merge(json!({"data": {"v": second.to_string()}})),
        )
        .await?;
        pass(1).await;
    }
    Ok(())
}

async fn assert_hot_loop(stage: &Stage, cause: &str) -> Result<()> {
    assert_eq!(stage.condition("reader", "Degraded").await?, "True HotLoop");
    let message = stage.condition_of("reader", "Degraded").await?["message"].take();
    assert_eq!(
        message,
        format!("default/a keeps running because {cause}; the host delays these runs")
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_run_that_rewrites_its_dependency_stays_at_the_longest_delay() -> Result<()> {
    let stage = start(relay("x", "x")).await?;
    stage.run("a").await?;
    pass(1000).await;
    assert!(stage.log.runs.take().len() < 25);
    pass(900).await;
    assert_eq!(stage.log.runs.take().len(), 3);
    assert_hot_loop(&stage, "each run changes data.v of configmaps default/x, and this Configurator's own write starts the next run").await
}

#[tokio::test(start_paused = true)]
async fn a_loop_through_a_related_object_backs_off() -> Result<()> {
    let mut spec = spec(false, false, &[write("x", "{calls} {now}")]);
    spec["instancePolicy"] = json!("Reuse");
    spec["watch"] =
        json!({"related": [{"apiVersion": "v1", "kind": "ConfigMap", "relation": "Any"}]});
    let stage = start(spec).await?;
    stage.run("a").await?;
    pass(100).await;
    assert!(stage.log.runs.take().len() < 25);
    assert_hot_loop(&stage, "each run changes data.v of configmaps default/x, and this Configurator's own write starts the next run").await
}

#[tokio::test(start_paused = true)]
async fn two_configurators_that_feed_each_other_back_off() -> Result<()> {
    let stage = start(relay("x", "y")).await?;
    stage.declare("other", relay("y", "x")).await?;
    stage.run("a").await?;
    pass(2000).await;
    assert!(stage.log.runs.take().len() < 60);
    assert_hot_loop(&stage, "each run changes data.v of configmaps default/y, and then the field manager \"ccfgr/other\" changes data.v").await
}

#[tokio::test(start_paused = true)]
async fn a_fight_over_a_target_or_a_member_shows_until_it_ends() -> Result<()> {
    let entry = json!({"name": "member", "object": config_map("member", "own")});
    let set = json!({"sets": {}, "parameters": {"root": {"desired": {"entries": [entry]}}}});
    for (name, spec) in [
        ("x", spec(true, true, &[get("x"), write("x", "own")])),
        ("member", set),
    ] {
        let stage = start(spec).await?;
        stage.run("a").await?;
        interfere(&stage, name, 100).await?;
        assert!(
            stage
                .log
                .requests
                .take()
                .iter()
                .filter(|line| line.starts_with("PATCH"))
                .count()
                < 35
        );
        assert_hot_loop(&stage, &format!("the field manager \"rival\" changes data.v of configmaps default/{name}, and each run changes it back")).await?;
        pass(400).await;
        assert_eq!(
            stage.condition("reader", "Degraded").await?,
            "False AsExpected"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_copy_of_a_busy_source_follows_each_change() -> Result<()> {
    let stage = start(relay("x", "y")).await?;
    stage.run("a").await?;
    interfere(&stage, "x", 60).await?;
    assert_eq!(stage.log.runs.take().len(), 60);
    assert_eq!(
        stage.condition("reader", "Degraded").await?,
        "False AsExpected"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn quick_edits_of_an_object_whose_runs_write_are_no_loop() -> Result<()> {
    let mut spec = spec(false, false, &[write("x", "{calls}")]);
    spec["instancePolicy"] = json!("Reuse");
    let stage = start(spec).await?;
    stage.run("a").await?;
    let api = objects::api(&stage.client, "v1", "ServiceAccount", "default").await?;
    for edit in 0..12 {
        let patch = Patch::Merge(json!({"imagePullSecrets": [{"name": format!("s{edit}")}]}));
        api.patch("a", &PatchParams::apply("person"), &patch)
            .await?;
        pass(5).await;
        assert_eq!(
            stage.condition("reader", "Degraded").await?,
            "False AsExpected"
        );
    }
    assert_eq!(stage.log.runs.take().len(), 13);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn deletions_take_part_in_loops_and_fights() -> Result<()> {
    for (if_absent, cause) in [
        (
            json!([{"name": "add", "apply": config_map("x", "0")}]),
            "the runs create and delete configmaps default/x in turn",
        ),
        (
            json!([]),
            "another client creates configmaps default/x, and each run deletes it again",
        ),
    ] {
        let mut spec = spec(true, true, &[get("x")]);
        spec["parameters"]["then"] = json!({"requests": [{"name": "drop", "deleteConfigMap": "x"}], "ifError": {"requests": if_absent}});
        let stage = start(spec).await?;
        stage.run("a").await?;
        for _ in 0..60 {
            stage
                .put(if if_absent == json!([]) { "x" } else { "y" }, "0")
                .await?;
        }
        assert_hot_loop(&stage, cause).await?;
    }
    Ok(())
}
