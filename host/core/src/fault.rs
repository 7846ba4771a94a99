//! Classified failures.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::request::SinkName;

/// The category of a fault, shared by all sinks (the parts of the host that execute requests). Each kind has a section in `docs/reference/fault-kinds.md`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum FaultKind {
    /// The operation still fails after all retries that its policy allows.
    RetryExceedLimit,
    /// A failure that fits no other kind.
    ResourceGeneric,
    /// The server did not find the resource.
    ResourceNotFound,
    /// Another writer changed the resource first.
    ResourceConflict,
    /// The server refused or failed to make the change.
    ResourceMutation,
    /// The server or the Configurator's capabilities forbid the request.
    ResourcePermission,
    /// The sink has no such operation on this resource.
    UnsupportedResourceOperation,
    /// The Kubernetes API is unreachable, or asks the client to retry later.
    ApiServerUnavailable,
    /// The config store is unreachable.
    ConfigstoreUnavailable,
    /// The secret store is unreachable or sealed.
    SecretstoreUnavailable,
    /// The HTTP endpoint is unreachable.
    HttpUnavailable,
    /// The server behind an extension is unreachable.
    ExtensionUnavailable,
    /// The host sent a `once` request or a command, but received no response.
    OutcomeUnknown,
    /// The host did not send the request, because an earlier request or a dependency failed.
    NotSent,
}

/// A run's reaction to an uncaught fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reaction {
    /// Call the same handler again with the same input, after backoff.
    Resend,
    /// Restart at the root phase with the newest object, after backoff.
    Restart,
    /// Wait for the sink to become available. This does not count as an attempt.
    Park,
    /// End the run.
    Fail,
}

impl FaultKind {
    /// Every kind, in the order of the protocol.
    pub const ALL: [Self; 14] = [
        Self::RetryExceedLimit,
        Self::ResourceGeneric,
        Self::ResourceNotFound,
        Self::ResourceConflict,
        Self::ResourceMutation,
        Self::ResourcePermission,
        Self::UnsupportedResourceOperation,
        Self::ApiServerUnavailable,
        Self::ConfigstoreUnavailable,
        Self::SecretstoreUnavailable,
        Self::HttpUnavailable,
        Self::ExtensionUnavailable,
        Self::OutcomeUnknown,
        Self::NotSent,
    ];

    /// Returns whether a retry can succeed.
    #[must_use]
    pub const fn is_retryable(self) -> bool {
        match self {
            Self::ResourceNotFound
            | Self::ResourceConflict
            | Self::ResourceMutation
            | Self::ApiServerUnavailable
            | Self::ConfigstoreUnavailable
            | Self::SecretstoreUnavailable
            | Self::HttpUnavailable
            | Self::ExtensionUnavailable => true,
            Self::RetryExceedLimit
            | Self::ResourceGeneric
            | Self::ResourcePermission
            | Self::UnsupportedResourceOperation
            | Self::OutcomeUnknown
            | Self::NotSent => false,
        }
    }

    /// Returns how a run reacts to an uncaught fault of this kind.
    #[must_use]
    pub const fn reaction(self) -> Reaction {
        match self {
            Self::ResourceNotFound | Self::ResourceMutation => Reaction::Resend,
            Self::ResourceConflict => Reaction::Restart,
            Self::ApiServerUnavailable
            | Self::ConfigstoreUnavailable
            | Self::SecretstoreUnavailable
            | Self::HttpUnavailable
            | Self::ExtensionUnavailable => Reaction::Park,
            Self::RetryExceedLimit
            | Self::ResourceGeneric
            | Self::ResourcePermission
            | Self::UnsupportedResourceOperation
            | Self::OutcomeUnknown
            | Self::NotSent => Reaction::Fail,
        }
    }

    /// Returns whether one of the host's own servers is unavailable. HTTP endpoints and extensions do not count.
    #[must_use]
    pub const fn is_outage(self) -> bool {
        matches!(
            self,
            Self::ApiServerUnavailable
                | Self::ConfigstoreUnavailable
                | Self::SecretstoreUnavailable
        )
    }

    /// Returns whether the request itself is wrong, as opposed to the state of the server.
    #[must_use]
    pub(crate) const fn is_request_error(self) -> bool {
        match self {
            Self::ResourceGeneric
            | Self::ResourceMutation
            | Self::ResourcePermission
            | Self::UnsupportedResourceOperation => true,
            Self::RetryExceedLimit
            | Self::ResourceNotFound
            | Self::ResourceConflict
            | Self::ApiServerUnavailable
            | Self::ConfigstoreUnavailable
            | Self::SecretstoreUnavailable
            | Self::HttpUnavailable
            | Self::ExtensionUnavailable
            | Self::OutcomeUnknown
            | Self::NotSent => false,
        }
    }

    /// Returns the sink that this kind reports as unavailable, if any.
    #[must_use]
    pub const fn sink(self) -> Option<SinkName> {
        match self {
            Self::ApiServerUnavailable => Some(SinkName::Kubernetes),
            Self::ConfigstoreUnavailable => Some(SinkName::Configstore),
            Self::SecretstoreUnavailable => Some(SinkName::Secretstore),
            Self::HttpUnavailable => Some(SinkName::Http),
            Self::ExtensionUnavailable => Some(SinkName::Extension),
            Self::RetryExceedLimit
            | Self::ResourceGeneric
            | Self::ResourceNotFound
            | Self::ResourceConflict
            | Self::ResourceMutation
            | Self::ResourcePermission
            | Self::UnsupportedResourceOperation
            | Self::OutcomeUnknown
            | Self::NotSent => None,
        }
    }

    /// Returns the name used in messages, metrics and documentation.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::RetryExceedLimit => "RetryExceedLimit",
            Self::ResourceGeneric => "ResourceGeneric",
            Self::ResourceNotFound => "ResourceNotFound",
            Self::ResourceConflict => "ResourceConflict",
            Self::ResourceMutation => "ResourceMutation",
            Self::ResourcePermission => "ResourcePermission",
            Self::UnsupportedResourceOperation => "UnsupportedResourceOperation",
            Self::ApiServerUnavailable => "ApiServerUnavailable",
            Self::ConfigstoreUnavailable => "ConfigstoreUnavailable",
            Self::SecretstoreUnavailable => "SecretstoreUnavailable",
            Self::HttpUnavailable => "HttpUnavailable",
            Self::ExtensionUnavailable => "ExtensionUnavailable",
            Self::OutcomeUnknown => "OutcomeUnknown",
            Self::NotSent => "NotSent",
        }
    }

    /// Returns the kind with this [`name`](Self::name).
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A classified failure: its kind, a message, and the server's status.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[error("{kind}: {message}")]
pub struct Fault {
    /// The kind of failure.
    pub kind: FaultKind,
    /// A human-readable description of what happened, where, and what to do. It contains no secrets.
    pub message: String,
    /// The server's HTTP status or gRPC code, if any.
    pub status: Option<u16>,
    /// The delay that the server requested before a retry (`Retry-After`).
    pub retry_after: Option<Duration>,
}

impl Fault {
    /// Creates a fault without a status.
    #[must_use]
    pub fn new(kind: FaultKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: message.into(),
            status: None,
            retry_after: None,
        }
    }

    /// Describes the fault for a person. It starts with the kind only if that says what happened.
    #[must_use]
    pub fn describe(&self) -> String {
        match self.kind {
            FaultKind::ResourceGeneric | FaultKind::RetryExceedLimit => self.message.clone(),
            _ => self.to_string(),
        }
    }

    /// Sets the server's status.
    #[must_use]
    pub fn with_status(mut self, status: u16) -> Self {
        self.status = Some(status);
        self
    }

    /// Sets the retry delay that the server requested.
    #[must_use]
    pub fn with_retry_after(mut self, retry_after: Option<Duration>) -> Self {
        self.retry_after = retry_after;
        self
    }

    /// Returns whether a retry can succeed.
    #[must_use]
    pub const fn is_retryable(&self) -> bool {
        self.kind.is_retryable()
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn every_kind_has_one_retryability_and_one_reaction() {
        let table: String = FaultKind::ALL
            .into_iter()
            .map(|kind| {
                let retryable = if kind.is_retryable() {
                    "retryable"
                } else {
                    "final"
                };
                format!("{kind}: {retryable}, {:?}\n", kind.reaction())
            })
            .collect();
        expect![[r#"
            RetryExceedLimit: final, Fail
            ResourceGeneric: final, Fail
            ResourceNotFound: retryable, Resend
            ResourceConflict: retryable, Restart
            ResourceMutation: retryable, Resend
            ResourcePermission: final, Fail
            UnsupportedResourceOperation: final, Fail
            ApiServerUnavailable: retryable, Park
            ConfigstoreUnavailable: retryable, Park
            SecretstoreUnavailable: retryable, Park
            HttpUnavailable: retryable, Park
            ExtensionUnavailable: retryable, Park
            OutcomeUnknown: final, Fail
            NotSent: final, Fail
        "#]]
        .assert_eq(&table);
    }

    #[test]
    fn only_non_retryable_kinds_fail_the_run() {
        for kind in FaultKind::ALL {
            assert_eq!(
                kind.is_retryable(),
                kind.reaction() != Reaction::Fail,
                "{kind}"
            );
            assert_eq!(FaultKind::from_name(kind.name()), Some(kind));
        }
    }
}
