//! The sinks of a preview that need no server. A *sink* is the part of the host that executes requests.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::capability::host_of;
use configurator_core::fault::Fault;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};

use super::change::{Approximation, ChangeAction};
use super::{Journal, Target};

/// A sink that records each request without sending it.
pub(crate) struct UnsentSink(pub(crate) Arc<Journal>);

#[async_trait]
impl Sink for UnsentSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let chosen = operation.endpoint().filter(|call| {
            call.endpoint
                .choice
                .as_ref()
                .is_some_and(|choice| choice.url)
        });
        let description = match chosen.and_then(|call| host_of(&call.url)) {
            Some(host) => format!("{operation} at {host}"),
            None => operation.to_string(),
        };
        self.0.record(
            ChangeAction::Send,
            (Target::Other("request"), description),
            (Vec::new(), None),
            Some(Approximation::NoDryRun),
        );
        Ok(SinkResponse::default())
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// A sink wrapper that attributes the next changes in the journal to the current request.
pub(crate) struct AttributingSink {
    pub(crate) sink: Arc<dyn Sink>,
    pub(crate) journal: Arc<Journal>,
}

#[async_trait]
impl Sink for AttributingSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        self.journal.begin_request(&scope.request_name);
        let executed = self.sink.execute(operation, scope).await;
        executed.inspect_err(|fault| self.journal.on_fault(fault))
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.sink.probe().await
    }
}
