//! Real applications come up, roll out, roll back and survive a drain, in virtual time.

#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "a test that a benchmark shares"
)]

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use configurator_host::objects::text;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{
    Api, ApiResource, DynamicObject, EvictParams, GroupVersionKind, ListParams, Patch, PatchParams,
};
use serde_json::{Value, json};

use crate::world::{World, read};
use crate::{guests, workloads};

/// Virtual time in which any rollout of these applications ends.
const SETTLE: Duration = Duration::from_secs(20);

/// An application of the shared data.
pub struct Application {
    /// Its name.
    pub name: &'static str,
    paths: &'static [&'static str],
    workloads: usize,
}

/// Google's sample shop.
pub const ONLINE_BOUTIQUE: Application = Application {
    name: "online-boutique",
    paths: &["online-boutique.yaml"],
    workloads: 12,
};
/// The monitoring stack of the Prometheus operator.
pub const KUBE_PROMETHEUS: Application = Application {
    name: "kube-prometheus",
    paths: &[
        "kube-prometheus/manifests/setup",
        "kube-prometheus/manifests",
    ],
    workloads: 6,
};

/// Applies the application, and returns the real time of everything after that. `None` if this machine lacks the data. The clock must be paused.
///
/// # Errors
/// When the API refuses a request, or a drain does not end.
pub async fn exercise(application: &Application) -> Result<Option<Duration>> {
    let expected = application.workloads;
    let Some(objects) = manifests(application.paths)? else {
        return Ok(None);
    };
    let world = workloads::simulated().await?;
    for object in &objects {
        world.apply(object).await?;
    }
    let start = Instant::now();
    let is_workload = |object: &&Value| {
        matches!(
            text(object, "/kind"),
            "Deployment" | "StatefulSet" | "DaemonSet"
        )
    };
    let all: Vec<&Value> = objects.iter().filter(is_workload).collect();
    assert_eq!(
        (all.len(), rolled_out(&world, &all).await?),
        (expected, expected)
    );
    for (behavior, complete) in [("run", expected), ("fail", 0), ("run", expected)] {
        let patch = json!({"spec": {"template": {"metadata": {"annotations": {"workloads.configurator.dev/behavior": behavior}}}}});
        for object in &all {
            let api = api_of(&world, object);
            api.patch(
                text(object, "/metadata/name"),
                &PatchParams::default(),
                &Patch::Merge(&patch),
            )
            .await?;
        }
        assert_eq!(rolled_out(&world, &all).await?, complete, "{behavior}");
    }
    drain(&world).await?;
    assert_eq!(rolled_out(&world, &all).await?, expected);
    Ok(Some(start.elapsed()))
}

fn api_of(world: &World, workload: &Value) -> Api<DynamicObject> {
    let kind = GroupVersionKind::gvk("apps", "v1", text(workload, "/kind"));
    Api::namespaced_with(
        world.client.clone(),
        text(workload, "/metadata/namespace"),
        &ApiResource::from_gvk(&kind),
    )
}

/// Reads files and folders of the shared data. `None` if this machine does not have them.
fn manifests(paths: &[&str]) -> Result<Option<Vec<Value>>> {
    let mut files = Vec::new();
    for path in paths {
        match guests::shared_data(path) {
            None => return Ok(None),
            Some(path) if path.is_dir() => {
                files.extend(std::fs::read_dir(path)?.map(|entry| entry.unwrap().path()))
            }
            Some(path) => files.push(path),
        }
    }
    let mut objects = Vec::new();
    for file in files.iter().filter(|file| file.is_file()) {
        for document in serde_saphyr::from_multiple::<Value>(&read(file)?)? {
            objects.extend(
                document["items"]
                    .as_array()
                    .cloned()
                    .unwrap_or_else(|| vec![document]),
            );
        }
    }
    objects.retain(Value::is_object);
    for object in &mut objects {
        if matches!(
            text(object, "/kind"),
            "Deployment" | "Service" | "ServiceAccount"
        ) && object["metadata"]["namespace"].is_null()
        {
            object["metadata"]["namespace"] = json!("default");
        }
    }
    Ok(Some(objects))
}

/// Counts the workloads whose Pods are all up to date and available.
async fn rolled_out(world: &World, workloads: &[&Value]) -> Result<usize> {
    tokio::time::sleep(SETTLE).await;
    let mut complete = 0;
    for object in workloads {
        let api = api_of(world, object);
        let live = api.get(text(object, "/metadata/name")).await?;
        let status = &live.data["status"];
        ensure!(
            status["observedGeneration"].as_i64() == live.metadata.generation,
            "{status}"
        );
        let (wanted, fields) = match text(object, "/kind") {
            "DaemonSet" => (
                &json!(3),
                [
                    "currentNumberScheduled",
                    "updatedNumberScheduled",
                    "numberAvailable",
                ],
            ),
            _ => (
                &live.data["spec"]["replicas"],
                ["replicas", "updatedReplicas", "availableReplicas"],
            ),
        };
        complete += usize::from(fields.iter().all(|field| status[field] == *wanted));
    }
    Ok(complete)
}

/// Drains the Node of the first Pod that no DaemonSet owns.
async fn drain(world: &World) -> Result<()> {
    let movable = async |fields: &str| {
        let mut pods = Api::<Pod>::all(world.client.clone())
            .list(&ListParams::default().fields(fields))
            .await?
            .items;
        pods.retain(|pod| pod.owner_references()[0].kind != "DaemonSet");
        anyhow::Ok(pods)
    };
    let node = movable("")
        .await?
        .remove(0)
        .spec
        .unwrap()
        .node_name
        .unwrap();
    world.apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": node}, "spec": {"unschedulable": true}})).await?;
    let on_node = format!("spec.nodeName={node}");
    for pod in movable(&on_node).await? {
        let pods: Api<Pod> = Api::namespaced(world.client.clone(), &pod.namespace().unwrap());
        pods.evict(&pod.name_any(), &EvictParams::default()).await?;
        tokio::time::sleep(SETTLE).await;
    }
    ensure!(
        movable(&on_node).await?.is_empty(),
        "Pods came back to {node}"
    );
    Ok(())
}
