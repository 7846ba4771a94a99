//! A stand-in for the nodes and storage that tests lack. It makes Pods ready, binds PersistentVolumeClaims and expands volumes. Tests can
//! inject failures.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim, Pod};
use k8s_openapi::api::storage::v1::StorageClass;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::task::JoinHandle;

/// The simulated infrastructure. It runs until the test drops it.
pub struct Infrastructure {
    client: Client,
    faults: Arc<Mutex<PodFaults>>,
    task: JoinHandle<()>,
}

/// The injected failures, and the Pods seen so far.
#[derive(Default)]
struct PodFaults {
    /// The names of Pods that do not become ready until the test releases them.
    held: BTreeSet<String>,
    /// The names under which the next Pod fails.
    failing: BTreeSet<String>,
    /// Versions whose image is unavailable.
    missing: BTreeSet<String>,
    /// The uids of all Pods seen, by name.
    created: BTreeMap<String, BTreeSet<String>>,
}

impl Infrastructure {
    /// Starts the infrastructure for the namespace `default`. It needs only an API.
    pub async fn start(client: Client) -> Result<Self> {
        let class: StorageClass = serde_json::from_value(json!({
            "metadata": {"name": "shared"},
            "provisioner": "example.org/shared",
            "allowVolumeExpansion": true,
        }))?;
        let params = PatchParams::apply("infrastructure").force();
        let classes: Api<StorageClass> = Api::all(client.clone());
        classes
            .patch("shared", &params, &Patch::Apply(&class))
            .await?;
        let faults: Arc<Mutex<PodFaults>> = Arc::default();
        let task = tokio::spawn(run_infrastructure(client.clone(), faults.clone()));
        Ok(Self {
            client,
            faults,
            task,
        })
    }

    /// Prevents the Pod with this name from becoming ready.
    pub fn hold(&self, pod: &str) {
        self.faults.lock().unwrap().held.insert(pod.to_owned());
    }

    /// Lets a held Pod become ready.
    pub async fn release(&self, pod: &str) -> Result<()> {
        self.faults.lock().unwrap().held.remove(pod);
        self.resync_pod(pod).await
    }

    /// Fails the next Pod with this name.
    pub fn fail(&self, pod: &str) {
        self.faults.lock().unwrap().failing.insert(pod.to_owned());
    }

    /// Marks the image of this version as unavailable.
    pub fn remove_image(&self, version: &str) {
        let mut faults = self.faults.lock().unwrap();
        faults.missing.insert(version.to_owned());
    }

    /// Marks the image of this version as available again, and updates the status of `pod`.
    pub async fn push_image(&self, version: &str, pod: &str) -> Result<()> {
        self.faults.lock().unwrap().missing.remove(version);
        self.resync_pod(pod).await
    }

    /// Returns the number of Pods created under each name.
    pub fn created(&self) -> String {
        let created = &self.faults.lock().unwrap().created;
        let lines = created
            .iter()
            .map(|(name, uids)| format!("{name}: {}", uids.len()));
        lines.collect::<Vec<_>>().join("\n")
    }

    async fn resync_pod(&self, pod: &str) -> Result<()> {
        let pods: Api<Pod> = Api::default_namespaced(self.client.clone());
        reconcile_pod(&pods, &pods.get(pod).await?, &self.faults).await
    }
}

impl Drop for Infrastructure {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn run_infrastructure(client: Client, faults: Arc<Mutex<PodFaults>>) {
    let pods: Api<Pod> = Api::default_namespaced(client.clone());
    let claims: Api<PersistentVolumeClaim> = Api::default_namespaced(client.clone());
    let seen_pods = watcher(pods.clone(), watcher::Config::default()).default_backoff();
    let seen_claims = watcher(claims.clone(), watcher::Config::default()).default_backoff();
    let mut seen = stream::select(
        seen_pods
            .applied_objects()
            .map_ok(|pod| InfrastructureEvent::Pod(pod.into()))
            .boxed(),
        seen_claims
            .applied_objects()
            .map_ok(|claim| InfrastructureEvent::Claim(claim.into()))
            .boxed(),
    );
    while let Some(seen) = seen.next().await {
        // Ignore errors, because an object that changed meanwhile triggers another event.
        let _ = match seen {
            Ok(InfrastructureEvent::Pod(pod)) => reconcile_pod(&pods, &pod, &faults).await,
            Ok(InfrastructureEvent::Claim(claim)) => {
                reconcile_claim(&client, &claims, &claim).await
            }
            Err(_) => Ok(()),
        };
    }
}

enum InfrastructureEvent {
    Pod(Box<Pod>),
    Claim(Box<PersistentVolumeClaim>),
}

async fn reconcile_pod(pods: &Api<Pod>, pod: &Pod, faults: &Mutex<PodFaults>) -> Result<()> {
    let name = pod.name_any();
    let object = serde_json::to_value(pod)?;
    let phase = object["status"]["phase"].as_str().unwrap_or_default();
    if matches!(phase, "Running" | "Failed") {
        return Ok(());
    }
    let image = object["spec"]["containers"][0]["image"].clone();
    let version = image.as_str().unwrap_or_default().rsplit(':').next();
    let status = {
        let mut faults = faults.lock().unwrap();
        let uids = faults.created.entry(name.clone()).or_default();
        uids.extend(pod.uid());
        if faults.failing.remove(&name) {
            json!({"phase": "Failed"})
        } else if faults.missing.contains(version.unwrap_or_default()) {
            let waiting = json!({"waiting": {"reason": "ImagePullBackOff"}});
            let container = json!({
                "name": "database", "image": image, "imageID": "", "ready": false, "restartCount": 0,
                "state": waiting,
            });
            json!({"phase": "Pending", "containerStatuses": [container]})
        } else if faults.held.contains(&name) {
            return Ok(());
        } else {
            let ready = json!({"type": "Ready", "status": "True"});
            json!({"phase": "Running", "conditions": [ready], "containerStatuses": null})
        }
    };
    if object["status"]["containerStatuses"] == status["containerStatuses"]
        && object["status"]["phase"] == status["phase"]
    {
        return Ok(());
    }
    let patch = json!({"metadata": {"uid": pod.uid()}, "status": status});
    pods.patch_status(&name, &PatchParams::default(), &Patch::Merge(&patch))
        .await?;
    Ok(())
}

async fn reconcile_claim(
    client: &Client,
    claims: &Api<PersistentVolumeClaim>,
    claim: &PersistentVolumeClaim,
) -> Result<()> {
    let object = serde_json::to_value(claim)?;
    let requested = &object["spec"]["resources"]["requests"]["storage"];
    if object["status"]["phase"] == "Bound" && object["status"]["capacity"]["storage"] == *requested
    {
        return Ok(());
    }
    let volume: Value = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": claim.name_any()},
        "spec": {
            "capacity": {"storage": requested},
            "accessModes": ["ReadWriteMany"],
            "storageClassName": "shared",
            "persistentVolumeReclaimPolicy": "Delete",
            "claimRef": {
                "apiVersion": "v1", "kind": "PersistentVolumeClaim",
                "namespace": "default", "name": claim.name_any(), "uid": claim.uid(),
            },
            "csi": {"driver": "example.org", "volumeHandle": claim.name_any()},
        },
    });
    let volume: DynamicObject = serde_json::from_value(volume)?;
    let volumes: Api<PersistentVolume> = Api::all(client.clone());
    let params = PatchParams::apply("infrastructure").force();
    volumes
        .patch(&claim.name_any(), &params, &Patch::Apply(&volume))
        .await?;
    // A real control plane binds claims itself, but setting the status too does no harm.
    let patch = json!({"status": {"phase": "Bound", "capacity": {"storage": requested}}});
    claims
        .patch_status(
            &claim.name_any(),
            &PatchParams::default(),
            &Patch::Merge(&patch),
        )
        .await?;
    Ok(())
}
