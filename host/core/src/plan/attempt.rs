//! One attempt to execute a plan with the strategy `graph`.

use super::dispatch::{Dispatch, StepState};
use super::{AwaitedStep, Plan, PlannedAction, PlannedStep, failed, is_uncaught, not_sent};
use crate::authorization::AuthorizedOperation;
use crate::graph::order::Order;
use crate::result::RequestResult;
use crate::run::UnreadyPlan;
use crate::time::Timestamp;

/// The result of a step in an attempt.
#[derive(Debug, Clone, PartialEq)]
pub enum StepEnd {
    /// The step succeeded, and the host may send its dependents.
    Ready(RequestResult),
    /// The step succeeded, but its object is not ready.
    Unready {
        /// The result of the request.
        result: RequestResult,
        /// A hash of the object's status at the time of the write. See [`AwaitedStep::written_status`].
        written_status: Option<u64>,
        /// The reason why the object is not ready.
        reason: String,
    },
    /// The object does not exist, so the host sends the request again later. The string gives the reason.
    Absent(String),
    /// The step failed.
    Failed(RequestResult),
}

/// The outcome of an attempt.
#[derive(Debug, Clone, PartialEq)]
pub enum AttemptOutcome {
    /// The plan has finished. Holds one result for each step, in order.
    Finished(Vec<RequestResult>),
    /// Some requests wait for objects to become ready.
    Unready(Box<UnreadyPlan>),
}

/// One attempt to execute a plan with the strategy `graph`. It identifies steps by index.
#[derive(Debug)]
pub struct Attempt<'a> {
    steps: &'a [PlannedStep],
    order: &'a Order,
    dispatch: Dispatch<'a>,
    ends: Vec<Option<StepEnd>>,
}

impl<'a> Attempt<'a> {
    /// Starts an attempt with the steps and the order of a plan.
    #[must_use]
    pub fn new(steps: &'a [PlannedStep], order: &'a Order) -> Self {
        Self {
            dispatch: Dispatch::new(order),
            ends: vec![None; steps.len()],
            steps,
            order,
        }
    }

    /// Returns the next step to execute, and returns each step only once. Returns `None` if no step can start until another ends.
    pub fn next_step(&mut self) -> Option<(usize, &'a PlannedStep)> {
        let index = self.dispatch.next_index()?;
        Some((index, self.steps.get(index)?))
    }

    /// Records the result of a step.
    pub fn end(&mut self, index: usize, end: StepEnd) {
        let state = match &end {
            StepEnd::Ready(_) => StepState::Ready,
            StepEnd::Unready { .. } | StepEnd::Absent(_) => StepState::Unready,
            StepEnd::Failed(_) => StepState::Failed,
        };
        if let Some(known) = self.ends.get_mut(index) {
            *known = Some(end);
        }
        self.dispatch.end(index, state);
    }

    /// Ends the attempt. An uncaught failure also ends the wait for objects, because waiting could no longer change the outcome.
    #[must_use]
    pub fn finish(self, now: Timestamp) -> AttemptOutcome {
        let culprit = self.steps.iter().zip(&self.ends).find(
            |(step, end)| matches!(end, Some(StepEnd::Failed(result)) if is_uncaught(step, result)),
        );
        let waits = |state: &StepState| matches!(state, StepState::Unready | StepState::Unsent);
        let is_waiting = self.dispatch.states().iter().any(waits);
        match culprit {
            None if is_waiting => AttemptOutcome::Unready(Box::new(self.unready_plan(now))),
            culprit => {
                let culprit = culprit.map_or("", |(step, _)| &*step.request.name);
                AttemptOutcome::Finished(self.results(culprit, now))
            }
        }
    }

    fn results(&self, culprit: &str, now: Timestamp) -> Vec<RequestResult> {
        let ended = self.results_so_far(now);
        let result = |(step, ended): (&PlannedStep, Option<RequestResult>)| {
            ended.unwrap_or_else(|| failed(&step.request, not_sent(culprit), now))
        };
        self.steps.iter().zip(ended).map(result).collect()
    }

    /// Returns the result of each step, or `None` for a step that has no result yet.
    fn results_so_far(&self, now: Timestamp) -> Vec<Option<RequestResult>> {
        let states = self.dispatch.states().iter();
        let steps = self.steps.iter().zip(&self.ends).zip(states);
        let result = |((step, end), state): ((&PlannedStep, &Option<StepEnd>), &StepState)| match (
            end, state,
        ) {
            (Some(StepEnd::Ready(result) | StepEnd::Failed(result)), _)
            | (Some(StepEnd::Unready { result, .. }), _) => Some(result.clone()),
            (None, StepState::BlockedBy(culprit)) => {
                let culprit = self.steps.get(*culprit);
                let culprit = culprit.map_or("", |step| &step.request.name);
                Some(failed(&step.request, not_sent(culprit), now))
            }
            (Some(StepEnd::Absent(_)) | None, _) => None,
        };
        steps.map(result).collect()
    }

    fn unready_plan(&self, now: Timestamp) -> UnreadyPlan {
        let steps = || self.steps.iter().zip(&self.ends);
        let reason = steps().find_map(|(step, end)| {
            let reason = end.as_ref()?.reason()?;
            Some(format!("request {:?}: {reason}", step.request.name))
        });
        let is_deleted = |(step, end): (&PlannedStep, &Option<StepEnd>)| {
            let is_unready = matches!(end, Some(StepEnd::Unready { .. }));
            is_unready && is_sent(step) && step.request.operation.deletes_object()
        };
        let next_steps = steps().zip(self.results_so_far(now));
        let next_steps = next_steps.map(|((step, end), result)| PlannedStep {
            action: next_action(&step.action, end.as_ref(), result),
            request: step.request.clone(),
            on_error: step.on_error,
        });
        UnreadyPlan {
            plan: Plan {
                is_serial: false,
                order: Some(self.order.clone()),
                steps: next_steps.collect(),
            },
            reason: reason.unwrap_or_default(),
            has_progressed: steps().any(|(step, end)| has_progressed(step, end.as_ref())),
            reads_immediately: steps().any(is_deleted),
        }
    }
}

impl StepEnd {
    /// Returns the reason why the step's dependents must wait, or `None` if they need not wait.
    fn reason(&self) -> Option<&str> {
        match self {
            Self::Unready { reason, .. } | Self::Absent(reason) => Some(reason),
            Self::Ready(_) | Self::Failed(_) => None,
        }
    }
}

const fn is_sent(step: &PlannedStep) -> bool {
    matches!(step.action, PlannedAction::Send(_))
}

/// Returns whether a step made progress in this attempt.
fn has_progressed(step: &PlannedStep, end: Option<&StepEnd>) -> bool {
    match end {
        Some(StepEnd::Unready { .. }) => is_sent(step),
        Some(StepEnd::Ready(_)) => !matches!(step.action, PlannedAction::Keep(_)),
        Some(StepEnd::Absent(_) | StepEnd::Failed(_)) | None => false,
    }
}

/// Returns the action for a step in the next attempt.
fn next_action(
    action: &PlannedAction,
    end: Option<&StepEnd>,
    result: Option<RequestResult>,
) -> PlannedAction {
    match (end, sent_operation(action), result) {
        (Some(StepEnd::Unready { written_status, .. }), Some(sent), Some(result)) => {
            PlannedAction::Await(Box::new(AwaitedStep {
                sent: sent.clone(),
                result,
                written_status: *written_status,
            }))
        }
        (_, _, Some(result)) => PlannedAction::Keep(result),
        (Some(StepEnd::Absent(_)), Some(sent), None) => PlannedAction::Send(Box::new(sent.clone())),
        (_, _, None) => action.clone(),
    }
}

fn sent_operation(action: &PlannedAction) -> Option<&AuthorizedOperation> {
    match action {
        PlannedAction::Send(sent) => Some(sent),
        PlannedAction::Await(awaited) => Some(&awaited.sent),
        PlannedAction::Keep(_) | PlannedAction::Refuse(_) => None,
    }
}
