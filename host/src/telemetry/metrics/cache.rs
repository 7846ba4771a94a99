//! Metrics of the read caches.

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::gauge::ConstGauge;

use super::Series;
use super::definitions::Metric;
use crate::watching::informers::Budget;

const METRICS: [Metric; 4] = [
    Metric::CacheHits,
    Metric::CacheMisses,
    Metric::SkippedWrites,
    Metric::CacheWatches,
];

/// The metrics of one Configurator's read cache.
pub(crate) struct CacheMetrics(Series);

impl CacheMetrics {
    pub(crate) fn new(series: Series) -> Self {
        for metric in METRICS {
            series.table().add(metric, &[], 0);
        }
        Self(series)
    }

    pub(crate) fn read(&self, is_hit: bool) {
        let metric = if is_hit {
            Metric::CacheHits
        } else {
            Metric::CacheMisses
        };
        self.0.table().add(metric, &[], 1);
    }

    pub(crate) fn write_skipped(&self) {
        self.0.table().add(Metric::SkippedWrites, &[], 1);
    }

    pub(crate) fn watches(&self, number: usize) {
        self.0.table().set(Metric::CacheWatches, &[], number);
    }

    /// Removes the series. Later updates have no effect.
    pub(crate) fn remove(&mut self) {
        std::mem::take(&mut self.0).table().remove(&METRICS);
    }
}

/// The memory of all read caches. Each scrape reads the current value.
#[derive(Debug)]
pub(super) struct CacheMemory {
    pub budget: Budget,
    pub limit: u64,
}

impl Collector for CacheMemory {
    fn encode(&self, mut encoder: DescriptorEncoder) -> std::fmt::Result {
        for (name, help, bytes) in [
            (
                "read_cache_memory_bytes",
                "Estimated memory of the cached objects.",
                self.budget.used(),
            ),
            (
                "read_cache_memory_limit_bytes",
                "Memory limit for cached objects: the setting `read_cache_memory`.",
                self.limit,
            ),
        ] {
            let gauge = ConstGauge::new(bytes);
            let metric = encoder.encode_descriptor(name, help, None, gauge.metric_type())?;
            gauge.encode(metric)?;
        }
        Ok(())
    }
}
