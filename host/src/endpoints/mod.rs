//! Provides the credentials of [named endpoints](configurator_core::endpoint), and removes them from responses.

mod cache;
mod echo;
mod escapes;
mod history;
mod secrets;

use std::sync::Arc;

use async_trait::async_trait;
use configurator_background::work::Background;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::endpoint::EndpointCall;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::Operation;
use configurator_core::result::SinkResponse;
use kube::Client;

use self::cache::CredentialCache;
use self::echo::EchoFilter;
use self::history::CredentialHistory;
use crate::sinks::{Scope, Sink};

/// The innermost wrapper of the HTTP sink. No other part of the host sees a credential or an unfiltered response.
struct EndpointSink {
    sink: Arc<dyn Sink>,
    cache: CredentialCache,
    history: CredentialHistory,
    background: Background,
}

/// Wraps the HTTP sink, unless it needs no credentials.
pub(crate) fn with_credentials(
    sink: Arc<dyn Sink>,
    client: Client,
    background: Background,
) -> Arc<dyn Sink> {
    if !sink.needs_credentials() {
        return sink;
    }
    Arc::new(EndpointSink {
        sink,
        cache: CredentialCache::new(client),
        history: CredentialHistory::default(),
        background,
    })
}

impl EndpointSink {
    /// Sends a request with the credentials of its endpoint.
    async fn call(
        &self,
        call: &EndpointCall,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        // A run waits for a Secret as it waits for a server, because no change of its object can help.
        let loaded = self
            .cache
            .get(&call.endpoint, scope)
            .await
            .map_err(|message| Fault::new(FaultKind::HttpUnavailable, message))?;
        if let Some(spellings) = &loaded.spellings {
            self.history.record(scope, &call.url, spellings);
        }
        let scope = Scope {
            credentials: Some(loaded.credentials.clone()),
            ..scope.clone()
        };
        let result = self.sink.execute(operation, &scope).await;
        let http = result
            .as_ref()
            .ok()
            .and_then(|response| response.http_response.as_ref());
        if http.is_none_or(|http| matches!(http.status, 401 | 403)) {
            loaded.mark_refused();
        }
        let filter = self
            .history
            .filter(&scope, &call.url, loaded.spellings.as_ref());
        self.redact(result, filter, &scope).await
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
        if let Some(call) = operation.endpoint() {
            let result = Box::pin(self.call(call, operation, scope)).await;
            return result.map_err(|fault| Fault {
                message: format!("the endpoint {}: {}", call.endpoint.name, fault.message),
                ..fault
            });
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
