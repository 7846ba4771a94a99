//! One round of a test: its steps, its final expectations, and its teardown.

use std::task::{Poll, ready};

use serde::{Deserialize, Serialize};
use testplane::{Context, Failure, Millis, Order, Sequence, Stall, Step, StepRun, Teardown};

use crate::spec::Spec;

/// The default timeout of the final expectations, in seconds.
const DEFAULT_FINAL_TIMEOUT: u32 = 300;
/// The name of the final expectations in messages and requests.
const FINAL: &str = "expectations";

#[derive(Default, Serialize, Deserialize)]
pub struct Round {
    pub started: Millis,
    pub started_at: String,
    pub steps: Sequence,
    expectations: StepRun,
    /// True once the round has taken the baselines (initial measurements) of the final expectations.
    is_counting: bool,
    has_artifacts: bool,
    catch: Sequence,
    teardown: Teardown,
}

impl Round {
    /// Starts a round, and removes the results of the previous round from the status.
    pub fn start(context: &mut Context<'_>) -> Self {
        for field in ["finalExpectations", "catch", "finally", "leaks"] {
            context.set_status(field, ());
        }
        context.reset_faults();
        Self {
            started: context.clock().now(),
            started_at: context.clock().timestamp(),
            ..Self::default()
        }
    }

    /// Advances the round. When the round is over, returns its first failure, if any.
    pub fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<Option<Failure>> {
        if !self.is_counting {
            // Handle only `Pending` here. Any other `Stall` occurs again when the final expectations run, and the round handles it then.
            let expectations = context
                .variables()
                .render(&spec.expectations)
                .unwrap_or_default();
            if expectations.start_counting(FINAL, context) == Err(Stall::Pending) {
                return Poll::Pending;
            }
            self.is_counting = true;
        }
        let steps = self.steps.advance("steps", &spec.steps, spec.mode, context);
        context.set_status("currentStepIndex", self.steps.current());
        let failure = match ready!(steps) {
            None if !spec.expectations.is_empty() => ready!(self.expect(spec, context)),
            failure => failure,
        };
        let unused_fault = ready!(context.clear_faults());
        if let Some(failure) = &failure {
            if !self.has_artifacts {
                let step = spec
                    .steps
                    .all(context)
                    .iter()
                    .find(|step| step.name == failure.step)
                    .cloned();
                let subjects =
                    context.subjects_of(&step.unwrap_or_else(|| final_step(spec, context)));
                ready!(context.collect_artifacts(&subjects));
                self.has_artifacts = true;
            }
            ready!(
                self.catch
                    .advance("catch", &spec.catch, Order::ContinueOnFailure, context)
            );
        }
        let teardown = ready!(
            self.teardown
                .advance(&spec.teardown, failure.is_none(), context)
        );
        Poll::Ready(failure.or(teardown).or(unused_fault))
    }

    /// Checks the final expectations.
    fn expect(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<Option<Failure>> {
        let had_finished = self.expectations.verdict().is_some();
        let outcome = match had_finished {
            true => self.expectations.outcome(),
            false => self
                .expectations
                .advance(FINAL, &final_step(spec, context), context),
        };
        context.set_status("finalExpectations", self.expectations.status(context));
        let failure = ready!(outcome);
        if !had_finished {
            context.report_expectations(failure.as_ref());
        }
        Poll::Ready(failure.map(|failure| Failure::new(FINAL, failure)))
    }
}

/// Returns the final expectations as a step. By default, they check all objects that remain after the steps.
fn final_step(spec: &Spec, context: &Context<'_>) -> Step {
    Step {
        expectations: spec.expectations.clone(),
        timeout_seconds: spec
            .expectations
            .timeout_seconds
            .or(Some(DEFAULT_FINAL_TIMEOUT)),
        subjects: context.remaining_subjects(&spec.steps.all(context)),
        ..Step::default()
    }
}
