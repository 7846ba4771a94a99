//! Other clients that write the same objects concurrently.

use anyhow::Result;
use configurator_core::backoff::mix;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use crate::faults::scene::{Options, Scene, pod};

/// The number of competing writers.
const WRITERS: usize = 8;
/// The number of the host's objects that the competing writers also write.
const CONTESTED: usize = 8;
/// The number of conflicts that the host must encounter.
const CONFLICTS: usize = 8;

/// Eight other clients repeatedly take the same field of the same objects, and release it at the end.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_although_other_clients_write_the_same_objects() -> Result<()> {
    let options = Options {
        // While other clients own the field, the host can only retry.
        retry: json!({"maxAttempts": 100, "initialDelay": "200ms", "maxDelay": "1s"}),
        ..Options::default()
    };
    let scene = Scene::start("storm", options).await?;
    let stop = CancellationToken::new();
    let mut writers = Vec::new();
    for writer in 0..WRITERS {
        let (config_maps, stop) = (scene.config_maps(), stop.clone());
        writers.push(tokio::spawn(async move {
            let params = PatchParams::apply(&format!("writer-{writer}")).force();
            let write = async |object: usize, data: Option<Value>| {
                let name = format!("{}-config", pod(object));
                let mut body =
                    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
                // Applying an empty map would take ownership of the empty map.
                if let Some(data) = data {
                    body["data"] = data;
                }
                match config_maps
                    .patch(&name, &params, &Patch::Apply(&body))
                    .await
                {
                    // The writers also conflict with each other.
                    Err(kube::Error::Api(status)) if status.code == 409 => Ok(()),
                    written => written.map(drop),
                }
            };
            let mut round = writer as u64;
            while !stop.is_cancelled() {
                round = mix(round);
                let data = json!({"level": format!("writer {writer}")});
                write((round % CONTESTED as u64) as usize, Some(data)).await?;
            }
            for object in 0..CONTESTED {
                write(object, None).await?;
            }
            anyhow::Ok(())
        }));
    }
    scene.create().await?;
    let conflicts = scene
        .world
        .until("conflicts", || async {
            Ok(scene.responses_with_status(409)? >= CONFLICTS)
        })
        .await;
    stop.cancel();
    for writer in writers {
        writer.await??;
    }
    conflicts?;
    scene.change_and_delete().await?;
    scene.converges(0).await
}
