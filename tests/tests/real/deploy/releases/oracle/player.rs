//! Plays the steps of a case in one namespace, with Helm or with the host.

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};
use configurator_cluster::objects;
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::world::apply;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::chart::{Case, Step};
use super::witness::{Witness, existing};
use crate::deploy::releases::scene::{Scene, condition};

/// The newer ways to wait can miss the end of a quick hook, or the deletion of an earlier one.
const WAIT: &str = "--wait=legacy --timeout 60s";

pub struct Player<'a> {
    scene: &'a Scene,
    witness: &'a Witness,
    case: &'a Case,
    pub namespace: String,
    pub has_host: bool,
    tag: usize,
    revision: usize,
}

impl<'a> Player<'a> {
    pub async fn new(
        scene: &'a Scene,
        witness: &'a Witness,
        case: &'a Case,
        name: &str,
    ) -> Result<Self> {
        let namespace = format!("{name}-{}", case.seed);
        scene.cluster.namespace(&namespace).await;
        let facts = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "facts", "namespace": namespace}, "data": {"fact": "found"}});
        apply(&scene.cluster.client, &facts).await?;
        Ok(Self {
            scene,
            witness,
            case,
            namespace,
            has_host: false,
            tag: 0,
            revision: 0,
        })
    }

    pub async fn play(&mut self, step: &Step) -> Result<()> {
        match step {
            Step::Install(failing) => self.deploy(1, failing.clone()).await?,
            Step::Upgrade(failing) => self.deploy(self.revision + 1, failing.clone()).await?,
            Step::Remove(name) => self.remove(|drawn, _| drawn == name).await?,
            Step::MoveIn if self.has_host => self.move_in().await?,
            Step::MoveIn => {}
            Step::Uninstall => self.uninstall().await?,
        }
        // The host gets the time for a repair.
        let pause = if matches!(step, Step::Remove(_) | Step::MoveIn) {
            1500
        } else {
            300
        };
        self.witness
            .until_quiet(&self.namespace, Duration::from_millis(pause))
            .await
    }

    fn owner(&self) -> String {
        format!(
            "/apis/charts.example.org/v1alpha1/namespaces/{}/apps/shop",
            self.namespace
        )
    }

    async fn deploy(&mut self, revision: usize, failing: Option<String>) -> Result<()> {
        let fails = failing.is_some();
        (self.tag, self.revision) = (self.tag + 1, revision);
        self.witness.fail(&self.namespace, failing);
        if self.has_host {
            return self.apply(fails).await;
        }
        let values = format!("--set-string case={},tag={}", self.case.seed, self.tag);
        self.helm(
            &format!("upgrade --install shop {WAIT} {values}"),
            Some(&self.scene.chart),
            fails,
        )
        .await?;
        if !fails {
            self.tidy(&self.helm("get manifest shop", None, false).await?)
                .await?;
        }
        Ok(())
    }

    async fn apply(&self, fails: bool) -> Result<()> {
        let spec = json!({"case": self.case.seed.to_string(), "tag": self.tag.to_string()});
        let owner = json!({"apiVersion": "charts.example.org/v1alpha1", "kind": "App", "metadata": {"name": "shop", "namespace": self.namespace}, "spec": spec});
        apply(&self.scene.cluster.client, &owner).await?;
        let has_failed = |owner: &Value| {
            condition(owner, "configurator.dev/Ready")["message"]
                .to_string()
                .contains("has failed")
        };
        let is_current = |owner: &Value| owner["status"]["revision"] == self.revision;
        let has_ended = |owner: &Value| match fails {
            true => {
                is_current(owner)
                    && (has_failed(owner) || condition(owner, "Ready")["status"] == "True")
            }
            false => {
                is_current(owner) && condition(owner, "Ready")["status"] == "True"
                    || condition(owner, "Stalled")["status"] == "True"
            }
        };
        let owner = self.scene.until(&self.owner(), has_ended).await?;
        ensure!(
            (condition(&owner, "Ready")["status"] == "True") != fails,
            "{:#}",
            owner["status"]
        );
        Ok(())
    }

    async fn move_in(&self) -> Result<()> {
        self.apply(false).await?;
        let records = format!(
            "/api/v1/namespaces/{}/secrets?labelSelector=owner%3Dhelm",
            self.namespace
        );
        self.scene.send("DELETE", &records, "").await.map(drop)
    }

    async fn uninstall(&self) -> Result<()> {
        self.witness.fail(&self.namespace, None);
        if !self.has_host {
            self.helm(&format!("uninstall shop {WAIT}"), None, false)
                .await?;
            return self.tidy("").await;
        }
        self.scene.send("DELETE", &self.owner(), "").await?;
        self.scene
            .until(&self.owner(), Value::is_null)
            .await
            .map(drop)
    }

    /// Deletes the objects that Helm has forgotten after a failed revision. The guide has a row for them.
    async fn tidy(&self, manifest: &str) -> Result<()> {
        let is_forgotten = |drawn: &str, name: &str| {
            let is_pruned = self
                .case
                .objects
                .iter()
                .any(|object| object.name == drawn && !object.is_hook() && !object.is_kept);
            is_pruned && !manifest.contains(&format!("name: {name}\n"))
        };
        self.remove(is_forgotten).await
    }

    async fn remove(&self, is_meant: impl Fn(&str, &str) -> bool) -> Result<()> {
        let changes = self.witness.changes(&self.namespace);
        for object in existing(&changes)
            .into_iter()
            .filter(|object| is_meant(&object.drawn, &object.name))
        {
            let api = self.witness.api(object.kind, &self.namespace);
            objects::if_exists(api.delete(&object.name, &DeleteParams::background()).await)?;
        }
        Ok(())
    }

    async fn helm(&self, arguments: &str, chart: Option<&Path>, fails: bool) -> Result<String> {
        let info = &self.scene.cluster.info;
        let helm = Program::at(&guests::cache()?.join("bin/helm"), "--namespace")
            .arg(&self.namespace)
            .args(arguments);
        let helm = chart
            .into_iter()
            .fold(helm, Program::arg)
            .env("KUBECONFIG", &info.kubernetes.kubeconfig)
            .env("HOME", &info.dir);
        tokio::task::spawn_blocking(move || if fails { helm.fails() } else { helm.succeeds() })
            .await?
    }
}
