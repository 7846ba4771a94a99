//! Classifies etcd errors.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use etcd_client::Error;

/// The reason why a request failed.
pub enum RequestError {
    /// The client's or the server's error.
    Etcd(Error),
    /// No response arrived within this time. The client's own timeout excludes the wait for a connection.
    Timeout(Duration),
}

impl RequestError {
    /// Converts the error to a fault.
    pub fn fault(&self) -> Fault {
        match self {
            Self::Etcd(error) => classify(error),
            Self::Timeout(limit) => Fault::new(
                FaultKind::ConfigstoreUnavailable,
                format!("the config store: no response within {limit:?}"),
            ),
        }
    }

    /// Returns whether the same request may succeed after a short wait.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Etcd(error) => is_transient(error),
            Self::Timeout(_) => true,
        }
    }
}

/// The gRPC codes (google.rpc.Code) to which etcd gives its own meanings.
const PERMISSION_DENIED: i32 = 7;
const RESOURCE_EXHAUSTED: i32 = 8;

/// Converts an error to a fault.
fn classify(error: &Error) -> Fault {
    let kind = match error {
        Error::GRpcStatus(status) => kind_of(i32::from(status.code()), status.message()),
        Error::TransportError(_)
        | Error::IoError(_)
        | Error::EndpointError(_)
        | Error::Internal(_) => FaultKind::ConfigstoreUnavailable,
        Error::InvalidArgs(_)
        | Error::InvalidUri(_)
        | Error::WatchError(_)
        | Error::Utf8Error(_)
        | Error::LeaseKeepAliveError(_)
        | Error::ElectError(_)
        | Error::InvalidMetadataValue(_)
        | Error::EndpointsNotManaged => FaultKind::ResourceGeneric,
    };
    Fault::new(kind, format!("the config store: {}", explain(error)))
}

/// Returns the fault kind for a gRPC status. The codes are from google.rpc.Code, and etcd's `rpctypes` defines their meanings.
fn kind_of(code: i32, message: &str) -> FaultKind {
    match code {
        // Code 0 means success. etcd never sends it as an error.
        0 => FaultKind::ResourceGeneric,
        // These codes do not imply an invalid request: canceled, unknown, deadline exceeded, aborted, internal, unavailable,
        // unauthenticated. An operator can resolve each of etcd's quota errors (resource exhausted).
        1 | 2 | 4 | 10 | 13 | 14 | 16 | RESOURCE_EXHAUSTED => FaultKind::ConfigstoreUnavailable,
        PERMISSION_DENIED => FaultKind::ResourcePermission,
        // etcd responds with "user name is empty" to a client that has not logged in.
        3 if message.contains("user name") => FaultKind::ConfigstoreUnavailable,
        // The code "unimplemented" means that the server does not support etcd's v3 API.
        12 => FaultKind::UnsupportedResourceOperation,
        // The other codes count as a failure of this request: invalid argument, not found, already exists, failed precondition, out of
        // range, data loss.
        _ => FaultKind::ResourceGeneric,
    }
}

/// Returns whether a retry may succeed shortly, because a member is unavailable or has lost its leader.
fn is_transient(error: &Error) -> bool {
    match error {
        Error::GRpcStatus(status) => matches!(i32::from(status.code()), 1 | 2 | 4 | 10 | 13 | 14),
        Error::TransportError(_) | Error::IoError(_) => true,
        _ => false,
    }
}

/// Formats an error with its causes.
pub fn explain(error: &Error) -> String {
    let mut message = match error {
        Error::GRpcStatus(status) => status.message().to_owned(),
        error => error.to_string(),
    };
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source {
        let text = cause.to_string();
        if !text.is_empty() && !message.contains(&text) {
            message = format!("{message}: {text}");
        }
        source = cause.source();
    }
    message
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn every_code_has_a_kind() {
        let table: String = (0..=17)
            .map(|code| format!("{code}: {}\n", kind_of(code, "")))
            .collect();
        expect![[r#"
            0: ResourceGeneric
            1: ConfigstoreUnavailable
            2: ConfigstoreUnavailable
            3: ResourceGeneric
            4: ConfigstoreUnavailable
            5: ResourceGeneric
            6: ResourceGeneric
            7: ResourcePermission
            8: ConfigstoreUnavailable
            9: ResourceGeneric
            10: ConfigstoreUnavailable
            11: ResourceGeneric
            12: UnsupportedResourceOperation
            13: ConfigstoreUnavailable
            14: ConfigstoreUnavailable
            15: ResourceGeneric
            16: ConfigstoreUnavailable
            17: ResourceGeneric
        "#]]
        .assert_eq(&table);
        assert_eq!(
            kind_of(3, "etcdserver: user name is empty"),
            FaultKind::ConfigstoreUnavailable
        );
    }
}
