//! HTTP in virtual time.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::SinkResponse;
use configurator_sinks::http::HttpSink;
use configurator_sinks::{Scope, Sink};
use tokio::runtime::Handle;

/// A sink that sends requests in real time. Virtual time pauses meanwhile, so each response appears to be instant.
#[derive(Clone)]
pub struct InstantHttp {
    pub sink: Arc<HttpSink>,
    /// A runtime that uses real time.
    pub runtime: Handle,
}

#[async_trait]
impl Sink for InstantHttp {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let (sink, operation, scope) = (self.sink.clone(), operation.clone(), scope.clone());
        let sending = self
            .runtime
            .spawn(async move { sink.execute(&operation, &scope).await });
        // A paused clock does not advance while a blocking task runs.
        let response = tokio::task::spawn_blocking(|| futures::executor::block_on(sending)).await;
        let lost = |error: tokio::task::JoinError| {
            Fault::new(FaultKind::HttpUnavailable, error.to_string())
        };
        response.flatten().map_err(lost)?
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
