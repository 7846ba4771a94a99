//! Previews that must show the status that a real run writes.

use anyhow::Result;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_tests::guests;
use configurator_tests::world::{World, read};
use serde_json::{Value, json};

use super::fixture::scripted;

/// Returns the text of a preview of the Configurator `planned` for an App whose set is suspended.
async fn plan(mut configurator: Value) -> Result<String> {
    let world = World::start().await?;
    let objects = guests::workspace().join("tests/modules/conformance/straight/objects.yaml");
    world.apply_yaml(&read(&objects)?).await?;
    let app = json!({
        "apiVersion": "test.example/v1", "kind": "App",
        "metadata": {"name": "shop", "namespace": "default", "annotations": {"configurator.dev/suspend-set": "true"}},
    });
    world.apply(&app).await?;
    world.settled(&[]).await?;
    configurator["spec"]["watch"] = json!({"apiVersion": "test.example/v1", "kind": "App"});
    let request = PreviewRequest {
        declaration: Some(configurator),
        ..PreviewRequest::new(ObjectRef::cluster_scoped("planned"), Subject::All)
    };
    let preview = world.previewer.plan(request).await?;
    assert!(!preview.has_errors(), "{preview:#?}");
    world.stop().await?;
    Ok(format!("{preview:#?}"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_preview_redacts_a_server_error_before_a_handler_gets_it() -> Result<()> {
    let get = json!({"name": "wanted", "getConfigMap": "{parameter}", "onError": "catch"});
    let mut configurator = scripted("planned", json!({"requests": [get]}));
    let spec = &mut configurator["spec"];
    spec["parametersFrom"] = json!([{"secret": {"namespace": "default", "name": "login", "key": "key", "parameter": "parameter"}}]);
    // `results` passes the error to `remedy`, which copies it to the status.
    spec["modules"] = json!({"reader": {"file": "conformance.wasm"}});
    spec["chain"]["phases"] = json!([
        {"name": "root"},
        {"name": "report", "pipeline": [{"name": "results", "module": "reader"}, {"name": "remedy"}]},
    ]);
    spec["parameters"]["remedy"] = json!({"status": {"seen": "{args}"}});
    let preview = plan(configurator).await?;
    // If the handler got the secret, the preview would hide the whole field.
    assert!(preview.contains("resource-not-found"), "{preview}");
    assert!(preview.contains("[redacted]"), "{preview}");
    assert!(!preview.contains("hunter22"), "{preview}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_preview_shows_the_status_of_a_run_that_waits_for_its_set() -> Result<()> {
    let member = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "member"}});
    let script = json!({"desired": {"entries": [{"name": "member", "object": member}]}, "status": {"seen": true}});
    let mut configurator = scripted("planned", script);
    let spec = &mut configurator["spec"];
    spec["sets"] = json!({});
    spec["capabilities"]["kubernetes"][0]["verbs"] = json!(["get", "apply", "delete", "watch"]);
    let preview = plan(configurator).await?;
    assert!(preview.contains("the set is suspended"), "{preview}");
    assert!(preview.contains("/status/seen"), "{preview}");
    Ok(())
}
