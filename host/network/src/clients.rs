//! HTTP clients that pool their connections and check each address when they connect.

use std::collections::HashMap;
use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, Once, PoisonError};
use std::time::Duration;

use configurator_core::glob;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::{Client, ClientBuilder, Proxy, Url};
use rustls::ClientConfig;
use rustls::pki_types::CertificateDer;
use tokio::time::Instant;

use super::address::AddressClass;
use super::custom_tls::CustomTls;
use super::loopback::{self, Confined};
use super::names::{NameResolver, SystemResolver};
use super::proxied_host::ProxiedHost;
use super::trust::Trust;
use super::{
    DEFAULT_IDLE_CONNECTIONS, DEFAULT_IDLE_TIMEOUT, DEFAULT_SERVERS, EgressPolicy, USER_AGENT,
    proxy,
};

/// The ping interval and ping timeout of an HTTP/2 connection with pending requests.
const PING_INTERVAL: Duration = Duration::from_secs(4);

/// Clients by trust domain and server. A trust domain is a group of requests that may share connections, such as those of one Configurator.
///
/// # Guarantees
/// - Each connection goes to an address that the client checked for exactly this host and port when it connected. A request that
///   reuses a connection goes to that checked address. The only exception is a name that the operator [delegates](Self::proxy_hosts) to a
///   proxy.
/// - A trust domain never uses the connections or resolved names of another trust domain.
/// - A client follows no redirects, so each URL gets its own check.
pub struct Clients {
    options: Arc<ClientOptions>,
    /// The TLS configuration. All clients share it, because reading the system's certificates takes milliseconds.
    tls: Mutex<Option<ClientConfig>>,
    pools: Mutex<Pools>,
    ca_files: Vec<PathBuf>,
    proxy_hosts: Option<ProxyHosts>,
    proxies: Vec<ProxiedHost>,
}

/// The servers that guarded clients may reach through a proxy.
struct ProxyHosts {
    patterns: Vec<String>,
    setting: &'static str,
    warning: Once,
}

/// The options for creating clients.
pub struct ClientOptions {
    /// The addresses that clients may connect to.
    pub egress: EgressPolicy,
    /// The name of the setting that permits internal addresses, for error messages.
    pub setting: &'static str,
    /// The name resolver. Unused if `egress` is [`EgressPolicy::Anywhere`].
    pub names: Arc<dyn NameResolver>,
    /// Certificate authorities to trust in addition to the system's.
    pub authorities: Vec<CertificateDer<'static>>,
    /// The maximum number of servers with pooled connections per trust domain. A further server evicts the least recently used one.
    pub servers: usize,
    /// The maximum number of idle connections per server.
    pub idle_connections: usize,
    /// The time for which a client keeps an idle connection.
    pub idle_timeout: Duration,
    /// Customizes each client's builder.
    pub customize: fn(ClientBuilder) -> ClientBuilder,
}

/// An error in connecting to a server. No message reveals the server's name or address.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// The server has an internal address that the operator has not permitted.
    #[error("not permitted by the operator (setting {setting}); the host's log has the reason")]
    NotPermitted {
        /// The setting that permits internal addresses.
        setting: &'static str,
    },
    /// The lookup of the server's name failed.
    #[error("the name cannot be resolved: {0}")]
    Unresolved(#[source] std::io::Error),
    /// The lookup returned no address.
    #[error("the name has no address")]
    NoAddress,
    /// Creating the TLS configuration failed.
    #[error("TLS cannot be used: {0}")]
    Tls(#[source] rustls::Error),
    /// Creating the HTTP client failed.
    #[error(transparent)]
    Client(reqwest::Error),
}

struct Pools {
    domains: HashMap<String, Domain>,
    swept_at: Instant,
}

/// The clients of one trust domain, by origin and TLS settings. The most recently used client is last.
struct Domain {
    clients: Vec<((String, u64), Client)>,
    used_at: Instant,
}

impl Default for ClientOptions {
    fn default() -> Self {
        Self {
            egress: EgressPolicy::default(),
            setting: "",
            names: Arc::new(SystemResolver),
            authorities: Vec::new(),
            servers: DEFAULT_SERVERS,
            idle_connections: DEFAULT_IDLE_CONNECTIONS,
            idle_timeout: DEFAULT_IDLE_TIMEOUT,
            customize: |builder| builder,
        }
    }
}

impl NetworkError {
    /// Finds the network error among the causes of a client error.
    pub fn find_in(error: &reqwest::Error) -> Option<&Self> {
        let mut cause = error.source();
        while let Some(current) = cause {
            if let Some(found) = current.downcast_ref() {
                return Some(found);
            }
            cause = current.source();
        }
        None
    }
}

/// Formats a client error with all its causes. Omits the URL, which may contain a secret.
pub fn describe_client_error(error: reqwest::Error) -> String {
    let error = error.without_url();
    let first: &dyn Error = &error;
    let chain = std::iter::successors(Some(first), |&cause| cause.source());
    Vec::from_iter(chain.map(ToString::to_string)).join(": ")
}

/// Returns the host of a URL, with its port unless that is the scheme's default.
pub fn authority(url: &Url) -> String {
    let host = url.host_str().unwrap_or_default();
    match url.port() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    }
}

impl Clients {
    /// Creates an empty set of clients. Installs `ring` as the crypto provider if the process has none.
    pub fn new(options: ClientOptions) -> Self {
        crate::ensure_crypto_provider();
        Self {
            options: Arc::new(options),
            tls: Mutex::default(),
            ca_files: Vec::new(),
            proxy_hosts: None,
            proxies: Vec::new(),
            pools: Mutex::new(Pools {
                domains: HashMap::new(),
                swept_at: Instant::now(),
            }),
        }
    }

    /// Also trusts the authorities in these PEM files. The clients read them at each handshake.
    #[must_use]
    pub fn ca_files(mut self, files: Vec<PathBuf>) -> Self {
        self.ca_files = files;
        self
    }

    /// Uses the proxy of the environment for the servers that match these patterns. The proxy resolves their names, so the clients cannot
    /// check their addresses. `setting` names the source of the patterns in the log.
    #[must_use]
    pub fn proxy_hosts(mut self, setting: &'static str, patterns: Vec<String>) -> Self {
        self.proxy_hosts = Some(ProxyHosts {
            patterns,
            setting,
            warning: Once::new(),
        });
        self
    }

    /// Reaches each server through the first of these proxies that matches it. As with [`proxy_hosts`](Self::proxy_hosts), the clients
    /// cannot check the addresses of its name.
    #[must_use]
    pub fn proxies(mut self, proxies: Vec<ProxiedHost>) -> Self {
        self.proxies = proxies;
        self
    }

    /// Returns the client for a trust domain's requests to the server of a URL.
    ///
    /// # Errors
    /// Fails if the URL contains a forbidden address, or the TLS setup fails. The client checks a host name later, when it connects. If
    /// that check fails, the request fails, and [`NetworkError::find_in`] returns the reason.
    pub fn client(&self, domain: &str, url: &Url) -> Result<Client, NetworkError> {
        self.client_with(domain, url, CustomTls::default())
    }

    /// Works like [`client`](Self::client), with other TLS settings. Clients with different settings share no connection.
    ///
    /// # Errors
    /// Fails like [`client`](Self::client), and if a certificate or the key is unusable.
    pub fn client_with(
        &self,
        domain: &str,
        url: &Url,
        tls: CustomTls<'_>,
    ) -> Result<Client, NetworkError> {
        let guard = Guard {
            options: self.options.clone(),
            domain: domain.to_owned(),
            authority: authority(url),
        };
        // An IP address in a URL bypasses the resolver, so check it here.
        let host = url.host_str().unwrap_or_default();
        let host = host.trim_start_matches('[').trim_end_matches(']');
        if let Ok(address) = host.parse() {
            guard.check(address)?;
        }
        let server = (url.origin().ascii_serialization(), tls.fingerprint());
        let mut pools = self.pools.lock().unwrap_or_else(PoisonError::into_inner);
        pools.sweep(self.options.idle_timeout);
        let domain_pool = pools.domains.entry(domain.to_owned());
        let domain_pool = domain_pool.or_insert_with(|| Domain {
            clients: Vec::new(),
            used_at: Instant::now(),
        });
        domain_pool.used_at = Instant::now();
        let found = domain_pool
            .clients
            .iter()
            .position(|(name, _)| *name == server);
        let entry = match found {
            Some(position) => domain_pool.clients.remove(position),
            None => (server, self.build(guard, url, tls)?),
        };
        let client = entry.1.clone();
        domain_pool.clients.push(entry);
        if domain_pool.clients.len() > self.options.servers {
            domain_pool.clients.remove(0);
        }
        Ok(client)
    }

    /// Returns the proxy through which a client reaches a server.
    fn proxy(&self, url: &Url) -> Option<String> {
        if let Some(proxy) = self.proxies.iter().find_map(|host| host.proxy_for(url)) {
            return Some(proxy);
        }
        if self.options.egress == EgressPolicy::Anywhere {
            return proxy::for_url(url);
        }
        let ProxyHosts {
            patterns,
            setting,
            warning,
        } = self.proxy_hosts.as_ref()?;
        let (proxy, host) = (proxy::for_url(url)?, authority(url));
        if patterns
            .iter()
            .any(|pattern| glob::matches(&pattern.to_ascii_lowercase(), &host))
        {
            return Some(proxy);
        }
        warning.call_once(|| {
            tracing::warn!(host, "connecting without the proxy of the environment, because the setting {setting} does not list the server");
        });
        None
    }

    fn build(&self, guard: Guard, url: &Url, tls: CustomTls<'_>) -> Result<Client, NetworkError> {
        let builder = Client::builder()
            .tls_backend_preconfigured(tls.apply(self.tls()?).map_err(NetworkError::Tls)?)
            .redirect(reqwest::redirect::Policy::none())
            .referer(false)
            .user_agent(USER_AGENT)
            .pool_idle_timeout(self.options.idle_timeout)
            .pool_max_idle_per_host(self.options.idle_connections)
            .http2_keep_alive_interval(PING_INTERVAL)
            .http2_keep_alive_timeout(PING_INTERVAL);
        let proxy = self.proxy(url);
        let builder =
            loopback::confine(builder, url, proxy.as_deref()).map_err(NetworkError::Unresolved)?;
        let builder = match (proxy, &self.options.egress) {
            (Some(proxy), _) => builder.proxy(
                Proxy::all(proxy).map_err(|error| NetworkError::Client(error.without_url()))?,
            ),
            (None, EgressPolicy::Public(_)) => builder.no_proxy().dns_resolver(Confined(guard)),
            (None, EgressPolicy::Anywhere) if proxy::is_exempt(url) => builder.no_proxy(),
            // The builder itself reads `ALL_PROXY`.
            (None, EgressPolicy::Anywhere) => builder,
        };
        let client = (self.options.customize)(builder).build();
        client.map_err(NetworkError::Client)
    }

    fn tls(&self) -> Result<ClientConfig, NetworkError> {
        let mut cached = self.tls.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(cached) = &*cached {
            return Ok(cached.clone());
        }
        let trust = Trust {
            includes_system: true,
            certificates: self.options.authorities.clone(),
            files: self.ca_files.clone(),
        };
        let mut config = trust.into_config().map_err(NetworkError::Tls)?;
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        *cached = Some(config.clone());
        Ok(config)
    }
}

impl Pools {
    /// Drops the clients of domains that have been unused for so long that no idle connection remains.
    fn sweep(&mut self, idle: Duration) {
        if self.swept_at.elapsed() > idle {
            self.domains
                .retain(|_, domain| domain.used_at.elapsed() <= idle);
            self.swept_at = Instant::now();
        }
    }
}

/// Checks the addresses of one server for one trust domain.
#[derive(Clone)]
struct Guard {
    options: Arc<ClientOptions>,
    domain: String,
    authority: String,
}

impl Guard {
    fn check(&self, address: IpAddr) -> Result<(), NetworkError> {
        let class = AddressClass::of(address);
        let is_permitted = match &self.options.egress {
            EgressPolicy::Anywhere => true,
            EgressPolicy::Public(internal_hosts) => {
                class == AddressClass::Public
                    || internal_hosts
                        .iter()
                        .any(|host| host.permits(&self.authority, address))
            }
        };
        if is_permitted {
            return Ok(());
        }
        // Only the operator sees the address, because it would reveal the layout of the internal network.
        tracing::warn!(
            domain = self.domain,
            host = self.authority,
            %address,
            %class,
            "refused to connect to an address that is not public; the setting {} can permit it",
            self.options.setting
        );
        Err(NetworkError::NotPermitted {
            setting: self.options.setting,
        })
    }

    /// Resolves a name to all its addresses. Refuses the whole name if any address is forbidden, so a mix of addresses cannot bypass
    /// the check.
    async fn resolve(&self, name: &str) -> Result<Vec<SocketAddr>, NetworkError> {
        let found = self.options.names.resolve(name).await;
        let found = found.map_err(NetworkError::Unresolved)?;
        if found.is_empty() {
            return Err(NetworkError::NoAddress);
        }
        found.iter().try_for_each(|address| self.check(*address))?;
        // The client fills in the port.
        Ok(found
            .into_iter()
            .map(|address| (address, 0).into())
            .collect())
    }
}

impl Resolve for Guard {
    fn resolve(&self, name: Name) -> Resolving {
        let guard = self.clone();
        Box::pin(async move {
            let resolved: Result<Addrs, Box<dyn Error + Send + Sync>> =
                match guard.resolve(name.as_str()).await {
                    Ok(found) => Ok(Box::new(found.into_iter())),
                    Err(error) => Err(Box::new(error)),
                };
            resolved
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug)]
    struct Fixed(Vec<IpAddr>);

    #[async_trait::async_trait]
    impl NameResolver for Fixed {
        async fn resolve(&self, _: &str) -> std::io::Result<Vec<IpAddr>> {
            Ok(self.0.clone())
        }
    }

    /// Returns whether the guard permits a name with these addresses. It builds no client.
    async fn permits(listed: &str, name: &str, addresses: &[&str]) -> bool {
        let addresses = addresses.iter().map(|address| address.parse().unwrap());
        let guard = Guard {
            options: Arc::new(ClientOptions {
                egress: EgressPolicy::Public(vec![listed.parse().unwrap()]),
                names: Arc::new(Fixed(addresses.collect())),
                ..ClientOptions::default()
            }),
            domain: String::new(),
            authority: format!("{name}:4321"),
        };
        match guard.resolve(name).await {
            Ok(_) => true,
            Err(NetworkError::NotPermitted { .. }) => false,
            Err(error) => panic!("{error}"),
        }
    }

    #[tokio::test]
    async fn a_name_with_a_forbidden_address_is_refused() {
        let listed = "*.shop.svc:* = private";
        for address in [
            "127.0.0.1",
            "0.0.0.0",
            "169.254.169.254",
            "169.254.170.2",
            "168.63.129.16",
            "100.100.100.200",
            "192.0.0.192",
            "100.64.0.1",
            "198.18.0.1",
            "203.0.113.1",
            "224.0.0.1",
            "255.255.255.255",
            "::",
            "::1",
            "::7f00:1",
            "::ffff:127.0.0.1",
            "::ffff:169.254.169.254",
            "64:ff9b::a9fe:a9fe",
            "64:ff9b:1::a9fe:a9fe",
            "2001:0:7f00:1::",
            "2002:a9fe:a9fe::",
            "2606:4700::5efe:7f00:1",
            "fd00:ec2::254",
            "fe80::1",
            "ff02::1",
        ] {
            for name in ["hooks.shop.svc", "hooks.example.com"] {
                assert!(!permits(listed, name, &[address]).await, "{address}");
                // An allowed address does not hide a forbidden one.
                assert!(
                    !permits(listed, name, &["1.1.1.1", address]).await,
                    "{address}"
                );
            }
        }
        assert!(permits(listed, "hooks.example.com", &["1.1.1.1"]).await);
        assert!(permits(listed, "hooks.shop.svc", &["10.0.0.7"]).await);
        assert!(!permits(listed, "hooks.example.com", &["10.0.0.7"]).await);
        let listed = "hooks.shop.svc:* = private 127.0.0.1";
        assert!(!permits(listed, "hooks.shop.svc", &["169.254.169.254"]).await);
    }

    #[tokio::test(start_paused = true)]
    async fn least_recently_used_clients_and_idle_domains_are_evicted() {
        let clients = Clients::new(ClientOptions::default());
        let pooled = || {
            let pools = clients.pools.lock().unwrap();
            let mut pooled: Vec<(String, Vec<String>)> = pools
                .domains
                .iter()
                .map(|(name, domain)| {
                    let servers = domain.clients.iter().map(|((server, _), _)| server.clone());
                    (name.clone(), servers.collect())
                })
                .collect();
            pooled.sort();
            pooled
        };
        let connect = |domain: &str, url: &str| {
            clients.client(domain, &url.parse().unwrap()).unwrap();
        };
        for number in 0..=DEFAULT_SERVERS {
            connect("a", &format!("https://s{number}.example.com/"));
        }
        connect("a", "https://s1.example.com/other");
        let [(_, servers)] = &*pooled() else {
            panic!("{:?}", pooled());
        };
        assert_eq!(servers.len(), DEFAULT_SERVERS);
        assert_eq!(servers.last().unwrap(), "https://s1.example.com");
        assert!(!servers.contains(&"https://s0.example.com".to_owned()));

        tokio::time::advance(DEFAULT_IDLE_TIMEOUT * 2).await;
        connect("b", "https://example.com/");
        let only = ("b".to_owned(), vec!["https://example.com".to_owned()]);
        assert_eq!(pooled(), [only]);
    }
}
