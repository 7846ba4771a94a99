//! Ready, finished and safe to prune are three things.

use anyhow::{Context as _, Result, ensure};
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{CONFIGURATOR, DEPLOYMENT, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};

const STATEFUL_SET: (&str, &str) = ("apps/v1", "StatefulSet");
const JOB: (&str, &str) = ("batch/v1", "Job");
const SERVICE: (&str, &str) = ("v1", "Service");

/// Returns the entry `db` with three replicas. `spec` is a merge patch for its spec.
pub fn workload(kind: (&str, &str), spec: Value) -> Value {
    let labels = json!({"app": "db"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": "db:1"}]}});
    let base = json!({"replicas": 3, "selector": {"matchLabels": labels}, "template": template});
    member(kind, "db", json!({"spec": merged(base, spec)}))
}

/// Reports the Pods of `db` as its controller would.
async fn report(scene: &Scene, kind: (&str, &str), ready: u32, updated: u32) -> Result<()> {
    pass(2).await;
    let generation = scene.existing(kind, "db").await?["metadata"]["generation"].take();
    let counts = json!({"observedGeneration": generation, "replicas": 3, "readyReplicas": ready, "availableReplicas": ready, "updatedReplicas": updated});
    let rest = match kind {
        DEPLOYMENT => {
            json!({"conditions": [{"type": "Available", "status": "True"}, {"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable"}]})
        }
        _ => {
            json!({"currentReplicas": 3, "currentRevision": "a", "updateRevision": if updated == 3 { "a" } else { "b" }})
        }
    };
    scene
        .set_status(kind.0, kind.1, "db", merged(counts, rest))
        .await
}

#[tokio::test(start_paused = true)]
async fn on_delete_needs_ready_pods_and_old_pods_keep_their_settings() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let db = workload(
        STATEFUL_SET,
        json!({"updateStrategy": {"type": "OnDelete"}}),
    );
    let set = |settings| json!([db, entry(settings, ""), entry_after("client", "", &["db"])]);
    scene.owner("web", set("settings-1")).await?;
    report(&scene, STATEFUL_SET, 0, 3).await?;
    scene.until_reason("web", "0 of 3").await?;
    ensure!(scene.config_map("client").await?.is_none());

    report(&scene, STATEFUL_SET, 3, 1).await?;
    scene.until_state("web", "Ready").await?;
    scene.owner("web", set("settings-2")).await?;
    let waiting = scene.until_reason("web", "the prune of ConfigMap").await?;
    ensure!(waiting.state == "Ready", "{waiting:?}");
    let scene = scene.restart().await?;
    pass(600).await;
    ensure!(scene.config_map("settings-1").await?.is_some());
    report(&scene, STATEFUL_SET, 3, 3).await?;
    scene.until_gone("settings-1").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_held_rollout_is_not_ready_and_prunes_nothing() -> Result<()> {
    let partition = json!({"updateStrategy": {"rollingUpdate": {"partition": 2}}});
    for (kind, hold, reason) in [
        (DEPLOYMENT, json!({"paused": true}), "it is paused"),
        (STATEFUL_SET, partition, "its partition is 2"),
    ] {
        let scene = Scene::embedded("shop").await?;
        let set = |settings| json!([workload(kind, hold.clone()), entry(settings, "kept")]);
        scene.owner("web", set("settings-1")).await?;
        report(&scene, kind, 3, 3).await?;
        scene.until_state("web", "Ready").await?;
        report(&scene, kind, 3, 1).await?;
        scene.until_reason("web", reason).await?;
        scene.owner("web", set("settings-2")).await?;
        let waiting = scene.until_reason("web", "the prune of ConfigMap").await?;
        ensure!(waiting.state == "Progressing", "{waiting:?}");

        let edit = json!({"data": {"text": "edited"}});
        scene
            .patch_externally("v1", "ConfigMap", "settings-2", edit)
            .await?;
        scene
            .until_field(CONFIG_MAP, "settings-2", "/data/text", json!("kept"))
            .await?;
        ensure!(scene.config_map("settings-1").await?.is_some());
        report(&scene, kind, 3, 3).await?;
        scene.until_gone("settings-1").await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_unready_dependency_holds_back_changes_but_no_repairs() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let db = workload(STATEFUL_SET, json!({}));
    let set = |text| json!([db, entry_after("client", text, &["db"])]);
    let until_text = async |text: &str| {
        scene
            .until_field(CONFIG_MAP, "client", "/data/text", json!(text))
            .await
    };
    scene.owner("web", set("1")).await?;
    report(&scene, STATEFUL_SET, 3, 3).await?;
    until_text("1").await?;
    report(&scene, STATEFUL_SET, 2, 3).await?;
    scene.until_reason("web", "2 of 3").await?;
    scene.delete_owner("client").await?;
    until_text("1").await?;

    scene.owner("web", set("2")).await?;
    pass(60).await;
    until_text("1").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_failed_job_stays_failed_after_it_expires() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let job = |image: &str| {
        let pod =
            json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": image}]});
        let spec = json!({"ttlSecondsAfterFinished": 5, "template": {"spec": pod}});
        json!([member(JOB, "migrate", json!({"spec": spec}))])
    };
    let until_image = async |scene: &Scene, image: &str| {
        let pointer = "/spec/template/spec/containers/0/image";
        scene
            .until_field(JOB, "migrate", pointer, json!(image))
            .await
    };
    let fail_and_expire = async |scene: &Scene| {
        pass(1).await;
        let failed = json!({"conditions": [{"type": "Failed", "status": "True"}]});
        scene.set_status(JOB.0, JOB.1, "migrate", failed).await?;
        pass(5).await;
        let jobs = scene.api(JOB.0, JOB.1).await?;
        jobs.delete("migrate", &DeleteParams::background()).await?;
        pass(5).await;
        scene.until_reason("web", "has expired since").await
    };
    scene.owner("web", job("migrate:1")).await?;
    until_image(&scene, "migrate:1").await?;
    fail_and_expire(&scene).await.context("the first Job")?;
    let scene = scene.restart().await?;
    pass(1200).await;
    assert_eq!(scene.object(JOB.0, JOB.1, "migrate").await?, None);
    scene.until_state("web", "Failed").await?;

    let retry = json!({"metadata": {"annotations": {"configurator.dev/retry": "now"}}});
    let configurators = scene.world.objects(CONFIGURATOR.0, CONFIGURATOR.1, "");
    let patch = kube::api::Patch::Merge(retry);
    (configurators
        .await?
        .patch("shop", &Default::default(), &patch))
    .await?;
    until_image(&scene, "migrate:1").await?;
    fail_and_expire(&scene).await?;
    pass(120).await;
    assert_eq!(scene.object(JOB.0, JOB.1, "migrate").await?, None);
    scene.owner("web", job("migrate:2")).await?;
    until_image(&scene, "migrate:2").await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn every_run_knows_the_last_tick() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let script =
        json!({"desiredAt": null, "desired": {"entries": [entry("backup", "{lastTick}")]}});
    let watch = json!({"schedule": {"cron": "*/10 * * * *"}});
    let spec = json!({"watch": watch, "parameters": {"root": script}});
    scene.with_spec(spec).await?;
    scene.owner("web", json!([])).await?;
    let tick = async |scene: &Scene| {
        pass(60).await;
        anyhow::Ok(scene.existing(CONFIG_MAP, "backup").await?["data"]["text"].take())
    };
    assert_eq!(tick(&scene).await?, "");
    pass(600).await;
    scene.annotate("web", "edited", Some("yes")).await?;
    assert_eq!(tick(&scene).await?, "2026-01-01T00:10:00.000Z");
    let scene = scene.restart().await?;
    assert_eq!(tick(&scene).await?, "2026-01-01T00:10:00.000Z");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_set_of_a_deselected_owner_is_untended() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("a", "")])).await?;
    let label = async |value: &str| {
        let patch = json!({"metadata": {"labels": {"scene": value}}});
        scene
            .patch_externally("v1", "ConfigMap", "web", patch)
            .await
    };
    label("other").await?;
    scene.until_state("web", "Untended").await?;
    ensure!(scene.events("SetUntended").await?.len() == 1);
    label("shop").await?;
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
}

on_both!(a_service_does_not_stay_headless, async |scene: Scene| {
    let service = |address: Value, recreate: bool| {
        let spec = merged(
            json!({"ports": [{"port": 80}]}),
            json!({"clusterIP": address}),
        );
        let entry = member(SERVICE, "front", json!({"spec": spec}));
        json!([merged(entry, json!({"recreate": recreate}))])
    };
    scene
        .apply_until_ready(service(json!("None"), false))
        .await?;
    scene.owner("web", service(Value::Null, false)).await?;
    scene.until_reason("web", "clusterIP is immutable").await?;
    scene.apply_until_ready(service(Value::Null, true)).await?;
    ensure!(scene.existing(SERVICE, "front").await?["spec"]["clusterIP"] != "None");
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn a_failed_entry_names_the_prune_that_it_holds_back() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.apply_until_ready(json!([entry("old", "")])).await?;
    let failing = merged(entry("new", ""), json!({"failedWhen": "true"}));
    scene.owner("web", json!([failing])).await?;
    let failure = scene.failure("web").await?;
    for part in ["shop/old", "\"new\"", "pruneEarly"] {
        ensure!(failure.contains(part), "{failure}");
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_requeue_keeps_its_pace_while_a_member_is_unready() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene.define_things().await?;
    let entries = [workload(STATEFUL_SET, json!({})), entry("token", "{now}")];
    let script = json!({"desiredAt": null, "desired": {"entries": entries}, "status": {"at": "{now}"}, "againAfterMs": 6000});
    let watch = json!({"apiVersion": super::THING.0, "kind": super::THING.1});
    let spec = json!({"watch": watch, "statusConditions": true, "parameters": {"root": script}});
    scene.with_spec(spec).await?;
    let metadata = json!({"metadata": {"namespace": "shop", "labels": {"scene": "shop"}}});
    let owner = member(super::THING, "web", metadata);
    scene.world.apply(&owner["object"]).await?;
    pass(300).await;
    for _ in 0..3 {
        let before = scene.existing(CONFIG_MAP, "token").await?;
        pass(7).await;
        ensure!(scene.existing(CONFIG_MAP, "token").await? != before);
    }
    scene.world.stop().await
}
