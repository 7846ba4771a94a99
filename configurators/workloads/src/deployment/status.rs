//! The status of a Deployment. Reasons and messages are those of Kubernetes, because `kubectl rollout status` and other clients read them.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::rollout::Rollout;
use super::{Deployment, Spec};
use crate::api::{Condition, Conditions, after, is_default};
use crate::reconcile::Reconcile;
use crate::replica_set::FAILURE;

const PROGRESSING: &str = "Progressing";
const COMPLETE: &str = "NewReplicaSetAvailable";
const PAUSED: &str = "DeploymentPaused";
const TIMED_OUT: &str = "ProgressDeadlineExceeded";

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Status {
    observed_generation: i64,
    #[serde(skip_serializing_if = "is_default")]
    replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    updated_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    ready_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    available_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    unavailable_replicas: i64,
    terminating_replicas: i64,
    conditions: Conditions,
}

impl Status {
    pub fn is_complete(&self, spec: &Spec) -> bool {
        [
            self.replicas,
            self.updated_replicas,
            self.available_replicas,
        ] == [spec.replicas; 3]
    }

    fn has_progressed_from(&self, old: &Self) -> bool {
        self.updated_replicas > old.updated_replicas
            || self.replicas - self.updated_replicas < old.replicas - old.updated_replicas
            || self.ready_replicas > old.ready_replicas
            || self.available_replicas > old.available_replicas
    }

    /// Sets a condition, unless it has this reason and message already.
    fn report(&mut self, condition: Condition, now: Timestamp) {
        let old = self.conditions.get(&condition.kind);
        if old.is_none_or(|old| old.reason != condition.reason || old.message != condition.message)
        {
            self.refresh(condition, now);
        }
    }

    /// Sets a condition and its update time. The progress deadline counts from that time.
    fn refresh(&mut self, mut condition: Condition, now: Timestamp) {
        condition.last_update_time = Some(now);
        self.conditions.set(condition, now);
    }
}

pub(super) fn compute(
    reconcile: &mut Reconcile,
    deployment: &Deployment,
    rollout: &Rollout,
) -> Status {
    let available_replicas = rollout.sum(|set| set.status.available_replicas);
    let mut status = Status {
        observed_generation: deployment.metadata.generation,
        replicas: rollout.sum(|set| set.status.replicas),
        updated_replicas: rollout.new.as_ref().map_or(0, |set| set.status.replicas),
        ready_replicas: rollout.sum(|set| set.status.ready_replicas),
        available_replicas,
        unavailable_replicas: (rollout.sum(|set| set.spec.replicas) - available_replicas).max(0),
        terminating_replicas: rollout
            .sum(|set| set.status.terminating_replicas.unwrap_or_default()),
        conditions: deployment.status.conditions.clone(),
    };
    let is_available = available_replicas >= deployment.spec.min_available();
    let (reason, message) = match is_available {
        true => (
            "MinimumReplicasAvailable",
            "Deployment has minimum availability.",
        ),
        false => (
            "MinimumReplicasUnavailable",
            "Deployment does not have minimum availability.",
        ),
    };
    status.report(
        Condition::new("Available", is_available, reason, message),
        reconcile.now,
    );
    report_progress(reconcile, deployment, rollout, &mut status);
    match rollout
        .sets()
        .filter_map(|set| set.status.conditions.get(FAILURE))
        .last()
    {
        Some(failure) => status.report(failure.clone(), reconcile.now),
        None => status.conditions.remove(FAILURE),
    }
    status
}

fn report_progress(
    reconcile: &mut Reconcile,
    deployment: &Deployment,
    rollout: &Rollout,
    status: &mut Status,
) {
    let (spec, now) = (&deployment.spec, reconcile.now);
    let subject = match &rollout.new {
        Some(new) => format!("ReplicaSet {:?}", new.metadata.name),
        None => format!("Deployment {:?}", deployment.metadata.name),
    };
    let progressing = |reason: &str, text: &str| {
        Condition::new(
            PROGRESSING,
            reason != TIMED_OUT,
            reason,
            format!("{subject} {text}."),
        )
    };
    let unknown = |reason: &str, message: &str| Condition {
        status: "Unknown".to_owned(),
        ..Condition::new(PROGRESSING, false, reason, message)
    };
    let old = deployment.status.conditions.get(PROGRESSING);
    let old_reason = old.map_or("", |old| &old.reason);
    let created = rollout
        .new
        .as_ref()
        .filter(|new| new.metadata.uid.is_empty());
    if spec.paused {
        if old_reason != TIMED_OUT {
            status.report(unknown(PAUSED, "Deployment is paused"), now);
        }
        return;
    }
    if let Some(new) = created {
        let message = format!("Created new replica set {:?}", new.metadata.name);
        status.refresh(
            Condition::new(PROGRESSING, true, "NewReplicaSetCreated", message),
            now,
        );
    } else if status.is_complete(spec)
        || (old_reason == COMPLETE && status.replicas == status.updated_replicas)
    {
        return status.report(progressing(COMPLETE, "has successfully progressed"), now);
    } else if matches!(old_reason, "" | COMPLETE) || status.has_progressed_from(&deployment.status)
    {
        status.refresh(progressing("ReplicaSetUpdated", "is progressing"), now);
    } else if old_reason == PAUSED {
        status.refresh(unknown("DeploymentResumed", "Deployment is resumed"), now);
    }
    let updated = status
        .conditions
        .get(PROGRESSING)
        .and_then(|condition| condition.last_update_time);
    if reconcile.has_reached(after(
        updated.unwrap_or(now),
        spec.progress_deadline_seconds + 1,
    )) {
        status.report(progressing(TIMED_OUT, "has timed out progressing"), now);
    }
}
