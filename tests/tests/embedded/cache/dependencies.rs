//! Which changes run an object again.

use anyhow::Result;
use serde_json::json;

use super::fixture::{Api, Stage, config_map, get, list, pass, spec};

const NONE: [&str; 0] = [];

#[tokio::test(start_paused = true)]
async fn only_the_reader_runs_when_an_object_appears_changes_or_disappears() -> Result<()> {
    for (reads, dependencies) in [(true, true), (false, true), (true, false)] {
        let stage = Stage::start(spec(reads, dependencies, &[get("{name}")])).await?;
        stage.run("a").await?;
        stage.run("b").await?;
        stage.put("unrelated", "1").await?;
        assert_eq!(stage.log.runs.take(), ["a: added", "b: added"]);
        stage.put("a", "1").await?;
        stage.put("a", "2").await?;
        stage.delete("ConfigMap", "a").await?;
        let runs = if dependencies { 3 } else { 0 };
        assert_eq!(
            stage.log.runs.take(),
            vec!["a: dependency configmaps default/a"; runs]
        );
        assert_eq!(
            stage.log.reads.take(),
            ["a=1", "a=2", "ResourceNotFound"][..runs]
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_list_depends_on_the_objects_that_enter_or_leave_it() -> Result<()> {
    // With twelve lists, one watch serves all, and the cache evaluates the selectors.
    for (reads, lists) in [(true, 3), (true, 12), (false, 12)] {
        let stage = Stage::start(spec(reads, true, &[list("v={name}")])).await?;
        for number in 0..lists {
            stage.run(&format!("o{number}")).await?;
        }
        assert_eq!(stage.log.runs.take().len(), lists);
        for (label, readers) in [
            ("other", &[][..]),
            ("o0", &["o0"][..]),
            ("o1", &["o0", "o1"][..]),
            ("other", &["o1"][..]),
        ] {
            stage.put("x", label).await?;
            let mut runs = stage.log.runs.take();
            runs.sort();
            assert_eq!(
                runs,
                Vec::from_iter(
                    readers
                        .iter()
                        .map(|name| format!("{name}: dependency configmaps in default"))
                )
            );
        }
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn only_the_reads_of_the_last_run_count() -> Result<()> {
    let mut spec = spec(true, true, &[get("first")]);
    spec["parameters"]["then"] = json!({"ifError": {"requests": [get("fallback")]}});
    let stage = Stage::start(spec).await?;
    stage.put("fallback", "1").await?;
    stage.run("a").await?;
    stage.put("fallback", "2").await?;
    stage.put("first", "1").await?;
    stage.put("fallback", "3").await?;
    assert_eq!(
        stage.log.reads.take(),
        ["ResourceNotFound", "fallback=2", "first=1"]
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_change_between_the_read_and_the_end_of_the_run_is_not_lost() -> Result<()> {
    for reads in [true, false] {
        let stage = Stage::start(spec(
            reads,
            true,
            &[
                get("x"),
                json!({"name": "write", "apply": config_map("output", "1")}),
            ],
        ))
        .await?;
        stage.put("x", "1").await?;
        stage.set(Api::HoldingWrites).await;
        stage.run("a").await?;
        stage.put("x", "2").await?;
        assert_eq!(stage.log.runs.take(), NONE);
        stage.set(Api::Healthy).await;
        assert_eq!(stage.log.reads.take(), ["x=1", "x=2"]);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn no_change_is_missed_while_the_watch_is_expired_broken_or_forbidden() -> Result<()> {
    for status in [410, 500, 403] {
        let stage = Stage::start(spec(true, true, &[get("{name}")])).await?;
        stage.run("a").await?;
        stage.run("unaffected").await?;
        stage.set(Api::Refusing(status)).await;
        stage.put("a", "1").await?;
        pass(15).await;
        assert_eq!(stage.log.reads.take(), ["a=1"], "{status}");
        // The next listing equals the last one.
        stage.delete("ConfigMap", "a").await?;
        stage.set(Api::Healthy).await;
        pass(120).await;
        assert_eq!(
            stage.log.reads.take().last().unwrap(),
            "ResourceNotFound",
            "{status}"
        );
        assert_eq!(
            stage
                .log
                .runs
                .take()
                .iter()
                .filter(|run| run.starts_with("unaffected"))
                .count(),
            1
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_missing_object_ends_a_backoff_and_a_permanent_failure() -> Result<()> {
    for seconds in [45, 1000] {
        let stage = Stage::start(spec(
            true,
            true,
            &[json!({"name": "get", "getConfigMap": "x"})],
        ))
        .await?;
        stage.run("a").await?;
        pass(seconds).await;
        stage.put("x", "1").await?;
        assert_eq!(stage.log.reads.take().last().unwrap(), "x=1");
        assert_eq!(
            stage.log.runs.take().last().unwrap(),
            "a: dependency configmaps default/x"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_reads_of_pipelines_checks_and_upkeeps_are_dependencies() -> Result<()> {
    let pipeline = json!([{"name": "root", "parameters": {"scripts": [{"reads": [get("x")]}, {"desired": {"allowEmpty": true}}]}}]);
    let check =
        json!({"name": "Idle", "stable": true, "events": [{"handler": "root", "to": "Done"}]});
    let specs = [
        json!({"sets": {}, "chain": {"phases": [{"name": "root", "pipeline": pipeline}]}}),
        json!({"sets": {}, "chain": null, "machine": {"state": {"in": "ConfigStore"}, "phases": [{"name": "Idle", "stable": true, "upkeepPipeline": pipeline}]}}),
        json!({
            "chain": null,
            "machine": {"state": {"in": "ConfigStore"}, "phases": [check, {"name": "Done", "terminal": true}]},
            "parameters": {"script": {"requests": [get("x")], "again": true}},
        }),
    ];
    for mut spec in specs {
        spec["cache"] = json!({"reads": true, "dependencies": true});
        let stage = Stage::start(spec.clone()).await?;
        stage.put("x", "1").await?;
        assert_eq!(stage.run("a").await?.last().unwrap(), "x=1", "{spec}");
        stage.log.requests.take();
        stage.put("x", "2").await?;
        stage.put("x", "3").await?;
        // A turn also repeats a check that the stored state shows as in progress.
        let mut reads = stage.log.reads.take();
        reads.dedup();
        assert_eq!(reads, ["x=2", "x=3"], "{spec}");
        assert_eq!(
            stage.log.runs.take().last().unwrap(),
            "a: dependency configmaps default/x"
        );
        assert_eq!(stage.log.requests.take(), NONE);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_run_that_deletes_what_it_applied_does_not_start_the_next() -> Result<()> {
    let mut spec = spec(
        true,
        true,
        &[json!({"name": "write", "apply": config_map("scratch", "1")})],
    );
    spec["parameters"]["then"] =
        json!({"requests": [{"name": "delete", "deleteConfigMap": "scratch"}]});
    let stage = Stage::start(spec).await?;
    stage.run("a").await?;
    pass(120).await;
    assert_eq!(stage.log.runs.take(), ["a: added"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_related_kind_starts_runs_only_for_the_selected_objects() -> Result<()> {
    let mut spec = spec(true, false, &[get("x")]);
    spec["watch"] = json!({"related": [{"apiVersion": "v1", "kind": "ConfigMap", "relation": "Any", "labelSelector": {"matchLabels": {"v": "selected"}}}]});
    let stage = Stage::start(spec).await?;
    stage.run("a").await?;
    for value in ["before", "selected", "left", "after"] {
        stage.put("x", value).await?;
    }
    assert_eq!(
        stage.log.runs.take(),
        ["a: added", "a: related", "a: related"]
    );
    assert_eq!(stage.log.reads.take(), ["x=selected", "x=left"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn objects_that_apply_different_values_do_not_run_each_other() -> Result<()> {
    let stage = Stage::start(spec(
        true,
        true,
        &[json!({"name": "write", "apply": config_map("last", "{name}")})],
    ))
    .await?;
    stage.run("a").await?;
    stage.run("b").await?;
    assert_eq!(stage.log.runs.take(), ["a: added", "b: added"]);
    stage.delete("ConfigMap", "last").await?;
    pass(30).await;
    assert_eq!(stage.log.runs.take().len(), 2);
    Ok(())
}
