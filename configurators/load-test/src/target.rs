//! Applies the target of a LoadTest, and waits until it is ready.

use std::task::{Poll, ready};

use serde::{Deserialize, Serialize};
use testplane::{
    Conclusion, Context, Expectation, Expectations, Phase, Resource, Step, StepRun, Teardown,
};

use crate::spec::Spec;

/// The default timeout for the target to become ready, in seconds.
const DEFAULT_TIMEOUT: u32 = 300;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TargetSpec {
    pub resource: Resource,
    ready_condition: Expectations,
}

impl TargetSpec {
    pub fn step(&self) -> Step {
        let mut ready_condition = self.ready_condition.clone();
        // A selector may match nothing yet.
        ready_condition.all_of.push(Expectation::exists());
        Step {
            resource: Some(self.resource.clone()),
            timeout_seconds: ready_condition.timeout_seconds.or(Some(DEFAULT_TIMEOUT)),
            ready_condition,
            ..Step::default()
        }
    }
}

/// The state of the target.
#[derive(Default, Serialize, Deserialize)]
pub struct Target {
    /// The resource that `run` applies.
    resource: Resource,
    run: StepRun,
}

impl Target {
    /// Returns the state of a target that an earlier phase has made ready.
    pub fn ready(spec: &TargetSpec) -> Self {
        Self {
            resource: spec.resource.clone(),
            run: StepRun::passed(),
        }
    }

    /// Applies the target, and applies it again if it has changed. When the step has finished, returns its failure, if any.
    pub fn advance(
        &mut self,
        spec: &TargetSpec,
        context: &mut Context<'_>,
    ) -> Poll<Option<Conclusion>> {
        if self.resource != spec.resource {
            self.run.reset("target", context);
            self.resource = spec.resource.clone();
            context.set_condition("TargetReady", false, "Waiting", "");
        }
        let (was_applied, had_finished) = (self.run.is_applied(), self.run.verdict().is_some());
        let outcome = self.run.advance("target", &spec.step(), context);
        if !had_finished {
            context.set_status("target", self.run.status(context));
        }
        if self.run.is_applied() && !was_applied && spec.resource.manifest.is_some() {
            context.event("TargetApplied", "the target is applied");
        }
        let failure = ready!(outcome);
        match &failure {
            _ if had_finished => {}
            None => {
                context.set_condition("TargetReady", true, "Ready", "");
                context.event("TargetReady", "the target is ready");
            }
            Some(failure) => {
                context.set_condition("TargetReady", false, &failure.reason, &failure.message);
                if !self.run.is_applied() {
                    context.warning("TargetApplyFailed", &failure.message);
                }
            }
        }
        Poll::Ready(failure.map(|failure| failure.at("target")))
    }
}

/// The phase before the load.
#[derive(Default, Serialize, Deserialize)]
pub struct Initializing {
    target: Target,
    failure: Option<Conclusion>,
    has_artifacts: bool,
    teardown: Teardown,
}

impl Phase for Initializing {
    type Spec = Spec;

    const LIVE_FIELD: Option<&str> = Some("target");

    fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<&'static str> {
        if self.failure.is_none() {
            self.failure = ready!(self.target.advance(&spec.target, context));
        }
        let Some(failure) = &self.failure else {
            return Poll::Ready("Running");
        };
        if !self.has_artifacts {
            ready!(context.collect_artifacts(&context.subjects_of(&spec.target.step())));
            self.has_artifacts = true;
        }
        ready!(self.teardown.advance(&spec.teardown, false, context));
        Poll::Ready(context.report_end(failure))
    }
}
