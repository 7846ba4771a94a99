//! The leases of hosts and shards, and the order of their versions.

use std::time::Duration;

/// The identity and purpose of a lease.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LeaseId {
    /// The lease that shows that the named host is alive.
    Host(String),
    /// The lease that names the holder of this shard.
    Shard(u16),
}

/// A lease as stored on the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lease {
    /// The current holder. If `None`, any host may take the lease at once.
    pub holder: Option<String>,
    /// The `resourceVersion` of the lease.
    pub version: String,
    /// The time for which the lease is valid after each renewal.
    pub duration: Duration,
    /// The number of times that the holder has changed.
    pub transitions: u32,
}

/// Returns whether a version is newer than another. For non-numeric versions, any different version counts as newer.
pub(super) fn is_newer(version: &str, other: &str) -> bool {
    match (version.parse::<u64>(), other.parse::<u64>()) {
        (Ok(version), Ok(other)) => version > other,
        _ => version != other,
    }
}

/// Returns whether a version is older than another. Versions that are not numbers cannot be compared.
pub(super) fn is_older(version: &str, other: &str) -> bool {
    match (version.parse::<u64>(), other.parse::<u64>()) {
        (Ok(version), Ok(other)) => version < other,
        _ => false,
    }
}
