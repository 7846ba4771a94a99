//! Secrets that Vault hides, and that the store must not replace.

use std::time::Duration;

use anyhow::Result;
use configurator_sinks::secretstore::{STATE_KEY, SecretStore as _};
use configurator_vault::VaultAuth;
use serde_json::json;

use super::tenant::{Tenant, document};

#[tokio::test]
async fn a_deleted_or_destroyed_state_key_is_not_replaced() -> Result<()> {
    let vault = Tenant::on_shared("hidden-key").await?;
    let store = vault.store(VaultAuth::token(vault.token(json!({})).await?))?;
    store.create(STATE_KEY, document("1")).await?;
    for (verb, remedy) in [("delete", "vault kv undelete"), ("destroy", "backup")] {
        let path = format!("secret/{verb}/hidden-key/{STATE_KEY}");
        vault
            .operator
            .write(&path, json!({"versions": [1]}))
            .await?;
        store.get(STATE_KEY).await.unwrap_err();
        let fault = store.create(STATE_KEY, document("2")).await.unwrap_err();
        assert!(fault.kind.is_outage(), "{fault}");
        assert!(fault.message.contains(remedy), "{fault}");
    }
    Ok(())
}

#[tokio::test]
async fn an_expired_secret_is_not_replaced_and_can_be_restored() -> Result<()> {
    let vault = Tenant::on_shared("expiring").await?;
    let store = vault.store(VaultAuth::token(vault.token(json!({})).await?))?;
    let (operator, metadata) = (&vault.operator, "secret/metadata/expiring/a");
    operator
        .write(metadata, json!({"delete_version_after": "1s"}))
        .await?;
    store.create("a", document("1")).await?;
    tokio::time::sleep(Duration::from_millis(1100)).await;
    let fault = store.create("a", document("2")).await.unwrap_err();
    assert!(fault.message.contains("delete_version_after"), "{fault}");
    store.update("a", 0, document("2")).await.unwrap_err();
    // The secret does not block a cleanup.
    assert_eq!(store.get("a").await?, None);
    assert!(!store.delete("a").await?);

    operator
        .write(metadata, json!({"delete_version_after": "0s"}))
        .await?;
    operator
        .write("secret/undelete/expiring/a", json!({"versions": [1]}))
        .await?;
    assert_eq!(
        store.create("a", document("2")).await?.0.value.as_str(),
        "1"
    );
    Ok(())
}
