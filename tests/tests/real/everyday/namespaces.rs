//! A Namespace owns a set.

use anyhow::Result;
use configurator_core::desired::marks::{SKIP_PRE_TERMINATE, SUSPEND};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, ListParams};
use serde_json::{Value, json};

use super::{CONFIGURATOR, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry};

/// Returns the Namespace `team`. Its set has these fields, a member inside, and a member in `default`.
fn team(fields: Value) -> Value {
    let outside = member(
        CONFIG_MAP,
        "outside",
        json!({"metadata": {"namespace": "default"}}),
    );
    let set = merged(json!({"entries": [entry("inside", "1"), outside]}), fields);
    let metadata =
        json!({"name": "team", "labels": {"team": "yes"}, "annotations": {"set": set.to_string()}});
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
}

impl Scene {
    async fn with_team(fields: Value) -> Result<Self> {
        let scene = Self::embedded("default").await?;
        scene.configure(|object| {
            object["spec"]["watch"] = json!({"apiVersion": "v1", "kind": "Namespace", "labelSelector": {"matchLabels": {"team": "yes"}}});
            object["spec"]["parameters"]["root"] = json!({"desiredAt": "/metadata/annotations/set"});
        }).await?;
        scene.world.apply(&team(fields)).await?;
        scene.until_state("team", "Ready").await?;
        Ok(scene)
    }

    async fn edit_team(&self, metadata: Value) -> Result<()> {
        self.patch_externally("v1", "Namespace", "team", json!({"metadata": metadata}))
            .await?;
        pass(5).await;
        Ok(())
    }

    async fn remove(&self, (api_version, kind): (&str, &str), name: &str) -> Result<()> {
        self.api(api_version, kind)
            .await?
            .delete(name, &DeleteParams::default())
            .await?;
        pass(15).await;
        Ok(())
    }

    async fn remove_team(&self) -> Result<()> {
        self.remove(("v1", "Namespace"), "team").await
    }

    /// Checks that the set has ended, and stops the host.
    async fn expect_end(self, keeps_outside: bool) -> Result<()> {
        assert_eq!(self.object_set("team").await?.map(|set| set.status), None);
        assert_eq!(self.world.config.scan("sets/").await?, []);
        assert_eq!(self.members().await?, [""; 0]);
        assert_eq!(self.config_map("outside").await?.is_some(), keeps_outside);
        self.world.stop().await
    }
}

#[tokio::test(start_paused = true)]
async fn a_terminating_namespace_ends_its_set_quietly() -> Result<()> {
    let scene = Scene::with_team(json!({})).await?;
    let namespace = scene.existing(("v1", "Namespace"), "team").await?;
    assert_eq!(namespace["metadata"]["finalizers"], Value::Null);
    scene
        .edit_team(json!({"finalizers": ["sets.example/hold"]}))
        .await?;
    scene.remove_team().await?;
    let scene = scene.restart().await?;
    pass(60).await;
    for event in scene
        .api("v1", "Event")
        .await?
        .list(&ListParams::default())
        .await?
    {
        assert_eq!(event.data["type"], "Normal", "{event:?}");
    }
    scene.expect_end(false).await
}

#[tokio::test(start_paused = true)]
async fn a_deselected_namespace_keeps_its_set_until_it_goes() -> Result<()> {
    for restarts in [false, true] {
        let mut scene = Scene::with_team(json!({})).await?;
        scene.edit_team(json!({"labels": {"team": null}})).await?;
        if restarts {
            scene = scene.restart().await?;
            pass(60).await;
        }
        assert_eq!(scene.members().await?, ["outside"]);
        scene.remove_team().await?;
        scene.expect_end(false).await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_protected_set_releases_its_members() -> Result<()> {
    for annotations in [
        json!({"policy": "DoNotTerminate"}),
        json!({SUSPEND: "true"}),
    ] {
        let scene =
            Scene::with_team(json!({"terminationPolicyAt": ".metadata.annotations.policy"}))
                .await?;
        scene.edit_team(json!({"annotations": annotations})).await?;
        // The host does not know the last state of a deselected Namespace.
        scene.edit_team(json!({"labels": {"team": null}})).await?;
        scene.remove_team().await?;
        scene.expect_end(true).await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_inventory_takes_the_annotations_of_a_deleted_namespace() -> Result<()> {
    let notice = |namespace: &str| {
        let object = member(
            CONFIG_MAP,
            "notice",
            json!({"metadata": {"namespace": namespace}}),
        );
        json!({"preTerminate": [{"name": "notify", "apply": object["object"]}]})
    };
    let scene = Scene::with_team(notice("missing")).await?;
    scene.remove_team().await?;
    scene.events("CleanupFailed").await?;
    scene.world.apply(&team(notice("team"))).await?;
    let name = scene.object_set("team").await?.unwrap().name_any();
    let skip = json!({"metadata": {"annotations": {SKIP_PRE_TERMINATE: "true"}}});
    scene
        .patch_externally(CONFIGURATOR.0, "ObjectSet", &name, skip)
        .await?;
    pass(60).await;
    assert!(scene.failure("team").await?.contains("may be gone by then"));
    scene.expect_end(false).await
}

#[tokio::test(start_paused = true)]
async fn a_deleted_configurator_follows_its_policy() -> Result<()> {
    for policy in ["Delete", "Orphan"] {
        let scene = Scene::with_team(json!({})).await?;
        let (api_version, kind) = CONFIGURATOR;
        scene.remove(CONFIGURATOR, "default").await?;
        scene.events("SetsRemain").await?;
        scene
            .patch_externally(
                api_version,
                kind,
                "default",
                json!({"spec": {"deletion": {"sets": policy}}}),
            )
            .await?;
        pass(30).await;
        assert_eq!(scene.object(api_version, kind, "default").await?, None);
        scene.expect_end(policy == "Orphan").await?;
    }
    Ok(())
}
