//! A damaged inventory is never `Ready`.

use anyhow::Result;
use kube::ResourceExt as _;
use serde_json::json;

use super::pass;
use crate::sets::scene::{CONFIG_MAP, Scene, entry};

const OBJECT_SET: (&str, &str) = ("configurator.dev/v1alpha1", "ObjectSet");
const ABANDON: &str = "configurator.dev/abandon-set";

#[tokio::test(start_paused = true)]
async fn an_inventory_with_other_uids_fails_and_can_be_abandoned() -> Result<()> {
    let (api_version, kind) = OBJECT_SET;
    for spec in [
        json!({"owner": {"uid": "1"}}),
        json!({"configurator": {"uid": "1"}}),
    ] {
        let scene = Scene::embedded("shop").await?;
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        let name = scene.object_set("web").await?.unwrap().name_any();
        scene
            .patch_externally(api_version, kind, &name, json!({"spec": spec}))
            .await?;
        let scene = scene.restart().await?;
        scene
            .until_field(OBJECT_SET, &name, "/status/state", json!("Failed"))
            .await?;
        scene.annotate("web", ABANDON, Some("damaged")).await?;
        pass(30).await;
        assert_eq!(
            scene.object(api_version, kind, &name).await?,
            None,
            "{spec}"
        );
        assert_eq!(scene.existing(CONFIG_MAP, "a").await?["data"]["text"], "1");
        scene.world.stop().await?;
    }
    Ok(())
}
