//! Logs and errors never reveal a secret.

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use serde_json::json;

use super::proxy::{ProxyAction, VaultProxy};
use super::tenant::{Tenant, document, until};

/// A buffer that captures log output.
#[derive(Clone, Default)]
struct LogBuffer(Arc<Mutex<Vec<u8>>>);

impl io::Write for LogBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn secrets_are_never_revealed() -> Result<()> {
    let logs = LogBuffer::default();
    let writer = logs.clone();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_writer(move || writer.clone())
        .finish();
    // Set the subscriber globally, because the first thread to reach a call site decides whether `tracing` enables that call site.
    tracing::subscriber::set_global_default(subscriber)?;

    let vault = Tenant::on_shared("redaction").await?;
    let (role_id, secret_id) = vault.approle(json!({"token_ttl": "2s"})).await?;
    let options = vault.options(VaultAuth::approle(&role_id, &secret_id));
    let mut actual = format!("{options:?}");
    let store = VaultSecretStore::new(options)?;
    let (secret, _) = store
        .create("a", document("\"a confidential value\""))
        .await?;
    actual += &format!("{secret:?}");
    let accessor = vault.logins(&role_id)[0].clone();
    until("a renewal", || vault.renewals(&accessor) >= 1).await?;
    vault.revoke(&accessor).await?;
    store.get("a").await?;
    // A server that echoes the request.
    let proxy = VaultProxy::new(|seen| {
        let body = String::from_utf8_lossy(&seen.body);
        let error_body = json!({"errors": [format!("{body} {seen:?}")]}).to_string();
        ProxyAction::Respond(400, vec![], Box::leak(error_body.into_boxed_str()))
    })
    .await?;
    let proxied = VaultSecretStore::new(VaultOptions {
        addresses: vec![proxy.url.clone()],
        ..vault.options(VaultAuth::approle(&role_id, &secret_id))
    })?;
    actual += &proxied.get("a").await.unwrap_err().to_string();
    let token = vault.token(json!({})).await?;
    let proxied = VaultSecretStore::new(VaultOptions {
        addresses: vec![proxy.url.clone()],
        ..vault.options(VaultAuth::token(&token))
    })?;
    actual += &proxied.get("a").await.unwrap_err().to_string();

    let logged = String::from_utf8(logs.0.lock().unwrap().clone())?;
    assert!(logged.contains("logged in to Vault"));
    actual += &logged;
    // Vault's audit log records a token in two formats.
    let accessors = vault.logins(&role_id);
    assert_eq!(accessors.len(), 2);
    let tokens: BTreeSet<String> = vault
        .responses(|event| {
            let token_accessor = event["request"]["client_token_accessor"].as_str();
            token_accessor.is_some_and(|token_accessor| {
                accessors.iter().any(|accessor| accessor == token_accessor)
            })
        })
        .iter()
        .flat_map(|event| {
            [
                event["auth"]["client_token"].as_str(),
                event["request"]["client_token"].as_str(),
            ]
        })
        .flatten()
        .map(str::to_owned)
        .collect();
    assert!(tokens.len() >= 2);
    for secret in tokens
        .into_iter()
        .chain([token, secret_id, "a confidential value".into()])
    {
        assert!(!actual.contains(&secret), "{secret} is revealed");
    }
    Ok(())
}
