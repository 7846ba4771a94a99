//! Canaries: a new module handles a fraction of the objects before it handles all of them.

use std::sync::Arc;

use configurator_core::canary::{CanaryPolicy, CanaryProgress, Fraction, RunCounts};
use configurator_core::queue::CanaryObjects;
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use configurator_resource::{
    CanaryStatus, Configurator, HostCanaryStatus, HostStatus, RolledBackStatus,
};
use kube::ResourceExt as _;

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

/// Returns whether a new revision starts beside the stable one.
pub(crate) fn is_gradual(resource: &Configurator) -> bool {
    !resource.spec.module.rollout.is_at_once() && !is_rollback(resource)
}

/// Returns the canary policy for a new module of this Configurator, or `None` if a new module takes over all objects at once.
#[must_use]
pub fn policy(resource: &Configurator) -> Option<CanaryPolicy> {
    let canary = resource.spec.module.rollout.canary.as_ref();
    let canary = canary.filter(|_| !is_rollback(resource))?;
    Some(CanaryPolicy {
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
            "the canary {digest} handled {} % of the objects, and {faults} of its {runs} runs failed; at most {} % may fail, so new runs no longer use it",
            self.policy.fraction.percent(),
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
