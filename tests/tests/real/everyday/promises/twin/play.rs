//! One play of a history, with the promises that hold whether or not it is disturbed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_tests::world::apply;
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::history::{Act, History, Interruption, PERIODS, Step};
use super::hosts::{GRACE, Hosts};
use crate::everyday::promises::always::check_records;
use crate::everyday::promises::journal::Journal;
use crate::everyday::promises::oracles::{Promise, condition};
use crate::everyday::promises::workloads::{JOB, OBJECT_SET};
use crate::everyday::promises::{SITE, definition};
use crate::everyday::stage::object;
use crate::everyday::{CONFIGURATOR, DEPLOYMENT};
use crate::sets::scene::CONFIG_MAP;

const NAMESPACE: (&str, &str) = ("v1", "Namespace");
const SECRET: (&str, &str) = ("v1", "Secret");
const CLAIM: (&str, &str) = ("v1", "PersistentVolumeClaim");
/// The length of a step, and the seconds in it at which the user acts, an interruption ends, and the objects are compared. None is a tick.
const STEP: u64 = 300;
const ACTS: u64 = 37;
const END: u64 = 137;
const LOOK: u64 = 327;

/// What the user has asked of one App.
struct App {
    object: Value,
    password: Option<Value>,
    /// `Delete` or `DeleteNamespace`.
    end: Option<Act>,
}

/// The objects at one time, each with what matters about it.
pub struct Snapshot(BTreeMap<String, Value>);

pub struct Play<'a> {
    history: &'a History,
    hosts: Hosts,
    journal: Journal,
    start: Instant,
    schedule: usize,
    apps: BTreeMap<usize, App>,
    /// The uids of all Apps and Configurators that have existed.
    uids: BTreeSet<String>,
}

impl<'a> Play<'a> {
    /// Returns the objects after each step that no interruption outlasts, and after the end.
    pub async fn run(
        seed: u64,
        history: &'a History,
        is_disturbed: bool,
        journal: Journal,
    ) -> Result<BTreeMap<usize, Snapshot>> {
        let start = Instant::now();
        let configurator = history.operator.configurator(PERIODS[0]);
        let mut play = Self {
            hosts: Hosts::open(seed, configurator, history.has_shards, journal.clone()).await?,
            schedule: 0,
            apps: BTreeMap::new(),
            uids: BTreeSet::new(),
            history,
            journal,
            start,
        };
        apply(&play.hosts.stage.client, &definition()).await?;
        play.hosts.install().await?;
        play.hosts.start().await?;
        let (mut snapshots, mut is_interrupted) = (BTreeMap::new(), false);
        for (number, step) in history.steps.iter().enumerate() {
            let (begins, ends) = (
                step.begins.filter(|_| is_disturbed),
                step.ends.filter(|_| is_disturbed),
            );
            let step = Step {
                begins,
                ends,
                acts: step.acts.clone(),
            };
            play.step(number as u64 * STEP, &step).await?;
            is_interrupted = (is_interrupted || begins.is_some()) && ends.is_none();
            let snapshot = play.look(false).await?;
            if !is_interrupted {
                snapshots.insert(number, snapshot);
            }
        }
        snapshots.insert(history.steps.len(), play.finish().await?);
        Ok(snapshots)
    }

    async fn step(&mut self, start: u64, step: &Step) -> Result<()> {
        self.pass_until(start + ACTS - 9).await?;
        if let Some(interruption) = step.begins {
            self.hosts.begin(interruption).await?;
        }
        self.pass_until(start + ACTS).await?;
        for (app, act) in &step.acts {
            self.journal.note(format!("app-{app}: {act:?}"));
            self.act(*app, *act, start + ACTS).await?;
        }
        if let Some(Interruption::Kill(milliseconds)) = step.begins {
            self.pass_until(start + ACTS + milliseconds / 1000).await?;
            tokio::time::sleep(Duration::from_millis(milliseconds % 1000)).await;
            self.hosts.stop(true).await?;
        }
        self.pass_until(start + END).await?;
        if let Some(interruption) = step.ends {
            self.hosts.end(interruption).await?;
        }
        self.pass_until(start + LOOK).await
    }

    async fn pass_until(&self, second: u64) -> Result<()> {
        let end = self.start + Duration::from_secs(second);
        while Instant::now() < end {
            tokio::time::sleep_until(end.min(Instant::now() + Duration::from_secs(1))).await;
            self.hosts.kubernetes.work(self.hosts.stage.now()).await?;
        }
        Ok(())
    }

    async fn act(&mut self, number: usize, act: Act, now: u64) -> Result<()> {
        let (name, client) = (format!("app-{number}"), self.hosts.stage.client.clone());
        let in_namespace = |kind, mut fields: Value| {
            fields["metadata"]["namespace"] = json!(name);
            object(kind, &name, fields)
        };
        if let Act::Create(has_secret) = act {
            let password = has_secret.then(|| json!({"password": "b2xkLXBhc3N3b3Jk"}));
            apply(&client, &object(NAMESPACE, &name, json!({}))).await?;
            if let Some(data) = &password {
                apply(&client, &in_namespace(SECRET, json!({"data": data}))).await?;
            }
            let object = in_namespace(SITE, json!({"spec": {"image": "web:0", "entry": "login"}}));
            self.apps.insert(
                number,
                App {
                    object,
                    password,
                    end: None,
                },
            );
        }
        let app = self.apps.get_mut(&number).unwrap();
        let patch = match act {
            Act::Create(_) => json!({}),
            Act::KeepData(keeps) => json!({"spec": {"keepData": keeps}}),
            Act::KeepByLabel => json!({"metadata": {"labels": {"keep": "true"}}}),
            Act::DropClaim => json!({"spec": {"isStateless": true}}),
            Act::ReturnClaim => json!({"spec": {"isStateless": false}}),
            Act::Backup(backs_up) => json!({"spec": {"backup": backs_up}}),
            Act::NewImage => json!({"spec": {"image": format!("web:{now}")}}),
            Act::Break => json!({"spec": {"image": "broken"}}),
            Act::RenameEntry => json!({"spec": {"entry": format!("login-{now}")}}),
            Act::SetDeadline => json!({"spec": {"wakeAt": now + 860}}),
            Act::ChangeSchedule => {
                self.schedule = 1 - self.schedule;
                self.hosts.configurator =
                    self.history.operator.configurator(PERIODS[self.schedule]);
                let cron = format!("@every {}s", PERIODS[self.schedule]);
                let patch = Patch::Merge(json!({"spec": {"watch": {"schedule": {"cron": cron}}}}));
                self.hosts
                    .kubernetes
                    .api(CONFIGURATOR, "")
                    .patch("apps", &PatchParams::apply("scheduling"), &patch)
                    .await?;
                return Ok(());
            }
            // No backup can start in a namespace that is being deleted.
            Act::DeleteNamespace => {
                json!({"metadata": {"annotations": {"configurator.dev/skip-pre-terminate": "true"}}})
            }
            Act::Delete => json!({}),
        };
        json_patch::merge(&mut app.object, &patch);
        apply(&client, &app.object).await?;
        let api = match act {
            Act::Delete => self.hosts.kubernetes.api(SITE, &name),
            Act::DeleteNamespace => self.hosts.kubernetes.api(NAMESPACE, ""),
            _ => return Ok(()),
        };
        app.end = Some(act);
        self.hosts.kubernetes.state().deleted.insert(name.clone());
        api.delete(&name, &DeleteParams::background()).await?;
        Ok(())
    }

    /// Checks the passwords, and returns the objects. Jobs and readiness count only at the end, because a late Job ends late.
    async fn look(&mut self, is_end: bool) -> Result<Snapshot> {
        let mut objects = BTreeMap::new();
        for kind in [
            SITE,
            SECRET,
            CLAIM,
            DEPLOYMENT,
            JOB,
            OBJECT_SET,
            CONFIG_MAP,
            CONFIGURATOR,
        ] {
            for found in self.hosts.kubernetes.list(kind).await? {
                let (namespace, name) = (
                    text(&found, "/metadata/namespace"),
                    text(&found, "/metadata/name"),
                );
                if [SITE, CONFIGURATOR].contains(&kind) {
                    self.uids.insert(text(&found, "/metadata/uid").to_owned());
                }
                let of = if kind == CONFIG_MAP { name } else { namespace };
                let Some(number) = of
                    .strip_prefix("app-")
                    .and_then(|number| number.parse().ok())
                else {
                    continue;
                };
                if kind == SECRET {
                    let first = self
                        .apps
                        .get_mut(&number)
                        .unwrap()
                        .password
                        .get_or_insert_with(|| found["data"].clone());
                    self.journal.check(
                        Promise::GeneratedValueStays,
                        *first == found["data"],
                        || format!("the password of {name} has changed"),
                    );
                }
                let image = text(&found, "/spec/template/spec/containers/0/image");
                let (name, facts) = match kind {
                    _ if self.history.unseen.contains(&number) => continue,
                    JOB if !is_end || name == "last" => continue,
                    JOB | DEPLOYMENT => (name, json!(image)),
                    SITE => {
                        let ready = is_end.then(|| condition(&found, "Ready")["status"].clone());
                        (
                            name,
                            json!({"tick": found["status"]["tick"], "isAwake": found["status"]["isAwake"], "ready": ready}),
                        )
                    }
                    OBJECT_SET => ("", Value::Null),
                    _ => (
                        name,
                        json!(
                            found["metadata"]["labels"]
                                .get("applyset.kubernetes.io/part-of")
                                .is_some()
                        ),
                    ),
                };
                objects.insert(format!("{} {namespace}/{name}", kind.1), facts);
            }
        }
        Ok(Snapshot(objects))
    }

    /// Mends every App, lets two nights pass, and checks the deletions and the records.
    async fn finish(&mut self) -> Result<Snapshot> {
        let now = self.history.steps.len() as u64 * STEP + ACTS;
        self.pass_until(now).await?;
        let live = self.apps.iter().filter(|(_, app)| app.end.is_none());
        for number in Vec::from_iter(live.map(|(number, _)| *number)) {
            self.act(number, Act::NewImage, now).await?;
        }
        let period = PERIODS[self.schedule];
        let to_tick = period - (self.hosts.stage.now().as_millis() / 1000).cast_unsigned() % period;
        self.pass_until(now + to_tick + period + 250).await?;
        let snapshot = self.look(true).await?;
        for (name, facts) in snapshot
            .0
            .iter()
            .filter(|(name, _)| name.starts_with(SITE.1))
        {
            self.journal
                .check(Promise::Converges, facts["ready"] == "True", || {
                    format!("{name} has {facts}")
                });
        }
        self.check_deletions().await?;
        // A host looks for the records of missing Configurators when it starts, and again after their retention.
        for _ in 0..2 {
            self.hosts.stop(false).await?;
            self.hosts.start().await?;
            tokio::time::sleep(GRACE + Duration::from_secs(30)).await;
        }
        self.hosts.stop(true).await?;
        let mut gone = self.uids.clone();
        for kind in [SITE, CONFIGURATOR] {
            for found in self.hosts.kubernetes.list(kind).await? {
                gone.remove(text(&found, "/metadata/uid"));
            }
        }
        let namespaces = self
            .apps
            .iter()
            .filter(|(_, app)| app.end == Some(Act::DeleteNamespace));
        gone.extend(namespaces.map(|(number, _)| format!("app-{number}")));
        if let Err(error) = check_records(&*self.hosts.stage.servers.config, &gone).await {
            (self.journal).check(Promise::NoRecordOutlives, false, || format!("{error:#}"));
        }
        Ok(snapshot)
    }

    async fn check_deletions(&self) -> Result<()> {
        for (number, app) in self.apps.iter().filter(|(_, app)| app.end.is_some()) {
            let name = format!("app-{number}");
            let count = |resource: &str, namespace: &str, name: &str| {
                let key = (resource.to_owned(), (namespace.to_owned(), name.to_owned()));
                self.hosts
                    .kubernetes
                    .state()
                    .creations
                    .get(&key)
                    .copied()
                    .unwrap_or(0)
            };
            let has_claim =
                count("persistentvolumeclaims", &name, &name) > 0 && app.end == Some(Act::Delete);
            // The twin says what becomes of a claim without an entry.
            let is_kept = app.object["spec"]["isStateless"] != true
                && (app.object["spec"]["keepData"] == true
                    || app.object["metadata"]["labels"]["keep"] == "true");
            let claim = self
                .hosts
                .kubernetes
                .api(CLAIM, &name)
                .get_opt(&name)
                .await?;
            self.journal.check(
                Promise::KeptClaimStays,
                claim.is_some() || !(has_claim && is_kept),
                || name.clone(),
            );
            let is_unseen = self.history.unseen.contains(number);
            let backups = count("jobs", &name, "last");
            let expected = usize::from(has_claim && app.object["spec"]["backup"] == true);
            self.journal.check(
                Promise::LastBackupRunsOnce,
                backups == expected || is_unseen && !has_claim && backups == 1,
                || format!("{name} has had {backups}"),
            );
            let has_note = self
                .hosts
                .kubernetes
                .api(CONFIG_MAP, "default")
                .get_opt(&name)
                .await?
                .is_some();
            let is_gone = self
                .hosts
                .kubernetes
                .api(SITE, &name)
                .get_opt(&name)
                .await?
                .is_none();
            self.journal.check(
                Promise::DeletionCleansUp,
                is_gone && (has_note || is_unseen),
                || name.clone(),
            );
        }
        // Each cleanup asks for one ConfigMap. A repeated one would find it, so the count also has the requests that created nothing.
        let deleted = self.apps.values().filter(|app| app.end.is_some()).count();
        let kills = self
            .history
            .steps
            .iter()
            .filter(|step| matches!(step.begins, Some(Interruption::Kill(_))))
            .count();
        let cleanups = self
            .journal
            .lock()
            .history
            .iter()
            .filter(|line| line.contains("create configmaps default/"))
            .count();
        self.journal.check(
            Promise::NoEffectRepeats,
            cleanups <= deleted + kills,
            || format!("{cleanups} cleanups for {deleted} Apps"),
        );
        Ok(())
    }
}

impl Snapshot {
    /// Returns the first object that differs from the twin's after a step.
    pub fn difference(&self, twin: &Self, history: &History, step: usize) -> Option<String> {
        let names = BTreeSet::from_iter(self.0.keys().chain(twin.0.keys()));
        names.into_iter().find_map(|name| {
            let (found, mut expected) = (self.0.get(name).cloned(), twin.0.get(name).cloned());
            // A row of the table: a restore hides how old an object is.
            if let (Some(found), Some(expected)) = (&found, &mut expected)
                && history.is_restored_after(step)
                && (expected["tick"] == "" || found["tick"] == "" && !history.operator.has_set)
            {
                expected["tick"] = found["tick"].clone();
            }
            // Another row: a claim that loses its entry may stay. Until the end, its prune may also wait for a late Job.
            if let Some((_, app)) = name.strip_prefix(CLAIM.1).and_then(|it| it.split_once('/'))
                && history.has_dropped_claim(app, step)
                && (found == Some(json!(false)) || found.is_some() && step < history.steps.len())
            {
                return None;
            }
            (found != expected).then(|| {
                format!(
                    "{name} has {}, and its twin {}",
                    json!(found),
                    json!(expected)
                )
            })
        })
    }
}
