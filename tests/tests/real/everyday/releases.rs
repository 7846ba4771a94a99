//! A release ends a cleanup, whatever the cleanup waits for.

use std::net::TcpListener;

use anyhow::Result;
use configurator_host::internal::deletion::holders::Holder;
use configurator_sinks::http::HttpOptions;
use configurator_tests::configurator::make_machine;
use serde_json::{Value, json};

use super::{CONFIGURATOR, member, pass};
use crate::sets::scene::{CONFIG_MAP, Scene, entry};

fn config_map(name: &str) -> Value {
    member(CONFIG_MAP, name, json!({"metadata": {"namespace": "shop"}}))["object"].take()
}

/// Deletes the object `web`, whose cleanup then waits for the ConfigMap `needed` or, if `parked`, for the Secret of an endpoint.
async fn stuck(case: &str, server: &TcpListener) -> Result<Scene> {
    let address = server.local_addr()?;
    let options = HttpOptions {
        internal_hosts: vec![format!("{address}=127.0.0.1").parse()?],
        ..HttpOptions::default()
    };
    let scene = Scene::embedded("shop")
        .await?
        .restart_with(|builder| builder.http(options))
        .await?;
    let change = |object: &mut Value| {
        let root = json!({"requests": [{"name": "write", "apply": config_map("made")}]});
        if case.contains("machine") {
            make_machine(object, root.clone());
        }
        let spec = &mut object["spec"];
        if !case.contains("set") {
            spec["sets"] = Value::Null;
            spec["parameters"]["root"] = root;
        }
        let mut first = json!({"name": "read", "kubernetes": {"verb": "get", "plural": "configmaps", "kind": "ConfigMap", "namespace": "shop", "name": "needed"}});
        if case.contains("parked") {
            spec["endpoints"] = json!([{"name": "db", "url": format!("https://{address}"), "header": {"secret": {"namespace": "shop", "name": "missing"}}}]);
            spec["capabilities"]["http"] = json!([{"hosts": [address], "methods": ["DELETE"]}]);
            first =
                json!({"name": "call", "http": {"method": "DELETE", "url": "endpoint://db/web"}});
        }
        spec["retry"] = json!({"maxAttempts": if case.contains("failed") { 1 } else { 20 }, "initialDelay": "2s", "maxDelay": "2s"});
        spec["deletion"] =
            json!({"by": "Finalizer", "phases": [{"name": "clean", "handler": "root"}]});
        spec["parameters"]["clean"] = json!({"serial": true, "requests": [first, {"name": "write", "apply": config_map("cleaned")}]});
    };
    scene.configure(change).await?;
    let mut owner = scene.manifest("web", &json!({"entries": [entry("a", "1")]}));
    if case.contains("foreign") {
        owner["metadata"]["finalizers"] = json!(["example.org/hold"]);
    }
    scene.world.apply(&owner).await?;
    pass(5).await;
    scene.delete_owner("web").await?;
    if case.contains("deselected") {
        scene
            .patch_externally(
                "v1",
                "ConfigMap",
                "web",
                json!({"metadata": {"labels": null}}),
            )
            .await?;
    }
    pass(15).await;
    assert!(is_degraded(&scene).await?, "{case}");
    Ok(scene)
}

async fn is_degraded(scene: &Scene) -> Result<bool> {
    let configurator = scene.existing(CONFIGURATOR, "shop").await?;
    let mut conditions = configurator["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten();
    Ok(
        conditions
            .any(|condition| condition["type"] == "Degraded" && condition["status"] == "True"),
    )
}

#[tokio::test(start_paused = true)]
async fn a_release_ends_a_waiting_cleanup() -> Result<()> {
    let server = TcpListener::bind("127.0.0.1:0")?;
    for case in [
        "backoff",
        "failed",
        "machine",
        "set",
        "foreign",
        "foreign failed",
        "foreign set",
        "deselected",
        "parked",
        "parked namesake",
        "parked foreign",
        "parked deselected",
    ] {
        let scene = stuck(case, &server).await?;
        let client = &scene.world.client;
        let configurator = serde_json::from_value(scene.existing(CONFIGURATOR, "shop").await?)?;
        for holder in Holder::find(client, &configurator, "").await? {
            holder.delete_inventory(client).await?;
            holder.release(client).await?;
        }
        scene.world.apply(&config_map("needed")).await?;
        if case.contains("namesake") {
            scene.delete_owner("made").await?;
            scene.owner("web", json!([])).await?;
        }
        pass(15).await;
        assert!(!is_degraded(&scene).await?, "{case}");
        if case.contains("foreign") {
            scene.hold("web", false).await?;
        }
        pass(15).await;
        assert_eq!(scene.config_map("cleaned").await?, None, "{case}");
        scene
            .existing(CONFIG_MAP, if case.contains("set") { "a" } else { "made" })
            .await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_that_nobody_has_given_up_continues() -> Result<()> {
    let server = TcpListener::bind("127.0.0.1:0")?;
    for case in ["deselected", "set"] {
        let scene = stuck(case, &server).await?;
        if case == "set" {
            // This removes the owner's finalizer, but leaves the inventory.
            scene.hold("web", false).await?;
        }
        scene.world.apply(&config_map("needed")).await?;
        pass(15).await;
        assert!(scene.config_map("cleaned").await?.is_some(), "{case}");
        scene.world.stop().await?;
    }
    Ok(())
}
