//! Metrics of desired sets.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use super::Series;
use super::definitions::Metric;

/// The metrics of the sets of one Configurator.
#[derive(Debug, Default)]
pub(crate) struct SetMetrics {
    series: Series,
    /// The number of unready sets, by [`SetCounts::unready_since`].
    unready: Mutex<BTreeMap<i64, i64>>,
}

/// A guard that counts a set as idle until the guard is dropped.
#[derive(Debug)]
pub(crate) struct IdleGuard(Series);

impl Drop for IdleGuard {
    fn drop(&mut self) {
        self.0.table().add(Metric::IdleSets, &[], -1);
    }
}

/// The counts of one set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SetCounts {
    /// The state, as in the status of the ObjectSet.
    pub(crate) state: &'static str,
    /// The Unix time at which the set lost its readiness, in seconds.
    pub(crate) unready_since: Option<i64>,
    pub(crate) members: MemberCounts,
}

/// The members of a set, by state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct MemberCounts {
    pub(crate) ready: u32,
    /// Members that the host is writing or reading, or that are not ready yet.
    pub(crate) waiting: u32,
    /// Members that wait for other members.
    pub(crate) blocked: u32,
    pub(crate) failed: u32,
    /// Members that no longer have an entry or an owner.
    pub(crate) deleting: u32,
}

impl MemberCounts {
    const fn by_state(self) -> [(&'static str, u32); 5] {
        [
            ("ready", self.ready),
            ("waiting", self.waiting),
            ("blocked", self.blocked),
            ("failed", self.failed),
            ("deleting", self.deleting),
        ]
    }
}

impl SetMetrics {
    pub(crate) const fn new(series: Series) -> Self {
        Self {
            series,
            unready: Mutex::new(BTreeMap::new()),
        }
    }

    /// Returns the number of sets that are not ready. Suspended sets do not count.
    pub(crate) fn unready(&self) -> usize {
        usize::try_from(self.unready.lock().values().sum::<i64>()).unwrap_or(0)
    }

    /// Replaces the counts of a set in the metrics.
    pub(crate) fn count(&self, before: Option<&SetCounts>, after: Option<&SetCounts>) {
        let mut table = self.series.table();
        for (counts, sign) in [(before, -1), (after, 1)] {
            let Some(counts) = counts else { continue };
            table.add(Metric::Sets, &[counts.state], sign);
            if let Some(since) = counts.unready_since {
                let mut unready = self.unready.lock();
                let oldest =
                    |unready: &BTreeMap<i64, i64>| unready.keys().next().copied().unwrap_or(0);
                let before = oldest(&unready);
                let number = unready.remove(&since).unwrap_or(0) + sign;
                unready.extend((number > 0).then_some((since, number)));
                // A difference cannot overwrite the value of the worker that replaces this one.
                table.add(Metric::SetUnreadySince, &[], oldest(&unready) - before);
            }
            for (state, number) in counts.members.by_state() {
                table.add(Metric::Members, &[state], sign * i64::from(number));
            }
        }
    }

    /// Counts an idle set, for which the host keeps only a summary in memory.
    pub(crate) fn idle(&self) -> IdleGuard {
        self.series.table().add(Metric::IdleSets, &[], 1);
        IdleGuard(self.series.clone())
    }

    /// Counts a change that would have deleted too many members.
    pub(crate) fn prune_refused(&self) {
        self.series.table().add(Metric::PrunesRefused, &[], 1);
    }

    /// Counts a member that the host repaired after another writer changed it.
    pub(crate) fn repaired(&self) {
        self.series.table().add(Metric::Repairs, &[], 1);
    }

    /// Counts a member that another writer keeps changing.
    pub(crate) fn contention_started(&self) {
        self.series.table().add(Metric::Contentions, &[], 1);
    }
}
