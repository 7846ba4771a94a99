//! Parameters that come from ConfigMaps.

use anyhow::Result;
use configurator_tests::world::World;
use expect_test::expect;
use serde_json::json;

use crate::controller::fixture::{object, scripted, until_reason};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parameters_come_from_config_maps() -> Result<()> {
    let world = World::start().await?;
    let settings = |value: &str| {
        let metadata = json!({"name": "settings", "namespace": "default"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"parameter": value}})
    };
    world.apply(&object("web")).await?;
    let script =
        json!({"requests": [{"name": "put", "put": {"key": "said", "value": "{parameter}"}}]});
    let mut reader = scripted("reader", script);
    let source = json!({"namespace": "default", "name": "settings"});
    let absent = json!({"namespace": "default", "name": "absent", "optional": true});
    reader["spec"]["parametersFrom"] = json!([{"configMap": source}, {"secret": absent}]);
    world.apply(&reader).await?;
    let message = until_reason(&world, "reader", "Ready", "ParametersMissing").await?;
    expect!["spec.parametersFrom[0]: the ConfigMap default/settings does not exist"]
        .assert_eq(&message);
    for value in ["one", "two"] {
        world.apply(&settings(value)).await?;
        let is_stored = || async {
            let keys = world.keys().await?;
            Ok(keys.iter().any(|(_, stored)| stored.contains(value)))
        };
        world.until(&format!("{value} is read"), is_stored).await?;
    }
    // The Configurator's own parameters take precedence.
    reader["spec"]["parameters"]["parameter"] = "three".into();
    world.apply(&reader).await?;
    let is_stored = || async {
        Ok(world
            .keys()
            .await?
            .iter()
            .any(|(_, stored)| stored.contains("three")))
    };
    world.until("its own parameter is read", is_stored).await?;
    world.stop().await
}
