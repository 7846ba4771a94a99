//! Secrets that other clients write or change, and lost responses.

use anyhow::Result;
use configurator_core::fault::FaultKind;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use expect_test::expect;
use reqwest::Method;
use serde_json::{Value, json};

use super::proxy::{ProxyAction, SeenRequest, VaultProxy};
use super::tenant::{Tenant, document, render};

#[tokio::test]
async fn a_secret_written_by_another_client_is_returned_as_its_fields() -> Result<()> {
    let vault = Tenant::on_shared("others").await?;
    let store = vault.store(VaultAuth::token(vault.token(json!({})).await?))?;
    let mut actual = String::new();
    for fields in [
        json!({"user": "x", "password": "y", "n": 1.5}),
        json!({"value": "{}"}),
        json!({"json": "{\"n\": 12345678901234567890123}"}),
        json!({"json": "no JSON"}),
        json!({"json": "{}", "more": 1}),
        json!({"json": 1}),
        json!({}),
    ] {
        vault
            .operator
            .write("secret/data/others/a", json!({ "data": fields }))
            .await?;
        let secret = store.get("a").await?.unwrap();
        actual += &format!("{fields} → {} {}\n", secret.version, secret.value);
    }
    let mut deep = json!(1);
    for _ in 0..110 {
        deep = json!([deep]);
    }
    vault
        .operator
        .write("secret/data/others/a", json!({"data": {"deep": deep}}))
        .await?;
    actual += &render(&store.get("a").await.unwrap_err(), &[]);
    expect![[r#"
        {"n":1.5,"password":"y","user":"x"} → 1 {"n":1.5,"password":"y","user":"x"}
        {"value":"{}"} → 2 {"value":"{}"}
        {"json":"{\"n\": 12345678901234567890123}"} → 3 {"n": 12345678901234567890123}
        {"json":"no JSON"} → 4 {"json":"no JSON"}
        {"json":"{}","more":1} → 5 {"json":"{}","more":1}
        {"json":1} → 6 {"json":1}
        {} → 7 {}
        ResourceGeneric: get secret "a": the value is nested more than 100 levels deep (at byte 107)
    "#]]
    .assert_eq(&actual);
    Ok(())
}

#[tokio::test]
async fn the_store_sees_when_an_operator_restores_destroys_or_removes_a_secret() -> Result<()> {
    let vault = Tenant::on_shared("restores").await?;
    let store = vault.store(VaultAuth::token(vault.token(json!({})).await?))?;
    store.create("a", document("1")).await?;
    store.delete("a").await?;
    vault
        .operator
        .write("secret/undelete/restores/a", json!({"versions": [1]}))
        .await?;
    assert_eq!(store.get("a").await?.unwrap().value.as_str(), "1");
    assert!(!store.create("a", document("2")).await?.1);
    vault
        .operator
        .write("secret/destroy/restores/a", json!({"versions": [1]}))
        .await?;
    assert_eq!(store.get("a").await?, None);
    assert!(!store.delete("a").await?);
    assert_eq!(store.create("a", document("2")).await?.0.version, 2);
    let url = &vault.info.vault.url;
    vault
        .operator
        .request_at(
            url,
            Method::DELETE,
            "secret/metadata/restores/a",
            Value::Null,
        )
        .await?;
    assert_eq!(store.get("a").await?, None);
    assert_eq!(store.create("a", document("3")).await?.0.version, 1);
    Ok(())
}

#[tokio::test]
async fn a_create_with_a_lost_response_is_resolved_from_the_stored_value() -> Result<()> {
    let vault = Tenant::on_shared("lost").await?;
    let token = vault.token(json!({})).await?;
    let is_write = |seen: &SeenRequest| seen.line.starts_with("POST /v1/secret/");
    let proxy = VaultProxy::in_front_of(&vault, move |seen| match is_write(seen) {
        true => ProxyAction::DropResponse,
        false => ProxyAction::Forward,
    })
    .await?;
    let options = VaultOptions {
        addresses: vec![proxy.url.clone()],
        ..vault.options(VaultAuth::token(&token))
    };
    let store = VaultSecretStore::new(options)?;
    let fault = store.create("a", document("1")).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable);
    expect![[r#"
        SecretstoreUnavailable: create secret "a": Vault at URL closed the connection: error sending request: client error (SendRequest): connection closed before message completed
    "#]].assert_eq(&render(&fault, &[(&proxy.url, "URL")]));
    // The store sent the write once and Vault executed it, so every client now gets its value.
    assert_eq!(proxy.seen().iter().filter(|seen| is_write(seen)).count(), 1);
    let (secret, is_new) = store.create("a", document("2")).await?;
    assert_eq!(
        (secret.version, secret.value.as_str(), is_new),
        (1, "1", false)
    );
    // The same applies to a deletion.
    store.delete("a").await.unwrap_err();
    assert!(!store.delete("a").await?);
    Ok(())
}

#[tokio::test]
async fn a_value_that_is_too_large_fails_its_request() -> Result<()> {
    let vault = Tenant::on_shared("too-large").await?;
    let store = vault.store(VaultAuth::token(vault.token(json!({})).await?))?;
    let value = json!("<".repeat(1_100_000)).to_string();
    let fault = store.create("a", document(&value)).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::ResourceGeneric, "{fault}");
    assert!(fault.message.contains("store a smaller value"), "{fault}");
    Ok(())
}
