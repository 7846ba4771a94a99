//! The readiness reports of a host and of each Configurator.
//!
//! An object has *settled* when it no longer delays the host's readiness.

pub(crate) mod reason;
pub(crate) mod verdicts;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use configurator_core::queue::{CanaryObjects, Counts};
use configurator_core::request::{ObjectRef, SinkName};
use configurator_resource::{DelayStatus, FailureStatus};
use tokio::sync::watch;

/// The readiness report of a host.
///
/// The worker reports a run before the run has any effect. Once an effect is visible, the report therefore stays unsettled until the run
/// ends.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HostReport {
    /// True once the host has listed the Configurators.
    pub is_listed: bool,
    /// The report of each Configurator, keyed by `NAMESPACE/NAME`, or by `NAME` for a ClusterConfigurator.
    pub reconcilers: BTreeMap<String, ReconcilerReport>,
    /// The Configurators that are outside the host's scope, named in the same way.
    pub out_of_scope: BTreeSet<String>,
    /// The reason why the host currently cannot watch the Configurators.
    pub watch_error: Option<String>,
}

/// The readiness report of one Configurator's reconciler.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ReconcilerReport {
    /// True if every object that existed at startup has settled, or if the Configurator cannot run.
    pub is_bootstrapped: bool,
    /// True if nothing is running, queued or waiting for a retry.
    pub is_settled: bool,
    /// True if runs have been polling for a while for objects that are still not ready. See
    /// [`MAX_POLL_INTERVAL`](configurator_core::run::MAX_POLL_INTERVAL).
    pub has_stalled_poll: bool,
    /// The number of objects that have failed, or that the host holds after a restore.
    pub failed: usize,
    /// The number of objects that a server delays, or whose set is not ready.
    pub waiting: usize,
}

impl HostReport {
    /// Returns whether every Configurator has settled every object that existed at startup.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.is_listed
            && self
                .reconcilers
                .values()
                .all(|reconciler| reconciler.is_bootstrapped)
    }

    /// Returns whether nothing is running, queued or waiting for a retry. Ignores runs that have been polling for a while for external
    /// objects that are still not ready.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.is_listed
            && self
                .reconcilers
                .values()
                .all(|reconciler| reconciler.is_settled)
    }

    /// Returns whether runs have been polling for a while for objects that are still not ready.
    #[must_use]
    pub fn has_stalled_poll(&self) -> bool {
        self.reconcilers
            .values()
            .any(|reconciler| reconciler.has_stalled_poll)
    }
}

/// Updates one reconciler's entry in the host report, until you call `retire`.
#[derive(Debug, Clone)]
pub struct Reporter {
    reports: watch::Sender<HostReport>,
    name: Arc<str>,
    is_retired: Arc<AtomicBool>,
}

impl Reporter {
    /// Adds the Configurator to the report as not yet started.
    #[must_use]
    pub fn new(reports: watch::Sender<HostReport>, name: &str) -> Self {
        let reporter = Self {
            reports,
            name: name.into(),
            is_retired: Arc::default(),
        };
        reporter.publish(ReconcilerReport::default());
        reporter
    }

    /// Replaces the Configurator's entry in the report.
    pub fn publish(&self, report: ReconcilerReport) {
        self.reports.send_if_modified(|host_report| {
            !self.is_retired.load(Ordering::Relaxed)
                && host_report
                    .reconcilers
                    .insert(self.name.to_string(), report)
                    != Some(report)
        });
    }

    /// Removes the Configurator from the report. Later updates from any clone have no effect.
    pub fn retire(&self) {
        self.reports.send_if_modified(|host_report| {
            let was_retired = self.is_retired.swap(true, Ordering::Relaxed);
            !was_retired && host_report.reconcilers.remove(&*self.name).is_some()
        });
    }
}

/// The maximum number of failed objects that the status lists. The same limit applies to delayed objects.
pub const MAX_LISTED: usize = 50;

/// The kind of failure, and the reason of the Event, for an object that the host holds after a restore.
pub(crate) const RESTORED: &str = "Restored";

/// What a worker knows about the objects of a canary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CohortReport {
    pub(crate) name: std::sync::Arc<str>,
    /// The shards whose objects it has counted.
    pub(crate) shards: Vec<u16>,
    pub(crate) census: configurator_core::rollout::stage::Census,
}

/// The status report of a worker.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct WorkerReport {
    /// True once the first listing is complete.
    pub is_listed: bool,
    /// True once every object that existed at startup has settled.
    pub is_bootstrapped: bool,
    /// The object counts.
    pub counts: Counts,
    /// The number of sets that are not ready.
    pub unready_sets: usize,
    /// True if a deleted object waits for its cleanup.
    pub has_deletions: bool,
    /// True if nothing is running, queued or waiting for a retry.
    pub is_settled: bool,
    /// True if runs have been polling for a while for objects that are still not ready.
    pub has_stalled_poll: bool,
    /// The digest of the canary, and the number of objects that it handles.
    pub canary: Option<(String, CanaryObjects)>,
    /// How the objects do during a canary.
    pub canary_health: configurator_core::canary::health::CanaryHealth,
    /// The state of the canary's objects.
    pub cohort: Option<Box<CohortReport>>,
    /// The objects that have failed permanently, oldest first.
    pub failures: Vec<FailureStatus>,
    /// The objects whose last attempt failed, and that have attempts left.
    pub retrying: Vec<FailureStatus>,
    /// The objects that a server has refused temporarily, most recently refused last.
    pub delayed: Vec<DelayStatus>,
    /// Objects that keep changing because of their own runs.
    pub looping: Vec<ObjectRef>,
    /// The field and the other party in the loop of the first of these objects.
    pub loop_cause: Option<String>,
    /// The reason and the message, while a call runs long or objects wait beside one.
    pub long_calls: Option<(&'static str, String)>,
    /// The warning about a read whose change starts no run.
    pub unfollowed: Option<String>,
    /// The sinks whose server is unavailable to runs, each with the reason.
    pub parked: BTreeMap<SinkName, String>,
    /// The reason why the worker currently cannot watch objects.
    pub watch_error: Option<String>,
    /// The HTTP status of `watch_error`, if the server responded.
    pub watch_status: Option<u16>,
    /// True if the Configurator sets an option of `spec.cache`.
    pub has_cache: bool,
    /// The reason why cached reads go to the server.
    pub uncached: Option<configurator_resource::DegradedStatus>,
}

#[cfg(test)]
mod tests {
    use super::*;

    const SETTLED: ReconcilerReport = ReconcilerReport {
        is_bootstrapped: true,
        is_settled: true,
        has_stalled_poll: false,
        failed: 0,
        waiting: 0,
    };

    #[test]
    fn a_retired_reporter_does_not_affect_its_successor() {
        let (reports, report) = watch::channel(HostReport::default());
        let first = Reporter::new(reports.clone(), "a");
        let clone = first.clone();
        clone.publish(SETTLED);
        assert_eq!(report.borrow().reconcilers["a"], SETTLED);
        first.retire();
        assert!(report.borrow().reconcilers.is_empty());
        let second = Reporter::new(reports, "a");
        clone.publish(SETTLED);
        clone.retire();
        assert_eq!(
            report.borrow().reconcilers["a"],
            ReconcilerReport::default()
        );
        second.retire();
        assert!(report.borrow().reconcilers.is_empty());
    }
}
