//! A canary whose objects fail for a reason that may be outside the module.

use anyhow::Result;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::run_recorder::RunRecorder;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::reload::canary::with_canary;
use crate::reload::swap::{config_map, status, world};

fn account(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"namespace": "shop", "name": name}})
}

#[tokio::test]
async fn a_canary_waits_for_objects_that_were_healthy_and_ignores_a_broken_one() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let source = FakeModuleSource::with(one.clone());
    let world = world(&source, &RunRecorder::new()).await?;
    let mut declared =
        with_canary(json!({"percent": 99, "duration": "2s", "minRuns": 1, "maxFaults": 0}));
    let spec = &mut declared["spec"];
    let get = json!({"verb": "get", "plural": "serviceaccounts", "kind": "ServiceAccount", "namespace": "shop", "name": "{name}"});
    spec["parameters"]["root"] = json!({"requests": [{"name": "account", "kubernetes": get}]});
    spec["capabilities"]["kubernetes"] = json!([{"apiGroups": [""], "resources": ["serviceaccounts"], "namespaces": ["shop"], "verbs": ["get"], "names": ["ok-*"]}]);
    let names = ["ok-a", "ok-b", "ok-c", "ok-d", "ok-e", "ok-f"];
    for name in names {
        world.apply(&account(name)).await?;
        world.apply(&config_map(name, "1")).await?;
    }
    world.apply(&config_map("forbidden", "1")).await?;
    world.apply(&declared).await?;
    world.settled(&["scripted"]).await?;

    let accounts = world.objects("v1", "ServiceAccount", "shop").await?;
    for name in &names[2..] {
        accounts.delete(name, &DeleteParams::default()).await?;
    }
    source.put(Ok(two.clone()));
    world
        .until("the hold", async || {
            let awaits = status(&world).await?["canary"]["awaits"].to_string();
            Ok(awaits.contains("are retrying") && awaits.starts_with("\"while"))
        })
        .await?;
    assert_eq!(status(&world).await?["moduleDigest"], digest(&one));

    for name in names {
        world.apply(&account(name)).await?;
        world.apply(&config_map(name, "2")).await?;
    }
    world
        .until("the promotion", async || {
            Ok(status(&world).await?["moduleDigest"] == digest(&two))
        })
        .await?;
    assert_eq!(status(&world).await?["counts"]["failed"], 1);
    world.stop().await
}
