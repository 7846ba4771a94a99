//! The Pods that a test creates, changes and deletes, and the waits for their runs.

use anyhow::Result;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, PostParams};
use serde_json::json;

use super::{CHANGED, DELETED, MID_WORK_PODS, PODS, Scene, TOTAL_BACKOFF_BOUND, pod};

impl Scene {
    /// Creates, changes and deletes Pods, without waiting for anything.
    pub async fn work(&self) -> Result<()> {
        self.create().await?;
        self.change_and_delete().await
    }

    /// Gives the host all Pods at once, so that it cannot keep pace with their creation. Returns when the host has started to process them.
    pub async fn start_work(&self) -> Result<()> {
        let api = self
            .world
            .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
            .await?;
        let suspend = async |suspend: bool| {
            let patch = json!({"spec": {"suspend": suspend}});
            api.patch(&self.name, &PatchParams::default(), &Patch::Merge(&patch))
                .await
        };
        let generation = json!(suspend(true).await?.metadata.generation);
        self.world
            .until("the Configurator is suspended", || async {
                let found = api.get(&self.name).await?.data;
                Ok(found["status"]["observedGeneration"] == generation)
            })
            .await?;
        self.create().await?;
        suspend(false).await?;
        self.until_configured(MID_WORK_PODS).await
    }

    /// Changes some Pods, and deletes others.
    pub async fn change_and_delete(&self) -> Result<()> {
        self.change().await?;
        self.delete().await
    }

    /// Waits until `number` Pods have a ConfigMap.
    pub async fn until_configured(&self, number: usize) -> Result<()> {
        self.world
            .until("enough Pods are configured", || async {
                let params = ListParams::default();
                let found = self.config_maps().list_metadata(&params).await?;
                // One ConfigMap belongs to the cluster itself.
                Ok(found.items.len() > number)
            })
            .await
    }

    /// Waits until the host has marked this sink unavailable for longer than all backoffs combined.
    pub async fn until_backoffs_elapsed(&self, sink: &str) -> Result<()> {
        let parked = format!("configurator_sink_parked{{sink=\"{sink}\"}} 1");
        let is_parked = || {
            self.world
                .metric("configurator_sink_parked")
                .contains(&parked)
        };
        self.world
            .until("the sink is marked unavailable", || async {
                Ok(is_parked())
            })
            .await?;
        tokio::time::sleep(TOTAL_BACKOFF_BOUND).await;
        Ok(())
    }

    /// Waits until a server's refusals have delayed objects for longer than all backoffs combined.
    pub async fn delays_outlast_every_backoff(&self) -> Result<()> {
        let is_delayed = || {
            let objects = self.world.metric("configurator_objects");
            let mut delayed = objects
                .lines()
                .filter(|line| line.contains(&self.name) && line.contains("state=\"delayed\""));
            delayed.any(|line| !line.ends_with(" 0"))
        };
        self.world
            .until("delayed objects", || async { Ok(is_delayed()) })
            .await?;
        tokio::time::sleep(TOTAL_BACKOFF_BOUND).await;
        Ok(())
    }

    /// Creates the Pods.
    pub async fn create(&self) -> Result<()> {
        for number in 0..PODS {
            self.create_pod(number).await?;
        }
        Ok(())
    }

    /// Creates one Pod.
    pub async fn create_pod(&self, number: usize) -> Result<()> {
        let pod: Pod = serde_json::from_value(json!({
            "metadata": {"name": pod(number), "annotations": {"config.configurator.dev/level": "low"}},
            "spec": {"containers": [{"name": "c", "image": "nginx:1"}]},
        }))?;
        self.pods().create(&PostParams::default(), &pod).await?;
        Ok(())
    }

    pub async fn change(&self) -> Result<()> {
        let patch = json!({"metadata": {"annotations": {"config.configurator.dev/level": "high"}}});
        for number in CHANGED {
            self.pods()
                .patch(&pod(number), &PatchParams::default(), &Patch::Merge(&patch))
                .await?;
        }
        Ok(())
    }

    pub async fn delete(&self) -> Result<()> {
        for number in DELETED {
            // Delete immediately, because a terminating Pod counts as another change.
            let at_once = DeleteParams::default().grace_period(0);
            self.pods().delete(&pod(number), &at_once).await?;
        }
        Ok(())
    }

    pub fn pods(&self) -> Api<Pod> {
        Api::namespaced(self.client.clone(), &self.name)
    }

    /// Returns the ConfigMaps that the host creates.
    pub fn config_maps(&self) -> Api<ConfigMap> {
        Api::namespaced(self.client.clone(), &self.name)
    }
}
