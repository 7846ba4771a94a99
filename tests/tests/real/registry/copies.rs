//! A tenant that knows the digest of another tenant's private module cannot load the host's copy of it.

use std::sync::Arc;

use anyhow::Result;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_modules::oci::{ArtifactMetadata, Login, Registries};
use configurator_modules::{
    ConfigMaps, DEFAULT_COPIES_SIZE, ModuleCopies, ModulePolicies, ModuleSource, ModuleSources,
};
use configurator_tests::guests::digest;
use configurator_tests::registry::RegistryServer;
use configurator_tests::world::{StoreLocation, apply};
use kube::Client;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::registry::config_maps::config_map;
use crate::registry::fixture::{client_for, oci, options, push, variant};
use crate::registry::logins::secret;
use crate::registry::mock_registry::{
    MockResponse, manifest, module, ok, plain_http_options, registry, status,
};

fn copies() -> Result<(TempDir, Arc<ModuleCopies>)> {
    let folder = tempfile::tempdir()?;
    let copies = ModuleCopies::open(folder.path(), DEFAULT_COPIES_SIZE)?;
    Ok((folder, Arc::new(copies)))
}

/// Returns an API that has the object in its namespace `shop`.
async fn api_with(object: &Value) -> Result<Client> {
    let client = StoreLocation::default().open().await?.cluster.client;
    let shop = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
    apply(&client, &shop).await?;
    apply(&client, object).await?;
    Ok(client)
}

async fn loads(source: &impl ModuleSource, module: Value) -> bool {
    let module = serde_json::from_value(module).unwrap();
    source
        .fetch(&module, &ModulePolicies::default())
        .await
        .is_ok()
}

#[tokio::test]
async fn the_copy_of_a_config_map_stays_in_its_namespace() -> Result<()> {
    let data = json!({"binaryData": {"module.wasm": BASE64_STANDARD.encode(variant(1))}});
    let client = api_with(&config_map("private", data)).await?;
    let (_folder, copies) = copies()?;
    let sources = ModuleSources::new()
        .config_maps(ConfigMaps::new(client))
        .copies(copies);
    let module = |namespace: &str, name: &str| json!({"configMap": {"namespace": namespace, "name": name}, "digest": digest(&variant(1))});
    assert!(loads(&sources, module("shop", "private")).await);
    assert!(loads(&sources, module("shop", "missing")).await);
    assert!(!loads(&sources, module("other", "missing")).await);
    Ok(())
}

#[tokio::test]
async fn the_copy_of_a_pull_stays_in_the_namespace_of_its_secret() -> Result<()> {
    let server = RegistryServer::with_login("me", "right").await?;
    client_for(&server, "private:1", Login::basic("me", "right"))
        .push(variant(1), &ArtifactMetadata::default())
        .await?;
    let client = api_with(&secret("login", &server.address, "right")).await?;
    let (_folder, copies) = copies()?;
    let source = Registries::new(&options(&server), Arc::default())
        .pull_secrets(client)
        .copies(copies);
    let mut anonymous = oci(&server, "private:1");
    anonymous["digest"] = digest(&variant(1)).into();
    let with_secret = |namespace: &str, name: &str| {
        let mut module = anonymous.clone();
        module["oci"]["pullSecret"] = json!({"namespace": namespace, "name": name});
        module
    };
    assert!(loads(&source, with_secret("shop", "login")).await);
    assert!(loads(&source, with_secret("shop", "missing")).await);
    assert!(!loads(&source, with_secret("other", "missing")).await);
    assert!(!loads(&source, anonymous).await);
    Ok(())
}

#[tokio::test]
async fn a_manifest_does_not_unlock_the_copy_of_the_component_that_it_names() -> Result<()> {
    let (address, _) = registry(Arc::new(|request| {
        MockResponse::Immediate(match request.path.contains("/manifests/") {
            true => ok(&manifest(b"private", 7)),
            false => status("404 Not Found"),
        })
    }))
    .await?;
    let (_folder, copies) = copies()?;
    copies.put(&b"private".into());
    let source = Registries::new(&plain_http_options(&[&address]), Arc::default()).copies(copies);
    assert!(!loads(&source, module(&address)).await);
    Ok(())
}

#[tokio::test]
async fn the_copy_of_an_anonymous_pull_is_also_available_with_a_pull_secret() -> Result<()> {
    let server = RegistryServer::start().await?;
    push(&server, "public:1", variant(1)).await?;
    let (_folder, copies) = copies()?;
    let source = Registries::new(&options(&server), Arc::default()).copies(copies);
    let mut module = oci(&server, "public:1");
    module["digest"] = digest(&variant(1)).into();
    assert!(loads(&source, module.clone()).await);
    module["oci"]["pullSecret"] = json!({"namespace": "shop", "name": "missing"});
    assert!(loads(&source, module).await);
    Ok(())
}
