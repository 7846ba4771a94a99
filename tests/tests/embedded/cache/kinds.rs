//! Dependencies on kinds that the server starts or stops serving.

use anyhow::Result;
use configurator_cluster::objects;
use serde_json::{Value, json};

use super::fixture::{Api, Stage, pass, read, spec};

fn definition(versions: &[&str]) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object"}});
    let versions = versions.iter().map(
        |name| json!({"name": name, "served": true, "storage": *name == "v1", "schema": schema}),
    );
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "monitors.example.org"},
        "spec": {"group": "example.org", "scope": "Namespaced", "names": {"kind": "Monitor", "plural": "monitors"}, "versions": Vec::from_iter(versions)},
    })
}

#[tokio::test(start_paused = true)]
async fn an_object_runs_when_its_kind_becomes_served_or_unserved() -> Result<()> {
    let unserved = "False KindNotServed";
    for (reads, patch, condition) in [
        (
            true,
            json!({"plural": "", "namespace": ""}),
            "True AsExpected",
        ),
        (true, json!({"name": "x"}), unserved),
        (false, json!({"name": "x"}), unserved),
        (true, json!({"verb": "list"}), unserved),
        (
            true,
            json!({"verb": "apply", "name": "x", "body": {}}),
            unserved,
        ),
    ] {
        let mut request = json!({"group": "example.org", "version": "v2", "plural": "monitors", "kind": "Monitor"});
        json_patch::merge(&mut request, &patch);
        let mut spec = spec(reads, true, &[read("probe", request)]);
        spec["capabilities"] = json!({"kubernetes": [{"apiGroups": ["example.org"], "resources": ["monitors"], "namespaces": ["*"], "verbs": ["get", "list", "apply"]}]});
        let stage = Stage::start(spec).await?;
        let check = async |seconds, runs, condition: &str| {
            pass(seconds).await;
            let found = (
                stage.log.runs.take().len(),
                stage.condition("reader", "Cached").await?,
            );
            assert_eq!(
                found,
                (runs, condition.to_owned()),
                "{patch} after {seconds} s"
            );
            anyhow::Ok(())
        };
        stage.run("a").await?;
        check(700, 1, condition).await?;
        stage.apply(definition(&["v1"])).await?;
        check(30, 0, condition).await?;
        stage.apply(definition(&["v1", "v2"])).await?;
        check(25, 1, "True AsExpected").await?;
        let definitions = objects::api(
            &stage.client,
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            "",
        )
        .await?;
        definitions
            .delete("monitors.example.org", &Default::default())
            .await?;
        // The applied object disappears before its kind.
        check(35, 1 + usize::from(patch["verb"] == "apply"), condition).await?;
        stage.apply(definition(&["v1", "v2"])).await?;
        check(26, 1, "True AsExpected").await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_readers_of_discovery_run_when_it_changes_and_share_their_polls() -> Result<()> {
    let reading = |verb, name| {
        let request = json!({"verb": verb, "name": name, "version": "", "plural": "", "kind": "", "namespace": ""});
        let mut spec = spec(true, true, &[read("discover", request)]);
        spec["capabilities"] = json!({"kubernetes": [{"apiGroups": ["apidiscovery.k8s.io"], "resources": ["kinds"], "namespaces": ["*"], "verbs": ["list"]}]});
        spec
    };
    let stage = Stage::start(reading("list", "")).await?;
    stage.run("a").await?;
    stage.declare("second", reading("list", "")).await?;
    stage.declare("version", reading("get", "version")).await?;
    stage.log.discoveries.take();
    pass(700).await;
    assert_eq!(stage.log.runs.take().len(), 3);
    let polls = stage.log.discoveries.take().len();
    assert!((69..=78).contains(&polls), "{polls}");
    let check = async |runs: &[&str]| {
        pass(60).await;
        assert_eq!(stage.log.runs.take(), runs);
    };
    for versions in [&["v1", "v2"][..], &["v1"]] {
        stage.apply(definition(versions)).await?;
        check(&["a: dependency served kinds"; 2]).await;
    }
    stage.set(Api::Upgraded).await;
    check(&["a: dependency server version"]).await;
    assert_eq!(
        stage.condition("reader", "Cached").await?,
        "True AsExpected"
    );
    assert_eq!(stage.open_watches(), 0);
    Ok(())
}
