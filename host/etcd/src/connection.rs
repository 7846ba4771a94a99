//! The connection to etcd. The store opens it on first use. If that fails, the store retries on the next use.

use std::path::Path;
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use etcd_client::{Certificate, Client, ConnectOptions, Identity, KvClient, TlsOptions};
use tokio::sync::OnceCell;

use crate::errors::explain;
use crate::options::EtcdOptions;

/// The interval between pings on an idle connection.
const KEEP_ALIVE: Duration = Duration::from_secs(2);
/// The timeout for a ping response.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum response size, in bytes.
const MAX_RESPONSE_SIZE: usize = 64 << 20;

pub struct Connection {
    options: EtcdOptions,
    client: OnceCell<KvClient>,
}

impl Connection {
    pub fn new(options: EtcdOptions) -> Self {
        Self {
            options,
            client: OnceCell::new(),
        }
    }

    /// Returns a client, and connects first if necessary.
    pub async fn client(&self) -> Result<KvClient, Fault> {
        self.client
            .get_or_try_init(|| self.connect())
            .await
            .cloned()
    }

    async fn connect(&self) -> Result<KvClient, Fault> {
        let options = &self.options;
        let unreachable = |reason: &str| {
            Fault::new(
                FaultKind::ConfigstoreUnavailable,
                format!(
                    "cannot connect to the config store at {}: {reason}",
                    options.endpoints.join(", ")
                ),
            )
        };
        let connect = self
            .connect_options()
            .await
            .map_err(|error| unreachable(&error))?;
        let connecting = Client::connect(&options.endpoints, Some(connect));
        let client = tokio::time::timeout(options.timeout, connecting)
            .await
            .map_err(|_| unreachable(&format!("no response within {:?}", options.timeout)))?
            .map_err(|error| unreachable(&explain(&error)))?;
        Ok(client
            .kv_client()
            .max_decoding_message_size(MAX_RESPONSE_SIZE))
    }

    async fn connect_options(&self) -> Result<ConnectOptions, String> {
        let options = &self.options;
        let mut connect = ConnectOptions::new()
            .with_timeout(options.timeout)
            .with_connect_timeout(options.timeout)
            // Disconnect from a member that accepts connections but does not respond, such as a suspended process.
            .with_keep_alive(KEEP_ALIVE, KEEP_ALIVE_TIMEOUT)
            .with_keep_alive_while_idle(true)
            // A member that is cut off from the others refuses requests immediately.
            .with_require_leader(true)
            .with_auto_token_refresh(true);
        if let Some((user, password)) = &options.user {
            connect = connect.with_user(user, password);
        }
        if options
            .endpoints
            .iter()
            .any(|endpoint| endpoint.starts_with("https://"))
        {
            let mut tls = TlsOptions::new().timeout(options.timeout);
            tls = match &options.ca {
                Some(ca) => tls.ca_certificate(Certificate::from_pem(read(ca).await?)),
                None => tls.with_enabled_roots(),
            };
            if let Some((certificate, key)) = &options.certificate {
                tls = tls.identity(Identity::from_pem(
                    read(certificate).await?,
                    read(key).await?,
                ));
            }
            connect = connect.with_tls(tls);
        }
        Ok(connect)
    }
}

async fn read(path: &Path) -> Result<Vec<u8>, String> {
    tokio::fs::read(path)
        .await
        .map_err(|error| format!("cannot read {}: {error}", path.display()))
}
