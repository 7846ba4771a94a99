//! The periodic checks of the target.

use serde::{Deserialize, Serialize};
use testplane::{
    Conclusion, Context, Expectation, ExpectationResult, Expectations, Millis, Selector, Stall,
    Verdict, seconds,
};

use crate::spec::Spec;

/// The default interval between two checks, in seconds.
const DEFAULT_INTERVAL: u32 = 10;
/// The default number of consecutive failed checks that fail the test.
const DEFAULT_THRESHOLD: u32 = 3;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CheckSpec {
    interval_seconds: u32,
    failure_threshold: u32,
    #[serde(flatten)]
    pub expectations: Expectations,
}

/// The checks so far.
#[derive(Default, Serialize, Deserialize)]
pub struct Checks {
    status: Status,
    next: Millis,
    last_failure: Option<Conclusion>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    check_count: u32,
    pass_count: u32,
    fail_count: u32,
    consecutive_failures: u32,
    last_check_time: String,
    last_results: Vec<ExpectationResult>,
}

impl Checks {
    /// Runs a check if one is due.
    ///
    /// # Errors
    /// Returns [`Stall::Pending`] during a check, [`Stall::Refused`] if a permission is missing, and [`Stall::Final`] when the test has
    /// failed.
    pub fn advance(
        &mut self,
        test: &Spec,
        target: &[Selector],
        context: &mut Context<'_>,
    ) -> Result<(), Stall> {
        if !context.clock().has_reached(self.next) {
            return Ok(());
        }
        let spec = test.periodic_check();
        let mut expectations =
            (context.variables().render(&spec.expectations)).map_err(Stall::invalid)?;
        if expectations.is_empty() {
            expectations.all_of.push(Expectation::exists());
        }
        let results = &mut self.status.last_results;
        let (failure, is_final) = match expectations.evaluate("check", target, results, context) {
            Ok(()) => (None, false),
            Err(stall @ (Stall::Pending | Stall::Refused(_))) => return Err(stall),
            Err(Stall::Unmet(failure)) => (Some(failure), false),
            Err(Stall::Final(failure)) => (Some(failure), true),
        };
        self.record(failure.as_ref(), context);
        if test.health_check.is_some() {
            context.set_status("healthCheckStatus", &self.status);
        }
        self.next =
            context.clock().now() + seconds(or_default(spec.interval_seconds, DEFAULT_INTERVAL));
        context.clock().has_reached(self.next);
        let failures = self.status.consecutive_failures;
        match failure {
            Some(failure) if is_final => Err(Stall::Final(failure)),
            Some(Conclusion {
                verdict, message, ..
            }) if failures >= or_default(spec.failure_threshold, DEFAULT_THRESHOLD) => {
                let message = format!("{failures} checks failed in a row: {message}");
                Err(Stall::Final(Conclusion::new(
                    verdict,
                    "ExpectationsFailed",
                    message,
                )))
            }
            _ => Ok(()),
        }
    }

    fn record(&mut self, failure: Option<&Conclusion>, context: &mut Context<'_>) {
        self.last_failure = failure.cloned();
        let status = &mut self.status;
        // To limit the Events of a long test, a passed check publishes one only if it is the first check or follows a failure.
        if failure.is_some() || status.check_count == 0 || status.consecutive_failures > 0 {
            context.report_expectations(failure);
        }
        status.check_count += 1;
        status.pass_count += u32::from(failure.is_none());
        status.fail_count += u32::from(failure.is_some());
        status.consecutive_failures = failure.map_or(0, |_| status.consecutive_failures + 1);
        status.last_check_time = context.clock().timestamp();
        context.set_status("expectationsStatus", &status);
    }

    /// Returns the conclusion of a test whose duration has elapsed.
    pub fn conclusion(&self) -> Conclusion {
        let Status {
            pass_count,
            check_count,
            ..
        } = self.status;
        let message = format!("{pass_count} of {check_count} checks passed");
        match (pass_count, &self.last_failure) {
            (0, Some(failure)) => {
                let message = format!("{message}: {}", failure.message);
                Conclusion::new(failure.verdict, "ExpectationsFailed", message)
            }
            (0, None) => Conclusion::new(Verdict::Inconclusive, "NoData", message),
            _ => Conclusion::new(Verdict::Passed, "Succeeded", message),
        }
    }
}

/// Returns `value`, or `default` if `value` is zero.
const fn or_default(value: u32, default: u32) -> u32 {
    if value == 0 { default } else { value }
}
