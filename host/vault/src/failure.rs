//! Vault errors and their fault kinds.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};

/// The cause of a failed request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// The connection failed, so the client sent nothing.
    Connect,
    /// The node's `Retry-After` is still in effect, so the client sent nothing.
    Throttled,
    /// The response timed out.
    Timeout,
    /// The connection closed before the response was complete.
    Broken,
    /// The response is too large.
    TooLong,
    /// The response is not in Vault's format. It came from a proxy or another server.
    Unreadable,
    /// The node redirects to a node that the client may not contact.
    Redirect,
    /// An unsuccessful response.
    Status(u16, ErrorHint),
}

/// The meaning of a response's error text, which refines its status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorHint {
    /// Another client wrote first.
    CheckAndSet,
    /// Vault is upgrading the engine, which is briefly unavailable.
    Upgrading,
    /// Nothing is mounted at the path.
    NoHandler,
    /// The node is a standby and knows no active node.
    NoActiveNode,
    /// The token has reached its maximum lifetime.
    MaxTtlReached,
    /// The value exceeds a limit of the storage or of the listener.
    TooLarge,
    /// The text adds nothing to the status.
    Generic,
}

/// The purpose of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Logging in, renewing, or checking that Vault is usable.
    Login,
    /// Reading or writing a secret.
    Request,
}

/// A failed request to Vault, with its cause and message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VaultFailure {
    /// The cause of the failure.
    pub cause: Cause,
    /// A human-readable message that names the node and the problem.
    pub text: String,
    /// The node's `Retry-After`.
    pub retry_after: Option<Duration>,
}

impl VaultFailure {
    /// Converts this error to a fault, whose kind depends on `step`. The message starts with `subject`.
    pub fn fault(&self, step: Step, subject: &str) -> Fault {
        let kind = kind_of(step, self.cause);
        let fault = Fault::new(kind, format!("{subject}: {}", self.text));
        let fault = match self.cause {
            Cause::Status(status, _) => fault.with_status(status),
            Cause::Connect
            | Cause::Throttled
            | Cause::Timeout
            | Cause::Broken
            | Cause::TooLong
            | Cause::Unreadable
            | Cause::Redirect => fault,
        };
        fault.with_retry_after(self.retry_after)
    }

    /// Returns whether the node did nothing with the request, so that another node may serve it.
    pub fn allows_failover(&self) -> bool {
        match self.cause {
            Cause::Connect | Cause::Throttled | Cause::Redirect => true,
            Cause::Status(status, hint) => {
                matches!(status, 472 | 501 | 503) || hint == ErrorHint::NoActiveNode
            }
            Cause::Timeout | Cause::Broken | Cause::TooLong | Cause::Unreadable => false,
        }
    }
}

impl ErrorHint {
    /// Classifies the error text of a response.
    pub fn of(errors: &str) -> Self {
        if errors.contains("check-and-set parameter did not match") {
            Self::CheckAndSet
        } else if errors.contains("will be unavailable for a brief period") {
            Self::Upgrading
        } else if errors.contains("no handler for route") {
            Self::NoHandler
        } else if errors.contains("active cluster node not found") {
            Self::NoActiveNode
        } else if errors.contains("past the max TTL") {
            Self::MaxTtlReached
        } else if errors.contains("value being too large")
            || errors.contains("exceeds allowed length")
        {
            Self::TooLarge
        } else {
            Self::Generic
        }
    }
}

/// Returns the fault kind for a cause. The statuses follow Vault's "HTTP API" and "sys/health" documentation. Statuses that Vault does not
/// use come from a proxy.
///
/// A problem that affects all of the host's access to Vault makes the runs wait, because the problem can resolve without any change to the
/// object. This includes a missing mount and a refused login. If the objects failed permanently instead, the host would not retry them
/// after an operator replaces the credential.
fn kind_of(step: Step, cause: Cause) -> FaultKind {
    match (step, cause) {
        (
            _,
            Cause::Connect
            | Cause::Throttled
            | Cause::Timeout
            | Cause::Broken
            | Cause::Unreadable
            | Cause::Redirect,
        ) => FaultKind::SecretstoreUnavailable,
        (Step::Login, Cause::TooLong | Cause::Status(_, _)) => FaultKind::SecretstoreUnavailable,
        (Step::Request, Cause::TooLong) => FaultKind::ResourceGeneric,
        (Step::Request, Cause::Status(status, hint)) => match (status, hint) {
            (
                _,
                ErrorHint::Upgrading
                | ErrorHint::NoHandler
                | ErrorHint::NoActiveNode
                | ErrorHint::MaxTtlReached,
            ) => FaultKind::SecretstoreUnavailable,
            (_, ErrorHint::CheckAndSet) => FaultKind::ResourceConflict,
            (_, ErrorHint::TooLarge) => FaultKind::ResourceGeneric,
            (401 | 403, ErrorHint::Generic) => FaultKind::ResourcePermission,
            (404, ErrorHint::Generic) => FaultKind::ResourceNotFound,
            (405 | 406 | 415, ErrorHint::Generic) => FaultKind::UnsupportedResourceOperation,
            (409, ErrorHint::Generic) => FaultKind::ResourceConflict,
            // 412 means that this node has not yet seen another node's write. 429 reports an exceeded quota. 472 and 473 come from a
            // replica that does not serve this request. 501 means that Vault is not initialized, and 503 means that it is sealed. Success
            // and redirect statuses get here only if they are unexpected.
            (0..=399 | 407 | 408 | 412 | 425 | 429 | 472 | 473 | 500.., ErrorHint::Generic) => {
                FaultKind::SecretstoreUnavailable
            }
            (
                400 | 402 | 410 | 411 | 413 | 414 | 416..=424 | 426..=428 | 430..=471 | 474..=499,
                ErrorHint::Generic,
            ) => FaultKind::ResourceGeneric,
        },
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn every_response_and_error_has_a_kind() {
        let mut table = String::new();
        let plain = [
            200, 301, 307, 400, 401, 403, 404, 405, 408, 409, 412, 413, 422, 429, 472, 473, 500,
            501, 502, 503, 504,
        ];
        let causes = [
            Cause::Connect,
            Cause::Throttled,
            Cause::Timeout,
            Cause::Broken,
            Cause::TooLong,
            Cause::Unreadable,
            Cause::Redirect,
            Cause::Status(400, ErrorHint::CheckAndSet),
            Cause::Status(400, ErrorHint::Upgrading),
            Cause::Status(404, ErrorHint::NoHandler),
            Cause::Status(500, ErrorHint::NoActiveNode),
            Cause::Status(500, ErrorHint::MaxTtlReached),
            Cause::Status(
                500,
                ErrorHint::of("put failed due to value being too large; got 1200000 bytes"),
            ),
        ];
        for cause in plain
            .into_iter()
            .map(|status| Cause::Status(status, ErrorHint::Generic))
            .chain(causes)
        {
            let kind = kind_of(Step::Request, cause);
            table += &format!("{cause:?}: {kind}\n");
            assert_eq!(
                kind_of(Step::Login, cause),
                FaultKind::SecretstoreUnavailable
            );
        }
        expect![[r#"
            Status(200, Generic): SecretstoreUnavailable
            Status(301, Generic): SecretstoreUnavailable
            Status(307, Generic): SecretstoreUnavailable
            Status(400, Generic): ResourceGeneric
            Status(401, Generic): ResourcePermission
            Status(403, Generic): ResourcePermission
            Status(404, Generic): ResourceNotFound
            Status(405, Generic): UnsupportedResourceOperation
            Status(408, Generic): SecretstoreUnavailable
            Status(409, Generic): ResourceConflict
            Status(412, Generic): SecretstoreUnavailable
            Status(413, Generic): ResourceGeneric
            Status(422, Generic): ResourceGeneric
            Status(429, Generic): SecretstoreUnavailable
            Status(472, Generic): SecretstoreUnavailable
            Status(473, Generic): SecretstoreUnavailable
            Status(500, Generic): SecretstoreUnavailable
            Status(501, Generic): SecretstoreUnavailable
            Status(502, Generic): SecretstoreUnavailable
            Status(503, Generic): SecretstoreUnavailable
            Status(504, Generic): SecretstoreUnavailable
            Connect: SecretstoreUnavailable
            Throttled: SecretstoreUnavailable
            Timeout: SecretstoreUnavailable
            Broken: SecretstoreUnavailable
            TooLong: ResourceGeneric
            Unreadable: SecretstoreUnavailable
            Redirect: SecretstoreUnavailable
            Status(400, CheckAndSet): ResourceConflict
            Status(400, Upgrading): SecretstoreUnavailable
            Status(404, NoHandler): SecretstoreUnavailable
            Status(500, NoActiveNode): SecretstoreUnavailable
            Status(500, MaxTtlReached): SecretstoreUnavailable
            Status(500, TooLarge): ResourceGeneric
        "#]]
        .assert_eq(&table);
    }
}
