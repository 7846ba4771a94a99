//! The one rule for what reaches outside Kubernetes: HTTP requests and commands. `docs/explanation/guarantees.md` has it as a table.
//!
//! A request has a [`Repetition`], and each attempt has an [`Outcome`]. Before a write leaves, [`decide`] compares it with the last write of
//! its name.

pub mod renewal;
pub mod status;
pub mod throttling;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use self::status::Verdict;
use crate::endpoint::Endpoint;
use crate::fault::{Fault, FaultKind};
use crate::plan::{PlannedAction, PlannedStep};
use crate::request::{HttpRequest, Operation};
use crate::result::HttpResponse;
use crate::time::Timestamp;

/// The header with which a handler marks a request as a read (`read`), as safe to repeat (`true`), or as a write (`false`). It never
/// reaches the server.
pub(crate) const REPEATABLE: &str = "configurator-repeatable";
/// The text that stands for a credential in a response.
pub const REDACTED: &str = "[redacted]";

/// What the host may do with a request whose outcome is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Repetition {
    /// Send it again. It only reads, or its handler has marked it.
    Free,
    /// Send it again with its key, which the server honors.
    Keyed,
    /// Send it again, and say that it may have happened. Its method is idempotent, or a machine guards it.
    Announced,
    /// Wait for a person.
    Never,
}

impl Repetition {
    /// Returns `None` for a request that is neither HTTP nor a command.
    #[must_use]
    pub fn of(operation: &Operation, endpoint: Option<&Endpoint>) -> Option<Self> {
        Some(match operation {
            _ if is_repeatable(operation) => Self::Free,
            Operation::Http(_) if endpoint.is_some_and(|it| it.honors_keys) => Self::Keyed,
            Operation::Http(http) if renewal::is_idempotent(&http.method) => Self::Announced,
            Operation::Http(_) | Operation::Exec(_) => Self::Never,
            _ => return None,
        })
    }

    /// Returns the repetition of a step, unless it sends nothing.
    #[must_use]
    pub fn of_step(step: &PlannedStep) -> Option<Self> {
        let PlannedAction::Send(sent) = &step.action else {
            return None;
        };
        let endpoint = sent.endpoint().map(|call| &*call.endpoint);
        Self::of(&step.request.operation, endpoint)
    }

    /// Returns the request and its repetition if the step sends an HTTP request that is not repeatable.
    #[must_use]
    pub fn of_http_write(step: &PlannedStep) -> Option<(&HttpRequest, Self)> {
        match (&step.request.operation, Self::of_step(step)?) {
            (Operation::Http(request), repetition) if repetition != Self::Free => {
                Some((request, repetition))
            }
            _ => None,
        }
    }
}

fn has_mark(request: &HttpRequest, mark: &str) -> bool {
    let mut headers = request.headers.iter();
    headers.any(|(name, value)| name.eq_ignore_ascii_case(REPEATABLE) && value == mark)
}

/// Returns whether an HTTP request or a command changes nothing, by its method or by its handler's word.
#[must_use]
pub fn only_reads(operation: &Operation) -> bool {
    match operation {
        Operation::Http(request) => {
            !has_mark(request, "false") && (is_safe(&request.method) || has_mark(request, "read"))
        }
        Operation::Exec(request) => !request.writes,
        _ => false,
    }
}

/// Returns whether an HTTP request or a command only reads, or has the mark.
#[must_use]
pub fn is_repeatable(operation: &Operation) -> bool {
    only_reads(operation)
        || match operation {
            Operation::Http(request) => has_mark(request, "true") && !has_mark(request, "false"),
            Operation::Exec(request) => request.repeatable,
            _ => false,
        }
}

/// Returns whether an HTTP method changes nothing (RFC 9110, section 9.2.1).
#[must_use]
pub fn is_safe(method: &str) -> bool {
    matches!(method, "GET" | "HEAD" | "OPTIONS" | "TRACE")
}

/// Returns whether these capabilities allow an HTTP write or a command.
#[must_use]
pub fn may_write(capabilities: &crate::capability::Capabilities) -> bool {
    let mut methods = capabilities.http.iter().flat_map(|rule| &rule.methods);
    methods.any(|method| !is_safe(method)) || !capabilities.exec.is_empty()
}

/// Returns whether a write may have taken effect although nothing says so. `has_left` is `None` if its sink does not tell.
#[must_use]
pub fn is_lost(result: Result<Option<&HttpResponse>, &Fault>, has_left: Option<bool>) -> bool {
    match result {
        Ok(response) => response.is_some_and(|it| Verdict::of("", it.status) == Verdict::Unknown),
        Err(fault) => has_left.unwrap_or(matches!(
            fault.kind,
            FaultKind::HttpUnavailable | FaultKind::OutcomeUnknown
        )),
    }
}

/// Makes the unknown outcome of a repeatable request an ordinary fault, which the host retries.
#[must_use]
pub fn retryable_if_repeatable(operation: &Operation, mut fault: Fault) -> Fault {
    if fault.kind == FaultKind::OutcomeUnknown && is_repeatable(operation) {
        fault.kind = FaultKind::ResourceMutation;
    }
    fault
}

/// What the host has learned while it sent the requests of a plan, beyond their results.
#[derive(Debug, Clone, Default)]
pub struct Findings {
    /// The names of the HTTP writes whose outcome is unknown.
    pub lost: BTreeSet<String>,
    /// The names of the HTTP writes that have succeeded, if a [renewal] depends on them.
    pub succeeded: BTreeSet<String>,
    /// The same for those with a 5xx, which a server may send after the write has taken effect.
    pub failed: BTreeSet<String>,
    /// The names of the HTTP writes that get the answer of an earlier success.
    pub replayed: BTreeSet<String>,
    /// The names of a cleanup's requests whose server goes with the object's namespace.
    pub skipped: BTreeSet<String>,
    /// True if the host has removed a credential from an answer.
    pub is_redacted: bool,
}

/// The outcome of the last attempt of a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Outcome {
    /// The write is on its way, or its response is lost.
    Unknown,
    /// The outcome is unknown, and the host has asked a person at this time.
    Held(Timestamp),
    /// The server has refused the write at this time, with a status below 500.
    Refused(Timestamp),
    /// The server has responded with a 5xx at this time.
    Failed(Timestamp),
    /// The server has executed the write.
    Succeeded,
}

impl Outcome {
    /// Returns whether nobody knows if the write has taken effect.
    #[must_use]
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Unknown | Self::Held(_))
    }
}

/// The digests that tell one write from another.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Intention {
    /// Covers the cause of the run, and the request.
    pub request: String,
    /// Covers the cause of the run, and all that the run had read.
    pub basis: String,
}

/// The last write of a name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastWrite {
    /// What the handler asked for.
    pub intention: Intention,
    /// The number of earlier intentions under this name. It is part of the key.
    pub generation: u32,
    /// The outcome.
    pub outcome: Outcome,
}

/// What the host has stored of the last write.
#[derive(Debug, Clone, Copy, Default)]
pub struct Stored {
    /// True if it has the request.
    pub has_request: bool,
    /// True if it has the answer.
    pub has_answer: bool,
    /// True if it should have the answer, but could not keep it.
    pub has_lost_answer: bool,
    /// True if the write went to another base URL than its endpoint now has.
    pub has_moved: bool,
}

/// The way to answer a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    /// Send the handler's request with the key of this generation.
    Send(u32),
    /// Send the stored request with its key. The two differ only in something like the time.
    StandIn,
    /// Send nothing, and return the stored answer.
    Keep,
    /// Send nothing, and fail with [`FaultKind::OutcomeUnknown`].
    Hold,
}

impl Decision {
    /// Returns whether the write gets the answer of the last one, if that has taken effect.
    #[must_use]
    pub fn is_replay(self, repetition: Repetition, last: &LastWrite) -> bool {
        let has_same_key = self == Self::StandIn || self == Self::Send(last.generation);
        self == Self::Keep || has_same_key && repetition == Repetition::Keyed
    }
}

/// Decides how to answer a write. `retried_at` is the time of a person's latest retry.
#[must_use]
pub fn decide(
    asked: &Intention,
    repetition: Repetition,
    (last, stored): (&LastWrite, Stored),
    retried_at: Option<Timestamp>,
) -> Decision {
    let is_same = asked.request == last.intention.request;
    let has_same_basis = asked.basis == last.intention.basis;
    let is_retried = |since: Timestamp| retried_at.is_some_and(|at| since <= at);
    let is_released = matches!(last.outcome, Outcome::Held(since) if is_retried(since));
    let next = Decision::Send(last.generation.wrapping_add(1));
    match last.outcome {
        open if open.is_open() && repetition == Repetition::Never && !is_released => Decision::Hold,
        _ if stored.has_moved => next,
        // The server has the answer to this key.
        Outcome::Succeeded if is_same && repetition == Repetition::Keyed => {
            Decision::Send(last.generation)
        }
        Outcome::Succeeded if stored.has_answer && (is_same || has_same_basis) => Decision::Keep,
        Outcome::Succeeded
            if stored.has_lost_answer
                && matches!(repetition, Repetition::Never | Repetition::Keyed)
                && (is_same || has_same_basis) =>
        {
            Decision::Hold
        }
        // A server that honors keys may replay its error forever.
        Outcome::Refused(since) | Outcome::Failed(since) if is_retried(since) => next,
        _ if is_same => Decision::Send(last.generation),
        open if open.is_open() && stored.has_request && has_same_basis => Decision::StandIn,
        _ => next,
    }
}

/// A reason why the server may not hold what the handler has asked for, exactly once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doubt {
    /// The write may repeat the effect of the last one, or be overtaken by it.
    Repeated,
    /// The host starts to hold the write back.
    Held,
    /// The server has responded to the last write with an error of its own, which may have followed the effect.
    Failed,
    /// A look-up has not found what a successful write has made, and the write has no effect again.
    Replayed,
    /// The write keeps its key after an unknown outcome, although a write before it has changed since.
    Outdated,
    /// The write has succeeded in a run that a change has ended, so nothing has used its answer.
    Superseded,
    /// The host starts to hold the write back, because it lacks the answer of its success.
    Unanswered,
}

impl Doubt {
    /// Returns the doubt that a decision leaves. `is_missed` is true if a look-up may have led to the write: before a POST, or with other answers than the last time.
    #[must_use]
    pub fn of(
        decision: Decision,
        repetition: Repetition,
        last: &LastWrite,
        is_missed: bool,
    ) -> Option<Self> {
        let is_replay = decision.is_replay(repetition, last);
        match last.outcome {
            Outcome::Unknown if decision == Decision::Hold => Some(Self::Held),
            Outcome::Succeeded if decision == Decision::Hold => Some(Self::Unanswered),
            Outcome::Succeeded if is_replay && is_missed => Some(Self::Replayed),
            _ if is_replay || decision == Decision::Hold => None,
            Outcome::Unknown | Outcome::Held(_) => Some(Self::Repeated),
            Outcome::Failed(_) if repetition == Repetition::Never => Some(Self::Failed),
            _ => None,
        }
    }

    /// Continues a sentence about the request.
    #[must_use]
    pub const fn explanation(self) -> &'static str {
        match self {
            Self::Repeated => {
                "follows one of its name that may have taken effect; check the server for a duplicate or an older value"
            }
            Self::Held => "waits for a person, because one of its name may have taken effect",
            Self::Failed => {
                "follows one of its name that got a 5xx; if the server can fail after the effect, check it for a duplicate"
            }
            Self::Replayed => {
                "has succeeded before, and takes no effect again although it follows a look-up; if the server's data has changed since, change the object"
            }
            Self::Outdated => {
                "may have taken effect before an earlier request changed; if it must follow that change, send it again with `configurator retry --resend`"
            }
            Self::Superseded => {
                "has succeeded before, and is sent again because the object, the parameters, the module or the URL changed before its answer was used; check the server for a duplicate"
            }
            Self::Unanswered => {
                "has succeeded before, but its answer was too large to store, so it waits for a person; mark it with `writes=False` if it only reads"
            }
        }
    }
}

/// Returns the fault of a write that the host holds back.
#[must_use]
pub fn held(name: &str, operation: &Operation) -> Fault {
    let message = format!(
        "{operation}: an earlier request {name:?} may have taken effect, and the server is not known to honor idempotency keys; check the server, then run `configurator retry`"
    );
    Fault::new(FaultKind::OutcomeUnknown, message)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::fixtures::at;

    #[test]
    fn each_write_has_one_decision() {
        let intention = |request: &str, basis: &str| Intention {
            request: request.into(),
            basis: basis.into(),
        };
        let mut table = String::new();
        for (name, outcome, retried_at) in [
            ("unknown", Outcome::Unknown, None),
            ("unknown, retried", Outcome::Unknown, Some(at(9))),
            ("held, retried before", Outcome::Held(at(5)), Some(at(1))),
            ("held, retried", Outcome::Held(at(5)), Some(at(9))),
            ("refused", Outcome::Refused(at(5)), None),
            ("refused, retried", Outcome::Refused(at(5)), Some(at(9))),
            ("succeeded, retried", Outcome::Succeeded, Some(at(9))),
        ] {
            for repetition in [Repetition::Keyed, Repetition::Never] {
                let last = LastWrite {
                    intention: intention("v1", "read"),
                    generation: 0,
                    outcome,
                };
                let stored = Stored {
                    has_request: outcome.is_open(),
                    has_answer: outcome == Outcome::Succeeded,
                    ..Stored::default()
                };
                // The same request, one with another time in it, and one that follows a change.
                let decisions =
                    [("v1", "new"), ("v2", "read"), ("v2", "new")].map(|(request, basis)| {
                        decide(
                            &intention(request, basis),
                            repetition,
                            (&last, stored),
                            retried_at,
                        )
                    });
                table += &format!("{name}, {repetition:?}: {decisions:?}\n");
            }
        }
        expect![[r#"
            unknown, Keyed: [Send(0), StandIn, Send(1)]
            unknown, Never: [Hold, Hold, Hold]
            unknown, retried, Keyed: [Send(0), StandIn, Send(1)]
            unknown, retried, Never: [Hold, Hold, Hold]
            held, retried before, Keyed: [Send(0), StandIn, Send(1)]
            held, retried before, Never: [Hold, Hold, Hold]
            held, retried, Keyed: [Send(0), StandIn, Send(1)]
            held, retried, Never: [Send(0), StandIn, Send(1)]
            refused, Keyed: [Send(0), Send(1), Send(1)]
            refused, Never: [Send(0), Send(1), Send(1)]
            refused, retried, Keyed: [Send(1), Send(1), Send(1)]
            refused, retried, Never: [Send(1), Send(1), Send(1)]
            succeeded, retried, Keyed: [Send(0), Keep, Send(1)]
            succeeded, retried, Never: [Keep, Keep, Send(1)]
        "#]]
        .assert_eq(&table);
    }
}
