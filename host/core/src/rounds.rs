//! Straight-line handlers, which suspend until the host has answered their requests. `wit/protocol.md` §24 has the rules.
//!
//! A *round* is a suspended call together with its requests.

use crate::handler::{HandlerOutput, Outcome};
use crate::request::{Operation, Request};

/// The default of `limits.rounds`.
pub const DEFAULT_MAX_ROUNDS: u32 = 100;

/// The prefix of the names of a suspended call's reads.
pub const READ_PREFIX: &str = "read#";

/// The prefix of the names of a suspended call's writes.
const SEND_PREFIX: &str = "send#";

/// The reserved extension that reads a member of the object's set.
const MEMBER_EXTENSION: &str = "configurator.dev/member";

/// Returns the name that a handler has given to a request, which a write of a suspended call has after its prefix.
#[must_use]
pub fn given_name(name: &str) -> &str {
    name.strip_prefix(SEND_PREFIX).unwrap_or(name)
}

/// Returns whether a handler asks for answers, and for another call with the same input.
#[must_use]
pub fn is_suspension(output: &HandlerOutput) -> bool {
    let (reads, writes) = (&output.reads, &output.requests.resource_requests);
    output.outcome == Outcome::Again(None)
        && reads.is_empty() != writes.is_empty()
        && reads.iter().all(|read| read.name.starts_with(READ_PREFIX))
        && writes
            .iter()
            .all(|write| write.name.starts_with(SEND_PREFIX))
}

/// Returns the name of the entry, if the request reads a member of the object's set.
#[must_use]
pub fn member_of(request: &Request) -> Option<&str> {
    let Operation::Extension(read) = &request.operation else {
        return None;
    };
    (read.extension == MEMBER_EXTENSION && read.verb == "get").then_some(read.target.as_str())
}

/// Returns whether an operation reads a member of the object's set.
pub(crate) fn reads_member(operation: &Operation) -> bool {
    matches!(operation, Operation::Extension(read) if read.extension == MEMBER_EXTENSION)
}

/// Returns whether a request is valid in `reads`.
pub(crate) fn is_read(request: &Request) -> bool {
    let is_safe = matches!(&request.operation, Operation::Http(http) if matches!(http.method.as_str(), "GET" | "HEAD"))
        && crate::effect::is_repeatable(&request.operation);
    !request.operation.is_mutating()
        || (!request.is_declarative && (is_safe || member_of(request).is_some()))
}
