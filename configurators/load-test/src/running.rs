//! Applies the workload, and checks the target until the test ends.

use std::task::{Poll, ready};

use serde::{Deserialize, Serialize};
use testplane::{
    Conclusion, Context, Millis, Phase, Resource, Selector, Stall, Step, StepRun, Teardown,
    Verdict, seconds,
};

use crate::checks::Checks;
use crate::generator::Generator;
use crate::injection::{self, Values};
use crate::refusals::Refusals;
use crate::spec::Spec;
use crate::target::Target;

#[derive(Default, Serialize, Deserialize)]
pub struct Running {
    target: Option<Target>,
    values: Option<Values>,
    workload: Vec<StepRun>,
    /// The instant at which the test applied the workload.
    since: Option<Millis>,
    checks: Checks,
    refusals: Refusals,
    generator: Generator,
    conclusion: Option<Conclusion>,
    has_artifacts: bool,
    teardown: Teardown,
}

impl Phase for Running {
    type Spec = Spec;

    const LIVE_FIELD: Option<&str> = Some("target");

    fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<&'static str> {
        let conclusion = match self.conclusion.take() {
            Some(conclusion) => conclusion,
            None => match self.run(spec, context) {
                Stall::Pending => return Poll::Pending,
                Stall::Refused(message) => Conclusion::new(Verdict::Error, "Forbidden", message),
                Stall::Unmet(conclusion) | Stall::Final(conclusion) => conclusion,
            },
        };
        let conclusion = self.conclusion.insert(conclusion);
        let has_passed = conclusion.verdict == Verdict::Passed;
        if !has_passed && !self.has_artifacts {
            let unsettled = spec
                .load
                .as_ref()
                .map(|load| self.generator.unsettled(load, context));
            let subjects = [
                unsettled.unwrap_or_default(),
                context.subjects_of(&spec.target.step()),
            ];
            ready!(context.collect_artifacts(&subjects.concat()));
            self.has_artifacts = true;
        }
        let failure = ready!(self.teardown.advance(&spec.teardown, has_passed, context));
        let failure = failure
            .filter(|_| has_passed)
            .map(|failure| failure.conclusion);
        Poll::Ready(context.report_end(failure.as_ref().unwrap_or(conclusion)))
    }
}

impl Running {
    /// Advances the test. Any stall other than [`Stall::Pending`] ends it.
    fn run(&mut self, spec: &Spec, context: &mut Context<'_>) -> Stall {
        let checked = match self.refusals.allows_attempt(context.clock()) {
            true => self.check(spec, context),
            false => Err(Stall::Pending),
        };
        let is_checking = match self.refusals.record(checked, context) {
            Ok(()) => false,
            Err(Stall::Pending) => true,
            Err(stall) => return stall,
        };
        let Some(since) = self.since else {
            return Stall::Pending;
        };
        let load = match spec
            .load
            .as_ref()
            .map(|load| self.generator.advance(load, context))
        {
            Some(Poll::Ready(load)) if load.verdict != Verdict::Passed => {
                return Stall::Final(load);
            }
            Some(Poll::Ready(load)) => Some(load),
            None if spec.duration_seconds > 0 => None,
            Some(Poll::Pending) | None => return Stall::Pending,
        };
        if is_checking
            || !context
                .clock()
                .has_reached(since + seconds(spec.duration_seconds) + self.refusals.unobserved)
        {
            return Stall::Pending;
        }
        let checks = self.checks.conclusion();
        Stall::Final(
            load.filter(|_| checks.verdict == Verdict::Passed)
                .unwrap_or(checks),
        )
    }

    /// Keeps the target and the workload applied, and runs a check if one is due.
    fn check(&mut self, spec: &Spec, context: &mut Context<'_>) -> Result<(), Stall> {
        let target = self
            .target
            .get_or_insert_with(|| Target::ready(&spec.target));
        require_success(target.advance(&spec.target, context))?;
        let resource = context.variables().render(&spec.target.resource);
        let subjects = resource.map_err(Stall::invalid)?.subjects();
        if self.since.is_none() {
            self.apply_workload(spec, &subjects, context)?;
            self.since = Some(context.clock().now());
        }
        self.checks.advance(spec, &subjects, context)
    }

    fn apply_workload(
        &mut self,
        spec: &Spec,
        target: &[Selector],
        context: &mut Context<'_>,
    ) -> Result<(), Stall> {
        let values = match &mut self.values {
            Some(values) => values,
            values => {
                let target = context.objects(target)?;
                let extracted = injection::extract(&spec.workload.env_injection, &target);
                values.insert(extracted.map_err(Stall::Final)?)
            }
        };
        context.set_status("injectedValues", &values);
        let resources = &spec.workload.resources;
        self.workload.resize_with(resources.len(), StepRun::default);
        for (index, (run, resource)) in self.workload.iter_mut().zip(resources).enumerate() {
            let step = Step {
                resource: Some(with_values(resource, values)),
                ..Step::default()
            };
            let outcome =
                require_success(run.advance(&format!("workload/{index}"), &step, context));
            if let Err(Stall::Final(failure)) = outcome {
                context.set_condition("WorkloadReady", false, &failure.reason, &failure.message);
                context.warning("WorkloadApplyFailed", &failure.message);
                return Err(Stall::Final(failure.at("workload")));
            }
            outcome?;
        }
        context.set_condition("WorkloadReady", true, "Applied", "");
        context.event("WorkloadApplied", "the workload is applied");
        context.event("LoadTestRunning", "the periodic checks begin");
        Ok(())
    }
}

fn with_values(resource: &Resource, values: &Values) -> Resource {
    let objects = resource.objects().into_iter();
    let objects = objects.map(|object| injection::inject(values, object.clone()));
    let mut injected = resource.clone();
    injected.manifest = resource.manifest.as_ref().map(|_| objects.collect());
    injected
}

/// Converts a running or failed step into a stall.
fn require_success(outcome: Poll<Option<Conclusion>>) -> Result<(), Stall> {
    match outcome {
        Poll::Pending => Err(Stall::Pending),
        Poll::Ready(failure) => failure.map_or(Ok(()), |failure| Err(Stall::Final(failure))),
    }
}
