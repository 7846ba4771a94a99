//! Classifies etcd errors.

use std::error::Error as _;
use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use etcd_client::Error;

/// The reason why a request failed.
#[derive(Clone)]
pub struct RequestError {
    pub cause: Cause,
    kind: FaultKind,
    subject: String,
    reason: String,
}

/// The part that is responsible for an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// The member is unavailable, or has lost its leader.
    Member,
    /// The token is missing or expired, or predates a change of etcd's users or roles.
    OutdatedLogin,
    /// The user lacks permission.
    Denied,
    /// The request, the settings, or a quota.
    Other,
}

impl RequestError {
    fn new(cause: Cause, kind: FaultKind, reason: String) -> Self {
        Self {
            cause,
            kind,
            subject: "the config store".to_owned(),
            reason,
        }
    }

    /// Returns the error for a response that did not arrive within `limit`.
    pub fn timeout(limit: Duration) -> Self {
        Self::new(
            Cause::Member,
            FaultKind::ConfigstoreUnavailable,
            format!("no response within {limit:?}"),
        )
    }

    /// Returns the error for an unusable setting or file.
    pub fn misconfigured(reason: String) -> Self {
        Self::new(Cause::Other, FaultKind::ConfigstoreUnavailable, reason)
    }

    /// Combines the errors of all members.
    pub fn combine(errors: Vec<Self>) -> Self {
        if errors.is_empty() {
            return Self::misconfigured("no endpoint is configured".to_owned());
        }
        let mut reasons = Vec::from_iter(errors.into_iter().map(|error| error.reason));
        reasons.sort();
        reasons.dedup();
        Self::new(
            Cause::Member,
            FaultKind::ConfigstoreUnavailable,
            reasons.join("; "),
        )
    }

    /// Marks the error as a failure to connect or log in. Such a failure is an outage, because no object has caused it.
    pub fn while_connecting(self, endpoints: &[String]) -> Self {
        Self {
            kind: FaultKind::ConfigstoreUnavailable,
            subject: format!(
                "cannot connect to the config store at {}",
                endpoints.join(", ")
            ),
            ..self
        }
    }

    /// Converts the error to a fault.
    pub fn fault(&self) -> Fault {
        Fault::new(self.kind, format!("{}: {}", self.subject, self.reason))
    }

    /// Returns whether the same request may soon succeed on a new session.
    pub fn is_transient(&self) -> bool {
        matches!(self.cause, Cause::Member | Cause::OutdatedLogin)
    }
}

impl From<Error> for RequestError {
    fn from(error: Error) -> Self {
        Self::new(cause_of(&error), classify(&error), explain(&error))
    }
}

/// The gRPC codes (google.rpc.Code) to which etcd gives its own meanings.
const PERMISSION_DENIED: i32 = 7;
const RESOURCE_EXHAUSTED: i32 = 8;

/// Returns the fault kind for an error.
fn classify(error: &Error) -> FaultKind {
    match error {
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
    }
}

/// Returns the fault kind for a gRPC status. The codes are from google.rpc.Code, and etcd's `rpctypes` defines their meanings.
fn kind_of(code: i32, message: &str) -> FaultKind {
    match code {
        // Code 0 means success. etcd never sends it as an error.
        0 => FaultKind::ResourceGeneric,
        // These codes do not imply an invalid request: canceled, unknown, deadline exceeded, aborted, internal, unavailable,
        // unauthenticated. An operator can resolve each of etcd's quota errors (resource exhausted).
        1 | 2 | 4 | 10 | 13 | 14 | 16 | RESOURCE_EXHAUSTED => FaultKind::ConfigstoreUnavailable,
        _ if cannot_serve(message) => FaultKind::ConfigstoreUnavailable,
        PERMISSION_DENIED => FaultKind::ResourcePermission,
        3 if is_outdated_login(message) => FaultKind::ConfigstoreUnavailable,
        // The code "unimplemented" means that the server does not support etcd's v3 API.
        12 => FaultKind::UnsupportedResourceOperation,
        // The other codes count as a failure of this request: invalid argument, not found, already exists, failed precondition, out of
        // range, data loss.
        _ => FaultKind::ResourceGeneric,
    }
}

/// Returns whether a message says that the member serves no request, although its code blames this one.
fn cannot_serve(message: &str) -> bool {
    let parts = [
        "etcdserver: corrupt cluster",
        "etcdserver: rpc not supported for learner",
        "etcdserver: not capable",
    ];
    parts.iter().any(|part| message.contains(part))
}

/// Returns whether a message asks for a new login. etcd sends some of these messages with the code for an invalid argument.
fn is_outdated_login(message: &str) -> bool {
    let parts = [
        "user name is empty",
        "revision of auth store is old",
        "revision in header is old",
        "invalid auth token",
    ];
    parts.iter().any(|part| message.contains(part))
}

fn cause_of(error: &Error) -> Cause {
    match error {
        Error::GRpcStatus(status) => match i32::from(status.code()) {
            _ if is_outdated_login(status.message()) => Cause::OutdatedLogin,
            _ if cannot_serve(status.message()) => Cause::Member,
            16 => Cause::OutdatedLogin,
            1 | 2 | 4 | 10 | 13 | 14 => Cause::Member,
            PERMISSION_DENIED => Cause::Denied,
            _ => Cause::Other,
        },
        Error::TransportError(_) | Error::IoError(_) => Cause::Member,
        _ => Cause::Other,
    }
}

/// Formats an error with its causes.
fn explain(error: &Error) -> String {
    let (mut message, mut source) = match error {
        Error::GRpcStatus(status) => (status.message().to_owned(), status.source()),
        Error::TransportError(error) => (error.to_string(), error.source()),
        error => (error.to_string(), None),
    };
    while let Some(cause) = source {
        let text = cause.to_string();
        if !text.is_empty() && !message.contains(&text) {
            message = format!("{message}: {text}");
        }
        source = cause.source();
    }
    if message.contains("database space exceeded") {
        message += "; compact and defragment etcd, disarm its alarm, and start it with --auto-compaction-retention";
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
        for (code, message) in [
            (15, "etcdserver: corrupt cluster"),
            (9, "etcdserver: rpc not supported for learner"),
        ] {
            assert_eq!(kind_of(code, message), FaultKind::ConfigstoreUnavailable);
        }
    }
}
