//! Errors in creating a Vault client.

use std::path::PathBuf;

/// An error in creating a Vault client.
#[derive(Debug, thiserror::Error)]
pub enum VaultError {
    /// No address is configured.
    #[error(
        "vault: no address is configured; set `addresses`, as in `https://vault.example.com:8200`"
    )]
    NoAddress,
    /// An address is invalid.
    #[error(
        "vault: {address:?} is not a server address; use a URL such as `https://vault.example.com:8200`"
    )]
    Address {
        /// The address.
        address: String,
    },
    /// A path is not valid in Vault.
    #[error(
        "vault: the {setting} {path:?} is not a valid path: use segments of printable characters, with single slashes between them"
    )]
    Path {
        /// The setting.
        setting: &'static str,
        /// The setting's value.
        path: String,
    },
    /// The namespace is not a valid header value.
    #[error("vault: the namespace {0:?} cannot be sent in a header; remove its control characters")]
    Namespace(String),
    /// The credential is missing, or is set both directly and as a file.
    #[error("vault: set either `{setting}` or `{setting}_file`")]
    Credential {
        /// The setting.
        setting: &'static str,
    },
    /// The timeout is zero.
    #[error("vault: `timeout_seconds` must be at least 1")]
    Timeout,
    /// The client cannot read the CA file.
    #[error("vault: cannot read the CA file {path}: {source}; set `ca` to a readable PEM file", path = path.display())]
    ReadCa {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The CA file contains no certificate.
    #[error("vault: the CA file {path} contains no PEM certificate; set `ca` to a PEM file", path = path.display())]
    Ca {
        /// The file.
        path: PathBuf,
    },
    /// Creating the HTTP client failed.
    #[error("vault: cannot create the client: {0}")]
    Client(#[source] reqwest::Error),
    /// The operating system provided no random bytes.
    #[error("vault: {0}")]
    Random(#[source] configurator_sinks::random::RandomError),
    /// An entry of `grants` is invalid.
    #[error("the Vault grant {name:?} is invalid: {reason}")]
    Grant {
        /// The name of the grant.
        name: String,
        /// The problem and its remedy.
        reason: &'static str,
    },
}
