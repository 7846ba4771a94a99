//! Stands in for the scheduler, a volume provisioner and a load balancer. KWOK then lets the Pods become ready.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use configurator_tests::polling::Polling;
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim, Pod, Service};
use kube::api::{ListParams, Patch, PatchParams, PostParams};
use kube::{Api, Client, Resource as _, ResourceExt as _};
use serde_json::{Value, json};

use crate::deploy::cluster::Cluster;

/// As in most clusters, a claim gets its volume only when a Pod needs it.
const OBJECTS: &str = "
apiVersion: v1
kind: Node
metadata: {name: node, labels: {kubernetes.io/os: linux}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks, annotations: {storageclass.kubernetes.io/is-default-class: 'true'}}
provisioner: example.org/disks
volumeBindingMode: WaitForFirstConsumer
";

#[derive(Clone)]
pub struct Infrastructure {
    client: Client,
    holds_jobs: Arc<AtomicBool>,
}

impl Infrastructure {
    /// Starts a task that runs until the test ends.
    pub fn start(cluster: &Cluster) -> Self {
        cluster.kubectl("apply --server-side -f -", OBJECTS);
        let infrastructure = Self {
            client: cluster.client.clone(),
            holds_jobs: Arc::default(),
        };
        let task = infrastructure.clone();
        tokio::spawn(async move {
            let mut polling = Polling::start();
            loop {
                if let Err(error) = task.schedule().await.and(task.assign_addresses().await) {
                    eprintln!("the infrastructure retries: {error}");
                }
                polling.pause().await;
            }
        });
        infrastructure
    }

    /// Keeps the Pods of Jobs pending, or lets them run.
    pub fn hold_jobs(&self, holds: bool) {
        self.holds_jobs.store(holds, Ordering::SeqCst);
    }

    async fn schedule(&self) -> kube::Result<()> {
        let pending = ListParams::default().fields("spec.nodeName=");
        for pod in Api::<Pod>::all(self.client.clone()).list(&pending).await? {
            if pod.labels().contains_key("job-name") && self.holds_jobs.load(Ordering::SeqCst) {
                continue;
            }
            let (name, namespace) = (pod.name_any(), pod.namespace().unwrap());
            let volumes = pod.spec.unwrap().volumes.into_iter().flatten();
            for volume in volumes {
                if let Some(claim) = volume.persistent_volume_claim {
                    self.provision(&namespace, &claim.claim_name).await?;
                }
            }
            let binding = json!({"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": {"name": "node"}});
            Api::<Pod>::namespaced(self.client.clone(), &namespace)
                .create_subresource::<Value, Value>(
                    "binding",
                    &name,
                    &PostParams::default(),
                    &binding,
                )
                .await?;
        }
        Ok(())
    }

    async fn provision(&self, namespace: &str, name: &str) -> kube::Result<()> {
        let claims = Api::<PersistentVolumeClaim>::namespaced(self.client.clone(), namespace);
        let claim = claims.get(name).await?;
        let uid = claim.uid().unwrap();
        let volume = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": uid}, "spec": {
            "claimRef": claim.object_ref(&()), "storageClassName": "disks", "accessModes": ["ReadWriteOnce"],
            "capacity": {"storage": "1Ti"}, "hostPath": {"path": "/unused"},
        }});
        Api::<PersistentVolume>::all(self.client.clone())
            .patch(
                &uid,
                &PatchParams::apply("disks").force(),
                &Patch::Apply(volume),
            )
            .await?;
        Ok(())
    }

    async fn assign_addresses(&self) -> kube::Result<()> {
        let balanced = ListParams::default().fields("spec.type=LoadBalancer");
        let status = json!({"loadBalancer": {"ingress": [{"hostname": "balancer.invalid"}]}});
        for service in Api::<Service>::all(self.client.clone())
            .list(&balanced)
            .await?
        {
            if json!(service.status) != status {
                let patch = Patch::Merge(json!({"status": status}));
                Api::<Service>::namespaced(self.client.clone(), &service.namespace().unwrap())
                    .patch_status(&service.name_any(), &PatchParams::default(), &patch)
                    .await?;
            }
        }
        Ok(())
    }
}
