//! The sink that adds credentials to requests.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_background::work::Background;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ObjectRef, Operation};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};
use kube::Client;

use super::cache::CredentialCache;
use super::call::Call;
use super::echo::EchoFilter;
use super::history::CredentialHistory;
use super::sessions::Sessions;

/// The innermost wrapper of the HTTP sink. No other part of the host sees a credential or an unfiltered response.
pub(crate) struct EndpointSink {
    pub(super) sink: Arc<dyn Sink>,
    pub(super) client: Client,
    pub(super) cache: CredentialCache,
    pub(super) sessions: Sessions,
    pub(super) history: CredentialHistory,
    pub(super) last: super::last_credentials::LastCredentials,
    pub(super) background: Background,
}

/// Wraps the HTTP sink, unless it needs no credentials. No object can use `host_secret`.
pub(crate) fn with_credentials(
    sink: Arc<dyn Sink>,
    client: Client,
    host_secret: Option<ObjectRef>,
    background: Background,
    max_retry_after: Duration,
) -> Option<Arc<EndpointSink>> {
    if !sink.needs_credentials() {
        return None;
    }
    Some(Arc::new(EndpointSink {
        sink,
        client: client.clone(),
        sessions: Sessions::new(max_retry_after),
        cache: CredentialCache::new(host_secret, client),
        history: CredentialHistory::default(),
        last: Default::default(),
        background,
    }))
}

impl EndpointSink {
    /// Reads the credentials of an operation's endpoint and logs in, without sending the operation.
    pub(crate) async fn prepare(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<(), Fault> {
        match Call::of(self, operation, scope) {
            Some(call) => call
                .prepare()
                .await
                .map(drop)
                .map_err(|fault| call.named(fault)),
            None => Ok(()),
        }
    }

    pub(super) async fn redact(
        &self,
        result: Result<SinkResponse, Fault>,
        filter: EchoFilter,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if filter.is_empty() {
            return result;
        }
        let mut response = result.map_err(|fault| Fault {
            message: filter.redact_text(&fault.message),
            ..fault
        })?;
        if let Some(http) = response.http_response.take() {
            let cost = filter.cost_of(&http);
            let redacting = self
                .background
                .run_for(cost, scope.owner, move || filter.redact_response(http));
            let generic =
                |message: &str| Fault::new(FaultKind::ResourceGeneric, message.to_owned());
            let redacted = redacting
                .await
                .map_err(|error| generic(&error.to_string()))?;
            let (http, has_changed) = redacted.map_err(generic)?;
            if has_changed {
                scope.exchange.mark_redacted();
            }
            response.http_response = Some(http);
        }
        Ok(response)
    }
}

#[async_trait]
impl Sink for EndpointSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if let Some(call) = Call::of(self, operation, scope) {
            return Box::pin(call.run())
                .await
                .map_err(|fault| call.named(fault));
        }
        let result = self.sink.execute(operation, scope).await;
        let Operation::Http(request) = operation.operation() else {
            return result;
        };
        let filter = self.history.filter(scope, &request.url, None);
        self.redact(result, filter, scope).await
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.sink.probe().await
    }
}
