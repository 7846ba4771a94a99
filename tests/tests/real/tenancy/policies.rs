//! A ConfiguratorPolicy limits the Configurators of its namespaces, starting with the next request.

mod endpoints;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_core::request::ObjectRef;
use configurator_host::host::DefaultPolicy;
use configurator_resource::{ConfiguratorStatus, get};
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::{Servers, StoreLocation, World};
use expect_test::{Expect, expect};
use kube::api::DeleteParams;
use serde_json::{Value, json};

use super::create_team;
use super::scopes::set_scope;

/// Returns a Configurator of team-a that runs the script for each labeled ConfigMap.
fn team_configurator(script: &Value) -> Value {
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}});
    let verbs = json!(["get", "apply", "delete"]);
    let rules = json!({
        "kubernetes": [{"apiGroups": [""], "resources": ["configmaps", "secrets"], "verbs": verbs}],
        "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}],
        "secretstore": [{"names": ["*"], "verbs": ["get", "create", "delete"]}],
    });
    let mut worker = configurator::scripted("worker", watch, script.clone(), rules);
    worker["spec"]["retry"] = json!({"maxAttempts": 1});
    set_scope(&mut worker, Some("team-a"));
    worker
}

/// Returns a policy for namespaces with the label `tenant: yes`.
fn policy(name: &str, spec: Value) -> Value {
    let mut policy = json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy",
        "metadata": {"name": name}, "spec": spec,
    });
    policy["spec"]["namespaceSelector"] = json!({"matchLabels": {"tenant": "yes"}});
    policy
}

/// Returns rules that allow watching and applying ConfigMaps, and storing a value.
fn rules() -> Value {
    json!({
        "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["watch", "get", "apply"]}],
        "configstore": [{"prefixes": ["basic/"], "verbs": ["update"]}],
    })
}

fn object(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": "team-a", "labels": {"handled": "yes"}},
    })
}

async fn start(servers: Servers) -> Result<World> {
    let world = World::start_on(servers, |builder| {
        builder.default_policy(DefaultPolicy::Denied)
    })
    .await?;
    create_team(&world, "team-a", json!({"tenant": "yes"})).await?;
    Ok(world)
}

async fn status(world: &World) -> Result<ConfiguratorStatus> {
    status_of(world, "worker").await
}

async fn status_of(world: &World, name: &str) -> Result<ConfiguratorStatus> {
    let key = ObjectRef {
        namespace: "team-a".into(),
        name: name.into(),
    };
    let found = get(&world.client, &key).await?;
    let found = found.with_context(|| key.to_string())?;
    Ok(found.status.unwrap_or_default())
}

/// Waits until the message of the `Ready` condition contains `part`, and returns the message with the reason.
async fn until_message(world: &World, part: &str) -> Result<String> {
    until_message_of(world, "worker", part).await
}

/// Waits like [`until_message`], but for the named Configurator.
async fn until_message_of(world: &World, name: &str, part: &str) -> Result<String> {
    let found = || async {
        let conditions = status_of(world, name).await?.conditions;
        let ready = conditions.into_iter().find(|found| found.type_ == "Ready");
        let ready = ready.map(|ready| format!("{}: {}", ready.reason, ready.message));
        Ok::<_, anyhow::Error>(ready.filter(|ready| ready.contains(part)))
    };
    world
        .until(&format!("Ready contains {part}"), || async {
            Ok(found().await?.is_some())
        })
        .await?;
    found().await?.context("the condition is missing")
}

async fn check(world: &World, part: &str, expected: Expect) -> Result<()> {
    check_named(world, "worker", part, expected).await
}

async fn check_named(world: &World, name: &str, part: &str, expected: Expect) -> Result<()> {
    expected.assert_eq(&until_message_of(world, name, part).await?);
    Ok(())
}

/// Waits until the object fails permanently, and returns the reason.
async fn until_failed(world: &World, name: &str) -> Result<String> {
    let found = || async {
        let failures = status(world).await?.failures;
        let failure = failures.into_iter().find(|failure| failure.name == name);
        Ok::<_, anyhow::Error>(failure.map(|failure| failure.message))
    };
    world
        .until(&format!("{name} fails permanently"), || async {
            Ok(found().await?.is_some())
        })
        .await?;
    found().await?.context("no failure")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_limits_what_a_team_can_do() -> Result<()> {
    check_policy_limits(StoreLocation::default().open().await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_limits_what_a_team_can_do_on_real_servers() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    check_policy_limits(plane.info().servers().await?).await
}

async fn check_policy_limits(servers: Servers) -> Result<()> {
    let world = start(servers).await?;
    let copy = json!({"name": "copy", "apply": {
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "{name}-copy", "namespace": "{namespace}"},
    }});
    let script = json!({"requests": [copy]});
    world.apply(&team_configurator(&script)).await?;
    world.apply(&object("one")).await?;
    check(&world, "no ConfiguratorPolicy", expect!["PolicyDenied: no ConfiguratorPolicy selects the namespace team-a: an administrator of the cluster can create one"]).await?;

    world
        .apply(&policy("b", json!({"capabilities": {}})))
        .await?;
    check(&world, "the ConfiguratorPolicy b", expect![[r#"WatchNotAllowed: spec.watch: the ConfiguratorPolicy b has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [team-a], verbs: [watch]}"#]]).await?;
    world
        .apply(&policy("b", json!({"capabilities": rules()})))
        .await?;
    until_message(&world, "Running").await?;
    world.settled(&["team-a/worker"]).await?;
    let maps = world.objects("v1", "ConfigMap", "team-a").await?;
    assert!(maps.get_opt("one-copy").await?.is_some());

    // If two policies apply, both must allow a request.
    let secret = json!({"requests": [{"name": "secret", "secret": "{name}"}]});
    world.apply(&team_configurator(&secret)).await?;
    world.apply(&object("two")).await?;
    expect!["the ConfiguratorPolicy b has no rule that allows secretstore: {names: [two], verbs: [create]}"].assert_eq(&until_failed(&world, "two").await?);
    let mut all = rules();
    all["secretstore"] = json!([{"names": ["*"], "verbs": ["create", "get"]}]);
    world
        .apply(&policy("a", json!({"capabilities": all})))
        .await?;
    world.apply(&object("three")).await?;
    expect!["the ConfiguratorPolicy b has no rule that allows secretstore: {names: [three], verbs: [create]}"].assert_eq(&until_failed(&world, "three").await?);
    world
        .apply(&policy("b", json!({"capabilities": all})))
        .await?;
    // The host retries the failed objects.
    world
        .until("the failures are cleared", || async {
            Ok(status(&world).await?.failures.is_empty())
        })
        .await?;

    // A policy also restricts the limits and the ServiceAccount of a Configurator.
    let limits = json!({"memory": "32Mi", "deadline": "10s"});
    world
        .apply(&policy("a", json!({"capabilities": all, "limits": limits})))
        .await?;
    check(&world, "limits", expect!["PolicyDenied: spec.limits.memory: is 64Mi, but the ConfiguratorPolicies of the namespace allow at most 32Mi"]).await?;
    world
        .apply(&policy(
            "a",
            json!({"capabilities": all, "serviceAccounts": ["team-*"]}),
        ))
        .await?;
    check(&world, "ServiceAccount", expect!["PolicyDenied: the ConfiguratorPolicy a does not let Configurators act as the ServiceAccount team-a/default: set spec.serviceAccountName to another one"]).await?;

    // An invalid policy denies everything.
    world
        .apply(&policy("a", json!({"capabilities": all})))
        .await?;
    until_message(&world, "Running").await?;
    let invalid = json!({"capabilities": all, "limits": {"memory": "64m"}});
    world.apply(&policy("a", invalid)).await?;
    check(&world, "invalid", expect![[r#"PolicyDenied: the ConfiguratorPolicy a is invalid: spec.limits.memory: "64m" is not a number of bytes such as 64Mi"#]]).await?;

    // No policy selects the namespace any more.
    world
        .apply(&policy("a", json!({"capabilities": all})))
        .await?;
    until_message(&world, "Running").await?;
    create_team(&world, "team-a", json!({"tenant": "no"})).await?;
    until_message(&world, "no ConfiguratorPolicy").await?;
    create_team(&world, "team-a", json!({"tenant": "yes"})).await?;
    until_message(&world, "Running").await?;
    let policies = world
        .objects("configurator.dev/v1alpha1", "ConfiguratorPolicy", "")
        .await?;
    for name in ["a", "b"] {
        policies.delete(name, &DeleteParams::default()).await?;
    }
    until_message(&world, "no ConfiguratorPolicy").await?;
    world.stop().await
}

fn named_configurator(name: &str) -> Value {
    let mut named = team_configurator(&json!({"requests": []}));
    named["metadata"]["name"] = name.into();
    named
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_quota_lets_the_oldest_configurators_run() -> Result<()> {
    check_quotas(StoreLocation::default().open().await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_quota_lets_the_oldest_configurators_run_on_real_servers() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    check_quotas(plane.info().servers().await?).await
}

async fn check_quotas(servers: Servers) -> Result<()> {
    let world = start(servers).await?;
    let one_configurator = json!({"capabilities": rules(), "quotas": {"configurators": 1}});
    world.apply(&policy("teams", one_configurator)).await?;
    world.apply(&named_configurator("worker")).await?;
    until_message(&world, "Running").await?;
    // The host orders Configurators by uid if they were created in the same second.
    until_created_later(&world).await?;
    world.apply(&named_configurator("younger")).await?;
    check_named(&world, "younger", "QuotaExceeded", expect!["QuotaExceeded: the quota of Configurators in the namespace is 1, and older Configurators have used it up: delete one of them, or ask an administrator of the cluster for a higher quota"]).await?;
    until_message(&world, "Running").await?;
    let version = "configurator.dev/v1alpha1";
    let all = world.objects(version, "Configurator", "team-a").await?;
    all.delete("worker", &DeleteParams::default()).await?;
    until_message_of(&world, "younger", "Running").await?;

    // An object counts once for each Configurator that watches it. The oldest Configurator uses the quota first.
    for name in ["one", "two", "three"] {
        world.apply(&object(name)).await?;
    }
    let five_objects = json!({"capabilities": rules(), "quotas": {"objects": 5}});
    world.apply(&policy("teams", five_objects)).await?;
    until_message_of(&world, "younger", "Running").await?;
    world.settled(&["team-a/younger"]).await?;
    until_created_later(&world).await?;
    world.apply(&named_configurator("youngest")).await?;
    check_named(&world, "youngest", "QuotaExceeded", expect!["QuotaExceeded: the quota of watched objects in the namespace is 5. Older Configurators leave room for 2, and spec.watch selects more objects than that; select fewer objects, or ask a cluster administrator for a higher quota"]).await?;
    let maps = world.objects("v1", "ConfigMap", "team-a").await?;
    maps.delete("one", &DeleteParams::default()).await?;
    until_message_of(&world, "youngest", "Running").await?;

    // Additional objects stop the newest Configurator.
    world
        .settled(&["team-a/younger", "team-a/youngest"])
        .await?;
    world.apply(&object("four")).await?;
    until_message_of(&world, "youngest", "QuotaExceeded").await?;
    until_message_of(&world, "younger", "Running").await?;

    // The lowest quota of several policies applies, and stops running Configurators.
    let no_configurators = json!({"capabilities": rules(), "quotas": {"configurators": 0}});
    world.apply(&policy("none", no_configurators)).await?;
    until_message_of(&world, "younger", "QuotaExceeded").await?;
    world.stop().await
}

/// Waits until new objects get a later `creationTimestamp` than the existing ones.
async fn until_created_later(world: &World) -> Result<()> {
    let probe = |name: &str| {
        let metadata = json!({"name": name, "namespace": "team-a"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})
    };
    let maps = world.objects("v1", "ConfigMap", "team-a").await?;
    world.apply(&probe("earlier")).await?;
    let earlier = maps.get("earlier").await?.metadata.creation_timestamp;
    let later = || async {
        maps.delete("later", &DeleteParams::default()).await.ok();
        world.apply(&probe("later")).await?;
        let later = maps.get("later").await?.metadata.creation_timestamp;
        Ok::<_, anyhow::Error>(later > earlier)
    };
    world.until("the next second", later).await?;
    for name in ["earlier", "later"] {
        maps.delete(name, &DeleteParams::default()).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_quota_limits_how_often_runs_start() -> Result<()> {
    let world = start(StoreLocation::default().open().await?).await?;
    let slow = json!({"capabilities": rules(), "quotas": {"runsPerSecond": 2}});
    world.apply(&policy("teams", slow)).await?;
    let all = ["team-a/one", "team-a/other"];
    for name in ["one", "other"] {
        world.apply(&named_configurator(name)).await?;
        until_message_of(&world, name, "Running").await?;
    }
    let started_at = Instant::now();
    for number in 0..6 {
        world.apply(&object(&format!("object-{number}"))).await?;
    }
    world
        .until("all objects are counted", || async {
            let mut objects = 0;
            for name in ["one", "other"] {
                let counts = status_of(&world, name).await?.counts;
                objects += counts.map_or(0, |counts| counts.objects);
            }
            Ok(objects == 12)
        })
        .await?;
    world.settled(&all).await?;
    // Four of the 12 runs can start immediately. Two use the quota of the previous second, and each Configurator has reserved one.
    // The other eight need four seconds.
    assert!(started_at.elapsed() >= Duration::from_secs(4));
    world.stop().await
}
