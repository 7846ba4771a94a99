//! Nothing is lost on the way to the cluster, and the host alone decides a member's life.

use anyhow::{Result, ensure};
use configurator_cluster::objects::items;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::{DEPLOYMENT, deployment, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, delete_configurators, entry, on_both};

const REFERENCES: &str = "/metadata/ownerReferences";

/// Returns the entry `name` with a reference to the owner `web`.
async fn referring(scene: &Scene, name: &str) -> Result<Value> {
    let uid = scene.existing(CONFIG_MAP, "web").await?["metadata"]["uid"].take();
    let reference = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "web", "uid": uid});
    let patch = json!({"object": {"metadata": {"ownerReferences": [reference]}}});
    Ok(merged(entry(name, ""), patch))
}

on_both!(kept_members_lose_their_owner, async |scene: Scene| {
    scene.apply_until_ready(json!([entry("a", "")])).await?;
    let (plain, once) = (referring(&scene, "a").await?, referring(&scene, "b").await?);
    let references = plain["object"].pointer(REFERENCES).unwrap().clone();
    let entries = [plain, merged(once, json!({"onExisting": "createOnly"}))];
    scene.owner("web", json!(entries)).await?;
    for name in ["a", "b"] {
        scene
            .until_field(CONFIG_MAP, name, REFERENCES, references.clone())
            .await?;
    }
    let set = json!({"entries": entries, "terminationPolicyAt": ".data.policy"});
    scene.owner_of_set("web", set).await?;
    for name in ["a", "b"] {
        let found = scene.until_field(CONFIG_MAP, name, REFERENCES, Value::Null);
        ensure!(found.await?["data"]["text"] == "");
    }
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await
});

on_both!(
    an_earlier_child_of_the_owner_moves_in,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "")])).await?;
        let mut child = referring(&scene, "b").await?["object"].take();
        child["metadata"]["namespace"] = json!(scene.name);
        child["metadata"]["ownerReferences"][0]["controller"] = json!(true);
        let references = child["metadata"]
            .as_object_mut()
            .unwrap()
            .remove("ownerReferences");
        scene.world.apply(&child).await?;
        let patch = json!({"metadata": {"ownerReferences": references}});
        (scene.patch_externally("v1", "ConfigMap", "b", patch)).await?;
        scene.owner("web", json!([entry("b", "new")])).await?;
        let failure = scene.failure("web").await?;
        ensure!(failure.contains("belongs to no set"), "{failure}");
        let adopting = merged(
            entry("b", "new"),
            json!({"onExisting": "adopt", "onDelete": "retain"}),
        );
        scene.owner("web", json!([adopting])).await?;
        let member = scene.until_field(CONFIG_MAP, "b", "/data/text", json!("new"));
        ensure!(member.await?.pointer(REFERENCES).is_none());
        scene.world.stop().await
    }
);

on_both!(
    a_suspended_set_has_no_owner_references,
    async |scene: Scene| {
        scene.apply_until_ready(json!([entry("a", "")])).await?;
        let entry = referring(&scene, "a").await?;
        let references = entry["object"].pointer(REFERENCES).unwrap().clone();
        scene.owner("web", json!([entry])).await?;
        for (is_suspended, expected) in [
            (false, &references),
            (true, &Value::Null),
            (false, &references),
        ] {
            scene.suspend("web", is_suspended).await?;
            (scene.until_field(CONFIG_MAP, "a", REFERENCES, expected.clone())).await?;
        }
        scene.world.stop().await
    }
);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_account_goes_and_a_dropped_field_is_named_on_a_real_server() -> Result<()> {
    const ACCOUNT: &str = "/spec/template/spec/serviceAccountName";
    let scene = Scene::real("accounts").await?;
    for account in [json!("powerful"), Value::Null, json!("again"), json!("")] {
        let spec =
            json!({"object": {"spec": {"template": {"spec": {"serviceAccountName": account}}}}});
        let entries = json!([merged(deployment("app", "1"), spec)]);
        scene.owner("web", entries).await?;
        let expected = if account == "" { Value::Null } else { account };
        (scene.until_field(DEPLOYMENT, "app", ACCOUNT, expected)).await?;
    }
    let mut gated = deployment("app", "1");
    gated["object"]["spec"]["template"]["spec"]["hostnameOverride"] = json!("app");
    scene.owner("web", json!([gated])).await?;
    let messages = scene.events("FieldsDropped").await?;
    ensure!(
        messages[0].contains("spec/hostnameOverride"),
        "{messages:?}"
    );
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_integer_that_a_server_would_round_is_refused() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let huge = member(
        super::THING,
        "a",
        json!({"spec": {"id": (1_u64 << 63) + 1}}),
    );
    scene.owner("web", json!([huge])).await?;
    let failure = scene.failure("web").await?;
    ensure!(failure.contains("would round"), "{failure}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_null_in_a_secret_is_refused() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let object = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "data": {"password": null, "user": "YWRh"}, "stringData": {"token": null}});
    scene
        .owner("web", json!([{"name": "a", "object": object}]))
        .await?;
    let failure = scene.failure("web").await?;
    ensure!(
        failure.contains("null") && failure.contains("password"),
        "{failure}"
    );
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn keys_that_differ_in_half_a_character_are_refused() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let object = r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"a\ud83d": "1", "a\ud83e": "2"}}"#;
    let script =
        json!({"desiredAt": null, "desiredCopies": {"template": object, "countAt": "/data/set"}});
    scene
        .with_spec(json!({"parameters": {"root": script}}))
        .await?;
    scene.owner_of_set("web", json!(1)).await?;
    let failure = scene.failure("web").await?;
    ensure!(failure.contains("two keys"), "{failure}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn watch_fields_hide_no_control() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    scene
        .with_spec(json!({"watch": {"fields": [".data.set"]}}))
        .await?;
    let set = json!({"entries": [entry("a", "1")], "terminationPolicyAt": ".data.policy"});
    let owner = merged(
        scene.manifest("web", &set),
        json!({"data": {"policy": "DoNotTerminate"}}),
    );
    scene.world.apply(&owner).await?;
    scene.until_state("web", "Ready").await?;
    scene.suspend("web", true).await?;
    let hotfix = json!({"data": {"text": "hotfix"}});
    scene
        .patch_externally("v1", "ConfigMap", "a", hotfix)
        .await?;
    pass(60).await;
    ensure!(scene.existing(CONFIG_MAP, "a").await?["data"]["text"] == "hotfix");
    scene.suspend("web", false).await?;
    scene
        .until_field(CONFIG_MAP, "a", "/data/text", json!("1"))
        .await?;
    scene.delete_owner("web").await?;
    pass(60).await;
    ensure!(scene.config_map("a").await?.is_some());
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn half_a_character_costs_no_key() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let object = r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"title": "cut \ud83d", "kept": "1"}}"#;
    let script =
        json!({"desiredAt": null, "desiredCopies": {"template": object, "countAt": "/data/set"}});
    scene
        .with_spec(json!({"parameters": {"root": script}}))
        .await?;
    scene.owner_of_set("web", json!(1)).await?;
    let data = json!({"title": "cut \u{fffd}", "kept": "1"});
    scene.until_field(CONFIG_MAP, "a", "/data", data).await?;
    scene.world.stop().await
}

/// Returns a definition of the kind Pool with these versions, of which the last is stored.
fn pools(group: &str, versions: &[&str]) -> Value {
    let texts = json!({"type": "object", "additionalProperties": {"type": "string"}});
    let part = json!({"type": "object", "properties": {
        "hosts": {"type": "array", "items": {"type": "string"}}, "nodes": texts, "set": {"type": "string"},
        "note": {"type": "string", "nullable": true},
    }});
    let schema = json!({"openAPIV3Schema": {"type": "object", "properties": {"spec": part, "status": part}}});
    let version = |name: &&str| json!({"name": name, "served": true, "storage": Some(name) == versions.last(), "schema": schema, "subresources": {"status": {}}});
    let names = json!({"kind": "Pool", "plural": "pools"});
    let spec = json!({"group": group, "scope": "Namespaced", "names": names, "versions": Vec::from_iter(versions.iter().map(version))});
    let kind = ("apiextensions.k8s.io/v1", "CustomResourceDefinition");
    super::stage::object(kind, &format!("pools.{group}"), json!({"spec": spec}))
}

/// Makes the Configurator run a script for Pools, and creates the Pool `web`. A new phase keeps the server from merging two scripts.
async fn run(scene: &Scene, kind: (&str, &str), phase: &str, script: Value) -> Result<()> {
    run_with(scene, kind, (phase, script), json!({})).await
}

async fn run_with(
    scene: &Scene,
    kind: (&str, &str),
    (phase, script): (&str, Value),
    spec: Value,
) -> Result<()> {
    let group = kind.0.split('/').next();
    let rule = json!({"apiGroups": ["", group], "resources": ["*"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]});
    let watch = json!({"apiVersion": kind.0, "kind": kind.1});
    scene
        .configure(|object| {
            json_patch::merge(&mut object["spec"], &spec);
            json_patch::merge(&mut object["spec"]["watch"], &watch);
            object["spec"]["capabilities"]["kubernetes"] = json!([rule]);
            object["spec"]["parameters"] = json!({phase: script});
            object["spec"]["chain"] = json!({"phases": [{"name": phase, "handler": "root"}]});
        })
        .await?;
    let metadata = json!({"metadata": {"namespace": scene.name, "labels": {"scene": scene.name}}});
    scene
        .world
        .apply(&member(kind, "web", metadata)["object"])
        .await
}

#[tokio::test(start_paused = true)]
async fn an_event_reports_conditions_that_the_schema_refuses() -> Result<()> {
    let (scene, kind) = (
        Scene::embedded("shop").await?,
        ("strict.example/v1", "Pool"),
    );
    let mut definition = pools("strict.example", &["v1"]);
    let status = json!({"type": "object", "required": ["note"], "x-kubernetes-preserve-unknown-fields": true, "properties": {"note": {"type": "string"}}});
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"] = status;
    scene.world.apply(&definition).await?;
    let twice = json!({"desired": {"entries": [entry("a", ""), entry("a", "")]}});
    let spec = json!({"statusConditions": true});
    run_with(&scene, kind, ("root", twice), spec).await?;
    let messages = scene.events("StatusRefused").await?;
    ensure!(messages[0].contains("status.note"), "{messages:?}");
    scene.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_null_is_absent_and_an_emptied_map_is_empty_on_a_real_server() -> Result<()> {
    let (scene, kind) = (Scene::real("nulls").await?, ("nulls.example/v1", "Pool"));
    scene.world.apply(&pools("nulls.example", &["v1"])).await?;
    // A server reads an apply as YAML, which would fold or refuse these characters. The script reaches the handler in an apply too.
    let full =
        json!({"hosts": ["a"], "nodes": {"a": "up"}, "note": "a\u{85}b \u{2028} \u{7f}\u{ffff}"});
    let emptied = json!({"hosts": null, "nodes": {}, "note": null});
    for (phase, part, expected) in [
        ("full", full.clone(), full),
        ("emptied", emptied, json!({"nodes": {}, "note": null})),
    ] {
        let object = |name: &str| json!({"apiVersion": kind.0, "kind": kind.1, "metadata": {"name": name, "namespace": "nulls"}, "spec": part});
        let script = json!({
            "status": part,
            "desired": {"entries": [{"name": "member", "object": object("member")}]},
            "requests": [{"name": "plain", "kubernetes": {
                "verb": "apply", "group": "nulls.example", "plural": "pools", "kind": "Pool", "namespace": "nulls", "name": "plain", "body": object("plain"),
            }}],
        });
        run(&scene, kind, phase, script).await?;
        for (name, pointer) in [("member", "/spec"), ("plain", "/spec"), ("web", "/status")] {
            scene
                .until_field(kind, name, pointer, expected.clone())
                .await?;
        }
    }
    scene.until_state("web", "Ready").await?;
    scene.world.stop().await?;
    delete_configurators(scene.servers.cluster.client.clone(), "nulls").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_version_blocks_no_apply_on_a_real_server() -> Result<()> {
    let (scene, group) = (Scene::real("versions").await?, "versions.example");
    let (old, new) = (
        ("versions.example/v1", "Pool"),
        ("versions.example/v2", "Pool"),
    );
    let script = json!({"status": {"note": "a"}, "desired": {"entries": [entry("a", "")]}});
    scene.world.apply(&pools(group, &["v1", "v2"])).await?;
    run(&scene, old, "root", script.clone()).await?;
    scene
        .until_field(old, "web", "/status/note", json!("a"))
        .await?;

    run(&scene, new, "root", script).await?;
    let is_renewed = || async {
        let pool = scene.existing(new, "web").await?;
        let entries = items(&pool, "/metadata/managedFields");
        Ok(entries.iter().all(|entry| entry["apiVersion"] == new.0))
    };
    scene.world.until("no entry has v1", is_renewed).await?;
    scene.world.apply(&pools(group, &["v2"])).await?;
    let edit = member(new, "web", json!({"spec": {"note": "b"}}))["object"].take();
    let api = scene.api(new.0, new.1).await?;
    let edited = (api.patch("web", &PatchParams::apply("user"), &Patch::Apply(edit))).await?;
    ensure!(edited.metadata.finalizers.is_some());
    scene.world.stop().await?;
    delete_configurators(scene.servers.cluster.client.clone(), "versions").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_outlives_its_version_on_a_real_server() -> Result<()> {
    let (scene, group) = (Scene::real("members").await?, "members.example");
    scene.world.apply(&pools(group, &["v1", "v2"])).await?;
    scene.allow_all().await?;
    for version in ["members.example/v1", "members.example/v2"] {
        let (kind, spec) = ((version, "Pool"), json!({"note": version}));
        let entries = json!([member(kind, "a", json!({"spec": spec}))]);
        scene.owner("web", entries).await?;
        scene.until_field(kind, "a", "/spec", spec).await?;
        scene.world.apply(&pools(group, &["v2"])).await?;
        let is_gone = || async {
            Ok(scene
                .object("members.example/v1", "Pool", "a")
                .await
                .ok()
                .flatten()
                .is_none())
        };
        scene.world.until("v1 is gone", is_gone).await?;
    }
    scene.world.stop().await?;
    delete_configurators(scene.servers.cluster.client.clone(), "members").await
}
