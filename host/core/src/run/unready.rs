//! A run whose requests wait for objects to become ready.

use std::sync::Arc;
use std::time::Duration;

use super::{Pause, Run, Step};
use crate::backoff::doubled;
use crate::plan::{Plan, PlannedAction};
use crate::result::RequestResult;

/// The delay between sending requests and first reading their objects. The delay doubles each time that no object has become ready.
const FIRST_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest wait between two reads of an object that requests wait for.
pub const MAX_POLL_INTERVAL: Duration = Duration::from_secs(30);

/// The rest of a plan whose requests cannot all be sent yet.
#[derive(Debug, Clone, PartialEq)]
pub struct UnreadyPlan {
    /// The plan, in which finished steps keep their results.
    pub plan: Plan,
    /// A message that names the first request that others wait for, and explains why its object is not ready.
    pub reason: String,
    /// True if the host sent a request or an object became ready since the last wait.
    pub has_progressed: bool,
    /// True if the plan deleted objects that are probably gone by now, so the host reads them without a delay.
    pub reads_immediately: bool,
}

/// The progress of a run whose plan waits for objects.
#[derive(Debug, Clone, Default)]
pub(super) struct Waiting {
    /// The number of consecutive reads in which no object became ready.
    stalled_reads: u32,
}

impl Run {
    /// Records that the rest of the plan waits for objects. After a pause, the run continues the plan without calling the handler again.
    /// The host publishes the handler's statuses and Events in the meantime.
    pub fn on_unready(&mut self, unready: UnreadyPlan) -> Step {
        let UnreadyPlan {
            plan,
            reason,
            has_progressed,
            reads_immediately,
        } = unready;
        self.learn_secrets(results_of(&plan));
        self.commit_pending_effects();
        let plan = Arc::new(plan);
        self.plan = Some(plan.clone());
        let waiting = self.waiting.get_or_insert_default();
        if has_progressed {
            waiting.stalled_reads = 0;
        }
        if reads_immediately {
            return Step::Execute(plan);
        }
        let after = doubled(
            FIRST_POLL_INTERVAL,
            waiting.stalled_reads,
            MAX_POLL_INTERVAL,
        );
        waiting.stalled_reads = waiting.stalled_reads.saturating_add(1);
        Step::Pause(Pause::Unready { after, reason })
    }

    /// Returns the plan to continue with, if the run was waiting for objects.
    pub(super) fn unready_plan(&self) -> Option<Arc<Plan>> {
        self.waiting.as_ref().and(self.plan.clone())
    }

    /// Returns the size in bytes of the responses that a waiting plan keeps.
    pub(super) fn size_of_unready(&self) -> u64 {
        let plan = self.unready_plan();
        let plan = plan.as_deref();
        plan.map_or(0, |plan| results_of(plan).map(RequestResult::size).sum())
    }
}

fn results_of(plan: &Plan) -> impl Iterator<Item = &RequestResult> {
    plan.steps.iter().filter_map(|step| match &step.action {
        PlannedAction::Keep(result) => Some(result),
        PlannedAction::Await(awaited) => Some(&awaited.result),
        PlannedAction::Send(_) | PlannedAction::Refuse(_) => None,
    })
}
