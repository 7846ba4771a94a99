//! The servers that the host may pull modules from, and the connections to them.

use std::path::PathBuf;
use std::time::Duration;

use configurator_guest::digest::Digest;
use configurator_network::{ClientOptions, Clients, NetworkError, authority};
use reqwest::{Client, Url};
use tokio::time::Instant;

use super::client::{RegistryError, RegistryOptions};
use super::recent::Recent;

/// The timeout for connecting to a registry.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The trust domain of all pulls. Requests in one trust domain may share connections.
const DOMAIN: &str = "modules";

/// The HTTP clients for registries. All pulls share the connections, because a login belongs to a request and never to a connection.
pub(super) struct Access {
    clients: Clients,
    /// The servers that the host reaches without TLS, in the format of [`authority`].
    plain_http: Vec<String>,
    /// The downloaded manifests, by URL. Registries count each download against a quota.
    pub manifests: Recent<Url, Vec<u8>>,
    /// The end of each `Retry-After` and its error, by the digest of the repository and the login.
    pub throttles: Recent<Digest, (Instant, RegistryError)>,
}

/// The options that only a long-running host needs.
#[derive(Default)]
pub(super) struct HostOptions {
    pub ca_files: Vec<PathBuf>,
    pub proxy_hosts: Vec<String>,
}

impl Access {
    pub fn new(options: &RegistryOptions) -> Self {
        Self::for_host(options, &HostOptions::default())
    }

    pub(crate) fn for_host(options: &RegistryOptions, host: &HostOptions) -> Self {
        let authorities = options.ca.iter();
        let authorities = authorities.flat_map(|authority| authority.certificates());
        let plain = options.plain_http.iter();
        let plain = plain.filter_map(|server| Url::parse(&format!("http://{server}/")).ok());
        Self {
            clients: Clients::new(ClientOptions {
                egress: options.egress.clone(),
                setting: "registries.internal_hosts",
                authorities: authorities.cloned().collect(),
                customize: |builder| builder.connect_timeout(CONNECT_TIMEOUT),
                ..ClientOptions::default()
            })
            .ca_files(host.ca_files.clone())
            .proxy_hosts("registries.proxy_hosts", host.proxy_hosts.clone()),
            manifests: Recent::new(),
            throttles: Recent::new(),
            plain_http: plain.map(|url| authority(&url)).collect(),
        }
    }

    /// Returns whether this is a plain HTTP URL that the operator permits.
    pub fn is_plain(&self, url: &Url) -> bool {
        url.scheme() == "http" && self.plain_http.contains(&authority(url))
    }

    /// Returns the client for the server of a URL.
    ///
    /// # Errors
    /// See [`Clients::client`].
    pub fn client(&self, url: &Url) -> Result<Client, NetworkError> {
        self.clients.client(DOMAIN, url)
    }
}
