//! The watches that workers and caches share.

use anyhow::Result;
use serde_json::{Value, json};

use super::fixture::{Api, Stage, config_map, get, object, pass, spec};

const NONE: [&str; 0] = [];
const INPUTS: usize = 12;

/// Returns a spec that reads a template for each labeled ConfigMap, and applies an output.
fn renderer(suffix: &str) -> Value {
    let write =
        json!({"name": "write", "apply": config_map(&format!("{{name}}-{suffix}"), "output")});
    let mut spec = spec(true, true, &[get("template"), write]);
    spec["watch"] = json!({"kind": "ConfigMap", "labelSelector": {"matchLabels": {"v": "input"}}});
    spec
}

fn other_namespace() -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "other"}})
}

/// Creates the template and the inputs, and clears the log. Returns the requests so far.
async fn add_inputs(stage: &Stage) -> Result<Vec<String>> {
    stage.put("template", "1").await?;
    for number in 0..INPUTS {
        stage.put(&format!("i{number}"), "input").await?;
    }
    pass(5).await;
    stage.log.watches.take();
    stage.log.runs.take();
    Ok(stage.log.requests.take())
}

#[tokio::test(start_paused = true)]
async fn workers_and_caches_share_one_watch_and_a_new_configurator_lists_nothing() -> Result<()> {
    let stage = Stage::start(renderer("a")).await?;
    add_inputs(&stage).await?;
    assert_eq!(stage.log.open_watches(), ["configmaps"]);

    stage.declare("second", renderer("b")).await?;
    assert_eq!(stage.log.runs.take().len(), INPUTS);
    stage.put("late", "input").await?;
    assert_eq!(stage.log.runs.take().len(), 2);
    stage.put("late", "deselected").await?;
    stage.log.runs.take();
    stage.put("template", "2").await?;
    assert_eq!(stage.log.runs.take().len(), 2 * INPUTS);
    assert_eq!(stage.log.watches.take(), NONE);
    let mut reads = stage.log.requests.take();
    reads.retain(|request| request.starts_with("GET"));
    assert_eq!(reads, NONE);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_changed_spec_runs_no_object_from_a_lagging_store() -> Result<()> {
    let stage = Stage::start(renderer("a")).await?;
    stage.declare("second", renderer("b")).await?;
    add_inputs(&stage).await?;
    stage.set(Api::Lagging).await;
    stage.delete("ConfigMap", "i0").await?;
    let recover = async {
        pass(5).await;
        stage.set(Api::Healthy).await;
    };
    tokio::join!(stage.declare("second", renderer("c")), recover).0?;
    let mut writes = stage.log.requests.take();
    writes.retain(|request| request.ends_with("-c"));
    assert_eq!(writes.len(), INPUTS - 1, "{writes:?}");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cache_keeps_to_its_namespace_if_most_objects_are_elsewhere() -> Result<()> {
    let stage = Stage::start(renderer("a")).await?;
    stage.apply(other_namespace()).await?;
    for number in 0..101 {
        stage
            .apply(object("ConfigMap", "other", &format!("o{number}")))
            .await?;
    }
    add_inputs(&stage).await?;
    assert_eq!(
        stage.log.open_watches(),
        ["configmaps", "default/configmaps"]
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_configurator_of_some_namespaces_caches_no_others() -> Result<()> {
    let selector = json!({"matchLabels": {"kubernetes.io/metadata.name": "default"}});
    for (field, value, of_worker) in [
        ("namespaces", json!(["default"]), None),
        ("namespaceSelector", selector, Some("configmaps")),
        ("excludeNamespaces", json!(["other"]), Some("configmaps")),
    ] {
        let mut spec = renderer("a");
        spec["watch"][field] = value;
        let stage = Stage::start(spec).await?;
        let requests = add_inputs(&stage).await?;
        assert!(
            requests.iter().all(|request| request.contains(" default/")),
            "{field}: {requests:?}"
        );
        let expected = Vec::from_iter(of_worker.into_iter().chain(["default/configmaps"]));
        assert_eq!(stage.log.open_watches(), expected, "{field}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn narrow_watches_take_over_when_other_namespaces_exceed_the_budget() -> Result<()> {
    let stage =
        Stage::start_with(renderer("a"), |builder| builder.read_cache_memory(200_000)).await?;
    add_inputs(&stage).await?;
    let mut large = object("ConfigMap", "other", "large");
    large["data"] = json!({"padding": "x".repeat(190_000)});
    stage.apply(other_namespace()).await?;
    stage.apply(large).await?;
    stage.put("late", "input").await?;
    pass(30).await;
    assert_eq!(stage.log.runs.take().len(), 1);
    stage.log.requests.take();
    stage.put("template", "2").await?;
    assert_eq!(stage.log.runs.take().len(), INPUTS + 1);
    assert_eq!(stage.log.requests.take(), NONE);
    assert_eq!(
        stage.condition("reader", "Cached").await?,
        "True AsExpected"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_denial_of_a_shared_watch_reaches_the_status_of_its_follower() -> Result<()> {
    let stage = Stage::start(renderer("a")).await?;
    add_inputs(&stage).await?;
    stage.set(Api::Refusing(403)).await;
    let ready = stage.condition("reader", "Ready").await?;
    assert_eq!(ready, "False WatchFailed");
    stage.put("late", "input").await?;
    assert_eq!(stage.log.runs.take(), NONE);
    stage.set(Api::Healthy).await;
    pass(120).await;
    assert_eq!(stage.log.runs.take().len(), 1);
    Ok(())
}
