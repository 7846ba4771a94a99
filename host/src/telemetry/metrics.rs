//! The host's Prometheus metrics.

mod budgets;
mod cache;
mod definitions;
mod handlers;
pub(crate) mod lapses;
mod machines;
mod problems;
mod series;
mod sets;
mod table;
#[cfg(test)]
mod tests;
mod webhooks;

use std::time::Duration;

use configurator_background::work::Background;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ObjectRef, SinkName};
use configurator_guest::runtime::GuestRuntime;
use configurator_sinks::response_budget::ResponseBudget;
use configurator_tasks::clock::SharedClock;
use prometheus_client::encoding::{EncodeLabelSet, text};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;

use self::budgets::Budgets;
use self::cache::CacheMemory;
pub(crate) use self::cache::CacheMetrics;
use self::definitions::{Metric, SHORT_BUCKETS};
use self::handlers::HandlerCollector;
pub(crate) use self::handlers::HandlerMetrics;
pub(crate) use self::lapses::Duty;
pub(crate) use self::machines::Position;
pub(crate) use self::problems::HostProblem;
pub(crate) use self::series::Series;
use self::series::{Exported, SeriesCollector};
pub(crate) use self::sets::{IdleGuard, MemberCounts, SetCounts, SetMetrics};
pub(crate) use self::webhooks::ReviewTimer;

/// The metrics of one host. Every name starts with `configurator_`.
#[derive(Debug)]
pub struct Metrics {
    registry: Registry,
    exported: Exported,
    requests: Family<RequestLabels, Counter>,
    request_duration: Family<SinkLabels, Histogram>,
    parked: Family<SinkLabels, Gauge>,
    handlers: HandlerCollector,
    events_dropped: Counter,
    recordings: RecordingMetrics,
    declarative_failed: Counter,
    declarative_refused: Counter,
    log_lines_dropped: Counter,
    shards: Gauge,
    shards_configured: Gauge,
    problems: Family<[(&'static str, &'static str); 1], Gauge>,
    lapses: parking_lot::Mutex<lapses::Lapses>,
    shards_lost: Counter,
    lease_rollbacks: Counter,
    partitions: Family<[(&'static str, &'static str); 1], Gauge>,
    state_key_at_risk: Gauge,
}

/// The metrics of the folder of recordings.
#[derive(Debug, Clone, Default)]
pub(crate) struct RecordingMetrics {
    pub(crate) dropped: Counter,
    pub(crate) failed: Counter,
    pub(crate) bytes: Gauge,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    sink: &'static str,
    outcome: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct SinkLabels {
    sink: &'static str,
}

impl Metrics {
    /// Creates the metrics for a host with these budgets.
    #[must_use]
    pub fn new(
        guest: GuestRuntime,
        response_budget: ResponseBudget,
        background: Background,
    ) -> Self {
        let mut registry = Registry::with_prefix("configurator");
        let request_buckets: fn() -> Histogram = || Histogram::new(SHORT_BUCKETS);
        let metrics = Self {
            exported: Exported::default(),
            requests: Family::default(),
            request_duration: Family::new_with_constructor(request_buckets),
            parked: Family::default(),
            handlers: HandlerCollector::default(),
            events_dropped: Counter::default(),
            recordings: RecordingMetrics::default(),
            declarative_failed: Counter::default(),
            declarative_refused: Counter::default(),
            log_lines_dropped: Counter::default(),
            shards: Gauge::default(),
            shards_configured: Gauge::default(),
            problems: Family::default(),
            lapses: parking_lot::Mutex::default(),
            shards_lost: Counter::default(),
            lease_rollbacks: Counter::default(),
            partitions: Family::default(),
            state_key_at_risk: Gauge::default(),
            registry: Registry::default(),
        };
        let build = Family::<[(&str, &str); 1], Gauge>::default();
        build
            .get_or_create(&[("version", env!("CARGO_PKG_VERSION"))])
            .set(1);
        registry.register(
            "build_info",
            "Always 1. The label holds the version of the host",
            build,
        );
        registry.register(
            "requests",
            "Requests sent to a sink, including each attempt of a declarative request. The outcome is `ok` or the kind of fault. \
             Excludes the requests of an output that the host refuses as a whole",
            metrics.requests.clone(),
        );
        registry.register(
            "request_duration_seconds",
            "Time that a request took, including waits for memory and rate limits. Includes reads that the cache answered",
            metrics.request_duration.clone(),
        );
        registry.register(
            "watch_restarts",
            "Watches of this process that failed or expired, and that it opened again",
            Counter::clone(&crate::watching::informers::RESTARTS),
        );
        registry.register(
            "sink_parked",
            "1 while a server of the sink is unavailable",
            metrics.parked.clone(),
        );
        registry.register(
            "events_dropped",
            "Events that the host dropped because the queue was full",
            metrics.events_dropped.clone(),
        );
        registry.register(
            "recordings_dropped",
            "Recordings that the host removed or did not write because of the recording limits",
            metrics.recordings.dropped.clone(),
        );
        registry.register(
            "recordings_failed",
            "Recordings and their modules that the host could not write",
            metrics.recordings.failed.clone(),
        );
        registry.register(
            "recordings_bytes",
            "Size of the recordings and their modules",
            metrics.recordings.bytes.clone(),
        );
        registry.register(
            "declarative_failed",
            "Declarative requests that failed permanently",
            metrics.declarative_failed.clone(),
        );
        registry.register(
            "declarative_given_up",
            "Deprecated name of `configurator_declarative_failed_total`",
            metrics.declarative_failed.clone(),
        );
        registry.register(
            "declarative_refused",
            "Declarative requests that the host refused because too many were pending",
            metrics.declarative_refused.clone(),
        );
        registry.register(
            "guest_log_lines_dropped",
            "Log lines that the host dropped because a handler exceeded its limit",
            metrics.log_lines_dropped.clone(),
        );
        registry.register(
            "shards",
            "Shards that this host holds, when hosts share the objects",
            metrics.shards.clone(),
        );
        registry.register(
            "shards_configured",
            "Shards that the hosts should hold together. 0 without sharding",
            metrics.shards_configured.clone(),
        );
        registry.register(
            "host_problem",
            "1 while the host has a problem, by reason: `LeasesForbidden`, `LeasesUnavailable`, `StoreUnavailable`, `ShardCountDiffers`, \
             `WebhooksNotLoaded`, `ConfiguratorsNotLoaded`, `StatusNotWritten`, `ConfiguratorsNotWatched`",
            metrics.problems.clone(),
        );
        registry.register(
            "shards_lost",
            "Shards that the host lost rather than released, because it did not renew the Lease in time or another client wrote the Lease",
            metrics.shards_lost.clone(),
        );
        registry.register(
            "lease_rollbacks",
            "Leases that reverted to an older state, because the control plane was restored or a Lease was deleted",
            metrics.lease_rollbacks.clone(),
        );
        registry.register(
            "partitions",
            "Partitions of namespaces that need attention, by state: `held`, `unclaimed`, `expiring`, `unmarked`",
            metrics.partitions.clone(),
        );
        registry.register(
            "state_key_at_risk",
            "1 while the secret store lacks the state key that this host uses",
            metrics.state_key_at_risk.clone(),
        );
        registry.register_collector(Box::new(metrics.handlers.clone()));
        registry.register_collector(Box::new(Budgets {
            guest,
            response_budget,
            background,
        }));
        Self {
            registry,
            ..metrics
        }
    }

    /// Encodes the metrics in the text format that Prometheus scrapes.
    #[must_use]
    pub fn encode(&self) -> String {
        let mut text = String::new();
        // Writing to a string does not fail.
        let _ = text::encode(&mut text, &self.registry);
        text
    }

    /// Returns empty metrics for a Configurator.
    pub(crate) fn new_series(&self) -> Series {
        Series::new(self.log_lines_dropped.clone())
    }

    /// Includes the metrics of a Configurator in scrapes.
    pub(crate) fn export(&self, configurator: ObjectRef, series: Series) {
        self.exported.lock().insert(configurator, series);
    }

    pub(crate) fn unexport(&self, configurator: &ObjectRef) {
        self.exported.lock().remove(configurator);
    }

    /// Counts and times a request that a sink has executed.
    pub(crate) fn request_sent(&self, sink: SinkName, fault: Option<&Fault>, elapsed: Duration) {
        self.request(sink, fault.map(|fault| fault.kind));
        self.request_duration
            .get_or_create(&SinkLabels { sink: sink.name() })
            .observe(elapsed.as_secs_f64());
    }

    pub(crate) fn request(&self, sink: SinkName, fault: Option<FaultKind>) {
        let outcome = fault.map_or("ok", FaultKind::name);
        self.requests
            .get_or_create(&RequestLabels {
                sink: sink.name(),
                outcome,
            })
            .inc();
    }

    /// Returns the number of objects that wait for a run. `None` if the host does not run the Configurator.
    #[must_use]
    pub(crate) fn queue_depth(&self, configurator: &ObjectRef) -> Option<i64> {
        self.exported
            .lock()
            .get(configurator)?
            .table()
            .get(Metric::Objects, &["queued"])
    }

    pub(crate) fn recordings(&self) -> RecordingMetrics {
        self.recordings.clone()
    }

    /// Adds the metrics of Configurators. The clock determines the age of waits.
    pub(crate) fn with_configurators(mut self, clock: SharedClock) -> Self {
        let exported = self.exported.clone();
        self.registry
            .register_collector(Box::new(SeriesCollector { exported, clock }));
        self
    }

    /// Adds the gauges of the read caches' memory.
    pub(crate) fn with_cache_memory(
        mut self,
        budget: crate::watching::informers::Budget,
        limit: u64,
    ) -> Self {
        self.registry
            .register_collector(Box::new(CacheMemory { budget, limit }));
        self
    }

    /// Returns an empty store for the metrics that the handlers of a Configurator report.
    pub(crate) fn handlers_of(&self, configurator: &ObjectRef) -> HandlerMetrics {
        self.handlers.register(configurator)
    }

    /// Returns the latest result of [`handlers_of`](Self::handlers_of), if a worker still has it.
    pub(crate) fn running_handlers_of(&self, configurator: &ObjectRef) -> Option<HandlerMetrics> {
        self.handlers.find(configurator)
    }

    pub(crate) fn parked(&self, sink: SinkName, is_parked: bool) {
        self.parked
            .get_or_create(&SinkLabels { sink: sink.name() })
            .set(i64::from(is_parked));
    }

    pub(crate) fn shards(&self, number: usize) {
        self.shards.set(i64::try_from(number).unwrap_or(i64::MAX));
    }

    pub(crate) fn shards_configured(&self, number: u16) {
        self.shards_configured.set(number.into());
    }

    pub(crate) fn problem(&self, problem: HostProblem, is_present: bool) {
        self.problems
            .get_or_create(&[("reason", problem.name())])
            .set(is_present.into());
    }

    pub(crate) fn shard_lost(&self) {
        self.shards_lost.inc();
    }

    pub(crate) fn lease_rolled_back(&self) {
        self.lease_rollbacks.inc();
    }

    pub(crate) fn partitions(&self, state: &'static str, count: usize) {
        self.partitions
            .get_or_create(&[("state", state)])
            .set(i64::try_from(count).unwrap_or(i64::MAX));
    }

    pub(crate) fn state_key_at_risk(&self, is_at_risk: bool) {
        self.state_key_at_risk.set(i64::from(is_at_risk));
    }

    pub(crate) fn event_dropped(&self) {
        self.events_dropped.inc();
    }

    pub(crate) fn declarative_failed(&self) {
        self.declarative_failed.inc();
    }

    pub(crate) fn declarative_refused(&self) {
        self.declarative_refused.inc();
    }
}
