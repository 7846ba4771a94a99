//! The guard for outgoing HTTP: the addresses that a host name may resolve to, and the clients that enforce this.
//!
//! Handlers and authors of Configurators choose URLs, and the owner of a DNS zone chooses addresses. Every connection that they can trigger
//! goes through `Clients`, which checks the address that it connects to.

pub mod proxy_rules;
pub mod tls;

mod address;
mod clients;
mod crypto;
mod custom_tls;
mod internal_host;
mod loopback;
mod names;
mod proxied_host;
pub mod proxy;
mod trust;

use std::time::Duration;

pub use self::address::AddressClass;
pub use self::clients::{ClientOptions, Clients, NetworkError, authority, describe_client_error};
pub use self::crypto::{ensure_crypto_provider, ring_provider};
pub use self::custom_tls::CustomTls;
pub use self::internal_host::{InternalHost, InternalHostError};
pub use self::loopback::confine_to_loopback;
pub use self::names::{NameResolver, SystemResolver};
pub use self::proxied_host::ProxiedHost;
pub use self::trust::Trust;

/// The default `User-Agent` of requests. Some servers refuse a request without one.
pub const USER_AGENT: &str = concat!("configurator/", env!("CARGO_PKG_VERSION"));
/// The default number of servers with pooled connections per [trust domain](Clients).
pub const DEFAULT_SERVERS: usize = 16;
/// The default number of idle connections that a client keeps per server.
pub const DEFAULT_IDLE_CONNECTIONS: usize = 8;
/// The default idle timeout of a connection. Servers also close idle connections, commonly after 5 s. If a server does so while a request
/// is in transit, the client cannot know whether the request arrived. The client therefore closes first.
pub const DEFAULT_IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// The addresses that clients may connect to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EgressPolicy {
    /// [Public](AddressClass::Public) addresses, plus the permitted internal addresses of these hosts. Clients connect directly and ignore
    /// proxies from the environment, since a proxy would resolve names itself. [`Clients::proxy_hosts`] makes exceptions.
    Public(Vec<InternalHost>),
    /// Any address, including through proxies from the environment. Use this only on your own machine.
    Anywhere,
}

impl Default for EgressPolicy {
    /// Public addresses only.
    fn default() -> Self {
        Self::Public(Vec::new())
    }
}
