//! Mixes everyday operations, stops interfering, and checks where the host ends up.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects::items;
use configurator_core::backoff::mix;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::Program;
use configurator_tests::world::apply;
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::stage::{QUOTA, ROLE, ROLE_NAME, Stage};
use super::{DEPLOYMENT, buckets, deployment, member, pass, replacing};
use crate::deploy::cluster::Cluster;
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, entry};

const NAMESPACE: (&str, &str) = ("v1", "Namespace");
const OBJECT_SET: (&str, &str) = ("configurator.dev/v1alpha1", "ObjectSet");
const CONFIGURATOR: (&str, &str) = ("configurator.dev/v1alpha1", "Configurator");

#[derive(Debug, Clone, Copy, PartialEq)]
enum Operation {
    Release,
    Edit,
    Replace,
    ReplaceOwner,
    Undo,
    DeleteMember,
    Relabel,
    Background,
    Foreground,
    Orphan,
    ToggleRole,
    ToggleQuota,
    RetireVersion,
    Restart,
    DeleteNamespace,
    /// The Configurator gains or loses `watch.fields`.
    ToggleFields,
    /// An owner is suspended for a hotfix, and resumed.
    Suspend,
    /// An owner gains or loses a workload whose Pods never start.
    ToggleStarvation,
}

/// The text that each release writes, followed by its number.
const AWKWARD: &str = "\"\\ud83d\" \u{0}\u{2028}\u{fffd}🚀 e\u{301}\r\n<&> ";

#[derive(Clone, Default)]
struct Owner {
    name: String,
    revision: u32,
    is_deselected: bool,
    is_suspended: bool,
    deleted_by: Option<Operation>,
    /// True if its Deployment may have lost the marks, without which the host does not delete it.
    is_unmarked: bool,
    /// The owner's uid, which its kept member refers to from the second run on.
    uid: Value,
    /// The strategy of a workload without Pods.
    starving: Option<Value>,
}

/// A tenant, and what its objects should come to.
struct Tenant {
    stage: Stage,
    owners: Vec<Owner>,
    version: u32,
    /// The names and uids of the ConfigMaps that must survive.
    kept: Vec<(String, Value)>,
    is_deleted: bool,
}

impl Tenant {
    async fn start(cluster: Option<&Cluster>, seed: u64) -> Result<Self> {
        let stage = Stage::start(cluster, &format!("team-{seed}")).await?;
        stage.apply(entry("foreign", "1")["object"].take()).await?;
        let owners = ["a", "b", "c"].map(|name| Owner {
            name: name.to_owned(),
            ..Owner::default()
        });
        let mut tenant = Self {
            stage,
            owners: owners.into(),
            version: 1,
            kept: Vec::new(),
            is_deleted: false,
        };
        tenant.settle().await?;
        for name in ["foreign", "a-kept", "b-kept", "c-kept"] {
            tenant.keep(name.to_owned()).await?;
        }
        for owner in &mut tenant.owners {
            owner.uid = tenant.stage.get(CONFIG_MAP, &owner.name).await?["metadata"]["uid"].take();
        }
        tenant.settle().await?;
        Ok(tenant)
    }

    async fn keep(&mut self, name: String) -> Result<()> {
        let uid = self.stage.get(CONFIG_MAP, &name).await?["metadata"]["uid"].take();
        self.kept.extend(uid.is_string().then_some((name, uid)));
        Ok(())
    }

    fn bucket_version(&self) -> String {
        format!("{}.example/v{}", self.stage.namespace, self.version)
    }

    fn manifest(
        &self,
        Owner {
            name,
            revision,
            is_deselected,
            uid,
            starving,
            ..
        }: &Owner,
    ) -> Value {
        let reference = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": uid});
        let references = uid.is_string().then_some([reference]);
        let mut entries = vec![
            merged(
                entry(&format!("{name}-settings"), &format!("{AWKWARD}{revision}")),
                json!({"force": true}),
            ),
            merged(
                entry(&format!("{name}-kept"), "1"),
                json!({"onDelete": "retain", "object": {"metadata": {"ownerReferences": references}}}),
            ),
            entry(&format!("{name}-{revision}"), "1"),
            deployment(&format!("{name}-app"), &format!("app:{revision}")),
            member(
                (&self.bucket_version(), "Bucket"),
                &format!("{name}-bucket"),
                json!({}),
            ),
        ];
        entries.extend(starving.iter().map(|strategy| {
            let spec = merged(json!({"replicas": 1}), strategy.clone());
            let starving = deployment(&format!("{name}-starving"), "app:1");
            merged(
                starving,
                json!({"readyWhen": null, "object": {"spec": spec}}),
            )
        }));
        let labels = json!({"owner": if *is_deselected { "no" } else { "yes" }});
        member(CONFIG_MAP, name, json!({"metadata": {"labels": labels}, "data": {"set": json!({"entries": entries}).to_string()}}))["object"].take()
    }

    async fn delete(&self, kind: (&str, &str), name: &str) -> Result<bool> {
        let exists = !self.stage.get(kind, name).await?.is_null();
        if exists {
            self.stage
                .api(kind)
                .await?
                .delete(name, &DeleteParams::background())
                .await?;
        }
        Ok(exists)
    }

    async fn perform(&mut self, operation: Operation, index: usize) -> Result<()> {
        let name = self.owners[index].name.clone();
        let (settings, app) = (format!("{name}-settings"), format!("{name}-app"));
        let (maps, apps) = (
            self.stage.api(CONFIG_MAP).await?,
            self.stage.api(DEPLOYMENT).await?,
        );
        match operation {
            Operation::Restart => self.stage.restart().await?,
            _ if self.is_deleted => {}
            Operation::DeleteNamespace => {
                self.is_deleted = self.delete(NAMESPACE, &self.stage.namespace).await?
            }
            Operation::ToggleRole if self.delete(ROLE, ROLE_NAME).await? => {}
            Operation::ToggleRole => self.stage.apply(self.stage.role.clone()).await?,
            Operation::ToggleQuota if self.delete(QUOTA, "full").await? => {}
            Operation::ToggleQuota => {
                self.stage
                    .apply(
                        member(
                            QUOTA,
                            "full",
                            json!({"spec": {"hard": {"configmaps": "0"}}}),
                        )["object"]
                            .take(),
                    )
                    .await?
            }
            Operation::RetireVersion => {
                self.version += 1;
                apply(
                    &self.stage.client,
                    &buckets(&format!("{}.example", self.stage.namespace), self.version),
                )
                .await?;
            }
            Operation::ToggleFields => {
                let spec = self.stage.get(CONFIGURATOR, "keeper").await?["spec"].take();
                let has_fields = spec["watch"]["fields"].get(0).is_some();
                let fields = (!has_fields).then_some([".data"]);
                let patch = Patch::Merge(json!({"spec": {"watch": {"fields": fields}}}));
                let configurators = self.stage.api(CONFIGURATOR).await?;
                configurators
                    .patch("keeper", &PatchParams::default(), &patch)
                    .await?;
            }
            _ if self.owners[index].deleted_by.is_some() => {}
            Operation::ToggleStarvation => {
                let owner = &mut self.owners[index];
                let strategies = [
                    json!({"paused": true}),
                    json!({"strategy": {"type": "Recreate"}}),
                    json!({"strategy": {"rollingUpdate": {"maxUnavailable": "100%"}}}),
                ];
                let strategy = strategies[(index + owner.revision as usize) % 3].clone();
                owner.starving = owner.starving.is_none().then_some(strategy);
                self.stage.apply(self.manifest(&self.owners[index])).await?;
            }
            Operation::Suspend if self.owners[index].is_deselected => {}
            Operation::Suspend => {
                self.settle().await?;
                let annotate = async |value: Option<&str>| {
                    let patch = json!({"metadata": {"annotations": {"configurator.dev/suspend-set": value}}});
                    maps.patch(&name, &PatchParams::default(), &Patch::Merge(patch))
                        .await
                };
                annotate(Some("true")).await?;
                self.owners[index].is_suspended = true;
                self.converge().await?;
                annotate(None).await?;
                self.owners[index].is_suspended = false;
            }
            Operation::Release | Operation::Relabel => {
                self.owners[index].revision += u32::from(operation == Operation::Release);
                self.owners[index].is_deselected ^= operation == Operation::Relabel;
                self.stage.apply(self.manifest(&self.owners[index])).await?;
            }
            Operation::Edit if self.stage.get(CONFIG_MAP, &settings).await?.is_null() => {}
            Operation::Edit => {
                maps.patch(
                    &settings,
                    &PatchParams::apply("kubectl-edit"),
                    &Patch::Merge(json!({"data": {"text": "edited"}})),
                )
                .await?;
            }
            Operation::DeleteMember => drop(self.delete(CONFIG_MAP, &settings).await?),
            Operation::Replace => {
                self.owners[index].is_unmarked = true;
                apps.replace(
                    &app,
                    &replacing(),
                    &serde_json::from_value(deployment(&app, "app:other")["object"].take())?,
                )
                .await?;
            }
            Operation::Undo => {
                let old = merged(
                    deployment(&app, "app:old")["object"].take(),
                    json!({"metadata": {"annotations": {"configurator.dev/digest": "old"}}}),
                );
                apps.patch(&app, &PatchParams::apply("kubectl"), &Patch::Merge(old))
                    .await?;
            }
            Operation::ReplaceOwner => {
                self.owners[index].is_deselected = false;
                maps.replace(
                    &name,
                    &replacing(),
                    &serde_json::from_value(self.manifest(&self.owners[index]))?,
                )
                .await?;
                // Nothing protects the members until the finalizer is back.
                self.settle().await?;
            }
            Operation::Background | Operation::Foreground => {
                let params = if operation == Operation::Background {
                    DeleteParams::background()
                } else {
                    DeleteParams::foreground()
                };
                maps.delete(&name, &params).await?;
                self.owners[index].deleted_by = Some(operation);
            }
            Operation::Orphan => {
                // Only a host that is watching can see this policy.
                self.settle().await?;
                pass(20).await;
                self.keep(settings).await?;
                maps.delete(&name, &DeleteParams::orphan()).await?;
                self.owners[index].deleted_by = Some(operation);
                self.converge().await?;
            }
        }
        Ok(())
    }

    /// Restores the Role, lifts the quota, moves the owners to the served version, and waits for the result.
    async fn settle(&self) -> Result<()> {
        if !self.is_deleted {
            self.stage.apply(self.stage.role.clone()).await?;
            self.delete(QUOTA, "full").await?;
            for owner in self
                .owners
                .iter()
                .filter(|owner| owner.deleted_by.is_none())
            {
                self.stage.apply(self.manifest(owner)).await?;
            }
        }
        self.converge().await
    }

    async fn converge(&self) -> Result<()> {
        // The longest backoff is five minutes.
        for _ in 0..330 {
            if self.check().await.is_ok() {
                return Ok(());
            }
            pass(1).await;
        }
        let status = self.stage.get(CONFIGURATOR, "keeper").await?["status"].take();
        self.check().await.with_context(|| status.to_string())
    }

    async fn check(&self) -> Result<()> {
        let stage = &self.stage;
        if self.is_deleted {
            let namespace = stage.get(NAMESPACE, &stage.namespace).await?;
            ensure!(namespace.is_null(), "the namespace remains: {namespace}");
            return Ok(());
        }
        for (name, uid) in &self.kept {
            ensure!(
                stage.get(CONFIG_MAP, name).await?["metadata"]["uid"] == *uid,
                "{name} was destroyed"
            );
        }
        let status = stage.get(CONFIGURATOR, "keeper").await?["status"].take();
        let ready = &status["conditions"][0];
        if stage.get(ROLE, ROLE_NAME).await?.is_null() {
            let message = ready["message"].as_str().unwrap_or_default();
            ensure!(
                ready["status"] == "False"
                    && message.contains("ServiceAccount")
                    && message.contains("`configurator release "),
                "no condition explains the missing Role"
            );
            return Ok(());
        }
        // An earlier failure stays listed until a run succeeds, which a workload without Pods prevents.
        let is_starving = |name: &Value| {
            (self.owners.iter()).any(|owner| *name == owner.name && owner.starving.is_some())
        };
        let mut problems = ["/failures", "/retrying"]
            .iter()
            .flat_map(|list| items(&status, list));
        ensure!(
            ready["status"] == "True" && problems.all(|problem| is_starving(&problem["name"])),
            "the Configurator reports a problem"
        );
        for Owner {
            name,
            revision,
            is_deselected,
            deleted_by,
            is_unmarked,
            is_suspended,
            starving,
            ..
        } in &self.owners
        {
            let owner = stage.get(CONFIG_MAP, name).await?;
            let settings = stage.get(CONFIG_MAP, &format!("{name}-settings")).await?;
            let app = stage.get(DEPLOYMENT, &format!("{name}-app")).await?;
            let bucket = stage
                .get(
                    (&self.bucket_version(), "Bucket"),
                    &format!("{name}-bucket"),
                )
                .await?;
            let has_finalizer = owner["metadata"]["finalizers"].is_array();
            ensure!(
                has_finalizer == deleted_by.is_none(),
                "{name} has the wrong finalizers: {owner}"
            );
            if matches!(
                deleted_by,
                Some(Operation::Background | Operation::Foreground)
            ) {
                ensure!(
                    settings.is_null() && bucket.is_null() && (app.is_null() || *is_unmarked),
                    "members of {name} remain"
                );
            } else {
                ensure!(
                    !bucket.is_null() && !app.is_null(),
                    "members of {name} are missing"
                );
                if deleted_by.is_some() {
                    continue;
                }
                let sets = stage
                    .api(OBJECT_SET)
                    .await?
                    .list(&Default::default())
                    .await?;
                let mut sets = sets.iter().map(|set| &set.data);
                let set = sets.find(|set| set["spec"]["owner"]["name"] == *name);
                let status = &set.context("an ObjectSet is missing")?["status"];
                let state = match starving {
                    _ if *is_deselected => "Untended",
                    _ if *is_suspended => "Suspended",
                    Some(_) => "Progressing",
                    None => "Ready",
                };
                ensure!(status["state"] == state, "the set of {name} has {status}");
                if state != "Ready" {
                    continue;
                }
                let image = &app["spec"]["template"]["spec"]["containers"][0]["image"];
                ensure!(
                    *image == format!("app:{revision}")
                        && settings["data"]["text"] == format!("{AWKWARD}{revision}"),
                    "members of {name} differ: {image}, {settings}"
                );
            }
            for number in 0..=*revision {
                let exists = !stage
                    .get(CONFIG_MAP, &format!("{name}-{number}"))
                    .await?
                    .is_null();
                ensure!(
                    exists == (number == *revision && deleted_by.is_none()),
                    "{name}-{number} exists: {exists}"
                );
            }
        }
        Ok(())
    }
}

/// Plays the operations of a seed. At the end, the host must write nothing for `quiet` seconds.
async fn play(cluster: Option<&Cluster>, seed: u64, quiet: u64) -> Result<()> {
    use Operation::*;
    let operations = [
        Release,
        Release,
        Release,
        Edit,
        Edit,
        Replace,
        ReplaceOwner,
        Undo,
        Undo,
        DeleteMember,
        Relabel,
        Relabel,
        Background,
        Foreground,
        Orphan,
        ToggleRole,
        ToggleQuota,
        ToggleQuota,
        RetireVersion,
        Restart,
        Restart,
        ToggleFields,
        ToggleFields,
        Suspend,
        ToggleStarvation,
        ToggleStarvation,
    ];
    let mut state = seed;
    let mut draw = |bound: usize| {
        state = mix(state);
        usize::try_from(state % bound as u64).unwrap()
    };
    let mut tenant = Tenant::start(cluster, seed).await?;
    for step in 0..16 {
        let operation = if step == 12 && draw(3) == 0 {
            DeleteNamespace
        } else {
            operations[draw(operations.len())]
        };
        let (owner, pause) = (draw(3), [0, 0, 20, 1500, 4000][draw(5)]);
        eprintln!("seed {seed}: {operation:?} {owner}, then {pause} ms");
        tenant.perform(operation, owner).await?;
        tokio::time::sleep(Duration::from_millis(pause)).await;
    }
    if tenant.stage.get(ROLE, ROLE_NAME).await?.is_null() {
        tenant.converge().await?;
    }
    tenant.settle().await?;
    for owner in &mut tenant.owners {
        owner.starving = None;
    }
    tenant.settle().await?;
    pass(20).await;
    tenant.stage.writes.lock().unwrap().clear();
    pass(quiet).await;
    assert_eq!(*tenant.stage.writes.lock().unwrap(), [""; 0], "seed {seed}");
    tenant.check().await?;
    tenant.perform(DeleteNamespace, 0).await?;
    tenant.converge().await?;
    tenant.stage.stop().await
}

#[tokio::test(start_paused = true)]
async fn everyday_operations_converge() -> Result<()> {
    for seed in configurator_tiers::seeds(3, 200) {
        play(None, seed, 400)
            .await
            .with_context(|| format!("seed {seed}"))?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn everyday_operations_converge_under_the_printed_roles() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    for seed in configurator_tiers::seeds(1, 4) {
        play(Some(&cluster), seed, 15)
            .await
            .with_context(|| format!("seed {seed}"))?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deletions_without_a_role_end_under_the_printed_roles() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut tenant = Tenant::start(Some(&cluster), 0).await?;
    tenant.perform(Operation::ToggleRole, 0).await?;
    tenant.converge().await?;
    tenant.perform(Operation::Background, 0).await?;
    let released = Program::new("release")
        .args("team-0/keeper --kubeconfig")
        .arg(&cluster.info.kubernetes.kubeconfig)
        .succeeds()?;
    assert!(
        released.contains("not deleted: Deployment.apps team-0/a-app")
            && !released.contains("team-0/b"),
        "{released}"
    );
    assert_eq!(tenant.stage.get(CONFIG_MAP, "a").await?, Value::Null);
    tenant.perform(Operation::DeleteNamespace, 0).await?;
    tenant.converge().await?;
    let events = cluster.kubectl(
        "get events --namespace default --field-selector reason=CleanupSkipped",
        "",
    );
    assert!(events.contains("ConfigMap team-0/b"), "{events}");
    tenant.stage.stop().await
}
