//! One round of a test: its steps, its final expectations, and its teardown.

use std::task::{Poll, ready};

use serde::{Deserialize, Serialize};
use testplane::{Context, Failure, Millis, Order, Sequence, Step, StepRun, Teardown};

use crate::spec::Spec;

/// The time for the final expectations, in seconds.
const DEFAULT_FINAL_TIMEOUT: u32 = 300;

#[derive(Default, Serialize, Deserialize)]
pub struct Round {
    pub started: Millis,
    pub started_at: String,
    pub steps: Sequence,
    expectations: StepRun,
    catch: Sequence,
    teardown: Teardown,
}

impl Round {
    /// Starts a round, and removes the results of the one before from the status.
    pub fn start(context: &mut Context<'_>) -> Self {
        for field in ["finalExpectations", "catch", "finally", "leaks"] {
            context.set_status(field, ());
        }
        Self {
            started: context.clock().now(),
            started_at: context.clock().timestamp(),
            ..Self::default()
        }
    }

    /// Advances the round. Returns its first failure, or `None`, once it is over.
    pub fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<Option<Failure>> {
        let steps = self.steps.advance("steps", &spec.steps, spec.mode, context);
        context.set_status("currentStepIndex", self.steps.current());
        let failure = match ready!(steps) {
            None if !spec.expectations.is_empty() => ready!(self.expect(spec, context)),
            failure => failure,
        };
        if failure.is_some() {
            ready!(
                self.catch
                    .advance("catch", &spec.catch, Order::Regardless, context)
            );
        }
        let teardown = ready!(
            self.teardown
                .advance(&spec.teardown, failure.is_none(), context)
        );
        Poll::Ready(failure.or(teardown))
    }

    /// Checks the final expectations. By default they look at all objects that the steps have left.
    fn expect(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<Option<Failure>> {
        let step = Step {
            expectations: spec.expectations.clone(),
            timeout_seconds: spec
                .expectations
                .timeout_seconds
                .or(Some(DEFAULT_FINAL_TIMEOUT)),
            subjects: context.subjects_left_by(&spec.steps),
            ..Step::default()
        };
        let had_finished = self.expectations.verdict().is_some();
        let outcome = self.expectations.advance("expectations", &step, context);
        context.set_status("finalExpectations", self.expectations.status(context));
        let failure = ready!(outcome);
        if !had_finished {
            context.report_expectations(failure.as_ref());
        }
        Poll::Ready(failure.map(|failure| Failure::new("expectations", failure)))
    }
}
