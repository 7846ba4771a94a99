//! Errors from opening and serving the API.

use std::io;
use std::net::SocketAddr;

use configurator_store::StoreError;

/// An error from opening a server.
#[derive(Debug, thiserror::Error)]
pub enum OpenServerError {
    /// The API to fork keeps its objects in a file.
    #[error("only an in-memory API can be forked")]
    NotInMemory,
    /// The server could not read or write the store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The store contains data that is not an object of this API.
    #[error(
        "the store contains data that is not an API object: {0}. \
         Restore the file from a backup, or move it elsewhere to start with an empty store"
    )]
    Damaged(String),
}

/// An error from serving the API.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// Other machines can reach the address.
    #[error(
        "{0} is not a loopback address. This API serves only local clients: use 127.0.0.1 or [::1]"
    )]
    NotLoopback(SocketAddr),
    /// Another program is listening on the port.
    #[error("port {port} of {ip} is in use by another program. Stop it, or choose another port", port = .0.port(), ip = .0.ip())]
    PortInUse(SocketAddr),
    /// The operating system refused to listen.
    #[error("cannot listen on {addr}: {source}")]
    Listen {
        /// The address.
        addr: SocketAddr,
        /// The error from the operating system.
        source: io::Error,
    },
    /// The server could not create or read the certificate.
    #[error("the certificate of the API cannot be used: {0}")]
    Certificate(String),
    /// The server could not generate the bearer token.
    #[error("cannot generate the bearer token, because the source of randomness failed: {0}")]
    Token(String),
    /// The server could not read or write the store.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<rcgen::Error> for ServeError {
    fn from(error: rcgen::Error) -> Self {
        Self::Certificate(error.to_string())
    }
}
