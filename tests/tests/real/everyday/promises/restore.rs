//! The loss of the cluster, and a restore into a new one.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_host::internal::restore::{self, Options, Outcome};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::combination::Schedule;
use super::dice::Dice;
use super::interventions;
use super::oracles::{self, Promise, condition, eventually};
use super::scene::Scene;
use super::workloads::{self, JOB, MIGRATION};
use crate::backup::{Backup, passwords};
use crate::everyday::{DEPLOYMENT, pass};
use crate::sets::scene::CONFIG_MAP;

#[derive(Debug, Clone, Copy)]
pub struct Restore {
    /// True if the stores are in the backup. Otherwise, they outlive the cluster.
    pub has_cluster_store: bool,
    /// True if the Sites change between the backup of the Secrets and that of the rest.
    is_torn: bool,
    is_shuffled: bool,
    hosts_start: Moment,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Moment {
    First,
    AfterObjects,
    AfterCommand,
}

impl Restore {
    pub fn draw(dice: &Dice) -> Self {
        let has_cluster_store = !dice.one_in(3);
        Self {
            has_cluster_store,
            is_torn: dice.one_in(4) && has_cluster_store,
            is_shuffled: dice.one_in(2),
            hosts_start: dice.pick(&[
                Moment::First,
                Moment::First,
                Moment::AfterObjects,
                Moment::AfterCommand,
            ]),
        }
    }

    pub async fn perform(mut self, scene: &mut Scene) -> Result<()> {
        if !scene.combination.has_state() {
            self.hosts_start = Moment::AfterCommand;
        }
        let journal = scene.journal.clone();
        let backup = self.back_up(scene).await?;
        let secrets = passwords(&*scene.stage.servers.secrets).await?;
        scene.replace_cluster().await?;
        let (keys, writes) = (
            idempotency_keys(scene),
            journal.lock().workload_writes.len(),
        );

        if self.hosts_start == Moment::First {
            scene.start_hosts().await?;
            scene.dice.pause(&[0, 20_000]).await;
        }
        for item in &backup.0 {
            let is_created = item.restore(&scene.stage.client).await?;
            // The name of a key's copy comes from the key, which is random.
            let item = match item.to_string().split_once("-key-copy-") {
                Some((start, id)) => format!("{start}-key-copy-{}", journal.alias(id)),
                None => item.to_string(),
            };
            journal.note(format!("{item} is restored: {is_created}"));
            scene.dice.pause(&[0, 0, 0, 30, 300, 4000]).await;
        }
        let restored = children(scene).await?;
        if self.hosts_start != Moment::AfterCommand {
            scene.start_hosts().await?;
            eventually(scene, Promise::RestoreIsHeld, async || is_held(scene).await).await;
            scene.dice.pause(&[0, 5000, 70_000]).await;
        }
        self.carry_over(scene).await?;
        scene.start_hosts().await?;
        oracles::check_convergence(scene).await?;
        if scene.combination.set {
            workloads::check(scene).await?;
        }
        // Restored Leases delay the first runs.
        pass(40).await;

        let check = |holds, evidence: &str| {
            journal.check(Promise::RestoreLosesNothing, holds, || evidence.into())
        };
        let is_silent = async || {
            ensure!(!is_alerting(scene), "an alert outlasts the hold");
            Ok(())
        };
        eventually(scene, Promise::RestoreIsHeld, is_silent).await;
        let found = children(scene).await?;
        for (name, child) in &restored {
            check(
                found.get(name) == Some(child),
                &format!("{name} has changed"),
            );
        }
        let writes = journal.lock().workload_writes[writes..].to_vec();
        check(writes.is_empty(), &format!("the hosts wrote {writes:?}"));
        let cleanups = journal.lock().cleanups;
        check(cleanups == 0, "the deletion phase has run");
        check(
            passwords(&*scene.stage.servers.secrets).await? == secrets,
            "a password has changed",
        );
        // Ticks and requeues have their own keys, and a torn backup lacks the newest.
        if scene.combination.schedule == Schedule::None
            && !scene.combination.requeue
            && !self.is_torn
        {
            check(
                idempotency_keys(scene) == keys,
                "a request has a new idempotency key",
            );
        }
        if scene.combination.schedule == Schedule::Only {
            let ticks = oracles::ticks_of_jobs(scene, scene.revisions[0].0).await?;
            check(
                BTreeSet::from_iter(&ticks).len() == ticks.len(),
                "a tick has a second job",
            );
        }

        if scene.combination.set {
            interventions::hotfix(scene).await?;
        }
        release(scene).await
    }

    async fn back_up(self, scene: &mut Scene) -> Result<Backup> {
        if scene.combination.set && scene.dice.one_in(2) {
            scene.journal.note("the Job completes".into());
            let (now, conditions) = (
                scene.stage.now(),
                json!([{"type": "Complete", "status": "True"}]),
            );
            let status = json!({"status": {"succeeded": 1, "startTime": now, "completionTime": now, "conditions": conditions}});
            scene
                .stage
                .api(JOB)
                .await?
                .patch_status(MIGRATION, &PatchParams::default(), &Patch::Merge(status))
                .await?;
        }
        release(scene).await?;
        let mut backup = Backup::take(&scene.stage.client).await?;
        if self.is_torn {
            scene.workloads.image += 1;
            release(scene).await?;
            backup = Backup::take(&scene.stage.client)
                .await?
                .with_secrets_of(backup);
        }
        if self.is_shuffled {
            backup.shuffle(scene.dice.below(1 << 30) as u64);
        }
        Ok(backup)
    }

    /// Does the work of `configurator restore`, which only a torn backup may leave to a person.
    async fn carry_over(self, scene: &Scene) -> Result<()> {
        let (client, servers) = (&scene.stage.client, &scene.stage.servers);
        let mut options = Options::default();
        options.accept.extend(self.is_torn.then(|| "*".into()));
        let report = restore::carry_over(
            client,
            servers.config.clone(),
            servers.secrets.clone(),
            &options,
        )
        .await?;
        scene.journal.note(format!(
            "carried over: {:?} {:?}",
            report.stores, report.objects
        ));
        for (name, outcome) in &report.objects {
            scene.journal.check(
                Promise::RestoreLosesNothing,
                matches!(outcome, Outcome::Carried(_)),
                || format!("{name}: {outcome:?}"),
            );
        }
        Ok(())
    }
}

async fn release(scene: &mut Scene) -> Result<()> {
    scene.edit_all().await?;
    oracles::check_convergence(scene).await?;
    if scene.combination.set {
        workloads::check(scene).await?;
    }
    Ok(())
}

async fn is_held(scene: &Scene) -> Result<()> {
    let configurator = scene.configurator().await?;
    let says = |kind, reason| condition(&configurator, kind)["reason"] == reason;
    ensure!(
        says("Degraded", "ObjectsRestored") || says("Ready", "PartitionHeld"),
        "the status is {}",
        configurator["status"]
    );
    ensure!(is_alerting(scene), "no alert fires");
    Ok(())
}

fn is_alerting(scene: &Scene) -> bool {
    scene.metric("configurator_objects_restored", "")
        + scene.metric("configurator_partitions", "held")
        > 0
}

/// Returns the uid and the content of each object that the handler has asked for.
async fn children(scene: &Scene) -> Result<BTreeMap<String, Value>> {
    let mut children = BTreeMap::new();
    for kind in [CONFIG_MAP, DEPLOYMENT, JOB] {
        for child in scene.list(kind).await? {
            children.insert(
                text(&child, "/metadata/name").into(),
                json!([child["metadata"]["uid"], child["spec"], child["data"]]),
            );
        }
    }
    Ok(children)
}

fn idempotency_keys(scene: &Scene) -> BTreeSet<String> {
    let records = scene.journal.lock();
    records
        .attempts
        .values()
        .flatten()
        .filter_map(|attempt| attempt.key.clone())
        .collect()
}
