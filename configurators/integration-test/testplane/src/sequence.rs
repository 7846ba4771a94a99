//! The progress of a list of steps.

use std::collections::BTreeMap;
use std::task::Poll;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::conclusion::{Conclusion, Verdict};
use crate::context::Context;
use crate::step::Step;
use crate::step_run::StepRun;
use crate::steps::Steps;

/// The maximum size of one list of steps in the status, in bytes. By default, the host allows 64 KiB for the whole status.
const MAX_STATUS_SIZE: usize = 14 << 10;
/// The maximum number of passed steps whose state the sequence keeps. The status has no room for more.
const MAX_PASSED_STEPS: usize = 64;
/// The maximum number of steps in the status that have not started. The status has no room for more.
const MAX_LATER_STEPS: usize = 256;

/// The order in which steps run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
pub enum Order {
    /// Each step starts after the one before has passed.
    #[default]
    Sequential,
    /// All steps perform their actions before any step checks its expectations.
    Parallel,
    /// Each step starts after the one before has finished, even if that step failed.
    #[serde(skip)]
    ContinueOnFailure,
}

/// The first step that failed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Failure {
    /// The name of the step.
    pub step: String,
    /// The conclusion of the step. The message names the step.
    pub conclusion: Conclusion,
}

impl Failure {
    /// Creates the failure of a step.
    #[must_use]
    pub fn new(step: &str, conclusion: Conclusion) -> Self {
        Self {
            step: step.to_owned(),
            conclusion: conclusion.at(step),
        }
    }
}

/// The states of a list of steps. Each call serializes the sequence. To stay small, the sequence omits steps that passed long ago and steps
/// that have not started.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Sequence {
    /// The number of passed steps that the sequence has dropped from the start of `runs`.
    dropped: usize,
    runs: Vec<StepRun>,
    current: usize,
    is_flaky: bool,
}

impl Sequence {
    /// Advances the steps, and publishes their Events. When the steps have finished, returns the first failure, if any.
    ///
    /// `field` is the field of the status that shows the steps.
    pub fn advance(
        &mut self,
        field: &str,
        steps: &Steps,
        order: Order,
        context: &mut Context<'_>,
    ) -> Poll<Option<Failure>> {
        let (first, count, input) = (self.dropped, steps.count(), context.client.input);
        let id = |index: usize| format!("{field}/{index}");
        let is_parallel = order == Order::Parallel;
        if is_parallel {
            for index in first..count {
                with_step(
                    self.run(index),
                    steps,
                    index,
                    context,
                    |run, step, context| run.act(&id(index), step, context),
                );
            }
        }
        let has_acted = |run: &StepRun| run.is_applied() || run.verdict().is_some();
        if !is_parallel || self.runs.iter().all(has_acted) {
            for index in first..count {
                let run = self.run(index);
                with_step(run, steps, index, context, |run, step, context| {
                    let _ = run.advance(&id(index), step, context);
                });
                match (order, run.verdict()) {
                    (Order::Parallel, _) | (_, Some(Verdict::Passed)) => {}
                    (Order::ContinueOnFailure, Some(_)) => {}
                    _ => break,
                }
            }
        }
        let failed = (first..)
            .zip(&self.runs)
            .find_map(|(index, run)| Some((index, run.failure()?.clone())));
        if let Some((index, _)) = &failed
            && order != Order::ContinueOnFailure
        {
            // One skipped run stands for all steps that have not started.
            self.run((index + 1).min(count - 1));
            for (index, run) in (first..).zip(&mut self.runs) {
                run.skip(&id(index), context);
            }
        }
        let failure =
            failed.map(|(index, conclusion)| Failure::new(&steps.name(index, input), conclusion));
        let passed = self.runs.iter().take_while(|run| has_passed(run)).count();
        self.current = (first + passed).min(count.saturating_sub(1));
        self.is_flaky |= self.runs.iter().any(StepRun::is_flaky);
        let is_finished = self.runs.iter().all(|run| run.verdict().is_some());
        if is_finished || !context.client.needs_another_read_round() {
            self.report(field, steps, context);
        }
        let last_started = self.runs.iter().rposition(StepRun::has_started);
        self.runs.truncate(last_started.map_or(0, |last| last + 1));
        self.dropped += self
            .runs
            .drain(..passed.saturating_sub(MAX_PASSED_STEPS))
            .count();
        if is_finished {
            Poll::Ready(failure)
        } else {
            Poll::Pending
        }
    }

    /// Returns the state of a step that the sequence has not dropped. Adds the state if it is missing.
    fn run(&mut self, index: usize) -> &mut StepRun {
        let position = index - self.dropped;
        self.runs
            .resize_with(self.runs.len().max(position + 1), StepRun::default);
        &mut self.runs[position]
    }

    /// Reports as many steps as fit. Failed steps have priority, followed by the steps nearest to the current one.
    fn report(&self, field: &str, steps: &Steps, context: &mut Context<'_>) {
        let pending = StepRun::default();
        let skipped = self
            .runs
            .last()
            .filter(|run| run.verdict() == Some(Verdict::Skipped));
        let later = std::iter::repeat_n(skipped.unwrap_or(&pending), MAX_LATER_STEPS);
        let mut order =
            Vec::from_iter((self.dropped..steps.count()).zip(self.runs.iter().chain(later)));
        let current = self.current;
        order.sort_by_key(|(index, run)| (run.failure().is_none(), index.abs_diff(current)));
        let (mut included, mut size) = (BTreeMap::new(), 0);
        for (index, run) in order {
            let mut status = run.status(context);
            if let Value::Object(fields) = &mut status {
                fields.retain(|_, value| !value.is_null());
                fields.insert(
                    "name".to_owned(),
                    json!(steps.name(index, context.client.input)),
                );
                fields.insert("index".to_owned(), json!(index));
            }
            size += status.to_string().len();
            if size > MAX_STATUS_SIZE {
                break;
            }
            included.insert(index, status);
        }
        let statuses = Vec::from_iter(included.into_values());
        context.set_status(field, (!statuses.is_empty()).then_some(statuses));
    }

    /// Returns the index of the first step that has not passed, or the last index if all have passed.
    #[must_use]
    pub const fn current(&self) -> usize {
        self.current
    }

    /// Returns the number of steps that have passed.
    #[must_use]
    pub fn passed(&self) -> usize {
        self.dropped + self.runs.iter().filter(|run| has_passed(run)).count()
    }

    /// Returns whether a step passed only after a retry.
    #[must_use]
    pub const fn is_flaky(&self) -> bool {
        self.is_flaky
    }
}

fn has_passed(run: &StepRun) -> bool {
    run.verdict() == Some(Verdict::Passed)
}

/// Calls `advance` for a step that has not finished. Publishes an Event if the step starts or finishes.
fn with_step(
    run: &mut StepRun,
    steps: &Steps,
    index: usize,
    context: &mut Context<'_>,
    advance: impl FnOnce(&mut StepRun, &Step, &mut Context<'_>),
) {
    if run.verdict().is_some() {
        return;
    }
    let Some(step) = steps.get(index, context.client.input) else {
        let message = "the stored step is unreadable; create the test again";
        return run.finish(Conclusion::invalid(message), context);
    };
    if !run.has_started() {
        context.event("StepStarted", &step.name);
    }
    advance(run, &step, context);
    match (run.verdict(), run.failure()) {
        (_, Some(failure)) => {
            context.warning("StepFailed", &failure.clone().at(&step.name).message)
        }
        (Some(_), None) => context.event("StepSucceeded", &step.name),
        (None, None) => {}
    }
}
