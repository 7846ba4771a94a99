//! The Deployment and the Job in the set of the first Site, and what each of their fields must come to.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use configurator_cluster::objects::{items, text};
use serde_json::{Value, json};

use super::admission::MIRROR;
use super::dice::Dice;
use super::oracles::{Promise, eventually};
use super::scene::Scene;
use crate::everyday::DEPLOYMENT;
use crate::everyday::stage::object;

pub const JOB: (&str, &str) = ("batch/v1", "Job");
pub const OBJECT_SET: (&str, &str) = ("configurator.dev/v1alpha1", "ObjectSet");
/// The name of the Deployment.
pub const WEB: &str = "frontend";
/// The name of the Job.
pub const MIGRATION: &str = "migration";

#[derive(Debug)]
pub struct Workloads {
    /// The tag of the Deployment's image.
    pub image: usize,
    /// The value of the Deployment's variable `MODE`.
    pub mode: usize,
    /// The tag of the Job's image. It changes only with `recreates`.
    pub migration: usize,
    /// True for `on-immutable: recreate`.
    pub recreates: bool,
    pub scaling: Scaling,
    pub replicas: usize,
    /// The annotations that others have added to the Deployment's template.
    pub annotations: BTreeMap<String, String>,
    pub has_sidecar: bool,
    /// True once someone has changed a field of the Deployment's entry.
    pub has_drifted: bool,
}

/// The entry's treatment of `replicas`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Scaling {
    Set,
    Ignored,
    Omitted,
}

impl Workloads {
    pub fn draw(dice: &Dice) -> Self {
        let scaling = dice.pick(&[
            Scaling::Set,
            Scaling::Set,
            Scaling::Ignored,
            Scaling::Omitted,
        ]);
        Self {
            image: 1,
            mode: 1,
            migration: 1,
            recreates: dice.one_in(2),
            scaling,
            replicas: if scaling == Scaling::Omitted { 1 } else { 2 },
            annotations: BTreeMap::new(),
            has_sidecar: false,
            has_drifted: false,
        }
    }

    /// Returns `spec.workloads` of the Site.
    pub fn entries(&self) -> Value {
        let workload = |kind, name: &str, container: Value| {
            let metadata = json!({"labels": {"app": name}, "annotations": {"deployed": "never"}});
            let pod = json!({"containers": [container], "tolerations": [{"key": "team", "operator": "Exists"}]});
            object(
                kind,
                name,
                json!({"metadata": metadata, "spec": {"template": {"metadata": metadata, "spec": pod}}}),
            )
        };
        let mut web = workload(DEPLOYMENT, WEB, self.container());
        web["spec"]["selector"] = json!({"matchLabels": {"app": WEB}});
        if self.scaling != Scaling::Omitted {
            web["spec"]["replicas"] = json!(2);
        }
        let ignored =
            Vec::from_iter((self.scaling == Scaling::Ignored).then_some(".spec.replicas"));
        let mut job = workload(
            JOB,
            MIGRATION,
            json!({"name": "main", "image": format!("migrate:{}", self.migration)}),
        );
        job["spec"]["template"]["spec"]["restartPolicy"] = json!("Never");
        json!({
            WEB: {"object": web, "recreates": self.recreates, "ignored": ignored},
            MIGRATION: {"object": job, "recreates": self.recreates, "ignored": []},
        })
    }

    fn container(&self) -> Value {
        json!({"name": "main", "image": format!("web:{}", self.image), "env": [{"name": "MODE", "value": self.mode.to_string()}]})
    }
}

/// Waits until the entries have won, and checks that this cost nobody else anything.
pub async fn check(scene: &Scene) -> Result<()> {
    let Scene {
        journal,
        workloads,
        stage,
        ..
    } = scene;
    eventually(scene, Promise::EntryWins, async || has_won(scene).await).await;
    let web = stage.get(DEPLOYMENT, WEB).await?;
    let annotations = &web["spec"]["template"]["metadata"]["annotations"];
    let is_kept = web["spec"]["replicas"] == workloads.replicas
        && container(&web, "sidecar").is_object() == workloads.has_sidecar
        && workloads
            .annotations
            .iter()
            .all(|(key, value)| annotations[key] == *value);
    journal.check(Promise::OthersKeepTheirFields, is_kept, || {
        format!("{workloads:?} came to {}", web["spec"])
    });
    for (name, entries) in [(WEB, 1), (MIGRATION, workloads.migration)] {
        let count = creations(scene, name);
        journal.check(
            Promise::UnchangedEntryKeepsItsMember,
            count <= entries,
            || format!("the hosts created {name} {count} times instead of {entries}"),
        );
    }
    for event in scene.list(("v1", "Event")).await? {
        let (reason, message) = (text(&event, "/reason"), text(&event, "/message"));
        let is_untouched =
            message.contains(MIGRATION) || message.contains(WEB) && !workloads.has_drifted;
        journal.check(
            Promise::AdmissionIsNotDrift,
            !(reason.starts_with("Drift") && is_untouched),
            || format!("{reason}: {message}"),
        );
    }
    Ok(())
}

async fn has_won(scene: &Scene) -> Result<()> {
    let site = json!(scene.sites.get(scene.revisions[0].0).await?);
    let mut sets = scene.list(OBJECT_SET).await?;
    sets.retain(|set| json!(set)["status"]["state"] != "Witness");
    ensure!(
        sets.len() == scene.revisions.len(),
        "there are {} ObjectSets",
        sets.len()
    );
    for set in &sets {
        ensure!(
            set["status"]["state"] == "Ready",
            "a set stays at {}",
            set["status"]
        );
    }
    let status = &sets[0]["status"];
    ensure!(
        status["ownerGeneration"] == site["metadata"]["generation"],
        "the set stays behind its Site: {status}"
    );
    let web = scene.stage.get(DEPLOYMENT, WEB).await?;
    let (found, wanted) = (container(&web, "main"), scene.workloads.container());
    ensure!(
        wanted["image"] == text(&found, "/image").trim_start_matches(MIRROR)
            && found["env"] == wanted["env"],
        "{WEB} has {found} instead of {wanted}"
    );
    ensure!(
        scene.workloads.scaling != Scaling::Set || web["spec"]["replicas"] == 2,
        "{WEB} keeps {} replicas",
        web["spec"]["replicas"]
    );
    ensure!(
        creations(scene, MIGRATION) >= scene.workloads.migration,
        "the changed Job does not run"
    );
    Ok(())
}

fn creations(scene: &Scene, name: &str) -> usize {
    let records = scene.journal.lock();
    records
        .workload_writes
        .iter()
        .filter(|(target, code)| target == name && *code == 201)
        .count()
}

/// Returns a container of a workload, or null.
pub fn container(workload: &Value, name: &str) -> Value {
    let mut containers = items(workload, "/spec/template/spec/containers").iter();
    containers
        .find(|container| container["name"] == name)
        .cloned()
        .unwrap_or_default()
}
