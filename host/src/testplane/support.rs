//! Adds faults and measurements to a host.

mod counters;
mod fault_extension;
mod fault_table;
mod faulty_api;
mod faulty_sink;
mod measurements;
mod ready_watch;
mod request;
mod trigger;

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::{Scope, Sinks};
use configurator_tasks::clock::SharedClock;
use kube::Client;
use tokio::sync::Notify;

use self::counters::Counters;
pub use self::counters::RequestClass;
use self::fault_extension::FaultExtension;
use self::fault_table::FaultTable;
use self::measurements::Measurements;
pub use self::trigger::Trigger;
use crate::host::{Host, HostBuilder};

/// The fault injection mode, which determines whether tests may inject faults and which component injects Kubernetes API faults.
#[derive(Debug, Clone)]
pub enum FaultMode {
    /// Tests can only measure.
    Forbidden,
    /// The API injects the faults, because it is [behind a proxy](with_faults).
    Proxy,
    /// A layer in this process injects the faults.
    Embedded,
    /// Works like `Embedded`. The `restart-host` effect also triggers this notification. The caller must then replace the host.
    Restartable(Arc<Notify>),
}

/// The state of faults and measurements. It outlives a host, so successive hosts of one API can share it.
#[derive(Clone)]
pub struct TestSupport {
    client: Client,
    faults: Option<FaultTable>,
    counters: Counters,
    measurements: Measurements,
}

impl TestSupport {
    /// Creates the test support for the hosts of an API. `clock` must be the clock that those hosts use. Call this inside a runtime.
    #[must_use]
    pub fn new(client: Client, clock: SharedClock, mode: FaultMode) -> Self {
        let (faults, is_embedded) = match mode {
            FaultMode::Forbidden => (None, false),
            FaultMode::Proxy => (Some(FaultTable::default()), false),
            FaultMode::Embedded => (Some(FaultTable::default()), true),
            FaultMode::Restartable(restart) => (Some(FaultTable::restarting(restart)), true),
        };
        let client = match faults.clone().filter(|_| is_embedded) {
            Some(faults) => faulty_api::wrap(client, faults),
            None => client,
        };
        let counters = Counters::default();
        Self {
            measurements: Measurements::new(client.clone(), clock, counters.clone()),
            client: counters.wrap_client(client),
            faults,
            counters,
        }
    }

    /// Sets the client, the extensions and the sink decorator. `decorate` adds an outer layer around the sinks.
    #[must_use]
    pub fn configure(
        &self,
        builder: HostBuilder,
        decorate: impl FnOnce(Sinks) -> Sinks + Send + 'static,
    ) -> HostBuilder {
        let (faults, counters) = (self.faults.clone(), self.counters.clone());
        let builder = builder
            .client(self.client.clone())
            .identify_requests()
            .extension("measurements", self.measurements.clone())
            .decorate_sinks(|sinks| decorate(faulty_sink::wrap(sinks, faults, counters)));
        match self.faults.clone() {
            Some(table) => builder.extension(
                "faults",
                FaultExtension {
                    table,
                    api: self.client.clone(),
                },
            ),
            None => builder,
        }
    }

    /// Makes this host the source of all later queue depth measurements.
    pub fn observe(&self, host: &Host) {
        self.measurements.observe(host.metrics());
    }

    /// Returns the request counts of a Configurator so far. `configurator` is `NAMESPACE/NAME`, or `NAME` for a ClusterConfigurator.
    #[must_use]
    pub fn requests(&self, configurator: &str) -> BTreeMap<RequestClass, u64> {
        self.counters.of(configurator)
    }
}

/// Returns a client that injects faults before it forwards requests to an API. Hosts with [`FaultMode::Proxy`] control it at the path `/faults`.
#[must_use]
pub fn with_faults(api: Client) -> Client {
    faulty_api::wrap(api, FaultTable::default())
}

/// Confines the tests of a namespace to that namespace, regardless of what their rules grant.
fn check_namespace(namespace: &str, scope: &Scope) -> Result<(), Fault> {
    match scope.configurator.namespace.as_str() {
        own_namespace if own_namespace.is_empty() || own_namespace == namespace => Ok(()),
        own_namespace => {
            let message = format!(
                "a test in the namespace {own_namespace} can name only Configurators and objects of that namespace"
            );
            Err(Fault::new(FaultKind::ResourcePermission, message))
        }
    }
}

fn refusal(message: impl ToString) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message.to_string())
}
