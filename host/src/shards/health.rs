//! Tracks whether this host can hold Leases.

use std::collections::BTreeSet;

use configurator_core::ring::census::Census;
use configurator_core::time::Timestamp;

use super::Sharding;
use crate::telemetry::metrics::HostProblem;

/// A problem, with the message of the server.
pub(super) type LeaseError = (HostProblem, String);

/// The state of this host's part in the election.
#[derive(Debug, Clone, Default)]
pub(crate) struct LeaseReport {
    /// True if the host has recently renewed its own Lease. Creating it proves less.
    pub(crate) is_renewed: bool,
    pub(crate) error: Option<LeaseError>,
    /// The other hosts that serve, or `None` while the host cannot watch the Leases.
    pub(crate) peers: Option<BTreeSet<String>>,
}

/// The recent outcomes of the election's requests. Times count from its start.
#[derive(Default)]
pub(super) struct LeaseHealth {
    /// `None` until the first listing has ended.
    pub(super) watch: Option<Result<(), LeaseError>>,
    /// The last failed write. It counts for one Lease duration, because the host may never repeat that write.
    pub(super) failed: Option<(Timestamp, LeaseError)>,
    /// The last time at which the host was not supposed to have a Lease.
    pub(super) excused_at: Timestamp,
    is_created: bool,
    renewed_at: Option<Timestamp>,
}

impl LeaseHealth {
    /// Records a write of the host's own Lease.
    pub(super) fn written(&mut self, now: Timestamp) {
        self.renewed_at = std::mem::replace(&mut self.is_created, true).then_some(now);
    }

    pub(super) fn report(
        &self,
        sharding: &Sharding,
        census: &Census,
        now: Timestamp,
    ) -> LeaseReport {
        let is_recent = |time: Timestamp| now.since(time) < sharding.lease;
        let error = match (&self.watch, &self.failed) {
            (Some(Err(error)), _) => Some(error.clone()),
            (_, Some((time, error))) if is_recent(*time) => Some(error.clone()),
            _ if is_recent(self.renewed_at.unwrap_or_default().max(self.excused_at)) => None,
            _ => Some((
                HostProblem::LeasesUnavailable,
                format!(
                    "no renewal succeeds; check that the namespace {} exists",
                    sharding.namespace
                ),
            )),
        };
        LeaseReport {
            is_renewed: self.renewed_at.is_some_and(is_recent),
            error,
            peers: matches!(self.watch, Some(Ok(()))).then(|| census.serving(now)),
        }
    }
}

/// Classifies a failed request for Leases by its HTTP status.
pub(super) const fn problem_of(status: Option<u16>) -> HostProblem {
    match status {
        Some(403) => HostProblem::LeasesForbidden,
        _ => HostProblem::LeasesUnavailable,
    }
}
