//! The connection options for etcd.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

/// The connection options for etcd. The store reads the files whenever it connects.
#[derive(Clone)]
pub struct EtcdOptions {
    /// The member URLs, such as `https://10.0.0.1:2379`. The store uses the member that responds first, until that member fails.
    pub endpoints: Vec<String>,
    /// The prefix of every key. The hosts of one cluster share a prefix, and each cluster needs its own.
    pub prefix: String,
    /// The CA for the servers' certificates, in PEM. Default: the system's CAs.
    pub ca: Option<PathBuf>,
    /// The certificate of this client and its key, in PEM.
    pub certificate: Option<(PathBuf, PathBuf)>,
    /// An etcd username and password.
    pub user: Option<(String, String)>,
    /// The timeout for one request. It also limits how long the store retries a failing request.
    pub timeout: Duration,
}

impl EtcdOptions {
    pub(crate) fn uses_tls(&self) -> bool {
        self.endpoints.iter().any(|url| url.starts_with("https://"))
    }
}

impl Default for EtcdOptions {
    fn default() -> Self {
        Self {
            endpoints: Vec::new(),
            prefix: "configurator/".into(),
            ca: None,
            certificate: None,
            user: None,
            timeout: Duration::from_secs(5),
        }
    }
}

impl fmt::Debug for EtcdOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EtcdOptions")
            .field("endpoints", &self.endpoints)
            .field("prefix", &self.prefix)
            .field("ca", &self.ca)
            .field("certificate", &self.certificate)
            .field("user", &self.user.as_ref().map(|(name, _)| name))
            .field("timeout", &self.timeout)
            .finish()
    }
}
