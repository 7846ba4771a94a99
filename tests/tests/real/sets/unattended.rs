//! The status of a set follows its members while no handler returns the set.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use configurator_tests::world::SCENE;
use kube::api::DeleteParams;
use serde_json::{Value, json};

use crate::sets::machines::{convert_to_machine, declare_creating_machine, until_phase};
use crate::sets::scene::{CONFIG_MAP, Scene, entry, entry_after, on_both};
use crate::sets::stores::{key, secret};

/// Returns the entry `a`, which is ready while its text is `ready`.
fn gate(text: &str) -> Value {
    let mut entry = entry("a", text);
    entry["readyWhen"] = json!("object.data.text == 'ready'");
    entry["ignore"] = json!([".data.text"]);
    entry
}

async fn write(scene: &Scene, name: &str, text: &str) -> Result<()> {
    scene
        .patch_externally("v1", "ConfigMap", name, json!({"data": {"text": text}}))
        .await
}

async fn create(scene: &Scene) -> Result<()> {
    scene
        .owner("web", json!([gate("ready"), entry("b", "1")]))
        .await?;
    scene.until_state("web", "Ready").await.map(drop)
}

async fn break_handler(scene: &Scene) -> Result<()> {
    scene.owner("web", json!("not a list")).await?;
    scene.failure("web").await.map(drop)
}

const UNREADY_SINCE: &str = "configurator_set_unready_since_seconds";

async fn until_unready_since(scene: &Scene, seconds: u64) -> Result<()> {
    scene.world.until_metric(UNREADY_SINCE, "", seconds).await
}

/// Lets one member lose and regain its readiness, and changes, restores and deletes the other.
async fn check_that_status_follows(scene: &Scene) -> Result<()> {
    write(scene, "a", "no").await?;
    let status = scene.until_state("web", "Progressing").await?;
    assert_eq!((status.ready, &*status.conditions[0].status), (1, "False"));
    let since: jiff::Timestamp = status.conditions[0].last_transition_time.parse()?;
    until_unready_since(scene, since.as_second().unsigned_abs()).await?;
    write(scene, "a", "ready").await?;
    scene.until_state("web", "Ready").await?;
    until_unready_since(scene, 0).await?;
    write(scene, "b", "drift").await?;
    scene.until_state("web", "Drifted").await?;
    write(scene, "b", "1").await?;
    scene.until_state("web", "Ready").await?;
    scene
        .api("v1", "ConfigMap")
        .await?
        .delete("b", &DeleteParams::default())
        .await?;
    let status = scene.until_state("web", "Drifted").await?;
    assert_eq!((status.ready, &*status.members[0].entry), (1, "b"));
    assert_eq!(json!(status)["cause"], "Member");
    assert_eq!(scene.members().await?, ["a"]);
    Ok(())
}

on_both!(the_handler_has_failed_permanently, async |scene: Scene| {
    create(&scene).await?;
    break_handler(&scene).await?;
    check_that_status_follows(&scene).await?;
    create(&scene).await?;
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn the_handler_is_in_a_long_backoff() -> Result<()> {
    let scene = Scene::embedded("backoff").await?;
    create(&scene).await?;
    let script = json!({"fail": {"message": "later", "afterMs": 3_600_000}});
    scene
        .configure(|object| object["spec"]["parameters"]["root"] = script)
        .await?;
    scene.events("AttemptFailed").await?;
    check_that_status_follows(&scene).await
}

#[tokio::test(start_paused = true)]
async fn the_set_was_idle_and_its_successor_is_invalid() -> Result<()> {
    let scene = Scene::embedded("idle").await?;
    scene
        .configure(|object| object["spec"]["sets"]["idleAfter"] = json!("1s"))
        .await?;
    create(&scene).await?;
    let is_idle = async || Ok(scene.world.metric_sum("configurator_idle_sets", "") == 1);
    scene.world.until("the set is idle", is_idle).await?;
    scene
        .owner("web", json!([entry_after("a", "1", &["a"])]))
        .await?;
    scene.failure("web").await?;
    check_that_status_follows(&scene).await
}

#[tokio::test(start_paused = true)]
async fn an_upkeep_fails_across_a_restart() -> Result<()> {
    let scene = Scene::embedded("upkeep").await?;
    declare_creating_machine(&scene, Some("root")).await?;
    create(&scene).await?;
    until_phase(&scene, "web", "Running").await?;
    break_handler(&scene).await?;
    check_that_status_follows(&scene.restart().await?).await
}

#[tokio::test(start_paused = true)]
async fn a_changed_create_only_member_is_ready_after_a_restart() -> Result<()> {
    let scene = Scene::embedded("create-only").await?;
    let mut seed = entry("a", "1");
    seed["onExisting"] = json!("createOnly");
    scene.owner("web", json!([seed, entry("b", "1")])).await?;
    scene.until_state("web", "Ready").await?;
    break_handler(&scene).await?;
    let scene = scene.restart().await?;
    write(&scene, "a", "2").await?;
    write(&scene, "b", "2").await?;
    let status = scene.until_state("web", "Drifted").await?;
    assert_eq!((status.ready, &*status.members[0].entry), (1, "b"));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_unwritten_change_is_not_ready_after_a_restart() -> Result<()> {
    let scene = Scene::embedded("unwritten").await?;
    create(&scene).await?;
    write(&scene, "a", "no").await?;
    scene.until_state("web", "Progressing").await?;
    let entries = json!([
        gate("ready"),
        entry_after("b", "2", &["a"]),
        entry("c", "1")
    ]);
    scene.owner("web", entries.clone()).await?;
    scene
        .until_status("web", "b is blocked", |status| {
            (status.objects, status.members.len()) == (3, 2)
        })
        .await?;
    let since = scene.world.metric_sum(UNREADY_SINCE, "");
    break_handler(&scene).await?;
    tokio::time::advance(Duration::from_secs(2)).await;
    let scene = scene.restart().await?;
    write(&scene, "a", "ready").await?;
    let status = scene
        .until_status("web", "a is ready", |status| status.ready == 2)
        .await?;
    assert_eq!(
        (&*status.state, &*status.members[0].entry),
        ("Progressing", "b")
    );
    assert_eq!(scene.world.metric_sum(UNREADY_SINCE, ""), since);
    write(&scene, "c", "drift").await?;
    scene.until_state("web", "Drifted").await?;
    // The host has read `c` without its entry, and must not take that content for the desired one.
    scene.owner("web", entries).await?;
    scene
        .until_field(CONFIG_MAP, "c", "/data/text", json!("1"))
        .await?;
    scene.until_state("web", "Ready").await.map(drop)
}

#[tokio::test(start_paused = true)]
async fn the_owner_of_a_set_without_upkeep_is_ready_only_with_its_set() -> Result<()> {
    const THING: (&str, &str) = ("sets.example/v1", "Thing");
    let scene = Scene::embedded("conditions").await?;
    scene.define_things().await?;
    let phases = json!([{"name": "Creating", "handler": "root", "onDone": "Running"}, {"name": "Running", "stable": true}]);
    let declare = |object: &mut Value| {
        convert_to_machine(
            object,
            phases,
            json!({"Creating": {"desiredAt": "/spec/set"}}),
        );
        json_patch::merge(
            &mut object["spec"],
            &json!({"statusConditions": true, "watch": {"apiVersion": THING.0, "kind": THING.1}}),
        );
    };
    scene.configure(declare).await?;
    let owner = json!({
        "apiVersion": THING.0, "kind": THING.1,
        "metadata": {"name": "web", "namespace": scene.name, "labels": {SCENE: scene.name}},
        "spec": {"set": json!({"entries": [gate("ready"), entry("b", "1")]}).to_string()},
    });
    scene.world.apply(&owner).await?;
    let ready = "/status/conditions/0/status";
    scene
        .until_field(THING, "web", ready, json!("True"))
        .await?;
    let scene = scene.restart().await?;
    check_that_status_follows(&scene).await?;
    scene
        .until_field(THING, "web", ready, json!("False"))
        .await
        .map(drop)
}

#[tokio::test(start_paused = true)]
async fn a_chain_that_returns_no_set_is_ready_only_with_the_earlier_one() -> Result<()> {
    const THING: (&str, &str) = ("sets.example/v1", "Thing");
    let scene = Scene::embedded("no-set").await?;
    scene.define_things().await?;
    let spec = json!({
        "statusConditions": true, "watch": {"apiVersion": THING.0, "kind": THING.1},
        "parameters": {"root": {"desiredAt": "/spec/set"}},
    });
    scene
        .configure(|object| json_patch::merge(&mut object["spec"], &spec))
        .await?;
    let until_ready = async |scene: &Scene, value: &str| {
        scene
            .until_field(THING, "web", "/status/conditions/0/status", json!(value))
            .await
            .map(drop)
    };
    let set = json!({"entries": [gate("no")]}).to_string();
    for (generation, spec, ready) in [
        (1, json!({"size": 1}), "True"),
        (2, json!({"set": set}), "False"),
        (3, json!({"size": 1}), "False"),
    ] {
        let metadata =
            json!({"name": "web", "namespace": scene.name, "labels": {SCENE: scene.name}});
        let owner =
            json!({"apiVersion": THING.0, "kind": THING.1, "metadata": metadata, "spec": spec});
        scene.world.apply(&owner).await?;
        scene
            .until_field(
                THING,
                "web",
                "/status/observedGeneration",
                json!(generation),
            )
            .await?;
        until_ready(&scene, ready).await?;
    }
    write(&scene, "a", "ready").await?;
    until_ready(&scene, "True").await?;
    let scene = scene.restart().await?;
    for (text, ready) in [("no", "False"), ("ready", "True")] {
        write(&scene, "a", text).await?;
        until_ready(&scene, ready).await?;
    }
    Ok(())
}

/// The object already has the content of the entry, so only its owner speaks against it.
#[tokio::test(start_paused = true)]
async fn a_refused_member_stays_failed_between_the_attempts() -> Result<()> {
    let mut scene = Scene::embedded("refused").await?;
    scene.with_stores().await?;
    let members = |prefix: &str| {
        let name = |kind| format!("{prefix}-{kind}");
        [
            entry(&name("map"), "1"),
            key(&scene, &name("key"), "1"),
            secret(&scene, &name("secret")),
        ]
    };
    let (held, mut left) = (members("held"), members("left"));
    for member in &mut left {
        member["onDelete"] = json!("retain");
    }
    for (owner, entries) in [("holder", &held), ("former", &left)] {
        scene.owner(owner, json!(entries)).await?;
        scene.until_state(owner, "Ready").await?;
    }
    scene.delete_owner("former").await?;
    scene.until_gone("former").await?;

    let claims =
        [None, Some("adopt"), Some("createOnly")].map(|policy| held.clone().map(|it| (it, policy)));
    let claims = (claims.into_iter().flatten()).chain(left.map(|it| (it, None)));
    let mut owners = Vec::new();
    for (index, (mut member, policy)) in claims.enumerate() {
        member["onExisting"] = json!(policy);
        let owner = format!("rival-{index}");
        scene.owner(&owner, json!([member])).await?;
        scene.until_state(&owner, "Failed").await?;
        owners.push((owner, member));
    }
    let mut wrong = BTreeSet::new();
    for _ in 0..2 {
        for _ in 0..40 {
            tokio::time::sleep(Duration::from_millis(70)).await;
            for (owner, member) in &owners {
                let status = scene.object_set(owner).await?.unwrap().status.unwrap();
                if status.state != "Failed" {
                    wrong.insert(format!("{member} is {}", status.state));
                }
            }
        }
        for (owner, _) in &owners {
            scene.owner(owner, json!("not a list")).await?;
        }
        scene = scene.restart().await?;
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}
