//! Answers the requests of a [suspended](crate::rounds) handler, and calls it again.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Run, Step};
use crate::fault::{Fault, FaultKind};
use crate::handler::{HandlerInput, HandlerOutput};
use crate::metric::{self, Sample};
use crate::output::{self, invalid, unsupported};
use crate::plan::{self, EarlierSuccesses, Plan, PlannedAction};
use crate::request::{OnError, Request, Requests, SinkName};
use crate::result::{RequestResult, ResultEntry};
use crate::rounds::member_of;
use crate::text::quoted;
use crate::time::Timestamp;

/// The rounds of the current handler. A failure discards them, and [`outside`](super::outside) decides which answers the retry keeps.
#[derive(Debug, Clone, Default)]
pub(super) struct Rounds {
    count: usize,
    /// True if the latest round has writes instead of reads.
    is_writing: bool,
    answers: Vec<(String, ResultEntry)>,
    /// The samples of metrics that the handler passed to `send`. They count with its final output.
    pub(super) samples: Vec<Sample>,
}

impl Run {
    /// Returns whether the requests in progress are the `reads` of a handler.
    #[must_use]
    pub fn is_reading(&self) -> bool {
        self.rounds
            .as_ref()
            .map_or(self.pipeline.is_some(), |rounds| !rounds.is_writing)
    }

    /// Returns whether the next call repeats a suspended one.
    #[must_use]
    pub const fn is_suspended(&self) -> bool {
        self.rounds.is_some()
    }

    /// Adds the answers of all rounds to an input. Nothing else changes, so the handler repeats its path up to the suspension.
    pub(super) fn add_answers(&self, input: &mut HandlerInput) {
        if let Some(rounds) = &self.rounds {
            let last = input.last.get_or_insert_default();
            last.request_results.extend_from_slice(&rounds.answers);
        }
    }

    /// Executes the requests of a suspended call, and ignores the rest of its output.
    pub(super) fn on_suspension(&mut self, output: HandlerOutput, now: Timestamp) -> Step {
        match self.plan_round(output, now) {
            Ok(plan) => self.execute(Arc::new(plan), now),
            Err(fault) => self.refuse_output(fault),
        }
    }

    fn plan_round(&mut self, output: HandlerOutput, now: Timestamp) -> Result<Plan, Fault> {
        let limit = self.configurator.max_rounds;
        let rounds = self.rounds.get_or_insert_default();
        rounds.count += 1;
        if rounds.count > limit {
            return Err(invalid(format!(
                "the handler needs more than {limit} rounds of requests; read several objects together, or raise limits.rounds"
            )));
        }
        rounds.is_writing = output.reads.is_empty();
        let requests = if rounds.is_writing {
            output.requests.resource_requests
        } else {
            output.reads
        };
        let answered: BTreeSet<&String> = rounds.answers.iter().map(|(name, _)| name).collect();
        for request in &requests {
            let reason = if answered.contains(&request.name) {
                "already has an answer"
            } else if request.group_by.is_some() || request.on_error == Some(OnError::DropError) {
                "needs its own answer, so it cannot have `group-by` or `drop-error`"
            } else {
                continue;
            };
            return Err(invalid(format!(
                "the request {} {reason}",
                quoted(&request.name)
            )));
        }
        match rounds.is_writing {
            true => self.plan_writes(requests, now),
            false => self.plan_reads(requests, now),
        }
    }

    /// Plans the `reads` of an output. A member counts as absent unless the host replaces its result.
    pub(super) fn plan_reads(&self, reads: Vec<Request>, now: Timestamp) -> Result<Plan, Fault> {
        output::check_reads(&reads, self.output_rules(&self.keys()))?;
        let mut plan = self.plan_parallel(reads, &self.successes)?;
        for step in plan
            .steps
            .iter_mut()
            .filter(|step| member_of(&step.request).is_some())
        {
            if self.configurator.sets.is_none() {
                return Err(unsupported(
                    "reading a member needs `spec.sets`, which the Configurator does not have"
                        .to_owned(),
                ));
            }
            step.action = empty_answer(&step.request, SinkName::Kubernetes, now);
        }
        Ok(plan)
    }

    fn plan_writes(&mut self, writes: Vec<Request>, now: Timestamp) -> Result<Plan, Fault> {
        let keys = self.keys();
        let rules = self.output_rules(&keys);
        if self.pipeline.is_some() || rules.is_once {
            return Err(unsupported("`send` is not valid in a pipeline or in a node with `once`; return the request in the output".to_owned()));
        }
        output::check_parallel(&writes, rules)?;
        let mut plan = self.plan_parallel(writes, &self.successes)?;
        let samples = &mut self.rounds.get_or_insert_default().samples;
        for step in &mut plan.steps {
            if metric::report_of(&step.request).is_some() {
                metric::extract(
                    &mut vec![step.request.clone()],
                    samples,
                    self.configurator.max_requests,
                );
                step.action = empty_answer(&step.request, SinkName::Extension, now);
            }
        }
        Ok(plan)
    }

    fn plan_parallel(
        &self,
        resource_requests: Vec<Request>,
        successes: &EarlierSuccesses,
    ) -> Result<Plan, Fault> {
        let requests = Requests {
            resource_requests,
            ..Requests::default()
        };
        self.plan_of(requests, successes)
            .map_err(output::invalid_request)
    }

    /// Calls the suspended handler again with these results, unless one is an uncaught failure.
    pub(super) fn on_answers(&mut self, mut plan: Arc<Plan>, results: Vec<RequestResult>) -> Step {
        if self.is_reading() {
            // Absence is an answer. Other faults keep their reactions.
            for (index, result) in results.iter().enumerate() {
                let is_absent = result
                    .error
                    .as_ref()
                    .is_some_and(|fault| fault.kind == FaultKind::ResourceNotFound);
                if is_absent
                    && let Some(step) = Arc::make_mut(&mut plan).steps.get_mut(index)
                    && step.request.on_error.is_none()
                {
                    step.on_error = OnError::CatchError;
                }
            }
        } else {
            // A later round may fail, and its resend must not repeat these writes.
            plan::record_successes(&plan, &results, &mut self.successes);
            for (request, apply) in output::apply_requests(&plan) {
                if self.successes.contains_key(&request.name) {
                    let phase = self.phase().to_owned();
                    self.applied.insert(output::apply_target(apply), phase);
                }
            }
        }
        let concluded = self.confine_failures(&plan, plan::conclude(&plan, results, false, false));
        if let Some(failure) = concluded.failure {
            return self.handle_failure(failure);
        }
        self.rounds
            .get_or_insert_default()
            .answers
            .extend(concluded.entries);
        self.call()
    }

    /// Discards the rounds of a failed attempt, so that the next attempt may repeat their applies.
    pub(super) fn abort_rounds(&mut self) {
        self.rounds = None;
        self.reads.discard_attempt();
        let phase = self.phase().to_owned();
        self.applied.retain(|_, applied_by| *applied_by != phase);
    }
}

/// Returns the action for a request that succeeds without reaching its sink.
fn empty_answer(request: &Request, sink: SinkName, now: Timestamp) -> PlannedAction {
    PlannedAction::Keep(RequestResult {
        request_name: request.name.clone(),
        sink,
        is_declarative: false,
        query_objects: Vec::new(),
        created: now,
        finished: Some(now),
        error: None,
        http_response: None,
    })
}
