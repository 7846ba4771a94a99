//! Reads that follow less than whole objects.

use anyhow::Result;
use serde_json::json;

use super::fixture::{Api, Stage, config_map, get, pass, read, spec};

#[tokio::test(start_paused = true)]
async fn only_followed_fields_and_the_existence_of_objects_start_runs() -> Result<()> {
    for (reads, api) in [
        (true, Api::Healthy),
        (false, Api::Healthy),
        (true, Api::Refusing(403)),
    ] {
        for (request, expected) in [
            (json!({"name": "x", "follow": [".data.v"]}), [1, 0, 1, 1]),
            (
                json!({"verb": "list", "follow": [".data.none"]}),
                [1, 0, 0, 1],
            ),
            (
                json!({"verb": "list", "metadataOnly": true, "follow": [".metadata.labels"]}),
                [1, 0, 1, 1],
            ),
            (json!({"name": "x", "metadataOnly": true}), [1; 4]),
            (json!({"name": "x", "follow": []}), [0; 4]),
        ] {
            let stage = Stage::start(spec(reads, true, &[read("read", request.clone())])).await?;
            stage.set(api).await;
            stage.run("a").await?;
            stage.log.runs.take();
            let mut extended = config_map("x", "1");
            extended["data"]["other"] = "1".into();
            let mut runs = Vec::new();
            for state in [
                Some(config_map("x", "1")),
                Some(extended),
                Some(config_map("x", "2")),
                None,
            ] {
                match state {
                    Some(object) => stage.apply(object).await?,
                    None => stage.delete("ConfigMap", "x").await?,
                }
                pass(25).await;
                runs.push(stage.log.runs.take().len());
            }
            assert_eq!(runs, expected, "{reads} {api:?} {request}");
        }
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_read_of_metadata_neither_returns_nor_keeps_data() -> Result<()> {
    for reads in [true, false] {
        let list = |name| read(name, json!({"verb": "list", "metadataOnly": true}));
        let patch = read(
            "write",
            json!({"verb": "patch", "name": "x", "body": {"data": {"v": "{name}"}}}),
        );
        let stage =
            Stage::start(spec(reads, false, &[list("before"), patch, list("after")])).await?;
        let (mut large, padding) = (config_map("x", "1"), "x".repeat(20_000));
        large["data"]["padding"] = json!(padding);
        large["metadata"]["annotations"] =
            json!({"kubectl.kubernetes.io/last-applied-configuration": padding});
        stage.apply(large).await?;
        assert_eq!(stage.run("a").await?, ["x=", "x="]);
        stage.set(Api::Lagging).await;
        assert_eq!(stage.run("b").await?, ["x=", "x="]);
        assert_eq!(
            stage.world.metric_sum("configurator_read_cache_hits", ""),
            if reads { 4 } else { 0 }
        );
        assert!(
            stage
                .world
                .metric_sum("configurator_read_cache_memory_bytes", "")
                < 5000
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_schedule_without_events_follows_nothing_and_skips_no_write() -> Result<()> {
    let mut spec = spec(
        true,
        true,
        &[
            get("x"),
            json!({"name": "write", "apply": config_map("y", "night")}),
        ],
    );
    spec["watch"] = json!({"events": [], "schedule": {"cron": "*/2 * * * *"}});
    let stage = Stage::start(spec).await?;
    stage.run("a").await?;
    pass(125).await;
    stage.log.runs.take();
    stage.put("x", "day").await?;
    stage.delete("ConfigMap", "y").await?;
    pass(30).await;
    assert!(stage.log.runs.take().is_empty());
    stage.log.requests.take();
    pass(240).await;
    assert_eq!(stage.log.requests.take(), ["PATCH default/configmaps/y"; 2]);
    Ok(())
}
