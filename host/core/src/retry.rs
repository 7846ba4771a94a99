//! The retry policy. Runs, the queue, machines and declarative requests all call [`decide`] after a failure.

use std::time::Duration;

use crate::backoff::RetryPolicy;
use crate::count::counted;
use crate::fault::{Fault, FaultKind, Reaction};
use crate::plan::Failure;

/// The unsuccessful attempts for an object since it last changed or succeeded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Attempts {
    /// The number of failed attempts.
    pub failures: u32,
    /// The number of consecutive times that a server temporarily refused the object or did not respond. Refusals consume no attempts.
    pub refusals: u32,
}

/// The action to take after a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    /// Call the same handler again with the same input, after a delay.
    Resend {
        /// The delay.
        after: Duration,
    },
    /// Restart at the root phase with the newest object, after a delay.
    Restart {
        /// The delay.
        after: Duration,
    },
    /// Pause for a delay, and for as long as the server is unavailable.
    Park {
        /// The delay.
        after: Duration,
    },
    /// Stop retrying.
    Fail,
}

/// A decision, with the object's retry state after the failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RetryVerdict {
    /// The action to take.
    pub decision: Decision,
    /// The failure. Its kind is [`FaultKind::RetryExceedLimit`] if the attempts are exhausted.
    pub failure: Failure,
    /// The unsuccessful attempts, including this one.
    pub attempts: Attempts,
}

/// Decides what to do after a failure, given the earlier `attempts`. `jitter` varies the delay, so that objects that fail together do not
/// retry together.
///
/// A failure that [parks](Decision::Park) the run counts as a refusal. It consumes no attempt and has its own growing backoff. A delay that
/// the server or the handler requested replaces the backoff. After a refusal, the requested delay applies only if it is longer than the
/// backoff, because the host retries refusals without limit.
#[must_use]
pub fn decide(
    failure: Failure,
    attempts: Attempts,
    policy: &RetryPolicy,
    jitter: u64,
) -> RetryVerdict {
    let requested = failure.retry_after(policy);
    if failure.reaction == Reaction::Park {
        let refusals = attempts.refusals.saturating_add(1);
        let backoff = policy.delay(refusals, jitter);
        let after = requested.map_or(backoff, |requested| requested.max(backoff));
        return RetryVerdict {
            decision: Decision::Park { after },
            failure,
            attempts: Attempts {
                refusals,
                ..attempts
            },
        };
    }
    let failures = attempts.failures.saturating_add(1);
    let after = requested.unwrap_or_else(|| policy.delay(failures, jitter));
    let is_exhausted = failures >= policy.max_attempts;
    let decision = match failure.reaction {
        Reaction::Resend if !is_exhausted => Decision::Resend { after },
        Reaction::Restart if !is_exhausted => Decision::Restart { after },
        Reaction::Resend | Reaction::Restart | Reaction::Park | Reaction::Fail => Decision::Fail,
    };
    let failure = match failure.reaction {
        Reaction::Resend | Reaction::Restart if is_exhausted => exhausted(failure, failures),
        _ => failure,
    };
    RetryVerdict {
        decision,
        failure,
        attempts: Attempts {
            failures,
            ..attempts
        },
    }
}

/// Returns the failure for an object whose attempts are exhausted.
#[must_use]
pub(crate) fn exhausted(failure: Failure, failures: u32) -> Failure {
    let attempts = counted(failures, "attempt");
    let message = format!(
        "still failing after {attempts}: {}",
        failure.fault.describe()
    );
    Failure {
        fault: Fault {
            kind: FaultKind::RetryExceedLimit,
            message,
            ..failure.fault
        },
        reaction: Reaction::Fail,
        ..failure
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;
    use crate::fixtures::failure;

    const POLICY: RetryPolicy = RetryPolicy {
        max_resync_delay: Duration::ZERO,
        max_attempts: 3,
        initial_delay: Duration::from_secs(1),
        max_delay: Duration::from_secs(60),
        max_retry_after: Duration::from_secs(90),
    };

    fn format_decision(failure: Failure, count: u32) -> String {
        let kind = failure.fault.kind;
        let attempts = Attempts {
            failures: count,
            refusals: count,
        };
        let verdict = decide(failure, attempts, &POLICY, 7);
        let millis = |span: Duration| format!("{} ms", span.as_millis());
        let decision = match verdict.decision {
            Decision::Resend { after } => format!("resend after {}", millis(after)),
            Decision::Restart { after } => format!("restart after {}", millis(after)),
            Decision::Park { after } => format!("park for {}", millis(after)),
            Decision::Fail => format!("fail with {}", verdict.failure.fault),
        };
        let Attempts { failures, refusals } = verdict.attempts;
        format!("{kind}: {decision}, {failures} failed, {refusals} refused\n")
    }

    fn check(failures: impl IntoIterator<Item = (Failure, u32)>, expected: Expect) {
        let table: String = failures
            .into_iter()
            .map(|(failure, failures)| format_decision(failure, failures))
            .collect();
        expected.assert_eq(&table);
    }

    #[test]
    fn every_kind_has_a_decision() {
        check(
            FaultKind::ALL.map(|kind| (failure(kind), 0)),
            expect![[r#"
                RetryExceedLimit: fail with RetryExceedLimit: it failed, 1 failed, 0 refused
                ResourceGeneric: fail with ResourceGeneric: it failed, 1 failed, 0 refused
                ResourceNotFound: resend after 630 ms, 1 failed, 0 refused
                ResourceConflict: restart after 630 ms, 1 failed, 0 refused
                ResourceMutation: resend after 630 ms, 1 failed, 0 refused
                ResourcePermission: fail with ResourcePermission: it failed, 1 failed, 0 refused
                UnsupportedResourceOperation: fail with UnsupportedResourceOperation: it failed, 1 failed, 0 refused
                ApiServerUnavailable: park for 630 ms, 0 failed, 1 refused
                ConfigstoreUnavailable: park for 630 ms, 0 failed, 1 refused
                SecretstoreUnavailable: park for 630 ms, 0 failed, 1 refused
                HttpUnavailable: park for 630 ms, 0 failed, 1 refused
                ExtensionUnavailable: park for 630 ms, 0 failed, 1 refused
                OutcomeUnknown: fail with OutcomeUnknown: it failed, 1 failed, 0 refused
                NotSent: fail with NotSent: it failed, 1 failed, 0 refused
            "#]],
        );
    }

    #[test]
    fn the_backoff_grows_until_the_attempts_are_exhausted() {
        use FaultKind::{ResourceConflict, ResourceMutation, SecretstoreUnavailable};
        let kinds = [ResourceMutation, ResourceConflict, SecretstoreUnavailable];
        let failures =
            kinds.map(|kind| [0, 1, 2, u32::MAX].map(|failures| (failure(kind), failures)));
        check(
            failures.into_iter().flatten(),
            expect![[r#"
                ResourceMutation: resend after 630 ms, 1 failed, 0 refused
                ResourceMutation: resend after 1613 ms, 2 failed, 1 refused
                ResourceMutation: fail with RetryExceedLimit: still failing after 3 attempts: ResourceMutation: it failed, 3 failed, 2 refused
                ResourceMutation: fail with RetryExceedLimit: still failing after 4294967295 attempts: ResourceMutation: it failed, 4294967295 failed, 4294967295 refused
                ResourceConflict: restart after 630 ms, 1 failed, 0 refused
                ResourceConflict: restart after 1613 ms, 2 failed, 1 refused
                ResourceConflict: fail with RetryExceedLimit: still failing after 3 attempts: ResourceConflict: it failed, 3 failed, 2 refused
                ResourceConflict: fail with RetryExceedLimit: still failing after 4294967295 attempts: ResourceConflict: it failed, 4294967295 failed, 4294967295 refused
                SecretstoreUnavailable: park for 630 ms, 0 failed, 1 refused
                SecretstoreUnavailable: park for 1613 ms, 1 failed, 2 refused
                SecretstoreUnavailable: park for 3137 ms, 2 failed, 3 refused
                SecretstoreUnavailable: park for 49445 ms, 4294967295 failed, 4294967295 refused
            "#]],
        );
    }

    #[test]
    fn retry_after_is_honored_up_to_its_cap() {
        use FaultKind::{ApiServerUnavailable, ResourceConflict, ResourceMutation};
        let with_retry_after = |kind, seconds| {
            let mut failure = failure(kind);
            failure.fault.retry_after = Some(Duration::from_secs(seconds));
            (failure, 1)
        };
        let from_handler = |seconds| {
            let fault = Fault::new(FaultKind::ResourceGeneric, "not yet")
                .with_retry_after(Some(Duration::from_secs(seconds)));
            let failure = Failure {
                request_name: String::new(),
                reaction: Reaction::Restart,
                is_caused_by_module: true,
                ..Failure::of_request("", fault)
            };
            (failure, 1)
        };
        let huge_delay = u64::from(u32::MAX);
        check(
            [ResourceMutation, ResourceConflict, ApiServerUnavailable]
                .into_iter()
                .flat_map(|kind| [0, 80, huge_delay].map(|seconds| with_retry_after(kind, seconds)))
                .chain([from_handler(80), from_handler(7200)]),
            expect![[r#"
                ResourceMutation: resend after 0 ms, 2 failed, 1 refused
                ResourceMutation: resend after 80000 ms, 2 failed, 1 refused
                ResourceMutation: resend after 90000 ms, 2 failed, 1 refused
                ResourceConflict: restart after 0 ms, 2 failed, 1 refused
                ResourceConflict: restart after 80000 ms, 2 failed, 1 refused
                ResourceConflict: restart after 90000 ms, 2 failed, 1 refused
                ApiServerUnavailable: park for 1613 ms, 1 failed, 2 refused
                ApiServerUnavailable: park for 80000 ms, 1 failed, 2 refused
                ApiServerUnavailable: park for 90000 ms, 1 failed, 2 refused
                ResourceGeneric: restart after 80000 ms, 2 failed, 1 refused
                ResourceGeneric: restart after 7200000 ms, 2 failed, 1 refused
            "#]],
        );
    }
}
