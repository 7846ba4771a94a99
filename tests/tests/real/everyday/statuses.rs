//! Statuses tell the truth.

use anyhow::Result;
use serde_json::{Value, json};

use super::{CONFIGURATOR, THING, member, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::{CONFIG_MAP, Scene, on_both, thing_entry};

/// Runs a script for the Thing `orders-db`. `spec` is a merge patch of the Configurator's spec.
async fn run(scene: &Scene, mut script: Value, spec: Value) -> Result<()> {
    scene.define_things().await?;
    script["desiredAt"] = Value::Null;
    let mut patch = merged(
        json!({"watch": {"apiVersion": THING.0, "kind": THING.1}}),
        spec,
    );
    patch["parameters"] = json!({"root": script});
    scene.with_spec(patch).await?;
    let metadata = json!({"metadata": {"namespace": scene.name, "labels": {"scene": scene.name}}});
    scene
        .world
        .apply(&member(THING, "orders-db", metadata)["object"])
        .await
}

async fn until(scene: &Scene, pointer: &str, expected: Value) -> Result<Value> {
    Ok(scene
        .until_field(THING, "orders-db", pointer, expected)
        .await?["status"]
        .take())
}

#[tokio::test(start_paused = true)]
async fn the_first_failure_shows_at_once() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    run(
        &scene,
        json!({"fail": {"message": "no database", "attempts": [1], "afterMs": 30_000}}),
        json!({}),
    )
    .await?;
    pass(2).await;
    assert_eq!(
        scene.existing(CONFIGURATOR, "shop").await?["status"]["retrying"][0]["name"],
        "orders-db"
    );
    assert!(scene.events("AttemptFailed").await?[0].contains("no database"));
    scene
        .until_field(CONFIGURATOR, "shop", "/status/retrying", Value::Null)
        .await?;
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn only_a_failing_deletion_advises_a_release() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    // The first effect places the finalizer.
    let entries = [crate::sets::scene::entry("settings", "a")];
    run(&scene, json!({"desired": {"entries": entries}}), json!({})).await?;
    pass(2).await;
    let script = json!({"fail": {"message": "no database", "afterMs": 30_000}});
    run(
        &scene,
        script,
        json!({"deletion": {"by": "Finalizer", "phases": [{"name": "root"}]}}),
    )
    .await?;
    let status = async || {
        pass(40).await;
        anyhow::Ok(scene.existing(CONFIGURATOR, "shop").await?["status"].to_string())
    };
    let retrying = status().await?;
    assert!(
        retrying.contains("no database") && !retrying.contains("configurator release"),
        "{retrying}"
    );
    scene
        .api(THING.0, THING.1)
        .await?
        .delete("orders-db", &kube::api::DeleteParams::default())
        .await?;
    let deleting = status().await?;
    assert!(deleting.contains("`configurator release "), "{deleting}");
    scene.world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_handler_keeps_its_object_from_being_ready() -> Result<()> {
    let script = |status| json!({"status": {"conditions": [{"type": "configurator.dev/Ready", "status": status, "reason": "Upgrading"}]}});
    let spec = json!({"statusConditions": true, "watch": {"apiVersion": THING.0, "kind": THING.1}});
    let scene = Scene::embedded("shop").await?;
    for (status, reason) in [("False", "Upgrading"), ("True", "Succeeded")] {
        run(&scene, script(status), spec.clone()).await?;
        let found = until(&scene, "/status/conditions/1/reason", json!(reason)).await?;
        assert_eq!(found["conditions"][1]["status"], status);
    }
    scene
        .configure(|object| {
            configurator_tests::configurator::make_machine(object, script("False"));
            json_patch::merge(&mut object["spec"], &spec);
        })
        .await?;
    until(&scene, "/status/conditions/1/reason", json!("Upgrading")).await?;
    scene.world.stop().await
}

on_both!(conditions_name_the_awaited_member, async |scene: Scene| {
    let spec = json!({"statusConditions": true, "watch": {"fields": [".spec.size"]}});
    run(&scene, json!({"status": {"id": 7}, "desired": {"entries": [thing_entry("disk", "has(object.status)")]}}), spec.clone()).await?;
    let waiting = until(&scene, "/status/conditions/1/status", json!("True")).await?;
    assert!(
        waiting["conditions"][0]["message"]
            .as_str()
            .unwrap()
            .contains("/disk"),
        "{waiting}"
    );
    scene
        .set_status(THING.0, THING.1, "disk", json!({"phase": "Up"}))
        .await?;
    assert_eq!(
        until(&scene, "/status/conditions/0/status", json!("True")).await?["id"],
        7
    );
    scene
        .patch_externally(
            THING.0,
            THING.1,
            "orders-db",
            json!({"spec": {"unwatched": 1}}),
        )
        .await?;
    until(&scene, "/status/observedGeneration", json!(2)).await?;
    run(
        &scene,
        json!({"fail": {"message": "no", "isFatal": true}}),
        spec,
    )
    .await?;
    assert_eq!(
        until(&scene, "/status/conditions/2/status", json!("True")).await?["id"],
        7
    );
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn the_conditions_of_a_machine_follow_its_phases() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    run(&scene, json!({}), json!({})).await?;
    scene.configure(|object| {
let script = json!({"status": {"id": 7}, "fail": {"message": "not yet", "attempts": [1], "afterMs": 10_000}});
configurator_tests::configurator::make_machine(object, script);
json_patch::merge(&mut object["spec"], &json!({"statusConditions": true, "watch": {"apiVersion": THING.0, "kind": THING.1}})); }).await?;
    until(&scene, "/status/conditions/0/reason", json!("Retrying")).await?;
    assert_eq!(
        until(&scene, "/status/conditions/0/status", json!("True")).await?["id"],
        7
    );
    scene.world.stop().await
}

on_both!(
    a_status_without_a_subresource_fails,
    async |scene: Scene| {
        scene
            .with_spec(json!({"parameters": {"root": {"desiredAt": null, "status": {"id": 7}}}}))
            .await?;
        scene.owner("web", json!([])).await?;
        assert!(
            scene
                .failure("web")
                .await?
                .contains("no status subresource")
        );
        scene.world.stop().await
    }
);

#[tokio::test(start_paused = true)]
async fn an_invalid_set_writes_no_status() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    run(&scene, json!({"status": {"ready": true}, "desired": {"entries": [{"name": "a", "object": {"apiVersion": "v1"}}]}}), json!({})).await?;
    scene.failure("orders-db").await?;
    assert_eq!(
        scene.existing(THING, "orders-db").await?["status"],
        Value::Null
    );
    scene.world.stop().await
}

on_both!(errors_and_patches_lose_no_field, async |scene: Scene| {
    let good = json!({"id": 7, "ready": true});
    run(&scene, json!({"status": good}), json!({})).await?;
    until(&scene, "/status", good.clone()).await?;
    scene
        .set_status(THING.0, THING.1, "orders-db", json!({"id": 8}))
        .await?;
    until(&scene, "/status", good.clone()).await?;
    run(
        &scene,
        json!({"fail": {"message": "no", "status": {"ready": false, "message": "no"}}}),
        json!({}),
    )
    .await?;
    until(
        &scene,
        "/status",
        json!({"id": 7, "ready": false, "message": "no"}),
    )
    .await?;
    run(&scene, json!({"status": good}), json!({})).await?;
    until(&scene, "/status", good).await?;
    scene.world.stop().await
});

#[tokio::test(start_paused = true)]
async fn redaction_leaves_the_name_of_the_object() -> Result<()> {
    let scene = Scene::embedded("shop").await?;
    let login = json!({"name": "login", "secret": "login", "value": {"user": "orders", "password": "swordfish"}});
    let script =
        json!({"desired": {"entries": [login]}, "status": {"name": "{name}", "leak": "swordfish"}});
    let rule = json!({"names": ["*"], "verbs": ["get", "create", "update", "delete"]});
    run(
        &scene,
        script,
        json!({"capabilities": {"secretstore": [rule]}}),
    )
    .await?;
    until(
        &scene,
        "/status",
        json!({"name": "orders-db", "leak": "[redacted]"}),
    )
    .await?;
    scene.events("StatusRedacted").await?;
    scene.world.stop().await
}

on_both!(
    a_warning_of_the_server_becomes_an_event,
    async |scene: Scene| {
        let body = member(CONFIG_MAP, "made", json!({"dtaa": {}}))["object"].take();
        let create = json!({"verb": "create", "plural": "configmaps", "kind": "ConfigMap", "namespace": scene.name, "name": "made", "body": body});
        let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["create"]});
        run(
            &scene,
            json!({"requests": [{"name": "make", "kubernetes": create}]}),
            json!({"capabilities": {"kubernetes": [rule]}}),
        )
        .await?;
        assert!(scene.events("ApiWarning").await?[0].ends_with(r#"unknown field "dtaa""#));
        scene.world.stop().await
    }
);
