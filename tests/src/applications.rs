//! Checks that real applications start, roll out, roll back and survive a drain, in virtual or real time.

#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    reason = "test code that a benchmark also uses"
)]

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_host::workloads::install;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{
    Api, ApiResource, DynamicObject, EvictParams, GroupVersionKind, ListParams, Patch, PatchParams,
};
use serde_json::{Value, json};

use crate::workloads;
use crate::world::{World, read, until};

/// The virtual time within which any rollout of these applications completes.
const SETTLE: Duration = Duration::from_secs(20);

/// An application with third-party manifests.
pub struct Application {
    /// The name of the application.
    pub name: &'static str,
    paths: &'static [&'static str],
    workloads: usize,
}

impl Application {
    /// Returns the objects, in an order in which an API accepts them.
    ///
    /// # Errors
    /// Fails if a file cannot be read or is not valid YAML.
    pub fn manifests(&self) -> Result<Vec<Value>> {
        manifests(self.paths)
    }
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

/// The clock of the simulated cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Time {
    /// Virtual time. The clock of the runtime must be paused.
    Virtual,
    /// Wall-clock time.
    Real,
}

impl Time {
    async fn start(self) -> Result<World> {
        if self == Self::Virtual {
            return workloads::simulated().await;
        }
        let world = World::start().await?;
        install(&world.client).await?;
        Ok(world)
    }

    /// Waits until `observe` returns the expected value. In virtual time, it must do so after exactly [`SETTLE`].
    async fn wait_for<T, F>(self, expected: T, observe: impl Fn() -> F) -> Result<()>
    where
        T: PartialEq + Debug,
        F: Future<Output = Result<T>>,
    {
        if self == Self::Real {
            let description = format!("{expected:?}");
            return until(&description, || async { Ok(observe().await? == expected) }).await;
        }
        tokio::time::sleep(SETTLE).await;
        let found = observe().await?;
        ensure!(found == expected, "expected {expected:?}, found {found:?}");
        Ok(())
    }
}

/// The real time that [`exercise`] took.
pub struct Elapsed {
    /// The time to start the cluster and apply the manifests.
    pub setup: Duration,
    /// The time of the setup, the rollouts and the drain.
    pub total: Duration,
}

/// The numbers of workloads in each state.
#[derive(Debug, Default, PartialEq)]
struct Rollouts {
    /// Workloads whose controller has observed the current generation.
    observed: usize,
    /// Workloads whose Pods are all up to date and available.
    complete: usize,
    /// Workloads with at least one Pod in `CrashLoopBackOff`.
    crashing: usize,
}

/// Starts a cluster, applies the application, rolls it out three times, and drains a Node.
///
/// # Errors
/// Fails if the API refuses a request, or a rollout or the drain does not end as expected.
pub async fn exercise(application: &Application, time: Time) -> Result<Elapsed> {
    let expected = application.workloads;
    let objects = manifests(application.paths)?;
    let start = Instant::now();
    let world = time.start().await?;
    for object in &objects {
        world.apply(object).await?;
    }
    let setup = start.elapsed();
    let is_workload = |object: &&Value| {
        matches!(
            text(object, "/kind"),
            "Deployment" | "StatefulSet" | "DaemonSet"
        )
    };
    let all: Vec<&Value> = objects.iter().filter(is_workload).collect();
    assert_eq!(all.len(), expected);
    let observe = || rollouts(&world, &all);
    let rollouts_with = |complete: usize| Rollouts {
        observed: expected,
        complete,
        crashing: expected - complete,
    };
    time.wait_for(rollouts_with(expected), observe).await?;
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
        time.wait_for(rollouts_with(complete), observe).await?;
    }
    drain(&world, time).await?;
    time.wait_for(rollouts_with(expected), observe).await?;
    let total = start.elapsed();
    Ok(Elapsed { setup, total })
}

fn api_of(world: &World, workload: &Value) -> Api<DynamicObject> {
    let kind = GroupVersionKind::gvk("apps", "v1", text(workload, "/kind"));
    Api::namespaced_with(
        world.client.clone(),
        text(workload, "/metadata/namespace"),
        &ApiResource::from_gvk(&kind),
    )
}

/// Reads files and folders of the third-party manifests.
fn manifests(paths: &[&str]) -> Result<Vec<Value>> {
    let mut files = Vec::new();
    for path in paths {
        match configurator_tiers::data(path) {
            path if path.is_dir() => {
                files.extend(std::fs::read_dir(path)?.map(|entry| entry.unwrap().path()))
            }
            path => files.push(path),
        }
    }
    let mut objects = Vec::new();
    for file in files.iter().filter(|file| file.is_file()) {
        for document in configurator_yaml::from_multiple::<Value>(&read(file)?)? {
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
    Ok(objects)
}

async fn rollouts(world: &World, workloads: &[&Value]) -> Result<Rollouts> {
    let mut counts = Rollouts::default();
    for object in workloads {
        let api = api_of(world, object);
        let live = api.get(text(object, "/metadata/name")).await?;
        let status = &live.data["status"];
        counts.observed +=
            usize::from(status["observedGeneration"].as_i64() == live.metadata.generation);
        let (replicas, fields) = match text(object, "/kind") {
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
        counts.complete += usize::from(fields.iter().all(|field| status[field] == *replicas));
    }
    let mut crashing = pods(world, "").await?;
    crashing.retain(|pod| {
        text(
            &pod.data,
            "/status/containerStatuses/0/state/waiting/reason",
        ) == "CrashLoopBackOff"
    });
    let owners = crashing.iter().map(|pod| &pod.owner_references()[0].uid);
    counts.crashing = BTreeSet::from_iter(owners).len();
    Ok(counts)
}

async fn pods(world: &World, fields: &str) -> Result<Vec<DynamicObject>> {
    let api = Api::<DynamicObject>::all_with(world.client.clone(), &ApiResource::erase::<Pod>(&()));
    Ok(api.list(&ListParams::default().fields(fields)).await?.items)
}

/// Returns the Pods that no DaemonSet owns.
async fn evictable_pods(world: &World, fields: &str) -> Result<Vec<DynamicObject>> {
    let mut found = pods(world, fields).await?;
    found.retain(|pod| pod.owner_references()[0].kind != "DaemonSet");
    Ok(found)
}

/// Drains the Node of the first Pod that no DaemonSet owns.
async fn drain(world: &World, time: Time) -> Result<()> {
    let before = evictable_pods(world, "").await?;
    let node = text(&before[0].data, "/spec/nodeName");
    world.apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": node}, "spec": {"unschedulable": true}})).await?;
    let on_node = format!("spec.nodeName={node}");
    for pod in evictable_pods(world, &on_node).await? {
        let api: Api<Pod> = Api::namespaced(world.client.clone(), &pod.namespace().unwrap());
        until("the eviction is allowed", || async {
            match api.evict(&pod.name_any(), &EvictParams::default()).await {
                Ok(_) => Ok(true),
                // In real time, the disruption budget may not yet count the replacement of the previous Pod.
                Err(kube::Error::Api(status)) if status.code == 429 && time == Time::Real => {
                    Ok(false)
                }
                Err(error) => Err(error.into()),
            }
        })
        .await?;
        let running =
            || async { anyhow::Ok(evictable_pods(world, "status.phase=Running").await?.len()) };
        time.wait_for(before.len(), running).await?;
    }
    ensure!(
        evictable_pods(world, &on_node).await?.is_empty(),
        "Pods came back to {node}"
    );
    Ok(())
}
