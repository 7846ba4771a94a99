//! The host destroys nothing that should stay.

use anyhow::Result;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{DEPLOYMENT, buckets, deployment, member};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both};

const NAMESPACE: (&str, &str) = ("v1", "Namespace");

fn data_in(namespace: &str) -> Value {
    member(
        CONFIG_MAP,
        "data",
        json!({"metadata": {"namespace": namespace}}),
    )
}

fn retained(entry: Value) -> Value {
    merged(entry, json!({"onDelete": "retain"}))
}

async fn assert_kept(scene: &Scene, namespace: &str, reason: &str) -> Result<()> {
    let events = scene.events("ContainerKept").await?;
    assert!(
        events[0].ends_with(&format!("ConfigMap {namespace}/data, which is {reason}")),
        "{events:?}"
    );
    assert_eq!(
        scene.existing(NAMESPACE, namespace).await?["status"]["phase"],
        "Active"
    );
    Ok(())
}

on_both!(
    a_retained_member_keeps_its_namespace,
    async |scene: Scene| {
        scene
            .apply_until_ready(json!([
                member(NAMESPACE, "kept", json!({})),
                retained(data_in("kept"))
            ]))
            .await?;
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert_kept(&scene, "kept", "retained").await?;
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn a_member_that_was_released_earlier_keeps_its_namespace() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let namespace = member(NAMESPACE, "kept", json!({}));
    scene
        .apply_until_ready(json!([namespace, retained(data_in("kept"))]))
        .await?;
    scene.owner("web", json!([namespace])).await?;
    scene
        .until_status("web", "one member", |status| status.objects == 1)
        .await?;
    let scene = scene.restart().await?;
    scene.delete_owner("web").await?;
    assert_kept(&scene, "kept", "retained").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_prune_and_its_plan_keep_the_namespace_of_a_desired_member() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene
        .apply_until_ready(json!([
            member(NAMESPACE, "kept", json!({})),
            data_in("kept")
        ]))
        .await?;
    let plan = scene
        .world
        .previewer
        .plan(scene.request_with_entries(json!([data_in("kept")])))
        .await?;
    assert!(
        scene.render(&plan).contains("Namespace kept is kept"),
        "{}",
        scene.render(&plan)
    );
    scene.owner("web", json!([data_in("kept")])).await?;
    assert_kept(&scene, "kept", "still desired").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_member_of_another_set_keeps_its_namespace() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene
        .apply_until_ready(json!([member(NAMESPACE, "kept", json!({}))]))
        .await?;
    scene.owner("other", json!([data_in("kept")])).await?;
    scene.until_state("other", "Ready").await?;
    scene.delete_owner("web").await?;
    assert_kept(&scene, "kept", "a member of another set").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_retained_object_keeps_its_definition() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.allow_all().await?;
    let kind = ("kept.example/v1", "Bucket");
    let definition = json!({"name": "definition", "object": buckets("kept.example", 1)});
    scene
        .apply_until_ready(json!([
            definition,
            retained(member(kind, "photos", json!({})))
        ]))
        .await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    scene.existing(kind, "photos").await?;
    scene.world.stop().await
}

on_both!(
    an_orphaning_deletion_keeps_the_members,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "1")])).await?;
        scene
            .api("v1", "ConfigMap")
            .await?
            .delete("web", &DeleteParams::orphan())
            .await?;
        scene.until_gone("web").await?;
        assert_eq!(
            scene.existing(CONFIG_MAP, "a").await?["metadata"]["labels"],
            Value::Null
        );
        scene.world.stop().await
    }
);

on_both!(
    an_invalid_replacement_deletes_nothing,
    async |scene: Scene| {
        let app = merged(deployment("app", "app:1"), json!({"recreate": true}));
        scene.apply_until_ready(json!([app])).await?;
        let uid = scene.existing(DEPLOYMENT, "app").await?["metadata"]["uid"].take();
        let typo = json!({"object": {"spec": {"selector": {"matchLabels": {"app": "pap"}}}}});
        scene.owner("web", json!([merged(app, typo)])).await?;
        scene.until_reason("web", "refuses its replacement").await?;
        assert_eq!(
            scene.existing(DEPLOYMENT, "app").await?["metadata"]["uid"],
            uid
        );
        scene.world.stop().await
    }
);

on_both!(a_storage_class_is_recreated, async |scene: Scene| {
    scene.allow_all().await?;
    let kind = ("storage.k8s.io/v1", "StorageClass");
    for provisioner in ["example.org/old", "example.org/new"] {
        let class = member(kind, "recreated", json!({"provisioner": provisioner}));
        scene
            .owner("web", json!([merged(class, json!({"recreate": true}))]))
            .await?;
        scene
            .until_field(kind, "recreated", "/provisioner", json!(provisioner))
            .await?;
    }
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn a_retained_claim_is_not_recreated() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let claim = |class: &str| {
        let spec = json!({"storageClassName": class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
        merged(
            retained(member(
                ("v1", "PersistentVolumeClaim"),
                "disk",
                json!({"spec": spec}),
            )),
            json!({"recreate": true, "readyWhen": "exists"}),
        )
    };
    scene.apply_until_ready(json!([claim("slow")])).await?;
    scene.owner("web", json!([claim("fast")])).await?;
    scene.until_reason("web", "is retained").await?;
    scene.world.stop().await
}
