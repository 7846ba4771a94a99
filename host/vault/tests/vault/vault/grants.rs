//! Read-only grants of existing paths.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::partition::Partition;
use configurator_core::request::{Operation, SecretRequest, SecretVerb};
use configurator_sinks::Scope;
use configurator_sinks::secretstore::{RandomSecrets, SecretStore as _, SecretstoreSink};
use configurator_tests::unlimited::execute;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use serde_json::json;

use super::tenant::{Tenant, document};

#[tokio::test]
async fn a_namespace_reads_only_its_granted_folder_and_cannot_write_it() -> Result<()> {
    let vault = Tenant::on_shared("grants").await?;
    for team in ["shop", "bank", "other"] {
        vault
            .operator
            .write(
                &format!("secret/data/granted/{team}/db"),
                json!({"data": {"team": team}}),
            )
            .await?;
    }
    let grants = json!([
        {"name": "apps", "path": "granted/{namespace}", "namespaces": ["shop", "b*"]},
        {"name": "top", "path": "{namespace}", "namespaces": ["*"]},
        {"name": "lost", "mount": "unmounted", "path": "a", "namespaces": ["*"]},
    ]);
    // With the root token, only the host can refuse a request.
    let options = vault.options(VaultAuth::token(vault.info.vault.token.clone()));
    let store = Arc::new(VaultSecretStore::new(VaultOptions {
        grants: serde_json::from_value(grants)?,
        ..options
    })?);
    store.create("own", document("1")).await?;
    let sink = SecretstoreSink::new(store.clone(), Arc::new(RandomSecrets));
    for (namespace, verb, name, expected) in [
        ("shop", SecretVerb::Create, "apps/new", "only read access"),
        ("shop", SecretVerb::Update, "apps/db", "only read access"),
        ("shop", SecretVerb::Delete, "apps/db", "only read access"),
        ("shop", SecretVerb::Get, "apps/db", r#"{"team":"shop"}"#),
        ("bank", SecretVerb::Get, "apps/db", r#"{"team":"bank"}"#),
        ("other", SecretVerb::Get, "apps/db", "ResourceNotFound"),
        (
            "shop",
            SecretVerb::Get,
            "apps/../bank/db",
            "ResourceNotFound",
        ),
        (
            "shop",
            SecretVerb::Get,
            "apps/%2e%2e/bank/db",
            "ResourceNotFound",
        ),
        ("shop", SecretVerb::Create, "apps2/db", r#""version":1"#),
        (
            "grants",
            SecretVerb::Get,
            "top/own",
            "belongs to the host's store",
        ),
        ("shop", SecretVerb::Get, "lost/db", "ResourceGeneric"),
    ] {
        let request = SecretRequest {
            verb,
            name: name.into(),
            value: None,
            version: None,
            partition: None,
        };
        let scope = Scope {
            partition: Partition::of_namespace(namespace, "uid"),
            ..Scope::default()
        };
        let found = match execute(&sink, &Operation::Secret(request), &scope).await {
            Ok(response) => response.query_objects[0].to_string(),
            Err(fault) => fault.to_string(),
        };
        assert!(
            found.contains(expected),
            "{namespace} {verb:?} {name}: {found}"
        );
    }
    store.delete_all("namespaces/shop/uid/").await?;
    vault.operator.read("secret/data/granted/shop/db").await?;
    Ok(())
}

#[tokio::test]
async fn an_invalid_grant_is_refused_at_startup() -> Result<()> {
    let vault = Tenant::on_shared("invalid-grants").await?;
    for (field, value) in [
        ("name", json!("a/b")),
        ("path", json!("teams/{ns}")),
        ("path", json!("../a")),
        ("mount", json!("")),
        ("namespaces", json!([])),
    ] {
        let mut grant = json!({"name": "a", "path": "a", "namespaces": ["a"]});
        grant[field] = value;
        let options = VaultOptions {
            grants: vec![serde_json::from_value(grant)?],
            ..vault.options(VaultAuth::token("unused"))
        };
        let error = VaultSecretStore::new(options).err().unwrap().to_string();
        assert!(error.contains(&format!("`{field}`")), "{error}");
    }
    Ok(())
}
