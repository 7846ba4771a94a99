//! Modules in ConfigMaps.

use anyhow::Result;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_modules::oci::RegistryOptions;
use configurator_tests::guests::digest;
use serde_json::{Value, json};

use crate::registry::fixture::{
    HostSettings, configurator, until_module_condition, until_running, variant, world,
};

pub fn config_map(name: &str, data: Value) -> Value {
    let mut object = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"namespace": "shop", "name": name},
    });
    object
        .as_object_mut()
        .unwrap()
        .extend(data.as_object().unwrap().clone());
    object
}

#[tokio::test]
async fn a_module_is_loaded_from_the_binary_data_of_a_config_map() -> Result<()> {
    let world = world(RegistryOptions::default(), HostSettings::default()).await?;
    let module = |name: &str, digest: String| json!({"configMap": {"namespace": "shop", "name": name}, "digest": digest});
    let expected = digest(&variant(1));
    world
        .apply(&configurator(&module("greeter", expected.clone())))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "the ConfigMap shop/greeter does not exist",
    )
    .await?;
    world
        .apply(&config_map(
            "greeter",
            json!({"data": {"module.wasm": "x"}}),
        ))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "a module must be binaryData",
    )
    .await?;
    world
        .apply(&config_map(
            "named",
            json!({"binaryData": {"other.wasm": "eA=="}}),
        ))
        .await?;
    world
        .apply(&configurator(&module("named", expected.clone())))
        .await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "it has: other.wasm").await?;
    let bytes = BASE64_STANDARD.encode(variant(1));
    world
        .apply(&config_map(
            "right",
            json!({"binaryData": {"module.wasm": bytes}}),
        ))
        .await?;
    world
        .apply(&configurator(&module("right", digest(&variant(2)))))
        .await?;
    until_module_condition(&world, ("False", "DigestMismatch"), &expected).await?;
    world
        .apply(&configurator(&module("right", expected)))
        .await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_config_map_source_without_a_digest_or_with_a_second_source_is_refused() -> Result<()> {
    let world = world(RegistryOptions::default(), HostSettings::default()).await?;
    for (module, reason) in [
        (
            json!({"configMap": {"namespace": "shop", "name": "a"}}),
            "needs a digest",
        ),
        (
            json!({"file": "a.wasm", "oci": {"reference": "127.0.0.1:0/a/b"}}),
            "needs one source",
        ),
        (json!({}), "needs one source"),
    ] {
        let refused = world.apply(&configurator(&module)).await.unwrap_err();
        assert!(format!("{refused:#}").contains(reason), "{refused:#}");
    }
    world.stop().await
}

#[tokio::test]
async fn a_policy_that_requires_signatures_refuses_config_map_modules() -> Result<()> {
    let key = rcgen::KeyPair::generate()?.public_key_pem();
    let settings = HostSettings {
        policy: json!({"signers": [key]}),
        ..HostSettings::default()
    };
    let world = world(RegistryOptions::default(), settings).await?;
    let bytes = BASE64_STANDARD.encode(variant(1));
    world
        .apply(&config_map(
            "greeter",
            json!({"binaryData": {"module.wasm": bytes}}),
        ))
        .await?;
    let module = json!({"configMap": {"namespace": "shop", "name": "greeter"}, "digest": digest(&variant(1))});
    world.apply(&configurator(&module)).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "has no signature").await?;
    world.stop().await
}
