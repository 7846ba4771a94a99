//! In doubt, data stays: a prune keeps volumes, a key stays with its data, and silence replaces no member.

use anyhow::Result;
use http::{Request, Response};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Event, Namespace, PersistentVolumeClaim};
use kube::api::{Api, DeleteParams};
use kube::client::Body;
use serde_json::{Value, json};

use super::last_words::{CLAIM, SECRET, backup, claim};
use super::replacements::{STATEFUL_SET, database};
use super::{CONFIGURATOR, THING, member, pass};
use crate::sets::scene::{CONFIG_MAP, Scene, entry, on_both, thing_entry};
use crate::sets::stores::secret;

fn login(value: &str) -> Value {
    let mut login = member(SECRET, "login", json!({"stringData": {"key": value}}));
    login["onExisting"] = json!("createOnly");
    login
}

#[tokio::test(start_paused = true)]
async fn a_prune_keeps_a_claim_with_its_keys_until_their_entries_return() -> Result<()> {
    let scene = Scene::embedded("pruned-claim").await?;
    scene.with_stores().await?;
    let derived = member(SECRET, "url", json!({"stringData": {"url": "db"}}));
    let all = |value| json!([claim(None), login(value), secret(&scene, "token"), derived]);
    scene.owner("web", all("first")).await?;
    scene.until_state("web", "Ready").await?;
    let identity = async || {
        let (claim, login) = (
            scene.existing(CLAIM, "data").await?,
            scene.existing(SECRET, "login").await?,
        );
        let token = scene.secret("token").await?;
        anyhow::Ok(json!([claim["metadata"]["uid"], login["data"], token]))
    };
    let before = identity().await?;

    scene.owner("web", json!([entry("other", "1")])).await?;
    pass(30).await;
    assert_eq!(scene.until_state("web", "Ready").await?.objects, 1);
    assert_eq!(identity().await?, before);
    assert!(!scene.has(SECRET, "url").await?);
    let events = scene.events("DataKept").await?.concat();
    for name in ["/data has lost its entry", "/login is kept", "-token"] {
        assert!(events.contains(name), "{events}");
    }

    scene.owner("web", all("second")).await?;
    pass(30).await;
    assert_eq!(scene.until_state("web", "Ready").await?.objects, 4);
    assert_eq!(identity().await?, before);

    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    assert!(!scene.has(CLAIM, "data").await? && !scene.has(SECRET, "login").await?);
    assert_eq!(scene.secret("token").await?, None);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_recreated_owner_takes_back_the_keys_of_its_data() -> Result<()> {
    let scene = Scene::embedded("recreated").await?;
    scene.with_stores().await?;
    let mut adopted = claim(None);
    adopted["onExisting"] = json!("adopt");
    let mut keys = Vec::new();
    for (value, policy) in [("first", "KeepVolumes"), ("second", "Delete")] {
        let entries = json!([adopted, login(value), secret(&scene, "token")]);
        let set = json!({"entries": entries, "terminationPolicy": policy});
        scene.owner_of_set("web", set).await?;
        scene.until_state("web", "Ready").await?;
        let login = scene.existing(SECRET, "login").await?;
        keys.push((login["data"].clone(), scene.secret("token").await?));
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        pass(5).await;
    }
    assert_eq!(keys[0], keys[1]);
    assert!(!scene.has(CLAIM, "data").await? && !scene.has(SECRET, "login").await?);
    assert_eq!(scene.secret("token").await?, None);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_claim_of_a_step_outlives_that_step() -> Result<()> {
    let scene = Scene::embedded("step-claim").await?;
    let mut step = claim(None);
    step["name"] = json!("transient#1");
    scene.owner("web", json!([step, entry("a", "1")])).await?;
    scene.until_state("web", "Ready").await?;
    let uid = scene.existing(CLAIM, "data").await?["metadata"]["uid"].take();
    step["name"] = json!("transient#2");
    for entries in [json!([step, entry("a", "1")]), json!([entry("a", "1")])] {
        scene.owner("web", entries).await?;
        pass(30).await;
        scene.until_state("web", "Ready").await?;
        assert_eq!(scene.existing(CLAIM, "data").await?["metadata"]["uid"], uid);
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_claim_that_someone_has_deleted_returns_with_a_warning() -> Result<()> {
    let scene = Scene::embedded("lost-claim").await?;
    scene.owner("web", json!([claim(None)])).await?;
    scene.until_state("web", "Ready").await?;
    let claims = scene.api(CLAIM.0, CLAIM.1).await?;
    claims.delete("data", &DeleteParams::default()).await?;
    let events = scene.events("DataLost").await?.concat();
    assert!(events.contains("/data was deleted"), "{events}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_custom_member_without_a_status_replaces_only_one_without_a_status() -> Result<()> {
    for has_status in [true, false] {
        let scene = Scene::embedded("silence").await?;
        scene.define_things().await?;
        let only = |name| json!([thing_entry(name, "healthy")]);
        scene.owner("web", only("old")).await?;
        scene.until_state("web", "Ready").await?;
        let report = |name| scene.set_status(THING.0, THING.1, name, json!({"phase": "Running"}));
        if has_status {
            report("old").await?;
            pass(5).await;
        }
        scene.owner("web", only("new")).await?;
        pass(600).await;
        assert_eq!(scene.has(THING, "old").await?, has_status);
        if has_status {
            scene.until_reason("web", "/new has a status").await?;
            report("new").await?;
            pass(5).await;
            assert!(!scene.has(THING, "old").await?);
        }
        scene.until_state("web", "Ready").await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_custom_member_without_the_condition_ready_replaces_none_that_has_it() -> Result<()> {
    let scene = Scene::embedded("provisioning").await?;
    scene.define_things().await?;
    let only = |name| json!([thing_entry(name, "healthy")]);
    let report = |name, status| scene.set_status(THING.0, THING.1, name, status);
    let ready = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    scene.owner("web", only("old")).await?;
    scene.until_state("web", "Ready").await?;
    report("old", ready.clone()).await?;
    scene.owner("web", only("new")).await?;
    pass(5).await;
    report("new", json!({"phase": "Provisioning"})).await?;
    pass(600).await;
    assert!(scene.has(THING, "old").await?);
    scene.until_reason("web", "the condition Ready").await?;
    report("new", ready).await?;
    pass(5).await;
    assert!(!scene.has(THING, "old").await?);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn only_a_read_that_used_to_find_something_weakens_an_answer() -> Result<()> {
    for has_existed in [false, true] {
        let scene = Scene::embedded("optional").await?;
        let read = json!({"name": "optional", "getConfigMap": "settings", "onError": "catch"});
        let phases = json!([{"name": "root"}, {"name": "second", "handler": "root"}]);
        let scripts = json!({"root": {"desiredAt": null, "requests": [read]}, "second": {"desiredAt": "/data/set"}});
        if has_existed {
            let mut settings = entry("settings", "1")["object"].take();
            settings["metadata"]["namespace"] = json!(scene.name);
            scene.world.apply(&settings).await?;
        }
        let spec = json!({"chain": {"phases": phases}, "parameters": scripts});
        scene.with_spec(spec).await?;
        let set = |policy| json!({"entries": [entry("a", "1")], "terminationPolicy": policy});
        scene.owner_of_set("web", set("DoNotTerminate")).await?;
        scene.until_state("web", "Ready").await?;
        scene.delete_owner("web").await?;
        pass(10).await;
        if has_existed {
            scene.delete_owner("settings").await?;
        }
        scene.owner_of_set("web", set("Delete")).await?;
        if has_existed {
            scene.until_reason("web", "\"optional\"").await?;
        } else {
            scene.until_gone("web").await?;
        }
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_call_before_a_deletion_has_the_last_tick() -> Result<()> {
    let scene = Scene::embedded("ticking").await?;
    let schedule = json!({"schedule": {"cron": "*/5 * * * *"}});
    let spec = |on_delete: Value| {
        let mut nightly = entry("nightly", "1");
        (nightly["name"], nightly["onDelete"]) = (json!("{lastTick}"), on_delete);
        let script = json!({"desiredAt": null, "desired": {"entries": [nightly]}});
        json!({"watch": schedule, "parameters": {"root": script}})
    };
    scene.with_spec(spec(Value::Null)).await?;
    scene.owner("web", json!([])).await?;
    pass(400).await;
    scene.until_state("web", "Ready").await?;
    // Without a tick, the entry has no name, and the set is invalid.
    scene
        .delete_unseen(json!({"changed": true}), spec(json!("retain")))
        .await?;
    scene.until_gone("web").await?;
    assert!(scene.config_map("nightly").await?.is_some());
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_pruned_key_stays_only_beside_data() -> Result<()> {
    for (rest, stays) in [(claim(None), true), (entry("other", "1"), false)] {
        let scene = Scene::embedded("live-data").await?;
        scene.owner("web", json!([rest, login("first")])).await?;
        scene.until_state("web", "Ready").await?;
        scene.owner("web", json!([rest])).await?;
        pass(30).await;
        assert_eq!(scene.until_state("web", "Ready").await?.objects, 1);
        assert_eq!(scene.has(SECRET, "login").await?, stays);
        scene.world.stop().await?;
    }
    Ok(())
}

impl Scene {
    /// Creates a claim as the controller of the StatefulSet `db` would. Only one of its present template refers to it.
    async fn claim_of_database(&self, template: &str, finalizers: Value) -> Result<()> {
        let uid = &self.existing(STATEFUL_SET, "db").await?["metadata"]["uid"];
        let owner = json!({"apiVersion": STATEFUL_SET.0, "kind": STATEFUL_SET.1, "name": "db", "uid": uid, "blockOwnerDeletion": true});
        let mut object = claim(None)["object"].take();
        object["metadata"] = json!({
            "namespace": self.name, "name": format!("{template}-db-0"), "labels": {"app": "db"},
            "ownerReferences": Vec::from_iter((template == "data").then_some(owner)), "finalizers": finalizers,
        });
        self.world.apply(&object).await
    }
}

#[tokio::test(start_paused = true)]
async fn a_key_stays_with_the_claim_of_an_earlier_template() -> Result<()> {
    let scene = Scene::embedded("old-template").await?;
    let entries = json!([database("1Gi"), login("first")]);
    scene.owner("web", entries).await?;
    scene.until_state("web", "Ready").await?;
    scene.claim_of_database("earlier", json!([])).await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    for (kind, name) in [(SECRET, "login"), (CLAIM, "earlier-db-0")] {
        let kept = scene.existing(kind, name).await?;
        assert!(kept["metadata"]["annotations"]["configurator.dev/released"].is_string());
    }
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_stateful_set_that_someone_has_deleted_returns_with_a_warning() -> Result<()> {
    let scene = Scene::embedded("lost-claims").await?;
    scene.owner("web", json!([database("1Gi")])).await?;
    scene.until_state("web", "Ready").await?;
    let workloads = scene.api(STATEFUL_SET.0, STATEFUL_SET.1).await?;
    workloads.delete("db", &DeleteParams::background()).await?;
    let events = scene.events("DataLost").await?.concat();
    assert!(events.contains("its claims have gone"), "{events}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_finished_backup_lets_go_of_the_claim_of_a_stateful_set() -> Result<()> {
    let scene = Scene::embedded("held-claim").await?;
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}]);
    let mounting = json!({"template": {"spec": {"volumes": volumes}}});
    let set =
        json!({"entries": [database("1Gi")], "preTerminate": [backup(&scene, "backup", mounting)]});
    scene.owner_of_set("web", set).await?;
    scene.until_state("web", "Ready").await?;
    let protection = json!(["sets.example/used"]);
    scene.claim_of_database("data", protection).await?;
    scene.delete_owner("web").await?;
    scene.until_reason("web", "its object is not ready").await?;
    scene.end_backup(true).await?;
    pass(60).await;
    assert!(!scene.has(("batch/v1", "Job"), "last").await?);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_nested_owner_of_a_deleted_configurator_goes_by_its_parent() -> Result<()> {
    for (on_delete, policy, stays) in [
        (None, "Delete", false),
        (Some("retain"), "Delete", true),
        (None, "DoNotTerminate", true),
    ] {
        let scene = Scene::embedded("teardown").await?;
        scene
            .with_spec(json!({"deletion": {"sets": "Delete"}}))
            .await?;
        let inner = scene.manifest("inner", &json!({"entries": [claim(None)]}));
        let entries = json!([{"name": "inner", "object": inner, "onDelete": on_delete}]);
        let set = json!({"entries": entries, "terminationPolicy": policy});
        scene.owner_of_set("web", set).await?;
        scene.until_state("inner", "Ready").await?;
        let configurators = scene.api(CONFIGURATOR.0, CONFIGURATOR.1).await?;
        (configurators.delete(&scene.name, &DeleteParams::default())).await?;
        pass(120).await;
        assert_eq!(
            scene.has(CLAIM, "data").await?,
            stays,
            "{on_delete:?} {policy}"
        );
        assert_eq!(
            scene.has(CONFIGURATOR, &scene.name).await?,
            policy != "Delete"
        );
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_stateful_set_that_loses_its_entry_during_an_uninstall_leaves_the_key() -> Result<()> {
    let scene = Scene::embedded("uninstalled").await?;
    let keeping = json!({"deletion": {"sets": "Keep"}});
    scene.with_spec(keeping.clone()).await?;
    let entries = json!([database("1Gi"), login("first")]);
    scene.owner("web", entries).await?;
    scene.until_state("web", "Ready").await?;
    scene.claim_of_database("data", json!([])).await?;
    let configurators = scene.api(CONFIGURATOR.0, CONFIGURATOR.1).await?;
    (configurators.delete(&scene.name, &DeleteParams::default())).await?;
    pass(60).await;
    scene.owner("web", json!([login("first")])).await?;
    scene.with_spec(keeping).await?;
    pass(60).await;
    assert!(!scene.has(STATEFUL_SET, "db").await?);
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    assert!(scene.has(CLAIM, "data-db-0").await? && scene.has(SECRET, "login").await?);
    scene.world.stop().await
}

impl Scene {
    /// Restarts the host behind a server that refuses to read the paths with this end.
    async fn refusing(mut self, end: &'static str) -> Result<Self> {
        let client = self.world.client.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let client = client.clone();
            async move {
                match request.method() == "GET" && request.uri().path().ends_with(end) {
                    true => Ok(Response::builder().status(403).body(Body::empty()).unwrap()),
                    false => client.send(request).await,
                }
            }
        });
        self.servers.cluster = kube::Client::new(service, "default").into();
        self.restart().await
    }

    /// Gives the Configurator a cleanup that writes the ConfigMap `cleaned` in this namespace.
    async fn with_cleanup(&self, namespace: &str) -> Result<()> {
        let mut made = entry("cleaned", "1")["object"].take();
        made["metadata"]["namespace"] = json!(namespace);
        let deletion = json!({"phases": [{"name": "clean", "handler": "root"}]});
        let cleanup = json!({"clean": {"requests": [{"name": "write", "apply": made}]}});
        let spec = json!({"deletion": deletion, "parameters": cleanup});
        self.with_spec(spec).await
    }
}

#[tokio::test(start_paused = true)]
async fn a_protection_holds_the_cleanup_until_it_is_lifted_with_any_cascade() -> Result<()> {
    for (entries, params, stays) in [
        (json!([claim(None)]), DeleteParams::background(), false),
        (json!([claim(None)]), DeleteParams::orphan(), true),
        (json!([]), DeleteParams::background(), false),
    ] {
        let scene = Scene::embedded("protected").await?;
        scene.with_cleanup(&scene.name).await?;
        let set =
            |policy| json!({"entries": entries, "allowEmpty": true, "terminationPolicy": policy});
        scene.owner_of_set("web", set("DoNotTerminate")).await?;
        scene.until_state("web", "Ready").await?;
        let scene = scene.restart().await?;
        (scene.api("v1", "ConfigMap").await?.delete("web", &params)).await?;
        pass(60).await;
        assert_eq!(scene.config_map("cleaned").await?, None, "{entries}");
        scene.events("SetKept").await?;
        scene.until_reason("web", "DoNotTerminate").await?;
        scene.owner_of_set("web", set("Delete")).await?;
        scene.until_gone("web").await?;
        assert!(scene.config_map("cleaned").await?.is_some());
        assert_eq!(scene.has(CLAIM, "data").await?, stays);
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_protection_of_an_owner_outside_the_watch_can_be_lifted() -> Result<()> {
    for entries in [json!([claim(None)]), json!([])] {
        let scene = Scene::embedded("outside").await?;
        scene.with_cleanup(&scene.name).await?;
        let set =
            |policy| json!({"entries": entries, "allowEmpty": true, "terminationPolicy": policy});
        scene.owner_of_set("web", set("DoNotTerminate")).await?;
        scene.until_state("web", "Ready").await?;
        let edit = |patch| scene.patch_externally("v1", "ConfigMap", "web", patch);
        edit(json!({"metadata": {"labels": null}})).await?;
        pass(10).await;
        scene.delete_owner("web").await?;
        pass(300).await;
        assert!(scene.config_map("web").await?.is_some());
        edit(json!({"data": scene.manifest("web", &set("Delete"))["data"]})).await?;
        pass(60).await;
        assert_eq!(scene.config_map("web").await?, None, "{entries}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_protection_that_the_host_may_not_read_holds_the_cleanup() -> Result<()> {
    let scene = Scene::embedded("unreadable").await?;
    scene.with_cleanup(&scene.name).await?;
    let set = json!({"entries": [claim(None)], "terminationPolicy": "DoNotTerminate"});
    scene.owner_of_set("web", set).await?;
    scene.until_state("web", "Ready").await?;
    let scene = scene.refusing("-witness").await?;
    scene.delete_owner("web").await?;
    pass(120).await;
    let scene = scene.refusing("/configmaps/web").await?;
    pass(120).await;
    assert_eq!(scene.config_map("cleaned").await?, None);
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_protection_holds_a_cleanup_in_a_deleted_namespace_and_says_so() -> Result<()> {
    let scene = Scene::embedded("ending").await?;
    scene.with_cleanup("default").await?;
    let set = json!({"entries": [claim(None)], "terminationPolicy": "DoNotTerminate"});
    scene.owner_of_set("web", set).await?;
    scene.until_state("web", "Ready").await?;
    let client = &scene.world.client;
    let namespaces = Api::<Namespace>::all(client.clone());
    (namespaces.delete(&scene.name, &DeleteParams::default())).await?;
    pass(300).await;
    let maps = Api::<ConfigMap>::namespaced(client.clone(), "default");
    assert_eq!(maps.get_opt("cleaned").await?, None);
    let events = Api::<Event>::namespaced(client.clone(), "default");
    let events = json!(events.list(&Default::default()).await?.items).to_string();
    assert!(events.contains("DoNotTerminate"), "{events}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_key_stays_with_claims_that_the_host_has_never_seen() -> Result<()> {
    for may_list in [false, true] {
        let mut scene = Scene::embedded("unseen-claims").await?;
        let mut workload = database("1Gi");
        workload["object"]["spec"]["volumeClaimTemplates"].take();
        if may_list {
            workload["onDelete"] = json!("retain");
        } else {
            scene = scene.refusing("/persistentvolumeclaims").await?;
        }
        scene.owner("web", json!([workload, login("1")])).await?;
        scene.until_state("web", "Ready").await?;
        scene.claim_of_database("earlier", json!([])).await?;
        scene.owner("web", json!([login("1")])).await?;
        pass(60).await;
        if may_list {
            let workloads = scene.api(STATEFUL_SET.0, STATEFUL_SET.1).await?;
            workloads.delete("db", &DeleteParams::background()).await?;
        }
        scene.delete_owner("web").await?;
        scene.until_gone("web").await?;
        assert!(!scene.has(STATEFUL_SET, "db").await?);
        assert!(scene.has(SECRET, "login").await?, "{may_list}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_key_stays_with_the_claims_of_a_member_that_someone_has_deleted() -> Result<()> {
    for (kind, name, restarts) in [
        (STATEFUL_SET, "db", false),
        (STATEFUL_SET, "db", true),
        (CONFIG_MAP, "inner", true),
    ] {
        let mut scene = Scene::embedded("deleted-by-hand").await?;
        let holder = match kind {
            STATEFUL_SET => database("1Gi"),
            _ => {
                let inner = json!({"entries": [claim(Some("retain"))]});
                json!({"name": "inner", "object": scene.manifest("inner", &inner)})
            }
        };
        scene.owner("web", json!([holder, login("1")])).await?;
        pass(10).await;
        if kind == STATEFUL_SET {
            scene.claim_of_database("earlier", json!([])).await?;
        }
        scene.suspend("web", true).await?;
        pass(10).await;
        let holders = scene.api(kind.0, kind.1).await?;
        holders.delete(name, &DeleteParams::background()).await?;
        pass(10).await;
        if restarts {
            scene = scene.restart().await?;
        }
        scene.delete_owner("web").await?;
        pass(10).await;
        scene.suspend("web", false).await?;
        scene.until_gone("web").await?;
        assert!(scene.has(SECRET, "login").await?, "{name}");
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_wipe_out_of_a_namespace_spares_the_claim_of_a_pruned_stateful_set() -> Result<()> {
    let scene = Scene::embedded("wipe").await?;
    scene.allow_all().await?;
    let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "inner"}});
    let space = json!({"name": "space", "object": object});
    let (mut workload, mut volume) = (database("1Gi"), claim(None)["object"].take());
    workload["object"]["metadata"]["namespace"] = json!("inner");
    volume["metadata"] = json!({"namespace": "inner", "name": "data-db-0"});
    let set = |entries| json!({"entries": entries, "terminationPolicy": "WipeOut"});
    (scene.owner_of_set("web", set(json!([space, workload])))).await?;
    scene.until_state("web", "Ready").await?;
    scene.world.apply(&volume).await?;
    scene.owner_of_set("web", set(json!([space]))).await?;
    scene.events("DataKept").await?;
    pass(60).await;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    pass(60).await;
    let claims = Api::<PersistentVolumeClaim>::namespaced(scene.world.client.clone(), "inner");
    assert!(claims.get_opt("data-db-0").await?.is_some());
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_wipe_out_of_a_namespace_spares_the_stateful_set_of_a_set_that_keeps_volumes()
-> Result<()> {
    let scene = Scene::embedded("wipe").await?;
    let watch = json!({"namespaces": [scene.name, "inner"]});
    scene.with_spec(json!({"watch": watch})).await?;
    let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "inner"}});
    let set =
        json!({"entries": [{"name": "space", "object": object}], "terminationPolicy": "WipeOut"});
    scene.owner_of_set("web", set).await?;
    scene.until_state("web", "Ready").await?;
    let mut workload = database("1Gi");
    workload["object"]["metadata"]["namespace"] = json!("inner");
    let mut other = scene.manifest(
        "other",
        &json!({"entries": [workload], "terminationPolicy": "KeepVolumes"}),
    );
    other["metadata"]["namespace"] = json!("inner");
    scene.world.apply(&other).await?;
    pass(30).await;
    let workloads = Api::<StatefulSet>::namespaced(scene.world.client.clone(), "inner");
    workloads.get("db").await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    pass(60).await;
    assert!(workloads.get_opt("db").await?.is_some());
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_claim_that_stays_loses_the_reference_that_its_template_gave_it() -> Result<()> {
    let scene = Scene::embedded("template").await?;
    let set = json!({"entries": [database("1Gi")], "terminationPolicy": "KeepVolumes"});
    scene.owner_of_set("web", set).await?;
    scene.until_state("web", "Ready").await?;
    let uid = &scene.existing(CONFIG_MAP, "web").await?["metadata"]["uid"];
    let owner = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "web", "uid": uid});
    let mut volume = claim(None)["object"].take();
    volume["metadata"] =
        json!({"namespace": scene.name, "name": "data-db-0", "ownerReferences": [owner]});
    scene.world.apply(&volume).await?;
    scene.delete_owner("web").await?;
    scene.until_gone("web").await?;
    pass(60).await;
    assert!(scene.has(CLAIM, "data-db-0").await?);
    scene.world.stop().await
}

/// Returns the reference to a new owner `web`, and the entry of a StatefulSet whose claim template has it.
async fn tied_database(scene: &Scene) -> Result<(Value, Value)> {
    scene.owner("web", json!([entry("a", "1")])).await?;
    scene.until_state("web", "Ready").await?;
    let uid = &scene.existing(CONFIG_MAP, "web").await?["metadata"]["uid"];
    let owners = json!([{"apiVersion": "v1", "kind": "ConfigMap", "name": "web", "uid": uid}]);
    let mut workload = database("1Gi");
    workload["object"]["spec"]["volumeClaimTemplates"][0]["metadata"]["ownerReferences"] =
        owners.clone();
    workload["readyWhen"] = json!("exists");
    Ok((owners, workload))
}

const TEMPLATE_OWNERS: &str = "/spec/volumeClaimTemplates/0/metadata/ownerReferences";

on_both!(
    a_new_claim_template_does_not_refer_to_the_owner,
    async |scene: Scene| {
        let (_, workload) = tied_database(&scene).await?;
        scene.owner("web", json!([workload])).await?;
        (scene.world)
            .until("the StatefulSet exists", async || {
                scene.has(STATEFUL_SET, "db").await
            })
            .await?;
        let live = scene.existing(STATEFUL_SET, "db").await?;
        assert_eq!(live.pointer(TEMPLATE_OWNERS), None);
        scene.world.stop().await
    }
);

on_both!(
    the_claims_of_an_existing_template_lose_their_reference_to_the_owner,
    async |scene: Scene| {
        let (owners, mut workload) = tied_database(&scene).await?;
        let mut volume = claim(None)["object"].take();
        volume["metadata"] =
            json!({"namespace": scene.name, "name": "data-db-0", "ownerReferences": owners});
        scene.world.apply(&volume).await?;
        let mut existing = workload["object"].clone();
        existing["metadata"]["namespace"] = json!(scene.name);
        scene.world.apply(&existing).await?;
        let before = scene.existing(STATEFUL_SET, "db").await?;
        workload["onExisting"] = json!("adopt");
        scene.owner("web", json!([workload])).await?;
        let is_free = async || {
            let claim = scene.existing(CLAIM, "data-db-0").await?;
            let all = claim["metadata"]["ownerReferences"].as_array();
            Ok(all.is_none_or(|all| !all.contains(&owners[0])))
        };
        scene.world.until("the claim is free", is_free).await?;
        scene.until_state("web", "Ready").await?;
        let after = scene.existing(STATEFUL_SET, "db").await?;
        assert_eq!(after["metadata"]["uid"], before["metadata"]["uid"]);
        assert_eq!(after.pointer(TEMPLATE_OWNERS), Some(&owners));
        scene.world.stop().await
    }
);
