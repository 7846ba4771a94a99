//! The metrics of one Configurator.
//!
//! Its reconciler owns them, and withdraws them at its deletion. None has an object as a label.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::queue::Counts;
use configurator_core::request::ObjectRef;
use configurator_tasks::clock::SharedClock;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;
use prometheus_client::metrics::counter::Counter;

use super::definitions::Metric;
use super::machines::{Positions, add_positions};
use super::table::{self, Table};

/// The metrics of one Configurator. Clones share them. A scrape sees them only while they are [exported](super::Metrics::export), so a late
/// update cannot bring back the series of a deleted Configurator.
#[derive(Debug, Clone, Default)]
pub(crate) struct Series(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    table: Mutex<Table>,
    /// `None` unless a worker runs machines.
    machines: Mutex<Option<Positions>>,
    /// The counter of the whole host.
    log_lines_dropped: Counter,
}

impl Series {
    pub(super) fn new(log_lines_dropped: Counter) -> Self {
        Self(Arc::new(Inner {
            log_lines_dropped,
            ..Inner::default()
        }))
    }

    pub(super) fn table(&self) -> MutexGuard<'_, Table> {
        self.0.table.lock()
    }

    /// Exports the positions of a worker's machines, until it stops.
    pub(crate) fn follow_machines(&self, positions: Positions) {
        *self.0.machines.lock() = Some(positions);
    }

    pub(crate) fn dequeued(&self, waited: Duration) {
        self.table().observe(Metric::QueueWait, &[], waited);
    }

    pub(crate) fn run(&self, outcome: &str, elapsed: Duration) {
        let mut table = self.table();
        table.add(Metric::Runs, &[outcome], 1);
        table.observe(Metric::RunDuration, &[], elapsed);
    }

    pub(crate) fn call(&self, outcome: &str, cpu: Duration, lines_dropped: u64) {
        self.0.log_lines_dropped.inc_by(lines_dropped);
        let mut table = self.table();
        table.add(Metric::Calls, &[outcome], 1);
        table.observe(Metric::CallCpu, &[], cpu);
    }

    pub(crate) fn counts(&self, counts: Counts, looping: usize) {
        let mut table = self.table();
        for (state, number) in [
            ("existing", counts.objects),
            ("queued", counts.queued),
            ("running", counts.running),
            ("waiting", counts.waiting),
            ("failed", counts.failed),
            ("delayed", counts.delayed),
        ] {
            table.set(Metric::Objects, &[state], number);
        }
        table.set(Metric::LoopingObjects, &[], looping);
    }

    pub(crate) fn restored(&self, held: usize) {
        self.table().set(Metric::RestoredObjects, &[], held);
    }

    /// Removes the gauges that only a running worker keeps current.
    pub(crate) fn worker_stopped(&self) {
        self.table().remove(&[
            Metric::Objects,
            Metric::LoopingObjects,
            Metric::RestoredObjects,
        ]);
        *self.0.machines.lock() = None;
    }

    /// Replaces the conditions.
    pub(crate) fn conditions(&self, conditions: &[Condition]) {
        let mut table = self.table();
        table.remove(&[Metric::Condition]);
        for condition in conditions {
            table.add(
                Metric::Condition,
                &[&condition.type_, &condition.status, &condition.reason],
                1,
            );
        }
    }

    /// Replaces the digests of the modules, by role.
    pub(crate) fn modules(&self, modules: [(&str, Option<&String>); 3]) {
        let mut table = self.table();
        table.remove(&[Metric::ModuleInfo]);
        for (role, digest) in modules {
            if let Some(digest) = digest {
                table.add(Metric::ModuleInfo, &[role, digest.as_str()], 1);
            }
        }
    }

    pub(crate) fn module_loaded(&self, elapsed: Duration) {
        let mut table = self.table();
        table.observe(Metric::ModuleLoad, &[], elapsed);
        // Prometheus sees no increase in a series that starts at 1.
        for outcome in ["swapped", "canary_started", "rolled_back"] {
            table.add(Metric::ModuleSwaps, &[outcome], 0);
        }
    }

    pub(crate) fn module_changed(&self, outcome: &str) {
        self.table().add(Metric::ModuleSwaps, &[outcome], 1);
    }
}

/// The series that scrapes see, by Configurator.
pub(super) type Exported = Arc<Mutex<BTreeMap<ObjectRef, Series>>>;

pub(super) struct SeriesCollector {
    pub(super) exported: Exported,
    pub(super) clock: SharedClock,
}

impl Collector for SeriesCollector {
    fn encode(&self, mut encoder: DescriptorEncoder) -> fmt::Result {
        // Encode copies, so that runs do not wait for the encoder.
        let exported = self.exported.lock().clone();
        let tables = exported.into_iter().map(|(key, series)| {
            let mut table = series.table().clone();
            if let Some(positions) = &*series.0.machines.lock() {
                add_positions(positions, &mut table, self.clock.now());
            }
            (key, table)
        });
        table::encode(&Vec::from_iter(tables), &mut encoder)
    }
}

impl fmt::Debug for SeriesCollector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SeriesCollector").finish_non_exhaustive()
    }
}
