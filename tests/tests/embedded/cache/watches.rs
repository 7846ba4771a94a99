//! When the cache opens watches, and when they list again.

use anyhow::Result;
use serde_json::json;

use super::fixture::{Api, Stage, config_map, get, list, object, pass, read, spec};

const NONE: [&str; 0] = [];

#[tokio::test(start_paused = true)]
async fn a_write_disturbs_only_the_watches_that_select_its_object() -> Result<()> {
    for selector in [
        json!({"fields": "type={name}"}),
        json!({"labels": "v={name}"}),
    ] {
        let mut list = json!({"verb": "list", "plural": "secrets", "kind": "Secret"});
        json_patch::merge(&mut list, &selector);
        let mut spec = spec(true, false, &[read("list", list)]);
        // A view keeps no object of this size.
        let body = json!({"metadata": {"labels": {"v": "a"}}, "type": "a", "stringData": {"padding": "x".repeat(40_000)}});
        let write = read(
            "write",
            json!({"verb": "apply", "plural": "secrets", "kind": "Secret", "name": "x", "body": body}),
        );
        spec["parameters"]["root"]["ifNamed"] = json!({"writer": {"requests": [write]}});
        let stage = Stage::start(spec).await?;
        for name in ["a", "b", "writer"] {
            stage.run(name).await?;
            stage.delete("ServiceAccount", name).await?;
        }
        stage.delete("Secret", "x").await?;
        stage.set(Api::Lagging).await;
        stage.run("writer").await?;
        assert_eq!(stage.run("a").await?, ["x="]);
        stage.set(Api::Healthy).await;
        stage.log.requests.take();
        stage.log.watches.take();
        assert_eq!(stage.run("b").await?, [""]);
        pass(120).await;
        assert_eq!(stage.log.requests.take(), NONE);
        assert_eq!(stage.log.watches.take(), NONE);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn thousands_of_writes_leave_an_unrelated_watch_alone() -> Result<()> {
    let mut spec = spec(
        false,
        false,
        &[read(
            "list",
            json!({"verb": "list", "labels": "v=other", "cached": true}),
        )],
    );
    let write = |number| json!({"name": format!("w{number}"), "apply": config_map(&format!("{{name}}-{number}"), "1")});
    spec["parameters"]["then"] = json!({"requests": Vec::from_iter((0..100).map(write))});
    let stage = Stage::start(spec).await?;
    for number in 0..22 {
        assert_eq!(stage.run(&format!("o{number}")).await?, [""]);
    }
    pass(120).await;
    assert_eq!(stage.log.requests.take().len(), 2200);
    assert_eq!(stage.log.watches.take().len(), 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn one_request_settles_a_write_whose_object_is_unknown() -> Result<()> {
    // The host learns only the version from its write of a finalizer.
    let mut spec = spec(true, false, &[list("v=of-{name}")]);
    spec["watch"] = json!({"kind": "ConfigMap"});
    let effect = json!({"verb": "apply", "plural": "secrets", "kind": "Secret", "name": "{name}", "body": {}});
    spec["parameters"]["then"] = json!({"requests": [read("effect", effect)]});
    spec["deletion"] =
        json!({"by": "Finalizer", "phases": [{"name": "cleanup", "handler": "root"}]});
    let stage = Stage::start(spec).await?;
    for name in ["a", "b", "c"] {
        pass(20).await;
        stage.put(name, "1").await?;
    }
    stage.log.requests.take();
    stage.log.watches.take();
    pass(120).await;
    assert_eq!(stage.log.requests.take(), ["GET default/configmaps"]);
    assert_eq!(stage.log.watches.take(), NONE);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn narrow_watches_replace_a_wide_one_that_outgrows_the_budget() -> Result<()> {
    let stage = Stage::start_with(spec(true, true, &[get("{name}")]), |builder| {
        builder.read_cache_memory(100_000)
    })
    .await?;
    for number in 0..10 {
        stage.run(&format!("o{number}")).await?;
    }
    assert_eq!(stage.open_watches(), 1);
    let mut large = config_map("large", "1");
    large["data"]["padding"] = "x".repeat(90_000).into();
    stage.apply(large).await?;
    pass(15).await;
    stage.log.requests.take();
    stage.put("o0", "1").await?;
    assert_eq!(stage.log.reads.take(), ["o0=1"]);
    assert_eq!(stage.log.requests.take(), NONE);
    assert_eq!(
        stage.condition("reader", "Cached").await?,
        "True AsExpected"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_watch_widens_only_as_far_as_the_printed_roles_allow() -> Result<()> {
    let names = Vec::from_iter((0..10).map(|number| format!("o{number}")));
    let mut spec = spec(true, true, &[get("{name}")]);
    spec["capabilities"] = json!({"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "names": names, "verbs": ["get"]}]});
    let stage = Stage::start(spec).await?;
    for name in &names {
        stage
            .apply(object("ServiceAccount", "default", name))
            .await?;
    }
    let watches = stage.log.watches.take();
    assert_eq!(watches.len(), 10);
    assert!(watches.iter().all(|watch| watch.contains("metadata.name")));
    Ok(())
}
