//! The end of a round or a test: the steps of `finally`, and the cleanup.

use std::task::{Poll, ready};

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::conclusion::{Conclusion, Verdict};
use crate::context::Context;
use crate::phase::Phase;
use crate::resource::{Action, Resource};
use crate::sequence::{Failure, Order, Sequence};
use crate::step::Step;
use crate::step_run::StepRun;
use crate::steps::Steps;

const DEFAULT_CLEANUP_TIMEOUT: u32 = 120;

/// The fields of a spec that describe the teardown.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct TeardownSpec {
    /// The steps that run after any outcome.
    pub finally: Steps,
    cleanup: Cleanup,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Cleanup {
    policy: CleanupPolicy,
    timeout_seconds: Option<u32>,
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
enum CleanupPolicy {
    Always,
    OnSuccess,
    #[default]
    Never,
}

/// The state of a teardown.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Teardown {
    finally: Sequence,
    cleanup: StepRun,
}

impl Teardown {
    /// Runs `finally`. Then deletes the created objects, newest first, if the cleanup policy requires it. When both are done, returns the
    /// first failure, if any.
    pub fn advance(
        &mut self,
        spec: &TeardownSpec,
        has_passed: bool,
        context: &mut Context<'_>,
    ) -> Poll<Option<Failure>> {
        let finally = &mut self.finally;
        let failure =
            ready!(finally.advance("finally", &spec.finally, Order::ContinueOnFailure, context));
        match spec.cleanup.policy {
            CleanupPolicy::Always => {}
            CleanupPolicy::OnSuccess if has_passed && failure.is_none() => {}
            CleanupPolicy::OnSuccess | CleanupPolicy::Never => return Poll::Ready(failure),
        }
        let created = context.shared.created.iter().rev().map(|object| {
            let metadata = json!({"namespace": object.namespace, "name": object.name});
            json!({"apiVersion": object.api_version, "kind": object.kind, "metadata": metadata})
        });
        let step = Step {
            resource: Some(Resource {
                manifest: Some(created.collect()),
                selector: None,
                action: Action::Delete,
            }),
            timeout_seconds: spec
                .cleanup
                .timeout_seconds
                .or(Some(DEFAULT_CLEANUP_TIMEOUT)),
            ..Step::default()
        };
        let leak = ready!(self.cleanup.advance("cleanup", &step, context));
        let leaks = leak.as_ref().map(|_| match self.cleanup.remaining() {
            // After a refused deletion, any of the objects may still exist.
            [] => Vec::from_iter(context.shared.created.iter().map(ToString::to_string)),
            remaining => remaining.to_vec(),
        });
        context.set_status("leaks", leaks);
        let leak = leak.map(|leak| Conclusion::new(leak.verdict, "CleanupFailed", leak.message));
        Poll::Ready(failure.or(leak.map(|leak| Failure::new("cleanup", leak))))
    }
}

/// The fields of a spec that describe what follows a cancellation.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct AbortSpec {
    catch: Steps,
    #[serde(flatten)]
    teardown: TeardownSpec,
}

/// The phase after a cancellation, or after the host has refused the output of a test.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Aborting {
    has_begun: bool,
    catch: Sequence,
    teardown: Teardown,
}

impl Phase for Aborting {
    type Spec = AbortSpec;

    fn advance(&mut self, spec: &AbortSpec, context: &mut Context<'_>) -> Poll<&'static str> {
        if !std::mem::replace(&mut self.has_begun, true) {
            restore_from_status(context);
        }
        ready!(
            self.catch
                .advance("catch", &spec.catch, Order::ContinueOnFailure, context)
        );
        let failure = ready!(self.teardown.advance(&spec.teardown, false, context));
        let status = context.test.status();
        let mut phases = status["state"].as_object().into_iter().flatten();
        let error = phases.find_map(|(_, phase)| phase["error"].as_str());
        let (verdict, mut message) = match error {
            Some(error) => (Verdict::Error, error.to_owned()),
            None => (Verdict::Inconclusive, "aborted".to_owned()),
        };
        if let Some(Failure { conclusion, .. }) = failure {
            message = format!("{message}; {}", conclusion.message);
        }
        context.report_end(&Conclusion::new(verdict, "Aborted", message));
        Poll::Ready("Aborted")
    }
}

/// Restores the shared state from the status, because an interrupted phase passes nothing on. Marks unfinished steps as skipped.
fn restore_from_status(context: &mut Context<'_>) {
    let status = context.test.status();
    context.shared.conditions = Vec::deserialize(&status["conditions"]).unwrap_or_default();
    context.shared.created = Vec::deserialize(&status["createdObjects"]).unwrap_or_default();
    if let Some(mut steps) = status["steps"].as_array().cloned() {
        let states = steps.iter_mut().filter_map(|step| step.get_mut("state"));
        for state in states.filter(|state| matches!(state.as_str(), Some("Pending" | "Running"))) {
            *state = json!("Skipped");
        }
        context.set_status("steps", steps);
    }
}
