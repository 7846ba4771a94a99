//! Administrative access to Vault.

use anyhow::{Context as _, Result};
use configurator_vault::VaultSecretStore;
use reqwest::Method;
use serde_json::Value;

use crate::controlplane::ConnectionInfo;

/// A Vault client with the root token.
pub struct Operator {
    http: reqwest::Client,
    url: String,
    token: String,
}

impl Operator {
    /// Creates a client for the Vault of these servers.
    ///
    /// # Errors
    /// Fails if the CA certificate cannot be read.
    pub fn new(info: &ConnectionInfo) -> Result<Self> {
        // Installs a TLS provider.
        VaultSecretStore::new(info.vault_options())?;
        let ca = reqwest::Certificate::from_pem(&std::fs::read(&info.ca)?)?;
        Ok(Self {
            http: reqwest::Client::builder()
                .tls_certs_only([ca])
                .no_proxy()
                .build()?,
            url: info.vault.url.clone(),
            token: info.vault.token.clone(),
        })
    }

    /// Returns an HTTP client that trusts the servers' CA.
    #[must_use]
    pub fn http(&self) -> &reqwest::Client {
        &self.http
    }

    /// Sends a request to the node at this address. Returns the status and the body, which is `Null` if it is not JSON.
    ///
    /// # Errors
    /// Fails if the node does not respond.
    pub async fn request_at(
        &self,
        node: &str,
        method: Method,
        path: &str,
        body: Value,
    ) -> Result<(u16, Value)> {
        let response = self
            .http
            .request(method, format!("{node}/v1/{path}"))
            .header("X-Vault-Token", &self.token)
            .body(body.to_string())
            .send()
            .await?;
        let status = response.status().as_u16();
        let text = response.text().await?;
        Ok((status, serde_json::from_str(&text).unwrap_or(Value::Null)))
    }

    /// Posts a body to a path, and returns the response.
    ///
    /// # Errors
    /// Fails if Vault does not respond or refuses the request.
    pub async fn write(&self, path: &str, body: Value) -> Result<Value> {
        self.request(Method::POST, path, body).await
    }

    /// Reads a path, and returns the response.
    ///
    /// # Errors
    /// Fails if Vault does not respond or refuses the request.
    pub async fn read(&self, path: &str) -> Result<Value> {
        self.request(Method::GET, path, Value::Null).await
    }

    /// Creates a token. `description` is the body for `auth/token/create`.
    ///
    /// # Errors
    /// Fails if Vault does not respond or refuses the request.
    pub async fn token(&self, description: Value) -> Result<String> {
        let response = self.write("auth/token/create", description).await?;
        let token = response.pointer("/auth/client_token");
        Ok(token
            .and_then(Value::as_str)
            .context("no token")?
            .to_owned())
    }

    async fn request(&self, method: Method, path: &str, body: Value) -> Result<Value> {
        let (status, response) = self.request_at(&self.url, method, path, body).await?;
        anyhow::ensure!(status < 300, "{path}: {status}: {response}");
        Ok(response)
    }
}
