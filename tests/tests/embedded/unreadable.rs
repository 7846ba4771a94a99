//! Stored resources that the host cannot read, because another version's CRD admitted them.

use anyhow::Result;
use configurator_cluster::objects;
use configurator_resource as resource;
use configurator_tests::configurator::{configurator, make_machine};
use configurator_tests::world::World;
use kube::api::DeleteParams;
use serde_json::{Value, json};

const API_VERSION: &str = "configurator.dev/v1alpha1";

/// Stores an object under a CRD that admits everything, and then restores the CRD.
async fn store(world: &World, object: &Value) -> Result<()> {
    let mut definitions = resource::definitions().into_iter();
    let strict = definitions
        .find(|definition| definition["spec"]["names"]["kind"] == object["kind"])
        .unwrap();
    let mut lax = strict.clone();
    lax["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"] =
        json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    for object in [&lax, object, &strict] {
        world.apply(object).await?;
    }
    Ok(())
}

fn object(kind: &str, spec: Value) -> Value {
    json!({"apiVersion": API_VERSION, "kind": kind, "metadata": {"name": "a"}, "spec": spec})
}

fn chain() -> Value {
    configurator(
        "a",
        "scripted.wasm",
        json!({"apiVersion": "v1", "kind": "Secret"}),
    )
}

/// Waits until the status of the object `a` of this kind contains `part`.
async fn until_shown(world: &World, kind: &str, part: &str) -> Result<()> {
    let api = world.objects(API_VERSION, kind, "").await?;
    let is_shown = || async {
        let object = objects::get_json::<Value>(&api, "a").await?;
        Ok(object.is_some_and(|object| object["status"].to_string().contains(part)))
    };
    world.until(part, is_shown).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreadable_configurator_names_the_field_and_can_be_updated_and_deleted() -> Result<()> {
    let world = World::start().await?;
    let mut declared = chain();
    declared["spec"]["deletion"] = json!({"by": "Finalizer", "phases": [{"name": "root"}]});
    world.apply(&declared).await?;
    let api = world
        .objects(API_VERSION, "ClusterConfigurator", "")
        .await?;
    world
        .until("it has a finalizer", || async {
            Ok(api.get("a").await?.metadata.finalizers.is_some())
        })
        .await?;
    declared["spec"]["watch"]["resyncPeriod"] = json!("1h-5m");
    assert!(world.apply(&declared).await.is_err());
    store(&world, &declared).await?;
    until_shown(&world, "ClusterConfigurator", "spec.watch.resyncPeriod: ").await?;
    declared["spec"]["suspend"] = json!(true);
    world.apply(&declared).await?;
    api.delete("a", &DeleteParams::default()).await?;
    world
        .until("it is deleted", || async {
            Ok(api.get_opt("a").await?.is_none())
        })
        .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreadable_command_flow_or_policy_shows_in_a_status() -> Result<()> {
    let world = World::start().await?;
    let command = json!({
        "configurator": {"kind": "Configurator", "name": "a"}, "target": {"kind": "Secret", "name": "a"},
        "verb": "Cancel", "requestedBy": "ann", "ttlSecondsAfterFinished": 1_u64 << 32,
    });
    store(&world, &object("Command", command)).await?;
    let mut declared = chain();
    declared["kind"] = json!("Configurator");
    make_machine(&mut declared, json!({}));
    world.apply(&object("ConfiguratorPolicy", json!({"capabilities": {"kubernetes": [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["watch"]}]}}))).await?;
    world.apply(&declared).await?;
    until_shown(&world, "Command", "spec.ttlSecondsAfterFinished: ").await?;

    store(
        &world,
        &object("ConfiguratorPolicy", json!({"limits": {"deadline": "1d"}})),
    )
    .await?;
    until_shown(
        &world,
        "Configurator",
        "a is invalid: spec.limits.deadline: ",
    )
    .await?;

    store(
        &world,
        &object(
            "Flow",
            json!({"recoverFrom": "New", "serial": [{"handler": "root"}]}),
        ),
    )
    .await?;
    declared["spec"]["machine"]["phases"] = json!([{"name": "Working", "flow": "a"}]);
    world.apply(&declared).await?;
    until_shown(&world, "Configurator", "spec.recoverFrom: ").await?;
    world.stop().await
}
