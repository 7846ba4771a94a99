//! A failure that passes is followed by success.

use anyhow::Result;
use serde_json::{Value, json};

use super::{CONFIGURATOR, member, pass};
use crate::sets::scene::{CONFIG_MAP, Scene, entry, thing_entry};

/// Returns a script that creates the ConfigMap `name`, and fails for as long as the ConfigMap `needed` is missing.
fn creating(name: &str) -> Value {
    let object =
        member(CONFIG_MAP, name, json!({"metadata": {"namespace": "shop"}}))["object"].take();
    let read = json!({"verb": "get", "plural": "configmaps", "kind": "ConfigMap", "namespace": "shop", "name": "needed"});
    json!({"desiredAt": null, "serial": true, "requests": [{"name": "read", "kubernetes": read}, {"name": "write", "apply": object}]})
}

async fn provide(scene: &Scene) -> Result<()> {
    scene
        .world
        .apply(
            &member(
                CONFIG_MAP,
                "needed",
                json!({"metadata": {"namespace": "shop"}}),
            )["object"],
        )
        .await
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_outlasts_an_outage() -> Result<()> {
    for by in ["Finalizer", "Ledger"] {
        let scene = Scene::embedded("shop").await?;
        provide(&scene).await?;
        let deletion = json!({"by": by, "phases": [{"name": "clean", "handler": "root"}]});
        scene.with_spec(json!({"sets": null, "deletion": deletion, "parameters": {"root": creating("made"), "clean": creating("cleaned")}})).await?;
        scene.owner("web", json!([])).await?;
        pass(5).await;
        scene.delete_owner("needed").await?;
        scene.delete_owner("web").await?;
        pass(900).await;
        provide(&scene).await?;
        pass(65).await;
        scene.existing(CONFIG_MAP, "cleaned").await?;
        scene.until_gone("web").await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_failed_object_resyncs_early_and_counts_as_settled() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.with_spec(json!({"sets": null, "watch": {"events": ["Added"]}, "retry": {"maxAttempts": 2}, "parameters": {"root": creating("made")}})).await?;
    scene.owner("web", json!([])).await?;
    pass(3600).await;
    assert!(scene.failure("web").await?.starts_with("RetryExceedLimit"));
    assert!(scene.world.report().is_settled());
    scene.annotate("web", "starts", Some("no run")).await?;
    provide(&scene).await?;
    pass(302).await;
    scene.existing(CONFIG_MAP, "made").await?;
    scene
        .until_field(CONFIGURATOR, "shop", "/status/counts/failed", json!(0))
        .await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_fatal_error_is_not_repeated() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.with_spec(json!({"parameters": {"root": {"desiredAt": null, "fail": {"message": "no", "isFatal": true}}}})).await?;
    scene.owner("web", json!([])).await?;
    pass(900).await;
    assert_eq!(scene.world.metric_sum("configurator_runs_total", ""), 1);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_failure_keeps_the_requeue() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let mut script = creating("made");
    script["againAfterMs"] = json!(20_000);
    let chain =
        json!({"phases": [{"name": "root", "pipeline": [{"name": "step", "handler": "root"}]}]});
    let retry = json!({"maxAttempts": 1, "maxResyncDelay": "0s"});
    scene
        .with_spec(
            json!({"sets": null, "chain": chain, "retry": retry, "parameters": {"root": script}}),
        )
        .await?;
    scene.owner("web", json!([])).await?;
    scene.failure("web").await?;
    provide(&scene).await?;
    pass(21).await;
    scene.existing(CONFIG_MAP, "made").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_member_moves_to_a_set_that_still_waits_for_another() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.define_things().await?;
    scene
        .apply_until_ready(json!([entry("stays", "1"), entry("moves", "1")]))
        .await?;
    scene
        .owner(
            "other",
            json!([
                entry("moves", "2"),
                thing_entry("slow", "has(object.status)")
            ]),
        )
        .await?;
    scene.until_reason("other", "belongs to").await?;
    pass(5).await;
    scene.owner("web", json!([entry("stays", "1")])).await?;
    scene
        .until_field(CONFIG_MAP, "moves", "/data/text", json!("2"))
        .await?;
    scene.world.stop().await
}

#[tokio::test]
async fn each_requeue_has_its_own_idempotency_key() -> Result<()> {
    let endpoint = configurator_tests::endpoint::Endpoint::start().await?;
    let options = endpoint.options()?;
    let scene = Scene::embedded_with("shop", |builder| builder.http(options)).await?;
    let post = json!({"name": "tick", "http": {"method": "POST", "url": format!("http://{}/tick", endpoint.authority())}});
    let chain =
        json!({"phases": [{"name": "root", "pipeline": [{"name": "step", "handler": "root"}]}]});
    let script = json!({"desiredAt": null, "requests": [post], "againAfterMs": 1000});
    let capabilities = json!({"http": [{"hosts": [endpoint.authority()], "methods": ["POST"]}]});
    scene.with_spec(json!({"sets": null, "chain": chain, "capabilities": capabilities, "parameters": {"root": script}})).await?;
    scene.owner("web", json!([])).await?;
    endpoint.requests(2).await;
    assert_ne!(endpoint.keys()[0], endpoint.keys()[1]);
    scene.world.stop().await
}
