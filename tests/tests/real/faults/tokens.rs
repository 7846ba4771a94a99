//! Vault tokens that expire or are revoked while the host works.

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::operator::Operator;
use configurator_vault::VaultAuth;
use serde_json::json;

use crate::faults::scene::{Options, Scene, with_retries};

async fn token(vault: &Operator, name: &str, ttl: &str) -> Result<String> {
    vault
        .token(json!({"policies": ["root"], "display_name": name, "ttl": ttl, "renewable": false}))
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_after_an_expired_token_is_replaced() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let vault = Operator::new(plane.info())?;
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("token");
    // Use a long-lived token, because the scene may wait a long time for the fault-free scene.
    let first = token(&vault, "ended", "1h").await?;
    std::fs::write(&file, &first)?;
    let auth = VaultAuth::Token {
        token: None,
        token_file: Some(file.clone()),
    };
    let options = Options {
        auth: Some(auth),
        ..Options::default()
    };
    let scene = Scene::start_on(plane, "ended", options).await?;
    let short = token(&vault, "ended", "3s").await?;
    std::fs::write(&file, &short)?;
    // The host has already used the first token to look for partitions of deleted namespaces.
    vault
        .write("auth/token/revoke", json!({"token": first}))
        .await?;
    scene.start_work().await?;
    scene.until_token_expired(&short).await?;
    scene.change_and_delete().await?;
    scene.until_backoffs_elapsed("secretstore").await?;
    std::fs::write(&file, token(&vault, "ended", "1h").await?)?;
    scene.converges(0).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_is_revoked_and_the_host_logs_in_again() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
    let everything = json!({
        "policy": "path \"*\" { capabilities = [\"create\", \"read\", \"update\", \"delete\", \"list\"] }"
    });
    let vault = Operator::new(plane.info())?;
    vault.write("sys/policies/acl/revoked", everything).await?;
    let role = "auth/approle/role/revoked";
    vault
        .write(role, json!({"token_policies": ["revoked"]}))
        .await?;
    vault
        .write(&format!("{role}/role-id"), json!({"role_id": "revoked"}))
        .await?;
    let secret = vault.write(&format!("{role}/secret-id"), json!({})).await?;
    let secret = secret["data"]["secret_id"].as_str().unwrap();
    let options = Options {
        auth: Some(VaultAuth::approle("revoked", secret)),
        ..Options::default()
    };
    let scene = Scene::start_on(plane, "revoked", options).await?;
    scene.start_work().await?;
    let token = with_retries(async || scene.token()).await?;
    vault
        .write("auth/token/revoke", json!({"token": token}))
        .await?;
    scene.change_and_delete().await?;
    scene.converges(0).await
}
