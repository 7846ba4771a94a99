//! One play of a history of Databases. Each Database has a namespace, so the namespace of a token names its owner.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use configurator_cluster::objects::{if_exists, text};
use configurator_tests::world::apply;
use kube::api::{DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::controller;
use super::history::{Act, Cascade, History, Shape, Step, Storage};
use crate::everyday::promises::journal::Journal;
use crate::everyday::promises::oracles::Promise;
use crate::everyday::promises::twin::history::Interruption;
use crate::everyday::promises::twin::hosts::Hosts;
use crate::everyday::promises::workloads::JOB;
use crate::everyday::promises::{SITE, definition};
use crate::everyday::stage::object;
use crate::everyday::{CONFIGURATOR, pass};
use crate::sets::scene::CONFIG_MAP;

pub const CLAIM: (&str, &str) = ("v1", "PersistentVolumeClaim");
const SECRET: (&str, &str) = ("v1", "Secret");
const DATABASE: (&str, &str) = ("everyday.example/v1", "Database");
/// The name of each Database, and of its key.
const NAME: &str = "main";

/// What the user has said about one Database.
struct Database {
    shape: Shape,
    keeps_data: bool,
    has_entry: bool,
    /// True if the spec has ever let a nested owner go by its own policy, which is a row of the table.
    has_pruned_nested: bool,
    deletion: Option<Cascade>,
}

/// The kind, the namespace of the Database, and the name of something that holds data.
type Place = (&'static str, String, String);

pub struct Play {
    hosts: Hosts,
    journal: Journal,
    databases: BTreeMap<String, Database>,
    tokens: BTreeMap<Place, String>,
    /// The token that each uid has had. A new token is the first uid of its holder.
    by_uid: BTreeMap<String, String>,
    /// The name of the field with the volumes.
    field: &'static str,
}

impl Play {
    pub async fn run(seed: u64, history: &History, journal: Journal) -> Result<()> {
        let operator = configurator("apps", DATABASE, json!([{"name": "drop_record"}]));
        let mut play = Self {
            hosts: Hosts::open(seed, operator, true, journal.clone()).await?,
            journal,
            databases: BTreeMap::new(),
            tokens: BTreeMap::new(),
            by_uid: BTreeMap::new(),
            field: "volumes",
        };
        let nested = configurator("sites", SITE, json!([]));
        for manifest in [definition(), databases(play.field), nested] {
            apply(&play.hosts.stage.client, &manifest).await?;
        }
        play.hosts.install().await?;
        play.hosts.start().await?;
        for step in &history.steps {
            play.step(step).await?;
        }
        for _ in 0..3 {
            play.pass(150).await?;
        }
        play.check_deletions().await?;
        play.hosts.stop(true).await
    }

    async fn step(&mut self, Step { acts, interruption }: &Step) -> Result<()> {
        if let Some(interruption) = interruption {
            self.hosts.begin(*interruption).await?;
            self.pass(10).await?;
        }
        for (number, act) in acts {
            self.journal.note(format!("db-{number}: {act:?}"));
            self.act(&format!("db-{number}"), *act).await?;
        }
        if let Some(Interruption::Kill(milliseconds)) = interruption {
            tokio::time::sleep(Duration::from_millis(*milliseconds)).await;
            self.hosts.stop(true).await?;
        }
        if let Some(interruption) = interruption {
            self.pass(60).await?;
            self.hosts.end(*interruption).await?;
        }
        self.pass(150).await
    }

    /// Looks less often as time passes, because most happens soon after an act.
    async fn pass(&mut self, seconds: u64) -> Result<()> {
        let mut passed = 0;
        while passed < seconds {
            let step = (passed / 2).max(5).min(seconds - passed);
            pass(step).await;
            passed += step;
            self.look().await?;
            self.hosts.kubernetes.work(self.hosts.stage.now()).await?;
            controller::work(&self.hosts.kubernetes).await?;
        }
        Ok(())
    }

    async fn create(&self, namespace: &str, name: &str, spec: Value) -> Result<()> {
        let fields = json!({"metadata": {"namespace": namespace}, "spec": spec});
        apply(&self.hosts.stage.client, &object(DATABASE, name, fields)).await
    }

    async fn act(&mut self, namespace: &str, act: Act) -> Result<()> {
        let (client, field) = (self.hosts.stage.client.clone(), self.field);
        let api = self.hosts.kubernetes.api(DATABASE, namespace);
        let mut spec = Value::Null;
        match act {
            Act::Create(shape) => {
                apply(&client, &object(("v1", "Namespace"), namespace, json!({}))).await?;
                let spec = json!({
                    "storage": format!("{:?}", shape.storage), field: ["data"], "record": namespace, "replicas": 1, "image": "db",
                    "hasReferences": shape.has_references, "backup": shape.has_backup, "isProtected": shape.is_protected,
                });
                self.create(namespace, NAME, spec).await?;
                self.databases.insert(namespace.into(), Database::of(shape));
            }
            Act::KeepData(keeps) => spec = json!({"keepData": keeps}),
            Act::DropEntry => spec = json!({field: []}),
            Act::Break => spec = json!({"image": "broken"}),
            Act::ScaleToZero => spec = json!({"replicas": 0}),
            Act::Unprotect => spec = json!({"isProtected": false}),
            Act::HandOver => {
                self.create(namespace, "heir", json!({field: ["data"]}))
                    .await?;
                spec = json!({field: []});
            }
            Act::Copy => {
                self.create(namespace, "copy", json!({"record": namespace}))
                    .await?;
                self.pass(5).await?;
                api.delete("copy", &DeleteParams::background()).await?;
            }
            Act::RenameField if field == "volumes" => self.rename_field().await?,
            Act::RenameField => {}
            Act::Narrow(narrows) => {
                let selector = narrows.then(|| json!({"matchLabels": {"tier": "gold"}}));
                let patch = Patch::Merge(json!({"spec": {"watch": {"labelSelector": selector}}}));
                let configurators = self.hosts.kubernetes.api(CONFIGURATOR, "");
                configurators
                    .patch("apps", &PatchParams::default(), &patch)
                    .await?;
            }
            Act::Delete(cascade) => {
                let params = match cascade {
                    Cascade::Background => DeleteParams::background(),
                    Cascade::Foreground => DeleteParams::foreground(),
                    Cascade::Orphan => DeleteParams::orphan(),
                };
                api.delete(NAME, &params).await?;
            }
        }
        if !spec.is_null() {
            let patch = Patch::Merge(json!({"spec": spec}));
            if_exists(api.patch(NAME, &PatchParams::default(), &patch).await)?;
        }
        // A nested owner without an entry goes by its own policy, so the user lifts that too.
        if act == Act::Unprotect && self.databases[namespace].has_pruned_nested {
            self.unprotect_site(namespace).await?;
        }
        self.databases.get_mut(namespace).unwrap().note(act);
        if act == Act::DropEntry && !self.databases[namespace].shape.is_protected {
            self.unprotect_site(namespace).await?;
        }
        Ok(())
    }

    async fn unprotect_site(&self, namespace: &str) -> Result<()> {
        let patch = Patch::Merge(json!({"spec": {"isProtected": false}}));
        let sites = self.hosts.kubernetes.api(SITE, namespace);
        if_exists(sites.patch("data", &PatchParams::default(), &patch).await)?;
        Ok(())
    }

    /// The server stops showing the old field, without a new generation.
    async fn rename_field(&mut self) -> Result<()> {
        // A deletion that has begun may have gone by the old field.
        self.pass(5).await?;
        self.field = "disks";
        apply(&self.hosts.stage.client, &databases(self.field)).await?;
        for (namespace, database) in &mut self.databases {
            let patch = Patch::Merge(json!({"metadata": {"labels": {"schema": "2"}}}));
            let api = self.hosts.kubernetes.api(DATABASE, namespace);
            if database.deletion.is_none() || database.shape.is_protected {
                if_exists(api.patch(NAME, &PatchParams::default(), &patch).await)?;
                database.note(Act::DropEntry);
            }
        }
        Ok(())
    }

    /// Gives each new holder of data a token, and judges those that have vanished.
    async fn look(&mut self) -> Result<()> {
        let mut found = BTreeMap::new();
        for kind in [CLAIM, SECRET, CONFIG_MAP] {
            for object in self.hosts.kubernetes.list(kind).await? {
                let [namespace, name] =
                    ["/metadata/namespace", "/metadata/name"].map(|path| text(&object, path));
                let owner = if kind == CONFIG_MAP { name } else { namespace };
                if !self.databases.contains_key(owner) || kind == SECRET && name != NAME {
                    continue;
                }
                let mut token = text(&object, "/metadata/annotations/token").to_owned();
                if token.is_empty() {
                    // An adoption removes the annotations that a restore has written.
                    token = text(&object, "/metadata/uid").to_owned();
                    token = self.by_uid.get(&token).cloned().unwrap_or(token);
                    let patch =
                        Patch::Merge(json!({"metadata": {"annotations": {"token": token}}}));
                    let api = self.hosts.kubernetes.api(kind, namespace);
                    if_exists(api.patch(name, &PatchParams::default(), &patch).await)?;
                }
                (self.by_uid).insert(text(&object, "/metadata/uid").to_owned(), token.clone());
                found.insert((kind.1, owner.to_owned(), name.to_owned()), token);
            }
        }
        let before = std::mem::replace(&mut self.tokens, found);
        for (place, token) in before {
            if self.tokens.get(&place) != Some(&token) {
                self.journal.note(format!("{place:?} has vanished"));
                let objection = self.objection(&place).await?;
                self.journal
                    .check(Promise::DataStays, objection.is_none(), || {
                        format!("{place:?} has vanished, although {}", objection.unwrap())
                    });
            }
        }
        Ok(())
    }

    /// Returns why the history does not let this token vanish.
    async fn objection(&self, (kind, namespace, _): &Place) -> Result<Option<&'static str>> {
        let database = &self.databases[namespace];
        let jobs = self.hosts.kubernetes.api(JOB, namespace);
        let backup = jobs.get_opt("last").await?.map(|job| json!(job));
        let is_backed_up = backup.is_some_and(|job| job["status"]["succeeded"] == 1);
        let is_claim = *kind == CLAIM.1;
        Ok(Some(match database.deletion {
            _ if is_claim && database.has_pruned_nested => return Ok(None),
            None => "its owner lives",
            _ if database.shape.is_protected => "its owner is protected",
            _ if *kind == CONFIG_MAP.1 => return Ok(None),
            Some(Cascade::Orphan) => "the deletion has orphaned it",
            _ if database.shape.has_backup && !is_backed_up => "the last backup has not ended",
            _ if is_claim && database.keeps_data => "the newest spec keeps it",
            _ if is_claim && !database.has_entry => "it has only lost its entry",
            _ if !is_claim && self.has(CLAIM, namespace) => "its data has stayed",
            _ => return Ok(None),
        }))
    }

    fn has(&self, kind: (&str, &str), namespace: &str) -> bool {
        (self.tokens.keys()).any(|place| (place.0, &*place.1) == (kind.1, namespace))
    }

    /// Checks that the host has not simply kept everything.
    async fn check_deletions(&self) -> Result<()> {
        let existing = self.hosts.kubernetes.list(DATABASE).await?;
        let sites = self.hosts.kubernetes.list(SITE).await?;
        let existing = existing.iter().filter(|it| it["metadata"]["name"] == NAME);
        let existing = BTreeMap::from_iter(
            existing.map(|it| (text(it, "/metadata/namespace"), &it["status"])),
        );
        for (namespace, database) in &self.databases {
            if database.deletion.is_none() || database.shape.is_protected {
                continue;
            }
            let lets_go = database.deletion != Some(Cascade::Orphan)
                && database.shape.storage != Storage::Template
                && database.has_entry
                && !database.keeps_data;
            let remains = existing.contains_key(&**namespace)
                || self.has(CONFIG_MAP, namespace)
                || lets_go && (self.has(CLAIM, namespace) || self.has(SECRET, namespace));
            self.journal.check(Promise::DeletionCleansUp, !remains, || {
                let (status, tokens) = (existing.get(&**namespace), self.tokens.keys());
                let site = sites
                    .iter()
                    .find(|it| it["metadata"]["namespace"] == **namespace);
                format!(
                    "{namespace} has left some of {tokens:?}. Its status is {}, its Site {}",
                    json!(status),
                    json!(site)
                )
            });
        }
        Ok(())
    }
}

impl Database {
    const fn of(shape: Shape) -> Self {
        Self {
            shape,
            keeps_data: false,
            has_entry: true,
            has_pruned_nested: false,
            deletion: None,
        }
    }

    fn note(&mut self, act: Act) {
        match act {
            Act::KeepData(keeps) => self.keeps_data = keeps,
            Act::DropEntry | Act::HandOver => {
                self.has_entry = false;
                self.has_pruned_nested = self.shape.storage == Storage::Nested;
            }
            Act::Unprotect => self.shape.is_protected = false,
            Act::Delete(cascade) => self.deletion = Some(cascade),
            _ => {}
        }
    }
}

fn databases(field: &str) -> Value {
    let of = |kind: &str| json!({"type": kind});
    let fields = json!({
        field: {"type": "array", "items": of("string")}, "storage": of("string"), "record": of("string"), "image": of("string"),
        "keepData": of("boolean"), "isProtected": of("boolean"), "hasReferences": of("boolean"), "backup": of("boolean"), "replicas": of("integer"),
    });
    let properties = json!({"spec": {"type": "object", "properties": fields}, "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let mut definition = definition();
    definition["metadata"]["name"] = json!("databases.everyday.example");
    definition["spec"]["names"] = json!({"kind": DATABASE.1, "plural": "databases"});
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"] =
        json!({"type": "object", "properties": properties});
    definition
}

fn configurator(name: &str, (api_version, kind): (&str, &str), cleanups: Value) -> Value {
    let verbs = ["get", "watch", "apply", "create", "delete"];
    let rule = json!({"apiGroups": ["", "apps", "batch", "everyday.example"], "resources": ["*"], "namespaces": ["*"], "verbs": verbs});
    let spec = json!({
        "watch": {"apiVersion": api_version, "kind": kind},
        "module": {"file": "everyday.wasm"},
        "chain": {"phases": [{"name": "database"}]},
        "deletion": {"phases": cleanups, "sets": "Keep"},
        "sets": {},
        "statusConditions": true,
        "capabilities": {"kubernetes": [rule]},
    });
    object(CONFIGURATOR, name, json!({"spec": spec}))
}
