//! What admission made of a write is not drift, and a completed Job does not run again.

use std::sync::Arc;

use anyhow::Result;
use configurator_apiserver::{Admission, WebhookError, Webhooks};
use futures::future::BoxFuture;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::{DEPLOYMENT, deployment, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{Scene, entry};

const JOB: (&str, &str) = ("batch/v1", "Job");
const IMAGE: &str = "/spec/template/spec/containers/0/image";

/// Changes the Pod template of each new workload.
struct Mirror;

impl Webhooks for Mirror {
    fn admits(&self, group: &str, _: &str) -> bool {
        matches!(group, "apps" | "batch")
    }

    fn admit<'a>(
        &'a self,
        write: &'a mut Admission<'_>,
    ) -> BoxFuture<'a, Result<(), WebhookError>> {
        Box::pin(async move {
            if let (true, None, Some(object)) = (write.is_mutating, write.old, &mut write.object) {
                let pod = &mut object["spec"]["template"]["spec"];
                pod["nodeSelector"]["pool"] = json!("shared");
                let containers = pod["containers"].as_array_mut().unwrap();
                containers[0]["image"] = json!(format!(
                    "mirror/{}",
                    containers[0]["image"].as_str().unwrap()
                ));
                containers.push(json!({"name": "proxy", "image": "proxy:1"}));
            }
            Ok(())
        })
    }

    fn convert(&self, _: &Value, _: &str) -> Result<Option<Value>, String> {
        Ok(None)
    }
}

fn job(image: &str) -> Value {
    let pod = json!({"restartPolicy": "Never", "nodeSelector": {"os": "linux"}, "containers": [{"name": "main", "image": image}]});
    member(
        JOB,
        "migrate",
        json!({"metadata": {"labels": {"chart": "1"}}, "spec": {"template": {"spec": pod}}}),
    )
}

async fn completed(entries: Value) -> Result<Scene> {
    let scene = Scene::embedded("shop").await?;
    scene
        .servers
        .server
        .as_ref()
        .unwrap()
        .set_webhooks(Arc::new(Mirror));
    scene.owner("web", entries).await?;
    scene.until_reason("web", "Pods have succeeded").await?;
    scene
        .set_status(
            JOB.0,
            JOB.1,
            "migrate",
            json!({"conditions": [{"type": "Complete", "status": "True"}]}),
        )
        .await?;
    scene.until_state("web", "Ready").await?;
    Ok(scene)
}

/// Leaves the inventory as an earlier release wrote it.
async fn drop_receipts(scene: &Scene) -> Result<()> {
    let name = scene
        .object_set("web")
        .await?
        .unwrap()
        .metadata
        .name
        .unwrap();
    let patch = json!({"metadata": {"annotations": {"configurator.dev/receipts": null}}});
    scene
        .patch_externally("configurator.dev/v1alpha1", "ObjectSet", &name, patch)
        .await
}

#[tokio::test(start_paused = true)]
async fn a_restart_writes_no_mutated_member() -> Result<()> {
    let mut scene = completed(json!([
        merged(job("migrate:1"), json!({"recreate": true})),
        deployment("app", "app:1")
    ]))
    .await?;
    let members = async |scene: &Scene| {
        anyhow::Ok([
            scene.existing(JOB, "migrate").await?,
            scene.existing(DEPLOYMENT, "app").await?,
        ])
    };
    let before = members(&scene).await?;
    for reads in [2, 4] {
        scene = scene.restart().await?;
        pass(30).await;
        assert_eq!(members(&scene).await?, before);
        assert_eq!(
            scene
                .world
                .metric_sum("configurator_requests_total", "kubernetes"),
            reads
        );
        scene.until_state("web", "Ready").await?;
        drop_receipts(&scene).await?;
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn only_a_change_of_its_template_replaces_a_mutated_job() -> Result<()> {
    let scene = completed(json!([job("migrate:1")])).await?;
    let before = scene.existing(JOB, "migrate").await?;
    let label = json!({"metadata": {"labels": {"chart": "2"}}});
    scene.edit("person", JOB, "migrate", label.clone()).await?;
    scene
        .until_field(JOB, "migrate", "/metadata/labels/chart", json!("1"))
        .await?;
    scene
        .owner(
            "web",
            json!([merged(
                job("migrate:1"),
                json!({"recreate": true, "object": label})
            )]),
        )
        .await?;
    let after = scene
        .until_field(JOB, "migrate", "/metadata/labels/chart", json!("2"))
        .await?;
    assert_eq!(
        (&after["metadata"]["uid"], &after["spec"]),
        (&before["metadata"]["uid"], &before["spec"])
    );
    scene
        .owner(
            "web",
            json!([merged(job("migrate:2"), json!({"recreate": true}))]),
        )
        .await?;
    scene
        .until_field(JOB, "migrate", IMAGE, json!("mirror/migrate:2"))
        .await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn new_options_do_not_run_a_completed_job_again() -> Result<()> {
    let expiring = merged(
        job("migrate:1"),
        json!({"object": {"spec": {"ttlSecondsAfterFinished": 9000}}}),
    );
    for (has_expired, has_receipts) in [(false, false), (false, true), (true, false), (true, true)]
    {
        let scene = completed(json!([expiring])).await?;
        if has_expired {
            scene
                .api(JOB.0, JOB.1)
                .await?
                .delete("migrate", &DeleteParams::background())
                .await?;
        }
        let uid = async |scene: &Scene| {
            anyhow::Ok(
                json!(scene.object(JOB.0, JOB.1, "migrate").await?)["metadata"]["uid"].take(),
            )
        };
        let before = uid(&scene).await?;
        scene.suspend("web", true).await?;
        scene
            .owner(
                "web",
                json!([
                    entry("a", "1"),
                    merged(
                        expiring.clone(),
                        json!({"recreate": true, "dependsOn": ["a"]})
                    )
                ]),
            )
            .await?;
        pass(5).await;
        if !has_receipts {
            drop_receipts(&scene).await?;
        }
        let scene = scene.restart().await?;
        scene.suspend("web", false).await?;
        scene.until_state("web", "Ready").await?;
        assert_eq!(uid(&scene).await?, before);
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_job_that_a_person_deletes_runs_again() -> Result<()> {
    let scene = completed(json!([job("migrate:1")])).await?;
    scene
        .api(JOB.0, JOB.1)
        .await?
        .delete("migrate", &DeleteParams::background())
        .await?;
    scene.until_reason("web", "Pods have succeeded").await?;
    scene.world.stop().await
}
