//! The replacement of a member destroys nothing.

use anyhow::Result;
use serde_json::{Value, json};

use super::{deployment, member};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both};

pub(super) const STATEFUL_SET: (&str, &str) = ("apps/v1", "StatefulSet");
const CLAIM: (&str, &str) = ("v1", "PersistentVolumeClaim");

fn storage(size: &str) -> Value {
    json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}})
}

pub(super) fn database(size: &str) -> Value {
    let spec = json!({
        "replicas": null, "serviceName": "db", "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": storage(size)}],
    });
    merged(
        deployment("db", "db:1"),
        json!({"recreate": true, "object": {"kind": "StatefulSet", "spec": spec}}),
    )
}

on_both!(
    a_stateful_set_keeps_its_dependents_and_its_count,
    async |scene: Scene| {
        scene.apply_until_ready(json!([database("1Gi")])).await?;
        scene
            .edit(
                "scaler",
                STATEFUL_SET,
                "db",
                json!({"spec": {"replicas": 3}}),
            )
            .await?;
        let template = json!({"metadata": {"annotations": {"restartedAt": "1"}}, "spec": {"containers": [{"name": "proxy", "image": "proxy:1"}, {"name": "main", "env": [{"name": "A", "value": "1"}]}]}});
        scene
            .edit(
                "injector",
                STATEFUL_SET,
                "db",
                json!({"spec": {"template": template}}),
            )
            .await?;
        let before = scene.existing(STATEFUL_SET, "db").await?;
        let uid = &before["metadata"]["uid"];
        let metadata = json!({"namespace": scene.name, "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": uid, "blockOwnerDeletion": true}]});
        scene
            .world
            .apply(
                &member(
                    CLAIM,
                    "disk",
                    json!({"metadata": metadata, "spec": storage("1Gi")}),
                )["object"],
            )
            .await?;
        scene.owner("web", json!([database("2Gi")])).await?;
        let after = scene
            .until_field(
                STATEFUL_SET,
                "db",
                "/spec/volumeClaimTemplates/0/spec/resources/requests/storage",
                json!("2Gi"),
            )
            .await?;
        assert_eq!(after["spec"]["replicas"], 3);
        assert_eq!(after["spec"]["template"], before["spec"]["template"]);
        let claim = scene.existing(CLAIM, "disk").await?;
        assert_eq!(
            json!([
                claim["metadata"]["ownerReferences"],
                claim["metadata"]["deletionTimestamp"]
            ]),
            json!([null, null])
        );
        let mut renamed = database("2Gi");
        renamed["object"]["spec"]["volumeClaimTemplates"][0]["metadata"]["name"] = json!("logs");
        scene.owner("web", json!([renamed])).await?;
        scene.until_reason("web", "has another name").await?;
        let templates = json!([{"metadata": {"name": "data"}, "spec": storage("2Gi")}, {"metadata": {"name": "logs"}, "spec": storage("2Gi")}]);
        renamed["object"]["spec"]["volumeClaimTemplates"] = templates;
        scene.owner("web", json!([renamed])).await?;
        scene.until_reason("web", "a new claim template").await?;
        let labels = json!({"tier": "data"});
        let spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}}});
        scene
            .owner(
                "web",
                json!([merged(database("2Gi"), json!({"object": {"spec": spec}}))]),
            )
            .await?;
        scene.until_reason("web", "does not match its Pods").await?;
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn keep_volumes_unties_the_claims_of_a_stateful_set() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene
        .owner_of_set(
            "web",
            json!({"entries": [database("1Gi")], "terminationPolicy": "KeepVolumes"}),
        )
        .await?;
    scene.until_state("web", "Ready").await?;
    let uid = &scene.existing(STATEFUL_SET, "db").await?["metadata"]["uid"];
    let owner =
        json!({"apiVersion": STATEFUL_SET.0, "kind": STATEFUL_SET.1, "name": "db", "uid": uid});
    let metadata = json!({"namespace": "shop", "ownerReferences": [owner]});
    let tied = json!({"metadata": metadata, "spec": storage("1Gi")});
    (scene
        .world
        .apply(&member(CLAIM, "data-db-0", tied)["object"]))
    .await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    assert!(!scene.has(STATEFUL_SET, "db").await?);
    let claim = scene.existing(CLAIM, "data-db-0").await?;
    assert!(claim["metadata"]["ownerReferences"].is_null(), "{claim}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_bound_claim_is_not_recreated() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let claim = |class: &str| {
        merged(
            member(CLAIM, "disk", json!({"spec": storage("1Gi")})),
            json!({"recreate": true, "readyWhen": "exists", "object": {"spec": {"storageClassName": class}}}),
        )
    };
    scene.apply_until_ready(json!([claim("slow")])).await?;
    scene
        .edit(
            "binder",
            CLAIM,
            "disk",
            json!({"spec": {"volumeName": "a"}}),
        )
        .await?;
    scene.owner("web", json!([claim("fast")])).await?;
    scene.until_reason("web", "its data would be lost").await?;
    scene.world.stop().await
}

on_both!(
    an_unchanged_entry_repairs_what_is_mutable,
    async |scene: Scene| {
        let labeled = merged(
            entry("a", "1"),
            json!({"recreate": true, "object": {"metadata": {"labels": {"team": "a"}}}}),
        );
        scene.apply_until_ready(json!([labeled])).await?;
        scene.edit("person", CONFIG_MAP, "a", json!({"metadata": {"labels": {"team": "b"}}, "data": {"text": "locked"}, "immutable": true})).await?;
        let events = scene.events("DriftKept").await?;
        assert!(events[0].contains("at /data/text, which"), "{events:?}");
        let live = scene.existing(CONFIG_MAP, "a").await?;
        assert_eq!(
            json!([live["metadata"]["labels"]["team"], live["data"]["text"]]),
            json!(["a", "locked"])
        );
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await
    }
);

on_both!(
    a_refusal_shows_the_cause_and_the_option,
    async |scene: Scene| {
        let job = |image: &str| {
            let pod = json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": image, "args": ["a".repeat(2000)]}]});
            json!([merged(
                member(
                    ("batch/v1", "Job"),
                    "seed",
                    json!({"spec": {"template": {"spec": pod}}})
                ),
                json!({"readyWhen": "exists"})
            )])
        };
        scene.apply_until_ready(job("seed:1")).await?;
        scene.owner("web", job("seed:2")).await?;
        for text in [
            scene.until_state("web", "Failed").await?.waiting_for,
            scene.failure("web").await?,
        ] {
            assert!(
                ["spec.template", "field is immutable", "`on-immutable`"]
                    .iter()
                    .all(|part| text.contains(part)),
                "{text}"
            );
        }
        scene.world.stop().await
    }
);
