//! A new object waits for the cleanup of the deleted object with its name, and no lost finalizer hides a cleanup.
//!
//! Each Site has an account on an outside server, which the cleanup deletes by name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use anyhow::{Result, ensure};
use async_trait::async_trait;
use configurator_cluster::objects;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::request::{ObjectRef, Operation};
use configurator_core::result::SinkResponse;
use configurator_host::internal::deletion::holders::Holder;
use configurator_host::shards::Sharding;
use configurator_resource as resource;
use configurator_sinks::{Scope, Sink};
use configurator_tests::world::{World, apply};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::promises::{SITE, definition};
use super::stage::{Stage, object};
use super::{CONFIGURATOR, pass};
use crate::savings::tap::Tap;
use crate::sets::scene::CONFIG_MAP;

const NAMESPACE: &str = "default";
const OBJECT_SET: (&str, &str) = ("configurator.dev/v1alpha1", "ObjectSet");
const EVENT: (&str, &str) = ("v1", "Event");

#[tokio::test(start_paused = true)]
async fn a_site_waits_for_a_cleanup_on_another_host() -> Result<()> {
    for changes in [json!({}), machine()] {
        let mut scene = Scene::start(changes, &["a", "b"]).await?;
        scene.recreate_all().await?;
        pass(90).await;
        scene.check_accounts(8).await?;
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_site_waits_for_a_cleanup_that_the_watch_has_missed() -> Result<()> {
    let scene = Scene::start(json!({}), &["a", "b"]).await?;
    scene.tap.faults.send_modify(|faults| faults.lagging = !0);
    scene.recreate_all().await?;
    scene.tap.faults.send_modify(|faults| {
        (faults.lagging, faults.expiries) = (0, 1);
    });
    pass(90).await;
    scene.check_accounts(8).await
}

#[tokio::test(start_paused = true)]
async fn a_site_waits_for_a_cleanup_that_became_due_without_a_host() -> Result<()> {
    for hosts in [&[""][..], &["a", "b"]] {
        let mut scene = Scene::start(json!({}), hosts).await?;
        scene.stop().await?;
        scene.recreate_all().await?;
        scene.start_hosts(hosts).await?;
        pass(90).await;
        scene.check_accounts(8).await?;
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_failed_cleanup_holds_the_name_until_it_succeeds() -> Result<()> {
    for hosts in [&[""][..], &["a", "b"]] {
        let mut scene = Scene::start(json!({}), hosts).await?;
        let before = scene.server.accounts();
        scene.server.refuses_deletions(true);
        scene.recreate_all().await?;
        pass(60).await;
        ensure!(scene.server.accounts() == before, "a new Site has run");
        let status = scene.status().await?;
        ensure!(status["counts"]["failed"] == 8, "{status}");
        for site in scene.list(SITE).await? {
            let conditions = site.data["status"]["conditions"].to_string();
            ensure!(conditions.contains("waits for the cleanup"), "{conditions}");
        }

        scene.server.refuses_deletions(false);
        pass(240).await;
        scene.check_accounts(8).await?;
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn declaring_a_site_new_gives_up_the_failed_cleanup_for_good() -> Result<()> {
    for hosts in [&[""][..], &["a", "b"]] {
        let mut scene = Scene::start(json!({}), hosts).await?;
        scene.server.refuses_deletions(true);
        scene.recreate_all().await?;
        pass(60).await;
        scene.patch_all(SITE, declared_new()).await?;
        pass(90).await;
        scene.check_accounts(0).await?;
        ensure!(scene.skipped_cleanups().await? == 8);

        scene.server.refuses_deletions(false);
        scene.stop().await?;
        scene.start_hosts(hosts).await?;
        pass(90).await;
        scene.check_accounts(0).await?;
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn no_edit_of_the_configurator_starts_a_cleanup() -> Result<()> {
    let narrower = json!({"labelSelector": {"matchLabels": {"tier": "gold"}}});
    let other_kind = json!({"apiVersion": "v1", "kind": "Secret", "namespaces": [NAMESPACE]});
    for by in ["Ledger", "Finalizer"] {
        for (watch, later_cleanups) in [(&narrower, 8), (&other_kind, 0)] {
            let mut scene = Scene::start(json!({"deletion": {"by": by}}), &[""]).await?;
            let edit = json!({"deletion": {"by": by}, "watch": watch, "statusConditions": false});
            apply(&scene.stage.client, &configurator(&edit)).await?;
            pass(90).await;
            scene.stop().await?;
            scene.start_hosts(&[""]).await?;
            pass(90).await;
            let log = scene.server.log();
            ensure!(scene.server.accounts().len() == 8, "{by} {watch}: {log:#?}");

            scene.delete_all(SITE).await?;
            pass(900).await;
            ensure!(scene.list(SITE).await?.is_empty(), "{by} {watch}");
            let (accounts, log) = (scene.server.accounts(), scene.server.log());
            ensure!(
                accounts.len() == 8 - later_cleanups,
                "{by} {watch}: {log:#?}"
            );
            scene.stop().await?;
        }
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn only_the_objects_that_an_earlier_installation_has_claimed_get_a_cleanup() -> Result<()> {
    for by in ["Ledger", "Finalizer"] {
        let mut scene = Scene::start(json!({"deletion": {"by": by}}), &[""]).await?;
        scene.delete_all(CONFIGURATOR).await?;
        pass(60).await;
        let idle = json!({"deletion": {"by": by}, "parameters": {"Work": {"requests": []}}});
        apply(&scene.stage.client, &configurator(&idle)).await?;
        let unclaimed = object(SITE, "unclaimed", json!({}));
        scene.stage.apply(unclaimed).await?;
        pass(60).await;
        scene.delete_all(SITE).await?;
        pass(300).await;
        let log = scene.server.log();
        ensure!(scene.server.accounts().is_empty(), "{by}: {log:#?}");
        ensure!(!log.concat().contains("unclaimed"), "{by}: {log:#?}");
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_site_names_the_protected_set_that_it_waits_for() -> Result<()> {
    let mut protected = set();
    protected["parameters"]["Work"]["desired"]["terminationPolicy"] = json!("DoNotTerminate");
    let scene = Scene::start(protected, &[""]).await?;
    scene.delete_all(SITE).await?;
    pass(30).await;
    scene.patch_all(SITE, no_finalizers()).await?;
    scene.create_all().await?;
    pass(60).await;
    for site in scene.list(SITE).await? {
        let status = site.data["status"].to_string();
        let names_set = status.contains("its ObjectSet default/site-");
        ensure!(
            names_set && status.contains("configurator release"),
            "{status}"
        );
    }
    Ok(())
}

/// Release 0.3.0 left such an entry if a new object took the name of one whose cleanup had failed.
#[tokio::test(start_paused = true)]
async fn a_cleanup_is_skipped_once_the_successor_has_had_an_effect() -> Result<()> {
    let mut scene = Scene::start(json!({}), &[""]).await?;
    scene.stop().await?;
    let store = scene.stage.servers.config.clone();
    let (key, record) = store.scan("ledger/").await?.remove(0);
    let stale = format!("{}/stale", key.rsplit_once('/').unwrap().0);
    store.write(vec![Write::Put(stale, record)], &[]).await?;
    scene.start_hosts(&[""]).await?;
    pass(60).await;
    scene.check_accounts(0).await?;
    ensure!(scene.skipped_cleanups().await? == 1);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_set_of_a_forced_deletion_ends_before_its_successor_begins() -> Result<()> {
    for hosts in [&[""][..], &["a", "b"]] {
        let mut scene = Scene::start(set(), hosts).await?;
        let before = scene.server.accounts();
        scene.server.refuses_deletions(true);
        scene.delete_all(SITE).await?;
        pass(20).await;
        scene.patch_all(SITE, no_finalizers()).await?;
        pass(20).await;
        scene.create_all().await?;
        pass(20).await;
        ensure!(
            scene.server.accounts() == before,
            "{hosts:?} ran a new Site"
        );
        scene.server.refuses_deletions(false);
        pass(120).await;
        ensure!(scene.list(OBJECT_SET).await?.len() == 8);
        scene.check_accounts(8).await?;
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_site_that_is_selected_again_is_not_ready_without_its_account() -> Result<()> {
    let unless_off = json!({"matchExpressions": [{"key": "off", "operator": "DoesNotExist"}]});
    let label = |value: Value| json!({"metadata": {"labels": {"off": value}}});
    // The first cleanups are still in progress after one second.
    for (mut changes, seconds) in [(json!({}), 1), (machine(), 1), (machine(), 30)] {
        changes["watch"] = json!({"labelSelector": unless_off});
        let mut scene = Scene::start(changes.clone(), &[""]).await?;
        scene.patch_all(SITE, label(json!("yes"))).await?;
        pass(seconds).await;
        ensure!(seconds == 1 || scene.count_conditions("Ready").await? == 0);
        scene.patch_all(SITE, label(Value::Null)).await?;
        pass(30).await;
        match changes.get("machine") {
            None => scene.check_accounts(8).await?,
            Some(_) => ensure!(scene.count_conditions("Stalled").await? == 8),
        }
        scene.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_status_names_a_set_whose_owner_vanished_without_a_host() -> Result<()> {
    let mut scene = Scene::start(set(), &[""]).await?;
    scene.stop().await?;
    let marked = scene.list(SITE).await?;
    scene.patch_all(SITE, no_finalizers()).await?;
    scene.delete_all(SITE).await?;
    scene.start_hosts(&[""]).await?;
    pass(60).await;
    let status = scene.status().await?;
    ensure!(status["counts"]["failed"] == 8, "{status}");
    let failure = status["failures"][0].to_string();
    ensure!(failure.contains("configurator release"), "{status}");
    // A restore may be about to bring the owners back.
    ensure!(scene.list(CONFIG_MAP).await?.len() >= 8);

    let (client, api) = (&scene.stage.client, scene.stage.api(CONFIG_MAP).await?);
    api.delete("site-0-member", &DeleteParams::default())
        .await?;
    let key = ObjectRef::cluster_scoped("sites");
    let configurator = resource::get(client, &key).await?.unwrap();
    let mark = json!({"identity.configurator.dev/sites": marked[1].annotations()["identity.configurator.dev/sites"]});
    let restored = object(SITE, "site-1", json!({"metadata": {"annotations": mark}}));
    scene.stage.apply(restored).await?;
    for holder in Holder::find(client, &configurator, "").await? {
        let name = holder.key.name.as_str();
        ensure!(holder.remaining_members(client).await.is_empty() == (name == "site-0"));
        ensure!(holder.awaits_restore(client, &key).await? == (name == "site-1"));
    }

    scene.delete_all(SITE).await?;
    scene.patch_all(OBJECT_SET, no_finalizers()).await?;
    scene.delete_all(OBJECT_SET).await?;
    pass(60).await;
    scene.check_no_failure().await
}

#[tokio::test(start_paused = true)]
async fn a_resting_machine_gets_its_finalizer_back() -> Result<()> {
    let mut changes = machine();
    changes["deletion"] = json!({"by": "Finalizer"});
    let mut scene = Scene::start(changes, &[""]).await?;
    for is_down in [false, true] {
        if is_down {
            scene.stop().await?;
        }
        scene.patch_all(SITE, no_finalizers()).await?;
        if is_down {
            scene.start_hosts(&[""]).await?;
        }
        pass(60).await;
        scene.check_finalizers().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_chain_that_writes_nothing_more_gets_its_finalizer_back() -> Result<()> {
    let scene = Scene::start(json!({"deletion": {"by": "Finalizer"}}), &[""]).await?;
    let idle = json!({"deletion": {"by": "Finalizer"}, "parameters": {"Work": {"requests": []}}});
    apply(&scene.stage.client, &configurator(&idle)).await?;
    pass(60).await;
    scene.patch_all(SITE, no_finalizers()).await?;
    pass(60).await;
    scene.check_finalizers().await
}

#[tokio::test(start_paused = true)]
async fn a_restored_machine_is_held_until_it_is_declared_new() -> Result<()> {
    let mut scene = Scene::start(machine(), &[""]).await?;
    scene.stop().await?;
    let (backup, api) = (scene.list(SITE).await?, scene.stage.api(SITE).await?);
    scene.delete_all(SITE).await?;
    for site in backup {
        let (name, metadata) = (site.name_any(), json!({"annotations": site.annotations()}));
        let restored = object(SITE, &name, json!({"metadata": metadata}));
        scene.stage.apply(restored).await?;
        let status = Patch::Merge(json!({"status": site.data["status"]}));
        api.patch_status(&name, &PatchParams::default(), &status)
            .await?;
    }
    scene.start_hosts(&[""]).await?;
    pass(60).await;
    // `kubectl apply` does this to an object that kubectl has restored.
    let unmarked = json!({"metadata": {"annotations": null}});
    scene.patch_all(SITE, unmarked).await?;
    pass(10).await;
    scene.stop().await?;
    scene.start_hosts(&[""]).await?;
    pass(10).await;
    let held = scene.hosts[0].metric_sum("configurator_objects_restored", "");
    ensure!(held == 8, "the host holds {held} Sites");
    scene.patch_all(SITE, declared_new()).await?;
    pass(90).await;
    scene.check_accounts(8).await
}

#[tokio::test(start_paused = true)]
async fn a_held_site_keeps_its_finalizer_and_gets_no_cleanup() -> Result<()> {
    let mut changes = machine();
    changes["deletion"] = json!({"by": "Finalizer"});
    changes["watch"] = json!({"labelSelector": {"matchExpressions": [{"key": "off", "operator": "DoesNotExist"}]}});
    let mut scene = Scene::start(changes, &[""]).await?;
    scene.stop().await?;
    let (backup, before) = (scene.list(SITE).await?, scene.server.accounts());
    scene.patch_all(SITE, no_finalizers()).await?;
    scene.delete_all(SITE).await?;
    for site in backup {
        let metadata = json!({"annotations": site.annotations(), "finalizers": site.finalizers()});
        let restored = object(SITE, &site.name_any(), json!({"metadata": metadata}));
        scene.stage.apply(restored).await?;
    }
    scene.start_hosts(&[""]).await?;
    pass(10).await;
    let applied = json!({"metadata": {"annotations": null, "finalizers": null}});
    scene.patch_all(SITE, applied).await?;
    pass(10).await;
    scene.check_finalizers().await?;

    let deselected = json!({"metadata": {"labels": {"off": "yes"}}});
    scene.patch_all(SITE, deselected).await?;
    scene.stop().await?;
    scene.start_hosts(&[""]).await?;
    pass(30).await;
    ensure!(scene.server.accounts() == before, "a cleanup has run");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_deselected_owner_gets_its_cleanup_at_its_deletion() -> Result<()> {
    let mut changes = set();
    changes["watch"] = json!({"labelSelector": {"matchExpressions": [{"key": "off", "operator": "DoesNotExist"}]}});
    let mut scene = Scene::start(changes, &[""]).await?;
    let deselected = json!({"metadata": {"labels": {"off": "yes"}}});
    scene.patch_all(SITE, deselected).await?;
    pass(60).await;
    let before = scene.server.log();
    ensure!(scene.server.accounts().len() == 8);
    scene.stop().await?;
    scene.start_hosts(&[""]).await?;
    pass(60).await;
    ensure!(scene.server.log() == before, "a cleanup has run");
    scene.check_finalizers().await?;

    scene.delete_all(SITE).await?;
    pass(60).await;
    ensure!(scene.server.log().len() == before.len() + 8);
    ensure!(scene.list(SITE).await?.is_empty() && scene.list(OBJECT_SET).await?.is_empty());
    Ok(())
}

struct Scene {
    stage: Stage,
    tap: Tap,
    server: Server,
    hosts: Vec<World>,
    starts: u32,
}

impl Scene {
    /// Starts hosts, and waits until eight Sites have accounts. `changes` is a merge patch for the Configurator's spec.
    async fn start(changes: Value, hosts: &[&str]) -> Result<Self> {
        let stage = Stage::open(None, NAMESPACE).await?;
        apply(&stage.client, &definition()).await?;
        apply(&stage.client, &configurator(&changes)).await?;
        let mut scene = Self {
            stage,
            tap: Tap::default(),
            server: Server::default(),
            hosts: Vec::new(),
            starts: 0,
        };
        scene.start_hosts(hosts).await?;
        pass(60).await;
        scene.create_all().await?;
        pass(30).await;
        scene.check_accounts(0).await?;
        Ok(scene)
    }

    /// Starts a host for each name. A host with an empty name has no shards.
    async fn start_hosts(&mut self, names: &[&str]) -> Result<()> {
        for name in names {
            self.starts += 1;
            let host = self.stage.start_host(|builder| {
                let builder = builder
                    .client(self.tap.in_front_of(self.stage.client.clone()))
                    .http_sink(self.server.clone())
                    .incarnation(self.starts);
                match *name {
                    "" => builder,
                    name => builder.sharding(Sharding {
                        shards: 2,
                        ..Sharding::new(NAMESPACE, name)
                    }),
                }
            });
            let host = host.await?;
            self.hosts.push(host);
        }
        Ok(())
    }

    async fn stop(&mut self) -> Result<()> {
        for host in self.hosts.drain(..) {
            host.stop().await?;
        }
        Ok(())
    }

    async fn list(&self, kind: (&str, &str)) -> Result<Vec<DynamicObject>> {
        let api = self.stage.api(kind).await?;
        Ok(api.list(&ListParams::default()).await?.items)
    }

    async fn create_all(&self) -> Result<()> {
        for number in 0..8 {
            let site = object(SITE, &format!("site-{number}"), json!({}));
            self.stage.apply(site).await?;
        }
        Ok(())
    }

    async fn delete_all(&self, kind: (&str, &str)) -> Result<()> {
        let (api, params) = (self.stage.api(kind).await?, DeleteParams::background());
        api.delete_collection(&params, &ListParams::default())
            .await?;
        Ok(())
    }

    async fn recreate_all(&self) -> Result<()> {
        self.delete_all(SITE).await?;
        self.create_all().await
    }

    async fn patch_all(&self, kind: (&str, &str), patch: Value) -> Result<()> {
        let (api, params) = (self.stage.api(kind).await?, PatchParams::default());
        for object in self.list(kind).await? {
            api.patch(&object.name_any(), &params, &Patch::Merge(&patch))
                .await?;
        }
        Ok(())
    }

    async fn status(&self) -> Result<Value> {
        let api = objects::api(&self.stage.client, CONFIGURATOR.0, CONFIGURATOR.1, "").await?;
        Ok(api.get("sites").await?.data["status"].take())
    }

    /// Returns the number of Sites on which this condition is true.
    async fn count_conditions(&self, name: &str) -> Result<usize> {
        let sites = self.list(SITE).await?;
        let conditions = sites
            .iter()
            .flat_map(|site| objects::items(&site.data, "/status/conditions"));
        Ok((conditions.filter(|found| found["type"] == name && found["status"] == "True")).count())
    }

    async fn skipped_cleanups(&self) -> Result<usize> {
        let events = self.list(EVENT).await?.into_iter();
        Ok((events.filter(|event| event.data["reason"] == "CleanupSkipped")).count())
    }

    /// Checks that each Site has its own account, that this many cleanups have succeeded, and that nothing remains to do.
    async fn check_accounts(&self, cleanups: usize) -> Result<()> {
        let sites = self.list(SITE).await?.into_iter();
        let sites = BTreeMap::from_iter(sites.map(|site| (site.name_any(), site.uid().unwrap())));
        let (accounts, log) = (self.server.accounts(), self.server.log());
        ensure!(sites.len() == 8 && accounts == sites, "{sites:#?} {log:#?}");
        // A hand-over may repeat a cleanup.
        let deletions = BTreeSet::from_iter(log.iter().filter(|line| line.starts_with("DELETE")));
        ensure!(deletions.len() == cleanups, "{log:#?}");
        let ledger = self.stage.servers.config.scan("ledger/").await?;
        ensure!(ledger.len() <= 8, "{ledger:#?}");
        self.check_no_failure().await
    }

    async fn check_no_failure(&self) -> Result<()> {
        let status = self.status().await?;
        let is_empty = |list: &str| status[list].as_array().is_none_or(Vec::is_empty);
        ensure!(is_empty("failures") && is_empty("delayed"), "{status}");
        Ok(())
    }

    async fn check_finalizers(&self) -> Result<()> {
        for site in self.list(SITE).await? {
            ensure!(site.finalizers() == ["configurator.dev/sites"], "{site:?}");
        }
        Ok(())
    }
}

fn configurator(changes: &Value) -> Value {
    let send = |method: &str| json!({"requests": [{"name": "{name}", "http": {"method": method, "url": "https://accounts.example/{name}/{uid}"}}]});
    let mut spec = json!({
        "watch": {"apiVersion": SITE.0, "kind": SITE.1},
        "module": {"file": "scripted.wasm"},
        "chain": {"phases": [{"name": "Work", "handler": "root"}]},
        "deletion": {"by": "Ledger", "phases": [{"name": "gone", "handler": "root"}]},
        "statusConditions": true,
        "retry": {"maxAttempts": 2},
        "parameters": {"Work": send("PUT"), "gone": send("DELETE")},
        "capabilities": {
            "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": [NAMESPACE], "verbs": ["get", "apply", "delete", "watch"]}],
            "http": [{"hosts": ["accounts.example"], "methods": ["PUT", "DELETE"]}],
        },
    });
    json_patch::merge(&mut spec, changes);
    object(CONFIGURATOR, "sites", json!({"spec": spec}))
}

fn machine() -> Value {
    let phases = json!([{"name": "Work", "handler": "root", "onDone": "Done"}, {"name": "Done", "terminal": true}]);
    json!({"chain": null, "machine": {"phases": phases}})
}

fn set() -> Value {
    let member = object(CONFIG_MAP, "{name}-member", json!({}));
    let desired = json!({"entries": [{"name": "member", "object": member}]});
    json!({"sets": {}, "deletion": {"by": "Finalizer"}, "parameters": {"Work": {"desired": desired}}})
}

fn no_finalizers() -> Value {
    json!({"metadata": {"finalizers": null}})
}

fn declared_new() -> Value {
    json!({"metadata": {"annotations": {"identity.configurator.dev/sites": "new"}}})
}

/// The outside server. Its deletions are slow.
#[derive(Clone, Default)]
struct Server {
    /// The uid of the Site that wrote each account.
    accounts: Arc<Mutex<BTreeMap<String, String>>>,
    log: Arc<Mutex<Vec<String>>>,
    refuses_deletions: Arc<AtomicBool>,
}

impl Server {
    fn accounts(&self) -> BTreeMap<String, String> {
        self.accounts.lock().unwrap().clone()
    }

    fn log(&self) -> Vec<String> {
        self.log.lock().unwrap().clone()
    }

    fn refuses_deletions(&self, refuses: bool) {
        self.refuses_deletions.store(refuses, Ordering::Relaxed);
    }
}

#[async_trait]
impl Sink for Server {
    async fn execute(&self, sent: &AuthorizedOperation, _: &Scope) -> Result<SinkResponse, Fault> {
        let Operation::Http(request) = sent.operation() else {
            panic!("not an HTTP request");
        };
        let path = request.url.trim_start_matches("https://accounts.example/");
        let (name, uid) = path.split_once('/').unwrap();
        if request.method == "PUT" {
            let mut accounts = self.accounts.lock().unwrap();
            accounts.insert(name.to_owned(), uid.to_owned());
        } else if self.refuses_deletions.load(Ordering::Relaxed) {
            return Err(Fault::new(FaultKind::ResourceConflict, "not now"));
        } else {
            pass(4).await;
            self.accounts.lock().unwrap().remove(name);
        }
        let line = format!("{} {path}", request.method);
        self.log.lock().unwrap().push(line);
        Ok(SinkResponse::default())
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
