//! The readiness of the host.

use anyhow::Result;
use configurator_tests::world::World;
use serde_json::json;

use crate::controller::fixture::{has_key, object, put, scripted, until_reason};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_is_ready_when_its_readiness_dependencies_have_succeeded() -> Result<()> {
    let world = World::start().await?;
    let elsewhere = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "copy-of-{name}", "namespace": "elsewhere"},
    });
    let mut configurator = scripted(
        "needed",
        json!({"requests": [{"name": "copy", "bootstrapDep": true, "apply": elsewhere}, put("made", "made-{name}")]}),
    );
    configurator["spec"]["retry"] =
        json!({"maxAttempts": 1000, "initialDelay": "50ms", "maxDelay": "100ms"});
    world.apply(&object("web")).await?;
    world.apply(&configurator).await?;
    until_reason(&world, "needed", "Bootstrapped", "Settling").await?;
    world
        .until("the copy was attempted", || async {
            Ok(world
                .metric("configurator_requests_total")
                .contains("ResourceNotFound"))
        })
        .await?;
    assert!(!world.report().is_ready());
    assert!(
        !has_key(&world, "basic/made-web").await?,
        "readiness dependencies run first"
    );
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "elsewhere"}}))
        .await?;
    world.settled(&["needed"]).await?;
    assert!(has_key(&world, "basic/made-web").await?);
    until_reason(&world, "needed", "Bootstrapped", "Settled").await?;
    world.stop().await
}
