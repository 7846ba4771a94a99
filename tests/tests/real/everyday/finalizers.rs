//! Every finalizer has a way out.

use anyhow::Result;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{CONFIGURATOR, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both};

const FINALIZERS: &str = "/metadata/finalizers";

on_both!(a_deselected_owner_can_be_deleted, async |scene: Scene| {
    for (name, params) in [
        ("deleting", DeleteParams::background()),
        ("orphaning", DeleteParams::orphan()),
    ] {
        scene.owner(name, json!([entry("a", "1")])).await?;
        scene.until_state(name, "Ready").await?;
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                name,
                json!({"metadata": {"labels": null}}),
            )
            .await?;
        pass(3).await;
        scene
            .api("v1", "ConfigMap")
            .await?
            .delete(name, &params)
            .await?;
        scene.until_gone(name).await?;
        assert_eq!(scene.config_map("a").await?.is_some(), name == "orphaning");
    }
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn an_empty_set_needs_no_finalizer() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene
        .owner_of_set("web", json!({"entries": [], "allowEmpty": true}))
        .await?;
    pass(5).await;
    assert_eq!(
        scene.existing(CONFIG_MAP, "web").await?.pointer(FINALIZERS),
        None
    );
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    assert!(
        scene
            .existing(CONFIG_MAP, "web")
            .await?
            .pointer(FINALIZERS)
            .is_some()
    );
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_request_without_a_cleanup_needs_no_finalizer() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let note = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "{namespace}", "name": "note"}});
    let script = json!({"desiredAt": null, "requests": [{"name": "note", "apply": note}]});
    scene
        .with_spec(json!({"parameters": {"root": script}}))
        .await?;
    scene.owner("web", json!([])).await?;
    pass(5).await;
    assert!(scene.config_map("note").await?.is_some());
    assert_eq!(
        scene.existing(CONFIG_MAP, "web").await?.pointer(FINALIZERS),
        None
    );
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn removed_finalizers_return() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    for (kind, name, finalizer) in [
        (CONFIG_MAP, "web", "configurator.dev/shop"),
        (CONFIGURATOR, "shop", "configurator.dev/release"),
    ] {
        scene
            .patch_externally(
                kind.0,
                kind.1,
                name,
                json!({"metadata": {"finalizers": null}}),
            )
            .await?;
        scene
            .until_field(kind, name, FINALIZERS, json!([finalizer]))
            .await?;
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_finalizers_of_others_stay_outside_the_watched_fields() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene
        .with_spec(json!({"watch": {"fields": [".data"]}}))
        .await?;
    let owner = scene.manifest("web", &json!({"entries": [entry("a", "1")]}));
    scene
        .world
        .apply(&merged(
            owner,
            json!({"metadata": {"finalizers": ["example.org/hold"]}}),
        ))
        .await?;
    scene
        .until_field(
            CONFIG_MAP,
            "web",
            FINALIZERS,
            json!(["example.org/hold", "configurator.dev/shop"]),
        )
        .await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn another_watched_kind_waits_for_the_sets_and_then_releases_the_old_one() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene
        .world
        .apply(&scene.declaration(|object| object["spec"]["watch"]["kind"] = json!("Secret")))
        .await?;
    scene
        .until_field(
            CONFIGURATOR,
            "shop",
            "/status/conditions/1/reason",
            json!("SetsRemain"),
        )
        .await?;
    scene
        .annotate("web", "configurator.dev/abandon-set", Some("moved"))
        .await?;
    scene
        .until_field(CONFIG_MAP, "web", FINALIZERS, Value::Null)
        .await?;
    scene.world.stop().await
}
