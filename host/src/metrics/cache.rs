//! Metrics of the read caches.

use configurator_core::request::ObjectRef;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

use super::ConfiguratorLabels;
use crate::informers::Budget;

/// The metrics of all read caches of a host.
#[derive(Debug, Clone, Default)]
pub(super) struct CacheFamilies {
    hits: Family<ConfiguratorLabels, Counter>,
    misses: Family<ConfiguratorLabels, Counter>,
    skipped_writes: Family<ConfiguratorLabels, Counter>,
    watches: Family<ConfiguratorLabels, Gauge>,
}

/// The metrics of one Configurator's read cache.
pub(crate) struct CacheMetrics {
    families: CacheFamilies,
    labels: ConfiguratorLabels,
    hits: Counter,
    misses: Counter,
    skipped_writes: Counter,
    watches: Gauge,
}

impl CacheFamilies {
    pub(super) fn register(&self, registry: &mut Registry) {
        registry.register(
            "read_cache_hits",
            "Reads that the cache answered",
            self.hits.clone(),
        );
        registry.register(
            "read_cache_misses",
            "Cached reads that went to the server",
            self.misses.clone(),
        );
        registry.register(
            "read_cache_skipped_writes",
            "Requests of handlers that the host did not send, because they would change nothing",
            self.skipped_writes.clone(),
        );
        registry.register(
            "read_cache_watches",
            "Watches that serve cached reads and dependencies",
            self.watches.clone(),
        );
    }

    pub(super) fn of(&self, configurator: &ObjectRef) -> CacheMetrics {
        let labels = ConfiguratorLabels::from(configurator);
        let [hits, misses, skipped_writes] = self
            .counters()
            .map(|family| family.get_or_create(&labels).clone());
        let watches = self.watches.get_or_create(&labels).clone();
        CacheMetrics {
            families: self.clone(),
            labels,
            hits,
            misses,
            skipped_writes,
            watches,
        }
    }

    const fn counters(&self) -> [&Family<ConfiguratorLabels, Counter>; 3] {
        [&self.hits, &self.misses, &self.skipped_writes]
    }
}

impl CacheMetrics {
    pub(crate) fn read(&self, is_hit: bool) {
        let counter = if is_hit { &self.hits } else { &self.misses };
        counter.inc();
    }

    pub(crate) fn write_skipped(&self) {
        self.skipped_writes.inc();
    }

    pub(crate) fn watches(&self, number: usize) {
        self.watches.set(i64::try_from(number).unwrap_or(i64::MAX));
    }

    /// Removes the series from the registry.
    pub(crate) fn remove(&self) {
        for family in self.families.counters() {
            family.remove(&self.labels);
        }
        self.families.watches.remove(&self.labels);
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
