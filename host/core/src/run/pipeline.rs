//! Calls the steps of a pipeline and executes their reads. The merged output then continues like the output of a single handler.
//!
//! A *pipeline* is a sequence of handlers (steps) that edit one plan before the host executes it.

use std::sync::Arc;

use super::identity::handler_seed;
use super::input::overlaid;
use super::{Chain, Run, Step};
use crate::fault::Fault;
use crate::handler::{Cause, HandlerInput, HandlerOutput, HandlerState, Outcome};
use crate::module::RunModule;
use crate::output::invalid;
use crate::pipeline::draft::Draft;
use crate::pipeline::{HandlerRef, MAX_READ_ROUNDS, MIN_REQUEUE, PipelineStep};
use crate::plan::{self, Plan};
use crate::request::Request;
use crate::result::RequestResult;
use crate::time::Timestamp;

/// The progress of a pipeline. A failure discards it, so every attempt starts at the first step and reads again.
#[derive(Debug, Clone, Default)]
pub(super) struct PipelineRun {
    /// The index of the current step.
    step: usize,
    /// The number of calls of the current step that returned reads.
    rounds: u32,
    /// The current step's private data, and the results of its latest reads.
    last: Option<HandlerState>,
    draft: Draft,
}

impl Run {
    /// Returns the step whose call or reads are in progress. Returns `None` if the phase has a single handler, or if
    /// the pipeline has produced its plan.
    #[must_use]
    pub fn pipeline_step(&self) -> Option<&PipelineStep> {
        self.steps().get(self.pipeline.as_ref()?.step)
    }

    /// Returns the module of the current step, if the step names one in `spec.modules`.
    #[must_use]
    pub fn step_module(&self) -> Option<&RunModule> {
        self.configurator
            .modules
            .get(self.pipeline_step()?.module.as_ref()?)
    }

    /// Returns the module for the current call.
    #[must_use]
    pub fn called_module(&self) -> &RunModule {
        self.step_module().unwrap_or(&self.module)
    }

    /// Returns the time at which a handler wants the objects to run again. Always `None` in a machine, which schedules its leaves itself.
    #[must_use]
    pub fn requeue_at(&self) -> Option<Timestamp> {
        self.requeue_at
    }

    pub(super) fn steps(&self) -> &[PipelineStep] {
        self.handler().map_or(&[], HandlerRef::steps)
    }

    /// Turns the input of the phase into the input of the current step.
    pub(super) fn adapt_to_step(&self, input: &mut HandlerInput) {
        let Some((pipeline, step)) = self.pipeline.as_ref().zip(self.pipeline_step()) else {
            return;
        };
        input.plan = Some(pipeline.draft.plan());
        pipeline.draft.pass_to(&mut input.pass_through_args);
        let context = &mut input.context;
        context.node = format!("{}/{}", context.node, step.name);
        context.entry = context.entry.saturating_add(pipeline.rounds);
        context.seed = handler_seed(&self.id, &context.node, context.entry);
        context.parameters = overlaid(&context.parameters, step.parameters.as_slice());
        if let Some(round) = &pipeline.last {
            context.cause = Cause::Again;
            let last = input.last.get_or_insert_default();
            last.data = round.data.clone().or(last.data.take());
            last.request_results.clone_from(&round.request_results);
        }
    }

    /// Continues with the output of the current step.
    pub(super) fn on_step(&mut self, output: HandlerOutput, now: Timestamp) -> Step {
        self.try_step(output, now)
            .unwrap_or_else(|fault| self.refuse_output(fault))
    }

    fn try_step(&mut self, mut output: HandlerOutput, now: Timestamp) -> Result<Step, Fault> {
        let reads = std::mem::take(&mut output.reads);
        if !reads.is_empty() {
            return self.read(reads, output, now);
        }
        match output.outcome {
            // Discard the plan, with the statuses and Events that describe it.
            Outcome::Failed(_) => {
                output.remove_from_plan.clear();
                return Ok(self.on_output(output, false, now));
            }
            Outcome::Done | Outcome::Again(_) | Outcome::Wait(_) | Outcome::Stop => {}
        }
        let (stops, steps) = (output.outcome == Outcome::Stop, self.steps().len());
        let pipeline = self.merge(output)?;
        pipeline.step += 1;
        pipeline.rounds = 0;
        pipeline.last = None;
        let has_more = pipeline.step < steps;
        Ok(match has_more && !stops {
            true => self.call(),
            false => self.end_pipeline(has_more, now),
        })
    }

    fn merge(&mut self, output: HandlerOutput) -> Result<&mut PipelineRun, Fault> {
        let pipeline = self.pipeline.get_or_insert_default();
        let is_first = pipeline.draft.is_empty();
        pipeline.draft.merge(output).map_err(invalid)?;
        // The host already checked the size of a single output when the handler returned it.
        if is_first {
            return Ok(pipeline);
        }
        let (size, limit) = (pipeline.draft.size(), self.configurator.limits.output_size);
        if size > limit {
            return Err(invalid(format!(
                "the merged output of the pipeline has {size} bytes; limits.outputSize allows {limit}"
            )));
        }
        Ok(pipeline)
    }

    /// Plans the reads of a call, and merges the rest of its output.
    fn read(
        &mut self,
        reads: Vec<Request>,
        mut rest: HandlerOutput,
        now: Timestamp,
    ) -> Result<Step, Fault> {
        if std::mem::take(&mut rest.outcome) != Outcome::Again(None) {
            return Err(invalid(
                "`reads` need the outcome `again`, without a delay".to_owned(),
            ));
        }
        let plan = self.plan_reads(reads, now)?;
        let data = rest.data.take();
        let pipeline = self.merge(rest)?;
        pipeline.rounds += 1;
        if pipeline.rounds > MAX_READ_ROUNDS {
            return Err(invalid(format!(
                "a step may return `reads` at most {MAX_READ_ROUNDS} times; return several reads in one call"
            )));
        }
        let last = pipeline.last.get_or_insert_default();
        last.data = data.or(last.data.take());
        Ok(self.execute(Arc::new(plan), now))
    }

    /// Calls the current step again, with the results of its reads.
    pub(super) fn on_reads(&mut self, plan: &Plan, results: Vec<RequestResult>) -> Step {
        // The plan may have requests for any object of a batch, so no object can leave the batch. The batch fails as a whole, and the queue
        // splits it.
        let concluded = self.confine_failures(plan, plan::conclude(plan, results, false, false));
        if let Some(failure) = concluded.failure {
            return self.handle_failure(failure);
        }
        let pipeline = self.pipeline.get_or_insert_default();
        pipeline.last.get_or_insert_default().request_results = concluded.entries;
        self.call()
    }

    fn end_pipeline(&mut self, is_partial: bool, now: Timestamp) -> Step {
        let mut output = self.pipeline.take().unwrap_or_default().draft.into_output();
        if let Some(set) = &mut output.desired {
            // A partial set deletes nothing, so it may be empty.
            set.allow_empty |= is_partial;
        }
        self.on_requeue(output, is_partial, now)
    }

    /// Continues with an output. In a chain, its outcome `again` becomes a requeue, or the wait of a cleanup.
    pub(super) fn on_requeue(
        &mut self,
        mut output: HandlerOutput,
        is_partial: bool,
        now: Timestamp,
    ) -> Step {
        if let (Outcome::Again(after), None) = (&output.outcome, &self.leaf) {
            // The handler has computed the delay from its own `now`, which an outage leaves behind.
            let at = (self.entered_at.after(after.unwrap_or_default())).max(now.after(MIN_REQUEUE));
            match self.chain {
                Chain::Phases => {
                    self.requeue_at = Some(self.requeue_at.map_or(at, |earlier| earlier.min(at)));
                }
                Chain::Deletion => self.outside.wait.until = Some(at),
            }
            output.outcome = Outcome::Done;
        }
        self.on_output(output, is_partial, now)
    }
}
