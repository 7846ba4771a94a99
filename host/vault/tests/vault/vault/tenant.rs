//! An isolated Vault tenant for each test, and helpers that check a secret store.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Seek as _, SeekFrom};
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane};
use configurator_tests::guests::workspace;
use configurator_tests::operator::Operator;
use configurator_tests::polling;
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use serde_json::{Value, json};

/// One test's part of Vault. The test's policies, roles and secrets are under the test's name.
pub struct Tenant {
    pub operator: Operator,
    pub info: ConnectionInfo,
    pub name: String,
    pub folder: tempfile::TempDir,
    /// The length of the audit log when the test began. Earlier events belong to other tests.
    audit_start: u64,
}

impl Tenant {
    /// Creates a tenant on the shared servers.
    pub async fn on_shared(name: &str) -> Result<Self> {
        Self::new(ControlPlane::shared().await?, name)
    }

    pub fn new(info: ConnectionInfo, name: &str) -> Result<Self> {
        Ok(Self {
            operator: Operator::new(&info)?,
            audit_start: std::fs::metadata(&info.vault.audit)?.len(),
            info,
            name: name.into(),
            folder: tempfile::tempdir()?,
        })
    }

    /// Writes the policy from `docs/how-to/stores.md`, with this test's name as the path prefix.
    pub async fn policy(&self) -> Result<()> {
        let page = std::fs::read_to_string(workspace().join("docs/how-to/stores.md"))?;
        let policy = page
            .split_once("```hcl\n")
            .and_then(|(_, rest)| Some(rest.split_once("```")?.0))
            .context("docs/how-to/stores.md shows no policy")?;
        let policy = policy.replace("/configurator/", &format!("/{}/", self.name));
        self.operator
            .write(
                &format!("sys/policies/acl/{}", self.name),
                json!({ "policy": policy }),
            )
            .await
            .map(drop)
    }

    /// Creates an AppRole that has only the tenant's policy. `extra` adds fields to the role.
    pub async fn approle(&self, extra: Value) -> Result<(String, String)> {
        self.policy().await?;
        let role = format!("auth/approle/role/{}", self.name);
        let mut body = json!({
            "token_policies": [&self.name], "token_no_default_policy": true, "token_ttl": "1h"
        });
        for (key, value) in extra.as_object().unwrap() {
            body[key] = value.clone();
        }
        self.operator.write(&role, body).await?;
        let role_id = self.operator.read(&format!("{role}/role-id")).await?;
        let secret_id = self
            .operator
            .write(&format!("{role}/secret-id"), json!({}))
            .await?;
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        Ok((
            text(&role_id["data"]["role_id"]),
            text(&secret_id["data"]["secret_id"]),
        ))
    }

    /// Creates a token that has only the tenant's policy. `extra` adds fields to the request.
    pub async fn token(&self, extra: Value) -> Result<String> {
        self.policy().await?;
        let mut body = json!({"policies": [&self.name], "no_default_policy": true, "ttl": "1h"});
        for (key, value) in extra.as_object().unwrap() {
            body[key] = value.clone();
        }
        self.operator.token(body).await
    }

    pub fn options(&self, auth: VaultAuth) -> VaultOptions {
        VaultOptions {
            prefix: self.name.clone(),
            ca: Some(self.info.ca.clone()),
            ..VaultOptions::new(vec![self.info.vault.url.clone()], auth)
        }
    }

    pub fn store(&self, auth: VaultAuth) -> Result<Arc<VaultSecretStore>> {
        Ok(Arc::new(VaultSecretStore::new(self.options(auth))?))
    }

    pub fn file(&self, name: &str, text: &str) -> Result<PathBuf> {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text)?;
        Ok(path)
    }

    /// Returns the matching responses from Vault's audit log.
    pub fn responses(&self, matches: impl Fn(&Value) -> bool) -> Vec<Value> {
        let mut audit_log = File::open(&self.info.vault.audit).unwrap();
        audit_log.seek(SeekFrom::Start(self.audit_start)).unwrap();
        BufReader::new(audit_log)
            .split(b'\n')
            .filter_map(|line| serde_json::from_slice::<Value>(&line.unwrap()).ok())
            .filter(|event| event["type"] == "response" && matches(event))
            .collect()
    }

    /// Returns the accessors of the tokens that Vault issued to this role, in order.
    pub fn logins(&self, role_id: &str) -> Vec<String> {
        self.responses(|event| {
            event["request"]["path"] == "auth/approle/login"
                && event["request"]["data"]["role_id"] == role_id
        })
        .iter()
        .filter_map(|event| event["response"]["auth"]["accessor"].as_str())
        .map(str::to_owned)
        .collect()
    }

    /// Returns how often Vault renewed the token with this accessor.
    pub fn renewals(&self, accessor: &str) -> usize {
        self.responses(|event| {
            event["request"]["path"] == "auth/token/renew-self"
                && event["request"]["client_token_accessor"] == accessor
                && event["response"]["auth"].is_object()
        })
        .len()
    }

    pub async fn accessor(&self, token: &str) -> Result<String> {
        let body = json!({ "token": token });
        let response = self.operator.write("auth/token/lookup", body).await?;
        Ok(response["data"]["accessor"].as_str().unwrap().to_owned())
    }

    pub async fn revoke(&self, accessor: &str) -> Result<()> {
        let body = json!({ "accessor": accessor });
        let revoked = self
            .operator
            .write("auth/token/revoke-accessor", body)
            .await;
        revoked.map(drop)
    }
}

/// Waits until `condition` returns true.
pub async fn until(description: &str, mut condition: impl FnMut() -> bool) -> Result<()> {
    polling::until(description, WAIT_TIMEOUT, async || Ok(condition())).await
}

/// Waits until the store is usable. Until then, it must report that it is unavailable.
pub async fn until_available(store: &VaultSecretStore) -> Result<()> {
    polling::until("the store is available", WAIT_TIMEOUT, async || {
        let probed = store.probe().await;
        if let Err(fault) = &probed {
            assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable, "{fault}");
        }
        Ok(probed.is_ok())
    })
    .await
}

pub fn document(text: &str) -> Document {
    Document::parse(text).unwrap()
}

/// Creates, reads and deletes a secret and a folder, and then probes the store.
pub async fn check_use(store: &VaultSecretStore) -> Result<()> {
    let (secret, is_new) = store.create("a", document("{\"n\":1}")).await?;
    assert!(is_new);
    assert_eq!(store.get("a").await?, Some(secret));
    assert!(store.delete("a").await?);
    assert_eq!(store.get("a").await?, None);
    // Delete a folder, as the host does when a namespace is deleted.
    let secret = "namespaces/team/uid/a";
    store.create(secret, document("{\"n\":1}")).await?;
    let folders: Vec<String> = store.folders("namespaces/").await?.into_iter().collect();
    assert_eq!(folders, ["team"]);
    store.delete_all("namespaces/team/uid/").await?;
    assert_eq!(store.get(secret).await?, None);
    store.probe().await?;
    Ok(())
}

/// Renders a fault as one line, with placeholders for the parts that differ between runs.
pub fn render(fault: &Fault, names: &[(&str, &str)]) -> String {
    let mut text = format!("{fault}\n");
    for (part, name) in names {
        text = text.replace(part, name);
    }
    text
}
