//! The progress of one step.

mod action;

use std::collections::BTreeSet;
use std::task::Poll;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::backoff::backoff;
use crate::clock::{Millis, seconds};
use crate::conclusion::{Conclusion, Stall, Verdict, all, truncate_message};
use crate::context::Context;
use crate::expectation::{ExpectationResult, Expectations};
use crate::field_path::{FieldPath, integer};
use crate::resource::Action;
use crate::selector::Selector;
use crate::step::Step;

/// The shortest wait between two checks. The wait grows with the time that the stage has taken.
const MIN_POLL: Millis = 100;
const MAX_POLL: Millis = 5_000;
/// The longest wait between two checks of `never` and `holdsSeconds`.
const MAX_FREQUENT_POLL: Millis = 1_000;
/// The time within which the API server must serve a kind whose definition the test has just applied.
const KIND_TIMEOUT: Millis = 10_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Stage {
    #[default]
    Pending,
    Act,
    Wait,
    Converge,
    Ready,
    Expect,
    Outputs,
    Finished,
}

/// The state of one step in one round. Each call reads and writes it, so the serialized form omits fields with default values.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct StepRun {
    #[serde(skip_serializing_if = "is_default")]
    stage: Stage,
    #[serde(skip_serializing_if = "is_default")]
    stage_since: Millis,
    #[serde(skip_serializing_if = "is_default")]
    deadline: Millis,
    #[serde(skip_serializing_if = "is_default")]
    next_poll: Millis,
    #[serde(skip_serializing_if = "is_default")]
    holds_since: Option<Millis>,
    /// True once the step has taken its baselines (initial measurements) and injected its fault.
    #[serde(skip_serializing_if = "is_default")]
    is_prepared: bool,
    /// The number of the manifest's objects that the step has written.
    #[serde(skip_serializing_if = "is_default")]
    written: usize,
    #[serde(skip_serializing_if = "is_default")]
    is_applied: bool,
    /// The number of consecutive checks or writes that failed because a permission is missing.
    #[serde(skip_serializing_if = "is_default")]
    refusals: u32,
    #[serde(skip_serializing_if = "is_default")]
    retries: u32,
    #[serde(skip_serializing_if = "is_default")]
    started_at: Option<String>,
    #[serde(skip_serializing_if = "is_default")]
    finished_at: Option<String>,
    #[serde(skip_serializing_if = "is_default")]
    waits_for: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    conclusion: Option<Conclusion>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    ready_results: Vec<ExpectationResult>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    results: Vec<ExpectationResult>,
    /// The deleted objects that still exist.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remaining: Vec<String>,
}

impl StepRun {
    /// Returns the state of a step that has passed.
    #[must_use]
    pub fn passed() -> Self {
        Self {
            stage: Stage::Finished,
            is_applied: true,
            conclusion: Some(Conclusion::new(Verdict::Passed, "Succeeded", "")),
            ..Self::default()
        }
    }

    /// Resets the step to its initial state.
    pub fn reset(&mut self, id: &str, context: &mut Context<'_>) {
        context.client.forget(id);
        context.client.forget_baselines(id);
        *self = Self::default();
    }

    /// Advances the step. When the step has finished, returns its failure, if any. `id` is unique among the steps in progress.
    pub fn advance(
        &mut self,
        id: &str,
        step: &Step,
        context: &mut Context<'_>,
    ) -> Poll<Option<Conclusion>> {
        self.advance_to(Stage::Finished, id, step, context);
        self.outcome()
    }

    /// Advances the step through its action only.
    pub(crate) fn act(&mut self, id: &str, step: &Step, context: &mut Context<'_>) {
        self.advance_to(Stage::Wait, id, step, context);
    }

    fn advance_to(&mut self, end: Stage, id: &str, step: &Step, context: &mut Context<'_>) {
        if self.stage == Stage::Pending {
            self.started_at = Some(context.clock().timestamp());
            self.start_attempt(step, context.clock().now());
        }
        if self.stage < end && context.clock().has_reached(self.next_poll) {
            self.run_stages(end, id, step, context);
        }
        if self.stage == Stage::Finished {
            context.client.forget_baselines(id);
        }
    }

    fn run_stages(&mut self, end: Stage, id: &str, step: &Step, context: &mut Context<'_>) {
        let step = match context.prepare(step, &format!("{id}/{}", self.retries)) {
            Ok(step) => step,
            Err(error) => return self.finish(Conclusion::invalid(error), context),
        };
        while self.stage < end {
            match self.try_stage(id, &step, context) {
                Ok(Stage::Finished) => {
                    self.finish(Conclusion::new(Verdict::Passed, "Succeeded", ""), context);
                }
                Ok(next) => self.enter(next, context.clock().now()),
                Err(stall) => return self.on_stall(stall, id, &step, context),
            }
        }
    }

    /// Starts an attempt.
    fn start_attempt(&mut self, step: &Step, now: Millis) {
        self.deadline = now + seconds(step.timeout());
        (self.written, self.is_applied) = (0, false);
        self.enter(Stage::Act, now);
    }

    fn enter(&mut self, stage: Stage, now: Millis) {
        (self.stage, self.stage_since) = (stage, now);
        (self.holds_since, self.refusals) = (None, 0);
        self.waits_for.clear();
    }

    /// Tries to complete the current stage, and returns the next one.
    fn try_stage(
        &mut self,
        id: &str,
        step: &Step,
        context: &mut Context<'_>,
    ) -> Result<Stage, Stall> {
        let subjects = step.default_subjects();
        Ok(match self.stage {
            Stage::Pending | Stage::Act => {
                if !self.is_prepared {
                    let counts = [&step.ready_condition, &step.expectations];
                    counts
                        .iter()
                        .try_for_each(|one| one.start_counting(id, context))?;
                    step.fault
                        .iter()
                        .try_for_each(|fault| context.inject(id, &step.name, fault))?;
                    self.is_prepared = true;
                }
                action::perform(id, step, &mut self.written, context)?;
                self.is_applied = true;
                Stage::Wait
            }
            Stage::Wait => {
                let end = self.stage_since + seconds(step.wait_seconds);
                if !context.clock().has_reached(end) {
                    return Err(Stall::Pending);
                }
                Stage::Converge
            }
            Stage::Converge => {
                self.converge(step, context)?;
                Stage::Ready
            }
            Stage::Ready => {
                self.expect(id, &step.ready_condition, &subjects, context)?;
                Stage::Expect
            }
            Stage::Expect => {
                self.expect(id, &step.expectations, &subjects, context)?;
                Stage::Outputs
            }
            Stage::Outputs | Stage::Finished => {
                if step.http.is_none() && !step.outputs.is_empty() {
                    let objects = context.objects(&subjects)?;
                    set_outputs(step, objects.first().unwrap_or(&Value::Null), context)?;
                }
                Stage::Finished
            }
        })
    }

    /// Waits until deleted objects are gone, and the controller of each other object has observed its current generation.
    fn converge(&mut self, step: &Step, context: &mut Context<'_>) -> Result<(), Stall> {
        let Some(resource) = step
            .resource
            .as_ref()
            .filter(|_| step.expect_error.is_none())
            .filter(|resource| !step.skip_convergence || resource.action == Action::Delete)
        else {
            return Ok(());
        };
        let subjects = resource.subjects();
        let found = all(subjects
            .iter()
            .map(|subject| context.client.objects(subject)))?;
        let found = subjects.iter().zip(found);
        if resource.action == Action::Delete {
            self.remaining.clear();
            for (subject, objects) in found {
                self.remaining
                    .extend(objects.first().map(|_| subject.to_string()));
            }
            if !self.remaining.is_empty() {
                return Err(Stall::unmet(format!(
                    "not deleted: {}",
                    self.remaining.join(", ")
                )));
            }
            let namespace = &context.client.namespace;
            let deleted =
                BTreeSet::from_iter(subjects.iter().map(|s| s.clone().relative_to(namespace)));
            context.shared.created.retain(|one| !deleted.contains(one));
            return Ok(());
        }
        for (subject, objects) in found {
            if objects.is_empty() && resource.manifest.is_some() {
                return Err(Stall::unmet(format!("{subject} does not exist")));
            }
            if let Some((observed, generation)) = objects.iter().find_map(lag_of) {
                return Err(Stall::unmet(format!(
                    "{subject} has not converged: observedGeneration is {observed}, generation {generation}"
                )));
            }
        }
        Ok(())
    }

    /// Waits until the expectations pass, and have passed for as long as they must hold.
    fn expect(
        &mut self,
        id: &str,
        expectations: &Expectations,
        subjects: &[Selector],
        context: &mut Context<'_>,
    ) -> Result<(), Stall> {
        let results = match self.stage {
            Stage::Ready => &mut self.ready_results,
            _ => &mut self.results,
        };
        match expectations.evaluate(id, subjects, results, context) {
            Err(Stall::Unmet(mut broken)) if self.holds_since.is_some() => {
                broken.reason = "DidNotHold".to_owned();
                return Err(Stall::Final(broken));
            }
            // Time without an observation does not count toward `holdsSeconds`.
            Err(Stall::Refused(message)) => {
                self.holds_since = None;
                return Err(Stall::Refused(message));
            }
            outcome => outcome?,
        }
        let now = context.clock().now();
        let end = *self.holds_since.get_or_insert(now) + seconds(expectations.holds_seconds);
        if now >= end {
            return Ok(());
        }
        if now >= self.deadline {
            let seconds = expectations.holds_seconds;
            return Err(Stall::unmet(format!(
                "the expectations have not yet held for {seconds} s"
            )));
        }
        self.next_poll = end.min(now + MAX_FREQUENT_POLL);
        context.clock().has_reached(self.next_poll);
        Err(Stall::Pending)
    }

    /// Schedules the next check, or fails the attempt.
    fn on_stall(&mut self, stall: Stall, id: &str, step: &Step, context: &mut Context<'_>) {
        let now = context.clock().now();
        let expectations = match self.stage {
            Stage::Ready => Some(&step.ready_condition),
            Stage::Expect => Some(&step.expectations),
            _ => None,
        };
        let (conclusion, wait) = match stall {
            Stall::Pending => return,
            Stall::Final(conclusion) => (conclusion, None),
            Stall::Unmet(conclusion) => {
                let max = match expectations.is_some_and(Expectations::needs_frequent_checks) {
                    true => MAX_FREQUENT_POLL,
                    false => MAX_POLL,
                };
                let wait = ((now - self.stage_since) / 4).clamp(MIN_POLL, max);
                (conclusion, Some(wait))
            }
            Stall::Refused(message) => {
                let wait = backoff(self.refusals);
                self.refusals += 1;
                (
                    Conclusion::new(Verdict::Error, "Forbidden", message),
                    Some(wait),
                )
            }
        };
        context.client.forget(id);
        let stage_timeout = match (self.stage, conclusion.reason.as_str()) {
            (Stage::Act, "UnknownKind") => Some(KIND_TIMEOUT),
            _ => expectations.and_then(|e| e.timeout_seconds).map(seconds),
        };
        let deadline =
            stage_timeout.map_or(self.deadline, |p| self.deadline.min(self.stage_since + p));
        match wait {
            Some(wait) if now < deadline => {
                self.next_poll = deadline.min(now + wait);
                self.waits_for = conclusion.message;
            }
            _ if conclusion.verdict == Verdict::Failed && self.retries < step.retries => {
                self.retries += 1;
                self.start_attempt(step, now);
                self.next_poll = now + MIN_POLL;
            }
            _ => return self.finish(conclusion, context),
        }
        context.clock().has_reached(self.next_poll);
    }

    pub(crate) fn finish(&mut self, conclusion: Conclusion, context: &mut Context<'_>) {
        self.stage = Stage::Finished;
        self.finished_at = Some(context.clock().timestamp());
        self.conclusion = Some(conclusion);
    }

    /// Ends a step that has not finished, because another one has failed.
    pub(crate) fn skip(&mut self, id: &str, context: &mut Context<'_>) {
        if self.stage != Stage::Finished {
            context.client.forget(id);
            context.client.forget_baselines(id);
            let conclusion = Conclusion::new(Verdict::Skipped, "Skipped", "another step failed");
            self.finish(conclusion, context);
        }
    }

    /// Returns the failure, if any, of a step that has finished.
    pub fn outcome(&self) -> Poll<Option<Conclusion>> {
        match self.stage {
            Stage::Finished => Poll::Ready(self.failure().cloned()),
            _ => Poll::Pending,
        }
    }

    /// Returns whether the step has started.
    #[must_use]
    pub fn has_started(&self) -> bool {
        self.stage != Stage::Pending
    }

    /// Returns whether the action of the step is complete.
    #[must_use]
    pub const fn is_applied(&self) -> bool {
        self.is_applied
    }

    /// Returns the verdict of a finished step.
    #[must_use]
    pub fn verdict(&self) -> Option<Verdict> {
        self.conclusion
            .as_ref()
            .map(|conclusion| conclusion.verdict)
    }

    /// Returns whether the step passed only after a retry.
    pub(crate) fn is_flaky(&self) -> bool {
        self.retries > 0 && self.verdict() == Some(Verdict::Passed)
    }

    pub(crate) fn failure(&self) -> Option<&Conclusion> {
        let conclusion = self.conclusion.as_ref();
        conclusion.filter(|conclusion| conclusion.verdict > Verdict::Skipped)
    }

    pub(crate) fn remaining(&self) -> &[String] {
        &self.remaining
    }

    /// Returns the step as the status shows it. An absent field is null.
    #[must_use]
    pub fn status(&self, context: &Context<'_>) -> Value {
        let state = match self.verdict() {
            None if self.has_started() => "Running",
            None => "Pending",
            Some(Verdict::Passed) => "Succeeded",
            Some(Verdict::Skipped) => "Skipped",
            Some(_) => "Failed",
        };
        let conclusion = self.conclusion.as_ref();
        let message = conclusion.map_or(&self.waits_for, |conclusion| &conclusion.message);
        let deadline =
            (self.started_at.as_ref()).map(|_| context.shared.clock.timestamp_of(self.deadline));
        let ready =
            (!self.ready_results.is_empty()).then(|| json!({"results": self.ready_results}));
        json!({
            "state": state,
            "applied": self.is_applied,
            "reason": conclusion.map(|conclusion| &conclusion.reason),
            "message": (!message.is_empty()).then(|| truncate_message(message)),
            "startedAt": self.started_at,
            "deadline": deadline,
            "finishedAt": self.finished_at,
            "retries": (self.retries > 0).then_some(self.retries),
            "readyConditionStatus": ready,
            "expectationResults": (!self.results.is_empty()).then_some(&self.results),
        })
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Returns the observed and the current generation of an object whose controller is behind.
fn lag_of(object: &Value) -> Option<(i64, i64)> {
    let observed = integer(object, "/status/observedGeneration")?;
    let generation = integer(object, "/metadata/generation")?;
    (observed < generation && generation != 0).then_some((observed, generation))
}

/// Sets the variables `steps.STEP.NAME`.
fn set_outputs(step: &Step, source: &Value, context: &mut Context<'_>) -> Result<(), Stall> {
    if source["kind"] == "Secret" {
        return Err(Stall::invalid(
            "outputs cannot come from a Secret, because the status stores them",
        ));
    }
    let scope = format!("steps.{}", step.name);
    for (name, path) in &step.outputs {
        let path = FieldPath::try_from(path.clone()).map_err(Stall::invalid)?;
        let absent = || Stall::unmet(format!("output {name}: {path} is absent"));
        let value = path.find(source).ok_or_else(absent)?.clone();
        context.variables().set(&scope, name, value);
    }
    Ok(())
}
