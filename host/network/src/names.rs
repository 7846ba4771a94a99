//! Resolves the names of hosts.

use std::fmt;
use std::io;
use std::net::IpAddr;

use async_trait::async_trait;

/// Resolves names to addresses. An embedder can provide its own resolver.
#[async_trait]
pub trait NameResolver: fmt::Debug + Send + Sync + 'static {
    /// Returns every address of a name, starting with the preferred one.
    ///
    /// # Errors
    /// Fails if the name does not exist or the lookup fails temporarily. Handlers see the error text.
    async fn resolve(&self, name: &str) -> io::Result<Vec<IpAddr>>;
}

/// The resolver of the operating system.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemResolver;

#[async_trait]
impl NameResolver for SystemResolver {
    async fn resolve(&self, name: &str) -> io::Result<Vec<IpAddr>> {
        crate::loopback::check(name)?;
        let found = tokio::net::lookup_host((name, 0)).await?;
        Ok(found.map(|address| address.ip()).collect())
    }
}
