//! A member that loses the label of its set stays a member.

use anyhow::Result;
use serde_json::json;

use super::pass;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both};

const PART_OF: &str = "applyset.kubernetes.io/part-of";

on_both!(
    a_member_without_its_label_is_repaired,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        let labels = scene.existing(CONFIG_MAP, "a").await?["metadata"]["labels"].take();
        let patch = json!({"metadata": {"labels": {PART_OF: null}}, "data": {"text": "drift", "added": "by hand"}});
        scene
            .patch_externally("v1", "ConfigMap", "a", patch)
            .await?;
        scene
            .until_field(CONFIG_MAP, "a", "/metadata/labels", labels)
            .await?;
        let data = json!({"text": "1", "added": "by hand"});
        assert_eq!(scene.existing(CONFIG_MAP, "a").await?["data"], data);
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn a_member_with_the_label_of_another_set_is_not_ready() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    pass(70).await;
    let patch = json!({"metadata": {"labels": {PART_OF: "another"}}});
    scene
        .patch_externally("v1", "ConfigMap", "a", patch)
        .await?;
    scene.until_state("web", "Failed").await?;
    scene.world.stop().await
}
