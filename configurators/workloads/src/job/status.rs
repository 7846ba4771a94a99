//! The status of a Job.
//!
//! A finished Pod counts once, even if the host crashes or a client deletes the Pod later. That takes three writes. The first lists the Pod
//! as uncounted in the status. The second annotates the Pod. The third moves the Pod to a counter.

use configurator_sdk::kubernetes::POD;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Spec, indexes};
use crate::api::{Condition, Conditions, Pod, count, is_default};
use crate::reconcile::Reconcile;

const COUNTED: &str = "workloads.configurator.dev/counted";

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Status {
    #[serde(skip_serializing_if = "is_default")]
    pub conditions: Conditions,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_time: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub completion_time: Option<Timestamp>,
    #[serde(skip_serializing_if = "is_default")]
    pub active: i64,
    ready: i64,
    terminating: i64,
    #[serde(skip_serializing_if = "is_default")]
    succeeded: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub failed: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub completed_indexes: String,
    uncounted_terminated_pods: UncountedPods,
}

/// The uids of finished Pods that the counters do not include yet.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct UncountedPods {
    #[serde(skip_serializing_if = "is_default")]
    succeeded: Vec<String>,
    #[serde(skip_serializing_if = "is_default")]
    failed: Vec<String>,
}

impl Status {
    pub fn successes(&self) -> i64 {
        self.succeeded + count(&self.uncounted_terminated_pods.succeeded)
    }

    pub fn failures(&self) -> i64 {
        self.failed + count(&self.uncounted_terminated_pods.failed)
    }

    /// Returns whether all Pods have ended and the counters include them.
    pub fn is_drained(&self) -> bool {
        self.active + self.terminating == 0
            && self.uncounted_terminated_pods == UncountedPods::default()
    }

    pub fn count_pods(&mut self, reconcile: &mut Reconcile, spec: &Spec, pods: &[Pod]) {
        self.active = count(pods.iter().filter(|pod| pod.is_active()));
        self.ready = count(pods.iter().filter(|pod| pod.is_ready()));
        self.terminating = count(pods.iter().filter(|pod| !pod.has_finished())) - self.active;
        let in_phase =
            |phase: &'static str| pods.iter().filter(move |pod| pod.status.phase == phase);
        let uncounted = &mut self.uncounted_terminated_pods;
        // The counters already include the Pods that were active when the Job failed.
        let has_failed = self.conditions.is_true("FailureTarget");
        self.failed += track_finished(
            reconcile,
            &mut uncounted.failed,
            in_phase("Failed").filter(|_| !has_failed),
        );
        if spec.is_indexed() {
            let mut completed = indexes::parse(&self.completed_indexes);
            completed.extend(in_phase("Succeeded").filter_map(indexes::index_of));
            completed.retain(|index| spec.has_index(*index));
            self.succeeded = count(&completed);
            self.completed_indexes = indexes::format(completed);
        } else {
            self.succeeded += track_finished(
                reconcile,
                &mut uncounted.succeeded,
                in_phase("Succeeded").filter(|_| !has_failed),
            );
        }
    }

    pub fn set_suspended(&mut self, is_suspended: bool, now: Timestamp) {
        self.start_time = (!is_suspended).then(|| self.start_time.unwrap_or(now));
        if is_suspended != self.conditions.is_true("Suspended") {
            let (reason, message) = match is_suspended {
                true => ("JobSuspended", "Job suspended"),
                false => ("JobResumed", "Job resumed"),
            };
            self.conditions.set(
                Condition::new("Suspended", is_suspended, reason, message),
                now,
            );
        }
    }
}

/// Adds newly finished Pods to `uncounted`, and annotates them. Returns the number of Pods removed from `uncounted`.
fn track_finished<'a>(
    reconcile: &mut Reconcile,
    uncounted: &mut Vec<String>,
    finished: impl Iterator<Item = &'a Pod>,
) -> i64 {
    let before = std::mem::take(uncounted);
    for pod in finished.filter(|pod| pod.metadata.annotation(COUNTED).is_empty()) {
        uncounted.push(pod.metadata.uid.clone());
        reconcile.patch(
            POD,
            &pod.metadata,
            json!({"metadata": {"annotations": {COUNTED: "true"}}}),
        );
    }
    count(before.iter().filter(|uid| !uncounted.contains(uid)))
}
