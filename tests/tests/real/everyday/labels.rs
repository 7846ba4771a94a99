//! A member that loses the label of its set stays a member.

use anyhow::Result;
use serde_json::json;

use super::pass;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both};

const PART_OF: &str = "applyset.kubernetes.io/part-of";
const OBJECT_SET: &str = "configurator.dev/object-set";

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

#[tokio::test(start_paused = true)]
async fn a_member_that_no_longer_names_its_set_is_repaired() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    // The second time, the set is idle.
    for seconds in [5, 70] {
        pass(seconds).await;
        let metadata = json!({"labels": {PART_OF: null}, "annotations": {OBJECT_SET: null}});
        let patch = json!({"metadata": metadata, "data": {"text": "drift"}});
        scene
            .patch_externally("v1", "ConfigMap", "a", patch)
            .await?;
        pass(10).await;
        assert_eq!(scene.existing(CONFIG_MAP, "a").await?["data"]["text"], "1");
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_member_that_is_overwritten_with_one_of_another_set_is_not_ready() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene.owner("other", json!([entry("b", "2")])).await?;
    pass(10).await;
    let other = scene.existing(CONFIG_MAP, "b").await?;
    let marks = &other["metadata"];
    let marks = json!({"labels": marks["labels"], "annotations": marks["annotations"]});
    let patch = json!({"metadata": marks, "data": other["data"]});
    scene
        .patch_externally("v1", "ConfigMap", "a", patch)
        .await?;
    pass(10).await;
    for (owner, state) in [("web", "Failed"), ("other", "Ready")] {
        let status = scene.object_set(owner).await?.unwrap().status.unwrap();
        assert_eq!(status.state, state, "{owner}");
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_suspended_set_says_when_it_repairs_a_member() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "1")])).await?;
    scene.suspend("web", true).await?;
    pass(5).await;
    let patch = json!({"metadata": {"labels": {PART_OF: null}}, "data": {"text": "drift"}});
    scene
        .patch_externally("v1", "ConfigMap", "a", patch)
        .await?;
    pass(10).await;
    let status = scene.until_state("web", "Suspended").await?;
    assert_eq!(
        status.members[0].reason,
        "the host writes it when the suspension ends"
    );
    scene.world.stop().await
}
