//! Monitors the servers behind the sinks, and reports which are unavailable.
//!
//! A *sink* is the part of the host that executes requests. A *probe* is the host's health check of a server.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, Reaction};
use configurator_core::parking::{
    Parking, Refusal, Server, UnavailableReason, refusal_is_per_object,
};
use configurator_core::request::{Operation, SinkName};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink, Sinks};
use configurator_tasks::Tasks;
use configurator_tasks::clock::{SharedClock, sleep_until};
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, watch};

use crate::telemetry::metrics::Metrics;

/// The availability of the servers, shared by all senders.
pub struct Availability {
    parking: Mutex<Parking>,
    /// Wakes the prober.
    changed: Notify,
    unavailable: watch::Sender<BTreeMap<Server, UnavailableReason>>,
    clock: SharedClock,
    metrics: Arc<Metrics>,
}

impl Availability {
    /// Creates a tracker in which every server is available. `seed` determines the jitter of probes. If a server requests a delay longer
    /// than `max_retry_after`, the host probes it after `max_retry_after`.
    #[must_use]
    pub fn new(
        seed: u64,
        max_retry_after: Duration,
        clock: SharedClock,
        metrics: Arc<Metrics>,
    ) -> Arc<Self> {
        Arc::new(Self {
            parking: Mutex::new(Parking::new(seed, max_retry_after)),
            changed: Notify::new(),
            unavailable: watch::Sender::default(),
            clock,
            metrics,
        })
    }

    /// Subscribes to the set of unavailable servers.
    #[must_use]
    pub fn unavailable(&self) -> watch::Receiver<BTreeMap<Server, UnavailableReason>> {
        self.unavailable.subscribe()
    }

    /// Wraps the sinks, so that the responses of their servers update the availability.
    #[must_use]
    pub fn observe(self: &Arc<Self>, sinks: Sinks) -> Sinks {
        let observed = |inner| -> Arc<dyn Sink> {
            Arc::new(ObservedSink {
                inner,
                availability: self.clone(),
            })
        };
        Sinks {
            kubernetes: observed(sinks.kubernetes),
            configstore: observed(sinks.configstore),
            secretstore: observed(sinks.secretstore),
            http: observed(sinks.http),
            extension: observed(sinks.extension),
        }
    }

    /// Schedules a probe of the server behind this sink, because one of the host's own requests could not reach it.
    pub fn schedule_probe(&self, sink: SinkName) {
        let now = self.clock.now();
        self.parking().schedule_probe(sink, now);
        self.changed.notify_one();
    }

    fn record_response(
        &self,
        authorized: &AuthorizedOperation,
        scope: &Scope,
        response: Result<&SinkResponse, &Fault>,
    ) {
        // The endpoint of one object says nothing about those of others.
        if authorized
            .endpoint()
            .is_some_and(|call| call.endpoint.choice.is_some())
        {
            return;
        }
        let now = self.clock.now();
        let operation = authorized.operation();
        let server = authorized.server();
        let refused = match response {
            Err(fault) if fault.kind.reaction() == Reaction::Park => fault,
            // A server that rejects a request permanently is available.
            Err(Fault {
                status: Some(_), ..
            })
            | Ok(_) => {
                let mut parking = self.parking();
                if parking.observe_success(&server, now) {
                    self.publish(&server, &parking);
                }
                return;
            }
            Err(_) => return,
        };
        if let Operation::Kubernetes(request) = operation
            && refused.status.is_some()
            && refusal_is_per_object(request)
        {
            return;
        }
        let refusal = Refusal {
            object: scope.object.clone(),
            namespace: authorized.namespace().to_owned(),
            status: refused.status,
            retry_after: refused.retry_after,
        };
        let mut parking = self.parking();
        if parking.observe_failure(&server, refusal, now) {
            self.publish(&server, &parking);
        }
        drop(parking);
        self.changed.notify_one();
    }

    fn publish(&self, server: &Server, parking: &Parking) {
        let unavailable = parking.unavailable();
        match unavailable.get(server) {
            Some(UnavailableReason::Down) => {
                tracing::warn!(target: "configurator_host::parking", %server, "the server is unavailable; the runs that need it are parked");
            }
            Some(UnavailableReason::Refusing) => {
                tracing::warn!(target: "configurator_host::parking", %server, "the server refuses several objects with the same status; their runs are parked");
            }
            None => {
                tracing::info!(target: "configurator_host::parking", %server, "the server is available again; its runs resume")
            }
        }
        let is_parked = unavailable.keys().any(|other| other.sink == server.sink);
        self.metrics.parked(server.sink, is_parked);
        self.unavailable.send_replace(unavailable);
    }

    fn parking(&self) -> MutexGuard<'_, Parking> {
        self.parking.lock()
    }
}

/// A sink whose responses update the availability of its servers.
struct ObservedSink {
    inner: Arc<dyn Sink>,
    availability: Arc<Availability>,
}

#[async_trait]
impl Sink for ObservedSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let response = self.inner.execute(operation, scope).await;
        if !crate::cache::has_answered(scope) {
            self.availability
                .record_response(operation, scope, response.as_ref());
        }
        response
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

/// Probes the servers that may be unavailable, and publishes changes.
pub struct Prober {
    /// The sinks to probe.
    pub sinks: Sinks,
    /// The availability to update.
    pub availability: Arc<Availability>,
}

impl Prober {
    /// Runs until the host drains. Probes run concurrently, so that an unresponsive server does not delay the others.
    pub async fn run(self, tasks: Tasks) {
        let Self {
            sinks,
            availability,
        } = self;
        let clock = &availability.clock;
        let mut probes = FuturesUnordered::new();
        loop {
            let due = availability.parking().due(clock.now());
            for server in due {
                let sink = sinks.get(server.sink).clone();
                probes.push(async move { (sink.probe().await, server) });
            }
            let next = availability.parking().next_deadline();
            tokio::select! {
                biased;
                () = tasks.drain_token().cancelled() => return,
                Some((response, server)) = probes.next(), if !probes.is_empty() => {
                    if let Err(fault) = &response {
                        tracing::debug!(target: "configurator_host::parking", %server, %fault, "the probe failed");
                    }
                    let response = response.map_err(|fault| fault.retry_after);
                    let mut parking = availability.parking();
                    if parking.record_probe(&server, response, clock.now()) {
                        availability.publish(&server, &parking);
                    }
                }
                () = availability.changed.notified() => {}
                () = sleep_until(clock.clone(), next) => {}
            }
        }
    }
}
