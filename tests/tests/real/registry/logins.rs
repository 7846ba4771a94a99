//! Registries that require authentication.

use std::sync::Arc;

use anyhow::Result;
use configurator_modules::oci::{ArtifactMetadata, Login, Registries};
use configurator_modules::{ModulePolicies, ModuleSource as _};
use configurator_tests::registry::RegistryServer;
use serde_json::{Value, json};

use crate::registry::fixture::{
    HostSettings, client_for, configurator, oci, options, push, status as status_of,
    until_module_condition, until_running, variant, world,
};
use crate::registry::mock_registry::{
    MockRequest, MockResponse, challenge, host_of, manifest, module, ok, plain_http_options,
    registry, status,
};

pub fn secret(name: &str, registry: &str, password: &str) -> Value {
    let login = json!({"username": "me", "password": password});
    secret_with_auths(name, &json!({registry: login}))
}

fn secret_with_auths(name: &str, auths: &Value) -> Value {
    let auths = json!({"auths": auths});
    json!({
        "apiVersion": "v1", "kind": "Secret",
        "metadata": {"namespace": "shop", "name": name},
        "type": "kubernetes.io/dockerconfigjson",
        "stringData": {".dockerconfigjson": auths.to_string()},
    })
}

#[tokio::test]
async fn a_pull_secret_provides_the_login() -> Result<()> {
    let server = RegistryServer::with_login("me", "right").await?;
    let name = "team/scripted:1";
    let anonymous = client_for(&server, name, Login::anonymous());
    let refused = anonymous
        .push(variant(1), &ArtifactMetadata::default())
        .await;
    let refused = refused.unwrap_err().to_string();
    assert!(refused.contains("login"), "{refused}");
    client_for(&server, name, Login::basic("me", "right"))
        .push(variant(1), &ArtifactMetadata::default())
        .await?;

    let world = world(options(&server), HostSettings::default()).await?;
    let mut module = oci(&server, name);
    world.apply(&configurator(&module)).await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "use a login that has permission",
    )
    .await?;

    let mut use_secret = async |secret: &str| {
        module["oci"]["pullSecret"] = json!({"namespace": "shop", "name": secret});
        world.apply(&configurator(&module)).await
    };
    use_secret("none").await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "the pull secret shop/none does not exist",
    )
    .await?;
    world
        .apply(&secret("elsewhere", "ghcr.io", "right"))
        .await?;
    use_secret("elsewhere").await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "has no login for").await?;
    world
        .apply(&secret("wrong", &server.address, "wrong"))
        .await?;
    use_secret("wrong").await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "use a login that has permission",
    )
    .await?;
    world
        .apply(&json!({
            "apiVersion": "v1", "kind": "Secret",
            "metadata": {"namespace": "shop", "name": "opaque"},
            "stringData": {".dockerconfigjson": "{}"},
        }))
        .await?;
    use_secret("opaque").await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "does not have the type",
    )
    .await?;
    // Content that a user pasted into the Secret by mistake does not leak.
    let pasted = secret_with_auths("pasted", &json!({&server.address: "czNjcmV0OnMzY3JldA=="}));
    world.apply(&pasted).await?;
    use_secret("pasted").await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "cannot be used").await?;
    let status_text = status_of(&world).await?.to_string();
    assert!(!status_text.contains("czNjcmV0"), "{status_text}");
    // The host reads a refused Secret again, without a change of the Configurator.
    use_secret("wrong").await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "denied access").await?;
    world
        .apply(&secret("wrong", &server.address, "right"))
        .await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn an_identity_token_is_exchanged() -> Result<()> {
    let (address, _) = registry(Arc::new(|request: &MockRequest| {
        let body = String::from_utf8_lossy(&request.body).into_owned();
        MockResponse::Immediate(match (&*request.method, &*request.path) {
            ("POST", "/token") => {
                let scope = "scope=repository%3Ateam%2Fscripted%3Apull";
                let expected = [
                    scope,
                    "service=tests",
                    "grant_type=refresh_token",
                    "refresh_token=long%0Alived",
                ];
                match expected.iter().all(|expected| body.contains(expected)) {
                    true => ok(br#"{"access_token": "short"}"#),
                    false => status("400 Bad Request"),
                }
            }
            _ if !request.head.contains("authorization: bearer short") => {
                challenge(&host_of(request))
            }
            (_, path) if path.contains("/blobs/") => ok(&variant(1)),
            _ => ok(&manifest(&variant(1), variant(1).len())),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let world = world(options, HostSettings::default()).await?;
    for (name, token) in [("old", "forgotten"), ("new", "long\nlived")] {
        let login = json!({&address: {"auth": "bWU6", "identitytoken": token}});
        world.apply(&secret_with_auths(name, &login)).await?;
    }
    let mut module = module(&address);
    module["oci"]["pullSecret"] = json!({"namespace": "shop", "name": "old"});
    world.apply(&configurator(&module)).await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "use a login that has permission",
    )
    .await?;
    module["oci"]["pullSecret"]["name"] = "new".into();
    world.apply(&configurator(&module)).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_replaced_ca_file_applies_to_the_next_connection() -> Result<()> {
    let (mut server, other) = (
        RegistryServer::start().await?,
        RegistryServer::start().await?,
    );
    push(&server, "a:1", vec![1]).await?;
    let file = tempfile::NamedTempFile::new()?;
    let mut options = options(&server);
    options.ca.clear();
    let source = Registries::new(&options, Arc::default()).ca_files(vec![file.path().into()]);
    let module = serde_json::from_value(oci(&server, "a:1"))?;
    let (right, wrong) = (std::fs::read(&server.ca)?, std::fs::read(&other.ca)?);
    // A partially written file changes nothing.
    for (pem, is_trusted) in [
        (&wrong[..], false),
        (&right[..], true),
        (&wrong[..99], true),
        (&wrong[..], false),
    ] {
        std::fs::write(file.path(), pem)?;
        server.stop().await?;
        server.restart().await?;
        match source.version(&module, &ModulePolicies::default()).await {
            Ok(_) => assert!(is_trusted),
            Err(error) => assert!(
                !is_trusted && error.to_string().contains("certificate"),
                "{error}"
            ),
        }
    }
    Ok(())
}
