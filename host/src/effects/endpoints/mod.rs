//! Provides the credentials of [named endpoints](configurator_core::endpoint), and removes them from responses.

mod cache;
mod call;
mod echo;
mod escapes;
mod history;
mod login;
pub(crate) mod pacing;
pub(crate) mod retry_after;
mod secrets;
mod sessions;
mod sigv4;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_background::work::Background;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ObjectRef, Operation};
use configurator_core::result::SinkResponse;
use kube::Client;

use self::cache::CredentialCache;
use self::call::Call;
use self::echo::EchoFilter;
use self::history::CredentialHistory;
use self::sessions::Sessions;
use crate::sinks::{Scope, Sink};

/// The innermost wrapper of the HTTP sink. No other part of the host sees a credential or an unfiltered response.
pub(crate) struct EndpointSink {
    sink: Arc<dyn Sink>,
    client: Client,
    cache: CredentialCache,
    sessions: Sessions,
    history: CredentialHistory,
    background: Background,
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

    async fn redact(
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
            response.http_response = Some(redacted.map_err(generic)?);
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
