//! Metrics of a host's budgets, which are its shared limits on memory and CPU time. Each scrape reads the current values.

use std::fmt;

use configurator_background::work::Background;
use configurator_guest::runtime::GuestRuntime;
use configurator_sinks::response_budget::ResponseBudget;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::gauge::ConstGauge;

/// The budgets that runs share.
pub(super) struct Budgets {
    pub(super) guest: GuestRuntime,
    pub(super) response_budget: ResponseBudget,
    pub(super) background: Background,
}

impl Collector for Budgets {
    fn encode(&self, mut encoder: DescriptorEncoder) -> Result<(), fmt::Error> {
        let memory = self.guest.memory();
        let waiting = |number: usize| u64::try_from(number).unwrap_or(u64::MAX);
        let gauges = [
            (
                "guest_memory_bytes",
                "Memory that handlers hold, including retained instances.",
                memory.reserved(),
            ),
            (
                "guest_memory_limit_bytes",
                "Memory that handlers may hold: the setting `guest_memory`.",
                memory.limit(),
            ),
            (
                "guest_memory_waiting",
                "Calls that wait for memory.",
                waiting(memory.waiting()),
            ),
            (
                "response_memory_bytes",
                "Memory in use for responses, excluding the reserve of 64 MiB.",
                self.response_budget.held(),
            ),
            (
                "response_memory_limit_bytes",
                "Memory limit for responses, including the reserve: the setting `response_memory`.",
                self.response_budget.limit(),
            ),
            (
                "background_waiting",
                "Background jobs that wait for CPU time. The setting `background_work` limits how many run.",
                waiting(self.background.waiting()),
            ),
            (
                "long_calls_waiting",
                "Long calls that wait for CPU time. A call is long once it has used more than 10 ms of CPU time.",
                waiting(self.guest.waiting_long_calls()),
            ),
            (
                "compilations_waiting",
                "Modules that wait for compilation.",
                waiting(self.guest.waiting_compilations()),
            ),
        ];
        for (name, help, number) in gauges {
            let gauge = ConstGauge::new(number);
            let metric = encoder.encode_descriptor(name, help, None, gauge.metric_type())?;
            gauge.encode(metric)?;
        }
        Ok(())
    }
}

impl fmt::Debug for Budgets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Budgets").finish_non_exhaustive()
    }
}
