//! Reviews whose reads get no answer.

use anyhow::Result;
use configurator_core::request::KubernetesVerb;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::webhooks::{manifest, widget};
use configurator_tests::world::{StoreLocation, World};
use serde_json::{Value, json};

use super::{attempt, contains, outcome, until_attempt, until_contains, until_status, widgets};

/// Returns a Configurator whose webhook suspends for a read, with this output.
fn reader(webhooks: &Value, output: &Value) -> Value {
    let script = json!({"again": true, "reads": [{"name": "read#a", "getConfigMap": "a"}], "output": output});
    json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "reader"}, "spec": {
        "watch": {"apiVersion": "example.com/v1", "kind": "Widget"},
        "module": {"file": "scripted.wasm"},
        "capabilities": {"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["default"], "verbs": ["get"]}]},
        "parameters": {"validate": script, "convert": script},
        "webhooks": webhooks,
    }})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_that_fails_or_times_out_is_a_failure_but_undoes_no_denial() -> Result<()> {
    let gate = Gate::new(GateMode::Unavailable);
    let held = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.decorate_sinks(move |sinks| held.wrap_kubernetes(sinks, KubernetesVerb::Get))
    })
    .await?;
    let client = &world.client;
    world.apply(&manifest("crd.yaml")?).await?;
    let validator = |policy| json!({"validate": {"handler": "root", "timeoutSeconds": 1, "failurePolicy": policy}});
    let denial = json!({"causes": [{"field": "spec", "message": "no"}], "denied": "never"});
    let denying = reader(&validator("Ignore"), &denial);
    world.apply(&denying).await?;
    until_attempt(client, "default", json!({}), "[spec: no, Widget: never]").await?;
    until_status(client, &denying, "WebhookFailing").await?;
    gate.set(GateMode::Held);
    contains(&attempt(client, "default", json!({})).await?, "spec: no")?;

    world.apply(&reader(&validator("Fail"), &json!({}))).await?;
    until_attempt(client, "default", json!({}), "within timeoutSeconds").await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_conversion_cannot_read() -> Result<()> {
    let world = World::start().await?;
    let converter = reader(&json!({"convert": {"handler": "root"}}), &json!({}));
    for object in [
        manifest("crd.yaml")?,
        widget("v1", "default", "a", json!({})),
        converter,
    ] {
        world.apply(&object).await?;
    }
    let api = widgets(&world.client, "v2", "default").await?;
    until_contains("a conversion cannot send requests", async || {
        Ok(outcome(api.get("a").await))
    })
    .await?;
    world.stop().await
}
