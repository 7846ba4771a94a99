//! The extension `measurements`. `get` takes a Configurator as its target, and `watch` takes a namespace.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_background::platform::resident_memory;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::request::ObjectRef;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};
use configurator_tasks::clock::SharedClock;
use kube::Client;
use parking_lot::Mutex;
use rustix::time::{ClockId, clock_gettime};
use serde::Serialize;
use serde_json::{Value, json};

use super::counters::{Counters, RequestClass};
use super::ready_watch::ReadyWatches;
use super::request::{body_of, configurator_of, extension_request, to_response};
use super::{check_namespace, refusal};
use crate::telemetry::metrics::Metrics;

/// The `measurements` extension. Clones share their state.
#[derive(Clone)]
pub(super) struct Measurements {
    /// The time at which the counters started.
    session: String,
    counters: Counters,
    metrics: Arc<Mutex<Option<Arc<Metrics>>>>,
    watches: Arc<ReadyWatches>,
}

#[derive(Serialize)]
struct RequestCount {
    #[serde(flatten)]
    class: RequestClass,
    count: u64,
}

impl Measurements {
    pub(super) fn new(client: Client, clock: SharedClock, counters: Counters) -> Self {
        Self {
            session: clock.now().to_string(),
            counters,
            metrics: Arc::default(),
            watches: Arc::new(ReadyWatches::new(client, clock)),
        }
    }

    pub(super) fn observe(&self, metrics: Arc<Metrics>) {
        *self.metrics.lock() = Some(metrics);
    }

    fn measure(&self, configurator: &ObjectRef) -> Value {
        let depth = self
            .metrics
            .lock()
            .as_ref()
            .and_then(|metrics| metrics.queue_depth(configurator));
        let counts = self.counters.of(&configurator.to_string()).into_iter();
        let cpu = clock_gettime(ClockId::ProcessCPUTime);
        json!({
            "session": self.session,
            "isRunning": depth.is_some(),
            "requests": Vec::from_iter(counts.map(|(class, count)| RequestCount { class, count })),
            "queueDepth": depth.unwrap_or_default(),
            "cpuMillis": cpu.tv_sec * 1_000 + cpu.tv_nsec / 1_000_000,
            "memoryBytes": resident_memory().unwrap_or_default(),
        })
    }
}

#[async_trait]
impl Sink for Measurements {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let request = extension_request(operation)?;
        match request.verb.as_str() {
            "get" => {
                let configurator = configurator_of(request);
                check_namespace(&configurator.namespace, scope)?;
                to_response(&self.measure(&configurator))
            }
            "watch" => {
                check_namespace(&request.target, scope)?;
                to_response(
                    &self
                        .watches
                        .poll(&request.target, body_of(request)?, scope)
                        .await?,
                )
            }
            verb => Err(refusal(format!("unknown verb {verb:?}; use get or watch"))),
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
