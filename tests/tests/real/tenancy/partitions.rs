//! Teams use the same names in the stores without colliding.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_core::document::Document;
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::get;
use configurator_tasks::clock::{Clock as _, SystemClock};
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::{Servers, StoreLocation, World, apply, until};
use expect_test::{Expect, expect};
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, DynamicObject};
use serde_json::{Value, json};

use super::scopes::{TEAMS, add_teams, set_scope, with_teams};

/// Returns a Configurator that stores a value and a secret under the name `shared`, which all teams use.
pub(super) fn storing_configurator(namespace: Option<&str>) -> Value {
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}});
    let writer = namespace.unwrap_or("cluster");
    let script = json!({"requests": [
        {"name": "put", "put": {"key": "shared", "value": writer}},
        {"name": "secret", "secret": "shared"},
    ]});
    let mut rule =
        json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["apply", "get"]});
    if namespace.is_none() {
        rule["namespaces"] = json!(TEAMS);
    }
    let rules = json!({
        "kubernetes": [rule],
        "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}],
        "secretstore": [{"names": ["*"], "verbs": ["get", "create", "delete"]}],
    });
    let mut resource = configurator::scripted("writer", watch, script, rules);
    set_scope(&mut resource, namespace);
    resource
}

pub(super) fn object(namespace: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "one", "namespace": namespace, "labels": {"handled": "yes"}},
    })
}

pub(super) async fn uid_of(world: &World, namespace: &str) -> Result<String> {
    let namespaces = world.objects("v1", "Namespace", "").await?;
    namespaces
        .get(namespace)
        .await?
        .uid()
        .context("the object has no uid")
}

/// Returns the keys with their values, with uids replaced by names.
async fn render_keys(world: &World, uids: &[(String, &str)]) -> Result<String> {
    let mut lines = Vec::new();
    for (key, value) in world.keys().await? {
        let uids = uids.iter();
        let key = uids.fold(key, |key, (uid, name)| key.replace(uid.as_str(), name));
        lines.push(format!("{key}: {value}"));
    }
    Ok(lines.join("\n"))
}

async fn check(world: &World, uids: &[(String, &str)], expected: Expect) -> Result<()> {
    expected.assert_eq(&render_keys(world, uids).await?);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_tenant_has_its_own_partition_of_the_cluster_store() -> Result<()> {
    let servers = StoreLocation::default().open().await?;
    check_separate_partitions(servers.with_cluster_store("kube-system")).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_tenant_has_its_own_partition_of_the_stores() -> Result<()> {
    check_separate_partitions(StoreLocation::default().open().await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_tenant_has_its_own_partition_of_real_stores() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    check_separate_partitions(plane.info().servers().await?).await
}

async fn without_grace(servers: Servers) -> Result<World> {
    add_teams(World::start_on(servers, |builder| builder.partition_grace(Duration::ZERO)).await?)
        .await
}

async fn check_separate_partitions(servers: Servers) -> Result<()> {
    let world = without_grace(servers.clone()).await?;
    for namespace in [Some("team-a"), Some("team-b"), None] {
        world.apply(&storing_configurator(namespace)).await?;
    }
    for namespace in TEAMS {
        world.apply(&object(namespace)).await?;
    }
    let (a, b) = (
        uid_of(&world, "team-a").await?,
        uid_of(&world, "team-b").await?,
    );
    let uids = [(a.clone(), "A"), (b.clone(), "B")];
    let secrets = [
        "shared".to_owned(),
        format!("namespaces/team-a/{a}/shared"),
        format!("namespaces/team-b/{b}/shared"),
    ];
    world
        .until("each Configurator has stored its data", || async {
            for secret in &secrets {
                if !world.has_secret(secret).await? {
                    return Ok(false);
                }
            }
            Ok(world.keys().await?.len() == 3)
        })
        .await?;
    check(
        &world,
        &uids,
        expect![[r#"
        basic/shared: cluster
        namespaces/team-a/A/basic/shared: team-a
        namespaces/team-b/B/basic/shared: team-b"#]],
    )
    .await?;

    // A recreated namespace inherits nothing from the earlier one.
    let namespaces: Api<DynamicObject> = world.objects("v1", "Namespace", "").await?;
    namespaces
        .delete("team-a", &DeleteParams::default())
        .await?;
    world
        .until("the data of team-a is deleted", || async {
            Ok(!world.has_secret(&secrets[1]).await? && world.keys().await?.len() == 2)
        })
        .await?;
    check(
        &world,
        &uids,
        expect![[r#"
        basic/shared: cluster
        namespaces/team-b/B/basic/shared: team-b"#]],
    )
    .await?;
    world
        .until("the namespace is gone", || async {
            Ok(namespaces.get_opt("team-a").await?.is_none())
        })
        .await?;
    // A write that the host sent before the deletion of the namespace can take effect after it.
    let late = Write::Put(format!("namespaces/team-a/{a}/basic/late"), "1".to_owned());
    servers.config.write(vec![late], &[]).await?;
    world
        .until("the late write is deleted", || async {
            Ok(world.keys().await?.len() == 2)
        })
        .await?;

    // Without a grace period, a starting host removes the data of a namespace that was deleted while no host ran.
    world.stop().await?;
    let api: Api<DynamicObject> = Api::all_with(
        servers.cluster.client.clone(),
        &kube::api::ApiResource::erase::<Namespace>(&()),
    );
    api.delete("team-b", &DeleteParams::default()).await?;
    let world = World::start_on(servers, |builder| builder.partition_grace(Duration::ZERO)).await?;
    world
        .until("the data of team-b is deleted", || async {
            Ok(!world.has_secret(&secrets[2]).await? && world.keys().await?.len() == 1)
        })
        .await?;
    check(&world, &uids, expect!["basic/shared: cluster"]).await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partition_without_its_namespace_is_kept_for_the_grace_period() -> Result<()> {
    let servers = StoreLocation::default().open().await?;
    let (client, config) = (&servers.cluster.client, &servers.config);
    let put =
        |key: &str, value: &str| config.write(vec![Write::Put(key.into(), value.into())], &[]);
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let create = async || {
        let shop = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
        apply(client, &shop).await?;
        namespaces
            .get("shop")
            .await?
            .uid()
            .context("the object has no uid")
    };
    let old = create().await?;
    let key = format!("namespaces/shop/{old}/basic/kept");
    let secret = format!("namespaces/shop/{old}/kept");
    let marker = format!("orphans/shop/{old}");
    put(&key, "1").await?;
    let value = Document::of(&json!({"password": "1"}))?;
    servers.secrets.create(&secret, value).await?;
    let stored = async || {
        let has_key = config.get(&key).await?.is_some();
        anyhow::Ok((has_key, servers.secrets.get(&secret).await?.is_some()))
    };
    namespaces.delete("shop", &DeleteParams::default()).await?;
    let is_deleted = || async { Ok(namespaces.get_opt("shop").await?.is_none()) };
    until("the namespace is gone", is_deleted).await?;

    // Runs a host for one scan.
    let scan = async || {
        let world = World::start_on(servers.clone(), |builder| builder).await?;
        let is_reported =
            || async { Ok(world.metric_sum("configurator_partitions", "expiring") == 1) };
        until("the partition is reported", is_reported).await?;
        world.stop().await?;
        assert_eq!(stored().await?, (true, true));
        let found = config
            .get(&marker)
            .await?
            .context("the marker is missing")?;
        anyhow::Ok(found.parse::<Timestamp>()?)
    };
    let found = scan().await?;
    assert_eq!(scan().await?, found, "a restart keeps the marker");
    put(&marker, "unreadable").await?;
    let found = scan().await?;

    // The grace period ends shortly after the next start.
    let grace = SystemClock.now().since(found) + Duration::from_secs(1);
    let world = World::start_on(servers.clone(), |builder| builder.partition_grace(grace)).await?;
    let is_removed = || async { Ok(stored().await? == (false, false)) };
    until("the partition is gone", is_removed).await?;
    world.stop().await
}

/// Returns a ClusterConfigurator with these requests, and rules for the partitions of team-a and of a nonexistent namespace.
pub(super) fn cross_partition_configurator(requests: Value) -> Value {
    let mut visitor = storing_configurator(None);
    visitor["spec"]["parameters"] = json!({"root": {"requests": requests}});
    let namespaces = json!(["team-a", "nobody"]);
    visitor["spec"]["capabilities"]["configstore"] =
        json!([{"namespaces": namespaces, "prefixes": ["basic/"], "verbs": ["update"]}]);
    visitor["spec"]["capabilities"]["secretstore"] =
        json!([{"namespaces": namespaces, "names": ["*"], "verbs": ["get", "create"]}]);
    visitor
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rule_lets_a_cluster_configurator_access_a_partition() -> Result<()> {
    check_partition_access(StoreLocation::default().open().await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rule_lets_a_cluster_configurator_access_a_partition_of_real_stores() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    check_partition_access(plane.info().servers().await?).await
}

async fn check_partition_access(servers: Servers) -> Result<()> {
    let world = without_grace(servers).await?;
    let requests = json!([
        {"name": "put", "partition": "team-a", "put": {"key": "greeting", "value": "1"}},
        {"name": "secret", "partition": "team-a", "secret": "given"},
    ]);
    world.apply(&cross_partition_configurator(requests)).await?;
    let namespaces: Api<DynamicObject> = world.objects("v1", "Namespace", "").await?;
    // A namespace that is created again has another partition.
    for round in 0..2 {
        let mut handled = object("team-b");
        handled["metadata"]["annotations"] = json!({"round": round.to_string()});
        world.apply(&handled).await?;
        let uid = uid_of(&world, "team-a").await?;
        let partition = format!("namespaces/team-a/{uid}");
        world
            .until("the partition has the key and the secret", || async {
                let has_secret = world.has_secret(&format!("{partition}/given")).await?;
                let keys = world.keys().await?;
                let greeting = format!("{partition}/basic/greeting");
                Ok(has_secret && keys.len() == 1 && keys[0].0 == greeting)
            })
            .await?;
        namespaces
            .delete("team-a", &DeleteParams::default())
            .await?;
        world
            .until("the namespace and its partition are gone", || async {
                Ok(namespaces.get_opt("team-a").await?.is_none() && world.keys().await?.is_empty())
            })
            .await?;
        super::create_team(&world, "team-a", json!({"tenant": "yes"})).await?;
    }
    world.stop().await
}

/// Waits until the ClusterConfigurator's object fails permanently, and returns the reason.
async fn failure(world: &World) -> Result<String> {
    let key = ObjectRef::cluster_scoped("writer");
    let failure = || async {
        let found = get(&world.client, &key)
            .await?
            .context("the Configurator is missing")?;
        let failures = found.status.unwrap_or_default().failures;
        Ok::<_, anyhow::Error>(failures.first().map(|failure| failure.message.clone()))
    };
    world
        .until("the object fails permanently", || async {
            Ok(failure().await?.is_some())
        })
        .await?;
    failure().await?.context("no failure")
}

/// Checks the reason an object with these requests fails permanently.
async fn check_denied(requests: Value, expected: Expect) -> Result<()> {
    let world = with_teams(StoreLocation::default().open().await?).await?;
    let mut visitor = cross_partition_configurator(requests);
    visitor["spec"]["retry"] = json!({"maxAttempts": 1});
    world.apply(&visitor).await?;
    world.apply(&object("team-b")).await?;
    expected.assert_eq(&failure(&world).await?);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_configurator_cannot_access_other_partitions() -> Result<()> {
    check_denied(
        json!([{"name": "read", "partition": "team-b", "readSecret": "given"}]),
        expect!["spec.capabilities has no rule that allows secretstore: {namespaces: [team-b], names: [given], verbs: [get]}"],
    )
    .await?;
    check_denied(
        json!([{"name": "read", "partition": "nobody", "readSecret": "given"}]),
        expect![[r#"still failing after 1 attempt: ResourceNotFound: get the namespace nobody: namespaces "nobody" not found (NotFound)"#]],
    )
    .await?;
    // A rule for another partition does not cover the Configurator's own partition.
    check_denied(
        json!([{"name": "read", "readSecret": "given"}]),
        expect![
            "spec.capabilities has no rule that allows secretstore: {names: [given], verbs: [get]}"
        ],
    )
    .await?;
    check_denied(
        json!([{"name": "put", "partition": "team-a/x", "put": {"key": "greeting", "value": "1"}}]),
        expect![[r#"request "put": the output is invalid: `partition` is not a valid namespace name: "team-a/x""#]],
    )
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_configurator_cannot_read_a_team_secret_by_its_path() -> Result<()> {
    let world = with_teams(StoreLocation::default().open().await?).await?;
    let uid = uid_of(&world, "team-a").await?;
    let secret = format!("namespaces/team-a/{uid}/shared");
    let mut reader = storing_configurator(None);
    reader["spec"]["parameters"] =
        json!({"root": {"requests": [{"name": "read", "readSecret": secret}]}});
    world.apply(&reader).await?;
    world.apply(&object("team-a")).await?;
    let message = failure(&world).await?.replace(&uid, "UID");
    expect!["spec.capabilities has no rule that allows secretstore: {names: [namespaces/team-a/UID/shared], verbs: [get]}"].assert_eq(&message);
    world.stop().await
}
