//! A sink wrapper that a test can close.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{KubernetesVerb, Operation};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink, Sinks};
use tokio::sync::watch;

/// The gate's treatment of operations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GateMode {
    /// Operations pass through.
    Open,
    /// Operations wait until the mode changes.
    Held,
    /// Operations and probes fail as if the server were unavailable.
    Unavailable,
}

/// A gate in front of a sink.
#[derive(Clone)]
pub struct Gate {
    mode: Arc<watch::Sender<GateMode>>,
    arrived: Arc<watch::Sender<u64>>,
    refused: Arc<AtomicU64>,
}

impl Gate {
    /// Creates a gate in this mode.
    #[must_use]
    pub fn new(mode: GateMode) -> Self {
        Self {
            mode: Arc::new(watch::Sender::new(mode)),
            arrived: Arc::new(watch::Sender::new(0)),
            refused: Arc::default(),
        }
    }

    /// Changes the mode.
    pub fn set(&self, mode: GateMode) {
        self.mode.send_replace(mode);
    }

    /// Waits until `number` operations have reached the gate.
    pub async fn arrivals(&self, number: u64) {
        // The wait cannot fail, because `self` holds the sender.
        let _ = self
            .arrived
            .subscribe()
            .wait_for(|arrived| *arrived >= number)
            .await;
    }

    /// Returns the number of operations that have reached the gate.
    #[must_use]
    pub fn arrived(&self) -> u64 {
        *self.arrived.borrow()
    }

    /// Returns the number of operations that failed as unavailable.
    #[must_use]
    pub fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    /// Puts the gate in front of the config store.
    #[must_use]
    pub fn wrap_configstore(&self, sinks: Sinks) -> Sinks {
        let gated = GatedSink {
            gate: self.clone(),
            inner: sinks.configstore.clone(),
            verb: None,
        };
        Sinks {
            configstore: Arc::new(gated),
            ..sinks
        }
    }

    /// Puts the gate in front of the Kubernetes requests with this verb.
    #[must_use]
    pub fn wrap_kubernetes(&self, sinks: Sinks, verb: KubernetesVerb) -> Sinks {
        let gated = GatedSink {
            gate: self.clone(),
            inner: sinks.kubernetes.clone(),
            verb: Some(verb),
        };
        Sinks {
            kubernetes: Arc::new(gated),
            ..sinks
        }
    }
}

struct GatedSink {
    gate: Gate,
    inner: Arc<dyn Sink>,
    /// The verb to gate, or `None` for the config store. Kubernetes requests with another verb bypass the gate.
    verb: Option<KubernetesVerb>,
}

impl GatedSink {
    fn unavailable(&self) -> Fault {
        let kind = match self.verb {
            Some(_) => FaultKind::ApiServerUnavailable,
            None => FaultKind::ConfigstoreUnavailable,
        };
        Fault::new(kind, "no response")
    }
}

#[async_trait]
impl Sink for GatedSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if let Operation::Kubernetes(request) = operation.operation()
            && self.verb != Some(request.verb)
        {
            return self.inner.execute(operation, scope).await;
        }
        self.gate.arrived.send_modify(|arrived| *arrived += 1);
        let mut mode = self.gate.mode.subscribe();
        let is_open = match mode.wait_for(|mode| *mode != GateMode::Held).await {
            Ok(mode) => *mode == GateMode::Open,
            Err(_) => true,
        };
        if is_open {
            return self.inner.execute(operation, scope).await;
        }
        self.gate.refused.fetch_add(1, Ordering::Relaxed);
        Err(self.unavailable())
    }

    async fn probe(&self) -> Result<(), Fault> {
        if *self.gate.mode.borrow() == GateMode::Unavailable {
            return Err(self.unavailable());
        }
        self.inner.probe().await
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::request::SinkName;
    use configurator_sinks::AbsentSink;

    use super::*;

    #[tokio::test]
    async fn a_kubernetes_gate_reports_the_api_server_as_unavailable() {
        let sink = GatedSink {
            gate: Gate::new(GateMode::Unavailable),
            inner: Arc::new(AbsentSink(SinkName::Kubernetes)),
            verb: Some(KubernetesVerb::Apply),
        };
        let fault = sink.probe().await.unwrap_err();
        assert_eq!(fault.kind, FaultKind::ApiServerUnavailable);
    }
}
