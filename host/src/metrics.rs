//! The host's Prometheus metrics.

mod budgets;
mod cache;
mod handlers;
mod sets;
#[cfg(test)]
mod tests;

use std::time::Duration;

use configurator_background::work::Background;
use configurator_core::fault::FaultKind;
use configurator_core::machine::action::MachineNotice;
use configurator_core::queue::Counts;
use configurator_core::request::{ObjectRef, SinkName};
use configurator_guest::runtime::GuestRuntime;
use prometheus_client::encoding::{EncodeLabelSet, text};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

use self::budgets::Budgets;
pub(crate) use self::cache::CacheMetrics;
use self::cache::{CacheFamilies, CacheMemory};
use self::handlers::HandlerCollector;
pub(crate) use self::handlers::HandlerMetrics;
use self::sets::SetFamilies;
pub(crate) use self::sets::{IdleGuard, MemberCounts, SetCounts, SetMetrics};
use crate::sinks::response_budget::ResponseBudget;

/// The metrics of one host. Every name starts with `configurator_`.
#[derive(Debug)]
pub struct Metrics {
    registry: Registry,
    runs: Family<RunLabels, Counter>,
    calls: Family<CallLabels, Counter>,
    call_cpu: Family<ConfiguratorLabels, Histogram, fn() -> Histogram>,
    requests: Family<RequestLabels, Counter>,
    objects: Family<StateLabels, Gauge>,
    parked: Family<SinkLabels, Gauge>,
    phases: Family<PhaseLabels, Counter>,
    flows: Family<FlowLabels, Counter>,
    steps: Family<RunLabels, Counter>,
    sets: SetFamilies,
    cache: CacheFamilies,
    handlers: HandlerCollector,
    events_dropped: Counter,
    recordings_dropped: Counter,
    declarative_failed: Counter,
    declarative_refused: Counter,
    log_lines_dropped: Counter,
    shards: Gauge,
    shards_lost: Counter,
    lease_rollbacks: Counter,
}

/// A Configurator, as two labels. The namespace of a ClusterConfigurator is empty.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ConfiguratorLabels {
    configurator_namespace: String,
    configurator: String,
}

impl From<&ObjectRef> for ConfiguratorLabels {
    fn from(configurator: &ObjectRef) -> Self {
        Self {
            configurator_namespace: configurator.namespace.clone(),
            configurator: configurator.name.clone(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RunLabels {
    #[prometheus(flatten)]
    configurator: ConfiguratorLabels,
    outcome: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct CallLabels {
    #[prometheus(flatten)]
    configurator: ConfiguratorLabels,
    outcome: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    sink: &'static str,
    outcome: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StateLabels {
    #[prometheus(flatten)]
    configurator: ConfiguratorLabels,
    state: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct PhaseLabels {
    #[prometheus(flatten)]
    configurator: ConfiguratorLabels,
    phase: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct FlowLabels {
    #[prometheus(flatten)]
    configurator: ConfiguratorLabels,
    flow: String,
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
        let call_buckets: fn() -> Histogram =
            || Histogram::new(exponential_buckets(10e-6, 2.5, 14));
        let metrics = Self {
            runs: Family::default(),
            calls: Family::default(),
            call_cpu: Family::new_with_constructor(call_buckets),
            requests: Family::default(),
            objects: Family::default(),
            parked: Family::default(),
            phases: Family::default(),
            flows: Family::default(),
            steps: Family::default(),
            sets: SetFamilies::default(),
            cache: CacheFamilies::default(),
            handlers: HandlerCollector::default(),
            events_dropped: Counter::default(),
            recordings_dropped: Counter::default(),
            declarative_failed: Counter::default(),
            declarative_refused: Counter::default(),
            log_lines_dropped: Counter::default(),
            shards: Gauge::default(),
            shards_lost: Counter::default(),
            lease_rollbacks: Counter::default(),
            registry: Registry::default(),
        };
        registry.register(
            "runs",
            "Runs that ended or paused, by outcome: `succeeded`, `resend`, `restart`, `parked`, `split`, `waiting`, `idle`, `failed`",
            metrics.runs.clone(),
        );
        registry.register(
            "calls",
            "Calls of handlers, by outcome: `ok`, `error`, `trap`, `deadline`, `memory`, `stack`, `input_too_large`, `output_too_large`, `status_too_large`, `invalid_output`, `unknown_handler`, `host`",
            metrics.calls.clone(),
        );
        registry.register(
            "call_cpu_seconds",
            "CPU time of a call, including instantiation",
            metrics.call_cpu.clone(),
        );
        registry.register(
            "requests",
            "Requests sent to a sink, including each attempt of a declarative request. The outcome is `ok` or the kind of fault. \
             Excludes the requests of an output that the host refuses as a whole",
            metrics.requests.clone(),
        );
        registry.register(
            "objects",
            "Watched objects, by state: `existing`, `queued`, `running`, `waiting` for a retry, `failed`, `delayed` by a server that temporarily refused their requests. All states except the first also count deleted objects",
            metrics.objects.clone(),
        );
        registry.register(
            "sink_parked",
            "1 while a server of the sink is unavailable",
            metrics.parked.clone(),
        );
        registry.register(
            "phases_entered",
            "Times that an object entered a phase of a machine",
            metrics.phases.clone(),
        );
        registry.register(
            "flows",
            "Flows, by outcome: `started`, `completed`, `failed` (interrupted), `resumed`, `refused` (another flow is unfinished)",
            metrics.flows.clone(),
        );
        registry.register(
            "steps",
            "Executions of leaves (a machine's handlers and pipelines), by outcome: `done`, `retried` (after a failure), \
             `failed` (permanently), `unknown`",
            metrics.steps.clone(),
        );
        registry.register(
            "events_dropped",
            "Events that the host dropped because the queue was full",
            metrics.events_dropped.clone(),
        );
        registry.register(
            "recordings_dropped",
            "Recordings that the host removed or did not write because of the recording limits",
            metrics.recordings_dropped.clone(),
        );
        registry.register(
            "declarative_failed",
            "Declarative requests that failed permanently",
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
            "shards_lost",
            "Shards that the host lost rather than released, because it did not renew the Lease in time or another client wrote the Lease",
            metrics.shards_lost.clone(),
        );
        registry.register(
            "lease_rollbacks",
            "Leases that reverted to an older state, because the control plane was restored or a Lease was deleted",
            metrics.lease_rollbacks.clone(),
        );
        metrics.sets.register(&mut registry);
        metrics.cache.register(&mut registry);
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

    pub(crate) fn run(&self, configurator: &ObjectRef, outcome: &'static str) {
        self.runs
            .get_or_create(&RunLabels {
                configurator: configurator.into(),
                outcome,
            })
            .inc();
    }

    pub(crate) fn call(
        &self,
        configurator: &ObjectRef,
        outcome: &'static str,
        cpu: Duration,
        lines_dropped: u64,
    ) {
        self.calls
            .get_or_create(&CallLabels {
                configurator: configurator.into(),
                outcome,
            })
            .inc();
        self.call_cpu
            .get_or_create(&configurator.into())
            .observe(cpu.as_secs_f64());
        self.log_lines_dropped.inc_by(lines_dropped);
    }

    /// Counts a notice from a machine.
    pub(crate) fn count_notice(&self, configurator: &ObjectRef, notice: &MachineNotice) {
        let configurator = ConfiguratorLabels::from(configurator);
        let (flow, outcome) = match notice {
            MachineNotice::PhaseEntered { to, .. } => {
                let phase = to.clone();
                let labels = PhaseLabels {
                    configurator,
                    phase,
                };
                self.phases.get_or_create(&labels).inc();
                return;
            }
            MachineNotice::FlowStarted { flow } => (Some(flow), "started"),
            MachineNotice::FlowCompleted { flow } => (Some(flow), "completed"),
            MachineNotice::FlowFailed { flow, .. } => (Some(flow), "failed"),
            MachineNotice::FlowResumed { flow, .. } => (Some(flow), "resumed"),
            MachineNotice::FlowRefused { flow, .. } => (Some(flow), "refused"),
            MachineNotice::StepEnded { error: None, .. } => (None, "done"),
            MachineNotice::StepEnded { error: Some(_), .. } => (None, "failed"),
            MachineNotice::StepFailed { .. } => (None, "retried"),
            MachineNotice::OutcomeUnknown { .. } => (None, "unknown"),
            MachineNotice::StepStarted { .. }
            | MachineNotice::ActionNeeded { .. }
            | MachineNotice::CommandDone { .. }
            | MachineNotice::CommandRefused { .. }
            | MachineNotice::UnknownPhase { .. }
            | MachineNotice::PhaseLoop { .. } => return,
        };
        let counter = match flow.cloned() {
            Some(flow) => self.flows.get_or_create_owned(&FlowLabels {
                configurator,
                flow,
                outcome,
            }),
            None => self.steps.get_or_create_owned(&RunLabels {
                configurator,
                outcome,
            }),
        };
        counter.inc();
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

    pub(crate) fn counts(&self, configurator: &ObjectRef, counts: Counts) {
        let states = [
            ("existing", counts.objects),
            ("queued", counts.queued),
            ("running", counts.running),
            ("waiting", counts.waiting),
            ("failed", counts.failed),
            ("delayed", counts.delayed),
        ];
        for (state, number) in states {
            let labels = StateLabels {
                configurator: configurator.into(),
                state,
            };
            self.objects
                .get_or_create(&labels)
                .set(i64::try_from(number).unwrap_or(i64::MAX));
        }
    }

    /// Returns the number of objects that wait for a run. `None` if the host has never run the Configurator.
    #[must_use]
    pub fn queue_depth(&self, configurator: &ObjectRef) -> Option<i64> {
        let labels = StateLabels {
            configurator: configurator.into(),
            state: "queued",
        };
        self.objects.get(&labels).map(|gauge| gauge.get())
    }

    pub(crate) fn recordings_dropped(&self) -> Counter {
        self.recordings_dropped.clone()
    }

    /// Adds the gauges of the read caches' memory.
    pub(crate) fn with_cache_memory(
        mut self,
        budget: crate::informers::Budget,
        limit: u64,
    ) -> Self {
        self.registry
            .register_collector(Box::new(CacheMemory { budget, limit }));
        self
    }

    /// Returns the metrics for the read cache of a Configurator.
    pub(crate) fn cache_of(&self, configurator: &ObjectRef) -> CacheMetrics {
        self.cache.of(configurator)
    }

    /// Returns an empty store for the metrics that the handlers of a Configurator report.
    pub(crate) fn handlers_of(&self, configurator: &ObjectRef) -> HandlerMetrics {
        self.handlers.register(configurator)
    }

    /// Returns the metrics for the desired sets of a Configurator.
    pub(crate) fn sets_of(&self, configurator: &ObjectRef) -> SetMetrics {
        self.sets.of(configurator)
    }

    pub(crate) fn parked(&self, sink: SinkName, is_parked: bool) {
        self.parked
            .get_or_create(&SinkLabels { sink: sink.name() })
            .set(i64::from(is_parked));
    }

    pub(crate) fn shards(&self, number: usize) {
        self.shards.set(i64::try_from(number).unwrap_or(i64::MAX));
    }

    pub(crate) fn shard_lost(&self) {
        self.shards_lost.inc();
    }

    pub(crate) fn lease_rolled_back(&self) {
        self.lease_rollbacks.inc();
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
