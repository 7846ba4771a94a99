//! Canaries: a new module handles a fraction of the objects before it handles all of them.

use std::sync::Arc;

use configurator_cluster::objects;
use configurator_core::canary::{CanaryPolicy, CanaryProgress, Fraction, RunCounts};
use configurator_core::count::counted;
use configurator_core::queue::CanaryObjects;
use configurator_core::rollout::stage::{Census, Evidence, Goal, Spare};
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use configurator_resource::{
    CanaryStatus, Configurator, HostCanaryStatus, HostStatus, RolledBackStatus, kind_of,
};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use super::version::Identity;

/// The annotation that holds the digest of the module that `configurator rollback` restored. That module takes over all objects at once,
/// regardless of `spec.module.rollout`.
pub const ROLLBACK_ANNOTATION: &str = "configurator.dev/rollback";

/// The annotation that names the revision of that module, if the Configurator has a rehearsal.
pub const ROLLBACK_REVISION_ANNOTATION: &str = "configurator.dev/rollback-revision";

/// A canary that handles objects.
pub struct Canary {
    /// The new module.
    pub candidate: Arc<Module>,
    /// The conditions for promotion and rollback.
    pub policy: CanaryPolicy,
    /// The start time.
    pub started_at: Timestamp,
}

/// Returns whether `configurator rollback` has pinned the module.
pub(crate) fn is_rollback(resource: &Configurator) -> bool {
    let requested = resource.annotations().get(ROLLBACK_ANNOTATION);
    requested.is_some() && requested == resource.spec.module.digest.as_ref()
}

/// Removes the annotations of a rollback whose pin has gone, so that a return to its module is an ordinary revision.
pub(crate) async fn end_rollback(client: &Client, resource: &Configurator) {
    let requested = resource.annotations().get(ROLLBACK_ANNOTATION);
    let Some(requested) = requested.filter(|_| !is_rollback(resource)) else {
        return;
    };
    let path = |name: &str| format!("/metadata/annotations/{}", name.replace('/', "~1"));
    let names = [ROLLBACK_ANNOTATION, ROLLBACK_REVISION_ANNOTATION].into_iter();
    let removals = (names.filter(|name| resource.annotations().contains_key(*name)))
        .map(|name| json!({"op": "remove", "path": path(name)}));
    // Another rollback may have followed.
    let tests = [
        json!({"op": "test", "path": "/metadata/generation", "value": resource.metadata.generation}),
        json!({"op": "test", "path": path(ROLLBACK_ANNOTATION), "value": requested}),
    ];
    let (key, patch) = (
        resource.key(),
        Value::from_iter(tests.into_iter().chain(removals)),
    );
    let api = objects::api_for(client.clone(), &kind_of(&key), &key.namespace);
    let request = http::Request::patch(format!("{}/{}", api.resource_url(), key.name))
        .header(http::header::CONTENT_TYPE, "application/json-patch+json")
        .body(patch.to_string().into_bytes());
    let sending = async { (client.request_text(request.map_err(kube::Error::HttpError)?)).await };
    if let Err(error) = sending.await {
        let error = objects::describe_error(&error);
        tracing::debug!(configurator = %key, error, "the annotations of a rollback stay until the next load");
    }
}

/// Returns whether a new revision starts beside the stable one.
pub(crate) fn is_gradual(resource: &Configurator) -> bool {
    !resource.spec.module.rollout.is_at_once() && !is_rollback(resource)
}

/// Returns the canary policy for a new module of this Configurator, or `None` if a new module takes over all objects at once.
#[must_use]
pub fn policy(resource: &Configurator) -> Option<CanaryPolicy> {
    let canary = (resource.spec.module.rollout.canary.clone()).unwrap_or_default();
    is_gradual(resource).then(|| CanaryPolicy {
        fraction: Fraction::new(canary.percent),
        duration: canary.duration.into(),
        min_runs: canary.min_runs,
        max_faults: canary.max_faults,
    })
}

impl Canary {
    /// Returns the canary's progress on this host.
    #[must_use]
    pub fn host_status(
        &self,
        counts: RunCounts,
        objects: Option<&(String, CanaryObjects)>,
    ) -> HostCanaryStatus {
        let digest = self.candidate.digest().to_string();
        let objects = objects
            .and_then(|(counted_digest, objects)| (*counted_digest == digest).then_some(*objects));
        HostCanaryStatus {
            runs: counts.runs,
            faults: counts.faults,
            objects: objects.map(|objects| objects.total),
            awaited: objects.unwrap_or_default().awaited,
            digest,
            ..HostCanaryStatus::default()
        }
    }

    /// Returns the canary's entry in the status of the Configurator.
    #[must_use]
    pub fn status(&self, progress: CanaryProgress, now: Timestamp) -> CanaryStatus {
        CanaryStatus {
            digest: self.candidate.digest().to_string(),
            percent: self.policy.fraction.percent(),
            since: self.started_at.to_string(),
            runs: progress.counts.runs,
            faults: progress.counts.faults,
            awaits: self.describe_wait(progress, now),
        }
    }

    /// Describes what the promotion waits for.
    fn describe_wait(&self, progress: CanaryProgress, now: Timestamp) -> String {
        let ends_at = self.started_at.after(self.policy.duration);
        let until = (now < ends_at).then(|| format!("until {ends_at}"));
        let runs = (!self.policy.has_enough_runs(progress)).then(|| {
            let runs = self.policy.min_runs.saturating_sub(progress.counts.runs);
            match progress.objects {
                Some(objects) => format!(
                    "for {runs} more runs, or one run for each of {} objects",
                    objects.awaited
                ),
                None => format!("for {runs} more runs"),
            }
        });
        let awaited = [until, runs].into_iter().flatten();
        awaited.collect::<Vec<String>>().join(", and ")
    }

    /// Describes why the host rolled back the canary after these runs.
    #[must_use]
    pub fn rolled_back(&self, counts: RunCounts) -> RolledBackStatus {
        let digest = self.candidate.digest().to_string();
        let RunCounts { runs, faults } = counts;
        let message = format!(
            "the canary {digest} handled {}, and {faults} of its {runs} runs failed; at most {} % may fail, so new runs no longer use it",
            configurator_core::canary::share_of(self.policy.fraction.percent()),
            self.policy.max_faults
        );
        RolledBackStatus {
            digest,
            message,
            ..RolledBackStatus::default()
        }
    }
}

/// Sums the progress of a canary over all hosts. The object count is unknown until every host that holds shards reports on the canary.
#[must_use]
pub fn progress(local: &HostCanaryStatus, others: &[HostStatus]) -> CanaryProgress {
    let progress_of = |other: &HostStatus| {
        let canary = other.canary.as_ref();
        let canary = canary.filter(|canary| canary.digest == local.digest);
        canary.map(host_progress).unwrap_or_default()
    };
    let others = others.iter().filter(|other| other.shards > 0);
    others
        .map(progress_of)
        .fold(host_progress(local), CanaryProgress::merge)
}

fn host_progress(canary: &HostCanaryStatus) -> CanaryProgress {
    CanaryProgress {
        counts: RunCounts {
            runs: canary.runs,
            faults: canary.faults,
        },
        objects: canary.objects.map(|total| CanaryObjects {
            total,
            awaited: canary.awaited,
        }),
    }
}

/// Returns the census in the status of a host.
pub(crate) fn census_of(host: &HostCanaryStatus) -> Census {
    let Some(cohort) = host.cohort.clone() else {
        return Census {
            fit: host.objects.unwrap_or(0),
            ..Census::default()
        };
    };
    Census {
        fit: cohort.fit,
        named: cohort.named,
        unready: cohort.unready,
        recurring: cohort.recurring,
        example: cohort.example,
        spare: cohort.spare.map(|uid| Spare {
            uid,
            is_fit: cohort.is_spare_fit,
        }),
    }
}

/// Describes all that the canary waits for. `held` is the reason of a host that delays it.
pub(crate) fn awaits(
    canary: &Canary,
    evidence: &Evidence<'_>,
    held: Option<String>,
    now: Timestamp,
) -> String {
    let mut progress = evidence.progress;
    let is_last = matches!(evidence.goal, Goal::Completion(_));
    if evidence.goal == Goal::Readiness {
        progress.counts.runs = u32::MAX;
    }
    let unready = evidence.census.unready;
    let parts = [
        Some(canary.status(progress, now).awaits).filter(|it| !it.is_empty() && !is_last),
        match unready {
            0 => (!is_last && evidence.lacks_success() && canary.policy.has_enough_runs(progress))
                .then(|| "for one object to succeed".to_owned()),
            _ => Some(format!(
                "for {} to become ready",
                counted(unready, "object")
            )),
        },
        (evidence.follows_requeues(canary.started_at, now)).then(|| {
            let objects = counted(evidence.census.recurring, "object");
            format!("for the next runs of {objects}, until ten minutes have passed")
        }),
        held.filter(|_| !is_last)
            .map(|reason| format!("while {reason}")),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", and ")
}

/// Returns the rollback of a version, if another host has made one.
pub(crate) fn rollback_among(
    others: &[HostStatus],
    version: &Identity,
) -> Option<RolledBackStatus> {
    let mut all = others.iter().filter_map(|other| other.rolled_back.as_ref());
    all.find(|rolled_back| version.is_rejected_by(rolled_back))
        .cloned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn canary(digest: &str, runs: u32) -> HostCanaryStatus {
        HostCanaryStatus {
            digest: digest.to_owned(),
            runs,
            faults: 1,
            objects: Some(5),
            awaited: 2,
            ..HostCanaryStatus::default()
        }
    }

    fn host(canary: Option<HostCanaryStatus>) -> HostStatus {
        HostStatus {
            shards: 1,
            canary,
            ..HostStatus::default()
        }
    }

    #[test]
    fn the_progress_of_hosts_adds_up() {
        let local = canary("new", 3);
        let total_with = |others: &[HostStatus]| {
            let CanaryProgress { counts, objects } = progress(&local, others);
            (counts.runs, counts.faults, objects)
        };
        let objects = |total, awaited| Some(CanaryObjects { total, awaited });
        assert_eq!(total_with(&[]), (3, 1, objects(5, 2)));
        let other = host(Some(canary("new", 4)));
        assert_eq!(
            total_with(std::slice::from_ref(&other)),
            (7, 2, objects(10, 4))
        );
        // A host that does not report, or reports on another module, makes the object count unknown.
        assert_eq!(total_with(&[other.clone(), host(None)]), (7, 2, None));
        assert_eq!(total_with(&[host(Some(canary("old", 4)))]), (3, 1, None));
        // A host without shards has no objects.
        let idle = HostStatus {
            shards: 0,
            ..host(None)
        };
        assert_eq!(total_with(&[other, idle]), (7, 2, objects(10, 4)));
    }
}
